"""Pictures of a whole Kubernetes cluster.

- `architecture`: a film about how the components communicate, and how a Deployment becomes running
  containers
- `architecture_film`, `architecture_scene`: the same film as a document, and a single picture of it
- `replicas_film`, `replicas_scene`: a controller that maintains a number of Pods
- `play`, `film`: what the controllers in a run of `kube.simulate` want, see and do;
  `cluster_scene`: a single picture of it
- `play_ordinals`, `ordinals_film`, `ordinals_scene`: the same picture for one StatefulSet
- `explain`: why a step of a run happened, with one line per cause
- `sentence`: a description of a step, for readers who are new to Kubernetes
- `causes`, `why`, `object_graph`: the causes of each step of a run, and the relations between
  objects, as graphs
- `rollout_timeline`, `pod_timeline`: charts of the Pods and lost requests during a rollout, and of
  each Pod's states over time
- `node_timeline`, `job_timeline`: charts of the nodes that run a daemon Pod, and of how the Pods of
  a Job finish
- `scaling`, `scaling_film`: an autoscaler under load as an animation; `scaling_timeline`: load,
  Pods and latency as a chart
- `ordinal_timeline`: a chart of the nodes of each StatefulSet Pod and its disk over time
- `object_map`: a chart of the objects at one point in time and their relations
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
    from k8sedu.kube.views.cluster.charts import pod_timeline as pod_timeline
    from k8sedu.kube.views.cluster.charts import rollout_timeline as rollout_timeline
    from k8sedu.kube.views.cluster.film import cluster_scene as cluster_scene
    from k8sedu.kube.views.cluster.film import film as film
    from k8sedu.kube.views.cluster.traffic import lost_requests as lost_requests
    from k8sedu.kube.views.films import play as play
    from k8sedu.kube.views.graphs import causes as causes
    from k8sedu.kube.views.graphs import object_graph as object_graph
    from k8sedu.kube.views.graphs import why as why
    from k8sedu.kube.views.object_chart import object_map as object_map
    from k8sedu.kube.views.ordinal_charts import ordinal_timeline as ordinal_timeline
    from k8sedu.kube.views.ordinals import ordinals_film as ordinals_film
    from k8sedu.kube.views.ordinals import ordinals_scene as ordinals_scene
    from k8sedu.kube.views.ordinals import play_ordinals as play_ordinals
    from k8sedu.kube.views.replicas import replicas_film as replicas_film
    from k8sedu.kube.views.replicas import replicas_scene as replicas_scene
    from k8sedu.kube.views.scaling_charts import scaling_timeline as scaling_timeline
    from k8sedu.kube.views.scaling_film import scaling as scaling
    from k8sedu.kube.views.scaling_film import scaling_film as scaling_film
    from k8sedu.kube.views.stairs import climb_table as climb_table
    from k8sedu.kube.views.stairs import staircase as staircase
    from k8sedu.kube.views.tables import table as table
    from k8sedu.kube.views.work_charts import job_timeline as job_timeline
    from k8sedu.kube.views.work_charts import node_timeline as node_timeline

attach(__name__)
