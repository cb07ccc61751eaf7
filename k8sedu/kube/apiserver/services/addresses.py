"""What the API server allocates for a Service: cluster IPs, address families, node ports.

A Service has a type and may request specific values. The server completes it at creation, keeps its
values during updates, and releases them on deletion. If one of the values cannot be allocated, none
is.

Source: kubernetes 1.30, pkg/registry/core/service/storage/alloc.go (initIPFamilyFields,
initClusterIP, initNodePorts), storage.go (patchAllocatedValues); KEP-563.
Left out: stored allocations; a server that starts reads them from the existing Services (`learn`).
"""

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from random import Random
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import InternalError, InvalidError, Problem, invalid
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.apiserver.services.bands import (
    FullError,
    IpRange,
    OutsideError,
    PortRange,
    TakenError,
)

type Document = dict[str, Any]
HEADLESS = "None"
"""The `clusterIP` of a headless Service, which gets no address."""
NODE_PORT_TYPES = {"NodePort", "LoadBalancer"}
IP_FIELDS = ("clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy")


class ServiceAddresses:
    """The address and port ranges of a cluster, and which addresses and ports are allocated.

    >>> addresses = ServiceAddresses()
    >>> web = {"metadata": {"name": "web"}, "spec": {"type": "NodePort", "ports": [{"port": 80}]}}
    >>> addresses.give(web, rng=Random(1))
    >>> web["spec"]["clusterIP"], web["spec"]["ipFamilies"], web["spec"]["ports"][0]["nodePort"]
    ('10.98.39.92', ['IPv4'], 32417)
    >>> addresses.give(
    ...     {
    ...         "metadata": {"name": "b"},
    ...         "spec": {"clusterIP": "10.98.39.92", "ports": [{"port": 80}]},
    ...     },
    ...     rng=Random(1),
    ... )
    Traceback (most recent call last):
        ...
    k8sedu.kube.api.errors.InvalidError: Service "b" is invalid: spec.clusterIPs: Invalid value:
    ["10.98.39.92"]: failed to allocate IP …
    """

    def __init__(
        self,
        cidrs: Iterable[str] = ("10.96.0.0/12",),
        node_ports: tuple[int, int] = (30_000, 32_767),
    ) -> None:
        self.ranges = {ip_range.family: ip_range for ip_range in map(IpRange, cidrs)}
        """IP family → its range of addresses. The first family is the cluster's default."""
        self.node_ports = PortRange(*node_ports)

    # -- create, update, delete --------------------------------------------------------------------

    def give(self, document: Document, *, rng: Random) -> None:
        """Allocate the addresses and ports of a new Service, and write them into its document.

        Raises:
            InvalidError: a requested value is not available.
            InternalError: a range is exhausted.
        """
        spec = document["spec"]
        _Allocation(self, document, rng).run(
            [_assign_families, _assign_cluster_ips, _assign_node_ports]
            if _has_addresses(spec)
            else []
        )

    def allocate_for_create(self, found: Service, *, rng: Random) -> Service:
        """Return a new Service with all its allocated values.

        Raises:
            InvalidError, InternalError: as for `give`.
        """
        document = found.document()
        self.give(document, rng=rng)
        return Service.of(document)

    def allocate_for_update(self, new: Service, old: Service, *, rng: Random) -> Service:
        """Return a changed Service with all its allocated values. Missing addresses and ports are
        allocated, and those that the Service no longer uses are released.

        Raises:
            InvalidError, InternalError: as for `give`.
        """
        document = new.document()
        old_ips, old_ports = _list_allocations(old.document().get("spec", {}))
        spec = document["spec"]
        allocation = _Allocation(self, document, rng, existing=(old_ips, old_ports))
        allocation.run(
            [_assign_families, _assign_cluster_ips, _assign_node_ports]
            if _has_addresses(spec)
            else []
        )
        new_ips, new_ports = _list_allocations(spec)
        self._release_all(old_ips - new_ips, old_ports - new_ports)
        return Service.of(document)

    def take_back(self, old: Service) -> None:
        """Release the addresses and ports of a deleted Service."""
        self._release_all(*_list_allocations(old.document()["spec"]))

    def learn(self, services: Iterable[Service]) -> None:
        """Mark the addresses and ports of existing Services as allocated."""
        for service in services:
            ips, ports = _list_allocations(service.document().get("spec", {}))
            for ip in sorted(ips):
                with suppress(TakenError, OutsideError):
                    self.range_of(ip).take(ip)
            for port in sorted(ports):
                with suppress(TakenError, OutsideError):
                    self.node_ports.take(port)

    def range_of(self, ip: str) -> IpRange:
        """Return the cluster's range of addresses for the IP family of an address.

        Raises:
            OutsideError: the cluster does not have that family.
        """
        family = _detect_family(ip)
        if family not in self.ranges:
            raise OutsideError(f"{family} is not configured on this cluster")
        return self.ranges[family]

    def _release_all(self, ips: set[str], ports: set[int]) -> None:
        for ip_range in self.ranges.values():
            ip_range.free(sorted(ip for ip in ips if _detect_family(ip) == ip_range.family))
        self.node_ports.free(sorted(ports))


