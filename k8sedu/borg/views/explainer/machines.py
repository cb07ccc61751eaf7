"""Why a machine is down, and why it stays empty."""

from collections.abc import Iterator
from functools import partial

from k8sedu.borg.frames import frame_of, list_killed_tasks
from k8sedu.borg.views.causes import explain_defeat
from k8sedu.borg.views.explainer.history import BorgPast
from k8sedu.borg.views.usage.pressure import find_slow_tasks
from k8sedu.language import Words, say, sentences
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.trace import Step
from k8sedu.workload.placements import REPAIRS, group_jobs
from k8sedu.workload.views.line_steps import COMMAND
from k8sedu.workload.views.past import (
    MAX_DECISIONS,
    list_few,
    quote_title,
    quote_verdicts,
    write_state,
)

NO_DECISION = Words(
    "No task has been placed since, and the scheduler does not move running tasks to fill it.",
    "此后没有再放置任务，调度器也不会为了填满它而迁移运行中的任务。",
)


def explain_machine(past: BorgPast, name: str) -> Answer:
    """Return a machine's state with its causes."""
    causes = past.explain_outage(name, past.question.step)
    if find_slow_tasks(past.frame.more.borglets[name]):
        causes += past.explain_pressure(past.find_last("throttle", actor=name))
    if list_killed_tasks(past.frame.more.borglets[name]):
        causes += past.explain_pressure(past.find_last("kill", actor=name))
    causes += _explain_stale_records(past, name)
    kinds = *REPAIRS, *REPAIRS.values(), "machine_down", "machine_up", "kill_duplicate", COMMAND
    moves = past.list_steps("place", "preempt", "finish", "fail", machine=name)
    history = past.cite(*past.list_steps(*kinds, actor=name), *moves[-MAX_DECISIONS:])
    comeback = past.find_last("machine_up", actor=name)
    # What was decided before a machine lost its last task does not explain why it is empty.
    removal = None
    if not past.frame.machines[name].tasks:
        removal = past.find_last("finish", "fail", "delete", "lost", machine=name)
    start = max(filter(None, (comeback, removal)), key=lambda step: step.index, default=None)
    decisions = _list_lost_decisions(past, name, start)
    verdicts = [_quote_verdict(past, name, step) for step in decisions]
    draw = partial(past.draw_cell, name)
    if causes or past.frame.machines[name].tasks:
        history += verdicts
    else:
        causes += [*past.cite(removal), *verdicts]
        if comeback and not past.find_last("place", after=comeback):
            causes.append(past.cite_with(comeback, NO_DECISION))
        if past.frame.queue:
            now = past.question.step
            causes += past.explain_failover(now, now) + past.explain_scheduler_outage(now, now)
        if decisions:
            draw = partial(past.draw_decision, decisions[0], name)
    return Answer(write_state(name, *_describe_machine(past, name)), causes, history, draw, (name,))


def _describe_machine(past: BorgPast, name: str) -> Iterator[Words]:
    problem = past.boards.row(past.frame, name).verdict
    yield from problem.reasons if problem else [Words("up", "运行中")]
    tasks = past.frame.machines[name].tasks
    if tasks:
        yield say("assigned: {x}", "分配给它的任务：{x}", x=list_few(tasks))
    else:
        yield Words("no task is assigned to it", "没有分配给它的任务")
    if not past.frame.more.borglets[name].works:
        return
    if stopped := [task for task in tasks if task not in past.running[name]]:
        yield say("not running: {x}", "没有运行的任务：{x}", x=list_few(stopped))


def _explain_stale_records(past: BorgPast, name: str) -> list[Entry]:
    """Return why the records differ from a machine that answers, if they do."""
    machine = past.frame.machines[name]
    is_current = machine.up and set(machine.tasks) == set(past.running[name])
    change = past.find_last(*REPAIRS.values(), "task_ended", "kill", actor=name)
    if is_current or change is None or not past.frame.more.borglets[name].answers:
        return []
    failure = None
    if change.kind in REPAIRS.values():
        failure = past.find_last(*REPAIRS, actor=name, until=change)
    return past.cite(failure, change) + past.explain_silence(name, change)


def _list_lost_decisions(past: BorgPast, name: str, start: Step | None) -> list[Step]:
    """Return the latest decision against a machine for each of a few jobs, newest first."""
    owners = group_jobs(past.run.parameters)
    decisions: dict[str, Step] = {}
    for step in reversed(past.list_steps("place", "refuse", after=start)):
        if step.detail.get("machine") != name and frame_of(step).verdicts:
            decisions.setdefault(owners[step.detail.task.rpartition("/")[0]], step)
    return list(decisions.values())[:MAX_DECISIONS]


def _quote_verdict(past: BorgPast, name: str, outcome: Step) -> Entry:
    decision = past.replay_decision(outcome, [name])
    *_, moment = decision.moments()
    verdicts = quote_verdicts(row for row in moment.board.rows if row.name == name)
    if decision.chosen and (why := explain_defeat(past.run.parameters, outcome, name)):
        templates = (
            "{x} is feasible, too. Deciding factor: {why}.",
            "{x} 同样可行。决定因素：{why}。",
        )
        verdicts = [say(*templates, x=name, why=why)]
    return Entry.of(outcome, sentences(quote_title(moment), *verdicts))
