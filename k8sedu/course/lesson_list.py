"""The lessons of the course, read from `lesson_list.txt`. A row's place there gives its number.

A row whose source has not been written is a planned lesson. It holds its number, so that no file is
renamed when the source arrives, but no page shows it.

All notebooks are in one folder, because they share the reader's progress and the glossary. A part
is a range of consecutive numbers.
"""

from importlib.resources import files
from os import PathLike
from pathlib import Path, PurePath
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words


class UnknownLessonError(K8sEduError, LookupError):
    """The course has no lesson with this name."""


class Lesson(NamedTuple):
    """One lesson: a notebook and its lab."""

    number: int
    name: str
    title: Words
    system: str
    laboratory: str
    ready: bool = True
    """False for a planned lesson."""
    minutes: int = 0
    """How many minutes a newcomer needs for the lesson."""
    asks: Words = Words("", "")
    """The question that the lesson answers."""
    part: str = ""
    """The name of the lesson's part; empty for the map."""

    @property
    def file(self) -> str:
        """Return the notebook's file name.

        >>> LESSONS[1].file
        '01_raft_election.ipynb'
        """
        return f"{self.number:02d}_{self.name}.ipynb"

    @property
    def former_file(self) -> str:
        """Return the notebook's file name up to release 0.3.0; empty for a newer lesson.

        >>> named("one_cluster").former_file
        '22_one_cluster.ipynb'
        """
        if self.name not in _FORMER_ORDER:
            return ""
        return f"{_FORMER_ORDER.index(self.name):02d}_{self.name}.ipynb"


_FORMER_ORDER = """
    map raft_election raft_log break_raft term_and_revision two_trees watch_and_txn lease
    wal_and_snapshot a_real_etcd one_host_many_ports mesos_offers swarm borg
    one_workload_many_managers objects_and_api kube_scheduler write_a_plugin preemption
    service_and_endpoints kube_proxy_modes from_port_mapping_to_services one_cluster replicaset
    deployment pod kubelet full_node statefulset daemonset jobs hpa whole_map kubectl write_raft
    write_controller break_controller
""".split()  # noqa: SIM905 (a list would take 37 lines)


def _has_source(name: str) -> bool:
    return (files("k8sedu.course") / "sources" / f"{name}.md").is_file()


def _read_lessons() -> tuple[Lesson, ...]:
    text = (files("k8sedu.course") / "lesson_list.txt").read_text(encoding="utf-8")
    lessons: list[Lesson] = []
    part = ""
    for line in text.splitlines():
        if line.startswith("["):
            part = line.strip("[]")
        elif line and not line.startswith("#"):
            lessons.append(_parse_lesson(line, len(lessons), part))
    return tuple(lessons)


def _parse_lesson(row: str, number: int, part: str) -> Lesson:
    fields = ["" if field == "-" else field for field in row.split(" | ")]
    name, minutes, system, laboratory, title_en, asks_en, title_zh, asks_zh = fields
    return Lesson(
        number,
        name,
        title=Words(title_en, title_zh),
        system=system,
        laboratory=laboratory,
        ready=_has_source(name),
        minutes=int(minutes),
        asks=Words(asks_en, asks_zh),
        part=part,
    )


LESSONS = _read_lessons()
"""All lessons in the order of their numbers, including planned ones."""


def named(name: str) -> Lesson:
    """Return the lesson with this name.

    Raises:
        UnknownLessonError: there is no such lesson.

    >>> named("raft_log").number
    2
    """
    for lesson in LESSONS:
        if lesson.name == name:
            return lesson
    names = ", ".join(lesson.name for lesson in LESSONS)
    raise UnknownLessonError(f"the course has no lesson named {name!r}; use one of {names}")


def lesson_at(path: str | PathLike[str]) -> Lesson | None:
    """Return the lesson that has this file name today or had it in an earlier release. The folder
    is ignored, and the extension is optional.

    >>> lesson_at("zh/22_one_cluster.ipynb").name, lesson_at("notes.ipynb")
    ('one_cluster', None)
    """
    file = PurePath(path).name.removesuffix(".ipynb") + ".ipynb"
    return next((lesson for lesson in LESSONS if file in {lesson.file, lesson.former_file}), None)


def resolve_renumbered_path(path: Path) -> Path:
    """Return a path as it is, unless its lesson now has another number in that folder."""
    lesson = lesson_at(path)
    if lesson is None or path.exists() or not path.with_name(lesson.file).is_file():
        return path
    return path.with_name(lesson.file)


def list_renumbered_files() -> dict[str, str]:
    """Return the former file name → today's file name, for each lesson whose number has changed.

    >>> list_renumbered_files()["34_write_raft.ipynb"]
    '04_write_raft.ipynb'
    """
    return {
        lesson.former_file: lesson.file
        for lesson in LESSONS
        if lesson.former_file not in {"", lesson.file}
    }
