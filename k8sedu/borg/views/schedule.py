"""Animate a Borg run: every decision of the scheduler stage by stage, and the failures between.

Left out: polls, fetches and votes, because there are many; `architecture` shows them.
"""

from collections.abc import Iterable, Iterator, Sequence
from heapq import merge
from typing import Any, Literal, cast

from k8sedu.borg.frames import CellFrame, estimates_of, frame_of
from k8sedu.borg.views.captions import caption, find_statement
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.borg.views.decisions import Decision
from k8sedu.borg.views.history import RunHistory
from k8sedu.borg.views.outages import find_outage
from k8sedu.borg.views.usage.film import PARTS, Drawings, has_shortage, has_usage
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Mark
from k8sedu.stage.animation.excerpts import cut_film
from k8sedu.stage.signatures import DOCUMENT_FIELDS, animation
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.views.decision import runs
from k8sedu.workload.views.decision.board import Board, Moment, Verdict
from k8sedu.workload.views.decision.film import decision_film, jumps
from k8sedu.workload.views.line_steps import COMMAND, FAULTS, NO_EFFECT
from k8sedu.workload.views.palette import Meaning
from k8sedu.workload.views.points import TASK, describe_ending, steps_with_lines

type Moments = Sequence[Moment]

HIDDEN_STEP_KINDS = frozenset(
    {"poll", "fetch", "grant_vote", "become_candidate", "checkpoint", "restore_snapshot"}
    | {"reserve", "task_started"}
)
"""Kinds of steps that the scheduling film does not show."""
KINDS_WITHOUT_CHANGE = frozenset({"task_ended", "election_timeout"})
"""Kinds of steps that change nothing in the master's records, so the picture stays the same."""
MIN_RECLAIMED_SHARE = 0.08
"""A poll is shown if the reservations have fallen by this share since the last such poll."""

MARKS = {
    "master_lost": ("cross", Words("master lost", "主控丢失")),
    "master_ready": ("flag", Words("master ready", "主控就绪")),
    "reject_stale": ("alert", Words("stale assignment refused", "过时的分配被拒")),
    "kill_duplicate": ("bolt", Words("duplicate killed", "杀掉重复任务")),
    "machine_crash": ("cross", Words("machine fails", "机器故障")),
    "machine_cut_off": ("wall", Words("machine is cut off", "机器失联")),
    "machine_up": ("restart", Words("machine is back", "机器恢复")),
    "scheduler_down": ("cross", Words("scheduler fails", "调度器故障")),
    "replica_down": ("cross", Words("replica fails", "副本故障")),
    "partition": ("wall", Words("partition", "网络分区")),
    COMMAND: ("person", Words("a manual change", "有人操作")),
    "kill": ("bolt", Words("task killed", "任务被终止")),
    "preempt": ("swap", Words("preemption", "抢占")),
}
JUMPS = {
    "place": Words("placement", "放置"),
    "refuse": Words("waiting", "等待"),
    "preempt": Words("preemption", "抢占"),
}
TITLE = Words("Borg: one cell, many priorities", "Borg：一个单元，多种优先级")


@animation
@takes("only", "colour", unlisted=["is_live", *DOCUMENT_FIELDS])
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
    """Show a Borg run as an animation: each task goes through the pending queue, feasibility
    checking, scoring and, if necessary, preemption. Between these decisions, a run with usage or
    reclamation shows what each machine has promised, and what is in use.

    Args:
        trace: a run of `borg.simulate`, with frames.
        start_ms: where the animation begins.
        end_ms: where it ends.
        only: the tasks or jobs whose decisions to show; by default, all.
        colour: what the color of a task shows, its "priority" or its "user".
        language: "en" or "zh"; by default, the chosen one.
        theme: the initial theme; "auto" follows the page.
        more: arguments for the document.

    Raises:
        ScheduleError: the trace is not a Borg run, or it has no frames.
    """
    runs.expect_frames(trace, "borg")
    boards = CellBoards(trace.parameters, colour=colour, has_usage=has_usage(trace))
    steps = shown_steps(trace)
    if trace.parameters.reclamation:
        steps = list(merge(steps, _find_reclaiming_polls(trace), key=lambda step: step.time_us))
    run_moments = runs.select_moments(trace, moments(trace, steps, boards), only)
    run_moments = list(_assign_roles(run_moments))
    if run_moments[-1].kind == "end":
        run_moments[-1] = _explain_end(trace, run_moments[-1], boards, RunHistory(trace, steps))
    objects = runs.count_mean_objects(trace, run_moments)
    if has_usage(trace):
        more = {"drawing_of": Drawings(trace, boards).choose, "parts": PARTS, **more}
    whole_film = build_scheduling_film(
        run_moments, objects=objects, language=language, theme=theme, **more
    )
    return cut_film(whole_film, start_ms=start_ms, end_ms=end_ms)


