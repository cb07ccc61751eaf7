"""Tests for a simulated cluster: which members respond and count down leases, what survives a
crash, and which violations the checker finds.
"""

from pathlib import Path
from typing import Any

import pytest

from k8sedu.etcd.etcdserver.server import Server
from k8sedu.etcd.sim import Clients, run_scenario, simulate
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.sim.faults import (
    change,
    clock_drift,
    crash,
    drop_next,
    force_new_cluster,
    partition,
    pause,
    request,
    restart,
    slow_disk,
    timeout,
)
from k8sedu.sim.network import Network
from k8sedu.trace import Trace

SCENARIOS = Path(__file__).parents[3] / "k8sedu" / "etcd" / "scenarios"
FIRST = timeout("n1", at_ms=200)


def last(trace: Trace) -> Any:
    """Return the members at the end."""
    frame = trace[-1].frame
    assert frame is not None
    return frame.nodes


def scenario(name: str) -> Trace:
    """Return a run of a packaged scenario."""
    return run_scenario(SCENARIOS / f"{name}.scenario")


def test_the_revision_only_grows_while_terms_change() -> None:
    """The term and revision of the entries that a member applies never decrease, except while it
    replays its log after a restart.
    """
    trace = scenario("leader-changes")
    applied = [step for step in trace if "changed" in step.detail]
    assert sorted({step.detail.term for step in applied}) == [1, 2, 3, 4]
    first_seen = {step.detail.index: step for step in reversed(applied)}
    pairs = [
        (first_seen[index].detail.term, first_seen[index].detail.revision)
        for index in sorted(first_seen)
    ]
    assert pairs == sorted(pairs)
    assert pairs[-1][1] == 10


def test_a_cluster_that_stopped_comes_back_with_all_that_was_acknowledged() -> None:
    """After a power failure, all acknowledged values exist in a new term, and the next revision
    follows the last one.
    """
    trace = scenario("whole-cluster-restart")
    read = trace.where("client_reply", command="get b")[0].detail
    assert (read.answer, read.revision, read.term) == ("3", 5, 2)
    assert trace.where("client_reply", command="put b 4")[0].detail.revision == 6
    assert len(trace.where("entries_skipped")) == 3


def test_only_the_leader_ends_a_lease_and_through_the_log() -> None:
    """The lease of a stopped client ends on all members at the same index and revision; that of a
    running one remains.
    """
    trace = scenario("lease-expiry-and-keepalive")
    (expired,) = trace.where("lease_expired")
    ends = trace.where("lease_revoke")
    assert expired.actor == "n1"
    assert {step.actor for step in ends} == {"n1", "n2", "n3"}
    assert {(step.detail.index, step.detail.revision, step.detail.lease) for step in ends} == {
        (7, 5, 2)
    }
    assert expired.time_ms >= 5_000 - 1_000 + 3_000
    assert [row[0] for row in last(trace).n3.kvs] == ["/members/c1"]
    assert len(trace.where("keep_alive", lease=1)) > 5


def test_a_lease_lives_longer_through_a_change_of_leader_never_shorter() -> None:
    """The new leader restarts the countdown, and only one lessor counts at a time."""
    trace = scenario("lease-through-leader-change")
    promoted = trace.where("lessor_promoted", actor="n2")[0]
    assert promoted.detail.leases == (7,)
    assert trace.where("lease_expired")[0].time_us >= promoted.time_us + 4_000_000
    assert all(
        sum(member.is_primary for member in step.frame.nodes.values()) <= 1
        for step in trace
        if step.frame
    )


def test_a_watch_goes_on_where_it_was() -> None:
    """After crashes and a change of the member, each client has received the same changes exactly
    once.
    """
    trace = scenario("watch-resumes")
    told = {
        name: [row for step in trace.where("watch_event", actor=name) for row in step.detail.events]
        for name in ("c2", "c3")
    }
    assert told["c2"] == told["c3"]
    assert [row[3] for row in told["c2"]] == [2, 3, 4, 5, 7, 8]
    assert trace.where("watch_reconnect", actor="c2")[0].detail.watches == ((1, 4),)


