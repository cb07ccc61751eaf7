"""A Deployment without Pods, in a namespace that enforces the restricted Pod Security Standard."""

from random import Random
from typing import Any

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import runs_image
from k8sedu.kube.practice.manifests import deployment, manifest, patch_pods
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

ENFORCE = "pod-security.kubernetes.io/enforce"
POD = {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}
CONTAINER = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}


def _is_restricted(namespace: dict[str, Any] | None) -> bool:
    """Return whether a namespace enforces the latest version of the restricted standard."""
    labels = namespace["metadata"].get("labels", {}) if namespace else {}
    version = labels.get(f"{ENFORCE}-version", "latest")
    return bool(labels.get(ENFORCE) == "restricted" and version == "latest")


def task(random: Random) -> Task:
    """Return the task: make the Pods of a Deployment meet the restricted standard."""
    namespace = random.choice(("payments", "clinic", "exams"))
    app = random.choice(("api", "portal"))
    pods = random.choice((2, 3))
    target = f"deployment {app} -n {namespace}"
    secure_spec = {
        "securityContext": POD,
        "containers": [{"name": app, "securityContext": CONTAINER}],
    }
    set_level = f"label namespace {namespace} --overwrite {ENFORCE}"
    pods_run = runs_image(app, f"{app}:1", pods, namespace)
    always_enforced = Words(
        f"{namespace} always enforces restricted", f"{namespace} 始终强制执行 restricted"
    )

    def check_enforcement(attempt: Attempt) -> Words | None:
        name = f"Namespace {namespace}"
        versions = (attempt.after.get(name), *attempt.after.versions(name, since=attempt.begin))
        if all(map(_is_restricted, versions)):
            return None
        return Words(
            f"{namespace} did not enforce the latest restricted standard the whole time.",
            f"{namespace} 没有始终强制执行最新的 restricted 标准。",
        )

    story = Words(
        f"`{app}` ran fine on the test cluster. In the namespace `{namespace}`, the same Deployment"
        " was accepted, but it has no Pods at all, not even Pending ones. The developers say"
        " that the image runs as user 1000 and needs no privileges.",
        f"`{app}` 在测试集群上运行正常。到了命名空间 `{namespace}`，同一个 Deployment 创建成功了，却一个 "
        "Pod 也没有，连 Pending 的都没有。开发人员说，镜像以用户 1000 运行，不需要任何特权。",
    )
    goal = Words(
        f"Run {pods} Pods of `{app}:1` in `{namespace}`, without weakening the rules of the"
        " namespace even for a moment."
        " When you have finished, the Pods will be deleted once, and must come back.",
        f"在 `{namespace}` 里运行 `{app}:1` 的 {pods} 个 Pod，不要放宽命名空间的规则，暂时放宽也不行。"
        "你做完之后，这些 Pod "
        "会被删除一次，它们必须能重新创建出来。",
    )
    files = {f"{app}.yaml": deployment(app, f"{app}:1", replicas=pods, namespace=namespace)}
    hidden_files = {
        "zone.yaml": manifest("Namespace", namespace, meta=f"labels: {{{ENFORCE}: restricted}}")
    }
    prepare = f"at 0s apply -f zone.yaml\nat 1s apply -f {app}.yaml"
    afterwards = f"at 1s delete pods --all -n {namespace} --wait=false"
    checks = (pods_run, Check(always_enforced, check_enforcement))
    hints = (
        Words(
            "Which controller creates the Pods, and what does it report? `kubectl get events"
            f" -n {namespace}`",
            f"Pod 是哪个控制器创建的？它报告了什么？`kubectl get events -n {namespace}`",
        ),
        Words(
            "Pod Security admission rejects the Pods, not the Deployment. Its message lists"
            " every field that is missing.",
            "Pod 安全性准入拒绝的是 Pod，不是 Deployment。它的消息列出了缺少的每个字段。",
        ),
        Words(
            "In the container's `securityContext`, set `runAsNonRoot: true`,"
            " `allowPrivilegeEscalation: false`, `capabilities: {drop: [ALL]}` and"
            " `seccompProfile: {type: RuntimeDefault}`.",
            "在容器的 `securityContext` 里设置 `runAsNonRoot: true`、`allowPrivilegeEscalation: "
            "false`、`capabilities: {drop: [ALL]}` 和 `seccompProfile: {type: RuntimeDefault}`。",
        ),
    )
    solution = f"""
            at 5s get events -n {namespace}
            at 50s {patch_pods(target, secure_spec)}
            at 60s get pods -n {namespace}"""
    lower_level = Mistake(
        Words(
            "Lower the namespace to `baseline`. That weakens the rules for every workload in it.",
            "把命名空间降到 `baseline`。里面所有工作负载的规则都被放宽了。",
        ),
        session=f"at 5s {set_level}=baseline",
        fails=(always_enforced.en,),
    )
    lower_level_briefly = Mistake(
        Words(
            "Lower the level just until the Pods run. They keep running, but their"
            " replacements are rejected.",
            "暂时降低级别，等 Pod 运行起来再改回去。现有的 Pod 不受影响，但替换它们的 Pod 会被拒绝。",
        ),
        session=f"at 5s {set_level}=baseline\nat 6s rollout restart {target}\nat 30s {set_level}=restricted",
        fails=(pods_run.name.en,),
    )
    lesson = Words(
        "Faster: when a Deployment has no Pods at all, read the events of its ReplicaSet.",
        "更快：Deployment 一个 Pod 都没有的时候，去看它的 ReplicaSet 的事件。",
    )
    return Task(
        title=Words("Restricted zone", "受限区域"),
        group="troubleshooting",
        level="medium",
        minutes=6,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=10,
        settle_s=30,
        afterwards=afterwards,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(lower_level, lower_level_briefly),
        lesson=lesson,
    )
