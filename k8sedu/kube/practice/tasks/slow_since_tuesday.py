"""A CPU limit that is too low for the load in the evening."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import familiar_image, nothing_is_lost
from k8sedu.kube.practice.manifests import deployment, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: let the program use the available CPU."""
    app = random.choice(("maps", "search", "feed"))
    load = random.choice((60, 80))

    def check_within_license(attempt: Attempt) -> Words | None:
        # The license counts the program, whichever workload runs it.
        pods = sum(
            f"{app}:1" in map(familiar_image, pod["spec"]["containers"])
            for pod in attempt.after.ready("")
        )
        for name in attempt.after.named("HorizontalPodAutoscaler "):
            if (max_replicas := attempt.after.get(name, "spec", "maxReplicas")) > 3:
                return Words(
                    f"{name} may start {max_replicas} Pods; the license allows 3.",
                    f"{name} 最多会启动 {max_replicas} 个 Pod，许可证只允许 3 个。",
                )
        if pods <= 3:
            return None
        return Words(
            f"{app} has {pods} Pods; the license allows 3.",
            f"{app} 有 {pods} 个 Pod，许可证只允许 3 个。",
        )

    raise_limit = f"set resources deployment/{app} --requests=cpu=500m --limits=cpu=1"
    story = Words(
        f"Since Tuesday, `{app}` has been slow in the evening, and many requests time out. The"
        " nodes are nearly idle: `kubectl top nodes` shows a few percent. The code has not"
        " changed since Easter. On Tuesday, there was a round of cost cutting. The license"
        " allows 3 Pods.",
        f"从周二起，`{app}` 一到晚上就变慢，很多请求超时。节点却闲得很：`kubectl top nodes` 只"
        "有百分之几。程序从复活节起就没变过。周二，公司做了一轮成本削减。许可证只允许 3 个"
        " Pod。",
    )
    goal = Words(
        f"Make `{app}` handle {load} requests a second without losing any, with at most 3 Pods.",
        f"让 `{app}` 每秒回应 {load} 个请求，一个也不丢，Pod 最多 3 个。",
    )
    hidden_files = {
        f"{app}.yaml": together(
            deployment(
                app,
                f"{app}:1",
                replicas=2,
                container="resources: {requests: {cpu: 500m}, limits: {cpu: 500m}}",
            ),
            service(app),
        )
    }
    prepare = f"""
            at 0s apply -f {app}.yaml
            at 20s set resources deployment/{app} --requests=cpu=100m --limits=cpu=100m
            at 40s requests to {app}: {load}/s"""
    checks = (
        nothing_is_lost(app, since="end"),
        Check(Words("at most 3 Pods", "最多 3 个 Pod"), check_within_license),
    )
    hints = (
        Words(
            "Compare `kubectl top pods` with `kubectl top nodes`: what is busy, and what is not?",
            "`kubectl top pods` 和 `kubectl top nodes`：谁忙，谁闲？",
        ),
        Words(
            "A container that reaches its CPU limit is throttled, not killed.",
            "容器用到 CPU 限制时不会被终止，而是被限流（throttling）。",
        ),
        Words(f"`kubectl {raise_limit}`", f"`kubectl {raise_limit}`"),
    )
    solution = f"""
            at 5s top nodes
            at 10s top pods
            at 15s rollout history deployment/{app}
            at 40s {raise_limit}
            at 42s rollout status deployment/{app}"""
    add_pods = Mistake(
        Words(
            "Add more Pods, each just as slow. But the license allows only three.",
            "多开几个 Pod，每个还是一样慢。许可证只允许三个。",
        ),
        session=f"at 10s scale deployment/{app} --replicas=12",
        fails=("at most 3 Pods",),
    )
    restart_only = Mistake(
        Words(
            "Restart the Pods. They come back with the same limit.",
            "重启 Pod。回来以后限制还是一样。",
        ),
        session=f"at 10s rollout restart deployment/{app}",
        fails=(f"{app} answers every request",),
    )
    lesson = Words(
        "Remember: a CPU limit throttles a container even when its node is idle.",
        "记住：即使节点空闲，CPU 限制也会让容器被限流。",
    )
    return Task(
        title=Words("Slow since Tuesday", "从周二开始变慢"),
        group="troubleshooting",
        level="medium",
        minutes=10,
        story=story,
        goal=goal,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=80,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(add_pods, restart_only),
        lesson=lesson,
    )
