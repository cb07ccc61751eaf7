"""Write the parts of the README and the docs that list lessons; `make notebooks` calls this.

A generated part of a page is between `<!-- generated: NAME -->` and `<!-- /generated -->`.
Elsewhere on a page, a link to a lesson follows the lesson when its number changes.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from k8sedu.course import syllabus
from k8sedu.course.lesson_list import LESSONS, named
from k8sedu.course.notes import CHAPTERS
from k8sedu.course.notes.page import page as notes
from k8sedu.host.files import write_whole
from k8sedu.language import Words

GENERATED = re.compile(r"(<!-- generated: (\w+) -->\n).*?(<!-- /generated -->)", re.DOTALL)
LINK = re.compile(r"(?<=notebooks/)(zh/)?\d\d_(\w+)\.ipynb")

SELECTIONS = (
    ("consensus", "raft_election raft_log break_raft write_raft raft_in_operation"),
    ("distributed systems theory", "raft_election raft_log raft_in_operation distributed_theory"),
    (
        "writing protocols",
        "raft_election raft_log break_raft write_raft two_phase_commit paxos all_of_raft",
    ),
    (
        "a replicated store",
        "raft_election term_and_revision two_trees watch_and_txn lease wal_and_snapshot",
    ),
    ("what etcd keeps on disk", "term_and_revision two_trees wal_and_snapshot a_real_etcd"),
    ("cluster scheduling", "mesos_offers swarm borg one_workload_many_managers kube_scheduler"),
    ("the Kubernetes scheduler", "objects_and_api kube_scheduler write_a_plugin preemption"),
    ("workloads: rollouts and repairs", "one_cluster replicaset deployment objects_and_api"),
    ("what happens on a node", "pod kubelet full_node objects_and_api"),
    ("stateful applications and autoscaling", "statefulset daemonset jobs hpa whole_map"),
    ("controllers of your own", "replicaset write_controller break_controller"),
    (
        "networking",
        "one_host_many_ports service_and_endpoints kube_proxy_modes from_port_mapping_to_services"
        " dns_and_ingress pod_network",
    ),
    (
        "running in production",
        "one_cluster deployment kubectl hpa whole_map in_production observability cloud_native"
        " running_a_cluster troubleshooting",
    ),
)
"""Subjects that can be taught on their own, with the names of their lessons."""


def selection_table() -> str:
    """Return the selections with the numbers of their lessons, their lectures and their homework.

    >>> selection_table().splitlines()[5]
    '| a replicated store | 1, 7, 8, 9, 10, 11 | `raft`, `etcd` | `etcd` |'
    """
    rows = ["| you teach | lessons | lectures | homework |", "|---|---|---|---|"]
    for subject, names in SELECTIONS:
        lessons = [lesson for lesson in map(named, names.split()) if lesson.ready]
        numbers = ", ".join(str(lesson.number) for lesson in lessons)
        lectures = _as_code(syllabus.LECTURES.get(lesson.name) for lesson in lessons)
        homework = _as_code(syllabus.HOMEWORK.get(lesson.name) for lesson in lessons)
        rows.append(f"| {subject} | {numbers} | {lectures} | {homework} |")
    return "\n".join(rows)


def core_table(language: str, folder: str, path: syllabus.Path = syllabus.CORE) -> str:
    """Return the lessons of a path, with links into this folder."""
    head = Words("| | lesson | minutes | question |", "| | 课程 | 分钟 | 问题 |")
    rows = [head.in_(language), "|---|---|---|---|"]
    for lesson in path.lessons:
        link = f"[{lesson.title.in_(language)}]({folder}/{lesson.file})"
        question = lesson.asks.in_(language)
        rows.append(f"| {lesson.number} | {link} | {lesson.minutes} | {question} |")
    return "\n".join(rows)


def _as_code(names: Iterable[str | None]) -> str:
    return ", ".join(f"`{name}`" for name in names if name)


TABLES: dict[str, Callable[[], str]] = {
    "lessons": lambda: syllabus.course_table(folder="../../notebooks"),
    "selections": selection_table,
    "readme": lambda: core_table("en", "notebooks"),
    "readme_zh": lambda: core_table("zh", "notebooks/zh"),
}


def refresh_page(text: str) -> str:
    """Return a page with up-to-date tables, and the current file name in each link to a lesson.

    >>> refresh_page("[Write Raft](../notebooks/zh/34_write_raft.ipynb)")
    '[Write Raft](../notebooks/zh/04_write_raft.ipynb)'
    """
    files = {lesson.name: lesson.file for lesson in LESSONS}

    def update_link(match: re.Match[str]) -> str:
        folder, name = match.groups("")
        return folder + files[name] if name in files else match[0]

    def update_table(match: re.Match[str]) -> str:
        opening, name, closing = match.groups()
        return f"{opening}{TABLES[name]()}\n{closing}"

    return GENERATED.sub(update_table, LINK.sub(update_link, text))


def changes(project: Path) -> Iterator[tuple[Path, str]]:
    """Yield each page of a checkout that is out of date, with its new text."""
    whole_pages = {"notes.md": "en", "notes-zh.md": "zh"}
    for path in sorted([*project.glob("README*.md"), *project.glob("docs/**/*.md")]):
        text = path.read_text(encoding="utf-8")
        language = whole_pages.get(path.name)
        new_text = notes(CHAPTERS, language) if language else refresh_page(text)
        if new_text != text:
            yield path, new_text


def update(project: Path) -> list[Path]:
    """Rewrite the pages of a checkout that are out of date, and return them."""
    changed = dict(changes(project))
    for path, text in changed.items():
        write_whole(path, text)
    return list(changed)
