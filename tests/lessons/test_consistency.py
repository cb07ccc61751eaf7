"""The tasks of the lesson on quorums and consistency models accept only answers that work."""

import pytest


@pytest.mark.parametrize(
    ("read", "write", "is_done", "case"),
    [
        (2, 3, False, ""),
        (3, 2, False, ""),
        (1, 5, False, "writes"),
        (4, 2, False, "reads"),
        (2, 4, True, ""),
        (3, 4, True, ""),
    ],
)
def test_quorums_must_overlap_and_survive_crashes(attempt, read, write, is_done, case):
    """Quorums that add up to five can miss each other."""
    code = f'quorums = {{"read_quorum": {read}, "write_quorum": {write}}}'
    outcome = attempt("sizes-task", code)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("merged", "is_done", "words"),
    [
        ("[a + b for a, b in zip(mine, theirs)]", False, "lost or counted twice"),
        ("max(mine, theirs, key=sum)", False, "stays at 2"),
        ("mine", False, "stays at 2"),
        ("[b if b > a else a for a, b in zip(mine, theirs)]", True, "idempotent"),
    ],
    ids=["adds", "larger total", "ignores", "a list of maxima"],
)
def test_a_merge_counts_every_like_once(attempt, merged, is_done, words):
    """A merge must survive reordered and duplicated messages, and must converge."""
    outcome = attempt("merge-task", attempt.edited("likes", "return theirs", f"return {merged}"))
    assert outcome.is_done == is_done
    assert words in outcome.reply
