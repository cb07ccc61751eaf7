import random
from pathlib import Path
from typing import Any

import pytest
from support.seeds import seeds

from k8sedu.etcd.api import (
    LeaseGrantRequest,
    LeaseKeepAliveRequest,
    LeaseTimeToLiveRequest,
    PutRequest,
    RangeRequest,
    StatusRequest,
    WatchCreateRequest,
)
from k8sedu.etcd.cluster_api import MemberListRequest, MoveLeaderRequest
from k8sedu.etcd.disk.snapshot import SnapshotPolicy
from k8sedu.etcd.errors import NoLeaderError, ProposalDroppedError, StoppedError, TimedOutError
from k8sedu.etcd.etcdserver.group import Disk, Group, MemberNameError, MemoryDisk
from k8sedu.etcd.inspection.identity import LogOwner
from k8sedu.etcd.serving.memberdir import MemberFolder
from k8sedu.raft.algorithm.messages import Snapshot
from k8sedu.raft.algorithm.ready import HardState, Ready

NAMES = ("n1", "n2", "n3", "n4", "n5")
SMALL = SnapshotPolicy(snapshot_count=7, catch_up_entries=3)


def group_of(size: int = 3, *, folder: Path | None = None, **options: Any) -> Group:
    """Return a group that has just elected its first member."""
    names = NAMES[:size]
    disks: dict[str, Disk] = {name: MemoryDisk(names) for name in names}
    if folder is not None:
        disks = {
            name: MemberFolder(
                folder / name, LogOwner(int(name[1:]), 9), names, segment_bytes=2_000
            )
            for name in names
        }
    group = Group(disks, min_ttl_s=1, **options)
    group.campaign("n1")
    return group


def pass_time(group: Group, ticks: int = 40) -> None:
    """Let time pass, with ticks of a tenth of a second."""
    for _ in range(ticks):
        group.tick(now_ms=group.now_ms + 100)


def test_every_member_takes_requests() -> None:
    """Each member's response comes from the log: revisions are the same everywhere, and the header
    contains the member.
    """
    group = group_of()
    for number, name in enumerate(("n1", "n2", "n3"), start=1):
        header = group.ask(name, PutRequest("a", name)).response.header
        assert (header.revision, header.member_id, header.raft_term) == (number + 1, number, 1)
    assert [
        group.ask(name, RangeRequest("a")).response.kvs[0].value for name in ("n1", "n2", "n3")
    ] == [b"n3"] * 3


def test_a_majority_goes_on() -> None:
    """With a majority, every request is finally answered: it waits for the election, and is
    proposed only once.
    """
    group = group_of(5)
    group.ask("n2", PutRequest("a", "1"))
    group.stop("n1")
    ticket = group.ask("n2", PutRequest("a", "2"))
    assert ticket.response is None
    pass_time(group)
    assert ticket.response.header.revision == 3
    group.stop((group.leader() or group.running["n2"]).name)
    pass_time(group)
    survivor = next(iter(group.running))
    (kv,) = group.ask(survivor, RangeRequest("a")).response.kvs
    assert (kv.value, kv.version) == (b"2", 2)


def test_a_leader_that_starts_again_at_once_swallows_nothing() -> None:
    """If a write is forwarded to a former leader, it returns and is executed once by the next
    leader, unless its client has stopped waiting.
    """
    group = group_of()
    group.stop("n1")
    group.start("n1")
    assert group.running["n2"].node.leader == "n1", "it has not noticed"
    ticket, given_up = group.ask("n2", PutRequest("a", "1")), group.ask("n3", PutRequest("b", "1"))
    assert (ticket.response, given_up.response) == (None, None)
    group.give_up("n3", given_up)
    pass_time(group)
    assert ticket.response.header.revision == 2
    assert [group.ask("n3", RangeRequest(key)).response.count for key in "ab"] == [1, 0]


