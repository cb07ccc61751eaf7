"""The captions of a node's run, which describe each beat and its effect.

A caption is a `Statement`: the picture's title, and the sentences that give the reason. The reasons
come from the kubelet's findings in the frame. `explain` uses the same captions.
"""

from collections.abc import Callable, Mapping
from typing import SupportsIndex

from k8sedu.kube.kubelet.faults import FAULTS
from k8sedu.kube.kubelet.messages import failed_probe
from k8sedu.kube.kubelet.views.beat_context import (
    BeatContext,
    label_container,
    read_ending,
    read_finding,
    read_stop,
)
from k8sedu.kube.kubelet.views.beats import FUTILE_LINE, Beat, before_and_after, kind_of
from k8sedu.kube.kubelet.views.endings import (
    describe_exit,
    describe_sigterm,
    describe_stop,
    list_restart_causes,
    list_stop_troubles,
)
from k8sedu.kube.kubelet.views.line_captions import describe_futile_line, describe_line
from k8sedu.kube.kubelet.views.obstacles import (
    describe_deadline,
    describe_missed_restart,
    describe_start_obstacle,
    describe_unfinished_pod,
)
from k8sedu.kube.kubelet.views.probe_causes import PROBE_NAMES, describe_failure
from k8sedu.kube.kubelet.views.reasons import (
    describe_readiness_title,
    describe_stale_readiness,
    list_unreadiness,
)
from k8sedu.kube.kubelet.views.troubles import (
    describe_eviction,
    describe_lost_requests,
    describe_missing_object,
    describe_recovery,
    describe_silent_node,
    describe_taint_eviction,
)
from k8sedu.language import Words, duration, inflect, join_with_and, say
from k8sedu.stage.layout.statements import NOTHING, Statement
from k8sedu.trace import Frozen, Step, Trace

SECOND_MS = 1_000
_EVENT_LOOKBACK = 4
"""How many steps before a beat are searched for the event that explains it."""


type CaptionWriter = Callable[[BeatContext], Statement]


def sentence(trace: Trace, step: SupportsIndex | Step) -> Words:
    """Return a few sentences about a step, with the most important one in bold between `**`.
    Return an empty string for a step that is not shown.

    >>> step = Step(0, 0, "call", "web", Frozen(call="RunPodSandbox"), None)
    >>> sentence(Trace("kube.kubelet", 0, Frozen(), (step,)), 0).en
    "**The pause container of web starts.** Its only task is to hold the Pod's network."
    """
    shown_step = trace.step(step)
    kind = kind_of(trace, shown_step)
    return describe_beat(trace, Beat(kind, (shown_step,))) if kind else NOTHING


def describe_beat(trace: Trace, beat: Beat) -> Words:
    """Return the caption for steps that are shown together, as one text."""
    return write_beat(trace, beat).text


def write_beat(trace: Trace, beat: Beat) -> Statement:
    """Return the caption for steps that are shown together."""
    if beat.kind == FUTILE_LINE and (line := trace.script.find_line(beat.step.index)):
        return describe_futile_line(trace.system, line)
    if beat.kind in FAULTS.kinds:
        return describe_line(trace, beat.step)
    first = beat.steps[0]
    recent_steps = trace[max(0, first.index - _EVENT_LOOKBACK) : first.index]
    events = (
        step
        for step in reversed(recent_steps)
        if step.actor == first.actor and step.kind == "event"
    )
    event_message = next((str(step.detail.message) for step in events), "")
    labels = tuple(label_container(trace, step, step.actor) for step in beat.steps)
    before, after = before_and_after(trace, beat.step)
    return CAPTION_WRITERS[beat.kind](BeatContext(beat, before, after, event_message, labels))


# -- starting --------------------------------------------------------------------------------------


def _describe_opening(context: BeatContext) -> Statement:
    pods = list(context.frame.pods)
    if not pods:
        return Statement(Words("The node has no Pods yet", "节点上还没有 Pod"))
    forms = "The kubelet receives {count} Pods", "kubelet 收到 {count} 个 Pod"
    if len(pods) == 1:
        forms = "The kubelet receives the Pod {pod}", "kubelet 收到 Pod {pod}"
    title = say(*forms, pod=pods[0], count=len(pods))
    return Statement.of(title, Words("Nothing runs yet.", "还没有容器在运行。"))


