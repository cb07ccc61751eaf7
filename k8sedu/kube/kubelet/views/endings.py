"""Why the kubelet stops a container, and how the container ends, in words.

Each function reads a finding on the topic `stop` or `exit` (`kubelet.findings`). The picture of a
Pod and the explanations of a node and of a cluster all use them. A run from before 0.9.0 has only
some of the facts, and gets only the sentences about those.
"""

from collections.abc import Mapping

from k8sedu.kube.kubelet.commands import ENDLESS_HOOK_MS
from k8sedu.kube.kubelet.views.beat_context import mebibytes
from k8sedu.kube.kubelet.views.probe_causes import PROBE_NAMES, format_ms, list_probe_causes
from k8sedu.language import Words, join_with_and, plural, say
from k8sedu.stage.layout.statements import NOTHING, Statement
from k8sedu.trace import Frozen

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
OWN_GRACE_PERIODS = {
    "deleted": Words("the deletion allows {grace_s} s", "这次删除只给 {grace_s} 秒"),
    "evicted": Words("the eviction allows {grace_s} s", "这次驱逐只给 {grace_s} 秒"),
    **dict.fromkeys(
        ("liveness", "startup"),
        Words(
            "the probe's terminationGracePeriodSeconds is {grace_s}",
            "探针的 terminationGracePeriodSeconds 是 {grace_s}",
        ),
    ),
}
"""A `StopCause` that can replace the Pod's grace period → the clause that says so."""


# -- stopping --------------------------------------------------------------------------------------


def list_stop_causes(stop: Frozen) -> list[Words]:
    """Say why the kubelet stops a container."""
    cause = stop.get("reason", "")
    if cause not in PROBE_NAMES:
        return [STOP_CAUSES.get(cause, NOTHING)]
    probe = stop.get("probe", Frozen(threshold=1))
    forms = (
        "Its {probe} probe failed {count} times in a row.",
        "它的{probe}探针连续失败了 {count} 次。",
    )
    if probe.threshold == 1:
        forms = "Its {probe} probe failed.", "它的{probe}探针失败了。"
    count = say(*forms, probe=PROBE_NAMES[cause], count=probe.threshold)
    return [count, *list_probe_causes(probe)]


def describe_stop(name: str | Words, stop: Frozen) -> Statement:
    """Describe the stage that a stop has reached: the hook, a sidecar's wait, or SIGTERM."""
    if "left_s" in stop:
        return describe_sigterm(name, stop)
    if stop.get("has_hook") or not stop.get("waits_for"):
        return describe_pre_stop(name, stop)
    title = say("The sidecar {name} waits for its turn", "边车容器 {name} 等待轮到自己", name=name)
    return Statement.of(title, _describe_turn(stop))


def _describe_turn(stop: Frozen) -> Words:
    if not stop.get("waits_for"):
        return NOTHING
    return say(
        "It gets SIGTERM only after {others}, or at the end of the grace period.",
        "它要排在 {others} 之后，或者等到宽限期结束，才会收到 SIGTERM。",
        others=join_with_and(stop.waits_for),
    )


def describe_pre_stop(name: str | Words, stop: Frozen) -> Statement:
    """Describe the beginning of a preStop hook."""
    forms = "The kubelet runs the preStop hook of {name}", "kubelet 运行 {name} 的 preStop 钩子"
    headline = Statement.of(say(*forms, name=name), *list_stop_causes(stop))
    if "grace_s" not in stop:
        return headline
    forms = (
        "SIGTERM waits for the hook, but not beyond the grace period: {setting}.",
        "SIGTERM 要等钩子结束，但不会超过宽限期：{setting}。",
    )
    return headline.add_details(
        describe_hook_length(stop.hook_ms),
        say(*forms, setting=_name_grace_period(stop)),
        _describe_turn(stop),
    )


def describe_hook_length(takes_ms: int) -> Words:
    """Say how long a hook takes, if it takes any time and its end is known."""
    if not 0 < takes_ms < ENDLESS_HOOK_MS:
        return NOTHING
    return say("The hook needs {n}.", "钩子需要 {n}。", n=format_ms(takes_ms))


def describe_sigterm(name: str | Words, stop: Frozen) -> Statement:
    """Describe SIGTERM, with the time that the container has left."""
    if stop.get("is_hook_cut_off"):
        forms = "The preStop hook of {name} is cut off", "{name} 的 preStop 钩子被中断"
        signal = say(
            "The kubelet sends SIGTERM, and allows {left_s} s more.",
            "kubelet 发送 SIGTERM，再给 {left_s} 秒。",
            **stop,
        )
        return Statement.of(say(*forms, name=name), _describe_hook_shortage(stop), signal)
    title = say("The kubelet sends SIGTERM to {name}", "kubelet 向 {name} 发送 SIGTERM", name=name)
    hook = NOTHING
    if stop.get("has_hook_failed"):
        hook = Words("Its preStop hook has failed.", "它的 preStop 钩子失败了。")
    return Statement.of(title, *list_stop_causes(stop), hook, _describe_time_left(stop))


