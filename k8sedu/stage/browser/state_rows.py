"""Store the description of a frame as its difference from the one before.

A new or changed row is the list of its texts, with the subject first. Any other row is the distance
to its place in the frame before. That is nearly always 0, so it costs almost nothing after gzip.

Left out: the parts of rows and facts, because a film is masked before it is encoded.
"""

from collections.abc import Callable, Iterator, Sequence

from k8sedu.language import Words
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow

type EncodedRow = int | list[str | int]


def encode_rows(
    rows: Description, before: Description, encode_text: Callable[[str | Words], str | int]
) -> Iterator[EncodedRow]:
    """Yield the rows of a frame, given those of the frame before.

    >>> leader = StateRow("n1", (Fact("leader"),))
    >>> list(encode_rows((StateRow("n0", (Fact("down"),)), leader), (leader,), str))
    [['n0', 'down'], -1]
    """
    # Hashing whole rows would take longer than comparing the one with the same subject.
    old_indexes = {row.subject: index for index, row in enumerate(before)}
    for index, row in enumerate(rows):
        if index < len(before) and before[index] == row:
            yield 0
        elif row.subject in old_indexes and before[old_indexes[row.subject]] == row:
            yield old_indexes[row.subject] - index
        else:
            yield [encode_text(row.subject), *(encode_text(fact.text) for fact in row.facts)]


def decode_rows(
    rows: Sequence[EncodedRow], before: Description, decode_text: Callable[[str | int], str | Words]
) -> Iterator[StateRow]:
    """Reverse `encode_rows`, as `js/film.js` does in a browser."""
    for index, row in enumerate(rows):
        if isinstance(row, int):
            yield before[index + row]
        else:
            subject, *facts = map(decode_text, row)
            yield StateRow(subject, tuple(map(Fact, facts)))
