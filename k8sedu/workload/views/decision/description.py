"""A board in words: the machines, the queue, the decision so far, the master, and the history.

What a machine runs has a row of its own, which stays the same while verdicts and scores change.

`Row` is a machine of the board, whereas `StateRow` is a line of the description. The last argument
of a `StateRow` names the part of the picture with which it is hidden.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import groupby

from k8sedu.language import Words, as_bilingual, join_with_and, join_with_commas, plural, say
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow
from k8sedu.workload.views.decision.amounts import NAMES, amount
from k8sedu.workload.views.decision.board import (
    FILTER,
    OUTCOME,
    SCORE,
    Amounts,
    Attribute,
    Board,
    Hidden,
    Row,
    Score,
    Section,
    Task,
    Verdict,
)
from k8sedu.workload.views.decision.history import Excerpt, count_omitted, format_time

MAX_QUEUED = 24
"""The groups of tasks that a part of the queue lists, which is more than any form draws."""
STATES = {
    "acting": Words("the current task", "当前任务"),
    "planned": Words("nominated", "已提名"),
    "victim": Words("displaced", "被挤出"),
    "lifted": Words("left out", "未计入"),
    "lost": Words("stopped by the crash", "已因崩溃而终止"),
}
SPACE = as_bilingual(" ")
AND = Words(" and ", "、")


def describe_board(board: Board, rows: Sequence[Row], hidden: Hidden) -> Description:
    """Describe a board whose form has room for these rows."""
    return (
        *describe_status(board),
        *describe_machines(board, rows, hidden),
        *describe_queue(board.queue),
        *describe_decision(board, rows),
    )


def describe_machines(board: Board, rows: Sequence[Row], hidden: Hidden) -> Iterator[StateRow]:
    """Yield what each machine has and runs, and the count of the other machines."""
    for row in rows:
        # Without the verdict and the score, the cache hits throughout a decision.
        plain_row = row._replace(verdict=None, score=None)
        yield _describe_machine(plain_row, board.resources, board.attributes)
    if hidden.machines:
        yield StateRow(count_hidden(hidden, board.terms.machine), parts="nodes")


@lru_cache(maxsize=64)
def describe_queue(queue: tuple[Section, ...]) -> Description:
    """Return a row for each part of the queue, with its tasks in their order."""
    if not queue:
        return (StateRow(Words("No task is pending", "没有任务在等待"), parts="queue"),)
    return tuple(map(_describe_section, queue))


def describe_decision(board: Board, rows: Sequence[Row]) -> Iterator[StateRow]:
    """Yield the request, the verdicts, the scores and the outcome, as far as they are known."""
    headings = board.terms.headings
    if board.task is not None:
        subject = Words(f"Task {board.task.name}", f"任务 {board.task.name}")
        facts = [Fact(board.needs)]
        # `asks` is set where the picture draws the request beside a machine's free room.
        if compared := [row.name for row in rows if row.verdict and row.verdict.asks]:
            names = join_with_and(compared)
            text = Words(f"compared with the room on {names.en}", f"与 {names.zh} 的空闲资源对比")
            facts.append(Fact(text, "nodes"))
        yield StateRow(subject, tuple(facts), "request")
    if verdicts := tuple(_describe_verdicts(rows)):
        subject = Words("Notes", "备注") if board.stage is None else headings[FILTER]
        yield StateRow(subject, verdicts, "filter")
    scores = [_describe_score(row.name, row.score) for row in rows if row.score]
    if scores or board.unscored:
        yield StateRow(headings[SCORE], tuple(scores) or (Fact(board.unscored),), "scores")
    outcome = [Fact(board.outcome)] if board.outcome else []
    if board.chosen:
        outcome.insert(0, Fact(Words(f"{board.chosen} is chosen", f"选中 {board.chosen}")))
    if outcome:
        yield StateRow(headings[OUTCOME], tuple(outcome), "placement")


def describe_history(excerpt: Excerpt) -> Iterator[StateRow]:
    """Yield the events that are drawn."""
    for event, _ in excerpt.entries:
        time = format_time(event.time_us)
        yield StateRow(Words(f"At {time}", f"{time} 时"), (Fact(event.text),), "placement")
    if excerpt.omitted:
        yield StateRow(count_omitted(excerpt.omitted), parts="placement")


def count_hidden(hidden: Hidden, machine: Words) -> Words:
    """Return the line for the machines without a row."""
    machine_count = plural(hidden.machines, f"more {machine.en}")
    parts = [Words(f"+{machine_count}", f"另有{machine.zh} {hidden.machines} 个")]
    if hidden.down:
        parts.append(Words(f"{hidden.down} down", f"{hidden.down} 个失效"))
    if hidden.feasible:
        parts.append(Words(f"{hidden.feasible} feasible", f"{hidden.feasible} 个可行"))
    if hidden.rejected:
        parts.append(Words(f"{hidden.rejected} rejected", f"{hidden.rejected} 个被排除"))
    if hidden.tasks and not (hidden.feasible or hidden.rejected):
        parts.append(Words(f"with {plural(hidden.tasks, 'task')}", f"共 {hidden.tasks} 个任务"))
    return join_with_commas(parts)


def describe_status(board: Board) -> Iterator[StateRow]:
    """Yield the time, and the state of the master and its replicas."""
    if board.clock_us is not None:
        yield StateRow(Words("Time", "时间"), (Fact(format_time(board.clock_us)),), "status")
    if board.status:
        yield StateRow(board.status, parts="status")
    if board.replicas:
        yield _describe_replicas(tuple(replica.about for replica in board.replicas))


@lru_cache(maxsize=16)
def _describe_replicas(replicas: tuple[Words, ...]) -> StateRow:
    roles = join_with_commas(replicas, Words("; ", "；"))
    return StateRow(Words("Replicas of the master", "主控的副本"), (Fact(roles),), "status")


@lru_cache(maxsize=512)
def _describe_machine(
    row: Row, resources: tuple[str, ...], attributes: tuple[Attribute, ...]
) -> StateRow:
    facts: list[str | Words] = [Words("out of service", "不可用")] if row.is_down else []
    facts += [f"{key.name}={value}" for key, value in zip(attributes, row.attributes, strict=False)]
    facts += row.notes
    if resources:
        # A planned task is not on the machine yet, so its room still counts as free.
        present = row._replace(tasks=tuple(task for task in row.tasks if task.state != "planned"))
        free = tuple(max(capacity - present.used(n), 0) for n, capacity in enumerate(row.capacity))
        facts.append(_format_amounts(Words("capacity {}", "容量 {}"), resources, row.capacity))
        if not row.is_down:
            facts.append(_format_amounts(Words("{} free", "空闲 {}"), resources, free))
    tasks = join_with_commas(_format_tasks(group, resources) for group in _group_tasks(row.tasks))
    runs = Words(f"runs {tasks.en}", f"运行 {tasks.zh}")
    facts.append(runs if row.tasks else Words("empty", "空"))
    return StateRow(row.name, tuple(map(Fact, facts)), "nodes")


@lru_cache(maxsize=128)
def _describe_section(section: Section) -> StateRow:
    facts = []
    unlisted = 0
    for index, group in enumerate(_group_tasks(section.tasks)):
        # A task in a special state, such as the current one, is listed wherever it is in the queue.
        if index < MAX_QUEUED or group[0].state:
            first, *others = group
            if section.has_users and first.tag:
                first = first._replace(tag=say("user {u}", "用户 {u}", u=first.tag))
            facts.append(Fact(_format_tasks((first, *others), ())))
        else:
            unlisted += len(group)
    if unlisted:
        facts.append(Fact(Words(f"and {unlisted} more", f"另有 {unlisted} 个")))
    subject = join_with_commas(
        filter(None, (Words("Pending", "等待中"), section.title, section.aside))
    )
    return StateRow(subject, tuple(facts), "queue")


def _group_tasks(tasks: Iterable[Task]) -> Iterator[tuple[Task, ...]]:
    """Yield neighbors of one job that differ only in their names."""

    def identify(task: Task) -> tuple[object, ...]:
        return task.name.rpartition("/")[0], task.request, task.tag, STATES.get(task.state)

    return (tuple(group) for _, group in groupby(tasks, identify))


@lru_cache(maxsize=1024)
def _format_tasks(tasks: tuple[Task, ...], resources: tuple[str, ...]) -> Words:
    first = tasks[0]
    details = [first.tag, STATES.get(first.state, "")]
    if resources and any(first.request):
        sentence = Words("{} each", "各 {}") if len(tasks) > 1 else as_bilingual("{}")
        details.append(_format_amounts(sentence, resources, first.request))
    return _add_details(_list_names([task.name for task in tasks]), filter(None, details))


def _list_names(names: list[str]) -> Words:
    """Return names, or their range if they are numbered in a row.

    >>> _list_names(["web/2", "web/3", "web/4"]).en, _list_names(["web/2", "web/4"]).en
    ('web/2 to web/4', 'web/2 and web/4')
    """
    job, _, first = names[0].rpartition("/")
    numbers = range(int(first), int(first) + len(names)) if first.isdecimal() else ()
    if len(names) > 2 and names == [f"{job}/{number}" for number in numbers]:
        return Words(f"{names[0]} to {names[-1]}", f"{names[0]} 至 {names[-1]}")
    return join_with_and(names)


@lru_cache(maxsize=1024)
def _format_amounts(template: Words, resources: tuple[str, ...], amounts: Amounts) -> Words:
    text = join_with_commas(map(_format_amount, resources, amounts, strict=False), AND)
    return Words(template.en.format(text.en), template.zh.format(text.zh))


def _format_amount(resource: str, value: int) -> str | Words:
    if resource == "memory" and not value:
        return "0 GiB"
    return amount(resource, value) if resource in NAMES else str(value)


def _describe_verdicts(rows: Sequence[Row]) -> Iterator[Fact]:
    """Yield each verdict once, with all machines that have it."""
    machines: dict[Words, list[str]] = {}
    for row in rows:
        if row.verdict:
            # An "exposed" task becomes a victim if its machine is chosen.
            victims = tuple(task.name for task in row.tasks if task.state == "exposed")
            machines.setdefault(_format_verdict(row.verdict, victims), []).append(row.name)
    return (
        Fact(_add_details(join_with_and(names), [verdict])) for verdict, names in machines.items()
    )


@lru_cache(maxsize=256)
def _format_verdict(verdict: Verdict, victims: tuple[str, ...]) -> Words:
    clauses = list(verdict.reasons)
    if verdict.sign == "cross":
        clauses.insert(0, Words("rejected", "被排除"))
    if victims:
        clauses.append(say("would displace {x}", "将挤出 {x}", x=join_with_and(victims)))
    return join_with_commas(dict.fromkeys(clauses), Words("; ", "；"))


@lru_cache(maxsize=256)
def _describe_score(machine: str, score: Score) -> Fact:
    terms = (join_with_commas(term, SPACE) for term in score.terms)
    return Fact(_add_details(as_bilingual(f"{machine} {score.total}"), terms))


def _add_details(text: Words, details: Iterable[str | Words]) -> Words:
    note = join_with_commas(details)
    return Words(f"{text.en} ({note.en})", f"{text.zh}（{note.zh}）") if note.en else text
