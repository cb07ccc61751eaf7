"""Users' SimPy processes in a cluster; `k8sedu.sim.rehearsal` explains how they run."""

from collections.abc import Callable, Iterable
from functools import partial

from simpy.events import URGENT, EventPriority

from k8sedu.errors import warn_user
from k8sedu.kube.api.objects import Pod, ReplicaSet
from k8sedu.kube.apiserver.object_history import Version
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.customers.line import check_customers
from k8sedu.kube.sim.errors import ClusterError
from k8sedu.kube.sim.lines import SYSTEM, check_line_times
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.pictures import phase_of
from k8sedu.kube.sim.pod_state import PodState
from k8sedu.kube.sim.scripts import read_named_files
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import format_ms
from k8sedu.sim.processes import ProcessEnvironment, SimPyClock
from k8sedu.sim.rehearsal import BaseControls
from k8sedu.trace import Frozen, Trace

LINE_PRIORITY = EventPriority(URGENT - 1)
"""The run itself pauses for each line, which therefore precedes all events of its time."""


class PodTracker(Observer):
    """Keeps the latest version of each Pod. A request to the API server could change the run."""

    def __init__(self) -> None:
        self.pods: dict[str, Pod] = {}
        """By UID, in the order of their creation."""
        self._deployments: dict[str, str] = {}
        """The UID of a ReplicaSet → the name of its Deployment."""

    def on_write(self, version: Version) -> None:
        """Note a write of a Pod or a ReplicaSet."""
        api_object = version.object
        uid = api_object.metadata.uid
        if isinstance(api_object, ReplicaSet) and api_object.controller is not None:
            self._deployments[uid] = api_object.controller.name
        elif isinstance(api_object, Pod) and version.is_gone:
            self.pods.pop(uid, None)
        elif isinstance(api_object, Pod):
            self.pods[uid] = api_object

    def name_owner(self, pod: Pod) -> str:
        """Return the name of a Pod's controller, but a Deployment instead of its ReplicaSet."""
        owner = pod.controller
        return "" if owner is None else self._deployments.get(owner.uid, owner.name)


class Controls(BaseControls):
    """What a process can see and do in a cluster: its second argument, `cluster`.

    >>> from k8sedu import kube
    >>> def crash_its_node(env, cluster):
    ...     yield cluster.wait_for("bind")
    ...     cluster.do(f"crash {cluster.pods[0].node}")
    >>> run = kube.simulate("run web --image=web:1", processes=[crash_its_node], duration="1s")
    >>> [step.actor for step in run.where("fault")] == [run[-1].frame.pods["default/web"].node]
    True
    """

    _EXAMPLE_KIND = "bind"

    def __init__(
        self, live: LiveCluster, tracker: PodTracker, faults: Iterable[Fault], end_us: int
    ) -> None:
        super().__init__(ProcessEnvironment(SimPyClock(live.cluster.env)), SYSTEM, faults, end_us)
        self._live = live
        self._tracker = tracker
        check_customers(self._faults, until_us=live.settings.duration_ms * 1_000)
        for fault in self._faults:
            self._schedule_line(fault, partial(live.people.do, fault))

    @property
    def nodes(self) -> tuple[str, ...]:
        """The names of all nodes, including those that have crashed."""
        self._env.count_action()
        return tuple(self._live.cluster.kubelets.on)

    @property
    def pods(self) -> tuple[PodState, ...]:
        """The Pods of all namespaces as the API server knows them, the oldest first."""
        self._env.count_action()
        return tuple(map(self._describe_pod, self._tracker.pods.values()))

    def _describe_pod(self, pod: Pod) -> PodState:
        is_terminating = bool(pod.metadata.deletion_timestamp)
        kubelet = self._live.cluster.kubelets.on.get(pod.spec.node_name)
        return PodState(
            name=pod.name,
            namespace=pod.namespace,
            node=pod.spec.node_name,
            owner=self._tracker.name_owner(pod),
            labels=Frozen(pod.labels),
            phase=phase_of(pod),
            is_ready=is_ready(pod) and not is_terminating,
            is_terminating=is_terminating,
            restarts=sum(status.restart_count for status in pod.status.container_statuses),
            in_flight=0 if kubelet is None else kubelet.queues.count_in_flight(pod.metadata.uid),
        )

    def _schedule_lines(self, faults: tuple[Fault, ...]) -> None:
        check_line_times(faults, self._end_us)
        check_customers(faults, until_us=self._end_us)
        self._live.files.update(read_named_files(faults, self._live.files))
        for fault in faults:
            run_line = partial(self._live.people.do, fault)
            self._schedule_line(fault, self._blame_process(run_line, ClusterError))

    def _schedule_line(self, fault: Fault, run_line: Callable[[], object]) -> None:
        clock = self._env.clock
        clock.after(fault.at_us - clock.now_us, lambda _: run_line(), priority=LINE_PRIORITY)


def warn_of_failed_command(run: Trace, process_lines: Iterable[Fault]) -> None:
    """Warn about the first command of a process that kubectl has answered with an error. As in a
    script, the run continues.
    """
    commands = {(line.at_us, line.arguments.get("text")) for line in process_lines}
    for line in run.script:
        message = line.outcomes[-1][1].values.get("message")
        if message and line.is_futile and (line.time_us, line.text) in commands:
            warn_user(
                f"{line.text!r} of your process failed at {format_ms(line.time_us)} ms:"
                f" {message.splitlines()[0]}"
            )
            return
