"""Pictures of a whole Kubernetes cluster.

- `architecture`: a film about how the components communicate, and how a Deployment becomes running
  containers
- `architecture_scene`: a single picture of that film
- `replicas_film`, `replicas_scene`: a controller that maintains a number of Pods
- `play`: what the controllers in a run of `kube.simulate` want, see and do;
  `cluster_scene`: a single picture of it
- `ordinals_scene`: the same picture for one StatefulSet
- `explain`: why a step of a run happened, with one line per cause
- `sentence`: a description of a step, for readers who are new to Kubernetes
- `causes`, `why`, `object_graph`: the causes of each step of a run, and the relations between
  objects, as graphs
- `scaling_timeline`: an autoscaler's load, Pods and latency as a chart
- `lost_requests`: the number of requests to a Service that its clients lost, as in films and charts
- `climb_table`, `staircase`: the five steps from a command to a working Pod, as a table and as a
  chart of several runs
- `table`: a run as a table, with the time, actor, action and cause of each step
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.views.architecture import architecture as architecture
    from k8sedu.kube.views.architecture import architecture_film as architecture_film
    from k8sedu.kube.views.architecture import architecture_scene as architecture_scene
    from k8sedu.kube.views.cluster.captions import sentence as sentence
    from k8sedu.kube.views.cluster.causes import explain as explain
    from k8sedu.kube.views.cluster.film import cluster_scene as cluster_scene
    from k8sedu.kube.views.cluster.traffic import lost_requests as lost_requests
    from k8sedu.kube.views.films import play as play
    from k8sedu.kube.views.graphs import causes as causes
    from k8sedu.kube.views.graphs import object_graph as object_graph
    from k8sedu.kube.views.graphs import why as why
    from k8sedu.kube.views.ordinals import ordinals_scene as ordinals_scene
    from k8sedu.kube.views.replicas import replicas_film as replicas_film
    from k8sedu.kube.views.replicas import replicas_scene as replicas_scene
    from k8sedu.kube.views.scaling_charts import scaling_timeline as scaling_timeline
    from k8sedu.kube.views.stairs import climb_table as climb_table
    from k8sedu.kube.views.stairs import staircase as staircase
    from k8sedu.kube.views.tables import table as table

attach(__name__)
