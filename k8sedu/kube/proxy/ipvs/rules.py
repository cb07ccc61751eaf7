"""The iptables rules of IPVS mode, whose number does not depend on the number of Services.

Most rules check a set. Only a load balancer whose source ranges exclude the node itself needs its
own rule.

Source: kubernetes 1.30, pkg/proxy/ipvs/proxier.go (writeIptablesRules, createAndLinkKubeChain).
"""

from collections.abc import Iterable, Iterator, Mapping

from k8sedu.kube.proxy.iptables.blocks import local_match
from k8sedu.kube.proxy.ipvs.ipsets import IpSet
from k8sedu.kube.proxy.ipvs.servers import ServerKey
from k8sedu.kube.proxy.settings import ProxySettings

type Tables = Mapping[str, Mapping[str, tuple[str, ...]]]
"""Table → chain → its rules."""

CHAINS = {
    "nat": (
        "KUBE-SERVICES",
        "KUBE-POSTROUTING",
        "KUBE-NODE-PORT",
        "KUBE-LOAD-BALANCER",
        "KUBE-MARK-MASQ",
    ),
    "filter": (
        "KUBE-FORWARD",
        "KUBE-NODE-PORT",
        "KUBE-PROXY-FIREWALL",
        "KUBE-SOURCE-RANGES-FIREWALL",
        "KUBE-IPVS-FILTER",
        "KUBE-IPVS-OUT-FILTER",
    ),
}
JUMPS = (
    ("nat", "OUTPUT", "KUBE-SERVICES", "kubernetes service portals"),
    ("nat", "PREROUTING", "KUBE-SERVICES", "kubernetes service portals"),
    ("nat", "POSTROUTING", "KUBE-POSTROUTING", "kubernetes postrouting rules"),
    ("filter", "FORWARD", "KUBE-FORWARD", "kubernetes forwarding rules"),
    ("filter", "INPUT", "KUBE-NODE-PORT", "kubernetes health check rules"),
    ("filter", "INPUT", "KUBE-PROXY-FIREWALL", "kube-proxy firewall rules"),
    ("filter", "FORWARD", "KUBE-PROXY-FIREWALL", "kube-proxy firewall rules"),
    ("filter", "INPUT", "KUBE-IPVS-FILTER", "kubernetes ipvs access filter"),
    ("filter", "OUTPUT", "KUBE-IPVS-OUT-FILTER", "kubernetes ipvs access filter"),
)
"""For each jump: the table, the kernel's chain, kube-proxy's chain, and the comment. Each jump is
inserted at the beginning of the chain, so the last jump in this list is checked first.
"""

