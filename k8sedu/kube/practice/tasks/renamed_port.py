"""A Service that refers to a port of its Pods by name, and a new version that renames this port."""

from random import Random

from k8sedu.kube.practice.conditions import is_served_by, is_unharmed, nothing_is_lost, runs_image
from k8sedu.kube.practice.manifests import deployment, patch, service, together
from k8sedu.kube.practice.task import Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: point the Service at the new port name."""
    app = random.choice(("web", "shop", "forum"))
    pods = random.choice((2, 3, 4))
    old_name, new_name = random.choice((("http", "web"), ("main", "public"), ("api", "http")))
    port = random.choice((8080, 3000, 9000))

    def write_deployment(tag: int, port_name: str) -> str:
        return deployment(
            app,
            f"{app}:{tag}",
            replicas=pods,
            container=f"ports: [{{name: {port_name}, containerPort: {port}}}]",
        )

    fix_port = patch(f"service {app}", {"spec": {"ports": [{"port": 80, "targetPort": new_name}]}})
    story = Words(
        f"During the rollout of `{app}:2`, more and more requests failed. Now the rollout is"
        f" complete and all {pods} Pods are ready, but no customer can reach them. Version 1"
        " has a security hole. The monitoring team says that it can reach version 2 just fine.",
        f"`{app}:2` 上线的时候，失败的请求越来越多。现在上线已经完成，{pods} 个 Pod 全部就绪，"
        "顾客却访问不到。第 1 版有安全漏洞。监控组说，他们访问第 2 版完全正常。",
    )
    goal = Words(
        f"Make every request to the Service `{app}` succeed, with {pods} Pods of `{app}:2`."
        " The monitoring team's Service `watch` must keep working, unchanged.",
        f"让发给 Service `{app}` 的请求全部成功，由 `{app}:2` 的 {pods} 个 Pod 回应。监控组的"
        " Service `watch` 照常工作，不要改动。",
    )
    files = {
        "v1.yaml": together(write_deployment(1, old_name), service(app, target=old_name)),
        "v2.yaml": write_deployment(2, new_name),
        "watch.yaml": service("watch", target=new_name, selector={"app": app}),
    }
    prepare = f"""
            at 0s image {app}:1 listens on {port}
            at 0s image {app}:2 listens on {port}
            at 0s apply -f v1.yaml
            at 20s apply -f v2.yaml
            at 40s apply -f watch.yaml"""
    checks = (
        nothing_is_lost(app, since="end"),
        is_served_by(app, app),
        runs_image(app, f"{app}:2", pods),
        nothing_is_lost("watch"),
        is_unharmed(Words("the monitoring team", "监控组"), ("Service watch",)),
    )
    hints = (
        Words(
            "The Pods are ready. Does the Service know their addresses? `kubectl get"
            " endpointslices`",
            "Pod 都就绪了。Service 知道它们的地址吗？`kubectl get endpointslices`",
        ),
        Words(
            f"Compare the port in `kubectl describe service {app}` with a Pod's ports.",
            f"把 `kubectl describe service {app}` 里的端口和 Pod 的端口对一对。",
        ),
        Words(
            f"`targetPort: {old_name}` refers to a port by name, and no container has a port with"
            " that name any more.",
            f"`targetPort: {old_name}` 是一个名字，现在没有容器的端口叫这个名字了。",
        ),
    )
    solution = f"""
            at 5s get endpointslices
            at 10s describe service {app}
            at 15s get deployment {app} -o yaml
            at 40s {fix_port}
            at 45s get endpointslices"""
    roll_back = Mistake(
        Words(
            "Roll back to version 1. The customers are back, and so is the security hole.",
            "回退到第 1 版。顾客回来了，漏洞也回来了。",
        ),
        session=f"at 10s rollout undo deployment/{app}",
        fails=(f"{pods} Pods run {app}:2",),
    )
    restart_only = Mistake(
        Words(
            "Restart the Pods. They were never the problem.",
            "重启 Pod。问题根本不在它们身上。",
        ),
        session=f"at 10s rollout restart deployment/{app}",
        fails=(f"{app} answers every request",),
    )
    lesson = Words(
        "Safer: port names are part of a Pod's interface. Before you rename a port, change the"
        " `targetPort` of its Services to the port's number. That works for both versions.",
        "更稳妥：端口的名字也是 Pod 接口的一部分。改名之前，先把各个 Service 的 `targetPort` 改成端口号，"
        "这样新旧两个版本都能用。",
    )
    return Task(
        title=Words("The renamed port", "改了名字的端口"),
        group="services",
        level="easy",
        minutes=4,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=60,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(roll_back, restart_only),
        lesson=lesson,
    )
