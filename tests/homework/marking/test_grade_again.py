"""Which notebooks a second run of `grade` checks again. No notebook runs in these tests."""

from concurrent.futures import Executor, Future
from datetime import UTC, datetime

import pytest

from k8sedu.homework.assignment.seeds import seed
from k8sedu.homework.marking.grade import RegradeSelection, grade, is_up_to_date
from k8sedu.homework.marking.late import LatePolicy
from k8sedu.homework.marking.marking import Settings, Task, mark_task
from k8sedu.homework.marking.results import CheckResult, QuestionResult
from k8sedu.homework.record.facts import Verdict
from k8sedu.homework.record.store import Store
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.submissions.owners import Owner
from k8sedu.homework.submissions.roster import NOTHING, Submission
from tests.homework.conftest import from_text, hand_in
from tests.homework.record.course import TEXT
from tests.homework.record.sample_facts import make_result

SETTINGS = Settings(secret=b"a secret for the tests")
UNCHECKED = CheckResult(
    "", hidden=False, points=0, max=1, fault=Remark("no time", Kind.NOT_CHECKED)
)


class FixedPoints(Executor):
    """Gives each question the same points, so that a grade shows which run it is from."""

    def __init__(self, points):
        self.check = CheckResult("", hidden=False, points=points, max=2)

    def submit(self, _function, task):
        """Return a finished verdict."""
        questions = tuple(QuestionResult(name, "", 2, (self.check,)) for name in ("q1", "q2"))
        future = Future()
        future.set_result(
            make_result(task.student, questions=questions, edition=task.edition, seed=task.seed)
        )
        return future


@pytest.fixture(scope="module")
def assignment():
    return from_text(TEXT.replace("SIZE", "4"))


@pytest.fixture
def grade_again(assignment, tmp_path):
    """Ada and Bob have 1 point for each question, and get 2 for each that is checked again."""
    store = Store(tmp_path / "grades.results")
    submissions = []
    for student in ("ada", "bob"):
        path = tmp_path / student / "own.ipynb"
        path.parent.mkdir()
        path.write_bytes(hand_in(assignment, {}, student=student).content)
        submissions.append(Submission(student, path, submitted=datetime(2026, 11, 3, tzinfo=UTC)))
    grade(assignment, submissions, store, SETTINGS, executor=FixedPoints(1))

    def run(settings=SETTINGS, edition=assignment, **options):
        graded = grade(edition, submissions, store, settings, executor=FixedPoints(2), **options)
        return [result.points for result in graded.results], graded.kept

    return run


@pytest.mark.parametrize(
    ("options", "points", "kept"),
    [
        ({}, [2, 2], 2),
        ({"regrade": True}, [4, 4], 0),
        ({"again": RegradeSelection(students=("bob",))}, [2, 4], 1),
        ({"again": RegradeSelection(questions=("q2",))}, [3, 3], 0),
    ],
)
def test_only_what_is_selected_is_checked_again(grade_again, options, points, kept):
    """The progress counts every student once."""
    reported = []
    assert grade_again(progress=reported.append, **options) == (points, kept)
    assert sorted(result.student for result in reported) == ["ada", "bob"]


def test_a_new_late_rule_changes_grades_without_a_run(grade_again):
    """A corrected test needs one."""
    policy = LatePolicy(datetime(2026, 11, 2, tzinfo=UTC), per_day=25)
    assert grade_again(SETTINGS._replace(policy=policy)) == ([1.5, 1.5], 2)
    assert grade_again(edition=from_text(TEXT.replace("SIZE", "5"))) == ([4, 4], 0)


@pytest.mark.parametrize(
    "change",
    [
        {"edition": "older"},
        {"status": "failed"},
        {"sandboxed": False},
        {"seed": 1},
        {"given": {"size": 3}},
        {"flags": (Remark("busy", Kind.BUSY_MACHINE),)},
        {"questions": (QuestionResult("q1", "", 1, (UNCHECKED,)),)},
    ],
)
def test_a_verdict_holds_only_for_a_complete_run_under_the_same_conditions(change):
    """These are the edition, the parameters and the sandbox."""
    task = Task("quorum.ipynb", b"tests", "ada", b"answers", settings=SETTINGS)
    result = make_result(edition=task.edition, seed=task.seed)
    assert is_up_to_date([Verdict(result=result)], task)
    assert not is_up_to_date([Verdict(result=result._replace(**change))], task)


def test_a_student_cannot_choose_a_seed():
    """A notebook keeps the seed with which it was released, even if the file was renamed."""
    task = Task("quorum.ipynb", b"", "ada", b"", settings=SETTINGS)
    own_seed = seed(SETTINGS.secret, "quorum", "ada")
    older_seed = seed(SETTINGS.secret, "week1", "ada")
    assert task._replace(owner=Owner("ada", 123, "quorum", named="ada")).seed == own_seed
    assert task._replace(owner=Owner("ada", older_seed, "week1", named="ada")).seed == older_seed
    assert SETTINGS.seed("quorum", "bob") != own_seed
    shared = SETTINGS._replace(one_for_all=True)
    assert shared.seed("quorum", "ada") == shared.seed("quorum", "bob")


@pytest.mark.parametrize(
    ("content", "fault", "status"),
    [
        (None, NOTHING, "missing"),
        (None, "nothing.zip is damaged", "refused"),
        (b"\x89PNG", "", "refused"),
    ],
)
def test_missing_work_differs_from_refused_work(assignment, content, fault, status):
    """Both have no points, and a note that says why."""
    result = mark_task(Task("own.ipynb", assignment.notebook.content, "ada", content, fault))
    assert (result.status, result.points, result.max, len(result.notes)) == (status, 0, 16, 1)
