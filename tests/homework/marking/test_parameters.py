"""Each student gets their own parameters, and is graded with those that were released."""

from pathlib import Path

import pytest
from support import mini_assignment

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import AssignmentError, load
from k8sedu.homework.marking.marking import Settings, Task, mark_task
from k8sedu.homework.marking.parameters import UNKNOWN_PARAMETERS_FLAG, restore_released_parameters
from k8sedu.homework.reports.release import release
from k8sedu.homework.reports.visible import owner
from k8sedu.homework.submissions.owners import owner_of
from tests.homework.conftest import hand_in

SETTINGS = Settings(secret=mini_assignment.SECRET, unsandboxed=True)


@pytest.fixture(autouse=True)
def course_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def make_edition(size):
    mini_assignment.write(("random.randrange(20, 9000)", str(size)), ("half(7), 4", "half(7), 3"))
    return load(Path("mini.ipynb"))


def make_task(received, current, student="ada"):
    """Return a submission with 21 as the typed answer to `size + 1`."""
    answers = {"q1": "def half(size): return size // 2", "q2": "answer = 21"}
    notebook = hand_in(received, answers, student=student, seed=SETTINGS.seed("mini", student))
    return Task(
        "mini.ipynb",
        current.notebook.content,
        student,
        notebook.content,
        settings=SETTINGS,
        owner=owner_of(notebook),
    )


def test_a_release_has_the_seeds_with_which_it_is_graded():
    """It has the visible checks, but neither solutions nor hidden ones."""
    for path in release(make_edition(20), ["ada", "bob"], Path("out"), secret=SETTINGS.secret):
        student = path.parent.name
        assert owner(nb.read(path)) == (student, SETTINGS.seed("mini", student))
        text = path.read_text("utf-8")
        assert [code in text for code in ("half(10)", "half(7)", "// 2")] == [True, False, False]


def test_nothing_is_released_if_the_points_disagree():
    """Nbgrader would give other points than k8sedu."""
    mini_assignment.write(('earned("q1", 4)', 'earned("q1", 5)'))
    with pytest.raises(AssignmentError, match="q1-tests earns"):
        release(load(Path("mini.ipynb")), ["ada"], Path("out"), secret=SETTINGS.secret)
    assert not Path("out").exists()


def test_a_typed_answer_stays_right_when_the_parameters_change():
    """The released edition generates them."""
    first = make_edition(20)
    second = make_edition(30)
    (task,) = restore_released_parameters(second, [make_task(first, second)], lambda: [first])
    result = mark_task(task)
    assert (result.points, result.given, result.flags) == (6, {"size": 20}, ())


@pytest.mark.parametrize(("changed", "others"), [(1, 0), (2, 2)])
def test_an_unknown_setup_needs_a_majority_of_at_least_two(changed, others):
    """Otherwise, students could choose their own parameters."""
    current = make_edition(30)
    received = [make_edition(20)] * changed + [current] * others
    tasks = [make_task(edition, current, f"s{number}") for number, edition in enumerate(received)]
    tasks = restore_released_parameters(current, tasks, list)
    assert [task.remarks for task in tasks] == [(UNKNOWN_PARAMETERS_FLAG,)] * changed + [
        ()
    ] * others
    assert {task.given for task in tasks} == {None}
