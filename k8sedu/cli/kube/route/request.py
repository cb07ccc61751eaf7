"""Send the request through kube-proxy rules built from manifests, or through the rules of a
dump.

A *dump* is the output of `iptables-save` on a real node. It has rules, but no Pods or nodes.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import NamedTuple, get_args

from k8sedu.cli.kube.route.input_files import Files, RouteError
from k8sedu.kube.api.matching.network_policy import NetworkPolicies
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.apiserver.services.dns import ZONE
from k8sedu.kube.proxy.addressing import (
    WORLD,
    Client,
    ExternalNameError,
    Target,
    client_of,
    dns_settings_of,
    packet_of,
    target_of,
    through_hosts_file,
)
from k8sedu.kube.proxy.client_result import RequestContext, Seen, observe_walk
from k8sedu.kube.proxy.client_result_from_dump import (
    Branch,
    Outcome,
    RulesView,
    combine_path_outcomes,
)
from k8sedu.kube.proxy.cluster import ProxyCluster
from k8sedu.kube.proxy.conntrack import Conntrack
from k8sedu.kube.proxy.iptables.dumped_node import (
    NodeFacts,
    services_in,
    settings_of,
    site_of,
    why_no_services,
)
from k8sedu.kube.proxy.iptables.possible_paths import possible_paths
from k8sedu.kube.proxy.iptables.proxier import Iptables
from k8sedu.kube.proxy.iptables.recent import Recent
from k8sedu.kube.proxy.iptables.ruleset import Ruleset
from k8sedu.kube.proxy.iptables.unknown_matches import Site
from k8sedu.kube.proxy.iptables.walk import Kernel
from k8sedu.kube.proxy.node import ModeName, ProxyNode, route
from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.reach import (
    enter_target_node,
    find_early_outcome,
    guess_service_namespace,
    observe_external_target,
    through_the_load_balancer,
)

ADDRESS = re.compile(r"\d+(?:\.\d+){3}|::|\[")
"""Matches a target that is an IP address and not a name: `10.96.0.1`, `fd00::1` or `[…]:80`."""
WITHOUT_ADDRESS = (
    "A dump does not contain the node's addresses. Pass them with --address if node ports or"
    " masquerading matter."
)
NODE_RESOLVER = (
    "A node's own resolver does not know cluster names, so the request goes to the address that a"
    " Pod would get from the cluster DNS."
)
MODES = get_args(ModeName.__value__)
_FIRST_SOURCE_PORT = 40_001


@dataclass(frozen=True)
class RouteOptions:
    """The options of the command, as typed."""

    source: str
    target: str
    mode: ModeName
    node: str
    policy: str
    addresses: tuple[str, ...]
    routes: tuple[str, ...]
    via: str
    """The interface on which the packet enters the node; empty if it is not given."""
    release: str | None
    """The release of kube-proxy; None for the default."""
    count: int
    seed: int
    explain: bool


class NodeFromDump(NamedTuple):
    """The node where a dump was saved."""

    kernel: Kernel
    site: Site
    see: Callable[[Walk], Seen]
    """Returns what the client sees after a walk."""
    is_described: bool
    """Whether manifests were given with the dump, so that Pods and nodes are known."""


class Request(NamedTuple):
    """A request with its client, target and node resolved."""

    wish: RouteOptions
    """The options of the command."""
    asked: RequestContext
    """The resolved client and target, with their cluster and its NetworkPolicies."""
    node: ProxyNode | NodeFromDump | Seen
    """The node whose rules apply to the request, or what the client sees if the request reaches no
    node.
    """
    notes: tuple[str, ...] = ()
    """Notes to print before the result."""

    def outcomes(self) -> list[Outcome]:
        """Send the request `count` times, each time on a new connection. A request that reaches no
        rule is sent only once.
        """
        if isinstance(self.node, Seen):
            return [Outcome(self.node, ())]
        is_dump_only = isinstance(self.node, NodeFromDump) and not self.node.is_described
        early_failure = None if self.wish.via or is_dump_only else find_early_outcome(self.asked)
        if early_failure is not None:
            return [Outcome(early_failure, ())]
        rng = Random(self.wish.seed)
        return [self._send_once(self.node, number, rng) for number in range(self.wish.count)]

    def _send_once(self, node: ProxyNode | NodeFromDump, number: int, rng: Random) -> Outcome:
        resolved = self.asked
        if number and resolved.target.others:
            # The name has several addresses, and each later connection picks one at random.
            ip, port = rng.choice(resolved.target.others)
            resolved = resolved._replace(target=resolved.target.at(ip, port))
        packet = packet_of(
            resolved.client, resolved.target, source_port=_FIRST_SOURCE_PORT + number
        )
        packet = packet._replace(in_interface=self.wish.via)
        explain = self.wish.explain and number == 0
        if isinstance(node, NodeFromDump):
            paths = possible_paths(node.kernel, packet, node.site, rng=rng, with_misses=explain)
            return combine_path_outcomes(paths, node.see)
        walk = route(packet, node, self.wish.mode, rng=rng, with_misses=explain)
        result = observe_walk(walk, resolved)
        return Outcome(result, (Branch(result, walk),))


def request_of(files: Files, options: RouteOptions) -> Request:
    """Resolve the client and the target, and build the node whose rules apply to the request.

    Raises:
        RouteError: the files and the options do not fit together.
        AddressingError, ClusterError: no Pod, node or Service has this name.
    """
    if not files.objects and not files.rulesets:
        raise RouteError(
            "the files contain no objects; provide at least a Pod and a Service, or the output of"
            " `iptables-save`"
        )
    cluster = ProxyCluster(
        _fill_in_cluster_ips(files) or _find_services_in_dump(files, options),
        seed=options.seed,
        release=options.release,
    )
    client = (
        client_of(options.source, cluster, node=options.node)
        if files.objects
        else _client_of_dump(options, cluster)
    )
    namespace = (
        client.namespace
        if cluster.is_inside(client.ip)
        else guess_service_namespace(options.target, cluster)
    )
    policies = NetworkPolicies(files.objects)
    are_enforced = options.policy == "enforced"
    try:
        target = target_of(
            through_hosts_file(options.target, client, cluster),
            cluster,
            namespace=namespace,
            rng=Random(options.seed),
            resolver=dns_settings_of(client, cluster),
        )
    except ExternalNameError as error:
        # The name leads out of the cluster, so the target has no known address or port.
        resolved = RequestContext(
            client,
            Target("", 0, "", error.found.name),
            cluster,
            policies,
            are_enforced=are_enforced,
        )
        return Request(options, resolved, observe_external_target(resolved, error.found))
    # Only an IPv6 address contains a colon.
    if (":" in client.ip) != (":" in target.ip):
        raise RouteError(
            f"client {client.ip} and target {target.ip} belong to different IP families, so no"
            " packet can travel between them"
        )
    ruleset = files.ruleset(target.ip)
    if ruleset is not None:
        return _build_dump_request(
            ruleset, files, options, RequestContext(client, target, cluster, NetworkPolicies())
        )
    if ":" in target.ip:
        raise RouteError(
            f"{target.ip} is an IPv6 address, which manifests do not support; provide the output"
            " of `ip6tables-save` from a node"
        )
    target = target if options.via else through_the_load_balancer(client, target, cluster)
    client, target = enter_target_node(client, target, cluster)
    resolved = RequestContext(client, target, cluster, policies, are_enforced=are_enforced)
    is_named_by_node = (
        cluster.pod_at(client.ip) is None
        and cluster.is_inside(client.ip)
        and target.name.endswith(f".{ZONE}")
    )
    return Request(
        options,
        resolved,
        cluster.node(client.node, [options.mode]),
        (NODE_RESOLVER,) if is_named_by_node else (),
    )


def _fill_in_cluster_ips(files: Files) -> tuple[ApiObject, ...]:
    """Return the manifests. A Service without a cluster IP gets the one that the rules of the dump
    contain.
    """
    cluster_ips = {
        service.key: service.spec.cluster_ip
        for ruleset in files.rulesets.values()
        for service in services_in(ruleset)
    }

    def with_address(api_object: ApiObject) -> ApiObject:
        if not isinstance(api_object, Service) or api_object.spec.cluster_ip:
            return api_object
        key = f"{api_object.namespace or 'default'}/{api_object.name}"
        return api_object.evolve(spec=api_object.spec.evolve(cluster_ip=cluster_ips.get(key, "")))

    return tuple(map(with_address, files.objects)) if cluster_ips else files.objects


def _client_of_dump(options: RouteOptions, cluster: ProxyCluster) -> Client:
    """Return the client if only a dump is given. A dump has no names, so the client is an IP
    address, or the node itself if `--address` is set.
    """
    # As in kubectl, "no" and "po" are short for node and pod. An address may end in "/24".
    kind = options.source.partition("/")[0]
    if kind in {"node", "nodes", "no"} and options.addresses:
        return client_of(options.addresses[0].partition("/")[0], cluster)
    if kind in {"pod", "pods", "po", "node", "nodes", "no"}:
        needed = (
            "--address with the node's address" if kind.startswith("n") else "the Pod's address"
        )
        raise RouteError(
            f"--from is {options.source!r}, but a dump does not contain names: pass {needed}, or"
            " add the manifests"
        )
    return client_of(options.source, cluster)


def _find_services_in_dump(files: Files, options: RouteOptions) -> tuple[Service, ...]:
    """Return the Services named in the comments of a dump; none if the target is an IP address."""
    if ADDRESS.search(options.target) or "localhost" in options.target:
        return ()
    family = "IPv6" if options.source.count(":") > 1 else "IPv4"
    rulesets = (
        [files.rulesets[family]] if family in files.rulesets else list(files.rulesets.values())
    )
    services = tuple(service for ruleset in rulesets for service in services_in(ruleset))
    if services:
        return services
    reason = next(filter(None, map(why_no_services, rulesets)), None)
    if reason is not None:
        raise RouteError(
            f"cannot resolve --to {options.target!r}, because no rule names a Service ({reason.en});"
            " pass an IP address, or add the manifests"
        )
    return ()


def _build_dump_request(
    ruleset: Ruleset, files: Files, options: RouteOptions, resolved: RequestContext
) -> Request:
    if options.mode != "iptables":
        raise RouteError(
            f"--mode is {options.mode}, but an iptables-save dump requires --mode iptables"
        )
    client = resolved.client
    cluster = resolved.cluster
    node_data = NodeFacts(options.addresses, _parse_routes(options, client.ip), files.sets)
    is_described = bool(cluster.pods or cluster.nodes) and not options.addresses
    if not is_described:
        resolved = resolved._replace(client=client._replace(node="the node of the dump"))
    settings = (
        cluster.settings(client.node)
        if is_described
        else settings_of(ruleset, client.ip, node_data, is_outside=client.ip == WORLD)
    )
    site = site_of(ruleset, client.ip, resolved.target.ip, node_data, is_described=is_described)
    view = RulesView(ruleset, settings, comes_in=bool(options.via))
    kernel = Kernel(ruleset, settings, Conntrack(), Recent())
    node = NodeFromDump(
        kernel,
        site,
        (lambda walk: observe_walk(walk, resolved)) if is_described else view.see,
        is_described,
    )
    notes = () if options.addresses or is_described else (WITHOUT_ADDRESS,)
    return Request(options, resolved, node, notes)


def _parse_routes(options: RouteOptions, client: str) -> dict[str, str]:
    """Return address → interface from `--route` and `--via`."""
    routes: dict[str, str] = {}
    for text in options.routes:
        address, _, interface = text.partition("=")
        routes[address] = interface
    malformed = next((text for text in options.routes if not all(text.partition("="))), "")
    if malformed:
        raise RouteError(
            f"--route is {malformed!r}, expected an address and an interface, such as"
            " 10.244.1.9=cali12ab34cd56e"
        )
    return routes | ({client: options.via} if options.via else {})


def tables_of(files: Files, options: RouteOptions) -> str:
    """Return the node's tables in the format of `iptables-save`: the tables from a dump, or the
    tables that kube-proxy would create.
    """
    if files.rulesets:
        return "".join(ruleset.save() for ruleset in files.rulesets.values())
    cluster = ProxyCluster(files.objects, seed=options.seed, release=options.release)
    if options.node:
        name = options.node
    elif options.source:
        name = client_of(options.source, cluster).node
    else:
        name = next(iter(cluster.machines))
    mode = cluster.node(name, ["iptables"]).mode("iptables")
    assert isinstance(mode, Iptables)
    return mode.ruleset().save()
