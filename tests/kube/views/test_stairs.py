"""Tests for the chart that shows a new Pod's way as stairs."""

import pytest
from kube.views.conftest import WEB

from k8sedu.kube.sim import simulate
from k8sedu.kube.views.stairs import STAIRS, climb_table, climbs, staircase
from k8sedu.trace import Trace

NODES = ("node-1", "node-2", "node-3")


def run_without(*programs: str) -> Trace:
    """Create a fifth Pod at 15 s while these programs are stopped."""
    return simulate(
        WEB,
        commands=["at 15s scale deployment/web --replicas=5"],
        faults=[f"at 10s stop {program}" for program in programs],
        duration_s=20,
    )


@pytest.mark.parametrize(
    ("stopped", "reached"),
    [
        (["kube-apiserver"], 0),
        (["kube-controller-manager"], 1),
        (["kube-scheduler"], 2),
        ([f"kubelet/{node}" for node in NODES], 3),
        ([f"kube-proxy/{node}" for node in NODES], 4),
        ([], 5),
    ],
)
def test_a_pod_stays_below_the_stair_of_a_stopped_program(stopped: list[str], reached: int) -> None:
    """Each running program takes the Pod one stair up."""
    trace = run_without(*stopped)
    steps = climbs(trace, since_s=15)
    assert [climb.stair for climb in steps] == list(range(reached))
    assert [climb.time_us for climb in steps] == sorted(climb.time_us for climb in steps)


def test_the_table_names_the_program_of_each_stair() -> None:
    """The first stair is the user's own command, which is not in the table."""
    table = climb_table(run_without(), since_s=15)
    assert list(table.iloc[:, 2]) == [
        "replicaset-controller",
        "kube-scheduler",
        "kubelet",
        "kube-proxy",
    ]


def test_the_chart_names_all_stairs_and_runs() -> None:
    """The chart has a row for each run and a column for each stair."""
    ax = staircase({"scheduler": run_without("kube-scheduler")}, since_s=15)
    assert [label.get_text() for label in ax.get_yticklabels()] == ["scheduler"]
    assert [label.get_text() for label in ax.get_xticklabels()] == [name.en for name in STAIRS]
