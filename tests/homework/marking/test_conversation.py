"""Tests for what a student loses and reads when code loops, crashes or runs out of time."""

import os
import sys
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from support.marked_results import write_policy

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, assemble
from k8sedu.homework.marking import evidence
from k8sedu.homework.marking.marking import Settings, Task, mark_task
from k8sedu.homework.marking.results import Result
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports import export, feedback, visible
from k8sedu.homework.reports.release import make_student_notebook
from k8sedu.homework.sandbox import Call, Cell, Job, Limits, Value, choice, talks, time_left
from tests.homework.proxies.assignments import UNSANDBOXED, cell, faults, notebook, points

HIDDEN = "\n### BEGIN HIDDEN TESTS\n{}\n### END HIDDEN TESTS"
LOOP = "def f(x):\n    while True: pass"


def two_questions(tests: int = 1) -> Assignment:
    """Return an assignment in which `f` has this many test cells, and `g` has one."""
    test = "assert len([{0}(1)] * {0}(1)) == 1" + HIDDEN.format("assert {0}(2) == 2")
    solution = "### BEGIN SOLUTION\ndef {}(x): return x\n### END SOLUTION"
    cells = (
        cell(solution.format("f"), "q1", solution=True),
        *(cell(test.format("f"), f"q1-tests-{at}", grade=True, points=1) for at in range(tests)),
        cell(solution.format("g"), "q2", solution=True),
        cell(test.format("g"), "q2-tests", grade=True, points=1),
    )
    return assemble(notebook(*cells))


def task(own: Assignment, f: str, g: str = "def g(x): return x") -> Task:
    """Return the submission with these two answers."""
    data = make_student_notebook(own, student="ada", seed=1)
    data["cells"][0]["source"] = f
    data["cells"][-2]["source"] = g
    settings = Settings(unsandboxed=UNSANDBOXED)
    return Task(
        "own.ipynb", own.notebook.content, "ada", nb.to_text(data).encode(), settings=settings
    )


def limited(monkeypatch: pytest.MonkeyPatch, **limits: Any) -> None:
    """Grade with these limits."""
    monkeypatch.setattr(evidence, "LIMITS", evidence.LIMITS._replace(**limits))


def test_an_endless_loop_leaves_time_for_other_questions(monkeypatch: pytest.MonkeyPatch) -> None:
    """Twelve tests call the loop, and the other answer needs more than a fifth of the limit."""
    limited(monkeypatch, cell_s=1, cpu_s=3)
    slow = (
        "import time\ndef g(x):\n    end = time.process_time() + 0.25 * (x == 2)\n"
        "    while time.process_time() < end: pass\n    return x"
    )
    own = two_questions(12)
    result = mark_task(task(own, LOOP, slow))
    assert points(result) == [0] * 12 + [1]
    page = feedback.page(own, result)
    assert "Time ran out" in page
    assert "different cases" not in page


@pytest.mark.skipif(sys.platform != "linux", reason="needs a limit on processor time")
@pytest.mark.parametrize("where", ["def f(x): return ", ""])
def test_a_loop_that_cannot_be_interrupted(monkeypatch: pytest.MonkeyPatch, where: str) -> None:
    """It ends the run, but costs only its own question, and nobody reads that it exited Python."""
    limited(monkeypatch, cell_s=0.5, cpu_s=1, wall_s=200)
    result = mark_task(task(two_questions(), f"{where}sum(range(10**14))"))
    assert points(result) == [0, 1]
    told = " ".join((*result.flags, *result.notes, *faults(result)))
    assert "took longer than allowed" in told
    assert "Python" not in told


def test_no_time_is_left(monkeypatch: pytest.MonkeyPatch) -> None:
    """No cell is blamed, and nobody reads that a check has failed."""
    evidence.has_sandbox()  # the trial of the sandbox needs time, too
    monkeypatch.setattr(time_left, "SPARE_RATIO", -1)
    own = two_questions()
    result = mark_task(task(own, "def f(x): return x"))
    assert not [note for note in (*result.flags, *result.notes) if "cell" in note]
    assert [question.is_checked for question in result.questions] == [False, False]
    page = feedback.page(own, result)
    assert "Some answers could not be checked" in page
    assert page.count("? not checked") == 4
    assert "✗" not in page + "".join(visible.lines(result.questions[0]))


def test_waiting_for_a_processor_does_not_count(linux_sandbox: str) -> None:
    """Five other processes share the processor, so the work takes six times as long."""
    if not Path("/proc/self/schedstat").exists():
        pytest.skip("this kernel does not report the time in the run queue")
    crowd = (
        "import os, time\nfor _ in range(5):\n    if not os.fork():\n        while True: pass\n"
        "end = time.process_time() + 0.3\nwhile time.process_time() < end: pass\nfound = 1"
    )
    job = Job((Cell("q", crowd),), (Call("found"),), starts_programs=True)
    everywhere = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(everywhere)})
    try:
        with closing(choice.make(linux_sandbox)) as made:
            outcome = talks.run_in(made, job, Limits(cell_s=0.45, wall_s=1.5))
    finally:
        os.sched_setaffinity(0, everywhere)
    assert outcome.answers == (Value(1),)


@pytest.mark.needs("sandbox")
def test_a_crashed_answer_is_not_called_unanswered() -> None:
    """Its note is the same in each run, although the error names a folder and an address."""
    sent = task(two_questions(), "import os\nraise ValueError(os.getcwd(), object())")
    result = mark_task(sent)
    assert faults(result)[0].endswith(
        "needs f, which does not exist, because the cell q1 did not finish"
    )
    assert "ValueError: ('/scratch', <object object>)" in result.notes[0]


def test_a_check_that_passes_without_points_says_why() -> None:
    """Only the hidden part of the test cell fails."""
    own = two_questions()
    assert (
        feedback.page(own, mark_task(task(own, "def f(x): return 1"))).count("all or nothing") == 1
    )
    assert "all or nothing" not in feedback.page(own, mark_task(task(own, "def f(x): return x")))


@pytest.mark.parametrize(
    ("rule", "name"),
    [
        ({"source": "source/ps1/problem1.ipynb"}, "ps1"),
        ({"source": "problem1.ipynb", "inputs": {"../source/ps1/problem1.ipynb": ""}}, "ps1"),
        ({"source": "homework/problem1.ipynb"}, "problem1"),
    ],
)
def test_nbgrader_names_an_assignment_by_its_folder(tmp_path: Path, rule: Any, name: str) -> None:
    """Outside nbgrader's layout, the notebook gives the name."""
    store = Store(tmp_path)
    write_policy(store, assignment="problem1", options=rule)
    result = Result("ada", "problem1", "", "graded", ())
    table = export.nbgrader([result], name=export.name_in_nbgrader(store))
    assert table.splitlines()[1].startswith(f"{name},")
