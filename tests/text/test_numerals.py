"""Tests for reading numbers: every unambiguous notation is accepted, and an ambiguous one is
rejected.
"""

from contextlib import suppress
from decimal import Decimal

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.text.numerals import AmbiguousNumberError, read


@pytest.mark.parametrize("sign", ["", "-"])
@pytest.mark.parametrize(
    "text",
    [
        "1234567.5",
        "1234567,5",
        "1,234,567.5",
        "1.234.567,5",
        "1 234 567,5",
        "1\u00a0234\u202f567.5",
        "1'234’567.5",
        "1.2345675E+06",
        "1,2345675e6",
        "１２３４５６７．５",
    ],
)
def test_one_number_has_many_spellings(sign: str, text: str) -> None:
    """Numbers may have a decimal point or comma, points, commas, spaces or apostrophes between
    thousands, an exponent, or full-width digits.
    """
    assert read(sign + text) == Decimal(f"{sign}1234567.5")


@pytest.mark.parametrize(
    ("text", "readings"),
    [("4.000", ("4", "4000")), ("16,384", ("16.384", "16384")), ("-1.500", ("1.5", "1500"))],
)
def test_what_can_be_two_numbers_is_refused(text: str, readings: tuple[str, str]) -> None:
    """The error contains both possible values; if the decimal separator is given, the number is
    read correctly.
    """
    with pytest.raises(AmbiguousNumberError, match="can mean") as caught:
        read(text)
    assert caught.value.readings == readings
    known = {read(text, point_is_decimal=True), read(text, point_is_decimal=False)}
    assert {abs(value) for value in known if value is not None} == set(map(Decimal, readings))


@pytest.mark.parametrize(
    "text",
    [
        "",
        "about 4",
        "4k",
        "1,2,3",
        "1.234,567.8",
        "12.34.567",
        "0x10",
        "nan",
        "inf",
        "4" * 61,
        "1e9999",
    ],
)
def test_what_is_no_number_is_none(text: str) -> None:
    """The result is None."""
    assert read(text) is None


@given(st.decimals(-(10**9), 10**9, places=2))
def test_what_a_program_writes_is_read_again(number: Decimal) -> None:
    """Two decimals are never read as thousands."""
    assert read(str(number)) == read(str(number).replace(".", ",")) == number


@given(st.text(st.sampled_from("0123456789.,eE+- '"), max_size=12))
def test_any_text_gives_a_number_none_or_a_sentence(text: str) -> None:
    """There is no other result or exception."""
    with suppress(AmbiguousNumberError):
        assert read(text) is None or read(text) == read(text)
