"""Three reasons why a drain gets stuck, and a solution without an eviction."""

from random import Random

from k8sedu.kube.practice.attempt import SECOND_US, Attempt
from k8sedu.kube.practice.conditions import (
    admits,
    ignores_taints,
    is_unharmed,
    nothing_is_lost,
    pods_are_ready,
)
from k8sedu.kube.practice.manifests import deployment, pod, readiness, service, together
from k8sedu.kube.practice.rules import ground_rules
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.kube.proxy.daemon_set import KUBE_PROXY
from k8sedu.language import Words

BUDGET = """\
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {app}
spec:
  minAvailable: {pods}
  selector:
    matchLabels:
      app: {app}
"""


def task(random: Random) -> Task:
    """Return the task: drain a node without losing a request or a long-running import."""
    app = random.choice(("cart", "login", "chat"))
    pods = random.choice((2, 3))
    node = random.choice(("node-1", "node-2", "node-3"))
    other_nodes = " ".join(name for name in ("node-1", "node-2", "node-3") if name != node)
    job = f"import-{random.randint(1000, 9999)}"
    drain = f"drain {node} --ignore-daemonsets"

    def check_node_drained(attempt: Attempt) -> Words | None:
        pods_on_node = {
            key: pod_state
            for key, pod_state in attempt.after.frame.pods.items()
            if pod_state.node == node
        }
        # A drain leaves the Pods of DaemonSets on the node.
        remaining = [
            key.partition("/")[2]
            for key, pod_state in pods_on_node.items()
            if pod_state.phase != "Completed" and not pod_state.owner.endswith("/kube-proxy")
        ]
        if remaining:
            return Words(f"{remaining[0]} is still on {node}.", f"{remaining[0]} 还在 {node} 上。")
        if attempt.after.cordoned == [node]:
            return ignores_taints(attempt.after, app, node)
        return Words(
            f"{node} must be cordoned, and no other node.",
            f"不可调度的节点应该只有 {node}。",
        )

    def check_app_can_move(attempt: Attempt) -> Words | None:
        for other_node in other_nodes.split():
            if not admits(attempt.after, other_node, f"Deployment {app}"):
                return Words(
                    f"The next Pod of {app} could not run on {other_node}.",
                    f"{app} 的下一个 Pod 无法运行在 {other_node} 上。",
                )
        return None

    def check_import_finished(attempt: Attempt) -> Words | None:
        # A new Pod with the same name is a rerun, so only the first ending counts.
        pods = [
            step.frame.pods.get(f"default/{job}")
            for step in attempt.trace
            if step.frame and step.time_us >= attempt.begin.now_s * SECOND_US
        ]
        endings = [
            pod_state for pod_state in pods if pod_state is None or pod_state.phase != "Running"
        ]
        if not endings:
            return Words("The finance team's import is still running.", "财务组的导入还在运行。")
        if endings[0] is not None and endings[0].phase == "Completed":
            return None
        return Words("The finance team's import did not finish.", "财务组的导入没有跑完。")

    story = Words(
        f"`{node}` gets a new power supply in half an hour. The other nodes got theirs this"
        f" morning, so everything is now running on `{node}`. Each Pod of `{app}` takes 15"
        " seconds to become ready, and the shop team protects them with a PodDisruptionBudget."
        f" `{job}` belongs to finance; it will finish in a few minutes, and cannot be rerun.",
        f"半小时后 `{node}` 要换电源。别的节点今天早上已经换过，所以现在所有 Pod 都挤在 `{node}` "
        f"上。`{app}` 的 Pod 要 15 秒才能就绪，商店组用 PodDisruptionBudget 保护着它们。`{job}` "
        "是财务组的，再过几分钟会自己结束，而且不能重来。",
    )
    goal = Words(
        f"Drain `{node}` and leave it cordoned. `{app}` must end up with {pods} ready Pods,"
        " stay free to use both other nodes, and lose no requests. The import must finish, and"
        " the PodDisruptionBudget must not change.",
        f"腾空 `{node}`，并让它保持不可调度。`{app}` 最后有 {pods} 个就绪的 Pod，仍然可以使用另外"
        "两个节点，一个请求也不丢；导入要跑完；PodDisruptionBudget 保持原样。",
    )
    files = _write_manifests(app, pods, job)
    hidden_files = {"kube-proxy.yaml": KUBE_PROXY}
    prepare = f"""
            at 0s apply -f kube-proxy.yaml
            at 0s image {app}:12 listens on 8080, is ready after 15s
            at 0s image import:4 completes after 240s
            at 0s cordon {other_nodes}
            at 1s apply -f {app}.yaml
            at 2s apply -f import.yaml
            at 30s uncordon {other_nodes}"""
    node_drained = Check(
        Words(f"{node} is drained and cordoned", f"{node} 已腾空，不可调度"),
        check_node_drained,
    )
    app_can_move = Check(
        Words(f"{app} may use both other nodes", f"{app} 可以使用另外两个节点"),
        check_app_can_move,
    )
    import_finished = Check(Words("the import has finished", "导入已跑完"), check_import_finished)
    checks = (
        node_drained,
        pods_are_ready(app, pods),
        app_can_move,
        nothing_is_lost(app),
        import_finished,
        is_unharmed(Words("the shop team", "商店组"), (f"PodDisruptionBudget {app}",)),
    )
    hints = _list_hints(app, node, drain)
    solution = f"""
            at 5s get pods -o wide
            at 15s cordon {node}
            at 20s rollout restart deployment/{app}
            at 22s rollout status deployment/{app}
            at 90s wait pod/{job} --for=jsonpath='{{.status.phase}}'=Succeeded --timeout=10m
            at 200s {drain}
            at 210s get pods -o wide"""
    mistakes = _list_mistakes(app, node, drain)
    lesson = Words(
        "Faster: cordon the node and restart the Deployment first; the import finishes in the"
        " meantime.",
        "更快：先标记节点不可调度并重启 Deployment，导入会在这期间结束。",
    )
    return Task(
        title=Words("Drain the node", "腾空节点"),
        group="cluster",
        level="hard",
        minutes=12,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=60,
        checks=checks,
        rules=ground_rules(nodes=(node,)),
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_hints(app: str, node: str, drain: str) -> tuple[Words, ...]:
    opening_hint = Words(
        "`kubectl drain` gets stuck for three different reasons. Which Pod does each"
        " message name? `--ignore-daemonsets` removes one reason, and does no harm.",
        "`kubectl drain` 因为三个不同的原因停下。每句话说的是哪个 Pod？"
        "`--ignore-daemonsets` 能消除其中一个，而且没有害处。",
    )
    second_hint = Words(
        "The budget limits evictions. How else can you move a Deployment's Pods to other nodes?",
        "预算限制的是驱逐。Deployment 的 Pod 还能怎样换到别的节点？",
    )
    final_hint = Words(
        f"After `kubectl cordon {node}`, `kubectl rollout restart deployment/{app}` starts"
        " each new Pod elsewhere before it deletes an old one. Use `kubectl wait` to wait"
        f" for the import, and then run `kubectl {drain}`.",
        f"先 `kubectl cordon {node}`，再 `kubectl rollout restart deployment/{app}`：新 Pod "
        f"会先在别处启动，然后旧 Pod 才终止。用 `kubectl wait` 等导入结束，再运行 `kubectl {drain}`。",
    )
    return (opening_hint, second_hint, final_hint)


def _list_mistakes(app: str, node: str, drain: str) -> tuple[Mistake, ...]:
    force_drain = Mistake(
        Words(
            "Add `--force`, as the error message suggests. That kills the import.",
            "照着报错里的建议加上 `--force`。导入被杀掉了。",
        ),
        session=f"at 15s {drain} --force --timeout=60s",
        fails=("the import has finished", f"{node} is drained and cordoned"),
    )
    delete_budget = Mistake(
        Words(
            "Delete the budget that is in the way. All Pods are evicted at once.",
            "删掉碍事的预算。所有 Pod 同时被驱逐了。",
        ),
        session=f"""
                at 15s delete pdb {app}
                at 200s {drain}""",
        fails=(f"{app} loses no requests", "no harm to the shop team"),
    )
    return force_drain, delete_budget


def _write_manifests(app: str, pods: int, job: str) -> dict[str, str]:
    app_yaml = together(
        deployment(app, f"{app}:12", replicas=pods, container=readiness(8080)),
        service(app, target=8080),
        BUDGET.format(app=app, pods=pods),
    )
    return {
        f"{app}.yaml": app_yaml,
        "import.yaml": pod(
            job,
            "import:4",
            labels={"team": "finance"},
            container="import",
            spec="restartPolicy: Never",
        ),
    }
