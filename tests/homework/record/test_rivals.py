"""A notebook never replaces another one silently if that may be wrong."""

from dataclasses import replace
from itertools import permutations
from pathlib import Path
from random import Random

import pytest

from k8sedu.homework.record.facts import Facts, Release
from k8sedu.homework.record.grades import derive_grade
from k8sedu.homework.record.store import Store
from tests.homework.record import course
from tests.homework.record.course import (
    LATE_RULE,
    ONLY_ODD,
    RIGHT,
    call,
    exported,
    grade,
    name_attempt,
    points,
    students_notebook,
    submit,
)

CLASS = "--students class.csv"


def write_worthless_notebook(path, student="s1"):
    notebook = students_notebook(student, "def quorum(size): pass", "")
    path.write_bytes(notebook.replace(b"failures = 2", b"failures = 0"))


def upload_to_canvas(folder, attachment, q1):
    Path(folder).mkdir()
    path = Path(folder, f"zhouada_11_{attachment}_quorum.ipynb")
    path.write_bytes(students_notebook("s1", q1, ""))


def settle(words):
    return call(f"manual settle grades.csv {words}")


@pytest.mark.parametrize("order", list(permutations(["monday", "tuesday", "friday"])), ids="-".join)
def test_canvas_attachment_numbers_settle_the_order(order):
    """The numbers are compared as numbers, and survive `collect`."""
    upload_to_canvas("monday", 998, ONLY_ODD)
    upload_to_canvas("tuesday", 999, ONLY_ODD + " ")
    upload_to_canvas("friday", 1000, RIGHT)
    for folder in order:
        call(f"collect {folder} {CLASS} -o {folder}-sorted")
        grade(f"{folder}-sorted {CLASS}")
    assert exported() == {"s1": 12, "s2": 0}


@pytest.mark.parametrize(("option", "expected"), [("--as-is", 2), ("--reject", 12)])
def test_downloads_of_unknown_order_wait_for_a_decision(option, expected):
    """One command chooses either download for the whole class."""
    for student in course.STUDENTS:
        submit(student, RIGHT, at="")
        submit(student, ONLY_ODD, folder="second", at="")
    grade("first")
    output = grade("second")
    reason = "the notebook in second counts, but the one in first may have been submitted later"
    assert f"unsettled: s1, s2: {reason} [order]" in output
    assert exported() == {}
    settle(f"--kind order {option}")
    assert exported() == {"s1": expected, "s2": expected}


def test_an_unknown_order_does_not_matter_if_the_points_are_equal():
    """No decision could change the grade."""
    submit("s1", RIGHT, at="")
    submit("s1", RIGHT, folder="second", at="", helper="import math")
    grade("first")
    grade("second")
    assert exported() == {"s1": 12}


@pytest.mark.parametrize("order", ["first second", "second first", "both"])
@pytest.mark.parametrize(("option", "expected"), [("--as-is", 0), ("--reject", 12)])
def test_a_resubmission_without_points_waits_for_a_decision(order, option, expected):
    """The earlier notebook is graded even if it arrives with the later one, or after it."""
    first, second = ("both", "both") if order == "both" else ("first", "second")
    name_attempt(first, "s1", "2026-11-01 10:00").write_bytes(students_notebook("s1", RIGHT, ""))
    write_worthless_notebook(name_attempt(second, "s1", "2026-11-01 11:00"))
    for folder in order.split():
        call(f"collect {folder} -o {folder}-sorted")
        output = grade(f"{folder}-sorted")
    assert "but an earlier one had points [resubmission]" in output
    assert exported() == {}
    settle(f"s1 {option}")
    assert exported() == {"s1": expected}


def test_a_resubmission_without_points_is_final_if_no_earlier_one_had_any():
    """Both are graded to find that out."""
    write_worthless_notebook(name_attempt("both", "s1", "2026-11-01 11:00"))
    earlier = name_attempt("both", "s1", "2026-11-01 10:00")
    write_worthless_notebook(earlier)
    earlier.write_bytes(earlier.read_bytes().replace(b"failures = 0", b"failures = 1"))
    grade("both")
    assert exported() == {"s1": 0}


def test_a_classmates_notebook_never_replaces_a_students_own():
    """The grade waits for a decision all the same."""
    submit("s1", RIGHT)
    submit("s2", ONLY_ODD)
    submit("s1", ONLY_ODD, folder="second", at="2026-11-01 11:00 UTC", owner="s2")
    grade(f"first {CLASS}")
    assert "quorum.ipynb was made for 's2'" in grade("second")
    assert points() == {"s1": 12, "s2": 2}
    assert exported() == {"s2": 2}
    settle("--as-is")
    assert exported() == {"s1": 12, "s2": 2}


def test_a_stored_grade_of_an_earlier_release_keeps_its_points_and_status():
    """Without a release in the record, neither attachment numbers nor new doubts apply."""
    upload_to_canvas("tuesday", 999, RIGHT)
    upload_to_canvas("monday", 998, ONLY_ODD)
    submit("s2", RIGHT, at="")
    submit("s2", ONLY_ODD, folder="second", at="")
    for folder in ("monday", "tuesday", "first", "second"):
        grade(f"{folder} {CLASS}")
    swap = {"998": "999", "999": "998"}
    entries = []
    for fact in Store(Path("grades.results")).facts.entries:
        number = getattr(fact, "platform_name", "")[11:14]
        if isinstance(fact, Release):
            entries.append(replace(fact, version=""))
        elif number in swap:
            entries.append(replace(fact, platform_name=f"zhouada_11_{swap[number]}_quorum.ipynb"))
        else:
            entries.append(fact)
    results = [derive_grade(Facts(entries), student).result for student in course.STUDENTS]
    assert [(result.points, result.unsettled) for result in results] == [(12, ()), (2, ())]


@pytest.mark.parametrize("platform", ["Blackboard", "Canvas"])
def test_an_honest_class_is_exported_at_once(platform, monkeypatch):
    """Three downloads of 100 students, a third of whom resubmit, are graded in any order."""
    random = Random(platform)
    names = [f"s{number}" for number in range(100)]
    Path("class.csv").write_text("student\n" + "\n".join(names))
    # All get the same notebook, so that the checks run only once for each answer.
    monkeypatch.setattr(course, "shares_verdicts", True)
    latest = {}
    options = LATE_RULE
    for day in (1, 2, 3):
        Path(f"day{day}").mkdir()
        for index, name in enumerate(names):
            if random.random() > (0.8 if day == 1 else 0.2):
                continue
            q1 = random.choice([RIGHT, ONLY_ODD, "def quorum(size): return size / 0"])
            time = f"2026-11-0{day} 10:00"
            path = name_attempt(f"day{day}", name, time)
            if platform == "Canvas":
                late = "LATE_" if day == 3 else ""
                path = path.with_name(f"{name}_{late}{index}_{day}{index:03}_quorum.ipynb")
            path.write_bytes(students_notebook("everyone", q1, ""))
            latest[name] = (12 if q1 == RIGHT else 2, day)
    for day in random.sample([1, 2, 3], 3):
        grade(f"day{day} {CLASS} {options}")
    if platform == "Canvas":  # it does not say how late a file is
        late_names = [name for name, (_, day) in latest.items() if day == 3]
        grade(" ".join(f"--handed-in {name} '2026-11-03 10:00'" for name in late_names))
    expected = {name: raw * (0.9 if day == 3 else 1) for name, (raw, day) in latest.items()}
    assert exported() == pytest.approx(dict.fromkeys(names, 0) | expected)
