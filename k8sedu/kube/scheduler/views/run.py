"""A run of the Kubernetes scheduler as a film: every scheduling cycle stage by stage, with the
waiting, the evictions and the failures between them.

Each step of the trace becomes one or more `Moment`s, each with a `Board` (the contents of the
picture) and a caption. A cycle begins with a "pop" step, and ends with "assume" or "refuse". A
frame's `more` has the parts that only Kubernetes has, such as Pods and the scheduling queue.

Left out: the plugins one by one; `cycle` shows them for a single Pod.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import zip_longest
from operator import attrgetter
from typing import TYPE_CHECKING, Any, Literal

from k8sedu.host.gc_pauses import pause_gc
from k8sedu.kube.scheduler.frames import frame_of
from k8sedu.kube.scheduler.views.footnotes import (
    note_budgets,
    note_events,
    read_event,
)
from k8sedu.kube.scheduler.views.picture.film import draw_film
from k8sedu.kube.scheduler.views.run_board import RunBoards, list_budgets
from k8sedu.kube.scheduler.views.run_cycle import RunCycle
from k8sedu.kube.scheduler.views.run_ending import explain_end
from k8sedu.kube.scheduler.views.run_state import RETRY_RULE
from k8sedu.kube.scheduler.views.run_words import (
    SENTENCES,
    caption,
    describe_step,
    shorten_pod_key,
    warn_of_failed_node,
)
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Mark
from k8sedu.stage.animation.excerpts import cut_film
from k8sedu.stage.animation.story import Role
from k8sedu.stage.layout.script_note import ScriptEvent
from k8sedu.stage.signatures import DOCUMENT_FIELDS, animation
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.pod_steps import add_new_pods, is_stranding, merge_joins, put_commands_first
from k8sedu.workload.pods import RunPods
from k8sedu.workload.views.decision import runs
from k8sedu.workload.views.decision.board import Board, Footnote, Moment, Verdict
from k8sedu.workload.views.decision.film import jumps
from k8sedu.workload.views.line_steps import add_lines
from k8sedu.workload.views.palette import Meaning
from k8sedu.workload.views.points import steps_with_lines

if TYPE_CHECKING:
    import pandas as pd

MARKS = {
    "nominate": ("flag", Words("preemption", "抢占")),
    "node_crash": ("cross", Words("a node fails", "节点故障")),
    "node_cut_off": ("wall", Words("a node is cut off", "节点失联")),
    "scheduler_down": ("cross", Words("the scheduler fails", "调度器故障")),
    "apiserver_down": ("cross", Words("the API server fails", "API 服务器故障")),
    "bind_failed": ("alert", Words("a binding failed", "绑定失败")),
    "order": ("person", Words("a manual change", "有人操作")),
    "machine_down": ("cross", Words("a node is marked as unreachable", "节点被判为不可达")),
    "node_join": ("person", Words("a node joins", "节点加入")),
    "machine_up": ("restart", Words("a node is back", "节点恢复")),
}
JUMPS = {
    "place": Words("binding", "绑定"),
    "refuse": Words("failed attempt", "调度失败"),
    "nominate": Words("preemption", "抢占"),
}
LONG_US = 1_000_000
"""A Pod that has waited at least this long has its waiting time in the title."""
POD = Words("Pod", " Pod")
TIME = attrgetter("time_us")


@animation
@takes("only", "colour", unlisted=["is_live", "still_us", *DOCUMENT_FIELDS])
def film(
    trace: Trace,
    *,
    start_ms: float | None = None,
    end_ms: float | None = None,
    only: str | Iterable[str] | None = None,
    colour: Meaning = "priority",
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return a run of the scheduler as a film.

    Args:
        trace: a run of `kube.scheduler.simulate`, with frames.
        start_ms: where the animation begins.
        end_ms: where it ends.
        only: the Pods, tasks or jobs whose decisions to show; by default, all.
        colour: "user" colors Pods by their user (for manifests, the namespace). By default, they
            have the color of their owner, and priorities that differ are written on them.
        language: "en" or "zh"; the current language by default.
        theme: the color theme at the start; "auto" follows the page.
        more: additional arguments for the document; `start` is the number of a step of the run.

    Raises:
        ScheduleError: the trace is not a run of the scheduler, or has no frames.
    """
    runs.expect_frames(trace, "kube.scheduler")
    with pause_gc():
        boards = RunBoards.of(trace, colour=colour, is_lazy=True)
        selected = runs.select_moments(trace, _build_moments(trace, boards), only)
    selected = list(_assign_roles(selected))
    if selected[-1].kind == "end":
        selected[-1] = explain_end(trace, selected, POD, boards)
    if (still_us := more.pop("still_us", None)) is not None:
        index = max(bisect_right(selected, still_us, key=lambda moment: moment.time_us) - 1, 0)
        board = selected[index].board._replace(clock_us=max(still_us, selected[index].time_us))
        board = _update_budgets(board, trace, still_us)
        selected[index] = selected[index]._replace(board=board)
    pods = boards.list_pods(frame_of(trace[moment.step]) for moment in selected)
    objects = runs.count_mean_objects(trace, selected)
    full_film = film_of(
        selected, pods=pods, objects=objects, language=language, theme=theme, **more
    )
    return cut_film(full_film, start_ms=start_ms, end_ms=end_ms)


