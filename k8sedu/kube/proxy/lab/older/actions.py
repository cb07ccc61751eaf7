"""What each action of the reader does to the state of the lab, and the sentence that reports it."""

from collections.abc import Callable

from k8sedu.kube.proxy.lab.older.chapters import Chapter
from k8sedu.kube.proxy.lab.older.lab_state import LabError, LabState
from k8sedu.kube.proxy.views.service.steps import outcome_words
from k8sedu.kube.proxy.views.service.words import STATES
from k8sedu.language import Words, plural
from k8sedu.stage.widgets.explore import Event

LARGE_BATCH = 1_000
BATCH = 330
"""The connections of "Open connections". Every eleventh one comes from outside the cluster."""


def apply_action(state: LabState, event: Event) -> Chapter:
    """Apply an action to a state, and return the chapter that describes its effect.

    Raises:
        LabError: the action does not exist, or is not possible.
    """
    name = event.action or event.control or ""
    handler = ACTION_HANDLERS.get(name)
    if handler is None:
        raise LabError(f"got the action {name!r}, expected one of: {', '.join(ACTION_HANDLERS)}")
    return handler(state, event)._replace(kind=name)


def _find_clicked_pod(state: LabState, event: Event) -> str:
    """Return the name of the clicked Pod. The shape's id contains the Pod's endpoint or, if the
    click comes from Python code, possibly its name.
    """
    target = (event.shape or "").removeprefix("pod/")
    ip = target.rpartition(":")[0]
    return next((pod.name for pod in state.pods.values() if pod.status.pod_ip == ip), target)


def _parse_number(event: Event) -> int:
    try:
        return int(event.value or 0)
    except ValueError, OverflowError:
        raise LabError(f"got {event.value!r} for {event.control}, expected a number") from None


def _kill_pod(state: LabState, event: Event) -> Chapter:
    name = _find_clicked_pod(state, event)
    state.kill(name)
    caption = Words(
        f"**{name} is dead,** and nothing else changes until you sync the node.",
        f"**{name} 已死亡，** 在你同步节点之前，其他一切都不会变。",
    )
    return Chapter(state, Words(f"kill {name}", f"杀死 {name}"), caption)


def _replace_pod(state: LabState, event: Event) -> Chapter:
    name = _find_clicked_pod(state, event)
    state.start(name)
    ip = state.pods[name].status.pod_ip
    caption = Words(
        f"**The new {name} has a new address, {ip},** but the ClusterIP stays the same.",
        f"**新的 {name} 有了新地址 {ip}，** 但 ClusterIP 不变。",
    )
    return Chapter(state, Words(f"new {name}", f"新的 {name}"), caption)


def _set_probe(state: LabState, event: Event) -> Chapter:
    """Set the probe of the clicked Pod or, with the control, that of the last Pod."""
    if event.action:
        name = _find_clicked_pod(state, event)
        passes = event.action == "ready"
    elif event.value not in {"passes", "fails"}:
        raise LabError(f"got {event.value!r} for the probe, expected passes or fails")
    elif not state.living():
        raise LabError(
            Words(
                "no Pod is running, so there is no probe; start a Pod first",
                "没有 Pod 在运行，也就没有探针；请先启动一个 Pod",
            ).in_()
        )
    else:
        name = state.living()[-1].name
        passes = event.value == "passes"
    state.probe(name, passes=passes)
    readiness = STATES["ready" if passes else "not ready"]
    return Chapter(
        state,
        Words(f"{name} {readiness.en}", f"{name} {readiness.zh}"),
        _describe_probe_effect(state, name),
    )


def _describe_probe_effect(state: LabState, name: str) -> Words:
    routing = state.routing()
    pod = next(pod for pod in routing.pods if pod.name == name)
    if pod.state != "ready":
        return Words(
            f"**{name} has no rule now:** it still runs and is listed, but gets no new connections.",
            f"**{name} 现在没有规则：** 它仍在运行，也仍被列出，但不会收到新连接。",
        )
    if pod.endpoint not in routing.rules.endpoints:
        return Words(
            f"**{name} is ready, but has no rule here:** the policy is Local.",
            f"**{name} 已就绪，但本节点没有它的规则：** 流量策略为 Local。",
        )
    return Words(
        f"**{name} has a rule now,** so new connections can reach it.",
        f"**{name} 现在有了规则，** 新连接可以到达它。",
    )