class _Allocation:
    """The allocation of all values for one Service, which are written into its `spec`. If one part
    fails, the new addresses and ports are released again; the `existing` ones stay.
    """

    def __init__(
        self,
        addresses: ServiceAddresses,
        document: Document,
        rng: Random,
        *,
        existing: tuple[set[str], set[int]] = (set(), set()),
    ) -> None:
        self.addresses = addresses
        self.document = document
        self.spec = document["spec"]
        self.rng = rng
        self.old_ips, self.old_ports = existing
        self.new_ips: list[str] = []
        self.new_ports: list[int] = []

    def run(self, parts: list[Callable[[_Allocation], None]]) -> None:
        """Run all parts, or undo them all."""
        try:
            for part in parts:
                part(self)
        except K8sEduError:
            self.addresses._release_all(set(self.new_ips), set(self.new_ports))
            raise

    def build_error(self, problem: Problem) -> InvalidError:
        """Return the error for a request that cannot be fulfilled."""
        return InvalidError.of(Service, self.document["metadata"].get("name", ""), [problem])

    def allocate_ip(self, ip: str) -> None:
        """Allocate a requested address."""
        if ip in self.old_ips:
            return
        try:
            self.addresses.range_of(ip).take(ip)
        except (TakenError, OutsideError) as error:
            raise self.build_error(
                invalid("spec.clusterIPs", [ip], f"failed to allocate IP {ip}: {error}")
            ) from None
        self.new_ips.append(ip)

    def allocate_any_ip(self, family: str) -> str:
        """Allocate any address of a family."""
        try:
            self.new_ips.append(self.addresses.ranges[family].give(self.rng))
        except FullError as error:
            raise InternalError.of(f"failed to allocate a serviceIP: {error}") from None
        return self.new_ips[-1]

    def allocate_port(self, index: int, port: int) -> None:
        """Allocate a requested node port."""
        try:
            self.reserve_port(port)
        except (TakenError, OutsideError) as error:
            raise self.build_error(
                invalid(f"spec.ports[{index}].nodePort", port, str(error))
            ) from None

    def reserve_port(self, port: int) -> None:
        """Allocate a node port, unless the Service already has it."""
        if port not in self.old_ports and port not in self.new_ports:
            self.addresses.node_ports.take(port)
            self.new_ports.append(port)

    def allocate_any_port(self) -> int:
        """Allocate any node port."""
        try:
            self.new_ports.append(self.addresses.node_ports.give(self.rng))
        except FullError as error:
            raise InternalError.of(f"failed to allocate a nodePort: {error}") from None
        return self.new_ports[-1]


# -- the parts -------------------------------------------------------------------------------------


def _detect_family(ip: str) -> str:
    return "IPv6" if ":" in ip else "IPv4"


def _has_addresses(spec: Mapping[str, Any]) -> bool:
    return spec.get("type") != "ExternalName"


