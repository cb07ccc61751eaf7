"""Tests for the report on a class: it summarises the results without names."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from k8sedu.homework.marking.results import Result
from k8sedu.homework.marking.time_spent import estimate_time_spent
from k8sedu.homework.reports import feedback, report
from k8sedu.homework.submissions import sources

WRONG = {"q1": "def numbers(lines):\n    return {}", "q5": "watch_from = 1"}


@pytest.fixture(scope="module")
def results(etcd_class: Any) -> list[Result]:
    """Return the results of three students with all answers correct, two with mistakes, one with a
    missing answer, and one without a submission.
    """
    right, wrong = etcd_class.mark({}, student="ada"), etcd_class.mark(WRONG, student="bob")
    lazy = etcd_class.mark({"q5": "raise NotImplementedError()"}, student="eve")
    slow = wrong._replace(questions=tuple(one._replace(spent_s=600) for one in wrong.questions))
    return [
        right,
        right,
        right,
        wrong,
        slow,
        lazy,
        Result("gone", "etcd", "", "missing", right.questions, max=40),
    ]


def test_the_class_is_counted(etcd_class: Any, results: list[Result]) -> None:
    """Means, shares and the most frequently failed check refer to the submissions; a missing answer
    does not count as a failed check.
    """
    rows = {row.id: row for row in report.report(etcd_class.assignment, results)}
    assert (rows["q1"].full, rows["q1"].some, rows["q1"].none, rows["q1"].minutes) == (4, 0, 2, 10)
    assert rows["q1"].mean == pytest.approx(8 * 4 / 6)
    assert rows["q1"].missed is not None
    assert rows["q1"].missed.students == 2
    assert rows["q2a"].missed is None
    assert rows["q5"].missed is not None
    assert rows["q5"].missed.students == 2
    assert report.report(etcd_class.assignment, []) == []


def test_answers_that_nobody_has_read_count_for_nobody(
    etcd_class: Any, results: list[Result]
) -> None:
    """Otherwise, the class would seem weak until its written answers are marked; afterwards, the
    row contains their points.
    """
    last = results[0].questions[-1]

    def row(*points: float | None) -> report.Row:
        manual = [
            last._replace(manual=(last.manual[0]._replace(answer="List again.", points=one),))
            for one in points
        ]
        return report.report(
            etcd_class.assignment, [results[0]._replace(questions=(one,)) for one in manual]
        )[0]

    assert (row(4, None).mean, row(4, None).max, row(4, None).full, row(4, None).unread) == (
        2,
        2,
        2,
        1,
    )
    assert (row(4, 1).mean, row(4, 1).max, row(4, 1).words) == (4.5, 6, (2.5, 4))
    assert "1 written answers are not included yet" in next(report.lines([row(4, None)]))
    assert "written: 2.5 / 4" in next(report.lines([row(4, 1)]))


@pytest.mark.parametrize("language", ["en", "zh"])
def test_the_page_names_nobody(etcd_class: Any, results: list[Result], language: str) -> None:
    """The page has headings and checks in its language, no names of students, and the names of
    hidden checks only on request.
    """
    assignment = sources.translate_assignment(etcd_class.assignment, language)
    rows = report.report(assignment, results, language=language)
    hidden = {row.missed.label for row in rows if row.missed and row.missed.hidden}
    pages = [
        report.page(feedback.title_of(assignment), rows, language=language, reveal=reveal)
        for reveal in (False, True)
    ]
    assert hidden
    assert not any(label in pages[0] for label in hidden)
    assert all(label in pages[1] for label in hidden)
    assert not re.search(r"\b(ada|bob|eve|gone)\b", pages[1])
    assert bool(
        re.search("[\u4e00-\u9fff]", re.sub("<style>.*</style>", "", pages[1], flags=re.DOTALL))
    ) == (language == "zh")
    assert re.search(r"font: max\((\d\.\d)vh", pages[0])[1] >= "3"  # type: ignore[index]


def test_time_is_taken_from_what_notebooks_note(etcd_class: Any, tmp_path: Path) -> None:
    """JupyterLab, Colab and ExecuteTime store the time of each run; breaks, runs of all cells at
    once and invalid times do not count.
    """
    questions = {
        cell.grade_id: question.id
        for question in etcd_class.assignment.questions
        for cell in question.cells
    }
    data = json.loads(etcd_class.hand_in({}).content)
    cells = {
        cell["metadata"].get("nbgrader", {}).get("grade_id"): cell["metadata"]
        for cell in data["cells"]
    }
    assert estimate_time_spent(data, questions) == {}
    cells["q1"]["execution"] = {"iopub.execute_input": "2026-12-01T18:00:00.000Z"}
    cells["q2a"]["ExecuteTime"] = {"start_time": "2026-12-01T18:10:00Z"}
    cells["q2b"]["executionInfo"] = {"timestamp": 1796149200000}
    cells["q3"]["execution"] = {"iopub.execute_input": "yesterday"}
    cells["q5"]["execution"] = {"iopub.execute_input": "2026-12-02T18:00:00.000Z"}
    assert estimate_time_spent(data, questions) == {"q2a": 600, "q2b": 600}
