"""Why a pending task waits at the moment of a question: the tasks in its way, and the settings."""

from collections.abc import Iterator
from operator import le

from k8sedu.borg.cluster_state.bands import is_prod, may_preempt
from k8sedu.borg.frames import CellFrame, estimates_of, loads_of
from k8sedu.borg.views.causes import Cause, find_causes
from k8sedu.borg.views.decisions import NO_VICTIMS, Decision
from k8sedu.borg.views.explainer.history import BorgPast
from k8sedu.borg.views.outages import find_outage
from k8sedu.language import Words, join_with_commas, plural, say, sentences
from k8sedu.stage.explanation import Entry
from k8sedu.trace import Step
from k8sedu.trace.script import DONE
from k8sedu.workload.reasons import lacking_resources
from k8sedu.workload.views.decision.board import Task
from k8sedu.workload.views.decision.runs import vector
from k8sedu.workload.views.past import SEMICOLON, list_few, quote_title, quote_verdicts

MAX_MACHINES = 3
SHORT_MS = 250
"""A setting that delays a placement by no more than this is not worth a sentence."""
PACE = {
    "fetch_every_ms": Words(
        "The scheduler updates its copy at most every {n:g} s (fetch_every_ms).",
        "调度器最多每 {n:g} 秒更新一次缓存（fetch_every_ms）。",
    ),
    "pass_every_ms": Words(
        "The scheduler pauses for {n:g} s between passes (pass_every_ms).",
        "调度器在两轮扫描之间暂停 {n:g} 秒（pass_every_ms）。",
    ),
    "think_ms": Words(
        "Each decision of the scheduler takes {n:g} s (think_ms).",
        "调度器的每次决策耗时 {n:g} 秒（think_ms）。",
    ),
}
BLOCKING = Words(
    'With order="blocking", a task that fits nowhere holds up the later ones of its priority.',
    '由于 order="blocking"，放不下的任务会挡住同一优先级中排在它后面的任务。',
)


