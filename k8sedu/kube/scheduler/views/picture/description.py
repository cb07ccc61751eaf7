"""A board in words: the queue, the rules, each node with its Pods, and the decision so far.

A verdict has a row of its own, because it changes far more often than its node does.

A `Row` is a node, and a `StateRow` is a row of the description. The latter also names the part of
the picture that it describes, such as "nodes" or "queue".
"""

from collections.abc import Iterator, Sequence
from functools import lru_cache

from k8sedu.kube.scheduler.views.picture import header
from k8sedu.kube.scheduler.views.picture.cards import NO_PODS, format_amount, is_comparison
from k8sedu.kube.scheduler.views.picture.chips import group_pods
from k8sedu.kube.scheduler.views.picture.folding import NodeGroup, count_hidden
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words, as_bilingual, join_with_and, join_with_commas, plural, say
from k8sedu.stage.layout.labels import NO_LABELS
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow
from k8sedu.workload.views.decision.amounts import IN_BYTES, amount, name_of
from k8sedu.workload.views.decision.board import (
    FILTER,
    OUTCOME,
    SCORE,
    Board,
    Demand,
    Row,
    Score,
    Section,
    Task,
    ZoneCount,
)

MAX_NAMED_PODS = 4
"""If an owner has more Pods than this, they are counted instead of listed."""
MAX_SIZED_GROUPS = 4
"""With more owners than this on a node, their shares of the bars are too small to read."""
STAGE_PARTS = {FILTER: "filter", SCORE: "scores", OUTCOME: "placement"}
FOOTNOTE_PARTS = {"script": "status", "budgets": "nodes", "labels": "nodes"}
STATES = {
    "acting": Words("in focus", "当前关注"),
    "planned": Words("only planned here", "仅计划放在这里"),
    "exposed": Words("would be evicted", "可能被驱逐"),
    "victim": POD_LOOKS["Terminating"].words,
    "lifted": Words("removed in the dry run", "试算中被移走"),
}
SIGNS = {
    "check": Words("feasible", "可行"),
    "cross": Words("rejected", "被排除"),
    "swap": Words("a candidate for preemption", "抢占的候选节点"),
    "flag": Words("nominated", "被提名"),
}
EMPTY_QUEUE = StateRow(Words("No Pod is pending", "没有 Pod 在等待"), parts="queue")


def describe_board(
    board: Board, groups: Sequence[NodeGroup], demands: Sequence[Demand]
) -> Description:
    """Return the rows of a board whose nodes are drawn in these groups, below these demands."""
    rows = list(_describe_status(board))
    for names, row in groups:
        undecided_row = Row(row.name, row.capacity, row.tasks, notes=row.notes, zone=row.zone)
        rows.append(_describe_node(names, undecided_row, board.resources))
    if board.hidden.machines:
        hidden_count, *verdicts = count_hidden(board.hidden)
        rows.append(StateRow(hidden_count, tuple(map(Fact, verdicts)), "nodes"))
    rows += map(_describe_zone, board.zone_counts)
    for note in board.footnotes:
        facts = tuple(map(Fact, note.wordings[0]))
        rows.append(StateRow(note.heading, facts, FOOTNOTE_PARTS[note.topic]))
    rows += map(_describe_queue, board.queue) if board.queue else [EMPTY_QUEUE]
    rows += map(_describe_demand, demands)
    for names, row in groups:
        if row.verdict:
            parts = "scores" if is_comparison(row) else ""
            rows.append(_describe_verdict(names, row.verdict.sign, row.verdict.reasons, parts))
    rows += (_describe_score(names, row.score) for names, row in groups if row.score)
    return *rows, *_describe_decision(board)


def _describe_status(board: Board) -> Iterator[StateRow]:
    if board.clock_us is not None:
        time = say("{t:.1f} s", "{t:.1f} 秒", t=board.clock_us / 1e6)
        facts = tuple(Fact(text) for text in (time, board.status) if text)
        yield StateRow(Words("Time", "时间"), facts, "status")


def _describe_decision(board: Board) -> Iterator[StateRow]:
    if board.stage:
        stage = Fact(board.terms.headings[board.stage])
        yield StateRow(Words("Stage", "阶段"), (stage,), STAGE_PARTS[board.stage])
    if board.rules:
        heading, *rules = header.select_rules(board.rules).values()
        facts = []
        for rule in rules:
            text = header.format_rule(rule)
            if rule.state == "acting":
                text = say("{x} (now)", "{x}（当前）", x=text)
            facts.append(Fact(text))
        subject = join_with_commas(filter(None, (heading.text, heading.aside)))
        yield StateRow(subject, tuple(facts), "queue")
    if board.chosen:
        yield StateRow(Words("Chosen node", "选中的节点"), (Fact(board.chosen),), "placement")
    if header.shows_outcome(board):
        yield StateRow(Words("Outcome", "结果"), (Fact(board.outcome),), "placement")


