"""A cluster's tables and its picture of one moment agree with the frames of the run."""

from dataclasses import replace
from functools import cache
from pathlib import Path

import matplotlib.pyplot as plt
import pytest
from support.workloads import deployment, priority_class, template, workload

from k8sedu import K8sEduError, kube, scheduler, service
from k8sedu.kube.lab.schedule import scheduling_moment
from k8sedu.kube.scheduler.builders import node
from k8sedu.kube.views.schedule import moment
from k8sedu.trace import Trace

COMPAT = Path(__file__).parents[2] / "compat"
NODES = [node("n1"), node("n2")]
IMPATIENT = [{"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 1}]
URGENT = [priority_class("high", 9), deployment("db", 0, "3", priorityClassName="high")]
WEB = deployment("web", 2, "3")
STORIES = {
    "scale-down": ([WEB], "scale deployment/web --replicas=1", "deleted running"),
    "stuck rollout": ([WEB], "set image deployment/web main=web:2", "pending running running"),
    "drain": ([WEB], "drain n1", "evicted pending running"),
    "dead node": (
        [deployment("web", 2, "1", tolerations=IMPATIENT)],
        "crash n1",
        "evicted running running",
    ),
    "deleted node": ([WEB], "delete node n1", "lost pending running"),
    "preemption": (
        [WEB, *URGENT],
        "scale deployment/db --replicas=1",
        "pending preempted running running",
    ),
    "reused name": (
        [workload("StatefulSet", template("db"))],
        "delete pod db-0",
        "deleted running",
    ),
    "job": ([workload("Job", template("sum"), completions=2)], "cordon n1", "finished finished"),
}


@cache
def simulate(story):
    objects, line, _ = STORIES[story]
    return kube.simulate(
        f"at 5s {line}", objects=[*NODES, *objects], duration="90s", etcd_members=0
    )


def read_plot(run, **options):
    ax = run.plot("scheduling", **options)
    plt.close(ax.figure)
    return " | ".join(text.get_text() for text in ax.figure.findobj(plt.Text))


@pytest.mark.parametrize("story", STORIES)
def test_placements(story):
    """Each Pod has its outcome. Without a repetition, the frames give the same times and nodes."""
    run = simulate(story)
    table = run.to_dataframe("placements")
    assert " ".join(sorted(table.outcome)) == STORIES[story][2]
    assert sorted(table.start_ms.dropna()) == [step.time_ms for step in run.where("bind")]
    with pytest.warns(UserWarning, match="cannot be repeated"):
        recorded = replace(run, seed=99).to_dataframe("placements")
    unknown = ["priority", "cpu_cores", "memory_gib", "preempted_by", "pending_reason"]
    assert recorded.drop(columns=unknown).equals(table.drop(columns=unknown))
    assert recorded.cpu_cores.isna().all()


def test_causes():
    """A victim names its preemptor, and a Pending Pod its reason."""
    run = simulate("preemption")
    web = run.to_dataframe("placements", only="web").set_index("outcome")
    assert web.preempted_by["preempted"] == run.to_dataframe("placements", only="db").task.item()
    assert web.pending_reason["pending"] == "Insufficient cpu (2)"


def test_tables_equal_those_of_the_scheduler():
    """For bare Pods, whose names are fixed, only the times differ."""
    objects = [*NODES, *(workload("Pod", template(name, "3")) for name in "abc")]
    small = scheduler.simulate(objects=objects, duration="2s")
    whole = kube.simulate(objects=objects, duration="2s", frames=False)
    for name in ("placements", "scores"):
        expected = small.to_dataframe(name)
        table = whole.to_dataframe(name)[expected.columns]
        times = [column for column in expected if column.endswith("_ms")]
        assert table.drop(columns=times).equals(expected.drop(columns=times))


def test_requests():
    """The rows add up to the run's counts, and each lost request went to the dead node's Pod."""
    script = "at 0s expose deployment web --port=80; at 4s crash n1"
    run = kube.simulate(script, objects=[*NODES, WEB], duration="8s")
    table = run.to_dataframe("requests")
    counts = run[-1].frame.services["default/web"]
    assert dict(table.outcome.value_counts()) == {"answered": counts.answered, "lost": counts.lost}
    assert set(table[table.outcome == "lost"].pod) == set(
        run.to_dataframe("placements", only="n1").pod
    )
    assert set(table) - set(service.simulate(duration="2s").to_dataframe("requests")) == {"service"}


def test_requests_to_a_service_that_never_answers():
    """An empty table would hide why."""
    run = kube.simulate("at 0s create service clusterip web --tcp=80", duration="3s")
    assert run.to_dataframe("requests").outcome.iloc[-1] == "rejected"
    assert run.to_dataframe("placements").empty
    assert run.to_dataframe("scores").empty


@pytest.mark.parametrize("story", STORIES)
def test_moments_have_the_pods_of_their_frames(story, monkeypatch):
    """After a step, the picture has every unfinished Pod once, on its node or in the queue."""
    run = simulate(story)
    boards = []
    draw_film = moment.draw_film

    def keep_board(moments, **options):
        boards.append(moments[0].board)
        return draw_film(moments, **options)

    monkeypatch.setattr(moment, "draw_film", keep_board)
    for step in [step for step in run if step.kind != "bind"][:: -len(run) // 4]:
        scheduling_moment(run, step)
        board = boards.pop()
        drawn = {pod.name: row.name for row in board.rows for pod in row.tasks}
        drawn |= {pod.name: "" for section in board.queue for pod in section.tasks}
        pods = {key.removeprefix("default/"): pod for key, pod in step.frame.pods.items()}
        assert drawn.items() <= {name: pod.node for name, pod in pods.items()}.items()
        assert drawn.keys() >= {name for name, pod in pods.items() if pod.counts}
        assert board.clock_us == step.time_us


@pytest.mark.parametrize(
    ("story", "options", "texts"),
    [
        ("scale-down", {"at": "4s"}, ["At 4 s: 2 Pods scheduled"]),
        ("scale-down", {"at": "25s", "only": "web"}, ["At 25 s: 1 Pod scheduled"]),
        ("stuck rollout", {}, ["1 pending", "web rev 1", "web rev 2", "needs 3 cores, 1 free"]),
        ("stuck rollout", {"only": "web"}, ["is Pending", "t = 5.0 s"]),
        ("dead node", {"at": "9s"}, ["1 on a failed node", "n1 stops at 5 s"]),
    ],
)
def test_plot(story, options, texts):
    """The picture says what holds at its time."""
    picture = read_plot(simulate(story), **options)
    assert [text for text in texts if text not in picture] == []


def test_plot_of_a_binding():
    """The step of a binding shows the scores."""
    run = simulate("scale-down")
    assert "score" in read_plot(run, at=run.where("bind")[0])


@pytest.mark.parametrize("name", ["0.2.0/traces/kube.jsonl", "0.7.0/traces/kube.jsonl.gz"])
def test_older_files(name):
    """Runs of earlier releases have all tables, and the picture."""
    run = Trace.load(COMPAT / name)
    assert run.to_dataframe("placements").machine.count() == len(run.where("bind"))
    assert run.to_dataframe("scores").chosen.sum() == len(run.where("bind"))
    services = run[-1].frame.services.values()
    assert len(run.to_dataframe("requests")) == sum(
        entry.answered + entry.lost for entry in services
    )
    assert "scheduled" in read_plot(run, at="2s")


def test_own_controller():
    """A run that is still in memory is repeated with the user's controller."""

    def reconcile(config, api):
        if not api.list("Pod", owner=config):
            api.create(workload("Pod", template("web", "2")), owner=config)

    controller = kube.Controller(reconcile, kind="ConfigMap")
    run = kube.simulate("at 1s create configmap web", controllers=[controller], duration="4s")
    assert run.to_dataframe("placements").cpu_cores.item() == 2
    assert "1 Pod scheduled" in read_plot(run, at="3s")


def test_session_of_a_served_cluster():
    """It has its placements, but no scores."""
    run = Trace.load(COMPAT / "0.2.0/traces/kube-served.jsonl")
    with pytest.warns(UserWarning, match="cannot be repeated"):
        assert "web" in set(run.to_dataframe("placements").owner)
    with pytest.raises(K8sEduError, match="served cluster"):
        run.to_dataframe("scores")
