"""A node that is dedicated to one app."""

from functools import partial
from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import (
    admits,
    may_miss_node,
    nothing_is_lost,
    pods_are_ready,
)
from k8sedu.kube.practice.manifests import deployment, patch_pods, service, together
from k8sedu.kube.practice.rules import ground_rules
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.kube.proxy.daemon_set import KUBE_PROXY
from k8sedu.language import Words


def _check_runs_on_node(tenant: str, node: str, attempt: Attempt) -> Words | None:
    """Return why the node's tenant is not on it, now or after a rollout, or None."""
    for state in (attempt.end, attempt.after):
        nodes_by_pod = state.nodes(f"{tenant}-")
        if not nodes_by_pod:
            return Words(f"{tenant} has no ready Pod.", f"{tenant} 没有就绪的 Pod。")
        for pod, pod_node in nodes_by_pod.items():
            if pod_node != node:
                return Words(f"{pod} is not running on {node}.", f"{pod} 没有在 {node} 上运行。")
    return may_miss_node(attempt.after, tenant, node)


def _check_stays_off_node(app: str, node: str, attempt: Attempt) -> Words | None:
    """Return why the other application is on the node, or could get there, or None."""
    for state in (attempt.end, attempt.after):
        for pod, pod_node in state.nodes(f"{app}-").items():
            if pod_node == node:
                return Words(f"{pod} is also running on {node}.", f"{pod} 也在 {node} 上运行。")
    if not admits(attempt.after, node, f"Deployment {app}"):
        return None
    return Words(
        f"The next Pod of {app} could run on {node}.",
        f"{app} 的下一个 Pod 可能运行在 {node} 上。",
    )


