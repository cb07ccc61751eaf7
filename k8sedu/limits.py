"""The limits on what a user can ask for, as one table.

One zero too many turns a run of seconds into a run of days, which fills the memory first. So every
size has a limit, well above what a course needs. The library checks the limits where it reads
settings and arguments, so the command line, scenario files and notebooks refuse the same values.
`docs/reference/limits.md` shows this table.

A program that really needs more can raise a limit: `limits.TRIALS.most = 10_000_000`.

Left out: limits that belong to a model, such as the nine members of an etcd cluster. Each model
checks those with its other settings.
"""

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from k8sedu.errors import K8sEduError

HOUR_MS = 3_600_000
MIB = 1 << 20


class LimitError(K8sEduError, ValueError):
    """Raised for a size, a duration or a count that exceeds its limit."""

    limit: Limit | None = None


@dataclass
class Limit:
    """The largest value of one quantity.

    >>> CLIENTS.check("clients", 5_000)
    Traceback (most recent call last):
    k8sedu.limits.LimitError: clients is 5,000, but the limit is 1,000 clients; use a smaller number
    """

    what: str
    """What is limited, as the documentation calls it."""
    most: int
    """The largest allowed value."""
    unit: str
    advice: str = "use a smaller number"

    def __str__(self) -> str:
        return f"{self.most:,} {self.unit}"

    def check(self, name: str, value: Any) -> None:
        """Check a value in the unit of this limit; `name` is its name in the error message.

        Raises:
            LimitError: the value exceeds the limit, or is not a number.
        """
        try:
            is_within = bool(-math.inf < value < math.inf and value <= self.most)
        except TypeError:
            raise LimitError(f"{name} is {value!r:.60}, expected a number up to {self}") from None
        if not is_within:
            raise self.error(f"{name} is {shown(value)}")

    def error(self, got: str) -> LimitError:
        """Return the error for something that exceeds this limit; `got` starts its sentence."""
        error = LimitError(f"{got}, but the limit is {self}; {self.advice}")
        error.limit = self
        return error


_SHORTER = "use a shorter time"
_SMALLER_RUN = "simulate a shorter time or a smaller system"
WITHOUT_FRAMES = ", or pass frames=False"
"""The end of a piece of advice, for those who call `simulate` themselves."""