def describe_slow_exit(name: str, stop: Frozen) -> Statement:
    """Describe a container that still runs a while after SIGTERM."""
    forms = "{name} has not exited since SIGTERM", "{name} 收到 SIGTERM 后还没有退出"
    causes = list_stop_causes(stop)[:1]
    return Statement.of(say(*forms, name=name), *causes, describe_reaction(name, stop))


def _describe_time_left(stop: Frozen) -> Words:
    if stop.get("is_overtime"):
        forms = (
            "A container gets at least {left_s} s after SIGTERM.",
            "收到 SIGTERM 之后，容器至少有 {left_s} 秒。",
        )
    elif stop.left_s == stop.get("grace_s"):
        forms = "The grace period is {left_s} s.", "宽限期是 {left_s} 秒。"
    else:
        forms = (
            "SIGTERM comes with {left_s} s of the grace period left.",
            "发送 SIGTERM 时，宽限期还剩 {left_s} 秒。",
        )
    return say(*forms, **stop)


def _name_grace_period(stop: Frozen) -> Words:
    """Return the clause that says which setting has decided the length of the grace period."""
    forms = Words(
        "terminationGracePeriodSeconds is {pod_grace_s}",
        "terminationGracePeriodSeconds 是 {pod_grace_s}",
    )
    # The kubelet raises a Pod's grace period of zero to one second.
    if stop.grace_s not in (stop.pod_grace_s, stop.pod_grace_s or 1):
        forms = OWN_GRACE_PERIODS.get(stop.reason, OWN_GRACE_PERIODS["deleted"])
    return say(*forms, **stop)


def _describe_hook_shortage(stop: Frozen) -> Words:
    forms = "The hook needed {needs}, but {setting}.", "钩子需要 {needs}，而{gap}{setting}。"
    if stop.hook_ms >= ENDLESS_HOOK_MS:  # this also stands for a hook that never ends
        forms = "The hook had not ended, and {setting}.", "钩子还没有结束，而{gap}{setting}。"
    setting = _name_grace_period(stop)
    gap = " " * setting.zh[0].isascii()
    return say(*forms, needs=format_ms(stop.hook_ms), setting=setting, gap=gap)


def describe_reaction(name: str, stop: Frozen) -> Words:
    """Say why a container does not exit at once after SIGTERM, if that is known."""
    if stop.get("is_script"):
        return Words(
            "Process 1 of a container ignores SIGTERM unless it has a handler that exits.",
            "容器的 1 号进程如果没有会退出的处理函数，就会忽略 SIGTERM。",
        )
    needs_ms = stop.get("stops_after_ms", 0)
    if needs_ms is None:
        return say("{name} ignores SIGTERM.", "{name} 忽略 SIGTERM。", name=name)
    forms = "{name} needs {needs} to shut down.", "{name} 需要 {needs}才能退出。"
    return say(*forms, name=name, needs=format_ms(needs_ms)) if needs_ms else NOTHING


def describe_drain(name: str, stop: Frozen) -> Words:
    """Say that a container puts off its exit because of its queue."""
    return say(
        "{name} stops accepting requests, and drains its queue of {requests} before it exits.",
        "{name} 不再接受请求，要先处理完队列中的 {queued} 个请求再退出。",
        name=name,
        requests=plural(stop.queued, "request"),
        **stop,
    )


# -- exits -----------------------------------------------------------------------------------------


def describe_exit(name: str, ending: Frozen) -> Statement:
    """Describe the end of a container's process."""
    stop = ending.get("stop", Frozen())
    if ending.is_oom:
        return _describe_oom_kill(name, ending)
    if ending.reason == "sigkill":
        return _describe_sigkill(name, stop, unfinished=ending.get("unfinished", 0))
    if "left_s" in stop and ending.reason != "killed":
        return _describe_exit_after_sigterm(name, stop)
    title = say("{name} exits with code {code}", "{name} 退出，退出码 {code}", name=name, **ending)
    return Statement.of(title, _describe_exit_cause(ending))


def _describe_exit_cause(ending: Frozen) -> Words:
    if ending.reason == "killed":
        return Words("Its process was killed from outside.", "它的进程被从外部杀死了。")
    if ending.reason == "port":
        return say(
            "Port {port} is already in use, because the Pod's containers share one network.",
            "端口 {port} 已被占用，因为 Pod 里的容器共用一个网络。",
            **ending,
        )
    if not ending.code and ending.get("is_restartable") and ending.policy == "Always":
        return Words(
            "With restartPolicy Always, a container is restarted even after a success.",
            "restartPolicy 是 Always 时，容器即使正常退出也要重启。",
        )
    return NOTHING


