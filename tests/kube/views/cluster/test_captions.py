"""Tests for the captions of a cluster's run."""

from __future__ import annotations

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


def test_a_sentence_tells_what_changes(rollout: Trace) -> None:
    """The caption contains the old and new number, the image, the node, and the effect of a
    fault.
    """
    told = [sentence(rollout, step).en for step in rollout]
    assert "**kubectl** updates the Deployment web: its image changes from web:1 to web:2." in told
    assert any(
        line.startswith("**The Deployment controller** scales the ReplicaSet")
        and line.endswith("down from 4 to 3.")
        for line in told
    )
    assert any(
        line.startswith("**The scheduler** assigns the Pod") and line.endswith("to node-2.")
        for line in told
    )
    assert any(
        line.startswith("**node-2 crashes.** Its ")
        and line.endswith("; this has not been detected yet.")
        for line in told
    )
    assert sum(line.startswith("**First answered request:**") for line in told) == 1


def test_a_daemon_is_made_for_one_node(daemons: Trace) -> None:
    """A new node is not shown as a failure, and its DaemonSet Pod cannot run on any other."""
    told = [sentence(daemons, step).en for step in daemons]
    assert "**node-4 joins:** a machine with only a kubelet so far." in told
    assert (
        sum(
            line.startswith("**The DaemonSet controller** creates the Pod")
            and line.endswith("can run only on node-4.")
            for line in told
        )
        == 2
    )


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


def test_what_happens_to_a_pod_without_a_deployment_is_told() -> None:
    """The caption says that a Pod was adopted by its labels or evicted by a taint; no count is "2
    of the 0 Pods", and an empty output is not an error.
    """
    pod = (
        "apiVersion: v1\nkind: Pod\nmetadata: {name: lone, labels: {app: web}}\nspec: {containers:"
        ' [{name: web, image: "web:1"}]}\n'
    )
    owner = """
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:1"}]}}
"""
    lines = [
        "apply pod.yaml",
        "apply owner.yaml",
        "get jobs",
        "taint nodes node-1 key:NoExecute",
        "scale rs/web --replicas=0",
    ]
    commands = [f"at {3 * number}s {line}" for number, line in enumerate(lines)]
    trace = simulate(
        {"pod.yaml": pod, "owner.yaml": owner},
        commands=commands,
        nodes=1,
        etcd_members=0,
        duration_s=20,
    )
    told = [sentence(trace, step).en for step in trace]
    assert (
        "**The ReplicaSet controller** adopts the Pod lone: its labels match, and it has no owner."
        in told
    )
    assert "**kubectl prints:** No resources found in default namespace." in told
    assert (
        "**kubectl** taints node-1 with key:NoExecute: Pods that do not tolerate it are evicted."
        in told
    )
    assert (
        "**The taint eviction controller** records in the status of lone why it is being"
        " deleted." in told
    )
    assert (
        "**The ReplicaSet controller** reports that no Pods of web are ready (0 desired)." in told
    )


def test_a_node_under_pressure_says_so_and_evicts_pods() -> None:
    """The film names the condition, the taint and the reason of each eviction."""
    writes = "at 0s image log:1 writes 20Gi/s to /tmp"
    line = "at 1s create deployment log --image=log:1"
    trace = simulate(commands=[writes, line], nodes=1, duration_s=20)
    told = [sentence(trace, step).en for step in trace]
    assert (
        "**The kubelet on node-1** reports DiskPressure: the node is short of resources, and Pods"
        " may be evicted." in told
    )
    assert any("taints node-1 with disk-pressure:NoSchedule" in line for line in told)
    assert any(line.endswith("node-1 is under DiskPressure.") for line in told)
    described = simulate(
        commands=[writes, line, "at 19s describe node node-1"], nodes=1, duration_s=20
    )
    lines = "\n".join(described.where("answer")[-1].detail.lines)
    assert "Attempting to reclaim ephemeral-storage" in lines
    assert "Node node-1 status is now: NodeHasDiskPressure" in lines
