"""The title and the caption of a moment: what has happened, and why."""

from __future__ import annotations

import re
from bisect import bisect_right
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.kubelet.messages import NODE_HAD_CONDITION, NODE_IS_LOW
from k8sedu.kube.kubelet.views.beats import before_and_after
from k8sedu.kube.kubelet.views.captions import describe_beat
from k8sedu.kube.kubelet.views.picture.history import History
from k8sedu.kube.kubelet.views.picture.moments import CALM_US, STATUS, Moment
from k8sedu.kube.kubelet.views.picture.states import read_condition, read_state
from k8sedu.kube.kubelet.views.reasons import NOTHING, describe_restart_cause, describe_unreadiness
from k8sedu.language import Words, as_bilingual, inflect, say, sentences
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.text.templates import values_of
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
MAX_COMMAND_WIDTH = 300
MAX_OUTPUT_WIDTH = 620
_PLACE = attrgetter("time_us", "last")


class Headline(NamedTuple):
    """A title without a period, and the sentences below it."""

    title: Words
    caption: Words = NOTHING


def find_event(history: History, moment: Moment) -> Moment | None:
    """Return the event that a moment shows: its own, or one that has only just happened."""
    if moment.kind not in (STATUS, "end"):
        return moment
    position = bisect_right(history.events, _PLACE(moment), key=_PLACE)
    event = history.events[max(position - 1, 0)]
    return event if moment.time_us - event.time_us < CALM_US and moment.kind != "end" else None


def write_headline(history: History, moment: Moment, pod: str) -> Headline:
    """Return the headline of a moment. Without an event, it says how the open Pod is doing."""
    headline = _choose_headline(history, moment, pod)
    if headline.caption.en:
        return headline
    event = find_event(history, moment)
    name = event.pod if event and event.pod else pod
    return headline._replace(caption=_quote_status(history.trace[moment.last].expect_frame(), name))


def _quote_status(frame: Frozen, name: str) -> Words:
    if not name:
        return Words("The kubelet is waiting for its first Pod.", "kubelet 在等待第一个 Pod。")
    if name not in frame.pods:
        return say("The Pod {n} is not on the node.", "Pod {n} 不在节点上。", n=name)
    pod = frame.pods[name]
    forms = "kubectl lists {n} as {status}.", "kubectl 显示 {n} 的状态是 {status}。"
    return say(*forms, n=name, status=pod.status)


def _choose_headline(history: History, moment: Moment, pod: str) -> Headline:
    event = find_event(history, moment) or _find_lasting_event(history, moment, pod)
    pods = history.trace[moment.last].expect_frame().pods
    if event is not None:
        # An eviction is over in an instant, and its last steps must not hide its reason.
        is_evicted = event.pod in pods and pods[event.pod].reason == "Evicted"
        if is_evicted and event.kind in ("stopped", "failed"):
            return _describe_eviction(event.pod, pods[event.pod])
        return describe_event(history, event)
    if pod not in pods:
        return Headline(Words("The node has no Pods yet", "节点上还没有 Pod"))
    return _describe_pod(history, moment, pod, pods[pod])


def describe_event(history: History, event: Moment) -> Headline:
    """Return the headline of an event."""
    trace = history.trace
    if event.beat is None:
        (name,) = event.containers
        container = trace[event.last].expect_frame().pods[event.pod].containers[name]
        return _describe_process(name, container, is_hung=event.kind == "hangs")
    if event.kind == "exec":
        return _describe_command(history, event)
    return split_caption(describe_beat(trace, event.beat))


def split_caption(caption: Words) -> Headline:
    """Make the first sentence of a caption the title.

    >>> split_caption(Words("**app exits.** It had a bug.", "**app 退出。** 它有缺陷。")).title
    Words(en='app exits', zh='app 退出')
    """
    en, zh = (text.replace("**", "") for text in caption)
    en_title, _, en_rest = f"{en} ".partition(". ")
    zh_title, _, zh_rest = re.sub("(?<=[一-鿿，：。]) (?=[一-鿿])", "", zh).partition("。")
    return Headline(Words(en_title.strip(), zh_title), Words(en_rest.strip(), zh_rest.strip()))


def _describe_command(history: History, event: Moment) -> Headline:
    assert event.beat is not None
    step = event.beat.step
    command = fit(str(step.detail.command), MAX_COMMAND_WIDTH)
    title = say("In {n}: {command}", "在 {n} 中：{command}", n=event.containers[0], command=command)
    output = history.trace[min(step.index + 1, len(history.trace) - 1)].detail
    text = " ".join(str(output.get("text") or output.get("error", "")).split())
    if not text:
        return Headline(title, Words("The command prints nothing.", "这条命令没有输出。"))
    return Headline(title, as_bilingual(fit(text.replace("**", "* *"), MAX_OUTPUT_WIDTH)))


