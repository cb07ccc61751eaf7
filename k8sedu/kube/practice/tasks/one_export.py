"""A CronJob whose runs now take longer than the interval between them."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.conditions import is_unharmed, pods_are_ready, program_of
from k8sedu.kube.practice.manifests import (
    ONE_CPU,
    cron_job,
    deployment,
    job,
    patch,
    service,
    together,
)
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

RUN_S = 20 * 60


def _list_active_jobs(state: State, export: str) -> list[str]:
    """Return the Jobs of the CronJob that have a Pod, oldest first."""
    jobs = state.named(f"Job {export}-")
    return sorted(name for name in jobs if state.get(name, "status", "active"))


def _runs_alone(export: str) -> Check:
    def problem(attempt: Attempt) -> Words | None:
        if attempt.after.get(f"CronJob {export}", "spec", "concurrencyPolicy") == "Allow":
            return Words(
                f"{export} still allows its runs to overlap.",
                f"{export} 仍然允许多次运行同时进行。",
            )
        for _, frame in attempt.spans(attempt.end, attempt.after):
            pods = (pod for key, pod in frame.pods.items() if f"/{export}-" in key)
            count = len({pod.owner for pod in pods if pod.counts})
            if count > 1:
                return Words(
                    f"{count} runs of {export} are active; there should be 1.",
                    f"有 {count} 个 {export} 任务在运行，应为 1 个。",
                )
        return None

    return Check(Words(f"one {export} runs at a time", f"同一时间只有一个 {export}"), problem)


def _oldest_finishes(export: str) -> Check:
    def problem(attempt: Attempt) -> Words | None:
        oldest_job = _list_active_jobs(attempt.begin, export)[0].removeprefix("Job ")
        pod = attempt.begin.named(f"Pod {oldest_job}-")[0]
        if attempt.was(pod.removeprefix("Pod "), "Completed"):
            return None
        return Words(
            f"The oldest run of {export} has lost its progress.", f"最早的 {export} 前功尽弃了。"
        )

    return Check(Words("the oldest run finishes", "最早的那个能做完"), problem)


def _keeps_schedule(export: str) -> Check:
    """Check that the schedule is unchanged, and that a later run does the whole work."""

    def problem(attempt: Attempt) -> Words | None:
        spec = attempt.after.get(f"CronJob {export}", "spec", default={})
        if spec.get("schedule") not in {"* * * * *", "*/1 * * * *"} or spec.get("suspend"):
            return Words(f"{export} no longer starts every minute.", f"{export} 不再每分钟启动了。")
        workload = f"CronJob {export}"
        if program_of(attempt.after, workload) != program_of(attempt.begin, workload):
            return Words(
                f"{export} no longer does the same work.", f"{export} 做的不再是原来的工作。"
            )
        later_jobs = [
            job
            for name, job in attempt.after.history("Job")
            if job and name.startswith(f"Job {export}-") and name not in attempt.end.objects
        ]
        if not later_jobs:
            return Words(
                f"{export} starts no new run, because an earlier Job never finishes.",
                f"{export} 不再启动新的任务，因为之前有一个 Job 一直没有结束。",
            )
        if any(job.get("status", {}).get("succeeded") for job in later_jobs):
            return None
        return Words(
            f"The later runs of {export} do not complete.", f"{export} 之后的任务都做不完。"
        )

    return Check(Words("later runs start and complete", "之后的任务能启动并做完"), problem)


def task(random: Random) -> Task:
    """Return the task: one run at a time, and the oldest one finishes."""
    app, export = random.choice((("web", "export"), ("shop", "sync"), ("forum", "index")))
    finance_job = random.choice(("invoices", "salaries"))
    minutes = random.choice((4, 5))
    forbid = patch(f"cronjob {export}", {"spec": {"concurrencyPolicy": "Forbid"}})
    suspend = patch(f"cronjob {export}", {"spec": {"suspend": True}})

    def solution(state: State) -> str:
        newer_jobs = " ".join(
            name.removeprefix("Job ") for name in _list_active_jobs(state, export)[1:]
        )
        return f"""
            at 5s get pods
            at 10s get cronjobs,jobs
            at 15s {forbid}
            at 25s delete job {newer_jobs}
            at 40s get pods"""

    story = Words(
        f"`{export}` starts every minute. A run used to take ten seconds; since pictures were"
        f" added, it takes twenty minutes. `{app}` was scaled to 8 Pods for the evening, and"
        f" some of them are stuck in `Pending`. `{finance_job}` belongs to finance and has been"
        " running since this morning.",
        f"`{export}` 每分钟启动一次。原来十秒就能做完，后来有人把图片也加了进去，现在一次要二十分钟。"
        f"为了应付晚高峰，`{app}` 扩到了 8 个 Pod，其中几个一直是 `Pending`。`{finance_job}` 是财务组的，从"
        "早上算到现在。",
    )
    goal = Words(
        f"Get all 8 Pods of `{app}` ready. From now on, only one `{export}` may run at a time;"
        f" the oldest run is furthest along, so let it finish. `{export}` must stay scheduled"
        f" every minute, and its later runs must complete. Leave `{finance_job}` alone.",
        f"让 `{app}` 的 8 个 Pod 全部就绪。以后同一时间只有一个 `{export}` 在运行；最早的那个进度最快，"
        f"让它做完。定时任务保持开启，仍然每分钟一次，之后的任务也要能做完；`{finance_job}` 不要动。",
    )
    shop_yaml = together(
        deployment(app, f"{app}:5", replicas=4, container=ONE_CPU),
        service(app),
        job(finance_job, f"{finance_job}:1", container=ONE_CPU),
    )
    files = {
        "shop.yaml": shop_yaml,
        f"{export}.yaml": cron_job(
            export,
            f"{export}:3",
            schedule="* * * * *",
            container='resources: {requests: {cpu: "2"}}',
        ),
    }
    prepare = f"""
            at 0s image {export}:3 completes after {RUN_S}s
            at 0s image {finance_job}:1 completes after 60m
            at 0s apply -f shop.yaml
            at 5s apply -f {export}.yaml
            at {60 * minutes + 10}s scale deployment/{app} --replicas=8"""
    no_harm = is_unharmed(Words("finance", "财务组"), (f"Job {finance_job}", f"Pod {finance_job}-"))
    checks = (
        pods_are_ready(app, 8),
        _runs_alone(export),
        _oldest_finishes(export),
        _keeps_schedule(export),
        no_harm,
    )
    hints = (
        Words(
            "`kubectl describe pod` shows which resource a `Pending` Pod is waiting for. Which"
            " Pods are using it?",
            "`kubectl describe pod` 会说明 `Pending` 的 Pod 在等什么。被哪些 Pod 占着？",
        ),
        Words(
            "If you delete a Job's Pod, the Job creates a new one.",
            "删掉 Job 的 Pod，Job 会再创建一个。",
        ),
        Words(
            "First stop new runs from piling up: set `concurrencyPolicy: Forbid` in the"
            " CronJob. Then delete the extra Jobs; `kubectl get jobs` shows their age.",
            "先断源头：在 CronJob 里设置 `concurrencyPolicy: Forbid`。再删掉多余的 Job，`kubectl "
            "get jobs` 会显示它们的存在时间。",
        ),
    )
    stop_all_runs = Mistake(
        Words(
            f"Suspend the CronJob. Now {export} never runs again.",
            f"暂停 CronJob。{export} 从此不再运行。",
        ),
        session=f"at 10s {suspend}",
        fails=("later runs start and complete",),
    )
    delete_all_jobs = Mistake(
        Words(
            f"Delete all Jobs. The oldest run's progress is lost, and {finance_job} is gone, too.",
            f"删掉所有 Job。最早的那个前功尽弃，{finance_job} 也没了。",
        ),
        session=f"""
                at 10s {forbid}
                at 15s delete jobs --all""",
        fails=("the oldest run finishes", "no harm to finance"),
    )
    lesson = Words(
        "Safer: give a CronJob `concurrencyPolicy: Forbid` from the start, unless its runs may"
        " overlap.",
        "更稳妥：除非任务可以同时运行，否则一开始就给 CronJob 设置 `concurrencyPolicy: Forbid`。",
    )
    return Task(
        title=Words("The night shift that never ends", "没完没了的夜班"),
        group="workloads",
        level="medium",
        minutes=10,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=60 * minutes + 30,
        watch_s=2 * (RUN_S + 60),  # the present run and the next one
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(stop_all_runs, delete_all_jobs),
        lesson=lesson,
    )
