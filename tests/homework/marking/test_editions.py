"""Tests for an assignment that is corrected in the middle of the term."""

import json
from pathlib import Path

import pytest
from support.mini_assignment import SECRET, grade, marks, write

from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.seeds import seed
from tests.homework.conftest import hand_in

CLASS = ("ada", "bo", "chen", "dara")


@pytest.fixture(autouse=True)
def class_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Release the assignment; all students type the number that they computed for question 2."""
    monkeypatch.chdir(tmp_path)
    Path("course.secret").write_bytes(SECRET)
    write()
    assignment = load(Path("mini.ipynb"))
    for student in CLASS:
        number = seed(SECRET, "mini", student)
        size = assignment.namespace(student=student, seed=number)["given"]["size"]
        answers = {"q1": "def half(size):\n    return size // 2", "q2": f"answer = {size + 1}"}
        path = Path("in", student, "mini.ipynb")
        path.parent.mkdir(parents=True)
        path.write_bytes(hand_in(assignment, answers, student=student, seed=number).content)


def test_a_corrected_check_counts_from_the_next_call() -> None:
    """One sentence names the previous version, with which the class can be graded again. The table
    has the change.
    """
    grade()
    assert marks() == ["4.0"] * 4
    write(("half(7), 4", "half(7), 3"))
    told = grade()
    assert (
        "mini.ipynb is not the version used in the last run, so everything is graded again" in told
    )
    assert "changed points: ada (4 → 6), bo (4 → 6), chen (4 → 6), dara (4 → 6)" in told
    assert (marks(), marks("change")) == (["6.0"] * 4, ["6 instead of 4"] * 4)
    previous = told.partition("use --assignment ")[2].split()[0]
    told = grade()
    assert "4 graded earlier" in told
    assert "changed points" not in told
    assert marks("change") == ["6 instead of 4"] * 4
    grade("--assignment", previous)
    assert marks() == ["4.0"] * 4
    assert f"--assignment {previous}" in grade()


def test_a_notebook_that_was_only_opened_has_not_changed() -> None:
    """Jupyter writes outputs and counts into the file, and nothing is graded again."""
    grade()
    data = json.loads(Path("mini.ipynb").read_text())
    data["cells"][1] |= {"execution_count": 3}
    Path("mini.ipynb").write_text(json.dumps(data, indent=1))
    told = grade()
    assert "4 graded earlier" in told
    assert "version" not in told


def test_one_student_can_be_graded_with_the_correction_first() -> None:
    """The others follow with the next call."""
    grade()
    write(("half(7), 4", "half(7), 3"))
    assert "run `grade` without --student and --question" in grade("--student", "bo")
    assert marks() == ["4.0", "6.0", "4.0", "4.0"]
    grade()
    assert marks() == ["6.0"] * 4


@pytest.mark.parametrize("graded", [True, False])
def test_students_keep_the_parameters_that_they_were_given(*, graded: bool) -> None:
    """A typed answer is compared with them, whether the class was graded before or not. A student
    who changes the locked cell alone gains nothing.
    """
    if graded:
        grade()
    path = Path("in/ada/mini.ipynb")
    own = path.read_text().replace("random.randrange(20, 9000)", "1")
    path.write_text(own.replace('"answer = ', '"answer = 2 # '))
    write(("randrange(20, 9000)", "randrange(20, 9000) + 7"))
    told = grade()
    assert marks("q2") == ["0.0", "2.0", "2.0", "2.0"]
    names = "ada, bo, chen and 1 more" if graded else "bo, chen, dara"
    assert f"the parameters in the notebooks of {names} count" in told
    is_told = "unsettled: ada: the locked cell with the parameters is not the one" in told
    assert is_told != graded
