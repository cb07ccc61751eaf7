"""Calculate the probabilities that kube-proxy writes into a chain, and each endpoint's share of the
connections. The probabilities differ so that the shares are equal.

>>> probabilities(3), shares([0.25, 0.25, 0.25])
(['0.3333333333', '0.5000000000'], [0.25, 0.1875, 0.140625, 0.421875])

Source: `k8sedu.kube.proxy.iptables.probability` (kubernetes 1.30, pkg/proxy/iptables/proxier.go,
computeProbability).
"""

from collections.abc import Sequence
from typing import Any

from k8sedu.homework.assignment.judging import Judge, describe_mismatch, shown
from k8sedu.kube.proxy.iptables.probability import chances, rule_probability
from k8sedu.language import Words, plural


def probabilities(count: int) -> list[str]:
    """Return the probabilities of a chain with this many endpoints, as kube-proxy writes them; its
    last rule has none.
    """
    return [rule_probability(count - position) for position in range(count - 1)]


def shares(given: Sequence[float]) -> list[float]:
    """Return each endpoint's share of new connections if its rules have these probabilities and the
    last rule has none.
    """
    return list(chances(len(given) + 1, probabilities=tuple(given)))


def rules_asked(count: int) -> float:
    """Return the average number of rules that the kernel checks for a new connection, in a chain
    with this many endpoints.

    >>> rules_asked(1), round(rules_asked(3), 6)
    (1.0, 2.0)
    """
    return sum(position * share for position, share in enumerate(chances(count), 1))


class Near(Judge):
    """Accepts a list of numbers that are each close to the expected one."""

    def __init__(self, expected: Sequence[float], within: float) -> None:
        self.expected = list(expected)
        self.within = within

    def fault(self, value: Any) -> str:
        """Compare the numbers one by one."""
        count = len(self.expected)
        is_numeric = type(value) is list and all(type(item) in (int, float) for item in value)
        if not is_numeric or len(value) != count:
            return describe_mismatch(
                value, Words(f"a list of {plural(count, 'number')}", f"{count} 个数的列表")
            )
        mismatches = [
            abs(actual - expected) > self.within
            for actual, expected in zip(value, self.expected, strict=True)
        ]
        if not any(mismatches):
            return ""
        position = mismatches.index(True)
        actual = shown(value[position])
        expected = f"{self.expected[position]:.6g}"
        return Words(
            f"has {actual} at position {position}, expected {expected}",
            f"第 {position} 项是 {actual}，应为 {expected}",
        ).in_()


def near(expected: Sequence[float], *, within: float = 1e-6) -> Judge:
    """Return a judge that accepts a list of numbers that are each close to the expected one."""
    return Near(expected, within)
