"""Why a probe has failed, in words; `kubelet.probe_findings` lists the reasons.

The sentences are in the past tense, because a restart quotes them when that process is gone. A run
from before 0.9.0 has no findings, and gets no sentence.
"""

from k8sedu.language import Words, duration, join_with_and, say, sentences
from k8sedu.stage.layout.statements import NOTHING, Statement
from k8sedu.trace import Frozen

PROBE_NAMES = {
    "startup": Words("startup", "启动"),
    "readiness": Words("readiness", "就绪"),
    "liveness": Words("liveness", "存活"),
}
TIMEOUTS = ("slow", "queued", "slow_command", "hung")
ERRORS = ("unknown_port", "cannot_run")
"""The reasons for which a probe has no result at all."""
CAUSES = {
    "slow": Words(
        "{server} needed {takes} to answer, but timeoutSeconds is {timeout_s}.",
        "{server} 需要 {takes}才能响应，而 timeoutSeconds 是 {timeout_s}。",
    ),
    "queued": Words(
        "{server} was healthy, but its queue delayed the answer to {takes}, and timeoutSeconds is"
        " {timeout_s}.",
        "{server} 是健康的，只是排队使响应需要 {takes}，而 timeoutSeconds 是 {timeout_s}。",
    ),
    "slow_command": Words(
        "The command “{command}” took too long: timeoutSeconds is {timeout_s}.",
        "命令“{command}”耗时太长：timeoutSeconds 是 {timeout_s}。",
    ),
    "hung": Words("{server} hung, and sent no answer.", "{server} 卡死了，没有响应。"),
    "loading": Words(
        "{server} was still starting up, which takes {needs}.",
        "{server} 还在启动，而启动需要 {needs}。",
    ),
    "closed_port": Words("Nothing listened on port {port}.", "端口 {port} 上没有进程在监听。"),
    "private_port": Words(
        "{server} listened on port {port} only at localhost, but a probe uses the Pod's address.",
        "{server} 只在 localhost 上监听端口 {port}，而探针访问的是 Pod 的地址。",
    ),
    "wrong_host": Words(
        "The probe's host is {host}, which for the kubelet is the node and not the Pod.",
        "探针的 host 是 {host}，对 kubelet 来说这是节点，而不是 Pod。",
    ),
    "plain_http": Words(
        "The probe's scheme is HTTPS, but port {port} answered in plain HTTP.",
        "探针的 scheme 是 HTTPS，而端口 {port} 用普通的 HTTP 响应。",
    ),
    "protocol": Words(
        "The server on port {port} does not speak the probe's protocol.",
        "端口 {port} 上的服务器不支持探针使用的协议。",
    ),
    "status": Words(
        "The path {path} returned HTTP status {status}.",
        "路径 {path} 返回了 HTTP 状态码 {status}。",
    ),
    "command": Words(
        "The command “{command}” exited with code {code}.", "命令“{command}”的退出码是 {code}。"
    ),
    "unknown_port": Words(
        "The container has no port with the name {port}.", "容器没有名为 {port} 的端口。"
    ),
    "cannot_run": Words(
        "The container cannot run the command “{command}”.", "容器无法运行命令“{command}”。"
    ),
}
"""Reason → its sentence. "unhealthy" has none, because nothing is known but the failure."""
LABELS = {
    **dict.fromkeys(TIMEOUTS, Words("timeout {timeout_s} s", "超时限制 {timeout_s} 秒")),
    "closed_port": Words("port {port} closed", "端口 {port} 未开放"),
    "private_port": Words("only on localhost", "只监听 localhost"),
    "wrong_host": Words("wrong host", "host 有误"),
    "plain_http": Words("no HTTPS", "不支持 HTTPS"),
    "protocol": Words("wrong protocol", "协议不符"),
    "status": Words("HTTP {status}", "HTTP {status}"),
    "command": Words("exit {code}", "退出码 {code}"),
}
"""Reason → the words on the probe's lane. The container's lane already says that it is loading."""


