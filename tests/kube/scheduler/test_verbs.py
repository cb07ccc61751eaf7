"""Tests for the verbs of both schedulers, which share their table, graph and chart."""

from functools import cache
from inspect import signature
from pathlib import Path
from typing import Any

import matplotlib.pyplot as plt
import pytest

from k8sedu import borg
from k8sedu.borg.sim import Settings as BorgSettings
from k8sedu.errors import K8sEduError
from k8sedu.kube import scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.sim import Settings
from k8sedu.trace import Trace
from k8sedu.workload.pods import RunPods

NODE = """---
apiVersion: v1
kind: Node
metadata: {name: NAME}
status: {allocatable: {cpu: "4", memory: 8Gi, pods: "9"}}
"""
APP = """---
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: NAME}, value: VALUE}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME}
spec:
  replicas: 2
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec:
      priorityClassName: NAME
      containers: [{name: main, image: "big:1", resources: {requests: {cpu: "3"}}}]
"""
NODES = "".join(NODE.replace("NAME", name) for name in ("n1", "n2", "n3"))
OLD = APP.replace("NAME", "old").replace("VALUE", "10")
NEW = APP.replace("NAME", "new").replace("VALUE", "200")
both = pytest.mark.parametrize("model", [borg, scheduler], ids=["borg", "scheduler"])


@cache
def preemption(model: Any, script: str = "", duration: str = "10s") -> Any:
    """Return a run in which one of two new Pods preempts an old one."""
    return model.simulate(script, objects=NODES + OLD, arrivals=[("5s", NEW)], duration=duration)


def reload(run: Trace, folder: Path) -> Any:
    """Return a run as it comes back from a file."""
    run.save(folder / "run.jsonl")
    return Trace.load(folder / "run.jsonl")


@pytest.mark.parametrize(("model", "settings"), [(borg, BorgSettings), (scheduler, Settings)])
def test_the_signature_has_every_setting(model: Any, settings: Any) -> None:
    """`simulate` and `Settings` have the same defaults."""
    parameters = signature(model.simulate).parameters
    expected = settings(duration_ms=None)._asdict()
    expected.pop("changes", None)  # the script fills it
    assert {name: parameters[name].default for name in expected} == expected


@both
def test_the_table_explains_a_preemption(model: Any) -> None:
    """The victim has a row that names the preemptor, and one that says why it waits."""
    run = preemption(model)
    (step,) = run.where("preempt")
    before, after = run.to_dataframe("placements", only=step.detail.task).itertuples()
    assert (before.outcome, before.preempted_by) == ("preempted", step.detail.by)
    assert (before.machine, before.priority, before.cpu_cores) == (step.detail.machine, 10, 3)
    assert before.end_ms == step.time_ms
    (eviction,) = run.where("terminate") if model is scheduler else [step]
    assert after.queued_ms == pytest.approx(eviction.time_ms + run.parameters.get("watch_ms", 0))
    assert (after.outcome, after.wait_ms) == ("pending", pytest.approx(10_000 - after.queued_ms))
    assert after.pending_reason.endswith("cpu (3)")
    chosen = run.to_dataframe("scores").query("chosen")
    assert list(chosen.machine) == [step.detail.machine for step in run.where("place")]


@both
def test_the_graph_agrees_with_every_frame(model: Any) -> None:
    """Tasks are on the machines of the frame, also while a machine fails and returns."""
    run = preemption(model, "at 9s crash n1 until 70s", "75s")
    assert run.where("lost")
    for time_us in {step.time_us for step in run}:
        step = run.at(time_us)
        graph = run.to_networkx(at=step)
        where = dict.fromkeys(step.frame.queue, "")
        for name, machine in step.frame.machines.items():
            where |= dict.fromkeys(machine.tasks, name)
            assert graph.nodes[name]["up"] == machine.up
        if model is scheduler and step.kind != "submit":  # it precedes the storing of its Pods
            pods = RunPods(run).at(step).values()
            newest = {pod.task: pod for pod in pods}
            where = {pod.task: pod.node for pod in pods}
            where |= {f"{p.job}/{p.name}": p.node for p in pods if newest[p.task] is not p}
        assert set(graph.edges) == {(name, task) for task, name in where.items() if name}
        pending = {name for name, state in graph.nodes(data="state") if state == "pending"}
        assert pending == {task for task, name in where.items() if not name}


@both
def test_the_chart_has_a_bar_for_each_placement(model: Any) -> None:
    """A machine's bars have the times of its rows, in seconds."""
    run = preemption(model)
    machine = run.where("preempt")[0].detail.machine
    ax = run.plot(only=machine)
    (bars,) = (each for each in ax.collections if each.get_gid() == "tasks")
    rows = run.to_dataframe("placements", only=machine)[["start_ms", "end_ms"]].fillna(10_000)
    drawn = [list(path.get_extents().intervalx) for path in bars.get_paths()]
    assert sorted(drawn) == sorted((rows / 1000).to_numpy().tolist())
    assert [label.get_text() for label in ax.get_yticklabels()] == [machine]
    assert "new-1 preempts old-" in run.plot().get_title("left")
    plt.close("all")


