"""What a puzzle can measure in a run of Borg; see `k8sedu.puzzles`."""

from collections import Counter
from collections.abc import Iterator, Mapping
from functools import partial

from k8sedu.language import Words, join_with_and, join_with_commas, say, sentences
from k8sedu.puzzles.measures import Measure, Period, Reading
from k8sedu.trace import Step
from k8sedu.workload.jobs import Job

CANCELED = "canceled"
UNFINISHED_STATES = {
    "running": ("{n} still running", "{n} 个仍在运行"),
    "pending": ("{n} still pending", "{n} 个仍在等待"),
    CANCELED: ("{n} canceled", "{n} 个已取消"),
}


def finished_tasks(like: Job | None = None) -> Measure:
    """Return how many tasks finish. With `like`, a task counts only if it uses at least as much as
    those of this job, for at least as long.
    """
    return Measure(Words("finished tasks", "完成的任务"), partial(_count_finished, like))


def killed_tasks() -> Measure:
    """Return how often a machine kills a task for lack of memory."""
    return Measure(Words("killed tasks", "被终止的任务"), _count_killed, needs_frames=False)


def stopped_tasks(*jobs: str) -> Measure:
    """Return how many tasks of these jobs are preempted, canceled or killed."""
    name = Words("stopped tasks", "被停止的任务")
    return Measure(name, partial(_count_stopped, jobs), needs_frames=False)


def _count_finished(like: Job | None, period: Period) -> Reading:
    is_wanted = partial(_is_like, like, period)
    ended = {step.detail.task for step in period.where("task_ended", state="finished")}
    count = sum(map(is_wanted, ended))
    states = {step.detail.task: CANCELED for step in period.where("delete")}
    states |= {name: task.state for name, task in period.last_frame.tasks.items()}
    # The master learns of a task's end only at its next poll.
    unfinished = {name: states[name] for name in states if name not in ended and is_wanted(name)}
    kills = [step for step in period.where("kill") if is_wanted(step.detail.task)]
    reasons = [*_list_shortfalls(unfinished, len(ended) - count), *map(_describe_kill, kills[:1])]
    return Reading(count, sentences(*reasons))


def _is_like(like: Job | None, period: Period, task: str) -> bool:
    job = period.run.parameters.jobs[_name_job(task)]
    duration_ms = job.get("duration_ms")
    if duration_ms is None:  # a service never finishes
        return False
    if like is None:
        return True
    needed = (like.usage or like.request).named
    used = job.get("usage") or job.request
    is_as_large = all(used.get(name, 0) >= needed[name] for name in needed)
    return is_as_large and duration_ms >= (like.duration_ms or 0)


def _list_shortfalls(unfinished: Mapping[str, str], small_count: int) -> Iterator[Words]:
    """Yield why no more tasks have counted. `unfinished` has the state of each one that could."""
    counts = Counter(unfinished.values())
    parts = [
        say(*forms, n=counts[state]) for state, forms in UNFINISHED_STATES.items() if counts[state]
    ]
    if parts:
        yield say("Unfinished tasks: {x}.", "未完成的任务：{x}。", x=join_with_commas(parts))
    if small_count:
        forms = (
            "Tasks that use too little or end too soon do not count, and that rules out {n}.",
            "有 {n} 个任务用量太小或运行太短，不算数。",
        )
        yield say(*forms, n=small_count)
    if not unfinished and not small_count:
        yield Words(
            "No task that counts is left to run, so submit more.",
            "已经没有算数的任务可运行了，请再提交一些。",
        )


def _count_killed(period: Period) -> Reading:
    kills = period.where("kill")
    return Reading(len(kills), _describe_kill(kills[0]) if kills else "")


def _describe_kill(kill: Step) -> Words:
    forms = (
        "At {t} s, {machine} ran out of memory and killed {task}, whose work was lost.",
        "第 {t} 秒，{machine} 因内存不足终止了 {task}，它的计算白做了。",
    )
    if kill.detail.is_over_limit:
        forms = (
            "At {t} s, {machine} killed {task}, which needed more than its limit.",
            "第 {t} 秒，{task} 的用量超过上限，被 {machine} 终止。",
        )
    seconds = f"{round(kill.time_ms / 1000, 1):g}"
    return say(*forms, t=seconds, machine=kill.actor, task=kill.detail.task)


def _count_stopped(jobs: tuple[str, ...], period: Period) -> Reading:
    steps = (step for kind in ("preempt", "delete", "kill") for step in period.where(kind))
    tasks = sorted({step.detail.task for step in steps if _name_job(step.detail.task) in jobs})
    if not tasks:
        return Reading(0)
    detail = say("{x} had to keep running.", "{x} 必须一直运行。", x=join_with_and(tasks))
    return Reading(len(tasks), detail, tasks[0])


def _name_job(task: str) -> str:
    return task.partition("/")[0]