def _describe_process(name: str, container: Frozen, *, is_hung: bool) -> Headline:
    if not is_hung:
        return Headline(say("{n} now answers requests", "{n} 现在能响应请求了", n=name))
    caption = Words("The process still runs, but no longer answers.", "进程还在运行，但不再响应。")
    if not container.probes.keys() - {"startup"}:
        unnoticed = Words("No probe checks it.", "没有探针检查它。")
        caption = sentences(caption, unnoticed)
    return Headline(say("{n} hangs", "{n} 卡死了", n=name), caption)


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
            is_losing = event.kind == "lost" and state.is_ready and bool(state.requests.get("rate"))
            is_lasting = (is_losing and not has_recovered) or _explains_pod(event, state)
        if is_lasting:
            return event
        if event.kind == "create":
            break
    return None


def _explains_pod(event: Moment, pod: Frozen) -> bool:
    if pod.phase in ("Succeeded", "Failed"):
        return event.kind in ("succeeded", "failed")
    containers = (pod.containers.get(name) for name in event.containers or pod.containers)
    states = LASTING_EVENTS.get(event.kind, ())
    return any(container and read_state(container) in states for container in containers)


def _describe_pod(history: History, moment: Moment, name: str, pod: Frozen) -> Headline:
    for container_name, container in pod.containers.items():
        if read_condition(container, moment.time_us) == "hung":
            label = container_name if len(history.pods) == 1 else f"{name}/{container_name}"
            return _describe_lasting_hang(label, container)
    if pod.reason == "Evicted":
        return _describe_eviction(name, pod)
    if pod.phase in ("Succeeded", "Failed") or pod.is_ending:
        title = say(
            "The Pod {n} is {status}", "Pod {n} 的状态是 {status}", n=name, status=pod.status
        )
        return Headline(title, as_bilingual(pod.message))
    if not pod.is_ready:
        title = say("The Pod {n} is not ready", "Pod {n} 未就绪", n=name)
        return Headline(title, describe_unreadiness(pod))
    title = say("The Pod {n} is ready", "Pod {n} 已就绪", n=name)
    pods = history.trace[moment.last].expect_frame().pods
    if len(pods) > 1:
        ready = sum(other.is_ready for other in pods.values())
        forms = "{a} of {b} Pods {are} ready", "{b} 个 Pod 中有 {a} 个就绪"
        title = say(*forms, a=ready, b=len(pods), are=inflect(ready, "is", "are"))
    return Headline(
        title, _describe_last_restart(history, moment, name) if pod.restarts else NOTHING
    )


def _describe_eviction(name: str, pod: Frozen) -> Headline:
    title = say("The kubelet has evicted {n}", "kubelet 驱逐了 {n}", n=name)
    if values_of(f"{{prefix}}{NODE_HAD_CONDITION}", pod.message):
        title = say("The kubelet has rejected {n}", "kubelet 拒绝了 {n}", n=name)
    shortage = values_of(NODE_IS_LOW, pod.message)
    if shortage is None:
        return Headline(title, as_bilingual(pod.message.strip()))
    is_disk = shortage["resource"] == "ephemeral-storage"
    resource = Words("disk space", "磁盘空间") if is_disk else Words("memory", "内存")
    forms = "The node was low on {x}.", "节点的{x}不足。"
    if shortage["consumers"]:
        forms = (
            "The node was low on {x}, and this Pod used more than it requested.",
            "节点的{x}不足，而这个 Pod 的用量超过了请求。",
        )
    return Headline(title, say(*forms, x=resource))


def _describe_lasting_hang(name: str, container: Frozen) -> Headline:
    if container.is_ready:
        title = say("{n} hangs, but still counts as ready", "{n} 卡死了，却仍算就绪", n=name)
    else:
        title = say("{n} hangs, and is not ready", "{n} 卡死了，而且未就绪", n=name)
    if "liveness" in container.probes:
        return Headline(
            title,
            Words(
                "The kubelet restarts it only if its liveness probe fails often enough.",
                "存活探针失败的次数够了，kubelet 才会重启它。",
            ),
        )
    return Headline(
        title,
        Words(
            "It has no liveness probe, so the kubelet keeps it running.",
            "它没有存活探针，所以 kubelet 让它继续运行。",
        ),
    )


def _describe_last_restart(history: History, moment: Moment, pod: str) -> Words:
    earlier = history.events[: bisect_right(history.events, _PLACE(moment), key=_PLACE)]
    for event in reversed(earlier):
        if event.kind == "restart" and event.pod == pod and event.beat is not None:
            before, _ = before_and_after(history.trace, event.beat.step)
            restart = say(
                "The kubelet last restarted {n} at {time:.0f} s.",
                "kubelet 上一次重启 {n} 是在 {time:.0f} 秒。",
                n=event.containers[0],
                time=event.time_us / 1e6,
            )
            return sentences(restart, describe_restart_cause(before))
    return NOTHING
