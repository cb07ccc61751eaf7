"""The captions of a script's lines. A line's kind has the title, and the frame gives the rest."""

from k8sedu.kube.kubelet.faults import FAULTS
from k8sedu.kube.kubelet.views.beat_context import label_container
from k8sedu.kube.kubelet.views.probe_causes import PROBE_NAMES
from k8sedu.language import Words, as_bilingual, say
from k8sedu.sim.outcomes import describe_reason, name_outcome
from k8sedu.stage.layout.statements import NOTHING, Statement
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.trace import LineRecord, Step, Trace

MAX_COMMAND_WIDTH = 300
MAX_OUTPUT_WIDTH = 620
EFFECTS = {
    "disconnect": Words(
        "The kubelet keeps working, but the cluster receives nothing from it.",
        "kubelet 照常工作，但集群收不到它的消息。",
    ),
    "reconnect": Words(
        "The kubelet can reach the API server again.", "kubelet 又能联系上 API 服务器了。"
    ),
    "mend": Words("It has its original behavior again.", "它恢复了原来的行为。"),
}
"""Kind of line → what is so after it, whatever else is broken."""


def describe_line(trace: Trace, step: Step) -> Statement:
    """Describe the step of a line that has an effect."""
    detail = step.detail
    name = _name_target(trace, step)
    if step.kind == "send" and not detail.rate:
        forms = "Clients stop sending requests to {n}", "客户端停止向 {n} 发送请求"
        return Statement(say(*forms, n=name))
    command = fit(str(detail.get("command", "")), MAX_COMMAND_WIDTH)
    probe = PROBE_NAMES.get(detail.get("probe", ""), NOTHING)
    title = say(
        *FAULTS[step.kind].caption, n=name, probe=probe, command=command, rate=detail.get("rate")
    )
    if step.kind == "exec":
        return Statement.of(title, _quote_output(trace, step))
    if step.kind in ("create", "delete") and step.frame and step.frame.node.is_cut:
        delay = Words(
            "The kubelet does not know this, because the node is disconnected.",
            "节点已断网，所以 kubelet 不知道这件事。",
        )
        return Statement.of(title, delay)
    return Statement.of(title, EFFECTS.get(step.kind, NOTHING))


def describe_futile_line(system: str, line: LineRecord) -> Statement:
    """Describe a line that has changed nothing."""
    if not line.reason:
        return Statement(name_outcome(line))
    forms = "The reason: {reason}.", "原因：{reason}。"
    return Statement.of(name_outcome(line), say(*forms, reason=describe_reason(system, line)))


def _name_target(trace: Trace, step: Step) -> str:
    if "container" not in step.detail:
        return str(step.detail.get("pod", ""))
    # Only the script's record says which container a line meant.
    line = trace.script.find_line(step.index)
    target = line.targets[0] if line and line.targets else step.detail.container
    return label_container(trace, step, target)


def _quote_output(trace: Trace, step: Step) -> Words:
    output = trace[min(step.index + 1, len(trace) - 1)].detail
    text = " ".join(f"{output.get('text', '')} {output.get('error', '')}".split())
    if not text:
        return Words("The command prints nothing.", "这条命令没有输出。")
    return as_bilingual(fit(text.replace("**", "* *"), MAX_OUTPUT_WIDTH))
