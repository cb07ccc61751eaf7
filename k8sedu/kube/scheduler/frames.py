"""The fields in the frames of the scheduler's runs; `sim.frames` builds these frames."""

from collections.abc import Callable, Mapping
from typing import Annotated, Protocol, cast

from k8sedu.kube.api.objects import PodDisruptionBudget
from k8sedu.kube.scheduler.state.terms import selector_of
from k8sedu.trace import Frozen, Step
from k8sedu.workload.frames import ScheduleFrame

JOB = "job"
"""The Pods of the line `jobs` have this name, with a number."""


class QueuedFrame(Protocol):
    """A Pod in the scheduling queue."""

    pod: str
    task: str
    queue: Annotated[str, "active, backoff or unschedulable"]
    priority: int
    since_ms: int
    until_ms: Annotated[int, "the end of the backoff, or 0"]
    attempts: int
    plugins: Annotated[tuple[str, ...], "those that rejected it"]
    gated_by: str
    message: Annotated[str, "of the last rejection"]


class PodFrame(Protocol):
    """A Pod that has not finished."""

    task: str
    node: str
    nominated: str
    phase: Annotated[str, "Pending, Running, Terminating, …"]
    priority: int


class NodeFrame(Protocol):
    """A node."""

    works: Annotated[bool, "it is running"]
    reachable: bool
    silent: Annotated[bool, "it is marked as unreachable"]
    unschedulable: bool
    taints: tuple[str, ...]
    tainted_us: Annotated[int | None, "since when it has the NoExecute taint for being unreachable"]
    labels: Mapping[str, str]


class BudgetFrame(Protocol):
    """A PodDisruptionBudget, with the status that its controller has last written."""

    key: str
    selector: str
    healthy: int
    desired: Annotated[int, "how many Pods must be healthy"]


def describe_budget(budget: PodDisruptionBudget) -> Frozen:
    """Return a budget as a `BudgetFrame`."""
    return Frozen(
        key=budget.key,
        selector=str(selector_of(budget.spec.selector)),
        healthy=budget.status.current_healthy,
        desired=budget.status.desired_healthy,
    )


class ProcessFrame(Protocol):
    """A process of the control plane."""

    works: bool


class KubeParts(Protocol):
    """What Kubernetes adds to the frame of a schedule. Pods are named by their keys."""

    queue: Annotated[tuple[QueuedFrame, ...], "active Pods in order, backoff, then unschedulable"]
    thinking: Annotated[str, "the Pod in the scheduling cycle, or empty"]
    assumed: Annotated[Mapping[str, str], "Pod that is assumed, but not yet bound → its node"]
    nominated: Annotated[Mapping[str, tuple[str, ...]], "node → the Pods nominated to it"]
    pods: Mapping[str, PodFrame]
    nodes: Mapping[str, NodeFrame]
    budgets: tuple[BudgetFrame, ...]
    other_schedulers: Annotated[Mapping[str, str], "Pod that names another scheduler → that name"]
    scores: Mapping[str, Mapping[str, int]]
    """Plugin → node → weighted score of the last placed Pod; only in the frame of its `assume`."""
    preemption: str
    """What chose the node in the last attempt: a criterion, only, tie or failed; or else empty."""
    obstacles: Mapping[str, tuple[str, ...]]
    """Node → why it rejected the Pod of the last attempt even without its lower-priority Pods."""
    spared: Mapping[str, tuple[str, str]]
    """Victim of the last attempt → a Pod that stays, and why: budget, priority, start, tie or fits.
    Both are empty if no possible victim stays.
    """
    failure: Annotated[
        str, "the reason and message of a failed Pod; only in the frame of its `fail`"
    ]
    scheduler: ProcessFrame
    apiserver: ProcessFrame
    source: Annotated[str, "the objects and the profile as JSON, for forks; only in the last frame"]


class RunFrame(ScheduleFrame, Protocol):
    """The frame of a step."""

    more: KubeParts


frame_of = cast(Callable[[Step], RunFrame], Step.expect_frame)
"""Return the frame of a step as a `RunFrame`."""
