"""A download adds each piece of work to the record once."""

import pytest

from k8sedu.homework.record.attempts import choose_attempt
from k8sedu.homework.record.facts import LateRule, Policy
from k8sedu.homework.record.intake import record_download
from k8sedu.homework.submissions.owners import Owner
from tests.homework.record.sample_facts import make_attempt, make_class, noon


def download(facts, *attempts, folder="inbox", listed_day=None):
    rule = LateRule(listed_submission_times={"ada": noon(listed_day)} if listed_day else {})
    policy = Policy(students=tuple(attempt.student for attempt in attempts), late_rule=rule)
    record_download(facts, policy, folder, attempts, now="")


def list_times(facts):
    return [attempt.time for attempt in facts.attempts_of("ada")]


@pytest.mark.parametrize(
    ("first", "second", "folder", "days"),
    [
        (2, 2, "inbox", [2]),
        (2, 2, "copy", [2]),
        (2, 3, "inbox", [2, 3]),
        (2, 1, "inbox", [1]),
        (2, 1, "copy", [2, 1]),
        (None, 2, "copy", [2]),
        (2, None, "copy", [2]),
    ],
)
def test_the_same_file_with_a_later_time_is_a_resubmission(first, second, folder, days):
    """An earlier time in the same folder is a correction, and a copy can add a missing time."""
    facts = make_class()
    download(facts, make_attempt("a", first))
    download(facts, make_attempt("a", second, folder=folder), folder=folder)
    assert list_times(facts) == list(map(noon, days))


def test_each_time_of_a_worksheet_goes_to_one_attempt():
    """A new time corrects the attempt that counts, but never a time from the platform."""
    facts = make_class()
    for digest, listed_day, days in (
        ("a", 1, [1]),
        ("a", 2, [2]),
        ("b", 2, [2, None]),
        ("b", 4, [2, 4]),
    ):
        download(facts, make_attempt(digest), listed_day=listed_day)
        assert list_times(facts) == [day and noon(day) for day in days]
    download(facts, listed_day=5)
    download(facts, make_attempt("c", 6), listed_day=7)
    assert list_times(facts) == [noon(2), noon(5), noon(6)]


@pytest.mark.parametrize(
    ("owner", "day", "is_moved"),
    [("bob", 2, True), ("ada", 1, False), ("", 1, True), ("", 2, False)],
)
def test_a_notebook_that_was_filed_wrongly_leaves_its_first_student(owner, day, is_moved):
    """The name in the notebook decides, or else the time: Bob may have handed in a copy."""
    facts = make_class()
    download(facts, make_attempt("a", 1, owner=Owner(owner)))
    download(facts, make_attempt("a", day, student="bob", owner=Owner(owner)))
    assert (choose_attempt(facts, "ada") is None) == is_moved
    assert facts.policy.students == (("bob",) if is_moved else ("ada", "bob"))


def test_two_students_keep_a_file_that_both_have_submitted():
    """A later download may have only one of them."""
    facts = make_class()
    download(facts, make_attempt(), make_attempt(student="bob"))
    download(facts, make_attempt(student="bob"))
    assert facts.withdrawals == {}


def test_a_stray_file_counts_while_it_is_in_its_folder():
    """Another download says nothing about it."""
    facts = make_class()
    photo = make_attempt(damage="not JSON")
    for _ in range(2):
        download(facts, photo)
        download(facts, photo)
        download(facts, folder="other")
        assert choose_attempt(facts, "ada") == photo
        download(facts)
        assert choose_attempt(facts, "ada") is None
    assert len(facts.withdrawals) == 2


def test_a_newer_worksheet_does_not_revive_an_old_download():
    """A time without any attempt records nothing, either."""
    facts = make_class()
    download(facts, listed_day=1)
    for digest, listed_day in (("a", 1), ("b", 2), ("a", 3)):
        download(facts, make_attempt(digest, folder=digest), folder=digest, listed_day=listed_day)
    assert list_times(facts) == [noon(1), noon(2)]
