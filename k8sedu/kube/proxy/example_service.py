"""The addresses of the Service `web` and of its clients, which runs, labs and their pictures share.

A run does not record what is the same in every run, so its picture reads these values here.
"""

from __future__ import annotations

ADDRESS, PORT, TARGET = "10.96.0.7", 80, 8080
APP = {"app": "web"}
NODE_PORT = 30080
OUTSIDE = "203.0.113.9"
"""The address of the client outside the cluster."""


def addresses_on(node: str) -> tuple[str, str]:
    """Return the address of a node of a run, and the address of its client Pod.

    >>> addresses_on("node-2")
    ('192.168.10.12', '10.244.2.200')
    """
    number = int(node.rpartition("-")[2])
    return f"192.168.10.{10 + number}", f"10.244.{number}.200"
