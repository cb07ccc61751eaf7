"""Any value of a node becomes a short text, and data that a trace can save."""

import json
import math
from dataclasses import dataclass
from enum import Enum

import pytest

from k8sedu.protocol.notation import MAX_TEXT_LENGTH, plain, text_of


class Role(Enum):
    """A state as an enum."""

    LEADER = 1


@dataclass
class Entry:
    """A log entry as an object."""

    term: int
    command: str


LOOP: list[object] = []
LOOP.append(LOOP)


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ("n1", "n1"),
        ("1", "'1'"),
        ("None", "'None'"),
        ("", "''"),
        ("two\nlines", "'two\\nlines'"),
        ({"b", "a"}, "{a, b}"),
        ({(1, "n1"): []}, "{(1, n1): [ ]}"),
        (Role.LEADER, "LEADER"),
        ([Entry(2, "x=1")], "[Entry(2, x=1)]"),
        (object(), "object()"),
        (math.inf, "inf"),
    ],
)
def test_a_value_reads_as_it_was_written(value, text):
    """Quotes appear only where a string could be something else, and no text has an address."""
    assert text_of(value) == text


@pytest.mark.parametrize(
    "value",
    [LOOP, 10**5000, math.nan, b"\xff", {(1, 2): {3}}, list(range(9_999)), 1j],
    ids=lambda value: type(value).__name__,
)
def test_odd_values_are_short_and_can_be_saved(value):
    """Neither a loop nor a huge or unusual value stops the recording."""
    assert len(text_of(value)) <= MAX_TEXT_LENGTH
    assert json.dumps(plain(value), allow_nan=False)
