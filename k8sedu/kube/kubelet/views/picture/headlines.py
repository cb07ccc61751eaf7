"""The title and the caption of a moment: what has happened, and why."""

from bisect import bisect_right
from operator import attrgetter

from k8sedu.kube.kubelet.views.beat_context import (
    label_container,
    read_ending,
    read_obstacle,
    read_stop,
)
from k8sedu.kube.kubelet.views.beats import before_and_after
from k8sedu.kube.kubelet.views.captions import write_beat
from k8sedu.kube.kubelet.views.endings import describe_slow_exit, list_restart_causes
from k8sedu.kube.kubelet.views.obstacles import describe_unfinished_pod
from k8sedu.kube.kubelet.views.picture.history import History
from k8sedu.kube.kubelet.views.picture.moments import CALM_US, STATUS, Moment
from k8sedu.kube.kubelet.views.picture.states import SECOND_US, read_condition, read_state
from k8sedu.kube.kubelet.views.reasons import (
    count_restarts,
    describe_lasting_hang,
    describe_readiness_title,
    describe_stale_readiness,
    list_unreadiness,
)
from k8sedu.kube.kubelet.views.troubles import describe_losses, read_eviction
from k8sedu.language import Words, inflect, say
from k8sedu.stage.layout.statements import NOTHING, Statement
from k8sedu.trace import Frozen

LASTING_EVENTS = {
    "backoff": ("backoff",),
    "noimage": ("no image",),
    "pull": ("pulling",),
    "prestop": ("prestop",),
    "sigterm": ("stopping",),
    "missing": ("waiting", "pulling", "no image"),
}
"""Kind of event → the states of a container in which that event is still the thing to say."""
STARTING_EVENTS = ("backoff", "noimage", "pull", "missing")
"""Those of them that no longer matter once the Pod is terminating."""
_PLACE = attrgetter("time_us", "last")


def find_event(history: History, moment: Moment) -> Moment | None:
    """Return the event that a moment shows: its own, or one that has only just happened."""
    if moment.kind not in (STATUS, "end"):
        return moment
    position = bisect_right(history.events, _PLACE(moment), key=_PLACE)
    event = history.events[max(position - 1, 0)]
    return event if moment.time_us - event.time_us < CALM_US and moment.kind != "end" else None


def write_headline(history: History, moment: Moment, pod: str) -> Statement:
    """Return the headline of a moment. Without an event, it says how the open Pod is doing."""
    headline = _choose_headline(history, moment, pod)
    if headline.reasons:
        return headline
    event = find_event(history, moment)
    name = event.pod if event and event.pod else pod
    status = _quote_status(history.trace[moment.last].expect_frame(), name)
    return headline._replace(reasons=(status,))


def _quote_status(frame: Frozen, name: str) -> Words:
    if not name:
        return Words("The kubelet is waiting for its first Pod.", "kubelet 在等待第一个 Pod。")
    if name not in frame.pods:
        return say("kubectl does not list {n}.", "kubectl 的列表里没有 {n}。", n=name)
    pod = frame.pods[name]
    forms = "kubectl lists {n} as {status}.", "kubectl 显示 {n} 的状态是 {status}。"
    return say(*forms, n=name, status=pod.status)


def _choose_headline(history: History, moment: Moment, pod: str) -> Statement:
    recent_event = find_event(history, moment)
    event = recent_event or _find_lasting_event(history, moment, pod)
    pods = history.trace[moment.last].expect_frame().pods
    if event is not None:
        state = pods.get(event.pod, Frozen())
        # An eviction is over in an instant, and its last steps must not hide its reason.
        if state.get("reason") == "Evicted" and event.kind in ("stopped", "failed"):
            return read_eviction(event.pod, state.message, is_over=True)
        if event.kind == "lost":  # by now, they may be lost for another reason
            return describe_losses(event.pod, state)
        if event.kind == "sigterm" and recent_event is None:
            return _describe_lasting_stop(history, moment, event)
        return describe_event(history, event)
    if pod and pod not in pods:  # the reader has chosen it
        return Statement(say("The Pod {n} is not on the node", "Pod {n} 不在节点上", n=pod))
    if pod not in pods:
        return Statement(Words("The node has no Pods yet", "节点上还没有 Pod"))
    return _describe_pod(history, moment, pod, pods[pod])


def describe_event(history: History, event: Moment) -> Statement:
    """Return the headline of an event."""
    trace = history.trace
    if event.beat is not None:
        return write_beat(trace, event.beat)
    (name,) = event.containers
    label = label_container(trace, trace[event.last], f"{event.pod}/{name}")
    if event.kind == "hangs":
        container = trace[event.last].expect_frame().pods[event.pod].containers[name]
        return _describe_hang(label, container)
    conditions = history.tracks[event.pod, name].conditions
    earlier = [stretch.state for stretch in conditions if stretch.time_us < event.time_us]
    if earlier[-1:] == ["hung"]:
        return Statement(say("{n} no longer hangs", "{n} 不再卡死", n=label))
    return Statement(say("{n} has finished starting up", "{n} 启动完毕", n=label))


def _describe_lasting_stop(history: History, moment: Moment, sigterm: Moment) -> Statement:
    step = history.trace[moment.last]
    containers = step.expect_frame().pods[sigterm.pod].containers
    name = next(name for name in sigterm.containers if containers[name].state == "stopping")
    label = label_container(history.trace, step, f"{sigterm.pod}/{name}")
    return describe_slow_exit(label, read_stop(containers[name]))


