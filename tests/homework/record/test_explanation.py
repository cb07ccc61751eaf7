"""An explanation has each summand of a grade, and says of each fact whether it counts."""

from k8sedu.homework.record.decisions import accept_unchecked, set_date
from k8sedu.homework.record.explanation import explain_grade
from k8sedu.homework.record.facts import WHOLE_CLASS, Matter
from k8sedu.homework.record.grades import derive_grade
from tests.homework.record.sample_facts import (
    AGREED,
    LATE_RULE,
    TEAM,
    add_graded,
    decide,
    make_class,
    noon,
    withdraw,
)


def explain(facts, student="ada"):
    return [" ".join(line.split()) for line in explain_grade(facts, derive_grade(facts, student))]


def test_the_penalty_applies_to_all_but_the_bonus():
    """(8 + 3) × 80 % + 1 = 9.8."""
    facts = make_class(late_rule=LATE_RULE)
    add_graded(facts, "a", 1)
    add_graded(facts, "b", 5)
    for name, points in (("q1", 7), ("q1", 8), ("why", 3), ("bonus", 5)):
        decide(facts, "ada", name, points)
    withdraw(facts, 9)
    decide(facts, WHOLE_CLASS, "bonus", 1)
    set_date(facts, "ada", Matter.EXTENSION, None, AGREED)
    set_date(facts, "ada", Matter.EXTENSION, noon(3), AGREED)
    assert explain(facts) == [
        "ada: 9.8 of 14 points",
        "q1 8 of 10: set by #7 in place of 6",
        "q2 3 of 4: 3 for why (#8)",
        "late -2.2 submitted 2026-11-05 12:00, due 2026-11-03 12:00, so 80% of 11 points count",
        "bonus +1 agreed (#11)",
        "total 9.8",
        "submissions:",
        "#2 notebook in inbox at 2026-11-01 12:00 UTC: does not count",
        "#4 notebook in inbox at 2026-11-05 12:00 UTC: counts",
        "decisions:",
        "#6 q1 = 7 (tina: agreed): #7 counts instead",
        "#7 q1 = 8 (tina: agreed): counts",
        "#8 why = 3 (tina: agreed): counts",
        "#9 bonus +5 (tina: agreed): withdrawn by #10 (tina: agreed)",
        "#11 bonus +1 for everyone (tina: agreed): counts",
        "#12 no deadline (tina: agreed): #13 counts instead",
        "#13 extension until 2026-11-03 12:00 UTC (tina: agreed): counts",
    ]


def test_a_changed_answer_is_shown_beside_the_graded_one():
    """At most 20 lines of each are quoted."""
    facts = make_class()
    add_graded(facts, answer="old\n" * 20)
    decide(facts, "ada", "why", 3)
    add_graded(facts, "b", answer="new\n" * 21)
    lines = explain(facts)
    assert lines[:4] == [
        "ada: 6 of 14 points, unsettled",
        "q1 6 of 10: 6 from the checks (1 of 2 passed)",
        "q2 0 of 4: why is not graded yet",
        "total 6",
    ]
    assert lines[8:] == [
        "#4 why = 3 (tina: agreed): unsettled, does not count",
        "unsettled: why was given 3 of 4 points by hand, but the answer has changed [decision]",
        "the answer behind #4:",
        *["| old"] * 20,
        "the answer to why now:",
        *["| new"] * 20,
        "…",
    ]


def test_an_empty_answer_is_called_empty():
    """A heading without any lines below it would look like a bug."""
    facts = make_class()
    add_graded(facts, answer="")
    decide(facts, "ada", "q2", 3)
    add_graded(facts, "b", answer="new")
    assert explain(facts)[-4:] == [
        "the answer behind #4:",
        "(empty)",
        "the answer to q2 now:",
        "| new",
    ]


def test_a_grade_without_a_submission():
    """The class's bonus does not apply, and a deduction stops at zero."""
    facts = make_class(late_rule=LATE_RULE)
    assert explain(facts)[1:] == [
        "late 0 no submission time, due 2026-11-02 12:00",
        "total 0",
        "submissions: none",
        "decisions: none",
    ]
    decide(facts, WHOLE_CLASS, "bonus", 1)
    decide(facts, "ada", "bonus", -2)
    assert "total 0 a grade is never negative" in explain(facts)
    assert explain(facts)[-2].endswith("does not apply without a submission")


def test_a_member_sees_only_the_shared_decisions_of_the_others():
    """Written points and the submission time are shared, but a bonus is personal."""
    facts = make_class(groups=TEAM)
    add_graded(facts)
    decide(facts, "ada", "bonus", 1)
    decide(facts, "ada", "why", 3, is_for_group=True)
    set_date(facts, "ada", Matter.SUBMISSION_TIME, noon(2), AGREED, notebook="a")
    assert explain(facts, "bob")[5:] == [
        "#2 notebook in inbox from ada or bob at 2026-11-01 12:00 UTC: counts",
        "decisions:",
        "#6 why = 3 (tina: agreed): counts",
        "#7 submission time 2026-11-02 12:00 UTC (tina: agreed): counts",
    ]


def test_an_acceptance_ends_with_its_notebook():
    """Both the question and the decision say so."""
    facts = make_class()
    add_graded(facts, status="failed")
    accept_unchecked(facts, "ada", AGREED)
    acceptance = "#4 unchecked questions count as they are (tina: agreed)"
    assert explain(facts)[1].startswith("q1 6 of 10: accepted as it is")
    assert f"{acceptance}: counts" in explain(facts)
    add_graded(facts, "b", status="failed", flags=("out of memory",))
    assert explain(facts)[1].startswith("q1 6 of 10: unsettled")
    assert explain(facts)[-3:-1] == [f"{acceptance}: no longer applies", "note: out of memory"]
