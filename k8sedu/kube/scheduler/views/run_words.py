"""The captions for the steps of a run of the scheduler. Messages of the scheduler are quoted
unchanged.
"""

from __future__ import annotations

from collections.abc import Callable

from k8sedu.kube.scheduler.views.cycle_words import join_names
from k8sedu.language import Words, plural, say
from k8sedu.trace import Frozen, Step
from k8sedu.workload.views.captions import caption as common

Say = Callable[[Frozen, str], Words]

QUEUES = {
    "active": Words("the active queue", "活跃队列（active）"),
    "backoff": Words("the backoff queue", "退避队列（backoff）"),
    "unschedulable": Words("the unschedulable Pods", "不可调度的 Pod 之列"),
}


def shorten_pod_key(key: str) -> str:
    """Return the name of a Pod, with its namespace unless it is the default one.

    >>> shorten_pod_key("default/web-0"), shorten_pod_key("shop/web-0")
    ('web-0', 'shop/web-0')
    """
    return key.removeprefix("default/")


def caption(step: Step) -> Words:
    """Return the caption for a step of a run.

    >>> caption(Step(0, 0, "start", "n1", Frozen(pod="default/web-0"), None)).en
    '**web-0 runs on n1:** its kubelet has started the containers.'
    """
    if "caption" in step.detail:
        return Words(*step.detail.caption)  # from the record of the script
    if step.kind == "lost" and step.detail.get("why") in DELETION_REASONS:
        return _describe_removal(step.detail)  # its node has not failed
    if step.kind == "lost":
        return _describe_stranded_pod(step.detail)
    if step.kind == "fail":
        return _describe_failure(step)
    describe = SENTENCES.get(step.kind)
    return describe(step.detail, step.actor) if describe else common(step)


def _name_pod(detail: Frozen) -> str:
    """Return the name of a step's Pod. Some steps of older runs name only the task."""
    return shorten_pod_key(detail.get("pod") or detail.task.removesuffix("/0"))


def _describe_replacement(detail: Frozen, _: str) -> Words:
    pod = shorten_pod_key(detail.pod)
    old = shorten_pod_key(detail.replaces)
    if pod == old:
        return Words(
            f"**{pod} is created again:** its StatefulSet reuses the name of the old Pod.",
            f"**{pod} 被重新创建：** StatefulSet 沿用旧 Pod 的名字。",
        )
    return Words(
        f"**{pod} is created:** it replaces {old}, and has no node yet.",
        f"**{pod} 被创建：** 它替换 {old}，还没有节点。",
    )


def _describe_submission(detail: Frozen, _: str) -> Words:
    if detail.tasks == 1:
        return Words(
            f"**The Pod {detail.job} is created,** with priority {detail.priority} and without a"
            " node.",
            f"**Pod {detail.job} 被创建，** 优先级 {detail.priority}，还没有节点。",
        )
    return Words(
        f"**{detail.tasks} Pods of {detail.job} are created,** with priority {detail.priority} and"
        " without a node.",
        f"**创建 {detail.job} 的 {detail.tasks} 个 Pod，** 优先级 {detail.priority}，都还没有节点。",
    )


def _describe_end(detail: Frozen, _: str) -> Words:
    pods = "1 Pod is" if detail.waiting == 1 else f"{detail.waiting} Pods are"
    return Words(
        f"**The end of the run:** {pods} pending.",
        f"**运行结束；** 还有 {detail.waiting} 个 Pod 在等待。",
    )


def _describe_pop(detail: Frozen, _: str) -> Words:
    pod = shorten_pod_key(detail.pod)
    number = detail.attempts
    times_en = "for the first time" if number == 1 else f"for the {_format_ordinal(number)} time"
    times_zh = "第一次" if number == 1 else f"第 {number} 次"
    return Words(
        f"**The scheduler takes {pod} from the queue** {times_en}; its priority is"
        f" {detail.priority}.",
        f"**调度器{times_zh}从队列中取出 {pod}；** 优先级 {detail.priority}。",
    )