def build_scheduling_film(run_moments: Moments, **more: Any) -> Document:
    """Return the film of moments of a Borg run; `more` has arguments for `decision_film`."""
    marks = tuple(
        Mark(moment.time_us, *MARKS[moment.kind]) for moment in run_moments if moment.kind in MARKS
    )
    settings = {
        "title": TITLE,
        "marks": marks,
        "jumps": jumps(run_moments, JUMPS),
        "end_us": run_moments[-1].time_us + 1_000_000,
        **more,
    }
    return decision_film(run_moments, **settings)


def shown_steps(trace: Trace) -> list[Step]:
    """Return the steps to show: from the first working master or the first fault onward, without
    the kinds in `HIDDEN_STEP_KINDS`.
    """
    steps = steps_with_lines(trace)
    opening_kinds = {"master_ready", COMMAND, NO_EFFECT, *FAULTS}
    first = next((index for index, step in enumerate(steps) if step.kind in opening_kinds), 0)
    return [step for step in steps[first:] if step.kind not in HIDDEN_STEP_KINDS]


def _find_reclaiming_polls(trace: Trace) -> Iterator[Step]:
    """Yield the polls at which the reserved cores have fallen noticeably, as "reclaim" steps."""
    last_shown: dict[str, int] = {}
    for step in merge(trace.where("poll"), trace.where("reserve"), key=lambda step: step.index):
        frame = frame_of(step)
        # A killed task keeps an estimate until the master has recorded its end.
        running = {task for borglet in frame.more.borglets.values() for task in borglet.tasks}
        reserved = {
            task: estimate.reservation.get("cpu", 0)
            for task, estimate in estimates_of(frame).items()
            if task in running
        }
        # Compare the same tasks, each with its peak, so that a finished task is not a fall.
        last_shown = {task: max(last_shown.get(task, 0), cores) for task, cores in reserved.items()}
        if sum(reserved.values()) < (1 - MIN_RECLAIMED_SHARE) * sum(last_shown.values()):
            last_shown = reserved
            yield step._replace(kind="reclaim")


def moments(trace: Trace, steps: Sequence[Step], boards: CellBoards) -> Iterator[Moment]:
    """Yield the moments of some steps of a run.

    The verdicts appear row by row where there is most to learn: for the first task of a job, if it
    preempts or fits nowhere.
    """
    preemptions: list[Step] = []
    for step in steps:
        if step.kind == "preempt":
            preemptions.append(step)
        elif step.kind in {"place", "refuse"} and frame_of(step).verdicts:
            decision = decision_at(trace, [*preemptions, step], boards)
            is_instructive = bool(preemptions) or step.kind == "refuse"
            yield from decision.moments(is_slow=is_instructive and step.detail.task.endswith("/0"))
            preemptions = []
        elif step.kind == "reclaim":
            yield _show_reclaiming(step, boards)
        elif step.kind not in KINDS_WITHOUT_CHANGE:
            # Preemptions that no decision follows are shown as events of their own.
            yield from (
                _make_event_moment(other_step, boards) for other_step in (*preemptions, step)
            )
            preemptions = []


def decision_at(
    trace: Trace, steps: Sequence[Step], boards: CellBoards, first: Sequence[str] = ()
) -> Decision:
    """Return the decision that these steps record: its preemptions, then its outcome."""
    # The cell is that before the decision, but the penalties are recorded with its first step.
    previous_frame = trace[steps[0].index - 1].expect_frame()
    before = previous_frame.evolve(more=frame_of(steps[0]).more)
    return Decision(boards, cast("CellFrame", before), steps[-1].detail.task, steps, first)


