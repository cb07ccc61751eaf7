"""Repeat a run: from a scenario, with different parameters, or with different faults after a
certain step.

A trace contains everything that its run depended on, so every run can be repeated. A system only
has to define its parameters and how to run them:

    RERUNS = Reruns("raft", Parameters, read, run)
    rerun = RERUNS.rerun

A release that corrects a model simulates some runs differently than the release that saved them. So
whatever continues a run compares the repeated steps with the stored ones, and refuses to continue
if they differ.

A run that such a fork returns carries checkpoints (`k8sedu.sim.checkpoints`), so its own forks
simulate only from there. A plain run takes none and costs no more for it.

Below, `future_us` is the first time at which a fork may differ from the run that it continues.
"""

import warnings
from collections.abc import Callable, Iterable
from itertools import zip_longest
from pathlib import Path
from typing import Any, NamedTuple, Protocol, cast

from k8sedu.errors import warn_user
from k8sedu.host.memory_guard import limit_run_memory
from k8sedu.loading.suggestions import expected
from k8sedu.sim.checkpoints import Checkpoints
from k8sedu.sim.durations import covering_ms
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults
from k8sedu.sim.saved_state import Accesses
from k8sedu.sim.scenario import Scenario, SimulationError, read
from k8sedu.sim.settings import SettingWarning, UnknownParameterError, read_seed, read_value
from k8sedu.trace import Step, Trace
from k8sedu.trace.moments import format_exact_time
from k8sedu.trace.scalars import Integer
from k8sedu.trace.violations import warn_of_violation

WORDING = {
    "request": ("reason_en", "reason_zh"),
    "mistake": ("en", "zh"),
    "violation": ("message", "mistake", "says", "zh"),
}
"""Kind of step → the details in which saved runs have sentences of k8sedu's own."""


class DifferentPastError(SimulationError):
    """Raised if a run cannot be continued, because its stored steps cannot be reproduced."""


class Run(Protocol):
    """The function that runs a system with its parameters."""

    def __call__(self, parameters: Any, *, seed: int, frames: bool, check: bool | None) -> Trace:
        """Run the simulation and return its trace."""


class Fork(NamedTuple):
    """The time at which a run leaves an earlier one, and the checkpoints of that run."""

    at_us: int
    checkpoints: Checkpoints


class Resumable(NamedTuple):
    """What a system provides so that its forks resume from checkpoints."""

    run: Callable[..., Trace]
    """Like `Run`, with the additional keyword `fork`."""
    accesses: Accesses
    setup: Callable[[Any], object]
    """Returns what a run derives from its faults and its duration before it starts. A fork can
    use the checkpoints only if this value is the same.
    """


class Resumption(NamedTuple):
    """The checkpoints that a run shares with its forks."""

    setup: object
    idle: list[Checkpoints]
    """Empty while a fork uses the checkpoints. They belong to one simulation, so a fork in another
    thread starts from time 0.
    """


