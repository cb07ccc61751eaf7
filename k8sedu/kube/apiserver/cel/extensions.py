"""The types that Kubernetes adds to CEL, and the table of all functions.

The types are quantities, URLs, IP addresses, CIDRs, semantic versions and formats of names. For
the notation of signatures, see `functions`.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/cel/library.
"""

import ipaddress
import operator
import re
from collections.abc import Callable
from datetime import datetime, timedelta
from functools import cache, partial
from typing import Any, NamedTuple
from urllib.parse import SplitResult, parse_qs, quote, urlsplit

from k8sedu.kube.api import names
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.apiserver.cel.functions import STANDARD, Overloads, parser
from k8sedu.kube.apiserver.cel.values import Maybe, Type, UnsupportedError

QUANTITY = "kubernetes.Quantity"
NANO = 10**9
NUMBER = "(0|[1-9][0-9]*)"
VERSION = re.compile(rf"{NUMBER}\.{NUMBER}\.{NUMBER}(?:-([-.0-9A-Za-z]+))?(?:\+[-.0-9A-Za-z]+)?")
"""Matches `1.2.3-rc.1+build5`. The groups are the three numbers and the prerelease, `rc.1`."""
NAME_FORMATS: dict[str, Callable[[str], str]] = {
    "dns1123Label": names.label_problem,
    "dns1123Subdomain": names.subdomain_problem,
    "dns1035Label": names.service_problem,
    "qualifiedName": names.qualified_name_problem,
    "labelValue": names.label_value_problem,
}
FORMATS = (
    *NAME_FORMATS,
    *(f"{name}Prefix" for name in NAME_FORMATS if name.startswith("dns")),
    *("uri", "uuid", "byte", "date", "datetime"),
)


class Semver(NamedTuple):
    """A semantic version, whose fields sort by precedence."""

    major: int
    minor: int
    patch: int
    is_release: bool
    prerelease: tuple[tuple[bool, int | str], ...]
    """For each identifier, whether it is text, and its value."""


class Format(NamedTuple):
    """A format of strings, such as `dns1123Label`."""

    name: str


def _parse_semver(text: str, normalize: bool = False) -> Semver:  # noqa: FBT001, FBT002 (CEL has no keywords)
    """Parse a version. With `normalize`, a loose form such as `v1.02` counts as `1.2.0`."""
    if normalize and (loose_match := re.fullmatch(r"v?(\d+)(?:\.(\d+))?(?:\.(\d+)(.*))?", text)):
        *numbers, suffix = loose_match.groups()
        text = ".".join(str(int(number or 0)) for number in numbers) + (suffix or "")
    match = VERSION.fullmatch(text)
    if match is None:
        raise ValueError(text)
    parts = match[4].split(".") if match[4] else []
    # Numeric identifiers sort before alphanumeric ones.
    prerelease = tuple((False, int(part)) if part.isdigit() else (True, part) for part in parts)
    return Semver(
        major=int(match[1]),
        minor=int(match[2]),
        patch=int(match[3]),
        is_release=not parts,
        prerelease=prerelease,
    )


def _parse_url(text: str) -> SplitResult:
    url = urlsplit(text)
    if not (url.scheme or text.startswith("/")) or " " in url.netloc:
        raise ValueError(text)
    return url


def _split_host_port(url: SplitResult) -> tuple[str, str]:
    """Return the host name and the port of a URL."""
    host = url.netloc.rpartition("@")[2]
    name, colon, port = host.rpartition(":")
    if colon and "]" not in port:  # a colon inside brackets belongs to an IPv6 address
        return name.strip("[]"), port
    return host.strip("[]"), ""


def _parse_ip(text: str) -> Any:
    address = ipaddress.ip_address(text)
    # Kubernetes rejects zones (`fe80::1%eth0`) and IPv4 addresses in IPv6 form (`::ffff:1.2.3.4`).
    if "%" in text or getattr(address, "ipv4_mapped", None):
        raise ValueError(text)
    return address


def _parse_cidr(text: str) -> Any:
    address, _, length = text.partition("/")
    return ipaddress.ip_interface(f"{_parse_ip(address)}/{int(length)}")


