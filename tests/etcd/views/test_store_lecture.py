"""Tests for the picture of a store on slides."""

from __future__ import annotations

from k8sedu import etcd
from k8sedu.etcd.views.story_film import story_film
from k8sedu.stage import Document, Line

STORY = ("put dinner pizza", "put drink tea", "put dinner soup", "get dinner at 3", "compact 4")


def lecture(*commands: str) -> Document:
    shown = story_film(etcd.run_commands(commands)).lecture
    assert shown is not None
    return shown


def test_each_request_is_one_step() -> None:
    """A click answers a request, however many nodes and pages it visits."""
    assert len(lecture(*STORY).frames) == 1 + len(STORY)


def test_a_path_leads_to_the_value_of_its_revision() -> None:
    """Reading the past leads to the old value, and the caption names it."""
    scene = lecture(*STORY).frames[4].scene
    assert "dinner was pizza" in str(scene.caption)
    paths = [shape.id for shape in scene.shapes if isinstance(shape, Line)]
    assert paths == ["path/2.0"]


def test_a_compacted_past_is_refused() -> None:
    """No path leads to a value that is gone."""
    scene = lecture(*STORY, "get dinner at 2").frames[-1].scene
    assert "Rejected" in str(scene.caption)
    assert not [shape for shape in scene.shapes if isinstance(shape, Line)]
