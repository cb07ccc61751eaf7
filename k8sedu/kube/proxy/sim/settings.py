"""The settings of a run, without its plan."""

from __future__ import annotations

from numbers import Real
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.proxy.node import MODES
from k8sedu.kube.proxy.sim.published import published_seconds
from k8sedu.limits import PROXY_DURATION, PROXY_NODES, PROXY_PODS, check_numbers
from k8sedu.loading.settings_classes import documents_fields


class ProxyRunError(K8sEduError, ValueError):
    """Raised if a setting of a run is not valid."""


@documents_fields
class RunSettings(NamedTuple):
    """The parameters of `simulate`.

    Attributes:
        mode: The mode of kube-proxy on every node.
        nodes: The number of nodes. Each has one client Pod: `client-1` on `node-1` and so on.
        pods: The number of Pods, `web-1` …, on the nodes in turn.
        duration_ms: How long the run lasts.
        requests_per_s: New connections of each client.
        keep_open: Number of long-lived connections of each client.
        protocol: TCP or UDP.
        affinity_seconds: Session affinity by client; 0 for none.
        internal_policy: Cluster or Local.
        scheduler: The scheduler of IPVS mode.
        endpoints_delay_ms: Minimum and maximum time from a Pod's change until the controller has
            updated the EndpointSlice.
        watch_delay_ms: Minimum and maximum time from that update until a node is notified.
        min_sync_ms: The minimum time between two syncs of a node, with a burst of two.
        services: The total number of Services in the cluster, which determines the duration of a
            sync, based on published measurements.
        grace_ms: How long a deleted Pod still serves.
        start_ms: How long a new Pod takes to become ready.
        outside_per_s: New connections of a client outside the cluster, to the NodePort.
        external_policy: Cluster or Local; outside connections then enter at every node in turn.
            Without it, they all enter at `node-1`, as with Cluster.
    """

    mode: str = "iptables"
    nodes: int = 3
    pods: int = 3
    duration_ms: int = 6_000
    requests_per_s: int = 10
    keep_open: int = 1
    protocol: str = "TCP"
    affinity_seconds: int = 0
    internal_policy: str = "Cluster"
    scheduler: str = "rr"
    endpoints_delay_ms: tuple[int, int] = (50, 150)
    watch_delay_ms: tuple[int, int] = (10, 60)
    min_sync_ms: int = 1_000
    services: int = 10
    grace_ms: int = 2_000
    start_ms: int = 1_500
    outside_per_s: int = 0
    external_policy: str = ""

    def check(self) -> None:
        """Raise ProxyRunError if a setting is not valid."""
        check_numbers(settings=self)
        if self.external_policy not in {"", "Cluster", "Local"}:
            raise ProxyRunError(
                f"external_policy is {self.external_policy!r}, expected Cluster or Local"
            )
        if self.mode not in MODES:
            raise ProxyRunError(f"mode is {self.mode!r}, expected one of {', '.join(MODES)}")
        if self.protocol not in {"TCP", "UDP"}:
            raise ProxyRunError(f"protocol is {self.protocol!r}, expected TCP or UDP")
        if self.internal_policy not in {"Cluster", "Local"}:
            raise ProxyRunError(
                f"internal_policy is {self.internal_policy!r}, expected Cluster or Local"
            )
        limits = {
            "nodes": (1, PROXY_NODES.most),
            "pods": (0, PROXY_PODS.most),
            "duration_ms": (1, PROXY_DURATION.most),
            "requests_per_s": (0, 1_000),
            "outside_per_s": (0, 1_000),
            "keep_open": (0, 20),
            "min_sync_ms": (0, 60_000),
            "services": (1, 1_000_000),
            "grace_ms": (0, 60_000),
            "start_ms": (0, 60_000),
        }
        for name, (least, most) in limits.items():
            value = getattr(self, name)
            if not isinstance(value, Real) or not least <= float(value) <= most:
                raise ProxyRunError(f"{name} is {value!r}, expected {least} to {most}")
        for name in ("endpoints_delay_ms", "watch_delay_ms"):
            match getattr(self, name):
                case [Real() as first, Real() as last] if 0 <= float(first) <= float(last):
                    pass
                case span:
                    raise ProxyRunError(
                        f"{name} is {span!r}, expected two times, the smaller one first"
                    )

    def recorded(self) -> dict[str, object]:
        """Return the settings that a trace records. The outside client is among them only if there
        is one, so that runs without it keep their digests.
        """
        settings = self._asdict()
        for name in ("outside_per_s", "external_policy"):
            if not settings[name]:
                del settings[name]
        return settings

    @property
    def sync_us(self) -> int:
        """The duration of a sync, as published for this number of Services; 0 for modes without
        published figures.
        """
        return int(1e6 * (published_seconds(self.mode, self.services) or 0.0))
