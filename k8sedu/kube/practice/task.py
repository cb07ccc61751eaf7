"""A practice task: a cluster with a problem, what to achieve, and how to judge the result.

A task is a function that chooses names, numbers and sometimes the cause of the problem at random.
So each seed gives a different cluster, and a memorized answer does not help:

    def task(random: Random) -> Task:
        app = random.choice(("web", "shop"))
        return Task(title=Words("Undo, undo", "越退越错"), files={f"{app}.yaml": …}, …)

Times in `solution` and in the sessions of `mistakes` count from the moment when the student begins,
times in `afterwards` from the moment when the cluster has settled after the last command.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from random import Random
from types import MappingProxyType
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.language import Words

type Group = Literal[
    "workloads", "services", "configuration", "storage", "cluster", "troubleshooting"
]
type Level = Literal["easy", "medium", "hard"]
GROUPS: Mapping[Group, Words] = {
    "workloads": Words("Workloads", "工作负载"),
    "services": Words("Services and networking", "服务与网络"),
    "configuration": Words("Configuration", "配置"),
    "storage": Words("Storage", "存储"),
    "cluster": Words("Cluster and nodes", "集群与节点"),
    "troubleshooting": Words("Troubleshooting", "故障排查"),
}
LEVELS: Mapping[Level, Words] = {
    "easy": Words("easy", "简单"),
    "medium": Words("medium", "中等"),
    "hard": Words("hard", "困难"),
}

ENDPOINT = "ENDPOINT"
"""In a script or a hint, `=ENDPOINT` stands for the URL of etcd, whose port differs each time."""


class Script(NamedTuple):
    """What a student does with real programs, such as helm.

    Args:
        commands: one command per line, or a pause such as `skip 30s`. No shell runs them, so there
            are no pipes or variables. The cluster's clock stands still during a command, so a
            command must not wait for a rollout.
        files: path in the student's folder → the text that is written before the first command.
    """

    commands: str
    files: Mapping[str, str] = MappingProxyType({})

    @property
    def lines(self) -> list[str]:
        """The commands and pauses, without indentation."""
        return [line.strip() for line in self.commands.splitlines() if line.strip()]


class Inspection(NamedTuple):
    """A command whose output the checks need. It runs in a copy of the student's folder, without a
    cluster.

    Args:
        command: the command, such as "kubectl kustomize overlays/production".
        files: path → a text that replaces the file in the copy, to test how the student's files
            react to a change.
    """

    command: str
    files: Mapping[str, str] = MappingProxyType({})


type Session = str | Callable[[State], str] | Script
"""Commands with their times, one per line. If a command contains a generated name, use a function
instead: it returns the commands for the cluster as the student finds it. A task with `programs`
uses scripts.
"""


class TaskError(K8sEduError, ValueError):
    """Raised for an unknown task, or for a file that does not define one."""


class NeedsTerminalError(TaskError):
    """Raised if a task with real programs is opened outside a terminal."""

    def _render_traceback_(self) -> list[str]:
        """Make Jupyter show only the sentence, because the student's code has no mistake."""
        return [str(self)]


class Check(NamedTuple):
    """One condition of a task.

    Args:
        name: the condition in a few words, as the story announces it.
        problem: returns one sentence on what is wrong, or None if the condition holds.
    """

    name: Words
    problem: Callable[[Attempt], Words | None]


class Mistake(NamedTuple):
    """A tempting solution that does not pass.

    Args:
        name: what the student does, and why it looks right.
        session: the commands of this solution.
        fails: the English names of the checks that fail.
    """

    name: Words
    session: Session
    fails: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Task:
    """A task with the values of one seed.

    Args:
        title: a short title.
        group: the part of the exam to which it belongs.
        level: how difficult it is.
        minutes: how long a student who knows the topic needs.
        story: what has happened, as a colleague would tell it: symptoms, not causes.
        goal: what the student has to achieve, including everything that is checked.
        prepare: the lines that create the situation, in the grammar of scenarios.
        begin_s: the time at which the student takes over.
        checks: the conditions.
        rules: conditions that are reported only if they are broken, such as `rules.GROUND_RULES`.
        hints: hints, which begin with a question and end with the command.
        solution: a good session.
        mistakes: tempting solutions that do not pass.
        lesson: one sentence that is worth remembering when you are on call: what is faster or
            safer.
        files: the manifests in the student's folder. `prepare` can use them, too.
        hidden_files: the manifests that are not in the student's folder, because they would give
            something away: those of the solution, of mistakes, and of what has happened or will
            happen.
        settle_s: how long the cluster may take to settle after the last command.
        patience_s: how much longer the judge waits while a Deployment has not finished its rollout.
        afterwards: the lines of events after the cluster has settled, such as the start of a sale.
        watch_s: how long the cluster continues after it has settled, before it is checked.
        nodes: the number of nodes.
        proxy_sync_ms: the minimum time between two syncs of a kube-proxy.
        programs: the real programs that the task needs: "helm", "kubectl" or "etcdctl". With
            "etcdctl", the cluster's etcd is served, too.
        setup: the commands of real programs that complete the situation. They run after the last
            line of `prepare`, and must end before `begin_s`.
        inspections: the commands whose output the checks find in `Attempt.folder`.
    """

    title: Words
    group: Group
    level: Level
    minutes: int
    story: Words
    goal: Words
    prepare: str
    begin_s: int
    checks: tuple[Check, ...]
    hints: tuple[Words, ...]
    solution: Session
    mistakes: tuple[Mistake, ...]
    lesson: Words
    files: Mapping[str, str] = field(default_factory=dict)
    hidden_files: Mapping[str, str] = field(default_factory=dict)
    rules: tuple[Check, ...] = ()
    settle_s: int = 60
    patience_s: int = 300
    afterwards: str = ""
    watch_s: int = 60
    nodes: int = 3
    proxy_sync_ms: int = 1_000
    programs: tuple[str, ...] = ()
    setup: Script | None = None
    inspections: tuple[Inspection, ...] = ()

    @property
    def all_files(self) -> dict[str, str]:
        """The manifests that the lines of the task can use."""
        return {**self.hidden_files, **self.files}


type TaskFactory = Callable[[Random], Task]
"""The function `task` of a task's file."""
