import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.sim.grammar import (
    FaultError,
    format_ms,
    format_time,
    parse_time,
    quote,
    split_time,
    unquote,
    words,
)

texts = st.text(st.characters(exclude_categories=["Cs"]), max_size=12)


@given(st.lists(texts, max_size=5))
def test_any_text_can_be_a_word(several: list[str]) -> None:
    """Strings are quoted if necessary, joined into one line, and read back word by word."""
    line = " ".join(map(quote, several))
    assert "\n" not in line
    assert [unquote(word) for word in words(line)] == several


@given(st.integers(0))
def test_times_lose_nothing(time_us: int) -> None:
    """Any number of microseconds is read back from its shortest text in milliseconds."""
    text = format_ms(time_us)
    assert (
        parse_time(text) == parse_time(f"{text}ms") == parse_time(format_time(time_us)) == time_us
    )
    assert not ("." in text and text.endswith("0"))


@pytest.mark.parametrize(
    ("word", "time_us"),
    [
        ("900", 900_000),
        ("500ms", 500_000),
        ("20s", 20_000_000),
        ("1.5s", 1_500_000),
        ("2m", 120_000_000),
        ("1H", 3_600_000_000),
        ("0.000001s", 1),
    ],
)
def test_a_time_may_have_a_unit(word: str, time_us: int) -> None:
    """Hours, minutes, seconds and milliseconds are read exactly; a number without a unit is in
    milliseconds.
    """
    assert parse_time(word) == time_us
    assert split_time(f"at {word} pause n1 until 2h") == (time_us, "pause n1 until 2h")


@pytest.mark.parametrize("line", ["crash", "crash n1", "at", "at 900", "at 900  "])
def test_a_line_without_time_or_words_is_no_fault(line: str) -> None:
    """The error shows the form of a valid line."""
    with pytest.raises(FaultError, match="is not a fault, expected 'at MS KIND …'"):
        split_time(line)


@pytest.mark.parametrize(
    "word",
    ["", "-1", "1.", ".5", "1.0001", "1e3", "nan", "٣", "1_000", "s", "1d", "1m30", "0.0000001s"],
)
def test_other_times_are_refused(word: str) -> None:
    """A time with a sign, an exponent, unusual digits or four decimals is rejected."""
    with pytest.raises(
        FaultError, match="expected 0 or more milliseconds with at most three decimals"
    ):
        parse_time(word)
