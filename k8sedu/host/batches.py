"""Call a function with every combination of settings: here at first, and on all cores if that takes
long. The results, the first error and the warnings do not depend on where the calls run.
"""

import math
import pickle
import random
import sys
import threading
import time
import uuid
import warnings
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import BrokenExecutor
from contextlib import contextmanager
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError, report_mistake, warn_user
from k8sedu.host.gc_pauses import short_lived
from k8sedu.host.operating_system import can_fork
from k8sedu.host.processes import choose_executor, pack, processors, visit_parts
from k8sedu.host.progress import Task, task
from k8sedu.language import Words
from k8sedu.trace.frozen import short
from k8sedu.trace.scalars import to_plain

TRIAL_S = 0.1
"""How long the first calls run in this process, which shows how long the others will take."""
FORK_S = 0.3
SPAWN_S = 4.0
"""The remaining time from which workers pay off. Unless forked, they repeat all imports."""
BATCH_S = 0.1
MAX_BATCHES = 1_000
SWEEPING = Words("Sweeping", "正在扫描参数")
RUNS = Words("runs", "次运行")


class SweepError(K8sEduError, ValueError):
    """The settings of a sweep are not valid, or its function fails."""


class Outcome(NamedTuple):
    """The result of one call, and the category and text of each of its warnings."""

    result: Any
    warnings: tuple[tuple[type[Warning], str], ...]


class Grid(NamedTuple):
    """A function, and the values of each of its keywords. The last keyword varies fastest."""

    function: Callable[..., Any]
    axes: Mapping[str, Sequence[Any]]

    @property
    def size(self) -> int:
        """The number of combinations."""
        return math.prod(map(len, self.axes.values()))

    def settings_at(self, number: int) -> dict[str, Any]:
        """Return one combination.

        >>> Grid(print, {"size": [3, 5], "seed": range(10)}).settings_at(12)
        {'size': 5, 'seed': 2}
        """
        settings = dict.fromkeys(self.axes)
        for name, values in reversed(list(self.axes.items())):
            number, position = divmod(number, len(values))
            settings[name] = values[position]
        return settings

    def describe(self, number: int) -> str:
        """Return one combination as keywords."""
        settings = self.settings_at(number).items()
        return ", ".join(f"{name}={short(to_plain(value))}" for name, value in settings)

    def call(self, number: int) -> Outcome:
        """Call the function with one combination."""
        try:
            with short_lived(), _recording_warnings() as caught:
                result = self.function(**self.settings_at(number))
        except Exception as error:
            sentence = f"{type(error).__name__}: {error}"
            raise SweepError(f"the run with {self.describe(number)} failed: {sentence}") from error
        distinct = dict.fromkeys((warning.category, str(warning.message)) for warning in caught)
        return Outcome(result, tuple(distinct))


def call_all(grid: Grid, *, executor: Any, workers: int | None, progress: bool | None) -> list[Any]:
    """Return the result of each combination, and repeat each distinct warning once.

    Raises:
        SweepError: a call fails. It is the first such call in the order of the grid.
    """
    outcomes: list[Outcome] = []
    work = Task(SWEEPING.in_(), grid.size, RUNS.in_(), outcomes.__len__)
    call_s = 0.0
    random_states = _read_random_states()
    if executor is None:
        with task(work, wanted=progress):
            call_s = _call_first(grid, outcomes)
    remaining = range(len(outcomes), grid.size)
    is_long = executor is not None or len(remaining) * call_s > (FORK_S if can_fork() else SPAWN_S)
    needs_workers = is_long and (executor is not None or workers != 1)
    if (
        needs_workers
        and outcomes
        and _shares_global_generator(grid, remaining.start - 1, random_states)
    ):
        warn_user(
            "This sweep uses one core, because its calls share the global generator of random or"
            " numpy.random; create one from the seed."
        )
        needs_workers = False
    packed = _pack_grid(grid) if needs_workers else None
    # The workers start between the two tasks: a fork must not copy the thread that draws progress.
    with (
        choose_executor(
            executor if packed else None, workers=workers if packed else 1, runs=len(remaining)
        ) as pool,
        task(work, wanted=progress),
    ):
        if pool is None or packed is None:
            outcomes.extend(map(grid.call, remaining))
        else:
            size = _choose_batch_size(len(remaining), call_s, workers or processors())
            outcomes.extend(_call_remotely(grid, packed, pool, remaining, size))
    _repeat_warnings(grid, outcomes)
    return [outcome.result for outcome in outcomes]


