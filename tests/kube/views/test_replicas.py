"""Tests for the picture of reconciliation: the numbers match the Pods, and every Pod has its own
place.
"""

from random import Random

from support.legibility import unreadable

from k8sedu.kube.sim.reconciliation import MAX_REPLICAS, tell
from k8sedu.kube.views.replicas import caption, replicas_film, replicas_scene
from k8sedu.stage import Group


def test_each_pod_has_a_place_and_no_two_share_one() -> None:
    """This holds even if all Pods are deleted one by one, or the maximum number is requested."""
    for moment in [
        moment
        for told in tell([MAX_REPLICAS, "oldest", "oldest", 0, MAX_REPLICAS], Random(3))
        for moment in told
    ]:
        scene = replicas_scene(moment)
        scene.check()
        places = [
            (shape.x, shape.y)
            for shape in scene.shapes
            if isinstance(shape, Group) and shape.id.startswith("pod/")
        ]
        crowds = [shape.label.en for shape in scene.shapes if shape.id.startswith("crowd/")]
        counted = sum(int(text.split()[0]) for text in crowds)
        assert len(places) == len(set(places)) == len(moment.pods) - counted
        counts = scene.find("owner/ReplicaSet/default/web/counts").text.en
        assert counts == f"wants {moment.wanted}, has {moment.there}"


def test_every_step_says_why() -> None:
    """The caption of a deletion names the Pod, and that of the controller both numbers, in both
    languages.
    """
    asked, deleted = tell([3, "oldest"], Random(0))
    assert deleted[0].names[0] in caption(deleted[0]).zh
    assert "3 desired, 2 exist" in caption(deleted[1]).en
    assert len(replicas_film([*asked, *deleted]).frames) == 8


def test_a_slide_has_room_for_all_pods() -> None:
    """Even the maximum number of Pods without a node can be read from the last row."""
    asked, fewer = tell([MAX_REPLICAS, 1], Random(3))
    lecture = replicas_film([*asked, *fewer]).lecture
    assert lecture is not None
    assert not unreadable(lecture)
