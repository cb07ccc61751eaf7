"""The words for a change of usage, and for the tasks that a machine throttles or kills."""

from collections.abc import Iterable, Iterator, Sequence

from k8sedu.borg.frames import BorgletFrame, frame_of, loads_of
from k8sedu.borg.views.usage.state import Shortage
from k8sedu.language import Words, as_bilingual, inflect, join_with_commas, say
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.statements import Statement
from k8sedu.trace import Step
from k8sedu.workload.views.decision.amounts import amount, format_resource_number
from k8sedu.workload.views.decision.history import format_time

AND = Words(" and ", "、")
COMMA = Words(", ", "、")
LOWEST_FIRST = Words("lowest priority first", "先终止低优先级的")
NEWEST_FIRST = Words("newest of equal priority first", "同优先级先终止最新的")
MAX_NAMES = 3
RESOURCES = {
    "cpu": Words("CPU", "CPU "),
    "memory": Words("memory", "内存"),
    "disk": Words("disk space", "磁盘空间"),
}


def describe_usage(step: Step) -> Statement:
    """Return the caption of a step "usage"."""
    detail = step.detail
    resources = dict.fromkeys(["cpu", *detail.limit, *detail.usage])
    usage, limit = (
        join_with_commas((amount(name, amounts.get(name, 0)) for name in resources), AND)
        for amounts in (detail.usage, detail.limit)
    )
    templates = "Each task of {job} now needs {usage}", "{job} 的每个任务现在需要 {usage}"
    return Statement.of(
        say(*templates, job=detail.job, usage=usage),
        say("Its limit is {limit}.", "它的上限是 {limit}。", limit=limit),
    )


def describe_kill(step: Step) -> Statement:
    """Return the caption of a step "kill"."""
    detail = step.detail
    values = {"machine": step.actor, "task": detail.task, "resource": RESOURCES[detail.resource]}
    lead = (
        "{machine} runs out of {resource} and kills {task}",
        "{machine} 的{resource}不够了，{task} 被终止",
    )
    reason = (
        "The lowest priority goes first, and the task's work is lost.",
        "优先级最低的任务先被终止，已做的计算随之作废。",
    )
    if spares_equal_priority(step):
        reason = (
            "Among equal priorities, the newest task goes first. Its work is lost.",
            "优先级相同时，最新的任务先被终止，已做的计算随之作废。",
        )
    if detail.is_over_limit:
        lead = "{machine} kills {task}", "{machine} 终止了 {task}"
        reason = "It needs more {resource} than its limit allows.", "它需要的{resource}超过了上限。"
    return Statement.of(say(*lead, **values), say(*reason, **values))


def spares_equal_priority(kill: Step) -> bool:
    """Return whether a task with the victim's priority still runs on its machine after a kill."""
    if kill.frame is None:
        return False
    frame = frame_of(kill)
    victim = kill.detail.task
    survivors = loads_of(frame.more.borglets[kill.actor]).keys() - {victim}
    priorities = {frame.tasks[task].priority for task in survivors if task in frame.tasks}
    return victim in frame.tasks and frame.tasks[victim].priority in priorities


def sum_up_kills(kills: Sequence[Step]) -> Words:
    """Return a title for those of some recent kills that have the same cause as the last."""
    cause = kills[-1].detail.without("task")
    victims = sorted({step.detail.task for step in kills if step.detail.without("task") == cause})
    templates = "{x} {verb} just been killed for lack of {resource}", "{x} 刚因{resource}不足被终止"
    if cause.is_over_limit:
        templates = "{x} {verb} been killed for exceeding a limit", "{x} 刚因超过上限被终止"
    verb = inflect(len(victims), "has", "have")
    return say(*templates, x=name_tasks(victims), verb=verb, resource=RESOURCES[cause.resource])


def describe_throttling(step: Step) -> Statement:
    """Return the caption of a step "throttle"."""
    changes = step.detail.speed_percent
    speeds = {task: percent for task, percent in changes.items() if percent < 100}
    if not speeds:
        lead = say(
            "On {machine}, {tasks} {verb} at full speed again",
            "在 {machine} 上，{tasks} 恢复全速运行",
            machine=step.actor,
            tasks=name_tasks(list(changes)),
            verb=inflect(len(changes), "runs", "run"),
        )
        return Statement.of(lead)
    lead = say(
        "{machine} throttles {tasks} to {speed} speed",
        "{machine} 把 {tasks} 限速到 {speed}",
        machine=step.actor,
        tasks=name_tasks(list(speeds)),
        speed=_format_speeds(speeds),
    )
    rule = Words(
        "Prod tasks get their cores first, and no task gets more than its limit.",
        "生产任务优先得到 CPU，而任何任务都不能超过上限。",
    )
    return Statement.of(lead, rule)


