"""The nft table `kube-proxy`: chains, sets and maps, as the kernel stores them.

Source: nft(8); kubernetes-sigs/knftables, fake.go (Dump), for the form of the listing.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from k8sedu.kube.proxy.nftables.pieces import Element
from k8sedu.kube.proxy.ports import ServicePortName

Owner = ServicePortName
"""The Service port that has added an element."""


@dataclass
class SetOrMap:
    """A set, or a map if its type contains verdicts."""

    declaration: str
    """The text between the braces, such as `type ipv4_addr ; `."""
    is_map: bool
    elements: dict[tuple[str, ...], dict[Owner, Element]] = field(default_factory=dict)
    """Key → owner → element. If two owners add the same key, it stays until both have removed it,
    and the element of the first owner by name applies.
    """

    def find(self, key: tuple[str, ...]) -> Element | None:
        """Return the element with this key, or None."""
        by_owner = self.elements.get(key)
        if not by_owner:
            return None
        return next(iter(by_owner.values())) if len(by_owner) == 1 else by_owner[min(by_owner)]


@dataclass
class Chain:
    """A chain with its rules; a base chain also has a hook in the kernel."""

    declaration: str = ""
    rules: tuple[str, ...] = ()


class NftTable:
    """The whole table. The lookup of an element costs O(1), regardless of the number of Services.

    >>> table = NftTable("ip", 'comment "rules for kube-proxy" ; ')
    >>> table.chains["services"] = Chain(rules=("accept",))
    >>> print(table.dump())
    add table ip kube-proxy { comment "rules for kube-proxy" ; }
    add chain ip kube-proxy services
    add rule ip kube-proxy services accept
    """

    def __init__(self, family: str, declaration: str) -> None:
        self.family = family
        self.declaration = declaration
        self.chains: dict[str, Chain] = {}
        self.holders: dict[str, SetOrMap] = {}

    @property
    def name(self) -> str:
        """The name of the table in messages: `ip kube-proxy`."""
        return f"{self.family} kube-proxy"

    def add(self, element: Element, owner: Owner) -> bool:
        """Add an element. Return whether it is new."""
        owners = self.holders[element.holder].elements.setdefault(element.key, {})
        is_new = not owners
        owners[owner] = element
        return is_new

    def discard(self, element: Element, owner: Owner) -> bool:
        """Remove an owner's element. Return whether it was the last owner."""
        elements = self.holders[element.holder].elements
        owners = elements[element.key]
        owners.pop(owner, None)
        if owners:
            return False
        del elements[element.key]
        return True

    @property
    def rule_count(self) -> int:
        """Number of rules in all chains."""
        return sum(len(chain.rules) for chain in self.chains.values())

    def dump(self) -> str:
        """Return the commands that create the table: chains, sets, maps, rules and elements, each
        sorted.
        """
        return "\n".join(self._iter_commands())

    def _iter_commands(self) -> Iterator[str]:
        yield f"add table {self.name} {{ {self.declaration}}}"
        for name, chain in sorted(self.chains.items()):
            declaration = f" {{ {chain.declaration}}}" if chain.declaration else ""
            yield f"add chain {self.name} {name}{declaration}"
        for kind, is_map in (("set", False), ("map", True)):
            for name, holder in sorted(self.holders.items()):
                if holder.is_map == is_map:
                    yield f"add {kind} {self.name} {name} {{ {holder.declaration}}}"
        for name, chain in sorted(self.chains.items()):
            yield from (f"add rule {self.name} {name} {rule}" for rule in chain.rules)
        yield from sorted(self._iter_element_commands(self.holders))

    def _iter_element_commands(self, holders: Mapping[str, SetOrMap]) -> Iterator[str]:
        for name, holder in holders.items():
            for key in holder.elements:
                yield f"add element {self.name} {name} {holder.find(key)}"
