"""Every remark that could change a student's points keeps the grade out of the export."""

import json
from pathlib import Path

import pytest

from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment import notebook as nb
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
    assert "s2: nothing was submitted, but the file of 'homework' matches" in grade(
        f"first {CLASS}"
    )
    assert exported() == {"s1": 12}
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