def test_a_late_member_gets_the_snapshot() -> None:
    """If the missing entries were compacted, the member receives a snapshot, and finally has the
    same data.
    """
    trace = scenario("snapshot-catches-up")
    (installed,) = trace.where("snapshot_installed")
    assert (installed.actor, installed.detail.index, installed.detail.revision) == ("n3", 6, 6)
    assert trace.where("put", actor="n3", index=4) == ()


@pytest.mark.parametrize(("kept", "installed"), [(0, 1), (100, 0)])
def test_entries_kept_behind_a_snapshot_spare_a_late_member_the_snapshot(
    kept: int, installed: int
) -> None:
    """If enough entries are kept, the member receives these instead of a snapshot; in both cases,
    it finally has the same data.
    """
    late = [crash("n3", at_ms=4_000), restart("n3", at_ms=6_500)]
    run = simulate(
        seed=3, duration_ms=12_000, snapshot_count=4, catch_up_entries=kept, clients=2, faults=late
    )
    assert len(run.where("snapshot_installed")) == installed
    members = last(run)
    assert members.n1.hash == members.n3.hash


def test_no_number_is_lost_between_two_counters() -> None:
    """The counter ends at the number of successful transactions, although some failed."""
    trace = scenario("optimistic-concurrency")
    mine = trace.where("txn", actor="n1")
    done = [step for step in mine if step.detail.succeeded]
    assert 0 < len(done) < len(mine)
    assert last(trace).n1.kvs[0][1] == str(len(done))


def test_a_retried_put_takes_effect_twice() -> None:
    """Repeated requests are not recognised: if the response is lost and the client retries, the
    version is 2.
    """
    run = simulate(
        duration_ms=5_000,
        clients=Clients(guests=1, retries=True, timeout_ms=500),
        faults=[
            FIRST,
            drop_next("client_reply", sender="n2", receiver="c1", at_ms=500),
            request("use n2", node="c1", at_ms=500),
            request("put a 1", node="c1", at_ms=600),
        ],
    )
    assert [row[4] for row in last(run).n1.kvs] == [2]


def test_a_follower_answers_after_it_has_applied() -> None:
    """A follower forwards a write to the leader, and responds after it has applied the entry."""
    faults = [
        FIRST,
        request("use n3", node="c1", at_ms=500),
        request("put a 1", node="c1", at_ms=600),
    ]
    run = simulate(duration_ms=1_500, clients=Clients(guests=1), faults=faults)
    (reply,) = run.where("client_reply")
    assert reply.detail.member == "n3"
    assert reply.time_us > run.where("put", actor="n3")[0].time_us
    assert run.where("receive_propose", actor="n1")


def test_a_member_alone_gives_up_writes_and_serves_old_data_only_when_asked_to() -> None:
    """A disconnected member soon has no leader: a write waits for one for seven seconds, and
    serializable reads are still answered.
    """
    faults = [
        FIRST,
        request("put a 1", at_ms=600),
        partition("n3 c1 | n1 n2", at_ms=1_000),
        request("use n3", node="c1", at_ms=1_000),
        request("put a 2", at_ms=1_500),
        request("put b 1", node="c1", at_ms=4_000),
        request("get a serializable", node="c1", at_ms=11_500),
    ]
    run = simulate(duration_ms=12_000, clients=Clients(guests=1, timeout_ms=9_000), faults=faults)
    late, read = run.where("client_reply")[:2]
    assert late.detail.error == "context deadline exceeded"
    assert 11_000 < late.time_ms < 11_050
    assert (read.detail.answer, last(run).n1.machine.a) == ("1", "2")