def _update_budgets(board: Board, trace: Trace, time_us: int) -> Board:
    """Return a board with the budgets of a time between two steps. A budget's status changes a
    little after the step that causes it, so the next frame is the first to have it.
    """
    following = trace.steps[min(bisect_left(trace.steps, time_us, key=TIME), len(trace) - 1)]
    budgets = list_budgets(frame_of(following).more)
    footnotes = (
        note_budgets(budgets) if note.topic == "budgets" else note for note in board.footnotes
    )
    return board._replace(footnotes=tuple(footnotes))


def draw_moment(run: Trace, at: Step | int, **options: Any) -> Document:
    """Return the film for `run.plot(at=)`, whose clock shows that time even between two steps."""
    return film(run, still_us=None if isinstance(at, Step) else at, **options)


def film_of(shown: Sequence[Moment], **more: Any) -> Document:
    """Return the film of moments of a run; `more` has arguments for `draw_film`."""
    marks = tuple(
        Mark(moment.time_us, *MARKS[moment.kind]) for moment in shown if moment.kind in MARKS
    )
    used_jumps = tuple(jump for jump in jumps(shown, JUMPS) if jump.steps)
    settings = {
        "title": Words("Kubernetes: the scheduler at work", "Kubernetes：调度器在工作"),
        "marks": marks,
        "jumps": used_jumps,
        "end_us": shown[-1].time_us + 1_000_000,
        **more,
    }
    if more.get("start") is not None:
        # Convert the number of a step of the run into the number of a moment.
        first = bisect_left(shown, more["start"], key=lambda moment: moment.step)
        settings["start"] = min(first, len(shown) - 1)
    return draw_film(shown, **settings)


def moments(trace: Trace, *, colour: Meaning = "priority") -> Iterator[Moment]:
    """Yield the moments of a run. The Pods that run from the start share the first one."""
    return _build_moments(trace, RunBoards.of(trace, colour=colour))


def _build_moments(trace: Trace, boards: RunBoards) -> Iterator[Moment]:
    last_initial = find_last_initial_step(trace)
    if last_initial >= 0:
        yield _show_beginning(trace[last_initial], boards)
    steps = put_commands_first(add_new_pods(steps_with_lines(trace)))[last_initial + 1 :]
    # When the kubelet starts the containers, nothing changes for the scheduler.
    steps = [step for step in merge_joins(steps) if step.kind != "start"]
    events: list[ScriptEvent] = []
    history: tuple[Footnote, ...] = ()
    for step, stages in zip(steps, _show_steps(trace, steps, boards), strict=True):
        if event := read_event(step):
            events.append(event)
            history = (note_events(events),)
        footnotes = boards.list_footnotes(step) + history
        for moment in stages:
            yield moment._replace(board=moment.board._replace(footnotes=footnotes))


def _show_steps(trace: Trace, steps: Sequence[Step], boards: RunBoards) -> Iterator[list[Moment]]:
    """Yield the moments of each step. The last picture before a pause also says why a Pod waits."""
    cycle: RunCycle | None = None
    # Pod → its latest cycle, if that has neither chosen nor nominated a node.
    refusals: dict[str, RunCycle] = {}
    created_us: dict[str, int] = {}
    for step, following in zip_longest(steps, steps[1:]):
        pods = frame_of(step).more.pods
        if pods.keys() != created_us.keys():
            # A StatefulSet reuses a name, so a Pod that is gone must be forgotten.
            created_us = {key: created_us.get(key, step.time_us) for key in pods}
        if step.kind == "pop":
            cycle = cycle_at(trace, step, boards)
            refusals.pop(step.detail.pod, None)
            if cycle and not cycle.node:
                refusals[cycle.key] = cycle
        *stages, last = show_step(step, cycle, boards, created_us)
        is_before_pause = following is None or following.time_us - step.time_us >= LONG_US
        # When a long wait ends, the reasons why another Pod is pending would distract from it.
        ends_long_wait = (
            _is_binding(step) and step.time_us - created_us.get(last.actor, 0) >= LONG_US
        )
        if is_before_pause:
            board = _build_idle_board(last.board, step, {} if ends_long_wait else refusals, boards)
            if _is_binding(step) and last.board.task is None and board.task is not None:
                # A binding keeps its own picture, so the Pod that waits gets the next one.
                stages.append(last._replace(board=_build_idle_board(last.board, step, {}, boards)))
                last = _announce_waiting(last, board.task.name)
            last = last._replace(board=board)
        yield [*stages, last]


