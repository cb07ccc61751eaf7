"""The tables of a Service agree with the frames of generated runs."""

from collections import Counter

import pytest
from support.table_laws import SEEDS, draw_script, list_lasting_steps, read_rows

from k8sedu import service
from k8sedu.trace import Trace

MODES = ("iptables", "ipvs", "userspace", "nftables")


@pytest.fixture(scope="module", params=SEEDS)
def run(request: pytest.FixtureRequest) -> Trace:
    """A run in which a Pod dies, and others come and go."""
    seed = request.param
    script = ["at 100ms kill web-1", "at 150ms start web-4"]
    script += draw_script(
        seed, ["scale 0", "scale 2", "scale 4", "rollout"], range(900, 2_000, 600)
    )
    return service.simulate(script, seed=seed, mode=MODES[seed % 4], keep_open=2, duration="2.5s")


def test_each_request_adds_one_to_the_count_of_its_outcome(run: Trace) -> None:
    """Its Pod is the one with the chosen address."""
    counts = Counter[str]()
    for row, step in zip(read_rows(run, "requests"), run.where("request"), strict=True):
        counts[row.outcome] += 1
        assert counts == Counter(step.frame.counts)
        last = step.frame.last
        assert (row.time_ms, row.client, row.node) == (step.time_ms, last.client, last.node)
        assert (row.tries, row.rules_checked) == (last.tries, last.rules_asked)
        address = f"{step.frame.pods[row.pod].ip}:8080" if row.pod else None
        assert row.endpoint == address == (last.endpoint or None)
        assert row.reason
    routed = Counter(row.outcome for row in read_rows(run, "routing") if row.kind == "request")
    assert routed == counts


def test_a_connection_lasts_while_the_frames_have_it(run: Trace) -> None:
    """A short connection takes no time, and a long-lived one ends only if it breaks."""
    rows = read_rows(run, "connections")
    for step in list_lasting_steps(run):
        current = [row for row in rows if 0 < step.time_ms + 0.0005 - row.time_ms < row.duration_ms]
        assert sorted((row.client, row.endpoint) for row in current) == sorted(
            (name.partition("/")[0], endpoint)
            for name, endpoint in step.frame.open.items()
            if endpoint
        )
    for row in rows:
        if row.is_long_lived:
            lasts = row.time_ms + row.duration_ms == pytest.approx(run[-1].time_ms)
            assert row.outcome == ("open" if lasts else "broken")


def test_a_failover_lasts_while_a_node_knows_a_dead_pod(run: Trace) -> None:
    """`lost` counts the requests that this node sent to that Pod in vain."""
    rows = read_rows(run, "failover")
    for step in list_lasting_steps(run):
        alive = {f"{pod.ip}:8080" for pod in step.frame.pods.values() if pod.state != "dead"}
        assert {
            (row.node, row.endpoint) for row in rows if row.from_ms <= step.time_ms < row.until_ms
        } == {
            (name, endpoint)
            for name, node in step.frame.nodes.items()
            for endpoint in set(node.known) - alive
        }
    for row in rows:
        losses = run.where("request", node=row.node, endpoint=row.endpoint, outcome="lost")
        assert (row.mode, row.lost) == (run.parameters.mode, len(losses))
        assert row.lasted_ms == pytest.approx(row.until_ms - row.from_ms)
