"""Tests for the failover chart: red from a Pod's death until the node has removed it, as measured
in the simulation.
"""

import pytest

from k8sedu.kube.proxy import simulate, stale_windows
from k8sedu.kube.proxy.views import WalkError
from k8sedu.kube.proxy.views.failover import failover_chart, failover_table
from k8sedu.trace import Trace


def test_the_windows_are_those_of_the_simulation(traces: dict[str, Trace]) -> None:
    """The windows computed from frames equal those computed from steps."""
    for mode, trace in traces.items():
        table = failover_table(trace)
        rows = table[table["mode"] == mode].set_index("node")
        for window in stale_windows(trace):
            assert rows.loc[window.node, "lasted_ms"] == pytest.approx(window.lasted_ms)
            assert rows.loc[window.node, "lost"] == window.lost


def test_a_lane_per_node(traces: dict[str, Trace]) -> None:
    """Each lane has the name of its mode and node."""
    ax = failover_chart(traces["nftables"], language="zh")
    labels = [label.get_text() for label in ax.get_yticklabels()]
    assert labels == ["nftables  node-1", "nftables  node-2"]
    assert ax.get_title(loc="left") == "没有请求丢失"


def test_a_run_without_frames_is_refused() -> None:
    """The error says that frames are required."""
    with pytest.raises(WalkError, match="again with frames=True"):
        failover_chart(simulate((), duration_ms=10, frames=False))


def test_every_fault_is_marked_and_the_title_counts_the_losses() -> None:
    """Each kind of fault has its line."""
    plan = ["at 200 unready web-1", "at 400 delete web-2", "at 900 kill web-3"]
    runs = {
        "quiet": simulate(["at 100 unready web-3"], duration_ms=1_200),
        "rough": simulate(plan, duration_ms=1_200, grace_ms=300),
    }
    ax = failover_chart(runs["rough"])
    marks = sorted(line.get_gid() for line in ax.lines if line.get_gid())
    assert marks == [f"fault/{ms}000" for ms in (200, 400, 700, 900)]
    failed = sum(step.detail.outcome != "answered" for step in runs["rough"].where("request"))
    assert ax.get_title(loc="left") == f"Lost requests: iptables {failed}"
    assert failover_chart(runs["quiet"]).get_title(loc="left") == "No request was lost"
