"""The "what if" questions in the lectures' speaker notes have the outcomes that the notes state.

Each test reads the lines from a note, and types them into the lab of that slide's run. It then
describes what has happened, and looks for that sentence in the English and the Chinese note.
"""

import ast
import re
from collections import Counter
from collections.abc import Callable
from functools import cache
from typing import Any, NamedTuple

import pytest
from support.picture_laws import said

from k8sedu import Words
from k8sedu.slides import catalogue
from k8sedu.trace import Trace
from k8sedu.trace.script import REFUSED
from k8sedu.web.pages.notebook import read

WHAT_IF = {
    "en": r"\*\*What if .+?\?\*\* At the last step, type (`[^`]+`(?:, then `[^`]+`)*)\. (.+)",
    "zh": r"\*\*如果.+?？\*\* 在最后一步输入 (`[^`]+`(?:，再输入 `[^`]+`)*)。(.+)",
}
"""A question with its lines (group 1), and with its outcome and the reason for it (group 2)."""


class WhatIf(NamedTuple):
    """The lines and the answer of a question in a note."""

    lines: list[str]
    answer: str


class Experiment(NamedTuple):
    """A slide's run, and the lab in which its lines were typed."""

    original: Trace
    lab: Any

    @property
    def run(self) -> Trace:
        """The run with the new lines."""
        return self.lab.trace

    @property
    def state(self) -> Any:
        """The state at the moment on screen."""
        return self.run.at(self.lab.now_us).frame

    @property
    def picture(self) -> str:
        """The labels on screen."""
        return " | ".join(said(self.lab.film.frames[self.lab.step]).values())

    def list_new_steps(self, kind: str) -> list[Any]:
        """Return the steps that the slide's own run does not have."""
        return list(self.run.where(kind))[len(self.original.where(kind)) :]

    def list_customers(self, *, after_s: float) -> Any:
        """Return the customers who arrived this long after the slide's run, and have left."""
        customers = self.run.to_dataframe("customers")
        is_late = customers.time_ms > self.original[-1].time_ms + 1_000 * after_s
        return customers[is_late & (customers.outcome != "waiting")]


def describe_second_failover(experiment: Experiment) -> Words:
    (win,) = experiment.list_new_steps("become_leader")
    assert (win.detail.votes, experiment.picture.count("| down | led")) == (3, 2)
    return Words(
        f"{win.actor} wins term {win.detail.term} with the votes of all three survivors.",
        f"{win.actor} 得到全部三台幸存服务器的选票，赢得任期 {win.detail.term}。",
    )


def describe_late_commit(experiment: Experiment) -> Words:
    assert not experiment.list_new_steps("client_request")
    holders, size = re.search(r"soup: on (\d) of (\d), committed", experiment.picture).groups()
    return Words(
        f"Soup is then on {holders} of {size} servers, and committed.",
        f"soup 随即存到了 {size} 台中的 {holders} 台上，得以提交。",
    )


def describe_log_repair(experiment: Experiment) -> Words:
    (win,) = experiment.list_new_steps("become_leader")
    (cut,) = experiment.list_new_steps("truncate")
    assert all(entry.term != 2 for entry in experiment.state.nodes[cut.actor].log)
    term = win.detail.term
    return Words(
        f"{win.actor} wins term {term}, and {cut.actor} loses {cut.detail.entries} entries.",
        f"{win.actor} 赢得任期 {term}，{cut.actor} 失去 {cut.detail.entries} 个条目。",
    )


def describe_stuck_removal(experiment: Experiment) -> Words:
    holders, size = re.search(r"−n4: on (\d) of (\d), no majority", experiment.picture).groups()
    return Words(
        f"The removal reaches only {holders} of {size} members, so it is stuck, too.",
        f"这次移除只到达 {size} 个成员中的 {holders} 个，所以同样卡住了。",
    )


def describe_compaction(experiment: Experiment) -> Words:
    values = re.findall(r"pizza|tea|soup|rice", experiment.picture)
    return Words(f"Only {' and '.join(values)} remain.", f"只剩下 {' 和 '.join(values)}。")


def describe_silent_watch(experiment: Experiment) -> Words:
    assert "put dinner tea | timed out" in experiment.picture
    assert "dinner = rice" in experiment.picture
    assert "dinner = tea" not in experiment.picture
    return Words("The write times out, and c2 gets no event.", "写入超时，c2 收不到任何事件。")


def describe_small_node(experiment: Experiment) -> Words:
    assert experiment.state.tasks["big/0"].state == "pending"
    needed, free = re.search(r"c2 \|.*needs (\d+) GiB, (\d+) GiB free", experiment.picture).groups()
    return Words(
        f"big stays Pending: it needs {needed} GiB, and c2 has {free} GiB.",
        f"big 仍是 Pending：它需要 {needed} GiB，而 c2 只有 {free} GiB。",
    )