DURATION = Limit("simulated time of a run", 24 * HOUR_MS, "ms", _SHORTER)
RAFT_DURATION = Limit(
    "simulated time of a Raft or etcd run, or of a trial", HOUR_MS, "ms", _SHORTER
)
PROXY_DURATION = Limit("simulated time of a kube-proxy run", 600_000, "ms", _SHORTER)
CLIENTS = Limit("clients of a Raft or etcd run", 1_000, "clients")
KEYS = Limit("keys of one lease in an etcd run", 10_000, "keys")
SERVERS = Limit("servers of a Raft group, and Swarm managers", 99, "servers")
SITUATION_SERVERS = Limit("servers of a Raft situation", 9, "servers")
SITUATION_ENTRIES = Limit("entries of one log in a Raft situation", 40, "entries")
CONTAINERS = Limit("containers of a Docker run", 10_000, "containers")
MACHINES = Limit("machines of a simulated or generated workload", 50_000, "machines")
TASKS = Limit("tasks of a simulated or generated workload", 500_000, "tasks")
NODES = Limit("nodes of a simulated Kubernetes cluster", 5_000, "nodes")
HEARTBEATS = Limit(
    "heartbeats of all nodes in a Kubernetes run", 1_000_000, "heartbeats", _SMALLER_RUN
)
LAB_NODES = Limit("nodes of a Kubernetes lab", 200, "nodes")
PROXY_NODES = Limit("nodes of a kube-proxy run", 20, "nodes")
PROXY_PODS = Limit("Pods of a kube-proxy run", 100, "Pods")
PROXY_REQUESTS = Limit(
    "requests of a kube-proxy run, including those on long-lived connections",
    1_000_000,
    "requests",
    "use fewer requests per second, or a shorter time",
)
_AVERAGED = "or the averaged load 'requests to' of kube.simulate"
CUSTOMER_RATE = Limit(
    "rate of `customers to`", 20_000, "customers per second", f"use a lower rate, {_AVERAGED}"
)
CUSTOMER_REQUESTS = Limit(
    "requests of a run's customers, counting every retry that they may use",
    2_000_000,
    "requests",
    f"use fewer customers, fewer retries, a shorter time, {_AVERAGED}",
)
RETRIES = Limit("retries of a customer", 20, "retries")
OPEN_CONNECTIONS = Limit("open connections of the customers of a Service", 1_000, "connections")
ENDPOINTS = Limit("endpoints of all Services in `kube.proxy.scaling`", 1_000_000, "endpoints")
REPLICAS = Limit(
    "replicas of one workload in `kube schedule`, `kube route`, `kube.autoscale`, a scheduler run"
    " or Swarm",
    20_000,
    "replicas",
)
PODS = Limit("Pods that all workloads of such an input ask for", 150_000, "Pods")
CLUSTER_REPLICAS = Limit(
    "replicas of one workload in `kube.simulate` (or 110 per node, if that is more)",
    2_000,
    "replicas",
)
SERVED_REPLICAS = Limit("replicas of one workload in a served cluster", 1_000, "replicas")
LAB_REPLICAS = Limit(
    "replicas of one workload in a Kubernetes lab or a practice task", 200, "replicas"
)
LAB_WAIT = Limit(
    "simulated time that one line in a Kubernetes lab may skip", 900_000, "ms", _SHORTER
)
TRIALS = Limit(
    "trials of a Raft experiment, runs of a sweep, and schedules of a search", 1_000_000, "trials"
)
REPETITIONS = Limit(
    "trials, passes and cells of a Borg experiment; seeds of a packing experiment; tries of a"
    " Kubernetes search; steps of a Raft schedule",
    10_000,
    "repetitions",
)
PROTOCOL_NODES = Limit("nodes of a `protocol.System`", 99, "nodes")
NODE_SIZE = Limit("variables of one protocol node, and values of one message", 1, "MiB")
SEARCH_STEPS = Limit("steps of `protocol.search`", 100_000_000, "steps")
SEARCH_STATES = Limit("states of `protocol.explore`", 10_000_000, "states")
VARIANTS = Limit("variants of a quiz", 500, "variants")
WORKERS = Limit("worker processes", 512, "processes")
LOAD = Limit("GPU requests of a packing experiment", 20_000, "percent")
STEPS = Limit("steps of a run with frames", 250_000, "steps", f"{_SMALLER_RUN}{WITHOUT_FRAMES}")
BARE_STEPS = Limit("steps of a run with `frames=False`", 5_000_000, "steps", _SMALLER_RUN)
PLAYED_STEPS = Limit(
    "steps of a run that `k8sedu play` animates", 100_000, "steps", "play a shorter run"
)
LAB_STEPS = Limit(
    "steps of the animation in a lab that keeps running", 20_000, "steps", "open a new lab"
)
LONG_RUN = Limit(
    "steps of an animation that a notebook draws in advance; a longer one opens with its key steps",
    2_000,
    "steps",
)
EXPORT_WIDTH = Limit("width of an exported picture or video", 4_096, "pixels")
_FEWER_STEPS = "export a range of steps, or the short version"
EXPORT_LENGTH = Limit("length of an exported GIF, MP4 or animated SVG", 600, "s", _FEWER_STEPS)
EXPORT_PAGES = Limit("pages of an animation in a PDF or PPTX", 500, "pages", _FEWER_STEPS)
SENTENCES = Limit("sentences of a walkthrough", 200, "sentences", "split it")
SENTENCE_LENGTH = Limit("length of one such sentence", 400, "characters", "split it")
NOTES = Limit("notes on the picture of one such sentence", 8, "notes", "hide some of them")
NOTE_LENGTH = Limit("length of one such note", 60, "characters", "move words into the sentence")
MEMORY = Limit(
    "memory that one run, or drawing it, adds to the process", 2_048, "MiB", _SMALLER_RUN
)
LINES = Limit("lines of a scenario, and faults of a run", 50_000, "lines", "use fewer lines")
ANSWER_LINES = Limit(
    "answer to a lab question, unless it sets `max_lines`", 200, "lines", "use fewer lines"
)
ANSWER_STEPS = Limit(
    "run of such an answer, or more if the question's own run is large; its memory, Pods and"
    " requests are limited in proportion",
    5_000,
    "steps",
    _SMALLER_RUN,
)
INSTANT_ACTIONS = Limit(
    "actions of your SimPy processes at one simulated instant",
    20_000,
    "actions",
    "let time pass in each loop, as in `yield env.timeout(1_000)`",
)
PROCESS_LINES = Limit(
    "lines that such a process runs without a `yield`", 10_000_000, "lines", "yield in each loop"
)
POLICY_LINES = Limit(
    "lines that one call of your scorer or balancer runs", 1_000_000, "lines", "check its loops"
)
SCENARIO_SIZE = Limit(
    "size of a scenario, or of a workload to play", 16, "MiB", "use a smaller file"
)
TRACE_SIZE = Limit("size of a saved run, unpacked", 256, "MiB", "save a shorter run")
FILE_SIZE = Limit(
    "size of a manifest or a gzipped etcd snapshot, unpacked", 1_024, "MiB", "use a smaller file"
)
EXEC_INPUT = Limit(
    "input of one `kubectl cp` or `kubectl exec` in a served cluster", 8, "MiB", "send less at once"
)
LINE_SIZE = Limit(
    "length of one line of a cluster trace or a transcript", 64, "MiB", "use shorter lines"
)
OBJECTS = Limit("objects of a manifest", 500_000, "objects")
DEPTH = Limit("nesting of JSON and YAML", 200, "levels", "use fewer levels")
CEL_STEPS = Limit("evaluation of one CEL expression; a longer one is skipped", 300_000, "steps")
DIGITS = Limit("length of any other number, such as a seed", 100, "digits")

