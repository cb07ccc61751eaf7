"""Three replicas that share one node."""

from itertools import product
from random import Random
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects import LabelSelector
from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.conditions import is_unharmed, next_rollout_finishes
from k8sedu.kube.practice.manifests import deployment, patch_pods, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

HOSTNAME = "kubernetes.io/hostname"
SAME_NODE_AFFINITY = """
affinity:
  podAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      podAffinityTerm:
        topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            app: {app}
"""


def _check_spread_is_enforced(state: State, app: str) -> Words | None:
    """Return why a later rollout could put all but one Pod on the same node, or None. The present
    Pods may be apart by chance, or because of a mere preference.
    """
    spec = state.get(f"Deployment {app}", "spec")
    if spec is None:
        return Words(f"There is no Deployment {app}.", f"没有 Deployment {app}。")
    pod_spec = spec["template"]["spec"]

    def separates_pods(rule: dict[str, Any]) -> bool:
        if rule["topologyKey"] != HOSTNAME or "labelSelector" not in rule:
            return False
        selector = selectors.of(LabelSelector.of(rule["labelSelector"]))
        return selector.matches(spec["template"]["metadata"]["labels"])

    anti_affinity = pod_spec.get("affinity", {}).get("podAntiAffinity", {})
    if any(
        map(separates_pods, anti_affinity.get("requiredDuringSchedulingIgnoredDuringExecution", ()))
    ):
        return None
    spreads = [
        rule
        for rule in pod_spec.get("topologySpreadConstraints", ())
        if separates_pods(rule)
        and rule["whenUnsatisfiable"] == "DoNotSchedule"
        and rule["maxSkew"] < spec["replicas"] - 1
    ]
    if not spreads:
        return Words(
            f"The Pods of {app} are apart today, but no required rule keeps them apart.",
            f"{app} 的 Pod 现在是分散的，但没有硬性规则保证以后也如此。",
        )
    surges = spec["strategy"].get("rollingUpdate", {}).get("maxSurge", 0) not in {0, "0%"}
    if not surges or any("pod-template-hash" in rule.get("matchLabelKeys", ()) for rule in spreads):
        return None
    return Words(
        f"The spread constraint of {app} counts old Pods, too, so a rollout can leave the new ones"
        " unevenly spread.",
        f"{app} 的拓扑分布约束把旧 Pod 也计算在内，所以发布之后新 Pod 可能分布不均。",
    )


