"""What feedback shows before the last deadline, after it, and with `reveal`."""

import re

import pytest

from k8sedu.homework.marking.results import HandMark, Late, ManualResult
from k8sedu.homework.reports import feedback, visible
from k8sedu.homework.reports.disclosed import (
    conceal_hidden_checks,
    hidden_mistakes,
    reveal_hidden_checks,
)
from tests.homework.conftest import from_text
from tests.homework.record.course import TEXT
from tests.homework.record.sample_facts import make_result, noon


def test_hidden_checks_leave_no_trace_before_the_deadline():
    """Passing and failing them looks the same, even if failing takes the visible points."""
    result = make_result(until=noon(5).iso)
    question = result.questions[0]
    odd, even = question.checks
    for checks in ((odd, even._replace(points=4, fault="")), (odd._replace(points=0), even)):
        shown = conceal_hidden_checks(
            result._replace(questions=(question._replace(checks=checks),))
        )
        assert (shown.points, shown.max) == (6, 6)
        assert shown.questions[0].checks == (odd, even._replace(fault=""))


def test_an_override_does_not_uncover_hidden_checks():
    """Its points are for the whole question, but the visible check keeps its own."""
    result = make_result(until=noon(5).iso)
    question = result.questions[0]
    odd, even = question.checks
    question = question._replace(checks=(odd._replace(points=0), even), hand=HandMark(7, "oral"))
    shown = conceal_hidden_checks(result._replace(questions=(question,)))
    assert (shown.points, shown.max) == (7, 10)
    assert shown.questions[0].checks == (odd, even._replace(fault=""))


@pytest.mark.parametrize(
    ("until", "reveal", "total", "rows"),
    [
        (noon(5).iso, False, "3 of 10", ["6 / 6", ""]),
        ("", False, "3 of 14", ["6 / 6", "0 / 4"]),
        (noon(5).iso, True, "3 of 14", ["6 / 6", "0 / 4"]),
    ],
)
def test_a_page_has_hidden_faults_and_rubrics_only_if_revealed(
    tmp_path, until, reveal, total, rows
):
    """Its total is after the late penalty, and its rows are before it."""
    first, second = make_result().questions
    answer = ManualResult("q2-why", 4, "No idea.", 0, rubric=((4, "names the overlap"),))
    result = make_result(
        until=until, late=Late(60, 0.5), questions=(first, second._replace(manual=(answer,)))
    )
    (path,) = feedback.write(
        from_text(TEXT.replace("SIZE", "4")), [result], tmp_path, reveal=reveal
    )
    page = path.read_text("utf-8")
    assert path.name == "ada.html"
    assert f'</h1><span class="points">{total} points' in page
    assert re.findall(r'<td class="n">(.*?)</td>', page) == rows
    assert ("gave 2, expected 3" in page) == ("names the overlap" in page) == reveal


def test_the_instructor_hears_of_mistakes_that_students_cannot_see():
    """A visible fault is not one of them."""
    assert hidden_mistakes([make_result()]) == ["q1"]
    assert hidden_mistakes([reveal_hidden_checks(make_result())]) == []


def test_a_terminal_lists_only_the_failed_checks():
    """It counts the others, and quotes the written answer."""
    first, second = reveal_hidden_checks(make_result()).questions
    summary, failure = visible.lines(first)
    assert "1 of 2" in summary
    assert failure.startswith("  ✗ even:")
    assert list(visible.lines(second)) == ["Why", "  why: a person will read “Majorities overlap.”"]
