"""Captions for what happens on a machine, and for what the master makes of it."""

from k8sedu.borg.views.outages import find_frame
from k8sedu.language import Words, plural, say
from k8sedu.stage.layout.statements import Statement
from k8sedu.trace import Step

ONLY_BY_POLLS = Words("A master learns of this only by polling.", "主控只能通过轮询得知此事。")
PENDING_AGAIN = Words("It is pending again.", "它重新排队。")


def describe_crash(step: Step) -> Statement:
    """Return the caption of a step "machine_crash"."""
    count = len(step.detail.tasks)
    lead = say("{x} fails", "{x} 失效", x=step.actor)
    if "label" in step.detail:
        lead = Words(*step.detail.label)  # the machine is also cut off
    elif count:
        templates = "{x} fails with {tasks}", "{x} 失效，上面有 {n} 个任务"
        lead = say(*templates, x=step.actor, tasks=plural(count, "task"), n=count)
    frame = find_frame(step)
    if frame and not frame.machines[step.actor].up:
        reason = Words("It is already recorded as down.", "它早已被记录为宕机。")
        return Statement.of(lead, reason)
    return Statement.of(lead, _explain_news(step))


def _explain_news(step: Step) -> Words:
    """Return how the master can hear of something that happens on a machine."""
    frame = find_frame(step)
    if frame and not frame.more.ready:
        return Words("There is no master to notice it.", "现在没有主控来发现此事。")
    return ONLY_BY_POLLS


def describe_restart(step: Step) -> Statement:
    """Return the caption of a step "machine_restart"."""
    lead = say("{x} is back up, with no tasks", "{x} 重新开机，上面没有任务", x=step.actor)
    frame = find_frame(step)
    if frame is None or not (count := len(frame.machines[step.actor].tasks)):
        return Statement.of(lead)
    templates = "The records still list {tasks} on it.", "记录中它上面仍有 {n} 个任务。"
    return Statement.of(lead, say(*templates, tasks=plural(count, "task"), n=count))


def describe_cut_off(step: Step) -> Statement:
    """Return the caption of a step "machine_cut_off"."""
    lead = say("{x} is cut off", "{x} 失联", x=step.actor)
    rule = Words("To a master, that looks like a crash.", "在主控看来，这与崩溃无异。")
    return Statement.of(lead, _count_survivors(step)).add_reason(rule)


def describe_reconnection(step: Step) -> Statement:
    """Return the caption of a step "machine_reconnected"."""
    lead = say("{x} is reachable again", "{x} 又联系上了", x=step.actor)
    return Statement.of(lead, _count_survivors(step))


def _count_survivors(step: Step) -> Words | None:
    count = len(step.detail.tasks)
    templates = "It still runs {tasks}.", "它仍在运行 {n} 个任务。"
    return say(*templates, tasks=plural(count, "task"), n=count) if count else None


def describe_unreachable(step: Step) -> Statement:
    """Return the caption of a step "unreachable"."""
    count = step.detail.missed
    lead = say(
        "{x} has missed {polls}{run}",
        "{x} 连续错过 {n} 次轮询",
        x=step.actor,
        polls=plural(count, "poll"),
        run=" in a row" if count > 1 else "",
        n=count,
    )
    return Statement.of(lead, Words("The master marks it as unreachable.", "主控把它判为不可达。"))


def describe_giving_up(step: Step) -> Statement:
    """Return the caption of a step "machine_down". In Borg, that is the detection of a failure."""
    lead = say("The master gives up on {x}", "主控放弃 {x}", x=step.actor)
    return Statement.of(lead, Words("It was silent for too long.", "它太久没有响应。"))


def describe_return(step: Step) -> Statement:
    """Return the caption of a step "machine_up"."""
    lead = say("The master records {x} as up again", "主控把 {x} 重新记为在线", x=step.actor)
    return Statement.of(lead, Words("It has answered a poll.", "它回应了一次轮询。"))


def describe_loss(step: Step) -> Statement:
    """Return the caption of a step "lost"."""
    lead = say(
        "The master marks {task} on {machine} as lost",
        "主控把 {machine} 上的 {task} 记为丢失",
        **step.detail,
    )
    frame = find_frame(step)
    if frame is None:
        return Statement.of(lead, PENDING_AGAIN)
    machine = step.detail.machine
    if step.detail.task in frame.more.borglets[machine].tasks:
        templates = (
            "It is pending again, although it still runs there.",
            "它重新排队，尽管仍在那里运行。",
        )
    elif frame.machines[machine].up:
        templates = (
            "{x} does not report it, so it is pending again.",
            "{x} 没有上报它，所以它重新排队。",
        )
    else:
        return Statement.of(lead, PENDING_AGAIN)
    return Statement.of(lead, say(*templates, x=machine))


def describe_failure(step: Step) -> Statement:
    """Return the caption of a step "fail"."""
    lead = say("{task} is pending again", "{task} 重新排队", **step.detail)
    templates = "The master has learned that it crashed on {x}.", "主控得知它在 {x} 上崩溃了。"
    if "is_killed" in step.detail:
        templates = "The master has learned that {x} killed it.", "主控得知它已被 {x} 终止。"
    return Statement.of(lead, say(*templates, x=step.detail.machine))


def describe_task_end(step: Step) -> Statement:
    """Return the caption of a step "task_ended"."""
    templates = "{task} crashes on {x}", "{task} 在 {x} 上崩溃"
    if step.detail.state == "finished":
        templates = "{task} finishes on {x}", "{task} 在 {x} 上完成"
    return Statement.of(say(*templates, task=step.detail.task, x=step.actor), _explain_news(step))


def describe_killed_duplicate(step: Step) -> Statement:
    """Return the caption of a step "kill_duplicate"."""
    lead = say(
        "The old copy of {task} is killed on {x}",
        "{x} 上 {task} 的旧实例被终止",
        task=step.detail.task,
        x=step.actor,
    )
    templates = (
        "The master no longer has the task on record there.",
        "主控的记录中，该任务已不在那里。",
    )
    if step.detail.runs_on:
        templates = (
            "The master has placed the task on {runs_on}.",
            "主控已把该任务放到 {runs_on} 上。",
        )
    return Statement.of(lead, say(*templates, **step.detail))


def describe_placement(step: Step) -> Statement:
    """Return the caption of a step "place"."""
    lead = say("{task} is placed on {machine}", "{task} 被放到 {machine} 上", **step.detail)
    return Statement.of(lead, explain_lost_start(step))


def explain_lost_start(placement: Step) -> Words | None:
    """Return why a placed task does not start, if its machine is silent."""
    frame = find_frame(placement)
    machine = placement.detail.machine
    if frame is None or frame.more.borglets[machine].answers:
        return None
    templates = (
        "{x} does not respond, so the task does not start.",
        "{x} 没有响应，所以任务没有启动。",
    )
    return say(*templates, x=machine)


def describe_deletion(step: Step) -> Statement:
    """Return the caption of a step "delete"."""
    lead = say("{task} is removed", "{task} 被移除", **step.detail)
    statement = Statement.of(lead, Words("Its job is canceled.", "它的作业已取消。"))
    frame = find_frame(step)
    borglet = frame.more.borglets.get(step.detail.machine) if frame else None
    if borglet is None or borglet.answers or step.detail.task not in borglet.tasks:
        return statement
    templates = (
        "It still runs on {machine}, which is cut off.",
        "{machine} 已失联，它仍在上面运行。",
    )
    return statement.add_reason(say(*templates, **step.detail))
