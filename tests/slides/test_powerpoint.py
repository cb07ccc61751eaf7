import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from support.documents import slide_texts, slides_of
from support.tiny_film import draw_server, make_film, make_frame

from k8sedu.markup.prose import html_of
from k8sedu.slides import powerpoint
from k8sedu.slides.structure import Deck, Slide
from k8sedu.stage.browser.encoding import encode


def words(text: str) -> dict[str, Any]:
    return {"runs": [{"text": text, "size": 40}]}


DECK = Deck("Raft", "zh", (Slide("a", "领导者", "领导者", 2, notes=["<p>say <em>this</em></p>"]),))
PLACE = {"box": [64, 44, 1152, 50], "fragment": -1}
HEADING = {"paragraphs": [words("谁？→ n1")], "question": words("谁？"), "picture": None}
SURVEY = [
    PLACE | {"kind": "heading"} | HEADING,
    PLACE | {"kind": "text", "paragraphs": [words("second")], "fragment": 1},
    PLACE | {"kind": "text", "paragraphs": [words("first")], "fragment": 0},
]
"""What a browser reports of the slide; `tests/browser/test_paper.py` has a real one."""


def page_with(items: list[Any]) -> SimpleNamespace:
    return SimpleNamespace(evaluate=lambda *_: [{"layout": "plain", "items": items}])


def saved(path: Path, *, notes: bool) -> list[Any]:
    page = page_with(SURVEY)
    assert powerpoint.save(DECK, page, path, theme="dark", notes=notes) == []
    return slides_of(path)


def test_fragments_come_in_their_order(tmp_path: Path) -> None:
    """Each fragment adds a slide, and the last one answers the heading. All have the notes."""
    slides = saved(tmp_path / "a.pptx", notes=True)
    assert [list(slide_texts(slide).values()) for slide in slides] == [
        ["谁？"],
        ["谁？", "first"],
        ["谁？→ n1", "second", "first"],
    ]
    assert {slide.notes_slide.notes_text_frame.text for slide in slides} == {"say this"}
    inherited = slides[0].shapes.title.element.xpath(".//a:xfrm | .//@sz | .//a:latin")
    assert inherited == [], "the title has the place and the font of its placeholder"


def test_lists_in_notes_keep_their_markers(tmp_path: Path) -> None:
    """Numbers begin where the list begins, and continue after a nested list."""
    notes, _ = html_of("Steps:\n\n3. vote\n   - once\n\n4. count\n\nDone.")
    deck = Deck("Raft", "en", (Slide("a", notes=[notes]),))
    page = page_with(SURVEY)
    powerpoint.save(deck, page, tmp_path / "a.pptx", theme="light", notes=True)
    text = slides_of(tmp_path / "a.pptx")[0].notes_slide.notes_text_frame.text
    assert text == "Steps:\n3. vote\n    • once\n4. count\nDone."


def test_a_handout_has_no_notes(tmp_path: Path) -> None:
    """Notes are left out on request."""
    assert not any(slide.has_notes_slide for slide in saved(tmp_path / "a.pptx", notes=False))


def test_an_answer_waits_for_a_click(tmp_path: Path) -> None:
    """A question without fragments or a film gets a slide before its answer."""
    page = page_with(SURVEY[:1])
    powerpoint.save(DECK, page, tmp_path / "a.pptx", theme="light", notes=False)
    titles = [slide.shapes.title.text for slide in slides_of(tmp_path / "a.pptx")]
    assert titles == ["谁？", "谁？→ n1"]


@pytest.mark.parametrize(("answer", "asking"), [(1, 1), (None, 3)])
def test_each_sentence_is_a_slide_before_the_fragments(
    tmp_path: Path, answer: int | None, asking: int
) -> None:
    """The heading asks until the marked sentence, or else until the last slide."""
    shapes = draw_server("n1", 100, 100)
    frames = (
        make_frame(step, shapes=shapes, is_key=True, is_answer=step == answer) for step in range(3)
    )
    film = {
        "kind": "film",
        "film": json.dumps(encode(make_film(*frames, is_walkthrough=True))),
        "box": [64, 100, 1152, 500],
        "fragment": -1,
        "is_short": False,
        "still": None,
        "caption_size": 24,
    }
    path = tmp_path / "a.pptx"
    powerpoint.save(DECK, page_with([SURVEY[0], film, SURVEY[2]]), path, theme="light", notes=False)
    texts = [list(slide_texts(slide).values()) for slide in slides_of(path)]
    assert [slide[0] for slide in texts] == ["谁？"] * asking + ["谁？→ n1"] * (4 - asking)
    assert [slide[-1] for slide in texts] == ["tick 0", "tick 1", "tick 2", "first"]
