"""Tests for the film of a cluster: it shows all steps in order, and every object has a place."""

import pytest
from support.legibility import unreadable
from support.picture_laws import broken, said

from k8sedu import kube
from k8sedu.kube.views import explain, play
from k8sedu.kube.views.cluster.film import FilmError, cluster_scene, film
from k8sedu.kube.views.cluster.picture.moments import list_moments
from k8sedu.stage.animation.lecture import MAX_LECTURE_STEPS
from k8sedu.stage.scenes.shapes import Group
from k8sedu.trace import Trace

RUNS = ("rollout", "trouble", "daemons", "work")


@pytest.fixture(params=RUNS)
def run(request: pytest.FixtureRequest) -> Trace:
    """Return one run after the other."""
    found: Trace = request.getfixturevalue(request.param)
    return found


def test_no_step_is_shown_twice_or_before_its_cause(run: Trace) -> None:
    """Time never goes back, and each command and fault has a moment of its own."""
    moments = list_moments(run)
    steps = [step for moment in moments for step in moment.steps]
    assert [step.index for step in steps] == sorted({step.index for step in steps})
    assert [moment.time_us for moment in moments] == sorted(moment.time_us for moment in moments)
    lines = [moment.steps[0] for moment in moments if moment.kind in {"command", "fault"}]
    assert lines == [step for step in run if step.kind in {"command", "fault"}]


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


def test_a_state_is_never_told_by_colour_alone(run: Trace) -> None:
    """Each Pod has a place of its own, and an icon or a word in addition to its color."""
    for frame in film(run).frames:
        pods = [s for s in frame.scene.shapes if isinstance(s, Group) and s.id.startswith("pod/")]
        assert len({(pod.x, pod.y) for pod in pods}) == len(pods)
        for pod in pods:
            assert {f"{pod.id}/icon", f"{pod.id}/state"} & {inner.id for inner in pod.shapes}


def test_what_is_wrong_with_a_node_has_a_sign(rollout: Trace) -> None:
    """A node without power says so, before the control plane has noticed it."""
    fault = next(step for step in rollout if step.detail.get("text") == "stop node-2")
    scene = cluster_scene(rollout, fault.index)
    assert scene.find("node/node-2/state").text.en == "off"
    assert [scene.find(f"node/node-{n}").stroke for n in (1, 2)] == ["line", "vermillion"]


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
    kinds = [moment.kind for moment in list_moments(trace)]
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
    assert not broken(document, most=4, lines=2)
    texts = said(document.frames[-1])
    assert f"{replicas}" in texts["owner/Deployment/default/web/counts"]


def test_another_run_is_refused_with_its_cause(rollout: Trace) -> None:
    """A run without frames, or of a different system, is rejected with the reason."""
    bare = Trace(
        "kube", 0, rollout.parameters, tuple(step._replace(frame=None) for step in rollout)
    )
    for wrong in (bare, Trace("raft", 0, rollout.parameters, rollout.steps)):
        with pytest.raises(FilmError, match=r"expected a run from kube\.simulate with frames"):
            play(wrong)


def test_any_run_has_a_short_version_for_slides(run: Trace) -> None:
    """It has about ten steps besides lines and results, and is legible."""
    lecture = play(run).film.lecture
    lines = len(run.where("command")) + len(run.where("fault"))
    assert 2 < len(lecture.frames) <= MAX_LECTURE_STEPS + 2 * lines
    assert not unreadable(lecture)


def test_slides_end_with_the_losses_of_the_run(rollout: Trace) -> None:
    """With a later start, they begin there."""
    lost = rollout[-1].frame.services["default/web"].lost
    assert f"{lost:,} lost" in str(said(play(rollout).film.lecture.frames[-1]))
    assert film(rollout, start_s=20).lecture.frames[0].time_us == 20_000_000
