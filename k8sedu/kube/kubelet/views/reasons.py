"""The reasons for the kubelet's decisions in words. Each comes from a value in a run's frames."""

from __future__ import annotations

from k8sedu.language import Words, plural, say
from k8sedu.trace import Frozen

NOTHING = Words("", "")
PROBE_NAMES = {
    "startup": Words("startup", "启动"),
    "readiness": Words("readiness", "就绪"),
    "liveness": Words("liveness", "存活"),
}
STOP_CAUSES = {
    "postStart": Words("Its postStart hook failed.", "它的 postStart 钩子失败了。"),
    "changed": Words("Its spec has changed.", "它的规约变了。"),
    "sandbox": Words("The Pod has lost its pause container.", "Pod 失去了 pause 容器。"),
    "deleted": Words("The Pod is being deleted.", "Pod 正在被删除。"),
    "evicted": Words("The Pod is being evicted.", "Pod 正在被驱逐。"),
    "deadline": Words("The Pod has reached its deadline.", "Pod 的运行期限已到。"),
    "finished": Words("The Pod has finished.", "Pod 已经运行结束。"),
}
"""A `StopCause` other than a probe → its sentence."""


def describe_stop_cause(container: Frozen, cause: str) -> Words:
    """Say why the kubelet stops a container. Without a cause, the result is empty."""
    if cause not in PROBE_NAMES:
        return STOP_CAUSES.get(cause, NOTHING)
    count = container.probes[cause].needed
    forms = (
        "Its {probe} probe failed {count} times in a row.",
        "它的{probe}探针连续失败了 {count} 次。",
    )
    if count == 1:
        forms = "Its {probe} probe failed.", "它的{probe}探针失败了。"
    return say(*forms, probe=PROBE_NAMES[cause], count=count)


def describe_restart_cause(container: Frozen) -> Words:
    """Say why the kubelet restarts a container, given its state before the restart."""
    if cause := container.get("cause"):
        return describe_stop_cause(container, cause)
    ending = say("It exited with code {code}", "它的退出码是 {code}", code=container.exit_code)
    if container.reason == "OOMKilled":
        ending = Words("It ran out of memory", "它的内存不足")
    policy = container.get("policy", "Never")
    if policy == "Never":  # a restart rule has matched, or an older run has no policy
        return say("{ending}.", "{ending}。", ending=ending)
    return say(
        "{ending}, and restartPolicy is {policy}.",
        "{ending}，而 restartPolicy 是 {policy}。",
        ending=ending,
        policy=policy,
    )


def describe_unreadiness(pod: Frozen) -> Words:
    """Say which container keeps a Pod from being ready."""
    for name, container in pod.containers.items():
        if container.kind == "init" and container.reason != "Completed":
            forms = "The init container {n} has to finish first.", "init 容器 {n} 必须先运行结束。"
            return say(*forms, n=name)
        if container.kind != "init" and not container.is_ready:
            return _describe_unready_container(name, container)
    return NOTHING


def _describe_unready_container(name: str, container: Frozen) -> Words:
    if container.state != "running":
        return say("{n} is not running.", "{n} 没有在运行。", n=name)
    for kind in ("startup", "readiness"):
        probe = container.probes.get(kind)
        if probe is None or (kind == "startup" and probe.answer == "yes"):
            continue
        if probe.answer in ("no", "no answer") and kind == "readiness":
            return say("The readiness probe of {n} fails.", "{n} 的就绪探针失败。", n=name)
        forms = "{n} has not passed its {probe} probe yet.", "{n} 还没有通过{probe}探针。"
        return say(*forms, n=name, probe=PROBE_NAMES[kind])
    return say("{n} has only just started.", "{n} 刚刚启动。", n=name)


def count_restarts(count: int) -> Words:
    """Return a number of restarts in words.

    >>> count_restarts(2)
    Words(en='2 restarts', zh='重启 2 次')
    """
    return Words(plural(count, "restart"), f"重启 {count} 次")
