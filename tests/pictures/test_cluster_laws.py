"""Laws of the pictures of a cluster and of one node, over scripts that users could write."""

from dataclasses import replace

import pytest
from hypothesis import given, reject
from hypothesis import strategies as st
from support.picture_laws import broken, said, shown
from support.run_laws import (
    check_labels,
    check_lines,
    check_total,
    find_shapes,
    slides_of,
)
from support.user_scripts import NODES, PODS, examples, scripts

from k8sedu import kube
from k8sedu.errors import K8sEduError
from k8sedu.kube import kubelet
from k8sedu.kube.kubelet import faults as node_faults
from k8sedu.kube.sim import faults
from k8sedu.sim.kinds import Kinds

SHOP = [
    "at 0s create deployment checkout --image=shop:1 --replicas=3",
    "at 0s expose deployment checkout --port=80",
]
POD = (
    "{apiVersion: v1, kind: Pod, metadata: {name: %s}, spec: {containers: [{name: app, image: a}]}}"
)
NAMES = PODS[0][:3]
NODE_WORDS = {
    "pod": NAMES,
    "container": [f"{name}/app" for name in NAMES],
    "probe": ["liveness", "readiness"],
    "command": ["hostname"],
    "rate": ["20"],
}
TARGETS = {
    "slow disk": ["etcd-1"],
    "fast disk": ["etcd-1"],
    "stop": ["node-1", "kubelet/node-2", "etcd-1", "kube-scheduler", "kube-apiserver"],
}


def cluster_scripts():
    """Return a strategy for faults of every kind that needs no custom controller."""
    words = {"count": ["1"], "about": ["Pod"], "time with unit": ["200ms"], "until_us": ["19s"]}
    lines = []
    for kind in faults.FAULTS:
        if kind not in (faults.join, faults.repeat_notifications, faults.run_two_copies):
            usual = (
                ["replicaset-controller"]
                if kind in faults.DEFERRED_FAULTS
                else ["node-1", NODES[0][0]]
            )
            choices = words | {"target": TARGETS.get(kind.name, usual)}
            lines.append(scripts(Kinds(kind), choices, range(6_000, 18_000, 3_000), most=1))
    return st.randoms(use_true_random=True).flatmap(lambda rng: st.tuples(*rng.sample(lines, 5)))


@examples(3)
@given(st.deferred(cluster_scripts))
def test_a_cluster_shows_every_line_with_distinct_labels(script):
    """Commands, faults and leaders have slides; nodes and Pods keep labels of their own."""
    joins = [f"at 1s join {name}" for name in NODES[0][:2]]
    commands = [*SHOP, "at 8s set image deployment/checkout shop=shop:2"]
    lines = [line for group in script for line in group]
    run = kube.simulate(nodes=2, commands=commands, faults=[*joins, *lines], duration_s=22)
    film = kube.views.play(run).film
    check_lines(film, [(step.time_us, "") for step in run.where("fault")])
    check_total(film, "^kubectl (?!reports)", len(commands))
    check_total(film, "leads etcd", len(run.where("elected")))
    page = replace(film, lecture=film, phone=None)  # a narrow form may shorten a suffix
    check_labels(page, r"node/(.+)/name")
    labels = {(key, shape.text) for _, key, shape in find_shapes(page, r"pod/(.+)/name")}
    assert len(labels) == len(dict(labels)) == len({text for _, text in labels})
    assert all(key[-5:].startswith(text.rstrip("…")) for key, text in labels)
    assert broken(film, most=3, lines=2) == []


@examples(4)
@given(scripts(node_faults.FAULTS, NODE_WORDS, range(2_000, 20_000, 3_000), most=3))
def test_a_node_shows_every_line_and_its_end(script):
    """Each line has a slide, and the last slide shows the end of the run."""
    manifest = "\n---\n".join(POD % name for name in NAMES)
    try:
        run = kubelet.simulate(manifest, faults=script, duration_s=25)
    except K8sEduError:  # such as a line about a Pod that is already deleted
        reject()
    film = run.play().film
    check_lines(film, [(step.time_us, "") for step in run if step.kind in node_faults.FAULTS.kinds])
    check_labels(film, r"pod/([^/]+)/name")
    assert slides_of(film)[-1][0] == run.duration_us
    assert broken(film, most=3, lines=2) == []


