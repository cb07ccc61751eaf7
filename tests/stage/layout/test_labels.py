"""Tests for the labels of long names."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.user_scripts import KEYS, NODES, PODS, SERVERS, WRITES

from k8sedu.language import Words
from k8sedu.stage import Document, Frame, Label, Player, Scene, text_width
from k8sedu.stage.layout.labels import label_name, label_names


@pytest.mark.parametrize("names", [*SERVERS, *NODES, *PODS, *KEYS, WRITES])
def test_real_names_are_told_apart_by_their_own_letters(names: list[str]) -> None:
    """No label needs a serial number, also beside a name of another kind."""
    for group in (names, names[:2], [*names, "master"]):
        for width in (70, 90, 140):
            labels = label_names(group, width)
            assert len(set(labels.values())) == len(group)
            assert labels.width <= width
            assert "#" not in "".join(labels.values())


@given(st.lists(st.text("ab1-./=…#节", max_size=20)), st.integers(45, 150))
def test_any_names_get_distinct_labels_that_fit(names: list[str], width: int) -> None:
    """The order does not matter, and names that all fit stay as they are."""
    labels = label_names(names, width)
    assert len(set(labels.values())) == len(set(names))
    assert labels.width <= width
    assert labels == label_names(reversed(names), width)
    assert any(map(labels.tooltip, names)) == any(text_width(name) > width for name in names)


def test_a_sentence_gets_labels_only_for_whole_names() -> None:
    """A name that begins another one is left alone there."""
    labels = label_names(["control-plane-1", "control-plane-2"], 60)
    sentence = Words("control-plane-1, control-plane-10", "投给control-plane-2。")
    assert labels.rewrite(sentence) == ("plane-1, control-plane-10", "投给plane-2。")


def test_an_svg_has_the_full_name_on_hover(tmp_path) -> None:
    """Both a still and an export have it as a title."""
    scene = Scene(shapes=(Label("name", 50, 50, "…1", label="a<b-1"),))
    player = Player(Document(title="", frames=(Frame(0, "", "", scene),)))
    for svg in (player.still(), player.save(tmp_path / "a.svg").read_text("utf-8")):
        assert "<title>a&lt;b-1</title>" in svg


@pytest.mark.parametrize("width", [80, 100, 130])
def test_a_pod_has_one_label_alone_and_as_a_key(width: int) -> None:
    """It keeps the name of its workload, whatever the other names are."""
    pod = "web-7d69448768-5lptw"
    key = f"/registry/pods/default/{pod}"
    for names in ([pod], [pod, "web-7d69448768-x2k9p"], [key], [key, *KEYS[0]]):
        assert label_names(names, width)[names[0]] == label_name(pod) == "web…5lptw"
