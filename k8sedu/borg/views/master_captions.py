"""Captions for the replicas of the Borgmaster, and for the scheduler's process."""

from k8sedu.borg.frames import CellFrame, sides_of
from k8sedu.borg.views.outages import find_frame, find_master_outage
from k8sedu.borg.views.sides import count_quorum, describe_quorum, find_majority
from k8sedu.borg.views.words import refusal_words, scorer_words
from k8sedu.language import Words, inflect, join_with_and, plural, say
from k8sedu.stage.layout.statements import Statement
from k8sedu.trace import Step

NO_ANSWER = Words(
    "No master answers. A client retries until one does.", "没有主控响应。客户端会一直重试。"
)


def describe_poll(step: Step) -> Statement:
    """Return the caption of a step "poll"."""
    shards = step.detail.shards.values()
    polled = sum(shard.machines for shard in shards)
    reported = sum(shard["lines"] for shard in shards)
    forwarded = sum(shard["passed_lines"] for shard in shards)
    lead = Words(
        f"{step.actor} polls {plural(polled, 'borglet')}", f"{step.actor} 轮询 {polled} 个 Borglet"
    )
    reason = Words(
        f"The reports have {plural(reported, 'line')}, and the link shards forward the changes:"
        f" {plural(forwarded, 'line')}.",
        f"上报共 {reported} 行，链接分片（link shard）转发变化的部分，共 {forwarded} 行。",
    )
    silence = say("{x} did not answer.", "{x} 没有回答。", x=join_with_and(step.detail.missed))
    return Statement.of(lead, reason).add_reason(silence if step.detail.missed else None)


def describe_vote(step: Step) -> Statement:
    """Return the caption of a step "grant_vote"."""
    templates = "{x} votes for {to}", "{x} 投票给 {to}"
    if step.detail.get("pre"):
        templates = "{x} grants {to} a PreVote", "{x} 同意 {to} 的预投票"
    return Statement.of(say(*templates, x=step.actor, to=step.detail.to))


def describe_election_win(step: Step) -> Statement:
    """Return the caption of a step "become_leader"."""
    templates = "{x} is elected in term {term}", "{x} 在任期 {term} 当选"
    rule = Words(
        "A new leader reads the cell's state before it works as the master.",
        "新的领导者要先读取单元（cell）的状态，才能作为主控工作。",
    )
    return Statement.of(say(*templates, x=step.actor, term=step.detail.term), rule)


def describe_master_ready(step: Step) -> Statement:
    """Return the caption of a step "master_ready"."""
    templates = "{x} is the master of term {term}", "{x} 成为主控（任期 {term}）"
    reason = Words("It has read the cell's state.", "它已读取单元的状态。")
    statement = Statement.of(say(*templates, x=step.actor, term=step.detail.term), reason)
    return statement.add_reason(_describe_master_outage(step))


def describe_master_loss(step: Step) -> Statement:
    """Return the caption of a step "master_lost"."""
    frame = find_frame(step)
    templates = "The master {x} is gone", "主控 {x} 不在了"
    if frame and frame.more.replicas[step.actor].role != "down":
        templates = "The master {x} steps down", "主控 {x} 退位"
    rule = Words(
        "Running tasks do not need a master, but polls and placements do.",
        "运行中的任务不依赖主控，但轮询和放置都离不开它。",
    )
    return Statement.of(say(*templates, x=step.actor), rule)


def describe_replica_crash(step: Step) -> Statement:
    """Return the caption of a step "replica_down"."""
    frame = find_frame(step)
    # A leader that still reads the state, or has been replaced, is not the master.
    is_master = frame.more.ready == step.actor if frame else step.detail.leader
    templates = "Replica {x} fails", "副本 {x} 失效"
    if is_master:
        templates = "{x}, the master, fails", "主控 {x} 失效"
    lead = say(*templates, x=step.actor)
    if frame is None:
        return Statement.of(lead)
    if sides_of(frame) and not find_majority(frame):
        return Statement.of(lead, describe_quorum(frame))
    # More replicas can fail in the same instant, so this does not say that a quorum is left.
    templates = "A quorum is {n} of the {total} replicas.", "法定人数是 {total} 个副本中的 {n} 个。"
    return Statement.of(
        lead, say(*templates, n=count_quorum(frame), total=len(frame.more.replicas))
    )


