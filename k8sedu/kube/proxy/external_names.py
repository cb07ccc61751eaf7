"""Resolves names whose targets are outside the manifests: aliases, hosts on the internet, and
Services that every cluster has.

The cluster's DNS itself resolves only names inside the cluster. A Service of type ExternalName is
an alias (CNAME): the client then looks up the other name and connects to it directly; no Service
and no Service port is involved. All other names are forwarded to the node's nameservers. The
manifests do not describe either target, so the result is unknown.

Source: Kubernetes' documentation, "Service" (ExternalName), "DNS for Services and Pods"; CoreDNS'
default Corefile of kubeadm (`forward`); pkg/controlplane/controller/kubernetesservice (the Service
`kubernetes`, at the first cluster IP).
"""

from collections.abc import Mapping
from ipaddress import ip_address, ip_network
from typing import NamedTuple

from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.apiserver.services.dns import ZONE, search, service_of
from k8sedu.kube.apiserver.services.resolver import is_forwarded
from k8sedu.language import Words

type Name = tuple[str, str]
"""Namespace and name of a Service."""
BUILT_IN_SERVICES: Mapping[Name, tuple[int, Words]] = {
    ("default", "kubernetes"): (1, Words("the API server", " API 服务器")),
    ("kube-system", "kube-dns"): (10, Words("the DNS server", " DNS 服务器")),
}
"""Services that exist in every cluster → their position in the cluster IP range, and the program
that serves them.
"""


class ExternalName(NamedTuple):
    """A target outside the manifests."""

    name: str
    reason: Words
    alias: str = ""
    """The Service of type ExternalName that is an alias for this name, if there is one."""
    port: int = 0
    """The port to which the client connects, or 0 if it names none."""
    protocol: str = "TCP"


class Followed(NamedTuple):
    """A name after all aliases are resolved."""

    host: str
    aliases: tuple[str, ...] = ()
    """The resolved Services of type ExternalName, in order."""


def follow_aliases(host: str, services: Mapping[Name, Service], *, namespace: str) -> Followed:
    """Resolve a name through all Services of type ExternalName. If the aliases form a loop, the
    name is returned unresolved.

    >>> meta, spec = (
    ...     {"name": "db", "namespace": "shop"},
    ...     {"type": "ExternalName", "externalName": "db.example.com"},
    ... )
    >>> follow_aliases(
    ...     "db", {("shop", "db"): Service.of({"metadata": meta, "spec": spec})}, namespace="shop"
    ... )
    Followed(host='db.example.com.', aliases=('shop/db',))
    """
    aliases: tuple[str, ...] = ()
    service = service_of(host, services, namespace=namespace)
    while (
        service is not None and service.spec.type == "ExternalName" and service.key not in aliases
    ):
        aliases += (service.key,)
        # An alias is a full name: no search domain is tried.
        host = f"{service.spec.external_name.rstrip('.')}."
        service = service_of(host, services, namespace=namespace)
    return Followed(host, aliases)


def find_external_name(
    resolved_name: Followed, port: int, services: Mapping[Name, Service], *, namespace: str
) -> ExternalName | None:
    """Return the target of a name that is not in the manifests; None if the name does not exist
    anywhere.
    """
    name = resolved_name.host.rstrip(".")
    if resolved_name.aliases:
        # An alias cannot point to an IP address, or to a name that the cluster does not have.
        if _looks_like_ip(name) or name.endswith(f".{ZONE}"):
            return None
        alias = resolved_name.aliases[0]
        return ExternalName(name, _explain_alias(alias, name, port), alias)
    for key, (_, server) in BUILT_IN_SERVICES.items():
        service_namespace, service_name = key
        full_name = f"{service_name}.{service_namespace}.svc.{ZONE}"
        if full_name in search(resolved_name.host, namespace=namespace):
            return ExternalName(full_name, _explain_built_in_service(key, server))
    if is_forwarded(name, {known_namespace for known_namespace, _ in services}):
        return ExternalName(name, _explain_forwarded_query(name))
    return None


def explain_built_in_address(ip: str, service_cidr: str) -> Words | None:
    """Explain that an address usually belongs to a Service that every cluster has, but that the
    manifests do not contain. Return None for any other address.
    """
    first_ip = int(ip_network(service_cidr).network_address)
    for key, (offset, server) in BUILT_IN_SERVICES.items():
        if int(ip_address(ip)) == first_ip + offset:
            return _explain_built_in_service(key, server)
    return None


def _looks_like_ip(name: str) -> bool:
    return name.replace(".", "").isdigit()


def _explain_alias(service: str, name: str, port: int) -> Words:
    port_en = f" at port {port}" if port else ""
    port_zh = f"的端口 {port}" if port else ""
    return Words(
        f"{service} is an alias (CNAME) for {name}: the client connects to that host{port_en} directly,"
        " not through a Service, and the manifests do not describe it",
        f"{service} 是 {name} 的别名（CNAME）：客户端直接访问该主机{port_zh}，不经过任何"
        " Service；那里由谁响应，清单（manifest）没有说明",
    )


def _explain_forwarded_query(name: str) -> Words:
    return Words(
        f"{name} is not a name in the cluster, so the cluster's DNS forwards the query to external"
        " nameservers, and the manifests do not contain their response",
        f"{name} 不是集群内的名字：集群 DNS 会把查询转发给外部的域名服务器，它们如何响应，"
        "清单（manifest）没有说明",
    )


def _explain_built_in_service(key: Name, server: Words) -> Words:
    service = "/".join(key)
    namespace, _ = key
    command = f"`kubectl get services,endpointslices -n {namespace} -o yaml`"
    return Words(
        f"every cluster has the Service {service}, served by {server.en}, but these manifests do not"
        f" contain it; to print it, run {command}",
        f"{service} 是每个集群都有的 Service，"
        f"由{server.zh}响应；这些清单（manifest）没有包含它，可用 {command} 打印",
    )