def _announce_waiting(binding: Moment, pod: str) -> Moment:
    title = Words(f"{pod} is still pending", f"{pod} 仍在等待")
    return binding._replace(
        kind="waiting", actor=pod, title=title, caption=RETRY_RULE, role="routine"
    )


def _build_idle_board(
    board: Board, step: Step, refusals: Mapping[str, RunCycle], boards: RunBoards
) -> Board:
    """Return the board for a pause in the run, with why a Pod waits and the rules of all Pods."""
    # The scheduler moves a Pod out of this queue as soon as a change may help it.
    unschedulable = {
        entry.pod for entry in frame_of(step).more.queue if entry.queue == "unschedulable"
    }
    cycles = [cycle for key, cycle in refusals.items() if key in unschedulable]
    if board.task is None and cycles and not board.is_failing:
        board = cycles[-1].review(step, board.subjects)
    listed_rules = {(pod.owner, rule) for pod, clauses in board.demands for rule in clauses}
    # A demand's first clause is its request; the others are its rules.
    other_demands = (
        demand
        for demand in boards.list_demands(step.time_us)
        if any((demand.task.owner, rule) not in listed_rules for rule in demand.clauses[1:])
    )
    return board._replace(demands=(*board.demands, *other_demands))


def _show_beginning(step: Step, boards: RunBoards) -> Moment:
    frame = frame_of(step)
    title = Words("The cluster at the start", "集群的初始状态")
    board = boards.board(frame, 0)._replace(footnotes=boards.list_footnotes(step))
    return Moment(
        time_us=0,
        kind="begin",
        actor="",
        board=board,
        title=title,
        caption=runs.describe_task_counts(frame, POD),
        step=step.index,
    )


def find_last_initial_step(trace: Trace) -> int:
    """Return the number of the last step that records a Pod as running from the start, or -1."""
    last = -1
    for step in trace:
        if step.time_us or step.kind not in {"submit", "place"}:
            break
        if step.kind == "place":
            last = step.index
    return last


def cycle_at(
    trace: Trace,
    pop: Step,
    boards: RunBoards,
    first: Sequence[str] = (),
    *,
    recalls_departures: bool = True,
) -> RunCycle | None:
    """Return the cycle that begins at this step; None if it is cut short before its verdicts."""
    nomination = None
    for number in range(pop.index + 1, len(trace)):
        step = trace[number]
        if step.kind == "pop":
            break
        if step.detail.get("pod") != pop.detail.pod:
            continue
        if step.kind == "nominate":
            nomination = step
        elif step.kind in {"assume", "refuse"} and frame_of(step).verdicts:
            cordoned = _find_seen_cordons(trace, pop)
            return RunCycle(
                boards,
                pop,
                step,
                nomination,
                first,
                cordoned=cordoned,
                recalls_departures=recalls_departures,
            )
    return None


def _find_seen_cordons(trace: Trace, pop: Step) -> set[str]:
    """Return the cordoned nodes that the scheduler surely knows of, given the delay of its watch.
    If a Pod passes one of these, it must tolerate the cordon.
    """
    seen_us = pop.time_us - 1000 * trace.parameters.get("watch_ms", 0)
    last_seen = bisect_left(trace.steps, seen_us, key=TIME) - 1
    earlier = trace[max(last_seen, 0)]
    then, now = (
        {name for name, node in frame_of(step).more.nodes.items() if node.unschedulable}
        for step in (earlier, pop)
    )
    return then & now


def show_step(
    step: Step, cycle: RunCycle | None, boards: RunBoards, created_us: dict[str, int]
) -> Iterator[Moment]:
    """Yield the moments of one step. `cycle` is the latest one, which may be another Pod's."""
    if cycle is None or cycle.key != step.detail.get("pod"):
        yield (
            _show_binding(step, boards, created_us)
            if _is_binding(step)
            else _show_step_outside_cycle(step, boards)
        )
    elif step.kind == "pop":
        yield from cycle.begin()
    elif step.kind == "nominate":
        yield cycle.show_nomination(step)
    elif step.index == cycle.outcome.index:
        yield cycle.show_assumption(step) if step.kind == "assume" else cycle.show_refusal(step)
    elif _is_binding(step):
        cycle.catch_up(step)
        moment = _show_binding(step, boards, created_us)
        # A failed node matters more than the scores, which an earlier moment has explained.
        if cycle.why_chosen and not warn_of_failed_node(step):
            moment = moment._replace(caption=cycle.why_chosen)
        yield moment._replace(board=cycle.bound())
    else:
        yield _show_step_outside_cycle(step, boards)


