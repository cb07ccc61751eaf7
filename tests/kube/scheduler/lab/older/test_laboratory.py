"""Tests for the laboratory: a change is visible at once, the current time stays the same, and the
user can continue from any earlier point.
"""

from typing import Any

import pytest

from k8sedu.kube import scheduler
from k8sedu.kube.api import manifest
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.lab.older.chapters import CHAPTER_US, OUTCOMES, outcome_step
from k8sedu.kube.scheduler.lab.older.lab_state import LabError
from k8sedu.kube.scheduler.lab.older.laboratory import Laboratory, lab
from k8sedu.language import Words
from k8sedu.stage.animation.document import TextBox
from k8sedu.stage.widgets.explore import Event


@pytest.fixture
def laboratory() -> Laboratory:
    """Return the laboratory in its initial state."""
    return lab()


def do(laboratory: Laboratory, *, step: int | None = None, **what: Any) -> None:
    """Perform a user's action at the current time."""
    place = laboratory.step if step is None else step
    laboratory.on_action(Event(laboratory.film.frames[place].time_us, place, **what))


def shown(laboratory: Laboratory) -> str:
    """Return the caption at the current time."""
    return str(
        laboratory.film.frame_at(laboratory.film.frames[laboratory.step].time_us).scene.caption
    )


def test_it_opens_at_the_outcome(laboratory: Laboratory) -> None:
    """The film opens at the result of the cycle, not at its beginning."""
    assert OUTCOMES[laboratory.film.frames[laboratory.step].kind] == 0
    assert laboratory.explanation.node in shown(laboratory)
    for frame in laboratory.film.frames:
        frame.scene.check()


def test_verdicts_and_scores_change_where_one_stands(laboratory: Laboratory) -> None:
    """After an increase of the request, other nodes become too small, and the film stays at the
    result.
    """
    instant = laboratory.film.frames[laboratory.step].time_us
    do(laboratory, control="cpu", value=3_500)
    assert not laboratory.explanation.node
    found = laboratory.film.frames[outcome_step(laboratory.film)]
    assert (found.time_us, found.kind) == (instant, "fit_error")
    do(laboratory, control="cpu", value=0)
    assert laboratory.explanation.node
    assert "cpu" not in laboratory.explanation.pod.requests


@pytest.mark.parametrize(
    ("action", "reason"),
    [("cordon", "node(s) were unschedulable"), ("NoSchedule", "node(s) had untolerated taint(s)")],
)
def test_a_node_is_closed_by_its_menu(laboratory: Laboratory, action: str, reason: str) -> None:
    """After the chosen node is cordoned in its menu, a different one is chosen."""
    winner = laboratory.explanation.node
    do(laboratory, action=action, shape=f"node/{winner}")
    assert laboratory.explanation.verdicts[winner].reasons == (reason,)
    assert laboratory.explanation.node not in {"", winner}
    do(laboratory, action="uncordon" if action == "cordon" else "untaint", shape=f"node/{winner}")
    assert laboratory.explanation.node == winner


def test_menus_fit_the_node(laboratory: Laboratory) -> None:
    """A schedulable node can be cordoned, and a cordoned one uncordoned; every menu named by a
    shape exists.
    """
    do(laboratory, action="cordon", shape="node/n1")
    scene = laboratory.film.frames[laboratory.step].scene
    assert [scene.find(f"node/{name}").menu for name in ("n1", "n2")] == [
        "node-closed",
        "node-open",
    ]
    assert set(laboratory.film.menus) == {"node-closed", "node-open"}


def test_lists_and_profiles_decide(laboratory: Laboratory) -> None:
    """A preferred label and a packing profile each change the chosen node."""
    do(laboratory, control="node_affinity", value="must zone=b")
    assert {
        name for name, status in laboratory.explanation.verdicts.items() if status.is_success
    } <= {"n3", "n4"}
    do(laboratory, control="node_affinity", value="none")
    before = laboratory.explanation.totals
    do(laboratory, control="profile", value="most")
    assert laboratory.explanation.profile_name == "most-allocated"
    assert laboratory.explanation.totals != before
    do(laboratory, control="release", value="1.24")
    assert laboratory.explanation.release == "1.24"


def test_a_placed_pod_makes_the_next_chapter(laboratory: Laboratory) -> None:
    """The placed Pod uses its resources, and the film moves to the next Pod."""
    node = laboratory.explanation.node
    used = laboratory.explanation.usage[node]["cpu"][0]
    do(laboratory, control="place", value=True)
    assert len(laboratory.chapters) == 2
    assert laboratory.explanation.pod.name == "web-2"
    assert laboratory.explanation.usage[node]["cpu"][0] == used + 500
    assert laboratory.film.frames[laboratory.step].time_us // CHAPTER_US == 1
    assert laboratory.film.bands[0].text == f"web-1 → {node}"


