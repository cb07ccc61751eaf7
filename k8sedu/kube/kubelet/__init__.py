"""The kubelet: the agent on each node that starts, checks and stops the containers of its Pods.

No function reads a clock: each one takes the time as an argument and returns values. Read in this
order:

1. `behavior`, `behavior_language`, `observed`, `runtime`: short descriptions of what containers do,
   and what the container runtime reports about them; `planned_ends`: how they will end
2. `restarts`, `actions`: whether a container is restarted, and the next steps for a Pod
3. `killing`, `syncing`, `image_manager`: how the kubelet carries out these steps, including waits
   and grace periods; `kuberuntime_manager` has the state that outlasts a sync
4. `probing`, `prober_manager`, `exec_probes`: startup, liveness and readiness probes
5. `container_status`, `phase`, `conditions`, `status`, `status_generator`: the status of a Pod;
   `status_manager`: whether the API server has received it
6. `pleg`: the changes that the runtime reports; `pod_sync_status`, `pod_updates`, `alarm`: the
   stage of a Pod, and the time of its next sync; `pod_syncer`, `worker`: all of this for one Pod
7. `cgroups`, `thresholds`, `eviction`, `image_gc`, `usage`: the effects of requests and limits, and
   what the kubelet evicts or deletes when the node runs short of resources
8. `volumes`, `kube.images.file_modes`, `configuration`, `mounting`: the files that the containers
   of a Pod share, how long these are kept, and the containers' configuration
9. `commands`: what a container's command does; `kube.images.shell`: how a script runs; `server`:
   commands that you run in a container; `kube.images.known_images`, `port_server`: what well-known
   images do, and which of a Pod's containers answers a request; `guesses`, `program_settings`: what
   is assumed about other images; `load`, `request_queues`: what happens when a container receives
   more requests than it can answer
10. `pod_workers`: the workers of all Pods on a node, which the simulated cluster uses; `admission`,
    `allocation_manager`: which Pods are admitted; `memory`, `eviction_monitor`: what happens when
    the node is full; `work_queue`: which Pod is synced next
11. `sim`, `faults`, `story`, `views`: a single node, the faults you can cause, an example, and its
    film

In this example, the only container of a Pod crashes after ten seconds. These are the kubelet's
actions in the first twenty seconds:

>>> from random import Random
>>> from k8sedu.kube.kubelet.records import Call
>>> from k8sedu.kube.kubelet.runtime import ContainerRuntime
>>> from k8sedu.kube.kubelet.behavior_language import read_scenario
>>> from k8sedu.kube.kubelet.worker import PodWorker
>>> from k8sedu.kube.api.objects import Pod
>>> pod = Pod.of(
...     {"metadata": {"name": "web"}, "spec": {"containers": [{"name": "app", "image": "app:v1"}]}}
... )
>>> worker = PodWorker(
...     pod,
...     ContainerRuntime(read_scenario("app: exits 1 at 10s").behaviors),
...     Random(1),
...     now_ms=0,
...     list_ms=500,
... )
>>> while worker.next_ms < 20_000:
...     for done in worker.step(worker.next_ms):
...         if isinstance(done, Call) and done.about == "app":
...             print(worker.now_ms, *done)
0 CreateContainer app 0
0 StartContainer app None
10000 exit app 1
10500 CreateContainer app 1
10500 StartContainer app None
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.kubelet import sim as sim
    from k8sedu.kube.kubelet import story as story
    from k8sedu.kube.kubelet import views as views
    from k8sedu.kube.kubelet.sim import run_scenario as run_scenario
    from k8sedu.kube.kubelet.sim import simulate as simulate

attach(__name__)
