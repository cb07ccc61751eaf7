"""The plan of a run: the faults of its script, sorted by time; see `kube.proxy.faults`."""

from collections.abc import Iterable
from typing import NamedTuple

from k8sedu.kube.proxy.faults import FAULTS, SYSTEM
from k8sedu.kube.proxy.ipvs.schedulers import SCHEDULERS
from k8sedu.kube.proxy.node import MODES
from k8sedu.kube.proxy.setting_lines import SETTING_BY_KIND, read_new_value
from k8sedu.kube.proxy.sim.settings import MAX_PERIOD_MS, MAX_RATE
from k8sedu.limits import OPEN_CONNECTIONS, PROXY_PODS
from k8sedu.sim.faults import Fault, FaultError, OneOrMoreFaults, read_faults, script_lines
from k8sedu.sim.grammar import format_ms, split_script
from k8sedu.trace import Frozen

FORMS = ", ".join(kind.usage() for kind in FAULTS)
CHOICES = {
    "affinity": ("None", "ClientIP"),
    "mode": (*MODES, *(f"ipvs {name}" for name in SCHEDULERS)),
}
"""A kind of line → the values of its argument."""
WORDED_KINDS = (*CHOICES, "connections")


class PlanError(FaultError, ValueError):
    """Raised if a line of a plan is not valid."""


def read_script(script: OneOrMoreFaults, *, start_us: int = 0) -> tuple[Fault, ...]:
    """Return the faults of a script, sorted by time.

    Raises:
        PlanError: a line is not valid.
    """
    try:
        lines = (part for line in script_lines(script) for part in split_script(_format_line(line)))
        faults = read_faults(lines, SYSTEM, start_us=start_us)
    except FaultError as error:
        raise PlanError(str(error)) from None
    if any(fault.kind == "request" for fault in faults):
        # A `request` wraps another line of the script, which a second pass unwraps and parses.
        return read_script(faults)
    for fault in faults:
        if fault.kind == "scale":
            PROXY_PODS.check("the number of Pods after 'scale'", fault.arguments.size)
        elif fault.kind in SETTING_BY_KIND:
            _check_new_value(fault)
        elif fault.kind == "connections":
            OPEN_CONNECTIONS.check("the number of connections", fault.arguments.count)
        elif fault.kind in CHOICES and fault.arguments[fault.kind] not in CHOICES[fault.kind]:
            examples = ", ".join(f"'{fault.kind} {word}'" for word in CHOICES[fault.kind][:6])
            raise PlanError(
                f"got {FAULTS[fault.kind].words(fault)!r}, expected one like {examples}"
            )
    return tuple(sorted(faults, key=lambda fault: fault.at_us))


def _check_new_value(fault: Fault) -> None:
    most, unit = (MAX_RATE, "connections") if fault.kind == "rate" else (MAX_PERIOD_MS, "ms")
    value = read_new_value(fault)
    if value > most or not value.is_integer():
        line = FAULTS[fault.kind].words(fault)
        raise PlanError(f"got {line!r}, expected a whole number of {unit} up to {most:,}")


def _format_line(line: Fault | str) -> str:
    if isinstance(line, str):
        return line
    if line.kind == "request":
        return f"at {format_ms(line.at_us)} {line.arguments.data}"
    # A shared kind, such as `crash`, calls its target a node.
    return line.format(SYSTEM if line.kind in FAULTS.kinds else "")


class PlannedEvent(NamedTuple):
    """One line of a plan."""

    at_us: int
    kind: str
    pod: str = ""
    """The Pod; after `customers to` and the `WORDED_KINDS`, the rest of the line."""
    size: int = 0
    per_s: int = 0
    period_us: int = 0

    def __str__(self) -> str:
        if self.kind == "customers":
            return f"at {format_ms(self.at_us)} customers to {self.pod}"
        if self.kind in WORDED_KINDS:
            return f"at {format_ms(self.at_us)} {self.kind} {self.pod}"
        return Fault(self.kind, self.at_us, Frozen(self._asdict())).format(SYSTEM)


def read_plan(lines: Iterable[str]) -> tuple[PlannedEvent, ...]:
    """Return the result of `read_script` as events.

    >>> [str(event) for event in read_plan(["at 2s rollout", "at 500 kill web-1", "# nothing"])]
    ['at 500 kill web-1', 'at 2000 rollout']
    """
    return tuple(map(_to_event, read_script(lines)))


def _to_event(fault: Fault) -> PlannedEvent:
    # Released programs unpack this tuple, so it cannot have fields for customers.
    if fault.kind == "customers":
        return PlannedEvent(
            fault.at_us, fault.kind, "{service}: {demand}".format_map(fault.arguments)
        )
    if fault.kind in WORDED_KINDS:
        return PlannedEvent(fault.at_us, fault.kind, str(*fault.arguments.values()))
    return PlannedEvent(fault.at_us, fault.kind, **fault.arguments)
