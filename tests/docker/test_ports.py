"""Tests for `-p`: the option is parsed correctly, and each port of the host is used once."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.docker.ports import PortError, Published

PUBLISHED = st.builds(
    Published,
    host_port=st.integers(1, 65_535),
    container_port=st.integers(1, 65_535),
    protocol=st.sampled_from(["tcp", "udp"]),
    address=st.sampled_from(
        ["0.0.0.0", "127.0.0.1", "10.0.0.5"]
    ),  # no address to listen on, but text to parse
)


@given(PUBLISHED)
def test_text_and_value_say_the_same(published: Published) -> None:
    """A published port that is written as text is read back unchanged."""
    assert Published.parse(published.text) == published


@given(PUBLISHED, PUBLISHED)
def test_a_conflict_is_mutual(one: Published, other: Published) -> None:
    """If one port conflicts with the other, the reverse is also true, and each conflicts with
    itself.
    """
    assert one.conflicts_with(other) == other.conflicts_with(one)
    assert one.conflicts_with(one)


def test_what_shares_nothing_is_in_nobodys_way() -> None:
    """A different port, protocol or host address is sufficient to avoid a conflict."""
    one = Published.parse("10.0.0.5:80:80")
    for other in ("10.0.0.5:81:80", "10.0.0.5:80:80/udp", "127.0.0.1:80:80"):
        assert not one.conflicts_with(Published.parse(other))
    assert one.conflicts_with(Published.parse("80:9000"))


@pytest.mark.parametrize(
    "text", ["", "a", "80:", "80:0", "70000", "1:2:3", "80/icmp", "-1:80", "300.1.1:80:80"]
)
def test_what_cannot_be_read_is_refused_with_its_text(text: str) -> None:
    """The error quotes the text, and contains an example or the valid range."""
    with pytest.raises(PortError, match="expected") as caught:
        Published.parse(text)
    assert repr(text) in str(caught.value)
