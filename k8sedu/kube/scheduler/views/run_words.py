"""The captions for the steps of a run of the scheduler. Messages of the scheduler are quoted
unchanged.

A clause about anything but the step itself is checked against the step's frame, so a run without
frames gets shorter captions.
"""

from collections.abc import Callable

from k8sedu.kube.scheduler.frames import KubeParts, frame_of
from k8sedu.kube.scheduler.queue import events
from k8sedu.language import Words, inflect, plural, say
from k8sedu.stage.layout.statements import Statement
from k8sedu.trace import Step
from k8sedu.workload.views.past import list_few

QUEUES = {
    "active": Words("the active queue", "活跃队列（active）"),
    "backoff": Words("the backoff queue", "退避队列（backoff）"),
    "unschedulable": Words("the unschedulable Pods", "不可调度的 Pod 之列"),
}
DELETION_REASONS = {
    "preempt": Words("The scheduler has preempted it.", "调度器抢占了它。"),
    "taint": Words("A NoExecute taint has evicted it.", "NoExecute 污点驱逐了它。"),
    "drain": Words("A drain has evicted it.", "腾空操作驱逐了它。"),
    "evict": Words("It was evicted.", "它已被驱逐。"),
    "delete": Words("A user has deleted it.", "用户删除了它。"),
}
ONLY_HEARTBEATS = Words(
    "The control plane learns of a node's failure only from missing heartbeats.",
    "控制平面只能通过缺失的心跳得知节点故障。",
)
ALREADY_COUNTED = Words(
    "The scheduler already counts it there, although the binding is not stored yet.",
    "绑定还没有保存，但调度器已经把它计入该节点。",
)


type Say = Callable[[Step], Statement]


def shorten_pod_key(key: str) -> str:
    """Return the name of a Pod, with its namespace unless it is the default one.

    >>> shorten_pod_key("default/web-0"), shorten_pod_key("shop/web-0")
    ('web-0', 'shop/web-0')
    """
    return key.removeprefix("default/")


def caption(step: Step) -> Words:
    """Return the caption for a step of a run.

    >>> from k8sedu.trace import Frozen
    >>> caption(Step(0, 0, "start", "n1", Frozen(pod="default/web-0"), None)).en
    '**web-0 runs on n1.** The kubelet has started its containers.'
    """
    if "caption" in step.detail:
        return Words(*step.detail.caption)  # from the record of the script
    return describe_step(step).text


def describe_step(step: Step) -> Statement:
    """Return the words for a step that the record of the script has no caption for."""
    if step.kind in SENTENCES:
        return SENTENCES[step.kind](step)
    name = step.kind.replace("_", " ")  # a later release can have other kinds
    return Statement(Words(name, name))


def describe_unconfirmed_end(kube: KubeParts, name: str) -> Words | None:
    """Return why no Pod of a node can finish terminating, if the node has failed."""
    node = kube.nodes.get(name)
    if node is None or (node.works and node.reachable):
        return None
    return say(
        "Only the kubelet can confirm that a Pod has ended, and {x} is {state}.",
        "只有 kubelet 能确认 Pod 已经终止，而 {x} {state}。",
        x=name,
        state=Words("cut off", "已失联") if node.works else Words("off", "已关机"),
    )


def _read_parts(step: Step) -> KubeParts | None:
    return frame_of(step).more if step.frame else None


def _name_pod(step: Step) -> str:
    """Return the name of a step's Pod. Some steps of older runs name only the task."""
    return shorten_pod_key(step.detail.get("pod") or step.detail.get("task", "").removesuffix("/0"))


def _fill(step: Step, english: str, chinese: str) -> Words:
    """Fill the actor, the Pod and the other details of a step into a text."""
    by = shorten_pod_key(step.detail.get("by", ""))
    values = {**step.detail, "actor": step.actor, "pod": _name_pod(step), "by": by}
    return say(english, chinese, **values)


def _make_describer(title: tuple[str, str], *remarks: tuple[str, str]) -> Say:
    """Return the function for a kind of step whose words depend on no state."""

    def describe(step: Step) -> Statement:
        return Statement(_fill(step, *title), tuple(_fill(step, *remark) for remark in remarks))

    return describe


# -- Pods that arrive ------------------------------------------------------------------------------


def _describe_submission(step: Step) -> Statement:
    templates = "{tasks} Pods of {job} are created", "创建 {job} 的 {tasks} 个 Pod"
    priority = "Their priority is {priority}.", "它们的优先级是 {priority}。"
    if step.detail.tasks == 1:
        templates = "{job} is created", "{job} 被创建"
        priority = "It is one Pod with priority {priority}.", "它是一个优先级为 {priority} 的 Pod。"
    return Statement(_fill(step, *templates), (_fill(step, *priority),))


