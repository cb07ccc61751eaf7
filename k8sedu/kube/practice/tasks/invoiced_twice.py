"""A Job that fails after finishing its work, and then repeats the work."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.manifests import cron_job, patch
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

LOG_RETENTION_S = 3600
KEPT_JOBS = 12
"""The number of runs in one hour."""


def _list_new_pods(attempt: Attempt, name: str) -> list[str]:
    """Return the Pods that the Jobs have started since the student finished."""
    end_us = round(attempt.end.now_s * 1e6)
    old_keys = attempt.end.frame.pods.keys()
    frames = (step.frame for step in attempt.trace if step.frame and step.time_us > end_us)
    pods = {key.partition("/")[2] for frame in frames for key in frame.pods.keys() - old_keys}
    return sorted(pod for pod in pods if pod.startswith(name))


def count_new_pods_by_job(attempt: Attempt, name: str) -> dict[str, int]:
    """Return the number of Pods that each Job has started since the student finished."""
    jobs = [pod.rpartition("-")[0] for pod in _list_new_pods(attempt, name)]
    return {job: jobs.count(job) for job in sorted(set(jobs))}


def sends_once(name: str) -> Check:
    """Check that no Job starts a second Pod, and no Pod restarts its container."""

    def problem(attempt: Attempt) -> Words | None:
        restarted_jobs = {
            pod.owner.rpartition("/")[2]
            for step in attempt.trace
            if step.frame
            for pod in step.frame.pods.values()
            if pod.restarts
        }
        for job, count in count_new_pods_by_job(attempt, name).items():
            if count > 1 or job in restarted_jobs or f"Job {job}" in attempt.end.objects:
                return Words(
                    f"{job} was retried and sent everything twice.",
                    f"{job} 又启动了一次，所有东西都发了两遍。",
                )
        return None

    return Check(Words("nothing is sent twice", "没有发两遍"), problem)


def _read_schedule_and_command(state: State, name: str) -> list[object]:
    """Return the schedule of the CronJob, and what it runs."""
    container_path = ("jobTemplate", "spec", "template", "spec", "containers", 0)
    paths = [("schedule",), *((*container_path, field) for field in ("image", "command", "args"))]
    return [state.get(f"CronJob {name}", "spec", *path) for path in paths]


def keeps_schedule(name: str) -> Check:
    """Check that the CronJob still starts the same Jobs, on the same schedule."""

    def problem(attempt: Attempt) -> Words | None:
        old, new = (
            _read_schedule_and_command(state, name) for state in (attempt.begin, attempt.after)
        )
        if old == new and any(
            f"Job {job}" not in attempt.end.objects for job in count_new_pods_by_job(attempt, name)
        ):
            return None
        return Words(
            f"{name} no longer does the same work every five minutes.",
            f"{name} 不再每五分钟做一次原来的工作了。",
        )

    return Check(Words("it still runs every five minutes", "每五分钟运行一次"), problem)


def _check_retention(state: State, name: str) -> Words | None:
    """Return which setting deletes a failed Job and its Pods within an hour, or None."""
    history_limit = state.get(f"CronJob {name}", "spec", "failedJobsHistoryLimit", default=1)
    if history_limit < KEPT_JOBS:
        return Words(
            f"Failed Jobs that {name} keeps, with their logs: {history_limit}. One hour has {KEPT_JOBS} runs.",
            f"{name} 只保留 {history_limit} 个失败的 Job 及其日志，而一小时会运行 {KEPT_JOBS} 次。",
        )
    for job in state.named(f"Job {name}-"):
        ttl_s = state.get(job, "spec", "ttlSecondsAfterFinished", default=LOG_RETENTION_S)
        if ttl_s < LOG_RETENTION_S:
            return Words(
                f"{job} and its logs are deleted {ttl_s} seconds after it has finished.",
                f"{job} 结束 {ttl_s} 秒后，就会连同日志一起被删除。",
            )
    return None


def keeps_logs(name: str) -> Check:
    """Check that the Pods of the failed runs still exist, so that their logs can be read."""

    def problem(attempt: Attempt) -> Words | None:
        pods = attempt.begin.named(f"Pod {name}-")
        failed_pods = [pod for pod in pods if attempt.begin.get(pod, "status", "phase") == "Failed"]
        new_pods = [f"Pod {pod}" for pod in _list_new_pods(attempt, name)]
        for pod in (*failed_pods, *new_pods):
            if pod not in attempt.after.objects:
                return Words(
                    f"{pod} was deleted, so accounting cannot read its log.",
                    f"{pod} 被删掉了，会计看不到它的日志。",
                )
        return _check_retention(attempt.after, name)

    return Check(Words("the logs are kept", "日志都在"), problem)


def task(random: Random) -> Task:
    """Return the task: no run is ever repeated."""
    name = random.choice(("invoices", "reminders", "salaries"))
    work_s = random.choice((6, 8, 10))

    spec = {"failedJobsHistoryLimit": KEPT_JOBS, "jobTemplate": {"spec": {"backoffLimit": 0}}}
    disable_retries = patch(f"cronjob {name}", {"spec": spec})
    suspend_cron_job = patch(f"cronjob {name}", {"spec": {"suspend": True}})

    def solution(state: State) -> str:
        return f"""
            at 5s get jobs,pods
            at 10s describe cronjob {name}
            at 20s {disable_retries}
            at 25s {suspend_latest_job(state)}"""

    def suspend_latest_job(state: State) -> str:
        jobs = [job.removeprefix("Job ") for job in state.named(f"Job {name}-")]
        return patch(f"job {jobs[-1]}", {"spec": {"suspend": True}})

    story = Words(
        f"Customers get the same email again and again. `{name}` runs every five minutes and"
        f" sends everything; then, after {work_s} seconds, it fails while disconnecting from"
        " the printer. The printer will not be repaired until next week. Accounting reads the"
        " logs of the failed runs to see who received what.",
        f"顾客反复收到同样的邮件。`{name}` 每五分钟运行一次，先把东西全部发完，{work_s} 秒后在和打印机断开时"
        "失败。打印机下周才修。会计要看失败任务的日志，才知道谁收到了什么。",
    )
    goal = Words(
        f"Make sure that no run of `{name}` is retried: neither the one that is failing now"
        " nor any later one. It must still run every five minutes, and the logs of each run"
        " must be kept for at least an hour.",
        f"让 `{name}` 的任何一次运行都不再重复：现在正在失败的这次，以及以后的每一次。它仍然每五分钟运行一次，"
        "每次运行的日志至少保留一小时。",
    )
    files = {f"{name}.yaml": cron_job(name, f"{name}:2", schedule="*/5 * * * *")}
    prepare = f"""
            at 0s image {name}:2 exits 1 at {work_s}s
            at 240s apply -f {name}.yaml"""
    checks = (sends_once(name), keeps_schedule(name), keeps_logs(name))
    hints = (
        Words(
            "`kubectl get pods` shows several Pods of one Job. Why does a Job start another?",
            "`kubectl get pods` 里，同一个 Job 有好几个 Pod。Job 为什么会再启动一个？",
        ),
        Words(
            "`backoffLimit` sets how many times a Job retries: 6 by default.",
            "`backoffLimit` 决定 Job 重试几次，默认 6 次。",
        ),
        Words(
            "Set `backoffLimit: 0` in the CronJob's Job template. That does not change the Job"
            " that is running now, so suspend that Job, or set its `backoffLimit`, too. A"
            " CronJob keeps only one failed Job, unless you raise `failedJobsHistoryLimit`.",
            "给 CronJob 的 Job 模板设置 `backoffLimit: 0`。正在运行的 Job 不受影响，所以要暂停它，或者也改"
            "它的 `backoffLimit`。CronJob 默认只保留一个失败的 Job，要调高 `failedJobsHistoryLimit`。",
        ),
    )
    delete_job = Mistake(
        Words(
            "Delete the Job. Its logs go with it, and the next Job retries, too.",
            "删掉 Job。日志也跟着没了，下一个还会重复。",
        ),
        session="at 10s delete jobs --all",
        fails=("nothing is sent twice", "the logs are kept"),
    )
    stop_all_runs = Mistake(
        Words(
            "Suspend the CronJob. Now no emails go out at all.",
            "暂停 CronJob。谁也收不到邮件了。",
        ),
        session=f"at 10s {suspend_cron_job}",
        fails=("it still runs every five minutes",),
    )
    lesson = Words(
        "Safer: even with `backoffLimit: 0`, Kubernetes may occasionally start a run twice. Make"
        " the app keep track of what it has sent.",
        "更稳妥：即使设置了 `backoffLimit: 0`，Kubernetes 偶尔也可能把一次运行启动两遍。让程序自己记住发过什么。",
    )
    return Task(
        title=Words("Sent twice", "发了两遍"),
        group="workloads",
        level="hard",
        minutes=7,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=330,
        settle_s=30,
        watch_s=420,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(delete_job, stop_all_runs),
        lesson=lesson,
    )
