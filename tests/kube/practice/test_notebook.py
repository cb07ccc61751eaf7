"""The lab of a practice task shows the symptoms, and leaves the causes to kubectl."""

import pytest
from support.picture_laws import said

from k8sedu import kube
from k8sedu.stage.widgets.player import Player


def read_picture(player: Player) -> str:
    """Return every text in the last picture, including its title and caption."""
    frame = player.film.frames[-1]
    return " | ".join([str(frame.scene.title), str(frame.scene.caption), *said(frame).values()])


@pytest.mark.parametrize(
    ("name", "symptom", "cause"),
    [
        ("deaf-node", "node-4", "hardware"),
        ("last-witness", "error", "TENANT"),
        ("no-room-to-move", "missing", "quota"),
        ("no-room-to-move", "missing", "maxUnavailable"),
        ("noon-sale", "wants 2, has 2", "missing request"),
        ("paused-on-friday", "web:5", "paused"),
    ],
)
def test_the_picture_does_not_name_the_cause(name: str, symptom: str, cause: str) -> None:
    """The complete picture of the same run does. The cause stays hidden while time passes."""
    laboratory = kube.practice(name, seed=1)
    laboratory.press("on")
    assert cause in read_picture(laboratory.trace.play(start_s=laboratory.task.begin_s))
    assert cause not in read_picture(laboratory)
    assert symptom in read_picture(laboratory)


def test_no_menu_explains_the_cause() -> None:
    """A menu keeps the actions that kubectl has, too."""
    menus = kube.practice("undo", seed=1).film.menus
    actions = {action.name for menu in menus.values() for action in menu}
    assert "why" not in actions
    assert {"delete", "cordon", "undo"} <= actions
