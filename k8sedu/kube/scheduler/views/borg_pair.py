"""The first decisions of Borg and of kube-scheduler about one task, as boards that can be compared.

Both get the same machines, and a task has the same color in both. It goes by the name of its
job, because the tasks of a job are interchangeable.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from k8sedu.borg.frames import frame_of as cell_frame_of
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.borg.views.schedule import decision_at
from k8sedu.kube.scheduler.frames import RunFrame, frame_of
from k8sedu.kube.scheduler.views.run import cycle_at
from k8sedu.kube.scheduler.views.run_board import RunBoards
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.language import Words, as_bilingual, plural
from k8sedu.trace import Step, Trace
from k8sedu.workload.frames import ScheduleFrame, VerdictsFrame
from k8sedu.workload.views.decision import runs
from k8sedu.workload.views.decision.board import OUTCOME, Board, Moment, Row, Task, Verdict
from k8sedu.workload.views.film import ScheduleError

MAX_MACHINES = 5


class Side(NamedTuple):
    """One scheduler's decision: a board for each stage, and the priorities of its victims."""

    boards: tuple[Board, ...]
    feasible: frozenset[str]
    chosen: str
    victims: tuple[int, ...]


class Pair(NamedTuple):
    """Two decisions about one task.

    Args:
        machines: the names of all machines.
        first: the machines to draw if not all fit, the most informative first.
        unlike: the machines that did not run the same jobs in both runs, before the decision.
        may_preempt: whether preemption is switched on in Borg.
    """

    task: str
    priority: int
    borg: Side
    kube: Side
    machines: tuple[str, ...]
    first: tuple[str, ...]
    unlike: tuple[str, ...]
    may_preempt: bool


def pair_of(borg_run: Trace, kube_run: Trace, task: str | None) -> Pair:
    """Return the first decision about a task in each of two runs of one workload.

    Raises:
        ScheduleError: the runs are of other systems or workloads, or one never considers the task.
    """
    runs.expect_frames(borg_run, "borg")
    runs.expect_frames(kube_run, "kube.scheduler")
    if any(borg_run.parameters[part] != kube_run.parameters[part] for part in ("machines", "jobs")):
        raise ScheduleError("got runs of two different workloads, expected the same one in both")
    borg_outcomes = _find_first_outcomes(borg_run, "place")
    kube_outcomes = _find_first_outcomes(kube_run, "assume")
    task = _choose_task(borg_run, [name for name in borg_outcomes if name in kube_outcomes], task)
    steps = _borg_steps(borg_run, borg_outcomes[task])
    pop = _find_pop_step(kube_run, kube_outcomes[task])
    before = cell_frame_of(borg_run[steps[0].index - 1])
    # Borg calls its cluster a cell.
    cell_boards = CellBoards(borg_run.parameters)
    kube_boards = RunBoards.of(kube_run)
    differing = _find_differing_machines(before, frame_of(pop))
    cycle = cycle_at(kube_run, pop, kube_boards)
    assert cycle is not None, "the cycle has an outcome"
    verdicts = cell_frame_of(borg_outcomes[task]).verdicts
    assert verdicts is not None, "`_find_first_outcomes` returns only steps with verdicts"
    featured = _choose_featured_machines(verdicts, cycle.verdicts, cycle.node)
    return Pair(
        task,
        cell_boards.job(task).priority,
        borg=_build_borg_side(borg_run, steps, cell_boards, featured),
        kube=_build_kube_side(kube_run, pop, cell_boards, featured),
        machines=tuple(before.machines),
        first=featured,
        unlike=differing,
        may_preempt=borg_run.parameters.preemption,
    )


def _find_first_outcomes(trace: Trace, success_kind: str) -> dict[str, Step]:
    """Return task → the step that ends its first decision."""
    outcomes: dict[str, Step] = {}
    for step in trace:
        if step.kind in {success_kind, "refuse"} and (verdicts := frame_of(step).verdicts):
            outcomes.setdefault(verdicts.task, step)
    return outcomes


