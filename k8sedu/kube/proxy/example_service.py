"""The addresses of the Service `web` and of its clients, which runs, labs and their pictures share.

A run does not record what is the same in every run, so its picture reads these values here.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

ADDRESS = "10.96.0.7"
PORT = 80
TARGET = 8080
APP = {"app": "web"}
NODE_PORT = 30080
OUTSIDE = "203.0.113.9"
"""The address of the client outside the cluster."""


class Topology(NamedTuple):
    """The names, ports and placements that a run takes from manifests."""

    name: str = "web"
    namespace: str = "default"
    selector: str = "app=web"
    port: int = PORT
    target_port: int = TARGET
    port_name: str = "http"
    node_port: int = NODE_PORT
    has_load_balancer: bool = False
    nodes: tuple[str, ...] = ()
    pods: tuple[str, ...] = ()
    pod_nodes: tuple[str, ...] = ()
    """The node of each of the `pods`."""
    pod_prefix: str = "web"
    """Further Pods have this name and a number."""
    unready_pods: tuple[str, ...] = ()
    """Those of the `pods` that are not ready when the run begins."""
    publishes_unready: bool = False
    """The Service's `publishNotReadyAddresses`."""

    def to_parameters(self) -> dict[str, Any]:
        """Return the fields that a trace records; those about readiness only if they are set."""
        optional = ("unready_pods", "publishes_unready")
        return {key: value for key, value in self._asdict().items() if value or key not in optional}

    def number_of(self, node: str) -> int:
        """Return the number of a node, which its client and its addresses have, too."""
        return self.nodes.index(node) + 1 if node in self.nodes else int(node.rpartition("-")[2])


EXAMPLE = Topology()


def topology_of(parameters: Mapping[str, Any]) -> Topology:
    """Return the topology in the parameters of a run."""
    return Topology(**parameters.get("objects", {}))


def addresses_on(node: str, topology: Topology = EXAMPLE) -> tuple[str, str]:
    """Return the address of a node of a run, and the address of its client Pod.

    >>> addresses_on("node-2")
    ('192.168.10.12', '10.244.2.200')
    """
    number = topology.number_of(node)
    return f"192.168.10.{10 + number}", f"10.244.{number}.200"
