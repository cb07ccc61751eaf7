"""Snapshots of a Service in a whole cluster: the data that its picture needs besides the trace."""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects import EndpointSlice, Pod, Service
from k8sedu.kube.proxy.routes import Destination, Route
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.trace import Step


class NodeState(NamedTuple):
    """A node with its current rules."""

    settings: ProxySettings
    routes: Mapping[Destination, Route]
    failure: str
    """`node down`, `node cut off`, or empty."""
    has_proxy: bool


class ClusterState(NamedTuple):
    """Everything that decides where the connections to any Service go."""

    services: Mapping[str, Service]
    slices: tuple[EndpointSlice, ...]
    pods: tuple[Pod, ...]
    nodes: Mapping[str, NodeState]
    ports: Mapping[str, tuple[int, ...]]
    """UID of a Pod → the ports on which it listens, if the run knows them."""
    waiting: Mapping[str, tuple[str, int]]
    """UID of a Pod with no failing probe → the kind and initial delay of the one it waits for."""


class Request(NamedTuple):
    """One connection of a built-in client, or of `curl` or `wget` in a Pod."""

    service: str
    time_us: int
    node: str
    endpoint: str
    failure: str
    is_counted: bool
    """A run counts a Service's requests from its first answer."""


class Snapshot(NamedTuple):
    """The cluster after a step, and the number of requests until then."""

    step: Step
    state: ClusterState
    requests: int
