"""The guarantees for every run of Swarm, by name.

Each predicate checks one step and the frame before it. It returns an empty string if the guarantee
holds, and otherwise one sentence. The same list is used for tests, students' runs and homework. The
list contains two well-known claims: `containers_outlive_managers`, and its downside,
`no_decision_without_manager`. Both hold in both kinds of Swarm.

`frame.more` is the part of a frame that is specific to Swarm. `STATES` ranks the states of a task
in the order of its life, so a desired state up to "running" means that the task should run.

Source: the guarantees in Docker's documentation (services, rolling updates), and moby/swarmkit,
design/task_model.md.
"""

from collections.abc import Callable, Iterator
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.swarm.mode.task import STATES
from k8sedu.trace import Frozen, Step, Trace


class UnknownInvariantError(K8sEduError, ValueError):
    """Raised for an unknown invariant."""


class Violation(NamedTuple):
    """A broken guarantee: its name, a message, and the step."""

    name: str
    message: str
    step: int

    def __str__(self) -> str:
        return f"{self.name} at step {self.step}: {self.message}"


class Invariant(NamedTuple):
    """One guarantee."""

    name: str
    says: Words
    predicate: Callable[[Frozen, Step], str]


# -- both kinds ------------------------------------------------------------------------------------


def containers_outlive_managers(before: Frozen, step: Step) -> str:
    """Check that the loss of a manager does not stop any container."""
    if step.kind not in {"manager_down", "leader_lost", "manager_resigned"} or step.frame is None:
        return ""
    if running(before) == running(step.frame):
        return ""
    return (
        f"{step.kind} changed the running tasks from {sorted(running(before))} to"
        f" {sorted(running(step.frame))}."
    )


def no_decision_without_manager(before: Frozen, step: Step) -> str:
    """Check that no task is placed while there is no leader."""
    if step.kind != "place":
        return ""
    leader = before.more.manager if before.more.mode == "classic" else before.more.leader
    return "" if leader else f"{step.detail.task} was placed while there was no leader."


def nothing_runs_on_a_lost_machine(_: Frozen, step: Step) -> str:
    """Check that a machine that is down has no tasks."""
    if step.frame is None:
        return ""
    offenders = [
        name for name, machine in step.frame.machines.items() if machine.tasks and not machine.up
    ]
    return f"tasks on machines that are down: {', '.join(offenders)}." if offenders else ""


def reservations_fit(before: Frozen, step: Step) -> str:
    """Check that swarm mode never reserves more than a machine has. Classic Swarm does, on
    purpose.
    """
    if step.kind != "place" or before.more.mode != "swarm" or step.frame is None:
        return ""
    machine = step.frame.machines[step.detail.machine]
    exceeded_resources = [
        name for name, capacity in machine.capacity.items() if machine.used.get(name, 0) > capacity
    ]
    if not exceeded_resources:
        return ""
    return (
        f"more {' and '.join(exceeded_resources)} is reserved on {step.detail.machine} than it has."
    )


# -- swarm mode ------------------------------------------------------------------------------------


def states_go_forward(before: Frozen, step: Step) -> str:
    """Check that the state of a task never goes back."""
    if (
        step.frame is None
        or step.frame.more.mode != "swarm"
        or before.more.leader != step.frame.more.leader
    ):
        return ""
    for task_id, task in step.frame.more.tasks.items():
        old = before.more.tasks.get(task_id)
        if old is not None and STATES[task.state] < STATES[old.state]:
            return f"task {task_id} went from {old.state} back to {task.state}."
    return ""


def one_wanted_task_per_slot(_: Frozen, step: Step) -> str:
    """Check that a slot has at most one desired task per version. During an update, it may have two
    tasks of different versions.
    """
    if step.frame is None or step.frame.more.mode != "swarm":
        return ""
    task_ids: dict[tuple[str, int, str, int], str] = {}
    for task_id, task in step.frame.more.tasks.items():
        if STATES[task.desired] <= STATES["running"]:
            # A global service has no slot numbers; it has one task per node.
            slot_key = (task.service, task.slot, "" if task.slot else task.node, task.version)
            if slot_key in task_ids:
                return (
                    f"{task.name} has two desired tasks in version {task.version}: {task_ids[slot_key]}"
                    f" and {task_id}."
                )
            task_ids[slot_key] = task_id
    return ""


def leader_has_quorum(_: Frozen, step: Step) -> str:
    """Check that a new leader has a majority."""
    if step.kind != "become_leader" or step.frame is None or step.frame.more.quorum:
        return ""
    return f"{step.actor} leads without a majority."


INVARIANTS = {
    invariant.name: invariant
    for invariant in (
        Invariant(
            "containers_outlive_managers",
            Words(
                "The loss of a manager does not stop any container.",
                "失去管理者不会导致任何容器结束。",
            ),
            containers_outlive_managers,
        ),
        Invariant(
            "no_decision_without_manager",
            Words(
                "No task is placed while there is no leader.",
                "没有管理者领导时，不会放置任何新任务。",
            ),
            no_decision_without_manager,
        ),
        Invariant(
            "nothing_runs_on_a_lost_machine",
            Words("A machine that is down has no tasks.", "失效的机器上没有任务。"),
            nothing_runs_on_a_lost_machine,
        ),
        Invariant(
            "reservations_fit",
            Words(
                "Swarm mode never reserves more than a machine has.",
                "Swarm 模式不会超额预留机器的资源。",
            ),
            reservations_fit,
        ),
        Invariant(
            "states_go_forward",
            Words("A task's state never moves backwards.", "任务的状态从不倒退。"),
            states_go_forward,
        ),
        Invariant(
            "one_wanted_task_per_slot",
            Words(
                "A slot has at most one desired task per version.",
                "同一版本下，一个槽位至多有一个期望运行的任务。",
            ),
            one_wanted_task_per_slot,
        ),
        Invariant(
            "leader_has_quorum",
            Words("A leader has a majority.", "领导者拥有多数派支持。"),
            leader_has_quorum,
        ),
    )
}
"""Name → invariant."""


def running(frame: Frozen) -> dict[str, str]:
    """Return the running tasks: task → machine."""
    return {task: name for name, machine in frame.machines.items() for task in machine.tasks}


def violations(trace: Trace, names: tuple[str, ...] | None = None) -> Iterator[Violation]:
    """Yield the violations in a run, step by step. The run must have frames.

    Raises:
        UnknownInvariantError: a name is unknown.
    """
    for name in names or ():
        if name not in INVARIANTS:
            raise UnknownInvariantError(
                f"unknown invariant {name!r}, expected one of {', '.join(INVARIANTS)}"
            )
    invariants = [INVARIANTS[name] for name in names or INVARIANTS]
    before: Frozen | None = None
    for step in trace:
        if before is not None:
            for invariant in invariants:
                message = invariant.predicate(before, step)
                if message:
                    yield Violation(invariant.name, message, step.index)
        before = step.frame
