"""A situation can be given in several ways, and answers in both languages."""

import pytest
from support import raft_states

from k8sedu import K8sEduError, raft


def test_keywords_say_the_same_as_lines():
    """A dictionary with keywords equals the text, and the text of `repr` reads back."""
    exam = raft.Situation(
        {"b": [1, 2], "a": "1 2", "c": ()}, term=2, leader="b", crashed=["c"], commit_index=1
    )
    assert exam == raft.Situation("b: 1 2; a: 1 2; c: -; term 2; leader: b; crashed: c; commit 1")
    assert exam == raft.Situation(repr(exam).split("'")[1])


def test_the_answers_name_votes_and_fates_in_both_languages():
    """Figure 8 (c): the text has each server's verdict, and a line for each entry."""
    exam = raft.Situation(raft_states.FIGURE_8C)
    english, chinese = exam.answers(), exam.answers("zh")
    assert "Who can win the next election? S1, S2 and S3 (a majority is 3 of 5)." in english
    assert "It is down; after a restart it would get 4 of 5 votes" in english
    assert "Entry 1 (term 1): committed. S1 has commit index 1." in english
    assert "条目 2（任期 2）：可能被覆盖。" in chinese
    assert len(english.splitlines()) == len(chinese.splitlines())


def test_assumed_terms_are_stated():
    """The answers say which term they assume, and why it is higher than that of any entry."""
    assert "a leader in term 3 that copied" in raft.Situation("a: 1 1; b: 1 1; c: 1 2").answers()
    assert "taken to be" not in raft.Situation("a: 1; b: 1; term 1").answers()


@pytest.mark.parametrize(
    ("logs", "facts", "message"),
    [
        ([[1], [1]], {}, "expected a text such as"),
        ({"a": [1.5]}, {}, "the log of a"),
        ({"a": [1]}, {"leader": "b"}, "no server is called 'b'"),
        ({"a": [1]}, {"term": "2"}, "expected a whole number"),
        ({"a": [1] * 41}, {}, "limit is 40 entries"),
        (dict.fromkeys("abcdefghij", "1"), {}, "limit is 9 servers"),
        ({"Server 1": [1], "S1": [1]}, {}, "both be called S1"),
    ],
)
def test_wrong_arguments(logs, facts, message):
    """A wrong argument costs one sentence."""
    with pytest.raises(K8sEduError, match=message):
        raft.Situation(logs, **facts)