@both
def test_only_shows_one_task(model: Any) -> None:
    """The animation has one Pod's decision, and a victim's has its preemption."""
    run = preemption(model)
    (actor,) = (each.actor for each in run.play(only="new-0").film.frames if each.kind == "place")
    assert "new-0" in actor
    victim = run.where("preempt")[0].detail.task
    assert "preempt" in {each.kind for each in run.play(only=victim).film.frames}
    with pytest.raises(K8sEduError, match="only names 'nwe-0'"):
        run.play(only="nwe-0")


@both
def test_a_fork_is_the_run_with_the_whole_script(model: Any, tmp_path: Path) -> None:
    """A loaded run forks as a fresh one does, and `at` drops later lines."""
    run = preemption(model, "at 8s crash n1")
    whole = preemption(model, "at 8s crash n1; at 11s restart n1", "26s")
    assert reload(run, tmp_path).fork("at 11s restart n1").digest() == whole.digest()
    assert run.fork(at="7s").digest() == preemption(model).digest()


@both
def test_the_lab_continues_a_loaded_run(model: Any, tmp_path: Path) -> None:
    """The lab opens at the end, keeps the past, and can undo."""
    run = preemption(model)
    lab = reload(run, tmp_path).lab()
    assert lab.now_us == run.duration_us
    lab.click("machine/n1" if model is borg else "node/n1", "crash")
    assert lab.trace.fork_point(run) == len(run) - 1
    assert lab.trace.where("lost", machine="n1")
    assert [each.kind for each in lab.film.frames].count("end") <= 1
    lab.press("undo")
    assert lab.trace.digest() == run.digest()


def test_a_saved_run_keeps_its_settings(tmp_path: Path) -> None:
    """Profiles, commands and constraints survive a file; missing objects are reported."""
    objects = [node("n1"), node("n2"), pod("a", cpu="1", node="n2"), pod("b", cpu="1")]
    cell = borg.small_cell.workload(web_priority=200)
    extras = {"web": {"soft": (borg.Constraint("ssd", "yes"),)}}
    packing = scheduler.simulate(
        "at 1s drain n2", objects=objects, profile=scheduler.most_allocated()
    )
    assert list(packing.to_dataframe("placements").outcome) == ["evicted", "evicted"]
    for run in (
        packing,
        borg.simulate(cell, "at 2s crash m1", extras=extras, scorer="best_fit", duration="4s"),
        scheduler.simulate(cell, "at 1s cordon m1 m2", duration="2s", frames=False),
    ):
        assert reload(run, tmp_path).fork().digest() == run.digest()
    with pytest.raises(K8sEduError, match="lacks your objects"):
        reload(scheduler.simulate(objects=objects, frames=False), tmp_path).fork()


@both
def test_objects_can_be_a_path(model: Any, tmp_path: Path) -> None:
    """A file gives the run of its text, in any Unicode encoding."""
    path = tmp_path / "cell.yaml"
    with pytest.raises(K8sEduError, match="cannot read"):
        model.simulate(objects=str(path))
    path.write_text(NODES + OLD, encoding="utf-16")
    run = model.simulate(objects=path, arrivals=[(5_000, NEW)], duration_ms=10_000)
    assert run.digest() == preemption(model).digest()


def test_borg_names_the_fields_that_it_ignores() -> None:
    """A node selector becomes a constraint, and a taint gives a warning."""
    nodes = [node("n1", taints=["a=b:NoSchedule"]), node("n2", labels={"disk": "ssd"})]
    web = pod("web", cpu="1", nodeSelector={"disk": "ssd"})
    with pytest.warns(UserWarning, match="taints of the Node n1"):
        run = borg.simulate(objects=[*nodes, web], duration="4s")
    assert list(run.to_dataframe("scores").reason.dropna()) == ["is not disk=ssd"]


def test_borg_spreads_the_replicas_of_a_deployment() -> None:
    """They count as one production job, also in the column `owner`."""
    container = {"name": "web", "image": "nginx", "resources": {"requests": {"cpu": "100m"}}}
    labels = {"app": "web"}
    template = {
        "metadata": {"labels": labels},
        "spec": {"priority": 200, "containers": [container]},
    }
    web = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": {"replicas": 4, "selector": {"matchLabels": labels}, "template": template},
    }
    placements = borg.simulate(objects=[web], nodes=5, duration="3s").to_dataframe("placements")
    assert placements.machine.nunique() == 4
    assert set(placements.owner) == {"web"}


def test_captions_count_ties_and_pending_pods() -> None:
    """Three equal nodes are not called two, and one Pod is not called Pods."""
    frames = preemption(scheduler).play().film.frames
    captions = str([(each.scene.title, each.scene.caption) for each in frames])
    assert "3 nodes score" in captions
    assert "and 1 is pending" in captions


def test_a_run_with_a_secret_is_private() -> None:
    """The saved run contains the Secret, so only its owner may read it."""
    secret = "{apiVersion: v1, kind: Secret, metadata: {name: key}}"
    assert scheduler.simulate(objects=[NODES, secret], duration="1s").is_private


def test_a_still_shows_the_time_that_was_asked_for() -> None:
    """Its last step can be much earlier."""
    run = scheduler.simulate(objects=[node("n1"), pod("web")], duration="9s")
    assert "t = 7.0 s" in [text.get_text() for text in run.plot(at="7s").texts]