@lru_cache(maxsize=1024)
def _describe_node(names: tuple[str, ...], row: Row, resources: tuple[str, ...]) -> StateRow:
    subject = say("Node {x}", "节点 {x}", x=row.name)
    if len(names) > 1:
        templates = "{n} nodes together ({x})", "{n} 个节点合计（{x}）"
        subject = say(*templates, n=len(names), x=join_with_and(names))
    notes: list[str | Words] = [row.zone, *row.notes]
    facts = [Fact(note) for note in notes if note]
    present_pods = [pod for pod in row.tasks if pod.state not in {"planned", "lifted"}]
    for index, resource in enumerate(resources):
        unit = " GiB" if resource.startswith(IN_BYTES) else ""
        usage = say(
            "{name} {part} of {whole} requested",
            "{name} 已请求 {part} / {whole}",
            name=name_of(resource),
            part=format_amount(resource, sum(pod.request[index] for pod in present_pods)),
            whole=format_amount(resource, row.capacity[index]) + unit,
        )
        facts.append(Fact(usage))
    total = Words(f"{plural(len(present_pods), 'Pod')} in all", f"共 {len(present_pods)} 个 Pod")
    facts.append(Fact(total if present_pods else NO_PODS))
    chips = group_pods(row.tasks, NO_LABELS)
    listed_resources = resources if len(chips) <= MAX_SIZED_GROUPS else ()
    facts += (_describe_pods(chip.pods, listed_resources) for chip in chips)
    return StateRow(subject, tuple(facts), "nodes")


@lru_cache(maxsize=1024)
def _describe_pods(pods: tuple[Task, ...], resources: tuple[str, ...] = ()) -> Fact:
    """Describe the Pods of one chip, with their requests for these resources."""
    first = pods[0]
    names = join_with_and(pod.name for pod in pods)
    details = []
    if len(pods) > MAX_NAMED_PODS:
        templates = "{n} Pods of {owner} including {pod}", "{owner} 的 {pod} 等 {n} 个 Pod"
        names = say(*templates, n=len(pods), owner=first.owner, pod=first.name)
    elif not first.name.startswith(first.owner):
        details.append(say("of {x}", "属于 {x}", x=first.owner))
    if first.state:
        details.append(STATES[first.state])
    if isinstance(first.tag, Words):
        details.append(first.tag)
    elif first.tag:
        details.append(say("priority {n}", "优先级 {n}", n=first.tag))
    if first.is_protected:
        details.append(Words("protected by a PodDisruptionBudget", "受干扰预算保护"))
    totals = {name: sum(pod.request[n] for pod in pods) for n, name in enumerate(resources)}
    if any(totals.values()):
        request = join_with_commas(amount(name, total) for name, total in totals.items() if total)
        details.append(say("together {x}", "共 {x}", x=request) if len(pods) > 1 else request)
    if not details:
        return Fact(names)
    return Fact(say("{x} ({y})", "{x}（{y}）", x=names, y=join_with_commas(details)))


def _describe_zone(count: ZoneCount) -> StateRow:
    fact = say("matching Pods ({x}): {n}", "匹配的 Pod（{x}）：{n}", x=count.pods, n=count.number)
    return StateRow(count.zone, (Fact(fact),), "nodes")


@lru_cache(maxsize=256)
def _describe_queue(section: Section) -> StateRow:
    facts = tuple(_describe_pods(chip.pods) for chip in group_pods(section.tasks, NO_LABELS))
    return StateRow(say("Pending ({x})", "等待中（{x}）", x=section.title), facts, "queue")


@lru_cache(maxsize=256)
def _describe_demand(demand: Demand) -> StateRow:
    subject = as_bilingual(demand.task.name)
    if demand.task.state == "acting":
        subject = say("Current Pod {x}", "当前 Pod {x}", x=subject)
    return StateRow(subject, tuple(map(Fact, demand.clauses)), "request")


def _name_nodes(names: tuple[str, ...]) -> str | Words:
    """Return a short name for a group of nodes; an earlier row has listed them all."""
    if len(names) == 1:
        return names[0]
    return say("{x} and {n} more", "{x} 及另外 {n} 个节点", x=names[0], n=len(names) - 1)


@lru_cache(maxsize=1024)
def _describe_verdict(
    names: tuple[str, ...], sign: str, reasons: tuple[Words, ...], parts: str
) -> StateRow:
    facts = [Fact(SIGNS[sign])] if sign in SIGNS else []
    facts += (Fact(reason, parts) for reason in reasons)
    return StateRow(_name_nodes(names), tuple(facts), "filter")


@lru_cache(maxsize=1024)
def _describe_score(names: tuple[str, ...], score: Score) -> StateRow:
    terms = (score.name, score.total), *score.terms
    facts = tuple(Fact(join_with_commas(term, as_bilingual(" "))) for term in terms)
    return StateRow(_name_nodes(names), facts, "scores")
