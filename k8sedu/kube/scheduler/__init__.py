"""kube-scheduler: which node it chooses for each Pod, and why.

Read in this order:

1. `state` - thousands of nodes and their Pods, stored in columns
2. `plugins` - one file per plugin; begin with `plugin`, `node_name`, `taint_toleration`,
   `allocation`, `node_resources_fit`
3. `config` - which plugins run, with which weights
4. `framework` - the scheduling cycle of one Pod
5. `explain` - every filter result and score, as text and as data
6. `queue` - which Pods wait, for how long, and which events end the wait
7. `preemption` - which Pods are evicted for a higher-priority one
8. `dry_run` - the node of each Pod in real manifests
9. `sim`, `frames` - runs in simulated time; `views`, `lab` - films, charts and a laboratory

Further modules: `statuses` (the result of a plugin), `messages` (the events in
`kubectl describe pod`), `releases` (differences between releases of Kubernetes) and `invariants`.
For experiments: `builders` (nodes and Pods in one line each), `attempts` (schedule a list of Pods
in one call) and `packing` (the scores on a GPU trace).

>>> from k8sedu.kube import scheduler
>>> from k8sedu.kube.api.objects import Node, Pod
>>> cluster = scheduler.Cluster(
...     [Node.of({"metadata": {"name": "n1"}, "status": {"allocatable": {"pods": "9"}}})]
... )
>>> scheduler.schedule(Pod.of({"metadata": {"name": "web"}}), cluster).node
'n1'

The names below are loaded when they are first used.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach
from k8sedu.sim.vocabulary import register

if TYPE_CHECKING:
    from k8sedu.kube.scheduler import builders as builders
    from k8sedu.kube.scheduler import views as views
    from k8sedu.kube.scheduler.attempts import find_victims as find_victims
    from k8sedu.kube.scheduler.attempts import place as place
    from k8sedu.kube.scheduler.config.configuration import ConfigurationError as ConfigurationError
    from k8sedu.kube.scheduler.config.configuration import load as load
    from k8sedu.kube.scheduler.config.profiles import Profile as Profile
    from k8sedu.kube.scheduler.config.profiles import default_profile as default_profile
    from k8sedu.kube.scheduler.config.profiles import most_allocated as most_allocated
    from k8sedu.kube.scheduler.config.profiles import (
        requested_to_capacity_ratio as requested_to_capacity_ratio,
    )
    from k8sedu.kube.scheduler.dry_run.expansion import expanded as expanded
    from k8sedu.kube.scheduler.dry_run.plan import Plan as Plan
    from k8sedu.kube.scheduler.explain import explain as explain
    from k8sedu.kube.scheduler.explain.comparison import compare as compare
    from k8sedu.kube.scheduler.framework import Framework as Framework
    from k8sedu.kube.scheduler.framework import sampling as sampling
    from k8sedu.kube.scheduler.framework import schedule as schedule
    from k8sedu.kube.scheduler.lab import lab as lab
    from k8sedu.kube.scheduler.plugins.own_plugins import PluginError as PluginError
    from k8sedu.kube.scheduler.plugins.own_plugins import filter_plugin as filter_plugin
    from k8sedu.kube.scheduler.plugins.own_plugins import score_plugin as score_plugin
    from k8sedu.kube.scheduler.queue import SchedulingQueue as SchedulingQueue
    from k8sedu.kube.scheduler.sim import run_scenario as run_scenario
    from k8sedu.kube.scheduler.sim import simulate as simulate
    from k8sedu.kube.scheduler.sim import throughput as throughput
    from k8sedu.kube.scheduler.state.cache import SchedulerCache as SchedulerCache
    from k8sedu.kube.scheduler.state.cluster import Cluster as Cluster
    from k8sedu.kube.scheduler.state.nodes import Nodes as Nodes
    from k8sedu.kube.scheduler.state.snapshot import Snapshot as Snapshot
    from k8sedu.kube.scheduler.state.table import NodeTable as NodeTable

register("kube.scheduler", "k8sedu.kube.scheduler.sim.faults:FAULTS")

attach(__name__)