def make_idle_moment(step: Step, boards: CellBoards) -> Moment:
    """Return the cell after a step, with nothing in focus."""
    frame = frame_of(step)
    master = frame.more.ready
    count = len(frame.machines)
    title = Words(
        f"The master, {master}, manages a cell of {plural(count, 'machine')}",
        f"主控 {master} 管理着一个有 {count} 台机器的单元",
    )
    if not master:
        title = Words("The cell has no master", "单元没有主控")
    board = _show_borglets(boards.board(frame, step.time_us), frame)
    return Moment(
        step.time_us,
        kind="rest",
        actor="",
        board=board,
        title=title,
        caption=runs.describe_task_counts(frame, TASK),
        step=step.index,
    )


def _show_borglets(board: Board, frame: CellFrame) -> Board:
    """Say what each Borglet runs, which it does with or without a master."""
    rows = []
    for row in board.rows:
        count = len(frame.more.borglets[row.name].tasks)
        note = Words(f"its Borglet runs {plural(count, 'task')}", f"Borglet 在运行 {count} 个任务")
        rows.append(row._replace(verdict=row.verdict or Verdict("dot", (note,))))
    return board._replace(rows=tuple(rows))


def _show_reclaiming(step: Step, boards: CellBoards) -> Moment:
    title = Words("Reservations fall toward the usage", "预留量逐渐接近实际用量")
    explanation = Words(
        "Borg reclaims the rest of each limit, but only for non-prod tasks.",
        "Borg 回收上限中剩余的部分，但只供非生产任务使用。",
    )
    board = boards.board(frame_of(step), step.time_us)
    return Moment(
        step.time_us,
        step.kind,
        step.actor,
        board,
        title,
        caption=explanation,
        step=step.index,
        role="detail",
    )


def _make_event_moment(step: Step, boards: CellBoards) -> Moment:
    """Return a step that is not a decision. The tasks that it adds to the queue stand out."""
    frame = frame_of(step)
    detail = step.detail
    board = boards.board(frame, step.time_us, (step.actor, detail.get("machine", "")))
    if not frame.more.ready:
        board = _show_borglets(board, frame)
    if step.kind == "submit":
        new_tasks = [f"{detail.job}/{index}" for index in range(detail.tasks)]
        board = board._replace(queue=boards.queue(frame.queue, acting=new_tasks))
    elif step.kind in {"lost", "fail", "preempt", "reject_stale"}:
        board = board._replace(queue=boards.queue(frame.queue, victims=[detail.task]))
    counts = runs.describe_task_counts(frame, TASK)
    if statement := find_statement(step):
        title = statement.title
        sentence = statement.caption if statement.reasons else counts
    else:
        title, sentence = runs.split_title_and_caption(caption(step), counts, runs.list_names(step))
    return Moment(
        step.time_us, step.kind, step.actor, board, title, caption=sentence, step=step.index
    )


def _assign_roles(run_moments: Moments) -> Iterator[Moment]:
    """Give the role "detail" to the stages of one decision, preferably a preemption."""
    kinds = ("preempt", "refuse", "place")
    featured = next(
        (moment for kind in kinds for moment in run_moments if moment.kind == kind), run_moments[0]
    )
    stage_kinds = {"scan", "feasibility", "scoring"}
    for moment in run_moments:
        is_stage = moment.step == featured.step and moment.kind in stage_kinds
        yield moment._replace(role="detail") if is_stage else moment


def _explain_end(trace: Trace, end: Moment, boards: CellBoards, history: RunHistory) -> Moment:
    """Return the last moment, with the run's history. If a task still waits, the rows say why,
    unless they have to say who was throttled or killed.
    """
    title, explanation = describe_ending(list(trace))
    board = end.board
    task = ""
    if outage := find_outage(frame_of(trace[-1])):
        explanation = outage.value
    elif board.queue:
        task = board.queue[0].tasks[0].name
        decision = Decision(boards, frame_of(trace[-1]), task, [trace[-1]])
        *_, last = decision.moments()
        if not (has_shortage(trace) and has_usage(trace)):
            board = last.board._replace(outcome="")
        explanation = decision.explain_waiting()
    else:
        explanation = history.name_causes() or explanation
    return end._replace(
        board=board._replace(history=history.list_events(task)), title=title, caption=explanation
    )