def describe_failure(kind: str, name: str, finding: Frozen, *, is_late: bool = False) -> Statement:
    """Say that a probe of a container fails, and why. Without a finding, `is_late` says how."""
    reason = finding.get("reason")
    forms = "The {probe} probe of {name} fails", "{name} 的{probe}探针失败"
    if reason in TIMEOUTS:
        forms = (
            "The {probe} probe of {name} times out after {timeout_s} s",
            "{name} 的{probe}探针等待 {timeout_s} 秒后超时",
        )
    elif reason == "closed_port":
        forms = (
            "The {probe} probe of {name} finds port {port} closed",
            "{name} 的{probe}探针发现端口 {port} 未开放",
        )
    elif reason in ERRORS:
        forms = "The {probe} probe of {name} cannot run", "{name} 的{probe}探针无法执行"
    elif is_late:
        forms = "The {probe} probe of {name} times out", "{name} 的{probe}探针超时"
    title = say(*forms, probe=PROBE_NAMES[kind], name=name, **finding)
    rule = NOTHING
    if reason in ERRORS:
        rule = Words(
            "Such an error counts as neither a success nor a failure.",
            "这种错误既不算成功，也不算失败。",
        )
    headline = Statement.of(title, *list_probe_causes(finding), rule)
    return headline.add_details(_describe_patience(kind, finding))


def list_probe_causes(finding: Frozen) -> list[Words]:
    """Say what came back, and which setting makes that a failure.

    >>> list_probe_causes(Frozen(reason="slow", server="web", takes_ms=2_000, timeout_s=1))[0].en
    'web needed 2 s to answer, but timeoutSeconds is 1.'
    """
    forms = CAUSES.get(finding.get("reason", ""))
    if forms is None:
        return []
    if finding.reason == "closed_port" and finding.listeners:
        forms = Words(
            "Nothing listened on port {port}; {server} listens on {ports}.",
            "端口 {port} 上没有进程在监听；{server} 监听的是 {ports}。",
        )
        return [say(*forms, ports=join_with_and(finding.listeners), **finding)]
    takes = format_ms(finding.get("takes_ms", 0))
    cause = say(*forms, takes=takes, needs=format_ms(finding.get("needs_ms", 0)), **finding)
    if cpu := finding.get("cpu"):
        return [cause, describe_throttling(finding.server, cpu)]
    return [cause]


def describe_throttling(name: str, cpu: Frozen) -> Words:
    """Say that a container needs more CPU than its limit allows."""
    return say(
        "{name} is throttled: it needs {needs_milli}m of CPU, but its limit is {limit_milli}m.",
        "{name} 受到 CPU 限流：它需要 {needs_milli}m，而限制是 {limit_milli}m。",
        name=name,
        **cpu,
    )


def _describe_patience(kind: str, finding: Frozen) -> Words:
    """Name the settings that decide how much time a probe allows for a slow start."""
    if finding.get("reason") != "loading" or kind == "readiness":
        return NOTHING
    settings = say(
        "The probe has initialDelaySeconds {delay_s}, periodSeconds {period_s} and"
        " failureThreshold {threshold}.",
        "探针的 initialDelaySeconds 是 {delay_s}，periodSeconds 是 {period_s}，failureThreshold 是"
        " {threshold}。",
        **finding,
    )
    if finding.has_startup_probe:
        return settings
    gap = Words("There is no startupProbe to hold it back.", "没有 startupProbe 来推迟它。")
    return sentences(settings, gap)


def label_failure(finding: Frozen) -> Words:
    """Return a few words for a failure on the probe's lane, or none."""
    return say(*LABELS.get(finding.get("reason", ""), NOTHING), **finding)


def format_ms(time_ms: int) -> Words:
    """Return a duration. One just above a timeout must not be rounded down to that timeout.

    >>> format_ms(1_030).en, format_ms(1_260).en, format_ms(60_000).en
    ('1.03 s', '1.3 s', '60 s')
    """
    if 0 < time_ms % 1_000 < 50 and 1_000 < time_ms < 10_000:
        return say("{n:g} s", "{n:g} 秒", n=time_ms / 1_000)
    return duration(1_000 * time_ms)
