"""A class keeps the meaning that `assert` had when it was released."""

from pathlib import Path

import pytest

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.marking import editions
from k8sedu.homework.marking.grade import task_of
from k8sedu.homework.marking.marking import Settings, mark_task
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports.release import make_student_notebook
from k8sedu.homework.submissions.roster import Submission
from tests.homework.proxies.assignments import UNSANDBOXED, assignment, points

SOLUTION = "def f(*_): return [1, 2]"
EQUALS = "assert f() == [1, 2]"


@pytest.mark.parametrize(
    ("other_test", "older_notebooks", "earned"),
    [
        (EQUALS, 3, 1),
        (EQUALS, 1, 0),  # one student has edited the metadata
        ("assert len(f()) > 1", 3, 0),  # these two were never compared as `check` does
        ("assert f(lambda: 1) == [1, 2]", 3, 0),
    ],
)
def test_the_majority_of_notebooks_decides(
    tmp_path: Path, other_test: str, older_notebooks: int, earned: int
) -> None:
    """A set equals a list only in a class of 0.4.0 in which it did."""
    own = assignment(SOLUTION, EQUALS, other_test)
    paths = [tmp_path / f"{number}.ipynb" for number in range(3)]
    for path in paths:
        data = make_student_notebook(own, student="ada", seed=1)
        data["cells"][1]["source"] = "def f(*_): return {1, 2}"
        if path in paths[:older_notebooks]:
            del data["metadata"]["k8sedu"]["homework"]["assert"]
        path.write_text(nb.to_text(data), encoding="utf-8")
    own = editions.apply_assert_semantics(own, Store(tmp_path / "results"), paths)
    task = task_of(own, Submission("ada", paths[0]), Settings(unsandboxed=UNSANDBOXED))
    assert points(mark_task(task))[0] == earned


@pytest.mark.parametrize("rule", [{}, {"older_asserts": True}, {"older_asserts": False}])
def test_stored_results_decide(tmp_path: Path, rule: dict[str, bool]) -> None:
    """Results without the rule are from 0.4.0. Correcting another test changes nothing."""
    store = Store(tmp_path)
    store.write_class("own", (), (), rule, {})
    editions.save_copy(store, assignment(SOLUTION, EQUALS, EQUALS))
    corrected = assignment(SOLUTION, EQUALS, "assert len(f()) > 1")
    own = editions.apply_assert_semantics(corrected, Store(tmp_path), ())
    assert own.has_older_asserts == rule.get("older_asserts", True)
