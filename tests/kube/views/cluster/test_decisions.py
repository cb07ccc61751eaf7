"""The picture and `explain` name the fact that decides each of some typical stories."""

import pytest
from support.picture_laws import said
from support.workload_stories import build_workload, simulate_story

from k8sedu import Say, Trace, kube
from k8sedu.trace import Frozen

BROKEN = "at 12s set image {}/web app=shop:3"
UPDATE = "at 12s set image {}/web app=shop:2"
ON_DELETE = {"updateStrategy": {"type": "OnDelete"}}
PARTITION = {"updateStrategy": {"rollingUpdate": {"partition": 2}}}
QUOTA = ["at 5s create quota few --hard=pods=3", "at 12s scale rc/web --replicas=7"]
PAUSE = ["at 8s rollout pause deployment/web", UPDATE.format("deployment")]
STORIES = {
    "stuck": (
        "Deployment",
        {},
        [BROKEN.format("deployment")],
        "max_unavailable",
        "only 2 available",
    ),
    "paused": ("Deployment", {}, PAUSE, "paused", "until it is resumed"),
    "quota": ("ReplicationController", {}, QUOTA, "too_few", "exceeded quota: few"),
    "order": ("StatefulSet", {}, [BROKEN.format("sts")], "not_available", "waits for web-2"),
    "partition": ("StatefulSet", PARTITION, [UPDATE.format("sts")], "partition", "partition"),
    "on delete": ("DaemonSet", ON_DELETE, [UPDATE.format("ds")], "on_delete", "OnDelete"),
    "daemons": ("DaemonSet", {}, [BROKEN.format("ds")], "update_limit", "maxUnavailable"),
    "taint": (
        "DaemonSet",
        {},
        ["at 12s taint node node-2 gpu=yes:NoExecute"],
        "satisfied",
        "the taint gpu=yes:NoExecute on node-2",
    ),
}


def simulate(story):
    kind, spec, script, *_ = STORIES[story]
    return simulate_story(build_workload(kind, "web", **spec), script=script, duration="40s")


def read_headline(run, **options):
    scene = run.play(**options).film.frames[-1].scene
    return f"{scene.title.en} {scene.caption.en}"


@pytest.mark.parametrize("story", STORIES)
def test_the_controller_gives_the_reason(story):
    """The frame has it as a value, and the picture and the explanation have the same words."""
    kind, _, _, reason, words = STORIES[story]
    run = simulate(story)
    assert run[-1].frame.decisions[f"{kind}/default/web"].reason == reason
    assert words in read_headline(run)
    assert words in " ".join(str(run.explain(f"{kind}/web")).split())


def test_a_run_without_decisions_plays_without_reasons():
    """Such a run was saved by an earlier release. Its counts are still right."""
    run = simulate("stuck")
    steps = tuple(step._replace(frame=step.frame.without("decisions")) for step in run)
    older_run = Trace(run.system, run.seed, run.parameters, steps)
    assert older_run.digest() == run.digest()
    assert "available" not in read_headline(older_run)
    assert "wants 1, has 1 · rev. 2" in said(older_run.play().film.frames[-1]).values()


def test_the_view_repeats_no_arithmetic():
    """With another limit in the recorded decision, the picture has that limit."""
    run = simulate("stuck")
    name = "Deployment/default/web"
    frame = run[-1].frame
    decisions = Frozen({**frame.decisions, name: frame.decisions[name].evolve(max_pods=42)})
    last = run[-1]._replace(frame=frame.evolve(decisions=decisions))
    changed_run = Trace(run.system, run.seed, run.parameters, (*run.steps[:-1], last))
    texts = said(changed_run.play().film.frames[-1])
    assert texts[f"owner/{name}/bound/upper"] == "4 Pods, at most 42"


def test_an_autoscaler_names_what_holds_it_back():
    """First its maximum, and after the peak its window, although the maximum still applies."""
    run = kube.autoscale("600/s for 2 min, then 20/s, each takes 5ms", max_replicas=10)
    assert "maxReplicas is 10" in read_headline(run, end="110s")
    assert "the last 300 s" in read_headline(run, end="300s")


def test_a_replica_set_shows_its_template_and_its_strangers():
    """It keeps Pods with the old image, and a walkthrough can stop where it releases them."""
    script = [UPDATE.format("rs"), "at 20s label pod -l app=web app-"]
    run = simulate_story(build_workload("ReplicaSet", "web", replicas=1), script=script)
    for text in (read_headline(run, end="19s"), str(run.explain("rs/web", at="19s"))):
        assert "keeps 1 Pod whose image differs" in " ".join(text.split())
    film = run.walkthrough([Say("It lets go.", at="released")]).film
    texts = said(film.frames[-1])
    assert texts["owner/ReplicaSet/default/web/counts"] == "wants 1, has 0"
    assert texts["owner/ReplicaSet/default/web/template"] == "template: shop:2"


@pytest.mark.parametrize(("fault", "fate"), [("crash", "not running"), ("cut off", "still runs")])
def test_a_pod_on_a_lost_node_says_what_the_api_server_cannot_know(fault, fate):
    """Both Pods look the same to the StatefulSet controller, which waits."""
    workload = build_workload("StatefulSet", "web", replicas=1)
    run = simulate_story(workload, script=[f"at 10s {fault} node-1"], duration="7m")
    texts = said(run.play().film.frames[-1])
    assert texts["pod/default/web-0/fate"] == fate
    assert "waits until web-0 is gone" in read_headline(run)
