"""The decks that can be built: one-hour lectures in both languages with speaker notes, and every
lesson.

A lecture is written for an audience, and a lesson for a reader. Both contain the same runs. The
lectures are in `notebooks/lectures/`, so that they are installed, copied to a student's folder and
tested like lessons.

Left out: your own decks. To build your own deck, pass the name of its notebook file.
"""

from pathlib import Path
from typing import NamedTuple

from k8sedu.course import lessons
from k8sedu.course.lesson_list import LESSONS, resolve_renumbered_path
from k8sedu.language import Words
from k8sedu.markup.notebook import NotebookError
from k8sedu.web.pages.notebook import find_translation


class Lecture(NamedTuple):
    """A finished lecture: its name on the command line and its title."""

    name: str
    title: Words
    minutes: int

    @property
    def file(self) -> str:
        """Return the path of the lecture's notebook below the folder of the lessons."""
        return f"lectures/{self.name}.ipynb"


LECTURES = (
    Lecture("raft", Words("Raft: how a leader is elected", "Raft：领导者是怎样选出来的"), 60),
    Lecture(
        "raft_replication", Words("Raft: how the log is replicated", "Raft：日志是怎样复制的"), 60
    ),
    Lecture("etcd", Words("etcd: a store that remembers", "etcd：会记忆的存储"), 60),
    Lecture("borg_cell", Words("Borg: sharing a cell", "Borg：共用一个单元"), 60),
    Lecture(
        "scheduler",
        Words("kube-scheduler: where does a Pod go?", "kube-scheduler：Pod 去哪里？"),
        60,
    ),
    Lecture(
        "services",
        Words(
            "Services: who answers at an address that no machine has?",
            "Service：不属于任何机器的地址，谁来应答？",
        ),
        60,
    ),
    Lecture(
        "workloads",
        Words(
            "Workloads: from kubectl apply to an answered request",
            "工作负载：从 kubectl apply 到第一个应答",
        ),
        60,
    ),
    Lecture("pods", Words("Pods: what happens on a node", "Pod：节点上发生了什么"), 60),
    Lecture(
        "scaling",
        Words("StatefulSets, DaemonSets and autoscaling", "StatefulSet、DaemonSet 与自动扩缩"),
        60,
    ),
)
"""The finished lectures, in the order of the course."""


def names() -> dict[str, Words]:
    """Return all names for `k8sedu slides NAME`: the lectures, then the finished lessons.

    >>> list(names())[:4]
    ['raft', 'raft_replication', 'etcd', 'borg_cell']
    """
    ready = {lesson.file.removesuffix(".ipynb"): lesson.title for lesson in LESSONS if lesson.ready}
    return {lecture.name: lecture.title for lecture in LECTURES} | ready


def find_deck_notebook(name: str, language: str | None = None) -> Path:
    """Return the notebook of the deck with this name or file, in the given language if there is a
    translation. A lesson also answers to its name without a number, or with its former number.

    Raises:
        NotebookError: neither exists.
    """
    file = resolve_renumbered_path(Path(name))
    if file.is_file():
        return find_translation(file, language)
    files_by_name = {
        alias.removesuffix(".ipynb"): lesson.file
        for lesson in LESSONS
        for alias in (lesson.name, lesson.former_file, lesson.file)
        if alias and lesson.ready
    }
    files_by_name |= {lecture.name: lecture.file for lecture in LECTURES}
    if name not in files_by_name:
        raise NotebookError(
            f"{name!r} is neither a file nor a built-in deck; pass a notebook or one of"
            f" {', '.join(names())}"
        )
    return find_translation(lessons.home() / files_by_name[name], language)