def find_slow_tasks(borglet: BorgletFrame) -> dict[str, int]:
    """Return the speed of each throttled task, in percent."""
    loads = loads_of(borglet).items()
    return {task: load.speed_percent for task, load in loads if load.speed_percent < 100}


def describe_shortage(shortage: Shortage, labels: Labels, *, has_rule: bool = True) -> Words:
    """Return who is throttled or killed on a machine, and why, with the amounts. The *rule* says
    how the machine has chosen the victims of a kill.
    """
    cause = _name_cause(shortage)
    if shortage.needed:
        values = {"cause": cause, "comparison": _compare_amounts(shortage)}
        cause = say("{cause} ({comparison})", "{cause}（{comparison}）", **values)
    clauses = [cause]
    tasks = _list_tasks(shortage.tasks, labels)
    lead = say("{x} throttled", "{x} 被限速", x=tasks)
    if shortage.spares_prod:
        clauses.append(Words("prod first", "生产任务优先"))
    if shortage.killed_us is not None:
        templates = "{x} killed at {time}", "{x} 在 {time} 被终止"
        if shortage.is_repeated:
            templates = "{x} killed, last at {time}", "{x} 被终止，最近一次在 {time}"
        lead = say(*templates, x=tasks, time=format_time(shortage.killed_us))
        if has_rule and not shortage.is_over_limit:
            clauses.append(NEWEST_FIRST if shortage.is_tied else LOWEST_FIRST)
    return say("{lead}: {why}", "{lead}：{why}", lead=lead, why=join_with_commas(clauses))


def _compare_amounts(shortage: Shortage) -> Words:
    """Return "9 > 8 cores". A need is rounded up, so it never looks as if it fitted."""
    needed = format_resource_number(shortage.resource, shortage.needed)
    if shortage.resource == "cpu":
        return say("{a} > {b}", "{a} > {b}", a=needed, b=amount("cpu", shortage.allowed))
    allowed = format_resource_number(shortage.resource, shortage.allowed, is_room=True)
    _, _, unit = allowed.partition(" ")
    needed = needed.removesuffix(f" {unit}")
    return as_bilingual(f"{needed} > {allowed}")


def sum_up_shortages(
    shortages: Iterable[Shortage], labels: Labels
) -> Iterator[tuple[Shortage, Words]]:
    """Yield a sentence for each cause among the shortages of several machines, with an example."""
    by_cause: dict[Words, list[Shortage]] = {}
    for shortage in shortages:
        by_cause.setdefault(_name_cause(shortage), []).append(shortage)
    for cause, alike in by_cause.items():
        tasks = list(dict.fromkeys(task for shortage in alike for task in shortage.tasks))
        templates = "there, {tasks} killed: {cause}", "其中 {tasks} 被终止：{cause}"
        if alike[0].killed_us is None:
            templates = "there, {tasks} throttled: {cause}", "其中 {tasks} 被限速：{cause}"
        yield alike[0], say(*templates, tasks=_list_tasks(tasks, labels), cause=cause)


def _name_cause(shortage: Shortage) -> Words:
    resource = RESOURCES[shortage.resource]
    if shortage.is_over_limit:
        return say("over the {x} limit", "{x}超过上限", x=resource)
    return say("out of {x}", "{x}不足", x=resource)


def _list_tasks(tasks: Sequence[tuple[str, str]], labels: Labels) -> Words:
    """Return a few tasks by name, and more by their jobs. `tasks` has the job of each."""
    if len(tasks) <= MAX_NAMES:
        return join_with_commas((labels[task] for task, _ in tasks), COMMA)
    by_job: dict[str, list[str]] = {}
    for task, job in tasks:
        by_job.setdefault(job, []).append(task)
    names: list[str | Words] = [
        f"{labels[job]} ×{len(members)}" if len(members) > 1 else labels[members[0]]
        for job, members in by_job.items()
    ]
    if len(names) > MAX_NAMES + 1:
        rest = sum(map(len, list(by_job.values())[MAX_NAMES:]))
        names[MAX_NAMES:] = [say("{n} more", "另外 {n} 个", n=rest)]
    return join_with_commas(names, COMMA)


def name_tasks(tasks: list[str]) -> Words:
    """Return one task by name, and several by their number."""
    if len(tasks) == 1:
        return as_bilingual(tasks[0])
    return say("{n} tasks", "{n} 个任务", n=len(tasks))


def _format_speeds(speeds: dict[str, int]) -> str:
    lowest = min(speeds.values())
    highest = max(speeds.values())
    return f"{lowest}%" if lowest == highest else f"{lowest}–{highest}%"
