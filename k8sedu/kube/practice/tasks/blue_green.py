"""A switch from the old version to the new one, without downtime and with a way back."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import is_unharmed, nothing_is_lost, runs_image
from k8sedu.kube.practice.manifests import deployment, patch, readiness, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: switch a Service between two Deployments."""
    app = random.choice(("web", "shop", "tickets"))
    old, new = random.choice((("blue", "green"), ("green", "blue"), ("amber", "violet")))
    old_port, new_port = random.choice(((8080, 9000), (8000, 8800), (3000, 5000)))
    pods = random.choice((2, 3, 4))
    startup_s = random.choice((15, 20, 25))
    switch = patch(
        f"service {app}",
        {"spec": {"selector": {"colour": new}, "ports": [{"port": 80, "targetPort": new_port}]}},
    )

    def check_traffic_switched(attempt: Attempt) -> Words | None:
        endpoints = attempt.after.behind(app)
        ready = {pod["metadata"]["name"] for pod in attempt.after.ready(f"{new}-")}
        if endpoints == ready and ready:
            # The right Pods are not enough: the Service may send requests to the wrong port.
            return nothing_is_lost(app, since="end").problem(attempt)
        endpoint_count = len(endpoints)
        new_count = len(ready & endpoints)
        return Words(
            f"Pods behind the Service {app}: {endpoint_count}; ready Pods of {new} among them:"
            f" {new_count}.",
            f"Service {app} 后面有 {endpoint_count} 个 Pod，其中 {new_count} 个是 {new} 就绪的 Pod。",
        )

    def write_deployment(name: str, tag: int, port: int, count: int, probe: str = "") -> str:
        ports = f"ports: [{{name: http, containerPort: {port}}}]"
        return deployment(
            name,
            f"{app}:{tag}",
            replicas=count,
            labels={"app": app, "colour": name},
            container=f"{ports}\n{probe}",
        )

    title = Words(f"From {old} to {new}", f"从 {old} 切换到 {new}")
    story = Words(
        f"The Deployment `{old}` runs version 20 of `{app}`. Version 21 is already set up as"
        f" `{new}`, with no Pods yet. It takes {startup_s} seconds to start, and listens on"
        f" port {new_port} instead of {old_port}.",
        f"Deployment `{old}` 运行着 `{app}` 的第 20 版。第 21 版已经备好，叫 `{new}`，目前没有 "
        f"Pod。它启动需要 {startup_s} 秒，监听的端口是 {new_port}，不再是 {old_port}。",
    )
    goal = Words(
        f"Send all traffic for the Service `{app}` to `{new}`, with {pods} ready Pods and"
        f" without losing a request. Keep the {pods} Pods of `{old}` running, in case you have"
        " to switch back tonight. Change neither image.",
        f"把 Service `{app}` 的请求全部切换到 `{new}`：{pods} 个就绪的 Pod，一个请求也不能丢。"
        f"`{old}` 的 {pods} 个 Pod 继续运行，万一今晚要切回来。两个镜像都不要换。",
    )
    app_yaml = together(
        write_deployment(old, 20, old_port, pods),
        write_deployment(new, 21, new_port, 0, readiness("http")),
        service(app, target=old_port, selector={"app": app, "colour": old}),
    )
    files = {f"{app}.yaml": app_yaml}
    prepare = f"""
            at 0s image {app}:20 listens on {old_port}
            at 0s image {app}:21 listens on {new_port}, serves after {startup_s}s
            at 0s apply -f {app}.yaml"""
    traffic_switched = Check(
        Words(f"all requests reach {new}", f"请求全部到达 {new}"), check_traffic_switched
    )
    no_harm = is_unharmed(Words(f"the Pods of {old}", f" {old} 的 Pod"), (f"Pod {old}-",))
    checks = (
        traffic_switched,
        runs_image(new, f"{app}:21", pods),
        nothing_is_lost(app),
        runs_image(old, f"{app}:20", pods),
        no_harm,
    )
    hints = (
        Words(
            "What happens to a request while the Service selects only Pods that are not ready?",
            "如果 Service 选中的 Pod 都还没有就绪，请求会怎么样？",
        ),
        Words(
            "The selector and the target port both have to change. What happens if you change"
            " them with two separate commands?",
            "选择算符和目标端口都要改。如果分两条命令来改，中间会发生什么？",
        ),
        Words(
            f"Wait for `kubectl rollout status deployment/{new}`. Then change both fields at"
            f" once, with `kubectl patch service {app}` or `kubectl edit`.",
            f"先等 `kubectl rollout status deployment/{new}` 完成，再用 `kubectl patch service "
            f"{app}` 或 `kubectl edit` 同时改两个字段。",
        ),
    )
    solution = f"""
            at 5s scale deployment/{new} --replicas={pods}
            at 7s rollout status deployment/{new}
            at 45s get pods
            at 60s {switch}
            at 65s get endpointslices"""
    mistakes = _list_mistakes(app, new, pods, switch)
    lesson = Words(
        "Safer: both versions name their port `http`. With `targetPort: http` in the Service,"
        " you change a single word to switch to the new version, or back.",
        "更稳妥：两个版本的端口都叫 `http`。Service 里写 `targetPort: http`，改一个词就能切过去，"
        "再改一个词就能切回来。",
    )
    return Task(
        title=title,
        group="services",
        level="easy",
        minutes=5,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=20,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(app: str, new: str, pods: int, switch: str) -> tuple[Mistake, ...]:
    switch_too_early = Mistake(
        Words(
            "Switch as soon as the Pods are `Running`. They are not ready yet.",
            "Pod 一变成 `Running` 就切换。它们其实还没有就绪。",
        ),
        session=f"""
                at 5s scale deployment/{new} --replicas={pods}
                at 10s {switch}""",
        fails=(f"{app} loses no requests",),
    )
    switch_in_two_steps_session = f"""
                at 5s scale deployment/{new} --replicas={pods}
                at 50s set selector service {app} app={app},colour={new}
                at 60s {switch}"""
    switch_in_two_steps = Mistake(
        Words(
            f"Change one field at a time. In between, requests reach {new} on the old port.",
            f"两个字段先后修改。中间这段时间，请求发到了 {new} 的旧端口上。",
        ),
        session=switch_in_two_steps_session,
        fails=(f"{app} loses no requests",),
    )
    return switch_too_early, switch_in_two_steps