def describe_even_spread(experiment: Experiment) -> Words:
    tasks = experiment.state.tasks.values()
    zones = Counter(task.machine[0] for task in tasks if task.state == "running")
    assert zones == {"a": 2, "b": 2, "c": 2}
    return Words("All six Pods run, two in each zone.", "六个 Pod 全部运行，每个区域两个。")


def describe_cell_without_master(experiment: Experiment) -> Words:
    assert experiment.list_new_steps("master_lost")
    assert not experiment.list_new_steps("master_ready")
    count = sum(len(borglet.tasks) for borglet in experiment.state.more.borglets.values())
    return Words(
        f"No new master is elected, and all {count} tasks keep running.",
        f"选不出新主控，而 {count} 个任务全都继续运行。",
    )


def describe_preemption(experiment: Experiment) -> Words:
    (preemption,) = experiment.list_new_steps("preempt")
    assert experiment.state.tasks["alerts/0"].state == "running"
    job = experiment.state.tasks[preemption.detail.task].job
    return Words(f"It preempts one task of {job}.", f"它抢占了 {job} 的一个任务。")


def describe_new_replica_set(experiment: Experiment) -> Words:
    pods = experiment.state.pods
    assert len(experiment.state.sets) == 1
    assert all(pod.ready for pod in pods.values())
    assert not pods.keys() & experiment.original[-1].frame.pods.keys()
    return Words(
        f"The ReplicaSet comes back, with {len(pods)} new Pods.",
        f"ReplicaSet 会重新出现，带着 {len(pods)} 个新 Pod。",
    )


def describe_adoption(experiment: Experiment) -> Words:
    pods = experiment.state.pods
    before = experiment.original[-1].frame.pods
    (released,) = (name for name, pod in before.items() if not pod.owner)
    assert released in pods
    assert len(before.keys() - pods.keys()) == 1
    assert all(pod.owner for pod in pods.values())
    return Words(
        "The ReplicaSet adopts the old Pod, and deletes another one.",
        "ReplicaSet 收养旧 Pod，并删除另一个 Pod。",
    )


def describe_least_connections(experiment: Experiment) -> Words:
    lengths = experiment.run.to_dataframe("queues").groupby("time_ms").length
    gaps = lengths.max() - lengths.min()
    end_ms = experiment.original[-1].time_ms
    assert 3 * gaps.loc[end_ms + 1_000 :].mean() < gaps.loc[:end_ms].mean()
    return Words("The queues even out.", "各个队列变得差不多一样长。")


def describe_lasting_storm(experiment: Experiment) -> Words:
    customers = experiment.list_customers(after_s=8)
    assert set(customers.pod).isdisjoint(experiment.original.to_dataframe("customers").pod)
    assert (customers.outcome == "timed out").mean() > 0.5
    return Words(
        "The storm moves to the new Pods, and customers are lost again.",
        "风暴转移到新 Pod 上，顾客再次流失。",
    )


def describe_diluted_hang(experiment: Experiment) -> Words:
    assert [pod.ready for pod in experiment.state.pods.values()] == [True] * 6
    lost_share = (experiment.list_customers(after_s=3).outcome == "timed out").mean()
    assert 1 / 8 < lost_share < 1 / 4.5
    return Words("About one customer in six is still lost.", "仍有大约六分之一的顾客流失。")


def describe_further_restarts(experiment: Experiment) -> Words:
    before = experiment.original[-1].frame.pods
    count = sum(pod.restarts > before[name].restarts for name, pod in experiment.state.pods.items())
    return Words(
        f"Within 20 s, all {count} containers are restarted again.",
        f"20 秒之内，{count} 个容器全都再次重启。",
    )


def describe_drain(experiment: Experiment) -> Words:
    (node,) = (name for name, node in experiment.state.nodes.items() if node.unschedulable)
    assert experiment.run.where("answer")[-1].detail.lines[-1].endswith("drained")
    assert experiment.state.pods == experiment.original[-1].frame.pods
    return Words(
        f"{node} is cordoned, but keeps its collector.",
        f"{node} 被标记为不可调度，但它的收集器还在。",
    )


def describe_corrected_count(experiment: Experiment) -> Words:
    statuses = experiment.list_new_steps("status")
    first, second = (step.detail.wanted for step in statuses if "wanted" in step.detail)
    assert "timed out" in set(experiment.list_customers(after_s=0).outcome)
    return Words(
        f"The autoscaler returns to {first} and then {second} Pods, but customers are lost",
        f"自动扩缩器先恢复到 {first} 个 Pod，再到 {second} 个，但其间有顾客流失。",
    )


