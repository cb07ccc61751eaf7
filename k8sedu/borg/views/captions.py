"""Captions for the steps that are specific to Borg: one sentence each on what happens and why. The
other steps use the common captions of schedules.
"""

from __future__ import annotations

from collections.abc import Callable

from k8sedu.borg.frames import frame_of, sides_of
from k8sedu.borg.views.sides import describe_links
from k8sedu.borg.views.usage.pressure import describe_kill, describe_throttling, describe_usage
from k8sedu.borg.views.words import refusal_words, scorer_words, user_words
from k8sedu.language import Words, plural, say
from k8sedu.trace import Frozen, Step
from k8sedu.workload.views.captions import caption as common_caption
from k8sedu.workload.views.line_steps import NO_EFFECT

CaptionBuilder = Callable[[Frozen, str], Words]


def caption(step: Step) -> Words:
    """Return the caption for a step of a Borg run.

    >>> caption(Step(0, 0, "master_lost", "b1", Frozen(), None)).en
    '**The master b1 is gone.** Tasks keep running, but polling stops, and no new tasks start.'
    """
    if "usage" in step.detail and step.kind != NO_EFFECT:
        return describe_usage(step.detail, step.actor)  # it says more than the text of its line
    if "is_killed" in step.detail:
        return say(
            "**{task} is pending again.** The master has learned that {machine} killed it.",
            "**{task} 重新排队。** 主控得知它已被 {machine} 终止。",
            **step.detail,
        )
    if "caption" in step.detail:
        return Words(*step.detail.caption)  # from the record of the script
    if step.kind in {"partition", "heal"} and step.frame and sides_of(frame_of(step)):
        return describe_links(frame_of(step))
    if step.kind == "place" and step.frame and not _can_reach_machine(step):
        return say(
            "**{task} is assigned to {machine}, but does not start:** {machine} does not respond.",
            "**{task} 被分配到 {machine}，但没有启动：** {machine} 没有响应。",
            task=step.detail.task,
            machine=step.detail.machine,
        )
    describe = SENTENCES.get(step.kind)
    return describe(step.detail, step.actor) if describe else common_caption(step)


def _can_reach_machine(step: Step) -> bool:
    return frame_of(step).more.borglets[step.detail.machine].answers


def _format_count(number: int, singular: str, plural_template: str) -> str:
    return singular if number == 1 else plural_template.format(number)


def _describe_poll(detail: Frozen, actor: str) -> Words:
    borglets = sum(shard.machines for shard in detail.shards.values())
    reported = sum(shard["lines"] for shard in detail.shards.values())
    forwarded = sum(shard["passed_lines"] for shard in detail.shards.values())
    silent_machines = ", ".join(detail.missed)
    silent_en = f" **{silent_machines}** did not answer." if silent_machines else ""
    silent_zh = f" **{silent_machines}** 没有回答。" if silent_machines else ""
    english = (
        f"**{actor} polls {plural(borglets, 'borglet')}:** they report {plural(reported, 'line')},"
        f" and the link shards forward what is new: {forwarded}.{silent_en}"
    )
    chinese = (
        f"**{actor} 轮询 {borglets} 个 Borglet：** 上报 {reported} 行，链接分片（link shard）"
        f"转发其中的新内容，共 {forwarded} 行。{silent_zh}"
    )
    return Words(english, chinese)


def _describe_fetch(detail: Frozen, _: str) -> Words:
    changes = _format_count(detail.changes, "one change", "{} changes")
    return Words(
        f"**The scheduler fetches {changes}** and updates its copy;"
        f" {plural(detail.pending, 'task is', 'tasks are')} pending.",
        f"**调度器取回 {detail.changes} 条变更，** 更新自己的缓存；{detail.pending} 个任务在等待。",
    )


def _describe_stale_assignment(detail: Frozen, _: str) -> Words:
    reason = refusal_words(detail.why)
    return Words(
        f"**The master rejects {detail.task} on {detail.machine}:** {reason.en}. The scheduler's"
        " copy was out of date.",
        f"**主控拒绝把 {detail.task} 放到 {detail.machine}：** {reason.zh}。调度器的缓存已经过时。",
    )


