"""A chart with too many Pods to name shows the requests that the frames of its run have."""

from functools import cache
from itertools import pairwise

import matplotlib.pyplot as plt
import pytest

from k8sedu import scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.workload.views.request_lanes import FULL_HEIGHT, LANE_ROWS

SCRIPTS = ["", "at 5s crash m1; at 9s drain m4; at 18s restart m1"]


@cache
def simulate(seed):
    return scheduler.simulate(SCRIPTS[seed] or (), seed=seed)


def find_collection(ax, gid):
    return next((shapes for shapes in ax.collections if shapes.get_gid() == gid), None)


def count_pending(step):
    """The Pods of a job are created at the time of its `submit`, but after that step."""
    arriving = step.detail.tasks if step.kind == "submit" else 0
    return arriving + sum(not state.node for state in step.frame.more.pods.values())


def read_share(ax, resource, lane, time_s):
    """Return the height that is drawn in the lane with this number, as a share of a full one."""
    bottom = LANE_ROWS * (lane + 1)
    heights = [
        bottom - y
        for path in find_collection(ax, f"requests/{resource}").get_paths()
        for (left, y), (right, _) in pairwise(path.vertices.tolist())
        if left <= time_s < right and bottom - LANE_ROWS < y <= bottom
    ]
    return max(heights, default=0) / FULL_HEIGHT


@pytest.mark.parametrize(("seed", "start_s", "end_s"), [(0, 0, 30), (1, 8, 25)])
def test_the_curves_and_their_description_agree_with_the_frames(seed, start_s, end_s):
    """Between any two steps, each lane has its node's requests or the number of pending Pods."""
    run = simulate(seed)
    ax = run.plot(start=f"{start_s}s", end=f"{end_s}s")
    queue_label, *nodes = (label.get_text() for label in ax.get_yticklabels())
    assert nodes == list(run.parameters.machines)
    steps = {
        max(step.time_us / 1e6, start_s) + 1e-7: step for step in run if step.time_us < end_s * 1e6
    }
    pending = list(map(count_pending, steps.values()))
    assert queue_label == f"0–{max(pending)} pending"
    drawn = [read_share(ax, "pods", 0, time_s) * max(pending) for time_s in steps]
    assert drawn == pytest.approx(pending)
    for lane, name in enumerate(nodes, start=1):
        machines = [step.frame.machines[name] for step in steps.values()]
        for resource, word in {"cpu": "CPU", "memory": "memory"}.items():
            shares = [state.used.get(resource, 0) / state.capacity[resource] for state in machines]
            drawn = [read_share(ax, resource, lane, time_s) for time_s in steps]
            assert drawn == pytest.approx(shares)
            row = read_description(ax).partition(f"{name}: ")[2]
            fact = row.partition(f"{word} requested (")[2].partition(")")[0]
            assert fact.startswith(f"peak {max(shares):.0%} at")
            assert fact.endswith(f" {shares[-1]:.0%} at the end")


def test_bars_remain_where_they_have_room_for_names():
    """A selection and a tall Axes both bring them back."""
    run = simulate(0)
    assert not find_collection(run.plot(), "tasks")
    for ax in (run.plot(only="m1"), run.plot(ax=plt.subplots(figsize=(8, 20))[1])):
        assert find_collection(ax, "tasks")
        assert any(text.get_text().startswith("service-") for text in ax.texts)


@pytest.mark.parametrize(
    ("owners", "cpu", "has_bars"),
    [("abcdef", "1", True), ("abcdefg", "1", False), ("abcdefg", "0", True)],
)
def test_bars_remain_with_enough_colors_or_without_requests(owners, cpu, has_bars):
    """The Axes is too low for any name."""
    pods = [pod(name, cpu=cpu, memory="0") for name in owners]
    run = scheduler.simulate(objects=[node("n1", cpu="8"), *pods], duration="1s")
    ax = run.plot(ax=plt.subplots(figsize=(8, 1))[1])
    assert bool(find_collection(ax, "tasks")) == has_bars
