"""The caption of each step of a Borg run.

The lead reports the step. What follows is a rule, or is read from the step's frame.
"""

from collections.abc import Callable

from k8sedu.borg.views import machine_captions, master_captions
from k8sedu.borg.views.usage.pressure import describe_kill, describe_throttling, describe_usage
from k8sedu.language import Words, plural, say
from k8sedu.stage.layout.statements import Statement
from k8sedu.trace import Step
from k8sedu.workload.views.captions import caption as common_caption
from k8sedu.workload.views.line_steps import COMMAND, NO_EFFECT

type CaptionBuilder = Callable[[Step], Statement]


def caption(step: Step) -> Words:
    """Return the caption for a step of a Borg run.

    >>> from k8sedu.trace import Frozen
    >>> caption(Step(0, 0, "master_lost", "b1", Frozen(), None)).en
    '**The master b1 is gone.** Running tasks do not need a master, but polls and placements do.'
    """
    if statement := find_statement(step):
        return statement.text
    if step.kind == COMMAND and step.detail.line.reason == "no_master":
        return say("{x} {y}", "{x} {y}", x=common_caption(step), y=master_captions.NO_ANSWER)
    return common_caption(step)


def find_statement(step: Step) -> Statement | None:
    """Return a step's caption in two parts, unless it is one that all managers share."""
    if "usage" in step.detail and step.kind != NO_EFFECT:
        return describe_usage(step)  # it says more than the text of its line
    if "caption" in step.detail and step.kind != "machine_crash":
        return None  # from the record of the script
    describe = SENTENCES.get(step.kind)
    return describe(step) if describe else None


def _describe_submission(step: Step) -> Statement:
    templates = (
        "Job {job} is submitted with priority {priority}",
        "作业 {job} 以优先级 {priority} 提交",
    )
    count = step.detail.tasks
    reason = Words(
        f"It adds {plural(count, 'task')} to the pending queue.",
        f"它的 {count} 个任务进入等待队列。",
    )
    return Statement.of(say(*templates, **step.detail), reason)


def _use_templates(lead: Words, reason: Words | None = None) -> CaptionBuilder:
    """Return a function that inserts a step's actor and details into both parts."""

    def describe(step: Step) -> Statement:
        values = {**step.detail, "actor": step.actor}
        return Statement.of(say(*lead, **values), say(*reason, **values) if reason else None)

    return describe


SENTENCES: dict[str, CaptionBuilder] = {
    # jobs and tasks
    "submit": _describe_submission,
    "no_master": master_captions.describe_unanswered_job,
    "refuse_job": master_captions.describe_refused_job,
    "place": machine_captions.describe_placement,
    "task_started": _use_templates(Words("{actor} starts {task}", "{actor} 启动 {task}")),
    "task_ended": machine_captions.describe_task_end,
    "finish": _use_templates(
        Words("{task} has finished", "{task} 已完成"),
        Words("Its resources on {machine} are free.", "它在 {machine} 上的资源被释放。"),
    ),
    "fail": machine_captions.describe_failure,
    "lost": machine_captions.describe_loss,
    "delete": machine_captions.describe_deletion,
    "kill_duplicate": machine_captions.describe_killed_duplicate,
    "kill": describe_kill,
    "throttle": describe_throttling,
    "reserve": _use_templates(Words("The master updates the reservations", "主控更新预留量")),
    # machines
    "machine_crash": machine_captions.describe_crash,
    "machine_restart": machine_captions.describe_restart,
    "machine_cut_off": machine_captions.describe_cut_off,
    "machine_reconnected": machine_captions.describe_reconnection,
    "poll": master_captions.describe_poll,
    "unreachable": machine_captions.describe_unreachable,
    "machine_down": machine_captions.describe_giving_up,
    "machine_up": machine_captions.describe_return,
    # replicas
    "election_timeout": _use_templates(
        Words("{actor} starts a PreVote", "{actor} 发起预投票"),
        Words("It has not heard from a leader.", "它没有收到领导者的消息。"),
    ),
    "become_candidate": _use_templates(
        Words("{actor} stands for election in term {term}", "{actor} 在任期 {term} 参选")
    ),
    "grant_vote": master_captions.describe_vote,
    "become_leader": master_captions.describe_election_win,
    "master_ready": master_captions.describe_master_ready,
    "master_lost": master_captions.describe_master_loss,
    "replica_down": master_captions.describe_replica_crash,
    "replica_up": master_captions.describe_replica_restart,
    "partition": master_captions.describe_links,
    "heal": master_captions.describe_links,
    "restore_snapshot": _use_templates(
        Words(
            "{actor} receives a full snapshot up to index {index}",
            "{actor} 收到截至索引 {index} 的完整快照",
        )
    ),
    "checkpoint": _use_templates(
        Words("{actor} writes a checkpoint", "{actor} 写入检查点"),
        Words(
            "A snapshot of the state replaces its log up to index {index}.",
            "状态的快照代替了它截至索引 {index} 的日志。",
        ),
    ),
    # the scheduler
    "fetch": master_captions.describe_fetch,
    "reject_stale": master_captions.describe_stale_assignment,
    "scheduler_down": _use_templates(
        Words("The scheduler fails", "调度器失效"),
        Words(
            "Running tasks do not need it, but pending tasks do.",
            "运行中的任务不依赖它，但等待中的任务离不开它。",
        ),
    ),
    "scheduler_up": master_captions.describe_scheduler_restart,
    "scorer": master_captions.describe_new_scorer,
    "end": _use_templates(Words("The run ends", "运行结束")),
}
"""Kind of step → function that returns its caption."""
