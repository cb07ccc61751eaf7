"""The exact times and contents of a cluster's steps, on a network with a delay of 1 ms."""

from typing import Any

import pytest

from k8sedu import etcd
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.raft.algorithm.config import Config
from k8sedu.trace import Trace

pytestmark = pytest.mark.filterwarnings("ignore:.* for seconds, write")  # milliseconds are meant


def simulate(script: str, duration_ms: int = 500, **settings: Any) -> Trace:
    """Run a cluster that elects n1 at once, and whose client uses n1."""
    script = f"at 0 timeout n1; at 0 use n1; {script}"
    defaults = {"size": 1, "delay_ms": 1}
    return etcd.simulate(script, duration_ms=duration_ms, **defaults | settings)


def times_ms(run: Trace, kind: str, **detail: Any) -> list[float]:
    """Return the times of the matching steps."""
    return [step.time_ms for step in run.where(kind, **detail)]


@pytest.mark.parametrize(
    ("member", "command", "delays"),
    [
        ("n1", "put a 1", 4),
        ("n2", "put a 1", 6),
        ("n1", "get a", 4),
        ("n2", "get a", 6),
        ("n2", "get a serializable", 2),
        ("n1", "keep_alive 7", 2),
        ("n2", "keep_alive 7", 3),
    ],
)
def test_each_request_takes_its_round_trips(member: str, command: str, delays: int) -> None:
    """Writes and linearizable reads need a majority; a KeepAlive needs only the leader."""
    run = simulate(f"at 10 use {member}; at 50 {command}", size=3, frames=False)
    assert times_ms(run, "client_reply", ok=True) == [50 + delays]


def test_only_a_change_of_keys_creates_a_revision() -> None:
    """Every entry has an index, and its step tells what it did."""
    run = simulate("at 10 put a 1; at 20 delete b; at 30 grant 7 9; at 40 delete a; at 50 revoke 8")
    steps = [step for step in run if "changed" in step.detail]
    assert [(step.kind, step.detail.revision, step.detail.changed) for step in steps] == [
        ("empty_entry", 1, False),
        ("put", 2, True),
        ("delete_range", 2, False),
        ("lease_grant", 2, False),
        ("delete_range", 3, True),
        ("lease_revoke", 3, False),
    ]
    assert [step.detail.deleted for step in run.where("delete_range")] == [0, 1]
    assert steps[-1].detail.error == "etcdserver: requested lease not found"
    replies = run.where("client_reply")
    assert [step.detail["index"] for step in replies] == [2, 3, 4, 5, 6]
    assert [step.detail.revision for step in replies] == [2, 2, 2, 3, 3]
    assert [step.detail.ok for step in replies] == [True, True, True, True, False]


def test_a_transaction_is_spelled_out() -> None:
    """Its step has both branches, and its answer has the rows of the branch that ran."""
    run = simulate("at 10 put a 1; at 20 txn if mod a > 2 then delete a to c else get a")
    detail = run.where("txn")[0].detail
    assert (detail.compare, detail.succeeded) == (("mod a > 2",), False)
    assert (detail.success, detail.failure) == (("delete a to c",), ("get a",))
    assert run.where("client_reply")[-1].detail.kvs == (("a", "1", 2, 1),)


def test_a_frame_has_the_keys_the_leases_and_the_wal() -> None:
    """The WAL has a record for each of the four entries, and one for the vote."""
    run = simulate("at 10 grant 7 9; at 20 put a 1; at 30 put a 2 lease 7")
    member = run[-1].frame.nodes.n1
    assert member.kvs == (("a", "2", 2, 3, 2, 7),)
    assert dict(member.machine) == {"a": "2"}
    assert (member.leases["7"].expiry_us, member.leases["7"]["keys"]) == (9_011_000, ("a",))
    counts = {"records": 5, "entries": 4, "snapshots": 0, "since_snapshot": 5}
    assert dict(member.wal) == counts | {"log": member.log, "snapshot_index": 0}


