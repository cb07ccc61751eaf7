"""The data that Kubernetes adds to the frames of a schedule: the queue, the Pods, nominated nodes
and taints.

`k8sedu.kube.scheduler.frames.KubeParts` declares the fields.
"""

from collections.abc import Callable, Mapping, Sequence
from itertools import filterfalse, repeat
from operator import attrgetter
from typing import Any, Protocol

from k8sedu.kube.api.objects import Node, Pod, PodDisruptionBudget, Taint
from k8sedu.kube.scheduler.frames import describe_budget
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.scheduler.plugins.default_preemption import DefaultPreemption
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.preemption.victims import NO_VICTIMS, Reprieve, priority_of, started_ns
from k8sedu.kube.scheduler.queue.queued_pod import Entry
from k8sedu.kube.scheduler.sim.task_pods import TaskPods
from k8sedu.kube.scheduler.state.cluster import FINISHED
from k8sedu.kube.sim.proxies import ProxyJournal
from k8sedu.kube.sim.recording import RecordingContext
from k8sedu.kube.sim.scheduler import Scheduler
from k8sedu.kube.sim.scheduler_loop import SchedulerLoop
from k8sedu.trace import Frozen

type Keep = Callable[[str, Any, Callable[[], Frozen]], Frozen]
"""The type of `Frames.keep`, which reuses a part of the frame while its state is unchanged."""


class Observed(ProxyJournal, Protocol):
    """The objects that the recording has seen in the API server."""

    pods: dict[str, Pod]
    nodes: dict[str, Node]
    silent: dict[str, None]
    tainted_us: dict[str, int]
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
        self._cached_parts: dict[str, tuple[Any, Frozen]] = {}
        self._pods: dict[str, Frozen] = {}
        self._pods_version = 0
        self._rows: dict[tuple[Entry, str], Frozen] = {}
        """An entry of the queue and the Pod's message → their row."""
        self._queue_state: list[tuple[Entry, str]] = []
        self._queue: tuple[Frozen, ...] = ()
        self._budgets: dict[str, Frozen] = {}
        self._scheduler_names: dict[str, str] = {}
        """Pod → its `schedulerName`, unless that is the default one."""
        self.source = ""

    def keep(self, name: str, state: Any, draw: Callable[[], Frozen]) -> Frozen:
        """Return the frame of a part. The frame is created again only if the state of the part has
        changed.
        """
        if name in self._cached_parts:
            cached_state, frame = self._cached_parts[name]
            if cached_state == state:
                return frame
        frame = draw()
        self._cached_parts[name] = (state, frame)
        return frame

    def update_pod(self, pod: Pod, task: str, *, is_gone: bool) -> None:
        """Note a write to a Pod. Reading all Pods for each step would take quadratic time."""
        self._pods_version += 1
        if is_gone or pod.status.phase in FINISHED:
            self._pods.pop(pod.key, None)
            return
        if pod.spec.scheduler_name not in {"", "default-scheduler"}:
            self._scheduler_names[pod.key] = pod.spec.scheduler_name
        phase = "Terminating" if pod.metadata.deletion_timestamp else pod.status.phase
        self._pods[pod.key] = Frozen(
            task=task,
            node=pod.spec.node_name,
            nominated="",
            phase=phase,
            priority=pod.spec.priority or 0,
        )

    def update_budget(self, budget: PodDisruptionBudget) -> None:
        """Note a write to a budget. Its status means nothing before the controller has seen it."""
        if budget.status.observed_generation:
            self._budgets[budget.key] = describe_budget(budget)

    def of(self, cluster: FrameContext) -> Frozen:
        """Return the frame of the current cluster."""
        return _build_frame(
            cluster,
            self.keep,
            self.keep("pods", self._pods_version, lambda: Frozen(self._pods)),
            queue=self._build_queue_rows(cluster),
            budgets=tuple(self._budgets.values()),
            other_schedulers=self._list_other_schedulers(cluster),
            failure="",
            source=self.source,
        )

    def _list_other_schedulers(self, cluster: FrameContext) -> Frozen:
        names = self._scheduler_names
        own_name = cluster.scheduler.loop.framework.profile.name
        return self.keep(
            "other_schedulers",
            len(names),
            lambda: Frozen({key: name for key, name in names.items() if name != own_name}),
        )

    def _build_queue_rows(self, cluster: FrameContext) -> tuple[Frozen, ...]:
        loop = cluster.scheduler.loop
        task_of = cluster.recording.task_pods.task_of
        # A long queue is read at every step, so only new rows may cost a turn of a Python loop.
        messages = map(loop.messages.get, loop.queue.pod_keys(), repeat(""))
        state = list(zip(loop.queue.entries(), messages, strict=True))
        if state != self._queue_state:
            for entry, message in filterfalse(self._rows.__contains__, state):
                self._rows[entry, message] = Frozen(
                    **entry._asdict(), task=task_of(entry.pod), message=message
                )
            self._queue_state = state
            self._queue = tuple(map(self._rows.__getitem__, state))
        return self._queue


