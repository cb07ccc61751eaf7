"""Tests for the list of cells that may run by themselves."""

import json
import runpy

from k8sedu.course.lesson_list import LESSONS
from k8sedu.course.reader.copies import home
from k8sedu.course.reader.launch import extension_files, known_lessons


def test_only_lessons_run_by_themselves() -> None:
    """Lectures, homework and the glossary are not listed. Experiments are no steps."""
    known = known_lessons(home())
    files = {lesson.file for lesson in LESSONS if lesson.ready}
    assert known.keys() == files | {f"zh/{file}" for file in files}
    begin, *cells = known["01_raft_election.ipynb"]
    assert (begin.id, begin.is_step) == ("begin", True)
    assert ("votes", 'lessons.step("votes")', True, "votes-situation") in cells
    assert not all(cell.is_step for cell in cells)


def test_the_wheel_has_the_extension_of_k8sedu_lab() -> None:
    """The build needs no package besides k8sedu itself."""
    build = runpy.run_path(str(home().parent / "hatch_build.py"))
    assert build["extension_files"](home().parent) == extension_files()


def test_each_lesson_is_named_by_its_first_cell() -> None:
    """The extension recognizes a lesson by this cell, whose output says how to start without it."""
    known = known_lessons(home())
    assert len({cells[0].code for cells in known.values()}) == len(known)
    for name in known:
        begin = json.loads((home() / name).read_text(encoding="utf-8"))["cells"][1]
        assert "Run All" in "".join(begin["outputs"][0]["data"]["text/html"]), name
