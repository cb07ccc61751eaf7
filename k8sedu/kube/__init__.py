r"""Kubernetes: API objects, the API server that stores them, and the programs that act on them.

Read the packages in this order:

1. `api`: objects, their fields, quantities, times, selectors and patches; manifests
2. `validation`: what the API server fills in, and what it rejects
3. `apiserver`: every request, with RBAC, admission, server-side apply, storage in etcd, lists and
   watches
4. `controllers`: the programs that bring the actual state to the desired state
5. `kubelet`, `proxy`: how a node runs Pods, and how packets reach them
6. `scheduler`: how each Pod is assigned to a node, and why; it needs NumPy and is loaded on first
   use
7. `kubectl`: the commands of kubectl, which run against the API server and print the same output as
   the real ones
8. `sim`: the whole cluster in simulated time, with faults and invariants
9. `views`: a run as a film, as charts and as a table; the causes of an event as a graph
10. `lab`: an interactive cluster for commands and faults; `practice`: tasks that check themselves
11. `rest`: the HTTP API for the real kubectl

The names below are loaded on first use, so `import k8sedu.kube` is fast.

>>> from k8sedu import kube
>>> pod = kube.manifest.load("apiVersion: v1\nkind: Pod\nmetadata: {name: web}\n")[0]
>>> pod.key, kube.Quantity("1000m")
('web', Quantity('1'))
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach
from k8sedu.sim.vocabulary import register

if TYPE_CHECKING:
    from k8sedu.kube import apiserver as apiserver
    from k8sedu.kube import kubectl as kubectl
    from k8sedu.kube import kubelet as kubelet
    from k8sedu.kube import proxy as proxy
    from k8sedu.kube import scheduler as scheduler
    from k8sedu.kube import sim as sim
    from k8sedu.kube import views as views
    from k8sedu.kube.api import errors as errors
    from k8sedu.kube.api import kinds as kinds
    from k8sedu.kube.api import manifest as manifest
    from k8sedu.kube.api import objects as objects
    from k8sedu.kube.api import patches as patches
    from k8sedu.kube.api import pod_resources as _pod_resources
    from k8sedu.kube.api import selectors as selectors
    from k8sedu.kube.api.quantity import Quantity as Quantity
    from k8sedu.kube.api.reader import ManifestWarning as ManifestWarning
    from k8sedu.kube.apiserver import ApiServer as ApiServer
    from k8sedu.kube.controllers.custom.controller import Controller as Controller
    from k8sedu.kube.controllers.garbage import GarbageCollector as GarbageCollector
    from k8sedu.kube.controllers.runtime import informers as informers
    from k8sedu.kube.controllers.runtime.informers import Informer as Informer
    from k8sedu.kube.controllers.runtime.workqueue import WorkQueue as WorkQueue
    from k8sedu.kube.customers.lab import RateControl as RateControl
    from k8sedu.kube.lab import follow as follow
    from k8sedu.kube.lab import lab as lab
    from k8sedu.kube.lab import pod_lab as pod_lab
    from k8sedu.kube.lab import replicas_lab as replicas_lab
    from k8sedu.kube.lab import serve as serve
    from k8sedu.kube.lab import solves as solves
    from k8sedu.kube.lab.field_controls import FieldControl as FieldControl
    from k8sedu.kube.practice.notebook import practice as practice
    from k8sedu.kube.sim import autoscale as autoscale
    from k8sedu.kube.sim import find_violation as find_violation
    from k8sedu.kube.sim import run_scenario as run_scenario
    from k8sedu.kube.sim import simulate as simulate
    from k8sedu.kube.validation import defaults as defaults
    from k8sedu.kube.views.graphs import causes as causes
    from k8sedu.kube.views.graphs import object_graph as object_graph
    from k8sedu.kube.views.graphs import why as why
    from k8sedu.kube.views.journey.verdict import Verdict as Verdict

    requests = _pod_resources

register("kube", "k8sedu.kube.sim.lines:LINES")  # the commands of a scenario with `system kube`

attach(__name__)