class Wait:
    """A pending task, examined on the frame of the question."""

    def __init__(self, past: BorgPast, task: str) -> None:
        self._past = past
        self._task = task
        self._parameters = past.run.parameters
        # With the kind "follow", the frame gives the verdicts.
        now = past.question.step._replace(kind="follow")
        self._decision = Decision(past.boards, past.frame, task, [now])
        self._examination = self._decision.examination
        self._obstacles = {
            name: self._examination.list_obstacles(name)
            for name, (reason, _) in self._decision.verdicts.items()
            if lacking_resources(reason) and self._examination.suits_when_empty(name)
        }
        """Machine that is large enough, but too full → the tasks in the way."""

    def explain(self, refusal: Step | None) -> Iterator[Entry]:
        """Yield the causes, the most important first. `refusal` is the job's last one."""
        past = self._past
        decision = self._decision
        old_verdicts = dict(past.replay_decision(refusal).verdicts) if refusal else {}
        old_reasons = {name: reason for name, (reason, _) in old_verdicts.items()}
        reasons = {name: reason for name, (reason, _) in decision.verdicts.items()}
        attempt = past.explain_decision(refusal) if refusal else []
        if decision.feasible:
            # A refusal that found a feasible machine still holds; any other is outdated.
            yield from attempt if "" in old_reasons.values() else ()
            if reasons != old_reasons:
                yield from self._explain_delay()
            return
        if reasons == old_reasons:
            yield attempt[0]
        else:
            *_, moment = decision.moments()
            verdicts = quote_verdicts(moment.board.rows, len(reasons))
            yield self._note(quote_title(moment), *verdicts)
        yield from self._explain_shortage()
        yield from past.cite_missing_machines(decision, past.question.step)

    def _note(self, *texts: Words) -> Entry:
        return Entry(self._past.question.time_us, sentences(*texts))

    def _explain_delay(self) -> Iterator[Entry]:
        """Yield why the task is pending although a machine is feasible."""
        past = self._past
        decision = self._decision
        templates = "{task} fits on {machines}.", "{machines} 放得下 {task}。"
        texts = [say(*templates, task=self._task, machines=list_few(decision.feasible))]
        texts.append(decision.explain_delay())
        if find_outage(past.frame):
            yield self._note(*texts)
        elif blocker := decision.find_blocker():
            yield self._note(*texts, BLOCKING)
            yield from Wait(past, blocker).explain(None)
        elif NO_VICTIMS in texts:
            yield self._note(*texts)
        else:
            yield self._note(*texts, *describe_pace(past, past.frame, min_delay_ms=SHORT_MS))

    def _explain_shortage(self) -> Iterator[Entry]:
        """Yield what takes up the room, and why the scheduler cannot free it."""
        if not any(map(self._examination.suits_when_empty, self._past.frame.machines)):
            templates = (
                "No machine could run {x}, even when empty.",
                "即使机器全空，也没有一台能运行 {x}。",
            )
            yield self._note(say(*templates, x=self._task))
        if not self._obstacles:
            return
        texts = [self._list_obstacles(), self._explain_protection()]
        is_fragmented = self._is_fragmented()
        if is_fragmented:
            texts.append(
                Words(
                    "Added up, these machines have enough room, but a task needs it on one machine.",
                    "这些机器的空闲资源加起来是够的，但一个任务只能使用一台机器。",
                )
            )
        yield self._note(*texts, *self._explain_idle_resources())
        if is_fragmented:
            yield from self._explain_scattering()

    def _list_obstacles(self) -> Words:
        machines = list(self._obstacles.items())
        clauses = [
            say("{x} on {y}", "{y} 上的 {x}", x=list_few([task.name for task in tasks]), y=name)
            for name, tasks in machines[:MAX_MACHINES]
        ]
        if omitted := len(machines[MAX_MACHINES:]):
            templates = "the tasks on {more}", "另外 {n} 台机器上的任务"
            clauses.append(say(*templates, more=plural(omitted, "more machine"), n=omitted))
        return say(
            "In the way of {task}: {x}.",
            "挡住 {task} 的是：{x}。",
            task=self._task,
            x=join_with_commas(clauses, SEMICOLON),
        )

    def _read_priority(self, task: Task) -> int:
        return int(self._past.boards.job(task.name).priority)

    def _explain_protection(self) -> Words:
        """Return why the task cannot preempt those in its way."""
        own = self._examination.priority
        for name in self._obstacles:
            if self._examination.needs_forbidden_victims(name):
                return say(
                    "A preemption could make room on {x}, but preemption=False.",
                    "抢占可以在 {x} 上腾出资源，但 preemption=False。",
                    x=name,
                )
        others = [self._read_priority(task) for tasks in self._obstacles.values() for task in tasks]
        if any(may_preempt(own, other) for other in others):
            return Words("Even a preemption could not make room.", "即使抢占也腾不出足够的资源。")
        if min(others) < own:
            return Words(
                "Tasks of the production band do not preempt each other.",
                "生产优先级段的任务不会互相抢占。",
            )
        return Words("None of them has a lower priority.", "它们的优先级都不比它低。")

    def _is_fragmented(self) -> bool:
        rooms = [self._examination.measure_room(name) for name in self._obstacles]
        needs = enumerate(self._examination.task.request)
        return all(sum(room[resource] for room in rooms) >= need for resource, need in needs)

    def _explain_scattering(self) -> Iterator[Entry]:
        """Yield the last placement of a task in the way that a policy has decided."""
        past = self._past
        names = {task.name for tasks in self._obstacles.values() for task in tasks}
        for placement in reversed(past.list_steps("place")):
            if placement.detail.task not in names:
                continue
            names.remove(placement.detail.task)
            causes = find_causes(self._parameters, placement)
            if Cause.SCORER in causes or Cause.SPREADING in causes:
                yield past.cite_with(placement, *past.name_deciding_factors(placement))
                yield from past.cite_scorer(placement)
                return

    def _explain_idle_resources(self) -> Iterator[Words]:
        """Yield why the task cannot use what those in its way leave idle, if that would do."""
        machine = next(filter(self._fits_beside_usage, self._obstacles), None)
        if machine is None:
            return
        yield say(
            "It would fit beside what the tasks on {x} really use.",
            "按 {x} 上任务的实际用量，它是放得下的。",
            x=machine,
        )
        if is_prod(self._examination.priority):
            yield Words("But a prod task never relies on that.", "但生产任务从不依赖这一点。")
        elif not self._parameters.reclamation:
            yield Words(
                "With reclamation=False, their whole limits count.",
                "由于 reclamation=False，计算的是它们的全部上限。",
            )
        else:
            yield from self._explain_reservations(machine)

    def _fits_beside_usage(self, machine: str) -> bool:
        past = self._past
        tasks = self._obstacles[machine]
        loads = loads_of(past.frame.more.borglets[machine])
        # Unless the user has stated a usage, it is a random number that explains nothing.
        is_stated = any("usage" in past.boards.job(task.name) for task in tasks)
        if not (is_stated or self._parameters.reclamation or past.question.list_steps("usage")):
            return False
        if any(task.name not in loads for task in tasks):
            return False
        resources = past.boards.resources
        usages = [vector(load.usage, resources) for load in loads.values()]
        capacity = past.boards.row(past.frame, machine).capacity
        unused = [total - sum(usage[row] for usage in usages) for row, total in enumerate(capacity)]
        if "ports" in resources:  # a port cannot be partly unused
            unused[-1] = self._examination.measure_room(machine)[-1]
        return all(map(le, self._examination.task.request, unused, strict=False))

    def _explain_reservations(self, machine: str) -> Iterator[Words]:
        """Yield why the tasks in the way on a machine reserve more than they use."""
        past = self._past
        estimation = self._parameters.estimation
        yield Words("But their reservations count.", "但计算的是它们的预留量。")
        estimates = estimates_of(past.frame)
        tasks = [task.name for task in self._obstacles[machine]]
        # A task's age counts from the first poll after its placement.
        startup_us = 1_000 * (1_000 * estimation.startup_s + self._parameters.poll_every_ms)
        placements = filter(None, (past.find_last("place", task=task) for task in tasks))
        if new_tasks := [
            step.detail.task
            for step in placements
            if past.question.time_us - step.time_us < startup_us
            and past.boards.reservation(past.frame, step.detail.task)
            == past.boards.task(step.detail.task).request
        ]:
            yield say(
                "A new task, such as {x}, reserves its whole limit for {n} s"
                " (estimation.startup_s).",
                "新任务（如 {x}）在最初 {n} 秒（estimation.startup_s）内按上限预留。",
                x=new_tasks[0],
                n=estimation.startup_s,
            )
        older_tasks = [task for task in tasks if task not in new_tasks]
        if unmeasured := [task for task in older_tasks if task not in estimates]:
            yield say(
                "The master has no estimate for {x}, so the whole limit counts.",
                "主控没有 {x} 的用量估计，所以按上限计算。",
                x=list_few(unmeasured),
            )
        if measured := [task for task in older_tasks if task in estimates]:
            yield from self._explain_estimates(measured)

    def _explain_estimates(self, tasks: list[str]) -> Iterator[Words]:
        """Yield the target of some reservations, and a failover that has set them back."""
        past = self._past
        lines = (line for line in past.question.script if line.outcome == DONE)
        percents = [line.arguments.percent for line in lines if line.kind == "margin"]
        margin = percents[-1] if percents else self._parameters.estimation.margin_percent
        yield say(
            "Each poll moves a reservation toward the usage plus {n}%, at most the limit.",
            "每次轮询都让预留量趋近于比用量多 {n}%，但不超过上限。",
            n=margin,
        )
        takeover = past.find_last("master_ready")
        if takeover is None:
            return
        estimates = estimates_of(past.frame)
        if any(
            100 * reserved > (100 + margin) * estimates[task].usage.get(resource, 0)
            for task in tasks
            if not past.find_last("place", after=takeover, task=task)
            for resource, reserved in estimates[task].reservation.items()
            if resource != "ports"
        ):
            yield say(
                "The new master {x} started again from the limits at {t:.1f} s.",
                "新主控 {x} 在 {t:.1f} 秒时从上限重新开始估计。",
                x=takeover.actor,
                t=takeover.time_us / 1e6,
            )


def describe_pace(past: BorgPast, frame: CellFrame, *, min_delay_ms: float = 0) -> Iterator[Words]:
    """Yield the settings that can delay a placement by more than some time, given a queue."""
    parameters = past.run.parameters
    for name, rule in PACE.items():
        count = len(frame.queue) if name == "think_ms" else 1
        if count * parameters[name] > min_delay_ms:
            yield say(*rule, n=parameters[name] / 1000)
