"""User actions and faults for the Pods of a node. `kube.kubelet.faults` has the syntax of each
one.
"""

from functools import partial
from shlex import split

from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.sim.api_link import ApiLink, usual_behavior
from k8sedu.kube.kubelet.sim.localhost import fetch_on_node
from k8sedu.kube.kubelet.sim.node_state import PAUSE, NodeRunError, NodeState
from k8sedu.kube.kubelet.sim.pictures import first_picture, update_process
from k8sedu.kube.kubelet.sim.request_load import RequestLoad
from k8sedu.kube.kubelet.worker import PodWorker
from k8sedu.sim.outcomes import no_effect, refuse, waiting
from k8sedu.sim.script_runner import RunningLine
from k8sedu.trace import Frozen
from k8sedu.trace.script import Outcome

FILL_S = 10
"""How long a container takes to reach its memory limit when you fill its memory."""
SLOW_LEAK_BYTES_PER_S = 10 * 2**20
"""The growth in bytes per second if there is no limit. It is slow enough for the kubelet to
notice.
"""


class NodeActions:
    """Carries out actions at the current time.

    Args:
        state: the node.
        api: the node's connection to the API server.
        load: the requests to the node's Pods.
    """

    def __init__(self, state: NodeState, api: ApiLink, load: RequestLoad) -> None:
        self.state = state
        self.api = api
        self.load = load
        self._created = set[str]()
        self._undelivered: list[RunningLine] = []
        """The lines about which the kubelet learns when the node is reconnected."""

    # -- Pods --------------------------------------------------------------------------------------

    def create(self, name: str) -> Outcome | None:
        """Bind a Pod to the node."""
        state = self.state
        pod = self.state.pod(name)
        if name in state.pictures:
            return refuse("exists")
        pod_ip = f"10.244.1.{list(state.pods).index(name) + 2}"
        # A Pod that is created again has only its name in common with the earlier one.
        if name in self._created:
            pod_ip = self.api.take_address()
            state.workers.release_gone(pod.metadata.uid)
        self._created.add(name)
        state.pictures[name] = first_picture(pod, pod_ip)
        state.control.pods[name] = pod
        if not state.control.is_cut:
            self.api.begin(pod, pod_ip)
        return self._wait_if_disconnected()

    def delete(self, name: str) -> Outcome | None:
        """Delete a Pod."""
        self.state.pod(name)  # an unknown name is an error
        if name not in self.state.pictures:
            return no_effect("not_on_node")
        is_terminating = self.state.control.pods[name].metadata.deletion_timestamp
        if self.state.has_worker(name) or not is_terminating:
            self.api.delete(name)
        if is_terminating:
            return no_effect("terminating")
        self._await_step("gone", name)
        return self._wait_if_disconnected()

    def send(self, name: str, rate: int) -> Outcome | None:
        """Send this number of requests per second to a Pod from now on."""
        self.state.pod(name)
        old_rate = self.load.requests[name].rate if name in self.load.requests else 0
        self.load.send(name, rate)
        return no_effect("same_rate") if rate == old_rate else None

    def _await_step(self, kind: str, actor: str) -> None:
        recording = self.api.recording
        recording.awaited[kind, actor] = recording.script.line

    # -- the network -------------------------------------------------------------------------------

    def disconnect(self) -> Outcome | None:
        """Disconnect the node: it can neither send nor receive."""
        if self.state.control.is_cut:
            return no_effect("already_disconnected")
        self.state.control.cut(self.state.now_ms)
        return None

    def reconnect(self) -> Outcome | None:
        """Connect the node to the network again."""
        if not self.state.control.is_cut:
            return no_effect("already_connected")
        self.api.reconnect()
        while self._undelivered:
            self._undelivered.pop().settle(Outcome())
        return None

    def _wait_if_disconnected(self) -> Outcome | None:
        if not self.state.control.is_cut:
            return None
        self._undelivered.append(self.api.recording.script.line)
        return waiting("disconnected")

    # -- containers --------------------------------------------------------------------------------

    def kill(self, target: str) -> Outcome | None:
        """Kill the process of a container."""
        state = self.state
        worker, container = state.container(target)
        uid = worker.pod.metadata.uid
        if container == PAUSE:
            was_running = state.pictures[worker.pod.name].pause
            state.workers.lose_sandbox(uid, now_ms=state.now_ms)
            state.show(worker.pod.name, pause=False)
            return None if was_running else no_effect("not_running")
        if not state.is_running(worker, container):
            return no_effect("not_running")
        state.workers.kill(uid, container=container, now_ms=state.now_ms)
        self._await_step("exit", f"{worker.pod.name}/{container}")
        return None

    def execute(self, target: str, command: str) -> Outcome | None:
        """Run a command in a container."""
        state = self.state
        worker, container = state.container(target)
        if not state.is_running(worker, container):
            return refuse("not_running")
        fetch = partial(fetch_on_node, state)
        # People write `--` before the command, as `kubectl exec` requires.
        words = split(command.removeprefix("-- "))
        output = state.workers.execute(
            worker.pod.metadata.uid, container, words, now_ms=state.now_ms, fetch=fetch
        )
        self.api.recording.defer(
            "output",
            f"{worker.pod.name}/{container}",
            text=output.text,
            error=output.error,
            code=output.code,
        )
        return None

    def fill(self, target: str) -> Outcome | None:
        """Make a container use more and more memory."""
        worker, container = self.state.container(target)
        if not self.state.is_running(worker, container):
            return no_effect("not_running")
        picture = self.state.picture(worker, container)
        behavior = worker.runtime.behavior(container)
        running_ms = self.state.now_ms - picture.since_ms
        used_bytes = behavior.memory_at(running_ms)
        growth = (
            max((picture.limit - used_bytes) // FILL_S, 2**20)
            if picture.limit
            else SLOW_LEAK_BYTES_PER_S
        )
        if growth <= behavior.leaks_bytes_per_s:
            self._set_behavior(worker, container, behavior)
            return no_effect("leaking")
        # A leak counts from the container's start, so extrapolate back to avoid a jump in usage.
        initial_bytes = used_bytes - growth * running_ms // 1_000
        self._set_behavior(
            worker,
            container,
            behavior._replace(memory_bytes=initial_bytes, leaks_bytes_per_s=growth),
        )
        return None

    def fail(self, target: str, probe: str) -> Outcome | None:
        """Make a probe of a container fail."""
        worker, container = self.state.container(target)
        probes = self.state.picture(worker, container).probes
        if probe not in probes:
            raise NodeRunError(
                f"{container} has no {probe} probe, expected"
                f" {' or '.join(probes) or 'a container with probes'}"
            )
        behavior = worker.runtime.behavior(container)
        answers = Frozen(behavior.answers).evolve(**{probe: ((0, False),)})
        obstacle = self._find_why_unprobed(worker, container, probe)
        broken = behavior if obstacle else behavior._replace(answers=answers)
        self._set_behavior(worker, container, broken)
        return no_effect(obstacle or "probe_fails") if broken == behavior else None

    def _find_why_unprobed(self, worker: PodWorker, container: str, probe: str) -> str:
        """Return the code of the reason why the kubelet no longer runs a probe, if there is one."""
        control = self.state.control
        status = control.unsaid.get(worker.pod.name, control.pods[worker.pod.name].status)
        picture = self.state.picture(worker, container)
        if picture.state != "running":
            return "finished" if status.phase in ("Succeeded", "Failed") else ""
        has_started = any(
            entry.name == container and entry.started and entry.restart_count == picture.restarts
            for entry in (*status.init_container_statuses, *status.container_statuses)
        )
        return "has_started" if probe == "startup" and has_started else ""

    def mend(self, target: str) -> Outcome | None:
        """Restore the original behavior of a container."""
        worker, container = self.state.container(target)
        self.state.picture(worker, container)
        original = usual_behavior(self.state.workers.scenario, worker.pod, container)
        is_broken = worker.runtime.behavior(container) != original
        self._set_behavior(worker, container, original)
        pictures = self.state.pictures
        pictures[worker.pod.name] = update_process(pictures[worker.pod.name], container, worker)
        return None if is_broken else no_effect("not_broken")

    def _set_behavior(self, worker: PodWorker, container: str, behavior: Behavior) -> None:
        self.state.workers.change_container(
            worker.pod.metadata.uid, container, behavior, now_ms=self.state.now_ms
        )
