"""An export replaces only its own line in a platform's comment."""

import csv
from html import escape
from pathlib import Path

import pytest

from k8sedu.homework.marking.results import HandMark, Late
from k8sedu.homework.record.not_counted import REPLACED, WITHDRAWN
from k8sedu.homework.reports import sheets
from k8sedu.homework.reports.comments import Past, update_comment, update_paragraph
from k8sedu.homework.reports.export import comment
from tests.homework.record.conftest import course_folder  # noqa: F401 (a fixture)
from tests.homework.record.course import call, grade, read_rows, set_points, submit
from tests.homework.record.sample_facts import make_result

NEW = "q1: 6/10, q2: 0/4"
OLD = "q1: 5/10, q2: 0/4"
FIRST, SECOND = make_result().questions
EARLIER = make_result(
    questions=(FIRST._replace(hand=HandMark(5, "a < b; see <stdin> & R&D")), SECOND),
    late=Late(90, 0.9),
    bonus=HandMark(-1, "no name"),
    notes=("the cell q1 raised an error:\n  oops",),
)


@pytest.mark.parametrize(
    "template",
    [
        "{}",
        "See me.\n{}",
        '<p dir="ltr">{}</p><p>See me about q2: 0/4.</p>',
        "<p>Well done! {} Come and see me; bring q1.<br></p>",
        "<p>{}; see me</p>",
        "q1: 9/10, q2: 4/4 was within reach.<br>{}",
    ],
)
@pytest.mark.parametrize("language", ["en", "zh"])
def test_only_our_line_changes(template, language):
    """The line may be as we have written it, unescaped as in 0.9.0, or saved by an editor."""
    earlier = EARLIER._replace(language=language)
    line = comment(earlier)
    for old in (line, escape(line), escape(line).replace(" ", "&nbsp;")):
        updated = update_comment(template.format(old), make_result(), Past([earlier]))
        assert updated == template.format(NEW)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("See me.", f"See me.\n<p>{NEW}</p>"),
        ("q2: 1/4", f"q2: 1/4\n<p>{NEW}</p>"),
        (f"{OLD} is what I guess", f"{OLD} is what I guess\n<p>{NEW}</p>"),
        (f"<p>{OLD}; Submitted 0.0 hours late: 90% of the points count.</p>", f"<p>{NEW}</p>"),
        (f"{OLD}; q1: points set by hand to 5: forgotten\nSee me.", f"{NEW}\nSee me."),
        (f"{OLD}; {WITHDRAWN.en.format('my work.ipynb')}; {REPLACED.zh.format('a.ipynb')}", NEW),
        ("<b>q1: 5/10</b>, q2: 0/4", f"<b>{NEW}</b>"),
    ],
)
def test_a_comment_without_a_past_is_updated_once(before, after):
    """A second export changes nothing."""
    assert update_comment(before, make_result(), Past()) == after
    assert update_comment(after, make_result(), Past()) == after


def test_three_exports_leave_the_teachers_words_and_one_line():
    """The record remembers a reason that was replaced without a change of points."""
    header = "Identifier,Full name,ID number,Status,Grade,Maximum grade,Feedback comments"
    submit("s1")
    grade("first --assignment quorum.ipynb --students class.csv")
    text = "- See me about question 1."
    for points, why in (("3", "oral; short"), ("3", "<oral>"), ("auto", "undone")):
        set_points(f"s1 q1 {points}", why)
        with Path("sheet.csv").open("w", newline="") as file:
            csv.writer(file).writerows(
                [header.split(","), ["Participant 1", "Ada", "s1", "-", "", 16, text]]
            )
        call("export moodle grades.csv --students sheet.csv")
        text = read_rows("moodle.csv")[0]["Feedback comments"].replace("</p>", " Ok?</p>")
    assert text == "- See me about question 1.\n<p>q1: 10/10, q2: 2/6 Ok? Ok? Ok?</p>"


def test_blackboard_keeps_comments_and_escapes_names():
    """A comment that begins with a sign is the teacher's, but a name may be a student's formula."""
    header = "Last Name,Username,other |2,core |1,Grading Notes,Feedback to Learner"
    Path("book.csv").write_text(f"{header}\n=1+1,ada,3,,- late,+1 for style\n")
    sheet = sheets.read_sheet(Path("book.csv"))
    rows = sheets.fill_sheet(sheet, [make_result()], sheets.Target(3, 14))
    sheets.write(Path("upload.csv"), sheet, rows)
    assert Path("upload.csv").read_text().splitlines()[1] == "'=1+1,ada,6,- late,+1 for style"


def test_nbgrader_keeps_the_teachers_paragraph():
    """A grader's earlier comment is replaced only where it stands alone."""
    past = Past(reasons={"Vague"})
    first = update_paragraph("Vague, but see me.", "Vague", past)
    assert first == "Vague, but see me.\n\nVague"
    assert update_paragraph(first, "Good.", past) == "Vague, but see me.\n\nGood."