def _format_ordinal(number: int) -> str:
    ending = (
        "th" if 10 <= number % 100 <= 20 else {1: "st", 2: "nd", 3: "rd"}.get(number % 10, "th")
    )
    return f"{number}{ending}"


def _describe_assumption(detail: Frozen, _: str) -> Words:
    pod = shorten_pod_key(detail.pod)
    score = detail.score
    why = (
        Words("the only feasible node", "唯一可行的节点")
        if score is None
        else Words(f"score {score}", f"{score} 分")
    )
    return Words(
        f"**{pod} is assumed on {detail.node}** ({why.en}). The next Pod already takes it into"
        " account; the binding is not finished yet.",
        f"**假定（assume）{pod} 在 {detail.node} 上**（{why.zh}）。下一个 Pod 已经看得到它，"
        "绑定还没有完成。",
    )


def _describe_binding(detail: Frozen, _: str) -> Words:
    if detail.get("again"):
        return Words(
            f"**{shorten_pod_key(detail.pod)} is still on {detail.machine}.**",
            f"**{shorten_pod_key(detail.pod)} 仍在 {detail.machine} 上。**",
        )
    if "by" in detail:
        return Words(
            f"**{shorten_pod_key(detail.pod)} is bound to {detail.machine},** but not by the scheduler.",
            f"**{shorten_pod_key(detail.pod)} 绑定到 {detail.machine}，** 但不是调度器做的。",
        )
    return Words(
        f"**{shorten_pod_key(detail.pod)} is bound to {detail.machine}:** the API server has stored it.",
        f"**{shorten_pod_key(detail.pod)} 绑定到 {detail.machine}：** API 服务器已经记下。",
    )


def _describe_refusal(detail: Frozen, _: str) -> Words:
    queue = QUEUES.get(detail.get("to", ""), Words("the queue", "队列"))
    pod = shorten_pod_key(detail.pod)
    return Words(
        f"**{pod} must wait:** FailedScheduling, {detail.message} It joins {queue.en}.",
        f"**{pod} 只能等：** FailedScheduling，{detail.message} 它进入{queue.zh}。",
    )


def _describe_move(detail: Frozen, _: str) -> Words:
    queue = QUEUES[detail.to]
    pod = shorten_pod_key(detail.pod)
    return Words(
        f"**{detail.event} may help {pod}:** it moves to {queue.en}.",
        f"**{detail.event} 也许能帮到 {pod}：** 它转到{queue.zh}。",
    )


def _describe_nomination(detail: Frozen, _: str) -> Words:
    victims = [shorten_pod_key(victim) for victim in detail.victims]
    pod = shorten_pod_key(detail.pod)
    english = (
        f"**{pod} preempts {join_names(victims)}:** it is nominated for {detail.node}, but"
        " not bound yet. The victims must terminate first."
    )
    chinese = (
        f"**{pod} 抢占（preempt）{join_names(victims, language='zh')}：** 它被提名到"
        f" {detail.node}，还没有绑定。牺牲者必须先终止。"
    )
    return Words(english, chinese)


DELETION_REASONS = {
    "preempt": Words("to make room", "为了让位"),
    "taint": Words("because of a taint", "因为污点"),
    "drain": Words("because its node is being drained", "因为节点要腾空"),
    "evict": Words("because a user evicted it", "因为用户驱逐了它"),
    "delete": Words("because a user deleted it", "因为用户删除了它"),
}


