import json
from fractions import Fraction
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.proxy.iptables.probability import (
    SCALE,
    chances,
    rule_probability,
    saved_probability,
    stands_for,
    threshold,
)


@pytest.mark.conformance("k8s/kubeproxy.json")
def test_written_and_shown(conformance_path: Path) -> None:
    """The probabilities written by kube-proxy and shown by iptables-save have the same format as in
    real tables.
    """
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]["probabilities"]:
        ours = [rule_probability(case["n"] - place) for place in range(case["n"] - 1)]
        assert [*ours, None] == case["probabilities"]
        assert [*map(saved_probability, ours), None] == case["iptables_save"]


@given(st.integers(1, 1000))
def test_chances_are_equal(count: int) -> None:
    """Each of n endpoints gets 1/n, except for rounding to ten digits and to 2⁻³¹."""
    shares = chances(count)
    assert len(shares) == count
    assert max(abs(share - 1 / count) for share in shares) < 1e-8


@given(st.integers(2, 200))
def test_misses_multiply(count: int) -> None:
    """With exact fractions, the shares are exactly equal; the decimals are approximations."""
    left = Fraction(1)
    for place in range(count):
        share = left * Fraction(1, count - place)
        assert share == Fraction(1, count)
        left -= share
    assert left == 0


@given(st.floats(0, 1))
def test_what_is_shown_is_kept(probability: float) -> None:
    """The kernel treats the value shown by iptables-save like the original one."""
    assert (
        abs(threshold(saved_probability(probability)) - threshold(probability)) <= SCALE * 5e-12 + 1
    )


@given(st.integers(1, 90))
def test_however_it_is_written(choices: int) -> None:
    """Every notation of 1/n is recognised as n choices."""
    for text in (
        rule_probability(choices),
        saved_probability(rule_probability(choices)),
        f"{1 / choices:.5f}",
        saved_probability(f"{1 / choices:.5f}"),
    ):
        assert stands_for(text, choices)
        assert not stands_for(text, choices + 1)
