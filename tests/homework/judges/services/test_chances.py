"""Tests for the comparison of a student's probabilities."""

from k8sedu.homework.judges.services.chances import near


def test_every_number_must_be_within_the_tolerance():
    """It applies in both directions, and includes its ends."""
    judge = near([0.5, 1], within=0.25)
    assert judge.fault([0.25, 1.25]) == ""
    assert judge.fault([0.5, 0.7]) == "has 0.7 at position 1, expected 1"
    assert all(judge.fault(value) for value in ([0.8, 1], [0.5], [0.5, True]))
    assert near([1 / 3]).fault([0.3333])
