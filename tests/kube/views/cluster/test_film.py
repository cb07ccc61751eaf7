"""Tests for the film of a cluster: it shows all steps in order, and every object has a place."""

from __future__ import annotations

import pytest
from support.legibility import unreadable

from k8sedu import kube
from k8sedu.kube.views import explain, film, play
from k8sedu.kube.views.cluster.beats import beats, kind_of
from k8sedu.kube.views.cluster.film import FilmError
from k8sedu.kube.views.cluster.layout import WIDTH, layout_of
from k8sedu.kube.views.cluster.scene import cluster_scene
from k8sedu.stage.scenes.motion import number_at
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect
from k8sedu.trace import Trace

RUNS = ("rollout", "trouble", "daemons", "work")


@pytest.fixture(params=RUNS)
def run(request: pytest.FixtureRequest) -> Trace:
    """Return one run after the other."""
    found: Trace = request.getfixturevalue(request.param)
    return found


def _slots(scene: Scene) -> dict[str, tuple[float, float]]:
    return {
        shape.id: (number_at(shape.x, 0), number_at(shape.y, 0))
        for shape in scene.shapes
        if isinstance(shape, Group)
    }


def test_every_step_that_is_told_is_in_one_beat(run: Trace) -> None:
    """Each step is shown once, except for repeated problems; causes come before their effects, and
    time never goes back.
    """
    told = beats(run)
    steps = [step.index for beat in told for step in beat.steps]
    assert sorted(steps) == [
        step.index
        for step in run
        if kind_of(run, step) and (step.index in steps or not step.detail.get("message"))
    ]
    assert all(
        len(beat.steps) == 1
        for beat in told
        if beat.kind in {"command", "fault", "refused", "answered", "lost"}
    )
    place = {step.index: number for number, beat in enumerate(told) for step in beat.steps}
    assert all(
        place.get(step.detail.because, -1) < place[step.index]
        for beat in told
        for step in beat.steps
    )
    assert [beat.last for beat in told] == sorted(beat.last for beat in told)


def test_a_film_begins_where_it_is_asked_to(rollout: Trace) -> None:
    """The film starts at the first step after the given second, or at the end; by default, at the
    beginning.
    """
    told = film(rollout, start_s=20)
    assert told.start is not None
    assert told.frames[told.start - 1].time_us < 20_000_000 <= told.frames[told.start].time_us
    assert film(rollout, start_s=10_000).start == len(told.frames) - 1
    assert film(rollout).start is None


def test_a_film_begins_at_the_command_whose_exact_time_is_given() -> None:
    """In floating point, 2.007 times a million is slightly more than 2,007,000. The film must not
    skip the command for that reason.
    """
    run = kube.simulate(commands=["at 2007ms create deployment web --image=web:1"])
    told = film(run, start_s=2.007)
    assert told.start is not None
    assert told.frames[told.start].kind == "command"


def test_two_services_are_told_apart(shop: Trace) -> None:
    """Requests to two Services can be shown at the same time, and IDs are unique."""
    for frame in film(shop).frames:
        frame.scene.check()


def test_each_pod_has_one_place_and_keeps_it(run: Trace) -> None:
    """A Pod keeps its place as long as it is on its node, no two Pods share one, and Pods without a
    place are counted.
    """
    before: dict[str, tuple[float, float]] = {}
    nodes: dict[str, str] = {}
    document = film(run)
    for beat, frame in zip(beats(run), document.frames, strict=True):
        places, pods = _slots(frame.scene), run[beat.last].frame.pods  # type: ignore[union-attr]  # the run has frames
        assert len(set(places.values())) == len(places)
        more = [
            shape
            for shape in frame.scene.shapes
            if isinstance(shape, Label) and shape.id.endswith("/more")
        ]
        counted = sum(int(str(shape.text).removeprefix("+ ")) for shape in more)
        assert len(places) + counted == len(pods)
        assert all(0 <= x < WIDTH and 0 <= y < layout_of(run).height for x, y in places.values())
        now = {f"pod/{key}": pod.node for key, pod in pods.items()}
        assert all(
            place == before[key]
            for key, place in places.items()
            if key in before and nodes[key] == now[key] != ""
        )
        before, nodes = places, now


