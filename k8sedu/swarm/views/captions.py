"""Captions for the steps of Swarm: one sentence each on what happens and why. The common captions
of all schedules are in `k8sedu.workload.views.captions`.
"""

from collections.abc import Callable

from k8sedu.language import Words, plural
from k8sedu.swarm.mode.updater import PAUSED, ROLLED_BACK
from k8sedu.text.templates import translate_by_template
from k8sedu.trace import Frozen, Step
from k8sedu.workload.views.captions import caption as common

type Say = Callable[[Frozen, str], Words]


def caption(step: Step) -> Words:
    """Return the caption for a step.

    >>> caption(Step(0, 0, "manager_down", "manager", Frozen(running=9), None)).en
    '**The manager fails.** 9 containers keep running, but docker run gets no response.'
    """
    describe = SENTENCES.get(step.kind)
    return describe(step.detail, step.actor) if describe else common(step)


def _describe_submission(detail: Frozen, actor: str) -> Words:
    if detail.get("order") == "update":
        return Words(
            f"**{actor} updates the service to {detail.image}** (version {detail.version}). The"
            " slots are updated one after the other.",
            f"**{actor} 把服务更新为 {detail.image}**（第 {detail.version} 版）。槽位逐个更换。",
        )
    if "order" in detail:
        tasks = f"{detail.replicas} × {detail.image}"
        return Words(
            f"**{actor} creates the service {detail.job}:** {tasks}. The managers start its tasks.",
            f"**{actor} 创建服务 {detail.job}：** {tasks}。管理者启动它的任务。",
        )
    tasks = "one container" if detail.tasks == 1 else f"{detail.tasks} containers"
    return Words(
        f"**{detail.user} calls docker run:** {tasks} of {detail.job}.",
        f"**{detail.user} 输入 docker run：** {detail.job} 的 {detail.tasks} 个容器。",
    )


def _describe_placement(detail: Frozen, _: str) -> Words:
    if detail.get("rescheduled"):
        return Words(
            f"**{detail.task} is restarted on {detail.machine},** because it has"
            " reschedule:on-node-failure.",
            f"**{detail.task} 在 {detail.machine} 上重新启动，** 因为它带有"
            " reschedule:on-node-failure。",
        )
    return Words(
        f"**{detail.task} is assigned to {detail.machine}.**",
        f"**{detail.task} 分配给 {detail.machine}。**",
    )


def _describe_refusal(detail: Frozen, _: str) -> Words:
    reasons = ", ".join(f"{count} × {reason}" for reason, count in detail.reasons.items())
    return Words(
        f"**No host for {detail.task}:** {reasons or 'the manager knows no hosts'}.",
        f"**{detail.task} 没有可用的主机：** {reasons or '管理者不知道任何主机'}。",
    )


def _describe_task_end(detail: Frozen, _: str) -> Words:
    return Words(
        f"**{detail.task} has ended on {detail.machine}.**",
        f"**{detail.task} 在 {detail.machine} 上结束。**",
    )


def _describe_task_failure(detail: Frozen, _: str) -> Words:
    return Words(
        f"**{detail.task} fails on {detail.machine}.** A new task takes its slot after the restart"
        " delay.",
        f"**{detail.task} 在 {detail.machine} 上失败。** 经过重启延迟后，新的任务接替它的槽位。",
    )


def _describe_manager_down(detail: Frozen, actor: str) -> Words:
    if "running" in detail:
        return Words(
            "**The manager fails.**"
            f" {plural(detail.running, 'container keeps', 'containers keep')} running, but docker"
            " run gets no response.",
            f"**管理者失效。** {detail.running} 个容器照常运行，但 docker run 得不到响应。",
        )
    quorum_note = (
        Words("A majority remains.", "仍有多数派。")
        if detail.quorum
        else Words("The majority is lost.", "不再有多数派。")
    )
    return Words(f"**{actor} fails.** {quorum_note.en}", f"**{actor} 失效。** {quorum_note.zh}")


