"""Docker's rules in the host's firewall, in the format of `iptables-save`.

A published port is not a program that listens and copies data. It is a rule: a packet to this host
port gets a new destination before it is routed (DNAT). The kernel remembers this, so that it can
restore the host's address in the replies. A second rule lets the packet through to the bridge. When
a packet leaves the bridge, one more rule, common to all containers, changes the packet's source to
the host's address (masquerade).

Source: `iptables-save` on a host of Docker Engine 24 with the default bridge (tables nat and
filter).
Left out: the chains DOCKER-ISOLATION and DOCKER-USER, which separate several bridges, and the port
that docker-proxy holds on the host.
"""

from typing import NamedTuple

from k8sedu.docker.host import BRIDGE, Host
from k8sedu.docker.ports import EVERY_ADDRESS, Published


class Rule(NamedTuple):
    """A firewall rule: its table, its chain, and its text as in `iptables-save`."""

    table: str
    chain: str
    text: str


def rules(host: Host) -> tuple[Rule, ...]:
    r"""Return all rules of a host in the order in which the kernel checks them.

    >>> host = Host()
    >>> _ = host.run("web", publish=["8080:80"])
    >>> print("\n".join(rule.text for rule in rules(host) if rule.chain == "DOCKER"))
    -A DOCKER -i docker0 -j RETURN
    -A DOCKER ! -i docker0 -p tcp -m tcp --dport 8080 -j DNAT --to-destination 172.17.0.2:80
    -A DOCKER -d 172.17.0.2/32 ! -i docker0 -o docker0 -p tcp -m tcp --dport 80 -j ACCEPT
    """
    return (*_build_nat_rules(host), *_build_filter_rules(host))


def save(host: Host) -> str:
    """Return the rules in the format of `iptables-save`, table by table, without counters."""
    headers = {
        "nat": (
            ":PREROUTING ACCEPT",
            ":INPUT ACCEPT",
            ":OUTPUT ACCEPT",
            ":POSTROUTING ACCEPT",
            ":DOCKER -",
        ),
        "filter": (":INPUT ACCEPT", ":FORWARD DROP", ":OUTPUT ACCEPT", ":DOCKER -"),
    }
    all_rules = rules(host)
    blocks = [
        ["*" + table, *header, *(rule.text for rule in all_rules if rule.table == table), "COMMIT"]
        for table, header in headers.items()
    ]
    return "\n".join(line for block in blocks for line in block) + "\n"


def _build_nat_rules(host: Host) -> list[Rule]:
    local = "-m addrtype --dst-type LOCAL -j DOCKER"
    outbound = f"-s {host.subnet} ! -o {BRIDGE}"
    rules = [
        Rule("nat", "PREROUTING", f"-A PREROUTING {local}"),
        Rule("nat", "OUTPUT", f"-A OUTPUT ! -d 127.0.0.0/8 {local}"),
        Rule("nat", "POSTROUTING", f"-A POSTROUTING {outbound} -j MASQUERADE"),
    ]
    for container, port in host.published():
        hairpin = (
            f"-s {container.address}/32 -d {container.address}/32 -p {port.protocol} -m"
            f" {port.protocol} --dport {port.container_port}"
        )
        rules.append(Rule("nat", "POSTROUTING", f"-A POSTROUTING {hairpin} -j MASQUERADE"))
    rules.append(Rule("nat", "DOCKER", f"-A DOCKER -i {BRIDGE} -j RETURN"))
    rules += [
        Rule("nat", "DOCKER", dnat(port, container.address)) for container, port in host.published()
    ]
    return rules


def dnat(each: Published, address: str) -> str:
    """Return the rule that rewrites the destination of packets to one published port."""
    destination = "" if each.address == EVERY_ADDRESS else f"-d {each.address}/32 "
    match = f"-p {each.protocol} -m {each.protocol} --dport {each.host_port}"
    return (
        f"-A DOCKER {destination}! -i {BRIDGE} {match} -j DNAT --to-destination"
        f" {address}:{each.container_port}"
    )


def _build_filter_rules(host: Host) -> list[Rule]:
    forwarding = [
        f"-A FORWARD -o {BRIDGE} -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT",
        f"-A FORWARD -o {BRIDGE} -j DOCKER",
        f"-A FORWARD -i {BRIDGE} ! -o {BRIDGE} -j ACCEPT",
        f"-A FORWARD -i {BRIDGE} -o {BRIDGE} -j ACCEPT",
    ]
    rules = [Rule("filter", "FORWARD", text) for text in forwarding]
    for container, port in host.published():
        match = f"-p {port.protocol} -m {port.protocol} --dport {port.container_port}"
        text = f"-A DOCKER -d {container.address}/32 ! -i {BRIDGE} -o {BRIDGE} {match} -j ACCEPT"
        rules.append(Rule("filter", "DOCKER", text))
    return rules
