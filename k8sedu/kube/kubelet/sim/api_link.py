"""The connection between a node's kubelet and the API server: the kubelet receives Pods and reports
their statuses. This module also covers what both sides do while the network is down.
"""

from typing import Any

from k8sedu.kube.api.conditions import mark_unready
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.pod import Pod, PodStatus
from k8sedu.kube.apiserver.deletion import Deletion, mark_for_deletion
from k8sedu.kube.images.programs import behavior_of
from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.behavior_language import Scenario
from k8sedu.kube.kubelet.pod_workers import PodWorkerAction
from k8sedu.kube.kubelet.probing import Asked
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Released, Reported
from k8sedu.kube.kubelet.runtime import DEFAULT
from k8sedu.kube.kubelet.sim.node_recording import NodeRecording
from k8sedu.kube.kubelet.sim.node_state import NodeState
from k8sedu.kube.kubelet.sim.pictures import (
    as_reported,
    picture_after,
    reason_of,
    refused_picture,
    update_memory_usage,
)
from k8sedu.kube.kubelet.worker import PodWorker


class ApiLink:
    """The connection between one node and the API server.

    Args:
        state: the node.
        recording: the recording of the run.
    """

    def __init__(self, state: NodeState, recording: NodeRecording) -> None:
        self.state = state
        self.recording = recording
        self._next_host = len(state.pods) + 2

    def take_address(self) -> str:
        """Return an address that no Pod has had yet."""
        self._next_host += 1
        return f"10.244.1.{self._next_host - 1}"

    # -- from the API server -----------------------------------------------------------------------

    def begin(self, pod: Pod, pod_ip: str) -> None:
        """Send a Pod to the kubelet."""
        state = self.state
        name = pod.name
        rejections = state.workers.update(pod, now_ms=state.now_ms, pod_ip=pod_ip)
        worker = state.workers.workers.get(pod.metadata.uid)
        if worker is not None:
            worker.runtime.behaviors = {
                container: usual_behavior(state.workers.scenario, pod, container)
                for container in state.pictures[name].containers
            }
        for happening in rejections:
            if isinstance(happening.done, Reported):
                state.pictures[name] = refused_picture(state.pictures[name], happening.done.status)
            self.follow(happening)

    def delete(self, name: str) -> None:
        """Mark a Pod for deletion, and notify the kubelet if it can be reached."""
        state = self.state
        control = self.state.control
        stored = control.pods[name]
        pod = mark_for_deletion(stored, Deletion(), now_ms=state.now_ms) or mark_for_deletion(
            stored, Deletion(grace_period_s=1), now_ms=state.now_ms
        )
        if pod is None:  # the Pod has finished, so there is no need to wait
            self._remove_pod(name)
            self.recording.defer("gone", name)
            return
        control.pods[name] = pod
        picture = as_reported(state.pictures[name], pod, state.now_ms)
        state.pictures[name] = picture.evolve(is_ending=True)
        if not control.is_cut:
            state.workers.update(pod, now_ms=state.now_ms)

    def _remove_pod(self, name: str) -> None:
        """Remove a Pod from the API server."""
        state = self.state
        state.workers.forget(state.pods[name].metadata.uid, now_ms=state.now_ms)
        del state.pictures[name], state.control.pods[name]

    # -- from the kubelet --------------------------------------------------------------------------

    def follow(self, happening: PodWorkerAction) -> None:
        """Record what the kubelet has done, and report it to the API server."""
        state = self.state
        action = happening.done
        name = state.names[happening.uid]
        worker = state.workers.workers.get(happening.uid)
        kind, container, detail = step_of(action)
        if worker is not None:
            if kind == "exit":
                detail |= self._describe_exit(worker, container)
            is_probe = isinstance(action, Asked)  # a probe changes only what the frames show
            if name in state.pictures and (self.recording.recorder.frames or not is_probe):
                state.pictures[name] = picture_after(
                    state.pictures[name], action, worker, state.now_ms
                )
            if isinstance(action, Call) and action.name == "RunPodSandbox" and action.about:
                self._assign_new_ip(worker)
        if isinstance(action, Reported) and not self._report_status(name, action.status):
            return
        if isinstance(action, Released):
            if state.control.is_cut:
                state.control.ended.append(name)
                return
            self._remove_pod(name)
        if kind == "exit" and worker is not None:  # the next run uses the original behavior
            original = usual_behavior(state.workers.scenario, worker.pod, container)
            # That run may have started already, so its planned OOM kill has to change, too.
            worker.runtime.change(container, original)
        self.recording.note(kind, f"{name}/{container}" if container else name, **detail)

    def _describe_exit(self, worker: PodWorker, container: str) -> dict[str, Any]:
        """Return why a container has terminated, and how much memory it used."""
        now_ms = self.state.now_ms
        picture = update_memory_usage(self.state.pictures[worker.pod.name], worker, now_ms)
        memory = picture.containers[container].memory
        return {"reason": reason_of(worker, container, now_ms), "memory": memory}

    def _assign_new_ip(self, worker: PodWorker) -> None:
        """Assign the next free address to a Pod with a new pause container, because its network is
        new.
        """
        old_ip = worker.pod_ip
        worker.move(self.take_address())
        self.state.show(worker.pod.name, ip=worker.pod_ip, old_ip=old_ip)

    def _report_status(self, name: str, status: PodStatus) -> bool:
        """Report a Pod's status to the API server. Return whether the API server can be reached."""
        state = self.state
        control = self.state.control
        if control.is_cut:
            control.unsaid[name] = status
            return False
        control.pods[name] = control.pods[name].evolve(status=status)
        state.pictures[name] = as_reported(state.pictures[name], control.pods[name], state.now_ms)
        return True

    # -- while the network is down -----------------------------------------------------------------

    def handle_missing_heartbeats(self) -> None:
        """React to a node whose heartbeats are missing."""
        state = self.state
        control = self.state.control
        if control.next_ms is None or control.next_ms > state.now_ms:
            return
        pods_to_evict = control.look(state.now_ms)
        if not pods_to_evict:  # the node has just become NotReady
            for name, pod in control.pods.items():
                control.pods[name] = mark_unready(pod, now_ms=state.now_ms)
                state.pictures[name] = as_reported(
                    state.pictures[name], control.pods[name], state.now_ms
                )
            message = "Kubelet stopped posting node status."
            self.recording.note("not ready", "", reason="NodeStatusUnknown", message=message)
        for name in pods_to_evict:
            self.delete(name)
            message = f"Marking for deletion Pod {control.pods[name].key}"
            self.recording.note(
                "event", name, type="Normal", reason="TaintManagerEviction", message=message
            )

    def reconnect(self) -> None:
        """Synchronize both sides after an interruption: the kubelet reports its statuses and
        receives the changes.
        """
        state = self.state
        control = self.state.control
        for name, status in control.reconnect().items():
            if name in control.pods:
                self._report_status(name, status)
                self.recording.note("status", name, status=plain(status))
        while control.ended:
            name = control.ended.pop()
            self._remove_pod(name)
            self.recording.note("gone", name)
        for name, pod in control.pods.items():
            if state.find(name) is None:
                self.begin(pod, state.pictures[name].ip)
            else:
                state.workers.update(pod, now_ms=state.now_ms)
            state.pictures[name] = as_reported(state.pictures[name], pod, state.now_ms)


