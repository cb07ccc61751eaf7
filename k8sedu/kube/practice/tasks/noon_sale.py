"""An autoscaler that cannot compute utilization, because one container requests no CPU."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import out_of_service
from k8sedu.kube.practice.manifests import deployment, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words, plural

AUTOSCALER = """\
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {app}
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: {app}
  minReplicas: 2
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target:
        type: Utilization
        averageUtilization: 60
"""
MAX_LOST_REQUESTS = 100


def task(random: Random) -> Task:
    """Return the task: get the autoscaler working before the rush."""
    app = random.choice(("booking", "tickets", "checkout"))
    sidecar, purpose = random.choice(
        (
            ("logs", Words("ships the logs", "传送日志")),
            ("certs", Words("renews certificates", "更新证书")),
        )
    )
    peak_rate = random.choice((220, 260, 300))

    def check_customers_served(attempt: Attempt) -> Words | None:
        lost_count = attempt.after.lost(app) - attempt.begin.lost(app)
        if lost_count <= MAX_LOST_REQUESTS:
            return out_of_service(attempt, attempt.begin, app)
        return Words(
            f"{plural(lost_count, 'request was', 'requests were')} lost in the rush; the limit is"
            f" {MAX_LOST_REQUESTS}.",
            f"高峰期丢了 {lost_count} 个请求，最多应为 {MAX_LOST_REQUESTS} 个。",
        )

    def check_scaled_up(attempt: Attempt) -> Words | None:
        pods = len(attempt.after.ready(f"{app}-"))
        status = attempt.after.get(f"HorizontalPodAutoscaler {app}", "status", default={})
        before = len(attempt.end.ready(f"{app}-"))
        if status.get("currentMetrics") and pods > before:
            return None
        return Words(
            f"The autoscaler added no Pods. Ready Pods before the rush: {before}, after it: {pods}.",
            f"自动扩缩器没有增加 Pod。就绪的 Pod 在高峰前有 {before} 个，高峰后有 {pods} 个。",
        )

    def check_sidecar_kept(attempt: Attempt) -> Words | None:
        spec = attempt.after.get(f"Deployment {app}", "spec", "template", "spec", default={})
        sidecars = [
            container
            for container in spec.get("initContainers", ())
            if container.get("restartPolicy")
        ]
        if f"{sidecar}:1" in [
            container["image"] for container in (*spec.get("containers", ()), *sidecars)
        ]:
            return None
        return Words(f"The Pods no longer run {sidecar}:1.", f"Pod 里不再运行 {sidecar}:1 了。")

    def check_range_unchanged(attempt: Attempt) -> Words | None:
        before, after = (
            state.get(f"HorizontalPodAutoscaler {app}", "spec", default={})
            for state in (attempt.begin, attempt.after)
        )
        if all(after.get(limit) == before[limit] for limit in ("minReplicas", "maxReplicas")):
            return None
        return Words(
            "The autoscaler is gone, or its minimum or maximum has changed.",
            "自动扩缩器不见了，或者它的上下限被改动了。",
        )

    half_cpu = "resources: {requests: {cpu: 500m}, limits: {cpu: 500m}}"
    manifest = deployment(app, f"{app}:6", replicas=2, container=half_cpu)
    story = Words(
        f"Concert tickets go on sale at noon: {peak_rate} requests a second instead of 30. `{app}`"
        " has an autoscaler, and last year it did its job. Since then, each Pod has gained a"
        f' second container, which {purpose.en}. `kubectl get hpa` prints `<unknown>`; "give it a'
        ' minute," a colleague said an hour ago.',
        f"演唱会门票中午开售：每秒的请求会从 30 个涨到 {peak_rate} 个。`{app}` 有自动扩缩器，去年一切"
        f"顺利。后来每个 Pod 里多了一个容器，用来{purpose.zh}。现在 `kubectl get hpa` 显示 "
        "`<unknown>`；群里说“等一分钟就好”，那是一小时前的事。",
    )
    goal = Words(
        f"Prepare `{app}` so that its autoscaler adds Pods during the rush, and at most"
        f" {MAX_LOST_REQUESTS} requests are lost. Do not change the agreed range of 2 to 10 replicas."
        " Keep both containers. The sale will begin as soon as you have finished.",
        f"做好准备，让 `{app}` 的自动扩缩器在高峰期增加 Pod，丢失的请求不超过 {MAX_LOST_REQUESTS} 个。最少 "
        "2 个、最多 10 个 Pod 是商量好的，不要改。两个容器都要保留。等你做完，门票才开售。",
    )
    files = {
        f"{app}.yaml": together(
            f"{manifest}      - name: {sidecar}\n        image: {sidecar}:1\n",
            service(app),
            AUTOSCALER.format(app=app),
        )
    }
    prepare = f"""
            at 0s apply -f {app}.yaml
            at 30s requests to {app}: 30/s"""
    afterwards = (
        f"at 1s requests to {app}: 30/s rising to {peak_rate}/s in 3 min, then {peak_rate}/s"
    )
    checks = (
        Check(Words("the customers get their tickets", "顾客买到了票"), check_customers_served),
        Check(Words("the autoscaler adds Pods", "自动扩缩器增加了 Pod"), check_scaled_up),
        Check(Words("its replica range is unchanged", "上下限没有变"), check_range_unchanged),
        Check(Words("the second container is kept", "第二个容器还在"), check_sidecar_kept),
    )
    opening_hint = Words(
        f"`kubectl describe hpa {app}` shows why the metric is `<unknown>`.",
        f"`kubectl describe hpa {app}` 会说明指标为什么是 `<unknown>`。",
    )
    second_hint = Words(
        "60 % of what? The autoscaler compares a Pod's CPU usage with what its containers request.",
        "60% 是相对什么？它拿 Pod 用掉的 CPU 和各容器请求的 CPU 相比。",
    )
    final_hint = Words(
        f"`kubectl set resources deployment/{app} -c {sidecar} --requests=cpu=20m`",
        f"`kubectl set resources deployment/{app} -c {sidecar} --requests=cpu=20m`",
    )
    hints = (opening_hint, second_hint, final_hint)
    solution = f"""
            at 5s get hpa
            at 10s describe hpa {app}
            at 30s set resources deployment/{app} -c {sidecar} --requests=cpu=20m
            at 80s get hpa"""
    scale_by_hand = Mistake(
        Words(
            "Scale to four Pods by hand. Two minutes into the sale, they are overloaded, too.",
            "手动扩到四个 Pod。开售两分钟后，它们照样过载。",
        ),
        session=f"at 10s scale deployment/{app} --replicas=4",
        fails=("the customers get their tickets", "the autoscaler adds Pods"),
    )
    delete_autoscaler = Mistake(
        Words(
            "Replace the autoscaler with ten fixed replicas. They keep running even when"
            " no tickets are on sale.",
            "用十个 Pod 代替自动扩缩器。没人买票的时候，它们也一直在运行。",
        ),
        session=f"""
                at 10s delete hpa {app}
                at 15s scale deployment/{app} --replicas=10""",
        fails=("its replica range is unchanged",),
    )
    lesson = Words(
        "Safer: a `ContainerResource` metric looks at just one container, so the next sidecar"
        " cannot break the autoscaler.",
        "更稳妥：`ContainerResource` 类型的指标只看一个容器，以后再加边车容器也不会影响自动扩缩。",
    )
    return Task(
        title=Words("The sale begins at noon", "中午开售"),
        group="workloads",
        level="medium",
        minutes=8,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=90,
        afterwards=afterwards,
        watch_s=420,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(scale_by_hand, delete_autoscaler),
        lesson=lesson,
    )
