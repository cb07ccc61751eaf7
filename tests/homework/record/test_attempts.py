"""Which submission counts, and how late it is."""

from datetime import datetime
from zoneinfo import ZoneInfo

import pytest

from k8sedu.homework.marking.late import LatePolicy
from k8sedu.homework.record.attempts import (
    choose_attempt,
    find_submission_time,
    find_unusable_resubmission,
    late_policy_for,
)
from k8sedu.homework.record.decisions import Signature, set_date
from k8sedu.homework.record.facts import LateRule, Matter
from k8sedu.homework.record.late_rules import convert_late_policy, read_late_rule
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.submissions.owners import Owner
from k8sedu.homework.submissions.students import Student
from tests.homework.record.sample_facts import (
    AGREED,
    LATE_RULE,
    add_graded,
    change_policy,
    make_attempt,
    make_class,
    noon,
    result_of,
)


@pytest.mark.parametrize(
    ("days", "counted"),
    [((1, 2), "b"), ((2, 1), "a"), ((1, 1), "b"), ((2, None), "b"), ((2, 3, 1), "b")],
)
def test_the_latest_attempt_counts(days, counted):
    """Where times are equal or unknown, the order of recording decides."""
    facts = make_class()
    facts.add(*map(make_attempt, "abc", days, strict=False))
    assert choose_attempt(facts, "ada").digest == counted
    assert find_unusable_resubmission(facts, "ada") is None


def test_a_damaged_file_counts_only_if_there_is_no_notebook():
    """If it came later than the notebook, a grader hears of it."""
    facts = make_class()
    facts.add(make_attempt("photo", 3, damage="not JSON"))
    assert choose_attempt(facts, "ada").digest == "photo"
    assert find_unusable_resubmission(facts, "ada") is None
    facts.add(make_attempt("work", 1, owner=Owner(assignment="quorum")))
    facts.add(make_attempt("other", 2, owner=Owner(assignment="leases")))
    assert choose_attempt(facts, "ada").digest == "work"
    assert find_unusable_resubmission(facts, "ada").digest == "photo"


@pytest.mark.parametrize(
    ("day", "excused", "counted_day"),
    [(None, None, 7), (5, None, 5), (5, "a", 1), (5, "other", 5), (None, "", 1), (5, "", 5)],
)
def test_a_graders_time_beats_the_download_and_the_class_list(day, excused, counted_day):
    """It holds for its own notebook. A time set in advance holds for one without a time."""
    facts = make_class(late_rule=LateRule(listed_submission_times={"ada": noon(7)}))
    facts.add(make_attempt("a", day))
    if excused is not None:
        set_date(facts, "ada", Matter.SUBMISSION_TIME, noon(1), AGREED, notebook=excused)
    assert find_submission_time(facts, "ada", choose_attempt(facts, "ada")).day == counted_day


@pytest.mark.parametrize(("day", "factor", "flags"), [(5, 1, 1), (6, 0.6, 0)])
def test_an_excuse_covers_a_repaired_notebook_but_no_resubmission(day, factor, flags):
    """A repaired notebook has the same time on the platform, and gets a flag."""
    facts = make_class(late_rule=LATE_RULE)
    add_graded(facts, "a", 5)
    set_date(facts, "ada", Matter.SUBMISSION_TIME, noon(1), AGREED, notebook="a")
    assert result_of(facts).flags == ()
    add_graded(facts, "b", day)
    assert result_of(facts).late.factor == factor
    assert len(result_of(facts).flags) == flags


def test_the_newest_extension_beats_the_class_list():
    """Repeating it records nothing, and `--due none` removes personal deadlines, too."""
    facts = make_class(late_rule=LATE_RULE._replace(listed_deadlines={"ada": noon(6)}))
    add_graded(facts, day=8)
    assert result_of(facts).late.factor == 0.8
    for day, factor in ((9, 1), (7, 0.9), (None, 1), (3, 0.5)):
        set_date(facts, "ada", Matter.EXTENSION, day and noon(day), AGREED)
        set_date(facts, "ada", Matter.EXTENSION, day and noon(day), Signature())
        assert result_of(facts).late.factor == factor
        assert result_of(facts).due == (noon(day).iso if day else "none")
    assert len(facts.decisions(Matter.EXTENSION, "ada")) == 4
    change_policy(facts, late_rule=LATE_RULE._replace(is_off=True))
    assert (result_of(facts).due, result_of(facts).points) == ("", 6)


def test_options_and_a_programs_policy_give_the_same_rule():
    """Dates without a zone are in that of the class, whose days may have 25 hours."""
    due = datetime(2026, 10, 24, 18, tzinfo=ZoneInfo("Europe/Berlin"))
    policy = LatePolicy(
        due, per_day=10, at_least=40, grace_minutes=5, extensions={"ada": due.replace(day=27)}
    )
    options = {
        "due": "2026-10-24 18:00",
        "zone": "Europe/Berlin",
        "late_per_day": 10,
        "late_at_least": 40,
        "grace_minutes": 5,
    }
    class_list = [Student("ada", due="2026-10-27 18:00"), Student("bob")]
    for rule in (read_late_rule(options, class_list), convert_late_policy(policy)):
        restored = late_policy_for(make_class(late_rule=rule), "ada")
        assert restored == policy
        assert restored.due.tzinfo == due.tzinfo
    assert read_late_rule({"due": " None"}, class_list) == LateRule(is_off=True)


def test_a_class_list_can_lift_a_deadline_and_give_a_time():
    """Moodle's worksheet has the submission times."""
    rule = read_late_rule({}, [Student("ada", due="none", submitted=noon(3).iso)])
    assert rule == LateRule(
        listed_deadlines={"ada": None}, listed_submission_times={"ada": noon(3)}
    )


def test_a_graders_time_removes_only_the_flag_about_the_time():
    """The platform has called the work late without saying how late."""
    facts = make_class()
    facts.add(make_attempt(remarks=(Remark("late", Kind.LATE_WITHOUT_TIME), Remark("two files"))))
    assert result_of(facts).flags == ("late", "two files")
    set_date(facts, "ada", Matter.SUBMISSION_TIME, noon(1), AGREED, notebook="a")
    assert result_of(facts).flags == ("two files",)