def test_a_write_on_its_way_ends_with_its_member() -> None:
    """If a member stops, its waiting clients are notified, even if their write had returned from a
    former leader.
    """
    group = group_of()
    group.stop("n1")
    group.start("n1")
    ticket = group.ask("n2", PutRequest("a", "1"))
    group.stop("n2")
    assert isinstance(ticket.response, StoppedError)


def test_without_a_majority_nothing_is_answered() -> None:
    """A minority answers no writes and no linearizable reads; serializable reads still work, and
    the status contains the error.
    """
    group = group_of()
    group.ask("n3", PutRequest("a", "1"))
    group.stop("n1")
    group.stop("n2")
    pass_time(group)
    write, read = group.ask("n3", PutRequest("a", "2")), group.ask("n3", RangeRequest("a"))
    pass_time(group, 100)
    assert (write.response, read.response) == (None, None)
    assert group.ask("n3", RangeRequest("a", serializable=True)).response.count == 1
    status = group.ask("n3", StatusRequest()).response
    assert (status.leader, status.errors) == (0, ("etcdserver: no leader",))
    for ticket in (write, read):
        group.give_up("n3", ticket)
    assert isinstance(write.response, NoLeaderError)
    assert isinstance(read.response, TimedOutError)
    group.start("n1")
    pass_time(group)
    assert group.ask("n3", RangeRequest("a")).response.kvs[0].value == b"1", (
        "what was given up before it was proposed has no effect"
    )


def test_a_proposal_may_outlive_its_client() -> None:
    """A disconnected leader still accepts proposals: its client gets a timeout, and the entry may
    be committed later.
    """
    group = group_of()
    group.stop("n2")
    group.stop("n3")
    ticket = group.ask("n1", PutRequest("a", "1"))
    group.give_up("n1", ticket)
    assert isinstance(ticket.response, TimedOutError)
    group.start("n2")
    pass_time(group)
    assert group.ask("n1", RangeRequest("a")).response.count == 1


def test_who_is_stopped_says_so() -> None:
    """A stopped member rejects requests; stopping or starting it twice, or an unknown one, raises
    an error.
    """
    group = group_of()
    group.stop("n2")
    assert isinstance(group.ask("n2", RangeRequest("a")).response, StoppedError)
    with pytest.raises(MemberNameError, match="n2 is already stopped"):
        group.stop("n2")
    with pytest.raises(MemberNameError, match="n1 is already running"):
        group.start("n1")
    with pytest.raises(MemberNameError, match="expected one of n1, n2, n3"):
        group.stop("n9")


def test_a_waiting_client_hears_that_its_member_stops() -> None:
    """A client that waits for a response is notified when its member stops."""
    group = group_of()
    group.stop("n1")
    tickets = [
        group.ask("n2", request)
        for request in (PutRequest("a"), RangeRequest("a"), LeaseKeepAliveRequest(7))
    ]
    group.stop("n2")
    assert all(isinstance(ticket.response, StoppedError) for ticket in tickets)


def test_only_the_leader_ends_leases() -> None:
    """An entry of the leader ends a lease once; a new leader restarts the countdown."""
    group = group_of()
    lease = group.ask("n2", LeaseGrantRequest(TTL=3)).response.ID
    group.ask("n3", PutRequest("a", "1", lease))
    assert [replica.etcd.lessor.is_primary for replica in group.running.values()] == [
        True,
        False,
        False,
    ]
    pass_time(group, 20)
    group.stop("n1")
    pass_time(group, 25)
    assert group.ask("n2", RangeRequest("a")).response.count == 1, (
        "3 s have passed since the grant, but not since the election"
    )
    assert group.ask("n3", LeaseKeepAliveRequest(lease)).response.TTL == 3
    assert 0 < group.ask("n2", LeaseTimeToLiveRequest(lease)).response.TTL <= 3
    pass_time(group, 60)
    answer = group.ask("n3", RangeRequest("a")).response
    assert (answer.count, answer.header.revision) == (0, 3), (
        "the key goes at one revision, and only once"
    )
    assert [type(ticket.request).__name__ for ticket in group.own_answers()] == [
        "LeaseRevokeRequest"
    ]


