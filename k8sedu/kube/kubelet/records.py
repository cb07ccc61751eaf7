"""The actions of a kubelet as values: calls to the runtime, events and status reports."""

from typing import Literal, NamedTuple

from k8sedu.kube.api.errors import Culprit, Missing
from k8sedu.kube.api.objects.pod import PodStatus
from k8sedu.trace import Frozen

type Basis = Literal["manifest", "imitation", "guess"]
"""What a failure follows from: the manifest alone, a known image, or a guess about an image."""
type StopCause = Literal[
    "",
    "liveness",
    "startup",
    "postStart",
    "changed",
    "sandbox",
    "deleted",
    "evicted",
    "deadline",
    "finished",
]
"""Why the kubelet stops a container: a probe or a hook has failed, its spec has changed, or its Pod
has lost its sandbox or is ending.
"""


class Finding(NamedTuple):
    """The reason behind an action. `findings` lists the topics and their reasons."""

    topic: str
    reason: str
    facts: Frozen = Frozen()

    def to_frame(self, now_ms: int) -> Frozen:
        """Return the finding as a run records it."""
        return Frozen(reason=self.reason, **self.facts, time_ms=now_ms)


class Call(NamedTuple):
    """A call to the container runtime, or what a process does by itself: `drain` or `exit`."""

    name: str
    about: str | int
    """The argument of the call: a container, an image, or the attempt number of a sandbox."""
    detail: int | str | None = None
    """The restart count, grace period in seconds, exit code, or kind of hook."""

    @property
    def finding(self) -> Finding | None:
        """The reason behind the call, if it has one."""
        return None

    def add_finding(self, finding: Finding | None) -> Call:
        """Return an equal call that carries a finding."""
        return self if finding is None else _ExplainedCall(*self).keep(finding)


class _ExplainedCall(Call):
    """The finding is not a field, because programs unpack and compare calls as triples."""

    _finding: Finding

    @property
    def finding(self) -> Finding:
        return self._finding

    def keep(self, finding: Finding) -> Call:
        self._finding = finding
        return self


class ContainerEvent(NamedTuple):
    """An event, as `kubectl describe` lists it."""

    type: Literal["Normal", "Warning"]
    reason: str
    container: str
    message: str
    field: str = ""
    """The field that causes a warning: a path in the container, or without one in the Pod."""
    missing: Missing | None = None
    cause: StopCause = ""
    """In the event `Killing`, why the container is stopped."""
    failures: int = 0
    """In the event `Unhealthy`, how many times in a row the probe has failed."""
    finding: Finding | None = None


class Trouble(NamedTuple):
    """What keeps a Pod from running on its node."""

    kind: Literal["refusal", "probe", "exit", "completion", "wait", "forecast"]
    """An init container that still runs is a "wait". A "forecast" fails only on detailed nodes."""
    basis: Basis
    culprit: Culprit
    message: str = ""
    container: str = ""
    missing: Missing | None = None
    log: tuple[str, ...] = ()
    overload: Finding | None = None
    """The finding of a probe that has timed out in a queue."""


class Reported(NamedTuple):
    """A status that the kubelet has sent to the API server."""

    status: PodStatus
    finding: Finding | None = None
    """Why the Pod is not ready."""


class Released(NamedTuple):
    """The last container of a deleted Pod has terminated, so the API server may remove the
    object.
    """
