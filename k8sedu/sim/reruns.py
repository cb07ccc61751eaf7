"""Repeat a run: from a scenario, with different parameters, or with different faults after a
certain step.

A trace contains everything that its run depended on, so every run can be repeated. A system only
has to define its parameters and how to run them:

    RERUNS = Reruns("raft", Parameters, read, run)
    fork, rerun, run_scenario = RERUNS.fork, RERUNS.rerun, RERUNS.run_scenario

Left out: saved states of the old run. A fork reruns the simulation from the start, which is exact
and takes no memory.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, NamedTuple, Protocol, SupportsIndex

from k8sedu.sim.faults import Fault, read_faults
from k8sedu.sim.scenario import Scenario, SimulationError, read
from k8sedu.trace import Step, Trace, TraceStepError


class Run(Protocol):
    """The function that runs a system with its parameters."""

    def __call__(self, parameters: Any, *, seed: int, frames: bool, check: bool | None) -> Trace:
        """Run the simulation and return its trace."""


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

    def fork(
        self,
        trace: Trace,
        step: SupportsIndex | Step,
        faults: Iterable[Fault | str] = (),
        *,
        duration_ms: float | None = None,
    ) -> Trace:
        """Repeat a run with different faults after this step. Everything up to the time of the step
        stays identical.

        Later faults of the original run are dropped.

        >>> from k8sedu import raft
        >>> trace = raft.simulate(size=3, seed=7, duration_ms=800)
        >>> other = raft.fork(trace, trace.at_ms(500), ["at 600 crash n1"])
        >>> trace.fork_point(other) > trace.at_ms(500).index
        True

        Raises:
            SimulationError, FaultError: the step does not exist, or an added fault is before it or
                not valid for this run.
        """
        try:
            at_us = trace.step(step).time_us
        except TraceStepError as error:
            raise SimulationError(str(error)) from None
        added = read_faults(faults, self.system)
        early = next((fault for fault in added if fault.at_us < at_us), None)
        if early is not None:
            raise SimulationError(
                f"{early.format(self.system)!r} is before the fork at {at_us / 1000:g} ms."
            )
        old = self.thaw(trace.parameters)
        kept = tuple(fault for fault in old.faults if fault.at_us <= at_us)
        duration_us = old.duration_us if duration_ms is None else round(duration_ms * 1000)
        return self.rerun(trace, faults=kept + added, duration_us=duration_us)

    def rerun(self, trace: Trace, *, seed: int | None = None, **changes: Any) -> Trace:
        """Repeat a run from the beginning with changed parameters, named as in `Parameters`.

        >>> from k8sedu import etcd
        >>> len(etcd.rerun(etcd.simulate(seed=7, duration_ms=100), size=5)[-1].frame.nodes)
        5

        Raises:
            SimulationError, FaultError: the parameters contradict each other, such as a fault on a
                server that no longer exists.
        """
        parameters = self.thaw(trace.parameters)._replace(**changes).checked()
        return self.run(
            parameters,
            seed=trace.seed if seed is None else seed,
            frames=trace[0].frame is not None,
            check=None,
        )

    def run_scenario(
        self, scenario: Scenario | str | Path, *, frames: bool = True, check: bool | None = None
    ) -> Trace:
        """Run a scenario, given as a value or a file name.

        Raises:
            ScenarioError: a line is not valid; the message names the file and the line.
            SimulationError: the settings are not valid for this system.
        """
        parameters, seed = self.read(scenario if isinstance(scenario, Scenario) else read(scenario))
        return self.run(parameters, seed=seed, frames=frames, check=check)
