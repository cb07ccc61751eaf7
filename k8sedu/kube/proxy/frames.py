"""The fields in the frames of a Service's runs; `sim.recording` builds these frames."""

from collections.abc import Callable, Mapping
from typing import Annotated, Literal, Protocol, cast

from k8sedu.trace import Step


class PodFrame(Protocol):
    """A Pod of the Service."""

    ip: str
    node: str
    state: Literal["starting", "running", "terminating", "dead"]
    is_ready: bool

    @property
    def has_ready_containers(self) -> bool:
        """Whether it still answers, whatever its probe says. Only a terminating Pod has this."""


class WaitFrame(Protocol):
    """A `k8sedu.kube.proxy.sync_records.Wait`."""

    reason: Literal["running_sync", "min_sync_period"]
    since_us: int
    period_ms: int


class SyncFrame(Protocol):
    """A `k8sedu.kube.proxy.sync_records.SyncRecord`."""

    asked_us: int
    waits: tuple[WaitFrame, ...]
    started_us: int | None


class RoutesFrame(Protocol):
    """The endpoints that a node's last finished sync has written, and what it has changed."""

    inside: Annotated[tuple[str, ...], "the endpoints for the ClusterIP"]
    outside: Annotated[tuple[str, ...], "the endpoints for the NodePort"]
    added: tuple[str, ...]
    removed: tuple[str, ...]
    has_changed: bool


class ProxyFrame(Protocol):
    """The kube-proxy and the kernel of a node. Runs up to 0.8.0 lack the last three fields."""

    known: Annotated[tuple[str, ...], "the endpoints in its current rules"]
    is_stale: Annotated[bool, "it has pending changes"]
    is_syncing: bool
    syncs: int
    rules: int
    connections: int
    routes: RoutesFrame
    last_sync: Annotated[SyncFrame | None, "the sync that has started last"]
    next_sync: Annotated[SyncFrame | None, "the sync for the pending changes"]


class RequestFrame(Protocol):
    """A new connection and its outcome. The detail of a `request` step has the same fields."""

    client: str
    node: str
    endpoint: str
    outcome: str
    is_known: bool
    tries: int
    rules_asked: int
    reason_code: Annotated[
        str, "why the rules acted as they did; in words, `reason_en`, `reason_zh`"
    ]
    reason_values: Mapping[str, str | int]
    chains: tuple[str, ...]
    steps: Annotated[
        tuple[tuple[str, str, str, str, str], ...], "hook, table, chain, rule, verdict"
    ]

    @property
    def reason_en(self) -> str:
        """The reason as an English sentence."""

    @property
    def reason_zh(self) -> str:
        """The reason as a Chinese sentence."""


class ServiceFrame(Protocol):
    """The frame of a step."""

    pods: Annotated[Mapping[str, PodFrame], "by name, including deleted Pods"]
    slice: Annotated[tuple[tuple[str, bool, bool, bool], ...], "IP, ready, serving, terminating"]
    nodes: Mapping[str, ProxyFrame]
    counts: Annotated[Mapping[str, int], "outcome → the number of requests so far"]
    last: RequestFrame | None
    packets: Annotated[
        Mapping[str, tuple[str, str]],
        "the source and destination of the last request's `sent`, `arrived` and `answer` packets",
    ]
    open: Annotated[Mapping[str, str], "long-lived connection → its endpoint; empty if it broke"]

    @property
    def preferred_endpoints(self) -> Mapping[str, tuple[str, ...]]:
        """Node → the endpoints that the current hints give it. A frame has this field only if the
        Service prefers nearby endpoints.
        """

    @property
    def snapshots(self) -> Mapping[str, tuple[tuple[object, ...], ...]]:
        """See `kube.customers.snapshots`. Only the customers' reports and their end have these."""


frame_of = cast(Callable[[Step], ServiceFrame], Step.expect_frame)
"""Return the frame of a step as a `ServiceFrame`."""


def list_routed_endpoints(proxy: ProxyFrame) -> tuple[str, ...]:
    """Return the endpoints to which a node sends new connections."""
    if not hasattr(proxy, "routes"):
        return proxy.known
    return tuple(dict.fromkeys((*proxy.routes.inside, *proxy.routes.outside)))
