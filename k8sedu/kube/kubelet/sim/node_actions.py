"""User actions and faults for the Pods of a node. `kube.kubelet.faults` has the syntax of each
one.
"""

from __future__ import annotations

from shlex import split

from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.sim.api_link import ApiLink, usual_behavior
from k8sedu.kube.kubelet.sim.node_state import PAUSE, NodeRunError, NodeState
from k8sedu.kube.kubelet.sim.pictures import first_picture
from k8sedu.kube.kubelet.sim.request_load import RequestLoad
from k8sedu.kube.kubelet.worker import PodWorker
from k8sedu.trace import Frozen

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

    # -- Pods --------------------------------------------------------------------------------------

    def create(self, name: str) -> None:
        """Bind a Pod to the node."""
        state = self.state
        pod = self.state.pod(name)
        if name in state.pictures:
            raise NodeRunError(
                f"the Pod {name} already exists, expected a Pod that is not on the node yet"
            )
        pod_ip = f"10.244.1.{list(state.pods).index(name) + 2}"
        state.pictures[name] = first_picture(pod, pod_ip)
        state.control.pods[name] = pod
        if not state.control.is_cut:
            self.api.begin(pod, pod_ip)

    def delete(self, name: str) -> None:
        """Delete a Pod."""
        # These lookups raise an error unless the Pod exists and is on the node.
        self.state.pod(name)
        self.state.worker(name)
        self.api.delete(name)

    def send(self, name: str, rate: int) -> None:
        """Send this number of requests per second to a Pod from now on."""
        self.state.pod(name)
        self.load.send(name, rate)

    # -- the network -------------------------------------------------------------------------------

    def disconnect(self) -> None:
        """Disconnect the node: it can neither send nor receive."""
        if self.state.control.is_cut:
            raise NodeRunError("the node is already disconnected; reconnect it first")
        self.state.control.cut(self.state.now_ms)

    def reconnect(self) -> None:
        """Connect the node to the network again."""
        if not self.state.control.is_cut:
            raise NodeRunError("the node is already connected; disconnect it first")
        self.api.reconnect()

    # -- containers --------------------------------------------------------------------------------

    def kill(self, target: str) -> None:
        """Kill the process of a container."""
        state = self.state
        worker, container = state.container(target)
        uid = worker.pod.metadata.uid
        if container == PAUSE:
            state.workers.lose_sandbox(uid, now_ms=state.now_ms)
            state.show(worker.pod.name, pause=False)
        else:
            state.picture(worker, container, must_run=True)
            state.workers.kill(uid, container=container, now_ms=state.now_ms)

    def execute(self, target: str, command: str) -> None:
        """Run a command in a container."""
        state = self.state
        worker, container = state.container(target)
        state.picture(worker, container, must_run=True)
        output = state.workers.execute(
            worker.pod.metadata.uid, container, split(command), now_ms=state.now_ms
        )
        self.api.recording.defer(
            "output",
            f"{worker.pod.name}/{container}",
            text=output.text,
            error=output.error,
            code=output.code,
        )

    def fill(self, target: str) -> None:
        """Make a container use more and more memory."""
        worker, container = self.state.container(target)
        picture = self.state.picture(worker, container, must_run=True)
        behavior = worker.runtime.behavior(container)
        running_ms = self.state.now_ms - picture.since_ms
        used_bytes = behavior.memory_at(running_ms)
        growth = (
            max((picture.limit - used_bytes) // FILL_S, 2**20)
            if picture.limit
            else SLOW_LEAK_BYTES_PER_S
        )
        # A leak counts from the container's start, so extrapolate back to avoid a jump in usage.
        initial_bytes = used_bytes - growth * running_ms // 1_000
        self._set_behavior(
            worker,
            container,
            behavior._replace(memory_bytes=initial_bytes, leaks_bytes_per_s=growth),
        )

    def fail(self, target: str, probe: str) -> None:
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
        self._set_behavior(worker, container, behavior._replace(answers=answers))

    def mend(self, target: str) -> None:
        """Restore the original behavior of a container."""
        worker, container = self.state.container(target)
        self.state.picture(worker, container)
        scenario = self.state.workers.scenario
        self._set_behavior(worker, container, usual_behavior(scenario, worker.pod, container))

    def _set_behavior(self, worker: PodWorker, container: str, behavior: Behavior) -> None:
        self.state.workers.change_container(
            worker.pod.metadata.uid, container, behavior, now_ms=self.state.now_ms
        )
