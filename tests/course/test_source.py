"""The source of a lesson becomes cells and steps, and a mistake in it is named with its line."""

import re
import traceback
from itertools import cycle
from pathlib import Path

import pytest

from k8sedu.course import lessons, source
from k8sedu.course.lesson_cells import cells
from k8sedu.course.lesson_list import named
from k8sedu.course.source import SourceError
from k8sedu.course.steps import markup

TITLE = "<!-- text title -->\n# Votes\n"


def code(head, lines):
    """Return a section with code."""
    return f"<!-- {head} -->\n```python\n{lines}\n```\n"


def parsed(text):
    """Return the source with this text after its title."""
    return source.parse(TITLE + text, Path("votes.md"))


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("<!-- stpe a -->", "3: unknown marker"),
        ("<!-- step -->", "3: expected an id"),
        ("<!-- text a slid -->\nA", "3: unknown option 'slid'"),
        ("<!-- text title -->\nA", "3: the id 'title' belongs to the section on line 1"),
        ("<!-- text begin -->\nA", "3: the id 'begin' belongs to"),
        ("<!-- text a -->", "3: the text 'a' is empty"),
        ("<!-- text a -->\nA\n<!-- zh -->\n甲", "1: 'title' lacks <!-- zh -->"),
        ("<!-- zh -->\n甲\n<!-- zh -->\n乙", "5: expected exactly one text"),
        ("See\n[it](lesson:rfat)", "4: the course has no lesson 'rfat'"),
        ("[A](https://a.example)\n<!-- zh -->\n[甲](same:2)", "1: the English text of 'title' has"),
        ("<!-- cell a -->\nx = 1", "3: expected one block"),
        (code("step a", "x = 1\ny = = 2"), "6: invalid syntax"),
        (code("cell a", 'lessons.ask("?")'), "3: the cell 'a' would show its answer"),
        (code("cell a", "x") + "<!-- en -->\nA", "7: the cell 'a' cannot have a text"),
        (code("step a", "lessons.ask(TEXT)"), "3: the step 'a' uses TEXT"),
        (code("step a", "x") + "<!-- en -->\nA", "3: the step 'a' has a text"),
        (code("step a", 'lessons.ask("?")\nlessons.ask("!")'), "3: the step 'a' has several"),
    ],
)
def test_a_mistake_is_named_with_its_line(text, said):
    """The message begins with the file and the line."""
    with pytest.raises(SourceError, match=f"^votes.md:{re.escape(said)}"):
        parsed(text)


@pytest.mark.parametrize("text", ["", "# Votes", code("cell a", "x"), "<!-- zh -->\n甲"])
def test_a_source_begins_with_its_title(text):
    """A plain Markdown file is told what it lacks."""
    with pytest.raises(SourceError, match=r"^votes.md:1: .*<!-- text title -->"):
        source.parse(text, Path("votes.md"))


def test_a_file_from_a_windows_editor_is_read(tmp_path):
    """It has a byte order mark and other line ends."""
    path = tmp_path / "votes.md"
    path.write_text(TITLE + code("step a", "x = 1\nx"), "utf-8-sig", newline="\r\n")
    assert source.read(path).sections == parsed(code("step a", "x = 1\nx")).sections


def test_sections_become_cells():
    """Options become metadata, links get numbers and paths, and notes for authors are dropped."""
    text = "<!-- note: later -->\n[Lesson #](lesson:lease), [](lesson:lease)\n"
    lesson = parsed(text + code("cell a skip tag=answer", "%time 1") + code("step b", "secret"))
    title, begin, cell, step = cells(lesson, "en")
    lease = named("lease")
    links = f"[Lesson {lease.number}]({lease.file}), [{lease.title.en}]({lease.file})"
    assert title["source"] == f"# Votes\n{links}"
    assert begin["source"].endswith('lessons.begin("votes", source="votes.md")')
    assert cell["metadata"] == {"slideshow": {"slide_type": "skip"}, "tags": ["answer"]}
    assert (step["source"], step["metadata"]["tags"]) == ('lessons.step("b")', ["hide-input"])


def test_an_address_is_written_once_for_both_languages():
    """The translation may have another order, and an address may contain parentheses."""
    lesson = parsed(
        '[A](https://a.example/x_(y)#z) [B](https://b.example "B")\n<!-- zh -->\n[乙](same:2)[甲](same:1)'
    )
    assert (
        cells(lesson, "zh")[0]["source"] == "[乙](https://b.example)[甲](https://a.example/x_(y)#z)"
    )


def test_a_step_runs_like_a_cell():
    """It shares the notebook's names, a semicolon hides its value, and an error has its line."""
    lesson = parsed(code("step a", "y = x + 1\ny") + code("step b", "y;") + code("step c", "1 / 0"))
    names = {"x": 1}
    assert [lesson.run(lesson.step(name), "en", names) for name in "ab"] == [2, None]
    with pytest.raises(ZeroDivisionError) as caught:
        lesson.run(lesson.step("c"), "en", names)
    assert traceback.extract_tb(caught.tb)[-1][:2] == ("votes.md", 14)


@pytest.mark.parametrize(
    ("lesson", "said"),
    [("", "no lesson has begun"), ("lease", "earlier edition"), ("votes", "no lesson 'votes'")],
)
def test_a_missing_step_is_explained(lesson, said, tmp_path, monkeypatch):
    """A file in the working folder is never taken for the source unless the notebook names it."""
    monkeypatch.chdir(tmp_path)
    Path("votes.md").write_text(TITLE + code("step gone", "1"), "utf-8")
    monkeypatch.setattr(lessons._Current, "lesson", lesson)
    monkeypatch.setattr(lessons._Current, "source", None)
    with pytest.raises(SourceError, match=said):
        lessons.step("gone")


@pytest.mark.parametrize("name", source.names())
def test_trailing_spaces_change_nothing(name):
    """Sections, questions and tasks stay the same, whatever invisible characters end the lines."""
    clean = source.read_lesson_source(name)
    ends = cycle([" ", "\t", "  ", " \t \r", "\u00a0", "\u3000", ""])

    def pad(text):
        return "\n".join(line + next(ends) for line in text.split("\n"))

    assert source.parse(pad(clean.path.read_text(encoding="utf-8")), clean.path) == clean
    for section in clean.sections:
        for text in section.texts.values():
            assert markup.parts(pad(text)) == markup.parts(text)
