"""The output of `kubectl` for the Pods of one node at a point in time of their run: `get pods`,
`describe pod web`, `logs web --previous`.

The run of a node contains everything that its kubelet has reported, which is all the information
that the API server has. So this module rebuilds the API objects from the run, and the `kubectl` of
the whole cluster reads them.

Left out: commands that change something, because the laboratory has its own commands for this.
"""

import re
from random import Random

from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.objects.pod import Container, PodStatus
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.nodes.node_health import mark_conditions_unknown
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.programs import behavior_of
from k8sedu.kube.kubectl import Kubectl, Result
from k8sedu.kube.kubectl.command import words_of
from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.behavior_language import read_scenario
from k8sedu.kube.kubelet.commands import Commands
from k8sedu.kube.kubelet.configuration import variables
from k8sedu.kube.kubelet.metrics_server import MetricsServer
from k8sedu.kube.kubelet.sim.manifest import read_pods
from k8sedu.kube.kubelet.volumes import Site
from k8sedu.kube.sim.nodes import node_document
from k8sedu.trace import Step, Trace

READ_ONLY_VERBS = ("get", "describe", "logs")


def is_question(text: str) -> bool:
    """Return whether a command only reads.

    >>> is_question("$ kubectl get pods"), is_question("kill app")
    (True, False)
    """
    words = words_of(text)
    return bool(words) and words[0].lower() in READ_ONLY_VERBS


def as_line(text: str) -> str:
    """Convert a `kubectl` command to a line of this laboratory.

    >>> (
    ...     as_line("kubectl delete pod web"),
    ...     as_line("k exec web -c app -- ls /data"),
    ...     as_line("kill app"),
    ... )
    ('delete web', 'exec web/app ls /data', 'kill app')
    """
    line = re.sub(r"^\s*\$?\s*(kubectl|k)\s+", "", text).strip()
    if delete_match := re.fullmatch(r"delete\s+(?:pods?|po)[\s/]+(\S+)", line):
        return f"delete {delete_match[1]}"
    # exec [-it] POD [-it] [-c CONTAINER] -- COMMAND
    exec_match = re.fullmatch(
        r"exec\s+(?:-it?\s+)?(\S+)\s+(?:-it?\s+)?(?:-c\s+(\S+)\s+)?--\s+(.+)", line
    )
    if exec_match is None:
        return line
    pod, container, command = exec_match.groups()
    target = f"{pod}/{container}" if container else pod
    return f"exec {target} {command}"


