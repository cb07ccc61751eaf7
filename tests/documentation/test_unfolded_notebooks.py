"""Every student notebook reads well in an editor that uses markdown-it and folds no cell."""

import json
import re
from collections.abc import Iterator
from itertools import takewhile
from pathlib import Path
from typing import Any

import pytest
from markdown_it import MarkdownIt

from k8sedu.course import lesson_cells, source
from k8sedu.course.reader.copies import edition_in, home
from k8sedu.homework.answers.written import written
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, load
from k8sedu.homework.assignment.parts import part_of
from k8sedu.homework.reports.release import make_student_notebook
from k8sedu.homework.submissions.sources import find, list_built_in_assignments
from k8sedu.markup.prose import html_of
from tests.homework.conftest import from_text

VS_CODE = MarkdownIt("js-default", {"html": True})
"""The settings of VS Code's notebooks, except that bare URLs do not become links."""
RAW_DATA = re.compile(r"base64,|[A-Za-z0-9+/=%]{100}")
STRAY_MARKUP = re.compile(r"\*|`|\]\(|!\[|\|\s*---|&lt;/?(?:img|div|span)")
SVG = "data:image/svg+xml;base64,PHN2Zy8+"
PICTURES = [
    "![a]({})",
    '![a [b] "c"](<{}> "title")',
    "![a]({})\n*A caption*",
    "[![a]({})](https://example.org)",
    "<center>![a]({})</center>",
    "| x |\n|---|\n| ![a]({}) |",
    "- `code` ![a\n  b]({}) `code`",
    "![a][One] and [a link][one]\n\n[one]: {}",
    "[![a][]][b]\n\n[a]: <{}> 'title'\n[b]: https://example.org",
    "![a]\n\n[a]: {}",
    '<img alt="a" src="{}">',
]


def find_flaws(cells: list[dict[str, Any]], *, is_lecture: bool = False) -> Iterator[str]:
    """Yield what a reader should not see. A lecture is the source of a deck, and has no answers."""
    for cell in cells:
        text = "".join(cell["source"])
        if cell["cell_type"] == "markdown":
            html = VS_CODE.render(text)
            prose = re.sub(r"(?s)<code.*?</code>|<!--.*?-->|<[^>]*>|\$.*?\$", "", html)
            yield from (f"stray {mark} in {text[:60]!r}" for mark in STRAY_MARKUP.findall(prose))
            text = re.sub(r"<[^>]*>", "", html)
        elif any(len(line) > 200 for line in text.splitlines()):
            yield f"a huge line in {text[:60]!r}"
        # In a folder that it does not trust, VS Code shows an output's plain text.
        outputs = (output["data"]["text/plain"] for output in cell.get("outputs", ()))
        if RAW_DATA.search("\n".join([text, *map("".join, outputs)])):
            yield f"raw data in {text[:60]!r}"
    # A lesson has no answer cell, so all its code counts.
    opening = takewhile(lambda cell: not nb.metadata_of(cell).get("solution"), cells)
    code = ("".join(cell["source"]) for cell in opening if cell["cell_type"] == "code")
    code_lines = sum(len(text.splitlines()) for text in code)
    if code_lines > 100 and not is_lecture:
        yield f"{code_lines} lines of code before the first answer"


def release_cells(assignment: Assignment) -> list[dict[str, Any]]:
    """Return the cells that a student gets."""
    return make_student_notebook(assignment, student="ada", seed=7)["cells"]


def test_the_students_folder_reads_well() -> None:
    """It has the lessons, the map, the tour, the lectures and the reference pages."""
    paths = [path for path in edition_in(home()).values() if path.suffix == ".ipynb"]
    assert len(paths) > 2 * len(source.names())
    for path in paths:
        cells = json.loads(path.read_bytes())["cells"]
        assert list(find_flaws(cells, is_lecture="lectures" in path.parts)) == [], path


@pytest.mark.parametrize("language", ["en", pytest.param("zh", marks=pytest.mark.nightly)])
def test_the_part_with_the_most_code_reads_well(language: str) -> None:
    """The last question comes with the given code of all the others."""
    for name in list_built_in_assignments():
        whole = load(find(name, language=language))
        part = part_of(whole, [whole.questions[-1].id])
        assert list(find_flaws(release_cells(part))) == [], part.name


@pytest.mark.parametrize("language", ["en", "zh"])
def test_every_assignment_reads_well(language: str) -> None:
    """This holds for the newest editions, because released ones cannot change."""
    for name in list_built_in_assignments():
        assert list(find_flaws(release_cells(load(find(name, language=language))))) == [], name


@pytest.mark.parametrize("picture", PICTURES)
def test_a_picture_shows_in_an_authors_lesson(picture: str, tmp_path: Path) -> None:
    """It also shows on our pages and slides."""
    (tmp_path / "a.svg").write_text("<svg/>", "utf-8")
    path = tmp_path / "own.md"
    path.write_text(f"<!-- text title -->\n# Own\n\n{picture.format('a.svg')}\n", "utf-8")
    cells = lesson_cells.cells(source.read(path), "en")
    assert list(find_flaws(cells)) == []
    page, unnamed = html_of(cells[0]["source"])
    assert not unnamed
    for html in (VS_CODE.render(cells[0]["source"]), page):
        assert len(re.findall(r'<img [^>]*src="data:image/svg', html)) == 1


@pytest.mark.parametrize("picture", PICTURES)
def test_a_picture_shows_in_an_authors_question(picture: str) -> None:
    """Neither the rewritten question nor the original is mistaken for the student's answer."""
    question = f"## Why?\n\n{picture.format(SVG)}"
    assignment = from_text(f"{question}\n\n```text q1-why 2 points\nBecause\n```")
    cells = release_cells(assignment)
    assert list(find_flaws(cells)) == []
    assert f'src="{SVG}"' in VS_CODE.render("".join(cells[0]["source"]))
    for text in (cells[0]["source"], question):
        data = {"nbformat": 4, "cells": [{"cell_type": "markdown", "source": text}, cells[1]]}
        assert written(assignment, nb.parse(json.dumps(data).encode())) == {}


@pytest.mark.parametrize(
    ("kind", "text", "flaw"),
    [
        ("markdown", f"![a]({SVG})", "raw data"),
        ("markdown", "**注意：**这里", "stray *"),
        ("code", f"code = '{'QUJD' * 30}'", "raw data"),
        ("code", "a = 1; " * 30, "a huge line"),
        ("code", "a = 1\n" * 101, "101 lines"),
    ],
)
def test_a_planted_flaw_is_found(kind: str, text: str, flaw: str) -> None:
    """A rule that catches nothing is useless."""
    assert flaw in " ".join(find_flaws([{"cell_type": kind, "source": text}]))
