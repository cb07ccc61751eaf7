"""What the API server allocates for a Service: cluster IPs, address families, node ports.

A Service has a type and may request specific values. The server completes it at creation, keeps its
values during updates, and releases them on deletion. If one of the values cannot be allocated, none
is.

Source: kubernetes 1.30, pkg/registry/core/service/storage/alloc.go (initIPFamilyFields,
initClusterIP, initNodePorts), storage.go (patchAllocatedValues); KEP-563.
Left out: stored allocations; a server that starts reads them from the existing Services (`learn`).
"""

from __future__ import annotations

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

Document = dict[str, Any]
HEADLESS = "None"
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
        """Complete the document of a new Service.

        Raises:
            InvalidError: a requested value is not available.
            InternalError: a range is exhausted.
        """
        spec = document["spec"]
        _Giving(self, document, rng).run(
            [_families, _cluster_ips, _node_ports] if _has_addresses(spec) else []
        )

    def given(self, found: Service, *, rng: Random) -> Service:
        """Return a new Service with all its allocated values.

        Raises:
            InvalidError, InternalError: as for `give`.
        """
        document = found.document()
        self.give(document, rng=rng)
        return Service.of(document)

    def changed(self, new: Service, old: Service, *, rng: Random) -> Service:
        """Return a changed Service with all its allocated values. Missing addresses and ports are
        allocated, and those that the Service no longer uses are released.

        Raises:
            InvalidError, InternalError: as for `give`.
        """
        document = new.document()
        old_ips, old_ports = _taken(old.document().get("spec", {}))
        spec = document["spec"]
        allocation = _Giving(self, document, rng, existing=(old_ips, old_ports))
        allocation.run([_families, _cluster_ips, _node_ports] if _has_addresses(spec) else [])
        new_ips, new_ports = _taken(spec)
        self._free(old_ips - new_ips, old_ports - new_ports)
        return Service.of(document)

    def take_back(self, old: Service) -> None:
        """Release the addresses and ports of a deleted Service."""
        self._free(*_taken(old.document()["spec"]))

    def learn(self, services: Iterable[Service]) -> None:
        """Mark the addresses and ports of existing Services as allocated."""
        for service in services:
            ips, ports = _taken(service.document().get("spec", {}))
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

    def _free(self, ips: set[str], ports: set[int]) -> None:
        for ip_range in self.ranges.values():
            ip_range.free(sorted(ip for ip in ips if _detect_family(ip) == ip_range.family))
        self.node_ports.free(sorted(ports))


