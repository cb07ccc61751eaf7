"""Tests for the order of the lessons in the course."""

import re
from pathlib import Path

import pytest

from k8sedu.course import source
from k8sedu.course.lesson_list import LESSONS, named
from k8sedu.course.steps import navigation
from k8sedu.course.steps.progress import FILE, Progress, read
from k8sedu.course.syllabus import AFTER_CORE, CORE_SUBJECTS, FOUNDATIONS, PATHS


@pytest.mark.parametrize("path", PATHS, ids=lambda path: path.title.en)
def test_a_path_leads_through_all_lessons(path: navigation.Path) -> None:
    """A path starts at the map and visits each lesson once."""
    lesson, seen = navigation.next_lesson_after("map", path), list[str]()
    while lesson is not None:
        seen.append(lesson.name)
        lesson = navigation.next_lesson_after(lesson.name, path)
    assert sorted(seen) == sorted(one.name for one in LESSONS[1:] if one.ready)


def test_every_lesson_has_a_length_and_a_question() -> None:
    """The previous lesson ends with the length and the question of the next."""
    assert [one.name for one in LESSONS if not (one.minutes and one.asks.en and one.asks.zh)] == []


@pytest.fixture
def shown(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Return the list that collects the HTML that is displayed to a reader."""
    pages: list[str] = []
    monkeypatch.setattr(
        navigation, "display", lambda forms, **_: pages.append(forms.get("text/html", ""))
    )
    monkeypatch.setattr(Progress, "is_on", True)
    return pages


def test_the_end_of_a_lesson_names_the_next(tmp_path: Path, shown: list[str]) -> None:
    """The next lesson depends on the order that the reader has chosen. Showing it finishes
    nothing.
    """
    last = FOUNDATIONS[-1].lessons[-1].name
    navigation.show_next(Progress(tmp_path, last))
    assert f'href="{named("one_cluster").file}"' in shown[0]
    assert read(tmp_path) == {}
    Progress(tmp_path, "map").keep_order("Kubernetes first")
    navigation.show_next(Progress(tmp_path, last))
    assert f'href="{named("two_phase_commit").file}"' in shown[1]
    navigation.show_next(Progress(tmp_path, LESSONS[-1].name))
    assert navigation.END.en in shown[2]
    assert "homework" not in shown[2]


def test_a_newcomer_is_led_along_the_core_path(tmp_path: Path, shown: list[str]) -> None:
    """Each lesson's first link is the next core lesson. The others are electives."""
    for name in ("map", *CORE_SUBJECTS):
        Progress(tmp_path, name).finish()
        navigation.show_next(Progress(tmp_path, name))
    links = [list(map(int, re.findall(r'href="(\d+)', page))) for page in shown]
    assert links[:-1] == [[1], [7, 2], [8], [10, 9], [16, 11], [35, 17], [38, 36]]
    assert links[-1] == [18, 19, 20, 22, 23, 28, 29, 31]
    assert navigation.END.en in shown[-1]
    assert shown[-1].index("homework release core") < shown[-1].index("toolkit.ipynb")


@pytest.mark.parametrize("order", ["", "Core path", "Workloads"])
def test_the_path_workloads_follows_the_core_path(
    tmp_path: Path, shown: list[str], order: str
) -> None:
    """A reader need not choose it. A second link leads to the elective that the path skips."""
    Progress(tmp_path, "map").keep_order(order)
    for name in CORE_SUBJECTS:
        Progress(tmp_path, name).finish()
    for name in (*AFTER_CORE, "lease"):
        Progress(tmp_path, name).finish()
        navigation.show_next(Progress(tmp_path, name))
    links = [list(map(int, re.findall(r'href="(\d+)', page))) for page in shown]
    assert links == [[19], [20], [22, 21], [23], [28, 24], [29], [31, 30], [32], [16, 11]]
    assert navigation.END.en in shown[-2]
    navigation.show_overview(tmp_path)
    assert "8 of 8 lessons done" in shown[-2]
    assert "Workloads path finished" in shown[-2]


def test_start_leads_through_the_journey(tmp_path: Path, shown: list[str]) -> None:
    """The link to lesson 1 follows the walkthrough, before any question can hold it back."""
    navigation.show_overview(tmp_path)
    target = re.findall(r'href="([^"]*)">Start', shown[0])[0]
    sections = source.read_lesson_source("map").sections
    place = [f"#{section.id}" for section in sections].index(target)
    journey, onward = sections[place + 1 : place + 3]
    assert "walkthrough" in journey.calls
    assert all("(lesson:raft_election)" in text for text in onward.texts.values())


def test_the_map_shows_the_stored_progress(tmp_path: Path, shown: list[str]) -> None:
    """A begun lesson counts its solved tasks, and each number is that of the lesson's file."""
    written = source.read_lesson_source("raft_log")
    Progress(tmp_path, "raft_election").finish()
    Progress(tmp_path, "raft_log").keep_solved(written.tasks[0])
    navigation.show_overview(tmp_path)
    assert '<a href="02_raft_log.ipynb">Continue' in shown[0]
    assert f"--share:{1 / len([*written.tasks, *written.questions]):.0%}" in shown[0]
    numbers = re.findall(r'<li value="(\d+)"><a href="(\d+)_', shown[0])
    expected = [one.number for one in LESSONS[1:] if one.ready]
    assert {(int(on_map), int(file)) for on_map, file in numbers} == {(n, n) for n in expected}
    assert "1 of 7 lessons done" in shown[0]
    assert f"1 of {len(expected)} lessons done" in shown[0]


def finished(*names: str) -> dict[str, dict[str, bool]]:
    return {name: {"finished": True} for name in names}


BEFORE_KUBERNETES = [lesson.name for part in FOUNDATIONS for lesson in part.lessons]


@pytest.mark.parametrize(
    ("done", "expected"),
    [
        ({}, "raft_election"),
        ({"my_own": {"finished": True}, "map": {"order": ["damaged"]}}, "raft_election"),
        ({"raft_election": {}, "lease": {}}, "lease"),
        (finished("one_cluster"), "replicaset"),
        (finished(*BEFORE_KUBERNETES), "one_cluster"),
        ({"lease": {}, "map": {"order": "Kubernetes first"}}, "one_cluster"),
        (finished("raft_election", "raft_log"), "term_and_revision"),
        (finished("raft_election", "raft_log", "break_raft"), "write_raft"),
        ({"map": {"order": "Raft first"}} | finished("raft_election", "consistency"), "raft_log"),
        ({"map": {"order": "Core path"}} | finished("one_cluster"), "raft_election"),
        (finished(*CORE_SUBJECTS), "one_cluster"),
        ({"map": {"order": "Core path"}} | finished(*CORE_SUBJECTS), "one_cluster"),
        ({"map": {"order": "Workloads"}}, "one_cluster"),
        (finished(*CORE_SUBJECTS, "raft_log", *AFTER_CORE[:3]), "pod"),
        (finished("service_and_endpoints", *AFTER_CORE[:3]), "pod"),
        (finished(*AFTER_CORE[:3]), "kubectl"),
        (finished(*CORE_SUBJECTS, *AFTER_CORE), None),
        (finished(*(lesson.name for lesson in LESSONS[:39])), "kube_proxy_modes"),
        (finished(*CORE_SUBJECTS) | {"paxos": {}}, "paxos"),
        (finished(*(lesson.name for lesson in LESSONS)), None),
    ],
)
def test_where_a_reader_continues(done: dict[str, object], expected: str | None) -> None:
    """That is the latest lesson or the next unfinished one, or the start of a new order."""
    standing = navigation.standing_of(done)
    lesson = standing.next_on[standing.path]
    assert (lesson and lesson.name) == expected


def test_a_damaged_file_counts_as_empty(tmp_path: Path) -> None:
    """The next answer replaces the damaged file."""
    for text in ("{broken", "[]", '{"lessons": 3}'):
        (tmp_path / FILE).write_text(text)
        assert read(tmp_path) == {}
