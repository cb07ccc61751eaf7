"""The faults of one Pod's containers. The line `image` applies to every Pod with that image.

at 30s crash container of web-7d4b9-x2x5k       its processes are killed
at 30s hang web-7d4b9-x2x5k                     they answer nothing until they are restarted
"""

from collections.abc import Callable
from typing import TYPE_CHECKING

from k8sedu.kube.api.objects import Pod
from k8sedu.language import Words
from k8sedu.sim.grammar import Part
from k8sedu.sim.kinds import Kind
from k8sedu.sim.outcomes import no_effect, refuse
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.kube.sim.cluster import Cluster
    from k8sedu.kube.sim.kubelet import Kubelet

REASONS = {
    "no_container": Words("no container of a Pod {n} is running", "没有名为 {n} 的 Pod 在运行容器"),
    "already_hung": Words("{n} already hangs", "{n} 已经卡死"),
}


@Kind(
    "crash container",
    (Part("target", "component", "of"),),
    Words("the container of {n} crashes", "{n} 的容器崩溃"),
    icon="cross",
    menus={"container": Words("crash its container", "让它的容器崩溃")},
    explanation=Words("**The container of {n} crashes.**", "**{n} 的容器崩溃。**"),
    acts_on=("Pod",),
).does
def crash_container(cluster: Cluster, *, target: str) -> Outcome:
    """Kill the processes of a Pod. Its kubelet follows the Pod's `restartPolicy`."""

    def crash(kubelet: Kubelet, pod: Pod) -> Outcome:
        kubelet.workers.kill(pod.metadata.uid, now_ms=cluster.now_ms)
        return Outcome()

    return _harm_pod(cluster, "crash container of", target, crash)


@Kind(
    "hang",
    (Part("target", "component"),),
    Words("{n} hangs", "{n} 卡死"),
    icon="clock",
    menus={"container": Words("make it hang", "让它卡死")},
    explanation=Words(
        "**{n} hangs.** Its container still runs, but answers neither requests nor probes.",
        "**{n} 卡死了。** 它的容器仍在运行，但不响应请求，也不响应探针。",
    ),
    acts_on=("Pod",),
).does
def hang(cluster: Cluster, *, target: str) -> Outcome:
    """Let the running containers of a Pod answer nothing until they are restarted."""

    def stall(kubelet: Kubelet, pod: Pod) -> Outcome:
        runtime = kubelet.workers.workers[pod.metadata.uid].runtime
        running_ids = frozenset(record.id for record in runtime.seen.running)
        if running_ids <= runtime.hung_ids:
            return no_effect("already_hung", n=pod.name)
        runtime.hung_ids = running_ids
        runtime.queues.follow_runtime()
        return Outcome()

    return _harm_pod(cluster, "hang", target, stall)


def _harm_pod(
    cluster: Cluster, verb: str, target: str, harm: Callable[[Kubelet, Pod], Outcome]
) -> Outcome:
    """Record a fault, and apply it to the Pod NAME or NAMESPACE/NAME.

    An unknown name is not an error, because generated names change with the earlier lines.
    """
    name = target.removeprefix("pod/")
    key = name if "/" in name else f"{cluster.terminal.namespace}/{name}"
    for kubelet in cluster.kubelets.on.values():
        for pod in kubelet.running:
            if pod.key == key:
                cluster.script.line.update(targets=(f"Pod/{key}",))
                cluster.recording.fault(name, f"{verb} {name}")
                outcome = harm(kubelet, pod)
                kubelet.wake_worker(pod.metadata.uid)
                return outcome
    return refuse("no_container", n=name)
