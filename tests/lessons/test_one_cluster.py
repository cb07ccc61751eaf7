"""The first Kubernetes lesson judges answers correctly, and its runs do what its text says."""

import pytest
from support.picture_laws import said

from k8sedu.kube.views.stairs import climbs
from k8sedu.stage.scenes.scene import walk

CONTROLLERS = "start kube-controller-manager"
SCHEDULER = "start kube-scheduler"


@pytest.mark.parametrize(
    ("task", "typed", "case"),
    [
        ("delete", ["scale deployment/web --replicas=2"], ""),
        ("delete", ["delete deployment web"], ""),
        ("delete", ["stop kube-controller-manager", "delete pod -l app=web"], "starts"),
        ("delete", ["run other --image=web:1", "delete pod other"], ""),
        ("scale", ["delete deployment web"], ""),
        ("repair", ["delete deployment web"], "deleted"),
        ("scale", ["run fourth --image=web:1"], ""),
        ("scale", ["scale deployment/web --replicas=5"], ""),
        ("repair", [CONTROLLERS], "created"),
        ("repair", [SCHEDULER], "scheduler"),
        ("repair", [SCHEDULER, "run a --image=web:1", "run b --image=web:1"], "scheduler"),
        ("repair", ["scale deployment/web --replicas=3"], "number"),
        ("repair", ["delete pod -l app=web", CONTROLLERS, SCHEDULER], "deleted"),
    ],
)
def test_a_wrong_answer_gets_its_reply(attempt, task, typed, case):
    """Only Pods that the Deployment has created count."""
    outcome = attempt(task, typed=typed)
    assert (outcome.is_done, outcome.case) == (False, case)


@pytest.mark.parametrize(
    ("task", "typed"),
    [
        ("delete", ["kubectl delete pods --all"]),
        ("scale", ["""kubectl patch deployment web -p '{"spec": {"replicas": 4}}'"""]),
        ("repair", [SCHEDULER, CONTROLLERS]),
    ],
)
def test_another_right_answer_is_accepted(attempt, task, typed):
    """The checks look at the result, not at the command."""
    assert attempt(task, typed=typed).is_done


@pytest.mark.parametrize(
    ("step", "claims"),
    [
        ("single", {"has three": "node-3", "one endpoint": "1 ready endpoint; requests"}),
        (
            "healing",
            {
                "desired state": "wants 3, has 3",
                "key-value pair": "app=web; selects app=web",
                "only 2": "wants 3, has 2; terminating",
                "no node yet": "h87rj; pending; no node",
                "match again": "h87rj; wants 3, has 3",
            },
        ),
        ("restart", {"Can anything repair": "not running", "still down": "off; not running"}),
        (
            "components",
            {
                "writes your command": "kubectl; API server; write; replicas: 4",
                "a database": "etcd",
                "notifies them": "watch; ReplicaSet",
                "no node yet": "no node; controller manager",
                "chooses one": "scheduler; this Pod",
                "starts the container": "kubelet; Ready",
                "watches that list": "kube-proxy; 4 ready",
            },
        ),
    ],
)
def test_the_walkthroughs_show_what_they_say(attempt, step, claims):
    """The components and counts in the sentences are in the picture."""
    assert attempt.find_missing(step, claims) == []


@pytest.mark.parametrize(
    ("step", "words", "label"),
    [("healing", "desired state", "no node"), ("restart", "Can anything repair", "ready")],
)
def test_a_label_that_would_mislead_is_hidden(attempt, step, words, label):
    """An empty column has no heading, and a crashed container is not shown as ready."""
    assert attempt.find_missing(step, {words: label}) == [f"{words}: {label}"]


def test_a_reduced_picture_heads_the_column_without_a_node_only_while_it_is_used(attempt):
    """The replacement waits there for a moment."""
    attempt.run("healing")
    frames = attempt.names["healed"].play(start="9s", parts="nodes, pods").film.frames
    has_heading = ["node/none" in said(frame) for frame in frames]
    assert any(has_heading)
    assert not has_heading[-1]


def test_the_cart_is_blue_only_while_it_runs(attempt):
    """Without a control plane, the Pod is listed as ready all along."""
    frames = [frame for frame in attempt.run("restart").film.frames if frame.is_key]
    boxes = (box for frame in frames for box in walk(frame.scene.shapes))
    fills = [box.fill for box in boxes if box.id.endswith("wd2vm/box")]
    assert [fill == "blue" for fill in fills] == [True, False, True, False, False]


def test_each_component_holds_up_its_own_stage(attempt):
    """The five runs reach the stages that the question's rows name."""
    attempt.run("staircase")
    runs = attempt.names["runs"]
    assert {name: len(climbs(run, since_s=15)) for name, run in runs.items()} == {
        "API server": 0,
        "controller manager": 1,
        "scheduler": 2,
        "kubelet": 3,
        "kube-proxy": 4,
    }


def test_a_kubelet_restarts_a_container_without_the_control_plane(attempt):
    """The Pod answers again during the outage, and later reports exactly one restart."""
    attempt.run("restart")
    run = attempt.names["unattended"]
    requests = run.to_dataframe("requests")
    assert "answered" not in set(requests.query("22_000 < time_ms < 23_000").outcome)
    assert set(requests.query("28_000 < time_ms < 40_000").outcome) == {"answered"}
    assert not run.at("39s").frame.components["kube-apiserver"].works
    recovery = [f"at 30s start {component}" for component in attempt.names["plane"]]
    (pod,) = run.fork(recovery).at("39s").frame.pods.values()
    assert pod.restarts == 1


def test_nothing_replaces_a_pod_without_the_control_plane(attempt):
    """No request is answered in the ten minutes after the node's crash."""
    attempt.run("restart")
    run = attempt.names["unattended"]
    assert run.duration_us - run.where("fault")[-1].time_us == 600_000_000
    assert "answered" not in set(run.to_dataframe("requests").query("time_ms > 40_000").outcome)
    assert list(run[-1].frame.pods) == list(run.at("9s").frame.pods)


@pytest.mark.parametrize(
    ("script", "holds"),
    [("outage", True), ("[]", False), ("[*outage, 'at 20s crash node-1']", False)],
)
def test_the_answer_about_the_outage_follows_its_run(attempt, script, holds):
    """It needs a stopped control plane, and no lost request."""
    assert attempt.rerun("off", "web, outage,", f"web, {script},").holds == holds
