"""The moments of a running cell: its events, and between them a *tick* twice a second.

A busy cell decides about the same job again and again. So only preemptions and the decisions about
a job's first tasks go through all stages. "Why?" explains the others.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from heapq import merge
from operator import attrgetter

from k8sedu.borg.frames import CellFrame, frame_of
from k8sedu.borg.views.aftermath import MACHINE_STATE_AFTER, Aftermath
from k8sedu.borg.views.captions import caption
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.borg.views.consequences import SETTLING_US
from k8sedu.borg.views.outages import Outage, find_master_outage, find_outage
from k8sedu.borg.views.running import find_running_tasks
from k8sedu.borg.views.schedule import make_idle_moment, moments, shown_steps
from k8sedu.borg.views.usage.pressure import (
    find_slow_tasks,
    name_tasks,
    sum_up_kills,
)
from k8sedu.language import Words, inflect, plural, say
from k8sedu.trace import Step, Trace
from k8sedu.trace.script import DONE
from k8sedu.workload.views.decision.board import Board, Moment, Verdict, replace_task_states
from k8sedu.workload.views.decision.runs import remove_bold
from k8sedu.workload.views.line_steps import COMMAND

TICK_US = 500_000
TICK = "rest"
EXPLAINED_TASKS = 2
"""How many tasks of each job are placed stage by stage."""
RECENT_US = 4_000_000
"""How long a tick reports a killed task or a line."""
DETECTIONS = frozenset({"machine_down", "machine_up", "lost", "kill_duplicate"})
"""The kinds of steps in which the master reacts to the change of a machine."""
NO_NEWS = Words("", "")
"""The title of a quiet tick. Its picture has the totals of the resource that it draws instead."""
TIME = attrgetter("time_us")


class LiveMoments:
    """Finds the moments of a run. Each depends only on the steps up to its own."""

    def __init__(self, trace: Trace) -> None:
        self._trace = trace
        self._steps = shown_steps(trace)
        self.boards = CellBoards(trace.parameters, is_live=True)

    def list_since(self, start_us: int) -> list[Moment]:
        """Return the moments from a time to the end of the run."""
        steps = self._steps[bisect_left(self._steps, start_us, key=TIME) :]
        end_us = self._trace.duration_us
        first_us = max(start_us, self._steps[0].time_us)
        tick_times_us = [*range(first_us + -first_us % TICK_US, end_us, TICK_US), end_us]
        return list(merge(self._find_events(steps), map(self._make_tick, tick_times_us), key=TIME))

    def _find_events(self, steps: Sequence[Step]) -> Iterator[Moment]:
        preemptions: list[Step] = []
        for step in filter(self._is_news, steps):
            if step.kind == "preempt":
                preemptions.append(step)
                continue
            event_moments = list(moments(self._trace, [*preemptions, step], self.boards))
            if step.kind == "place" and not preemptions and _number_task(step) >= EXPLAINED_TASKS:
                event_moments = [self._shorten_placement(event_moments[-1], step)]
            if step.kind == "delete":
                event_moments = [self._sum_up_deletions(event_moments[-1], step)]
            yield from event_moments
            preemptions = []

    def _is_news(self, step: Step) -> bool:
        if step.kind == "refuse":
            job = _name_job(step)
            refusals = (other for other in self._trace.where("refuse") if _name_job(other) == job)
            return next(refusals).index == step.index
        if step.kind == "delete":
            return not _is_same_cancellation(self._trace[step.index + 1], step)
        if step.kind == COMMAND and step.detail.line.kind == "submit":
            return False  # the master's answer follows
        return step.kind != "end"

    def _sum_up_deletions(self, moment: Moment, last: Step) -> Moment:
        """Return one moment for all tasks of a canceled job, because they go at once."""
        steps = _cut_period(self._trace.where("delete"), last.time_us - 1, last.time_us)
        count = sum(_is_same_cancellation(step, last) for step in steps)
        if count == 1:
            return moment
        values = {"job": _name_job(last), "n": count}
        return moment._replace(
            title=say("Job {job} is canceled", "作业 {job} 被取消", **values),
            caption=say(
                "The master removes its {n} tasks from the record.",
                "主控从记录中移除它的 {n} 个任务。",
                **values,
            ),
        )

    def _shorten_placement(self, moment: Moment, step: Step) -> Moment:
        frame = frame_of(step)
        board = self.boards.board(frame, step.time_us, [step.detail.machine])
        rows = (
            row._replace(tasks=replace_task_states(row.tasks, [step.detail.task], "acting"))
            for row in board.rows
        )
        return moment._replace(board=board._replace(rows=tuple(rows)))

    def _make_tick(self, time_us: int) -> Moment:
        step = self._trace[max(bisect_right(self._trace.steps, time_us, key=TIME) - 1, 0)]
        step = step._replace(time_us=time_us)
        if summary := self._sum_up_outage(step):
            return summary
        frame = frame_of(step)
        # The notes on what each Borglet runs matter only while there is no master.
        if frame.more.ready:
            board = self.boards.board(frame, time_us)
            title = self._write_title(frame, time_us)
        else:
            idle_moment = make_idle_moment(step, self.boards)
            board = idle_moment.board
            title = idle_moment.title
        if find_master_outage(frame):
            board = _note_finished_tasks(board, self._find_unrecorded_ends(step))
        sentence = self._recall_line(time_us) or self._count_tasks(step)
        return Moment(time_us, TICK, "", board, title, sentence, step=step.index)

    def _find_unrecorded_ends(self, now: Step) -> set[str]:
        """Return the tasks that have finished, but still have their place in the master's state."""
        frame = frame_of(now)
        idle_places = {
            (name, task)
            for name, machine in frame.machines.items()
            for task in machine.tasks
            if task not in frame.more.borglets[name].tasks
        }
        if not idle_places:
            return set()
        return {
            step.detail.task
            for step in _cut_period(self._trace.where("task_ended"), -1, now.time_us)
            if step.detail.state == "finished" and (step.actor, step.detail.task) in idle_places
        }

    def _recall_line(self, time_us: int) -> Words | None:
        """Return the caption of a recent setting. The lab does not stop for it to be read."""
        for step in reversed(_cut_period(self._steps, time_us - RECENT_US, time_us)):
            # A line with `until` ends in a step "usage". A request is outdated by its answer.
            if step.kind == "usage" or (step.kind == COMMAND and step.detail.line.outcome == DONE):
                return remove_bold(caption(step))
        return None

    def _sum_up_outage(self, now: Step) -> Moment | None:
        """Return the summary of a machine's loss or return, if the scheduler has just settled."""
        settled_us = now.time_us - SETTLING_US
        steps = _cut_period(self._steps, settled_us, settled_us + TICK_US)
        detections = [step for step in steps if step.kind in DETECTIONS]
        if not detections:
            return None
        past = _cut_period(self._steps, -1, now.time_us)
        changes = [
            position
            for position, step in enumerate(past)
            if step.kind in MACHINE_STATE_AFTER and step.actor == detections[-1].actor
        ]
        # If the machine has changed again since, the master has reacted to an earlier state.
        if not changes or past[changes[-1]].index > detections[-1].index:
            return None
        return Aftermath([*past[changes[-1] :], now._replace(kind=TICK)], self.boards).moment()

    def _write_title(self, frame: CellFrame, time_us: int) -> Words:
        borglets = frame.more.borglets
        outage = find_outage(frame)
        if outage is Outage.NO_QUORUM:
            return say(
                "{x} has no quorum, so it can record no change",
                "{x} 达不到法定人数，无法记录任何变更",
                x=frame.more.ready,
            )
        if outage is Outage.NO_SCHEDULER:
            return Words(
                "The scheduler is down, so it places no task", "调度器已停止，所以不放置任务"
            )
        for name, borglet in borglets.items():
            if not borglet.answers and frame.machines[name].up:
                return say(
                    "{x} is silent, and the master keeps polling it",
                    "{x} 没有响应，主控还在轮询它",
                    x=name,
                )
        if kills := _cut_period(self._trace.where("kill"), time_us - RECENT_US, time_us):
            return sum_up_kills(kills)
        if slow_tasks := [
            task for borglet in borglets.values() for task in find_slow_tasks(borglet)
        ]:
            verb = inflect(len(slow_tasks), "gets", "get")
            return say(
                "{x} {verb} less CPU than needed",
                "{x} 得不到所需的 CPU，运行变慢",
                x=name_tasks(slow_tasks),
                verb=verb,
            )
        return NO_NEWS

    def _count_tasks(self, now: Step) -> Words:
        frame = frame_of(now)
        running = sum(map(len, find_running_tasks(self._trace, now).values()))
        # The Borglets know of ends that the master has not recorded, or has discarded.
        ends = _cut_period(self._trace.where("task_ended"), -1, now.time_us)
        finished = len({step.detail.task for step in ends if step.detail.state == "finished"})
        kills = bisect_right(self._trace.where("kill"), now.time_us, key=TIME)
        return Words(
            f"{plural(running, 'task')} running, {len(frame.queue)} pending."
            f" So far: {finished} finished, {plural(kills, 'kill')}.",
            f"{running} 个任务在运行，{len(frame.queue)} 个在等待。累计完成 {finished} 个，终止 {kills} 次。",
        )


def _note_finished_tasks(board: Board, finished: set[str]) -> Board:
    rows = []
    for row in board.rows:
        verdict = row.verdict
        names = [task.name for task in row.tasks if task.name in finished]
        if names and not row.is_down:
            templates = "{x} finished, but still on record", "{x} 已完成，但仍在记录中"
            verdict = Verdict("dot", (say(*templates, x=name_tasks(names)),))
        tasks = replace_task_states(row.tasks, names, "lifted")
        rows.append(row._replace(tasks=tasks, verdict=verdict))
    return board._replace(rows=tuple(rows))


def _cut_period(steps: Sequence[Step], after_us: int, until_us: int) -> Sequence[Step]:
    return steps[bisect_right(steps, after_us, key=TIME) : bisect_right(steps, until_us, key=TIME)]


def _is_same_cancellation(step: Step, deletion: Step) -> bool:
    return step.kind == "delete" and _name_job(step) == _name_job(deletion)


def _name_job(step: Step) -> str:
    return str(step.detail.task.rpartition("/")[0])


def _number_task(step: Step) -> int:
    return int(step.detail.task.rpartition("/")[2])
