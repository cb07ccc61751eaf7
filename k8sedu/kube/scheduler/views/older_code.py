"""Names from the releases that drew nodes as Borg's rows. Only older programs use them."""

from collections.abc import Iterable, Sequence
from typing import Any

from k8sedu.kube.scheduler.views.node_rows import BINDING, pod_task
from k8sedu.kube.scheduler.views.picture.scene import Picture
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.forms import PAGE, Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.workload.views.decision.board import Amounts, Board, Demand, Row, Rule, Task
from k8sedu.workload.views.decision.scene import draw_cell, settle_rows

VICTIMS = Words("victims · priority", "牺牲者 · 优先级"), Words("priority", "优先级")
NO_SCORES = Words("nothing is scored", "不打分")
NOTE = Words(
    "Beside a Pod: its priority, or the end of its backoff.",
    "Pod 旁边是它的优先级，或退避结束的时间。",
)
OVERHANG = 1.5


def role_of(priority: int, *, below: int) -> str:
    """Return the color of a Pod: purple if a Pod with the priority `below` may preempt it."""
    return "purple" if priority < below else "blue"


def colors(rows: Iterable[Row], priority: int) -> tuple[tuple[str, Words], ...]:
    """Return what the colors of the Pods mean to a Pod with this priority, if any is purple."""
    roles = {task.role for row in rows for task in row.tasks}
    meanings = {
        "purple": Words(f"priority < {priority}", f"优先级 < {priority}"),
        "blue": Words(f"priority ≥ {priority}", f"优先级 ≥ {priority}"),
    }
    if "purple" not in roles:
        return ()
    return tuple((role, meaning) for role, meaning in meanings.items() if role in roles)


def task_of(info: Any, resources: Sequence[str], *, below: int) -> Task:
    """Return a `PodInfo` as it is drawn. Pods with a priority under `below` are purple."""
    request = tuple(info.requests.get(name, 0) for name in resources)
    role = role_of(info.priority, below=below)
    return pod_task(info.key.removeprefix("default/"), info.priority, resources, request, role=role)


def node_row(name: str, capacity: Amounts, tasks: Sequence[Task], *, has_priorities: bool) -> Row:
    """Return a node with its Pods. Those without requests take no room, so they are counted."""
    idle = sum(not any(task.request) for task in tasks)
    aside = Words(f"{plural(idle, 'Pod')}, no requests", f"{idle} 个 Pod 无请求") if idle else ""
    chips = (task if has_priorities else task._replace(tag="") for task in tasks)
    return Row(name, capacity, tuple(chips), aside=aside)


def baseline(winner: str) -> Words:
    """Return the heading above the points that the other nodes lose."""
    return Words(f"points vs. {winner}", f"与 {winner} 的分差")


def reach(rows: list[Row], request: Amounts) -> Amounts:
    """Return the amounts that the bars need room for, so that a request can stick out of a node."""
    amounts = []
    for index, requested in enumerate(request):
        largest = max((row.capacity[index] for row in rows), default=0)
        ends = max((row.used(index) + requested for row in rows), default=0)
        amounts.append(min(ends, round(OVERHANG * largest)) if largest else requested)
    return tuple(amounts)


def board_scene(
    board: Board,
    form: Form = PAGE,
    *,
    title: str | Words = "",
    caption: str | Words = "",
    labels: Labels | None = None,
) -> Scene:
    """Draw a board of either scheduler in that scheduler's picture."""
    if board.terms.machine != BINDING.machine:
        return draw_cell(board, form, title=title, caption=caption, labels=labels)
    board = board._replace(
        rows=tuple(map(_move_to_notes, settle_rows(board, board.rows))),
        outcome=board.outcome or board.baseline,
    )
    if board.task and not board.demands:
        board = board._replace(demands=(Demand(board.task, (as_bilingual(board.needs),)),))
    if board.rules and board.rules[0].state != "heading":
        board = board._replace(rules=(Rule(Words("rules", "规则"), state="heading"), *board.rules))
    return Picture([board]).draw(board, form, title=title, caption=caption, labels=labels)


def _move_to_notes(row: Row) -> Row:
    notes = [as_bilingual(row.aside)] if row.aside else []
    if row.victims:
        names = join_with_commas(victim.name for victim in row.victims)
        notes.append(say("victims: {names}", "牺牲者：{names}", names=names))
    return row._replace(notes=(*row.notes, *notes))