def task(random: Random) -> Task:
    """Return the task: run one app on the node, and keep all others away from it."""
    tenant, app = random.choice((("film", "web"), ("model", "shop"), ("maps", "mail")))
    node = random.choice(("node-2", "node-3", "node-4"))
    pods = random.choice((6, 8))

    check_tenant_on_node = partial(_check_runs_on_node, tenant, node)
    check_app_off_node = partial(_check_stays_off_node, app, node)

    def check_node_reserved(attempt: Attempt) -> Words | None:
        if node in attempt.after.cordoned:
            return Words(
                f"{node} is cordoned. The next `uncordon` would open it to every Pod.",
                f"{node} 被标记为不可调度。下一次 `uncordon` 之后，什么 Pod 都能调度过去。",
            )
        if node in attempt.after.closed:
            return None
        return Words(
            f"Nothing keeps the Pods of a new application off {node}.",
            f"新应用的 Pod 仍然可以调度到 {node} 上。",
        )

    toleration = {"key": "only", "operator": "Equal", "value": tenant, "effect": "NoSchedule"}
    selector = {"nodeSelector": {"only": tenant}}
    move_tenant = patch_pods(f"deployment {tenant}", {**selector, "tolerations": [toleration]})
    story = Words(
        f"Starting today, `{node}` belongs to `{tenant}`: it has the big GPU, and the contract"
        f" says that nothing else may run there. Right now, Pods of `{app}` run there, and"
        f" `{tenant}` runs wherever there was room.",
        f"从今天起，`{node}` 归 `{tenant}` 专用：大显卡就在这台机器上，合同里写着上面不能跑别的。眼下 `{app}` "
        f"的 Pod 也在上面，而 `{tenant}` 则是哪里有空就在哪里。",
    )
    goal = Words(
        f"Run both Pods of `{tenant}` on `{node}`, and keep `{app}` off it, now and after the next"
        " rollout of each. Reserve the node against future applications, too, without leaving"
        f" it cordoned. `{app}` must keep its {pods} Pods and lose no requests.",
        f"让 `{tenant}` 的两个 Pod 都在 `{node}` 上运行，`{app}` 的一个也不能在那里；两者下次发布之后也是如"
        "此。以后的新应用也不能调度过去，但不要让节点停留在不可调度状态。"
        f"`{app}` 仍有 {pods} 个 Pod，一个请求也不丢。",
    )
    files = {
        "all.yaml": together(
            deployment(app, f"{app}:1", replicas=pods),
            service(app),
            deployment(tenant, f"{tenant}:1", replicas=2),
        )
    }
    hidden_files = {"kube-proxy.yaml": KUBE_PROXY}
    afterwards = f"""
            at 1s rollout restart deployment/{app}
            at 2s rollout restart deployment/{tenant}"""
    tenant_on_node = Check(
        Words(f"{tenant} runs on {node}", f"{tenant} 在 {node} 上"), check_tenant_on_node
    )
    app_off_node = Check(Words(f"{app} does not run there", f"{app} 不在那里"), check_app_off_node)
    node_reserved = Check(
        Words(f"{node} is reserved, not cordoned", f"{node} 已预留，且仍可调度"),
        check_node_reserved,
    )
    checks = (
        tenant_on_node,
        app_off_node,
        node_reserved,
        pods_are_ready(tenant, 2),
        pods_are_ready(app, pods),
        nothing_is_lost(app),
    )
    opening_hint = Words(
        "You need two things: one that keeps other Pods out, and one that brings the right"
        " Pods in. What are they called?",
        "缺两样东西：一样把别的 Pod 挡在外面，一样把对的 Pod 带进来。它们叫什么？",
    )
    second_hint = Words(
        f"A taint keeps out every Pod that does not tolerate it: `kubectl taint nodes {node}"
        f" only={tenant}:NoSchedule`. A label with a `nodeSelector` brings `{tenant}` in.",
        f"污点会挡住所有不容忍它的 Pod：`kubectl taint nodes {node} only={tenant}:NoSchedule`。标签加 "
        f"`nodeSelector` 会把 `{tenant}` 带进来。",
    )
    final_hint = Words(
        "`NoSchedule` does not move Pods that are already running. `kubectl rollout"
        f" restart deployment/{app}` does.",
        f"`NoSchedule` 不会挪走已经在运行的 Pod，`kubectl rollout restart deployment/{app}` 会。",
    )
    hints = (opening_hint, second_hint, final_hint)
    solution = f"""
            at 5s get pods -o wide
            at 20s taint nodes {node} only={tenant}:NoSchedule
            at 21s label node {node} only={tenant}
            at 30s {move_tenant}
            at 35s rollout restart deployment/{app}
            at 60s get pods -o wide"""
    mistakes = _list_mistakes(tenant, app, node, selector)
    lesson = Words(
        "Remember: a taint keeps Pods away, a `nodeSelector` brings them in. A dedicated node"
        " needs both.",
        "记住：污点把 Pod 挡在外面，`nodeSelector` 把 Pod 带进来。专用的机器两样都要有。",
    )
    return Task(
        title=Words("A node of its own", "独占一个节点"),
        group="cluster",
        level="medium",
        minutes=8,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare="at 0s apply -f kube-proxy.yaml\nat 0s apply -f all.yaml",
        begin_s=30,
        afterwards=afterwards,
        nodes=4,
        checks=checks,
        rules=ground_rules(nodes=(node,)),
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(
    tenant: str, app: str, node: str, selector: dict[str, dict[str, str]]
) -> tuple[Mistake, ...]:
    add_selector = patch_pods(f"deployment {tenant}", selector)
    taint_only = Mistake(
        Words(
            "Add only the taint. Now no Pod runs there, and the expensive GPU is idle.",
            "只打污点。现在那里一个 Pod 也没有，昂贵的显卡闲着。",
        ),
        session=f"""
                at 10s taint nodes {node} only={tenant}:NoSchedule
                at 15s rollout restart deployment/{app}""",
        fails=(f"{tenant} runs on {node}",),
    )
    label_only_session = f"""
                at 10s label node {node} only={tenant}
                at 15s {add_selector}"""
    label_only = Mistake(
        Words(
            f"Add only the label. {tenant} moves there, but {app} does not leave.",
            f"只打标签。{tenant} 来了，{app} 却没走。",
        ),
        session=label_only_session,
        fails=(f"{app} does not run there",),
    )
    return taint_only, label_only
