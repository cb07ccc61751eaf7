"""The DNS settings of a Pod, which its containers read in /etc/resolv.conf.

`dnsPolicy` selects the settings of the cluster or those of the node, and `dnsConfig` adds to them.
Only the DNS server of the cluster knows the names of Services.

Source: kubernetes 1.35, pkg/kubelet/network/dns/dns.go (GetPodDNS).
Left out: the limits on the number and length of search domains.
"""

from collections.abc import Iterable
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Pod, PodSpec
from k8sedu.kube.apiserver.services.dns import NDOTS, ZONE

CLUSTER_DNS = "10.96.0.10"
"""The DNS server of the cluster."""
NODE_DNS = "192.168.10.1"
"""The DNS server of the nodes' network."""


class PodDns(NamedTuple):
    """The settings of a resolver."""

    nameservers: tuple[str, ...] = ()
    searches: tuple[str, ...] = ()
    options: tuple[str, ...] = ()

    @property
    def text(self) -> str:
        """The content of /etc/resolv.conf."""
        lines = [f"search {' '.join(self.searches)}"] if self.searches else []
        lines += [f"nameserver {address}" for address in self.nameservers]
        if self.options:
            lines.append(f"options {' '.join(self.options)}")
        return "".join(f"{line}\n" for line in lines)

    def names(self, name: str) -> tuple[str, ...]:
        """Return the full names that the resolver tries for a name, in order.

        >>> PodDns(searches=("shop.svc.cluster.local",)).names("web")
        ('web.shop.svc.cluster.local.', 'web.')
        >>> PodDns(searches=("svc.cluster.local",)).names("web.shop")
        ('web.shop.', 'web.shop.svc.cluster.local.')
        """
        if name.endswith("."):
            return (name,)
        split_options = (option.partition(":") for option in self.options)
        options = {key: value for key, _, value in split_options}
        ndots = options.get("ndots", "")
        # The slice keeps `int` from failing on an absurdly long number.
        min_dots = int(ndots[:9]) if ndots.isdecimal() else 1
        with_domains = tuple(f"{name}.{domain.rstrip('.')}." for domain in self.searches)
        return (
            (*with_domains, f"{name}.")
            if name.count(".") < min_dots
            else (f"{name}.", *with_domains)
        )


def _cluster_dns(namespace: str, nameserver: str = CLUSTER_DNS, zone: str = ZONE) -> PodDns:
    searches = (f"{namespace}.svc.{zone}", f"svc.{zone}", zone)
    return PodDns((nameserver,), searches, (f"ndots:{NDOTS}",))


def pod_dns(spec: PodSpec, namespace: str) -> PodDns:
    r"""Return the DNS settings of a Pod.

    >>> config = {"nameservers": ["1.2.3.4"], "options": [{"name": "ndots", "value": "2"}]}
    >>> pod_dns(PodSpec.of({"dnsPolicy": "None", "dnsConfig": config}), "shop").text
    'nameserver 1.2.3.4\noptions ndots:2\n'
    """
    policy = spec.dns_policy
    if policy == "None":
        defaults = PodDns()
    elif policy == "Default" or (spec.host_network and policy != "ClusterFirstWithHostNet"):
        # Despite its name, `Default` is not the default: it means the node's settings.
        defaults = PodDns((NODE_DNS,))
    else:
        defaults = _cluster_dns(namespace)
    config = spec.extra.get("dnsConfig") or {}
    # Options such as `ndots:5` are indexed by name, so that the Pod's own replace the defaults.
    options = {option.partition(":")[0]: option for option in defaults.options}
    for option in config.get("options") or ():
        value = option.get("value")
        options[option["name"]] = option["name"] + (f":{value}" if value else "")
    nameservers = _merge_unique(defaults.nameservers, config.get("nameservers") or ())
    searches = _merge_unique(defaults.searches, config.get("searches") or ())
    return PodDns(nameservers, searches, tuple(options.values()))


def _merge_unique(defaults: Iterable[str], additions: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys((*defaults, *additions)))


def look_up_in_hosts_file(pod: Pod, name: str) -> str:
    """Return the address that a Pod's `/etc/hosts` has for a name, or an empty string. Programs
    look there before they ask DNS.

    >>> aliases = [{"ip": "10.0.0.7", "hostnames": ["db.local"]}]
    >>> look_up_in_hosts_file(Pod.of({"spec": {"hostAliases": aliases}}), "db.local")
    '10.0.0.7'
    """
    if name == (pod.spec.hostname or pod.name) and not pod.spec.host_network:
        return pod.status.pod_ip
    aliases = pod.spec.document().get("hostAliases") or ()
    return next((alias["ip"] for alias in aliases if name in alias.get("hostnames", ())), "")
