import json
from dataclasses import replace

import pytest

from k8sedu import Say, raft
from k8sedu.slides.picture_sizes import write_chart_sizes, write_film_sizes
from k8sedu.stage.browser.embedding import page_part
from k8sedu.stage.scenes.shapes import Label


@pytest.mark.parametrize(("x", "is_offered"), [(100, True), (0, False)])
def test_a_narrow_layout_must_show_its_labels_whole(x: int, is_offered: bool) -> None:
    """A column does not get a phone's layout in which a label crosses the edge."""
    run = raft.simulate("at 0 timeout n1", size=3, duration="100ms")
    film = run.walkthrough([Say("Three servers.", at="50ms", show="servers")]).film
    shapes = (Label("note", x, 50, "voted for n1"),)
    phone = [frame._replace(scene=replace(frame.scene, shapes=shapes)) for frame in film.phone]
    sizes = json.loads(write_film_sizes(page_part(replace(film, phone=phone))))
    assert ("narrow" in sizes) == is_offered


def test_an_image_without_measurable_letters_has_no_sizes() -> None:
    """Its column keeps the usual width."""
    assert write_chart_sizes('<img src="data:image/png;base64,AAAA">') == ""
    assert write_chart_sizes('<img src="data:image/svg+xml;base64,PHN2Zy8+">') == ""