def _describe_termination(detail: Frozen, _: str) -> Words:
    why = DELETION_REASONS.get(detail.why, Words("", ""))
    if detail.why == "taint":
        return Words(
            f"**A NoExecute taint evicts {shorten_pod_key(detail.pod)} from {detail.node}:** the Pod is"
            " terminating until its kubelet confirms the end.",
            f"**NoExecute 污点把 {shorten_pod_key(detail.pod)} 从 {detail.node} 驱逐：** 在 kubelet"
            " 确认之前，该 Pod 处于“正在终止”状态。",
        )
    pod = shorten_pod_key(detail.pod)
    if not detail.node:
        return Words(f"**{pod} leaves the queue,** {why.en}.", f"**{pod} 离开队列，** {why.zh}。")
    english = (
        f"**{pod} is terminating on {detail.node},** {why.en}; it has"
        f" {detail.grace_s} s. Until then it keeps its resources."
    )
    chinese = (
        f"**通知 {detail.node} 上的 {pod} 结束，** {why.zh}；它有 {detail.grace_s}"
        " 秒。在此之前它仍占用资源。"
    )
    return Words(english, chinese)


def _describe_stranded_pod(detail: Frozen) -> Words:
    task = _name_pod(detail)
    return Words(
        f"**{task} stays bound to {detail.machine}:** it is evicted only when its toleration ends.",
        f"**{task} 仍绑定在 {detail.machine} 上：** 容忍时间结束后才会被驱逐。",
    )


def _describe_failure(step: Step) -> Words:
    """Runs that were saved up to 0.7.0 do not have the kubelet's reason."""
    templates = "**{pod} has failed on {node}.**", "**{pod} 在 {node} 上失败。**"
    why = step.frame.more.get("failure", "").rstrip(".") if step.frame else ""
    if why:
        templates = "**{pod} has failed on {node}:** {why}.", "**{pod} 在 {node} 上失败：** {why}。"
    return say(*templates, pod=_name_pod(step.detail), node=step.detail.machine, why=why)


def _describe_removal(detail: Frozen) -> Words:
    pod = _name_pod(detail)
    why = DELETION_REASONS[detail.why]
    if detail.why in {"taint", "drain"}:
        cause = (
            Words("a NoExecute taint", "NoExecute 污点")
            if detail.why == "taint"
            else Words("a drain", "腾空操作")
        )
        return Words(
            f"**{pod} is evicted from {detail.machine} by {cause.en}.**",
            f"**{pod} 因 {cause.zh}被从 {detail.machine} 驱逐。**",
        )
    return Words(
        f"**{pod} is gone from {detail.machine},** {why.en}.",
        f"**{pod} 从 {detail.machine} 上消失，** {why.zh}。",
    )


def _describe_preemption(detail: Frozen, _: str) -> Words:
    pod = _name_pod(detail)
    preemptor = detail.by.removesuffix("/0")
    return Words(
        f"**{pod} was evicted from {detail.machine}** to make room for"
        f" {preemptor or 'a higher-priority Pod'}.",
        f"**{pod} 被从 {detail.machine} 驱逐，** 给 {preemptor or '优先级更高的 Pod'} 让位。",
    )


def _describe_deletion(detail: Frozen, _: str) -> Words:
    pod = _name_pod(detail)
    machine = detail.get("machine", "")
    if machine:
        return Words(
            f"**{pod} is gone from {machine}:** a user deleted it.",
            f"**{pod} 从 {machine} 上消失：** 用户删除了它。",
        )
    return Words(
        f"**{pod} is not replaced: no controller owns it.**",
        f"**{pod} 不会被替换：它没有属主控制器。**",
    )


def _describe_command(detail: Frozen, _: str) -> Words:
    if detail.problem:
        return Words(
            f"**{detail.order}** is rejected: {detail.problem}",
            f"**{detail.order}** 被拒绝：{detail.problem}",
        )
    return Words(f"**An administrator runs {detail.order}.**", f"**有人操作：{detail.order}。**")


def _describe_crash(detail: Frozen, actor: str) -> Words:
    pod_count = len(detail.pods)
    return Words(
        f"**{actor} fails** with {plural(pod_count, 'Pod')}. The control plane notices only after its"
        " heartbeats have been missing for a while.",
        f"**{actor} 失效，** 上面有 {pod_count} 个 Pod。控制平面要等心跳缺失一段时间后才会发现。",
    )


