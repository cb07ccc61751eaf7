"""The tables of kube-proxy: the blocks of all Service ports, and a few general rules.

The tables are the concatenated blocks. So when one block changes, the rules in all other blocks are
only copied, not created again.

Source: kubernetes 1.30, pkg/proxy/iptables/proxier.go (syncProxyRules).
"""

from collections.abc import Iterable, Iterator

from k8sedu.kube.proxy.iptables.blocks import Block, lines_of
from k8sedu.kube.proxy.iptables.jumps import jump_rules
from k8sedu.kube.proxy.iptables.names import (
    EXTERNAL_SERVICES,
    FORWARD,
    KUBELET_FIREWALL,
    MARK_MASQ,
    NODEPORTS,
    POSTROUTING,
    PROXY_FIREWALL,
    SERVICES,
)
from k8sedu.kube.proxy.iptables.rules import Rule, rules
from k8sedu.kube.proxy.iptables.ruleset import BUILT_IN, Ruleset
from k8sedu.kube.proxy.ports import ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings

FILTER_CHAINS = (SERVICES, EXTERNAL_SERVICES, FORWARD, NODEPORTS, PROXY_FIREWALL)
NAT_CHAINS = (SERVICES, NODEPORTS, POSTROUTING, MARK_MASQ)
INVALID_COUNTER = "ct_state_invalid_dropped_pkts"
"""Since 1.31 the kernel counts the packets that the rule for invalid connections drops."""
NODEPORTS_COMMENT = "kubernetes service nodeports; NOTE: this must be the last rule in this chain"


