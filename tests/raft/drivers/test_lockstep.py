"""Laws of replication in lockstep: it leaves every server as the messages would."""

import random
from typing import Any

import pytest

from k8sedu.etcd.api import PutRequest, RangeRequest
from k8sedu.etcd.cluster_api import MoveLeaderRequest
from k8sedu.etcd.disk.snapshot import SnapshotPolicy
from k8sedu.etcd.etcdserver.group import Group, MemoryDisk
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.drivers import lockstep

SMALL = SnapshotPolicy(snapshot_count=9, catch_up_entries=3)


class DiskOfAnotherKind(MemoryDisk):
    """A group with such disks delivers every message."""


def values_of(found: Any) -> Any:
    """The attributes of a server, its log and its view of the others, as plain values."""
    if isinstance(found, random.Random):
        return found.getstate()
    if isinstance(found, dict):
        return {name: values_of(value) for name, value in found.items()}
    if isinstance(found, list):
        return [values_of(value) for value in found]
    names = [name for cls in type(found).__mro__ for name in getattr(cls, "__slots__", ())]
    if not names or isinstance(found, tuple):
        return found
    return {name: values_of(getattr(found, name)) for name in names}


def played(
    disk: type[MemoryDisk], size: int, seed: int, *, looks_each: int = 1, **options: Any
) -> list[Any]:
    """Everything that a group knows after each of some random events, and what it has reported."""
    names = tuple(f"n{number}" for number in range(1, size + 1))
    events: list[Any] = []
    group = Group(
        {name: disk(names) for name in names},
        seed=seed,
        policy=SMALL,
        told=lambda *event: None if options and event[1] == "commit" else events.append(event),
        **options,
    )
    group.campaign("n1")
    generator, states = random.Random(seed), []
    for number in range(120):
        running, chance = [name for name in names if group.state_of(name)], generator.random()
        if chance < 0.7 and running:
            ticket = group.ask(generator.choice(running), PutRequest(f"k{number % 7}", "1"))
            states.append(ticket.response)
        elif chance < 0.75 and running:
            group.ask(generator.choice(running), RangeRequest("k"))
        elif chance < 0.78 and running:
            group.ask(generator.choice(running), MoveLeaderRequest(generator.randint(1, size)))
        elif chance < 0.83 and running:
            group.stop(generator.choice(running))
        elif chance < 0.9 and len(running) < size:
            group.start(next(name for name in names if name not in running))
        elif chance < 0.92:
            group.cut_off = frozenset({generator.choice(names)} - group.cut_off)
        for _ in range(generator.choice((0, 0, 0, 1, 30))):
            group.tick(now_ms=group.now_ms + 100)
        if number % looks_each == 0:
            states += [
                (values_of(replica.node), replica.etcd.store.hash_kv())
                for replica in group.running.values()
            ]
    stored = [values_of(found.storage) for found in group.disks.values()]  # type: ignore[attr-defined]  # a disk in memory
    return [events, states, stored]


@pytest.fixture
def commits(monkeypatch: pytest.MonkeyPatch) -> list[Any]:
    """The entries that were committed without messages."""
    found: list[Any] = []
    original = lockstep.commit
    monkeypatch.setattr(
        lockstep, "commit", lambda *given: found.append(original(*given)) or found[-1]
    )
    return found


@pytest.mark.parametrize(("size", "seed"), [(1, 0), (2, 5), (3, 2), (3, 5), (5, 0)])
def test_lockstep_equals_the_messages(size: int, seed: int, commits: list[Any]) -> None:
    """Logs, timers, random numbers, disks, answers and events are the same, whatever fails."""
    assert played(MemoryDisk, size, seed) == played(DiskOfAnotherKind, size, seed)
    assert commits


@pytest.mark.parametrize(("size", "seed"), [(3, 5), (5, 0)])
def test_followers_may_wait(size: int, seed: int, commits: list[Any]) -> None:
    """Followers that copy many entries at once end with the same logs, timers and disks."""
    options = {"looks_each": 25, "followers_wait": True}
    assert played(MemoryDisk, size, seed, **options) == played(
        DiskOfAnotherKind, size, seed, **options
    )
    assert commits


def test_a_server_that_lags_behind_needs_the_messages() -> None:
    """A group is in step only while all its logs are equal."""
    nodes = [Node(name, voters=("n1", "n2")) for name in ("n1", "n2")]
    (vote,) = nodes[0].campaign().messages
    (reply,) = nodes[1].step(vote).messages
    messages = nodes[0].step(reply).messages
    assert not lockstep.is_in_step(nodes[0], nodes[1:])
    while messages:
        receivers = {node.id: node for node in nodes}
        messages = tuple(
            reply
            for message in messages
            for reply in receivers[message.receiver].step(message).messages
        )
    assert lockstep.is_in_step(nodes[0], nodes[1:])
    nodes[0].propose("x=4")
    assert not lockstep.is_in_step(nodes[0], nodes[1:])