def _describe_sandbox(context: BeatContext) -> Statement:
    pod = context.after
    has_own_network = not pod.get("has_host_network")
    if not context.detail.get("about"):
        forms = "The pause container of {pod} starts", "{pod} 的 pause 容器启动"
        task = Words(
            "Its only task is to hold the Pod's network.", "它只做一件事：保持 Pod 的网络。"
        )
        return Statement.of(say(*forms, pod=context.pod), task if has_own_network else NOTHING)
    title = say("{pod} gets a new pause container", "{pod} 换了一个 pause 容器", pod=context.pod)
    address = say("It has a new address, {ip}.", "地址也换成了 {ip}。", ip=pod.get("ip"))
    volumes = Words("Its volumes are the same.", "卷还是原来的。")
    return Statement.of(
        title, address if has_own_network else NOTHING, volumes if pod.get("volumes") else NOTHING
    )


def _describe_start(context: BeatContext) -> Statement:
    if len(context.beat.steps) > 1:
        title = say("The kubelet starts {n}", "kubelet 启动 {n}", n=join_with_and(context.labels))
        network = Words(
            "They share one address, and reach each other as localhost.",
            "它们共用一个地址，用 localhost 互相访问。",
        )
        return Statement.of(title, network)
    if context.after.get("kind") == "init":
        forms = "The kubelet starts {n}, an init container", "kubelet 启动 init 容器 {n}"
        rule = Words(
            "It has to succeed before the next container starts.",
            "它成功结束之后，下一个容器才启动。",
        )
    elif context.after.get("kind") == "sidecar":
        forms = "The kubelet starts {n}, a sidecar", "kubelet 启动边车容器 {n}"
        rule = Words(
            "A sidecar starts before the main containers, and stops after them.",
            "边车容器比主容器先启动，比主容器后停止。",
        )
    else:
        forms = "The kubelet starts {n} in the Pod {pod}", "kubelet 启动 Pod {pod} 中的 {n}"
        return Statement(say(*forms, n=context.name, pod=context.pod))
    return Statement.of(say(*forms, n=context.label), rule)


def _describe_restart(context: BeatContext) -> Statement:
    pod = context.frame.pods[context.pod]
    ending = read_ending(context.before)
    causes = list_restart_causes(ending)
    if pod.sandbox != context.before.get("sandbox", 0):
        title = say("The kubelet restarts {n}", "kubelet 重启 {n}", n=context.label)
        sandbox = Words("The Pod has a new pause container.", "Pod 换了 pause 容器。")
        is_only_cause = ending.get("stop", Frozen()).get("reason") == "sandbox"
        return Statement.of(title, *(() if is_only_cause else causes), sandbox)
    forms = "The kubelet restarts {n}, but not the Pod", "kubelet 重启 {n}，而不是整个 Pod"
    kept = Words("The address stays.", "地址不变。")
    if pod.volumes:
        volumes = inflect(len(pod.volumes), "volume")
        kept = Words(f"The address and the {volumes} stay.", "地址和卷都不变。")
    return Statement.of(say(*forms, n=context.label), *causes, kept)


def _make_obstacle_writer(reason: str) -> CaptionWriter:
    def describe_obstacle(context: BeatContext) -> Statement:
        start = read_finding(context.after, "start")
        if start.get("reason") != reason:  # a short pull has no finding, and an older run has none
            start = Frozen(reason=reason, image=context.after.get("image", ""))
        return describe_start_obstacle(context.label, start)

    return describe_obstacle


# -- ending ----------------------------------------------------------------------------------------


def _describe_exit(context: BeatContext) -> Statement:
    ending = read_finding(context.after, "exit")
    if not ending:  # a run of an earlier release
        is_oom = context.beat.kind == "out of memory"
        reason = "sigkill" if context.beat.kind == "killed" else ""
        stop = Frozen(left_s=0) if context.beat.kind == "stopped" else Frozen()
        ending = Frozen(reason=reason, code=context.detail.exit_code, is_oom=is_oom, stop=stop)
    return describe_exit(context.label, ending)


def _describe_back_off(context: BeatContext) -> Statement:
    after = context.after
    older_start = Frozen(reason="back_off", wait_ms=after.until_ms - after.since_ms)
    start = read_finding(after, "start") or older_start
    title, rule, _ = describe_start_obstacle(context.label, start)
    return Statement.of(title, *list_restart_causes(read_ending(after)), *rule)