_SET_RULES = (
    ("KUBE-LOOP-BACK", "nat", "KUBE-POSTROUTING", "", "dst,dst,src", "MASQUERADE"),
    ("KUBE-LOAD-BALANCER", "nat", "KUBE-SERVICES", "", "dst,dst", "KUBE-LOAD-BALANCER"),
    ("KUBE-LOAD-BALANCER-LOCAL", "nat", "KUBE-LOAD-BALANCER", "", "dst,dst", "RETURN"),
    ("KUBE-NODE-PORT-LOCAL-TCP", "nat", "KUBE-NODE-PORT", "tcp", "dst", "RETURN"),
    ("KUBE-NODE-PORT-TCP", "nat", "KUBE-NODE-PORT", "tcp", "dst", "KUBE-MARK-MASQ"),
    ("KUBE-NODE-PORT-LOCAL-UDP", "nat", "KUBE-NODE-PORT", "udp", "dst", "RETURN"),
    ("KUBE-NODE-PORT-UDP", "nat", "KUBE-NODE-PORT", "udp", "dst", "KUBE-MARK-MASQ"),
    ("KUBE-NODE-PORT-LOCAL-SCTP-HASH", "nat", "KUBE-NODE-PORT", "sctp", "dst,dst", "RETURN"),
    ("KUBE-NODE-PORT-SCTP-HASH", "nat", "KUBE-NODE-PORT", "sctp", "dst,dst", "KUBE-MARK-MASQ"),
    (
        "KUBE-LOAD-BALANCER-FW",
        "filter",
        "KUBE-PROXY-FIREWALL",
        "",
        "dst,dst",
        "KUBE-SOURCE-RANGES-FIREWALL",
    ),
    (
        "KUBE-LOAD-BALANCER-SOURCE-CIDR",
        "filter",
        "KUBE-SOURCE-RANGES-FIREWALL",
        "",
        "dst,dst,src",
        "RETURN",
    ),
    (
        "KUBE-LOAD-BALANCER-SOURCE-IP",
        "filter",
        "KUBE-SOURCE-RANGES-FIREWALL",
        "",
        "dst,dst,src",
        "RETURN",
    ),
)
"""For each rule: the set, the table, the chain, the protocol, the parts of the packet to look up,
and the target. The rule exists as long as the set is not empty.
"""
_ACCEPTED_SETS = (
    ("KUBE-LOAD-BALANCER", "dst,dst"),
    ("KUBE-CLUSTER-IP", "dst,dst"),
    ("KUBE-EXTERNAL-IP", "dst,dst"),
    ("KUBE-EXTERNAL-IP-LOCAL", "dst,dst"),
    ("KUBE-HEALTH-CHECK-NODE-PORT", "dst"),
)
"""The sets with the destinations on kube-ipvs0 that are accepted; all other destinations there are
rejected.
"""


def list_setup_commands() -> tuple[str, ...]:
    """Return the chains and jumps that are created first, one by one, as arguments of
    `iptables`.
    """
    chains = [f"-t {table} -N {chain}" for table, chains in CHAINS.items() for chain in chains]
    jumps = [
        f'-t {table} -I {chain} -m comment --comment "{comment}" -j {target}'
        for table, chain, target, comment in JUMPS
    ]
    return (*chains, *jumps)


def tables_of(
    sets: Mapping[str, IpSet], closed: Iterable[ServerKey], settings: ProxySettings
) -> Tables:
    """Return all rules for the current contents of the sets."""
    tables: dict[str, dict[str, list[str]]] = {
        table: {chain: [] for chain in chains} for table, chains in CHAINS.items()
    }
    mark = f"{settings.mark}/{settings.mark}"
    loopback = "::1/128" if settings.is_ipv6 else "127.0.0.0/8"
    tables["nat"]["KUBE-SERVICES"].append(f"-s {loopback} -j RETURN")
    for name, table, chain, protocol, directions, target in _SET_RULES:
        if sets[name]:
            protocol_match = f"-p {protocol} " if protocol else ""
            tables[table][chain].append(
                f"{protocol_match}{_match_set(sets[name], directions)} -j {target}"
            )
    tables["nat"]["KUBE-SERVICES"] += _build_service_rules(sets, settings)
    tables["nat"]["KUBE-LOAD-BALANCER"].append("-j KUBE-MARK-MASQ")
    tables["nat"]["KUBE-MARK-MASQ"].append(f"-j MARK --or-mark {settings.mark}")
    tables["nat"]["KUBE-POSTROUTING"] += _build_postrouting_rules(settings, mark)
    tables["filter"]["KUBE-SOURCE-RANGES-FIREWALL"].append("-j DROP")
    tables["filter"]["KUBE-NODE-PORT"].append(
        f"{_match_set(sets['KUBE-HEALTH-CHECK-NODE-PORT'], 'dst')} -j ACCEPT"
    )
    tables["filter"]["KUBE-FORWARD"] += [
        f'-m comment --comment "kubernetes forwarding rules" -m mark --mark {mark} -j ACCEPT',
        (
            '-m comment --comment "kubernetes forwarding conntrack rule" -m conntrack --ctstate'
            " RELATED,ESTABLISHED -j ACCEPT"
        ),
    ]
    tables["filter"]["KUBE-IPVS-FILTER"] += _build_access_rules(sets)
    tables["filter"]["KUBE-IPVS-OUT-FILTER"] += sorted(_build_drop_rule(key) for key in closed)
    return {
        table: {chain: _format_rules(chain, rules) for chain, rules in chains.items()}
        for table, chains in tables.items()
    }


