"""The status that a plugin returns: a code, and the reasons as text.

Two codes reject a node. After `Unschedulable`, an eviction could make the Pod fit, so preemption
considers the node. After `UnschedulableAndUnresolvable`, no eviction can help, so preemption skips
it.

Source: kubernetes 1.35, staging/src/k8s.io/kube-scheduler/framework/interface.go (Code, Status).
"""

from enum import StrEnum
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from k8sedu.errors import K8sEduError

type Ints = NDArray[np.int64]
type Truth = NDArray[np.bool_]

MIN_SCORE = 0
MAX_SCORE = 100
"""Normalized scores range from `MIN_SCORE` to `MAX_SCORE`."""


class SchedulerError(K8sEduError, ValueError):
    """Raised for an input that the scheduler does not accept."""


class Code(StrEnum):
    """The code of a status."""

    SUCCESS = "Success"
    ERROR = "Error"
    UNSCHEDULABLE = "Unschedulable"
    UNRESOLVABLE = "UnschedulableAndUnresolvable"
    WAIT = "Wait"
    SKIP = "Skip"
    PENDING = "Pending"


class Status(NamedTuple):
    """A code with its reasons, and the plugin that returned it.

    >>> Status(Code.UNSCHEDULABLE, ("Insufficient cpu",), "NodeResourcesFit").message
    'Insufficient cpu'
    """

    code: Code = Code.SUCCESS
    reasons: tuple[str, ...] = ()
    plugin: str = ""
    timeout_s: int = 0
    """How long the Pod may wait if the code is Wait, in seconds."""

    @property
    def is_success(self) -> bool:
        """Whether the plugin accepts the Pod."""
        return self.code is Code.SUCCESS

    @property
    def is_skip(self) -> bool:
        """Whether the plugin does not apply to this Pod."""
        return self.code is Code.SKIP

    @property
    def is_rejected(self) -> bool:
        """Whether the plugin rejects the Pod. False for an error."""
        return self.code in {Code.UNSCHEDULABLE, Code.UNRESOLVABLE, Code.PENDING}

    @property
    def message(self) -> str:
        """All reasons in one line."""
        return ", ".join(self.reasons)

    def document(self) -> dict[str, object]:
        """Return the status as plain data, without empty fields."""
        parts = {"code": str(self.code), "plugin": self.plugin, "reasons": list(self.reasons)}
        return {name: value for name, value in parts.items() if value}


SUCCESS = Status()
SKIP = Status(Code.SKIP)


class Rejection(NamedTuple):
    """One reason why a filter rejects nodes, and the nodes to which the reason applies: True or
    False per node.
    """

    where: Truth
    code: Code
    reason: str
