"""An animation starts from sketches, and builds a board only when it draws it."""

from random import Random

import pytest
from support.manager_scripts import SCHEDULER_LINES, build_workload, simulate_scheduler

from k8sedu import compare, limits, scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.views.run import film
from k8sedu.kube.scheduler.views.run_board import RunBoards
from k8sedu.stage.animation.long_runs import is_long

SPREAD = {
    "maxSkew": 1,
    "topologyKey": "topology.kubernetes.io/zone",
    "whenUnsatisfiable": "DoNotSchedule",
    "labelSelector": {"matchLabels": {"app": "web"}},
}


@pytest.mark.parametrize(("nodes", "zones"), [(2, 1), (10, 3), (11, 6)])
def test_sketches_give_the_frames_of_complete_boards(monkeypatch, nodes, zones):
    """This holds for cards, lines and zones as notes, in whichever order the frames are drawn."""
    rng = Random(nodes)
    objects = [build_workload("web", 2, topologySpreadConstraints=[SPREAD]), pod("big", cpu="9")]
    for number in range(1, nodes + 1):
        objects.append(node(f"m{number}", zone=f"z{number % zones}"))
        objects.append(pod(f"a-filler-with-a-long-name-{number}", cpu="2", node=f"m{number}"))
    script = [f"at {time_s}s {rng.choice(SCHEDULER_LINES)}" for time_s in (4, 5, 5)]
    arrivals = [("1s", [pod("urgent", cpu="4", priority=9)])]
    run = simulate_scheduler(script, objects=objects, arrivals=arrivals, duration="10s")
    assert run.where("nominate")
    lazy = film(run)
    build_boards = RunBoards.of
    monkeypatch.setattr(RunBoards, "of", lambda run, **_: build_boards(run))
    monkeypatch.setattr(RunBoards, "list_pods", lambda *_: [])
    eager = film(run)
    steps = range(len(eager.frames))
    for step in rng.sample(steps, len(steps)):
        assert lazy.frames[step] == eager.frames[step]


@pytest.fixture(scope="module")
def wide_run():
    nodes = [node(f"m{number}") for number in range(20)]
    return scheduler.simulate(objects=[*nodes, build_workload("web", 25)], duration="1s")


def test_a_frame_builds_only_the_boards_of_its_cycle(monkeypatch, wide_run):
    """A cycle has at most three: for the Pod's turn, its assumption, and its binding."""
    calls = []
    add_pods = RunBoards._add_pods
    monkeypatch.setattr(RunBoards, "_add_pods", lambda *args: calls.append(1) or add_pods(*args))
    animation = film(wide_run)
    assert 0 < len(calls) <= 3 * len(animation.key_steps) < len(animation.frames) / 3
    calls.clear()
    assert animation.frames[len(animation.frames) // 2].scene.shapes
    assert 0 < len(calls) <= 3


def test_a_large_cluster_is_long_with_fewer_steps(monkeypatch, wide_run):
    """An excerpt, a part and a comparison know the cost of their steps, too."""
    monkeypatch.setattr(limits.LONG_RUN, "most", len(film(wide_run).frames) + 5)
    assert is_long(film(wide_run))
    assert is_long(wide_run.play(end="900ms").film)
    assert is_long(wide_run.play(hide="scores").film)
    assert is_long(compare({"a": wide_run, "b": wide_run}).play().film)
