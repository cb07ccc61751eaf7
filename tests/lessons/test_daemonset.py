"""The tasks of the lesson on DaemonSets reject wrong answers and accept other right ones."""

import pytest

CONTAINERS = "      containers:\n"
FAST_LABELS = "label nodes node-2 node-3 disk=ssd --overwrite"
UNTAINT = "taint node node-2 fan:NoSchedule-"
MAKE_ROOM = "delete pod load-test"
TOLERATE = (
    "patch daemonset logs -p "
    """'{"spec": {"template": {"spec": {"tolerations": [{"operator": "Exists"}]}}}}'"""
)


@pytest.mark.parametrize(
    ("typed", "result"),
    [
        (["label node node-3 disk=ssd", "label node node-1 disk-"], (False, "")),
        (["label node node-2 disk=ssd", "label node node-3 disk=ssd"], (False, "")),
        ([FAST_LABELS], (False, "wrong")),
        ([FAST_LABELS, "taint node node-1 slow:NoSchedule"], (False, "wrong")),
        ([FAST_LABELS, "label node node-1 disk=hdd --overwrite"], (True, "")),
        ([FAST_LABELS, "taint node node-1 slow:NoExecute"], (True, "")),
    ],
)
def test_only_the_fast_nodes_get_a_storage_pod(attempt, typed, result):
    """The check looks at where the Pods are."""
    assert attempt("label-task", typed=typed)[:2] == result


@pytest.mark.parametrize(
    ("typed", "result", "node"),
    [
        ([MAKE_ROOM], (False, ""), "node-2"),
        ([MAKE_ROOM, "uncordon node-2"], (False, ""), "node-2"),
        ([UNTAINT], (False, "unready"), "node-3"),
        ([UNTAINT, "join node-4"], (False, "unready"), "node-3"),
        ([UNTAINT, "delete node node-3"], (False, "removed"), "node"),
        ([MAKE_ROOM, TOLERATE], (True, ""), "node"),
        ([UNTAINT, "set resources daemonset/logs --requests=cpu=0"], (True, ""), "node"),
    ],
)
def test_a_missing_collector_differs_from_a_pending_one(attempt, typed, result, node):
    """The reply names the node that still lacks a ready collector."""
    outcome = attempt("missing-task", typed=typed)
    assert outcome[:2] == result
    assert node in outcome.reply


@pytest.mark.parametrize(
    ("added", "result"),
    [
        ("tolerations: [{key: gpu, operator: Exists, effect: NoExecute}]", (False, "other")),
        ("nodeSelector: {kubernetes.io/hostname: node-1}", (False, "missing")),
        ("tolerations: [{key: gpu, operator: Exists, value: 'yes'}]", (False, "rejected")),
        ("tolerations: [{key: gpu, value: 'yes', effect: NoSchedule}]", (True, "")),
        ("tolerations: [{operator: Exists}]", (True, "")),
    ],
)
def test_every_node_gets_a_collector(attempt, added, result):
    """Any toleration that matches the taint passes."""
    code = attempt.edited("manifest", CONTAINERS, f"      {added}\n{CONTAINERS}")
    assert attempt("write-task", code)[:2] == result


def test_a_deployment_does_not_cover_new_nodes(attempt):
    """Its Pods are placed before the fourth node joins, however many there are."""
    code = attempt.edited("manifest", "kind: DaemonSet", "kind: Deployment")
    code = code.replace("spec:\n  selector", "spec:\n  replicas: 4\n  selector")
    code = code.replace(CONTAINERS, f"      tolerations: [{{operator: Exists}}]\n{CONTAINERS}")
    assert attempt("write-task", code)[:2] == (False, "missing")


@pytest.mark.parametrize(
    ("step", "claims"),
    [
        ("maintenance", {"so you run three": "Deployment logs", "drain": "cordoned; terminating"}),
        (
            "growing",
            {
                "wants three Pods": "wants 3, has 3",
                "node-4 joins": "node-4; wants 3, has 3",
                "may run only there": "pending; wants 4, has 4",
            },
        ),
        (
            "selecting",
            {
                "wants zero Pods": "wants 0, has 0; one per node with disk=ssd",
                "no node has a disk label": "no disk label",
                "wants one Pod": "disk=ssd; wants 1, has 1",
            },
        ),
    ],
)
def test_the_walkthroughs_show_what_they_say(attempt, step, claims):
    """The counts and labels in the sentences are those of the picture."""
    assert attempt.find_missing(step, claims) == []


@pytest.mark.parametrize(
    ("cell", "old", "new"),
    [
        ("return-run", "at 20s uncordon node-2", "at 20s get nodes"),
        ("fate-run", "drain node-1 --ignore-daemonsets", "taint node node-1 gpu:NoExecute"),
        ("update-run", "set image daemonset/logs logs=logs:2", "get pods"),
        ("trap-run", "NoSchedule", "NoExecute"),
    ],
)
def test_an_edited_experiment_withdraws_the_answer(attempt, cell, old, new):
    """An explanation is shown only for a run of which it is true."""
    assert not attempt.rerun(cell, old, new).holds


def test_a_surge_closes_the_gap(attempt):
    """With `maxSurge`, every node has a ready collector throughout the update."""
    attempt.run("surge-run")
    for step in attempt.names["surging"].between(10_000_000, 25_000_000):
        assert len({pod.node for pod in step.frame.pods.values() if pod.ready}) == 3


def test_the_update_is_shown_during_a_gap(attempt):
    """The answer opens while node-2 lacks a ready collector, and node-3 still has its old one."""
    film = attempt.run("update-chart").film
    frame = attempt.names["update"].at(film.frames[film.start].time_us).frame
    ready = {pod.node: pod.images for pod in frame.pods.values() if pod.ready}
    assert ready == {"node-1": ("logs:2",), "node-3": ("logs:1",)}