def _is_global_unicast(ip: Any) -> bool:
    """Return whether Go calls an address global, which includes private addresses."""
    is_local = ip.is_unspecified or ip.is_loopback or ip.is_link_local
    return not (is_local or ip.is_multicast or str(ip) == "255.255.255.255")


def _contains_cidr(cidr: Any, other: Any) -> bool:
    return bool(other.ip in cidr.network and other.network.prefixlen >= cidr.network.prefixlen)


def _compare(left: Any, right: Any) -> int:
    """Return -1, 0 or 1, as `left` is less than, equal to or greater than `right`."""
    if left > right:
        return 1
    return -1 if left < right else 0


def _is_integer(quantity: Quantity) -> bool:
    return quantity.nano % NANO == 0 and abs(quantity.nano) < NANO * 2**63


def _as_integer(quantity: Quantity) -> int:
    if not _is_integer(quantity):
        raise ValueError(quantity)
    return quantity.nano // NANO


def _validate_format(string_format: Format, text: str) -> Maybe:
    """Return an optional list of problems, which has no value if the text is valid."""
    name = string_format.name.removesuffix("Prefix")
    if name not in NAME_FORMATS:
        raise UnsupportedError(f"the format {name} is not available")
    if name != string_format.name:
        # Unlike a complete name, a prefix may end in a hyphen, so check it with a letter instead.
        text = re.sub("(?<=.)-$", "a", text)
    problem = NAME_FORMATS[name](text)
    return Maybe([[problem]] if problem else [])


def _can_parse(parse: Callable[..., Any], *arguments: Any) -> bool:
    try:
        parse(*arguments)
    except ValueError:
        return False
    return True


