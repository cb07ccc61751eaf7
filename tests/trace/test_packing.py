"""A packed list acts like a plain one, wherever it is cut."""

import json

import pytest

from k8sedu.trace.packing import PACK_LENGTH, PackedList

VALUES = [{"number": number} for number in range(3 * PACK_LENGTH + 5)]


@pytest.mark.parametrize("plain", [0, 1, PACK_LENGTH, len(VALUES) + 1])
@pytest.mark.parametrize("kept", [0, 1, PACK_LENGTH, 3 * PACK_LENGTH + 2, len(VALUES)])
def test_a_splice_gives_the_values_of_a_plain_list(plain, kept):
    """The result can be packed again, and the original stays as it was."""
    packed = PackedList.of(VALUES, plain=plain)
    expected = VALUES[:kept] + VALUES
    spliced = PackedList.of(packed.splice(kept, VALUES), plain=plain)
    assert packed == VALUES
    assert spliced == expected
    assert [spliced[position] for position in range(-len(expected), 0)] == expected
    assert json.dumps(spliced, default=list) == json.dumps(expected)


def test_a_short_pack_can_be_followed_by_nothing():
    """Packing a list again changes nothing, and an index beyond its end is an error."""
    packed = PackedList.of(PackedList.of("abc"))
    assert packed[1:] == ["b", "c"]
    with pytest.raises(IndexError):
        packed[3]
