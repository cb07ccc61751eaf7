"""A replaced machine, whose node lacks the label that a database requires."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import may_miss_node, pods_are_ready
from k8sedu.kube.practice.manifests import deployment, patch
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: label the node that has the fast disk."""
    app = random.choice(("orders", "search", "events"))
    key, value = random.choice((("disk", "fast"), ("storage", "ssd"), ("tier", "gold")))
    node = random.choice(("node-1", "node-2", "node-3"))
    other_nodes = [name for name in ("node-1", "node-2", "node-3") if name != node]

    def check_uses_fast_disk(attempt: Attempt) -> Words | None:
        slow_pods = [
            pod for pod, pod_node in attempt.after.nodes(f"{app}-").items() if pod_node != node
        ]
        if not slow_pods and len(attempt.after.nodes(f"{app}-")) < 2:
            return Words("Fewer than two replicas use the fast disk.", "用上快盘的副本不到两个。")
        if not slow_pods:
            return may_miss_node(attempt.after, app, node)
        return Words(f"{slow_pods[0]} writes to a slow disk.", f"{slow_pods[0]} 用的是慢盘。")

    removal = [{"op": "remove", "path": "/spec/template/spec/nodeSelector"}]
    remove_selector = patch(f"deployment {app}", removal, "--type=json")
    story = Words(
        f"A machine was replaced this morning; it has the same name and the same fast disk as"
        f" before. The database `{app}` has been `Pending` since then. Its manifest has not been"
        " changed for a year, and every node has room.",
        f"今天早上换了一台机器，名字没变，也带着同样的快盘。从那以后，数据库 `{app}` 一直是 `Pending`。它的"
        "清单一年没改过，每个节点都有空位。",
    )
    goal = Words(
        f"Get `{app}` ready on the node with the fast disk. A second replica will be added"
        " this afternoon, and has to run there, too.",
        f"让 `{app}` 在带快盘的那台机器上就绪。下午还要加第二个 Pod，它也必须在那里运行。",
    )
    files = {
        f"{app}.yaml": deployment(
            app, f"{app}:9", replicas=1, pod=f"nodeSelector: {{{key}: {value}}}"
        )
    }
    prepare = f"""
            at 0s annotate node {node} hardware="2 TB NVMe"
            at 0s annotate node {" ".join(other_nodes)} hardware="8 TB, 5400 rpm"
            at 1s apply -f {app}.yaml"""
    afterwards = f"at 1s scale deployment/{app} --replicas=2"
    checks = (
        pods_are_ready(app, 2),
        Check(Words("both replicas use the fast disk", "两个都用快盘"), check_uses_fast_disk),
    )
    hints = (
        Words(
            "`kubectl describe pod` shows why no node matches.",
            "`kubectl describe pod` 会说明为什么没有节点匹配。",
        ),
        Words(
            "Labels belong to the Node object, so a new Node has none of the old labels. Which"
            " node has the fast disk? `kubectl describe nodes`",
            "标签属于 Node 对象，新对象没有旧标签。哪台机器有快盘？`kubectl describe nodes`",
        ),
        Words(
            f"`kubectl label node NAME {key}={value}`",
            f"`kubectl label node 节点名 {key}={value}`",
        ),
    )
    solution = f"""
            at 5s describe pod -l app={app}
            at 10s get nodes --show-labels
            at 15s describe nodes
            at 40s label node {node} {key}={value}
            at 45s get pods -o wide"""
    no_selector = Mistake(
        Words(
            "Remove the `nodeSelector`. The database starts, but maybe on a slow disk.",
            "去掉 `nodeSelector`。数据库启动了，用的是随便哪块盘。",
        ),
        session=f"at 10s {remove_selector}",
        fails=("both replicas use the fast disk",),
    )
    label_all_nodes = Mistake(
        Words(
            "Label all nodes, just to be safe. Now the label is meaningless.",
            "为了保险，给所有节点都打上标签。这个标签就没有意义了。",
        ),
        session=f"at 10s label nodes --all {key}={value}",
        fails=("both replicas use the fast disk",),
    )
    lesson = Words(
        "Safer: have the kubelet set such labels when it registers (`--node-labels`), so that"
        " a replacement node gets them automatically.",
        "更稳妥：让 kubelet 注册时自己带上这类标签（`--node-labels`），换了机器也不会丢。",
    )
    return Task(
        title=Words("The lost label", "丢了的标签"),
        group="cluster",
        level="easy",
        minutes=5,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=30,
        afterwards=afterwards,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(no_selector, label_all_nodes),
        lesson=lesson,
    )
