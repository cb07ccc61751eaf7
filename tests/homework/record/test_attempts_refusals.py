"""A file that the grader refuses never displaces work, and never makes it late."""

import json
import shutil
import zipfile
from pathlib import Path

import pytest

from k8sedu.homework.assignment.notebook import digest_of
from k8sedu.homework.exchange import RECEIPT, address_pages
from k8sedu.homework.marking.refusals import Screen
from k8sedu.homework.record.not_counted import EARLIER_WORK
from k8sedu.homework.reports.autograder import find_stored_marks
from tests.homework.record import course
from tests.homework.record.course import (
    LATE_RULE,
    NO_NOTEBOOK,
    ONLY_ODD,
    RIGHT,
    WRONG_NOTEBOOKS,
    call,
    exported,
    grade,
    make_notebook,
    name_attempt,
    number_of,
    points,
    submit,
    submit_wrong,
    write_wrong_notebook,
)
from tests.homework.record.sample_facts import add_graded, make_class, result_of

ON_TIME = "2026-11-01 10:00 UTC"
LATE = "2026-11-05 10:00 UTC"
OPTIONS = f"--assignment quorum.ipynb --students class.csv {LATE_RULE}"


def expect_earlier_work_to_count():
    assert points()["s1"] == 12
    assert "s1" not in exported()
    call("manual settle grades.csv --as-is")
    assert exported()["s1"] == 12


@pytest.mark.parametrize("kind", [*WRONG_NOTEBOOKS, *NO_NOTEBOOK])
def test_a_late_wrong_file_leaves_the_points_and_unsettles_them(kind):
    """Withdrawing it settles the grade, also when everything is graded again."""
    submit("s1")
    grade(f"first {OPTIONS}")
    submit_wrong("s1", kind)
    assert "so an earlier one counts for now" in grade("second")
    assert points()["s1"] == 12
    assert "s1" not in exported()
    call(f"manual withdraw grades.csv {number_of('s1', 'in second')}")
    grade("second --regrade")
    assert exported()["s1"] == 12


def test_accepting_one_wrong_file_does_not_accept_the_next():
    """The next one may be real work that is damaged."""
    submit("s1")
    grade(f"first {OPTIONS}")
    for kind in ("lesson", "handout"):
        shutil.rmtree("second", ignore_errors=True)
        submit_wrong("s1", kind)
        grade("second")
        expect_earlier_work_to_count()
    grade("second --regrade")
    assert exported()["s1"] == 12


@pytest.mark.parametrize("kind", ["lesson", "shared question", "handout"])
def test_the_wrong_file_may_be_graded_first(kind):
    """The work counts as soon as it is recorded."""
    submit_wrong("s1", kind)
    grade(f"second {OPTIONS}")
    submit("s1")
    grade("first")
    expect_earlier_work_to_count()


@pytest.mark.parametrize("is_collected", [False, True])
@pytest.mark.parametrize("work", [make_notebook(RIGHT, "failures = 2"), None], ids=["bare", "own"])
@pytest.mark.parametrize("kind", ["unrelated code", "handout"])
def test_one_download_with_both_attempts_is_like_two(kind, work, is_collected):
    """`collect` keeps what only the grader can judge, such as work without any metadata."""
    work = work or course.students_notebook("s1", RIGHT, "")
    name_attempt("raw", "s1", ON_TIME).write_bytes(work)
    write_wrong_notebook(name_attempt("raw", "s1", LATE), kind)
    if is_collected:
        call("collect raw -o sorted --students class.csv --assignment quorum")
    for _ in range(2):
        grade(f"{'sorted' if is_collected else 'raw'} {OPTIONS}")
    assert "does not count" in call("explain grades.csv s1").split("submissions:")[1]
    assert call("explain grades.csv s1").count("\n  #") == 2
    expect_earlier_work_to_count()


def test_a_wrong_file_beside_the_work_is_ignored():
    """It does not matter that the wrong file has the assignment's name."""
    submit_wrong("s1", "unrelated code", at=ON_TIME)
    Path("second/s1/quorum/mine.ipynb").write_bytes(make_notebook(RIGHT, "failures = 2"))
    assert "also has quorum.ipynb" in grade(f"second {OPTIONS}")  # a written answer is missing
    call("manual settle grades.csv --kind file --as-is")
    assert exported()["s1"] == 12


@pytest.mark.parametrize("later", [make_notebook(ONLY_ODD, "failures = 2"), None])
def test_later_work_counts_even_if_it_is_worse(later):
    """That includes a handout whose answers are in other cells."""
    submit("s1")
    grade(f"first {OPTIONS}")
    submit_wrong("s1", "handout", at="2026-11-01 11:00 UTC")
    path = Path("second/s1/quorum/quorum.ipynb")
    handout = json.loads(path.read_bytes())
    handout["cells"] += json.loads(make_notebook(ONLY_ODD, "failures = 2"))["cells"]
    path.write_bytes(later or json.dumps(handout).encode())
    grade("second")
    assert exported()["s1"] == 2


