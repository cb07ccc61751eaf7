"""Checkpoints of a simulation, from which a fork resumes instead of starting at time 0.

A checkpoint is the state just before a point in time. It depends only on the faults before that
time, so every run with the same settings and the same earlier faults can resume from it. Labs take
one at each action, because the next action usually comes a little later.

Left out: checkpoints in files. A loaded run is simulated again and compared (`k8sedu.sim.reruns`).
"""

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from k8sedu.sim.faults import Fault
from k8sedu.sim.saved_state import Accesses, HiddenStateError, SavedState

MAX_CHECKPOINTS = 10
"""The maximum number of checkpoints of one simulation."""


class Checkpoint(NamedTuple):
    """The state of a simulation before anything has happened at `time_us`."""

    time_us: int
    faults: tuple[Fault, ...]
    """The faults before this time."""
    state: SavedState


class Checkpoints:
    """The checkpoints along the latest run of one simulation: many near its end, fewer further
    back.

    >>> world = ["before"]
    >>> checkpoints = Checkpoints(Accesses())
    >>> checkpoints.take(world, 900, faults=())
    >>> world.append("after")
    >>> checkpoints.resume(1_000, faults=()), checkpoints.resume(800, faults=())
    ((['before'], 900), (None, 0))
    """

    def __init__(self, accesses: Accesses) -> None:
        self._accesses = accesses
        self._checkpoints: list[Checkpoint] = []

    def __len__(self) -> int:
        return len(self._checkpoints)

    @property
    def last_us(self) -> int:
        """The time of the latest checkpoint, or 0."""
        return self._checkpoints[-1].time_us if self._checkpoints else 0

    def take(
        self, world: object, time_us: int, *, faults: Sequence[Fault], without: Iterable[Any] = ()
    ) -> None:
        """Save a simulation that has run these faults up to, but not including, this time. If its
        state cannot be saved now, forks resume from an earlier checkpoint.
        """
        if time_us <= self.last_us:
            return
        try:
            state = SavedState(world, self._accesses, without=without)
        except HiddenStateError:
            return
        self._checkpoints.append(Checkpoint(time_us, _faults_before(faults, time_us), state))
        if len(self._checkpoints) > MAX_CHECKPOINTS:
            # The oldest and the newest always stay; the one that is missed least goes.
            del self._checkpoints[min(range(1, MAX_CHECKPOINTS), key=self._gap_without)]

    def _gap_without(self, index: int) -> float:
        """Return the gap that dropping a checkpoint would leave, relative to its age."""
        start_us = self._checkpoints[index - 1].time_us
        gap_us = self._checkpoints[index + 1].time_us - start_us
        return gap_us / (self.last_us - start_us)

    def resume(self, time_us: int, *, faults: Sequence[Fault]) -> tuple[Any, int]:
        """Restore the latest checkpoint up to `time_us` whose past has the same faults.

        Return the simulation and the checkpoint's time, or `(None, 0)` if no checkpoint fits. Later
        checkpoints are dropped.
        """
        while self._checkpoints:
            last = self._checkpoints[-1]
            if last.time_us <= time_us and last.faults == _faults_before(faults, last.time_us):
                try:
                    return last.state.restore(), last.time_us
                except HiddenStateError:
                    pass  # an earlier checkpoint overwrites what this one has restored so far
            self._checkpoints.pop()
        return None, 0


def _faults_before(faults: Sequence[Fault], time_us: int) -> tuple[Fault, ...]:
    return tuple(fault for fault in faults if fault.at_us < time_us)
