"""The addresses of the Service `web` and of its clients, which runs, labs and their pictures share.

A run does not record what is the same in every run, so its picture reads these values here.
"""

from collections.abc import Sequence

ADDRESS = "10.96.0.7"
PORT = 80
TARGET = 8080
APP = {"app": "web"}
NODE_PORT = 30080
OUTSIDE = "203.0.113.9"
"""The address of the client outside the cluster."""
CUSTOMERS_OUTSIDE = "203.0.113.10"
CUSTOMERS_INSIDE = "10.244.1.252"
"""The address that all customers share, at the NodePort and at the ClusterIP of the first node."""


def number_node(node: str, names: Sequence[str] = ()) -> int:
    """Return the number of a node, which its client and its addresses have, too. `names` are the
    nodes from manifests.
    """
    return names.index(node) + 1 if node in names else int(node.rpartition("-")[2])


def addresses_on(node: str, names: Sequence[str] = ()) -> tuple[str, str]:
    """Return the address of a node of a run, and the address of its client Pod.

    >>> addresses_on("node-2")
    ('192.168.10.12', '10.244.2.200')
    """
    number = number_node(node, names)
    return f"192.168.10.{10 + number}", f"10.244.{number}.200"
