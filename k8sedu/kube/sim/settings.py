"""The settings of a cluster's run: its size and its delays.

This module does not import the simulation, so views and labs can read the same defaults.
"""

from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.kube.scheduler.config.profiles import Profile, default_profile
from k8sedu.kube.sim.errors import ClusterError
from k8sedu.kube.sim.proxy_release import read_release, read_stored_settings
from k8sedu.language import inflect
from k8sedu.limits import DURATION, HEARTBEATS, HOUR_MS, NODES
from k8sedu.loading.settings_classes import settings_class
from k8sedu.releases import KUBERNETES
from k8sedu.sim.settings import Reader, choice, positive, switch, whole_number_rule

MAX_NODES = NODES.most
MAX_API_SERVERS = 5
ETCD_SIZES = (0, 1, 3, 5)
READER = Reader(
    ClusterError,
    **dict.fromkeys(
        ("request_ms", "watch_ms", "start_ms", "stop_ms"), whole_number_rule(0, HOUR_MS)
    ),
    **dict.fromkeys(("job_ms", "proxy_sync_ms"), whole_number_rule(0, HOUR_MS)),
    **dict.fromkeys(("heartbeat_ms", "list_ms"), whole_number_rule(1, HOUR_MS)),
    **dict.fromkeys(("system_objects", "detailed_nodes", "check", "settle"), switch),
    nodes=whole_number_rule(1, NODES.most),
    apiservers=whole_number_rule(1, MAX_API_SERVERS),
    etcd_members=choice(ETCD_SIZES),
    duration_ms=whole_number_rule(1, DURATION.most),
    duration_s=positive,
    release=read_release,
    requests_per_s=whole_number_rule(0, 1_000),
    metrics_ms=whole_number_rule(1_000, HOUR_MS),
    replica_quota=whole_number_rule(1),
)


@settings_class
class Settings(NamedTuple):
    """The parameters of a run; times are in milliseconds.

    Attributes:
        nodes: The number of nodes. They are named `node-1`, `node-2` and so on, and each has 4 CPUs
            and 8 GiB of memory.
        apiservers: The number of API servers.
        etcd_members: The number of etcd members, which form a Raft group. 0 means a store that
            responds at once and never fails.
        duration_ms: The length of the run.
        requests_per_s: The number of requests per second from the client on each node to every
            Service.
        request_ms: The duration of a request to the API server.
        watch_ms: The maximum delay of a watch event.
        heartbeat_ms: The interval at which a kubelet renews its lease.
        list_ms: The interval at which a kubelet lists the containers of its runtime.
        start_ms: The time from the binding of a Pod until its containers run, including image pulls
            and network setup.
        stop_ms: The time that containers take to stop after SIGTERM. The Pod's grace period may be
            shorter.
        job_ms: The time after which a Pod finishes by itself if its restart policy is not `Always`.
            With `detailed_nodes`, only Jobs, init containers and scripts do so.
        proxy_sync_ms: The minimum time between two syncs of a kube-proxy.
        metrics_ms: The interval at which metrics-server scrapes the kubelets.
        system_objects: Whether the cluster has the system objects that some clients expect, such as
            service accounts and certificates. Such a cluster always has detailed nodes.
        detailed_nodes: Whether kubelets and well-known images behave as in `k8sedu kube serve`.
            For example, nginx reads its mounted configuration, and postgres exits without a
            password. Use it for your own manifests.
        release: The Kubernetes release of the kube-proxies, such as "1.33". The default is the
            newest one, which all other components always follow.
    """

    nodes: int = 3
    apiservers: int = 1
    etcd_members: int = 3
    duration_ms: int = 60_000
    requests_per_s: int = 5
    request_ms: int = 4
    watch_ms: int = 5
    heartbeat_ms: int = 10_000
    list_ms: int = 1_000
    start_ms: int = 1_500
    stop_ms: int = 1_000
    job_ms: int = 5_000
    proxy_sync_ms: int = 1_000
    metrics_ms: int = 15_000

    system_objects: bool = False
    detailed_nodes: bool = False
    release: str = KUBERNETES

    @classmethod
    def thaw(cls, parameters: Mapping[str, Any]) -> Settings:
        """Return the settings among the parameters of a run."""
        stored = read_stored_settings(parameters)
        return cls(**{name: stored[name] for name in cls._fields if name in stored})

    @property
    def has_detailed_nodes(self) -> bool:
        """Whether the nodes are detailed, by either of the two settings."""
        return self.detailed_nodes or self.system_objects

    def checked(self) -> Settings:
        """Return the settings as plain values, or raise an error if one is not valid.

        >>> Settings(etcd_members=2).checked()
        Traceback (most recent call last):
            ...
        k8sedu.kube.sim.errors.ClusterError: etcd_members is 2, expected one of 0, 1, 3, 5
        """
        return READER.read_group(self)


def check_heartbeats(nodes: int, *, duration_ms: float, heartbeat_ms: float) -> None:
    """Refuse a run at once if it has too many heartbeats. Each is a write, though not a step.

    Raises:
        LimitError: they exceed `limits.HEARTBEATS`.
    """
    heartbeats = nodes * int(duration_ms // heartbeat_ms)
    if heartbeats > HEARTBEATS.most:
        raise HEARTBEATS.error(
            f"a run of {duration_ms / 1000:,g} s with {nodes:,} {inflect(nodes, 'node')} would"
            f" have {heartbeats:,} heartbeats"
        )


@settings_class
class SchedulerSettings(NamedTuple):
    """The settings of the scheduler: its decisions and its delays.

    Attributes:
        release: The Kubernetes release to simulate, such as "1.35".
        profile: The plugins; None means the default profile of the release.
        percentage_of_nodes_to_score: Percentage of the nodes that must be feasible before filtering
            stops; 0 for a percentage that depends on the number of nodes.
        tie_break: How to choose between nodes with the same highest score: "first", "random" or
            "heap". An empty string selects the rule of the Kubernetes release.
        initial_backoff_ms: Backoff of a Pod after its first failed attempt. The backoff doubles
            with each attempt.
        max_backoff_ms: Maximum backoff of a Pod.
        cycle_us: The duration of a scheduling cycle, without the time for filtering.
        node_us: The additional time for each filtered node.
        bind_ms: The duration of a request from the scheduler to the API server.
        client_qps: The scheduler's rate limit, in requests per second; 0 for no limit.
        client_burst: The burst of the scheduler's rate limit, after which it may send `client_qps`
            requests per second. 0 means no limit.
    """

    release: str = KUBERNETES
    profile: Profile | None = None
    percentage_of_nodes_to_score: int = 0
    tie_break: str = ""
    initial_backoff_ms: int = 1_000
    max_backoff_ms: int = 10_000
    cycle_us: int = 1_000
    node_us: int = 2
    bind_ms: int = 20
    client_qps: int = 50
    client_burst: int = 100

    @property
    def chosen_profile(self) -> Profile:
        """The profile in use."""
        return self.profile if self.profile is not None else default_profile(self.release)
