"""A Service whose EndpointSlice was written by hand."""

from random import Random

from k8sedu.kube.practice.attempt import State
from k8sedu.kube.practice.conditions import (
    is_served_by,
    keeps_ip_address,
    next_rollout_finishes,
    nothing_is_lost,
)
from k8sedu.kube.practice.manifests import deployment, patch, together
from k8sedu.kube.practice.task import Mistake, Task
from k8sedu.language import Words

BY_HAND = """\
apiVersion: v1
kind: Service
metadata:
  name: {app}
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: {app}-by-hand
  labels:
    kubernetes.io/service-name: {app}
addressType: IPv4
ports:
- name: ""
  port: 80
endpoints:
- addresses:
  - 10.244.{node}.77
"""


def task(random: Random) -> Task:
    """Return the task: make the Service find its Pods automatically."""
    app, label = random.choice((("printer", "copy"), ("scanner", "office"), ("phone", "desk")))
    node = random.choice((0, 1, 2))
    pods = random.choice((2, 3))

    def enter_pod_address(state: State) -> str:
        ip = state.ready("server-")[0]["status"]["podIP"]
        change = [{"op": "replace", "path": "/endpoints/0/addresses", "value": [ip]}]
        command = patch(f"endpointslice {app}-by-hand", change, "--type=json")
        return f"at 10s {command}"

    story = Words(
        f"`{app}` has been unreachable since its server moved into this cluster. The"
        " Deployment `server` is healthy. The Service has been here longer than any of us,"
        " `describe` shows an endpoint, and its IP address is hard-coded in the devices in the"
        " lobby.",
        f"`{app}` 的服务器搬进这个集群以后，谁也访问不到了。Deployment `server` 一切正常。这个 Service 比在座"
        "的各位资历都老，`describe` 里有端点，大厅里的机器把它的 IP 地址写死了。",
    )
    goal = Words(
        f"Make every request to `{app}` reach a Pod of `server`, even after the Pods are"
        " replaced tonight. The Service must keep its IP address.",
        f"让发给 `{app}` 的请求全部到达 `server` 的 Pod；今晚 Pod 更换之后也要如此。Service 的 IP 地址不变。",
    )
    files = {
        "all.yaml": together(
            deployment("server", "server:1", replicas=pods, labels={"role": label}),
            BY_HAND.format(app=app, node=node),
        )
    }
    prepare = f"at 0s apply -f all.yaml\nat 20s requests to {app}: 20/s"
    checks = (
        nothing_is_lost(app, since="end"),
        is_served_by(app, "server"),
        next_rollout_finishes("server"),
        keeps_ip_address(app),
    )
    hints = (
        Words(
            "Compare the Service's endpoint with `kubectl get pods -o wide`.",
            "把 Service 的端点和 `kubectl get pods -o wide` 对一对。",
        ),
        Words(
            "A Service without a selector has only the addresses that were added to its"
            " EndpointSlice by hand.",
            "没有选择算符的 Service，只用手动写进 EndpointSlice 里的地址。",
        ),
        Words(
            f"Run `kubectl set selector service {app} role={label}`, and delete the"
            " hand-written EndpointSlice.",
            f"`kubectl set selector service {app} role={label}`，再删掉手写的那个 EndpointSlice。",
        ),
    )
    solution = f"""
            at 5s describe service {app}
            at 10s get pods -o wide --show-labels
            at 15s get endpointslices
            at 40s set selector service {app} role={label}
            at 45s delete endpointslice {app}-by-hand"""
    fixed_address = Mistake(
        Words(
            "Enter a Pod's address by hand. That works until tonight.",
            "手写一个 Pod 的地址。撑不过今晚。",
        ),
        session=enter_pod_address,
        fails=(f"{app} answers every request",),
    )
    selector_only = Mistake(
        Words(
            "Only set the selector. Some requests still go to the old address.",
            "只设选择算符。一部分请求还是发到旧地址。",
        ),
        session=f"at 10s set selector service {app} role={label}",
        fails=(f"{app} answers every request",),
    )
    lesson = Words(
        "Remember: a replacement Pod has a new IP address, but the same labels.",
        "记住：新的 Pod 有新的 IP 地址，标签却和原来一样。",
    )
    return Task(
        title=Words("The old address", "写死的旧地址"),
        group="services",
        level="medium",
        minutes=6,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=40,
        afterwards="at 10s rollout restart deployment/server",
        watch_s=90,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(fixed_address, selector_only),
        lesson=lesson,
    )