def test_a_write_waits_while_there_is_no_leader() -> None:
    """Clients do not notice an election, apart from the time."""
    faults = [
        FIRST,
        request("use n2", node="c1", at_ms=300),
        crash("n1", at_ms=3_000),
        crash("n3", at_ms=3_000),
        request("put a 1", node="c1", at_ms=6_000),
        restart("n3", at_ms=7_000),
    ]
    run = simulate(
        seed=5, duration_ms=11_000, clients=Clients(guests=1, timeout_ms=8_000), faults=faults
    )
    elected = run.where("become_leader")[-1]
    (reply,) = run.where("client_reply")
    assert reply.detail.ok
    assert elected.time_ms < reply.time_ms < elected.time_ms + 100


def test_a_write_that_a_crashed_leader_lost_times_out() -> None:
    """A member does not know that the leader has crashed, so the write is lost; the error says that
    there was an election.
    """
    run = simulate(
        seed=5,
        duration_ms=11_000,
        clients=Clients(guests=1, timeout_ms=8_000),
        faults=[
            FIRST,
            request("use n2", node="c1", at_ms=300),
            crash("n1", at_ms=3_000),
            request("put a 1", node="c1", at_ms=3_100),
        ],
        frames=False,
    )
    (reply,) = run.where("client_reply")
    assert reply.detail.error.endswith("possibly due to previous leader failure")


def test_a_read_is_asked_again_if_its_message_is_lost() -> None:
    """A member repeats its request for the read index after half a second."""
    run = simulate(
        duration_ms=3_000,
        clients=Clients(guests=1),
        faults=[
            FIRST,
            request("use n2", node="c1", at_ms=300),
            drop_next("read_index", sender="n2", receiver="n1", at_ms=900),
            request("get a", node="c1", at_ms=1_000),
        ],
    )
    (reply,) = run.where("client_reply")
    assert 1_500 < reply.time_ms < 1_550


def test_a_follower_asks_the_leader_for_the_remaining_time_of_a_lease() -> None:
    """Only the leader counts down, so every member returns its answer."""
    lines = ("use n2", "grant 7 60", "time_to_live 7")
    asked = [
        request(line, node="c1", at_ms=at_ms)
        for line, at_ms in zip(lines, (300, 400, 9_500), strict=True)
    ]
    run = simulate(
        duration_ms=10_000, clients=Clients(guests=1), faults=[FIRST, *asked], frames=False
    )
    assert run.where("client_reply")[-1].detail.ttl_s == 50


@pytest.mark.parametrize(("release", "lock"), [("3.5.1", ""), ("3.5.13", "c1")])
def test_an_old_leader_that_was_stuck_ends_leases_in_old_releases(release: str, lock: str) -> None:
    """A leader is stuck in a disk write while a new one keeps a lease alive. When it continues, it
    revokes the lease, unless it first makes sure that it still leads.
    """
    lines = {400: "use n2", 600: "grant 7 4", 1_400: "put /lock c1 lease 7", 1_500: "keep 7"}
    run = simulate(
        seed=5,
        release=release,
        duration_ms=14_000,
        clients=Clients(guests=1, ttl_s=4),
        faults=[
            FIRST,
            *(request(line, node="c1", at_ms=at_ms) for at_ms, line in lines.items()),
            slow_disk("n1", write_ms=8_000, at_ms=3_000, until_ms=3_100),
            request("put x 1", node="n1", at_ms=3_010),
            request("get /lock", node="c1", at_ms=13_000),
        ],
        frames=False,
    )
    assert run.where("client_reply")[-1].detail.answer == lock


def test_leader_and_followers_write_to_their_disks_at_the_same_time() -> None:
    """A put takes one disk write and two round trips, not two disk writes."""
    run = simulate(
        duration_ms=4_000,
        network=Network(delay_ms=0.5),
        disk_ms=10,
        clients=Clients(guests=1),
        faults=[
            FIRST,
            request("use n1", node="c1", at_ms=2_900),
            request("put a 1", node="c1", at_ms=3_000),
        ],
        frames=False,
    )
    assert run.where("client_reply")[-1].time_ms == 3_012