def test_another_part_of_the_same_assignment_is_a_wrong_file():
    """Each part has its own table."""
    for question in ("q1", "q2"):
        call(f"release quorum.ipynb --student s1 --questions {question} -o {question}")
    handout = json.loads(Path("q1/s1/quorum-q1.ipynb").read_bytes())
    handout["cells"] += json.loads(make_notebook(RIGHT))["cells"]
    Path("q1/s1/quorum-q1.ipynb").write_text(json.dumps(handout))
    grade("q1")
    assert "belongs to the assignment 'quorum-q2'" in grade("q2")
    assert (points()["s1"], exported()) == (10, {})


def write_times(**times):
    rows = [f"{student},{times.get(student, '')}\n" for student in course.STUDENTS]
    Path("times.csv").write_text("student,handed in\n" + "".join(rows))
    return "--students times.csv"


@pytest.mark.parametrize("way", ["list", "list afterward", "option"])
@pytest.mark.parametrize("kind", ["lesson", "no bytes"])
def test_work_without_a_time_does_not_get_that_of_a_wrong_file(kind, way):
    """The time may come from a class list, as in Moodle, or from a grader."""
    submit("s1", at="")
    grade(f"first {OPTIONS}")
    submit_wrong("s1", kind, at="")
    if way == "option":
        grade(f"second --handed-in s1 '{LATE}'")
    elif way == "list":
        grade(f"second {write_times(s1=LATE)}")
    else:
        grade("second")
        grade(write_times(s1=LATE))
    expect_earlier_work_to_count()


@pytest.mark.parametrize("kind", ["handout", "photo"])
def test_a_teammates_late_wrong_file_does_not_make_the_group_late(kind):
    """Each member's row has the time of their own upload."""
    submit("s2", at="")
    submit_wrong("s1", kind, folder="first", at="")
    times = write_times(s1=LATE, s2=ON_TIME)
    grade(f"first {times} {LATE_RULE} {course.write_groups(red='s1 s2')}")
    expect_earlier_work_to_count()


def test_the_feedback_is_returned_for_the_wrong_file_and_says_what_counts():
    """The folder of nbgrader has only the last upload."""
    submit("s1")
    grade(f"first {OPTIONS}")
    submit_wrong("s1", "lesson")
    Path("second/s1/quorum", RECEIPT[1]).touch()
    grade("second")
    call("feedback grades.csv -o feedback/quorum")
    assert address_pages(Path("second"), Path("feedback"), "quorum") == []
    assert EARLIER_WORK.en in Path("feedback/s1/quorum/quorum.html").read_text(encoding="utf-8")


def test_gradescope_gives_the_earlier_points_for_the_wrong_file():
    """Another student who uploads the same lesson does not get these points."""
    submit("s1")
    grade(f"first {OPTIONS}")
    submit_wrong("s1", "lesson")
    grade("second")
    call(f"manual withdraw grades.csv {number_of('s1', 'in second')}")
    call("export gradescope-autograder grades.csv")
    with zipfile.ZipFile("autograder.zip") as archive:
        marks = json.loads(archive.read("homework/marks.json"))
    lesson = digest_of(course.list_wrong_notebooks()["lesson"])
    assert find_stored_marks(marks, lesson, ["Ada Zhou"])["score"] == 12
    assert find_stored_marks(marks, lesson, ["Bob Braun"]) is None


def test_a_refusal_that_only_a_verdict_has_recorded_counts_too():
    """Releases up to 0.8.0 wrote such records, and `export` may be the next command."""
    facts = make_class()
    add_graded(facts, "work", 1)
    add_graded(facts, "lesson", 5, status="refused", notes=("it is a lesson",), questions=())
    assert result_of(facts).points == 6
    assert "(it is a lesson)" in result_of(facts).unsettled[0]


def test_grading_again_finds_a_wrong_file_that_was_recorded_as_work(monkeypatch):
    """Releases up to 0.8.0 graded an unanswered handout. The download is not needed again."""
    submit("s1")
    submit_wrong("s1", "handout")
    with monkeypatch.context() as earlier_release:
        earlier_release.setattr(Screen, "find_refusal", lambda *_: "")
        grade(f"first {OPTIONS}")
        grade("second")
    assert points()["s1"] == 0
    assert "changed points: s1 (0 → 12)" in grade()
    expect_earlier_work_to_count()


@pytest.mark.parametrize(
    "name",
    [
        "_71_501_lecture 3.ipynb",
        "Ada Zhou_71_assignsubmission_file/lecture 3.ipynb",
        ". Zhou_71_assignsubmission_file/lecture 3.ipynb",
        "_71_assignsubmission_file/lecture 3.ipynb",
        "Quorums_s1_attempt_2026-11-01-10-00-00_lecture 3.ipynb",
    ],
)
def test_a_refusal_names_the_file_as_the_student_did(name):
    """`collect` renames it. The platform's name for Ada may be empty, or begin with a dot."""
    Path("class.csv").write_text("Identifier,SID,Canvas user id\nParticipant 71,s1,71\n")
    write_wrong_notebook(Path("download", name), "cut off")
    call("collect download --students class.csv --assignment quorum")
    grade("submissions --assignment quorum.ipynb --students class.csv", None)
    call("feedback grades.csv")
    assert '"note">lecture 3.ipynb ' in Path("feedback/s1.html").read_text("utf-8")
