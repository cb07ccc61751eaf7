"""The lines `affinity`, `connections` and `mode`, which decide where a Service's customers go."""

from itertools import permutations

import pytest

from k8sedu import service
from k8sedu.kube.proxy.sim.plan import PlanError, read_plan
from k8sedu.trace import Trace

MODES = ("iptables", "nftables", "ipvs", "userspace")
CUSTOMERS = "at 0s customers to web: 40/s"


def count_pods(run: Trace, start_ms: int, end_ms: int) -> int:
    """Return how many Pods have answered the customers of a period. Nobody may be lost."""
    table = run.to_dataframe("customers")
    assert set(table.outcome) <= {"answered", "waiting"}
    return table[table.time_ms.between(start_ms, end_ms)].pod.nunique()


@pytest.mark.parametrize("mode", MODES)
def test_affinity_takes_effect_with_the_next_sync(mode: str) -> None:
    """All customers have one address, so ClientIP sends them to one Pod."""
    script = f"{CUSTOMERS}; at 2s affinity ClientIP; at 5s affinity None"
    run = service.simulate(script, mode=mode, duration="8s")
    periods = ((0, 2_000), (3_000, 5_000), (6_000, 8_000))
    assert [count_pods(run, *period) for period in periods] == [3, 1, 3]


def test_connections_outlast_a_later_line() -> None:
    """So the trial of a puzzle cannot take a student's design back."""
    lines = [f"{CUSTOMERS}, over 1 connection", "at 2s connections 0"]
    run = service.simulate(
        [*lines, "at 4s customers to web: 50/s over 1 connection"], duration="6s"
    )
    periods = ((0, 1_999), (2_000, 4_000), (4_000, 6_000))
    assert [count_pods(run, *period) for period in periods] == [1, 3, 3]


@pytest.mark.parametrize(("old", "new"), list(permutations(MODES, 2)))
def test_an_open_connection_survives_another_mode(old: str, new: str) -> None:
    """Only new connections meet the new rules, which follow later changes of the Pods."""
    lines = [f"{CUSTOMERS}, over 1 connection", f"at 1s mode {new}", "at 2s connections 0"]
    run = service.simulate([*lines, "at 2s unready web-1"], mode=old, duration="5s")
    assert [count_pods(run, 0, 1_999), count_pods(run, 3_500, 5_000)] == [1, 2]


def test_the_views_follow_the_mode() -> None:
    """The source hash sends all customers to one Pod, and `explain` says so."""
    script = f"{CUSTOMERS}, each takes 50ms; at 1s mode ipvs sh"
    run = service.simulate(script, duration="12s")
    assert count_pods(run, 1_001, 12_000) == 1
    assert "IPVS scheduler sh" in str(run.explain("web"))
    frames = run.play().film.frames
    assert "ipvs" not in repr(frames[0].scene.shapes).lower()
    assert "ipvs" in repr(frames[-1].scene.shapes).lower()


@pytest.mark.parametrize("line", ["affinity on", "mode ipvs fastest", "mode iptables rr"])
def test_an_unknown_value_is_refused(line: str) -> None:
    """The error lists lines that work."""
    with pytest.raises(PlanError, match="expected one like"):
        service.simulate(f"at 1s {line}")


def test_the_older_plan_keeps_these_lines() -> None:
    """Its tuple has no fields for them."""
    lines = ["at 1 affinity None", "at 2 connections 3", "at 3 mode ipvs lc"]
    assert list(map(str, read_plan(lines))) == lines
