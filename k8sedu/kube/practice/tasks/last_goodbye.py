"""Containers that terminate before all nodes have stopped sending them requests."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import nothing_is_lost, pods_are_ready, replicas, runs_image
from k8sedu.kube.practice.manifests import (
    deployment,
    patch_container,
    patch_pods,
    readiness,
    service,
    together,
)
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: let Pods finish their work before they terminate."""
    app = random.choice(("web", "chat", "maps"))
    pods = random.choice((6, 8))

    def check_not_scaled_early(attempt: Attempt) -> Words | None:
        ready = len(replicas(attempt.end, app))
        if ready == pods:
            return None
        return Words(
            f"Ready Pods of {app} before the script runs: {ready}, expected {pods}.",
            f"脚本运行之前，{app} 就绪的 Pod 有 {ready} 个，应为 {pods} 个。",
        )

    pause = {"preStop": {"sleep": {"seconds": 5}}}
    extend_grace = patch_pods(f"deployment {app}", {"terminationGracePeriodSeconds": 120})
    story = Words(
        f"Every evening at ten, a script scales `{app}` down from {pods} Pods to 2, one at a"
        " time, and every evening some customers complain. The remaining Pods are healthy and"
        " nearly idle. The app is obedient: it exits the moment it receives SIGTERM."
        " The cluster is busy, so kube-proxy updates a node's rules only every three seconds.",
        f"每天晚上十点，脚本把 `{app}` 从 {pods} 个 Pod 一个一个地缩到 2 个；每次都有顾客投"
        "诉。留下的 Pod 都很健康，几乎没有负载。程序很听话：一收到 SIGTERM 就立刻退出。"
        "集群很忙，所以 kube-proxy 每三秒才更新一次节点上的规则。",
    )
    goal = Words(
        "Make sure that tonight's scale-down to 2 Pods loses no requests. You cannot change the"
        f" image. The script will run as soon as you have finished; keep {pods} Pods until then.",
        "做好准备，让今晚缩到 2 个 Pod 时一个请求也不丢。镜像不能换。等你做完，脚本就会运行；"
        f"在那之前要保持 {pods} 个 Pod。",
    )
    files = {
        f"{app}.yaml": together(
            deployment(app, f"{app}:4", replicas=pods, container=readiness()),
            service(app),
        )
    }
    prepare = f"""
            at 0s image {app}:4 stops after 1ms
            at 0s apply -f {app}.yaml
            at 20s requests to {app}: 200/s"""
    afterwards = "\n".join(
        f"at {1000 + 300 * (pods - count)} scale deployment/{app} --replicas={count}"
        for count in range(pods - 1, 1, -1)
    )
    checks = (
        nothing_is_lost(app, since="end"),
        Check(
            Words("the scale-down is left to the script", "缩容留给脚本去做"),
            check_not_scaled_early,
        ),
        pods_are_ready(app, 2),
        runs_image(app, f"{app}:4", 2),
    )
    hints = (
        Words(
            "When a Pod is deleted, two things happen in parallel: the container stops, and"
            " the nodes are notified. Which is faster?",
            "删除 Pod 时，两件事同时开始：容器退出，以及通知各个节点。哪个更快？",
        ),
        Words(
            "The container could wait a few seconds before it stops.",
            "容器可以等几秒再退出。",
        ),
        Words(
            "A `preStop` hook runs before SIGTERM: `lifecycle: {preStop: {sleep: {seconds: 5}}}`.",
            "`preStop` 回调在 SIGTERM 之前运行：`lifecycle: {preStop: {sleep: {seconds: 5}}}`。",
        ),
    )
    solution = f"""
            at 5s get deployment {app} -o yaml
            at 40s {patch_container(app, lifecycle=pause)}
            at 42s rollout status deployment/{app}"""
    longer_grace_period = Mistake(
        Words(
            "Raise the grace period. It is only an upper limit, and this app exits at once.",
            "调大宽限期。它只是一个上限，这个程序根本用不到。",
        ),
        session=f"at 10s {extend_grace}",
        fails=(f"{app} answers every request",),
    )
    scale_down_early = Mistake(
        Words(
            "Scale down earlier, by hand. Requests are lost all the same.",
            "提前手动缩容。请求照样会丢。",
        ),
        session=f"at 10s scale deployment/{app} --replicas={pods - 1}",
        fails=(f"{app} answers every request",),
    )
    lesson = Words(
        "Safer: give every app behind a Service a short `preStop` sleep. The nodes take a"
        " moment to stop sending requests to a deleted Pod.",
        "更稳妥：给 Service 后面的每个程序都加一个短短的 `preStop` 等待。Pod 删除之后，节点要过一会儿才不再给它发请求。",
    )
    return Task(
        title=Words("The last goodbye", "最后的告别"),
        group="services",
        level="hard",
        minutes=8,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=40,
        proxy_sync_ms=3_000,
        afterwards=afterwards,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(longer_grace_period, scale_down_early),
        lesson=lesson,
    )
