"""The history of a run, which says why the tasks are where they are at its end.

It has the script's faults, the placements with their causes, and why tasks do not run. The tasks of
a job that fared alike share one event. Left out: tasks that have finished and displaced no other.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from k8sedu.borg.frames import frame_of, list_own_scorers
from k8sedu.borg.views.causes import Cause, Causes, find_causes, merge_causes
from k8sedu.borg.views.words import (
    count_machines_with,
    describe_rejection,
    refusal_words,
    scorer_words,
)
from k8sedu.language import (
    Words,
    as_bilingual,
    inflect,
    join_with_and,
    join_with_commas,
    plural,
    say,
)
from k8sedu.trace import Step, Trace
from k8sedu.workload.placements import group_jobs
from k8sedu.workload.views.decision.board import FAULT, Event, History
from k8sedu.workload.views.incidents import KINDS
from k8sedu.workload.views.line_steps import COMMAND, FAULTS, NO_EFFECT

DISPLACEMENT = FAULT + 1
PLACEMENT = FAULT + 2
SUPERSEDED = FAULT + 3
"""The ranks of events. If not all events fit, those with the lowest ranks are shown. A placement is
superseded if none of its tasks is still there.
"""
ANY_SCORER = Words("the scorer", "打分规则")
SCRIPTED = (FAULTS | {COMMAND, NO_EFFECT, "scorer"}) - {"machine_down", "machine_up"}
"""The kinds of steps that a script causes. The two others are what the master concludes later."""
DEPARTURES = {
    "preempt": Words("preempted on {machine}", "在 {machine} 上被抢占"),
    "lost": Words("lost on {machine}", "在 {machine} 上丢失"),
    "fail": Words("failed on {machine}", "在 {machine} 上崩溃"),
}
KILLED = {"kill": Words("killed on {machine}", "在 {machine} 上被终止")}
MAX_NAMES = 2
MAX_CAUSES = 3
SEMICOLON = Words("; ", "；")


class Move(NamedTuple):
    """A placement, with the step in which its task left another machine, and with its victims."""

    step: Step
    departure: Step | None
    victims: tuple[str, ...]


class RunHistory:
    """Reads the history from the steps that the animation of a run shows."""

    def __init__(self, trace: Trace, steps: Sequence[Step]) -> None:
        self._parameters = trace.parameters
        self._steps = steps
        self._owners = group_jobs(trace.parameters)
        self._last_frame = frame_of(trace[-1])
        self._departures: dict[str, Step] = {}
        """Task → the step in which it left its machine, unless it has been placed again since."""
        self._move_groups = self._group_moves(list(self._find_moves()))
        self._causes_per_group = [self._collect_causes(group) for group in self._move_groups]

    def list_events(self, examined: str = "") -> History:
        """Return the events. The rows already say why the task `examined` waits."""
        faults = [step for step in self._steps if step.kind in SCRIPTED]
        events = [Event(step.time_us, FAULT, _describe_fault(step, step.actor)) for step in faults]
        events += map(self._describe_moves, self._move_groups, self._causes_per_group, strict=False)
        events += self._describe_losses()
        events += self._describe_refusals(examined)
        events.sort(key=lambda event: event.time_us)
        return History(tuple(events), _summarize_faults(faults))

    def name_causes(self) -> Words | None:
        """Return a sentence with the main kinds of causes; None if there was never a choice."""
        kinds = [kind for kind in Cause if any(kind in causes for causes in self._causes_per_group)]
        # A user's function need not pack.
        other_names = {Cause.SCORER: ANY_SCORER} if list_own_scorers(self._parameters) else {}
        names = [other_names.get(kind, kind.value) for kind in kinds]
        if not names:
            return None
        english = join_with_and(name.en for name in names[:MAX_CAUSES]).en
        chinese = join_with_and(name.zh for name in names[:MAX_CAUSES]).zh
        return Words(f"Decided by {english}.", f"决定因素：{chinese}。")

    def _find_moves(self) -> Iterator[Move]:
        """Yield every placement, and fill `_departures` along the way."""
        victims: dict[str, list[str]] = {}
        for step in self._steps:
            if step.kind in DEPARTURES:
                self._departures[step.detail.task] = step
            if step.kind == "preempt":
                victims.setdefault(step.detail.by, []).append(step.detail.task)
            elif step.kind == "place":
                task = step.detail.task
                yield Move(step, self._departures.pop(task, None), tuple(victims.pop(task, ())))

    def _group_moves(self, moves: Sequence[Move]) -> list[list[Move]]:
        """Group the moves that share an event. Drop those whose task and victims have all ended."""
        alive = set(self._last_frame.queue)
        alive.update(
            task for machine in self._last_frame.machines.values() for task in machine.tasks
        )
        groups: dict[tuple[object, ...], list[Move]] = {}
        for move in moves:
            task = move.step.detail.task
            if alive.intersection([task, *move.victims]):
                origin = _classify_departure(move.departure) if move.departure else ""
                # A task that had to wait is placed later, and for other reasons.
                second = move.step.time_us // 1_000_000
                key = self._name_owner(task), origin, bool(move.victims), second
                groups.setdefault(key, []).append(move)
        return list(groups.values())

    def _name_owner(self, task: str) -> str:
        return self._owners[task.rpartition("/")[0]]

    def _name_tasks(self, tasks: Iterable[str]) -> Words:
        """Return one task by name, and more by their jobs, as in "web ×2 and db/0"."""
        jobs: dict[str, list[str]] = {}
        for task in dict.fromkeys(tasks):
            jobs.setdefault(self._name_owner(task), []).append(task)
        if len(jobs) > MAX_NAMES:
            count = sum(map(len, jobs.values()))
            return Words(f"{count} tasks", f"{count} 个任务")
        return join_with_and(
            f"{job} ×{len(names)}" if len(names) > 1 else names[0] for job, names in jobs.items()
        )

    def _read_priority(self, task: str) -> int:
        return int(self._parameters.jobs[task.rpartition("/")[0]].priority)

    def _collect_causes(self, moves: Sequence[Move]) -> Causes:
        causes = merge_causes([find_causes(self._parameters, move.step) for move in moves])
        if victims := [victim for move in moves for victim in move.victims]:
            priority = self._read_priority(moves[0].step.detail.task)
            victim_priority = max(map(self._read_priority, victims))
            causes[Cause.PRIORITY] = Words(
                f"priority {priority} > {victim_priority}", f"优先级 {priority} > {victim_priority}"
            )
        # Restore the order of `Cause`, because only the first few causes are shown.
        return {kind: causes[kind] for kind in Cause if kind in causes}

    def _describe_moves(self, moves: Sequence[Move], causes: Causes) -> Event:
        machine_by_task = {move.step.detail.task: move.step.detail.machine for move in moves}
        victims = [victim for move in moves for victim in move.victims]
        departures = [move.departure for move in moves if move.departure]
        subject = self._name_tasks(machine_by_task)
        destination = _name_machines(machine_by_task.values())
        if departures:
            subject = say(
                "{who}, {how},", "{who} {how}后", who=subject, how=_describe_departures(departures)
            )
        verb = inflect(len(machine_by_task), "goes", "go")
        action = say("{verb} to {where}", "放到 {where}", verb=verb, where=destination)
        if victims:
            action = say(
                "{verb} {whom} on {where}",
                "在 {where} 上抢占 {whom}",
                verb=inflect(len(machine_by_task), "preempts", "preempt"),
                whom=self._name_tasks(victims),
                where=destination,
            )
        rank = SUPERSEDED
        if victims or departures:
            rank = DISPLACEMENT
        elif any(
            task in self._last_frame.machines[name].tasks for task, name in machine_by_task.items()
        ):
            rank = PLACEMENT
        text = say("{who} {deed}", "{who} {deed}", who=subject, deed=action)
        explanation = join_with_commas(list(causes.values())[:MAX_CAUSES], SEMICOLON)
        return Event(moves[0].step.time_us, rank, _add_reason(text, explanation))

    def _describe_losses(self) -> Iterator[Event]:
        """Yield the tasks that still wait after a failure. A victim is named by its preemptor."""
        groups: dict[tuple[str, str], list[Step]] = {}
        for task, step in self._departures.items():
            if step.kind != "preempt" and task in self._last_frame.queue:
                groups.setdefault((_classify_departure(step), step.detail.machine), []).append(step)
        for steps in groups.values():
            text = say(
                "{who}, {how}, {verb} to the queue",
                "{who} {how}，回到队列",
                who=self._name_tasks(step.detail.task for step in steps),
                how=_describe_departures(steps),
                verb=inflect(len(steps), "returns", "return"),
            )
            yield Event(steps[0].time_us, DISPLACEMENT, text)

    def _describe_refusals(self, examined: str) -> Iterator[Event]:
        """Yield each job that was not admitted, and the last try of each job that still waits."""
        last_tries: dict[str, Step] = {}
        for step in self._steps:
            if step.kind == "refuse_job":
                text = say("job {job} is rejected", "作业 {job} 未被接纳", job=step.detail.job)
                explanation = refusal_words(step.detail.why)
                yield Event(step.time_us, DISPLACEMENT, _add_reason(text, explanation))
            elif step.kind == "refuse" and step.detail.task in self._last_frame.queue:
                last_tries[self._name_owner(step.detail.task)] = step
        if examined:
            last_tries.pop(self._name_owner(examined), None)
        for step in last_tries.values():
            text = say("{task} fits nowhere", "{task} 没有可行的机器", task=step.detail.task)
            explanation = join_with_commas(
                count_machines_with(describe_rejection(reason), count)
                for reason, count in step.detail.reasons.items()
            )
            yield Event(step.time_us, PLACEMENT, _add_reason(text, explanation))


def _add_reason(text: Words, explanation: Words) -> Words:
    return join_with_commas((text, explanation), Words(": ", "：")) if explanation.en else text


def _name_machines(machines: Iterable[str]) -> Words:
    names = dict.fromkeys(machines)
    if len(names) > MAX_NAMES:
        return Words(f"{len(names)} machines", f"{len(names)} 台机器")
    return join_with_and(names)


def _describe_departures(steps: Sequence[Step]) -> Words:
    machines = _name_machines(step.detail.machine for step in steps)
    return say(*(DEPARTURES | KILLED)[_classify_departure(steps[0])], machine=machines)


def _classify_departure(step: Step) -> str:
    return "kill" if "is_killed" in step.detail else step.kind


def _describe_fault(step: Step, subject: str | Words) -> Words:
    if "label" in step.detail:
        return Words(*step.detail.label)
    if step.kind == "scorer":
        scorer = scorer_words(step.detail.scorer)
        return say("the scorer is set to {x}", "打分规则设为 {x}", x=scorer)
    if step.kind == "heal":
        return Words("replicas reconnected", "副本之间的网络恢复")  # a machine can still be cut off
    if step.kind.startswith("scheduler"):
        subject = Words("the scheduler", "调度器")
    elif step.kind.startswith("replica"):
        subject = say("replica {name}", "副本 {name}", name=subject)
    _, sentence = KINDS[step.kind]
    # These sentences have a positional placeholder, but `say` needs a named one.
    return say(sentence.en.format("{x}"), sentence.zh.format("{x}"), x=subject)


def _summarize_faults(faults: Sequence[Step]) -> tuple[Words, ...]:
    """Return three summaries of the faults, each shorter than the last: by name, by kind, and as a
    total.
    """
    by_name = Counter(_describe_fault(step, step.actor) for step in faults)
    machine = Words("a machine", "机器")
    by_kind = Counter(
        _describe_fault(step, machine if step.kind.startswith("machine") else step.actor)
        for step in faults
    )
    total = Words(f"{plural(len(faults), 'step')} of the script", f"脚本中的 {len(faults)} 个操作")
    return _list_counts(by_name), _list_counts(by_kind), total


def _list_counts(counts: Counter[Words]) -> Words:
    clauses = (
        join_with_commas((text, f"({count}×)"), as_bilingual(" ")) if count > 1 else text
        for text, count in counts.items()
    )
    return join_with_commas(clauses, SEMICOLON)
