"""The call of a manager's `simulate` as a value, so that a fork or a lab can repeat it.

A run carries its call while it is in memory. For a loaded run, the manager rebuilds the call, and
it counts only if it gives the same run again.
"""

import math
from collections.abc import Callable, Iterable
from functools import partial
from os import PathLike
from typing import Any, NamedTuple, cast

from k8sedu.errors import K8sEduError
from k8sedu.host.memory_guard import MemoryLimitError, limit_run_memory
from k8sedu.sim.durations import Duration, covering_ms, read_duration_ms
from k8sedu.sim.faults import Fault, NoFaultsError, OneOrMoreFaults, read_faults, script_lines
from k8sedu.sim.pins import drop_pins
from k8sedu.sim.reruns import DifferentPastError, Reruns, describe_step
from k8sedu.sim.settings import Need
from k8sedu.sim.shared_faults import SHARED
from k8sedu.trace import Frozen, Trace
from k8sedu.workload.jobs import Job, Machine, Workload
from k8sedu.workload.resources import NAMES, Resources

DEFAULT_MS = 30_000
MARGIN_MS = 15_000
"""How long a run continues after a line that prolongs it: enough for a failover or a backoff."""


class Call(NamedTuple):
    """`simulate` with its arguments. Those that a fork changes are kept apart."""

    simulate: Callable[..., Trace]
    """A `partial`. From Python 3.14 on, type checkers take a field of that type for a method."""
    faults: tuple[Fault, ...]
    duration_us: int
    read_script: Callable[..., tuple[Fault, ...]] = read_faults
    margin_ms: int = MARGIN_MS

    @property
    def keywords(self) -> dict[str, Any]:
        """The arguments that a fork keeps."""
        return cast("partial[Trace]", self.simulate).keywords

    def checked(self) -> Call:
        """Return the call as it is, for `Reruns`; `simulate` checks its own arguments."""
        return self

    def run(self, *, seed: int, frames: bool = True, **_: Any) -> Trace:
        """Simulate the run."""
        duration_ms = -(-self.duration_us // 1000)  # rounded up
        return self.simulate(faults=self.faults, duration_ms=duration_ms, seed=seed, frames=frames)

    def with_lines(self, faults: Iterable[Fault], duration_us: int) -> Call:
        """Return the call with more lines and another duration, after which it has no lines."""
        lines = tuple(fault for fault in (*self.faults, *faults) if fault.at_us <= duration_us)
        return self._replace(faults=lines, duration_us=duration_us)

    def attach_to(self, run: Trace) -> Trace:
        """Return the run, carrying this call."""
        return run.forked_from(run, at_us=0, resumption=self)

    def fork(self, run: Trace, script: OneOrMoreFaults, **times: float | None) -> Trace:
        """Repeat the run of this call with more lines; see `Reruns.fork_script`."""
        reruns = Reruns(
            run.system,
            thaw=lambda _: self,
            read=lambda _: (self, run.seed),
            run=lambda parameters, **options: parameters.run(**options),
            margin_ms=self.margin_ms,
            read_script=lambda lines, _, **timing: self.read_script(
                lines, start_us=timing["start_us"]
            ),
        )
        return reruns.fork_script(run, script, **times)


def find_call(run: Trace, rebuild: Callable[[Trace], Call]) -> Call:
    """Return the call that gives a run.

    Raises:
        DifferentPastError: the run was loaded, and cannot be reproduced.
    """
    if isinstance(run.resumption, Call):
        return run.resumption
    try:
        with limit_run_memory():
            call = rebuild(run)
            rerun = call.run(seed=run.seed, frames=False)
    except MemoryLimitError:
        raise  # with more memory, the run might be reproduced
    except K8sEduError, KeyError:
        raise _refuse_repetition("its inputs") from None
    # The Pods of a saved run may be reconstructed, and then lack what controllers have added.
    inputs = drop_pins(run.parameters).without("pods")
    if any(rerun.parameters.get(name) != value for name, value in inputs.items()):
        raise _refuse_repetition("its inputs")
    if (index := rerun.fork_point(run)) < len(run):
        raise _refuse_repetition(describe_step(run[index]))
    return call


def _refuse_repetition(part: str) -> DifferentPastError:
    return DifferentPastError(
        f"this run can be shown but not continued: k8sedu cannot reproduce {part}, because the file"
        " lacks your objects or code, or because the model has changed since; simulate it again,"
        " and fork the new run"
    )


def rebuild_workload(parameters: Frozen) -> Workload:
    """Return the workload that `parameters_of` has stored."""

    def resources(amounts: Frozen) -> Resources:
        return Resources(*(amounts.get(name, 0) for name in NAMES))

    machines = (
        Machine(name, resources(machine.capacity), machine.attributes)
        for name, machine in parameters.machines.items()
    )
    jobs = []
    for name, job in parameters.jobs.items():
        amounts = {field: resources(job[field]) for field in ("request", "usage") if field in job}
        jobs.append(Job(name, **job.evolve(**amounts)))
    return Workload(tuple(machines), tuple(jobs))


def split_arguments(
    first: Workload | OneOrMoreFaults | None, script: OneOrMoreFaults
) -> tuple[Workload | None, list[Fault | str]]:
    """Return the workload and the script's lines. Without a workload, the script may come first."""
    if first is None or isinstance(first, Workload):
        return first, script_lines(script)
    is_file = isinstance(first, str) and first.endswith((".yaml", ".yml")) and " " not in first
    if is_file or isinstance(first, PathLike):
        raise NoFaultsError(f"got the path {str(first)!r}, expected a script; pass it as objects=")
    return None, [*script_lines(first), *script_lines(script)]


def has_machine_fault(run: Trace, _: object = None) -> bool:
    """Return whether the script of a run lets a machine fail."""
    faults = (line for line in run.script if line.kind in SHARED.kinds)
    return any(name in run.parameters.machines for line in faults for name in line.targets)


SETS_NODES = Need(
    "nodes",
    lambda run, given: len(run.parameters.machines) == given["nodes"],
    "the workload or the objects have their own machines",
)


def choose_duration_ms(
    script: Iterable[Fault], duration: Duration | None, duration_ms: int | None
) -> int:
    """Return the given duration, or else one that shows the consequences of the script."""
    given_ms = read_duration_ms(duration, duration_ms)
    if given_ms is None:
        return math.ceil(covering_ms(script, least_ms=DEFAULT_MS, margin_ms=MARGIN_MS))
    return math.ceil(given_ms) if duration_ms is None else duration_ms
