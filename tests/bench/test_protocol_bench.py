"""Measure the exhaustive search beside a bare search that is written for one protocol."""

from collections import deque
from collections.abc import Iterator
from typing import Any

import pytest
from timing.clocks import in_units
from timing.goals import Expect, Target

from k8sedu import protocol
from k8sedu.protocol.examples import two_phase

pytestmark = pytest.mark.bench

PARTICIPANTS = 6

IN_SMALL: dict[str, Any] = {"PARTICIPANTS": 3}

WORKING, PREPARED, COMMITTED, ABORTED = range(4)

State = tuple[tuple[int, ...], int, int, int]
"""The participants, the coordinator, and as bit sets the votes that were counted and sent. The
decision is in flight as soon as the coordinator has made it.
"""


def successors(state: State) -> Iterator[State]:
    """The actions of the specification `TwoPhase`."""
    participants, decision, counted, sent = state
    if decision == WORKING:
        yield participants, ABORTED, counted, sent
        if counted == (1 << len(participants)) - 1:
            yield participants, COMMITTED, counted, sent
    for index, own in enumerate(participants):
        bit = 1 << index
        if decision == WORKING and sent & ~counted & bit:
            yield participants, decision, counted | bit, sent
        if own == WORKING:
            before = participants[:index]
            after = participants[index + 1 :]
            yield (*before, PREPARED, *after), decision, counted, sent | bit
            yield (*before, ABORTED, *after), decision, counted, sent
        if decision not in (WORKING, own):
            yield (
                (*participants[:index], decision, *participants[index + 1 :]),
                decision,
                counted,
                sent,
            )


def bare_search(size: int) -> int:
    """Check the invariant in all states, keep their parents, and return their number."""
    first = ((WORKING,) * size, WORKING, 0, 0)
    parents: dict[State, State | None] = {first: None}
    queue = deque([first])
    while queue:
        state = queue.popleft()
        assert not (COMMITTED in state[0] and ABORTED in state[0])
        for new in successors(state):
            if new not in parents:
                parents[new] = state
                queue.append(new)
    return len(parents)


def test_the_exhaustive_search_has_half_the_speed_of_a_bare_one(expect: Expect) -> None:
    """Both visit the same states of two-phase commit."""
    system = two_phase.system(PARTICIPANTS)
    assert protocol.explore(system, duplicates=True).states == bare_search(PARTICIPANTS)

    def measure() -> float:
        general = in_units(lambda: protocol.explore(system, duplicates=True))
        return general / in_units(lambda: bare_search(PARTICIPANTS))

    expect(
        measure,
        {"protocol.explore / a bare search for two-phase commit": Target(goal=2, bound=2)},
        turns=5,
    )
