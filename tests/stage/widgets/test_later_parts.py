"""A lab's own example opens with few parts, and its actions bring the others."""

import pytest

from k8sedu import borg, etcd, raft, scheduler, service


def list_drawn_parts(lab):
    """Return the parts on screen where the lab pauses."""
    return lab.film.parts.find_drawn(lab.film.frames[lab.pause_step].scene.shapes)


@pytest.mark.parametrize(
    ("open_lab", "part", "control", "value"),
    [
        (raft.lab, "timeline", "script", "crash n1"),
        (etcd.term_lab, "log", "script", "crash n1"),
        (etcd.lease_lab, "leader", "script", "crash n1"),
        (borg.lab, "queue", "script", "crash m1"),
        (scheduler.lab, "scores", "script", "cordon n1"),
        (service.lab, "endpoints", "scale", 2),
        (service.lab, "endpoints", "mode", "ipvs"),
    ],
)
def test_an_action_reveals_its_part(open_lab, part, control, value):
    """Starting afresh hides it again."""
    lab = open_lab()
    assert part not in list_drawn_parts(lab)
    lab.press(control, value=value)
    assert part in list_drawn_parts(lab)
    lab.start_afresh()
    assert part not in list_drawn_parts(lab)


def test_a_script_opens_the_whole_picture():
    """So does a choice of all parts."""
    for lab in (service.lab("at 0 crash web-1"), service.lab(parts="all")):
        assert "endpoints" in list_drawn_parts(lab)


def test_a_chip_spells_out_any_priority_but_the_default():
    """It needs no key."""
    scene = scheduler.lab().film.frames[0].scene
    assert scene.find("node/n1/pod/web-0/name").text == "web-0"
    assert tuple(scene.find("node/n1/pod/db-0/name").text) == (
        "db-0 · priority 500",
        "db-0 · 优先级 500",
    )
