"""The course as a whole: its parts, the paths through it, and the lectures and homework that
belong to each lesson.

The map, the site and the tables in `docs/guides/course.md` come from here and from `lesson_list`,
so they cannot disagree.

A complete system has a model, views, a lab, a lesson, a deck and homework. If one of the last four
is missing, its cell in the table is empty. Homework about several systems is listed next to the
last lesson that it needs.

Left out: dates.
"""

from collections.abc import Container
from typing import NamedTuple

from k8sedu.course.lesson_list import LESSONS, Lesson, named
from k8sedu.language import Words

LECTURES = {
    "raft_election": "raft",
    "raft_log": "raft_replication",
    "two_trees": "etcd",
    "borg": "borg_cell",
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
    "all_of_raft": "whole_raft",
    "break_controller": "controllers",
}
"""Lesson → the homework that follows it, such as `k8sedu homework release raft`."""


class Part(NamedTuple):
    """Consecutive lessons about one subject."""

    name: str
    title: Words
    about: Words

    @property
    def lessons(self) -> tuple[Lesson, ...]:
        """Return the lessons of this part, without planned ones."""
        return tuple(lesson for lesson in LESSONS if lesson.part == self.name and lesson.ready)


FOUNDATIONS = (
    Part(
        "raft",
        Words("Raft", "Raft"),
        Words("Consensus: elections and log replication", "共识：领导者选举与日志复制"),
    ),
    Part(
        "etcd",
        Words("etcd", "etcd"),
        Words("Revisions, MVCC, watches and leases", "修订版本、MVCC、监视与租约"),
    ),
    Part(
        "managers",
        Words("Cluster managers", "集群管理器"),
        Words("Docker, Mesos, Swarm and Borg", "Docker、Mesos、Swarm 与 Borg"),
    ),
)
"""The parts about what Kubernetes is built on, and what came before it."""

KUBERNETES = (
    Part(
        "cluster",
        Words("Kubernetes basics", "Kubernetes 入门"),
        Words("ReplicaSets, Deployments and kubectl", "ReplicaSet、Deployment 与 kubectl"),
    ),
    Part(
        "pods",
        Words("Pods and nodes", "Pod 与节点"),
        Words("The kubelet, probes and eviction", "kubelet、探针与驱逐"),
    ),
    Part(
        "controllers",
        Words("API and controllers", "API 与控制器"),
        Words("Objects, workloads and your own controller", "对象、工作负载与自己的控制器"),
    ),
    Part(
        "scheduling",
        Words("Scheduling", "调度"),
        Words("Filtering, scoring and preemption", "过滤、打分与抢占"),
    ),
    Part(
        "networking",
        Words("Networking", "网络"),
        Words("Services, kube-proxy, DNS and Ingress", "Service、kube-proxy、DNS 与 Ingress"),
    ),
    Part(
        "operations",
        Words("Operations", "生产运维"),
        Words("Releases, monitoring and troubleshooting", "发布、监控与故障排查"),
    ),
)
"""The parts about Kubernetes."""

PROTOCOLS = Part(
    "protocols",
    Words("Your own protocols", "编写协议"),
    Words("Two-phase commit, Paxos and all of Raft", "两阶段提交、Paxos 与完整的 Raft"),
)
"""The last part in both orders. It builds on the part about Raft, and no other part needs it."""

PARTS = (*FOUNDATIONS, *KUBERNETES, PROTOCOLS)
"""All parts in the order of the lessons' numbers."""


class Stage(NamedTuple):
    """A part on a path: its title and the numbers of its lessons."""

    title: Words
    lessons: tuple[int, ...]


class Path(NamedTuple):
    """A sequence of lessons, grouped by part."""

    title: Words
    stages: tuple[Stage, ...]

    @property
    def lessons(self) -> tuple[Lesson, ...]:
        """Return the lessons of all stages in order."""
        return tuple(LESSONS[number] for stage in self.stages for number in stage.lessons)


def _build_stages(*parts: Part, without: Container[str] = ()) -> tuple[Stage, ...]:
    stages = (
        Stage(
            part.title,
            tuple(lesson.number for lesson in part.lessons if lesson.name not in without),
        )
        for part in parts
    )
    return tuple(stage for stage in stages if stage.lessons)


PATHS = (
    Path(Words("Raft first", "先学 Raft"), _build_stages(*PARTS)),
    Path(
        Words("Kubernetes first", "先学 Kubernetes"),
        _build_stages(*KUBERNETES, *FOUNDATIONS, PROTOCOLS),
    ),
)
"""The two orders of the whole course. The first is the order of the numbers."""

CORE_SUBJECTS = {
    "raft_election": Words("Leader election", "领导者选举"),
    "term_and_revision": Words("Term and revision", "任期与修订版本"),
    "two_trees": Words("etcd's two trees", "etcd 的两棵树"),
    "lease": Words("Lease expiry", "租约过期"),
    "borg": Words("Borg scheduling", "Borg 的调度"),
    "kube_scheduler": Words("Pod scheduling", "Pod 的调度"),
    "service_and_endpoints": Words("Service routing", "Service 路由"),
}
"""A lesson of the core path → its subject. All other lessons, except the map, are electives."""

CORE_LESSONS = tuple(map(named, CORE_SUBJECTS))
ELECTIVE_NAMES = frozenset(lesson.name for lesson in LESSONS[1:] if lesson not in CORE_LESSONS)
CORE = Path(Words("Core path", "核心路线"), _build_stages(*PARTS, without=ELECTIVE_NAMES))
ELECTIVES = Path(Words("Electives", "选修课"), _build_stages(*PARTS, without=CORE_SUBJECTS))

