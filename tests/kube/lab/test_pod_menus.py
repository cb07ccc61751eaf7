"""Each thing in the Pod lab offers the lines that fit its state, and an explanation."""

from unittest.mock import Mock

import pytest

from k8sedu import kube
from k8sedu.kube.lab import PodLaboratory
from k8sedu.stage.scenes.scene import walk


def open_after(line: str) -> PodLaboratory:
    """Return a lab that shows the moment two seconds after a line."""
    laboratory = kube.pod_lab(behavior="app: stops after 5s", script=f"at 5s {line}")
    laboratory.stand_at("7s")
    return laboratory


def list_menus(laboratory: PodLaboratory) -> dict[str, list[str]]:
    """Return the actions of each shape on screen."""
    shapes = walk(laboratory.film.frames[laboratory.step].scene.shapes)
    menus = laboratory.film.menus
    return {shape.id: [item.name for item in menus[shape.menu]] for shape in shapes if shape.menu}


def test_each_kind_of_thing_has_a_menu() -> None:
    """A container offers only the probes that it has."""
    menus = list_menus(kube.pod_lab())
    assert {"kubelet", "pod/web", "network/web", "container/web/app"} <= menus.keys()
    assert menus["container/web/logs"] == ["kill", "fill", "mend", "why"]
    assert {"break liveness", "break readiness"} <= set(menus["container/web/app"])


@pytest.mark.parametrize("line", ["send web 10", "disconnect", "delete web"])
def test_every_click_is_a_line_or_an_explanation(line: str) -> None:
    """No item is an error, and only "Why?" leaves the script as it is."""
    laboratory = open_after(line)
    laboratory.send = Mock()
    for shape, actions in list_menus(laboratory).items():
        for action in actions:
            laboratory.start_afresh()
            laboratory.stand_at("7s")
            laboratory.click(shape, action)
            reply = laboratory.send.call_args.args[0]
            assert "error" not in reply, (shape, action)
            assert ("why" in reply) == (action == "why")
            assert len(laboratory.trace.script) == 1 + (action != "why"), (shape, action)


def test_a_deleted_pod_can_be_created_again() -> None:
    """The menu offers that only once the Pod is gone."""
    laboratory = open_after("delete web")
    assert list_menus(laboratory)["pod/web"] == ["why"]
    laboratory.stand_at("14s")
    assert list_menus(laboratory)["pod/web"] == ["create", "why"]
    laboratory.click("pod/web", "create")
    assert laboratory.trace[-1].expect_frame().pods.web.is_ready
