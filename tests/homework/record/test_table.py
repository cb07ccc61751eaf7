"""The columns of grades.csv."""

import csv

from k8sedu.homework.marking.results import Change
from k8sedu.homework.record.store import Store
from k8sedu.homework.record.table import format_table
from k8sedu.homework.submissions.students import Student
from tests.homework.record.sample_facts import (
    LATE_RULE,
    add_graded,
    decide,
    make_class,
    make_result,
    result_of,
)


def test_a_row_separates_checks_graders_and_the_penalty():
    """The columns of the questions have the points before the penalty."""
    facts = make_class(late_rule=LATE_RULE)
    add_graded(facts, day=4, sandboxed=False, flags=("a; b",), notes=("c",), graded="today")
    decide(facts, "ada", "why", 2.25)
    result = result_of(facts)._replace(change=Change(5, 6.6, "2026-11-05T12:00:00Z"))
    assert format_table([result], [Student("ada", "Ada Zhou")]).splitlines() == [
        "student,name,points,max,status,late,auto,manual,open,q1,q2,change,changed,sandboxed,graded,notes",
        'ada,Ada Zhou,6.6,14,graded,"48.0 h, 80%",6,2.25,,6,2.25,6.6 instead of 5,2026-11-05 12:00:00,NO,today,"a, b; c"',
    ]


def test_a_question_of_another_edition_is_empty_and_not_zero():
    """Missing work is zero."""
    results = [
        make_result(),
        make_result(questions=()),
        make_result(questions=(), status="missing"),
    ]
    rows = list(csv.DictReader(format_table(results).splitlines()))
    assert [row["q1"] for row in rows] == ["6", "", "0"]
    assert [rows[0][column] for column in ("late", "open", "sandboxed")] == ["", "why", "yes"]


def test_first_points_are_no_change(tmp_path):
    """Neither a first submission nor the first reading of an answer is one, but a correction is."""
    store = Store(tmp_path / "grades.results")
    with store.transaction() as facts:
        facts.add(make_class().policy)
    with store.transaction() as facts:
        add_graded(facts)
    for points, change in ((3, None), (1, (9, 7, store.now))):
        with store.transaction() as facts:
            decide(facts, "ada", "why", points)
        assert store.read("ada").change == change
    assert [result.points for result in Store(store.folder).history("ada")] == [9, 6, 0]
    assert store.read("bob") is None
