"""Tests for the replicated master: it has one leader and one order of entries, makes no decisions
without a majority, and continues afterwards.
"""

import json
from typing import Any

import pytest
import simpy

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.sim.replicas import Replicas

NAMES = ("a", "b", "c")
SECOND = 1_000_000


class Lines:
    """A state machine that stores its commands."""

    def __init__(self) -> None:
        """Start with an empty list."""
        self.lines: list[str] = []

    def apply(self, data: str) -> int:
        """Store a line, and return the number of lines."""
        self.lines.append(data)
        return len(self.lines)

    def dump(self) -> str:
        """Return all lines as text."""
        return json.dumps(self.lines)

    def load(self, data: str) -> None:
        """Load the lines of a snapshot."""
        self.lines = json.loads(data or "[]")


def group(seed: int = 0, **more: Any) -> tuple[simpy.Environment, Replicas]:
    """Return three servers that have already elected a leader."""
    env = simpy.Environment(initial_time=0)
    replicas = Replicas(
        env,
        NAMES,
        machine=Lines,
        seed=seed,
        config=Config(pre_vote=True, check_quorum=True),
        **more,
    )
    replicas.start()
    env.run(until=2 * SECOND)
    return env, replicas


def lines(replicas: Replicas) -> dict[str, list[str]]:
    """Return the lines that each running server has applied."""
    return {name: member.machine.lines for name, member in replicas.members.items() if member.is_up}  # type: ignore[attr-defined]  # they are Lines


@pytest.mark.parametrize("seed", range(5))
def test_what_the_leader_takes_is_applied_everywhere_once(seed: int) -> None:
    """All state machines receive the same commands in the same order, and listeners are notified of
    each one once.
    """
    env, replicas = group(seed)
    heard: list[tuple[str, str, object]] = []
    replicas.on_applied = lambda name, _index, data, outcome: heard.append((name, data, outcome))
    for number in range(5):
        assert replicas.propose(f"x{number}") is not None
    env.run(until=4 * SECOND)
    assert set(map(tuple, lines(replicas).values())) == {tuple(f"x{number}" for number in range(5))}
    assert sorted(heard) == sorted(
        (name, f"x{number}", number + 1) for name in NAMES for number in range(5)
    )


@pytest.mark.parametrize("seed", range(5))
def test_a_lost_leader_is_replaced_and_nothing_agreed_is_lost(seed: int) -> None:
    """A new leader continues with the same log, and the old one catches up after its restart."""
    env, replicas = group(seed)
    replicas.propose("before")
    env.run(until=3 * SECOND)
    first = replicas.leader
    assert first is not None
    replicas.crash(first)
    assert replicas.propose("nobody hears") is None
    env.run(until=5 * SECOND)
    assert replicas.leader not in {None, first}
    replicas.propose("after")
    env.run(until=6 * SECOND)
    replicas.restart(first)
    env.run(until=8 * SECOND)
    assert set(map(tuple, lines(replicas).values())) == {("before", "after")}


def test_without_a_majority_nothing_is_agreed_and_the_leader_resigns() -> None:
    """A leader without responses steps down, and the group works again after the restart."""
    env, replicas = group(3)
    alone = replicas.leader
    assert alone is not None
    others = [name for name in NAMES if name != alone]
    for name in others:
        replicas.crash(name)
    replicas.propose("lonely")
    env.run(until=4 * SECOND)
    assert (replicas.leader, replicas.has_quorum, lines(replicas)) == (None, False, {alone: []})
    replicas.restart(others[0])
    env.run(until=6 * SECOND)
    assert replicas.leader is not None
    assert replicas.propose("together") is not None
    env.run(until=7 * SECOND)
    assert all(told[-1] == "together" for told in lines(replicas).values())


def test_a_partition_leaves_the_majority_at_work() -> None:
    """The two servers on one side elect a leader and commit entries; the third receives them when
    the partition ends.
    """
    env, replicas = group(1)
    alone = replicas.leader
    assert alone is not None
    replicas.partition([[alone]])
    env.run(until=4 * SECOND)
    assert replicas.leader != alone
    replicas.propose("majority")
    env.run(until=5 * SECOND)
    assert lines(replicas)[alone] == []
    replicas.heal()
    env.run(until=7 * SECOND)
    assert set(map(tuple, lines(replicas).values())) == {("majority",)}


def test_a_snapshot_stands_in_for_the_log() -> None:
    """A server that was stopped while the others compacted their logs receives a snapshot instead
    of the entries.
    """
    env, replicas = group(2, compact_every=4)
    late = next(name for name in NAMES if name != replicas.leader)
    replicas.crash(late)
    for number in range(20):
        replicas.propose(f"x{number}")
    env.run(until=4 * SECOND)
    replicas.restart(late)
    env.run(until=7 * SECOND)
    assert len(lines(replicas)[late]) == 20
    assert replicas.members[late].storage.snapshot.index > 1


@pytest.mark.parametrize("seed", range(3))
def test_the_same_seed_is_the_same_history(seed: int) -> None:
    """The leaders and the number of messages depend only on the seed."""
    told = []
    for _ in range(2):
        env, replicas = group(seed)
        env.run(until=4 * SECOND)
        told.append((replicas.leader, replicas.messages))
    assert told[0] == told[1]


def test_a_run_can_begin_with_the_leader_that_one_wants() -> None:
    """A server that starts an election at the beginning becomes leader within milliseconds."""
    env = simpy.Environment(initial_time=0)
    replicas = Replicas(env, NAMES, machine=Lines, seed=0, config=Config())
    replicas.start()
    replicas.campaign("b")
    env.run(until=10_000)
    assert replicas.leader == "b"


@pytest.mark.parametrize(("compact_every", "snapshot_index"), [(0, 0), (2, 2), (3, 0)])
def test_an_entry_survives_a_crash_of_all_servers(compact_every: int, snapshot_index: int) -> None:
    """It is in the log on each disk, or in the snapshot that its own application has caused."""
    env, replicas = group(compact_every=compact_every)
    assert replicas.propose("kept") == 2
    env.run(until=env.now + SECOND // 10)
    assert replicas.members["a"].storage.snapshot.index == snapshot_index
    for name in NAMES:
        replicas.crash(name)
        replicas.restart(name)
    env.run(until=env.now + SECOND)
    assert list(lines(replicas).values()) == [["kept"]] * 3


def test_half_of_the_servers_are_no_quorum() -> None:
    """A candidate sends one message to each other server."""
    replicas = Replicas(simpy.Environment(), "abcd", machine=Lines, seed=0)
    replicas.campaign("a")
    assert replicas.messages == 3
    replicas.crash("a")
    assert replicas.has_quorum
    replicas.crash("b")
    assert not replicas.has_quorum
