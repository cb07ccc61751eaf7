"""Captions for the steps of a schedule: what happens, and why."""

from collections.abc import Callable

from k8sedu.language import Words
from k8sedu.trace import Frozen, Step
from k8sedu.workload.views.reasons import reason_words

type Say = Callable[[Frozen, str], Words]


def caption(step: Step) -> Words:
    """Return the caption of a step; for a manager's own kinds of steps, it is the name of the kind.

    >>> caption(Step(0, 0, "place", "master", Frozen(task="web/0", machine="m1"), None)).en
    '**web/0 runs on m1.**'
    """
    if "caption" in step.detail:
        return Words(*step.detail.caption)  # from the record of the script
    describe = SENTENCES.get(step.kind)
    if describe:
        return describe(step.detail, step.actor)
    heading = f"**{step.kind.replace('_', ' ')}**"
    return Words(heading, heading)


def _describe_submission(detail: Frozen, _: str) -> Words:
    tasks = "one task" if detail.tasks == 1 else f"{detail.tasks} tasks"
    user = detail.user
    job = detail.job
    return Words(
        f"**{user} submits {job}:** {tasks} of priority {detail.priority}.",
        f"**{user} 提交 {job}：** {detail.tasks} 个任务，优先级 {detail.priority}。",
    )


def _describe_placement(detail: Frozen, _: str) -> Words:
    reason = detail.get("why", Words("", ""))  # in a loaded run, a plain pair
    english = f" {reason[0]}" if reason[0] else ""
    chinese = f" {reason[1]}" if reason[1] else ""
    return Words(
        f"**{detail.task} runs on {detail.machine}.**{english}",
        f"**{detail.task} 在 {detail.machine} 上运行。**{chinese}",
    )


def _describe_refusal(detail: Frozen, _: str) -> Words:
    counts = [(reason_words(reason), count) for reason, count in detail.reasons.items()]
    english = ", ".join(f"{count} × {reason.en}" for reason, count in counts) or "no machine is up"
    chinese = "，".join(f"{reason.zh} × {count}" for reason, count in counts) or "没有机器在线"
    return Words(
        f"**{detail.task} must wait:** {english}.", f"**{detail.task} 必须等待：** {chinese}。"
    )


def _describe_preemption(detail: Frozen, _: str) -> Words:
    return Words(
        f"**{detail.task} is preempted on {detail.machine}** to make room for {detail.by}, which"
        " has a higher priority. It is pending again.",
        f"**{detail.task} 在 {detail.machine} 上被抢占，** 为优先级更高的 {detail.by} 腾出资源，"
        "重新排队。",
    )


def _describe_completion(detail: Frozen, _: str) -> Words:
    return Words(
        f"**{detail.task} has finished;** its resources on {detail.machine} are free.",
        f"**{detail.task} 已完成，** {detail.machine} 上的资源被释放。",
    )


def _describe_deletion(detail: Frozen, _: str) -> Words:
    freed_note = (
        Words(f"; its resources on {detail.machine} are free", f"，{detail.machine} 上的资源被释放")
        if detail.machine
        else Words("", "")
    )
    return Words(
        f"**{detail.task} is deleted**{freed_note.en}.",
        f"**{detail.task} 被删除**{freed_note.zh}。",
    )


def _describe_crash(detail: Frozen, _: str) -> Words:
    return Words(
        f"**{detail.task} has crashed on {detail.machine}** and waits to be restarted.",
        f"**{detail.task} 在 {detail.machine} 上崩溃，** 等待重新启动。",
    )


def _describe_loss(detail: Frozen, _: str) -> Words:
    return Words(
        f"**{detail.task} was lost with {detail.machine}.**",
        f"**{detail.task} 随 {detail.machine} 一起丢失。**",
    )


def _describe_machine_down(_: Frozen, actor: str) -> Words:
    return Words(
        f"**{actor} fails,** and so does everything on it.",
        f"**{actor} 失效，** 上面的一切也随之失效。",
    )


def _describe_machine_up(_: Frozen, actor: str) -> Words:
    return Words(f"**{actor} is back up,** without tasks.", f"**{actor} 恢复，** 上面没有任务。")


SENTENCES: dict[str, Say] = {
    "submit": _describe_submission,
    "place": _describe_placement,
    "refuse": _describe_refusal,
    "preempt": _describe_preemption,
    "finish": _describe_completion,
    "delete": _describe_deletion,
    "fail": _describe_crash,
    "lost": _describe_loss,
    "machine_down": _describe_machine_down,
    "machine_up": _describe_machine_up,
}
"""Kind of step → function that returns the caption. The film of a manager adds captions for the
manager's own steps.
"""
