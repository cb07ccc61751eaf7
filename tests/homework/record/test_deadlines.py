"""Nothing that reveals hidden checks is written while a student can still submit."""

from datetime import datetime
from pathlib import Path

import pytest

from k8sedu.homework.record.deadlines import find_open_deadline
from k8sedu.homework.record.facts import LateRule
from k8sedu.homework.submissions.students import Student
from tests.homework.record.course import ONLY_ODD, TEXT, call, grade, read_rows, submit
from tests.homework.record.sample_facts import make_class, noon

FORMS = ("canvas", "moodle", "blackboard", "nbgrader", "gradescope", "gradescope-autograder")


@pytest.mark.parametrize(
    ("rule", "listed", "expected"),
    [
        (LateRule(), "", "None"),
        (LateRule(due=noon(3)), "", "None"),
        (LateRule(due=noon(4)), "", "the class can submit until 2026-11-04 12:00"),
        (
            LateRule(due=noon(3), grace_minutes=5),
            "",
            "the class can submit until 2026-11-03 12:00, plus 5 minutes of grace",
        ),
        (
            LateRule(due=noon(2), listed_deadlines={"ada": noon(5), "bob": None}),
            noon(4).iso,
            "ada can submit until 2026-11-05 12:00",
        ),
        (LateRule(listed_deadlines={"left": noon(5)}), "none", "None"),
        (LateRule(due=noon(2)), noon(4).iso, "cy can submit until 2026-11-04 12:00"),
        (LateRule(is_off=True), noon(4).iso, "None"),
    ],
)
def test_the_latest_deadline_counts_for_everyone(rule, listed, expected):
    """A student with an extension could otherwise ask the others. Cy is in a newer list."""
    now = datetime.fromisoformat(noon(3).iso)
    deadline = find_open_deadline(make_class(late_rule=rule), now, [Student("cy", due=listed)])
    assert str(deadline) == expected


def grade_hidden_mistake(options):
    """Grade s1, who passes the visible check of q1 and fails the hidden one."""
    hidden = "5) == 3\n### BEGIN HIDDEN TESTS\nassert quorum(4) == 3\n### END HIDDEN TESTS"
    Path("quorum.md").write_text(TEXT.replace("SIZE) == 3", hidden))
    call("new quorum.md --force")
    submit("s1", ONLY_ODD)
    grade(f"first --assignment quorum.ipynb --students class.csv {options}")


def test_nothing_is_written_before_the_last_deadline():
    """The refusal names the deadline, whose it is, and the flag."""
    grade_hidden_mistake("--due 2020-01-01 --extension s2 2999-01-01")
    files = set(Path().iterdir())
    exports = [f"export {form} grades.csv" for form in FORMS]
    for line in ("feedback grades.csv", "feedback grades.csv --for moodle", *exports):
        output = call(line, 1)
        assert "s2 can submit until 2999-01-01 23:59" in output
        assert "--reveal" in output
    assert set(Path().iterdir()) == files
    assert "although s2 can submit" in call("export nbgrader grades.csv --reveal")
    assert [row["score"] for row in read_rows("nbgrader.csv")] == ["2.0"]
    grade("--extension s2 class")
    assert "submit" not in call("export canvas grades.csv")
    assert "none lies ahead" in call("feedback grades.csv --visible-only", 1)


@pytest.mark.parametrize(
    ("line", "page", "total"),
    [
        ("feedback grades.csv --visible-only", "feedback/s1.html", "7 of 11 points"),
        ("feedback grades.csv --reveal", "feedback/s1.html", "2 of 16 points"),
        ("report grades.csv", "grades.report.html", "7.0 of 11 points"),
        ("report grades.csv --reveal", "grades.report.html", "2.0 of 16 points"),
    ],
)
def test_an_early_page_counts_hidden_checks_only_on_request(line, page, total):
    """Failing the hidden check also costs the 5 points of the visible one, which must not show."""
    grade_hidden_mistake("--due 2999-01-01")
    call(line)
    text = Path(page).read_text("utf-8")
    assert total in text
    assert ("missed:" in text or "✗" in text) == ("--reveal" in line)


def test_feedback_knows_an_extension_that_only_the_export_has_seen():
    """It takes no class list of its own."""
    grade_hidden_mistake("--due 2020-01-01")
    Path("newer.csv").write_text("student,due\ns1,\ns2,2999-01-01\n")
    call("export canvas grades.csv --students newer.csv", 1)
    assert "s2 can submit until 2999-01-01" in call("feedback grades.csv", 1)