def ask(trace: Trace, text: str, time_us: int) -> Result:
    """Return the output of a command at a point in time."""
    state = ReportedState(trace, time_us)
    return Kubectl(state.server, nodes=state).run(text, now_ms=time_us // 1_000)


class ReportedState:
    """The objects in the API server at a given time, as the kubelet of one node has reported
    them.
    """

    metrics: MetricsServer | None = None

    def __init__(self, trace: Trace, time_us: int) -> None:
        self.trace = trace
        self.time_us = time_us
        self.server = ApiServer(Random(0))
        self.events = EventRecorder(self.server, "kubelet")
        self.pods, self.files = read_pods(str(trace.parameters.manifest))
        self.server.create(node_document("node-1", 1), now_ms=0)
        self.unheard: list[Step] | None = None
        """The events that a disconnected node has not reported yet, or None while the node is
        connected.
        """
        for step in trace.between(0, time_us + 1):
            line = None if step.actor else trace.script.find_line(step.index)
            if line is None or not line.is_futile:
                self._replay_step(step)

    def _replay_step(self, step: Step) -> None:
        now_ms = step.time_us // 1_000
        if step.kind == "start":
            for name in step.frame.pods if step.frame is not None else ():
                self._create_pod(name, 0)
        elif step.kind == "create":
            self._create_pod(step.detail.pod, now_ms)
        elif step.kind == "delete":
            self.server.delete(Pod, step.detail.pod, now_ms=now_ms)
        elif step.kind == "not ready":
            self.server.update_status(
                mark_conditions_unknown(self.server.get(Node, "node-1"), now_ms=now_ms)
            )
        elif step.kind == "disconnect":
            self.unheard = []
        elif step.kind == "reconnect":
            self._reconnect_node()
        elif self.unheard is not None and step.detail.get("reason") != "TaintManagerEviction":
            # Events wait for the reconnection. An eviction does not, as the control plane sends it.
            if step.kind == "event":
                self.unheard.append(step)
        else:
            self._apply_pod_report(step, now_ms)

    def _reconnect_node(self) -> None:
        """Mark the node Ready, and deliver the events that it could not report."""
        self.server.update_status(Node.of({**node_document("node-1", 1)}))
        delayed_steps = self.unheard or []
        self.unheard = None
        for step in delayed_steps:
            self._replay_step(step)

    def _apply_pod_report(self, step: Step, now_ms: int) -> None:
        """Apply a report of the kubelet: a Pod's new status, an event, or the removal of a Pod."""
        if step.kind not in {"status", "event", "gone"}:
            return
        name = step.actor.partition("/")[0]
        pod = self.server.storage.get(Pod, "default", name)
        if pod is None:
            return
        if step.kind == "status":
            self.server.update_status(pod.evolve(status=PodStatus.of(step.detail.status)))
        elif step.kind == "event":
            self.events.write(
                pod, step.detail.reason, step.detail.message, type=step.detail.type, now_ms=now_ms
            )
            if step.detail.reason == "TaintManagerEviction":
                self.server.delete(Pod, name, now_ms=now_ms)
        else:
            self.server.delete(Pod, name, grace_period_s=0, now_ms=now_ms)

    def _create_pod(self, name: str, now_ms: int) -> None:
        pod = self.pods[name]
        self.server.create(
            pod.evolve(metadata=pod.metadata.without("uid", "resource_version")), now_ms=now_ms
        )

    # -- containers --------------------------------------------------------------------------------

    def execute(self, pod: Pod, container: str, words: list[str]) -> Output | None:
        """Raise an error that explains the syntax of this laboratory, `exec app ls /`."""
        raise NotFoundError(f"write: exec {pod.name}/{container} {' '.join(words)}")

    def read(self, node: str, path: str) -> str:
        """Raise an error, because nodes do not serve requests in this laboratory."""
        raise NotFoundError(f"the server could not find {path} of {node}")

    def guesses(self, pod: Pod, container: str) -> list[str]:  # noqa: ARG002 (see `Nodes`)
        """Return no guesses, which only a served cluster reports."""
        return []

    def timed_logs(self, pod: Pod, container_id: str) -> list[str] | None:
        """Return the logs without times, which this laboratory does not store."""
        return self.logs(pod, container_id)

    def logs(self, pod: Pod, container_id: str) -> list[str] | None:
        """Return the logs of one run of a container."""
        statuses = (*pod.status.container_statuses, *pod.status.init_container_statuses)
        status = next(
            status
            for status in statuses
            if container_id
            in {status.container_id, _read_container_id(status.last_state.terminated)}
        )
        container = next(
            container
            for container in (*pod.spec.containers, *pod.spec.init_containers)
            if container.name == status.name
        )
        behaviors = read_scenario(str(self.trace.parameters.behavior)).behaviors
        actor = f"{pod.name}/{container.name}"
        # A script can name the container in three ways; the most specific one wins.
        names = (actor, container.name, container.image)
        scripted = next((behaviors[name] for name in names if name in behaviors), None)
        behavior = scripted or behavior_of(container)
        start_ms, running_ms = self._measure_run(
            actor, is_latest=container_id == status.container_id
        )
        if behavior is None:
            return []
        lines = [text for at_ms, text in behavior.prints if at_ms <= running_ms]
        return lines + self._rerun_command(
            pod, container, behavior, start_ms, start_ms + running_ms
        )

    def _measure_run(self, actor: str, *, is_latest: bool) -> tuple[int, int]:
        """Return the start and the duration, in ms, of a container's latest or previous run."""
        calls = self.trace.where("call", actor=actor, call="StartContainer")
        starts = [step.time_us for step in calls if step.time_us <= self.time_us]
        start_us = starts[-1] if is_latest else starts[-2]
        exits = self.trace.where("exit", actor=actor)
        ends = [step.time_us for step in exits if step.time_us > start_us]
        end_us = min([self.time_us, *ends])
        return start_us // 1_000, (end_us - start_us) // 1_000

    def _rerun_command(
        self, pod: Pod, container: Container, behavior: Behavior, start_ms: int, until_ms: int
    ) -> list[str]:
        """Return the output of a container's command. To obtain it, the command is run again
        separately.
        """
        commands = Commands(self.files)
        environment = variables(pod, container, self.files.known)
        commands.look = lambda _, container_id: Inside(
            Site(pod, container, container_id), self.files, environment
        )
        scratch_id = "again"
        commands.start(scratch_id, container, behavior, environment, now_ms=start_ms)
        lines = commands.logs(scratch_id, now_ms=until_ms)
        self.files.drop("container", scratch_id)
        return lines


def _read_container_id(terminated: object) -> str:
    return str(getattr(terminated, "container_id", ""))
