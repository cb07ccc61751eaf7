"""The course as one table: the lessons, their order and their files.

`docs/course.md`, the tour in `notebooks/00_map.ipynb` and the tests of the notebooks all use this
table, so they cannot disagree. Planned lessons are listed, too, so that a lecturer can see the
whole course and the parts that exist today.

A complete system has a model, views, a laboratory, a lesson, a deck and homework. If one of the
last four is missing, its cell in the table is empty. Homework about several systems is listed next
to the last lesson that it needs.

Left out: dates. Lessons are numbered so that each question follows from the previous one, but a
path may start with a different lesson.
"""

from __future__ import annotations

from typing import NamedTuple

from k8sedu.course.lesson_list import LESSONS, Lesson
from k8sedu.language import Words

LECTURES = {
    "raft_election": "raft",
    "two_trees": "etcd",
    "kube_scheduler": "scheduler",
    "kube_proxy_modes": "services",
    "deployment": "workloads",
    "full_node": "pods",
    "whole_map": "scaling",
}
"""Lesson → its one-hour lecture, such as `k8sedu slides raft`. Every other lesson can be built as
its own deck.
"""

HOMEWORK = {
    "break_raft": "raft",
    "wal_and_snapshot": "etcd",
    "one_workload_many_managers": "managers",
    "write_a_plugin": "scheduler",
    "kube_proxy_modes": "services",
    "deployment": "workloads",
    "full_node": "pods",
    "hpa": "scaling",
    "kubectl": "kubectl",
    "write_raft": "write_raft",
    "break_controller": "controllers",
}
"""Lesson → the homework that follows it, such as `k8sedu homework release raft`."""


class Stage(NamedTuple):
    """A group of lessons on a path."""

    title: Words
    lessons: tuple[int, ...]


class Path(NamedTuple):
    """One way through all lessons, stage by stage."""

    title: Words
    stages: tuple[Stage, ...]


AT_WORK = (22, 23, 24, 33, 25, 26, 27, 15, 28, 29, 30, 31, 32, 35, 36, 16, 17, 18, 19, 20)
"""The lessons about Kubernetes, in the order of both paths."""

PATHS = (
    Path(
        Words("Kubernetes first", "先学 Kubernetes"),
        (
            Stage(
                Words("a cluster at work", "工作中的集群"),
                AT_WORK,
            ),
            Stage(Words("what it is built on", "它的基础"), (1, 2, 3, 34, 4, 5, 6, 7, 8, 9)),
            Stage(Words("what came before", "它的前身"), (10, 11, 12, 13, 14, 21)),
        ),
    ),
    Path(
        Words("Raft first", "先学 Raft"),
        (
            Stage(
                Words("one log, one store", "一份日志，一个存储"), (1, 2, 3, 34, 4, 5, 6, 7, 8, 9)
            ),
            Stage(Words("from Docker to Borg", "从 Docker 到 Borg"), (10, 11, 12, 13, 14)),
            Stage(
                Words("Kubernetes", "Kubernetes"),
                (*AT_WORK, 21),
            ),
        ),
    ),
)
"""Two ways through the lessons: from the whole to its parts, or from the parts to the whole."""


def systems() -> tuple[str, ...]:
    """Return the systems of the course in the order of their first lessons.

    >>> systems()[:2]
    ('raft', 'etcd')
    """
    return tuple(dict.fromkeys(lesson.system for lesson in LESSONS if lesson.system))


def course_table(language: str = "en", *, folder: str = "notebooks") -> str:
    r"""Return the course as a Markdown table with a row for each lesson: title, minutes,
    laboratory, slides, homework.

    Args:
        language: "en" or "zh".
        folder: the prefix of the links.

    >>> print("\n".join(course_table().splitlines()[:4]))
    | | lesson | minutes | laboratory | slides | homework |
    |---|---|---|---|---|---|
    | 0 | [The map](notebooks/00_map.ipynb) | 15 | `kube.lab` | deck | |
    | 1 | [Raft: electing a leader](notebooks/01_raft_election.ipynb) | 40 | `raft.lab` | `raft` | |
    """
    head = Words(
        "| | lesson | minutes | laboratory | slides | homework |",
        "| | 课程 | 分钟 | 实验室 | 幻灯片 | 作业 |",
    )
    rows = (_row(lesson, language, folder) for lesson in LESSONS)
    return "\n".join([head.in_(language), "|---|---|---|---|---|---|", *rows])


def path_table(language: str = "en", *, folder: str = "notebooks") -> str:
    r"""Return the paths as Markdown lists: the lessons of each stage with their minutes.

    >>> path_table().splitlines()[2][:78]
    '- a cluster at work: [A cluster that repairs itself](notebooks/22_one_cluster.'
    """
    colon = Words(": ", "：").in_(language)
    parts = []
    for path in PATHS:
        stages = [
            f"- {stage.title.in_(language)}{colon}"
            + " → ".join(_link(LESSONS[number], language, folder) for number in stage.lessons)
            for stage in path.stages
        ]
        parts.append("\n".join([f"**{path.title.in_(language)}**", "", *stages]))
    return "\n\n".join(parts)


def _link(lesson: Lesson, language: str, folder: str) -> str:
    """Return the lesson's title as a link with its minutes. A planned lesson has no link."""
    title = lesson.title.in_(language)
    if not lesson.ready:
        return title
    return f"[{title}]({folder}/{lesson.file}) ({lesson.minutes})"


def _row(lesson: Lesson, language: str, folder: str) -> str:
    """Return one lesson as a row of the table. The row of a planned lesson has only its title."""
    title = lesson.title.in_(language)
    if not lesson.ready:
        planned = Words("planned", "筹备中").in_(language)
        return f"| {lesson.number} | {title} | {planned} | | | |"
    deck = Words("deck", "有").in_(language)
    if lesson.name in LECTURES:
        deck = f"`{LECTURES[lesson.name]}`"
    laboratory = f"`{lesson.laboratory}` " if lesson.laboratory else ""
    homework = f"`{HOMEWORK[lesson.name]}` " if lesson.name in HOMEWORK else ""
    return (
        f"| {lesson.number} | [{title}]({folder}/{lesson.file}) | {lesson.minutes} | {laboratory}|"
        f" {deck} | {homework}|"
    )
