"""The SimPy environment of users' processes, which wait for time and for the steps of a run.

The processes have an environment of their own, which the run's clock advances. So they act after
the model's events of the same microsecond, and cannot change the order of those events.

Left out: stopping a loop inside a built-in function, such as `sum(itertools.count())`.
"""

import dis
import math
import sys
import warnings
from collections import deque
from collections.abc import Callable, Generator
from functools import lru_cache, partial
from types import CodeType, FrameType, TracebackType
from typing import Any, NoReturn, Protocol

import simpy
from simpy.events import NORMAL, EventPriority

from k8sedu.errors import K8sEduError
from k8sedu.host.endless_loops import EndlessLoopError, LineLimit
from k8sedu.limits import INSTANT_ACTIONS, PROCESS_LINES
from k8sedu.sim.agenda import REACTION
from k8sedu.sim.grammar import format_ms
from k8sedu.sim.scenario import SimulationError
from k8sedu.trace import Step

type Events = Generator[simpy.Event, Any, Any]


class ProcessError(SimulationError):
    """Raised for a mistake in a user's process. Its cause has the line of the mistake."""


class Clock(Protocol):
    """The time of a model: an `Agenda`, or a `SimPyClock`."""

    @property
    def now_us(self) -> int:
        """The simulated time."""

    def after(
        self, delay_us: int, action: Callable[[Any], Any], *, priority: EventPriority
    ) -> None:
        """Schedule a call with one argument, which means nothing."""


class SimPyClock:
    """The clock of a model that runs on a plain SimPy environment, in microseconds."""

    def __init__(self, env: simpy.Environment) -> None:
        self._env = env

    @property
    def now_us(self) -> int:
        """The simulated time."""
        return int(self._env.now)

    def after(
        self, delay_us: int, action: Callable[[Any], Any], *, priority: EventPriority
    ) -> None:
        """Schedule a call with one argument, which means nothing."""
        event = self._env.event()
        event._ok = True  # SimPy has no public way to trigger an event with a priority
        event.callbacks.append(action)
        self._env.schedule(event, priority, delay_us)


