"""The resolver of a Pod: which DNS server it reaches, and which names lead out of the cluster.

A query is a connection like any other, so NetworkPolicies apply to it. They see the address and
the labels of the CoreDNS Pod that kube-proxy has chosen, not the address of its Service.

`kube route` and the containers of a running cluster both use this module, so they agree. Neither
asks a real DNS server: every host on the internet is assumed to exist, at one address.

Source: Kubernetes' documentation, "DNS for Services and Pods" and "Network Policies";
resolv.conf(5); RFC 5737 (addresses for documentation).
Left out: queries over TCP, which resolvers use only for long answers.
"""

import re
from collections.abc import Collection, Sequence
from ipaddress import ip_network
from typing import NamedTuple

from k8sedu.kube.api.matching.network_policy import ALLOWED, Decision, NetworkPolicies, Party
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.services.dns import ZONE, Dns, Record
from k8sedu.kube.apiserver.services.pod_dns import CLUSTER_DNS, pod_dns

DNS_POD = Pod.of(
    {
        "metadata": {
            "name": "coredns",
            "namespace": "kube-system",
            "labels": {"k8s-app": "kube-dns"},
        },
        "spec": {
            "containers": [
                {
                    "name": "coredns",
                    "ports": [
                        {"name": "dns", "containerPort": 53, "protocol": "UDP"},
                        {"name": "dns-tcp", "containerPort": 53, "protocol": "TCP"},
                    ],
                }
            ]
        },
    }
)
"""The DNS server to assume in a cluster that shows no CoreDNS Pods."""
INTERNET_IP = "198.51.100.7"
"""The assumed address of every host on the internet; it is reserved for documentation."""
PUBLIC_ENDINGS = frozenset(
    "com org net edu gov io dev app cloud info ai ch cn de eu fr jp kr uk us".split()  # noqa: SIM905 (reads as words)
)
"""Top-level domains of the internet."""
PUBLIC_NAME = re.compile(rf"[\w.-]+\.({'|'.join(sorted(PUBLIC_ENDINGS))})")
ENDINGS = PUBLIC_ENDINGS | {"local", "lan", "internal", "corp", "home", "arpa"}
"""Top-level domains of names outside the cluster. Any other last part of a name, as in `web.shop`,
is more likely to be a namespace.
"""
POD_NAME = re.compile(rf"(\d+-\d+-\d+-\d+)\.[\w-]+\.pod(?:\.{re.escape(ZONE)})?\.?")
"""A name that contains the address of a Pod, such as `10-244-1-5.shop.pod`."""


class Resolver(NamedTuple):
    """What the queries of a Pod reach."""

    is_answered: bool
    knows_cluster: bool = False
    """Whether the server that answers is the cluster's, the only one that knows Services."""
    decision: Decision = ALLOWED
    """The decision of the NetworkPolicies, if they block the queries."""


def records_of(dns: Dns, full_name: str, kind: str = "") -> tuple[Record, ...]:
    """Return the records of a name that ends with a dot, which may contain the address of a Pod.

    >>> [len(records_of(Dns(), f"10-244-1-5.shop.pod.{end}")) for end in ("cluster.local.", "")]
    [1, 0]
    """
    match = POD_NAME.fullmatch(full_name)
    if match is not None and full_name.endswith(f".{ZONE}."):
        return (Record(full_name.removesuffix("."), "A", match[1].replace("-", ".")),)
    return dns.ask(full_name, type=kind).records


def assumed_server(pod_network: str) -> Party:
    """Return the DNS server of a cluster that shows none, at the last address for Pods."""
    # The very last address of a network is its broadcast address.
    return Party(str(ip_network(pod_network, strict=False)[-2]), DNS_POD)


def resolver_of(
    pod: Pod,
    policies: NetworkPolicies,
    servers: Sequence[Party],
    *,
    addresses: Collection[str] = (),
) -> Resolver:
    """Try the nameservers of a Pod in order, and return the first that answers.

    Args:
        pod: the client.
        policies: the NetworkPolicies that are enforced.
        servers: the running Pods of the cluster's DNS.
        addresses: further addresses at which the cluster's DNS answers.

    >>> servers = [assumed_server("10.244.0.0/16")]
    >>> [
    ...     resolver_of(Pod.of({"spec": spec}), NetworkPolicies(), servers).knows_cluster
    ...     for spec in ({}, {"dnsPolicy": "Default"})
    ... ]
    [True, False]
    """
    decision = ALLOWED
    for address in pod_dns(pod.spec, pod.namespace).nameservers:
        knows_cluster = address == CLUSTER_DNS or address in addresses
        for server in servers if knows_cluster else [Party(address)]:
            decision = policies.ask(Party.of(pod), server, 53, "UDP")
            if decision.is_allowed:
                return Resolver(is_answered=True, knows_cluster=knows_cluster)
    return Resolver(is_answered=False, decision=decision)


def is_forwarded(name: str, namespaces: Collection[str]) -> bool:
    """Return whether the cluster's DNS forwards a name to a server outside. A name with two parts
    could also be a Service and its namespace, so it needs a known top-level domain.
    """
    *subdomains, top_level = name.split(".")
    if not subdomains or top_level in {"svc", "pod", *namespaces} or name.endswith(f".{ZONE}"):
        return False
    is_ip_address = name.replace(".", "").isdigit()
    return not is_ip_address and (top_level in ENDINGS or len(subdomains) > 1)


def is_on_internet(name: str, namespaces: Collection[str]) -> bool:
    """Return whether a name is assumed to exist on the internet. The mistyped name of a Service
    is not.

    >>> [is_on_internet(name, {"dev"}) for name in ("example.com.", "web.dev", "web.dev.svc.local")]
    [True, False, False]
    """
    name = name.lower().removesuffix(".")
    return is_forwarded(name, namespaces) and PUBLIC_NAME.fullmatch(name) is not None


def depends_on_address(pod: Pod, policies: NetworkPolicies, port: int, protocol: str) -> bool:
    """Return whether the policies let a Pod reach some hosts on the internet, but not all. Then the
    result for a name depends on its real address.
    """
    rules = (rule for policy in policies.selecting(pod, "Egress") for rule in policy.spec.egress)
    blocks = (peer.ip_block for rule in rules for peer in rule.to if peer.ip_block is not None)
    cidrs = (cidr for block in blocks for cidr in (block.cidr, *block.except_))
    networks = (ip_network(cidr, strict=False) for cidr in cidrs)
    # Test the middle address of each range that a rule includes or excludes.
    samples = (network[network.num_addresses // 2] for network in networks if network.version == 4)
    hosts = [Party(INTERNET_IP), *(Party(str(ip)) for ip in samples if ip.is_global)]
    outcomes = {policies.ask(Party.of(pod), host, port, protocol).is_allowed for host in hosts}
    return len(outcomes) > 1
