"""Two cordoned nodes: one was forgotten, the other is broken."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import ignores_taints, keeps_cpu_requests, pods_are_ready
from k8sedu.kube.practice.manifests import ONE_CPU, deployment
from k8sedu.kube.practice.rules import ground_rules
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: uncordon the right node."""
    app = random.choice(("web", "cinema", "radio"))
    pods = random.choice((6, 7))
    broken_node, forgotten_node = random.sample(("node-1", "node-2", "node-3"), 2)
    defect = random.choice(("fan broken", "disk errors", "loose cable"))

    def check_broken_node_closed(attempt: Attempt) -> Words | None:
        frames = (frame for _, frame in attempt.spans(attempt.begin, attempt.after))
        if any(pod.node == broken_node for frame in frames for pod in frame.pods.values()):
            return Words(
                f"{broken_node} got new Pods, but it has not been repaired.",
                f"{broken_node} 还没修好，却接收了新的 Pod。",
            )
        if f"Node {broken_node}" not in attempt.after.objects:
            return Words(f"{broken_node} was deleted.", f"{broken_node} 被删掉了。")
        if broken_node in attempt.after.closed:
            return ignores_taints(attempt.after, app, broken_node)
        return Words(
            f"{broken_node} is schedulable again, but it has not been repaired.",
            f"{broken_node} 又能接收 Pod 了，可它还没修好。",
        )

    def check_healthy_nodes_open(attempt: Attempt) -> Words | None:
        for node in attempt.after.closed:
            if node != broken_node:
                return Words(
                    f"{node} is healthy, but accepts no new Pods.",
                    f"{node} 没有问题，却不接收新的 Pod。",
                )
        return None

    story = Words(
        f"`{app}` was scaled to {pods} Pods for the evening, and some are stuck in `Pending`."
        " There are three nodes, and two of them are nearly empty. The night shift left a note"
        " on one of them and went to bed.",
        f"为了今晚，`{app}` 扩到了 {pods} 个 Pod，其中几个一直是 `Pending`。机器有三台，两台几乎是空的。"
        "夜班同事在其中一台上留了条备注，然后回去睡觉了。",
    )
    goal = Words(
        f"Get {pods} Pods of `{app}` ready without changing their CPU requests. A node that"
        " needs repair must not accept new Pods; the others must.",
        f"让 `{app}` 的 {pods} 个 Pod 就绪，请求的 CPU 不变。需要维修的机器不能接收 Pod，"
        "其他机器照常接收。",
    )
    files = {
        f"{app}.yaml": deployment(app, f"{app}:1", replicas=2, container=ONE_CPU),
    }
    prepare = f"""
            at 0s cordon {broken_node} {forgotten_node}
            at 0s annotate node {broken_node} note="{defect}, ordered a new one, do not use"
            at 1s apply -f {app}.yaml
            at 20s scale deployment/{app} --replicas={pods}"""
    checks = (
        pods_are_ready(app, pods),
        Check(
            Words(f"{broken_node} accepts no new Pods", f"{broken_node} 不接收 Pod"),
            check_broken_node_closed,
        ),
        Check(
            Words("the healthy nodes accept new Pods", "正常的节点接收 Pod"),
            check_healthy_nodes_open,
        ),
        keeps_cpu_requests(app),
    )
    hints = (
        Words(
            "`kubectl get nodes` shows which nodes are cordoned: `SchedulingDisabled`.",
            "`kubectl get nodes` 会显示哪些节点不可调度：`SchedulingDisabled`。",
        ),
        Words(
            "`kubectl describe node` shows the notes on a node, under `Annotations`.",
            "`kubectl describe node` 的 `Annotations` 里有节点上的备注。",
        ),
        Words(
            "`kubectl uncordon NODE` makes a node schedulable again.",
            "`kubectl uncordon 节点名` 恢复调度。",
        ),
    )
    solution = f"""
            at 5s get nodes
            at 10s describe node {broken_node}
            at 15s describe node {forgotten_node}
            at 25s uncordon {forgotten_node}
            at 35s get pods -o wide"""
    uncordon_both = Mistake(
        Words(
            "Uncordon both. New Pods land on the node that needs repair.",
            "两台都恢复调度。新的 Pod 跑到了需要维修的节点上。",
        ),
        session=f"at 5s uncordon {broken_node} {forgotten_node}",
        fails=(f"{broken_node} accepts no new Pods",),
    )
    scale_down = Mistake(
        Words(
            "Scale down until nothing is `Pending`. The evening peak still comes.",
            "缩到没有 `Pending` 为止。晚高峰还是会来。",
        ),
        session=f"at 5s scale deployment/{app} --replicas=4",
        fails=(f"{pods} Pods of {app} are ready",),
    )
    lesson = Words(
        "Safer: when you cordon a node, annotate it with the reason and the date when it can"
        " be uncordoned.",
        "更稳妥：标记节点不可调度时，把原因和预计恢复的日期写在节点上。",
    )
    return Task(
        title=Words("The forgotten cordon", "忘了解除的标记"),
        group="cluster",
        level="easy",
        minutes=3,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=40,
        checks=checks,
        rules=ground_rules(nodes=(broken_node,)),
        hints=hints,
        solution=solution,
        mistakes=(uncordon_both, scale_down),
        lesson=lesson,
    )