def describe_replica_restart(step: Step) -> Statement:
    """Return the caption of a step "replica_up"."""
    detail = step.detail
    lead = say("{x} starts from its checkpoint", "{x} 从检查点（checkpoint）启动", x=step.actor)
    templates = "Its disk has {entries}.", "它的磁盘上有 {log} 个日志条目。"
    if detail.snapshot:
        templates = (
            "Its disk has a snapshot up to index {snapshot}, and {entries}.",
            "它的磁盘上有截至索引 {snapshot} 的快照，以及 {log} 个日志条目。",
        )
    entries = plural(detail.log, "log entry", "log entries")
    statement = Statement.of(lead, say(*templates, entries=entries, **detail))
    frame = find_frame(step)
    if frame and sides_of(frame) and not find_majority(frame):
        return statement.add_reason(describe_quorum(frame))
    return statement


def describe_links(step: Step) -> Statement:
    """Return the caption of a step "partition" or "heal"."""
    frame = find_frame(step)
    healed = Words("The links between the replicas are restored", "副本之间的网络恢复")
    if frame is None or not sides_of(frame):
        return Statement.of(
            healed if step.kind == "heal" else Words("The replicas split", "副本分区")
        )
    sides = sides_of(frame)
    if len(sides) == 1:
        return Statement.of(healed, describe_quorum(frame)).add_reason(
            _name_cut_off_machines(frame)
        )
    groups = " | ".join(map(" ".join, sides))
    lead = say("The network splits into {x}", "网络分区为 {x}", x=groups)
    statement = Statement.of(lead, describe_quorum(frame))
    if frame.more.ready and find_majority(frame) and find_master_outage(frame):
        templates = "The master, {x}, is not among them.", "主控 {x} 不在其中。"
        return statement.add_reason(say(*templates, x=frame.more.ready))
    return statement


def _name_cut_off_machines(frame: CellFrame) -> Words | None:
    borglets = frame.more.borglets.items()
    names = [name for name, borglet in borglets if borglet.works and not borglet.answers]
    if not names:
        return None
    subject = join_with_and(names)
    if len(names) > 2:
        subject = say("{n} machines", "{n} 台机器", n=len(names))
    verb = inflect(len(names), "is", "are")
    return say("{x} {verb} still cut off.", "{x} 仍然失联。", x=subject, verb=verb)


def describe_unanswered_job(step: Step) -> Statement:
    """Return the caption of a step "no_master"."""
    return Statement.of(
        say("Job {job} cannot be submitted", "作业 {job} 无法提交", **step.detail), NO_ANSWER
    )


def describe_refused_job(step: Step) -> Statement:
    """Return the caption of a step "refuse_job"."""
    lead = say("Job {job} is rejected", "作业 {job} 未被接纳", job=step.detail.job)
    why = refusal_words(step.detail.why)
    return Statement.of(lead, say("The reason: {x}.", "原因：{x}。", x=why))


def describe_stale_assignment(step: Step) -> Statement:
    """Return the caption of a step "reject_stale"."""
    templates = "The master rejects {task} on {machine}", "主控拒绝把 {task} 放到 {machine}"
    reason = say(
        "The scheduler's copy was out of date: {x}.",
        "调度器的缓存已经过时：{x}。",
        x=refusal_words(step.detail.why),
    )
    return Statement.of(say(*templates, **step.detail), reason)


def describe_fetch(step: Step) -> Statement:
    """Return the caption of a step "fetch"."""
    changes = step.detail.changes
    pending = step.detail.pending
    # A first copy and news about silent machines are not changes in the log.
    lead = Words("The scheduler updates its copy of the cell", "调度器更新它对单元的缓存")
    if changes:
        templates = "The scheduler fetches {changes}", "调度器取回 {n} 条变更"
        lead = say(*templates, changes=plural(changes, "change"), n=changes)
    templates = "Its copy has {tasks}.", "它的缓存中有 {n} 个任务在等待。"
    return Statement.of(lead, say(*templates, tasks=plural(pending, "pending task"), n=pending))


def describe_scheduler_restart(step: Step) -> Statement:
    """Return the caption of a step "scheduler_up"."""
    lead = Words("The scheduler is back", "调度器恢复")
    rule = Words(
        "It needs a new copy of the cell from a master.", "它需要从主控重新获取单元的缓存。"
    )
    return Statement.of(lead, rule).add_reason(_describe_master_outage(step))


def describe_new_scorer(step: Step) -> Statement:
    """Return the caption of a step "scorer"."""
    scorer = scorer_words(step.detail.scorer)
    lead = say("The scorer is set to {x}", "打分规则设为 {x}", x=scorer)
    return Statement.of(
        lead, Words("A scorer moves no running task.", "打分规则不会移动运行中的任务。")
    )


def _describe_master_outage(step: Step) -> Words | None:
    frame = find_frame(step)
    outage = find_master_outage(frame) if frame else None
    return outage.value if outage else None