class _Giving:
    """The allocation of all values for one Service. If one part fails, everything is released
    again.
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

    def run(self, parts: list[Callable[[_Giving], None]]) -> None:
        """Run all parts, or undo them all."""
        try:
            for part in parts:
                part(self)
        except K8sEduError:
            self.addresses._free(set(self.new_ips), set(self.new_ports))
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


def _families(allocation: _Giving) -> None:
    """Set the IP families of a Service. They are determined by its own fields, its addresses, or
    the cluster's default.
    """
    spec = allocation.spec
    known = list(allocation.addresses.ranges)
    wished = [
        ip
        for ip in spec.get("clusterIPs") or [spec.get("clusterIP", "")]
        if ip not in {"", HEADLESS}
    ]
    policy = spec.get("ipFamilyPolicy") or (
        "RequireDualStack" if _is_bare_headless(spec) and len(known) > 1 else "SingleStack"
    )
    requested_families = list(spec.get("ipFamilies") or map(_detect_family, wished))
    families = requested_families or known[:1]
    for place, family in enumerate(families):
        if family not in known:
            raise allocation.build_error(
                invalid(f"spec.ipFamilies[{place}]", family, "not configured on this cluster")
            )
    if policy == "RequireDualStack" and len(known) < 2:
        raise allocation.build_error(
            invalid(
                "spec.ipFamilyPolicy",
                policy,
                "this cluster is not configured for dual-stack services",
            )
        )
    if policy == "SingleStack" and len(families) > 1:
        why = "must be RequireDualStack or PreferDualStack when multiple IP families are specified"
        raise allocation.build_error(invalid("spec.ipFamilyPolicy", policy, why))
    if policy != "SingleStack":
        families += [family for family in known if family not in families]
    spec |= {"ipFamilyPolicy": policy, "ipFamilies": families}


def _is_bare_headless(spec: Mapping[str, Any]) -> bool:
    return spec.get("clusterIP") == HEADLESS and not spec.get("selector")


def _cluster_ips(allocation: _Giving) -> None:
    spec = allocation.spec
    if spec.get("clusterIP") == HEADLESS:
        spec["clusterIPs"] = [HEADLESS]
        return
    wished = list(spec.get("clusterIPs") or ())
    if not wished and spec.get("clusterIP"):
        wished = [spec["clusterIP"]]
    for place, (ip, family) in enumerate(zip(wished, spec["ipFamilies"], strict=False)):
        if _detect_family(ip) != family:
            raise allocation.build_error(
                invalid(
                    f"spec.clusterIPs[{place}]",
                    ip,
                    f"expected an {family} value as indicated by `ipFamilies`",
                )
            )
        allocation.allocate_ip(ip)
    given = [
        wished[place] if place < len(wished) else allocation.allocate_any_ip(family)
        for place, family in enumerate(spec["ipFamilies"])
    ]
    spec |= {"clusterIP": given[0], "clusterIPs": given}


def _node_ports(allocation: _Giving) -> None:
    """Set the node ports. Ports with the same number share a node port even if their protocols
    differ.
    """
    spec = allocation.spec
    if spec.get("type") not in NODE_PORT_TYPES:
        return
    ports = spec.get("ports") or []
    given = {}
    is_wanted = spec["type"] == "NodePort" or spec.get("allocateLoadBalancerNodePorts", True)
    for place, port in enumerate(ports):
        if not port.get("nodePort") and not is_wanted:
            continue
        number = port.get("port", 0)
        if number not in given:
            same_number = (other for other in ports[place:] if other.get("port", 0) == number)
            wished = next((other["nodePort"] for other in same_number if other.get("nodePort")), 0)
            if wished:
                allocation.allocate_port(place, wished)
            given[number] = wished or allocation.allocate_any_port()
        if port.get("nodePort") and port["nodePort"] != given[number]:
            allocation.allocate_port(place, port["nodePort"])
        port["nodePort"] = port.get("nodePort") or given[number]
    _health_check(allocation)


def _health_check(allocation: _Giving) -> None:
    spec = allocation.spec
    if spec["type"] == "LoadBalancer" and spec.get("externalTrafficPolicy") == "Local":
        wished = spec.get("healthCheckNodePort", 0)
        if not wished:
            spec["healthCheckNodePort"] = allocation.allocate_any_port()
        else:
            _take_health_check(allocation, wished)


def _take_health_check(allocation: _Giving, wished: int) -> None:
    try:
        allocation.reserve_port(wished)
    except (TakenError, OutsideError) as error:
        raise InternalError.of(
            f"failed to allocate requested HealthCheck NodePort {wished}: {error}"
        ) from None


def kept(new: Service, old: Service) -> Service:
    """Return a changed Service with the allocated values that `keep` preserves."""
    document = new.document()
    keep(document["spec"], old.document()["spec"])
    return Service.of(document)


def keep(spec: Document, before: Mapping[str, Any]) -> None:
    """Keep allocated values that an update omits, and remove those that the new type does not
    use.
    """
    _keep_ips(spec, before)
    _keep_node_ports(spec, before)
    _keep_health_check(spec, before)
    _drop_load_balancer(spec, before)


def _keep_ips(spec: Document, before: Mapping[str, Any]) -> None:
    if not _has_addresses(spec):
        for name in (*IP_FIELDS, "healthCheckNodePort"):
            if spec.get(name) == before.get(name):
                spec.pop(name, None)
    elif _has_addresses(before):
        spec.update(
            {name: before[name] for name in IP_FIELDS if not spec.get(name) and before.get(name)}
        )
        was_single_stack = before.get("ipFamilyPolicy") == "SingleStack"
        if spec.get("ipFamilyPolicy") == "SingleStack" and not was_single_stack:
            # A Service that is no longer dual-stack keeps only its primary family.
            for name in ("clusterIPs", "ipFamilies"):
                if spec.get(name) == before.get(name):
                    spec[name] = spec[name][:1]


def _keep_node_ports(spec: Document, before: Mapping[str, Any]) -> None:
    had = {
        (port.get("protocol", "TCP"), port["port"]): port.get("nodePort", 0)
        for port in before.get("ports") or ()
    }
    for port in spec.get("ports") or ():
        old = had.get((port.get("protocol", "TCP"), port.get("port")), 0)
        if spec.get("type") in NODE_PORT_TYPES:
            if old and not port.get("nodePort"):
                port["nodePort"] = old
        elif port.get("nodePort") == old:
            port.pop("nodePort", None)


def _drop_load_balancer(spec: Document, before: Mapping[str, Any]) -> None:
    """Remove the unchanged settings of a load balancer if the Service no longer has one."""
    if before.get("type") == "LoadBalancer" and spec.get("type") != "LoadBalancer":
        for name in ("allocateLoadBalancerNodePorts", "loadBalancerClass"):
            if spec.get(name) == before.get(name):
                spec.pop(name, None)


def _keep_health_check(spec: Document, before: Mapping[str, Any]) -> None:
    old = before.get("healthCheckNodePort", 0)
    is_needed = spec.get("externalTrafficPolicy") == "Local" and spec.get("type") == "LoadBalancer"
    if is_needed and old and not spec.get("healthCheckNodePort"):
        spec["healthCheckNodePort"] = old
    elif not is_needed and spec.get("healthCheckNodePort") == old:
        spec.pop("healthCheckNodePort", None)
    is_outside = spec.get("type") in NODE_PORT_TYPES or spec.get("externalIPs")
    if not is_outside and spec.get("externalTrafficPolicy") == before.get("externalTrafficPolicy"):
        spec.pop("externalTrafficPolicy", None)


def _taken(spec: Mapping[str, Any]) -> tuple[set[str], set[int]]:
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
