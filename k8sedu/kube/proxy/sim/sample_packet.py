"""One extra packet through the rules that a node has at a moment of a run.

A run does not record the text of its rules. They do not depend on the traffic, so the run is
repeated without clients, which takes little time however long it is.
"""

from typing import NamedTuple

from k8sedu.kube.proxy.example_service import ADDRESS, OUTSIDE, addresses_on
from k8sedu.kube.proxy.faults import SYSTEM
from k8sedu.kube.proxy.node import ProxyNode, route
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.sim.cluster import ServiceCluster
from k8sedu.kube.proxy.sim.pod_actions import PodActions
from k8sedu.kube.proxy.sim.runs import Parameters
from k8sedu.kube.proxy.sim.settings import ProxyRunError
from k8sedu.language import say
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.seeds import stream

MAX_ATTEMPTS = 1_000
TRAFFIC_LINES = ("rate", "customers")
SPARE_HOSTS = range(254, 200, -1)


class Sample(NamedTuple):
    """A packet's walk, and the node whose rules it has passed."""

    walk: Walk
    node: ProxyNode
    is_pod_up: bool


def send_sample_packet(
    parameters: Parameters, node: str, endpoint: str, *, seed: int, at_us: int
) -> Sample:
    """Open connections on a node until its rules choose an endpoint.

    Raises:
        ProxyRunError: no connection goes there.
    """
    cluster = _repeat_without_clients(parameters, seed, at_us)
    proxy = cluster.nodes[node]
    objects = parameters.objects
    node_ip, client_ip = addresses_on(node, objects.node_names)
    packet = Packet(client_ip, 0, ADDRESS, objects.port, cluster.protocol)
    # Userspace mode ignores traffic policies, so its ClusterIP leads to every endpoint.
    has_two_sides = cluster.given.external_policy and proxy.mode != "userspace"
    if has_two_sides and endpoint not in proxy.endpoints_by_side()["inside"]:
        packet = Packet(OUTSIDE, 0, node_ip, objects.node_port, cluster.protocol)
    rng = stream(seed, node, "sample")
    for attempt in range(MAX_ATTEMPTS):
        packet = packet._replace(source_port=60_000 + attempt)
        if cluster.given.affinity_seconds or cluster.given.scheduler != "rr":
            # The run's client may be tied to another Pod, so its neighbors send the packets.
            subnet = packet.source.rpartition(".")[0]
            packet = packet._replace(source=f"{subnet}.{SPARE_HOSTS[attempt % len(SPARE_HOSTS)]}")
        walk = route(
            packet, proxy.node, proxy.mode, rng=rng, now_ms=cluster.now_ms, with_misses=True
        )
        # In userspace mode, kube-proxy gives up on a dead Pod and tries the next one.
        tried_rules = (step.rule for step in walk.steps if step.table == "kube-proxy")
        if walk.endpoint == endpoint or any(endpoint in rule for rule in tried_rules):
            return Sample(walk, proxy.node, cluster.is_up(endpoint))
    templates = "No new connection goes to {to} at this moment.", "此刻没有新连接会发往 {to}。"
    raise ProxyRunError(say(*templates, to=endpoint).in_())


def _repeat_without_clients(parameters: Parameters, seed: int, until_us: int) -> ServiceCluster:
    settings = parameters.settings
    if settings.outside_per_s:  # a policy keeps the NodePort without its client
        settings = settings._replace(external_policy=settings.external_policy or "Cluster")
    settings = settings._replace(requests_per_s=0, keep_open=0, outside_per_s=0)
    recorder = Recorder(SYSTEM, seed=seed, parameters={}, frames=False)
    cluster = ServiceCluster(settings, recorder, seed=seed, objects=parameters.objects)
    PodActions(cluster).plan(
        fault for fault in parameters.faults if fault.kind not in TRAFFIC_LINES
    )
    cluster.env.run(until=until_us + 1)
    return cluster
