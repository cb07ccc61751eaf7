"""The API server: it validates, completes and stores objects, and notifies watching clients.

Read in this order:

1. `storage`: objects in etcd, with the revision as their resourceVersion
2. `bodies`, `admission`, `strategy`: request bodies, admission control, and the fields that the
   server sets; `admission_plugins/` has the built-in plugins, and `lookup` gives them access to
   other objects
3. `selection`, `listing`, `watching`: selectors, lists and watches
4. `deletion`: deletion with finalizers and grace periods; `eviction`: a delete that respects
   disruption budgets
5. `server`: the API server with all its requests
6. `handler`: the path of a client's request through the server, with the steps in `handling/`;
   `resources`: what a request can name
7. `rbac`, `default_roles`, `escalation`: RBAC, the authorizer that decides who may send a request
8. `managed_fields`: server-side apply, and which field manager owns which field; its parts are in
   `field_management/`
9. `crd_rules`, `policies`, `webhooks`, `cel`: the rules that an administrator adds; `scale`: the
   object that they see when a workload is scaled; `policy_matching`: the writes that they apply to
10. `sim`, `views`: scripted requests of several clients, and an animation that shows them

>>> from random import Random
>>> from k8sedu.kube.apiserver import ApiServer
>>> [namespace.name for namespace in ApiServer(Random(1)).list("namespaces").items]
['default', 'kube-node-lease', 'kube-public', 'kube-system']
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.apiserver import views as views
    from k8sedu.kube.apiserver.listing import Listing as Listing
    from k8sedu.kube.apiserver.server import ApiServer as ApiServer
    from k8sedu.kube.apiserver.sim import tell as tell
    from k8sedu.kube.apiserver.watching import Watch as Watch
    from k8sedu.kube.apiserver.watching import WatchEvent as WatchEvent

attach(__name__)