def test_two_leases_of_one_moment_differ() -> None:
    """Leases without an ID that are granted at the same time get different ones, even from
    different members.
    """
    group = group_of()
    group.stop("n1")
    tickets = [group.ask(name, LeaseGrantRequest(TTL=60)) for name in ("n2", "n3", "n2")]
    pass_time(group)
    assert len({ticket.response.ID for ticket in tickets}) == 3


def test_a_watch_at_a_follower() -> None:
    """A follower sends its watches the changes that it applies."""
    group = group_of()
    hub = group.running["n3"].etcd.hub
    hub.create(WatchCreateRequest("a"), stream=1)
    group.ask("n1", PutRequest("a", "1"))
    (response,) = hub.receive(1)
    assert response.events[0].kv.value == b"1"


def test_members_and_leaders_are_asked_for() -> None:
    """The list contains all members; the leader can transfer its leadership to a different
    member.
    """
    group = group_of()
    assert [info.name for info in group.ask("n2", MemberListRequest()).response.members] == [
        "n1",
        "n2",
        "n3",
    ]
    assert group.ask("n2", MoveLeaderRequest(3)).response.message == "etcdserver: not leader"
    assert (
        group.ask("n1", MoveLeaderRequest(9)).response.message
        == "etcdserver: bad leader transferee"
    )
    assert group.ask("n1", MoveLeaderRequest(3)).response.header.raft_term == 2
    leader = group.leader()
    assert leader is not None
    assert leader.name == "n3"


def test_a_follower_that_was_away_gets_entries_or_a_snapshot() -> None:
    """A member that missed a few entries receives them, and one that missed many receives a
    snapshot; both finally have the same data.
    """
    received: list[str] = []
    group = group_of(
        policy=SMALL,
        told=lambda name, kind, _: received.append(name) if kind == "restore_snapshot" else None,
    )
    for puts, expected in ((2, []), (30, ["n3"])):
        group.stop("n3")
        for number in range(puts):
            group.ask("n1", PutRequest(f"k{number}", "1"))
        group.start("n3")
        pass_time(group)
        assert received == expected
        assert len({replica.etcd.store.hash_kv().hash for replica in group.running.values()}) == 1


class FullDisk(MemoryDisk):
    """A disk that becomes full."""

    def save(self, ready: Ready) -> None:
        """Reject the seventh entry."""
        if any(entry.index == 7 for entry in ready.entries):
            raise OSError(28, "No space left on device")
        super().save(ready)


def test_a_full_disk_stops_its_member_only() -> None:
    """A member whose disk rejects a write stops with the reason; the others continue, and no
    acknowledged write is lost.
    """
    names = ("n1", "n2", "n3")
    group = Group({"n1": FullDisk(names), "n2": MemoryDisk(names), "n3": MemoryDisk(names)})
    group.campaign("n1")
    tickets = [group.ask("n2", PutRequest("a", str(number))) for number in range(8)]
    pass_time(group)
    assert group.problems == {"n1": "its disk failed: No space left on device"}
    assert all(ticket.response.header.revision for ticket in tickets if ticket.response is not None)
    assert group.ask("n2", RangeRequest("a")).response.kvs[0].version >= 5


