from itertools import pairwise

import matplotlib.pyplot as plt
import pytest

from k8sedu import etcd
from k8sedu.etcd.sim.experiments import keep_alive_cost
from k8sedu.etcd.views import keep_alive_bars
from k8sedu.etcd.views.lease.charts import countdowns, lease_timeline
from k8sedu.trace import Trace


@pytest.fixture(scope="module")
def run() -> Trace:
    """Return a run in which two clients hold leases; first one client crashes, then the leader."""
    faults = ["at 8000 crash c1", "at 12000 crash n2", "at 14000 restart n2"]
    clients = etcd.Clients(keepers=2, keys_per_lease=3, ttl_s=4)
    return etcd.simulate(seed=3, duration_ms=20_000, clients=clients, faults=faults)


def test_a_lease_lasts_from_keep_alive_to_keep_alive(run: Trace) -> None:
    """The countdowns of a lease have no gaps, and only the last one of an ended lease reaches
    zero.
    """
    (ended,) = sorted({step.detail["lease"] for step in run.where("lease_revoke")})
    for lease in sorted({countdown.lease for countdown in countdowns(run)}):
        mine = [countdown for countdown in countdowns(run) if countdown.lease == lease]
        assert all(before.end_us == after.start_us for before, after in pairwise(mine))
        ran_out = [
            countdown
            for countdown in mine
            if countdown.end_us - countdown.start_us >= countdown.ttl_us
        ]
        assert len(ran_out) == (lease == ended)


def test_a_new_leader_counts_longer_than_the_ttl(run: Trace) -> None:
    """Each countdown ends where the leader's lessor has its deadline."""
    for countdown in countdowns(run):
        nodes = run.at(countdown.start_us).frame.nodes.values()
        (leader,) = (node for node in nodes if node.is_primary)
        expiry_us = leader.leases[str(countdown.lease)].expiry_us
        assert 0 <= countdown.start_us + countdown.ttl_us - expiry_us < 1_000


@pytest.mark.parametrize("frames", [True, False])
def test_the_chart_marks_the_crash_and_its_title_is_true(*, frames: bool) -> None:
    """The chart marks every fault and leader, and its title names the reset. A run without frames
    has the same chart, without its keys.
    """
    run = etcd.simulate(
        seed=3,
        duration_ms=10_000,
        clients=etcd.Clients(keepers=1, ttl_s=4),
        faults=["at 5000 crash n2", "at 8000 restart n2"],
        frames=frames,
    )
    axes = lease_timeline(run, language="en")
    marks = {"/".join(str(each.get_gid()).split("/")[:2]) for each in axes.get_children()}
    leaders = run.where("become_leader")
    assert marks >= {"fault/5000000", "fault/8000000", *(f"leader/{s.time_us}" for s in leaders)}
    title = f"The new leader {leaders[1].actor} gave every lease its full TTL again"
    assert axes.get_title(loc="left") == title
    texts = [text.get_text() for text in axes.texts]
    assert "to TTL + 1 s (election timeout)" in texts
    assert ("c1/1" in texts) == frames
    plt.close("all")


def test_the_cost_of_keeping_alive() -> None:
    """Eight keys with one lease need an eighth of the keep-alives of eight leases."""
    costs = keep_alive_cost(keys=8, duration_ms=8_000)
    axes = keep_alive_bars(costs, language="zh")
    assert [bar.get_width() for bar in axes.patches] == [cost.renewals for cost in costs]  # type: ignore[attr-defined]  # bars
    assert costs[1].renewals == 8 * costs[0].renewals
    plt.close("all")
