"""The recorder, which turns a run into a `Trace`.

A driver records each step, with the state after it if frames are enabled. Building that state is
expensive, so drivers check `recorder.frames` first, and skip it in experiments that only count
steps.

A driver runs its simulation inside `recorder.running`. That is the one place where every system
shows its progress, and where a run is stopped before it fills the memory. That can happen even if
each of its settings is within its limit.

Left out: recording only some kinds of steps. Such a run would have a different digest, and could
not be compared with other runs.
"""

import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from itertools import chain
from typing import Any, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.host.memory_guard import check_memory, limit_memory
from k8sedu.host.progress import Task, task
from k8sedu.language import Words
from k8sedu.limits import BARE_STEPS, STEPS, Limit
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.packed_steps import PackedStep, is_packing_steps, pack_steps

CHECK_INTERVAL = 256
"""The number of steps between two checks of a run's size."""
SIMULATING = Words("Simulating {}", "正在模拟 {}")
RECENT_SEALS = 3
"""The steps of this many last checkpoints are never compressed; see `pack_old_steps`."""


class RecorderError(K8sEduError, ValueError):
    """Raised for a step whose time is before that of the last recorded step."""


class Archive(Protocol):
    """Storage for older steps, which are removed from memory."""

    def add(self, steps: Sequence[Step]) -> None:
        """Add steps."""

    def __iter__(self) -> Iterator[Step]:
        """Yield all steps in order."""
        ...


class Sealed(list[Step]):
    """Steps before a checkpoint, which the checkpoint keeps without reading them."""

    __slots__ = ()

    def pack(self) -> None:
        """Compress the frames in place, so that no checkpoint keeps the plain ones."""
        if self and not isinstance(self[0], PackedStep):
            self[:] = pack_steps(self)


class Recorder:
    """Records the steps of one run.

    >>> recorder = Recorder("demo", seed=7, parameters={"size": 1})
    >>> recorder.record(0, "start", "", {}, None)
    >>> recorder.record(900, "crash", "n1", {"disk": "kept"}, Frozen(nodes=()))
    >>> recorder.trace()
    Trace(demo, seed 7, 2 steps, 0.9 ms)
    """

    __slots__ = (
        "_archive",
        "_first_index",
        "_next_check",
        "_now_us",
        "_sealed",
        "_steps",
        "frames",
        "listener",
        "parameters",
        "seed",
        "system",
    )

    def __init__(
        self, system: str, *, seed: int, parameters: Mapping[str, Any], frames: bool = True
    ) -> None:
        self.system = system
        self.seed = seed
        self.parameters = Frozen(parameters)
        self.frames = frames
        self.listener: Callable[[Step], None] | None = None
        """Receives each new step."""
        self._steps: list[Step] = []
        self._first_index = 0
        """The index of the first of `_steps`; earlier ones are sealed, or in the archive."""
        self._sealed: tuple[Sealed, ...] = ()
        self._archive: Archive | None = None
        self._now_us = 0
        self._next_check = math.inf
        """The number of steps at which the size of the run is checked next; infinite outside
        `running`, where no limit applies.
        """

    def __len__(self) -> int:
        return self._first_index + len(self._steps)

    def record(
        self, time_us: int, kind: str, actor: str, detail: Mapping[str, Any], frame: Frozen | None
    ) -> None:
        """Record one step; without `frames`, its frame is dropped. O(1).

        Raises:
            RecorderError: the time is before the last step.
            LimitError: the run has too many steps, or uses too much memory; see `running`.
        """
        if time_us < self._now_us:
            raise RecorderError(
                f"step {kind!r} is recorded at {time_us} µs, expected {self._now_us} µs or later"
            )
        self._now_us = time_us
        index = self._first_index + len(self._steps)
        if index >= self._next_check:
            self._check_size()
        elif self.frames:
            check_memory()  # one frame can take megabytes
        if not isinstance(detail, Frozen):
            detail = Frozen(detail)
        step = Step(index, time_us, kind, actor, detail, frame=frame if self.frames else None)
        self._steps.append(step)
        if self.listener is not None:
            self.listener(step)

    @contextmanager
    def running(self, until_us: int, now_us: Callable[[], float] | None = None) -> Iterator[None]:
        """Show the progress of the run in this block, and limit its steps and its memory.

        Args:
            until_us: the time at which the run ends.
            now_us: returns the simulated time, for systems that can run long without a step.
        """
        clock = now_us or (lambda: self._now_us)
        work = Task(
            SIMULATING.in_().format(self.system), until_us / 1e6, "s", lambda: clock() / 1e6
        )
        self._schedule_check()
        try:
            with task(work), limit_memory(self._word_memory_error):
                yield
        finally:
            self._next_check = math.inf

    @property
    def step_limit(self) -> Limit:
        """The limit on the steps of this run."""
        return STEPS if self.frames else BARE_STEPS

    def note_silent_work(self) -> None:
        """Check the memory after work that is not a step, such as the renewal of a lease."""
        check_memory()

    def _check_size(self) -> None:
        if len(self) >= self.step_limit.most:
            when = self._describe_time()
            raise self.step_limit.error(f"{when}, the run needs step {len(self) + 1:,}")
        check_memory()
        self._schedule_check()

    def _word_memory_error(self, problem: str) -> str:
        return f"{self._describe_time()}, the run {problem}; {self.step_limit.advice}"

    def _describe_time(self) -> str:
        return f"after {self._now_us / 1e6:,g} simulated seconds"

    def _schedule_check(self) -> None:
        self._next_check = min(len(self) + CHECK_INTERVAL, self.step_limit.most)

    def trace(self) -> Trace:
        """Return the run so far. Steps that are recorded later do not change this trace."""
        earlier = chain(self._archive or (), *self._sealed)
        return Trace(self.system, self.seed, self.parameters, (*earlier, *self._steps))

    def seal(self) -> None:
        """Set the steps so far aside, so that a checkpoint costs the same however many there are. A
        run with an archive takes no checkpoints.
        """
        self._sealed += (Sealed(self._steps),)
        self._first_index += len(self._steps)
        self._steps = []
        if is_packing_steps():
            for steps in self._sealed[1:-RECENT_SEALS]:  # every fork reads the first frame
                steps.pack()

    def recent(self) -> tuple[Step, ...]:
        """Return the steps that are still in memory, not in an archive."""
        return tuple(self._steps)

    def archive(self, archive: Archive, *, keep: int) -> None:
        """Move all but the last `keep` steps of a long run to an archive, once there are at least
        25 % more than `keep` steps in memory.
        """
        # Deleting from the front of a list moves all other items, so it is done in batches.
        if 4 * len(self._steps) >= 5 * keep:
            archive.add(self._steps[:-keep])
            self._archive = archive
            self._first_index += len(self._steps) - keep
            del self._steps[:-keep]
