"""WebAssembly gives the same grades as the sandboxes of Linux, and names what it lacks."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from support.central import CENTRAL_ASSIGNMENTS, list_central_cases

from k8sedu.homework import sandbox
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.marking.doubts import list_doubtful_flags
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.reports import trial
from k8sedu.homework.reports.release import make_student_notebook
from k8sedu.homework.sandbox import Call, Cell, Job, Limits, Value, host
from k8sedu.homework.sandbox.causes import NARROW_INTEGERS
from k8sedu.homework.submissions.sources import find, list_built_in_assignments
from tests.homework.conftest import from_text, hand_in

pytestmark = pytest.mark.needs("webassembly")

PATIENT = Limits(cpu_s=100, wall_s=400, cell_s=100, call_s=100)


@pytest.fixture(scope="module", autouse=True)
def webassembly() -> Iterator[None]:
    """Use WebAssembly in all tests."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("K8SEDU_SANDBOX", "webassembly")
        sandbox.choose_kind()
        yield


def mistaken(path: Path) -> dict[str, str]:
    """Return the answers of a student with one misconception for each question."""
    beliefs = trial.misconceptions(trial.wrong_answers(path), path.stem)
    student = next(student for student in trial.students(beliefs, [7]) if student.beliefs)
    return {cell: text for name in student.beliefs for cell, text in beliefs[name][0].items()}


@pytest.mark.needs("sandbox")
@pytest.mark.parametrize("kind", ["right", pytest.param("wrong", marks=pytest.mark.nightly)])
@pytest.mark.parametrize(
    "assignment_name", list_central_cases(list_built_in_assignments(), CENTRAL_ASSIGNMENTS)
)
def test_a_shipped_assignment_gets_the_same_grade(
    assignment_name: str, kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The answers get the same result in every check, and the same notes."""
    times = {name: getattr(PATIENT, name) for name in ("cpu_s", "wall_s", "cell_s", "call_s")}
    monkeypatch.setattr(
        host, "clamp_limits", lambda limits, _: limits._replace(**times)
    )  # if it is busy
    path = find(assignment_name)
    assignment = load(path)
    answers = {cell.grade_id: cell.source for cell in assignment.notebook.cells if cell.solution}
    answers |= mistaken(path) if kind == "wrong" else {}
    if path.stem == "whole_raft":  # its other stages would take minutes here
        answers = {"q1": answers["q1"]}
    data = make_student_notebook(assignment, student="ada", seed=7)
    for cell in data["cells"]:
        name = cell["metadata"].get("nbgrader", {}).get("grade_id")
        cell["source"] = answers.get(name, cell["source"])
    submitted = nb.parse(nb.to_text(data).encode(), name="ada.ipynb")
    here = mark(assignment, submitted, student="ada", seed=7, unsandboxed=False)
    monkeypatch.delenv("K8SEDU_SANDBOX")
    assert here == mark(assignment, submitted, student="ada", seed=7, unsandboxed=False)


LACKS = """
def attempt(source):
    try:
        exec(source)
    except Exception:
        pass
attempt("import threading; threading.Thread(target=print).start()")
attempt("import pandas")
attempt("import no_such_package")
def hidden(command):
    return __import__("subprocess").run(command)
"""


def test_what_is_missing_is_named_even_if_the_code_hides_it() -> None:
    """That includes hidden calls, but not a package that no sandbox has."""
    job = Job((Cell("q", LACKS),), later=(Call("hidden", ("secret",)),))
    outcome = sandbox.run(job, limits=PATIENT)
    assert outcome.notes == tuple(
        f"the code needs {what}, which the WebAssembly sandbox lacks; grade this notebook on Linux"
        for what in ("threads", "the package pandas", "programs")
    )
    assert outcome.output == ""


@pytest.mark.parametrize("source", ["while True: pass", "def hidden():\n    while True: pass"])
def test_a_timeout_is_flagged(source: str) -> None:
    """The same code may be fast enough on Linux, so the grader is told, for a hidden call too."""
    job = Job((Cell("q", source),), later=(Call("hidden", ()),))
    (note,) = sandbox.run(job, limits=PATIENT._replace(cell_s=0.2, call_s=0.2)).notes
    assert note.startswith("the code timed out in the WebAssembly sandbox")


def test_numpy_and_ipython_work() -> None:
    """The optional packages that they look for cause no note, but NumPy's integers do."""
    cell = Cell("q", "import numpy as np\n%time total = np.linalg.norm([3, 4])", number=1)
    outcome = sandbox.run(Job((cell,), (Call("total"),), needs_ipython=True), limits=PATIENT)
    assert (outcome.answers, outcome.notes) == ((Value(5),), (NARROW_INTEGERS,)), outcome.output


@pytest.mark.parametrize(("factor", "is_doubt"), [(2, False), (2**30, True)])
def test_a_silent_overflow_unsettles_the_grade(factor: int, is_doubt: bool) -> None:
    """The answer is right on Linux."""
    answer = f"import numpy as np\ntotal = int((np.arange(5) * {factor}).sum())"
    test = f"assert total == {10 * factor}"
    assignment = from_text(
        f"# Sums\n```python q1\n{answer}\n```\n```python q1-tests 1 point\n{test}\n```"
    )
    result = mark(assignment, hand_in(assignment, {"q1": answer}), student="ada", seed=0)
    doubts = [f"sandbox: {NARROW_INTEGERS}"] if is_doubt else []
    assert list(list_doubtful_flags(result)) == list(result.flags) == doubts


def test_a_crash_is_flagged() -> None:
    """Otherwise, a fault of Pyodide would look like the student's."""
    outcome = sandbox.run(Job((Cell("q", "import os; os.abort()"),)), limits=PATIENT)
    assert (outcome.ended, "Python crashed" in "".join(outcome.notes)) == ("killed", True)


def test_an_error_of_32_bits_is_named() -> None:
    """Linux returns the length."""
    (note,) = sandbox.run(Job((Cell("q", "len(range(10**10))"),)), limits=PATIENT).notes
    assert "needs 64-bit sizes and integers" in note


OUTSIDE_PYTHON = """
import pyodide.code, pyodide_js
try:
    pyodide.code.run_js("1")
except Exception:
    copies = [pyodide_js._module.HEAP8.slice() for _ in range(50)]
    __import__("time").sleep(60)
"""


def test_memory_outside_python_counts() -> None:
    """Python cannot write JavaScript, but it can make Pyodide's functions allocate memory."""
    limits = PATIENT._replace(memory_bytes=100 * 1024**2)
    assert sandbox.run(Job((Cell("q", OUTSIDE_PYTHON),)), limits=limits).ended == "memory"


def test_the_causes_that_linux_names_are_named() -> None:
    """Emscripten has other error numbers."""
    sources = ("open('/home/ada/rain.csv')", "open('large', 'wb').write(bytes(10**7))", "input()")
    outcome = sandbox.run(Job(tuple(map(Cell, "abc", sources, strict=False))), limits=PATIENT)
    words = ("outside its own folder", "files_mb", "no keyboard")
    assert all(word in note for word, note in zip(words, outcome.notes, strict=True))
