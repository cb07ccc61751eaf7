"""Tests for the conversion of formulas to MathML."""

from xml.etree.ElementTree import fromstring

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from k8sedu.text.mathml import mathml

PARTS = r"{ } ^ _ & \\ \frac \sqrt [ ] \left \right \text \begin{cases} \end{cases} x 12 < \ \big"


@pytest.mark.parametrize(
    ("tex", "text", "element"),
    [
        (r"\left\lfloor \frac n2 \right\rfloor + 1 \le N", "⌊n2⌋+1≤N", "mfrac"),
        (r"\frac12 \cdot \alpha", "12⋅α", "mfrac"),
        (r"\sum^n_{i=1} x_i", "∑i=1nxi", "munderover"),
        (r"\sqrt[3]{x} \in \mathbb{R}", "x3∈ℝ", "mroot"),
        (r"A \cap B \neq \emptyset \text{或}", "A∩B≠∅或", "mtext"),
        (r"\begin{cases} 1 & x < 0 \\ 0 \end{cases}", "{1x<00", "mtable"),
        (r"a \not\to b", "a↛b", "mo"),
        (r"a \xrightarrow{m} b", "a→mb", "mover"),
    ],
)
def test_a_formula_keeps_its_meaning(tex: str, text: str, element: str) -> None:
    """The symbols are in the order that MathML requires, in the right element."""
    root = fromstring(mathml(tex) or "")
    assert "".join(root.itertext()) == text
    assert root.find(f".//{element}") is not None


@pytest.mark.parametrize("tex", ["{x", "x}", "x^", "x^1^2", r"\color{red} 1", r"\def\a{\a}\a"])
def test_nothing_is_guessed(tex: str) -> None:
    """A malformed or unsupported formula has no MathML, so the page shows its source."""
    assert mathml(tex) is None


@settings(max_examples=200, deadline=None)
@given(st.lists(st.sampled_from(PARTS.split()), max_size=8))
def test_the_result_is_well_formed(parts: list[str]) -> None:
    """No formula raises an error or leaves an element open."""
    html = mathml(" ".join(parts))
    assert html is None or fromstring(html).tag == "math"