def _assign_families(allocation: _Allocation) -> None:
    """Set the IP families of a Service. They are determined by its own fields, its addresses, or
    the cluster's default.
    """
    spec = allocation.spec
    cluster_families = list(allocation.addresses.ranges)
    requested_ips = [
        ip
        for ip in spec.get("clusterIPs") or [spec.get("clusterIP", "")]
        if ip not in {"", HEADLESS}
    ]
    # A headless Service without a selector may have endpoints of any family.
    policy = spec.get("ipFamilyPolicy") or (
        "RequireDualStack"
        if _is_headless_without_selector(spec) and len(cluster_families) > 1
        else "SingleStack"
    )
    requested_families = list(spec.get("ipFamilies") or map(_detect_family, requested_ips))
    families = requested_families or cluster_families[:1]
    for index, family in enumerate(families):
        if family not in cluster_families:
            raise allocation.build_error(
                invalid(f"spec.ipFamilies[{index}]", family, "not configured on this cluster")
            )
    if policy == "RequireDualStack" and len(cluster_families) < 2:
        raise allocation.build_error(
            invalid(
                "spec.ipFamilyPolicy",
                policy,
                "this cluster is not configured for dual-stack services",
            )
        )
    if policy == "SingleStack" and len(families) > 1:
        detail = (
            "must be RequireDualStack or PreferDualStack when multiple IP families are specified"
        )
        raise allocation.build_error(invalid("spec.ipFamilyPolicy", policy, detail))
    if policy != "SingleStack":
        families += [family for family in cluster_families if family not in families]
    spec |= {"ipFamilyPolicy": policy, "ipFamilies": families}


def _is_headless_without_selector(spec: Mapping[str, Any]) -> bool:
    return spec.get("clusterIP") == HEADLESS and not spec.get("selector")


def _assign_cluster_ips(allocation: _Allocation) -> None:
    spec = allocation.spec
    if spec.get("clusterIP") == HEADLESS:
        spec["clusterIPs"] = [HEADLESS]
        return
    requested = list(spec.get("clusterIPs") or ())
    if not requested and spec.get("clusterIP"):
        requested = [spec["clusterIP"]]
    for index, (ip, family) in enumerate(zip(requested, spec["ipFamilies"], strict=False)):
        if _detect_family(ip) != family:
            raise allocation.build_error(
                invalid(
                    f"spec.clusterIPs[{index}]",
                    ip,
                    f"expected an {family} value as indicated by `ipFamilies`",
                )
            )
        allocation.allocate_ip(ip)
    ips = [
        requested[index] if index < len(requested) else allocation.allocate_any_ip(family)
        for index, family in enumerate(spec["ipFamilies"])
    ]
    spec |= {"clusterIP": ips[0], "clusterIPs": ips}


def _assign_node_ports(allocation: _Allocation) -> None:
    """Set the node ports. Ports with the same number share a node port even if their protocols
    differ.
    """
    spec = allocation.spec
    if spec.get("type") not in NODE_PORT_TYPES:
        return
    ports = spec.get("ports") or []
    # Port number of the Service → its shared node port.
    node_ports = {}
    needs_node_ports = spec["type"] == "NodePort" or spec.get("allocateLoadBalancerNodePorts", True)
    for index, port in enumerate(ports):
        if not port.get("nodePort") and not needs_node_ports:
            continue
        number = port.get("port", 0)
        if number not in node_ports:
            # Share a node port that this or a later entry requests, before choosing a random one.
            same_number = (other for other in ports[index:] if other.get("port", 0) == number)
            requested = next(
                (other["nodePort"] for other in same_number if other.get("nodePort")), 0
            )
            if requested:
                allocation.allocate_port(index, requested)
            node_ports[number] = requested or allocation.allocate_any_port()
        if port.get("nodePort") and port["nodePort"] != node_ports[number]:
            # This entry requests a node port of its own.
            allocation.allocate_port(index, port["nodePort"])
        port["nodePort"] = port.get("nodePort") or node_ports[number]
    _assign_health_check_port(allocation)


def _assign_health_check_port(allocation: _Allocation) -> None:
    spec = allocation.spec
    if spec["type"] == "LoadBalancer" and spec.get("externalTrafficPolicy") == "Local":
        requested = spec.get("healthCheckNodePort", 0)
        if not requested:
            spec["healthCheckNodePort"] = allocation.allocate_any_port()
        else:
            _reserve_health_check_port(allocation, requested)