def test_stepping_back_and_doing_something_else_forks(laboratory: Laboratory) -> None:
    """An action in an earlier chapter removes the later ones; undo restores them step by step."""
    for _ in range(3):
        do(laboratory, control="place", value=True)
    last = laboratory.chapters
    back = next(
        place for place, frame in enumerate(laboratory.film.frames) if frame.time_us >= CHAPTER_US
    )
    do(laboratory, step=back, control="cpu", value=1_000)
    assert len(laboratory.chapters) == 2
    assert laboratory.chapters[0] is last[0]
    assert "2 later actions" in laboratory.film.notice.en
    do(laboratory, control="undo", value=True)
    assert laboratory.chapters == last
    for _ in range(4):
        do(laboratory, control="undo", value=True)
    assert len(laboratory.chapters) == 1


def test_an_important_pod_evicts(laboratory: Laboratory) -> None:
    """The button is only available if preemption helps; then the victims are deleted and the Pod
    gets its node.
    """
    do(laboratory, control="cpu", value=3_500)
    assert "evict" not in {control.id for control in laboratory.film.controls}
    do(laboratory, control="priority", value="1000")
    victims = [victim.name for victim in laboratory.preemption.victims]
    node = laboratory.preemption.nominated_node
    assert victims
    assert laboratory.film.frames[laboratory.film.until].kind == "nominate"
    caption = laboratory.film.frames[laboratory.film.until].scene.caption
    button = laboratory.film.controls[3]
    assert button.id == "evict"
    assert all(label in text for label, text in zip(button.label, caption, strict=True))
    do(laboratory, control="evict", value=True)
    assert laboratory.film.frames[laboratory.pause_step].kind == "bind"
    assert not any("Press" in frame.scene.caption.en for frame in laboratory.film.frames)
    assert not {pod.name for pod in laboratory.state.running} & set(victims)
    assert laboratory.explanation.node == node


def test_the_box_holds_the_pod_and_changes_it(laboratory: Laboratory) -> None:
    """Sliders and lists change the manifest, and a change of the manifest moves the sliders."""
    do(laboratory, control="cpu", value=1_500)
    box = next(control for control in laboratory.film.controls if isinstance(control, TextBox))
    assert "cpu: 1500m" in box.value
    do(
        laboratory,
        control="manifest",
        value=box.value.replace("1500m", "250m").replace("web-1", "api-7"),
    )
    slider: Any = laboratory.film.controls[0]
    assert (slider.value, laboratory.explanation.pod.name) == (250, "api-7")


def test_what_cannot_be_is_told_and_changes_nothing(
    laboratory: Laboratory, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An error in the manifest appears in the picture; the chapters stay the same, and there is
    nothing to undo.
    """
    told: list[dict[str, str]] = []
    monkeypatch.setattr(laboratory, "send", told.append)
    before = laboratory.chapters
    laboratory.act(Event(0, 0, control="manifest", value="kind: Pod\nspec: 3\n"))
    laboratory.act(Event(0, 0, control="evict", value=True))
    assert ["error" in each for each in told] == [True, True]
    assert "pod.yaml, line" in told[0]["error"]
    laboratory.act(Event(0, 0, control="undo", value=True))
    assert laboratory.chapters == before


def test_the_state_can_be_copied_as_manifests(laboratory: Laboratory) -> None:
    """The source of the film is the whole state as manifests, which can be read again."""
    objects = manifest.load(laboratory.film.source)
    assert len(objects) == len(laboratory.state.objects) + 1
    again = lab(objects)
    assert again.explanation.totals == laboratory.explanation.totals


def test_own_objects_are_welcome() -> None:
    """The user can load nodes and Pods; the first Pod without a node is placed next."""
    objects = [
        builders.node("a"),
        builders.node("b"),
        builders.pod("old", node="a"),
        builders.pod("new", cpu="1"),
    ]
    own = lab(objects, language="zh", release="1.30")
    assert own.explanation.pod.name == "new"
    assert own.film.language == "zh"
    with pytest.raises(LabError, match="the objects include no node"):
        lab([builders.pod("new")])


def test_own_profiles_can_be_chosen() -> None:
    """A custom plugin has its own column, and its profile is in the list."""

    @scheduler.score_plugin("LastName", weight=9)
    def last_name(_pod: Any, nodes: Any) -> Any:
        return nodes.each(lambda node: 100 * (node.name == "n6"))

    mine = scheduler.default_profile().with_plugin(last_name).named("mine")
    own = lab(profiles=[mine])
    assert (own.explanation.node, own.explanation.weighted["LastName"]["n6"]) == ("n6", 900)
    do(own, control="profile", value="least")
    assert "LastName" not in own.explanation.weighted
    do(own, control="profile", value="mine")
    assert own.explanation.profile_name == "mine"
    with pytest.raises(LabError, match="two profiles are named 'mine'"):
        lab(profiles=[mine, mine])


def test_controls_speak_both_languages(laboratory: Laboratory) -> None:
    """Each label has both languages, except for terms of Kubernetes that stay in English."""
    labels = [control.label for control in laboratory.film.controls]
    assert all(isinstance(label, Words) for label in labels)
    assert [label.en for label in labels if label[0] == label[1]] == ["cpu", "Kubernetes"]
