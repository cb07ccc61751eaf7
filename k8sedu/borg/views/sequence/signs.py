"""What happens on a lifeline between the messages: commits, elections, tasks' ends, and faults."""

from typing import NamedTuple

from k8sedu.borg.frames import frame_of
from k8sedu.borg.views.captions import find_statement
from k8sedu.borg.views.sequence.lifelines import MASTER, SCHEDULER, USER, name_borglet
from k8sedu.language import Words, say
from k8sedu.stage.layout.sentence_room import fits_headline
from k8sedu.stage.sequence.film import Caption
from k8sedu.stage.sequence.marks import Banner, Sign
from k8sedu.stage.sequence.placement import format_time
from k8sedu.trace import Step

ACTOR = ""
"""Stands for the lifeline of the machine on which a step happens."""


class Look(NamedTuple):
    """The sign of a kind of step. Its words can use the step's details, and `{n}` for its actor."""

    part: str
    lane: str
    icon: str
    role: str
    words: Words


def _commit(english: str, chinese: str) -> Look:
    return Look("commits", MASTER, "check", "green", Words(english, chinese))


def _fail(lane: str, english: str, chinese: str) -> Look:
    return Look("faults", lane, "bolt", "bad", Words(english, chinese))


def _recover(lane: str, english: str, chinese: str) -> Look:
    return Look("faults", lane, "restart", "muted", Words(english, chinese))


LOOKS = {
    "submit": _commit("logged: job {job}", "记入日志：作业 {job}"),
    "place": _commit("logged: {task} on {machine}", "记入日志：{task} 在 {machine}"),
    "preempt": _commit("logged: {task} preempted", "记入日志：{task} 被抢占"),
    "delete": _commit("logged: {task} canceled", "记入日志：{task} 被取消"),
    "finish": _commit("logged: {task} finished", "记入日志：{task} 已完成"),
    "fail": _commit("logged: {task} failed", "记入日志：{task} 失败"),
    "lost": _commit("logged: {task} lost", "记入日志：{task} 丢失"),
    "machine_down": _commit("logged: {n} down", "记入日志：{n} 宕机"),
    "machine_up": _commit("logged: {n} up", "记入日志：{n} 在线"),
    "reject_stale": Look(
        "commits",
        MASTER,
        "cross",
        "bad",
        Words("rejects {task} on {machine}", "拒绝把 {task} 放到 {machine}"),
    ),
    "refuse_job": Look(
        "requests", USER, "cross", "bad", Words("{job}: over quota", "{job}：超出配额")
    ),
    "refuse": Look(
        "assignments", SCHEDULER, "pause", "orange", Words("{task} fits nowhere", "{task} 无处可放")
    ),
    "unreachable": Look(
        "polls", MASTER, "alert", "orange", Words("{n} is unreachable", "{n} 不可达")
    ),
    "task_ended": Look("tasks", ACTOR, "flag", "muted", Words("{task} ends", "{task} 结束")),
    "kill": Look("tasks", ACTOR, "cross", "bad", Words("kills {task}", "终止 {task}")),
    "become_leader": Look("roles", MASTER, "crown", "purple", Words("{n} is elected", "{n} 当选")),
    "master_ready": Look(
        "roles", MASTER, "crown", "blue", Words("{n} is the master", "{n} 成为主控")
    ),
    "master_lost": _fail(MASTER, "{n} crashes", "{n} 崩溃"),
    "machine_crash": _fail(ACTOR, "{n} crashes", "{n} 崩溃"),
    "machine_cut_off": _fail(ACTOR, "{n} is cut off", "{n} 失联"),
    "scheduler_down": _fail(SCHEDULER, "crashes", "崩溃"),
    "machine_restart": _recover(ACTOR, "{n} restarts", "{n} 重启"),
    "machine_reconnected": _recover(ACTOR, "{n} is reachable", "{n} 恢复联系"),
    "scheduler_up": _recover(SCHEDULER, "restarts", "重启"),
}
STEPPING_DOWN = Look("roles", MASTER, "minus", "muted", Words("{n} steps down", "{n} 退位"))
BANNERS = {
    "replica_down": Words("replica {n} crashes", "副本 {n} 崩溃"),
    "replica_up": Words("replica {n} restarts", "副本 {n} 重启"),
    "partition": Words("the replicas are partitioned", "副本之间出现网络分区"),
    "heal": Words("the replicas are connected again", "副本之间的网络恢复"),
}
"""The replicas have no lifelines of their own."""
LOGGED = Words("A majority of the replicas has stored this change.", "多数副本已保存这条变更。")
CAPTIONS = {
    "submit": Caption(
        Words("The master logs the job “{job}”", "主控把作业 {job} 记入日志"), LOGGED
    ),
    "place": Caption(
        Words("The master accepts {task} on {machine}", "主控同意把 {task} 放到 {machine}"),
        Words(
            "It has logged the assignment, and sends the order.",
            "分配结果已记入日志，主控发出命令。",
        ),
    ),
    "preempt": Caption(Words("{by} preempts {task}", "{by} 抢占 {task}"), LOGGED),
    "refuse": Caption(
        Words("{task} stays pending", "{task} 继续等待"),
        Words("The scheduler finds no feasible machine.", "调度器找不到可行的机器。"),
    ),
}
"""The captions that differ from those of Borg's other pictures."""


def find_sign(step: Step) -> Sign | Banner | None:
    """Return the mark of a step, if it has one. Its id begins with its part."""
    if step.kind in BANNERS:
        if step.kind == "replica_down" and frame_of(step).more.ready == step.actor:
            return None  # "master_lost" follows
        words = say(*BANNERS[step.kind], n=step.actor)
        return Banner(f"faults/{step.index}", words, step.kind in ("replica_down", "partition"))
    look = LOOKS.get(step.kind)
    if look is None:
        return None
    if step.kind == "master_lost" and frame_of(step).more.replicas[step.actor].role != "down":
        look = STEPPING_DOWN
    words = say(*look.words, n=step.actor, **step.detail)
    lane = look.lane or name_borglet(step.actor)
    return Sign(f"{look.part}/{step.index}/sign", lane, look.icon, look.role, words)


def narrate_step(step: Step) -> Caption:
    """Return the caption of a step that has a sign, or that records a message."""
    if step.kind in CAPTIONS:
        headline, sentence = CAPTIONS[step.kind]
        return Caption(say(*headline, **step.detail), sentence)
    when = say("This happens at {t}.", "这发生在 {t}。", t=format_time(step.time_us))
    # The record of a script can add a caption of its own, for which this picture has no room.
    statement = find_statement(step._replace(detail=step.detail.without("caption")))
    assert statement is not None
    if not fits_headline(statement.title) and (sign := find_sign(step)):
        return Caption(say("{x}", "{x}", x=sign.words), when)
    return Caption(statement.title, statement.reasons[0] if statement.reasons else when)
