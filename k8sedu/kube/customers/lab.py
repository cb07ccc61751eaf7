"""The control and the menu for the rate of customers, in a Service's or a cluster's lab."""

from collections.abc import Iterable
from dataclasses import dataclass
from math import isfinite

from k8sedu.errors import K8sEduError
from k8sedu.kube.customers.curves import REQUEST_US
from k8sedu.kube.customers.demand import Demand, read_demand
from k8sedu.kube.customers.line import CUSTOMERS
from k8sedu.language import Words, as_bilingual, say
from k8sedu.sim.grammar import format_time
from k8sedu.stage.animation.document import Action, Slider
from k8sedu.stage.widgets.script_listing import WHY
from k8sedu.trace import LineRecord, Trace
from k8sedu.trace.moments import end_of

RATE = "customers"
"""The id of the control."""
LABEL = Words("customers a second", "每秒顾客数")
DEFAULT_HIGH = 50
MORE_CUSTOMERS = Action("double", Words("twice as many", "顾客加倍"))
CUSTOMER_MENU = (MORE_CUSTOMERS, Action("halve", Words("half as many", "顾客减半")), WHY)


class ControlError(K8sEduError, ValueError):
    """A control of a lab is not valid, or does not fit the lab's run."""


@dataclass(frozen=True)
class RateControl:
    """A slider for the customers per second. It repeats the latest line `customers to` with a
    constant rate. Its id is "customers".

    Attributes:
        label: the text beside the slider, as a string or as `Words`.
        low: the lowest rate.
        high: the highest rate; by default 50, or twice the highest rate of the first line.
        step: the distance between two rates.
    """

    label: str | Words = LABEL
    low: float = 0
    high: float | None = None
    step: float = 1

    def __post_init__(self) -> None:
        check_range(self.low, self.low + 1 if self.high is None else self.high, self.step)

    @property
    def id(self) -> str:
        """The name of the control in `lab.press` and in a task's `controls`."""
        return RATE

    def build(self, run: Trace) -> Slider | None:
        """Return the slider with the rate at the end of a run, or None without customers."""
        lines = list_customer_lines(run.script)
        if not lines:
            return None
        rate = _read_rate(lines[-1], end_of(run))
        first_points = read_demand(lines[0].arguments.demand).load.points
        peak = max(point.per_s for point in first_points) // 1_000
        high = max(DEFAULT_HIGH, 2 * peak) if self.high is None else self.high
        label = as_bilingual(self.label)
        return Slider(RATE, label, min(self.low, rate), max(high, rate), self.step, rate)

    def write_line(self, run: Trace, value: object, now_us: int) -> str:
        """Return the line for a rate. The customers keep the habits that they have at that time."""
        return _rewrite_line(_find_line(run, now_us), read_position(value))


def write_rate_line(run: Trace, action: str, now_us: int) -> str:
    """Return the line for an item of `CUSTOMER_MENU`."""
    line = _find_line(run, now_us)
    rate = _read_rate(line, now_us)
    new_rate = max(2 * rate, 1) if action == MORE_CUSTOMERS.name else round(rate / 2, 1)
    return _rewrite_line(line, read_position(new_rate))


def _find_line(run: Trace, now_us: int) -> LineRecord:
    """Return the line whose customers come at a time."""
    lines = list_customer_lines(run.script)
    if not lines:
        raise ControlError(say("This run has no customers.", "这次运行没有顾客。").in_())
    return next((line for line in reversed(lines) if line.time_us <= now_us), lines[0])


def _read_rate(line: LineRecord, time_us: int) -> float:
    age_ms = max(time_us - line.time_us, 0) // 1_000
    return read_position(round(read_demand(line.arguments.demand).load.per_s(age_ms) / 1_000, 1))


def _rewrite_line(line: LineRecord, rate: float) -> str:
    habits = _list_habits(read_demand(line.arguments.demand))
    clauses = ", ".join([f"{rate}/s", *habits])
    return f"customers to {line.arguments.service}: {clauses}"


def list_customer_lines(script: Iterable[LineRecord]) -> list[LineRecord]:
    """Return the lines `customers to` for the Service that the shop shows, which is the first."""
    lines = [line for line in script if line.kind == CUSTOMERS.name]
    return [line for line in lines if line.arguments.service == lines[0].arguments.service]


def _list_habits(demand: Demand) -> list[str]:
    """Return the clauses for everything but the rate, as far as it differs from the defaults."""
    default = Demand(demand.load)
    clauses = []
    if demand.load.request_us != REQUEST_US:
        clauses.append(f"each takes {demand.load.request_us / 1_000:.12g}ms")
    if demand.timeout_ms != default.timeout_ms:
        clauses.append(f"timeout {format_time(1_000 * demand.timeout_ms)}")
    if demand.retries:
        clauses.append("1 retry" if demand.retries == 1 else f"{demand.retries} retries")
    if demand.connections:
        noun = "connection" if demand.connections == 1 else "connections"
        clauses.append(f"over {demand.connections} {noun}")
    return clauses


def check_range(low: object, high: object, step: object) -> None:
    """Raise a ControlError unless these are the ends and the step of a slider."""
    numbers = [number for number in (low, high, step) if isinstance(number, int | float)]
    if len(numbers) < 3 or not (numbers[0] < numbers[1] and numbers[2] > 0):
        raise ControlError(
            f"got low={low!r}, high={high!r} and step={step!r}, expected numbers with low below"
            " high and a positive step"
        )


def read_position(value: object) -> float:
    """Return the value of a slider, as an integer if it is whole.

    >>> read_position(3.0), read_position(0.5)
    (3, 0.5)
    """
    if isinstance(value, bool) or not isinstance(value, int | float) or not isfinite(value):
        raise ControlError(f"got {value!r:.60}, expected a number")
    return int(value) if value == int(value) else value