class Reruns(NamedTuple):
    """What a system provides so that its runs can be repeated."""

    system: str
    thaw: Callable[[Any], Any]
    """Converts the plain values in a trace to parameters, which have `faults`, `duration_us` and
    `checked()`.
    """
    read: Callable[[Scenario], tuple[Any, int]]
    """Converts a scenario to parameters and a seed."""
    run: Run
    resumable: Resumable | None = None
    margin_ms: float = 1_000
    """How long a fork goes on after a line that prolongs it."""
    read_script: Callable[..., tuple[Fault, ...]] | None = None
    """`(script, parameters, *, seed, start_us) -> faults`, if `read_faults` is not enough."""

    def fork_script(
        self,
        trace: Trace,
        script: OneOrMoreFaults = (),
        *,
        at_ms: float | None = None,
        duration_ms: float | None = None,
    ) -> Trace:
        """Repeat a run with more lines in its script; this is `Trace.fork`.

        With `at_ms`, the run's own lines from that time on are dropped. A first line without a time
        runs at `at_ms`, or else at the end of the run. A line beyond the end prolongs the run.

        Raises:
            SimulationError, FaultError: a line is before `at_ms`, or not valid for this run.
            DifferentPastError: this release does not reproduce the run up to the first change.
        """
        old = self.parameters_of(trace)
        start_us = old.duration_us if at_ms is None else round(at_ms * 1000)
        old_faults = tuple(fault for fault in old.faults if at_ms is None or fault.at_us < start_us)
        if self.read_script is None:
            new_faults = read_faults(script, self.system, start_us=start_us)
        else:
            past = old._replace(faults=old_faults)
            new_faults = self.read_script(script, past, seed=trace.seed, start_us=start_us)
        if at_ms is not None:
            self._check_not_before(new_faults, start_us)
        if duration_ms is None:
            late_faults = (fault for fault in new_faults if fault.end_us >= old.duration_us)
            min_ms = old.duration_us / 1000
            duration_ms = covering_ms(late_faults, least_ms=min_ms, margin_ms=self.margin_ms)
        duration_us = round(duration_ms * 1000)
        old_faults = tuple(fault for fault in old_faults if fault.at_us <= duration_us)
        parameters = old._replace(faults=old_faults + new_faults, duration_us=duration_us).checked()
        future_us = min([start_us, *(fault.at_us for fault in new_faults)])
        if future_us < min(trace.processes_until_us, duration_us) and parameters != old:
            warn_user(
                f"Your processes do not run in this fork: from {format_exact_time(future_us)} on, it only"
                " has the lines of its script; to let them react, call simulate with processes=.",
                SettingWarning,
            )
        return self._continue_run(trace, parameters, future_us)

    def rerun(self, trace: Trace, *, seed: Integer | None = None, **changes: Any) -> Trace:
        """Repeat a run from the beginning with changed parameters, named as in `Parameters`.

        A change of only the duration continues the run, so its steps stay identical. If nothing is
        changed and this release simulates the run differently, a warning says so.

        >>> from k8sedu import etcd
        >>> len(etcd.rerun(etcd.simulate(seed=7, duration_ms=100), size=5)[-1].frame.nodes)
        5

        Raises:
            SimulationError, FaultError: the parameters contradict each other, such as a fault on a
                server that no longer exists.
            DifferentPastError: only the duration changes, and this release does not reproduce the
                run.
        """
        old = self.parameters_of(trace)
        unknown = next((name for name in changes if name not in old._fields), None)
        if unknown is not None:
            advice = expected(unknown, old._fields, also=["seed"])
            raise UnknownParameterError(f"unknown parameter {unknown!r}{advice}")
        changes = {name: read_value(name, value) for name, value in changes.items()}
        parameters = old._replace(**changes).checked()
        seed = trace.seed if seed is None else cast("int", read_seed("seed", seed))
        # Any change but that of the duration makes a new run, which shares no past with this one.
        if seed != trace.seed or parameters._replace(duration_us=old.duration_us) != old:
            frames = trace[0].frame is not None
            return self._start_run(parameters, seed=seed, frames=frames, check=None)
        if parameters != old:
            return _warn_if_stopped(self._continue_run(trace, parameters, old.duration_us))
        repeated, changed = self._repeat_and_compare(trace, parameters, old.duration_us)
        if changed is not None:
            warnings.warn(
                f"This is not the same run: {_describe_difference(changed)}.", stacklevel=2
            )
        return _warn_if_stopped(repeated)

    def vary(
        self, trace: Trace, faults: Iterable[Fault], *, duration_us: int, **options: Any
    ) -> Trace:
        """Simulate a run from its beginning with more lines; see `Verbs.vary`."""
        old = self.parameters_of(trace)
        lines = tuple(fault for fault in (*old.faults, *faults) if fault.at_us <= duration_us)
        parameters = old._replace(faults=lines, duration_us=duration_us).checked()
        return self.run(parameters, seed=options["seed"], frames=options["frames"], check=None)

    def parameters_of(self, trace: Trace) -> Any:
        """Return the parameters with which a run was simulated.

        Raises:
            SimulationError: the run is not a result of this system's `simulate`.
        """
        if trace.system != self.system:
            raise SimulationError(
                f"got a run of {trace.system!r}, expected a run from {self.system}.simulate."
            )
        try:
            return self.thaw(trace.parameters)
        except KeyError, TypeError:
            raise SimulationError(
                f"this run can be played but not continued: expected the settings of"
                f" {self.system}.simulate, but a search or a newer release of k8sedu recorded it."
            ) from None

    def _check_not_before(self, added: Iterable[Fault], at_us: int) -> None:
        early = next((fault for fault in added if fault.at_us < at_us), None)
        if early is not None:
            raise SimulationError(
                f"{early.format(self.system)!r} is before the fork at {at_us / 1000:g} ms."
            )

    def _continue_run(self, trace: Trace, parameters: Any, future_us: int) -> Trace:
        """Return the run with these parameters, whose steps before `future_us` must be those of
        the trace.
        """
        resumption = trace.resumption
        if self.resumable and resumption and resumption.setup == self.resumable.setup(parameters):
            # This process has simulated the trace, so there is nothing to compare.
            future_us = _shared_until_us(trace, parameters, future_us)
            with limit_run_memory():
                return self._resume_run(trace, parameters, future_us, resumption)
        repeated, changed = self._repeat_and_compare(trace, parameters, future_us)
        if changed is not None:
            raise DifferentPastError(
                f"This run cannot be continued: {_describe_difference(changed)}; fork it before"
                f" that step, or call {self.system}.sim.rerun(trace) to simulate it again from the"
                " beginning."
            )
        return repeated

    def _resume_run(
        self, trace: Trace, parameters: Any, future_us: int, resumption: Resumption | None
    ) -> Trace:
        """Return the run with these parameters, and with a checkpoint just before `future_us`."""
        frames = trace[0].frame is not None
        if self.resumable is None:
            return self.run(parameters, seed=trace.seed, frames=frames, check=None)
        # Without an earlier resumption, nothing is known about the steps of the trace.
        shared_us = future_us if resumption else 0
        resumption = resumption or Resumption(self.resumable.setup(parameters), [])
        # `pop` is atomic; after a separate check, another thread could take the checkpoints first.
        try:
            checkpoints = resumption.idle.pop()
        except IndexError:
            checkpoints = Checkpoints(self.resumable.accesses)
        # One microsecond earlier, so that the next fork can add a fault at the same time.
        fork = Fork(max(future_us - 1, 0), checkpoints)
        run = self.resumable.run(parameters, seed=trace.seed, frames=frames, check=None, fork=fork)
        # A failed fork returns no checkpoints, because they would keep all of its steps in memory.
        resumption.idle[:] = [checkpoints]
        return run.forked_from(trace, at_us=shared_us, resumption=resumption)

    def _repeat_and_compare(
        self, trace: Trace, parameters: Any, future_us: int
    ) -> tuple[Trace, Step | None]:
        """Return the run with these parameters, and the first step before `future_us` in which it
        differs from the trace.
        """
        frames = trace[0].frame is not None
        future_us = _shared_until_us(trace, parameters, future_us)
        with limit_run_memory():
            repeated = self._resume_run(trace, parameters, future_us, None)
        changed = _first_difference(trace, repeated, future_us)
        if changed is not None and (trace.where("violation") or repeated.where("violation")):
            # A violation ends a run only if invariants are checked, and a trace does not say
            # whether they were. By default, they are checked if frames are recorded.
            second_attempt = self.run(parameters, seed=trace.seed, frames=frames, check=not frames)
            if _first_difference(trace, second_attempt, future_us) is None:
                return second_attempt, None
        return repeated, changed

    def run_scenario(
        self, scenario: Scenario | str | Path, *, frames: bool = True, check: bool | None = None
    ) -> Trace:
        """Run a scenario, given as a value or a file name.

        Raises:
            ScenarioError: a line is not valid; the message names the file and the line.
            SimulationError: the settings are not valid for this system.
        """
        parameters, seed = self.read(scenario if isinstance(scenario, Scenario) else read(scenario))
        return self._start_run(parameters, seed=seed, frames=frames, check=check)

    def _start_run(self, parameters: Any, *, seed: int, frames: bool, check: bool | None) -> Trace:
        with limit_run_memory():
            return _warn_if_stopped(self.run(parameters, seed=seed, frames=frames, check=check))