def test_entries_that_were_applied_before_a_crash_change_nothing() -> None:
    """The database contains the consistent index, and entries up to it are skipped when Raft
    returns them again.
    """
    run = simulate(
        duration_ms=3_500,
        faults=[
            FIRST,
            request("put a 1", at_ms=600),
            crash("n3", at_ms=1_500),
            restart("n3", at_ms=2_000),
        ],
    )
    (skipped,) = run.where("entries_skipped")
    assert (skipped.actor, skipped.detail.first, skipped.detail.last, skipped.detail.revision) == (
        "n3",
        1,
        2,
        2,
    )
    assert len(run.where("put", actor="n3")) == 1


def test_a_fast_clock_ends_leases_early_and_a_paused_leader_late() -> None:
    """Leases depend on the leader's clock, which is why a lock needs more protection than a TTL."""
    asked = [FIRST, request("grant 7 4", at_ms=600)]
    right, fast, late = (
        simulate(duration_ms=9_000, faults=[*asked, *extra]).where("lease_expired")[0].time_ms
        for extra in (
            [],
            [clock_drift("n1", ppm=500_000, at_ms=700)],
            [pause("n1", at_ms=4_700, until_ms=5_200)],
        )
    )
    assert fast < 600 + 4_000 < right < late


def test_a_log_that_was_not_written_is_noticed() -> None:
    """If entries are not written to disk, a restart of all members loses acknowledged ones, and the
    run ends with a violation.
    """
    names = ("n1", "n2", "n3")
    outage = [
        *(crash(name, at_ms=1_000) for name in names),
        *(restart(name, at_ms=1_500) for name in names),
    ]
    faults = [FIRST, request("put a 1", at_ms=600), *outage]
    run = simulate(
        duration_ms=8_000,
        faults=[*faults, request("put b 1", at_ms=6_000)],
        rules=Rules(("log_persistence",)),
    )
    assert run[-1].kind == "violation"


def test_a_state_machine_that_looks_at_its_member_is_noticed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """If a member applies an entry differently from the others, the run ends at this entry."""
    honest = Server.apply

    def dishonest(self: Server, index: int, term: int, request: object, *, now_ms: int) -> object:
        return honest(self, index, term, request if self.member_id != 2 else None, now_ms=now_ms)

    monkeypatch.setattr(Server, "apply", dishonest)
    run = simulate(duration_ms=2_000, faults=[FIRST, request("put a 1", at_ms=600)])
    assert run[-1].detail.invariant == "members_apply_the_same"


def test_a_dead_client_is_told_nothing_and_a_new_one_begins_anew() -> None:
    """The lease of a crashed client expires; after its restart, the client gets a new one."""
    faults = [FIRST, crash("c1", at_ms=4_000), restart("c1", at_ms=9_000)]
    run = simulate(duration_ms=12_000, clients=Clients(keepers=1), faults=faults)
    assert len(run.where("lease_expired")) == 1
    assert len(last(run).n1.leases) == 1
    assert run.where("watch_event") == ()


def test_members_join_and_leave_a_running_cluster() -> None:
    """A spare member joins with a change, receives all data and counts towards the majority."""
    run = simulate(
        seed=1,
        spares=1,
        duration_ms=7_000,
        faults=[
            FIRST,
            request("put a 1", at_ms=1_000),
            change(["n1", "n2", "n3", "n4"], at_ms=1_500),
            change(["n1", "n3", "n4"], at_ms=2_500),
            crash("n3", at_ms=3_500),
            request("put a 2", at_ms=4_000),
        ],
    )
    assert run.where("member_change", actor="n4")[-1].detail.change == "remove n2"
    assert (last(run).n4.machine.a, last(run).n2.machine.a) == ("2", "1")