def _describe_crash_loop(context: BeatContext) -> Statement:
    containers = context.after.containers
    name = next(name for name, container in containers.items() if container.state == "backing off")
    forms = (
        "kubectl now shows {pod} as CrashLoopBackOff",
        "kubectl 现在显示 {pod} 为 CrashLoopBackOff",
    )
    meaning = say(
        "This only means that {n} is waiting for its next restart.",
        "这只表示 {n} 在等待下一次重启。",
        n=name,
    )
    causes = list_restart_causes(read_ending(containers[name]))
    return Statement.of(say(*forms, pod=context.pod), meaning, *causes)


def _describe_sigterm(context: BeatContext) -> Statement:
    # The earliest releases have the cause only in the message of an event.
    stop = read_stop(context.after, failed_probe(context.why))
    left_s = context.detail.get("value")
    return describe_sigterm(join_with_and(context.labels), stop.evolve(left_s=left_s))


def _describe_pre_stop(context: BeatContext) -> Statement:
    return describe_stop(context.label, read_stop(context.after))


def _describe_removal(context: BeatContext) -> Statement:
    title = say("The Pod {pod} is gone", "Pod {pod} 不在了", pod=context.pod)
    containers = context.before.get("containers", Frozen())
    endings = {name: read_finding(container, "exit") for name, container in containers.items()}
    loss = Words(
        "So are its emptyDir volumes, with their files.", "它的 emptyDir 卷和其中的文件也没了。"
    )
    has_files = "emptyDir" in context.before.get("volumes", Frozen()).values()
    return Statement.of(title, loss if has_files else NOTHING, *list_stop_troubles(endings)[:1])


def _describe_lost_sandbox(context: BeatContext) -> Statement:
    forms = "The pause container of {pod} has ended", "{pod} 的 pause 容器结束了"
    rule = Words(
        "Without it, the kubelet keeps none of the Pod's containers running.",
        "没有它，kubelet 不让 Pod 的任何容器继续运行。",
    )
    return Statement.of(say(*forms, pod=context.pod), rule)


def _describe_deadline(context: BeatContext) -> Statement:
    return describe_deadline(context.pod, read_finding(context.after, "end"))


def _describe_unfinished_pod(context: BeatContext) -> Statement:
    return describe_unfinished_pod(context.pod, read_finding(context.after, "ready"))


# -- probes ----------------------------------------------------------------------------------------

ANSWERS = {
    "yes": Words("succeeds", "成功"),
    "no": Words("fails", "失败"),
    "no answer": Words("times out", "超时"),
}


def _describe_probe(context: BeatContext) -> Statement:
    kind = context.probe
    container = context.after
    result = container.probes[kind]
    if context.beat.kind.endswith("yes"):
        forms = "The {probe} probe of {n} {answer}", "{n} 的{probe}探针{answer}"
        return Statement(
            say(*forms, probe=PROBE_NAMES[kind], n=context.label, answer=ANSWERS["yes"])
        )
    # The kubelet reports why a probe has failed only with the event that follows it.
    finding = read_finding(container, kind) if context.beat.step.kind == "event" else Frozen()
    failure = describe_failure(kind, context.label, finding, is_late=result.answer == "no answer")
    if context.beat.kind == "probe error":
        return failure
    age_us = context.beat.step.time_us - 1_000 * container.since_ms
    age = say("The container started {t} ago.", "容器已启动 {t}。", t=duration(age_us))
    is_young = finding.get("reason") == "loading" and container.state == "running"
    count, rule = _describe_probe_effect(kind, container)
    headline = Statement.of(failure.title, count, *failure.reasons, rule)
    return headline.add_details(age if is_young else NOTHING, *failure.details)


def _describe_probe_effect(kind: str, container: Frozen) -> tuple[Words, Words]:
    """Return the count of a probe's failures, and the rule that says what they do."""
    result = container.probes[kind]
    count = say(
        "This is failure {times} of {needed}.", "这是 {needed} 次中的第 {times} 次失败。", **result
    )
    if kind != "readiness" or (container.is_ready and result.times < result.needed):
        return count, NOTHING
    rule = Words(
        "A readiness probe only decides whether the Pod gets requests.",
        "就绪探针只决定 Pod 能否收到请求。",
    )
    return count if container.is_ready and result.times == result.needed else NOTHING, rule