def _format_rules(chain: str, rules: Iterable[str]) -> tuple[str, ...]:
    return tuple(f"-A {chain} {rule}" for rule in rules)


def add_builtin_jumps(tables: Tables) -> Tables:
    """Return the rules together with the built-in chains and the jumps in them."""
    extended = {table: dict(chains) for table, chains in tables.items()}
    for table, chain, target, comment in JUMPS:
        line = f'-A {chain} -m comment --comment "{comment}" -j {target}'
        extended[table][chain] = (line, *extended[table].get(chain, ()))
    return extended


def _match_set(ipset: IpSet, directions: str, *, with_comment: bool = True) -> str:
    comment = f'-m comment --comment "{ipset.kind.comment}" ' if with_comment else ""
    return f"{comment}-m set --match-set {ipset.name} {directions}"


def _build_service_rules(sets: Mapping[str, IpSet], settings: ProxySettings) -> Iterator[str]:
    if cluster_ips := sets["KUBE-CLUSTER-IP"]:
        yield _build_cluster_ip_rule(cluster_ips, settings)
    for name in ("KUBE-EXTERNAL-IP", "KUBE-EXTERNAL-IP-LOCAL"):
        if not sets[name]:
            continue
        set_match = _match_set(sets[name], "dst,dst")
        if name == "KUBE-EXTERNAL-IP":
            yield f"{set_match} -j KUBE-MARK-MASQ"
        yield f"{set_match} -m physdev ! --physdev-is-in -m addrtype ! --src-type LOCAL -j ACCEPT"
        yield f"{set_match} -m addrtype --dst-type LOCAL -j ACCEPT"
    yield "-m addrtype --dst-type LOCAL -j KUBE-NODE-PORT"
    for name in ("KUBE-CLUSTER-IP", "KUBE-LOAD-BALANCER"):
        if sets[name]:
            yield f"{_match_set(sets[name], 'dst,dst', with_comment=False)} -j ACCEPT"


def _build_cluster_ip_rule(cluster_ips: IpSet, settings: ProxySettings) -> str:
    """Return the rule that masquerades traffic to a cluster IP: all traffic, only traffic that does
    not come from a Pod, or only traffic whose source is a cluster IP.
    """
    if settings.masquerade_all:
        return f"{_match_set(cluster_ips, 'dst,dst')} -j KUBE-MARK-MASQ"
    if settings.can_tell_local:
        not_from_pod = local_match(settings, is_local=False)
        return f"{_match_set(cluster_ips, 'dst,dst')} {not_from_pod} -j KUBE-MARK-MASQ"
    return f"{_match_set(cluster_ips, 'src,dst')} -j KUBE-MARK-MASQ"


def _build_postrouting_rules(settings: ProxySettings, mark: str) -> Iterator[str]:
    yield f"-m mark ! --mark {mark} -j RETURN"
    yield f"-j MARK --xor-mark {settings.mark}"
    option = " --random-fully" if settings.has_random_fully else ""
    yield f'-m comment --comment "kubernetes service traffic requiring SNAT" -j MASQUERADE{option}'


def _build_access_rules(sets: Mapping[str, IpSet]) -> Iterator[str]:
    for name, directions in _ACCEPTED_SETS:
        yield f"{_match_set(sets[name], directions, with_comment=False)} -j RETURN"
    to_bound_address = _match_set(sets["KUBE-IPVS-IPS"], "dst", with_comment=False)
    yield f"-m conntrack --ctstate NEW {to_bound_address} -j REJECT"


def _build_drop_rule(key: ServerKey) -> str:
    return (
        f"-s {key.ip} -m ipvs --vaddr {key.ip} --vproto {key.protocol.lower()} --vport {key.port}"
        " -j DROP"
    )
