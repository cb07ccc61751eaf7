"""Why a task is pending, why it is on its machine, or why it had to move."""

from collections.abc import Iterator, Sequence
from operator import itemgetter

from k8sedu.borg.frames import frame_of, list_killed_tasks
from k8sedu.borg.views.explainer.history import BorgPast
from k8sedu.borg.views.explainer.waits import BLOCKING, Wait, describe_pace
from k8sedu.borg.views.history import DEPARTURES
from k8sedu.borg.views.machine_captions import explain_lost_start
from k8sedu.borg.views.usage.pressure import find_slow_tasks
from k8sedu.language import Words, say, sentences
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.trace import Step
from k8sedu.trace.script import WAITING
from k8sedu.workload.placements import group_jobs
from k8sedu.workload.views.past import list_few, write_state

LONG_WAIT_US = 1_500_000
"""A task that fitted all along needs a reason if it has waited for longer than this."""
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
            if self._has_arrived():
                return Words("sent but not accepted yet", "已发送但尚未被接纳")
            return Words("not submitted yet", "尚未提交")
        if self._is_pending:
            return Words("pending", "等待中")
        if self._past.find_last("delete", task=self._task):
            return Words("canceled", "已取消")
        if not self._machine:
            return Words("finished", "已完成")
        return self._describe_placed_state()

    def _describe_placed_state(self) -> Words:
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
        if self._task in self._past.running[self._machine]:
            templates = "running on {x}", "在 {x} 上运行"
            if not borglet.answers:
                templates = "running on the cut-off {x}", "在失联的 {x} 上运行"
            return say(*templates, x=self._machine)
        end = self._past.find_last("task_ended", after=self.find_placement(), task=self._task)
        templates = "assigned to {x} but not running", "被分配到 {x} 但没有运行"
        if end and end.actor == self._machine and end.detail.state == "finished":
            templates = "finished but still on record on {x}", "已完成但仍记录在 {x} 上"
        return say(*templates, x=self._machine)

    def _has_arrived(self) -> bool:
        return bool(
            self._past.boards.job(self._task).arrival_ms * 1000 <= self._past.question.time_us
        )

    def list_duplicates(self) -> list[str]:
        """Return the machines that run the task although the master has it elsewhere or nowhere."""
        machines = self._past.running.items()
        return [name for name, tasks in machines if self._task in tasks and name != self._machine]

    def _is_disturbed(self) -> bool:
        """Return whether the task has a machine, but does not simply run there."""
        if not self._machine:
            return False
        borglet = self._past.frame.more.borglets[self._machine]
        is_running = borglet.answers and self._task in self._past.running[self._machine]
        return not is_running or self._task in find_slow_tasks(borglet)

    def rank(self) -> tuple[bool, ...]:
        """Return a key by which the task that most needs explaining comes last."""
        has_moved = self._departure is not None
        is_submitted = self._submission is not None
        return self._is_pending, self._is_disturbed(), has_moved, is_submitted, bool(self._machine)

    def list_own_causes(self) -> list[Entry]:
        """Return what has disturbed or moved this task, without the decisions about it."""
        placement = self.find_placement()
        if placement and self._is_disturbed():
            return list(self._explain_later_events(placement))
        return list(self._explain_departure()) if self._is_pending or self._machine else []

    def classify(self) -> tuple[object, ...]:
        """Return a key that tasks share if they have fared alike."""
        if self._is_disturbed():
            return (self.describe_state(),)
        departure = self._departure
        if departure is None or not (self._is_pending or self._machine):
            return ()
        return departure.kind, departure.detail.machine, "is_killed" in departure.detail

    def list_faults(self) -> list[Step]:
        """Return each failure of a machine that has hit the task."""
        past = self._past
        faults = past.list_failures(self._machine)
        for loss in past.list_steps("lost", task=self._task):
            machine = loss.detail.machine
            start = past.find_last("place", task=self._task, until=loss)
            faults += past.list_failures(machine, loss) or (
                past.list_interruptions(machine, start, loss)[:1] if start else []
            )
        return faults

    def explain(self) -> Answer:
        """Return the task's state with its causes, the most important first."""
        past = self._past
        now = past.question.step
        duplicates = describe_duplicates(self.list_duplicates())
        state = write_state(self._task, self.describe_state(), *duplicates)
        if self._submission is None:
            return Answer(state, list(self._explain_submission()), draw=past.draw_cell)
        if deletion := past.find_last("delete", task=self._task):
            cuts = (step for name in self.list_duplicates() for step in past.list_failures(name))
            causes = past.cite(deletion, *cuts)
            return Answer(state, causes, past.cite(self._submission), past.draw_cell)
        placement = self.find_placement()
        decision = past.explain_decision(placement) if placement else []
        wait = list(self._explain_wait(self._departure or self._submission, placement or now))
        causes = [*decision[:1], *wait[:1], *self._explain_departure(), *wait[1:], *decision[1:]]
        kinds = "place", "kill", "kill_duplicate", "reject_stale", *DEPARTURES
        events = past.list_steps(*kinds, task=self._task)
        history = past.cite(self._submission, *events, *self.list_faults())
        if self._departure is None:
            causes += self._explain_submission()
        later = list(self._explain_later_events(placement)) if placement else []
        later += self._explain_cancellation()
        if later:
            history = causes + history
            causes = later
        causes += self._recall_throttling()
        return Answer(state, causes, history, self._draw, (self._machine,))

    def _recall_throttling(self) -> list[Entry]:
        """Return the step that slowed the task down the most, unless it is throttled now."""
        past = self._past
        if self._machine and self._task in find_slow_tasks(past.frame.more.borglets[self._machine]):
            return []
        speeds = [
            (step.detail.speed_percent.get(self._task, 100), step)
            for step in past.list_steps("throttle")
        ]
        speed, step = min(speeds, key=itemgetter(0), default=(100, None))
        if step is None or speed == 100:
            return []
        text = say(
            "{machine} throttles {x} to {n}% speed, the lowest that it has had.",
            "{machine} 把 {x} 限速到 {n}%，这是它最慢的时候。",
            machine=step.actor,
            x=self._task,
            n=speed,
        )
        return [Entry.of(step, text)]

    def _explain_cancellation(self) -> list[Entry]:
        """Return a request to cancel the task that is still waiting, and what holds it up."""
        past = self._past
        if not (self._is_pending or self._machine):
            return []
        names = self._job, group_jobs(past.run.parameters)[self._job]
        for line in past.question.script:
            if (line.kind, line.outcome) == ("cancel", WAITING) and line.arguments.job in names:
                now = past.question.step
                text = describe_outcome(past.run.system, line)
                return [Entry(line.outcome_us, text, line=line), *past.explain_failover(now, now)]
        return []

    def _draw(self) -> Frame:
        past = self._past
        outcome = self.find_placement() or self._find_refusal(self._job, past.question.step)
        if outcome is None or past.list_failures(self._machine):
            return past.draw_cell(self._machine)
        return past.draw_decision(outcome)

    def _explain_submission(self) -> Iterator[Entry]:
        """Yield why the job was rejected, or had to wait for a master."""
        past = self._past
        rejection = past.find_last("refuse_job", job=self._job)
        yield from past.cite(rejection)
        if attempt := past.find_last("no_master", job=self._job):
            yield from past.cite(attempt)
            yield from past.explain_failover(attempt, self._submission or past.question.step)
        elif self._submission is None and self._has_arrived() and not rejection:
            yield from past.explain_failover(past.question.step, past.question.step)

    def _explain_later_events(self, placement: Step) -> Iterator[Entry]:
        """Yield the end of a placed task, or the failure of its machine."""
        past = self._past
        now = past.question.step
        machine = placement.detail.machine
        # An old copy on another machine can end, too.
        ends = past.list_steps(
            "task_ended", "kill", after=placement, task=self._task, actor=machine
        )
        for end in ends:
            yield from past.explain_pressure(end) if end.kind == "kill" else self._cite_end(end)
        yield from past.cite(past.find_last("finish", after=placement, task=self._task))
        if not self._machine:
            return
        if self._task in find_slow_tasks(past.frame.more.borglets[machine]):
            changes = past.list_steps("throttle", actor=machine)
            own_changes = [step for step in changes if self._task in step.detail.speed_percent]
            yield from past.explain_pressure(own_changes[-1])
        yield from past.explain_outage(machine, now)
        if self._task not in past.running[machine]:
            events = ends or past.list_interruptions(machine, placement, now)
            yield from past.cite(*events)
            yield from past.explain_silence(machine, events[-1] if events else now)

    def _cite_end(self, end: Step) -> list[Entry]:
        """Return the end of the task's process, with the setting that has made it crash."""
        if end.detail.state == "finished":
            return self._past.cite(end)
        remarks = [
            Words("The setting crashes= lists this machine.", "设置 crashes= 列出了这台机器。")
        ]
        if not self._past.run.parameters.avoid_crashed_pairs:
            remarks.append(
                Words(
                    "With avoid_crashed_pairs=False, the scheduler does not avoid it.",
                    "由于 avoid_crashed_pairs=False，调度器不会避开它。",
                )
            )
        return [self._past.cite_with(end, *remarks)]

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
        if refusal and not self._is_pending and refusal.index <= since.index:
            refusal = None
        if self._is_pending:
            yield from Wait(past, self._task).explain(refusal)
            since = until  # an outage that is over does not hold it up
        elif refusal:
            yield from past.explain_decision(refusal)
            kinds = "finish", "fail", "delete", "machine_up"
            change = past.find_last(*kinds, after=refusal, until=until, actor=until.detail.machine)
            yield from past.cite_change(change)
            # While the task fitted nowhere, it would have waited without an outage, too.
            since = change or until
        outages = past.explain_failover(since, until) + past.explain_scheduler_outage(since, until)
        yield from outages
        if not (outages or refusal) and until.time_us - since.time_us > LONG_WAIT_US:
            yield from self._explain_long_wait(since, until)

    def _explain_long_wait(self, since: Step, placement: Step) -> Iterator[Entry]:
        """Yield why a task was placed late, although the scheduler never refused it."""
        past = self._past
        queue = frame_of(since).queue
        priority = past.boards.job(self._task).priority
        if past.run.parameters.order == "blocking":
            for refusal in reversed(past.list_steps("refuse", until=placement)):
                blocker = refusal.detail.task
                is_ahead = blocker in queue and blocker != self._task
                if is_ahead and past.boards.job(blocker).priority == priority:
                    entry, *_ = past.explain_decision(refusal)
                    yield entry._replace(text=sentences(entry.text, BLOCKING))
                    return
        wait_ms = (placement.time_us - since.time_us) / 1000
        if rules := list(describe_pace(past, frame_of(since), min_delay_ms=wait_ms / 2)):
            templates = "{x} has waited for {n:.1f} s.", "{x} 等待了 {n:.1f} 秒。"
            lead = say(*templates, x=self._task, n=wait_ms / 1000)
            yield Entry(placement.time_us, sentences(lead, *rules))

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
        elif departure.kind == "fail":
            for end in past.list_steps("task_ended", task=self._task, until=departure)[-1:]:
                yield from self._cite_end(end)
        yield past.cite_with(departure, *self._explain_victim(departure))
        machine = departure.detail.machine
        if departure.kind == "preempt":
            for placement in past.list_steps("place", after=departure)[:1]:
                yield from past.explain_decision(placement)
        elif departure.kind == "lost":
            start = past.list_steps("place", task=self._task, until=departure)[-1]
            # A machine that is cut off cannot report a kill.
            kill = past.find_last("kill", after=start, task=self._task, actor=machine)
            yield from past.explain_pressure(kill)
            if frame_of(departure).machines[machine].up:
                # The machine was back before the master gave up on it, but without the task.
                yield from past.cite(*past.list_interruptions(machine, start, departure))
            else:
                yield from past.explain_outage(machine, departure)
            if explain_lost_start(start):
                yield from past.cite(start)


def describe_duplicates(machines: Sequence[str]) -> Iterator[Words]:
    """Yield a fact about the old copies of tasks, each of which is given by its machine."""
    templates = "an old copy still runs on {x}", "旧实例仍在 {x} 上运行"
    if len(machines) > 1:
        templates = "{n} old copies still run on {x}", "{n} 个旧实例仍在 {x} 上运行"
    if machines:
        yield say(*templates, x=list_few(list(dict.fromkeys(machines))), n=len(machines))