def play(group: Group, seed: int, *, steps: int) -> None:
    """Send requests, stop and start members and let time pass at random; then check that no
    acknowledged write is lost and no read was stale.
    """
    generator = random.Random(seed)
    size = len(group.disks)
    written, acknowledged = 0, 0
    tickets = []
    for number in range(steps):
        running = list(group.running)
        draw = generator.random()
        if draw < 0.45 and running:
            written += 1
            tickets.append(
                (
                    written,
                    group.ask(generator.choice(running), PutRequest(f"k{written}", str(written))),
                )
            )
        elif draw < 0.6 and running:
            done = [each for each, ticket in tickets if getattr(ticket.response, "header", None)]
            acknowledged = len(done)
            read = group.ask(
                generator.choice(running), RangeRequest("k", "l", count_only=True)
            ).response
            assert read is None or acknowledged <= read.count <= written, (
                f"seed {seed}, step {number}"
            )
        elif draw < 0.7 and running:
            group.stop(generator.choice(running))
        elif draw < 0.85 and len(running) < size:
            group.start(generator.choice([name for name in group.disks if name not in running]))
        else:
            pass_time(group, generator.randrange(1, 25))
    for name in group.disks:
        if name not in group.running:
            group.start(name)
    pass_time(group, 100)
    for each, ticket in tickets:
        if getattr(ticket.response, "header", None):
            (kv,) = group.ask("n1", RangeRequest(f"k{each}")).response.kvs
            assert (kv.version, kv.mod_revision) == (1, ticket.response.header.revision), (
                f"seed {seed}: k{each}"
            )
    assert len({replica.etcd.store.hash_kv().hash for replica in group.running.values()}) == 1
    assert sum(1 for _, ticket in tickets if getattr(ticket.response, "header", None)) > steps // 20


@pytest.mark.parametrize("seed", seeds(12, daily=4))
def test_nothing_acknowledged_is_lost(seed: int) -> None:
    """Each acknowledged write exists once at its revision, and reads never return older data, with
    and without snapshots.
    """
    play(group_of(3 + seed % 2 * 2, policy=SMALL, seed=seed), seed, steps=250)


@pytest.mark.parametrize("seed", seeds(3, daily=1))
def test_nothing_is_lost_on_real_disks(seed: int, tmp_path: Path) -> None:
    """The same holds with folders, small segments and many snapshots, and for a new group with the
    same folders.
    """
    group = group_of(3, folder=tmp_path, policy=SMALL, seed=seed)
    play(group, seed, steps=200)
    before = group.running["n1"].etcd.store.hash_kv().hash
    for name in tuple(group.running):
        group.stop(name)
    again = group_of(3, folder=tmp_path, policy=SMALL, seed=seed)
    pass_time(again)
    assert again.ask("n2", StatusRequest()).response.leader
    assert {replica.etcd.store.hash_kv().hash for replica in again.running.values()} == {before}
    for name in tuple(again.running):
        again.stop(name)


def test_a_memory_disk_keeps_what_was_saved() -> None:
    """After a crash, unsaved changes of a running member are lost, and saved ones are not."""
    disk = MemoryDisk(("n1",))
    disk.load().hard_state = HardState(term=9)
    assert disk.load().hard_state.term == 0
    disk.save(Ready(hard_state=HardState(term=3)))
    disk.compact(Snapshot(0, 0, ("n1",), data="x"))
    assert (disk.load().hard_state.term, disk.load().snapshot.data) == (3, "x")


def test_expired_leases_are_revoked_every_fifth_tick() -> None:
    """A lease that ends at 1.1 s is revoked at 1.5 s, and that answer is reported once."""
    group = group_of()
    pass_time(group, 1)
    group.ask("n1", LeaseGrantRequest(ID=7, TTL=1))
    pass_time(group, 13)
    assert group.own_answers() == []
    pass_time(group, 1)
    assert [ticket.request.ID for ticket in group.own_answers()] == [7]
    assert group.own_answers() == []


def test_a_snapshot_waits_for_more_than_its_count_of_entries() -> None:
    """With a count of 7, the eighth entry is the first that causes one."""
    group = group_of(policy=SMALL)
    indexes = []
    for _ in range(8):  # the entries 2 to 9
        group.ask("n1", PutRequest("a", "1"))
        indexes.append(group.disks["n2"].load().snapshot.index)
    assert indexes == [0, 0, 0, 0, 0, 0, 8, 8]


def test_a_stop_ends_only_the_lease_requests_of_its_member() -> None:
    """The others wait on, and the next leader answers them."""
    group = group_of(5)
    group.ask("n1", LeaseGrantRequest(ID=7, TTL=60))
    group.stop("n1")
    stopped = group.ask("n2", LeaseKeepAliveRequest(7))
    waiting = group.ask("n3", LeaseKeepAliveRequest(7))
    group.stop("n2")
    pass_time(group)
    assert isinstance(stopped.response, StoppedError)
    assert (waiting.response.TTL, waiting.response.header.member_id) == (60, 3)