def test_a_snapshot_follows_each_count_of_entries() -> None:
    """It is one record of the WAL, and the database is written with it."""
    run = simulate("at 10 put a 1; at 20 put a 2; at 30 put a 3; at 40 put a 4", snapshot_count=2)
    assert [step.detail["index"] for step in run.where("snapshot")] == [2, 4]
    member = run[-1].frame.nodes.n1
    counts = {"records": 8, "entries": 5, "snapshots": 2, "since_snapshot": 1}
    assert dict(member.wal) == counts | {"log": member.log, "snapshot_index": 4}
    assert member.database_index == 4


def test_a_restart_begins_with_the_last_written_batch() -> None:
    """The database is written every 100 ms. Its entries are skipped, and the rest applied again."""
    run = simulate("at 10 put a 1; at 110 put a 2; at 150 crash n1 until 200; at 210 timeout n1")
    restart = run.where("restart")[0].detail
    assert (restart.consistent_index, restart.revision) == (2, 2)
    (skipped,) = run.where("entries_skipped")
    assert (skipped.detail.first, skipped.detail.last) == (1, 2)
    puts = [(step.detail.revision, step.detail.term) for step in run.where("put")]
    assert puts == [(2, 1), (3, 1), (3, 1)]
    assert not run.where("crash")[0].frame.nodes.n1.is_primary


@pytest.mark.parametrize(
    ("script", "expiry_ms"),
    [
        ("at 499 grant 7 2", 2_500),
        ("at 500 grant 7 2", 3_000),
        ("at 10 grant 7 1", 2_500),
        ("at 10 grant 8 9; at 20 grant 7 2", 2_500),
        ("at 10 grant 7 2; at 1200 keep_alive 7", 3_500),
        ("at 10 grant 7 2; at 1200 time_to_live 7", 2_500),
        ("at 10 grant 7 2; at 1s clock_drift n1 250000", 2_200),
        ("at 10 grant 7 2; at 1s pause n1 until 3200", 3_500),
        ("at 10 grant 7 2; at 1s crash n1 until 1100; at 1200 timeout n1", 4_500),
    ],
)
def test_the_leader_looks_for_expired_leases_twice_a_second(script: str, expiry_ms: int) -> None:
    """It uses its own clock. A new leader grants a full TTL and one election timeout."""
    run = simulate(script, 5_000, frames=False)
    assert times_ms(run, "lease_expired") == [expiry_ms]
    assert times_ms(run, "lease_revoke", lease=7) == [expiry_ms]


def test_a_client_renews_three_times_per_ttl_until_it_leaves() -> None:
    """The lease then expires a TTL after its last renewal."""
    run = simulate("at 10 grant 7 3; at 100 keep 7; at 2500 leave 7", 6_000)
    assert times_ms(run, "keep_alive_sent") == [100, 1_100, 2_100]
    assert times_ms(run, "lease_expired") == [5_500]
    assert run.at_ms(200).frame.clients.c1.leases == ((7, 3),)
    assert run[-1].frame.clients.c1.leases == ()
    assert not run.where("lease_lost")


def test_a_client_waits_five_seconds_for_the_first_renewal() -> None:
    """It repeats an unconfirmed KeepAlive every half second."""
    run = simulate("at 10 grant 7 3; at 50 crash n1; at 100 keep 7", 7_000)
    assert times_ms(run, "keep_alive_sent") == list(range(100, 5_100, 500))
    assert times_ms(run, "lease_lost", gave_up=True) == [5_100]


def test_a_keeper_replaces_a_lost_lease() -> None:
    """It learns of the revocation with its next KeepAlive, and attaches its keys again."""
    clients = etcd.Clients(keepers=1, keys_per_lease=2, think_ms_min=10, think_ms_max=10)
    run = simulate("at 500 revoke 1001", 1_200, clients=clients, frames=False)
    assert times_ms(run, "lease_lost") == [1_014]
    puts = [(step.detail.key, step.detail.lease) for step in run.where("put")]
    assert puts == [("c1/1", 1001), ("c1/2", 1001), ("c1/1", 1002), ("c1/2", 1002)]


