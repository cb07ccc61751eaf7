"""A node that keeps disappearing, but is fine whenever you look."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import admits, ignores_taints, nothing_is_lost, pods_are_ready
from k8sedu.kube.practice.manifests import deployment, service, together
from k8sedu.kube.practice.rules import ground_rules
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.kube.proxy.daemon_set import KUBE_PROXY
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: keep all Pods away from the unreliable node."""
    app = random.choice(("web", "bank", "tickets"))
    pods = random.choice((4, 6))
    node = random.choice(("node-1", "node-2", "node-3"))

    def check_only_faulty_node_closed(attempt: Attempt) -> Words | None:
        closed_nodes = attempt.after.closed
        if closed_nodes != [node]:
            return Words(
                f"Nodes that accept no new Pods: {', '.join(closed_nodes) or 'none'}. It must be the"
                " faulty node, and no other.",
                f"不可调度的节点：{'、'.join(closed_nodes) or '没有'}；应当只有出问题的那台。",
            )
        # Use `end`: during the outage, the node has more taints.
        if problem := ignores_taints(attempt.end, app, node):
            return problem
        for other_node in attempt.end.frame.nodes:
            if other_node != node and not admits(attempt.end, other_node, f"Deployment {app}"):
                return Words(
                    f"{other_node} is healthy, but the Pods of {app} can no longer be scheduled there.",
                    f"{other_node} 没有问题，{app} 的 Pod 却不能再调度到它上面了。",
                )
        return None

    story = Words(
        f"Every few minutes, some customers of `{app}` get no response for a while. Whenever"
        " you look, all nodes are `Ready`, all Pods are `Running`, and the logs are clean. A"
        " technician is on site this afternoon and wants to know which machine to check.",
        f"每隔几分钟，`{app}` 就有一部分顾客有一阵子得不到响应。可每次去看，节点全是 `Ready`，Pod 全是 "
        "`Running`，日志也干干净净。今天下午技术员在楼里，想知道该去看哪台机器。",
    )
    goal = Words(
        f"Make every request to `{app}` succeed, with {pods} ready Pods. The faulty node must"
        " accept no new Pods; "
        f"the others must stay open to `{app}`.",
        f"让发给 `{app}` 的请求全部成功，{pods} 个 Pod 就绪。出问题的那台机器不接收 Pod，"
        f"其他机器照常接收 `{app}` 的 Pod。",
    )
    files = {
        "all.yaml": together(deployment(app, f"{app}:1", replicas=pods), service(app)),
    }
    hidden_files = {"kube-proxy.yaml": KUBE_PROXY}
    # Each outage is clearly longer than the 50 s after which a silent node is NotReady.
    prepare = f"""
            at 0s apply -f kube-proxy.yaml
            at 0s apply -f all.yaml
            at 20s cut off {node} until 90s
            at 130s cut off {node} until 200s"""
    afterwards = f"at 20s cut off {node} until 700s"
    checks = (
        nothing_is_lost(app, since="end"),
        pods_are_ready(app, pods),
        Check(
            Words("only the faulty node accepts no Pods", "只有出问题的节点不可调度"),
            check_only_faulty_node_closed,
        ),
    )
    hints = (
        Words(
            "Right now, all is well. What has the cluster recorded about the last hour?"
            " `kubectl get events`",
            "眼下一切正常。过去一小时发生过什么，集群还记得哪些？`kubectl get events`",
        ),
        Words(
            "`NodeNotReady` names the node. `kubectl describe node` shows when it last became"
            " `Ready`.",
            "`NodeNotReady` 会指出是哪台机器。`kubectl describe node` 会显示它从什么时候开始 `Ready`。",
        ),
        Words(
            "`kubectl drain NODE --ignore-daemonsets` cordons the node and evicts its Pods.",
            "`kubectl drain 节点名 --ignore-daemonsets` 会移走 Pod，并把节点标记为不可调度。",
        ),
    )
    solution = f"""
            at 5s get nodes
            at 10s get events --field-selector=reason=NodeNotReady
            at 15s describe node {node}
            at 40s drain {node} --ignore-daemonsets
            at 60s get pods -o wide"""
    restart_only = Mistake(
        Words(
            "Restart all Pods. Some of the new ones land on the same node.",
            "重启所有 Pod。有几个又回到了那台机器上。",
        ),
        session=f"at 10s rollout restart deployment/{app}",
        fails=(f"{app} answers every request", "only the faulty node accepts no Pods"),
    )
    cordon_only = Mistake(
        Words(
            "Only cordon the node. The Pods that are already on it stay there.",
            "只标记为不可调度。已经在上面的 Pod 还留在那里。",
        ),
        session=f"at 10s cordon {node}",
        fails=(f"{app} answers every request",),
    )
    lesson = Words(
        "Faster: if all is well whenever you look, check the last hour's events, not the"
        " current state.",
        "更快：每次去看都正常，就别看状态了，看最近一小时的事件。",
    )
    return Task(
        title=Words("The blinking node", "一闪一闪的节点"),
        group="troubleshooting",
        level="hard",
        minutes=9,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=240,
        afterwards=afterwards,
        watch_s=80,
        checks=checks,
        rules=ground_rules(nodes=(node,)),
        hints=hints,
        solution=solution,
        mistakes=(restart_only, cordon_only),
        lesson=lesson,
    )
