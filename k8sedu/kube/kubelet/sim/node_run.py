"""The simulation of one node: `kube.kubelet` manages its Pods, and this module advances the clock
and applies the faults.
"""

from collections.abc import Mapping

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.kubelet.behavior_language import Scenario
from k8sedu.kube.kubelet.faults import FAULTS, NODE_NAME
from k8sedu.kube.kubelet.pod_workers import PodWorkers
from k8sedu.kube.kubelet.sim.api_link import ApiLink
from k8sedu.kube.kubelet.sim.node_actions import NodeActions
from k8sedu.kube.kubelet.sim.node_recording import NodeRecording
from k8sedu.kube.kubelet.sim.node_state import NodeState
from k8sedu.kube.kubelet.sim.request_load import RequestLoad
from k8sedu.kube.kubelet.thresholds import EvictionSettings
from k8sedu.kube.kubelet.volumes import Files
from k8sedu.sim.awaited_steps import put_last_step_first
from k8sedu.sim.faults import Fault
from k8sedu.sim.outcomes import no_effect
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.seeds import stream


class NodeRun:
    """A run of one node.

    Args:
        pods: all Pods of the run, by name.
        scenario: the behavior of the Pods' containers.
        memory: the node's memory.
        recorder: the recorder of the steps.
        files: the ConfigMaps and Secrets that the Pods read.
        disk: the size of the disk.
        settings: the eviction settings of the kubelet.
        is_brief: whether to skip probes that change nothing.
    """

    def __init__(
        self,
        pods: Mapping[str, Pod],
        scenario: Scenario,
        *,
        memory: str,
        recorder: Recorder,
        files: Files | None = None,
        disk: str = "",
        settings: EvictionSettings | None = None,
        is_brief: bool = False,
    ) -> None:
        rng = stream(recorder.seed, "kubelet")
        workers = PodWorkers(
            scenario,
            rng,
            memory=memory,
            host_ip="192.168.10.11",
            list_ms=rng.randrange(1_000),
            is_brief=is_brief,
            files=files,
            disk=disk,
            settings=settings,
        )
        self.state = NodeState(pods, workers)
        self.recording = NodeRecording(self.state, recorder)
        self.api = ApiLink(self.state, self.recording)
        self.load = RequestLoad(self.state, self.recording)
        self.actions = NodeActions(self.state, self.api, self.load)

    def go_on(self, lines: tuple[Fault, ...], *, until_ms: int) -> None:
        """Run until `until_ms`, and apply the faults that are due."""
        for fault in lines:
            self._advance_to(fault.at_us // 1_000)
            self._run_line(fault)
            self._run_due_work(self.state.now_ms)
        self._advance_to(until_ms)

    def _run_line(self, fault: Fault) -> None:
        target = fault.arguments.get("pod", NODE_NAME)
        pod = ""
        if "container" in fault.arguments:
            pod, container = self.state.resolve_container(fault.arguments.container)
            target = f"{pod}/{container}"
        # The node's clock has whole milliseconds.
        due_fault = fault._replace(at_us=1_000 * self.state.now_ms)
        line = self.recording.script.begin(FAULTS, due_fault)
        if pod and not self.state.has_worker(pod):
            line.settle(no_effect("not_on_node", pod=pod))
        else:
            line.act(FAULTS.do, self.actions, due_fault)
        line.update(targets=(target,))
        with line.acting():
            self.recording.note(fault.kind, "", **fault.arguments)
        put_last_step_first(line)
        with line.acting():
            self.recording.note_deferred()

    def _advance_to(self, until_ms: int) -> None:
        while (due_ms := self._next_ms()) is not None and due_ms < until_ms:
            self._run_due_work(due_ms)
        self.load.pass_time(until_ms)
        self.state.now_ms = until_ms

    def _next_ms(self) -> int | None:
        due = (self.state.workers.next_ms, self.state.control.next_ms, self.load.next_ms)
        return min((time_ms for time_ms in due if time_ms is not None), default=None)

    def _run_due_work(self, now_ms: int) -> None:
        """Do everything that is due."""
        self.state.now_ms = now_ms
        self.load.serve()
        self.api.handle_missing_heartbeats()
        for happening in self.state.workers.step(now_ms):
            self.api.follow(happening)
        for name in self.load.requests:
            self.load.find_way(name)