def test_a_counter_counts_from_one() -> None:
    """Each write is conditional on the revision that the client has read."""
    clients = etcd.Clients(counters=1, think_ms_min=10, think_ms_max=10)
    run = simulate("", 55, clients=clients, frames=False)
    assert [step.detail.command for step in run.where("client_reply")] == [
        "get a",
        "txn if mod a = 0 then put a 1 else get a",
        "get a",
        "txn if mod a = 2 then put a 2 else get a",
    ]


@pytest.mark.parametrize(
    ("ratios", "verbs"),
    [
        ((0, 0, 0), {"put"}),
        ((0.5, 0.5, 0), {"get", "delete"}),
        ((0, 0.5, 0.5), {"delete", "txn"}),
        ((0.5, 0, 0.5), {"get", "txn"}),
    ],
)
def test_the_ratios_choose_a_writers_commands(ratios: tuple[float, ...], verbs: set[str]) -> None:
    """What is no read, deletion or transaction is a put. etcd accepts them all."""
    shares = dict(zip(("reads_ratio", "deletes_ratio", "txns_ratio"), ratios, strict=True))
    clients = etcd.Clients(writers=1, think_ms_min=5, think_ms_max=5, **shares)
    replies = simulate("", 120, clients=clients, frames=False).where("client_reply")
    assert {step.detail.command.split()[0] for step in replies} == verbs
    assert all(step.detail.ok for step in replies)


@pytest.mark.parametrize(
    ("fault", "command", "error"),
    [
        ("at 2900 crash n2", "put a 1", "etcdserver: request timed out"),
        ("at 2900 crash n2", "get a", "etcdserver: request timed out"),
        ("at 10 crash n2", "put a 1", "context deadline exceeded"),
    ],
)
def test_a_member_gives_up_after_seven_seconds(fault: str, command: str, error: str) -> None:
    """These are five seconds and two election timeouts. The error tells if a write was proposed."""
    clients = etcd.Clients(timeout_ms=9_000)
    run = simulate(f"{fault}; at 3s {command}", 11_000, size=2, clients=clients, frames=False)
    (reply,) = run.where("client_reply")
    assert (reply.time_ms, reply.detail.error) == (10_002, error)


def test_a_client_retries_at_the_next_member() -> None:
    """The request keeps its serial number, and the frame shows that the client waits."""
    clients = etcd.Clients(timeout_ms=100, retries=True)
    run = simulate("at 5 pause n1 n2 n3; at 10 get a", 350, size=3, clients=clients)
    requests = run.where("client_request", serial=1)
    attempts = [(step.time_ms, step.detail.to, step.detail.attempt) for step in requests]
    assert attempts == [(10, "n1", 1), (110, "n2", 2), (210, "n3", 3), (310, "n1", 4)]
    client = requests[1].frame.clients.c1
    assert (client.status, client.request, client.leader) == ("waiting", "get a", "n2")


def test_a_paused_client_takes_its_answer_afterward() -> None:
    """Its frame follows each change of its status."""
    run = simulate("at 10 put a 1; at 11 pause c1 until 50; at 60 crash c1 until 70")
    assert times_ms(run, "client_reply") == [50]
    statuses = [run.at_ms(time_ms).frame.clients.c1.status for time_ms in (10, 20, 55, 65, 500)]
    assert statuses == ["waiting", "paused", "idle", "stopped", "idle"]


def test_a_watch_begins_after_the_current_revision_or_in_the_past() -> None:
    """Two watches share a connection, until the client ends both."""
    run = simulate(
        "at 10 put a 1; at 20 put a 2; at 30 watch a; at 40 watch a to c from 2;"
        " at 50 delete a; at 60 unwatch; at 70 put a 3"
    )
    assert [step.detail.start_revision for step in run.where("watch_created")] == [4, 2]
    for kind in ("watch_response", "watch_event"):
        details = [step.detail for step in run.where(kind)]
        spans = [(detail.watch, detail.first, detail.last) for detail in details]
        assert spans == [(2, 2, 3), (1, 4, 4), (2, 4, 4)]
    frame = run.at_ms(55).frame
    watch = frame.clients.c1.watches["1"]
    assert (watch.start_revision, watch.next_revision, watch.last_event_us) == (4, 5, 52_000)
    assert [row[:4] for row in frame.nodes.n1.watchers] == [("c1", 1, "a", ""), ("c1", 2, "a", "c")]
    assert not run[-1].frame.nodes.n1.watchers
    assert not run[-1].frame.clients.c1.watches


