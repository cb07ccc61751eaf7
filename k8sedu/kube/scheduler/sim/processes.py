"""Users' SimPy processes beside the scheduler; `k8sedu.sim.rehearsal` explains how they run."""

from dataclasses import dataclass
from functools import partial

from k8sedu.host.gc_pauses import pause_gc
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.scheduler.sim.cluster import ScheduleCluster
from k8sedu.kube.scheduler.sim.inputs import Inputs
from k8sedu.kube.scheduler.sim.late_lines import LatePlanner
from k8sedu.kube.scheduler.sim.orders import SYSTEM, read_script
from k8sedu.kube.scheduler.sim.results import make_recorder
from k8sedu.kube.scheduler.sim.settings import RunError, Settings, check_lines
from k8sedu.kube.scheduler.state.cluster import FINISHED
from k8sedu.kube.sim.pictures import phase_of
from k8sedu.kube.sim.pod_state import PodState
from k8sedu.sim.faults import Fault, OneOrMoreFaults
from k8sedu.sim.processes import ProcessEnvironment, SimPyClock
from k8sedu.sim.rehearsal import BaseControls, Processes, Rehearsal, list_functions, rehearse
from k8sedu.trace import Frozen
from k8sedu.workload.pod_templates import find_owner
from k8sedu.workload.resources import Resources


@dataclass(frozen=True, kw_only=True)
class SchedulerPod(PodState):
    """One item of `cluster.pods` in a run of the scheduler, which sends no requests."""

    priority: int
    request: Resources


class Controls(BaseControls):
    """What a process can see and do beside the scheduler: its second argument, `cluster`.

    It sees what the API server stores, so a crashed node counts as up until it is noticed.

    >>> from k8sedu import scheduler
    >>> def cordon_its_node(env, cluster):
    ...     step = yield cluster.wait_for("place")
    ...     cluster.do(f"cordon {step.detail.machine}")
    >>> run = scheduler.simulate(processes=[cordon_its_node], duration="1s")
    >>> run.where("order")[0].time_us - run.where("place")[0].time_us
    1
    """

    _EXAMPLE_KIND = "place"

    def __init__(self, cluster: ScheduleCluster) -> None:
        settings = cluster.given
        env = ProcessEnvironment(SimPyClock(cluster.env))
        faults = settings.faults + settings.changes
        super().__init__(env, SYSTEM, faults, settings.duration_ms * 1_000)
        self._settings = settings
        self._recording = cluster.recording
        self._all_nodes = [machine.name for machine in cluster.inputs.workload.machines]
        """These include the nodes that arrive later."""
        self._planner = LatePlanner(cluster)
        self._planner.schedule_late(faults)

    @property
    def nodes(self) -> tuple[str, ...]:
        """The names of all nodes, including those that have crashed."""
        self._env.count_action()
        return tuple(self._recording.nodes)

    @property
    def free(self) -> dict[str, Resources]:
        """Each node that counts as up → its allocatable resources minus the requests of its Pods,
        including those that are terminating.
        """
        books = self._recording.scribe.cluster
        return {name: books.free(name) for name in self.nodes if books.is_up(name)}

    @property
    def pods(self) -> tuple[SchedulerPod, ...]:
        """The Pods that have not finished, the oldest first."""
        return tuple(map(self._describe_pod, self._list_unfinished_pods()))

    @property
    def pending(self) -> tuple[SchedulerPod, ...]:
        """The Pods that wait for a node, the oldest first."""
        pods = self._list_unfinished_pods()
        return tuple(self._describe_pod(pod) for pod in pods if not pod.spec.node_name)

    def _list_unfinished_pods(self) -> list[Pod]:
        self._env.count_action()
        return [pod for pod in self._recording.pods.values() if pod.status.phase not in FINISHED]

    def _describe_pod(self, pod: Pod) -> SchedulerPod:
        task_pods = self._recording.task_pods
        part = task_pods.parts[task_pods.task_of(pod.key)]
        is_terminating = bool(pod.metadata.deletion_timestamp)
        return SchedulerPod(
            name=pod.name,
            namespace=pod.namespace,
            node=pod.spec.node_name,
            owner=find_owner(part.document).rpartition("/")[2],
            labels=Frozen(pod.labels),
            phase=phase_of(pod),
            is_ready=is_ready(pod) and not is_terminating,
            is_terminating=is_terminating,
            restarts=sum(status.restart_count for status in pod.status.container_statuses),
            in_flight=0,
            priority=pod.spec.priority or 0,
            request=part.job.request,
        )

    def _read_script(self, script: OneOrMoreFaults, start_us: int) -> tuple[Fault, ...]:
        return read_script(script, start_us=start_us)

    def _schedule_lines(self, faults: tuple[Fault, ...]) -> None:
        check_lines(faults, self._all_nodes, self._settings.duration_ms)
        for fault in faults:
            run_line = self._blame_process(partial(self._run_own_line, fault), RunError)
            self._planner.schedule_action(fault, run_line)

    def _run_own_line(self, fault: Fault) -> None:
        """Run a line, but do not let a loop that reuses a name lose its Pods in silence."""
        self._planner.run_line(fault)
        _, outcome = self._planner.cluster.script.records[-1].outcomes[-1]
        if outcome.reason == "name_taken":
            name = outcome.values["name"]
            raise RunError(f"the run has already had a Pod {name!r}; give each Pod a new name")


def rehearse_processes(
    processes: Processes, inputs: Inputs, settings: Settings, *, seed: int, frames: bool
) -> Rehearsal:
    """Run a cluster with these processes, if there are any, to find their lines.

    Raises:
        ProcessError: a process is not a generator function, or fails.
    """
    functions = list_functions(processes)
    if not functions:
        return Rehearsal(settings.faults + settings.changes)
    recorder = make_recorder(inputs, settings, seed=seed, frames=frames)
    with pause_gc():
        with recorder.running(settings.duration_ms * 1_000):
            cluster = ScheduleCluster(inputs, settings, recorder, seed=seed)
        run_cluster = partial(cluster.run, until_ms=settings.duration_ms)
        return rehearse(functions, Controls(cluster), recorder, run_cluster)
