"""Shared fixtures for the views: a node in four modes with two Services, walks, and simulated
runs.
"""

from collections.abc import Iterator
from random import Random

import pytest
from matplotlib import pyplot as plt

from k8sedu.kube.api import manifest
from k8sedu.kube.proxy import MODES, Packet, ProxyCluster, ProxyNode, Walk, compare_modes, route
from k8sedu.trace import Trace

MANIFEST = """---
{kind: Service, apiVersion: v1, metadata: {name: db}, spec: {clusterIP: 10.96.3.1, selector: {app: db}, ports: [{port: 5432}]}}
---
kind: Deployment
apiVersion: apps/v1
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: nginx}]}}
---
kind: Service
apiVersion: v1
metadata: {name: web}
spec: {clusterIP: 10.96.12.7, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
"""


@pytest.fixture(autouse=True)
def closed() -> Iterator[None]:
    """Close all figures after each test."""
    yield
    plt.close("all")


@pytest.fixture(scope="package")
def node() -> ProxyNode:
    """Return node-1 in every mode."""
    return ProxyCluster(manifest.load(MANIFEST)).node("node-1", MODES)  # type: ignore[arg-type]  # the names of all modes


@pytest.fixture(scope="package")
def walks(node: ProxyNode) -> dict[str, Walk]:
    """Return walks of the same packet in every mode."""
    packet = Packet("10.244.1.9", 40_001, "10.96.12.7", 80)
    return {mode: route(packet, node, mode, rng=Random(5), with_misses=True) for mode in node.modes}


@pytest.fixture(scope="package")
def rejected(node: ProxyNode) -> Walk:
    """Return the walk of a packet to a Service without endpoints."""
    return route(
        Packet("10.244.1.9", 40_001, "10.96.3.1", 5432),
        node,
        "iptables",
        rng=Random(5),
        with_misses=True,
    )


@pytest.fixture(scope="package")
def traces() -> dict[str, Trace]:
    """Return runs in iptables and nftables mode in which a Pod is killed."""
    return compare_modes(
        ("at 400 kill web-1",),
        modes=("iptables", "nftables"),
        duration_ms=1_500,
        nodes=2,
        requests_per_s=20,
    )
