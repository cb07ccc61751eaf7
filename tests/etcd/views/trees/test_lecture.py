"""Tests for the picture of a store on slides."""

from support.picture_laws import said, shown

from k8sedu import etcd
from k8sedu.etcd.views.trees.film import story_film
from k8sedu.stage import Document

STORY = ("put dinner pizza", "put drink tea", "put dinner soup", "get dinner at 3")


def lecture(*commands: str) -> Document:
    film = story_film(etcd.run_commands(commands)).lecture
    assert film is not None
    return film


def test_each_request_is_one_click() -> None:
    """A click answers a request; only the last read takes its three steps one by one."""
    kinds = [frame.kind for frame in lecture(*STORY).frames]
    assert kinds == ["start", *["answer"] * 3, "index_walk", "key_found", "answer"]


def test_a_long_run_ends_with_its_answer() -> None:
    """However many requests come first, the thread leads to the old value in the last step."""
    frames = lecture(*STORY[:3], *(f"put k{number} x" for number in range(20)), STORY[3]).frames
    assert frames[2].scene.caption.en.endswith("(21 similar steps skipped)")
    assert frames[-1].scene.caption.en == "**At revision 3, dinner is pizza:** written at 2."
    assert shown(frames[-1])["record/2.0"].fill == "orange"


def test_a_compacted_past_is_refused() -> None:
    """No thread leads to a value that is gone."""
    frame = lecture(*STORY, "compact 4", "get dinner at 2").frames[-1]
    assert said(frame)["answer/text"] == "required revision has been compacted"
    assert "thread/record" not in shown(frame)


def test_a_request_without_a_revision_stays_visible() -> None:
    """The trees have no trace of a delete that found nothing, so a line names it."""
    frame = lecture("put dinner soup", "delete breakfast", "put drink tea").frames[-1]
    assert said(frame)["backend/state"] == "“delete breakfast” made no revision"
