"""Tests for the invariants between members and clients: each accepts a correct history and reports
a planted violation.
"""

import pytest

from k8sedu.etcd.agreement import ENTRY_INVARIANTS, Agreement, Applied, watch_exactly_once

PUT = Applied(
    3,
    2,
    "n1.1.1",
    before=4,
    revision=5,
    compact_revision=-1,
    hash=77,
    changes=(("PUT", b"a", b"1"), ("DELETE", b"b", b"")),
)
GOOD = (
    PUT,
    Applied(4, 2, "", 5, 5, -1, 77),
    Applied(5, 3, "n2.1.1", 5, 6, -1, 78, (("PUT", b"c", b"1"),)),
)


def sound() -> Agreement:
    """Return a correct history."""
    agreement = Agreement()
    for member in ("n1", "n2"):
        assert [agreement.check_applied_entry(member, one) for one in GOOD] == ["", "", ""]
    agreement.acknowledge(5, 6)
    return agreement


@pytest.mark.parametrize(
    ("law", "now"),
    [
        ("members_apply_the_same", PUT._replace(hash=78)),
        ("members_apply_the_same", PUT._replace(request_id="n2.1.1")),
        ("revision_grows_across_terms", Applied(6, 2, "", 6, 6, -1, 78)),
        ("revision_grows_across_terms", Applied(6, 3, "", 5, 5, -1, 78)),
        ("revision_grows_across_terms", Applied(6, 3, "", 6, 8, -1, 78)),
        ("acknowledged_writes_survive", GOOD[2]._replace(revision=5)),
    ],
)
def test_a_planted_violation_is_caught(law: str, now: Applied) -> None:
    """The message begins with the name of the invariant and contains the member."""
    complaint = sound().check_applied_entry("n3", now)
    assert complaint.startswith(f"{law}: n3 ")


def test_every_law_has_a_planted_violation() -> None:
    """There is a planted violation for each invariant."""
    assert {law.__name__ for law in ENTRY_INVARIANTS} == {
        "members_apply_the_same",
        "revision_grows_across_terms",
        "acknowledged_writes_survive",
    }


@pytest.mark.parametrize(
    ("told", "is_right"),
    [
        ((("PUT", b"a", b"1", 5), ("DELETE", b"b", b"", 5)), True),
        ((("PUT", b"a", b"1", 5),), False),
        ((("PUT", b"c", b"1", 6),), False),
        ((("DELETE", b"b", b"", 5), ("PUT", b"a", b"1", 5)), False),
        (
            (
                ("PUT", b"a", b"1", 5),
                ("DELETE", b"b", b"", 5),
                ("PUT", b"c", b"1", 6),
                ("PUT", b"c", b"1", 6),
            ),
            False,
        ),
    ],
)
def test_a_watch_is_told_everything_once_in_order(
    told: tuple[tuple[str, bytes, bytes, int], ...], *, is_right: bool
) -> None:
    """Incomplete, missing, repeated and unordered revisions are reported."""
    complaint = watch_exactly_once(sound(), told, next_revision=5, covers=lambda _: True)
    assert (complaint == "") == is_right


def test_a_watch_is_told_of_its_own_keys_only() -> None:
    """Changes of other keys do not count as missing."""
    assert (
        watch_exactly_once(
            sound(), [("PUT", b"c", b"1", 6)], next_revision=5, covers=lambda key: key == b"c"
        )
        == ""
    )
