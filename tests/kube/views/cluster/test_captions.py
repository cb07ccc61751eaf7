"""Tests for the captions of a cluster's run."""

import pytest

from k8sedu.kube.sim import find_violation, simulate
from k8sedu.kube.views.cluster.captions import is_complete, sentence
from k8sedu.kube.views.cluster.names import actor_name
from k8sedu.trace import Trace

LONGEST = 170
"""Maximum number of characters that fit into two lines of a caption, without the output of kubectl
and the API server.
"""


@pytest.mark.parametrize("run", ["rollout", "trouble", "daemons", "work"])
def test_every_step_says_who_does_what(run: str, request: pytest.FixtureRequest) -> None:
    """Each caption has two languages, is short enough, and starts with the actor of a write, with
    and without frames.
    """
    trace: Trace = request.getfixturevalue(run)
    bare = Trace(
        trace.system,
        trace.seed,
        trace.parameters,
        tuple(step._replace(frame=None) for step in trace),
    )
    for step in trace:
        for words in (sentence(trace, step), sentence(bare, step.index)):
            assert words.en.count("**") == words.zh.count("**") == 2, words
            assert not step.detail.get("object") or words.en.startswith(
                (f"**{actor_name(step.actor).en}**", "**The rollout")
            )
            assert step.kind in {"answer", "refused", "unschedulable"} or len(words.en) < LONGEST, (
                words
            )
            assert "None" not in words.en + words.zh


def test_a_job_says_how_it_ends(work: Trace) -> None:
    """The end of a Job is reported once, after its last success or failure."""
    told = [
        sentence(work, step).en
        for step in work.where("status")
        if step.detail.object.startswith("Job/")
    ]
    assert told.count("**The Job controller** marks render as complete: 3 of 3 succeeded.") == 1
    assert told.count("**The Job controller** marks hopeless as failed: BackoffLimitExceeded.") == 1


def test_a_rollout_is_complete_once(rollout: Trace) -> None:
    """Completion is reported for the first and the second version, but not for the rollback,
    because a node fails in the meantime.
    """
    complete = [step for step in rollout if is_complete(rollout, step)]
    assert [step.frame.deployments["default/web"].images for step in complete if step.frame] == [
        ("web:1",),
        ("web:2",),
    ]


def test_a_broken_promise_is_told() -> None:
    """A run from a search ends with the violated invariant."""
    found = find_violation(without=["expectations"])
    assert found is not None
    assert sentence(found, found.steps[-1]).en.endswith("A ReplicaSet never creates too many Pods.")


def test_a_node_under_pressure_has_the_events_of_a_real_one() -> None:
    """`kubectl describe` shows the condition, and the attempt to free space."""
    writes = "at 0s image log:1 writes 20Gi/s to /tmp"
    line = "at 1s create deployment log --image=log:1"
    described = simulate(
        commands=[writes, line, "at 19s describe node node-1"], nodes=1, duration_s=20
    )
    lines = "\n".join(described.where("answer")[-1].detail.lines)
    assert "Attempting to reclaim ephemeral-storage" in lines
    assert "Node node-1 status is now: NodeHasDiskPressure" in lines