def _describe_refused_job(detail: Frozen, actor: str) -> Words:
    return say(
        "**{user}'s job {job} is rejected:** {why}.",
        "**{user} 的作业 {job} 未被接纳：** {why}。",
        user=user_words(actor),
        job=detail.job,
        why=refusal_words(detail.why),
    )


def _describe_crash(detail: Frozen, actor: str) -> Words:
    task_count = len(detail.tasks)
    return Words(
        f"**{actor} fails** with {_format_count(task_count, 'one task', '{} tasks')}. The master"
        " notices only after several missed polls.",
        f"**{actor} 失效，** 上面有 {task_count} 个任务。主控要在几次轮询失败后才会发现。",
    )


def _describe_cut_off(detail: Frozen, actor: str) -> Words:
    return Words(
        f"**{actor} is unreachable.** Its"
        f" {_format_count(len(detail.tasks), 'task keeps', '{} tasks keep')} running, but the"
        " master cannot see this.",
        f"**{actor} 联系不上。** 上面的 {len(detail.tasks)} 个任务照常运行，但主控看不到。",
    )


def _describe_reconnection(detail: Frozen, actor: str) -> Words:
    return Words(
        f"**{actor} is reachable again** and still runs"
        f" {_format_count(len(detail.tasks), 'one task', '{} tasks')}.",
        f"**{actor} 又联系上了，** 上面仍有 {len(detail.tasks)} 个任务在运行。",
    )


def _describe_unreachable(detail: Frozen, actor: str) -> Words:
    return Words(
        f"**{actor} has missed {plural(detail.missed, 'poll')} in a row:** the master marks it as"
        " unreachable and places no new tasks there.",
        f"**{actor} 连续错过 {detail.missed} 次轮询：** 判为不可达，不再往上放新任务。",
    )


def _describe_killed_duplicate(detail: Frozen, actor: str) -> Words:
    reason_en = (
        f"it now runs on {detail.runs_on}"
        if detail.runs_on
        else "the master had already marked it as lost"
    )
    reason_zh = f"它现在在 {detail.runs_on} 上运行" if detail.runs_on else "它在这里已被放弃"
    return Words(
        f"**{detail.task} is killed on {actor}:** {reason_en}.",
        f"**杀掉 {actor} 上重复的 {detail.task}：** {reason_zh}。",
    )


def _describe_task_end(detail: Frozen, actor: str) -> Words:
    verbs = {"finished": Words("finishes", "完成"), "failed": Words("has crashed", "崩溃")}
    verb = verbs[detail.state]
    return Words(
        f"**{detail.task} {verb.en} on {actor}.** The master learns this from the next poll.",
        f"**{detail.task} 在 {actor} 上{verb.zh}。** 主控要到下一次轮询才知道。",
    )


def _describe_master_ready(detail: Frozen, actor: str) -> Words:
    return Words(
        f"**{actor} is the master** of term {detail.term}: it has read the cell's state and can"
        " accept jobs.",
        f"**{actor} 成为主控（任期 {detail.term}）：** 已读取单元的状态，可以接收作业。",
    )


def _describe_election_win(detail: Frozen, actor: str) -> Words:
    return Words(
        f"**{actor} is elected** in term {detail.term}. It must read the cell's state before it can"
        " work.",
        f"**{actor} 在任期 {detail.term} 当选。** 开始工作前，它要先读取单元（cell）的状态。",
    )


def _describe_replica_down(detail: Frozen, actor: str) -> Words:
    role = Words("the master", "主控") if detail.leader else Words("a replica", "一个副本")
    return Words(
        f"**{actor}, {role.en}, fails.** Its disk survives.",
        f"**{actor}（{role.zh}）失效，** 磁盘还在。",
    )


def _describe_replica_up(detail: Frozen, actor: str) -> Words:
    changes = plural(detail.log, "change")
    return Words(
        f"**{actor} starts from its checkpoint:** a snapshot up to {detail.snapshot} and"
        f" {changes}. It needs the rest from a leader.",
        f"**{actor} 从检查点（checkpoint）启动：** 到 {detail.snapshot} 的快照和 {detail.log}"
        " 条变更，其余要靠领导者补上。",
    )