def _open_one_connection(state: LabState, _: Event) -> Chapter:
    (walk,) = state.send(1, with_misses=True)
    return _report_connections(state, Words("1 connection", "1 个连接"))._replace(walk=walk)


def _open_large_batch(state: LabState, _: Event) -> Chapter:
    state.send(LARGE_BATCH)
    return _report_connections(state, Words(f"{LARGE_BATCH} connections", f"{LARGE_BATCH} 个连接"))


def _open_batch(state: LabState, _: Event) -> Chapter:
    state.send(BATCH, outside_every=11)
    return _report_connections(state, Words(f"{BATCH} connections", f"{BATCH} 个连接"))


def _report_connections(state: LabState, name: Words) -> Chapter:
    caption = outcome_words(state.routing(), state.opened)
    return Chapter(state, name, caption, connections=state.opened)


def _sync_node(state: LabState, _: Event) -> Chapter:
    state.sync_node()
    caption = Words(
        "**The node has synced:** its rules lead only to ready Pods.",
        "**节点已同步：** 规则只通向就绪的 Pod。",
    )
    return Chapter(state, Words("sync", "同步"), caption)


def _scale_pods(state: LabState, event: Event) -> Chapter:
    count = _parse_number(event)
    state.scale(count)
    caption = Words(
        f"**The Service now has {plural(count, 'Pod')},** and the rules are up to date.",
        f"**Service 现在有 {count} 个 Pod，** 规则也已更新。",
    )
    return Chapter(state, Words(plural(count, "Pod"), f"{count} 个 Pod"), caption)


def _switch_mode(state: LabState, event: Event) -> Chapter:
    state.switch_mode(str(event.value))
    caption = Words(
        f"**kube-proxy restarts in {state.mode} mode,** while the Service stays the same.",
        f"**kube-proxy 以 {state.mode} 模式重启，** Service 没有变。",
    )
    return Chapter(state, Words(state.mode, state.mode), caption)


def _set_affinity(state: LabState, event: Event) -> Chapter:
    state.set_affinity(_parse_number(event))
    timeout_s = state.affinity_seconds
    caption = Words(
        f"**A client keeps its Pod for {timeout_s} s** after its last connection.",
        f"**客户端在上次连接后的 {timeout_s} 秒内固定到同一个 Pod。**",
    )
    if not timeout_s:
        caption = Words(
            "**No affinity:** a Pod is chosen again for each connection.",
            "**没有会话亲和性：** 每个连接都重新选择 Pod。",
        )
    return Chapter(state, Words(f"affinity {timeout_s} s", f"会话亲和性 {timeout_s} 秒"), caption)


def _set_policy(state: LabState, event: Event) -> Chapter:
    policy = str(event.value)
    is_external = event.control == "external"
    state.route_by(policy, is_external=is_external)
    address = "NodePort" if is_external else "ClusterIP"
    targets = Words("any ready Pod", "任何就绪的 Pod")
    if policy == "Local":
        # In Chinese text, a Latin word follows a space.
        targets = Words("Pods on node-1 only", " node-1 上的 Pod，不去别的节点")
    caption = Words(
        f"**{policy}:** node-1 sends connections for the {address} to {targets.en}.",
        f"**{policy}：** node-1 把发往 {address} 的连接交给{targets.zh}。",
    )
    if state.mode == "userspace":
        caption = Words(
            f"**The policy is {policy},** but userspace mode ignores traffic policies.",
            f"**策略已设为 {policy}，** 但 userspace 模式不理会流量策略。",
        )
    return Chapter(state, Words(policy, policy), caption)


ACTION_HANDLERS: dict[str, Callable[[LabState, Event], Chapter]] = {
    "probe": _set_probe,
    "unready": _set_probe,
    "ready": _set_probe,
    "kill": _kill_pod,
    "start": _replace_pod,
    "open": _open_batch,
    "one": _open_one_connection,
    "many": _open_large_batch,
    "tell": _sync_node,
    "scale": _scale_pods,
    "mode": _switch_mode,
    "affinity": _set_affinity,
    "policy": _set_policy,
    "external": _set_policy,
}
"""Action of the reader → function that returns its chapter."""
