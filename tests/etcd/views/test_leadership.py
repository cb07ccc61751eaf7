"""Who leads when, read from the steps of a run."""

import pytest

from k8sedu import etcd
from k8sedu.etcd.views.leadership import Leadership

STORIES = {
    "at 500 crash n1": ["crash", "become_leader"],
    "at 500 crash n2": [],
    "at 500 pause n1 until 510": ["pause", "resume"],
    "at 500 pause n1 until 3500": ["pause", "become_leader"],
    "at 500 partition n1 | n2 | n3": ["become_follower"],
    "at 500 transfer to n2": ["become_follower", "become_leader"],
}


@pytest.mark.parametrize("fault", STORIES)
def test_the_band_names_the_running_leader_of_the_latest_term(fault: str) -> None:
    """After every instant, the leader is the one that the members' own roles give."""
    run = etcd.simulate(duration_ms=4_000, faults=["at 0 timeout n1", fault])
    leaders = Leadership.of(run)
    assert [reign.cause for reign in leaders.reigns[2:]] == STORIES[fault]
    for time_us, step in {step.time_us: step for step in run}.items():
        reign, nodes = leaders.at(time_us), step.expect_frame()["nodes"].values()
        leading = [node for node in nodes if (node["role"], node["status"]) == ("leader", "up")]
        latest = [node["id"] for node in leading if node["term"] >= reign.term]
        assert latest == ([] if reign.is_gap else [reign.leader]), time_us
    assert leaders.forked(run, 500_000) == leaders