def _describe_no_answer(detail: Frozen, _: str) -> Words:
    return Words(
        f"**{detail.tasks} × docker run failed:** {detail.message}",
        f"**{detail.tasks} 次 docker run 失败：** {detail.message}",
    )


def _describe_manager_up(detail: Frozen, actor: str) -> Words:
    if "known" in detail:
        english = "**The manager is back, but has no data.** It reads the hosts one by one."
        return Words(english, "**管理者恢复，但一无所知。** 它逐台询问主机。")
    quorum_note = (
        Words("A majority is up.", "已有多数派。")
        if detail.quorum
        else Words("Still no majority.", "仍然没有多数派。")
    )
    return Words(f"**{actor} is back.** {quorum_note.en}", f"**{actor} 恢复。** {quorum_note.zh}")


def _describe_refresh(detail: Frozen, actor: str) -> Words:
    containers = plural(detail.containers, "container")
    hosts = plural(detail.known, "host")
    return Words(
        f"**{actor} reports {containers}.** The manager knows {hosts} again.",
        f"**{actor} 上报 {detail.containers} 个容器。** 管理者重新掌握了 {detail.known} 台主机。",
    )


def _describe_engine_lost(detail: Frozen, _: str) -> Words:
    if detail.policy:
        reaction = Words("It starts them on other hosts.", "它在其他主机上启动它们。")
    else:
        reaction = Words("It does nothing: rescheduling is off.", "它什么也不做：默认不重新调度。")
    containers = plural(detail.containers, "container")
    return Words(
        f"**The manager notices that {detail.machine} is gone,** and {containers} with it."
        f" {reaction.en}",
        f"**管理者发现 {detail.machine} 已失效，** 同时失去 {detail.containers} 个容器。{reaction.zh}",
    )


def _describe_new_leader(detail: Frozen, actor: str) -> Words:
    tasks = plural(detail.tasks, "task")
    return Words(
        f"**{actor} leads in term {detail.term}.** It knows {tasks} from the log and continues.",
        f"**{actor} 在任期 {detail.term} 领导。** 它从日志里知道 {detail.tasks} 个任务，继续工作。",
    )


def _describe_leader_lost(detail: Frozen, actor: str) -> Words:
    no_election = Words(
        "Without a majority, no new leader can be elected.", "没有多数派，选不出新的。"
    )
    consequence = (
        Words("The others elect a new one.", "其余的会选出新的。") if detail.quorum else no_election
    )
    return Words(
        f"**The leader {actor} is gone.** {plural(detail.running, 'task keeps', 'tasks keep')}"
        f" running. {consequence.en}",
        f"**领导者 {actor} 失效。** {detail.running} 个任务照常运行。{consequence.zh}",
    )


def _make_node_caption(state: Words) -> Say:
    """Return a caption function. `state` must close the bold text that the node's name opens."""

    def describe(_: Frozen, actor: str) -> Words:
        return Words(f"**{actor} {state.en}", f"**{actor} {state.zh}")

    return describe


def _describe_update_status(detail: Frozen, actor: str) -> Words:
    english, chinese = STATUS[detail.status]
    reason = translate_by_template(detail.message, FAILURES) or Words("", "")
    return Words(f"**{actor}: {english}**{reason.en}", f"**{actor}：{chinese}**{reason.zh}")


def _describe_task_state(detail: Frozen, actor: str) -> Words:
    english, chinese = STATES[detail.state]
    node_note = f" ({actor})" if actor else ""
    return Words(
        f"**{detail.task}{node_note} {english}**", f"**{detail.task}{node_note} {chinese}**"
    )


def _describe_desired_state(detail: Frozen, actor: str) -> Words:
    english, chinese = DESIRED.get(detail.desired, DESIRED["shutdown"])
    return Words(
        f"**{detail.task} on {actor} {english}**", f"**{actor} 上的 {detail.task} {chinese}**"
    )


def _describe_running_task(detail: Frozen, actor: str) -> Words:
    return Words(
        f"**{detail.task} runs on {actor},** in version {detail.version}.",
        f"**{detail.task} 在 {actor} 上运行，** 版本 {detail.version}。",
    )


