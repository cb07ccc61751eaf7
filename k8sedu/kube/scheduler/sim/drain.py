"""The line `drain`, which waits until the Pods of its node are gone."""

from k8sedu.kube.kubectl import Result
from k8sedu.kube.kubectl.draining import Draining
from k8sedu.kube.scheduler.sim.cluster import ScheduleCluster
from k8sedu.sim.outcomes import no_effect, refuse, waiting
from k8sedu.trace.script import Outcome

LOOK_AGAIN_US = 1_000_000
DRAIN_AGAIN_US = 5_000_000


class Drain:
    """One `kubectl drain`. Its later evictions belong to the line that has started it."""

    def __init__(self, cluster: ScheduleCluster, node: str) -> None:
        self._cluster = cluster
        self._node = node
        self._line = cluster.script.line
        self._has_work = False
        """Whether the command has found anything to cordon or to evict."""

    def start(self) -> Outcome:
        """Run the command from its beginning."""
        cluster = self._cluster
        old_state = self._read_state()
        command = f"drain {self._node} --force --ignore-daemonsets --delete-emptydir-data"
        result = cluster.admin_kubectl.run(command, now_ms=cluster.now_ms)
        self._has_work |= result.waits or self._read_state() != old_state
        return self._follow(result)

    def _read_state(self) -> tuple[bool, int]:
        recording = self._cluster.recording
        node = recording.nodes.get(self._node)
        return bool(node and node.spec.unschedulable), len(recording.pods)

    def _look_again(self, result: Result) -> Outcome:
        return self._follow(self._cluster.admin_kubectl.go_on(result, now_ms=self._cluster.now_ms))

    def _follow(self, result: Result) -> Outcome:
        """Return the outcome so far, and schedule the next attempt if one is needed."""
        if result.unfinished is not None:
            self._cluster.later(LOOK_AGAIN_US, lambda: self._line.act(self._look_again, result))
            *_, pending = result.unfinished
            return _explain_wait(Draining(*pending.waits_for))
        if not self._cluster.api_servers.running:
            self._cluster.later(DRAIN_AGAIN_US, lambda: self._line.act(self.start))
            return waiting("no_apiserver", message=result.problem)
        if result.exit:
            return refuse("error", message=result.problem)
        return Outcome() if self._has_work else no_effect("already_drained")


def _explain_wait(progress: Draining) -> Outcome:
    evictions = progress.evictions or ()
    protected = [eviction for eviction in evictions if not eviction.is_leaving]
    pods = tuple(
        f"{eviction.pod.namespace}/{eviction.pod.name}" for eviction in protected or evictions
    )
    reason = "budget" if protected else "terminating"
    return waiting(reason, pod=pods[0].removeprefix("default/"), pods=pods)
