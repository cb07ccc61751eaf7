"""Raft's tables agree with the frames of generated runs."""

import pytest
from support.table_laws import SEEDS, draw_script, list_lasting_steps, read_rows

from k8sedu import raft
from k8sedu.trace import Trace

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")  # a random line may have no effect

LINES = (
    "crash n1",
    "restart n1",
    "restart n2",
    "isolate n3",
    "heal",
    "timeout n2",
    "timeout n3",
    "pause n3",
    "resume n3",
    "request y=1",
)
OPENING = """
    at 0ms timeout n1; at 1ms request y=2; at 50ms request y=3; at 60ms request y=4 to n2
    at 70ms isolate n1; at 71ms request y=5 to n1; at 80ms timeout n2; at 150ms heal
    at 250ms crash leader; at 260ms timeout n1; at 260ms timeout n3; at 350ms restart n2
"""
"""Every outcome of a request, overlapping terms, a crashed leader and a split vote."""


@pytest.fixture(scope="module", params=SEEDS)
def run(request: pytest.FixtureRequest) -> Trace:
    """A run with a client, whose opening is followed by random lines."""
    script = [OPENING, *draw_script(request.param, LINES, range(500, 1_200, 100))]
    return raft.simulate("\n".join(script), size=3, clients=1, seed=request.param, duration="1.3s")


def test_the_roles_are_those_of_every_frame(run: Trace) -> None:
    """At each time, exactly one row describes each server."""
    rows = read_rows(run, "election")
    for step in list_lasting_steps(run):
        current = [row for row in rows if row.start_ms <= step.time_ms < row.end_ms]
        assert [(row.server, row.status, row.role, row.term) for row in current] == [
            (name, node.status, node.role, node.term) for name, node in step.frame.nodes.items()
        ]


def test_a_term_lasts_until_the_next_one_or_while_its_leader_does(run: Trace) -> None:
    """A crashed leader is out of office, but a paused or isolated one is not."""
    states = [(step, node) for step in run for node in step.frame.nodes.values()]
    starts_ms = {node.term: step.time_ms for step, node in reversed(states) if node.term}
    rows = read_rows(run, "terms")
    assert {row.term: row.start_ms for row in rows} == starts_ms
    for row in rows:
        in_term = [
            (step, node)
            for step, node in states
            if node.term == row.term and node.status in ("up", "paused")
        ]
        assert row.candidates == len({node.id for _, node in in_term if node.role == "candidate"})
        office = [(step, node) for step, node in in_term if node.role == "leader"]
        elections = ((node.id, step.time_ms) for step, node in office)
        assert (row.leader, row.elected_ms) == next(elections, (None, None))
        leads_until_ms = [run[min(step.index + 1, len(run) - 1)].time_ms for step, _ in office]
        assert row.end_ms == max([starts_ms.get(row.term + 1, run[-1].time_ms), *leads_until_ms])


def test_a_request_of_the_script_ends_as_its_entry_does(run: Trace) -> None:
    """It is rejected without an entry, and lost if another entry is committed at its index."""
    commits = {}
    for step in run:
        for node in step.frame.nodes.values():
            for index, entry in enumerate(node.log[: node.commit_index]):
                commits.setdefault(index, (entry, step.time_ms))
    rows = [row for row in read_rows(run, "requests") if row.client is None]
    steps = [step for step in run.where("client_request") if step.actor != "c1"]
    for row, step in zip(rows, steps, strict=True):
        assert (row.time_ms, row.server, row.attempts) == (step.time_ms, step.actor or None, 1)
        node = step.frame.nodes.get(step.actor)
        if node is None or node.log == run[step.index - 1].frame.nodes[node.id].log:
            assert (row.outcome, row.result) == (
                "rejected",
                step.detail.get("why", "not the leader"),
            )
            continue
        entry, commit_ms = commits.get(len(node.log) - 1, (None, None))
        if entry == node.log[-1]:
            assert (row.outcome, row.command) == ("ok", entry[-1])
            assert row.latency_ms == pytest.approx(commit_ms - row.time_ms)
        else:
            assert (row.outcome, row.latency_ms) == ("lost" if entry else "pending", None)
    assert {row.outcome for row in rows} >= {"ok", "lost", "rejected"}


def test_a_request_of_a_client_lasts_while_the_client_has_it(run: Trace) -> None:
    """Its retries share one row, which names the last server."""
    rows = [row for row in read_rows(run, "requests") if row.client == "c1"]
    assert len(rows) == run[-1].frame.clients.c1.serial
    for serial, row in enumerate(rows, start=1):
        steps = [step for step in run if step.frame.clients.c1.serial == serial]
        assert (row.time_ms, row.command) == (steps[0].time_ms, steps[0].frame.clients.c1.request)
        attempts = run.where("client_request", serial=serial)
        assert (row.attempts, row.server) == (len(attempts), attempts[-1].detail.to)
        reply = next((step for step in steps if not step.frame.clients.c1.request), None)
        assert row.outcome == ("ok" if reply else "pending")
        if reply:
            assert row.result == reply.detail.answer
            assert row.latency_ms == pytest.approx(reply.time_ms - row.time_ms)
