"""Probabilities that give each endpoint an equal share.

Rules are checked one after another. So with three endpoints, the first rule must match a third of
all packets, the second rule half *of the rest*, and the last rule everything that is left. Each
endpoint gets exactly 1/n, because the probabilities of not matching are multiplied: (n-1)/n ·
(n-2)/(n-1) · … The kernel stores a whole multiple of 2⁻³¹ instead of a decimal number. So
`iptables-save` prints 0.3333333333 as 0.33333333349.

Source: kubernetes 1.30, pkg/proxy/iptables/proxier.go (computeProbability); iptables,
extensions/libxt_statistic.c; linux, xt_statistic.c.
"""

from functools import lru_cache

SCALE = 1 << 31
CLOSE = 1e-4
"""Probabilities that differ by less than this count as equal, since old releases wrote only five
digits.
"""


@lru_cache(maxsize=4096)
def rule_probability(choices: int) -> str:
    """Return the probability that kube-proxy writes for the first of `choices` endpoints.

    >>> [rule_probability(n) for n in (3, 2)]
    ['0.3333333333', '0.5000000000']
    """
    return f"{1 / choices:.10f}"


def threshold(probability: str | float) -> int:
    """Return the kernel's threshold: the rule matches if a random number below 2³¹ is smaller."""
    return round(float(probability) * SCALE)


def saved_probability(probability: str | float) -> str:
    """Return a probability as `iptables-save` prints it.

    >>> saved_probability("0.3333333333"), saved_probability("0.33333")
    ('0.33333333349', '0.33332999982')
    """
    return f"{threshold(probability) / SCALE:.11f}"


def stands_for(probability: str | float, choices: int) -> bool:
    """Return whether a string represents 1/choices, as written by current kube-proxy, by old
    releases with five digits, or by `iptables-save`.

    >>> [
    ...     stands_for(text, 3)
    ...     for text in ("0.3333333333", "0.33333333349", "0.33333", "0.33332999982", "0.3")
    ... ]
    [True, True, True, True, False]
    """
    return abs(float(probability) - 1 / choices) < CLOSE


def chances(
    count: int, *, probabilities: tuple[str | float, ...] | None = None
) -> tuple[float, ...]:
    """Return each endpoint's exact share of the packets, with the probabilities as the kernel
    stores them.

    >>> [round(share, 6) for share in chances(3)]
    [0.333333, 0.333333, 0.333333]
    >>> [round(share, 4) for share in chances(3, probabilities=(1 / 3, 1 / 3))]
    [0.3333, 0.2222, 0.4444]
    """
    if probabilities is None:
        probabilities = tuple(rule_probability(count - index) for index in range(count - 1))
    remaining = 1.0
    shares = []
    for probability in probabilities:
        share = remaining * threshold(probability) / SCALE
        shares.append(share)
        remaining -= share
    return (*shares, remaining)
