"""The objects of `kubectl get componentstatuses`. They are not stored: the API server checks the
other parts of the control plane when a client reads them.

Source: kubernetes, pkg/registry/core/componentstatus/rest.go.
"""

from collections.abc import Mapping
from random import Random

from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.server import ApiServer

HEALTH_ENDPOINTS = {"scheduler": "10259/healthz", "controller-manager": "10257/healthz"}
"""Component → the port and path of its health check. The health check of etcd members is
different.
"""


def component_statuses(works: Mapping[str, bool]) -> ApiServer:
    """Return an API server that contains only the ComponentStatus objects. `works` contains the
    health of each component.

    >>> from k8sedu.kube.kubectl import Kubectl
    >>> server = component_statuses({"etcd-1": True, "scheduler": False})
    >>> for line in Kubectl(server).run("get componentstatuses", now_ms=0).lines:
    ...     print(line[:69].rstrip())
    NAME        STATUS      MESSAGE
    etcd-1      Healthy     ok
    scheduler   Unhealthy   Get "https://127.0.0.1:10259/healthz": dial t
    """
    server = ApiServer(Random(0))
    kind = Catalog().of_kind("v1", "ComponentStatus")
    assert kind is not None, "the API has it"
    for name, is_healthy in works.items():
        endpoint = HEALTH_ENDPOINTS.get(name, "2379/health")
        dial_error = f"dial tcp 127.0.0.1:{endpoint.partition('/')[0]}: connect: connection refused"
        condition = {
            "type": "Healthy",
            "status": str(is_healthy),
            "message": "ok" if is_healthy else f'Get "https://127.0.0.1:{endpoint}": {dial_error}',
        }
        status = {"metadata": {"name": name}, "conditions": [condition]}
        server.create(kind.cls.of(status), now_ms=0)
    return server