def test_a_state_is_never_told_by_colour_alone(run: Trace) -> None:
    """Each Pod has an icon, a word or a dashed edge, in addition to its colour."""
    for frame in film(run).frames:
        for shape in frame.scene.shapes:
            assert not isinstance(shape, Group) or any(
                isinstance(inner, Icon) or inner.id.endswith("/state") or inner.dashed
                for inner in shape.shapes
            )


def test_what_is_wrong_with_a_node_has_a_sign(rollout: Trace, daemons: Trace) -> None:
    """A node without power has a cross. A deleted node is shown as long as it still has Pods."""
    fault = next(step for step in rollout if step.detail.get("text") == "stop node-2")
    assert cluster_scene(rollout, fault.index).find("node/node-2/icon").name == "cross"  # type: ignore[attr-defined]
    assert cluster_scene(rollout, fault.index).find("node/node-2").stroke == "ink"  # type: ignore[attr-defined]
    assert cluster_scene(rollout, fault.index).find("node/node-1").stroke == "line"  # type: ignore[attr-defined]
    deleted = next(step for step in daemons.where("delete") if step.detail.object == "Node/node-2")
    assert cluster_scene(daemons, deleted.index).find("node/node-2/icon").name == "minus"  # type: ignore[attr-defined]
    assert not daemons[-1].frame.nodes.get("node-2")  # type: ignore[union-attr]  # the run has frames


def test_commands_and_faults_are_chapters(rollout: Trace) -> None:
    """There is a chapter for each command and each fault, for the first response, and for the end
    of a rollout.
    """
    marks = [mark.label.en for mark in film(rollout).marks if not isinstance(mark.label, str)]
    assert {
        "set image deployment/web web=web:2",
        "drain node-1",
        "node-2 stops",
        "web is rolled out",
        "requests are answered",
    } <= set(marks)


def test_a_pod_says_why_it_is_there(rollout: Trace) -> None:
    """The card of a Pod begins with the user's command, and `explain` lists every step since
    then.
    """
    bound = next(step for step in rollout if step.kind == "bind")
    details = (
        cluster_scene(rollout, bound.index)
        .find(f"pod/{bound.detail.object.removeprefix('Pod/')}")
        .details
    )
    assert details[1][1].en.startswith("The user runs: kubectl apply")  # type: ignore[union-attr]
    lines = explain(rollout, bound).splitlines()
    assert len(lines) == len(kube.why(rollout, bound))
    assert "kubectl apply" in lines[0]
    assert "The scheduler assigns" in lines[-1]


def test_what_happens_at_one_instant_stays_apart() -> None:
    """Two commands and two faults at the same time give four chapters, and a repeated error is
    shown once.
    """
    faults = ["at 2s stop etcd-1", "at 2s stop etcd-2"]
    trace = kube.simulate(
        commands=["at 1s run one --image=a", "at 1s run two --image=a"],
        faults=faults,
        duration_s=40,
    )
    kinds = [beat.kind for beat in beats(trace)]
    assert (kinds.count("command"), kinds.count("fault"), kinds.count("refused")) == (2, 2, 1)


@pytest.mark.parametrize(("nodes", "replicas"), [(1, 2), (2, 30), (4, 20), (6, 48), (9, 60)])
def test_any_cluster_has_room(nodes: int, replicas: int) -> None:
    """Additional nodes and Pods are only counted: nothing overlaps or leaves the picture, and no
    text is cut.
    """
    commands = [f"at 1s create deployment web --image=web:1 --replicas={replicas}"]
    trace = kube.simulate(
        nodes=nodes,
        commands=commands,
        faults=["at 8s crash node-1"],
        duration_s=10,
        apiservers=min(nodes, 5),
    )
    document = film(trace)
    assert not unreadable(document)
    boxes = [shape for shape in document.frames[-1].scene.shapes if isinstance(shape, Rect)]
    assert all(number_at(box.x, 0) + number_at(box.w, 0) <= WIDTH + 0.1 for box in boxes)


def test_another_run_is_refused_with_its_cause(rollout: Trace) -> None:
    """A run without frames, or of a different system, is rejected with the reason."""
    bare = Trace(
        "kube", 0, rollout.parameters, tuple(step._replace(frame=None) for step in rollout)
    )
    for wrong in (bare, Trace("raft", 0, rollout.parameters, rollout.steps)):
        with pytest.raises(FilmError, match=r"expected a run from kube\.simulate with frames"):
            play(wrong)