def _call_first(grid: Grid, outcomes: list[Outcome]) -> float:
    """Make the first calls, which also load what workers need. Return the mean time of one."""
    start_s = time.monotonic()
    for number in range(grid.size):
        outcomes.append(grid.call(number))
        if time.monotonic() - start_s >= TRIAL_S:
            break
    return (time.monotonic() - start_s) / len(outcomes)


def _read_random_states() -> bytes:
    """Return the states of Python's and NumPy's global generators, in a form that compares."""
    numpy_random = sys.modules.get("numpy.random")
    numpy_state = numpy_random.get_state(legacy=False) if numpy_random else None
    return pickle.dumps((random.getstate(), numpy_state))


def _shares_global_generator(grid: Grid, last_call: int, initial_states: bytes) -> bool:
    """Return whether the calls so far drew from a global generator without seeding it.

    Modules travel by name, so a worker has other generators. A call that seeds them itself does
    not mind: if it is repeated, it leaves them in the same state again.
    """
    states = _read_random_states()
    if states == initial_states:
        return False
    grid.call(last_call)
    is_shared = _read_random_states() != states
    python_state, numpy_state = pickle.loads(states)
    random.setstate(python_state)
    if numpy_state:
        sys.modules["numpy.random"].set_state(numpy_state)
    return is_shared


def _pack_grid(grid: Grid) -> bytes | None:
    try:
        visit_parts(grid.function, _refuse_generator)
        return pack(grid)
    except Exception as error:  # pickle raises errors of many classes
        warn_user(f"This sweep uses one core, because its function cannot be sent: {error}.")
        return None


def _refuse_generator(part: object) -> None:
    """Each batch would get its own copy of a random generator, and draw the same numbers."""
    if isinstance(part, random.Random) or hasattr(type(part), "random_raw"):  # as NumPy's have
        raise SweepError("its calls share a random generator; create one from the seed")


def _choose_batch_size(calls: int, call_s: float, workers: int) -> int:
    """A batch is long enough to be worth a message, and short enough to keep all workers busy."""
    worthwhile = min(int(BATCH_S / call_s), calls // (8 * workers)) if call_s else 1
    return max(worthwhile, math.ceil(calls / MAX_BATCHES))


def _call_remotely(
    grid: Grid, packed: bytes, pool: Any, numbers: range, size: int
) -> Iterator[Outcome]:
    """Yield the outcomes of these calls in order."""
    batches = (numbers[first : first + size] for first in range(0, len(numbers), size))
    # Dask reuses the result of a call with equal arguments, and other executors lack `pure=False`.
    sweep_id = uuid.uuid4().hex
    waiting = deque((batch, pool.submit(_call_batch, packed, batch, sweep_id)) for batch in batches)
    try:
        while waiting:
            numbers_awaited, future = waiting[0]
            answer = pickle.loads(future.result())
            if isinstance(answer, SweepError):
                raise answer
            yield from answer
            waiting.popleft()
    except BrokenExecutor as error:
        first = grid.describe(numbers_awaited[0])
        raise SweepError(f"the run with {first}, or one soon after it, failed: {error}") from None
    finally:
        for _, future in waiting:
            future.cancel()


def _call_batch(packed: bytes, numbers: range, _sweep_id: str) -> bytes:
    """Make some calls in a worker. Bytes go both ways, because any executor can send those."""
    grid = pickle.loads(packed)
    try:
        return _pack_outcomes(grid, {number: grid.call(number) for number in numbers})
    except SweepError as error:
        # A traceback does not survive the way back, so the user's own lines become notes.
        for place in report_mistake(error)[:-1]:
            error.add_note(place)
        return pack(error)


def _pack_outcomes(grid: Grid, outcomes: Mapping[int, Outcome]) -> bytes:
    try:
        return pack(list(outcomes.values()))
    except Exception as error:  # pickle raises errors of many classes
        raise SweepError(
            f"the result of the run with {grid.describe(min(outcomes))}, or of one soon after it,"
            f" cannot be sent ({error}); return plain values, or pass workers=1"
        ) from None


@contextmanager
def _recording_warnings() -> Iterator[list[warnings.WarningMessage]]:
    # All threads share the filters, so an executor's thread must leave them alone.
    if threading.current_thread() is not threading.main_thread():
        yield []
        return
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        yield caught


def _repeat_warnings(grid: Grid, outcomes: list[Outcome]) -> None:
    numbers: dict[tuple[type[Warning], str], list[int]] = {}
    for number, outcome in enumerate(outcomes):
        for warning in outcome.warnings:
            numbers.setdefault(warning, []).append(number)
    for (category, text), runs in numbers.items():
        where = f"in {len(runs):,} of {grid.size:,} runs, first with {grid.describe(runs[0])}"
        warn_user(f"{text.removesuffix('.')} ({where}).", category)
