"""Why a task is pending, why it is on its machine, or why it had to move."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from k8sedu.borg.frames import frame_of, list_killed_tasks
from k8sedu.borg.views.explainer.history import BorgPast
from k8sedu.borg.views.history import DEPARTURES
from k8sedu.borg.views.usage.pressure import find_slow_tasks
from k8sedu.language import Words, say, sentences
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.trace import Step
from k8sedu.workload.placements import REPAIRS
from k8sedu.workload.views.past import count_states, write_state

BLOCKING = Words(
    "The queue is blocking, so the tasks behind it wait, too.",
    "队列是阻塞式的，后面的任务也要等待。",
)
LOWEST_FIRST = Words(
    "The lowest priority goes first, so {x} (priority {priority}) stays.",
    "优先级最低的任务先被驱逐，所以 {x}（优先级 {priority}）留下。",
)
NEWEST_FIRST = Words(
    "Within one priority, the task that was placed last goes first, so {x} stays.",
    "优先级相同时，最后放置的任务先被驱逐，所以 {x} 留下。",
)


class TaskStory:
    """The steps of a task since it last joined the queue."""

    def __init__(self, past: BorgPast, task: str) -> None:
        self._past = past
        self._task = task
        self._job = task.rpartition("/")[0]
        self._submission = past.find_last("submit", job=self._job)
        self._departure = past.find_last(*DEPARTURES, task=task)
        self._is_pending = task in past.frame.queue
        self._machine = past.frame.tasks[task].machine if task in past.frame.tasks else ""

    def find_placement(self) -> Step | None:
        """Return the task's last placement, unless the task is pending."""
        return None if self._is_pending else self._past.find_last("place", task=self._task)

    def describe_state(self) -> Words:
        """Return the task's state with its machine."""
        if self._submission is None:
            if self._past.find_last("refuse_job", job=self._job):
                return Words("not admitted", "未被接纳")
            return Words("not submitted yet", "尚未提交")
        if self._is_pending:
            return Words("pending", "等待中")
        if self._past.find_last("delete", task=self._task):
            return Words("canceled", "已取消")
        if not self._machine:
            return Words("finished", "已完成")
        borglet = self._past.frame.more.borglets[self._machine]
        if not borglet.works:
            return say(
                "still on record on the crashed {x}", "仍记录在已崩溃的 {x} 上", x=self._machine
            )
        if self._task in list_killed_tasks(borglet):
            return say("killed on {x}", "在 {x} 上被终止", x=self._machine)
        if (speed := find_slow_tasks(borglet).get(self._task)) is not None:
            return say(
                "running on {x} at {n}% speed",
                "在 {x} 上以 {n}% 的速度运行",
                x=self._machine,
                n=speed,
            )
        if self._task in borglet.tasks:
            return say("running on {x}", "在 {x} 上运行", x=self._machine)
        return say("assigned to {x}", "被分配到 {x}", x=self._machine)

    def _describe_duplicates(self) -> Iterator[Words]:
        for name, borglet in self._past.frame.more.borglets.items():
            if self._task in borglet.tasks and name != self._machine and not borglet.answers:
                yield say("an old copy still runs on {x}", "旧实例仍在 {x} 上运行", x=name)

    def rank(self) -> tuple[bool, ...]:
        """Return a key by which the task that most needs explaining comes last."""
        is_stranded = bool(self._past.list_failures(self._machine))
        has_moved = self._departure is not None
        return self._is_pending, is_stranded, has_moved, self._submission is not None

    def explain(self) -> Answer:
        """Return the task's state with its causes, the most important first."""
        past = self._past
        now = past.question.step
        state = write_state(self._task, self.describe_state(), *self._describe_duplicates())
        if self._submission is None:
            return Answer(state, list(self._explain_submission()), draw=past.draw_cell)
        if deletion := past.find_last("delete", task=self._task):
            return Answer(state, past.cite(deletion), past.cite(self._submission), past.draw_cell)
        placement = self.find_placement()
        decision = past.explain_decision(placement) if placement else []
        wait = list(self._explain_wait(self._departure or self._submission, placement or now))
        causes = [*decision[:1], *wait[:1], *self._explain_departure(), *wait[1:], *decision[1:]]
        events = past.list_steps("place", "kill_duplicate", "reject_stale", task=self._task)
        history = past.cite(self._submission, *events)
        if self._departure is None:
            causes += self._explain_submission()
        if placement and (later := list(self._explain_later_events(placement))):
            history = causes + history
            causes = later
        return Answer(state, causes, history, self._draw, (self._machine,))

    def _draw(self) -> Frame:
        past = self._past
        outcome = self.find_placement() or self._find_refusal(self._job, past.question.step)
        if outcome is None or past.list_failures(self._machine):
            return past.draw_cell(self._machine)
        return past.draw_decision(outcome)

    def _explain_submission(self) -> Iterator[Entry]:
        """Yield why the job was rejected, or had to wait for a master."""
        past = self._past
        yield from past.cite(past.find_last("refuse_job", job=self._job))
        if attempt := past.find_last("no_master", job=self._job):
            yield from past.cite(attempt)
            yield from past.explain_failover(attempt, self._submission or past.question.step)
        elif self._submission is None:
            arrival_us = past.boards.job(self._task).arrival_ms * 1000
            if arrival_us <= past.question.time_us:
                yield from past.explain_failover(past.question.step, past.question.step)

    def _explain_later_events(self, placement: Step) -> Iterator[Entry]:
        """Yield the end of a placed task, or the failure of its machine."""
        past = self._past
        yield from past.cite(
            *past.list_steps("task_ended", "finish", after=placement, task=self._task)
        )
        if self._machine:
            yield from past.explain_pressure(
                past.find_last("kill", after=placement, task=self._task)
            )
            if self._task in find_slow_tasks(past.frame.more.borglets[self._machine]):
                changes = past.list_steps("throttle", actor=self._machine)
                own_changes = [step for step in changes if self._task in step.detail.speed_percent]
                yield from past.explain_pressure(own_changes[-1])
            yield from past.explain_outage(self._machine, past.question.step)
            yield from past.cite(
                past.find_last("machine_crash", after=placement, actor=self._machine)
            )

    def _find_refusal(self, job: str, until: Step) -> Step | None:
        """Return the last refusal of a job, which is recorded once for all its waiting tasks."""
        for step in reversed(self._past.list_steps("refuse", "place", until=until)):
            if step.detail.task.rpartition("/")[0] != job:
                continue
            if step.kind == "refuse":
                return step
            # A later placement outdates the refusal, except for a task that has since been placed.
            if self._is_pending:
                break
        return None

    def _explain_wait(self, since: Step, until: Step) -> Iterator[Entry]:
        """Yield what has kept the task in the queue during a period."""
        past = self._past
        refusal = self._find_refusal(self._job, until)
        if refusal and (self._is_pending or refusal.index > since.index):
            yield from past.explain_decision(refusal)
            if self._is_pending:
                yield from past.review_refusal(refusal, self._task)
            else:
                kinds = "finish", "fail", "machine_up"
                machine = until.detail.machine
                yield from past.cite_change(
                    past.find_last(*kinds, after=refusal, until=until, actor=machine)
                )
            # A task that fits nowhere would have waited without an outage that is over.
            since = until
        elif past.run.parameters.order == "blocking":
            yield from self._explain_blocking(since, until)
        yield from past.explain_failover(since, until)
        yield from past.cite(
            *past.list_downtime("scheduler_down", "scheduler_up", since=since, until=until)
        )

    def _explain_blocking(self, since: Step, until: Step) -> Iterator[Entry]:
        refusal = self._past.find_last("refuse", until=until)
        if refusal is None:
            return
        queue = frame_of(until if self._is_pending else since).queue
        if self._task in queue and refusal.detail.task in queue[: queue.index(self._task)]:
            entry, *_ = self._past.explain_decision(refusal)
            yield entry._replace(text=sentences(entry.text, BLOCKING))

    def _explain_victim(self, departure: Step) -> Iterator[Words]:
        """Yield why a preemption took this task, and not the next one on its machine."""
        if departure.kind != "preempt":
            return
        past = self._past
        machine = departure.detail.machine
        before = frame_of(past.run[departure.index - 1])
        tasks = before.machines[machine].tasks
        placements = past.list_steps("place", after=departure, machine=machine)
        remaining = frame_of(placements[0]).machines[machine].tasks if placements else ()
        spared = [task for task in reversed(tasks) if task in remaining]
        if not spared or self._task not in tasks:
            return
        rival = min(spared, key=lambda task: before.tasks[task].priority)
        lead = before.tasks[rival].priority - before.tasks[self._task].priority
        if lead > 0:
            yield say(*LOWEST_FIRST, x=rival, priority=before.tasks[rival].priority)
        elif lead == 0 and tasks.index(rival) < tasks.index(self._task):
            yield say(*NEWEST_FIRST, x=rival)

    def _explain_departure(self) -> Iterator[Entry]:
        """Yield why the task left its previous machine."""
        past = self._past
        departure = self._departure
        if departure is None:
            return
        if "is_killed" in departure.detail:
            yield from past.explain_pressure(
                past.find_last("kill", task=self._task, until=departure)
            )
        yield past.cite_with(departure, *self._explain_victim(departure))
        machine = departure.detail.machine
        if departure.kind == "preempt":
            for placement in past.list_steps("place", after=departure)[:1]:
                yield from past.explain_decision(placement)
        elif departure.kind == "lost" and not frame_of(departure).machines[machine].up:
            yield from past.explain_outage(machine, departure)
        elif departure.kind == "lost":
            # The machine was back before the master gave up on it, but without the task.
            start = past.find_last("place", task=self._task, until=departure)
            crashes = past.list_steps("machine_crash", actor=machine, after=start, until=departure)
            for failure in past.list_failures(machine, start) or crashes[:1]:
                repairs = past.list_steps(REPAIRS[failure.kind], actor=machine, after=failure)
                yield from past.cite(failure, *repairs[:1])


def explain_job(past: BorgPast, name: str, tasks: Sequence[str]) -> Answer:
    """Count the tasks of a job, and explain the one that most needs it."""
    stories = sorted((TaskStory(past, task) for task in tasks), key=TaskStory.rank)[::-1]
    answer = stories[0].explain()
    if len(stories) == 1:
        return answer
    placements = filter(None, (story.find_placement() for story in stories[1:3]))
    return answer._replace(
        state=write_state(name, *count_states(story.describe_state() for story in stories)),
        history=[*answer.history, *(past.explain_decision(step)[0] for step in placements)],
    )
