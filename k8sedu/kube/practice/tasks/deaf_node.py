"""A DaemonSet that is missing on a node with a taint."""

from random import Random
from typing import Any

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import admits, pods_are_ready
from k8sedu.kube.practice.manifests import deployment, patch_pods, pod
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

AGENT = """\
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {agent}
spec:
  selector:
    matchLabels:
      app: {agent}
  template:
    metadata:
      labels:
        app: {agent}
    spec:
      containers:
      - name: {agent}
        image: {agent}:3
"""


def _belongs_to_daemon_set(agent_pod: dict[str, Any]) -> bool:
    owners = agent_pod["metadata"].get("ownerReferences", ())
    return any(owner["kind"] == "DaemonSet" for owner in owners)


def task(random: Random) -> Task:
    """Return the task: the agent must run on every node, the shop must not."""
    agent = random.choice(("logs", "metrics", "backup"))
    node = random.choice(("node-2", "node-3", "node-4"))
    key, value = random.choice((("hardware", "gpu"), ("team", "research"), ("disk", "fast")))

    def check_agent_on_every_node(attempt: Attempt) -> Words | None:
        covered_nodes = {
            agent_pod["spec"]["nodeName"]
            for agent_pod in attempt.after.ready(f"{agent}-")
            if _belongs_to_daemon_set(agent_pod)
        }
        for name in attempt.after.frame.nodes:
            if name not in covered_nodes:
                return Words(
                    f"The DaemonSet {agent} has no ready Pod on {name}.",
                    f"DaemonSet {agent} 在 {name} 上没有就绪的 Pod。",
                )
            if not admits(attempt.after, name, f"DaemonSet {agent}"):
                return Words(
                    f"The DaemonSet {agent} could not replace its Pod on {name}.",
                    f"DaemonSet {agent} 在 {name} 上的 Pod 一旦被删除，就无法重建。",
                )
        return None

    def check_node_reserved(attempt: Attempt) -> Words | None:
        taints = attempt.after.get(f"Node {node}", "spec", "taints", default=[])
        if {"key": key, "value": value, "effect": "NoSchedule"} not in taints:
            return Words(
                f"{node} has lost its taint {key}={value}:NoSchedule.",
                f"{node} 的污点 {key}={value}:NoSchedule 没有了。",
            )
        if node in attempt.after.nodes("shop-").values():
            return Words(f"The shop is running on {node}.", f"商店的 Pod 跑到了 {node} 上。")
        if not admits(attempt.after, node, "Deployment shop"):
            return None
        return Words(
            f"The next Pod of the shop could run on {node}.",
            f"商店的下一个 Pod 可能运行在 {node} 上。",
        )

    toleration = {"key": key, "operator": "Equal", "value": value, "effect": "NoSchedule"}
    tolerate = patch_pods(f"daemonset {agent}", {"tolerations": [toleration]})
    story = Words(
        f"No data arrives from `{node}`, which was added last week: the `{agent}` agent runs"
        " on every node but this one. `kubectl get daemonset` says that all is well. The"
        f" research group has reserved `{node}` with a taint.",
        f"`{node}` 是上周新加的，它那边一点消息也没有：`{agent}` 守护进程在每个节点上都有，唯独这里没有。"
        f"`kubectl get daemonset` 却说一切正常。研究组用污点预留了 `{node}`。",
    )
    goal = Words(
        f"Make the DaemonSet `{agent}` keep a ready Pod on every node. `{node}` must stay"
        " reserved: keep its taint, and keep `shop` off it. This evening, `shop` must get"
        " 12 ready Pods.",
        f"让 DaemonSet `{agent}` 在每个节点上始终有一个就绪的 Pod。`{node}` 仍然是预留的：污点不变，商店"
        "今晚要扩到 12 个就绪的 Pod，也不能跑到那里。",
    )
    files = {
        "agent.yaml": AGENT.format(agent=agent),
        "shop.yaml": deployment("shop", "shop:4"),
    }
    hidden_files = {
        "extra.yaml": pod(
            f"{agent}-extra",
            f"{agent}:3",
            labels={"app": agent},
            container=agent,
            spec=f"nodeName: {node}",
        ),
    }
    prepare = f"""
            at 0s taint nodes {node} {key}={value}:NoSchedule
            at 1s apply -f agent.yaml
            at 1s apply -f shop.yaml"""
    agent_on_every_node = Check(
        Words(f"{agent} runs on every node", f"每个节点上都有 {agent}"),
        check_agent_on_every_node,
    )
    node_reserved = Check(
        Words(f"{node} stays reserved", f"{node} 仍然是预留的"), check_node_reserved
    )
    checks = (agent_on_every_node, node_reserved, pods_are_ready("shop", 12))
    hints = (
        Words(
            "`DESIRED` in `kubectl get daemonset` counts only nodes on which the Pods may run. Which"
            " node is not counted?",
            "`kubectl get daemonset` 里的 `DESIRED` 只算 Pod 可以运行的节点。哪个节点没有算进去？",
        ),
        Words(
            f"`kubectl describe node {node}` lists its taints.",
            f"`kubectl describe node {node}` 会列出它的污点。",
        ),
        Words(
            "A Pod that tolerates the taint may run there. The DaemonSet's Pod template has a"
            " field for that: `tolerations`.",
            "容忍这个污点的 Pod 可以在那里运行。DaemonSet 的模板里有对应的字段：`tolerations`。",
        ),
    )
    solution = f"""
            at 5s get pods -o wide
            at 15s describe node {node}
            at 40s {tolerate}
            at 60s get pods -o wide"""
    remove_taint = Mistake(
        Words(
            "Remove the taint. The agent is scheduled on the node, but so is the shop.",
            "去掉污点。守护进程调度上去了，商店的 Pod 也上去了。",
        ),
        session=f"at 10s taint nodes {node} {key}-",
        fails=(f"{node} stays reserved",),
    )
    create_pod_by_hand = Mistake(
        Words(
            "Create the missing Pod by hand. No controller will replace it.",
            "手动创建缺的那个 Pod。它没了以后，不会有控制器来补。",
        ),
        session="at 10s apply -f extra.yaml",
        fails=(f"{agent} runs on every node",),
    )
    lesson = Words(
        "Remember: a DaemonSet's `DESIRED` counts only the nodes whose taints its Pods tolerate.",
        "记住：DaemonSet 的 `DESIRED` 只算 Pod 能容忍其污点的节点，不是全部节点。",
    )
    return Task(
        title=Words("The deaf node", "听不见的节点"),
        group="workloads",
        level="medium",
        minutes=6,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=30,
        afterwards="at 1s scale deployment/shop --replicas=12",
        nodes=4,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(remove_taint, create_pod_by_hand),
        lesson=lesson,
    )
