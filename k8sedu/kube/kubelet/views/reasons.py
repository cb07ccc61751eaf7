"""The state of a Pod and its containers in words. Each comes from a value in a run's frames."""

from k8sedu.kube.kubelet.views.beat_context import read_finding
from k8sedu.kube.kubelet.views.obstacles import describe_gates, describe_pending_probe
from k8sedu.kube.kubelet.views.probe_causes import ERRORS, PROBE_NAMES, list_probe_causes
from k8sedu.language import Words, plural, say
from k8sedu.stage.layout.statements import NOTHING, Statement
from k8sedu.trace import Frozen


def list_unreadiness(pod: Frozen) -> list[Words]:
    """Say which container keeps a Pod from being ready, and why."""
    ready = read_finding(pod, "ready")
    for name, container in pod.containers.items():
        if container.kind == "init" and container.reason != "Completed":
            forms = "The init container {n} has to succeed first.", "init 容器 {n} 必须先成功结束。"
            return [say(*forms, n=name)]
        if container.kind != "init" and not container.is_ready:
            return _describe_unready_container(name, container, ready.get("probes", Frozen()))
    return [describe_gates(ready) if ready.get("reason") == "gates" else NOTHING]


def _describe_unready_container(name: str, container: Frozen, pending: Frozen) -> list[Words]:
    if container.state == "stopping" or (container.state == "running" and container.get("cause")):
        return [say("{n} is being stopped.", "{n} 正在被停止。", n=name)]
    if container.state != "running":
        return [say("{n} is not running.", "{n} 没有在运行。", n=name)]
    for kind in ("startup", "readiness"):
        if failure := read_finding(container, kind):
            forms = "The {probe} probe of {n} has failed.", "{n} 的{probe}探针失败了。"
            if failure.reason in ERRORS:
                forms = "The {probe} probe of {n} cannot run.", "{n} 的{probe}探针无法执行。"
            return [say(*forms, n=name, probe=PROBE_NAMES[kind]), *list_probe_causes(failure)]
    if name in pending:
        return [describe_pending_probe(name, pending[name])]
    if read_finding(container, "start").get("takes_ms"):
        forms = (
            "{n} counts as ready only after its postStart hook.",
            "postStart 钩子结束之后，{n} 才算就绪。",
        )
        return [say(*forms, n=name)]
    forms = "The kubelet does not count {n} as ready.", "kubelet 不认为 {n} 已就绪。"
    return [say(*forms, n=name)]


def describe_lasting_hang(name: str, container: Frozen) -> Statement:
    """Describe a container that hangs, and what its probes make of that."""
    forms = "{n} hangs, and is not ready", "{n} 卡死了，而且未就绪"
    if container.is_ready:
        forms = "{n} hangs, but still counts as ready", "{n} 卡死了，却仍算就绪"
    return Statement.of(say(*forms, n=name), _describe_hang_watch(container))


def _describe_hang_watch(container: Frozen) -> Words:
    """Say whether a probe can make the kubelet stop a container that hangs."""
    is_starting = "startup" in container.probes and container.probes.startup.answer != "yes"
    kind = "startup" if is_starting else "liveness"
    probe = container.probes.get(kind)
    if probe is None:
        return Words(
            "Without a liveness probe, the kubelet does not restart a hung process.",
            "没有存活探针时，kubelet 不重启卡死的进程。",
        )
    if probe.get("only_connects"):
        forms = (
            "Its {probe} probe only opens a TCP connection, which a hung process still accepts.",
            "它的{probe}探针只建立 TCP 连接，而卡死的进程仍然接受连接。",
        )
    else:
        forms = (
            "The kubelet stops it only when its {probe} probe reaches failureThreshold {needed}.",
            "它的{probe}探针达到 failureThreshold {needed} 时，kubelet 才停止它。",
        )
    return say(*forms, probe=PROBE_NAMES[kind], needed=probe.needed)


def describe_stale_readiness(name: str, pod: Frozen) -> Statement | None:
    """Describe a Pod whose status says that it is ready although a container is not."""
    containers = (container for container in pod.containers.values() if container.kind != "init")
    if not pod.is_ready or all(container.is_ready for container in containers):
        return None
    forms = "kubectl still shows the Pod {n} as ready", "kubectl 仍显示 Pod {n} 已就绪"
    return Statement.of(say(*forms, n=name), *list_unreadiness(pod))


def describe_readiness_title(name: str, pod: Frozen) -> Words:
    """Say that a Pod is ready, without hiding its restarts."""
    restarts = sum(container.restarts for container in pod.containers.values())
    if not restarts:
        return say("The Pod {n} is ready", "Pod {n} 已就绪", n=name)
    forms = "The Pod {n} is ready, after {restarts}", "Pod {n} 已就绪，此前{restarts}"
    return say(*forms, n=name, restarts=count_restarts(restarts))


def count_restarts(count: int) -> Words:
    """Return a number of restarts in words.

    >>> count_restarts(2)
    Words(en='2 restarts', zh='重启 2 次')
    """
    return Words(plural(count, "restart"), f"重启 {count} 次")
