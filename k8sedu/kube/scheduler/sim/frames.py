"""The data that Kubernetes adds to the frames of a schedule: the queue, the Pods, nominated nodes
and taints.

`k8sedu.kube.scheduler.frames.KubeParts` declares the fields.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Protocol, TypeAlias

from k8sedu.kube.api.objects import Node, Pod, Taint
from k8sedu.kube.scheduler.sim.task_pods import TaskPods
from k8sedu.kube.scheduler.state.cluster import FINISHED
from k8sedu.kube.sim.proxies import ProxyJournal
from k8sedu.kube.sim.recording import RecordingContext
from k8sedu.kube.sim.scheduler import Scheduler
from k8sedu.kube.sim.scheduler_loop import SchedulerLoop
from k8sedu.trace import Frozen

Keep: TypeAlias = Callable[[str, Any, Callable[[], Frozen]], Frozen]


class Observed(ProxyJournal, Protocol):
    """The objects that the recording has seen in the API server."""

    pods: dict[str, Pod]
    nodes: dict[str, Node]
    silent: dict[str, None]
    task_pods: TaskPods


class FrameContext(RecordingContext, Protocol):
    """The parts of the cluster that the frames of a schedule show."""

    @property
    def scheduler(self) -> Scheduler:
        """The scheduler, even if it is not running."""

    @property
    def recording(self) -> Observed:
        """The steps of the run."""


class Frames:
    """Creates the frames. A part that has not changed is reused."""

    def __init__(self) -> None:
        self._drawn: dict[str, tuple[Any, Frozen]] = {}
        self.source = ""

    def keep(self, name: str, state: Any, draw: Callable[[], Frozen]) -> Frozen:
        """Return the frame of a part. The frame is created again only if the state of the part has
        changed.
        """
        known = self._drawn.get(name)
        if known is None or known[0] != state:
            known = self._drawn[name] = (state, draw())
        return known[1]

    def of(self, cluster: FrameContext) -> Frozen:
        """Return the frame of the current cluster."""
        return _picture(cluster, self.keep, self.source)


def _picture(cluster: FrameContext, keep: Keep, source: str) -> Frozen:
    loop, recording = cluster.scheduler.loop, cluster.recording
    promised = loop.nominator.on
    return Frozen(
        queue=tuple(_line(cluster, entry) for entry in loop.queue.entries()),
        thinking=loop.thinking,
        assumed=Frozen({pod.key: pod.spec.node_name for pod in loop.cache.assumed()}),
        nominated=Frozen(
            {
                name: pods
                for name in cluster.kubelets.on
                if (pods := tuple(pod.key for pod in promised(name)))
            }
        ),
        pods=Frozen(
            {
                key: _pod(cluster, pod, keep)
                for key, pod in recording.pods.items()
                if pod.status.phase not in FINISHED
            }
        ),
        nodes=Frozen({node.name: _node(cluster, node, keep) for node in recording.nodes.values()}),
        scores=_scores(loop),
        scheduler=Frozen(works=loop.works),
        apiserver=Frozen(works=bool(cluster.api_servers.running)),
        source=source,
    )


def _line(cluster: FrameContext, entry: object) -> Frozen:
    row = entry._asdict()  # type: ignore[attr-defined]  # an Entry of the queue
    task, message = (
        cluster.recording.task_pods.task_of(row["pod"]),
        cluster.scheduler.loop.messages.get(row["pod"], ""),
    )
    return Frozen(**row, task=task, message=message)


def _pod(cluster: FrameContext, pod: Pod, keep: Keep) -> Frozen:
    nominated = cluster.scheduler.loop.nominator.node_of(pod)

    def draw() -> Frozen:
        phase = "Terminating" if pod.metadata.deletion_timestamp else pod.status.phase
        return Frozen(
            task=cluster.recording.task_pods.task_of(pod.key),
            node=pod.spec.node_name,
            nominated=nominated,
            phase=phase,
            priority=pod.spec.priority or 0,
        )

    return keep(f"pod/{pod.key}", (pod.metadata.resource_version, nominated), draw)


def _node(cluster: FrameContext, node: Node, keep: Keep) -> Frozen:
    kubelet, silent = cluster.kubelets.on[node.name], node.name in cluster.recording.silent
    works, reachable = kubelet.has_power, kubelet.is_reachable

    def draw() -> Frozen:
        taints = tuple(map(taint_text, node.spec.taints))
        return Frozen(
            works=works,
            reachable=reachable,
            silent=silent,
            unschedulable=node.spec.unschedulable,
            taints=taints,
            labels=Frozen(node.labels),
        )

    return keep(
        f"node/{node.name}", (node.metadata.resource_version, works, reachable, silent), draw
    )


def _scores(loop: SchedulerLoop) -> Frozen:
    decision = loop.decision
    if (
        decision is None
        or decision.scores is None
        or decision.node != loop.cache.node_of(decision.cycle.pod.pod)
    ):
        return Frozen()
    scored = decision.scores
    names = scored.nodes.names
    weighted = {
        plugin: (column * scored.weights[plugin]).tolist()
        for plugin, column in scored.normalized.items()
    }
    return Frozen(
        {
            plugin: Frozen(dict(zip(names, column, strict=True)))
            for plugin, column in weighted.items()
        }
    )


def taint_text(taint: Taint) -> str:
    """Return a taint in kubectl's format.

    >>> taint_text(Taint(key="gpu", value="yes")), taint_text(Taint(key="gpu", effect="NoExecute"))
    ('gpu=yes:NoSchedule', 'gpu:NoExecute')
    """
    return (
        f"{taint.key}={taint.value}:{taint.effect}"
        if taint.value
        else f"{taint.key}:{taint.effect}"
    )