OUTCOMES: dict[tuple[str, str], tuple[float, Callable[[Experiment], Words]]] = {
    ("raft", "crash-film"): (0.1, describe_second_failover),
    ("raft", "four-film"): (0.3, describe_late_commit),
    ("raft_replication", "restriction-film"): (0.1, describe_log_repair),
    ("raft_replication", "voter-film"): (1, describe_stuck_removal),
    ("etcd", "compact-film"): (0, describe_compaction),
    ("etcd", "watch-lanes-picture"): (8, describe_silent_watch),
    ("scheduler", "pending-film"): (5, describe_small_node),
    ("scheduler", "zones-out-film"): (5, describe_even_spread),
    ("borg_cell", "failover-film"): (30, describe_cell_without_master),
    ("borg_cell", "cascade-film"): (3, describe_preemption),
    ("workloads", "loop-film"): (10, describe_new_replica_set),
    ("workloads", "label-film"): (5, describe_adoption),
    ("services", "many-film"): (10, describe_least_connections),
    ("services", "storm-film"): (15, describe_lasting_storm),
    ("pods", "night-film"): (20, describe_diluted_hang),
    ("pods", "load-film"): (20, describe_further_restarts),
    ("scaling", "join-film"): (5, describe_drain),
    ("scaling", "jump-film"): (21, describe_corrected_count),
}
"""Lecture and cell → the seconds for which the lab runs after the lines, and what it then shows."""


@cache
def read_what_ifs(lecture: str, language: str) -> dict[str, WhatIf]:
    """Return a lecture's questions by the ID of their slide's walkthrough."""
    what_ifs = {}
    picture = ""
    for cell in read(catalogue.find_deck_notebook(lecture, language)).cells:
        if cell.slide_type == "slide":
            picture = ""
        elif ".walkthrough(" in cell.source:
            picture = cell.id
        elif cell.slide_type == "notes" and (match := re.search(WHAT_IF[language], cell.source)):
            what_ifs[picture] = WhatIf(re.findall(r"`(.+?)`", match[1]), match[2])
    return what_ifs


def list_names(statement: ast.stmt, context: type[ast.expr_context]) -> set[str]:
    """Return the names that a statement reads (`ast.Load`) or defines (`ast.Store`)."""
    nodes = list(ast.walk(statement))
    names = {n.id for n in nodes if isinstance(n, ast.Name) and isinstance(n.ctx, context)}
    if context is ast.Store:
        names |= {n.name for n in nodes if isinstance(n, ast.alias | ast.FunctionDef)}
    return names


def open_at_last_step(lecture: str, picture: str) -> Experiment:
    """Open the lab of a cell's walkthrough. Only the statements that it needs are executed."""
    cells = [c for c in read(catalogue.find_deck_notebook(lecture)).cells if c.kind == "code"]
    cells = cells[: [cell.id for cell in cells].index(picture) + 1]
    *earlier, last = (statement for cell in cells for statement in ast.parse(cell.source).body)
    missing_names = list_names(last, ast.Load)
    setup: list[ast.stmt] = []
    for statement in reversed(earlier):
        if defined_names := missing_names & list_names(statement, ast.Store):
            setup.insert(0, statement)
            missing_names = (missing_names - defined_names) | list_names(statement, ast.Load)
    variables: dict[str, Any] = {}
    exec("\n".join(map(ast.unparse, setup)), variables)

    call = last.value
    run = variables["slide_run"] = eval(ast.unparse(call.func.value), variables)
    call.func.value = ast.Name("slide_run")
    film = eval(ast.unparse(call), variables).film
    view = next((word.value.value for word in call.keywords if word.arg == "view"), None)
    lab = run.lab(None if view == "architecture" else view)  # that view has no lab of its own
    lab.stand_at((film.lecture or film).frames[-1].time_us)
    return Experiment(run, lab)


@pytest.mark.parametrize("lecture", [lecture.name for lecture in catalogue.LECTURES])
def test_a_lecture_has_two_tested_questions(lecture: str) -> None:
    """Both languages have them on the same slides, with the same lines."""
    english = read_what_ifs(lecture, "en")
    chinese = read_what_ifs(lecture, "zh")
    assert len(english) == 2
    assert list(english) == list(chinese) == [cell for name, cell in OUTCOMES if name == lecture]
    assert all(english[cell].lines == chinese[cell].lines for cell in english)


@pytest.mark.parametrize(("lecture", "picture"), OUTCOMES)
def test_the_lines_have_the_stated_outcome(lecture: str, picture: str) -> None:
    """The lab accepts every line, and the answer in the note begins with what it then shows."""
    seconds, describe_outcome = OUTCOMES[lecture, picture]
    experiment = open_at_last_step(lecture, picture)
    lines = read_what_ifs(lecture, "en")[picture].lines
    for line in lines:
        experiment.lab.type(line)
    experiment.lab.wait(seconds)
    new_lines = list(experiment.run.script)[len(experiment.original.script) :]
    assert [line.outcome != REFUSED for line in new_lines] == [True] * len(lines)
    outcome = describe_outcome(experiment)
    for language in ("en", "zh"):
        assert read_what_ifs(lecture, language)[picture].answer.startswith(outcome.in_(language))
