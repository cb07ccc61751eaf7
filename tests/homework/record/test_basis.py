"""Which changes of an answer or a test unsettle a grader's decision."""

from hashlib import sha256

import pytest

from k8sedu.homework.marking.results import ManualResult
from k8sedu.homework.record.basis import (
    describe_question,
    describe_written_answer,
    has_same_answer,
    has_same_test,
)
from k8sedu.homework.record.facts import Basis
from tests.homework.record.sample_facts import make_result

SEEN = Basis("a", "first", "x = 1", "sketch", "tests", max=4, auto=2)


@pytest.mark.parametrize(
    ("changes", "changed"),
    [
        ({}, ""),
        ({"answer": "x = 2"}, "answer"),
        ({"pictures": "other"}, "answer"),
        ({"pictures": "redrawn", "notebook": "a"}, ""),
        ({"auto": 3}, "answer"),
        ({"auto": None}, ""),
        ({"max": 5}, "test"),
        ({"edition": "second"}, ""),
        ({"edition": "second", "auto": 3}, "test"),
        ({"edition": "second", "test": "other"}, "test"),
    ],
)
def test_other_points_are_blamed_on_what_has_changed(changes, changed):
    """Within an edition, that is the answer. In a new one, it is the test."""
    now = SEEN._replace(**{"notebook": "b"} | changes)
    assert has_same_answer(SEEN, now) == (changed != "answer")
    assert has_same_test(SEEN, now) == (changed != "test")


def test_an_answer_includes_the_code_that_it_uses():
    """That includes what this code uses in turn, but nothing else."""
    code = {"a": "size = 5", "b": "half = size // 2", "c": "unused = 1", "q1": "quorum = half + 1"}
    result = make_result(code=tuple(code.items()))
    basis = describe_question(result, result.questions[0], None)
    assert basis.answer.split("\n\n") == [code["a"], code["b"], code["q1"]]


def test_the_hash_of_a_rubric_is_part_of_the_stored_format():
    """Another hash would unsettle the decisions in existing records."""
    answer = ManualResult("why", 4, "", rubric=((4, "overlap"),))
    assert (
        describe_written_answer(make_result(), answer).test
        == sha256(b'[[4, "overlap"]]').hexdigest()[:16]
    )
