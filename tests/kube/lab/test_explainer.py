"""`run.explain` on a cluster names the true cause, and blames no other line."""

import json

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.cluster_scripts import cluster_scripts, run_cluster
from support.script_laws import CHINESE, check_explanation

from k8sedu import kube
from k8sedu.kube.lab import explainer
from k8sedu.kube.sim.observing.repetition import repeat
from k8sedu.kube.sim.observing.scheduling import SchedulingObserver
from k8sedu.trace.verbs import VerbError


def list_pods(run):
    """Return all Pods in the order of their creation."""
    names = (step.detail.object for step in run.where("create"))
    return [name for name in names if name.startswith("Pod/")]


def list_blamed(explanation):
    """Return the lines that an explanation gives as causes."""
    return list(dict.fromkeys(entry.line.text for entry in explanation.causes if entry.line))


STORIES = [
    # The script, with * before each line to blame; the name or a Pod's number; part of the answer.
    ("3s *cordon node-1; 3s *taint node node-2 a=b:NoSchedule; 4s run p --image=p", "p", "Pending"),
    ("3s *stop kube-scheduler; 4s stop kube-scheduler; 4s run p --image=p", "p", "not scheduled"),
    ("3s *image web:2 cannot be pulled; 4s *set image deploy/web web=web:2", "web", "unknown"),
    ("0s *image web:1 crashes after 2s; 3s label pods --all a=b", 0, "restart"),
    ("0s image web:1 ignores SIGTERM; 4s *stop node-1 until 6s", 0, "1 restart"),
    ("3s *rollout restart deploy/web; 3.1s annotate deploy web a=b", 0, "deleted"),
    ("3s scale deploy web --replicas=3; 5s *delete deploy web", 0, "garbage collector"),
    ("3s *drain node-1", 2, "only node that fits"),
    ("3s *fill disk of node-1", 0, "eviction threshold"),
    ("3s *stop kube-controller-manager; 4s *delete pod --all", "deploy/web", "not replaced"),
    ("3s create quota q --hard=pods=2; 4s *scale deploy web --replicas=3", "web", "exceeded quota"),
    ("3s create service clusterip api --tcp=80", "api", "its selector app=api"),
    ("3s stop node-1 until 4s; 6s *stop node-2", "node/node-2", "still listed as Ready"),
    ("6s *stop node-2", "svc/web", "whose node is down"),
    ("3s *stop etcd-1; 4s *stop etcd-2", "API server", "not a majority"),
    ("3s stop kube-apiserver; 4s run p --image=p", "p", "is refused"),
]


@pytest.mark.parametrize(("story", "name", "phrase"), STORIES)
def test_a_story_has_its_causes(story, name, phrase):
    """Exactly the marked lines are blamed."""
    lines = story.split("; ")
    run = run_cluster([f"at {line}".replace("*", "") for line in lines])
    name = list_pods(run)[name] if isinstance(name, int) else name
    explanation = check_explanation(run, name)
    assert list_blamed(explanation) == [line.partition("*")[2] for line in lines if "*" in line]
    assert phrase in repr(explanation)
    assert all(CHINESE.search(entry.text.zh) for entry in explanation.causes)


def test_a_replacement_goes_back_to_the_fault_that_had_an_effect(monkeypatch):
    """The second crash is the latest fault of the node, but not the cause. Nothing is repeated."""
    monkeypatch.delattr(explainer, "repeat")
    run = run_cluster(["at 5s crash node-2", "at 9s crash node-2"], "380s", requests_per_s=0)
    for name in ("node-2", *list_pods(run)[1:]):
        explanation = check_explanation(run, name)
        assert [entry.line.time_us for entry in explanation.causes if entry.line] == [5_000_000]
        assert "<svg" in explanation._repr_html_()
    assert run.explain(list_pods(run)[2], at="9s").state.en.endswith("does not exist")


@pytest.mark.parametrize("cascade", ["orphan", "foreground"])
def test_a_workload_that_goes_with_its_last_finalizer(cascade):
    """An update removes it, so that update has no new state to describe."""
    run = run_cluster([f"at 3s delete deploy web --cascade={cascade}"], "7s")
    assert "removes the Deployment web" in repr(run.explain("deploy/web"))
    captions = [frame.scene.caption for frame in run.play().film.frames]
    assert "removes the Deployment web" in str(captions)


def test_a_pod_that_the_scheduler_has_not_tried_yet_has_no_cause():
    """That holds even if a node would reject it."""
    run = kube.simulate("cordon node-1; at 1s run p --image=p", duration="2s")
    explanation = run.explain("p", at="1s")
    assert (explanation.state.en, explanation.causes) == ("p: Pending, no node", ())


def test_an_obstacle_is_that_of_the_moment():
    """The selector is wrong only for a while."""
    patch = "at {}s patch svc web -p '{}'"
    selectors = (json.dumps({"spec": {"selector": {"app": app}}}) for app in ("wbe", "web"))
    run = run_cluster(list(map(patch.format, (4, 8), selectors, strict=False)), requests_per_s=0)
    assert "it needs app=wbe" in repr(run.explain("svc/web", at="6s"))
    assert not run.explain("svc/web").causes


def test_the_choice_of_a_node_agrees_with_the_scores():
    """A binding's frame has the numbers that the picture of the scheduler gets from an observer."""
    run = kube.simulate(
        "cordon node-4; create deploy web --image=w --replicas=3", nodes=4, duration="1s"
    )
    observer = SchedulingObserver()
    repeat(run, [observer])
    tie_counts = []
    for step in run.where("bind"):
        pod = observer.cluster.kubelets.pods.cache.get(step.detail.object.removeprefix("Pod/"))
        scores = observer.attempts_for(pod)[-1].explanation.weighted
        totals = [sum(row[f"node-{n}"] for row in scores.values()) for n in (1, 2, 3)]
        choice = step.frame.components["kube-scheduler"].choice
        assert (choice.feasible, choice.ties) == (3, totals.count(max(totals)))
        assert choice.rejections == (("node(s) were unschedulable", 1),)
        tie_counts.append(choice.ties)
    assert tie_counts == [3, 2, 1]
    assert "gains most from PodTopologySpread" in repr(run.explain(pod.name))


def test_names_are_accepted_as_users_see_them():
    """A label from a picture works, and a wrong or ambiguous name gets advice."""
    run = run_cluster([], "3s")
    name = list_pods(run)[0].rpartition("/")[2]
    for spelling in (f"po/{name}", f"Pod {name}", f"default/{name}", f"web…{name[-5:]}"):
        assert run.explain(spelling) == run.explain(name)
    with pytest.raises(VerbError, match="nearest names are 'node-"):
        run.explain("node1")
    with pytest.raises(VerbError, match="several objects"):
        run.explain("web-…")
    with pytest.raises(LookupError, match=r"run\.explain"):
        kube.views.explain(run, "web")


@settings(max_examples=6, deadline=None)
@given(cluster_scripts(), st.sampled_from((4_321, 7_654)))
def test_an_explanation_knows_nothing_later(script, at_ms):
    """Dropping the later lines changes no answer."""
    run = run_cluster(script)
    earlier = run_cluster([line for line in script if 1_000 * int(line[3]) < at_ms])
    for name in ("web", "svc/web", "node-1", "kubelet/node-1", "etcd", *list_pods(run)[:2]):
        explanation = check_explanation(run, name, at_ms)
        assert repr(explanation) == repr(earlier.explain(name, at=at_ms))
        assert explanation.draw().time_us <= 1_000 * at_ms