class ServiceTables:
    """The two iptables tables, nat and filter, that consist of the blocks of all Service ports.

    Storing a block costs O(its rules). Creating the text costs O(Services) for copies, plus the
    rules of changed Services. The first read of a chain costs O(its rules).
    """

    def __init__(self, settings: ProxySettings) -> None:
        self.settings = settings
        self.blocks: dict[ServicePortName, Block] = {}
        self.unused_chains: dict[str, tuple[str, ...]] = {}
        """Unused chains that have not been deleted yet."""
        self._shared: dict[ServicePortName, str] = {}
        self._filters: dict[ServicePortName, str] = {}
        self._owners: dict[str, ServicePortName] = {}
        self._rules: dict[tuple[str, str], tuple[Rule, ...]] = {}
        self._shared_rules: dict[ServicePortName, tuple[Rule, ...]] = {}

    # -- changing ----------------------------------------------------------------------------------

    def store(self, name: ServicePortName, new: Block | None) -> None:
        """Store, replace or remove the block of a Service port."""
        old = self.blocks.get(name)
        if old is not None:
            for chain in old.chains:
                # With --noflush, a chain stays in the kernel until it is deleted explicitly.
                if new is None or chain not in new.chains:
                    self.unused_chains[chain] = rules_of(chain, old.rules)
                self._owners.pop(chain, None)
                self._rules.pop(("nat", chain), None)
        self._filters.pop(name, None)
        self._shared_rules.pop(name, None)
        if new is None:
            self.blocks.pop(name, None)
            self._shared.pop(name, None)
            return
        self.blocks[name] = new
        self._shared[name] = new.shared
        if new.filters:
            self._filters[name] = new.filters
        for chain in new.chains:
            self._owners[chain] = name
            self.unused_chains.pop(chain, None)

    def clean(self) -> tuple[str, ...]:
        """Remove the chains that no Service uses. Return their names."""
        removed_chains = tuple(sorted(self.unused_chains))
        for chain in removed_chains:
            self._rules.pop(("nat", chain), None)
        self.unused_chains = {}
        return removed_chains

    def text(self, changed: Iterable[ServicePortName], deleted: tuple[str, ...]) -> str:
        """Return the text for `iptables-restore --noflush`: the shared chains, and all changed
        chains.
        """
        for chain in (*FILTER_CHAINS, KUBELET_FIREWALL):
            self._rules.pop(("filter", chain), None)
        for chain in NAT_CHAINS:
            self._rules.pop(("nat", chain), None)
        parts = dict(self._shared)
        chains = list(NAT_CHAINS)
        for name in changed:
            if (block := self.blocks.get(name)) is not None:
                chains += block.chains
                parts[name] = block.shared + block.rules
        sections = [
            "*filter\n",
            *map(_chain_line, self._filter_chains),
            lines_of(self._filter_head()),
            *self._filters.values(),
            lines_of(self._filter_tail()),
            "COMMIT\n",
        ]
        sections.append("*nat\n")
        # Only an empty chain can be deleted, and declaring a chain empties it.
        sections += map(_chain_line, [*chains, *deleted])
        sections.append(lines_of(self._nat_head()))
        sections += parts.values()
        sections.append(lines_of(f"-X {chain}" for chain in deleted))
        sections.append(lines_of(self._nodeport_jumps()))
        sections.append("COMMIT\n")
        return "".join(sections)

    # -- general rules --------------------------------------------------------------------------

    @property
    def _filter_chains(self) -> tuple[str, ...]:
        return (
            (*FILTER_CHAINS, KUBELET_FIREWALL)
            if self.settings.nodeports_on_localhost
            else FILTER_CHAINS
        )

    def _filter_head(self) -> Iterator[str]:
        """Yield the first rule of the filter table, which is needed only for node ports on
        127.0.0.1. These node ports require a kernel setting that also lets in packets to 127.0.0.1
        from other machines. The rule drops these packets unless they belong to a known or
        translated connection.
        """
        if self.settings.nodeports_on_localhost:
            comment = '-m comment --comment "block incoming localnet connections"'
            state = "-m conntrack ! --ctstate RELATED,ESTABLISHED,DNAT"
            yield f"-A {KUBELET_FIREWALL} {comment} -d 127.0.0.0/8 ! -s 127.0.0.0/8 {state} -j DROP"

    def _filter_tail(self) -> Iterator[str]:
        mark = self.settings.mark
        # conntrack does not translate a packet that it considers invalid. The client would get it
        # from an unknown address and answer with a reset, which ends the connection.
        if not self.settings.conntrack_tcp_be_liberal:
            counter = (
                f" -m nfacct --nfacct-name {INVALID_COUNTER}"
                if self.settings.is_at_least("1.31")
                else ""
            )
            yield f"-A {FORWARD} -m conntrack --ctstate INVALID{counter} -j DROP"
        # The next two rules keep node ports working if the policy of FORWARD is DROP. Only the
        # first packet of a connection has the mark, so later packets need the second rule.
        yield (
            f'-A {FORWARD} -m comment --comment "kubernetes forwarding rules" -m mark --mark'
            f" {mark}/{mark} -j ACCEPT"
        )
        comment = '-m comment --comment "kubernetes forwarding conntrack rule"'
        yield f"-A {FORWARD} {comment} -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT"

    def _nat_head(self) -> Iterator[str]:
        mark = self.settings.mark
        yield f"-A {POSTROUTING} -m mark ! --mark {mark}/{mark} -j RETURN"
        # Clear the mark, or a packet that passes the hooks again would be masqueraded twice.
        yield f"-A {POSTROUTING} -j MARK --xor-mark {mark}"
        randomly = " --random-fully" if self.settings.has_random_fully else ""
        yield (
            f'-A {POSTROUTING} -m comment --comment "kubernetes service traffic requiring SNAT" -j'
            f" MASQUERADE{randomly}"
        )
        # MASQUERADE works only in POSTROUTING, so earlier chains request it with a mark.
        yield f"-A {MARK_MASQ} -j MARK --or-mark {mark}"

    def _nodeport_jumps(self) -> Iterator[str]:
        """Yield the last rules of KUBE-SERVICES, which look for a node port if a packet is for the
        node itself. The rules for the addresses of Services come before them.
        """
        settings = self.settings
        prefix = f'-A {SERVICES} -m comment --comment "{NODEPORTS_COMMENT}"'
        if settings.nodeports_everywhere:
            if settings.is_ipv6:
                # Node ports on localhost need the setting route_localnet, which IPv6 lacks.
                exception = " ! -d ::1/128"
            elif settings.nodeports_on_localhost:
                exception = ""
            else:
                exception = " ! -d 127.0.0.0/8"
            yield f"{prefix} -m addrtype --dst-type LOCAL{exception} -j {NODEPORTS}"
            return
        for ip in settings.nodeport_ips:
            if ip != "::1" and (settings.nodeports_on_localhost or not ip.startswith("127.")):
                yield f"{prefix} -d {ip} -j {NODEPORTS}"

    # -- reading -----------------------------------------------------------------------------------

    def rules(self, table: str, chain: str) -> tuple[Rule, ...] | None:
        """Return the rules of a chain; None if the chain does not exist."""
        key = (table, chain)
        chain_rules = self._rules.get(key)
        if chain_rules is None:
            if key == ("nat", SERVICES):
                chain_rules = self._services_chain()
            else:
                lines = self._read_chain_lines(table, chain)
                if lines is None:
                    return None
                chain_rules = rules(lines)
            self._rules[key] = chain_rules
        return chain_rules

    def policy(self, table: str, chain: str) -> str:  # noqa: ARG002 (required by `Tables`)
        """Return ACCEPT, since kube-proxy does not change policies."""
        return "ACCEPT"

    def _services_chain(self) -> tuple[Rule, ...]:
        """Return the rules of KUBE-SERVICES, the only long chain. The rules of unchanged ports are
        not parsed again.
        """
        for name, text in self._shared.items():
            if name not in self._shared_rules:
                self._shared_rules[name] = rules(rules_of(SERVICES, text))
        port_rules = tuple(rule for name in self._shared for rule in self._shared_rules[name])
        return port_rules + rules(self._nodeport_jumps())

    def _read_chain_lines(self, table: str, chain: str) -> tuple[str, ...] | None:
        if chain in BUILT_IN.get(table, ()):
            return jump_rules(table, chain)
        if table == "filter":
            exists = chain in (*FILTER_CHAINS, KUBELET_FIREWALL)
            filter_rules = (*self._filter_head(), *self._filters.values(), *self._filter_tail())
            return rules_of(chain, "\n".join(filter_rules)) if exists else None
        if chain in self._owners:
            return rules_of(chain, self.blocks[self._owners[chain]].rules)
        if chain in NAT_CHAINS:
            texts = [
                lines_of(self._nat_head()),
                *self._shared.values(),
                lines_of(self._nodeport_jumps()),
            ]
            return rules_of(chain, "".join(texts))
        return self.unused_chains.get(chain)

    def ruleset(self) -> Ruleset:
        """Return everything as plain tables, including the jumps from the built-in chains."""
        tables: dict[str, dict[str, tuple[str, ...]]] = {}
        for table, chains in (("filter", (*FILTER_CHAINS, KUBELET_FIREWALL)), ("nat", NAT_CHAINS)):
            tables[table] = {
                chain: self._read_chain_lines(table, chain) or ()
                for chain in (*BUILT_IN[table], *chains)
            }
        for block in self.blocks.values():
            tables["nat"] |= group_by_chain(block.rules, block.chains)
        return Ruleset.of(
            {**tables, "nat": {**tables["nat"], **self.unused_chains}},
            is_ipv6=self.settings.is_ipv6,
        )

    def rule_counts(self) -> dict[str, int]:
        """Return the number of rules in each table, without the jumps."""
        port_nat = sum(
            block.shared.count("\n") + block.rules.count("\n") for block in self.blocks.values()
        )
        port_filter = sum(text.count("\n") for text in self._filters.values())
        general_filter = len([*self._filter_head(), *self._filter_tail()])
        general_nat = len([*self._nat_head(), *self._nodeport_jumps()])
        unused_nat = sum(map(len, self.unused_chains.values()))
        return {"filter": general_filter + port_filter, "nat": general_nat + port_nat + unused_nat}


def _chain_line(chain: str) -> str:
    return f":{chain} - [0:0]\n"


def rules_of(chain: str, text: str) -> tuple[str, ...]:
    """Return the rules of one chain in `iptables-restore` input."""
    prefix = f"-A {chain} "
    return tuple(rule for rule in text.splitlines() if rule.startswith(prefix))


def group_by_chain(text: str, chains: Iterable[str]) -> dict[str, tuple[str, ...]]:
    """Return a mapping from each chain to its rules in `iptables-restore` input."""
    by_chain: dict[str, list[str]] = {chain: [] for chain in chains}
    for line in text.splitlines():
        chain = line.split(" ", 2)[1]
        by_chain.setdefault(chain, []).append(line)
    return {chain: tuple(lines) for chain, lines in by_chain.items()}
