"""Checkpoints of a simulation, from which a fork resumes instead of starting at time 0.

A checkpoint is the state just before a point in time. It depends only on the faults before that
time, so every run with the same settings and the same earlier faults can resume from it. Labs take
one at each action, because the next action usually comes a little later.

Left out: checkpoints in files. A loaded run is simulated again and compared (`k8sedu.sim.reruns`).
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from k8sedu.sim.faults import Fault
from k8sedu.sim.saved_state import Accesses, HiddenStateError, SavedState

KEPT = 10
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

    >>> world, checkpoints = ["before"], Checkpoints(Accesses())
    >>> checkpoints.take(world, 900, faults=())
    >>> world.append("after")
    >>> checkpoints.resume(1_000, faults=()), checkpoints.resume(800, faults=())
    ((['before'], 900), (None, 0))
    """

    def __init__(self, accesses: Accesses) -> None:
        self._accesses = accesses
        self._kept: list[Checkpoint] = []

    def __len__(self) -> int:
        return len(self._kept)

    @property
    def last_us(self) -> int:
        """The time of the latest checkpoint, or 0."""
        return self._kept[-1].time_us if self._kept else 0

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
        self._kept.append(Checkpoint(time_us, _before(faults, time_us), state))
        if len(self._kept) > KEPT:
            del self._kept[min(range(1, KEPT), key=self._gap_without)]

    def _gap_without(self, place: int) -> float:
        """Return the gap that dropping a checkpoint would leave, relative to its age."""
        start_us = self._kept[place - 1].time_us
        return (self._kept[place + 1].time_us - start_us) / (self._kept[-1].time_us - start_us)

    def resume(self, time_us: int, *, faults: Sequence[Fault]) -> tuple[Any, int]:
        """Return the simulation at the latest checkpoint up to this time that a run with these
        faults passes, and the time of this checkpoint; `(None, 0)` if there is none. Later
        checkpoints are dropped.
        """
        while self._kept:
            last = self._kept[-1]
            if last.time_us <= time_us and last.faults == _before(faults, last.time_us):
                try:
                    return last.state.restore(), last.time_us
                except HiddenStateError:
                    pass  # an earlier checkpoint overwrites what this one has restored so far
            self._kept.pop()
        return None, 0


def _before(faults: Sequence[Fault], time_us: int) -> tuple[Fault, ...]:
    return tuple([fault for fault in faults if fault.at_us < time_us])