def _describe_replacement(step: Step) -> Statement:
    if step.detail.pod == step.detail.replaces:
        why = Words(
            "Its StatefulSet reuses the name of the old Pod.", "StatefulSet 沿用旧 Pod 的名字。"
        )
        return Statement(_fill(step, "{pod} is created again", "{pod} 被重新创建"), (why,))
    old = shorten_pod_key(step.detail.replaces)
    why = say("It replaces {x}, and has no node yet.", "它替换 {x}，还没有节点。", x=old)
    return Statement(_fill(step, "{pod} is created", "{pod} 被创建"), (why,))


def _describe_pop(step: Step) -> Statement:
    # A restarted scheduler counts the attempts from 1 again, so the number is not quoted.
    templates = "The scheduler takes {pod} from the queue", "调度器从队列中取出 {pod}"
    if step.detail.attempts > 1:
        templates = "The scheduler takes {pod} from the queue again", "调度器再次从队列中取出 {pod}"
    priority = _fill(step, "Its priority is {priority}.", "它的优先级是 {priority}。")
    return Statement(_fill(step, *templates), (priority,))


def _describe_assumption(step: Step) -> Statement:
    templates = "{pod} is assumed on {node}", "假定（assume）{pod} 在 {node} 上"
    if step.detail.score is not None:
        templates = (
            "{pod} is assumed on {node}, which scores {score}",
            "假定（assume）{pod} 在得分为 {score} 的 {node} 上",
        )
    return Statement(_fill(step, *templates), (ALREADY_COUNTED,))


def _describe_binding(step: Step) -> Statement:
    if step.detail.get("again"):
        return Statement(_fill(step, "{pod} is still on {machine}", "{pod} 仍在 {machine} 上"))
    title = _fill(step, "{pod} is bound to {machine}", "{pod} 绑定到 {machine}")
    why = Words("The API server has stored the binding.", "API 服务器已经保存了绑定。")
    if "by" in step.detail:
        why = Words("The scheduler has not chosen this node.", "这个节点不是调度器选的。")
    return Statement(title, (why, *warn_of_failed_node(step)))


def warn_of_failed_node(binding: Step) -> tuple[Words, ...]:
    """Return a sentence if a Pod is bound to a node whose failure is still undetected."""
    kube = _read_parts(binding)
    node = kube.nodes.get(binding.detail.machine) if kube else None
    if node is None or node.silent or (node.works and node.reachable):
        return ()
    return (describe_undetected_failure(binding.detail.machine),)


def describe_undetected_failure(*nodes: str) -> Words:
    """Return that some failed nodes still count as Ready."""
    return say(
        "{x} {does} not respond, but the control plane has not noticed yet.",
        "{x} 没有响应，但控制平面还没有发现。",
        x=list_few(nodes),
        does=inflect(len(nodes), "does", "do"),
    )


# -- Pods that wait --------------------------------------------------------------------------------


def _describe_refusal(step: Step) -> Statement:
    message = _fill(step, "FailedScheduling: {message}", "FailedScheduling：{message}")
    joins = say("It joins {x}.", "它进入{x}。", x=name_destination(step))
    return Statement(_fill(step, "{pod} must wait", "{pod} 只能等"), (message, joins))


def name_destination(step: Step) -> Words:
    """Return the part of the queue into which a step puts its Pod."""
    return QUEUES.get(step.detail.get("to", ""), Words("the queue", "队列"))


MOVE_TITLES = {
    events.BACKOFF_COMPLETE: ("The backoff of {pod} is over", "{pod} 的退避结束"),
    events.WILDCARD.label: (
        "{pod} has been unschedulable for 5 minutes",
        "{pod} 不可调度已达 5 分钟",
    ),
    events.FORCE_ACTIVATE.label: (
        "The victims of {pod} could not be deleted",
        "{pod} 的牺牲者未能删除",
    ),
}
"""The reasons to retry a Pod that are no change in the cluster."""


def _describe_move(step: Step) -> Statement:
    change = "{event} may help {pod}", "{event} 也许能帮到 {pod}"
    title = _fill(step, *MOVE_TITLES.get(step.detail.event, change))
    kube = _read_parts(step)
    if kube and step.detail.pod not in kube.pods:
        late = Words(
            "The scheduler has not heard of its deletion yet.", "调度器还不知道它已被删除。"
        )
        return Statement(title, (late,))
    return Statement(title, (say("It moves to {x}.", "它转到{x}。", x=name_destination(step)),))


def _describe_nomination(step: Step) -> Statement:
    victims = list_few([shorten_pod_key(victim) for victim in step.detail.victims])
    title = say("{pod} preempts {x}", "{pod} 抢占（preempt）{x}", pod=_name_pod(step), x=victims)
    templates = (
        "It is nominated for {node}, but not bound yet.",
        "它被提名到 {node}，还没有绑定。",
    )
    return Statement(title, (_fill(step, *templates),))