def _is_binding(step: Step) -> bool:
    """Return whether the scheduler binds a Pod in this step.

    A `place` step has "by" if another client bound the Pod, and "again" if its node has returned.
    """
    return step.kind == "place" and "by" not in step.detail and "again" not in step.detail


def _show_binding(step: Step, boards: RunBoards, created_us: dict[str, int]) -> Moment:
    """Return the moment of a binding, with the time that the Pod has waited for it."""
    key = step.detail.pod
    pod = shorten_pod_key(key)
    node = step.detail.machine
    moment = _show_step_outside_cycle(step, boards)._replace(
        actor=key, title=Words(f"{pod} is bound to {node}", f"{pod} 绑定到 {node}")
    )
    board = moment.board.change_contents(partial(_mark_binding, pod, node))
    demand = boards.demand(key, step.detail.task)
    moment = moment._replace(board=board._replace(chosen=node, demands=(demand,)))
    waited_us = step.time_us - created_us.get(key, step.time_us)
    if waited_us < LONG_US:
        return moment
    seconds = round(waited_us / 1e6)
    title = Words(
        f"{moment.title.en} after waiting {seconds} s", f"等待 {seconds} 秒后，{moment.title.zh}"
    )
    return moment._replace(title=title)


def _mark_binding(pod: str, node: str, board: Board) -> Board:
    bound_verdict = Verdict("check", (Words(f"{pod} is bound here", f"{pod} 绑定到这里"),))
    rows = tuple(
        row._replace(verdict=row.verdict or bound_verdict) if row.name == node else row
        for row in board.rows
    )
    return board._replace(rows=rows)


def _show_step_outside_cycle(step: Step, boards: RunBoards) -> Moment:
    """Return a step that is not part of a cycle. The Pods that it is about stand out."""
    frame = frame_of(step)
    detail = step.detail
    acting = [detail.get("pod", "")]
    if step.kind == "submit":
        task_prefix = f"{detail.job}/"
        acting = [key for key, pod in frame.more.pods.items() if pod.task.startswith(task_prefix)]
    event = read_event(step)
    names = event.targets if event else (step.actor, _node_of(detail))
    subjects = tuple(name for name in names if name in frame.machines)
    board = boards.board(frame, step.time_us, subjects, acting=acting)._replace(subjects=subjects)
    title, sentence = _word_step(step)
    return Moment(
        step.time_us,
        step.kind,
        step.actor,
        board,
        title,
        caption=sentence,
        step=step.index,
        role=_role_on_silent_node(step),
    )


def _word_step(step: Step) -> tuple[Words, Words]:
    """Return the title and the caption of a step. Without a remark, the caption counts the Pods."""
    counts = runs.describe_task_counts(frame_of(step), POD)
    if "caption" in step.detail:
        return runs.split_title_and_caption(caption(step), counts, runs.list_names(step))
    statement = describe_step(step)
    return statement.title, statement.caption if statement.reasons else counts


def _role_on_silent_node(step: Step) -> Role | None:
    """Return the role of a step on an unreachable node, where only the eviction is an outcome."""
    if is_stranding(step):
        return "detail"
    node = frame_of(step).more.nodes.get(step.detail.get("node", ""))
    return "outcome" if step.kind == "terminate" and node and node.silent else None


def _assign_roles(selected: Sequence[Moment]) -> Iterator[Moment]:
    """Mark the first cycle's stages as details, and evictions, since a nomination names them."""
    first_cycle_step = next((moment.step for moment in selected if moment.kind == "filter"), None)
    for moment in selected:
        is_stage = moment.step == first_cycle_step and moment.kind in {"filter", "score"}
        is_detail = (is_stage or moment.kind == "preempt") and moment is not selected[-1]
        yield moment._replace(role="detail") if is_detail else moment


def table(trace: Trace) -> "pd.DataFrame":
    """Return a run as a table: one row per step or line, and only one for a node that joins.

    Columns: time_ms float64, kind str, actor str, pod str, node str, says str (the step's caption,
    in the chosen language), owner str.
    """
    import pandas as pd  # imported here, because a live page has no pandas

    pods = RunPods(trace)
    rows = []
    for step in merge_joins(add_lines(pods.run)):
        pod = _pod_of(step.detail)
        node = _node_of(step.detail)
        text = caption(step).in_().replace("**", "")
        owner = pods.owner_of(step.detail.get("pod", ""))
        rows.append((step.time_us / 1000, step.kind, step.actor, pod, node, text, owner))
    return pd.DataFrame(rows, columns=["time_ms", "kind", "actor", "pod", "node", "says", "owner"])


def _pod_of(detail: Frozen) -> str:
    return shorten_pod_key(str(detail.get("pod", detail.get("task", ""))))


def _node_of(detail: Frozen) -> str:
    return str(detail.get("node", detail.get("machine", "")))


__all__ = ["SENTENCES", "film", "table"]
