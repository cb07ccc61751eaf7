"""Tests for the numbers and file names of the lessons."""

from pathlib import Path

import pytest

from k8sedu.course import lesson_list
from k8sedu.course.lesson_list import (
    LESSONS,
    lesson_at,
    list_renumbered_files,
    named,
    resolve_renumbered_path,
)

RELEASED = Path(__file__).parent.parent / "compat" / "0.1.0" / "lessons"


def test_every_released_file_name_finds_its_lesson() -> None:
    """No former name is today's name of another lesson."""
    released = {path.name for path in RELEASED.glob("[0-9]*.ipynb")}
    assert released
    assert released <= {lesson.former_file for lesson in LESSONS}
    for former, file in list_renumbered_files().items():
        assert lesson_at(former) == lesson_at(file) == named(file[3:-6])


def test_a_former_path_is_replaced_only_if_it_is_missing(tmp_path: Path) -> None:
    """A reader's own copy under the former name is used as it is."""
    former, file = tmp_path / "34_write_raft.ipynb", tmp_path / named("write_raft").file
    assert resolve_renumbered_path(former) == former
    file.touch()
    assert resolve_renumbered_path(former) == file
    former.touch()
    assert resolve_renumbered_path(former) == former


def test_an_unknown_name_lists_the_known_ones() -> None:
    """The error is one sentence."""
    with pytest.raises(lesson_list.UnknownLessonError, match=r"'zab'; use one of map, raft_"):
        named("zab")
