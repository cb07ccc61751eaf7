"""Every remark that could change a student's points keeps the grade out of the export."""

import json
import os
import shutil
import zipfile
from pathlib import Path

import pytest

from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.checking import Finding, Report
from tests.homework.record import course
from tests.homework.record.course import (
    LATE_RULE,
    ONLY_ODD,
    RIGHT,
    call,
    exported,
    grade,
    set_points,
    students_notebook,
    submit,
    submit_wrong,
    write_groups,
)

CLASS = "--students class.csv"
ATTEMPT = "Quorums_s1_attempt_2026-11-01-10-00-00"
NEW_QUESTION = """
## 3. Votes

```python q3
votes = 3
```

```python q3-tests 5 points
assert votes == 3
```
"""
NEW_WRITTEN_ANSWER = """
```markdown q2-more 1 point
### BEGIN SOLUTION
- 1: names a partition
### END SOLUTION
```
"""


def settle(words, code=0):
    return call(f"manual settle grades.csv {words}", code)


def replace_assignment(text):
    Path("quorum.ipynb").write_text(nb.to_text(drafts.notebook(text.replace("SIZE", "4"))))


def test_a_classmates_notebook_counts_only_after_a_decision():
    """The doubt disappears while the two are in one group."""
    submit("s1")
    submit("s2", owner="s1")
    assert "made for 's1' and submitted by 's2' [owner]" in grade(f"first {CLASS}")
    assert exported() == {"s1": 12}
    grade(write_groups(red="s1 s2"))
    assert exported() == {"s1": 12, "s2": 12}
    grade(write_groups(red="s1", blue="s2"))
    settle("--kind owner --reject")
    assert exported() == {"s1": 12, "s2": 0}


def test_the_notebook_of_a_student_outside_the_class_is_a_doubt():
    """The other notebooks show that the class list has the ids of the release."""
    submit("s1")
    submit("s2", owner="dropped")
    grade(f"first {CLASS}")
    assert exported() == {"s1": 12}


def test_one_command_settles_one_kind_of_doubt():
    """The other kinds stay, and grading again keeps the decision."""
    submit("s1", f"### BEGIN SOLUTION\n{RIGHT}\n### END SOLUTION")
    submit_wrong("s2", "cut off", folder="first")
    assert "--kind KIND --as-is, where KIND is copy or file" in grade(f"first {CLASS}")
    assert exported() == {}
    assert "nothing was settled" in settle("--kind order --as-is")
    assert "unknown kind 'files', expected one of owner" in settle("--kind files --as-is", 2)
    assert "needs a student or --kind" in settle("--reject", 2)
    settle("--kind file --as-is")
    assert exported() == {"s2": 0}
    settle("--kind copy --as-is")
    grade("--regrade")
    assert exported() == {"s1": 12, "s2": 0}


def test_an_accepted_doubt_returns_with_another_notebook():
    """A decision covers only what the grader has seen."""
    submit("s1", f"### BEGIN SOLUTION\n{ONLY_ODD}")
    grade("first")
    settle("--as-is")
    submit("s1", f"### BEGIN SOLUTION\n{RIGHT}", folder="second", at="2026-11-01 11:00 UTC")
    grade("second")
    assert exported() == {}


@pytest.mark.parametrize(
    ("text", "question"),
    [
        (course.TEXT + NEW_QUESTION, "q3"),
        (course.TEXT + NEW_WRITTEN_ANSWER, "q2"),
        (course.TEXT.replace("failures", "crashes").replace("2. Why", "2. Crashes"), "q2"),
    ],
    ids=["question", "written answer", "replaced question"],
)
@pytest.mark.parametrize("has_metadata", [True, False])
def test_a_question_that_was_added_later_needs_a_decision(text, question, has_metadata):
    """Points for everyone are such a decision."""
    submit("s1")
    if not has_metadata:
        path = Path("first/s1/quorum/quorum.ipynb")
        path.write_text(json.dumps(json.loads(path.read_text()) | {"metadata": {}}))
    replace_assignment(text)
    output = grade("first --assignment quorum.ipynb")
    assert f"unsettled: s1: the notebook has no cells for {question};" in output
    assert exported() == {}
    set_points(f"everyone {question} 0")
    assert exported() == {"s1": 12 if question == "q3" else 10}


def test_a_corrected_text_or_test_is_no_doubt():
    """The student was asked the same question."""
    submit("s1", ONLY_ODD)
    replace_assignment(course.TEXT.replace("1. Quorum", "1. A quorum").replace("== 3", "== 2 + 1"))
    grade("first")
    assert exported() == {"s1": 2}


