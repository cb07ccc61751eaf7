"""A rollout that needs one more Pod than the quota allows."""

from random import Random

from k8sedu.kube.practice.conditions import is_unharmed, nothing_is_lost, runs_image
from k8sedu.kube.practice.manifests import (
    deployment,
    manifest,
    patch,
    readiness,
    service,
    together,
)
from k8sedu.kube.practice.task import Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: complete a rollout without an extra Pod."""
    app, other_app = random.choice((("web", "forum"), ("shop", "wiki"), ("mail", "chat")))
    pods = random.choice((2, 3))
    other_pods = random.choice((1, 2))

    def set_strategy(body: object) -> str:
        return patch(f"deployment {app}", {"spec": {"strategy": body}})

    story = Words(
        f"`{app}:2` has been released, but customers still see version 1. Nothing is"
        f" crashing; `rollout status` just hangs. You share the namespace with `{other_app}`,"
        " whose team pays for it.",
        f"`{app}:2` 已经发布了，顾客看到的还是第 1 版。没有崩溃，`rollout status` 只是一直在"
        f"等。你们和 `{other_app}` 共用一个命名空间，费用由他们组出。",
    )
    goal = Words(
        f"Run `{app}:2` in {pods} ready Pods, without losing a request. Do not change the"
        f" quota or `{other_app}`, not even for a moment. The rollout may take up to an hour.",
        f"让 `{app}:2` 的 {pods} 个 Pod 就绪，一个请求也不丢。配额和 `{other_app}` 保持原样，暂时改动也不行。"
        "发布最多可以用一小时。",
    )
    all_yaml = together(
        deployment(app, f"{app}:1", replicas=pods, container=readiness()),
        service(app),
        deployment(other_app, f"{other_app}:1", replicas=other_pods),
        service(other_app),
    )
    quota_yaml = manifest(
        "ResourceQuota", "room", f"spec: {{hard: {{pods: '{pods + other_pods}'}}}}"
    )
    files = {"all.yaml": all_yaml, "quota.yaml": quota_yaml}
    prepare = f"""
            at 0s image {app}:1 is ready after 8s
            at 0s image {app}:2 is ready after 8s
            at 0s apply -f all.yaml
            at 20s apply -f quota.yaml
            at 30s set image deployment/{app} {app}={app}:2"""
    checks = (
        runs_image(app, f"{app}:2", pods),
        nothing_is_lost(app),
        is_unharmed(
            Words("the other team", "另一组"),
            ("ResourceQuota room", f"Deployment {other_app}", f"Pod {other_app}-"),
        ),
    )
    hints = (
        Words(
            f"`kubectl describe deployment {app}` names the new ReplicaSet. Why does it have"
            " no Pods?",
            f"`kubectl describe deployment {app}` 会列出新的 ReplicaSet。它为什么没有 Pod？",
        ),
        Words(
            "With so few replicas, a rolling update first starts a new Pod, and then deletes an"
            " old one. What if there is no room for both?",
            "副本这么少时，滚动更新先启动一个新 Pod，再终止一个旧 Pod。如果放不下两个呢？",
        ),
        Words(
            "`maxSurge: 0` with `maxUnavailable: 1` reverses the order.",
            "`maxSurge: 0` 加上 `maxUnavailable: 1`，顺序就反过来了。",
        ),
    )
    solution = f"""
            at 5s describe deployment {app}
            at 10s get events --field-selector=reason=FailedCreate
            at 20s get resourcequota
            at 40s {set_strategy({"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}})}
            at 42s rollout status deployment/{app}"""
    delete_quota = Mistake(
        Words(
            "Delete the quota. But the other team relies on it.",
            "删掉配额。可另一组还要靠它。",
        ),
        session="at 10s delete resourcequota room",
        fails=("no harm to the other team",),
    )
    use_recreate = Mistake(
        Words(
            "Use the `Recreate` strategy. All old Pods terminate before a new one starts.",
            "改用 `Recreate` 策略。旧 Pod 全部终止之后，新 Pod 才启动。",
        ),
        session=f"at 10s {set_strategy({'type': 'Recreate', 'rollingUpdate': None})}",
        fails=(f"{app} loses no requests",),
    )
    lesson = Words(
        "Faster: if a rollout is stuck and nothing is crashing, look at the ReplicaSet's"
        " events, not the Pods'.",
        "更快：上线停住了却没有崩溃，先看 ReplicaSet 的事件，而不是 Pod 的。",
    )
    return Task(
        title=Words("No room to move", "挤不下了"),
        group="workloads",
        level="medium",
        minutes=5,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=70,
        # A ReplicaSet that keeps hitting the quota backs off for up to 1000 s before each Pod.
        settle_s=120,
        patience_s=3_600,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(delete_quota, use_recreate),
        lesson=lesson,
    )