WORKLOAD_SUBJECTS = {
    "one_cluster": Words("Self-healing", "自愈"),
    "replicaset": Words("ReplicaSet", "ReplicaSet"),
    "deployment": Words("Deployment", "Deployment"),
    "pod": Words("Inside a Pod", "Pod 的内部"),
    "kubelet": Words("Probes and restarts", "探针与重启"),
    "statefulset": Words("StatefulSet", "StatefulSet"),
    "daemonset": Words("DaemonSet", "DaemonSet"),
    "hpa": Words("Autoscaling", "自动扩缩"),
}
"""A lesson of the path Workloads → its subject. These electives need no other elective."""

AFTER_CORE = tuple(WORKLOAD_SUBJECTS)
"""The electives that the end of the core path suggests."""

WORKLOAD_LESSONS = tuple(map(named, AFTER_CORE))
WORKLOADS = Path(
    Words("Workloads", "工作负载"),
    _build_stages(*KUBERNETES, without=ELECTIVE_NAMES.difference(AFTER_CORE) | set(CORE_SUBJECTS)),
)
OTHER_ELECTIVES = Path(
    Words("Other electives", "其他选修课"),
    _build_stages(*PARTS, without=(*CORE_SUBJECTS, *AFTER_CORE)),
)
SHORT_PATHS = {CORE: CORE_SUBJECTS, WORKLOADS: WORKLOAD_SUBJECTS}
"""The paths through a part of the course, in their order → the subjects of their lessons."""

ALL_PATHS = (*SHORT_PATHS, *PATHS)
"""The paths from which a reader chooses. The first is the default."""


def parts_of(path: Path) -> list[Part]:
    """Return the parts in the order of a path.

    >>> [parts_of(path)[0].name for path in PATHS]
    ['raft', 'cluster']
    """
    by_title = {part.title: part for part in PARTS}
    return [by_title[stage.title] for stage in path.stages]


def span(part: Part) -> str:
    """Return the numbers of a part's first and last lesson.

    >>> span(PARTS[1])
    '7–12'
    """
    return f"{part.lessons[0].number}–{part.lessons[-1].number}"


def systems() -> tuple[str, ...]:
    """Return the systems of the course in the order of their first lessons.

    >>> systems()[:2]
    ('raft', 'etcd')
    """
    return tuple(dict.fromkeys(lesson.system for lesson in LESSONS if lesson.system))


def course_table(language: str = "en", *, folder: str = "notebooks") -> str:
    r"""Return the course as a Markdown table with a row for each part and each lesson: title,
    minutes, lab, slides, homework.

    Args:
        language: "en" or "zh".
        folder: the prefix of the links.

    >>> print("\n".join(course_table().splitlines()[3:5]))
    | | **Raft** | | | | |
    | 1 | [Raft: leader election](...) | 40 | `raft.lab` | `raft` | `core` |
    """
    head = Words(
        "| | lesson | minutes | lab | slides | homework |",
        "| | 课程 | 分钟 | 实验 | 幻灯片 | 作业 |",
    )
    rows = [
        head.in_(language),
        "|---|---|---|---|---|---|",
        _format_row(LESSONS[0], language, folder),
    ]
    for part in PARTS:
        rows.append(f"| | **{part.title.in_(language)}** | | | | |")
        rows += [_format_row(lesson, language, folder) for lesson in part.lessons]
    return "\n".join(rows)


def path_table(language: str = "en", *, folder: str = "notebooks") -> str:
    """Return the paths as a Markdown list: the parts of each, linked to their first lessons.

    >>> path_table()[:58]
    '- **Raft first**: [Raft](notebooks/01_raft_election.ipynb)'
    """
    colon = Words(": ", "：").in_(language)
    lines = []
    for path in PATHS:
        links = (
            f"[{part.title.in_(language)}]({folder}/{part.lessons[0].file}) ({span(part)})"
            for part in parts_of(path)
        )
        lines.append(f"- **{path.title.in_(language)}**{colon}{' → '.join(links)}")
    return "\n".join(lines)


def list_assignments(lesson: Lesson) -> list[str]:
    """Return the homework that follows a lesson. A path's assignment has a question on each one.

    >>> list_assignments(named("break_raft")), list_assignments(named("lease"))
    (['raft'], ['core'])
    """
    paths = {"core": CORE_LESSONS, "shop": WORKLOAD_LESSONS}
    assignments = [name for name, lessons in paths.items() if lesson in lessons]
    if lesson.name in HOMEWORK:
        assignments.append(HOMEWORK[lesson.name])
    return assignments


def _format_row(lesson: Lesson, language: str, folder: str) -> str:
    title = lesson.title.in_(language)
    deck = Words("deck", "有").in_(language)
    if lesson.name in LECTURES:
        deck = f"`{LECTURES[lesson.name]}`"
    lab = f"`{lesson.laboratory}` " if lesson.laboratory else ""
    assignments = ", ".join(f"`{name}`" for name in list_assignments(lesson))
    homework = f"{assignments} " if assignments else ""
    return (
        f"| {lesson.number} | [{title}]({folder}/{lesson.file}) | {lesson.minutes} | {lab}|"
        f" {deck} | {homework}|"
    )