class ProcessEnvironment(simpy.Environment):
    """An environment that follows a model's clock; its time is in whole microseconds.

    >>> from k8sedu.sim.agenda import Agenda
    >>> agenda = Agenda()
    >>> env = ProcessEnvironment(agenda)
    >>> env.timeout(2.7).callbacks.append(lambda _: print(env.now))
    >>> agenda.run(until_us=10)
    3
    """

    def __init__(self, clock: Clock) -> None:
        super().__init__()
        self.clock = clock
        self._steps: deque[Step] = deque()
        """The steps of this instant that the processes have not seen yet."""
        self._waiting: dict[simpy.Event, Callable[[Step], bool]] = {}
        self._instant_us = 0
        self._actions = 0
        self._running = 0
        self._last_end_us = 0

    @property
    def active_until_us(self) -> int:
        """When the last process ended; if one is still waiting, a time after the present."""
        return self.clock.now_us + 1 if self._running else self._last_end_us

    def process(self, generator: Events) -> simpy.Process:
        """Start a process."""
        if not isinstance(generator, Generator):
            raise ProcessError(f"got {generator!r}, expected the call of a function with `yield`")
        supervised: Any = self._supervise_generator(generator)
        supervised.__name__ = getattr(generator, "__name__", "process")  # for `Process.name`
        process = simpy.Process(self, supervised)
        self._running += 1
        process.callbacks.append(self._note_end)
        return process

    def _note_end(self, _: simpy.Event) -> None:
        self._running -= 1
        self._last_end_us = self.clock.now_us

    def schedule(
        self, event: simpy.Event, priority: EventPriority = NORMAL, delay: float = 0
    ) -> None:
        """Schedule an event, and a turn for it on the model's clock."""
        if delay == math.inf:
            return
        if isinstance(event, simpy.Timeout):
            self.count_action()
        delay_us = round(delay)
        # This time stands still between its own events, so it can be behind the model's.
        super().schedule(event, priority, self.clock.now_us - self.now + delay_us)
        self.clock.after(delay_us, self._take_turn, priority=REACTION)

    def run(self, until: object = None) -> NoReturn:  # noqa: ARG002 (SimPy's signature)
        """Refuse to run, because the model advances the time."""
        raise ProcessError("the simulation is already running; use `yield` instead of env.run()")

    def wait_for(
        self, matches: Callable[[Step], bool], event: simpy.Event | None = None
    ) -> simpy.Event:
        """Return an event, by default a new one, whose value is the next step that matches."""
        self.count_action()
        event = self.event() if event is None else event
        self._waiting[event] = matches
        return event

    def announce(self, step: Step) -> None:
        """Show a new step to the processes, later in this instant."""
        self._steps.append(step)
        self.clock.after(0, self._take_turn, priority=REACTION)

    def count_action(self) -> None:
        """Count something that a process does, and raise a LimitError if time has stopped."""
        if self._instant_us != self.clock.now_us:
            self._instant_us = self.clock.now_us
            self._actions = 0
        self._actions += 1
        if self._actions > INSTANT_ACTIONS.most:
            raise INSTANT_ACTIONS.error("it keeps acting while no time passes")

    def _take_turn(self, _: object) -> None:
        # Events come first, so that a loop waits again before the next step, and misses none.
        if self.peek() > self.clock.now_us:
            step = self._steps.popleft()
            for event in [event for event, matches in self._waiting.items() if matches(step)]:
                del self._waiting[event]
                event.succeed(step)
            return
        try:
            self.step()
        except Exception as error:
            self.report_failure(_find_original(error))

    def report_failure(self, cause: BaseException) -> NoReturn:
        """End the run because of an error, whose traceback has the line of a process."""
        kind = "" if isinstance(cause, K8sEduError) else f"{type(cause).__name__}: "
        time = format_ms(self.clock.now_us)
        raise ProcessError(f"a process failed at {time} ms: {kind}{cause}") from cause

    def _supervise_generator(self, generator: Events) -> Events:
        """Delegate to a generator like `yield from`, and check what it yields."""
        resume: Callable[[Any], simpy.Event] = generator.send
        value = None
        while True:
            try:
                event = _limit_lines(partial(resume, value))
                self._check_yield(generator, event)
            except StopIteration as end:
                return end.value
            try:
                value = yield event
                resume = generator.send
            except Exception as error:
                value = error
                resume = generator.throw

    def _check_yield(self, generator: Events, event: object) -> None:
        try:
            # SimPy resumes at once after an event of the past, so only this count ends such a loop.
            self.count_action()
            self._check_event(event)
        except K8sEduError as error:
            generator.throw(error)  # adds the line of the `yield` to the traceback
            raise

    def _check_event(self, event: object) -> None:
        if not isinstance(event, simpy.Event) or event.env is not self:
            raise ProcessError(
                f"it yields {event!r:.60}, expected an event of this run, such as"
                " env.timeout(1_000) or env.process(…)"
            )


def capture_traceback() -> TracebackType | None:
    """Return the lines that the active process is running, for an error that comes later."""
    traceback = None
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and frame.f_code is not ProcessEnvironment._take_turn.__code__:
        traceback = TracebackType(traceback, frame, frame.f_lasti, frame.f_lineno)
        frame = frame.f_back
    return traceback


def warn_if_discarded(method: str) -> None:
    """Warn if a process calls the method that calls this as a statement, and so drops its event."""
    caller = sys._getframe(2)
    if _discards_result(caller.f_code, caller.f_lasti):
        sentence = f"{method}(…) returns an event, and waits only if you write `yield` before it"
        warnings.warn(sentence, UserWarning, stacklevel=3)


@lru_cache(maxsize=256)
def _discards_result(code: CodeType, offset: int) -> bool:
    # An event that nobody waits for may still be stored for later, so only the code can tell.
    later = (entry.opname for entry in dis.get_instructions(code) if entry.offset > offset)
    return next(later, "") == "POP_TOP"


def _limit_lines(resume: Callable[[], simpy.Event]) -> Any:
    """Run a process up to its next `yield`, and stop it if it never gets there."""
    try:
        return LineLimit(PROCESS_LINES.most).call(resume)
    except EndlessLoopError as stop:
        error = PROCESS_LINES.error("it keeps running while no time passes")
        raise error.with_traceback(stop.__traceback__) from None


def _find_original(error: BaseException) -> BaseException:
    """Return the error that a process raised; SimPy passes on copies, which lack its line."""
    while error.__cause__ is not None and repr(error.__cause__) == repr(error):
        error = error.__cause__
    return error