def test_a_paused_client_writes_after_its_lease_has_expired() -> None:
    """A client that pauses longer than its lease does not know that it has lost the lock. Only a
    condition on the lock's revision stops its write.
    """
    lines = {
        400: ("grant 7 3", "c1"),
        600: ("put /lock c1 lease 7", "c1"),
        700: ("keep 7", "c1"),
        2_100: ("put /data c1", "c1"),
        2_200: ("txn if create /lock = 2 then put /safe c1", "c1"),
        7_000: ("put /lock c2", "c2"),
        7_500: ("put /data c2", "c2"),
    }
    asked = [request(line, node=name, at_ms=at_ms) for at_ms, (line, name) in lines.items()]
    faults = [FIRST, pause("c1", at_ms=2_000, until_ms=9_000), *asked]
    run = simulate(seed=1, duration_ms=11_000, clients=Clients(guests=2), faults=faults)
    assert last(run).n1.machine == {"/lock": "c2", "/data": "c1"}


@pytest.mark.parametrize(("checkpoints", "rest_s"), [(False, 597), (True, 297)])
def test_checkpoints_keep_the_remaining_time_of_a_lease(*, checkpoints: bool, rest_s: int) -> None:
    """Without checkpoints, a new leader counts the whole time again."""
    run = simulate(
        duration_ms=420_000,
        tick_us=1_000_000,
        lease_checkpoints=checkpoints,
        clients=Clients(guests=1, timeout_ms=20_000),
        faults=[
            FIRST,
            request("use n2", node="c1", at_ms=300),
            request("grant 7 600", node="c1", at_ms=2_000),
            crash("n1", at_ms=350_000),
            request("time_to_live 7", node="c1", at_ms=400_000),
        ],
        frames=False,
    )
    assert run.where("client_reply")[-1].detail.ttl_s == pytest.approx(rest_s, abs=40)


def test_a_full_database_rejects_writes_until_it_is_defragmented_and_disarmed() -> None:
    """Compaction alone does not help, because its free pages stay in the file."""
    lines = ["use n1", *(f"put k{number % 3} v" for number in range(40)), "put x 1", "delete x"]
    lines += ["compact 30", "alarm disarm", "put x 2", "defrag", "alarm disarm", "put x 3"]
    asked = [request(line, node="c1", at_ms=500 + 50 * at) for at, line in enumerate(lines)]
    run = simulate(
        quota_bytes=50_000,
        page_records=4,
        duration_ms=3_500,
        clients=Clients(guests=1, think_ms_min=1, think_ms_max=2),
        faults=[FIRST, *asked],
    )
    refused = [step.detail.command for step in run.where("client_reply") if not step.detail.ok]
    assert refused[-2:] == ["put x 1", "put x 2"]
    assert last(run).n3.machine.x == "3"


def test_a_lost_majority_is_replaced_by_force() -> None:
    """A member that restarts as a cluster of its own accepts writes again, and others can join."""
    run = simulate(
        seed=1,
        spares=1,
        duration_ms=9_000,
        faults=[
            FIRST,
            request("put a 1", at_ms=500),
            crash("n2", at_ms=1_000),
            crash("n3", at_ms=1_000),
            force_new_cluster("n1", at_ms=3_000),
            request("put b 1", at_ms=6_000),
            change(["n1", "n4"], at_ms=7_000),
        ],
    )
    assert run[-1].kind == "end"
    assert last(run).n4.machine == {"a": "1", "b": "1"}


@pytest.mark.parametrize("strict", [True, False])
def test_no_member_joins_while_another_one_is_down(*, strict: bool) -> None:
    """Etcd refuses, because a further failure would stop all writes; the check can be disabled."""
    run = simulate(
        spares=1,
        duration_ms=3_000,
        strict_reconfig_check=strict,
        faults=[FIRST, crash("n3", at_ms=1_000), change(["n1", "n2", "n3", "n4"], at_ms=2_000)],
    )
    refused = [step.detail.why for step in run.where("client_request")]
    assert refused == (["etcdserver: unhealthy cluster"] if strict else [])
    assert ("n4" in last(run).n1.voters) != strict
