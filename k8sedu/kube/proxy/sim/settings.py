"""The settings of a run, without its plan."""

from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.proxy.ipvs.schedulers import SCHEDULERS
from k8sedu.kube.proxy.node import MODES
from k8sedu.kube.proxy.settings import is_release_at_least
from k8sedu.kube.proxy.sim.published import estimate_partial_sync_seconds, published_seconds
from k8sedu.kube.sim.proxy_release import read_release
from k8sedu.limits import PROXY_DURATION, PROXY_NODES, PROXY_PODS, PROXY_REQUESTS, Limit, LimitError
from k8sedu.loading.settings_classes import documents_fields
from k8sedu.releases import KUBERNETES
from k8sedu.sim.settings import (
    Reader,
    choice,
    number,
    span,
    whole_number_rule,
)

MAX_RATE = 1_000
MAX_PERIOD_MS = 60_000


class ProxyRunError(K8sEduError, ValueError):
    """Raised if a setting of a run is not valid."""

    is_about_script = False

    @classmethod
    def for_script(cls, message: str) -> ProxyRunError:
        """Return the error for a line of the script that cannot be executed."""
        error = cls(message)
        error.is_about_script = True
        return error


class RunTooLongError(ProxyRunError, LimitError):
    """Raised for a duration beyond the limit, at which a running lab stops."""


READER = Reader(
    ProxyRunError,
    **dict.fromkeys(("requests_per_s", "outside_per_s"), number(0, MAX_RATE)),
    **dict.fromkeys(("min_sync_ms", "grace_ms", "start_ms"), whole_number_rule(0, MAX_PERIOD_MS)),
    **dict.fromkeys(
        ("endpoints_delay_ms", "watch_delay_ms"), span(whole_number_rule(), is_pair=True)
    ),
    release=read_release,
    mode=choice(MODES),
    scheduler=choice(SCHEDULERS),
    protocol=choice(("TCP", "UDP")),
    internal_policy=choice(("Cluster", "Local")),
    external_policy=choice(("", "Cluster", "Local")),
    nodes=whole_number_rule(1, PROXY_NODES.most),
    pods=whole_number_rule(0, PROXY_PODS.most),
    duration_ms=number(1, PROXY_DURATION.most),
    keep_open=whole_number_rule(0, 20),
    services=number(1, 1_000_000),
    affinity_seconds=whole_number_rule(),
)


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
        min_sync_ms: The minimum time between two syncs of a node.
        services: The total number of Services in the cluster, which determines the duration of a
            sync, based on measurements.
        grace_ms: How long a deleted Pod still serves.
        start_ms: How long a new Pod takes to become ready.
        outside_per_s: New connections of a client outside the cluster, to the NodePort.
        external_policy: Cluster or Local; outside connections then enter at every node in turn.
            Without it, they all enter at `node-1`, as with Cluster.
        release: The Kubernetes release of kube-proxy, such as "1.33"; by default the newest.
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
    release: str = KUBERNETES

    def is_at_least(self, release: str) -> bool:
        """Return whether the simulated release is this one or a later one."""
        return is_release_at_least(self.release, release)

    def check(self) -> None:
        """Raise ProxyRunError if a setting is not valid."""
        READER.read_group(self)

    def check_work(self, step_limit: Limit) -> None:
        """Refuse a run at once if its requests would exceed a limit. Each short one is a step.

        Raises:
            LimitError: there are too many.
        """
        duration_s = self.duration_ms / 1_000
        short_lived = round((self.nodes * self.requests_per_s + self.outside_per_s) * duration_s)
        long_lived = round(self.nodes * self.keep_open * max(1, self.requests_per_s) * duration_s)
        if short_lived + long_lived > PROXY_REQUESTS.most:
            raise PROXY_REQUESTS.error(
                f"the run would have about {short_lived:,} short requests and {long_lived:,} on long-lived"
                " connections"
            )
        if short_lived > step_limit.most:
            raise step_limit.error(
                f"the run would have about {short_lived:,} requests, each a step"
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
        """The duration of a sync after a change of one Service; 0 for modes without figures."""
        seconds = published_seconds(self.mode, self.services) or 0.0
        if self.mode == "iptables" and self.is_at_least("1.27"):
            # The figures come from different machines, but a partial sync is never the slower one.
            seconds = min(seconds, estimate_partial_sync_seconds(self.services))
        return int(1e6 * seconds)
