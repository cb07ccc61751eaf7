"""Tests for the film of a preemption: it shows the right victims, the criteria in order, and
deletes no Pod before the choice.
"""

import pytest
from support.picture_laws import broken, said, shown

from k8sedu.kube import scheduler
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.preemption.candidates import CRITERIA
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.statuses import Code, Status
from k8sedu.kube.scheduler.views import preemption, preemption_film
from k8sedu.kube.scheduler.views.evicting import PreemptionError
from k8sedu.stage.animation.document import Document, Frame


@pytest.fixture
def film(room: Preemption, crowded: scheduler.Cluster) -> Document:
    return preemption_film(room, crowded)


def pods_of(frame: Frame, node: str) -> set[str]:
    """Return the Pods that have a chip on a node."""
    names = (name.split("/") for name in shown(frame))
    return {parts[3] for parts in names if parts[:3] == ["node", node, "pod"]}


def test_the_film_keeps_the_laws_of_pictures(film: Document) -> None:
    """Every form is legible, and every caption has two languages."""
    assert broken(film, most=4) == []
    assert all(frame.scene.caption.en != frame.scene.caption.zh for frame in film.frames)


def test_nobody_has_left_before_the_choice(
    room: Preemption, film: Document, crowded: scheduler.Cluster
) -> None:
    """The victims keep their room until they are gone, and the nominated Pod is an outline."""
    node = room.nominated_node
    before = {pod.name for pod in crowded.table.pods_on(node)}
    staying = before - {victim.name for victim in room.victims}
    expected = {"nominate": {*before, "vip"}, "after": {*staying, "vip"}}
    for frame in film.frames:
        assert pods_of(frame, node) == expected.get(frame.kind, before)
    assert shown(frame)[f"node/{node}/pod/vip/box"].dashed


def test_a_pod_is_marked_when_it_cannot_be_put_back(room: Preemption, film: Document) -> None:
    """After the dry run, exactly the victims have an outline; a Pod with a budget has a key."""
    (frame,) = [frame for frame in film.frames if frame.kind == "dry_run"]
    tried = [(search.node, each) for search in room.searches for each in search.reprieves]
    assert any(each.protected for _, each in tried)
    for node, each in tried:
        own = f"node/{node}/pod/{each.pod.rpartition('/')[2]}"
        assert shown(frame)[f"{own}/box"].dashed != each.spared
        assert (f"{own}/key" in shown(film.frames[0])) == each.protected


def test_each_criterion_that_was_applied_has_a_picture(room: Preemption, film: Document) -> None:
    """The picture highlights the criterion, and gives a value for each remaining node; only the
    nodes that stay in the race still name their victims.
    """
    frames = [frame for frame in film.frames if frame.kind == "choose"]
    assert len(frames) == len(room.rounds) + 1
    for asked, frame in zip(room.rounds, frames, strict=False):
        number = [criterion.name for criterion in CRITERIA].index(asked.criterion) + 1
        assert f"rule/{number}/box" in shown(frame)
        for node, _ in asked.costs:
            assert said(frame)[f"score/{node}/total"]
            assert said(frame)[f"node/{node}/verdict"].startswith("fits") == (node in asked.left)


def test_where_nobody_helps_that_is_the_end(crowded: scheduler.Cluster) -> None:
    """A Pod that is larger than every node evicts no other, and the film says so."""
    found = scheduler.find_victims(
        builders.pod("huge", cpu="3900m", memory="7900Mi", priority=10, tolerations=[""]), crowded
    )
    film = preemption_film(found, crowded)
    assert film.frames[-1].kind in {"nobody", "after"}
    none = Preemption(builders.pod("never"), Status(Code.UNSCHEDULABLE, ("not eligible",)))
    with pytest.raises(PreemptionError, match="that searched no nodes"):
        preemption(none, crowded)
