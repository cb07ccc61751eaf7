import base64
import gzip
import json
import re
from dataclasses import replace
from pathlib import Path

import pytest
from ipywidgets import Widget
from support.sample_film import specimen

from k8sedu import etcd
from k8sedu.stage import DocumentError, Player
from k8sedu.stage.browser.encoding import encode


def test_a_cell_carries_every_form() -> None:
    """The output contains a live widget, a page, a picture and text, so that every front end can
    show one of them.
    """
    bundle, _ = Player(specimen())._repr_mimebundle_()
    assert {
        "application/vnd.jupyter.widget-view+json",
        "text/html",
        "image/svg+xml",
        "text/plain",
    } <= set(bundle)


def test_the_page_holds_the_whole_film() -> None:
    """The document packed into the page equals the original exactly."""
    packed = re.search(r'class="k8sedu-data">([^<]*)<', Player(specimen()).to_html())
    assert packed is not None
    assert json.loads(gzip.decompress(base64.b64decode(packed[1]))) == json.loads(
        json.dumps(encode(specimen()))
    )


def test_a_document_may_say_where_its_reader_begins() -> None:
    """The first film starts there; a later one moves the user there, or keeps the current
    position.
    """
    film = specimen(5, 12)
    player = Player(replace(film, start=7))
    assert (player.step, player.document["start"]) == (7, 7)
    player.show(film)
    assert player.step == 7
    player.show(replace(film, start=3))
    assert player.step == 3
    with pytest.raises(DocumentError, match="step 99"):
        Player(replace(film, start=99))


def test_a_page_names_no_address() -> None:
    """The page refers to no server; its only address is the name of the SVG namespace."""
    addresses = set(re.findall(r"https?://[^\"'`\s<)]+", Player(specimen()).to_html()))
    assert addresses == {"http://www.w3.org/2000/svg"}


def test_two_hundred_steps_fit_into_200_kilobytes() -> None:
    """A long film with five nodes is exported as a small file, because only changes are stored."""
    assert len(Player(specimen(5, 200)).to_html().encode()) <= 200_000


def test_a_page_never_replaces_half(tmp_path: Path) -> None:
    """Saving returns the path and leaves no temporary file."""
    path = Player(specimen()).save(tmp_path / "film.html")
    assert [file.name for file in tmp_path.iterdir()] == ["film.html"]
    assert path.read_text(encoding="utf-8") == Player(specimen()).to_html()


def test_a_step_beyond_the_film_is_named() -> None:
    """The error for a missing step contains the valid range."""
    with pytest.raises(DocumentError, match=r"step 40 .* 0 to 39"):
        Player(specimen(), step=40)


def test_a_lab_is_live_from_its_first_message(monkeypatch: pytest.MonkeyPatch) -> None:
    """A browser that misses the following updates still shows one lab, with its controls."""
    opened = []
    open_comm = Widget.open

    def record_state(widget: Widget) -> None:
        opened.append(widget.get_state())
        open_comm(widget)

    monkeypatch.setattr(Widget, "open", record_state)
    lab = etcd.lab()
    state = opened[-1]
    assert (state["live"], state["key"]) == (True, lab.model_id)
