"""Users' SimPy processes in the run of a Service; `k8sedu.sim.rehearsal` explains how they run."""

from collections.abc import Iterable
from functools import partial

from k8sedu.kube.proxy.faults import SYSTEM
from k8sedu.kube.proxy.sim.plan import read_script
from k8sedu.kube.proxy.sim.pod_actions import PodActions
from k8sedu.kube.proxy.sim.runs import Parameters, create_cluster, create_recorder
from k8sedu.kube.proxy.sim.settings import ProxyRunError
from k8sedu.kube.sim.pod_state import PodState
from k8sedu.sim.faults import Fault, OneOrMoreFaults
from k8sedu.sim.processes import ProcessEnvironment, SimPyClock
from k8sedu.sim.rehearsal import BaseControls, Process, Rehearsal, rehearse
from k8sedu.trace import Frozen

PHASES = {"starting": "ContainerCreating", "running": "Running", "terminating": "Terminating"}
"""The state of a living Pod in a frame → its STATUS in `kubectl get pods`."""


class Controls(BaseControls):
    """What a process can see and do in the run of a Service: its second argument, `cluster`.

    >>> from k8sedu import service
    >>> def replace_pod(env, cluster):
    ...     step = yield cluster.wait_for("kill")
    ...     cluster.do(f"start {step.actor}")
    >>> service.simulate("at 1s kill web-2", processes=[replace_pod]).parameters.plan
    ('at 1000 kill web-2', 'at 1000.001 start web-2')
    """

    _EXAMPLE_KIND = "ready"

    def __init__(self, actions: PodActions, parameters: Parameters) -> None:
        env = ProcessEnvironment(SimPyClock(actions.cluster.env))
        super().__init__(env, SYSTEM, parameters.faults, parameters.duration_us)
        self.nodes = tuple(actions.cluster.nodes)
        """The names of all nodes."""
        self._actions = actions
        self._cluster = actions.cluster
        self._parameters = parameters

    @property
    def pods(self) -> tuple[PodState, ...]:
        """The Service's Pods, without those that have crashed or are gone."""
        self._env.count_action()
        pods = self._cluster.recording.pods
        return tuple(
            self._describe_pod(name, pod) for name, pod in pods.items() if pod.state != "dead"
        )

    def _describe_pod(self, name: str, pod: Frozen) -> PodState:
        service = self._cluster.service
        is_terminating = pod.state == "terminating"
        return PodState(
            name=name,
            namespace=service.namespace,
            node=pod.node,
            owner=self._cluster.objects.pod_prefix,
            labels=Frozen(service.spec.selector),
            phase=PHASES[pod.state],
            is_ready=pod.is_ready and not is_terminating,
            is_terminating=is_terminating,
            restarts=0,
            in_flight=self._cluster.count_in_flight(pod.ip),
        )

    def _read_script(self, script: OneOrMoreFaults, start_us: int) -> tuple[Fault, ...]:
        return read_script(script, start_us=start_us)

    def _schedule_lines(self, faults: tuple[Fault, ...]) -> None:
        self._parameters._replace(faults=faults).checked()
        for fault in faults:
            run_line = self._blame_process(partial(self._actions.do, fault), ProxyRunError)
            self._cluster.schedule_line(fault.at_us, run_line)


def rehearse_service(
    functions: Iterable[Process], parameters: Parameters, *, seed: int, frames: bool
) -> Rehearsal:
    """Rehearse a run with checked parameters.

    Raises:
        ProcessError: a process is not a generator function, or fails.
    """
    settings = parameters.settings
    recorder = create_recorder(parameters, seed=seed, frames=frames)
    cluster = create_cluster(parameters, recorder, seed=seed)
    actions = PodActions(cluster)
    actions.plan(parameters.faults)
    run_cluster = partial(cluster.run, until_ms=settings.duration_ms)
    return rehearse(functions, Controls(actions, parameters), recorder, run_cluster)
