"""The Service, the Nodes and the Pods of a run, and how its parameters store them.

The Service and the Nodes are the user's own objects. They are stored as JSON, so that a scenario
has them, too. A Pod only needs a name, a node and its readiness, because the script controls it.
"""

import json
from collections.abc import Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.objects import Node, ObjectMeta, Service
from k8sedu.kube.proxy.example_service import NODE_PORT, PORT, TARGET
from k8sedu.trace import Frozen, freeze


class StoredObjectsError(K8sEduError, ValueError):
    """The settings `objects.…` of a run or a scenario are not valid."""


class RunObjects(NamedTuple):
    """What a run takes from manifests. Its clients use the Service's first port."""

    service: Service
    nodes: tuple[Node, ...] = ()
    pods: tuple[str, ...] = ()
    pod_nodes: tuple[str, ...] = ()
    """The node of each of the `pods`."""
    pod_prefix: str = "web"
    """Further Pods have this name and a number."""
    unready_pods: tuple[str, ...] = ()
    """Those of the `pods` that are not ready when the run begins."""

    @property
    def port(self) -> int:
        """The port of the ClusterIP."""
        return self.service.spec.ports[0].port

    @property
    def target_port(self) -> int:
        """The port of the Pods."""
        return int(self.service.spec.ports[0].target_port or self.port)

    @property
    def node_port(self) -> int:
        """The port for a client outside the cluster, if the run has one."""
        return self.service.spec.ports[0].node_port or NODE_PORT

    @property
    def has_load_balancer(self) -> bool:
        """Whether the Service has the type LoadBalancer."""
        return self.service.spec.type == "LoadBalancer"

    @property
    def node_names(self) -> tuple[str, ...]:
        """The names of the `nodes`."""
        return tuple(node.name for node in self.nodes)

    def to_parameters(self) -> dict[str, Any]:
        """Return the plain values that a run stores."""
        values = {
            **self._asdict(),
            "service": json.dumps(self.service.document()),
            "nodes": tuple(json.dumps(node.document()) for node in self.nodes),
        }
        return {name: value for name, value in values.items() if value}


def objects_of(parameters: Mapping[str, Any]) -> RunObjects:
    """Return the objects in the parameters of a run.

    Raises:
        StoredObjectsError: they are not what a run has stored.
    """
    if "objects" not in parameters:
        return EXAMPLE
    try:
        return _read_objects(freeze(parameters["objects"]))
    except (TypeError, ValueError) as error:
        raise StoredObjectsError(
            "the settings objects.… are not those of a run; to use manifests, write a line such as"
            " 'objects web.yaml'"
        ) from error


@lru_cache(maxsize=16)
def _read_objects(stored: Frozen) -> RunObjects:
    if "service" not in stored:
        return _build_objects(**stored)
    service = Service.of(json.loads(stored["service"]))
    nodes = tuple(Node.of(json.loads(text)) for text in stored.get("nodes", ()))
    objects = RunObjects(service, nodes, **stored.without("service", "nodes"))
    if not (service.namespace and service.spec.ports and objects.target_port):
        raise StoredObjectsError("the Service needs a namespace and a port")
    return objects


def _build_objects(
    *,
    name: str = "web",
    namespace: str = "default",
    selector: str = "app=web",
    port: int = PORT,
    target_port: int = TARGET,
    port_name: str = "http",
    node_port: int = NODE_PORT,
    has_load_balancer: bool = False,
    publishes_unready: bool = False,
    nodes: tuple[str, ...] = (),
    **pods: Any,
) -> RunObjects:
    """Return objects with these fields, which are all that runs up to k8sedu 0.7.0 stored."""
    spec = {
        "type": "LoadBalancer" if has_load_balancer else "ClusterIP",
        "selector": dict(label.split("=") for label in str(selector).split(",")),
        "ports": [
            {"name": port_name, "port": port, "targetPort": target_port, "nodePort": node_port}
        ],
        "publishNotReadyAddresses": publishes_unready,
    }
    metadata = {"name": name, "namespace": namespace}
    service = Service.of(
        {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec}
    )
    node_objects = tuple(Node(metadata=ObjectMeta(name=node)) for node in nodes)
    return RunObjects(service, node_objects, **pods)


EXAMPLE = _build_objects()
"""The objects of a run without manifests."""