def test_a_watch_of_a_compacted_revision_is_canceled() -> None:
    """The client learns the oldest revision that it could ask for."""
    run = simulate("at 10 put a 1; at 20 put a 2; at 30 compact 3; at 40 watch a from 2")
    assert run.where("watch_canceled")[0].detail.compact_revision == 3
    assert not run[-1].frame.clients.c1.watches


@pytest.mark.parametrize(
    ("fault", "time_ms", "why"),
    [
        ("crash n1", 410, "silence"),
        ("crash n1 until 160", 212, "etcdserver: no leader"),
        ("crash n1 until 160; at 170 timeout n1", 212, "this member knows no such connection"),
    ],
)
def test_a_watch_reconnects_after_its_last_progress(fault: str, time_ms: int, why: str) -> None:
    """The ping at 110 ms reports revision 2. Two unanswered pings end the connection."""
    clients = etcd.Clients(ping_ms=100, requires_leader=True, requests_progress=True)
    run = simulate(f"at 10 watch a; at 20 put b 1; at 150 {fault}", clients=clients, frames=False)
    step = run.where("watch_reconnect")[0]
    assert (step.time_ms, step.detail.why, step.detail.watches) == (time_ms, why, ((1, 3),))


def test_the_frame_of_each_entry_has_its_revision() -> None:
    """This holds even if a follower applies several entries at one instant."""
    run = simulate("at 10 pause n3 until 50; at 20 put a 1; at 30 put a 2", 60, size=3)
    assert [step.frame.nodes.n3.revision for step in run.where("put", actor="n3")] == [2, 3]
    assert run[0].frame.nodes.n3.database_index == 0


def test_a_write_without_a_client_waits_for_the_disk() -> None:
    """It is proposed once, when the write before it is done."""
    run = simulate('at 50 request "put a 1" to n1; at 51 request "put a 2" to n1', disk_ms=5)
    assert times_ms(run, "client_request") == [50, 55]
    assert times_ms(run, "put") == [55, 60]


def test_a_renewal_without_a_leader_is_refused_but_a_command_waits() -> None:
    """The member looks for a leader again after one election timeout."""
    restart = "at 10 grant 7 9; at 20 crash n1 until 30; at 60 timeout n1"
    run = simulate(f"{restart}; at 40 keep 7; at 50 time_to_live 7", 1_200, frames=False)
    assert times_ms(run, "receive_client_request", accepted=False) == [41]
    assert times_ms(run, "client_reply", command="time_to_live 7") == [1_052]


def test_a_restarted_keeper_takes_a_new_lease() -> None:
    """It no longer renews the old one, which expires."""
    clients = etcd.Clients(keepers=1, think_ms_min=10, think_ms_max=10)
    run = simulate("at 100 crash c1 until 200", 4_000, clients=clients, frames=False)
    assert [step.detail.lease for step in run.where("lease_grant")] == [1001, 1101]
    assert [step.detail.lease for step in run.where("lease_expired")] == [1001]


def test_a_writers_transaction_puts_one_key_or_two() -> None:
    """Etcd would refuse two puts of the same key."""
    shares = {"reads_ratio": 0, "deletes_ratio": 0, "txns_ratio": 1}
    clients = etcd.Clients(writers=1, think_ms_min=5, think_ms_max=5, **shares)
    run = simulate("", 100, clients=clients, frames=False)
    assert {len(step.detail.success) for step in run.where("txn")} == {1, 2}


def test_a_changed_record_ends_the_run(monkeypatch: pytest.MonkeyPatch) -> None:
    """A single member has no peer to disagree with, so only the check of its frames can tell."""
    apply = Server.apply

    def apply_and_forge(server: Server, index: int, *arguments: Any, now_ms: int) -> Any:
        if index == 3:
            records = server.store.backend.root.items
            records[0] = records[0]._replace(value=b"forged")
        return apply(server, index, *arguments, now_ms=now_ms)

    monkeypatch.setattr(Server, "apply", apply_and_forge)
    run = simulate("at 10 put a 1; at 20 put b 2")
    assert run[-1].detail.invariant == "the_past_does_not_change"