def test_a_member_has_a_state_only_while_it_runs() -> None:
    """A follower that waits catches up when its state is needed; stops and starts are reported."""
    events = []
    group = group_of(followers_wait=True, told=lambda name, kind, _: events.append((name, kind)))
    group.ask("n1", PutRequest("a", "1"))
    assert group.state_of("n2").store.revision == 2
    events.clear()
    group.stop("n2")
    assert group.state_of("n2") is None
    group.start("n2")
    assert events[:2] == [("n2", "stop"), ("n2", "start")]
    with pytest.raises(MemberNameError, match="unknown member 'n9'"):
        group.start("n9")


def test_lease_ids_grow_through_a_restart() -> None:
    """As in etcd, an ID has the member in its highest bits, then the start time, then a counter."""
    group = group_of(1, epoch_ms=1_000)
    lease_ids = []
    for _ in range(2):
        lease_ids += [group.ask("n1", LeaseGrantRequest(TTL=9)).response.ID for _ in range(2)]
        group.stop("n1")
        group.start("n1")
        group.campaign("n1")
    assert lease_ids == sorted(set(lease_ids))
    assert {lease_id >> 56 for lease_id in lease_ids} == {1}


@pytest.mark.parametrize(("cut_off", "is_answered"), [("n1", False), ("n3", True)])
def test_a_write_does_not_cross_a_partition(cut_off: str, is_answered: bool) -> None:
    """This holds although all members have the same log."""
    group = group_of()
    group.cut_off = frozenset({cut_off})
    ticket = group.ask("n1", PutRequest("a", "1"))
    assert (ticket.response is not None) is is_answered
    assert group.state_of(cut_off).store.revision == 1


def test_a_finished_transfer_keeps_its_answer() -> None:
    """The stop of the old leader no longer concerns it."""
    group = group_of()
    ticket = group.ask("n1", MoveLeaderRequest(2))
    group.stop("n1")
    assert ticket.response.header.raft_term == 2


def test_each_member_has_a_url_below_that_of_the_group() -> None:
    """Clients use it to reach one particular member."""
    group = group_of(1)
    group.client_url = "http://localhost:2379"
    (member,) = group.ask("n1", MemberListRequest()).response.members
    assert member.clientURLs == ("http://localhost:2379/k8sedu/n1",)


def test_a_transfer_drops_writes_but_not_reads() -> None:
    """The leader refuses its own client's write, and loses a forwarded one."""
    group = group_of()
    group.stop("n3")
    group.ask("n1", MoveLeaderRequest(3))
    assert isinstance(group.ask("n1", PutRequest("a", "1")).response, ProposalDroppedError)
    forwarded = group.ask("n2", PutRequest("b", "1"))
    assert group.ask("n1", RangeRequest("a")).response.count == 0
    pass_time(group)
    group.give_up("n2", forwarded)
    assert isinstance(forwarded.response, TimedOutError)
    assert group.ask("n2", PutRequest("c", "1")).response.header.revision == 2


@pytest.mark.parametrize(("stopped", "ttl_s"), [("n3", 0), ("n1", 1)])
def test_a_keep_alive_waits_for_the_fate_of_an_expired_lease(stopped: str, ttl_s: int) -> None:
    """The lease is revoked if its leader stays, and renewed by the next leader otherwise."""
    group = group_of()
    group.ask("n1", LeaseGrantRequest(TTL=1, ID=7))
    group.now_ms += 1_100
    assert group.ask("n2", LeaseTimeToLiveRequest(7)).response.TTL == 0
    ticket = group.ask("n2", LeaseKeepAliveRequest(7))
    assert ticket.response is None
    group.stop(stopped)
    pass_time(group)
    assert ttl_s == ticket.response.TTL
