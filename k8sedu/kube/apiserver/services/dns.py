r"""DNS names: how the cluster's DNS answers queries from a Pod.

A Service is called `web.shop.svc.cluster.local`. A Pod in the same namespace can use just `web`,
because its resolver tries the name with each of its search domains. A headless Service has no
address of its own, so its name resolves to the Pods themselves. A Service of type ExternalName is
only an alias.

>>> from k8sedu.kube.validation.defaults import with_defaults
>>> web = Service.of(
...     {
...         "metadata": {"name": "web", "namespace": "shop"},
...         "spec": {"clusterIP": "10.96.0.7", "ports": [{"port": 80}]},
...     }
... )
>>> names = Dns([with_defaults(web)])
>>> (
...     names.ask("web", namespace="shop").addresses,
...     names.ask("web.shop").name,
...     names.ask("web", namespace="blog").is_found,
... )
(('10.96.0.7',), 'web.shop.svc.cluster.local', False)

Source: kubernetes/dns, docs/specification.md, version 1.1.0; pods' resolv.conf:
pkg/kubelet/network/dns/dns.go.
Left out: time to live, and pod names derived from IP addresses.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.service import Endpoint, EndpointSlice, Service

ZONE = "cluster.local"
NDOTS = 5
"""If a name has fewer dots than this, the search domains are tried before the name itself."""
SERVICE_NAME = "kubernetes.io/service-name"


class Record(NamedTuple):
    """One DNS record."""

    name: str
    type: str
    """A, AAAA, CNAME or SRV."""
    value: str
    """An address or a name; for an SRV record, its priority, weight, port and name."""


class Answer(NamedTuple):
    """The result of a query."""

    name: str
    """The name that was found, or the requested name if none was."""
    records: tuple[Record, ...]
    tried: tuple[str, ...]
    """The names that were tried, in order."""

    @property
    def is_found(self) -> bool:
        """Whether the name exists. If it does not, the DNS server returns NXDOMAIN."""
        return bool(self.records)

    @property
    def addresses(self) -> tuple[str, ...]:
        """The addresses in the answer."""
        return tuple(record.value for record in self.records if record.type in {"A", "AAAA"})


class Dns:
    """The DNS names of a cluster.

    Building costs O(Services and endpoints), a query O(search domains).
    """

    def __init__(self, objects: Iterable[ApiObject] = (), *, zone: str = ZONE) -> None:
        self.zone = zone
        self._records: dict[str, list[Record]] = {}
        self._endpoints: dict[str, list[Record]] = {}
        """The endpoints of Services with a cluster IP. CoreDNS gives them names, too, although the
        specification requires that only for headless Services.
        """
        self._services: dict[str, tuple[Service, list[EndpointSlice]]] = {}
        """The full name of a Service → the Service and its slices."""
        api_objects = list(objects)
        slices: dict[tuple[str, str], list[EndpointSlice]] = {}
        for api_object in api_objects:
            if isinstance(api_object, EndpointSlice):
                service_key = (
                    api_object.namespace or "default",
                    api_object.labels.get(SERVICE_NAME, ""),
                )
                slices.setdefault(service_key, []).append(api_object)
        for service in api_objects:
            if isinstance(service, Service):
                self._add_service(
                    service, slices.get((service.namespace or "default", service.name), [])
                )

    def _add_service(self, service: Service, slices: list[EndpointSlice]) -> None:
        for record in records(service, slices, zone=self.zone):
            self._records.setdefault(record.name, []).append(record)
        name = f"{service.name}.{service.namespace or 'default'}.svc.{self.zone}"
        self._services[name] = service, slices
        if service.spec.type == "ExternalName" or service.spec.cluster_ip == "None":
            return
        # Of the records that a headless Service would have, keep each endpoint's own address.
        for record in _list_headless_records(service, name, slices):
            if record.type != "SRV" and record.name != name:
                self._endpoints.setdefault(record.name, []).append(record)

    def ask(
        self,
        name: str,
        *,
        namespace: str = "default",
        type: str = "",  # noqa: A002 (DNS calls it so)
        more_domains: tuple[str, ...] = (),
    ) -> Answer:
        """Resolve a name as a Pod in that namespace does; `type` restricts the answer to one record
        type. The resolver of a Pod can have more search domains.
        """
        extra_names = () if name.endswith(".") else (f"{name}.{domain}" for domain in more_domains)
        tried = tuple(
            dict.fromkeys((*search(name, namespace=namespace, zone=self.zone), *extra_names))
        )
        for full_name in tried:
            key = full_name.lower()
            candidates = self._records.get(key) or self._endpoints.get(key) or []
            if type == "SRV" and key in self._services:
                candidates = _list_peer_records(key, *self._services[key])
            answers = tuple(
                record
                for record in candidates
                if type in {"", record.type, ADDRESS.get(record.type)}
            )
            if answers:
                return Answer(full_name, answers, tried)
        return Answer(name, (), tried)

    def name_of(self, ip: str) -> str:
        """Return the DNS name for an address: the name of the Service or of the endpoint with this
        address.
        """
        for table in (self._records, self._endpoints):
            names = [
                record.name
                for name_records in table.values()
                for record in name_records
                if record.value == ip and record.type in {"A", "AAAA"}
            ]
            if names:
                # An endpoint's own name is longer than that of its headless Service.
                return max(names, key=len)
        return ""


ADDRESS = {"CNAME": "A"}
"""A query for an address (A) also returns aliases (CNAME)."""


def search(name: str, *, namespace: str, zone: str = ZONE) -> Iterator[str]:
    """Yield the names that a Pod's resolver tries for a name.

    >>> list(search("web", namespace="shop"))
    ['web.shop.svc.cluster.local', 'web.svc.cluster.local', 'web.cluster.local', 'web']
    """
    if name.endswith("."):
        yield name.removesuffix(".")
        return
    domains = [f"{name}.{domain}" for domain in (f"{namespace}.svc.{zone}", f"svc.{zone}", zone)]
    yield from ([*domains, name] if name.count(".") < NDOTS else [name, *domains])


def records(
    service: Service, slices: Iterable[EndpointSlice], *, zone: str = ZONE
) -> Iterator[Record]:
    """Yield all records of a Service. The records of a headless Service come from its endpoints."""
    spec = service.spec
    name = f"{service.name}.{service.namespace or 'default'}.svc.{zone}"
    if spec.type == "ExternalName":
        yield Record(name, "CNAME", spec.external_name)
        return
    if spec.cluster_ip == "None":
        yield from _list_headless_records(service, name, slices)
        return
    for ip in spec.cluster_ips or ((spec.cluster_ip,) if spec.cluster_ip else ()):
        yield _build_address_record(name, ip)
    for port in spec.ports:
        if port.name:
            yield _build_srv_record(port.name, port.protocol, name, port.port, name)


def _list_headless_records(
    service: Service, name: str, slices: Iterable[EndpointSlice]
) -> Iterator[Record]:
    """Yield an address record for each ready endpoint, under the Service's name and under its own
    name, and an SRV record for each named port and endpoint.
    """
    seen: dict[Record, None] = {}
    for endpoint_slice in slices:
        for endpoint in endpoint_slice.endpoints:
            # An endpoint whose readiness is unknown (None) counts as ready.
            if endpoint.conditions.ready is not False or service.spec.publish_not_ready_addresses:
                seen |= dict.fromkeys(_list_endpoint_records(endpoint, endpoint_slice, name))
    yield from seen


def _list_peer_records(name: str, service: Service, slices: list[EndpointSlice]) -> list[Record]:
    """Return the SRV records of the Service's own name, with which the Pods of a StatefulSet find
    their peers. CoreDNS includes ports without a name, and gives all records the same weight.
    """
    targets = [f"{port.port} {name}" for port in service.spec.ports if service.spec.cluster_ip]
    if service.spec.cluster_ip == "None":
        targets = []
        for endpoint_slice in slices:
            for record in _list_headless_records(service, name, [endpoint_slice]):
                if record.type != "SRV" and record.name != name:  # an endpoint's own address
                    targets += [f"{port.port} {record.name}" for port in endpoint_slice.ports]
    if not targets:
        return []
    weight = max(100 // len(targets), 1)
    return [Record(name, "SRV", f"0 {weight} {target}") for target in targets]


def _list_endpoint_records(
    endpoint: Endpoint, endpoint_slice: EndpointSlice, name: str
) -> Iterator[Record]:
    for ip in endpoint.addresses:
        # For example, `db-0.db.shop.svc…`, or `10-244-1-5.db.shop.svc…` without a hostname.
        endpoint_name = f"{endpoint.hostname or ip.replace('.', '-').replace(':', '-')}.{name}"
        yield _build_address_record(name, ip)
        yield _build_address_record(endpoint_name, ip)
        for port in endpoint_slice.ports:
            if port.name and port.port:
                yield _build_srv_record(port.name, port.protocol, name, port.port, endpoint_name)


def _build_address_record(name: str, ip: str) -> Record:
    return Record(name.lower(), "AAAA" if ":" in ip else "A", ip)


def _build_srv_record(port_name: str, protocol: str, name: str, number: int, target: str) -> Record:
    return Record(
        f"_{port_name}._{(protocol or 'TCP').lower()}.{name}".lower(),
        "SRV",
        f"0 100 {number} {target}",
    )


def service_of(
    name: str, services: Mapping[tuple[str, str], Service], *, namespace: str, zone: str = ZONE
) -> Service | None:
    """Return the Service that a name refers to in a Pod of that namespace, or None."""
    for full_name in search(name, namespace=namespace, zone=zone):
        if not full_name.endswith(f".svc.{zone}"):
            continue
        parts = full_name.removesuffix(f".svc.{zone}").split(".")
        if len(parts) == 2:
            service_name, service_namespace = parts
            if (service_namespace, service_name) in services:
                return services[service_namespace, service_name]
    return None
