"""Rollouts that lose requests, because Pods receive requests before their programs listen."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import familiar_image, nothing_is_lost, runs_image
from k8sedu.kube.practice.manifests import deployment, patch_container, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: make sure that the next rollout loses no requests."""
    app = random.choice(("web", "shop", "tickets"))
    pods = random.choice((2, 3, 4))
    port = random.choice((8080, 3000))
    startup_s = random.choice((6, 8, 10))
    probe = {"httpGet": {"path": "/", "port": port}, "periodSeconds": 2}

    def check_image_unchanged(attempt: Attempt) -> Words | None:
        container = attempt.end.container(f"Deployment {app}")
        if not container:
            return Words(f"There is no Deployment {app}.", f"没有 Deployment {app}。")
        image = familiar_image(container)
        if image == f"{app}:1":
            return None
        return Words(
            f"{app} has the image {image} before the rollout, expected {app}:1.",
            f"发布之前，{app} 的镜像是 {image}，应为 {app}:1。",
        )

    story = Words(
        f"Every rollout of `{app}` costs a few hundred orders, and no one knows why: `rollout"
        " status` reports success after a few seconds, and no Pod ever restarts. The app takes"
        f" {startup_s} seconds to start listening on port {port}. `{app}:2` will be rolled out"
        " automatically as soon as you have finished.",
        f"每次发布 `{app}` 都要丢几百个订单，谁也不知道为什么：`rollout status` 几秒钟就报告成功，Pod 也"
        f"从来没有重启过。程序启动后要 {startup_s} 秒才会监听 {port} 端口。等你做完，`{app}:2` 就会自动"
        "发布。",
    )
    goal = Words(
        f"Prepare `{app}` so that the next rollout loses no requests, and takes five minutes"
        f" at most. Keep it at {pods} Pods,"
        " and do not change the image yourself. Your own change may cost a few requests, just this once.",
        f"做好准备，让接下来的发布一个请求也不丢，并且在五分钟内完成。"
        f"`{app}` 仍然是 {pods} 个 Pod，不要自己更换镜像。"
        "你现在的改动可以丢一点请求，仅此一次。",
    )
    files = {
        f"{app}.yaml": together(
            deployment(app, f"{app}:1", replicas=pods), service(app, target=port)
        )
    }
    prepare = f"""
            at 0s image {app}:1 listens on {port}, serves after {startup_s}s
            at 0s image {app}:2 listens on {port}, serves after {startup_s}s
            at 0s apply -f {app}.yaml"""
    afterwards = f"at 1s set image deployment/{app} {app}={app}:2"
    checks = (
        nothing_is_lost(app, since="end"),
        Check(Words("the image is not changed early", "没有提前更换镜像"), check_image_unchanged),
        runs_image(app, f"{app}:2", pods),
    )
    hints = (
        Words(
            "Restart the Deployment, and watch `kubectl get pods` for the first few seconds."
            " When does a Pod count as ready?",
            "重启 Deployment，看看头几秒的 `kubectl get pods`。Pod 从什么时候开始算就绪？",
        ),
        Words(
            "Without a readiness probe, a running container counts as ready at once.",
            "没有就绪探针时，容器一运行就算就绪。",
        ),
        Words(
            f"A `readinessProbe` with `httpGet` on port {port} checks whether the app really"
            " responds.",
            f"用 `readinessProbe` 对 {port} 端口做 `httpGet`，检查程序是否真的有响应。",
        ),
    )
    solution = f"""
            at 5s get pods
            at 10s get deployment {app} -o yaml
            at 40s {patch_container(app, readinessProbe=probe)}
            at 42s rollout status deployment/{app}"""
    add_pods = Mistake(
        Words(
            "Double the number of Pods. Each new one still gets requests too early.",
            "Pod 加倍。每个新 Pod 还是过早地收到请求。",
        ),
        session=f"at 10s scale deployment/{app} --replicas={2 * pods}",
        fails=(f"{app} answers every request",),
    )
    add_liveness_probe = Mistake(
        Words(
            "Add a liveness probe. It restarts containers, but does not keep requests away"
            " from them.",
            "加上存活探针。它只会重启容器，不会让请求绕开。",
        ),
        session=f"at 10s {patch_container(app, livenessProbe={**probe, 'initialDelaySeconds': 15})}",
        fails=(f"{app} answers every request",),
    )
    lesson = Words(
        "Remember: `Running` only means that the container has started. With a readiness"
        " probe, `Ready` means that the app responds.",
        "记住：`Running` 只表示容器已经启动；有了就绪探针，`Ready` 才表示程序有响应。",
    )
    return Task(
        title=Words("Ready too early", "就绪得太早"),
        group="services",
        level="medium",
        minutes=6,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=30,
        afterwards=afterwards,
        watch_s=300,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(add_pods, add_liveness_probe),
        lesson=lesson,
    )
