"""The captions of a node's run, which describe each beat and its effect.

The first sentence of a caption is the picture's title, and the others give the reason. `explain`
uses the same captions.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import SupportsIndex, TypeAlias

from k8sedu.kube.kubelet.faults import FAULTS
from k8sedu.kube.kubelet.messages import failed_probe
from k8sedu.kube.kubelet.views.beat_context import BeatContext, mebibytes
from k8sedu.kube.kubelet.views.beats import FUTILE_LINE, Beat, before_and_after, kind_of
from k8sedu.kube.kubelet.views.reasons import (
    PROBE_NAMES,
    describe_restart_cause,
    describe_stop_cause,
    describe_unreadiness,
)
from k8sedu.kube.kubelet.views.troubles import (
    describe_eviction,
    describe_lost_requests,
    describe_missing_object,
    describe_recovery,
    describe_silent_node,
    describe_taint_eviction,
)
from k8sedu.language import Words, duration, inflect, join_with_commas, say, sentences
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import Frozen, Step, Trace

SECOND_MS = 1_000
NO_REQUESTS = Words(
    " The container keeps running, but gets no requests.", "容器继续运行，只是收不到请求。"
)
_EVENT_LOOKBACK = 4
"""How many steps before a beat are searched for the event that explains it."""


CaptionWriter: TypeAlias = Callable[[BeatContext], Words]


def sentence(trace: Trace, step: SupportsIndex | Step) -> Words:
    """Return one or two sentences about a step, with the most important part in bold between `**`.
    Return an empty string for a step that is not shown.

    >>> step = Step(0, 0, "call", "web", Frozen(call="RunPodSandbox"), None)
    >>> sentence(Trace("kube.kubelet", 0, Frozen(), (step,)), 0).en
    "**The pause container of web starts.** Its only task is to hold the Pod's network."
    """
    shown_step = trace.step(step)
    kind = kind_of(trace, shown_step)
    return describe_beat(trace, Beat(kind, (shown_step,))) if kind else Words("", "")


def describe_beat(trace: Trace, beat: Beat) -> Words:
    """Return the caption for steps that are shown together."""
    if beat.kind == FUTILE_LINE and (line := trace.script.find_line(beat.step.index)):
        return describe_outcome(trace.system, line)
    if beat.kind in FAULTS.kinds:
        detail = beat.step.detail
        name = detail.get("container") or detail.get("pod", "")
        output = _format_exec_output(trace, beat.step)
        return Words(*(text + output for text in FAULTS[beat.kind].explain(name, detail)))
    first = beat.steps[0]
    recent_steps = trace[max(0, first.index - _EVENT_LOOKBACK) : first.index]
    events = (
        step
        for step in reversed(recent_steps)
        if step.actor == first.actor and step.kind == "event"
    )
    event_message = next((str(step.detail.message) for step in events), "")
    return CAPTION_WRITERS[beat.kind](
        BeatContext(beat, *before_and_after(trace, beat.step), event_message)
    )


def _format_exec_output(trace: Trace, step: Step) -> str:
    """Return the output of a command in a container."""
    output = (
        trace[step.index + 1].detail
        if step.kind == "exec" and step.index + 1 < len(trace)
        else Frozen()
    )
    text = " ".join(str(output.get("text") or output.get("error", "")).split())
    return f" {fit(text, 330, 13)}" if text else ""


# -- starting --------------------------------------------------------------------------------------


def _describe_opening(context: BeatContext) -> Words:
    pods = list(context.frame.pods)
    if not pods:
        return Words(
            "**The node has no Pods yet.** Its kubelet waits for the first one.",
            "**节点上还没有 Pod。** kubelet 在等待第一个。",
        )
    return say(
        "**The kubelet receives {pods}.** Nothing runs yet.",
        "**kubelet 收到 {pods}。** 还没有容器在运行。",
        pods=Words(f"the Pod {pods[0]}", f"Pod {pods[0]}")
        if len(pods) == 1
        else Words(f"{len(pods)} Pods", f"{len(pods)} 个 Pod"),
    )


def _describe_sandbox(context: BeatContext) -> Words:
    if context.detail.get("about"):
        return Words(
            f"**{context.pod} gets a new pause container.** It has a new address,"
            f" {context.after.ip}, but its volumes are the same.",
            f"**{context.pod} 换了一个 pause 容器。** 地址也换成了 {context.after.ip}。卷还是原来的。",
        )
    return Words(
        f"**The pause container of {context.pod} starts.** Its only task is to hold the Pod's"
        " network.",
        f"**{context.pod} 的 pause 容器启动。** 它只做一件事：保持 Pod 的网络。",
    )


def _describe_start(context: BeatContext) -> Words:
    en, zh = context.names
    after = context.after
    if after.get("kind") == "init":
        return Words(
            f"**The kubelet starts {en}, an init container.** The others wait until it has ended.",
            f"**kubelet 启动 init 容器 {zh}。** 其他容器等它结束。",
        )
    if after.get("kind") == "sidecar" and len(context.beat.steps) == 1:
        return Words(
            f"**The kubelet starts {en}, a sidecar.** It starts before the main containers, and"
            " stops after them.",
            f"**kubelet 启动边车容器 {zh}。** 它比主容器先启动，比主容器后停止。",
        )
    if len(context.beat.steps) == 1:
        return Words(
            f"**The kubelet starts {en}** in the Pod {context.pod}.",
            f"**kubelet 启动** Pod {context.pod} 中的 {zh}。",
        )
    return Words(
        f"**The kubelet starts {en}.** They share one address, and reach each other as localhost.",
        f"**kubelet 启动 {zh}。** 它们共用一个地址，用 localhost 互相访问。",
    )


def _describe_restart(context: BeatContext) -> Words:
    pod = context.frame.pods[context.pod]
    if pod.sandbox != context.before.get("sandbox", 0):
        return say(
            "**The kubelet restarts {name}.** The Pod has a new pause container, so all its"
            " containers start again.",
            "**kubelet 重启 {name}。** Pod 换了 pause 容器，所以它的容器都要重新启动。",
            name=context.name,
        )
    kept = Words("The address stays.", "地址不变。")
    if pod.volumes:
        volumes = inflect(len(pod.volumes), "volume")
        kept = Words(f"The address and the {volumes} stay.", "地址和卷都不变。")
    decision = say(
        "**The kubelet restarts {name}, but not the Pod.**",
        "**kubelet 重启 {name}，而不是整个 Pod。**",
        name=context.name,
    )
    reason = describe_restart_cause(context.before)
    return say("{a} {b} {c}", "{a} {b}{c}", a=decision, b=reason, c=kept)


def _describe_pull(context: BeatContext) -> Words:
    image = context.after.get("image", "")
    return Words(f"**The node pulls the image** {image}.", f"**节点拉取镜像** {image}。")


def _describe_failed_pull(context: BeatContext) -> Words:
    after = context.after
    return Words(
        f"**The image {after.image} cannot be pulled.** The kubelet retries later, and waits longer"
        " each time: ImagePullBackOff.",
        f"**拉取镜像 {after.image} 失败。** kubelet 稍后重试，每次等得更久：ImagePullBackOff。",
    )


# -- ending ----------------------------------------------------------------------------------------


def _describe_crash(context: BeatContext) -> Words:
    crash = say(
        "**{name} exits with code {code}.**",
        "**{name} 退出，退出码 {code}。**",
        name=context.name,
        code=context.detail.exit_code,
    )
    if port := context.before.get("refused_port"):
        return say(
            "{crash} Port {port} is already in use, because the Pod's containers share one network.",
            "{crash} 端口 {port} 已被占用，因为 Pod 里的容器共用一个网络。",
            crash=crash,
            port=port,
        )
    return crash


def _describe_completion(context: BeatContext) -> Words:
    name = context.name
    return Words(
        f"**{name} has completed its work** and exits with code 0.",
        f"**{name} 完成了工作，** 退出码 0。",
    )


def _describe_oom_kill(context: BeatContext) -> Words:
    name = context.name
    before = context.before
    if before.limit and context.detail.memory >= before.limit:
        return Words(
            f"**{name} needs more than its limit of {mebibytes(before.limit)}.** The kernel kills"
            " it at once: OOMKilled, exit code 137.",
            f"**{name} 超过了限制 {mebibytes(before.limit)}。** 内核立即杀死它：OOMKilled，退出码 137。",
        )
    node = context.frame.node
    has_room = node.used + context.detail.memory < node.memory
    containers = (before, *context.frame.pods[context.pod].containers.values())
    has_grown = any(
        container.growth or container.since_ms == context.beat.step.time_ms
        for container in containers
        if container.state != "ended"
    )
    if has_room and not has_grown:  # the container's behavior sets this end, without any amounts
        return Words(
            f"**{name} runs out of memory.** The kernel kills it: OOMKilled, exit code 137.",
            f"**{name} 内存不足。** 内核杀死它：OOMKilled，退出码 137。",
        )
    if has_room:
        return Words(
            f"**The containers of {context.pod} need more memory than their Pod's limit.** The"
            f" kernel kills {name}, which uses the most: OOMKilled.",
            f"**{context.pod} 的容器合起来超过了 Pod 的限制。** 内核杀死用得最多的"
            f" {name}：OOMKilled。",
        )
    return Words(
        f"**The node has no memory left.** The kernel kills {name} before the kubelet can react:"
        " OOMKilled.",
        f"**节点没有内存了。** kubelet 还没来得及处理，内核就杀死了 {name}：OOMKilled。",
    )


def _describe_back_off(context: BeatContext) -> Words:
    """Describe the end of a container that has crashed again. Until the next sync, its status shows
    how it ended.
    """
    after = context.after
    return say(
        "**The kubelet waits at least {wait} s before it restarts {name}.** The container has ended"
        " again, and the back-off doubles each time, up to 300 s.",
        "**kubelet 至少等 {wait} 秒才重启 {name}。** 容器又结束了，退避时间每次加倍，最长 300 秒。",
        name=context.name,
        wait=round((after.until_ms - after.since_ms) / 1_000),
    )


def _describe_crash_loop(context: BeatContext) -> Words:
    return Words(
        f"**kubectl now shows CrashLoopBackOff.** The kubelet has synced {context.pod} again, and"
        " it is still waiting.",
        f"**kubectl 现在显示 CrashLoopBackOff。** kubelet 又同步了一次，{context.pod} 还在等待。",
    )


def _describe_sigterm(context: BeatContext) -> Words:
    # A run from an earlier release has the cause only in the message of an event.
    cause = context.after.get("cause") or failed_probe(context.why)
    decision = say(
        "**The kubelet sends SIGTERM to {names}.** {reason}",
        "**kubelet 向 {names} 发送 SIGTERM。** {reason}",
        names=context.names,
        reason=describe_stop_cause(context.after, cause),
    )
    threat = say(
        "SIGKILL follows after {grace} s.",
        "{grace} 秒后还没退出，就发送 SIGKILL。",
        grace=context.detail.get("value"),
    )
    return sentences(decision, threat)


def _describe_graceful_exit(context: BeatContext) -> Words:
    name = context.name
    return Words(f"**{name} exits within its grace period.**", f"**{name} 在宽限期内结束。**")


def _describe_sigkill(context: BeatContext) -> Words:
    name = context.name
    return Words(
        f"**The kubelet kills {name} with SIGKILL.** Its grace period is over. The exit code is 137.",
        f"**kubelet 用 SIGKILL 杀死 {name}。** 宽限期已过，退出码是 137。",
    )


def _make_hook_writer(hook: str) -> CaptionWriter:
    def describe_hook(context: BeatContext) -> Words:
        return say(
            "**The kubelet runs the {hook} hook of {name}.** {reason}",
            "**kubelet 运行 {name} 的 {hook} 钩子。** {reason}",
            hook=hook,
            name=context.name,
            reason=describe_stop_cause(context.after, context.after.get("cause", "")),
        )

    return describe_hook


def _describe_removal(context: BeatContext) -> Words:
    return Words(
        f"**The Pod {context.pod} is gone.** So are its address and the contents of its emptyDir"
        " volumes.",
        f"**Pod {context.pod} 不在了。** 它的地址和 emptyDir 卷里的内容也一起没了。",
    )


def _describe_lost_sandbox(context: BeatContext) -> Words:
    return Words(
        f"**The pause container of {context.pod} has ended, and its network is gone.** The kubelet"
        " restarts all containers.",
        f"**{context.pod} 的 pause 容器结束了，网络也没了。** 所有容器重新开始。",
    )


# -- probes ----------------------------------------------------------------------------------------

ANSWERS = {
    "yes": Words("succeeds", "成功"),
    "no": Words("fails", "失败"),
    "no answer": Words("times out", "超时"),
}


def _describe_probe(context: BeatContext) -> Words:
    result = context.after.probes[context.probe]
    outcome = say(
        "**The {probe} probe of {name} {answer}.**",
        "**{name} 的{probe}探针{answer}。**",
        probe=PROBE_NAMES[context.probe],
        name=context.name,
        answer=ANSWERS[result.answer or "no answer"],
    )
    parts = (
        outcome,
        _describe_probe_effect(context.probe, context.after),
        _explain_overload(context),
    )
    return join_with_commas(parts, Words("", ""))


def describe_probe_failure(context: BeatContext) -> Words:
    """Describe a failed probe for a reader who does not see its picture."""
    probe = context.detail.probe
    result = context.after.probes[probe]
    failure = say(
        "The {probe} probe of {name} {fails}, {age} after the container's start: failure {times} of {needed}.",
        "{name} 启动 {age}后，{probe} 探针{fails}：这是 {needed} 次中的第 {times} 次失败。",
        probe=probe,
        name=context.name,
        fails=Words("fails", "失败") if result.answer == "no" else Words("times out", "超时"),
        age=duration(context.beat.step.time_us - 1_000 * context.after.since_ms),
        **result,
    )
    parts = [failure, _explain_overload(context)]
    if probe == "readiness" and result.times >= result.needed:
        parts.append(NO_REQUESTS)
    return join_with_commas(parts, Words("", ""))


def _describe_probe_effect(probe: str, container: Frozen) -> Words:
    result = container.probes[probe]
    if result.answer == "yes":
        return Words("", "")
    if probe == "readiness" and not container.is_ready:
        return NO_REQUESTS
    return Words(
        f" This is failure {result.times} of {result.needed}.",
        f"这是 {result.needed} 次中的第 {result.times} 次失败。",
    )


def _explain_overload(context: BeatContext) -> Words:
    """Explain why a healthy container does not respond in time."""
    requests = context.frame.pods[context.pod].requests
    if (
        context.after.probes[context.probe].answer != "no answer"
        or not requests
        or requests.wait_ms < SECOND_MS
    ):
        return Words("", "")
    wait_s = requests.wait_ms // SECOND_MS
    return Words(
        f" It is healthy, but requests wait {wait_s} s in the queue.",
        f"它是健康的，只是请求要排队 {wait_s} 秒。",
    )


def _describe_ready(context: BeatContext) -> Words:
    containers = context.after.get("containers", Frozen())
    if any("readiness" in container.probes for container in containers.values()):
        return Words(
            f"**The Pod {context.pod} is ready.** It has passed its readiness probe, so Services"
            " send it requests.",
            f"**Pod {context.pod} 已就绪。** 它通过了就绪探针，Service 把请求发给它。",
        )
    return Words(
        f"**The Pod {context.pod} is ready.** Without a readiness probe, a running container"
        " counts as ready.",
        f"**Pod {context.pod} 已就绪。** 没有就绪探针时，运行中的容器就算就绪。",
    )


def _describe_unready(context: BeatContext) -> Words:
    return say(
        "**The Pod {pod} is not ready.** {reason}",
        "**Pod {pod} 未就绪。** {reason}",
        pod=context.pod,
        reason=sentences(
            describe_unreadiness(context.after),
            Words("Services send it no requests.", "Service 不把请求发给它。"),
        ),
    )


def _describe_final_phase(context: BeatContext) -> Words:
    outcome = {
        "Succeeded": Words("has succeeded", "成功结束"),
        "Failed": Words("has failed", "失败"),
    }[context.beat.kind]
    reason = context.after.reason
    reason_suffix = f" ({reason})" if reason else ""
    policies = {container.get("policy") for container in context.after.containers.values()}
    effect = Words("Its containers are not restarted.", "它的容器不会重启。")
    if not reason and len(policies) == 1 and (policy := policies.pop()):
        effect = Words(
            f"With restartPolicy {policy}, its containers are not restarted.",
            f"restartPolicy 是 {policy}，所以它的容器不会重启。",
        )
    return Words(
        f"**{context.pod} {outcome.en}**{reason_suffix}. {effect.en}",
        f"**{context.pod} {outcome.zh}**{reason_suffix}。{effect.zh}",
    )


CAPTION_WRITERS: Mapping[str, CaptionWriter] = {
    "start": _describe_opening,
    "pause container": _describe_sandbox,
    "start container": _describe_start,
    "restart": _describe_restart,
    "pull": _describe_pull,
    "no image": _describe_failed_pull,
    "crash": _describe_crash,
    "completed": _describe_completion,
    "out of memory": _describe_oom_kill,
    "backing off": _describe_back_off,
    "stop container": _describe_sigterm,
    "stopped": _describe_graceful_exit,
    "killed": _describe_sigkill,
    "poststart": _make_hook_writer("postStart"),
    "prestop": _make_hook_writer("preStop"),
    "gone": _describe_removal,
    "Evicted": describe_eviction,
    "SandboxChanged": _describe_lost_sandbox,
    "CrashLoopBackOff": _describe_crash_loop,
    "missing": describe_missing_object,
    "not ready": describe_silent_node,
    "TaintManagerEviction": describe_taint_eviction,
    "lost": describe_lost_requests,
    "answered": describe_recovery,
    "ready": _describe_ready,
    "unready": _describe_unready,
    **dict.fromkeys(("Succeeded", "Failed"), _describe_final_phase),
    **{f"{probe} {answer}": _describe_probe for probe in PROBE_NAMES for answer in ANSWERS},
}
"""Kind of beat → the function that writes its caption."""
