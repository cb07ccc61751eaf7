"""Tests for the notes: every sentence has code, whose output equals that on the page, and the page
in docs/ is up to date.
"""

import doctest
import re
from pathlib import Path

import pytest

from k8sedu.course.notes import CHAPTERS
from k8sedu.course.notes.claims import Chapter, Claim, example
from k8sedu.course.notes.page import VERDICTS, page

DOCS = Path(__file__).parent.parent.parent / "docs"
PARSER = doctest.DocTestParser()


def run(text: str, names: dict[str, object], name: str) -> list[str]:
    """Run the code of a sentence, and return the differences to its output on the page."""
    said: list[str] = []
    piece = PARSER.get_doctest(example(text), {}, name, None, None)
    piece.globs = names  # not a copy, because later code uses these objects
    doctest.DocTestRunner(verbose=False).run(piece, out=said.append, clear_globs=False)
    return said


@pytest.mark.parametrize("chapter", CHAPTERS, ids=lambda chapter: chapter.title.en)
def test_every_run_prints_what_the_page_says(chapter: Chapter) -> None:
    """The code of a sentence only needs that below the heading, so the last sentence is tested
    first.
    """
    names: dict[str, object] = {}
    assert run(chapter.begin, names, chapter.title.en) == []
    for claim in reversed(chapter.claims):
        assert run(claim.run, dict(names), claim.says.en) == []


@pytest.mark.parametrize(
    "claim",
    [claim for chapter in CHAPTERS for claim in chapter.claims],
    ids=lambda claim: claim.says.en[:40],
)
def test_no_sentence_without_a_run(claim: Claim) -> None:
    """Each sentence has code that shows a value, and an answer in both languages."""
    assert PARSER.get_examples(example(claim.run))[-1].want
    assert claim.verdict in VERDICTS
    assert all((claim.says.en, claim.says.zh, claim.answer.en, claim.answer.zh))


@pytest.mark.parametrize(("language", "name"), [("en", "notes.md"), ("zh", "notes-zh.md")])
def test_the_pages_are_as_they_are_made(language: str, name: str) -> None:
    """The pages equal the output of `k8sedu notes`, which also adds links to newly finished
    lessons.
    """
    links = re.compile(r"\[([^]]+)\]\([^)]+\)")
    made, there = page(CHAPTERS, language), (DOCS / name).read_text(encoding="utf-8")
    assert links.sub(r"\1", there) == links.sub(r"\1", made), (
        f"write it again: k8sedu notes --language {language} > docs/{name}"
    )