def _describe_ready(context: BeatContext) -> Statement:
    pod = context.after
    if stale := describe_stale_readiness(context.pod, pod):
        return stale
    containers = [container for container in pod.containers.values() if container.kind != "init"]
    results = [
        container.probes.readiness for container in containers if "readiness" in container.probes
    ]
    if len(containers) > 1 and results:
        # The last container to become ready need not be one with a probe.
        reason = Words(
            "All its containers are ready, so Services send it requests.",
            "它的所有容器都已就绪，Service 把请求发给它。",
        )
    elif results and results[0].answer == "yes":
        reason = Words(
            "It has passed its readiness probe, so Services send it requests.",
            "它通过了就绪探针，Service 把请求发给它。",
        )
    elif results:
        reason = NOTHING
    elif any("startup" in container.probes for container in containers):
        reason = Words(
            "Without a readiness probe, a container is ready as soon as it counts as started.",
            "没有就绪探针时，容器一旦算作启动完成，就算就绪。",
        )
    else:
        reason = Words(
            "Without a readiness probe, a running container counts as ready.",
            "没有就绪探针时，运行中的容器就算就绪。",
        )
    return Statement.of(describe_readiness_title(context.pod, pod), reason)


def _describe_unready(context: BeatContext) -> Statement:
    return Statement.of(
        say("The Pod {pod} is not ready", "Pod {pod} 未就绪", pod=context.pod),
        *list_unreadiness(context.after),
        Words("Services send it no requests.", "Service 不把请求发给它。"),
    )


def _describe_final_phase(context: BeatContext) -> Statement:
    pod = context.after
    forms = "The Pod {pod} has failed", "Pod {pod} 失败了"
    if context.beat.kind == "Succeeded":
        forms = "The Pod {pod} has succeeded", "Pod {pod} 成功结束"
    title = say(*forms, pod=context.pod)
    rule = Words("A finished Pod is never restarted.", "已结束的 Pod 不再重启。")
    if pod.reason:
        deadline = describe_deadline(context.pod, read_finding(pod, "end"))
        cause = say("The reason is {reason}.", "原因是 {reason}。", reason=pod.reason)
        return Statement.of(title, cause, *deadline.reasons, rule)
    policies = {
        container.get("policy")
        for container in pod.containers.values()
        if container.kind != "sidecar"
    }
    if policies == {"Never"}:
        rule = Words(
            "With restartPolicy Never, its containers are not restarted.",
            "restartPolicy 是 Never，所以它的容器不重启。",
        )
    elif policies == {"OnFailure"} and context.beat.kind == "Succeeded":
        rule = Words(
            "With restartPolicy OnFailure, a container that exits with code 0 is not restarted.",
            "restartPolicy 是 OnFailure，所以退出码为 0 的容器不重启。",
        )
        exceptions = (
            describe_missed_restart(name, read_finding(state, "exit"), read_finding(state, "start"))
            for name, state in pod.containers.items()
        )
        rule = next((text for text in exceptions if text.en), rule)
    return Statement.of(title, rule)


CAPTION_WRITERS: Mapping[str, CaptionWriter] = {
    "start": _describe_opening,
    "pause container": _describe_sandbox,
    "start container": _describe_start,
    "restart": _describe_restart,
    "pull": _make_obstacle_writer("pulling"),
    "no image": _make_obstacle_writer("pull_failed"),
    "poststart": _make_obstacle_writer("post_start"),
    **dict.fromkeys(("crash", "completed", "out of memory", "stopped", "killed"), _describe_exit),
    "backing off": _describe_back_off,
    "stop container": _describe_sigterm,
    "prestop": _describe_pre_stop,
    "gone": _describe_removal,
    "Evicted": describe_eviction,
    "DeadlineExceeded": _describe_deadline,
    "SandboxChanged": _describe_lost_sandbox,
    "CrashLoopBackOff": _describe_crash_loop,
    "missing": describe_missing_object,
    "not ready": describe_silent_node,
    "TaintManagerEviction": describe_taint_eviction,
    "lost": describe_lost_requests,
    "answered": describe_recovery,
    "ready": _describe_ready,
    "unready": _describe_unready,
    "unfinished": _describe_unfinished_pod,
    **dict.fromkeys(("Succeeded", "Failed"), _describe_final_phase),
    **{f"{probe} {answer}": _describe_probe for probe in PROBE_NAMES for answer in ANSWERS},
    "probe error": _describe_probe,
}
"""Kind of beat → the function that writes its caption."""