# -- Pods that leave -------------------------------------------------------------------------------


def _explain_deletion(step: Step) -> Words:
    if step.detail.why == "preempt" and step.detail.get("by"):
        return _fill(step, "It must make room for {by}.", "它必须给 {by} 让位。")
    return DELETION_REASONS[step.detail.why]


def _describe_termination(step: Step) -> Statement:
    why = _explain_deletion(step)
    if not step.detail.node:
        title = _fill(step, "{pod} is deleted before it has a node", "{pod} 在得到节点之前被删除")
        return Statement(title, (why,))
    if not step.detail.grace_s:
        title = _fill(step, "{pod} is removed from {node}", "{pod} 被从 {node} 上移除")
        return Statement(title, (why, Words("It has no grace period.", "它没有宽限期。")))
    title = _fill(step, "{pod} is terminating on {node}", "{pod} 正在 {node} 上终止")
    remarks = [why]
    if step.detail.why == "taint":
        title = _fill(
            step,
            "A NoExecute taint evicts {pod} from {node}",
            "NoExecute 污点把 {pod} 从 {node} 驱逐",
        )
        remarks = []
    kube = _read_parts(step)
    obstacle = describe_unconfirmed_end(kube, step.detail.node) if kube else None
    rule = _fill(
        step,
        "Its grace period is {grace_s} s, and a terminating Pod keeps its resources.",
        "它的宽限期是 {grace_s} 秒；正在终止的 Pod 仍占用资源。",
    )
    return Statement(title, (*remarks, obstacle or rule))


EVICTION_TITLES = {
    "taint": (
        "{pod} is evicted from {machine} by a NoExecute taint",
        "{pod} 因 NoExecute 污点被从 {machine} 驱逐",
    ),
    "drain": ("{pod} is evicted from {machine} by a drain", "{pod} 因腾空操作被从 {machine} 驱逐"),
}
"""A slide has only the title, so that must name the cause."""


def _describe_loss(step: Step) -> Statement:
    if templates := EVICTION_TITLES.get(step.detail.get("why", "")):
        return Statement(_fill(step, *templates))
    why = DELETION_REASONS.get(step.detail.get("why", ""))
    if why:
        return Statement(
            _fill(step, "{pod} is gone from {machine}", "{pod} 从 {machine} 上消失"), (why,)
        )
    rule = Words(
        "Marking a node as unreachable does not remove its Pods.",
        "节点被判为不可达，并不会移除上面的 Pod。",
    )
    return Statement(
        _fill(step, "{pod} stays bound to {machine}", "{pod} 仍绑定在 {machine} 上"), (rule,)
    )


def _describe_failure(step: Step) -> Statement:
    title = _fill(step, "{pod} has failed on {machine}", "{pod} 在 {machine} 上失败")
    # Runs that were saved up to 0.7.0 do not have the kubelet's reason.
    why = step.frame.more.get("failure", "").rstrip(".") if step.frame else ""
    if not why:
        return Statement(title)
    return Statement(title, (say("The kubelet reports {x}.", "kubelet 报告 {x}。", x=why),))


def _describe_preemption(step: Step) -> Statement:
    title = _fill(step, "{pod} was evicted from {machine}", "{pod} 被从 {machine} 驱逐")
    kube = _read_parts(step)
    # The step names the preemptor's task, whose Pod may have been deleted or placed elsewhere.
    for key, pod in kube.pods.items() if kube else ():
        if pod.task == step.detail.by and pod.nominated == step.detail.machine:
            templates = "It has made room for {x}.", "它给 {x} 让出了位置。"
            return Statement(title, (say(*templates, x=shorten_pod_key(key)),))
    return Statement(title, (DELETION_REASONS["preempt"],))


def _describe_deletion(step: Step) -> Statement:
    if step.detail.get("machine"):
        title = _fill(step, "{pod} is gone from {machine}", "{pod} 从 {machine} 上消失")
        return Statement(title, (DELETION_REASONS["delete"],))
    why = Words("No controller owns it.", "它没有属主控制器。")
    return Statement(_fill(step, "{pod} is not replaced", "{pod} 不会被替换"), (why,))


# -- nodes and the control plane -------------------------------------------------------------------


def _describe_command(step: Step) -> Statement:
    if step.detail.problem:
        title = _fill(step, "{order} is rejected", "{order} 被拒绝")
        return Statement(title, (_fill(step, "{problem}", "{problem}"),))
    return Statement(_fill(step, "An administrator runs {order}", "有人操作：{order}"))


