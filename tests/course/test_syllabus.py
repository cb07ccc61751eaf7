"""Tests for the syllabus: the table, the folder and the documents describe the same course."""

import re
from functools import reduce
from importlib.resources import files
from pathlib import Path

import pytest

from k8sedu.course.syllabus import (
    CORE_LESSONS,
    HOMEWORK,
    LECTURES,
    LESSONS,
    OTHER_ELECTIVES,
    PATHS,
    WORKLOAD_LESSONS,
    WORKLOADS,
    course_table,
    systems,
)

ROOT = Path(__file__).parent.parent.parent


def test_lessons_are_numbered_in_their_order() -> None:
    """Numbers start with the map at 0 and have no gaps, and every title exists in both
    languages.
    """
    assert [lesson.number for lesson in LESSONS] == list(range(len(LESSONS)))
    assert all(lesson.title.en and lesson.title.zh for lesson in LESSONS)


def test_a_lesson_is_ready_exactly_when_its_notebook_exists() -> None:
    """No lesson is marked as ready without a notebook, and every notebook is in the syllabus."""
    ready = {lesson.file for lesson in LESSONS if lesson.ready}
    assert {path.name for path in (ROOT / "notebooks").glob("[0-9]*.ipynb")} == ready


def test_a_ready_laboratory_can_be_called() -> None:
    """The laboratory in the table is the function that users call."""
    import k8sedu

    for lesson in LESSONS:
        if lesson.ready and lesson.laboratory:
            assert callable(reduce(getattr, lesson.laboratory.split("."), k8sedu)), (
                lesson.laboratory
            )


@pytest.mark.parametrize("lesson", LESSONS, ids=lambda lesson: lesson.name)
def test_the_table_names_a_lab_that_the_lesson_opens(lesson) -> None:
    """Only a lesson without a lab has an empty cell."""
    source = (files("k8sedu.course") / "sources" / f"{lesson.name}.md").read_text("utf-8")
    if lesson.laboratory:
        assert ".".join(lesson.laboratory.split(".")[-2:]) + "(" in source
    else:
        assert not re.search(r"\.\w*lab\(", source)


def test_each_lesson_but_the_map_has_a_system() -> None:
    """The systems are in the order of their first lessons."""
    assert [lesson.number for lesson in LESSONS if not lesson.system] == [0]
    assert systems()[0] == "raft"


def test_each_path_goes_through_all_lessons_once() -> None:
    """Each path contains all lessons, and the map comes before both."""
    for path in PATHS:
        numbers = [number for stage in path.stages for number in stage.lessons]
        assert sorted(numbers) == [lesson.number for lesson in LESSONS[1:] if lesson.ready]


def test_the_first_order_follows_the_numbers() -> None:
    """The other path has the same parts in another order."""
    first, other = PATHS
    numbers = [number for stage in first.stages for number in stage.lessons]
    assert numbers == sorted(numbers)
    assert set(other.stages) == set(first.stages)
    assert LESSONS[other.stages[0].lessons[0]].name == "one_cluster"


def test_the_core_path_takes_about_four_hours() -> None:
    """The READMEs, the site and the map say so."""
    assert round(sum(lesson.minutes for lesson in CORE_LESSONS) / 60) == 4


def test_the_path_workloads_has_the_lessons_that_the_docs_name() -> None:
    """It takes about five hours, and every lesson is on one of the map's three lists."""
    assert WORKLOADS.lessons == WORKLOAD_LESSONS
    assert [lesson.number for lesson in WORKLOAD_LESSONS] == [18, 19, 20, 22, 23, 28, 29, 31]
    assert round(sum(lesson.minutes for lesson in WORKLOAD_LESSONS) / 60) == 5
    listed = (*CORE_LESSONS, *WORKLOAD_LESSONS, *OTHER_ELECTIVES.lessons)
    assert sorted(lesson.number for lesson in listed) == list(range(1, len(LESSONS)))


def test_the_chinese_table_has_the_same_rows() -> None:
    """Both languages have the same lessons with the same links."""
    assert course_table("zh").count("\n") == course_table().count("\n")
    assert "Raft：领导者选举" in course_table("zh")


def test_lectures_and_homework_of_the_table_exist() -> None:
    """Each name in the columns for slides and homework is a notebook in both languages, and no
    notebook is missing.
    """
    for folder, names in (("lectures", LECTURES), ("homework", HOMEWORK)):
        for place in (ROOT / "notebooks" / folder, ROOT / "notebooks" / folder / "zh"):
            # The assignments `core` and `shop` follow a whole path, not one lesson.
            stems = {path.stem for path in place.glob("*.ipynb")}
            assert stems - {"core", "shop"} == set(names.values()) - {"core"}
        assert set(names) <= {lesson.name for lesson in LESSONS if lesson.ready}