def _describe_exit_after_sigterm(name: str, stop: Frozen) -> Statement:
    if not stop.get("is_overtime"):
        title = say("{name} exits within its grace period", "{name} 在宽限期内结束", name=name)
        return Statement(title)
    title = say("{name} exits after SIGTERM", "{name} 收到 SIGTERM 后退出", name=name)
    return Statement.of(title, *_list_hook_troubles(stop))


def _list_hook_troubles(stop: Frozen) -> list[Words]:
    if not stop.get("is_hook_cut_off"):
        return []
    cut = Words("Its preStop hook was cut off.", "它的 preStop 钩子被中断了。")
    return [cut, _describe_hook_shortage(stop)]


def _describe_sigkill(name: str, stop: Frozen, *, unfinished: int) -> Statement:
    forms = "The kubelet kills {name} with SIGKILL", "kubelet 用 SIGKILL 杀死 {name}"
    limit = Words("Its grace period is over.", "宽限期已过。")
    if "grace_s" in stop:
        setting = _name_grace_period(stop)
        limit = say("Its grace period is over: {x}.", "宽限期已过：{x}。", x=setting)
    share = NOTHING
    if stop.get("has_hook") and stop.hook_ms and not stop.is_hook_cut_off:
        hook_forms = "Its preStop hook used {n} of that.", "其中 {n}用在了 preStop 钩子上。"
        share = say(*hook_forms, n=format_ms(stop.hook_ms))
    return Statement.of(
        say(*forms, name=name),
        limit,
        *_list_hook_troubles(stop)[:1],
        share,
        _describe_unfinished(name, unfinished) if unfinished else describe_reaction(name, stop),
        Words("The exit code is 137.", "退出码是 137。"),
    )


def _describe_unfinished(name: str, count: int) -> Words:
    return say(
        "{name} was draining its queue, and still had {requests} to finish.",
        "{name} 正在处理队列中剩余的请求，还有 {count} 个没有完成。",
        name=name,
        count=count,
        requests=plural(count, "request"),
    )


def _describe_oom_kill(name: str, ending: Frozen) -> Statement:
    titles = {
        "limit": Words("{name} needs more than its limit of {limit}", "{name} 超过了限制 {limit}"),
        "pod_limit": Words(
            "The containers together exceed their Pod's limit of {limit}",
            "各容器合起来超过了 Pod 的限制 {limit}",
        ),
        "node_memory": Words("The node has no memory left", "节点没有内存了"),
    }
    forms = titles.get(ending.reason, Words("{name} runs out of memory", "{name} 内存不足"))
    title = say(*forms, name=name, limit=mebibytes(ending.get("limit", 0)))
    forms = Words(
        "The kernel kills it at once: OOMKilled, exit code 137.",
        "内核立即杀死它：OOMKilled，退出码 137。",
    )
    if ending.reason in ("pod_limit", "node_memory"):
        forms = Words(
            "The kernel kills {name}, which has the highest OOM score: OOMKilled, exit code 137.",
            "内核杀死 OOM 分数最高的 {name}：OOMKilled，退出码 137。",
        )
    return Statement.of(title, say(*forms, name=name))


def list_stop_troubles(endings: Mapping[str, Frozen]) -> list[Words]:
    """Say which hooks a Pod's deletion has cut off, and which containers have needed SIGKILL."""
    troubles = []
    for name, ending in endings.items():
        stop = ending.get("stop", Frozen())
        if stop.get("reason") != "deleted":
            continue
        setting = _name_grace_period(stop)
        if stop.get("is_hook_cut_off"):
            forms = (
                "The preStop hook of {name} was cut off: {x}.",
                "{name} 的 preStop 钩子被中断了：{x}。",
            )
            troubles.append(say(*forms, name=name, x=setting))
        if ending.reason == "sigkill":
            forms = (
                "{name} did not exit in time, and got SIGKILL: {x}.",
                "{name} 没有及时退出，收到了 SIGKILL：{x}。",
            )
            troubles.append(say(*forms, name=name, x=setting))
    return troubles


def list_restart_causes(ending: Frozen) -> list[Words]:
    """Say why a container needs a restart, given how its last run has ended."""
    if not ending:  # the runtime could not even start it
        return []
    if stop := ending.get("stop"):
        return list_stop_causes(stop)
    if ending.reason == "port":
        return [_describe_exit_cause(ending)]
    outcome = say("It exited with code {code}", "它的退出码是 {code}", **ending)
    if ending.is_oom:
        outcome = Words("It was OOMKilled", "它因内存不足被杀死（OOMKilled）")
    elif ending.reason == "killed":
        outcome = Words("Its process was killed", "它的进程被杀死了")
    policy = ending.get("policy", "Never")
    # Otherwise a restart rule has matched, or a new pause container makes it run again.
    if policy != "Always" and not (policy == "OnFailure" and ending.code):
        return [say("{outcome}.", "{outcome}。", outcome=outcome)]
    forms = "{outcome}, and restartPolicy is {policy}.", "{outcome}，而 restartPolicy 是 {policy}。"
    return [say(*forms, outcome=outcome, policy=policy)]
