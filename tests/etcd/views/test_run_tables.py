"""etcd's tables agree with the frames of generated runs."""

from random import Random

import pytest
from support.table_laws import SEEDS, draw_script, read_rows

from k8sedu import etcd
from k8sedu.trace import Frozen, Step, Trace

COMMANDS = (
    "put a 1",
    "put a 2",
    "put b 3 lease 3",
    "delete a",
    "get a",
    "keep_alive 3",
    "txn if mod a > 0 then get a",
)
OUTLINE = """
    at 0ms timeout n1; at 50ms watch a; at 100ms grant 1 2; at 150ms grant 2 9; at 200ms grant 3 9
    at 250ms put c 1 lease 1; at 300ms put a 0; at 350ms revoke 2; at 400ms put d 1 lease 2
    at 450ms keep_alive 3; at 1000ms timeout n2; at 1001ms timeout n2; at 1600ms put a 9
"""
"""Every outcome of a lease, a rejected write, and a term without a leader between two writes."""


@pytest.fixture(scope="module", params=SEEDS)
def run(request: pytest.FixtureRequest) -> Trace:
    """A run with random commands before and after a change of leader."""
    seed = request.param
    script = [OUTLINE, *draw_script(seed, COMMANDS, range(500, 900, 50))]
    script += draw_script(seed + 100, COMMANDS, range(1_700, 1_950, 50))
    return etcd.simulate(
        "\n".join(script), seed=seed, duration="5s", pre_vote=False, check_quorum=False
    )


def find_newest_member(step: Step) -> Frozen:
    """Return the member that has applied the most entries."""
    return max(step.frame.nodes.values(), key=lambda member: member.consistent_index)


def test_a_term_ends_with_the_revision_of_its_last_entry(run: Trace) -> None:
    """A term without entries keeps the revision before it."""
    members = [member for step in run for member in step.frame.nodes.values()]
    newest = find_newest_member(run[-1])
    applied_terms = [term for term, *_ in newest.log[: newest.consistent_index]]
    rows = read_rows(run, "terms")
    assert [row.term for row in rows] == list(range(1, newest.term + 1))
    for row in rows:
        assert row.entries == applied_terms.count(row.term)
        assert row.revision == max(
            member.revision for member in members if member.applied_term <= row.term
        )
    assert any(not row.entries for row in rows)


def test_a_lease_lasts_while_a_store_has_it(run: Trace) -> None:
    """Its deadline moves once for each KeepAlive, and is set once by each new leader."""
    rows = read_rows(run, "leases")
    assert [(row.lease, row.outcome) for row in rows] == [
        (1, "expired"),
        (2, "revoked"),
        (3, "alive"),
    ]
    for row in rows:
        name = str(row.lease)
        steps = [step for step in run if name in find_newest_member(step).leases]
        lease = find_newest_member(steps[-1]).leases[name]
        end_ms = None if steps[-1] is run[-1] else run[steps[-1].index + 1].time_ms
        assert (row.granted_ms, row.end_ms) == (steps[0].time_ms, end_ms)
        assert (row.ttl_s, row.attached_keys, row.client) == (lease.ttl_s, lease["keys"], "c1")
        deadlines = {
            (member.term, member.leases[name].expiry_us)
            for step in steps
            for member in step.frame.nodes.values()
            if member.is_primary and member.role == "leader" and name in member.leases
        }
        terms = {term for term, _ in deadlines}
        assert (row.resets, row.keep_alives) == (len(terms) - 1, len(deadlines) - len(terms))


def test_the_records_rebuild_the_store_at_each_revision(run: Trace) -> None:
    """The table at an earlier time has the first rows of the final table."""
    rows = read_rows(run, "trees")
    for revision, step in {find_newest_member(step).revision: step for step in run}.items():
        earlier = [row for row in rows if row.revision <= revision]
        latest = {row.key: row for row in earlier}
        assert set(find_newest_member(step).kvs) == {
            (key, row.value, row.create_revision, row.revision, row.version, row.lease)
            for key, row in latest.items()
            if not row.is_tombstone
        }
    past = read_rows(run, "trees", at="350ms")
    assert [(row.key, row.value) for row in past] == [("c", "1"), ("a", "0")]


def test_an_answer_is_the_store_at_its_revision(run: Trace) -> None:
    """The client has each request for as long as the row says, and the watch sees each change."""
    stores = {member.revision: member.machine for member in map(find_newest_member, run)}
    watch, *rows = read_rows(run, "requests")
    assert len(rows) == run[-1].frame.clients.c1.serial
    for serial, row in enumerate(rows, start=1):
        steps = [step for step in run if step.frame.clients.c1.serial == serial]
        reply = next(step for step in steps if not step.frame.clients.c1.request)
        assert (row.time_ms, row.command) == (steps[0].time_ms, steps[0].frame.clients.c1.request)
        assert row.latency_ms == pytest.approx(reply.time_ms - row.time_ms)
        assert row.outcome == ("rejected" if row.command.endswith("lease 2") else "ok")
        verb, key, *arguments = row.command.split()
        store = stores.get(row.revision, {})
        if verb == "put" and row.outcome == "ok":
            assert store[key] == arguments[0]
        if verb == "get" and key in store:
            assert row.result == store[key]
        reads = f"a = {store['a']}" if verb == "txn" and "a" in store else ""
        assert (row.txn_reads, row.events) == (reads, ())
    changes = [record for record in read_rows(run, "trees") if record.key == "a"]
    assert (watch.client, watch.command, watch.outcome) == ("c1", "watch a", "ok")
    assert [event[1:] for event in watch.events] == [
        (record.key, record.value, record.revision) for record in changes
    ]
    assert watch.result == ", ".join(" ".join(event[:3]).strip() for event in watch.events)


@pytest.mark.parametrize("seed", SEEDS)
def test_one_store_answers_as_a_cluster_does(seed: int) -> None:
    """This includes a watch of the past, and requests for a compacted revision."""
    commands = ["grant 3 60", "put a 0", "watch a from 2", *Random(seed).choices(COMMANDS[:5], k=5)]
    commands += ["put a 9", COMMANDS[-1], "compact 3", "get a at 2", "watch b from 2"]
    script = [f"at {50 * number}ms {line}" for number, line in enumerate(["timeout n1", *commands])]
    cluster_rows = read_rows(etcd.simulate(script, seed=seed, duration="800ms"), "requests")
    store_rows = read_rows(etcd.run_commands(commands), "requests")
    for row, twin in zip(store_rows, cluster_rows, strict=True):
        assert (row.command, row.outcome, row.events) == (twin.command, twin.outcome, twin.events)
        assert (row.result, row.txn_reads or "") == (twin.result, twin.txn_reads or "")


def test_a_filter_keeps_the_request_that_timed_out() -> None:
    """That request has no result, and neither has the one that still waits."""
    script = (
        "at 0s timeout n1; at 100ms crash n2; at 100ms crash n3; at 200ms put a 1; at 7.9s get a"
    )
    table = etcd.simulate(script, duration="8s", frames=False).to_dataframe("requests")
    assert list(table[table.result != "old"].outcome) == ["timed out", "pending"]


def test_a_restarted_client_gets_new_rows_for_its_watches() -> None:
    """It may reuse the number of a watch that ended with its crash."""
    clients = etcd.Clients(writers=0, watchers=1)
    script = "at 0s timeout n1; at 500ms crash c1; at 600ms restart c1"
    rows = read_rows(etcd.simulate(script, clients=clients, duration="1.2s"), "requests")
    assert [row.time_ms > 600 for row in rows if row.command.startswith("watch")] == [False, True]
