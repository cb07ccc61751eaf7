"""The names of chains.

A chain's name can have 28 characters, but a Service's name can be longer. So a chain's name
consists of a prefix that shows the chain's purpose, and a 16-character hash that identifies the
Service. The hash depends only on names and addresses: the chain of `default/kubernetes:https` is
called KUBE-SVC-NPX46M4PTMTKRN6Y in every cluster.

Source: kubernetes 1.30, pkg/proxy/iptables/proxier.go (portProtoHash,
servicePortEndpointChainName).
"""

from functools import lru_cache
from hashlib import sha256
from typing import NamedTuple

from k8sedu.kube.proxy.ports import ServicePortName

SERVICES = "KUBE-SERVICES"
EXTERNAL_SERVICES = "KUBE-EXTERNAL-SERVICES"
NODEPORTS = "KUBE-NODEPORTS"
POSTROUTING = "KUBE-POSTROUTING"
MARK_MASQ = "KUBE-MARK-MASQ"
FORWARD = "KUBE-FORWARD"
PROXY_FIREWALL = "KUBE-PROXY-FIREWALL"
KUBELET_FIREWALL = "KUBE-FIREWALL"

PER_SERVICE = ("KUBE-SVC-", "KUBE-SVL-", "KUBE-EXT-", "KUBE-FW-", "KUBE-SEP-", "KUBE-SVM-")
"""Prefixes of the chains of one Service port."""


LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"
PAIRS = tuple(first + second for first in LETTERS for second in LETTERS)
"""All pairs of base32 digits. Names are built from pairs for speed, because a large cluster has a
hundred thousand of them.
"""


def chain_hash(text: str) -> str:
    """Return a 16-character hash of a string: the first 80 bits of its SHA-256 in base32.

    >>> chain_hash("default/kubernetes:httpstcp")
    'NPX46M4PTMTKRN6Y'
    """
    bits = int.from_bytes(sha256(text.encode()).digest()[:10], "big")
    # A base32 digit encodes 5 bits, so a pair encodes 10.
    return "".join([PAIRS[(bits >> shift) % 1024] for shift in range(70, -1, -10)])


class ChainNames(NamedTuple):
    """The chains of one Service port."""

    cluster: str
    """KUBE-SVC-…: chooses among all endpoints."""
    local: str
    """KUBE-SVL-…: chooses among the endpoints on this node."""
    external: str
    """KUBE-EXT-…: the first chain for traffic from outside."""
    firewall: str
    """KUBE-FW-…: accepts clients in the load balancer's source ranges."""


@lru_cache(maxsize=65_536)
def chains_of(port: ServicePortName) -> ChainNames:
    """Return the chains of a Service port.

    >>> chains_of(ServicePortName("kube-system", "kube-dns", "dns", "UDP")).cluster
    'KUBE-SVC-TCOU7JCQXEZGVUNU'
    """
    digest = chain_hash(f"{port}{port.protocol.lower()}")
    return ChainNames(
        cluster=f"KUBE-SVC-{digest}",
        local=f"KUBE-SVL-{digest}",
        external=f"KUBE-EXT-{digest}",
        firewall=f"KUBE-FW-{digest}",
    )


def endpoint_chain(port: str, protocol: str, endpoint: str) -> str:
    """Return the chain that rewrites a packet to one endpoint.

    >>> endpoint_chain("ns1/svc1", "tcp", "10.0.1.1:80")
    'KUBE-SEP-3JOIVZTXZZRGORX4'
    """
    return f"KUBE-SEP-{chain_hash(port + protocol + endpoint)}"


def is_service_chain(name: str) -> bool:
    """Return whether a chain belongs to a single Service port."""
    return name.startswith(PER_SERVICE)
