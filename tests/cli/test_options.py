"""Tests for numbers and addresses in options: they are read correctly or rejected with the invalid
part.
"""

import click
import pytest

from k8sedu.cli.options import Numbers, address


@pytest.mark.parametrize(
    ("text", "numbers"),
    [
        ("42", (42,)),
        ("42-44", (42, 43, 44)),
        ("1,2,7", (1, 2, 7)),
        (" 3 , 1 - 3 ", (3, 1, 2)),
        ("5,5,5", (5,)),
        ("0-9999", tuple(range(10_000))),
    ],
)
def test_numbers_are_read_in_their_order_each_once(text: str, numbers: tuple[int, ...]) -> None:
    """Spaces do not matter, and a range includes both ends."""
    assert Numbers().convert(text, None, None) == numbers


@pytest.mark.parametrize("text", ["", "x", "1,", "-1", "3-1", "1-", "1.5", "0", "1-99999999999"])
def test_what_are_no_numbers_is_refused(text: str) -> None:
    """The error contains the invalid part; a range that would take too long is rejected at once."""
    with pytest.raises(click.BadParameter, match=r"^got '.*', expected .*\.$"):
        Numbers(lowest=1).convert(text, None, None)


@pytest.mark.parametrize("text", ["8000", ":8000", "127.0.0.1:", "127.0.0.1:x", "127.0.0.1:65536"])
def test_an_address_has_a_host_and_a_port(text: str) -> None:
    """Port 0 is valid and means any free port."""
    read, context, option = (
        address("127.0.0.1:0"),
        click.Context(click.Command("x")),
        click.Option(["--listen"]),
    )
    assert read(context, option, "127.0.0.1:0") == ("127.0.0.1", 0)
    with pytest.raises(click.BadParameter, match="expected HOST:PORT such as 127"):
        read(context, option, text)
