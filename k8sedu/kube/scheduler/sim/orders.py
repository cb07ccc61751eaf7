"""The commands that an administrator or another client issues during a run.

    at 5000 delete web                 kubectl delete pod web
    at 5000 cordon n1                  no new Pods there; `uncordon` reverts it
    at 5000 drain n1                   cordon, and evict all Pods, as PodDisruptionBudgets allow
    at 5000 taint n1 gpu=yes:NoSchedule        `untaint n1 gpu` reverts it
    at 5000 label n1 disk=ssd          `unlabel n1 disk` reverts it
    at 5000 ungate web                 remove all scheduling gates of a Pod
    at 5000 bind web n2                a different scheduler or a person binds the Pod

Write them in the script or in `changes`, or as a fault, as in every system:
`at 5000 request "cordon n1"`.

Left out: changes to a Pod's spec, which is almost immutable.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults, script_lines
from k8sedu.sim.grammar import FaultError, has_time, split_time
from k8sedu.sim.phrases import rephrase, suggest_lines
from k8sedu.sim.shared_faults import MACHINE_PHRASES, SHARED, request
from k8sedu.sim.vocabulary import Shorthands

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
FAULTS = ("crash", "restart", "pause", "resume", "request")
PHRASES = {
    **MACHINE_PHRASES,
    "add taint TAINT to NAME": "taint NAME TAINT",
    "remove taint KEY from NAME": "untaint NAME KEY",
}
POD_VERBS = frozenset({"delete", "ungate", "bind"})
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
        if self.verb == "bind":
            return self.argument
        return "" if self.verb in POD_VERBS else self.name

    def as_fault(self) -> Fault:
        """Return the order as a `request`."""
        return request(self.text, at_ms=self.at_us / 1000)


def read_script(script: OneOrMoreFaults, *, start_us: int = 0) -> tuple[Fault, ...]:
    """Parse a script with faults and commands. A command becomes a `request`.

    >>> [read_fault(fault).text for fault in read_script("at 2s cordon n1 n2; delete web")]
    ['cordon n1', 'cordon n2', 'delete web']

    Raises:
        OrderError, FaultError: a line is not valid.
    """
    faults: list[Fault] = []
    for line in script_lines(script):
        if isinstance(line, str):
            at_us, text = split_time(line) if has_time(line) else (start_us, line.strip())
            line_faults = read_faults(_read_phrase(text, at_us))
        else:
            line_faults = read_faults(line)
        start_us = line_faults[0].at_us
        faults += line_faults
    return tuple(faults)


class Lines(Shorthands[Fault]):
    """The vocabulary of the scheduler's scenarios, which have the same lines as its scripts."""

    def read(self, text: str, at_us: int) -> Fault:
        """Parse a line with one name."""
        first, *extra_faults = self.read_each(text, at_us)
        if extra_faults:
            raise FaultError(f"{text!r} has several names, expected one")
        return first

    def read_each(self, text: str, at_us: int) -> list[Fault]:
        """Parse a line, and return a fault for each of its names."""
        try:
            return _read_phrase(text, at_us)
        except OrderError as error:
            raise FaultError(str(error)) from None

    def split_until(self, fault: Fault) -> list[Fault]:
        """Return a fault, followed by its opposite if it has an end."""
        return SHARED.split_until(fault)

    def write(self, fault: Fault) -> str:
        """Format a fault as a line."""
        return SHARED.write(fault)


LINES = Lines()


def _read_phrase(text: str, at_us: int) -> list[Fault]:
    return [fault for line in rephrase(text, PHRASES) for fault in _read_names(line, at_us)]


def _read_names(text: str, at_us: int) -> list[Fault]:
    """Return a fault or a command for each name in a line."""
    verb, *names = text.split() or [""]
    if verb in FAULTS:
        return SHARED.read_each(text, at_us)
    if verb not in FORMS:
        commands = [f"{name} {form}" for name, form in FORMS.items()]
        suggestion = suggest_lines(verb, [*commands, *SHARED.list_lines(), *PHRASES])
        raise OrderError(f"got the line {text!r}, expected {suggestion}")
    texts = [f"{verb} {name}" for name in names if FORMS[verb] in {"NODE", "POD"}]
    return [read(command, at_us).as_fault() for command in texts or [text]]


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
    verb, *arguments = text.split()
    if verb not in FORMS:
        raise OrderError(f"got the command {text!r}, expected one of {usage()}")
    if len(arguments) != len(FORMS[verb].split()):
        raise OrderError(f"got the command {text!r}, expected '{verb} {FORMS[verb]}'")
    for kind, pattern in (("taint", TAINT), ("label", LABEL)):
        if verb == kind and not pattern.fullmatch(arguments[1]):
            raise OrderError(f"got the command {text!r}, expected '{verb} {FORMS[verb]}'")
    return Order(at_us, verb, *arguments)


def usage() -> str:
    """Return all commands with their arguments."""
    return ", ".join(f"'{verb} {form}'" for verb, form in FORMS.items())