def _describe_hang(name: str, container: Frozen) -> Statement:
    reason = Words("The process still runs, but no longer answers.", "进程还在运行，但不再响应。")
    unnoticed = NOTHING if container.probes else Words("No probe checks it.", "没有探针检查它。")
    return Statement.of(say("{n} hangs", "{n} 卡死了", n=name), reason, unnoticed)


def _find_lasting_event(history: History, moment: Moment, pod: str) -> Moment | None:
    """Return the latest event that still explains the state of the node or of a Pod."""
    frame = history.trace[moment.last].expect_frame()
    state = frame.pods.get(pod)
    has_recovered = False
    for position in reversed(range(bisect_right(history.events, _PLACE(moment), key=_PLACE))):
        event = history.events[position]
        if frame.node.is_cut and event.kind in ("disconnect", "nodelost"):
            return event
        if event.pod != pod:
            continue
        if state is None:
            is_lasting = event.kind == "gone"
        else:
            has_recovered |= event.kind == "answered"
            is_losing = (
                event.kind == "lost" and state.is_ready and _is_still_losing(history, moment, pod)
            )
            is_lasting = (is_losing and not has_recovered) or _explains_pod(event, state)
        if is_lasting:
            return event
        if event.kind == "create":
            break
    return None


def _is_still_losing(history: History, moment: Moment, name: str) -> bool:
    """Return whether a ready Pod has lost requests in the last second, and still gets some."""
    reports = history.requests[name]
    position = bisect_right(reports, moment.last, key=attrgetter("index"))
    is_recent = moment.time_us - reports[position - 1].time_us <= SECOND_US
    requests = history.trace[moment.last].expect_frame().pods[name].requests
    is_past = requests.get("loss", Frozen()).get("reason") in ("unready", "absent")
    return is_recent and bool(requests.get("rate")) and not is_past


def _explains_pod(event: Moment, pod: Frozen) -> bool:
    if pod.phase in ("Succeeded", "Failed") and event.kind in ("succeeded", "failed"):
        return True
    has_ended = pod.is_ending or pod.phase in ("Succeeded", "Failed")
    if has_ended and event.kind in STARTING_EVENTS:
        return False
    containers = (pod.containers.get(name) for name in event.containers or pod.containers)
    states = LASTING_EVENTS.get(event.kind, ())
    return any(container and read_state(container) in states for container in containers)


def _describe_pod(history: History, moment: Moment, name: str, pod: Frozen) -> Statement:
    for container_name, container in pod.containers.items():
        if read_condition(container, moment.time_us) == "hung":
            target = f"{name}/{container_name}"
            label = label_container(history.trace, history.trace[moment.last], target)
            return describe_lasting_hang(label, container)
    if pod.reason == "Evicted":
        return read_eviction(name, pod.message, is_over=True)
    if pod.is_ending:
        return Statement(say("The Pod {n} is terminating", "Pod {n} 正在终止", n=name))
    obstacle = read_obstacle(pod)
    if obstacle.get("reason") == "unfinished":
        return describe_unfinished_pod(name, obstacle)
    if stale := describe_stale_readiness(name, pod):
        return stale
    if not pod.is_ready:
        title = say("The Pod {n} is not ready", "Pod {n} 未就绪", n=name)
        if restarts := _sum_restarts(pod):
            forms = "The Pod {n} is not ready, after {restarts}", "Pod {n} 未就绪，此前{restarts}"
            title = say(*forms, n=name, restarts=count_restarts(restarts))
        return Statement.of(title, *list_unreadiness(pod))
    pods = history.trace[moment.last].expect_frame().pods
    title = _count_ready_pods(pods) if len(pods) > 1 else describe_readiness_title(name, pod)
    return Statement.of(title, *_describe_last_restart(history, moment, name))


def _sum_restarts(*pods: Frozen) -> int:
    return sum(container.restarts for pod in pods for container in pod.containers.values())


def _count_ready_pods(pods: Frozen) -> Words:
    ready = sum(pod.is_ready and not pod.is_ending for pod in pods.values())
    restarts = _sum_restarts(*pods.values())
    forms = "{a} of {b} Pods {are} ready", "{b} 个 Pod 中有 {a} 个就绪"
    if restarts:
        forms = (
            "{a} of {b} Pods {are} ready, after {restarts} in all",
            "{b} 个 Pod 中有 {a} 个就绪，此前共{restarts}",
        )
    are = inflect(ready, "is", "are")
    return say(*forms, a=ready, b=len(pods), are=are, restarts=count_restarts(restarts))


def _describe_last_restart(history: History, moment: Moment, pod: str) -> list[Words]:
    earlier = history.events[: bisect_right(history.events, _PLACE(moment), key=_PLACE)]
    for event in (event for event in reversed(earlier) if event.pod == pod):
        if event.kind == "create":
            break
        if event.kind == "restart" and event.beat is not None:
            step = event.beat.step
            restart = say(
                "The kubelet last restarted {n} at {time:.0f} s.",
                "kubelet 上一次重启 {n} 是在 {time:.0f} 秒。",
                n=label_container(history.trace, step, step.actor),
                time=event.time_us / 1e6,
            )
            before, _ = before_and_after(history.trace, step)
            return [restart, *list_restart_causes(read_ending(before))]
    return []
