"""The names of chains in nftables mode.

A name contains the namespace, Service, protocol, port and endpoint. It begins with eight characters
of a hash, so that similar names are easy to distinguish, and truncated names still differ. A
chain's name almost reaches the limit only if the names of the namespace, the Service and the port
all have their maximum length.

Source: kubernetes 1.30, pkg/proxy/nftables/proxier.go (servicePortChainNameBase,
servicePortEndpointChainNameBase); KEP-3866; knftables, types.go (NameLengthMax).
"""

from base64 import b32encode
from functools import lru_cache
from hashlib import sha256

from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.ports import ServicePortName

MAX_BASE = 256 - 16
"""nft allows 256 characters; 16 are reserved for the prefix."""
PREFIXES = ("service-", "local-", "external-", "firewall-", "endpoint-", "affinity-")


@lru_cache(maxsize=100_000)
def base_of(name: ServicePortName) -> str:
    """Return the common part of a Service port's chain names.

    >>> base_of(ServicePortName("ns1", "svc1", "p80"))
    'ULMVA6XW-ns1/svc1/tcp/p80'
    >>> base_of(ServicePortName("default", "web", "http"))
    'SUSTUHLJ-default/web/tcp/http'
    """
    return _prefix_with_hash(_format_port_name(name))


def endpoint_base_of(name: ServicePortName, backend: Backend) -> str:
    """Return the common part of the chain names of one endpoint. Dots replace the colons of an IPv6
    address.

    >>> endpoint_base_of(ServicePortName("default", "web", "http"), Backend("10.244.2.5", 8080))
    '3XXNECN6-default/web/tcp/http__10.244.2.5/8080'
    """
    return _prefix_with_hash(
        f"{_format_port_name(name)}__{backend.ip.replace(':', '.')}/{backend.port}"
    )


def _format_port_name(name: ServicePortName) -> str:
    return f"{name.namespace}/{name.name}/{name.protocol.lower()}/{name.port}"


def _prefix_with_hash(readable_name: str) -> str:
    digest = b32encode(sha256(readable_name.encode()).digest()).decode()
    name = f"{digest[:8]}-{readable_name}"
    return name if len(name) <= MAX_BASE else f"{name[: MAX_BASE - 3]}..."