_to_ip = parser(
    _parse_ip,
    'IP Address "{0}" parse error during conversion from string: ParseAddr("{0}"): unable to'
    " parse IP",
)
_to_cidr = parser(_parse_cidr, 'network address parse error during conversion from string: "{0}"')
_to_semver = parser(_parse_semver, '"{0}" is not a semantic version')
QUANTITIES: Overloads = {
    f"quantity(string) {QUANTITY}": parser(
        Quantity,
        "quantities must match the regular expression"
        " '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'",
    ),
    "isQuantity(string) bool": partial(_can_parse, Quantity),
    f"sign({QUANTITY}) int": lambda quantity: _compare(quantity.nano, 0),
    f".isInteger({QUANTITY}) bool": _is_integer,
    f".asInteger({QUANTITY}) int": parser(_as_integer, "cannot convert value to integer"),
    f".asApproximateFloat({QUANTITY}) double": lambda quantity: quantity.nano / NANO,
    f".add({QUANTITY}, {QUANTITY}) {QUANTITY}": operator.add,
    f".add({QUANTITY}, int) {QUANTITY}": lambda quantity, number: quantity + Quantity(number),
    f".sub({QUANTITY}, {QUANTITY}) {QUANTITY}": operator.sub,
    f".sub({QUANTITY}, int) {QUANTITY}": lambda quantity, number: quantity - Quantity(number),
}
VERSIONS: Overloads = {
    "semver(string) Semver": _to_semver,
    "semver(string, bool) Semver": _to_semver,
    "isSemver(string) bool": partial(_can_parse, _parse_semver),
    "isSemver(string, bool) bool": partial(_can_parse, _parse_semver),
    **{f".{part}(Semver) int": operator.attrgetter(part) for part in ("major", "minor", "patch")},
}
ORDERS: Overloads = {
    signature.format(name): compare
    for name in (QUANTITY, "Semver")
    for signature, compare in (
        (".isLessThan({0}, {0}) bool", operator.lt),
        (".isGreaterThan({0}, {0}) bool", operator.gt),
        (".compareTo({0}, {0}) int", _compare),
    )
}
URLS: Overloads = {
    "url(string) URL": parser(_parse_url, 'URL parse error during conversion from string: "{0}"'),
    "isURL(string) bool": partial(_can_parse, _parse_url),
    ".getScheme(URL) string": lambda url: url.scheme,
    ".getHost(URL) string": lambda url: url.netloc.rpartition("@")[2],
    ".getHostname(URL) string": lambda url: _split_host_port(url)[0],
    ".getPort(URL) string": lambda url: _split_host_port(url)[1],
    ".getEscapedPath(URL) string": lambda url: quote(url.path, safe="/%$&+,:;=@!'()*[]"),
    ".getQuery(URL) map(string,list(string))": lambda url: parse_qs(
        url.query, keep_blank_values=True
    ),
}
ADDRESSES: Overloads = {
    "ip(string) net.IP": _to_ip,
    "isIP(string) bool": partial(_can_parse, _parse_ip),
    "ip.isCanonical(string) bool": lambda text: str(_to_ip(text)) == text,
    "string(net.IP) string": str,
    ".family(net.IP) int": lambda ip: ip.version,
    ".isUnspecified(net.IP) bool": lambda ip: ip.is_unspecified,
    ".isLoopback(net.IP) bool": lambda ip: ip.is_loopback,
    ".isLinkLocalUnicast(net.IP) bool": lambda ip: ip.is_link_local,
    # These addresses are in 224.0.0.0/24, or begin with ff02, ff12 and so on.
    ".isLinkLocalMulticast(net.IP) bool": lambda ip: bool(re.match(r"224\.0\.0\.|ff.2:", str(ip))),
    ".isGlobalUnicast(net.IP) bool": _is_global_unicast,
    "cidr(string) net.CIDR": _to_cidr,
    "isCIDR(string) bool": partial(_can_parse, _parse_cidr),
    "string(net.CIDR) string": str,
    ".containsIP(net.CIDR, net.IP) bool": lambda cidr, ip: ip in cidr.network,
    ".containsIP(net.CIDR, string) bool": lambda cidr, text: _to_ip(text) in cidr.network,
    ".containsCIDR(net.CIDR, net.CIDR) bool": _contains_cidr,
    ".containsCIDR(net.CIDR, string) bool": lambda cidr, text: _contains_cidr(cidr, _to_cidr(text)),
    ".ip(net.CIDR) net.IP": lambda cidr: cidr.ip,
    ".masked(net.CIDR) net.CIDR": lambda cidr: _parse_cidr(str(cidr.network)),
    ".prefixLength(net.CIDR) int": lambda cidr: cidr.network.prefixlen,
}
NAMES: Overloads = {
    **{f"format.{name}() Format": partial(Format, name) for name in FORMATS},
    "format.named(string) optional(Format)": lambda x: Maybe([Format(x)] if x in FORMATS else []),
    ".validate(Format, string) optional(list(string))": _validate_format,
}
KINDS: dict[type, str] = {
    bool: "bool",
    int: "int",
    float: "double",
    str: "string",
    bytes: "bytes",
    type(None): "null",
    list: "list",
    dict: "map",
    timedelta: "duration",
    datetime: "timestamp",
    Maybe: "optional",
    Type: "type",
    Quantity: QUANTITY,
    Semver: "Semver",
    Format: "Format",
    SplitResult: "URL",
    **dict.fromkeys((ipaddress.IPv4Address, ipaddress.IPv6Address), "net.IP"),
    **dict.fromkeys((ipaddress.IPv4Interface, ipaddress.IPv6Interface), "net.CIDR"),
}
"""Python type → the name of its type in CEL."""


def kind_of(value: Any) -> str:
    """Return the name of a value's type."""
    return next((KINDS[cls] for cls in type(value).__mro__ if cls in KINDS), "dyn")


class Overload(NamedTuple):
    """One signature of a function, and what it does."""

    parameters: tuple[Type, ...]
    result: Type
    run: Callable[..., Any]


@cache
def overloads() -> dict[str, list[Overload]]:
    """Return the name of each function → its overloads."""
    table = STANDARD | QUANTITIES | VERSIONS | ORDERS | URLS | ADDRESSES | NAMES
    table["type(A) type"] = lambda value: Type(kind_of(value))
    by_name: dict[str, list[Overload]] = {}
    for signature, run in table.items():
        # For example, `@in(A, map(A,B)) bool`. Only a comma between parameters has a space.
        call, _, result = signature.rpartition(" ")
        name, _, parameter_list = call[:-1].partition("(")
        parameters = tuple(_parse_type(part) for part in parameter_list.split(", ") if part)
        by_name.setdefault(name, []).append(Overload(parameters, _parse_type(result), run))
    return by_name


def _parse_type(text: str) -> Type:
    name, _, arguments = text.partition("(")
    return Type(name, tuple(_parse_type(part) for part in arguments[:-1].split(",") if part))
