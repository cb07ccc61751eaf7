"""Validation of Endpoints and EndpointSlices: which addresses are allowed, and how many.

An endpoint must be an address that all nodes can reach. A loopback or link-local address would mean
a different machine on every node, and would give anyone who writes endpoints access to the nodes.
So the API server rejects them.

Source: kubernetes, pkg/apis/core/validation/validation.go (ValidateNonSpecialIP,
ValidateEndpoints), pkg/apis/discovery/validation.
"""

from collections.abc import Iterator, Mapping
from functools import lru_cache
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from typing import Any, cast

from k8sedu.kube.api.errors import Problem, invalid, required
from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.api.objects.service import Endpoint, Endpoints, EndpointSlice

type Problems = Iterator[Problem]
MAX_SLICE_ENDPOINTS = 1000
MAX_ENDPOINT_ADDRESSES = 100
MAX_SLICE_PORTS = 20_000
CIDR = "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"
MULTICAST = ip_network("224.0.0.0/24"), ip_network("ff02::/16")


def special_problem(ip: IPv4Address | IPv6Address) -> str:
    """Return why an address cannot be an endpoint, or "".

    >>> special_problem(ip_address("127.0.0.1")), special_problem(ip_address("10.244.1.7"))
    ('may not be in the loopback range (127.0.0.0/8, ::1/128)', '')
    """
    if ip.is_unspecified:
        return "may not be unspecified (0.0.0.0 or ::)"
    if ip.is_loopback:
        return "may not be in the loopback range (127.0.0.0/8, ::1/128)"
    if ip.is_link_local:
        return "may not be in the link-local range (169.254.0.0/16, fe80::/10)"
    if any(ip.version == network.version and ip in network for network in MULTICAST):
        return "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)"
    return ""


def endpoints_problems(found: ApiObject) -> Problems:
    """Yield the errors in an Endpoints object."""
    for index, subset in enumerate(cast(Endpoints, found).subsets):
        lists = {name: subset.get(name) or () for name in ("addresses", "notReadyAddresses")}
        addresses = [
            (name, number, address)
            for name, entries in lists.items()
            for number, address in enumerate(entries)
        ]
        if not addresses:
            yield required(f"subsets[{index}]", "must specify `addresses` or `notReadyAddresses`")
        for name, number, address in addresses:
            yield from ip_problems(
                str(address.get("ip", "")), f"subsets[{index}].{name}[{number}].ip"
            )
        for number, port in enumerate(subset.get("ports") or ()):
            yield from _port_problems(port, f"subsets[{index}].ports[{number}].port")


def slice_problems(found: ApiObject) -> Problems:
    """Yield the errors in an EndpointSlice."""
    endpoint_slice = cast(EndpointSlice, found)
    if not endpoint_slice.address_type:
        yield required("addressType")
    for name, count, limit in (
        ("endpoints", len(endpoint_slice.endpoints), MAX_SLICE_ENDPOINTS),
        ("ports", len(endpoint_slice.ports), MAX_SLICE_PORTS),
    ):
        if count > limit:
            yield _too_many(name, count, limit)
    for index, endpoint in enumerate(endpoint_slice.endpoints):
        yield from _endpoint_problems(
            endpoint, endpoint_slice.address_type, f"endpoints[{index}].addresses"
        )


def slice_update_problems(found: ApiObject, old: ApiObject) -> Problems:
    """Yield the forbidden changes to an EndpointSlice."""
    new = cast(EndpointSlice, found)
    before = cast(EndpointSlice, old)
    if new.address_type != before.address_type:
        yield invalid("addressType", new.address_type, "field is immutable")


def _endpoint_problems(endpoint: Endpoint, family: str, field: str) -> Problems:
    if not endpoint.addresses:
        yield required(field, "must contain at least 1 address")
    if len(endpoint.addresses) > MAX_ENDPOINT_ADDRESSES:
        yield _too_many(field, len(endpoint.addresses), MAX_ENDPOINT_ADDRESSES)
    for index, address in enumerate(endpoint.addresses):
        if family in {"IPv4", "IPv6"}:
            yield from ip_problems(address, f"{field}[{index}]", family=family)


def ip_problems(text: str, field: str, *, family: str = "") -> Problems:
    """Yield the errors in an IP address."""
    if problem := _ip_problem(text, family):
        yield invalid(field, text, problem)


@lru_cache(maxsize=4096)
def _ip_problem(text: str, family: str) -> str:
    """Return why an IP address is not valid, or "". The result is cached, because all addresses in
    a slice are checked whenever one Pod changes.
    """
    try:
        ip = ip_address(text)
    except ValueError:
        example = "" if family else ", (e.g. 10.9.8.7 or 2001:db8::ffff)"
        return f"must be a valid {family or 'IP'} address{example}"
    if family and ip.version != int(family.removeprefix("IPv")):
        return f"must be a valid {family} address"
    return special_problem(ip)


def network_of(text: str) -> Any:
    """Return the parsed network, or None if it is not valid."""
    try:
        return ip_network(text, strict=False) if "/" in text else None
    except ValueError:
        return None


def _port_problems(port: Mapping[str, Any], field: str) -> Problems:
    if not 0 < port.get("port", 0) < 65_536:
        yield invalid(field, port.get("port", 0), "must be between 1 and 65535, inclusive")


def _too_many(field: str, count: int, limit: int) -> Problem:
    return Problem(
        field, f"Too many: {count}: must have at most {limit} items", "FieldValueTooMany"
    )
