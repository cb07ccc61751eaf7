"""Each platform gets the final points of the right students, and nothing hidden too early."""

from datetime import UTC, datetime

import pytest

from k8sedu.homework.marking.results import HandMark, Late
from k8sedu.homework.reports import export
from k8sedu.homework.submissions.students import Student
from tests.homework.record.sample_facts import make_result, noon

ADA = Student("ada", "Ada Mei Zhou", "ada@example.org", others={"account": "az", "number": "17"})
LATE = make_result(
    late=Late(86_400, 0.5), bonus=HandMark(1, "talk"), due=noon(2).iso, submitted=noon(3).iso
)
"""Half of 6 points and the bonus make 4 of 14."""


def test_each_table_has_the_points_after_penalty_and_bonus():
    """Nbgrader's score is its raw score minus its penalty."""
    assert export.canvas([LATE], [ADA], column="Quorum (7)").splitlines() == [
        "Student,ID,SIS User ID,SIS Login ID,Section,Quorum (7)",
        "    Points Possible,,,,,14",
        "Ada Mei Zhou,,ada,ada,,4",
    ]
    assert export.blackboard([LATE], [ADA]) == "Username,quorum\naz,4\n"
    head, row = export.moodle([LATE], [ADA]).splitlines()
    assert head == "username,email,idnumber,quorum (max 14),feedback"
    assert row.startswith('az,ada@example.org,17,4,"q1: 6/10, q2: 0/4; ')
    assert "talk" in row
    assert "late" in row
    assert export.nbgrader([LATE], [ADA]).endswith(
        "ada,Zhou,Ada Mei,ada@example.org,7,3.0,4.0,14\n"
    )


def test_gradescope_hides_the_names_and_faults_of_hidden_checks():
    """Their points appear when the grades are published."""
    report = export.gradescope(LATE)
    columns = ("number", "name", "score", "max_score", "status", "visibility", "output")
    assert report["score"] == 4
    assert [tuple(map(test.get, columns)) for test in report["tests"]] == [
        ("q1.1", "q1: odd", 6, 6, "passed", "visible", ""),
        ("q1.2", "q1: hidden check 1", 0, 4, "failed", "after_published", ""),
        ("q2.1", "q2: why", 0, 4, None, "visible", ""),
    ]


def test_an_unread_answer_stops_the_export():
    """It counts as zero only if the instructor says so."""
    results = [LATE, make_result("bob")]
    export.expect_written_points(results, open_as_zero=True)
    with pytest.raises(export.ExportError, match="ada and 1 more are not graded"):
        export.expect_written_points(results, open_as_zero=False)


def test_results_get_the_ids_of_the_class_list():
    """Others are named, but not exported. Without a list, all are."""
    results = [make_result("ada@example.org"), make_result("bob")]
    assert export.map_to_listed_ids(results, [ADA]) == {"ada@example.org": "ada"}
    assert export.map_to_listed_ids(results[1:], []) == {"bob": "bob"}


def test_a_namesake_who_has_left_takes_no_row():
    """A shared id decides, and if there is none, the export stops."""
    before = [Student("w1", "Wei Wang", "wei@example.org"), Student("w2", "Wei Wang")]
    results = [make_result("w1"), make_result("w2")]
    for row in (Student("w1", "Wei Wang"), Student("17", "Wei Wang", "wei@example.org")):
        assert export.map_to_listed_ids(results, [row], before) == {"w1": row.id}
    with pytest.raises(export.ExportError, match="the row of '17' fits both 'w1' and 'w2'"):
        export.map_to_listed_ids(results, [Student("17", "Wei Wang")], before)


@pytest.mark.parametrize(
    ("due", "listed", "can_submit"),
    [
        (noon(4).iso, "", True),
        (noon(3).iso, "", False),
        ("", "", False),
        ("none", noon(1).iso, True),
        (noon(2).iso, noon(4).iso, True),
        (noon(4).iso, noon(2).iso, True),
    ],
)
def test_nobody_gets_a_zero_before_the_deadline(due, listed, can_submit):
    """A newer class list can extend it, but not shorten it. Points are always exported."""
    missing = make_result(status="missing", due=due)
    results = [missing, make_result(due=due), missing._replace(bonus=HandMark(1, "talk"))]
    results = export.apply_later_deadlines(results, [ADA._replace(due=listed)], UTC)
    waiting = export.select_not_yet_due(results, datetime.fromisoformat(noon(3).iso))
    assert waiting == (results[:1] if can_submit else [])