def _describe_new_scorer(detail: Frozen, _: str) -> Words:
    return say(
        "**The scheduler now scores machines with {scorer}.**",
        "**从现在起用 {scorer} 规则给机器打分。**",
        scorer=scorer_words(detail.scorer),
    )


def _use_template(english: str, chinese: str) -> CaptionBuilder:
    """Return a function that inserts the actor and the details into a sentence."""
    return lambda detail, actor: Words(
        english.format(actor=actor, **detail), chinese.format(actor=actor, **detail)
    )


SENTENCES: dict[str, CaptionBuilder] = {
    "poll": _describe_poll,
    "fetch": _describe_fetch,
    "reject_stale": _describe_stale_assignment,
    "refuse_job": _describe_refused_job,
    "machine_crash": _describe_crash,
    "machine_restart": _use_template(
        "**{actor} is back up,** with no tasks.", "**{actor} 重新开机，** 上面没有任务。"
    ),
    "machine_cut_off": _describe_cut_off,
    "machine_reconnected": _describe_reconnection,
    "unreachable": _describe_unreachable,
    "kill_duplicate": _describe_killed_duplicate,
    "kill": describe_kill,
    "throttle": describe_throttling,
    "task_started": _use_template("**{actor} starts {task}.**", "**{actor} 启动 {task}。**"),
    "reserve": _use_template("**The master updates the reservations.**", "**主控更新预留量。**"),
    "delete": _use_template(
        "**{task} is removed,** because its job was canceled.",
        "**{task} 被移除，** 因为它的作业已取消。",
    ),
    "task_ended": _describe_task_end,
    "election_timeout": _use_template(
        "**{actor} receives no messages from a leader** and starts a PreVote.",
        "**{actor} 没有收到领导者的消息，** 于是发起预投票。",
    ),
    "become_candidate": _use_template(
        "**{actor} stands for election** in term {term}.", "**{actor} 在任期 {term} 参选。**"
    ),
    "grant_vote": _use_template("**{actor} votes for {to}.**", "**{actor} 投票给 {to}。**"),
    "become_leader": _describe_election_win,
    "restore_snapshot": _use_template(
        "**{actor} receives a full snapshot** up to {index}.",
        "**{actor} 收到截至 {index} 的完整快照。**",
    ),
    "master_ready": _describe_master_ready,
    "master_lost": _use_template(
        "**The master {actor} is gone.** Tasks keep running, but polling stops, and no new tasks"
        " start.",
        "**主控 {actor} 不在了。** 任务照常运行，但轮询停止，也没有新任务启动。",
    ),
    "no_master": lambda detail, actor: say(
        "**{user} submits {job} but gets no response,** because there is no master.",
        "**{user} 提交 {job}，没有响应：** 现在没有主控。",
        user=user_words(actor),
        job=detail.job,
    ),
    "replica_down": _describe_replica_down,
    "replica_up": _describe_replica_up,
    "partition": _use_template(
        "**The network splits:** some replicas cannot reach the others.",
        "**网络分区：** 部分副本之间无法通信。",
    ),
    "heal": _use_template("**The network is healed.**", "**网络恢复。**"),
    "checkpoint": _use_template(
        "**A checkpoint:** the state after {changes} changes replaces the log up to {index}.",
        "**检查点：** 用 {changes} 条变更之后的状态代替截至 {index} 的日志。",
    ),
    "scheduler_down": _use_template(
        "**The scheduler fails.** Everything else keeps working.", "**调度器失效。** 其余一切照常。"
    ),
    "scheduler_up": _use_template(
        "**The scheduler is back** and creates a new copy.", "**调度器恢复，** 重新建立缓存。"
    ),
    "scorer": _describe_new_scorer,
    "end": _use_template("**The run ends.**", "**运行结束。**"),
}
"""Kind of step → function that returns its caption."""