def _describe_refused_order(detail: Frozen, actor: str) -> Words:
    return Words(
        f"**{actor} gets an error:** {detail.message}",
        f"**{actor} 得到一个错误：** {detail.message}",
    )


def _describe_scaling(detail: Frozen, _: str) -> Words:
    return Words(
        f"**The desired number of tasks of {detail.service} is now {detail.replicas}.**",
        f"**{detail.service} 的期望任务数现在是 {detail.replicas}。**",
    )


FAILED_TASK = Words(" Task {task} has failed or ended too early.", "任务 {task} 失败或过早结束。")
FAILURES = {ROLLED_BACK: FAILED_TASK, PAUSED: FAILED_TASK}
"""Maps Docker's message about a stopped update to a sentence about the task that stopped the
update.
"""
STATUS = {
    "updating": Words("the update begins.", "开始更新。"),
    "paused": Words(
        "the update is paused; some tasks are new, some old.", "更新暂停，服务停在新旧各半的状态。"
    ),
    "completed": Words("the update is complete.", "更新完成。"),
    "rollback_started": Words("the service returns to the previous version.", "回滚到之前的版本。"),
    "rollback_paused": Words("the rollback is paused.", "回滚暂停。"),
    "rollback_completed": Words("the rollback is complete.", "回滚完成。"),
}
STATES = {
    "new": Words("has been created.", "已创建。"),
    "pending": Words("is waiting for a node.", "等待节点。"),
    "assigned": Words("is assigned.", "已分配。"),
    "accepted": Words("is accepted by its node.", "已被节点接受。"),
    "preparing": Words("is being prepared: the node pulls the image.", "正在准备：拉取镜像。"),
    "ready": Words("is ready and is waiting for the start command.", "已就绪，等待启动的指令。"),
    "starting": Words("starts.", "正在启动。"),
    "running": Words("is running.", "报告正在运行。"),
    "complete": Words("has finished.", "已完成工作。"),
    "shutdown": Words("is shut down.", "已关闭。"),
    "failed": Words("has failed.", "已失败。"),
    "rejected": Words("was rejected by its node.", "被节点拒绝。"),
    "orphaned": Words("is orphaned.", "成为孤儿。"),
}
NODE_DOWN = Words(
    "has missed its heartbeats:** the managers mark it as down and start its tasks on other nodes.",
    "太久没有发送心跳：** 管理者将它标记为失效，并在其他节点上启动它的任务。",
)
NODE_UNKNOWN = Words(
    "is unknown** to the new leader until it reports.",
    "的状态未知，** 直到它向新的领导者发送报告。",
)
DESIRED = {
    "shutdown": Words("must stop.", "被要求停止。"),
    "running": Words("may start.", "被要求运行。"),
    "ready": Words("must become ready.", "被要求就绪。"),
}
SENTENCES: dict[str, Say] = {
    "submit": _describe_submission,
    "place": _describe_placement,
    "refuse": _describe_refusal,
    "finish": _describe_task_end,
    "fail": _describe_task_failure,
    "manager_down": _describe_manager_down,
    "manager_up": _describe_manager_up,
    "no_answer": _describe_no_answer,
    "refresh": _describe_refresh,
    "engine_lost": _describe_engine_lost,
    "become_leader": _describe_new_leader,
    "leader_lost": _describe_leader_lost,
    "manager_resigned": _describe_leader_lost,
    "node_down": _make_node_caption(NODE_DOWN),
    "node_unknown": _make_node_caption(NODE_UNKNOWN),
    "update_status": _describe_update_status,
    "task_state": _describe_task_state,
    "desired_state": _describe_desired_state,
    "task_running": _describe_running_task,
    "order_refused": _describe_refused_order,
    "scale": _describe_scaling,
    "start": lambda _, __: Words("**The managers and nodes start.**", "**管理者和节点启动。**"),
    "end": lambda _, __: Words("**The run ends.**", "**运行结束。**"),
}
"""Kind of step → function that returns its caption."""
