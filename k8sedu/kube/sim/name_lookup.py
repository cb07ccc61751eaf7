"""How a program in a Pod resolves a name, and what `dig` and `nslookup` receive.

Source: Kubernetes documentation, "DNS for Services and Pods".
"""

import re
from collections.abc import Callable
from random import Random

from k8sedu.kube.api.objects import EndpointSlice, Namespace, Pod, Service
from k8sedu.kube.apiserver.services.dns import Dns, Record
from k8sedu.kube.apiserver.services.pod_dns import CLUSTER_DNS, look_up_in_hosts_file, pod_dns
from k8sedu.kube.apiserver.services.resolver import (
    INTERNET_IP,
    Resolver,
    is_on_internet,
    records_of,
)
from k8sedu.kube.images.inside import Output
from k8sedu.kube.images.known_images.http import is_loopback
from k8sedu.kube.sim.clients import ClientContext

ASSUMED = (
    "k8sedu: {0} is outside of the cluster and only modeled; its address is assumed to be {1}\n"
)
MAX_CNAME_DEPTH = 8
ADDRESSES = {"A", "AAAA"}
DNS_SERVER = (
    f"Server:    {CLUSTER_DNS}\nAddress 1: {CLUSTER_DNS} kube-dns.kube-system.svc.cluster.local\n"
)


class NameLookup:
    """Resolves names for Pods. `resolver` returns what the queries of a Pod reach."""

    def __init__(
        self, cluster: ClientContext, draws: Random, resolver: Callable[[Pod], Resolver]
    ) -> None:
        self.cluster = cluster
        self._rng = draws
        self._resolver = resolver

    def address(self, source: Pod, host: str) -> str:
        """Resolve a host name in a Pod. If it has several addresses, return one of them; if it has
        none, return an empty string.
        """
        if self.cluster.settings.has_detailed_nodes:
            host = look_up_in_hosts_file(source, host) or host
        if is_loopback(host) or host == "0.0.0.0":
            return source.status.pod_ip
        # An IPv4 address needs no lookup.
        if re.fullmatch(r"[\d.]+", host):
            return host
        resolver = self._resolver(source)
        if not resolver.is_answered:
            return ""
        records = self._find_records(source, host) if resolver.knows_cluster else ()
        addresses = [record.value for record in records if record.type in ADDRESSES]
        if addresses:
            return addresses[self._rng.randrange(len(addresses))]
        # Records without an address end in an alias, whose target may be outside the cluster.
        name = records[-1].value if records else host
        return INTERNET_IP if self._is_on_internet(name) else ""

    def _is_on_internet(self, name: str) -> bool:
        services = self.cluster.proxies.informers[0].cache
        return is_on_internet(name, {service.namespace for service in services})

    def _send_query(self, source: Pod, name: str, kind: str = "") -> tuple[Record, ...] | None:
        """Return the answer to a query, or None if no server answers."""
        resolver = self._resolver(source)
        if not resolver.is_answered:
            return None
        records = self._find_records(source, name, kind) if resolver.knows_cluster else ()
        is_alias = bool(records) and records[-1].type == "CNAME"
        final_name = records[-1].value if is_alias else name
        if (is_alias or not records) and kind in {"", "A"} and self._is_on_internet(final_name):
            return (*records, Record(final_name.removesuffix("."), "A", INTERNET_IP))
        return records

    def _build_dns(self) -> Dns:
        connection = self.cluster.connect("curl")
        return Dns([*connection.list(Service).items, *connection.list(EndpointSlice).items])

    def _find_records(self, source: Pod, name: str, kind: str = "") -> tuple[Record, ...]:
        """Return the DNS records that a Pod receives for a name, including the name of a Pod's
        address, such as `10-244-1-5.shop.pod.cluster.local`.
        """
        if kind == "PTR":
            # A reverse lookup asks for 10.244.1.5 as `5.1.244.10.in-addr.arpa`.
            ip = ".".join(reversed(name.partition(".in-addr")[0].split(".")))
            owner = self._build_dns().name_of(ip)
            return (Record(name, "PTR", f"{owner}."),) if owner else ()
        dns = self._build_dns()
        # The name is tried with each of the Pod's search domains, and the first answer counts.
        names = pod_dns(source.spec, source.namespace or "default").names(name)
        records = next(filter(None, (records_of(dns, full_name, kind) for full_name in names)), ())
        for observer in self.cluster.recording.observers:
            observer.on_lookup(
                source, name, is_resolved=bool(records) or self._is_on_internet(name)
            )
        if records and not self._has_namespace(records[0].name):
            return ()
        for _ in range(MAX_CNAME_DEPTH):  # the server also resolves the target of an ExternalName
            if records and records[-1].type == "CNAME" and kind != "CNAME":
                records += dns.ask(f"{records[-1].value.rstrip('.')}.", type=kind).records
        return records

    def _has_namespace(self, name: str) -> bool:
        """Return False for the name of a Pod's address in a namespace that does not exist."""
        if not name.endswith(".pod.cluster.local") or not self.cluster.settings.has_detailed_nodes:
            return True
        namespaces = self.cluster.connect("curl").list(Namespace).items
        return any(namespace.name == name.split(".")[1] for namespace in namespaces)

    def dig(self, source: Pod, name: str, kind: str) -> Output:
        """Return one line for each DNS record: its name, type and value."""
        records = self._send_query(source, name, kind)
        if records is None:
            return Output(error=";; no servers could be reached\n", code=9)
        lines = (f"{record.name} {record.type} {record.value}\n" for record in records)
        return Output("".join(lines), _describe_assumptions(records))

    def look_up(self, source: Pod, host: str) -> Output:
        """Return the output of BusyBox's `nslookup`, which lists every address with its name."""
        dns = self._build_dns()
        nameserver = next(iter(pod_dns(source.spec, source.namespace).nameservers), CLUSTER_DNS)
        header = (
            DNS_SERVER
            if nameserver == CLUSTER_DNS
            else f"Server:    {nameserver}\nAddress 1: {nameserver}\n"
        )
        records = self._send_query(source, host)
        if records is None:
            return Output(";; connection timed out; no servers could be reached\n", code=1)
        if re.fullmatch(r"[\d.]+", host) and dns.name_of(host):  # a reverse lookup
            records = (Record(host, "A", host),) if self._resolver(source).knows_cluster else ()
        addresses = [record.value for record in records if record.type in ADDRESSES]
        if records and not addresses:
            type_names = {"CNAME": "canonical name", "SRV": "service"}
            record_lines = (
                f"{record.name}\t{type_names[record.type]} = {record.value}" for record in records
            )
            return Output("\n".join([header, *record_lines, ""]))
        if not addresses:
            return Output(header, f"nslookup: can't resolve '{host}'\n", 1)
        lines = [
            f"Address {number}: {ip} {dns.name_of(ip)}" for number, ip in enumerate(addresses, 1)
        ]
        aliases = []
        if addresses == [INTERNET_IP]:
            aliases = [
                f"{record.name}\tcanonical name = {record.value}"
                for record in records
                if record.type == "CNAME"
            ]
        text = "\n".join([header, *aliases, f"Name:      {host}", *lines, ""])
        return Output(text, _describe_assumptions(records))


def _describe_assumptions(records: tuple[Record, ...]) -> str:
    """Return a notice for each record whose address is assumed."""
    return "".join(
        ASSUMED.format(record.name, record.value)
        for record in records
        if record.value == INTERNET_IP
    )