def test_a_file_without_a_student_holds_back_the_students_without_a_file():
    """Renaming the file settles the grade."""
    submit("s1")
    Path("first/homework.ipynb").write_bytes(students_notebook("everyone", RIGHT, ""))
    assert "s2: the file of 'homework' matches" in grade(f"first {CLASS}")
    assert exported() == {}
    Path("first/homework.ipynb").rename("first/s2.ipynb")
    grade("first")
    assert exported() == {"s1": 12, "s2": 12}


def test_what_collect_notices_reaches_the_grade():
    """The remark ends when a grader replaces the notebook."""
    Path("download/s1").mkdir(parents=True)
    Path("download/s1/quorum.ipynb").write_bytes(students_notebook("s1", ONLY_ODD, ""))
    Path("download/s1/final.ipynb").write_bytes(students_notebook("s1", RIGHT, ""))
    submit("s2", folder="download")
    call(f"collect download {CLASS} -o sorted")
    assert "s1: quorum.ipynb counts, not final.ipynb" in grade(f"sorted {CLASS}")
    assert exported() == {"s2": 12}
    Path("sorted/s1/quorum/quorum.ipynb").write_bytes(students_notebook("s1", RIGHT, ""))
    grade("sorted")
    assert exported() == {"s1": 12, "s2": 12}


def test_an_unknown_time_is_a_doubt_only_if_it_may_cost_points():
    """A deadline without a penalty changes no grade."""
    submit("s1", at="")
    grade("first --due 2026-11-02 --zone UTC")
    assert exported() == {"s1": 12}
    assert "the submission time is unknown" in grade(LATE_RULE)
    assert exported() == {}
    grade("--handed-in s1 '2026-11-03 10:00'")
    assert exported() == {"s1": 10.8}


@pytest.mark.parametrize("is_collected", [False, True])
@pytest.mark.parametrize(
    ("name", "why", "is_held"),
    [
        ("answer 2.pdf", "", True),
        ("q2.py", "", True),
        ("answer 2.pdf", "See the attached file.", True),
        ("quorum.pdf", "", False),
        ("votes.csv", "", False),
    ],
)
def test_another_file_may_have_a_missing_answer(name, why, is_held, is_collected):
    """A printout of the notebook does not, and neither does a table."""
    Path("canvas").mkdir()
    Path("canvas/s1_11_901_quorum.ipynb").write_bytes(students_notebook("s1", RIGHT, why))
    Path(f"canvas/s1_11_902_{name}").write_text("failures = 2")
    if is_collected:
        call(f"collect canvas {CLASS} -o sorted")
    output = grade(f"{'sorted' if is_collected else 'canvas'} {CLASS}")
    assert (f"unsettled: s1: the submission also has {name}," in output) is is_held
    assert ("s1" not in exported()) is is_held
    set_points("s1 q2-why 4")
    assert exported()["s1"] == 16


def test_collect_prefers_any_notebook_with_answers_to_the_handout():
    """The student has worked in a new notebook, and has sent both."""
    submit_wrong("s1", "handout", folder="download")
    Path("download/s1/Untitled.ipynb").write_bytes(course.make_notebook(RIGHT, "failures = 2"))
    submit("s2", folder="download")
    call(f"collect download {CLASS} -o sorted")
    grade(f"sorted {CLASS}")
    assert exported() == {"s1": 12, "s2": 12}


def test_a_checkpoint_matters_if_the_notebook_is_blank():
    """The student may have overwritten the work with the handout."""
    submit_wrong("s1", "handout", folder="first")
    checkpoint = Path("first/s1/quorum/.ipynb_checkpoints/quorum-checkpoint.ipynb")
    checkpoint.parent.mkdir()
    checkpoint.write_bytes(students_notebook("s1", RIGHT, ""))
    assert "unsettled: s1: the submission also has quorum-checkpoint.ipynb" in grade("first")


def test_a_check_that_the_solution_fails_is_a_doubt():
    """It holds back only those who fail it, until the test is corrected."""
    submit("s1", RIGHT)
    submit("s2", "def quorum(size): return 4")
    replace_assignment(course.TEXT.replace("== 3", "== 4"))
    assert "unsettled: s1: the reference solution fails a check of q1" in grade("first")
    assert exported() == {"s2": 12}
    replace_assignment(course.TEXT)
    grade()
    assert exported() == {"s1": 12, "s2": 2}


def test_a_stray_file_may_be_a_resubmission():
    """Settling the file settles everyone. A student with all points has nothing to gain."""
    submit("s1", ONLY_ODD)
    Path("first/final.ipynb").write_bytes(students_notebook("everyone", RIGHT, ""))
    submit("s2", RIGHT, why="They overlap.")
    grade(f"first {CLASS}")
    set_points("s2 q2-why 4")
    assert exported() == {"s2": 16}
    settle("final --as-is")
    assert exported() == {"s1": 2, "s2": 16}


