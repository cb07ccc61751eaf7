"""Tests for a long session in the cluster lab: the run that resumes from checkpoints, and the film
that is continued, are those that are simulated and drawn from the start.
"""

from collections.abc import Iterator
from random import Random

import pytest

from k8sedu import kube
from k8sedu.kube.lab import Laboratory
from k8sedu.kube.sim import LiveCluster, Settings
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.widgets.explore import Event
from k8sedu.trace import Trace

NODES = (
    *("crash node-2", "start node-2", "cut off node-1 until {soon}", "cordon node-1", "get pods"),
    *("uncordon node-1", "stop kube-scheduler until {soon}", "stop etcd-1 until {soon}"),
)
LINES = {
    "web": (
        *NODES,
        *("scale deployment/web --replicas={count}", "scale deployment/web --replicas={count}"),
        *("set image deployment/web web=web:{count}", "image web:3 crashes", "delete pod --all"),
        *("requests web {count}00/s", "join node-3", "rollout status deployment/web"),
    ),
    "database": (
        *NODES,
        *("scale statefulset/db --replicas={count}", "set image statefulset/db db=db:{count}"),
        *("delete pod db-0", "exec db-0 -- sh -c 'echo {count} > /data/page'"),
    ),
}


def session(name: str, seed: int, actions: int) -> Iterator[Laboratory]:
    """Yield a lab after each random action, at the end of its run or up to 15 s earlier."""
    rng = Random(seed)
    laboratory = kube.lab(name, nodes=2, seed=seed, shows=("all", "pods")[seed % 3 == 2])
    for _ in range(actions):
        back_us = rng.choice((0, 9_990_000, rng.randrange(15_000_000)))
        now_us = max(laboratory.film.last_us - back_us, 0)
        line = rng.choice(LINES[name]).format(count=rng.randint(1, 4), soon=now_us // 1_000 + 4_000)
        control = rng.choice(("command",) * 6 + ("undo", "on"))
        laboratory.act(Event(now_us, 0, control=control, value=line))
        yield laboratory


def from_the_start(laboratory: Laboratory) -> Trace:
    """Return the run of a lab, simulated without any checkpoint."""
    plan = laboratory.history.done
    cluster = LiveCluster(Settings(nodes=2), seed=laboratory.trace.seed, files=plan.files)
    cluster.go_on(plan.lines, until_us=plan.end_us)
    return cluster.trace()


def drop_requests(frame):
    """Between two steps, the number of requests is an estimate from the later one."""
    shapes = [shape for shape in frame.scene.shapes if not shape.id.startswith("service/")]
    return frame[:3], frame.scene.title, frame.scene.caption, shapes


@pytest.mark.parametrize(("name", "seed"), [("web", 0), ("web", 1), ("web", 2), ("database", 3)])
def test_a_session_equals_its_run_from_the_start(name: str, seed: int) -> None:
    """Steps, frames and digest are the same, and so are the pictures, marks and chapters."""
    *_, laboratory = session(name, seed, 10)
    trace = from_the_start(laboratory)
    assert laboratory.trace == trace
    assert laboratory.trace.digest() == trace.digest()
    shown = laboratory.film
    whole = trace.lab(shows=laboratory.shows).film
    assert list(map(drop_requests, shown.frames)) == list(map(drop_requests, whole.frames))
    assert (shown.marks, shown.jumps) == (whole.marks, whole.jumps)


def test_a_line_without_a_step_has_its_frame_until_it_is_undone() -> None:
    """No Pod has this image, so the steps stay the same."""
    laboratory = kube.lab("web")
    laboratory.act(Event(3_000_000, 0, control="command", value="image web:3 crashes"))
    assert [frame.kind for frame in laboratory.film.frames].count("rule") == 1
    laboratory.press("undo")
    assert "rule" not in [frame.kind for frame in laboratory.film.frames]


def test_an_action_repeats_nothing_before_the_last_one() -> None:
    """An action in the middle of the film keeps the steps before the action before it, and the
    frames before the chart's last shift. A question keeps all frames.
    """
    laboratory = kube.lab()
    laboratory.type("scale deployment/web --replicas=2")
    trace, before = laboratory.trace, laboratory.film
    laboratory.act(Event(15_000_000, 0, control="replicas", value=3))
    command = trace.where("command")[-1].index
    assert laboratory.trace[command - 1] is trace[command - 1]
    assert (
        count_shared_frames(before.frames, laboratory.film.frames)
        >= before.steps_before(10_000_000) - 1
    )
    before = laboratory.film
    laboratory.type("get pods")
    assert laboratory.film.frames is before.frames