def _choose_task(borg_run: Trace, shared: Sequence[str], choice: str | None) -> str:
    """Return the user's `choice` among the tasks that both schedulers consider (`shared`). The
    default is the first one that preempts in Borg, or else task 0 of the newest job.
    """
    shared_set = set(shared)
    if choice is None:
        preempting = [step.detail.by for step in borg_run.where("preempt")]
        newest_first = [task for task in reversed(shared) if task.endswith("/0")]
        choice = next(
            (task for task in (*preempting, *newest_first, *shared) if task in shared_set), None
        )
    if choice is None:
        raise ScheduleError("got runs without a task that both schedulers consider, expected one")
    if choice not in shared_set:
        raise ScheduleError(
            f"got the task {choice!r}, expected one that both schedulers consider, such as"
            f" {', '.join(shared[:3]) or 'none in these runs'}"
        )
    return choice


def _borg_steps(trace: Trace, outcome: Step) -> list[Step]:
    """Return the preemptions of a decision, and then its outcome."""
    start = outcome.index
    while trace[start - 1].kind == "preempt":
        start -= 1
    return list(trace[start : outcome.index + 1])


def _find_pop_step(trace: Trace, outcome: Step) -> Step:
    """Return the step that took the Pod from the queue, in the cycle that ends with `outcome`."""
    pops = (step for step in trace.where("pop") if step.detail.pod == outcome.detail.pod)
    return [step for step in pops if step.index < outcome.index][-1]


def _find_differing_machines(borg: ScheduleFrame, kube: RunFrame) -> tuple[str, ...]:
    """Return the machines whose jobs differ. As in its filter, kube-scheduler's side includes the
    Pods that are only assumed or nominated.
    """
    kube_parts = kube.more
    tasks_by_node = {name: set(machine.tasks) for name, machine in kube.machines.items()}
    nominated = [(key, node) for node, keys in kube_parts.nominated.items() for key in keys]
    for key, node in (*kube_parts.assumed.items(), *nominated):
        if key in kube_parts.pods and kube_parts.pods[key].task:
            tasks_by_node.setdefault(node, set()).add(kube_parts.pods[key].task)
    return tuple(
        name
        for name, machine in borg.machines.items()
        if Counter(map(_job_of, machine.tasks))
        != Counter(map(_job_of, tasks_by_node.get(name, ())))
    )


def _job_of(task: str) -> str:
    """Return the job `web` of the task `web/0`."""
    return task.rpartition("/")[0]


def _choose_featured_machines(
    borg: VerdictsFrame, kube: runs.Verdicts, node: str
) -> tuple[str, ...]:
    """Return the machines that get a row: the chosen ones, then those with different verdicts."""
    ranked = dict.fromkeys([*runs.rank_by_relevance(borg.machines), *runs.rank_by_relevance(kube)])
    disputed = []
    for name in ranked:
        if name in kube:
            kube_rejection, _ = kube[name]
            borg_rejection, _ = borg.machines[name]
            if bool(kube_rejection) != bool(borg_rejection):
                disputed.append(name)
    names = dict.fromkeys(filter(None, (borg.chosen, node, *disputed[:2], *ranked)))
    return tuple(names)[:MAX_MACHINES]


def _build_borg_side(
    trace: Trace, steps: Sequence[Step], cells: CellBoards, featured: Sequence[str]
) -> Side:
    decision = decision_at(trace, steps, cells, featured)
    boards = _pick_stage_boards(list(decision.moments()), cells, {})
    victims = tuple(cells.job(task).priority for task in decision.victims)
    return Side(boards, frozenset(decision.feasible), decision.chosen, victims)


