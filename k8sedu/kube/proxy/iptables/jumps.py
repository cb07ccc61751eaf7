"""The jumps from the built-in chains to kube-proxy's chains.

These jumps are not part of the restored text, because other programs also use the built-in
chains. Each missing jump is inserted at the beginning of its chain, so the jump that was inserted
last comes first.

Source: kubernetes 1.30, pkg/proxy/iptables/proxier.go (iptablesJumpChains,
iptablesKubeletJumpChains).
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.proxy.iptables.names import (
    EXTERNAL_SERVICES,
    FORWARD,
    KUBELET_FIREWALL,
    NODEPORTS,
    POSTROUTING,
    PROXY_FIREWALL,
    SERVICES,
)


class Jump(NamedTuple):
    """A rule in a built-in chain that jumps to a kube-proxy chain."""

    table: str
    source: str
    target: str
    comment: str = ""
    only_new: bool = False
    """Whether the rule applies only to the first packet of a connection."""

    @property
    def rule(self) -> str:
        """The rule without the name of its chain."""
        state = "-m conntrack --ctstate NEW " if self.only_new else ""
        comment = f'-m comment --comment "{self.comment}" ' if self.comment else ""
        return f"{state}{comment}-j {self.target}"


JUMPS = (
    Jump(
        "filter",
        "INPUT",
        EXTERNAL_SERVICES,
        "kubernetes externally-visible service portals",
        only_new=True,
    ),
    Jump(
        "filter",
        "FORWARD",
        EXTERNAL_SERVICES,
        "kubernetes externally-visible service portals",
        only_new=True,
    ),
    Jump("filter", "INPUT", NODEPORTS, "kubernetes health check service ports"),
    Jump("filter", "FORWARD", SERVICES, "kubernetes service portals", only_new=True),
    Jump("filter", "OUTPUT", SERVICES, "kubernetes service portals", only_new=True),
    Jump("filter", "FORWARD", FORWARD, "kubernetes forwarding rules"),
    Jump("filter", "INPUT", PROXY_FIREWALL, "kubernetes load balancer firewall", only_new=True),
    Jump("filter", "OUTPUT", PROXY_FIREWALL, "kubernetes load balancer firewall", only_new=True),
    Jump("filter", "FORWARD", PROXY_FIREWALL, "kubernetes load balancer firewall", only_new=True),
    # The node's own packets never pass PREROUTING, so Services need a jump in both chains.
    Jump("nat", "OUTPUT", SERVICES, "kubernetes service portals"),
    Jump("nat", "PREROUTING", SERVICES, "kubernetes service portals"),
    Jump("nat", "POSTROUTING", POSTROUTING, "kubernetes postrouting rules"),
    Jump("filter", "INPUT", KUBELET_FIREWALL),
    Jump("filter", "OUTPUT", KUBELET_FIREWALL),
)
"""The jumps in the order in which kube-proxy inserts them."""


def jump_commands(jumps: tuple[Jump, ...] = JUMPS) -> tuple[str, ...]:
    """Return two commands for each jump: one creates the target chain, and the other inserts the
    jump.

    >>> jump_commands()[0]
    '-t filter -N KUBE-EXTERNAL-SERVICES'
    """
    return tuple(command for jump in jumps for command in _format_commands(jump))


def _format_commands(jump: Jump) -> Iterator[str]:
    yield f"-t {jump.table} -N {jump.target}"
    yield f"-t {jump.table} -I {jump.source} {jump.rule}"


def jump_rules(table: str, chain: str) -> tuple[str, ...]:
    """Return the rules of one of the kernel's chains after all jumps have been inserted."""
    return tuple(
        f"-A {chain} {jump.rule}"
        for jump in reversed(JUMPS)
        if (jump.table, jump.source) == (table, chain)
    )