def usual_behavior(scenario: Scenario, pod: Pod, container: str) -> Behavior:
    """Return the behavior of a container without faults."""
    spec = next(
        candidate
        for candidate in (*pod.spec.init_containers, *pod.spec.containers)
        if candidate.name == container
    )
    for name in (f"{pod.name}/{container}", container, spec.image):
        if name in scenario.behaviors:
            return scenario.behaviors[name]
    return behavior_of(spec) or DEFAULT


def step_of(done: object) -> tuple[str, str, dict[str, Any]]:
    """Convert an action of the kubelet to a step. Return its kind, its container, and the
    details.
    """
    if isinstance(done, Call):
        if done.name == "exit":
            return "exit", str(done.about), {"exit_code": done.detail}
        is_container = done.name.endswith("Container") or done.name == "hook"
        about = {} if is_container else {"about": done.about}
        return (
            "call",
            str(done.about) if is_container else "",
            {"call": done.name, **about, "value": done.detail},
        )
    if isinstance(done, ContainerEvent):
        return (
            "event",
            done.container,
            {"type": done.type, "reason": done.reason, "message": done.message},
        )
    if isinstance(done, Asked):
        return "probe", done.container, {"probe": done.kind, "answer": done.answer}
    if isinstance(done, Reported):
        return "status", "", {"status": plain(done.status)}
    return "gone", "", {}