def _reserve_health_check_port(allocation: _Allocation, port: int) -> None:
    try:
        allocation.reserve_port(port)
    except (TakenError, OutsideError) as error:
        raise InternalError.of(
            f"failed to allocate requested HealthCheck NodePort {port}: {error}"
        ) from None


def preserve_allocations(new: Service, old: Service) -> Service:
    """Return a changed Service with the allocated values that `keep` preserves."""
    document = new.document()
    keep(document["spec"], old.document()["spec"])
    return Service.of(document)


def keep(spec: Document, before: Mapping[str, Any]) -> None:
    """Copy the allocated values that an update omits from the old spec, `before`, into `spec`, and
    remove those that the new type does not use.

    Only unchanged values are removed. If the client has set a new one, validation must see it.
    """
    _keep_ips(spec, before)
    _keep_node_ports(spec, before)
    _keep_health_check(spec, before)
    _drop_load_balancer(spec, before)


def _keep_ips(spec: Document, old_spec: Mapping[str, Any]) -> None:
    if not _has_addresses(spec):
        for name in (*IP_FIELDS, "healthCheckNodePort"):
            if spec.get(name) == old_spec.get(name):
                spec.pop(name, None)
    elif _has_addresses(old_spec):
        spec.update(
            {
                name: old_spec[name]
                for name in IP_FIELDS
                if not spec.get(name) and old_spec.get(name)
            }
        )
        was_single_stack = old_spec.get("ipFamilyPolicy") == "SingleStack"
        if spec.get("ipFamilyPolicy") == "SingleStack" and not was_single_stack:
            # A Service that is no longer dual-stack keeps only its primary family.
            for name in ("clusterIPs", "ipFamilies"):
                if spec.get(name) == old_spec.get(name):
                    spec[name] = spec[name][:1]


def _keep_node_ports(spec: Document, old_spec: Mapping[str, Any]) -> None:
    old_node_ports = {
        (port.get("protocol", "TCP"), port["port"]): port.get("nodePort", 0)
        for port in old_spec.get("ports") or ()
    }
    for port in spec.get("ports") or ():
        old_node_port = old_node_ports.get((port.get("protocol", "TCP"), port.get("port")), 0)
        if spec.get("type") in NODE_PORT_TYPES:
            if old_node_port and not port.get("nodePort"):
                port["nodePort"] = old_node_port
        elif port.get("nodePort") == old_node_port:
            port.pop("nodePort", None)


def _drop_load_balancer(spec: Document, old_spec: Mapping[str, Any]) -> None:
    """Remove the unchanged settings of a load balancer if the Service no longer has one."""
    if old_spec.get("type") == "LoadBalancer" and spec.get("type") != "LoadBalancer":
        for name in ("allocateLoadBalancerNodePorts", "loadBalancerClass"):
            if spec.get(name) == old_spec.get(name):
                spec.pop(name, None)


def _keep_health_check(spec: Document, old_spec: Mapping[str, Any]) -> None:
    old_port = old_spec.get("healthCheckNodePort", 0)
    is_needed = spec.get("externalTrafficPolicy") == "Local" and spec.get("type") == "LoadBalancer"
    if is_needed and old_port and not spec.get("healthCheckNodePort"):
        spec["healthCheckNodePort"] = old_port
    elif not is_needed and spec.get("healthCheckNodePort") == old_port:
        spec.pop("healthCheckNodePort", None)
    is_external = spec.get("type") in NODE_PORT_TYPES or spec.get("externalIPs")
    if not is_external and spec.get("externalTrafficPolicy") == old_spec.get(
        "externalTrafficPolicy"
    ):
        spec.pop("externalTrafficPolicy", None)


def _list_allocations(spec: Mapping[str, Any]) -> tuple[set[str], set[int]]:
    """Return the addresses and ports of a Service."""
    if not _has_addresses(spec):
        return set(), set()
    ips = {
        ip
        for ip in [*(spec.get("clusterIPs") or ()), spec.get("clusterIP") or ""]
        if ip not in {"", HEADLESS}
    }
    ports = {port["nodePort"] for port in spec.get("ports") or () if port.get("nodePort")}
    if spec.get("healthCheckNodePort"):
        ports.add(spec["healthCheckNodePort"])
    return ips, ports