def task(random: Random) -> Task:
    """Return the task: spread the replicas, because any node may fail at any time."""
    app, customer_app = random.choice((("login", "reports"), ("pay", "films"), ("door", "music")))
    node = random.choice(("node-1", "node-2", "node-3"))
    other_nodes = " ".join(name for name in ("node-1", "node-2", "node-3") if name != node)

    def check_pods_survive(attempt: Attempt) -> Words | None:
        for state, failed_node in product((attempt.after, attempt.end), attempt.begin.frame.nodes):
            survivors = sum(pod_node != failed_node for pod_node in state.nodes(f"{app}-").values())
            if survivors < 2:
                return Words(
                    f"Ready Pods of {app} if {failed_node} fails: {survivors}, expected at least 2.",
                    f"如果 {failed_node} 故障，{app} 就绪的 Pod 只剩 {survivors} 个，至少应有 2 个。",
                )
        return _check_spread_is_enforced(attempt.after, app)

    spread = {
        "maxSkew": 1,
        "topologyKey": HOSTNAME,
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"app": app}},
        "matchLabelKeys": ["pod-template-hash"],
    }
    add_spread = patch_pods(f"deployment {app}", {"topologySpreadConstraints": [spread]})
    story = Words(
        f'"We have three replicas, so we can lose a node," says the plan for `{app}`. Last'
        f" night one node failed, and users could not log in. `{customer_app}`, which belongs to a"
        " customer, fills most of the other nodes.",
        f"`{app}` 的方案里写着：“我们有三个副本，坏一台机器没关系。”昨晚坏了一台机器，结果谁也登录不了。"
        f"`{customer_app}` 占了其他机器的大部分资源，它是客户的。",
    )
    goal = Words(
        f"Keep 2 Pods of `{app}` ready whichever node fails, today and after every rollout."
        f" Rollouts must still finish. Leave `{customer_app}` alone. A node will fail as soon as you"
        " have finished.",
        f"无论坏哪台机器，`{app}` 都还有 2 个就绪的 Pod；今天如此，以后每次发布也如此。"
        f"发布仍然要能完成。`{customer_app}` 不要动。等你做"
        "完，就会有一台机器坏掉。",
    )
    app_yaml = together(
        deployment(app, f"{app}:1", pod=SAME_NODE_AFFINITY.format(app=app)),
        service(app),
    )
    files = {
        "customer.yaml": deployment(
            customer_app,
            f"{customer_app}:1",
            replicas=2,
            container='resources: {requests: {cpu: "3"}}',
        ),
        f"{app}.yaml": app_yaml,
    }
    prepare = f"""
            at 0s cordon {node}
            at 1s apply -f customer.yaml
            at 10s uncordon {node}
            at 10s cordon {other_nodes}
            at 11s apply -f {app}.yaml
            at 30s uncordon {other_nodes}"""
    afterwards = f"""
            at 1s rollout restart deployment/{app}
            at 30s crash {node}"""
    checks = (
        Check(Words("two Pods survive", "有两个 Pod 幸存"), check_pods_survive),
        next_rollout_finishes(app),
        is_unharmed(
            Words("the customer", "客户"),
            (f"Deployment {customer_app}", f"Pod {customer_app}-"),
        ),
    )
    hints = (
        Words(
            "`kubectl get pods -o wide` shows where the Pods are running.",
            "`kubectl get pods -o wide` 会显示它们在哪里。",
        ),
        Words(
            "Why are they on the same node? Look at `affinity` in the Pod template.",
            "它们为什么在同一个节点上？看看 Pod 模板里的 `affinity`。",
        ),
        Words(
            "Use `topologySpreadConstraints` with `topologyKey: kubernetes.io/hostname`,"
            " `whenUnsatisfiable: DoNotSchedule` and `matchLabelKeys: [pod-template-hash]`, so"
            " that a rollout does not count old Pods. Required Pod anti-affinity works, too, but"
            " with one Pod on every node, a rollout then needs `maxUnavailable: 1`.",
            "用 `topologySpreadConstraints`，其中 `topologyKey: kubernetes.io/hostname`、"
            "`whenUnsatisfiable: DoNotSchedule`，再加上 `matchLabelKeys: [pod-template-hash]`，"
            "发布时就不会把旧 Pod 计算在内。硬性的 Pod 反亲和性也可以，"
            "但每个节点上都有一个 Pod 时，发布需要 `maxUnavailable: 1`。",
        ),
    )
    solution = f"""
            at 5s get pods -o wide
            at 10s describe nodes
            at 40s {add_spread}
            at 42s rollout status deployment/{app}
            at 60s get pods -o wide"""
    mistakes = _list_mistakes(app, customer_app)
    lesson = Words(
        "Remember: replicas protect you from a node failure only if they run on different nodes.",
        "记住：副本在不同的机器上，才防得住机器故障。",
    )
    return Task(
        title=Words("All eggs in one basket", "鸡蛋都在一个篮子里"),
        group="workloads",
        level="medium",
        minutes=6,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=60,
        afterwards=afterwards,
        watch_s=35,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(app: str, customer_app: str) -> tuple[Mistake, ...]:
    restart_only = Mistake(
        Words(
            "Restart the Deployment and hope. The Pods end up on one node again.",
            "重启 Deployment，碰碰运气。Pod 又聚到了一起。",
        ),
        session=f"at 10s rollout restart deployment/{app}",
        fails=("two Pods survive",),
    )
    scale_down_customer = Mistake(
        Words(
            f"Scale {customer_app} down to make room. But it belongs to a customer.",
            f"把 {customer_app} 缩容来腾地方。可那是客户的。",
        ),
        session=f"at 10s scale deployment/{customer_app} --replicas=0\nat 30s rollout restart deployment/{app}",
        fails=("no harm to the customer",),
    )
    return restart_only, scale_down_customer
