"""The pictures of cluster managers on the runs that users write, with real names and sizes."""

import pytest
import yaml
from hypothesis import given, note
from hypothesis import strategies as st
from support import run_laws, user_scripts
from support.part_laws import check_parts
from support.picture_laws import broken, said

from k8sedu import borg, mesos, swarm
from k8sedu.borg.views.architecture import architecture_film
from k8sedu.borg.views.schedule import film as borg_film
from k8sedu.kube import scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.views.run import film as scheduler_film
from k8sedu.sim.faults import Fault
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.shared_faults import crash, pause, restart, resume
from k8sedu.workload import Job, Machine, Resources, Workload
from k8sedu.workload.views.task_labels import label_replicas

MANAGERS = {
    "borg": (borg, "master", "gets machine"),
    "kube": (scheduler, "scheduler", r"^\S+ is (bound to|still on)"),
    "mesos": (mesos, "master", "runs on"),
    "swarm": (swarm, "manager", "is assigned to"),
}
"""Name → the system, what else can crash in it, and how it words a placement."""
JOBS = ("prod-ingester-frontend", "prod-ingester-backend", "checkout-service-7d9c8f6d54")


def draw_run(data, manager: str):
    """Draw a run whose jobs arrive in order of priority, and return it with its lines."""
    system, server, _ = MANAGERS[manager]
    names = data.draw(user_scripts.names(user_scripts.NODES, (4, 2, 9)))
    more = (pause, resume) if manager in {"borg", "kube"} else ()
    kinds = Kinds(crash, restart, *more, fallback="raft")
    script = user_scripts.scripts(
        kinds, {"node": names}, range(2000, 8000, 1000), including=list(kinds), most=2
    )
    lines = data.draw(script)
    if data.draw(st.booleans()):
        lines.append(f"at 8500 crash {server}")
    note(str(lines))
    machines = [Machine(name, Resources.of(cpu="4", memory="8Gi")) for name in names]
    request = Resources.of(cpu="2", memory="1Gi")
    jobs = [
        Job(name, "ann", request, tasks=4, priority=100 * n, arrival_ms=1500 * n)
        for n, name in enumerate(JOBS)
    ]
    return system.simulate(Workload.of(machines, jobs), faults=lines, duration_ms=9000), lines


@pytest.mark.parametrize("manager", MANAGERS)
@user_scripts.examples(2)
@given(data=st.data())
def test_every_form_shows_the_run_truly(manager, data) -> None:
    """Every line and placement is shown or counted, labels differ, and the ending is true."""
    run, lines = draw_run(data, manager)
    _, _, placement = MANAGERS[manager]
    film = run.play().film
    run_laws.check_lines(film, [(Fault.parse(line).at_us, "") for line in lines])
    run_laws.check_total(film, placement, len(run.where("place")))
    run_laws.check_pauses(film)
    run_laws.check_labels(film, r"(?:node|machine)/([^/]+)/name")
    run_laws.check_labels(film, r"task/(.+)/name")
    if manager in {"borg", "kube"}:
        check_parts(film)
    assert f"and {len(run[-1].frame.queue) or 'none'} " in run_laws.slides_of(film)[-1][1]
    assert broken(film, most=3, lines=2) == []


@user_scripts.examples(2)
@given(data=st.data())
def test_borgs_architecture_shows_every_line(data) -> None:
    """The other animation of a Borg run follows the same rule."""
    run, lines = draw_run(data, "borg")
    film = architecture_film(run)
    run_laws.check_lines(film, [(Fault.parse(line).at_us, "") for line in lines])
    run_laws.check_pauses(film)
    run_laws.check_labels(film, r"machine/([^/]+)/name")
    assert broken(film, most=3, lines=2) == []


def test_the_end_shows_why_a_pod_is_pending() -> None:
    """The cluster has enough in total, but each node lacks one resource."""
    nodes = [node("a", cpu="1"), node("b", memory="1Gi")]
    run = scheduler.simulate(objects=nodes, arrivals=[(100, pod("web", cpu="2", memory="2Gi"))])
    last = scheduler_film(run).lecture.frames[-1]
    assert "not enough cpu (1×), not enough memory (1×)" in last.scene.caption.en
    assert said(last)["node/a/verdict"] == "needs 2 cores, 1 free"


def test_many_nodes_keep_their_lowest_score_and_their_taints() -> None:
    """A slide has a row for the worst node, a row names its taint, and the text counts the rest."""
    nodes = [*(node(f"n{n}") for n in range(9)), node("small", cpu="1")]
    cluster = scheduler.Cluster([*nodes, node("t", taints=["gpu=yes:NoSchedule"])])
    explanation = scheduler.explain(pod("web", cpu="1"), cluster)
    texts = said(scheduler.views.cycle_film(explanation).lecture.frames[-1])
    assert texts["score/small/total"].split()[-1] == str(min(explanation.totals.values()))
    assert texts["node/t/note/0"] == "gpu=yes:NoSchedule"
    assert "and 4 more (total " in str(explanation)


def test_the_replicas_of_one_job_share_the_start_of_their_labels() -> None:
    """A reader can tell the evicted Pods from the new ones, although both end alike."""
    names = [f"{job}-ingester-{n}" for job in ("prod-eu", "new-cluster") for n in range(8)]
    labels = label_replicas(names[:12], 100)
    assert len({labels[name][:-1] for name in names[:12]}) == 2


def test_a_tie_does_not_hide_the_node_without_the_image() -> None:
    """The slide has its row with the reason, and the page names the plugin."""
    status = {
        "allocatable": {"cpu": "4", "memory": "8Gi", "pods": "110"},
        "images": [{"names": ["ml:1"], "sizeBytes": 4 * 10**9}],
    }
    nodes = [
        {"apiVersion": "v1", "kind": "Node", "metadata": {"name": f"n{n}"}, "status": status}
        for n in range(8)
    ]
    trainer = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "trainer"},
        "spec": {"containers": [{"name": "c", "image": "ml:1"}]},
    }
    film = scheduler_film(
        scheduler.simulate(objects=[yaml.safe_dump_all([*nodes, trainer]), node("n8")])
    )
    slide = next(frame for frame in film.lecture.frames if frame.kind == "score")
    assert said(slide)["score/n8/term"] == "Images 0"
    assert any("n8 loses 100 in ImageLocality" in frame.scene.caption.en for frame in film.frames)


def test_an_evicted_pod_without_a_controller_is_never_pending() -> None:
    """The slides give the whole command and call the eviction by its name."""
    order = "taint a example.com/planned-maintenance=yes:NoExecute"
    run = scheduler.simulate(f"at 1s {order}", objects=[node("a"), pod("db", cpu="1", node="a")])
    film = scheduler_film(run)
    captions = " ".join(caption for _, caption in run_laws.slides_of(film))
    assert order in captions
    assert "db is evicted from a by a NoExecute taint" in captions
    assert all("queue/empty" in said(frame) for frame in film.frames)


def test_tasks_keep_their_numbers_rather_than_their_band() -> None:
    """Two tasks of one job on one machine have different labels."""
    job = Job("log-indexer", "bob", Resources.of(cpu="2"), tasks=2, priority=100)
    workload = Workload.of([Machine("rack1-host07", Resources.of(cpu="4"))], [job])
    film = borg_film(borg.simulate(workload, duration="2s"))
    assert {"log-indexer/0", "log-indexer/1"} <= set(said(film.lecture.frames[-1]).values())