def test_likely_mistakes_get_a_warning() -> None:
    """These are a role that no member has yet, and Raft's timers in etcd's long ticks."""
    with pytest.warns(UserWarning, match="there was no leader"):
        simulate("at 1 crash leader", 10, size=3)
    with pytest.warns(UserWarning, match="Raft's timers"):
        simulate("", 10, size=3, config=Config(pre_vote=True))


def test_a_forwarded_keep_alive_times_out_after_seven_seconds() -> None:
    """The paused leader has accepted the call, and never answers."""
    script = "at 10 use n2; at 20 pause n1; at 100 keep_alive 7"
    run = simulate(script, 8_000, size=2, clients=etcd.Clients(timeout_ms=9_000), frames=False)
    assert times_ms(run, "client_reply", ok=False) == [7_102]


def test_a_forwarded_keep_alive_renews_once() -> None:
    """The follower does not call again after the leader has answered."""
    script = "at 10 grant 7 9; at 20 use n2; at 100 keep_alive 7; at 101 pause c1"
    run = simulate(script, 3_000, size=2, clients=etcd.Clients(timeout_ms=9_000), frames=False)
    assert times_ms(run, "keep_alive") == [102]


def test_a_refused_renewal_moves_the_client_to_the_next_member() -> None:
    """The isolated member has never had a leader."""
    run = simulate("at 0 partition n3; at 10 grant 7 9; at 20 use n3; at 30 keep 7", 600, size=3)
    assert [step.detail.to for step in run.where("keep_alive_sent")] == ["n3", "n1"]
    assert run.at_ms(400).frame.clients.c1.leader == "n1"


@pytest.mark.parametrize(
    ("command", "reply_ms"), [("get a serializable", 62), ("keep_alive 7", 62), ("get a", 71)]
)
def test_what_needs_no_disk_is_answered_during_a_write(command: str, reply_ms: int) -> None:
    """The disk is busy from 50 to 70 ms."""
    run = simulate(f'at 50 request "put a 1" to n1; at 60 {command}', disk_ms=20, frames=False)
    assert times_ms(run, "client_reply") == [reply_ms]


@pytest.mark.parametrize("command", ["put a 2", "get a serializable"])
def test_a_request_to_a_restarted_member_waits_for_the_election(command: str) -> None:
    """It is the first attempt of a new request, and follows the entries that are skipped."""
    run = simulate(f"at 10 put a 1; at 110 crash n1 until 120; at 130 {command}; at 200 timeout n1")
    (received,) = run.where("receive_client_request", waits=True)
    assert received.detail.get("accepted", True)
    assert times_ms(run, "client_request", attempt=1) == [10, 130]
    assert times_ms(run, "client_reply") == [12, 201]
    assert run.where("entries_skipped")[0].index < run.where("empty_entry", term=2)[0].index


def test_a_keeper_asks_again_for_a_lease_that_it_did_not_get() -> None:
    """A request without an answer has failed."""
    clients = etcd.Clients(keepers=1, think_ms_min=10, think_ms_max=10, timeout_ms=50)
    requests = simulate("at 5 pause n1", 100, clients=clients).where("client_request")
    assert [step.detail.command for step in requests] == ["grant 1001 3", "grant 1002 3"]


def test_all_watches_of_a_client_share_one_ping() -> None:
    """It starts with the first watch."""
    run = simulate("at 10 watch a; at 20 watch b", 250, size=2, clients=etcd.Clients(ping_ms=100))
    assert times_ms(run, "receive_client_request", command="ping") == [111, 211]


@pytest.mark.parametrize(("sent_ms", "reply_ms"), [(250, 252), (450, 601)])
def test_a_long_write_holds_up_a_keep_alive(sent_ms: int, reply_ms: int) -> None:
    """The disk is busy from 100 to 600 ms. After three ticks, the leader must ask Raft."""
    script = f"at 50 slow_disk n1 takes 500; at 100 n1: put a 1; at {sent_ms} keep_alive 7"
    assert times_ms(simulate(script, 700), "client_reply") == [reply_ms]