LIMITS = tuple(value for value in tuple(globals().values()) if isinstance(value, Limit))
"""All limits, in the order of the documentation."""


@contextmanager
def lower_temporarily(values: Sequence[tuple[Limit, int]]) -> Iterator[None]:
    """Give each limit at most its value during a block."""
    usual_values = [(limit, limit.most) for limit, _ in values]
    try:
        for limit, most in values:
            limit.most = min(limit.most, most)
        yield
    finally:
        for limit, most in usual_values:
            limit.most = most


def shown(number: Any) -> str:
    """Format a number for an error message. Python refuses to print an integer with thousands of
    digits, and nobody wants to read one.

    >>> shown(2_000_000_000), shown(2e9), shown(10**5000), shown(math.inf)
    ('2,000,000,000', '2,000,000,000', 'about 1e+5000', 'inf')
    """
    if isinstance(number, int) and abs(number) >= 10**18:
        return f"about {'-' if number < 0 else ''}1e+{round(math.log10(abs(number)))}"
    return f"{number:,}".removesuffix(".0")


def check_numbers(**settings: Any) -> None:
    """Check that the numbers in these settings, including those in groups and lists, are finite and
    short enough to compute with and to print. Call this before any other check.

    >>> check_numbers(seed=7, network={"delay_ms": (1, math.inf)})
    Traceback (most recent call last):
    k8sedu.limits.LimitError: delay_ms is inf, expected a finite number

    Raises:
        LimitError: a number is infinite, not a number, or has too many digits.
    """
    for name, value in settings.items():
        _check_number(name, value)


def _check_number(name: str, value: Any) -> None:
    if isinstance(value, float) and not math.isfinite(value):
        raise LimitError(f"{name} is {value}, expected a finite number")
    if isinstance(value, int | float):
        # Any small bound would do in the first test, which only avoids computing the power.
        if abs(value) > MIB and abs(value) >= 10**DIGITS.most:
            raise DIGITS.error(f"{name} is {shown(value)}")
    elif isinstance(value, Mapping):
        for key, inner in value.items():
            _check_number(key if isinstance(key, str) else name, inner)
    elif isinstance(value, tuple | list):
        # The items of a named tuple are reported under the names of their fields.
        names = getattr(value, "_fields", [name] * len(value))
        for inner_name, inner in zip(names, value, strict=True):
            _check_number(inner_name, inner)


def check_digits(text: str) -> None:
    """Check the numbers in a line before `int` reads them, which fails for thousands of digits.

    Raises:
        LimitError: a number has too many digits.
    """
    if len(text) <= DIGITS.most:
        return
    # Too many digits in a row, unless they continue a word such as a name or a hash.
    if match := re.search(rf"(?<!\w)\d{{{DIGITS.most + 1},}}", text):
        digits = match[0]
        raise DIGITS.error(f"the number {digits[:12]}… has {len(digits):,} digits")