def test_requests_to_a_deleted_pod_are_lost():
    """The caption names the cause, although the Pod is no longer in the picture."""
    script = ["at 5s send web 20", "at 14s delete web"]
    film = kubelet.simulate(POD % "web", faults=script, duration_s=25).play().film
    (scene,) = (frame.scene for frame in film.frames if frame.kind == "lost")
    assert scene.title.en == "Requests to web are lost"
    assert scene.caption.en == "The Pod was not on the node."


@pytest.mark.parametrize("first", [1, 2])
def test_a_version_keeps_its_color_unless_it_fails(first):
    """Version 2 is purple whatever came before it, and a crashing Pod is vermillion."""
    commands = [
        SHOP[0].replace("shop:1", f"shop:{first}"),
        *(f"at {10 * n - 15}s set image deployment/checkout shop=shop:{n}" for n in (2, 3)),
    ]
    run = kube.simulate(commands=commands, faults="at 0s image shop:3 crashes", duration_s=45)
    film = kube.views.play(run).film
    check_total(film, "image shop:3 crashes", 1)
    pods = run[-1].frame.pods
    for frame in (film.frames[-1], film.lecture.frames[-1]):
        colors = {
            (pod.images[0], shown(frame)[f"pod/{key}/box"].stroke) for key, pod in pods.items()
        }
        assert colors == {("shop:2", "purple"), ("shop:3", "vermillion")}
    assert not {box.stroke for _, _, box in find_shapes(film, "pod/(.+)/box")} & {"green", "orange"}
    assert slides_of(film)[-1][1].startswith("The rollout waits for a new Pod")


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("at 5s stop kube-scheduler", "scheduler is down"),
        ("at 5s stop kube-apiserver", "API server is down"),
        ("at 5s crash node-1", "node-1 has stopped reporting"),
    ],
)
def test_the_slides_say_why_a_command_has_not_worked(line, words):
    """The cause is on one of the last two slides."""
    commands = [*SHOP, "at 6s scale deployment/checkout --replicas=4"]
    film = kube.views.play(kube.simulate(commands=commands, faults=line, duration_s=12)).film
    assert words in str(slides_of(film)[-2:])


def test_a_queue_is_shown_in_the_picture_and_in_the_chart():
    """Both have the numbers of the run's reports."""
    load = "at 5s requests to checkout: 9000/s, each takes 5ms"
    run = kube.simulate(commands=[*SHOP, load], duration_s=20)
    waiting = run.where("traffic")[-1].detail.waiting
    assert waiting
    texts = said(kube.views.play(run).film.frames[-1])
    assert texts["service/default/checkout/requests"].endswith(f"{waiting:,} waiting")
    burst = kube.autoscale("40/s for 1 min, then 600/s, each takes 5ms", duration_s=200)
    texts = kube.views.scaling_timeline(burst).texts
    assert "requests queue for 55 s" in [text.get_text() for text in texts]


def test_a_fault_that_is_never_triggered_has_a_slide():
    """The controller makes a first request, but no 99th."""
    lines = [f"at 0s fail request {n} of replicaset-controller" for n in (1, 99)]
    film = kube.views.play(kube.simulate(commands=SHOP, faults=lines, duration_s=8)).film
    check_total(film, "Waiting for its trigger", 1)
    check_total(film, "Waiting for its trigger: fail request 99", 1)


def test_an_autoscaler_shows_the_faults():
    """Both the fault and its end have a slide."""
    commands = [*SHOP, "at 5s requests to checkout: 20/s"]
    run = kube.simulate(commands=commands, faults="at 20s crash node-1 until 30s", duration_s=40)
    film = run.play("scaling").film
    check_lines(film, [(20_000_000, "node-1 stops"), (30_000_000, "node-1 is back")])
