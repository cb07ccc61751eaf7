"""The commands that an administrator or another client issues during a run.

    at 5000 delete web                 kubectl delete pod web
    at 5000 cordon n1                  no new Pods there; `uncordon` reverts it
    at 5000 drain n1                   cordon, and evict all Pods, as PodDisruptionBudgets allow
    at 5000 taint n1 gpu=yes:NoSchedule        `untaint n1 gpu` reverts it
    at 5000 label n1 disk=ssd          `unlabel n1 disk` reverts it
    at 5000 ungate web                 remove all scheduling gates of a Pod
    at 5000 bind web n2                a different scheduler or a person binds the Pod

Write them in `changes`, one per line, or as a fault, as in every system:
`at 5000 request "cordon n1"`.

Left out: changes to a Pod's spec, which is almost immutable.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import FaultError, split_time

FORMS = {
    "delete": "POD",
    "cordon": "NODE",
    "uncordon": "NODE",
    "drain": "NODE",
    "taint": "NODE KEY[=VALUE]:EFFECT",
    "untaint": "NODE KEY",
    "label": "NODE KEY=VALUE",
    "unlabel": "NODE KEY",
    "ungate": "POD",
    "bind": "POD NODE",
}
OF_PODS = frozenset({"delete", "ungate", "bind"})
TAINT = re.compile(
    r"(?P<key>[^=:\s]+)(?:=(?P<value>[^:\s]*))?:(?P<effect>NoSchedule|PreferNoSchedule|NoExecute)"
)
LABEL = re.compile(r"(?P<key>[^=\s]+)=(?P<value>\S*)")


class OrderError(K8sEduError, ValueError):
    """Raised for a command that cannot be run."""


class Order(NamedTuple):
    """One order: verb, object, argument, and time."""

    at_us: int
    verb: str
    name: str
    argument: str = ""

    @property
    def text(self) -> str:
        """The order as it was written."""
        return " ".join(part for part in (self.verb, self.name, self.argument) if part)

    @property
    def node(self) -> str:
        """The node in the order; "" if there is none."""
        return self.argument if self.verb == "bind" else "" if self.verb in OF_PODS else self.name


def read_line(line: str) -> Order:
    """Parse an order with its time.

    >>> read_line("at 9000 taint n1 gpu=yes:NoSchedule")
    Order(at_us=9000000, verb='taint', name='n1', argument='gpu=yes:NoSchedule')

    Raises:
        OrderError: the time is missing, the command does not exist, or its argument is not valid.
    """
    try:
        at_us, text = split_time(line)
    except FaultError:
        raise OrderError(
            f"got the change {line!r}, expected 'at MS COMMAND', where COMMAND is one of {usage()}"
        ) from None
    return read(text, at_us)


def read_fault(fault: Fault) -> Order:
    """Return the command in a `request` fault."""
    return read(fault.arguments.data, fault.at_us)


def read(text: str, at_us: int) -> Order:
    """Parse a command whose time is already known.

    >>> read("cordon", 0)
    Traceback (most recent call last):
        ...
    k8sedu.kube.scheduler.sim.orders.OrderError: got the command 'cordon', expected 'cordon NODE'

    Raises:
        OrderError: the command does not exist, or its argument is not valid.
    """
    verb, *rest = text.split()
    if verb not in FORMS:
        raise OrderError(f"got the command {text!r}, expected one of {usage()}")
    if len(rest) != len(FORMS[verb].split()):
        raise OrderError(f"got the command {text!r}, expected '{verb} {FORMS[verb]}'")
    for kind, form in (("taint", TAINT), ("label", LABEL)):
        if verb == kind and not form.fullmatch(rest[1]):
            raise OrderError(f"got the command {text!r}, expected '{verb} {FORMS[verb]}'")
    return Order(at_us, verb, *rest)


def usage() -> str:
    """Return all commands with their arguments."""
    return ", ".join(f"'{verb} {form}'" for verb, form in FORMS.items())
