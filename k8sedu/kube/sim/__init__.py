"""A whole cluster in simulated time: from `kubectl apply` to an answered request.

Read in this order:

1. `settings`: the size and the delays of the cluster; `lines`: the lines of a scenario
2. `cluster`: the clock, the API servers, and the watches; `connection`: how components call the API
   server; `etcd`: the members that store its data; `accounts`: the ServiceAccounts that it assumes
3. `component`, `worker`: the interface of all programs, the cluster as they see it, and the timing
   of a controller's loop
4. `controller_manager`; `scheduler`, `scheduler_client`, `scheduler_loop`, `evictor`,
   `volume_binder`; `proxies`, `routing`; `clients`, `kubectl_user`: the programs and users;
   `traffic`, `backlogs`, `metrics_server`: load from outside, and its CPU usage; `nodes`,
   `kubelet`, `kubelets`: the machines; `node_status`, `pod_reporter`: the reports that their
   kubelets send; `pod_addresses`, `disks`, `static_pods`: the resources of their Pods
5. `faults`: everything that can break, each fault as one value; `places`: the moments in the work
   of a component at which some of them happen
6. `recording`, `pictures`: the record of a run: steps with their causes, and frames
7. `live`: a cluster that you can continue; `run`: a complete run as a trace; `search`: finds a run
   that violates an invariant; `processes`, `pod_state`: what a user's process can see and do
8. `custom`: controllers that you write yourself
9. `autoscaling`: an autoscaler and its load without the rest of the cluster, fast enough for
   sliders and simulated days
10. `serving/`: the same cluster in real time, for the real kubectl; `unknown_images`,
    `placeholder_secrets`, `idle_operators`, `assumed_provisioners`, `start_warnings`: its guesses
    about applications

Source: kubernetes 1.35; each file names its source.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.sim.autoscaling import autoscale as autoscale
    from k8sedu.kube.sim.cluster import Cluster as Cluster
    from k8sedu.kube.sim.errors import ClusterError as ClusterError
    from k8sedu.kube.sim.kubectl_user import KubectlUser as KubectlUser
    from k8sedu.kube.sim.live import LiveCluster as LiveCluster
    from k8sedu.kube.sim.run import run_scenario as run_scenario
    from k8sedu.kube.sim.run import simulate as simulate
    from k8sedu.kube.sim.search import find_violation as find_violation
    from k8sedu.kube.sim.settings import Settings as Settings

attach(__name__)
