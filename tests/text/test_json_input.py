"""JSON from outside is parsed as usual, or refused like any other text that is not JSON."""

import json

import pytest

from k8sedu.text.json_input import loads


def test_json_up_to_the_limit_is_read() -> None:
    """Many brackets are fine if they are side by side or in a string."""
    for text in ("[" * 200 + "]" * 200, json.dumps([[]] * 999), json.dumps("[" * 999)):
        assert loads(text) == json.loads(text)


@pytest.mark.parametrize("depth", [201, 900, 100_000])
def test_deeper_json_is_refused(depth: int) -> None:
    """The error is the same whether or not Python's parser reaches the end."""
    with pytest.raises(json.JSONDecodeError, match="nested more than 200 deep"):
        loads('{"a":' * depth + "1" + "}" * depth)


def test_a_number_that_python_cannot_read_is_a_mistake_in_the_text() -> None:
    """Callers catch JSONDecodeError, but Python raises a plain ValueError."""
    with pytest.raises(json.JSONDecodeError, match="a number has more than 100 digits"):
        loads("9" * 5_000)
