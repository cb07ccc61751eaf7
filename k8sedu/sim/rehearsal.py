"""What users' processes can do in any model, and the rehearsal in which they do it.

A generator cannot be saved. So the processes run in a rehearsal, and the run itself gets what they
did as script lines. The law of every model is that the rehearsal and the run have the same steps.

A process acts after the model's events of its microsecond. Raft and etcd run their lines then, too.
The other models run a line before those events, so there a process's line waits one microsecond.
"""

import inspect
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Generator, Iterable
from dataclasses import replace
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple, NoReturn

import simpy

from k8sedu.limits import LINES, LimitError
from k8sedu.loading.suggestions import did_you_mean, expected, no_attribute
from k8sedu.sim.durations import Duration, read_duration_ms
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults
from k8sedu.sim.processes import (
    Events,
    ProcessEnvironment,
    ProcessError,
    capture_traceback,
    warn_if_discarded,
)
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Step, Trace
from k8sedu.trace.step_kinds import KINDS

type Process = Callable[[simpy.Environment, Any], Events]
type Processes = Process | Iterable[Process]


class BaseControls(ABC):
    """What a process can do in every model. A subclass adds the state that a process can read."""

    _LINE_DELAY_US: ClassVar[int] = 1
    """How long after a process has acted its line can run."""
    _EXAMPLE_KIND: ClassVar[str]
    """A kind of step, for messages."""

    def __init__(
        self, env: ProcessEnvironment, system: str, faults: Iterable[Fault], end_us: int
    ) -> None:
        self._env = env
        self._system = system
        self._faults = list(faults)
        self._end_us = end_us
        self._step_kinds = sorted(KINDS[system])

    if not TYPE_CHECKING:  # a type checker would accept any attribute

        def __getattr__(self, name: str) -> NoReturn:
            """Name what a process can read in this model; each model has its own state."""
            known = [member for member in dir(self) if not member.startswith("_")]
            raise no_attribute("cluster", name, lambda: expected(name, known))

    def sleep(self, duration: Duration) -> simpy.Event:
        """Return a timeout of some milliseconds, or of a time such as "2s"."""
        warn_if_discarded("sleep")
        return self._env.timeout((read_duration_ms(duration) or 0) * 1000)

    def wait_for(self, *kinds: str, actor: str | None = None, **detail: Any) -> simpy.Event:
        """Return an event whose value is the next step of one of these kinds, or of any kind if
        none is given. `actor` and `detail` narrow the choice, as in `Trace.where`.
        """
        for kind in kinds:
            if kind not in self._step_kinds:
                hint = did_you_mean(kind, self._step_kinds)
                hint = hint or f", expected one such as {self._EXAMPLE_KIND!r}"
                raise ProcessError(f"no step has the kind {kind!r}{hint}")
        actors = self._list_actors()
        if actor and actors is not None and actor not in actors:
            raise ProcessError(f"actor is {actor!r}, expected one of {', '.join(actors)}")

        def matches(step: Step) -> bool:
            has_kind = not kinds or step.kind in kinds
            return (
                has_kind and actor in (None, step.actor) and detail.items() <= step.detail.items()
            )

        warn_if_discarded("wait_for")
        return self._env.wait_for(matches)

    def do(self, script: OneOrMoreFaults) -> simpy.Event:
        """Add lines to the script. Without a time, they run as soon as the process yields.

        The returned event follows the last line, but not its consequences.
        """
        now_us = self._env.clock.now_us
        start_us = now_us + self._LINE_DELAY_US
        faults = self._read_script(script, start_us)
        for fault in faults:
            if fault.at_us < now_us:
                line = fault.format(self._system)
                raise ProcessError(f"{line!r} is in the past; leave out its time")
        if now_us < self._end_us <= start_us:
            return self._env.event()  # the run ends before a line could run
        faults = tuple(fault._replace(at_us=max(fault.at_us, start_us)) for fault in faults)
        LINES.check("the number of lines", len(self._faults) + len(faults))
        self._schedule_lines(faults)
        self._faults += faults
        return self._env.timeout(max((fault.at_us - now_us for fault in faults), default=0))

    def _read_script(self, script: OneOrMoreFaults, start_us: int) -> tuple[Fault, ...]:
        """Parse lines as `simulate` does. A first line without a time runs at `start_us`."""
        return read_faults(script, self._system, start_us=start_us)

    def _list_actors(self) -> Collection[str] | None:
        """Return the actors of all future steps, or None if the run can add some."""
        return None

    def _blame_process(
        self, run_line: Callable[[], object], mistake: type[Exception]
    ) -> Callable[[], None]:
        """Wrap a line whose mistake shows only when it runs, such as the name of a missing Pod.
        The error then points to the call of `do`.
        """
        traceback = capture_traceback()

        def run_or_report() -> None:
            try:
                run_line()
            except (mistake, LimitError) as error:
                self._env.report_failure(error.with_traceback(traceback))

        return run_or_report

    @abstractmethod
    def _schedule_lines(self, faults: tuple[Fault, ...]) -> None:
        """Check lines as `simulate` does, and schedule them as if they ended the script."""


class Rehearsal(NamedTuple):
    """What the run itself needs to know about its processes."""

    faults: tuple[Fault, ...]
    """The script, followed by the lines of the processes."""
    until_us: int = 0
    """The time until which the processes took part."""

    def mark(self, run: Trace) -> Trace:
        """Return the run with that time, so that a fork from before it gets a warning."""
        if not self.until_us:
            return run
        marked = replace(run, processes_until_us=self.until_us)
        # A copy lacks the call that the run may carry for its forks.
        return marked.forked_from(run, at_us=0, resumption=run.resumption)


def list_functions(processes: Any) -> list[Process]:
    """Return the argument `processes` as a list. If it is empty, a run needs no rehearsal.

    Raises:
        ProcessError: an item is not a function of two arguments.
    """
    is_list = isinstance(processes, Iterable) and not isinstance(processes, str)
    functions = []
    for function in processes if is_list else [processes]:
        try:
            inspect.signature(function).bind("env", "cluster")
        except TypeError, ValueError:
            name = getattr(function, "__name__", function)
            raise ProcessError(
                f"processes has {name!r}, expected a function with the arguments (env, cluster)."
            ) from None
        functions.append(function)
    return functions


def rehearse(
    functions: Iterable[Process],
    controls: BaseControls,
    recorder: Recorder,
    run_model: Callable[[], object],
) -> Rehearsal:
    """Run a new model to its end, with these processes.

    Raises:
        ProcessError: a process is not a generator function, or fails.
    """
    env = controls._env
    for function in functions:
        events: Any = _run_process(function, env, controls)
        events.__name__ = getattr(function, "__name__", "process")  # for `Process.name`
        env.process(events)
    # Some models record their first steps while they are being built.
    for step in recorder.recent():
        env.announce(step)
    recorder.listener = env.announce
    with recorder.running(controls._end_us, lambda: env.clock.now_us):
        run_model()
    return Rehearsal(tuple(controls._faults), env.active_until_us)


def _run_process(function: Process, env: ProcessEnvironment, controls: BaseControls) -> Events:
    events: object = function(env, controls)
    if not isinstance(events, Generator):
        name = getattr(function, "__name__", function)
        raise ProcessError(f"{name} has no `yield`, expected a generator function")
    yield from events
