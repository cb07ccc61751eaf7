"""Sequential consistency keeps each client's order, but not the order of real time."""

import pytest

from k8sedu.trace.linearizability import Operation
from k8sedu.trace.sequential_consistency import is_sequentially_consistent


def history(text):
    """Yield operations such as `Ax=1` (a write) and `Bx?1` (a read), one after the other."""
    for at, word in enumerate(text.split()):
        client, key, verb = word[:3]
        written = word[3:] if verb == "=" else ""
        yield Operation(client, key, verb, written, 2 * at, 2 * at + 1, word[3:])


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", True),
        ("Ax=1 Bx? Bx?1", True),
        ("Ax=1 Bx?1 Bx?", False),
        ("Ax=1 Bx=2 Cx?2 Cx?1 Dx?2 Dx?1", True),
        ("Ax=1 Bx=2 Cx?2 Cx?1 Dx?1 Dx?2", False),
        ("Ax=1 Bx?", True),
        ("Ax=1 By=1 Ay? Bx?", False),
    ],
)
def test_one_order_must_explain_all_reads(text, expected):
    """Reads may be stale, but all clients must agree on one order across all keys."""
    assert is_sequentially_consistent(history(text)) == expected