def _build_kube_side(trace: Trace, pop: Step, cells: CellBoards, featured: Sequence[str]) -> Side:
    cycle = cycle_at(trace, pop, RunBoards.of(trace), featured)
    assert cycle is not None, "the cycle has an outcome"
    moments = list(cycle.begin())
    if cycle.victims:
        moments.append(
            _mark_nominated_node(
                cycle.show_nomination(cycle.outcome), moments[-1], len(cycle.victims)
            )
        )
    build_last_moment = (
        cycle.show_assumption if cycle.outcome.kind == "assume" else cycle.show_refusal
    )
    last = build_last_moment(cycle.outcome)
    # The nodes keep their verdicts, and only their Pods change.
    pods = {row.name: row.tasks for row in last.board.rows}
    rows = tuple(row._replace(tasks=pods[row.name]) for row in moments[-1].board.rows)
    moments.append(last._replace(board=last.board._replace(rows=rows)))
    tasks = {
        shorten_pod_key(key): pod.task for key, pod in frame_of(pop).more.pods.items() if pod.task
    }
    feasible = frozenset(name for name, (reason, _) in cycle.verdicts.items() if not reason)
    victims = tuple(cells.job(tasks[name]).priority for name in cycle.victims if name in tasks)
    # A node is drawn once, and keeps its victims until they have ended.
    boards = tuple(
        board._replace(landing=None) for board in _pick_stage_boards(moments, cells, tasks)
    )
    return Side(boards, feasible, cycle.node, victims)


def _mark_nominated_node(moment: Moment, filtered: Moment, victims: int) -> Moment:
    """Return the moment of PostFilter, in which the chosen node still shows that it has failed."""
    fits = Words(f"fits without {plural(victims, 'Pod')}", f"驱逐 {victims} 个 Pod 即可")
    verdict = Verdict("flag", (Words("rejected", "未通过过滤"), fits), fits)
    rows = tuple(
        row._replace(verdict=verdict) if row.name == moment.board.chosen else earlier
        for row, earlier in zip(moment.board.rows, filtered.board.rows, strict=True)
    )
    return moment._replace(board=moment.board._replace(rows=rows))


def _pick_stage_boards(
    moments: Sequence[Moment], cells: CellBoards, tasks: Mapping[str, str]
) -> tuple[Board, ...]:
    """Return a board for each stage; a decision that ends early keeps its last one. `tasks` maps
    the name of a Pod to its task.
    """
    boards = []
    for stage in range(OUTCOME + 1):
        board = [moment.board for moment in moments if (moment.board.stage or 0) <= stage][-1]
        rows = tuple(_arrange_by_job(row, cells, tasks) for row in board.rows)
        landing = board.landing and _arrange_by_job(board.landing, cells, tasks, is_landing=True)
        boards.append(board._replace(rows=rows, landing=landing))
    return tuple(boards)


def _arrange_by_job(
    row: Row, cells: CellBoards, tasks: Mapping[str, str], *, is_landing: bool = False
) -> Row:
    """Return a machine with its tasks in Borg's colors, and in an order that only jobs decide."""

    def restyle(task: Task) -> tuple[tuple[bool, int, str], Task]:
        """Return the sort key of a task, and the task as it is drawn."""
        name = tasks.get(task.name, task.name)
        if "/" not in name:
            return (False, 0, name), task  # a Pod that the API server has already forgotten
        is_new = task.state in {"acting", "planned"}
        borg_task = cells.task(name)
        shown_as = name if is_new and is_landing else _job_of(name)
        tag = "" if as_bilingual(task.tag).en == shown_as else task.tag
        # The new task comes last, and the others are sorted from high to low priority.
        order = is_new, -cells.job(name).priority, shown_as
        return order, task._replace(role=borg_task.role, tag=tag, shown_as=shown_as)

    ordered = sorted(map(restyle, row.tasks), key=lambda keyed_task: keyed_task[0])
    row = row._replace(tasks=tuple(task for _, task in ordered))
    planned = [task.shown_as for task in row.tasks if task.state == "planned"]
    # The node is rejected ("cross") for a lack of room (`asks`), some of which a nominated Pod
    # holds.
    if planned and row.verdict and row.verdict.asks and row.verdict.sign == "cross":
        why = Words(f"no room: reserved for {planned[0]}", f"资源不足：已留给 {planned[0]}")
        return row._replace(verdict=row.verdict._replace(reasons=(why,), brief=None, asks=()))
    return row