def test_a_stray_file_stops_the_export_of_a_class_without_a_list():
    """Only the export has a class list, so only it can notice the file."""
    Path("first").mkdir()
    for name, q1 in (("s1", ONLY_ODD), ("corrected", RIGHT)):
        Path(f"first/{name}.ipynb").write_bytes(students_notebook("everyone", q1, ""))
    grade("first")
    assert "the files of corrected match no listed" in call(f"export canvas grades.csv {CLASS}", 1)
    call(f"export canvas grades.csv {CLASS} --unfinished")


@pytest.mark.parametrize("edited", ["quorum.md", "size.txt"])
def test_the_export_waits_for_a_correction(edited):
    """The Markdown source and the data belong to the assignment."""
    text = course.TEXT.replace("SIZE", "int(open('size.txt').read())")
    Path("size.txt").write_text("4")
    Path("quorum.md").write_text(text)
    call("new quorum.md --force")
    submit("s1", ONLY_ODD)
    grade("first")
    assert exported() == {"s1": 2}
    os.utime("quorum.ipynb", (0, 0))
    Path(edited).write_text("5" if edited == "size.txt" else text.replace("read())", "read()) + 1"))
    assert "has changed" in call("export canvas grades.csv", 1)
    call("new quorum.md")
    grade()
    assert exported() == {"s1": 12}


def test_a_submission_time_in_the_future_is_refused():
    """A wrong year would cost all points."""
    submit("s1")
    assert "expected a time in the past" in grade("first --handed-in s1 2226-11-01", 2)


@pytest.mark.parametrize(
    ("name", "text", "is_held"),
    [
        (f"{ATTEMPT}.txt", "Submission Field:\nThey overlap.\n\nComments:", True),
        (f"{ATTEMPT}.txt", "Submission Field:\nThere is no student submission text data.", False),
        ("s1_5_assignsubmission_onlinetext/onlinetext.html", "<p>They overlap.</p>", True),
    ],
)
def test_a_text_that_was_typed_on_the_platform_may_have_an_answer(name, text, is_held):
    """Blackboard writes its receipt even if the student has typed nothing."""
    notebook = (
        f"{ATTEMPT}_quorum.ipynb" if ATTEMPT in name else "s1_5_assignsubmission_file/q.ipynb"
    )
    with zipfile.ZipFile("download.zip", "w") as archive:
        archive.writestr(notebook, students_notebook("s1", RIGHT, ""))
        archive.writestr(name, text)
    call("collect download.zip -o sorted")
    assert ("s1: the submission also has a text that was typed" in grade("sorted")) is is_held
    assert exported() == ({} if is_held else {"s1": 12})


def test_a_download_that_was_only_collected_holds_back_its_students():
    """The student who has sent nothing new is exported."""
    for student in course.STUDENTS:
        submit(student, ONLY_ODD)
    grade("first")
    submit("s1", RIGHT, at="2026-11-01 11:00 UTC")
    shutil.move("first", "download")
    call("collect download -o sorted")
    assert exported() == {"s2": 2}
    grade("sorted")
    assert exported() == {"s1": 12, "s2": 2}


@pytest.mark.parametrize(("content", "is_held"), [(b"4\r\n", False), (b"size;4", True)])
def test_a_changed_data_file_may_explain_a_failure(content, is_held):
    """Other line ends are not a change."""
    Path("size.txt").write_text("4\n")
    replace_assignment(course.TEXT.replace("SIZE", "int(open('size.txt').read())"))
    submit("s1", ONLY_ODD)
    Path("first/s1/quorum/size.txt").write_bytes(content)
    assert ("unsettled: s1: the submitted size.txt differs" in grade("first")) is is_held


def test_a_saved_pass_is_noticed_in_a_check_of_one_line():
    """`release` shortens a test cell that has a single check."""
    text = course.TEXT.replace("assert quorum(SIZE) == 3", 'check("even", lambda: quorum(4), 3)')
    replace_assignment(text)
    call("release quorum.ipynb --student s1")
    path = Path("release/s1/quorum.ipynb")
    notebook = json.loads(path.read_text().replace("raise NotImplementedError()", "import at_home"))
    for cell in notebook["cells"]:
        if "earns=" in "".join(cell["source"]):
            html = Report("q1", (Finding("even", ""),))._repr_html_()
            cell["outputs"] = [{"data": {"text/html": [html]}}]
    path.write_text(json.dumps(notebook))
    assert "unsettled: s1: the saved output shows that the visible checks of q1" in grade("release")
