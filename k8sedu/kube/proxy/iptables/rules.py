"""One rule, with its conditions and its target.

A node in a large cluster has 100,000 rules, and most rules that a packet is compared with are for a
different address. So the address is compared first, as text, and a rule is parsed only if its
address matches.
"""

import re
from collections.abc import Iterable
from functools import cached_property, lru_cache

from k8sedu.kube.proxy.iptables.conditions import Condition, State, never
from k8sedu.kube.proxy.iptables.matches import conditions
from k8sedu.kube.proxy.iptables.syntax import Parts, RuleError, parse_rule
from k8sedu.kube.proxy.packet import Packet

ADDRESS = re.compile(
    r'-A \S+ (?:-m comment --comment "[^"\\]*" -m \w+ -p \w+ )?-d (([0-9.]+)(?:/32)?) '
)
"""The destination address of a rule, as kube-proxy and `iptables-save` write it.
"""
_parse_shared = lru_cache(maxsize=1_024)(parse_rule)
"""The nodes of a cluster have mostly the same rules, and a sync writes most of them again."""


class Rule:
    """A rule that packets are compared with. Rules with the same text are equal."""

    def __init__(self, text: str) -> None:
        self.text = text
        match = ADDRESS.match(text)
        self._destination = match[2] if match is not None else ""
        self._destination_mismatch = (
            Condition(f"-d {match[1]}", never) if match is not None else None
        )

    def __repr__(self) -> str:
        return f"Rule({self.text!r})"

    @cached_property
    def parts(self) -> Parts:
        """The parsed rule.

        Raises:
            RuleError: the text is not a rule.
        """
        return _parse_shared(self.text)

    @cached_property
    def conditions(self) -> tuple[Condition, ...]:
        """The conditions of the rule, in the order in which they are checked.

        Raises:
            RuleError: the text is not a rule, or has an address or a number that is not valid.
        """
        try:
            return conditions(self.parts)
        except RuleError:
            raise
        except ValueError as error:
            raise RuleError(f"the rule {self.text!r} is not valid: {error}") from None

    @property
    def target(self) -> str:
        """The target of the rule, or the chain that it jumps to."""
        return self.parts.target

    def first_mismatch(self, packet: Packet, state: State) -> Condition | None:
        """Return the first condition that the packet does not meet, or None if the rule matches."""
        if self._destination and packet.destination != self._destination:
            return self._destination_mismatch
        for condition in self.conditions:
            if not condition.test(packet, state):
                return condition
        return None


def rule(line: str) -> Rule:
    """Create a rule from a line that kube-proxy or `iptables-save` wrote.

    Raises:
        RuleError: the line is not a rule.
    """
    new_rule = Rule(line)
    # Parsing is lazy, so force it to report an invalid rule now.
    _ = new_rule.conditions
    return new_rule


def rules(lines: Iterable[str]) -> tuple[Rule, ...]:
    """Create rules from lines; each one is parsed on first use."""
    return tuple(map(Rule, lines))