def _describe_crash(step: Step) -> Statement:
    title = _fill(step, "{actor} fails", "{actor} 失效")
    count = len(step.detail.pods)
    if not count:
        return Statement(title, (ONLY_HEARTBEATS,))
    stop = inflect(count, "stops", "stop")
    loss = Words(f"{plural(count, 'running Pod')} {stop}.", f"{count} 个运行中的 Pod 随之停止。")
    return Statement(title, (loss, ONLY_HEARTBEATS))


def _describe_cut(step: Step) -> Statement:
    title = _fill(step, "{actor} is cut off", "{actor} 失联")
    rule = Words(
        "A node needs no control plane to run its Pods, but its heartbeats no longer arrive.",
        "节点运行 Pod 不需要控制平面，但它的心跳无法送达。",
    )
    return Statement(title, (rule,))


def _describe_scheduler_start(step: Step) -> Statement:
    kube = _read_parts(step)
    remark = Words(
        "A scheduler rebuilds its cache and its queue from the API server.",
        "调度器根据 API 服务器的数据重建缓存和队列。",
    )
    if kube and not kube.apiserver.works:
        remark = Words(
            "It cannot read any Pod, because the API server is down.",
            "API 服务器已停止，所以它读不到任何 Pod。",
        )
    return Statement(Words("The scheduler is back", "调度器恢复"), (remark,))


def _describe_end(step: Step) -> Statement:
    title = Words("The run ends", "运行结束")
    kube = _read_parts(step)
    if kube is None:
        # The step's own count includes the Pods of unreachable nodes, which are not pending.
        return Statement(title)
    count = sum(not pod.node for pod in kube.pods.values())
    pods = f"{plural(count, 'Pod')} {inflect(count, 'is', 'are')}"
    return Statement(title, (Words(f"{pods} pending.", f"有 {count} 个 Pod 在等待。"),))


SENTENCES: dict[str, Say] = {
    "submit": _describe_submission,
    "create": _describe_replacement,
    "pop": _describe_pop,
    "assume": _describe_assumption,
    "place": _describe_binding,
    "start": _make_describer(
        ("{pod} runs on {actor}", "{pod} 在 {actor} 上运行"),
        ("The kubelet has started its containers.", "kubelet 已启动它的容器。"),
    ),
    "refuse": _describe_refusal,
    "move": _describe_move,
    "nominate": _describe_nomination,
    "denominate": _make_describer(
        ("{pod} loses its nomination for {node}", "{pod} 失去对 {node} 的提名"),
        ("{by} has a higher priority.", "{by} 的优先级更高。"),
    ),
    "permit_wait": _make_describer(
        ("{plugin} makes {pod} wait", "{plugin} 让 {pod} 等待"),
        ("Its resources on {node} are reserved.", "它在 {node} 上的资源已被预留。"),
    ),
    "bind_failed": _make_describer(
        ("Binding {pod} to {node} fails", "{pod} 绑定到 {node} 失败"),
        ("The error is “{why}”.", "错误是“{why}”。"),
    ),
    "gate": _make_describer(
        ("{pod} is held back by the plugin {plugin}", "{pod} 被插件 {plugin} 门控"),
        ("The scheduler does not consider a gated Pod.", "调度器不处理被门控的 Pod。"),
    ),
    "terminate": _describe_termination,
    "preempt": _describe_preemption,
    "lost": _describe_loss,
    "fail": _describe_failure,
    "finish": _make_describer(("{pod} has finished on {machine}", "{pod} 在 {machine} 上运行结束")),
    "delete": _describe_deletion,
    "order": _describe_command,
    "node_crash": _describe_crash,
    "node_join": _make_describer(("{actor} joins the cluster", "{actor} 加入集群")),
    "node_restart": _make_describer(("{actor} is powered on again", "{actor} 重新开机")),
    "node_cut_off": _describe_cut,
    "node_back": _make_describer(("{actor} is reachable again", "{actor} 又联系上了")),
    "machine_down": _make_describer(
        ("{actor} is marked as unreachable", "{actor} 被判为不可达"),
        ("No heartbeat has arrived within the grace period.", "宽限期内没有收到它的心跳。"),
    ),
    "machine_up": _make_describer(
        ("{actor} is Ready again", "{actor} 重新就绪"),
        ("Its heartbeat has arrived.", "它的心跳已送达。"),
    ),
    "scheduler_down": _make_describer(
        ("The scheduler fails", "调度器失效"),
        ("Only pending Pods need the scheduler.", "只有等待中的 Pod 才需要调度器。"),
    ),
    "scheduler_up": _describe_scheduler_start,
    "apiserver_down": _make_describer(
        ("The API server fails", "API 服务器失效"),
        (
            "Without it, no Pod can be created, bound or deleted.",
            "没有它，就无法创建、绑定或删除 Pod。",
        ),
    ),
    "apiserver_up": _make_describer(("The API server is back", "API 服务器恢复")),
    "end": _describe_end,
}
"""Kind of step → the function for its words."""
