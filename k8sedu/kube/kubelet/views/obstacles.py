"""What keeps a container from starting, and a Pod from being ready or from finishing, in words.

Each function reads a finding on the topic `start`, `ready` or `end` (`kubelet.findings`).
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.images.installed import CREATE
from k8sedu.kube.kubelet.messages import cause_of
from k8sedu.kube.kubelet.views.endings import describe_hook_length
from k8sedu.kube.kubelet.views.probe_causes import PROBE_NAMES
from k8sedu.language import Words, inflect, join_with_and, say
from k8sedu.stage.layout.statements import NOTHING, Statement
from k8sedu.trace import Frozen

BACK_OFF_RULE = Words(
    "A back-off delays a restart, and doubles each time, up to 300 s.",
    "退避用来推迟重启，每次加倍，最长 300 秒。",
)
INITIALIZERS = {
    "init": Words(
        "The main containers wait until the init container {container} has succeeded.",
        "主容器要等 init 容器 {container} 成功结束。",
    ),
    "sidecar": Words(
        "The main containers wait until the sidecar {container} counts as started.",
        "主容器要等边车容器 {container} 启动完成。",
    ),
}


def describe_start_obstacle(name: str, start: Frozen) -> Statement:
    """Say why a container has not started, or why the kubelet does not count it as started."""
    match start.reason:
        case "back_off":
            title = say(
                "The kubelet gives {name} a back-off of {wait} s",
                "kubelet 让 {name} 退避 {wait} 秒",
                name=name,
                wait=round(start.wait_ms / 1_000),
            )
            return Statement.of(title, _quote_refusal(start), BACK_OFF_RULE)
        case "post_start":
            return _describe_post_start(name, start)
        case "refused":
            title = say("{name} cannot start", "{name} 不能启动", name=name)
            return Statement.of(title, _quote_refusal(start))
    return _describe_pull(start)


def describe_missed_restart(name: str, ending: Frozen, start: Frozen) -> Words:
    """Say why a container that a probe has stopped is not restarted under OnFailure, if that is so.

    The kubelet remembers the failed probe only during the sync in which it stops the container.
    """
    is_probed = "probe" in ending.get("stop", ()) and ending.get("policy") == "OnFailure"
    if not is_probed or ending.code or start.get("reason") != "back_off":
        return NOTHING
    return say(
        "After a failed probe, only the back-off kept {name} from being restarted at once. From"
        " then on, its exit code 0 counts as a success under restartPolicy OnFailure.",
        "探针失败之后，{name} 只是因为退避才没有立即重启。此后，按照 restartPolicy OnFailure，"
        "它的退出码 0 算作成功。",
        name=name,
    )


def _quote_refusal(start: Frozen) -> Words:
    if "message" not in start:
        return NOTHING
    # The runtime's layers each add their own prefix, which says nothing about the cause.
    cause = cause_of(start.message).removeprefix(f"{CREATE}: ").rstrip(". ")
    return say("The kubelet reports: {x}.", "kubelet 报告：{x}。", x=cause)


def _describe_post_start(name: str, start: Frozen) -> Statement:
    forms = "The kubelet runs the postStart hook of {name}", "kubelet 运行 {name} 的 postStart 钩子"
    takes_ms = start.get("takes_ms", 0)
    rule = Words(
        "Until that hook ends, the container is not ready, and no later one starts.",
        "钩子结束之前，这个容器不算就绪，后面的容器也不启动。",
    )
    headline = Statement.of(say(*forms, name=name), rule if takes_ms else NOTHING)
    return headline.add_details(describe_hook_length(takes_ms))


def _describe_pull(start: Frozen) -> Statement:
    if start.reason == "never_pull":
        title = say("The node lacks the image {image}", "节点上没有镜像 {image}", **start)
        policy = Words(
            "With imagePullPolicy Never, the kubelet does not pull it.",
            "imagePullPolicy 是 Never，所以 kubelet 不拉取它。",
        )
        return Statement.of(title, policy)
    policy = NOTHING
    if start.get("is_present"):
        policy = Words(
            "The node already has it, but imagePullPolicy is Always.",
            "节点上已经有这个镜像，但 imagePullPolicy 是 Always。",
        )
    if start.reason == "pulling":
        return Statement.of(
            say("The node pulls the image {image}", "节点拉取镜像 {image}", **start), policy
        )
    title = say("The image {image} cannot be pulled", "拉取镜像 {image} 失败", **start)
    rule = Words(
        "The wait between attempts doubles each time, up to 300 s: ImagePullBackOff.",
        "两次尝试之间的等待时间每次加倍，最长 300 秒：ImagePullBackOff。",
    )
    headline = Statement.of(title, policy, rule)
    if error := start.get("error"):
        return headline.add_details(say("The error is: {x}", "错误信息：{x}", x=error))
    return headline


def describe_deadline(pod: str, end: Frozen) -> Statement:
    """Say that a Pod has reached its active deadline."""
    title = say("The Pod {pod} has reached its deadline", "Pod {pod} 的运行期限已到", pod=pod)
    if "deadline_s" not in end:
        return Statement(title)
    forms = (
        "activeDeadlineSeconds is {deadline_s}, counted from the Pod's start.",
        "activeDeadlineSeconds 是 {deadline_s}，从 Pod 启动时算起。",
    )
    return Statement.of(title, say(*forms, **end))


def describe_unfinished_pod(pod: str, ready: Frozen) -> Statement:
    """Say which containers keep a Pod running after others have ended."""
    running = join_with_and(ready.running)
    title = say(
        "{running} {keeps} the Pod {pod} from finishing",
        "{running} 使 Pod {pod} 无法结束",
        running=running,
        keeps=inflect(len(ready.running), "keeps", "keep"),
        pod=pod,
    )
    reason = say(
        "{ended} {has} exited for good, but a Pod finishes only when all its main containers have.",
        "{ended} 已经退出且不再重启，但所有主容器都退出之后，Pod 才算结束。",
        ended=join_with_and(ready.ended),
        has=inflect(len(ready.ended), "has", "have"),
    )
    rule = Words(
        "The kubelet stops a helper only if it is a sidecar: an init container with restartPolicy"
        " Always.",
        "辅助容器只有作为边车容器（restartPolicy 为 Always 的 init 容器），才由 kubelet 停止。",
    )
    return Statement.of(title, reason).add_details(rule)


class PodObstacle(NamedTuple):
    """One reason why a Pod is not ready."""

    container: str
    """The container to blame, or "" for none."""
    time_ms: int
    text: Words


def list_pod_obstacles(
    pod: str, ready: Frozen, findings: Mapping[str, Frozen]
) -> Iterator[PodObstacle]:
    """Yield why a Pod is not ready, except for what the findings about its containers say."""
    reason = ready.get("reason")
    if reason in INITIALIZERS:
        yield PodObstacle(ready.container, ready.time_ms, say(*INITIALIZERS[reason], **ready))
    elif reason == "unfinished":
        yield PodObstacle("", ready.time_ms, describe_unfinished_pod(pod, ready).full_text)
    elif reason == "gates":
        yield PodObstacle("", ready.time_ms, describe_gates(ready))
    for name, probe in ready.get("probes", Frozen()).items():
        topics = findings.get(name, Frozen())
        ending = topics.get("exit", Frozen())
        # Beside a probe that has failed, the wait for its next turn would be a false lead.
        has_failed = (
            probe.kind in topics or ending.get("stop", Frozen()).get("reason") == probe.kind
        )
        if not (has_failed or "stop" in topics):
            time_ms = max(ready.time_ms, ending.get("restarted_ms", 0))
            yield PodObstacle(name, time_ms, describe_pending_probe(name, probe))


def describe_gates(ready: Frozen) -> Words:
    """Say which readiness gates keep a Pod from being ready."""
    return say(
        "The containers are ready, but no controller has set the {gate} {names} to True.",
        "容器都已就绪，但还没有控制器把就绪门控（readiness gate）{names} 设为 True。",
        gate=inflect(len(ready.gates), "readiness gate"),
        names=join_with_and(ready.gates),
    )


def describe_pending_probe(name: str, probe: Frozen) -> Words:
    """Say that a container has not passed a probe yet, with the setting that delays this most."""
    forms = "periodSeconds is {period_s}", "periodSeconds 是 {period_s}"
    if probe.delay_s:
        forms = "initialDelaySeconds is {delay_s}", "initialDelaySeconds 是 {delay_s}"
    if (probe.successes - 1) * probe.period_s > probe.delay_s:
        forms = "successThreshold is {successes}", "successThreshold 是 {successes}"
    return say(
        "{name} has not passed its {probe} probe yet; {setting}.",
        "{name} 还没有通过{probe}探针；{setting}。",
        name=name,
        probe=PROBE_NAMES[probe.kind],
        setting=say(*forms, **probe),
    )