def _build_frame(cluster: FrameContext, reuse: Keep, pods: Frozen, **parts: object) -> Frozen:
    loop = cluster.scheduler.loop
    nominated = {
        name: tuple(pod.key for pod in nominated_pods)
        for name in (cluster.kubelets.on if loop.nominator else ())
        if (nominated_pods := loop.nominator.on(name))
    }
    nominees = {
        key: pods[key].evolve(nominated=name)
        for name, keys in nominated.items()
        for key in keys
        if key in pods
    }
    preemption = loop.decision.cycle.state.get(DefaultPreemption.NAME) if loop.decision else None
    assumed = Frozen(loop.cache.assumed_nodes)
    obstacles = reuse("obstacles", preemption, lambda: _list_obstacles(preemption))
    spared = reuse("spared", preemption, lambda: _list_spared(preemption, cluster.recording.pods))
    scheduler = Frozen(works=loop.works)
    apiserver = Frozen(works=bool(cluster.api_servers.running))
    return Frozen(
        **parts,
        thinking=loop.thinking,
        assumed=assumed,
        nominated=Frozen(nominated),
        pods=Frozen(pods | nominees) if nominees else pods,
        nodes=_build_node_frames(cluster, reuse),
        scores=_build_score_frame(loop, reuse),
        preemption=_name_criterion(preemption),
        obstacles=obstacles,
        spared=spared,
        scheduler=scheduler,
        apiserver=apiserver,
    )


def _build_node_frames(cluster: FrameContext, reuse: Keep) -> Frozen:
    nodes = cluster.recording.nodes
    power = list(map(attrgetter("has_power", "is_reachable"), cluster.kubelets.on.values()))
    state = list(nodes.values()), list(cluster.recording.silent), power
    return reuse(
        "nodes",
        state,
        lambda: Frozen(
            {name: _build_node_frame(cluster, node, reuse) for name, node in nodes.items()}
        ),
    )


def _build_node_frame(cluster: FrameContext, node: Node, reuse: Keep) -> Frozen:
    kubelet = cluster.kubelets.on[node.name]
    silent = node.name in cluster.recording.silent
    works = kubelet.has_power
    reachable = kubelet.is_reachable

    def draw() -> Frozen:
        taints = tuple(map(taint_text, node.spec.taints))
        return Frozen(
            works=works,
            reachable=reachable,
            silent=silent,
            unschedulable=node.spec.unschedulable,
            taints=taints,
            tainted_us=cluster.recording.tainted_us.get(node.name),
            labels=Frozen(node.labels),
        )

    return reuse(
        f"node/{node.name}", (node.metadata.resource_version, works, reachable, silent), draw
    )


def _name_criterion(preemption: Preemption | None) -> str:
    if preemption is None or not preemption.was_eligible:
        return ""
    if not preemption.rounds:
        return "only" if preemption.candidate else "failed"
    last = preemption.rounds[-1]
    return last.criterion if len(last.left) == 1 else "tie"


def _list_obstacles(preemption: Preemption | None) -> Frozen:
    obstacles = {
        search.node: search.status.reasons
        for search in (preemption.searches if preemption else ())
        if search.candidate is None and NO_VICTIMS not in search.status.reasons
    }
    return Frozen(obstacles)


def _list_spared(preemption: Preemption | None, pods: Mapping[str, Pod]) -> Frozen:
    if preemption is None:
        return Frozen()
    spared = {
        victim.key: _find_spared(victim, search.reprieves, pods)
        for search in preemption.searches
        if search.node == preemption.nominated_node
        for victim in preemption.victims
    }
    return Frozen(spared)


def _find_spared(
    victim: Pod, reprieves: Sequence[Reprieve], pods: Mapping[str, Pod]
) -> tuple[str, str]:
    """Return the last Pod that was spared before a victim's turn, and what put it ahead."""
    turn = [reprieve.pod for reprieve in reprieves].index(victim.key)
    ahead = [reprieve for reprieve in reprieves[:turn] if reprieve.spared and reprieve.pod in pods]
    if not ahead:
        return next(((reprieve.pod, "fits") for reprieve in reprieves if reprieve.spared), ("", ""))
    rival = pods[ahead[-1].pod]
    if ahead[-1].protected and not reprieves[turn].protected:
        return rival.key, "budget"
    if priority_of(rival) > priority_of(victim):
        return rival.key, "priority"
    return rival.key, "start" if started_ns(rival) < started_ns(victim) else "tie"


def _build_score_frame(loop: SchedulerLoop, reuse: Keep) -> Frozen:
    decision = loop.decision
    if (
        decision is None
        or decision.scores is None
        or decision.node != loop.cache.node_of(decision.cycle.pod.pod)
    ):
        return Frozen()
    # Each attempt has a cycle of its own, which is cheaper to compare than its scores.
    return reuse("scores", decision.cycle, lambda: _weigh_scores(decision))


def _weigh_scores(decision: Decision) -> Frozen:
    return Frozen({plugin: Frozen(scores) for plugin, scores in decision.weigh_scores().items()})


def taint_text(taint: Taint) -> str:
    """Return a taint in kubectl's format.

    >>> taint_text(Taint(key="gpu", value="yes")), taint_text(Taint(key="gpu", effect="NoExecute"))
    ('gpu=yes:NoSchedule', 'gpu:NoExecute')
    """
    return taint.format_as_argument()
