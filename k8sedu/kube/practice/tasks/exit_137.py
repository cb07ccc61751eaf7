"""A new version that takes longer to start than its liveness probe allows."""

from random import Random
from typing import Any

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import nothing_is_lost, runs_image
from k8sedu.kube.practice.manifests import (
    deployment,
    patch,
    patch_container,
    readiness,
    service,
    together,
)
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

LONGEST_DELAY_S = 180
"""How long the liveness probe may wait after a container has started."""


def _seconds_until_restart(probe: dict[str, Any]) -> int:
    """Return how long a probe must fail before the kubelet restarts the container."""
    attempt_s = max(probe.get("periodSeconds", 10), probe.get("timeoutSeconds", 1))
    return int(attempt_s * probe.get("failureThreshold", 3))


def _max_startup_seconds(container: dict[str, Any]) -> int:
    """Return how long the startup probe waits for a container, or 0 if there is none."""
    probe = container.get("startupProbe")
    return int(probe.get("initialDelaySeconds", 0)) + _seconds_until_restart(probe) if probe else 0


def task(random: Random) -> Task:
    """Return the task: let a slow program start, and keep its liveness probe."""
    app = random.choice(("search", "catalogue", "maps"))
    period_s, threshold = random.choice(((5, 3), (5, 4), (10, 2)))
    startup_s = random.choice((40, 50, 60))
    max_hang_s = period_s * threshold

    def check_hang_is_detected(attempt: Attempt) -> Words | None:
        container = attempt.after.container(f"Deployment {app}")
        probe = container.get("livenessProbe", {})
        seconds = _seconds_until_restart(probe)
        if not probe:
            return Words(
                "There is no liveness probe, so a hung container is never restarted.",
                "没有存活探针，卡死的容器永远不会重启。",
            )
        if "httpGet" not in probe:
            return Words(
                "The liveness probe no longer sends a request, so a hung container passes it.",
                "存活探针不再发送请求，卡住的容器也能通过。",
            )
        delay_s = max(probe.get("initialDelaySeconds", 0), _max_startup_seconds(container))
        if delay_s > LONGEST_DELAY_S:
            return Words(
                f"The probes wait up to {delay_s} seconds for a container to start; the limit is"
                f" {LONGEST_DELAY_S}.",
                f"探针最多会等容器启动 {delay_s} 秒，上限是 {LONGEST_DELAY_S} 秒。",
            )
        if seconds <= max_hang_s:
            return None
        return Words(
            f"A hung container is restarted after {seconds} seconds; the limit is {max_hang_s}.",
            f"容器卡死后 {seconds} 秒才重启，最多应为 {max_hang_s} 秒。",
        )

    probe = f"httpGet: {{path: /, port: 8080}}, periodSeconds: {period_s}"
    container = f"""
        resources: {{requests: {{memory: 256Mi}}, limits: {{memory: 512Mi}}}}
        {readiness(8080)}
        livenessProbe: {{{probe}, failureThreshold: {threshold}}}
    """
    http_get = {"path": "/", "port": 8080}
    startup_probe = {"httpGet": http_get, "periodSeconds": 5, "failureThreshold": 24}
    story = Words(
        f"`{app}:9` never comes up: its first Pod restarts over and over, with exit code 137."
        ' "Out of memory," a colleague wrote, and doubled the limit, but that did not help.'
        f" The new version loads all its data at startup; on a laptop that takes {startup_s}"
        " seconds.",
        f"`{app}:9` 一直上不了线：第一个 Pod 反复重启，退出码是 137。有同事说“内存不够”，把限制翻了"
        f"一倍，没有用。新版本启动时会载入全部数据，在笔记本电脑上要 {startup_s} 秒。",
    )
    goal = Words(
        f"Run `{app}:9` in three ready Pods without losing a request. An HTTP liveness probe"
        f" must still detect a hung container within {max_hang_s} seconds, as it does today. Probes"
        f" may wait up to {LONGEST_DELAY_S} seconds for a container to start.",
        f"让 `{app}:9` 的三个 Pod 就绪，一个请求也不丢。以后容器卡死，HTTP 存活探针仍然要像今天一样在 "
        f"{max_hang_s} 秒内发现。容器启动时，探针最多可以先等 {LONGEST_DELAY_S} 秒。",
    )
    files = {
        f"{app}.yaml": together(
            deployment(
                app, f"{app}:8", container=container, pod="terminationGracePeriodSeconds: 5"
            ),
            service(app, target=8080),
        )
    }
    prepare = f"""
            at 0s image {app}:8 listens on 8080, uses 180Mi
            at 0s image {app}:9 listens on 8080, uses 210Mi, serves after {startup_s}s, ignores SIGTERM, says "loading" at 1s
            at 0s apply -f {app}.yaml
            at 20s set image deployment/{app} {app}={app}:9
            at 70s set resources deployment/{app} --limits=memory=1Gi"""
    checks = (
        runs_image(app, f"{app}:9", 3),
        nothing_is_lost(app),
        Check(
            Words("a hung container is restarted quickly", "卡死的容器很快重启"),
            check_hang_is_detected,
        ),
    )
    hints = (
        Words(
            "137 = 128 + 9: the container received SIGKILL. If it had run out of memory,"
            " `describe pod` would say `OOMKilled`.",
            "137 = 128 + 9：容器收到了 SIGKILL 信号。如果是内存不足，`describe pod` 会显示 "
            "`OOMKilled`。",
        ),
        Words(
            "Look at the Pod's events. What kills the container, and how soon?",
            "看看这个 Pod 的事件。是什么杀掉了容器？过了多久？",
        ),
        Words(
            "A startup probe delays the liveness probe until the app has started. Its period ×"
            " failure threshold is how long startup may take.",
            "启动探针成功之前，存活探针不会开始。周期 × 失败阈值，就是允许启动花费的时间。",
        ),
    )
    solution = f"""
            at 5s get pods
            at 15s get events --field-selector=reason=Killing
            at 70s {patch_container(app, startupProbe=startup_probe)}
            at 75s rollout status deployment/{app}"""
    mistakes = _list_mistakes(app)
    lesson = Words(
        "Faster: read `Last State` in `describe pod` before you draw conclusions from an exit"
        " code.",
        "更快：先看 `describe pod` 里的 `Last State`，再决定退出码说明了什么。",
    )
    return Task(
        title=Words("Exit code 137", "退出码 137"),
        group="troubleshooting",
        level="medium",
        minutes=8,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=130,
        settle_s=300,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(app: str) -> tuple[Mistake, ...]:
    probe_path = "/spec/template/spec/containers/0/livenessProbe"
    remove_probe = patch(f"deployment {app}", [{"op": "remove", "path": probe_path}], "--type=json")
    threshold_change = {"op": "replace", "path": f"{probe_path}/failureThreshold", "value": 16}
    raise_threshold = patch(f"deployment {app}", [threshold_change], "--type=json")
    no_liveness_probe = Mistake(
        Words(
            "Remove the liveness probe. All is well, until a container hangs.",
            "去掉存活探针。一切正常，直到有容器卡死。",
        ),
        session=f"at 20s {remove_probe}",
        fails=("a hung container is restarted quickly",),
    )
    lenient_probe = Mistake(
        Words(
            "Raise the failure threshold. Startup gets more time, but so does a hung container.",
            "调高失败阈值。启动的时间够了，卡死的容器也要等这么久。",
        ),
        session=f"at 20s {raise_threshold}",
        fails=("a hung container is restarted quickly",),
    )
    return no_liveness_probe, lenient_probe