def _make_describer(english: str, chinese: str) -> Say:
    """Return a function that fills the actor and a few details into a sentence."""

    def describe(detail: Frozen, actor: str) -> Words:
        values = {
            **detail,
            "actor": actor,
            "pod": shorten_pod_key(str(detail.get("pod", ""))),
            "by": shorten_pod_key(str(detail.get("by", ""))),
        }
        return Words(english.format(**values), chinese.format(**values))

    return describe


SENTENCES: dict[str, Say] = {
    "submit": _describe_submission,
    "create": _describe_replacement,
    "pop": _describe_pop,
    "assume": _describe_assumption,
    "place": _describe_binding,
    "start": _make_describer(
        "**{pod} runs on {actor}:** its kubelet has started the containers.",
        "**{pod} 在 {actor} 上运行：** kubelet 已启动容器。",
    ),
    "refuse": _describe_refusal,
    "move": _describe_move,
    "nominate": _describe_nomination,
    "denominate": _make_describer(
        "**{pod} loses its nomination for {node}:** {by} has a higher priority.",
        "**{pod} 失去对 {node} 的提名：** {by} 的优先级更高。",
    ),
    "terminate": _describe_termination,
    "preempt": _describe_preemption,
    "permit_wait": _make_describer(
        "**{plugin} makes {pod} wait;** its resources on {node} stay reserved.",
        "**{plugin} 让 {pod} 等待，** 在 {node} 上的资源保留。",
    ),
    "bind_failed": _make_describer(
        "**{pod} is not bound to {node}:** {why}. Its resources are free again.",
        "**{pod} 最终没有绑定到 {node}：** {why}。资源又空了出来。",
    ),
    "gate": _make_describer(
        "**{plugin} gates {pod}:** the scheduler does not consider it.",
        "**{pod} 被 {plugin} 门控：** 调度器暂不处理它。",
    ),
    "order": _describe_command,
    "node_crash": _describe_crash,
    "node_join": _make_describer("**{actor} joins the cluster.**", "**{actor} 加入集群。**"),
    "node_restart": _make_describer("**{actor} is powered on again.**", "**{actor} 重新开机。**"),
    "node_cut_off": _make_describer(
        "**{actor} is unreachable.** Its Pods keep running.",
        "**{actor} 联系不上。** 上面的 Pod 照常运行。",
    ),
    "node_back": _make_describer("**{actor} is reachable again.**", "**{actor} 又联系上了。**"),
    "machine_down": _make_describer(
        "**{actor} has sent no heartbeat for too long:** it is tainted as unreachable, and its"
        " Pods stay until their toleration ends.",
        "**{actor} 太久没有心跳：** 打上 unreachable 污点，上面的 Pod 保留到容忍时间结束。",
    ),
    "machine_up": _make_describer(
        "**{actor} sends heartbeats again.** The node controller will remove its taint.",
        "**{actor} 又有了心跳。** 节点控制器随后会去掉它的污点。",
    ),
    "scheduler_down": _make_describer(
        "**The scheduler fails.** Running Pods keep running; new Pods stay pending.",
        "**调度器失效。** 已有的 Pod 继续运行，新的 Pod 一直等待。",
    ),
    "scheduler_up": _make_describer(
        "**The scheduler is back** and rebuilds its cache.", "**调度器恢复，** 重建缓存。"
    ),
    "apiserver_down": _make_describer(
        "**The API server fails.** No component receives any changes.",
        "**API 服务器失效。** 所有组件都收不到变更。",
    ),
    "apiserver_up": _make_describer("**The API server is back.**", "**API 服务器恢复。**"),
    "delete": _describe_deletion,
    "end": _describe_end,
}
"""Kind of step → the function for its caption."""