def _warn_if_stopped(run: Trace) -> Trace:
    warn_of_violation(run[-1])
    return run


def _shared_until_us(trace: Trace, parameters: Any, future_us: int) -> int:
    """Return the time before which a fork with these parameters has the steps of the trace."""
    # The step "end" is not part of the past: it moves if the duration changes.
    end_us = trace.duration_us if trace[-1].kind == "end" else trace.duration_us + 1
    past_us: int = min(future_us, end_us, parameters.duration_us)
    return past_us


def _first_difference(trace: Trace, repeated: Trace, future_us: int) -> Step | None:
    """Return the first step before a time that only one of two runs has. A newer release may record
    more details about the same step, or word them differently.
    """
    for stored, step in zip_longest(trace.between(0, future_us), repeated.between(0, future_us)):
        if stored is None or step is None:
            return stored or step
        if (stored.time_us, stored.kind, stored.actor) != (step.time_us, step.kind, step.actor):
            return stored
        facts = stored.detail
        if stored.kind in WORDING:
            facts = facts.without(*WORDING[stored.kind])
        if not facts.items() <= step.detail.items():
            return stored
    return None


def describe_step(step: Step) -> str:
    """Return the number, the kind and the time of a step, for an error."""
    return f"step {step.index} ({step.kind} at {step.time_ms:g} ms)"


def _describe_difference(changed: Step) -> str:
    return (
        f"this release of k8sedu simulates {describe_step(changed)} differently than the release"
        " that saved the run"
    )
