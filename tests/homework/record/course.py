"""A small course in the current folder, which tests run through the commands."""

import csv
import json
import os
import shlex
from functools import cache
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.homework.assignment import drafts
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import assemble
from k8sedu.homework.assignment.parts import part_of
from tests.homework.conftest import hand_in

TEXT = """\
# Quorums

## 1. Quorum

```python q1
def quorum(size):
    return size // 2 + 1
```

```python q1-tests 10 points
assert quorum(SIZE) == 3
```

## 2. Why

```python q2
failures = 2
```

```python q2-tests 2 points
assert failures == 2
```

```markdown q2-why 4 points
### BEGIN SOLUTION
- 4: says that majorities overlap
### END SOLUTION
```
"""
STUDENTS = ("s1", "s2")
RIGHT = "def quorum(size): return size // 2 + 1"
ONLY_ODD = "def quorum(size): return (size + 1) // 2"
"""An answer that passes only the lenient test."""
LATE_RULE = "--due 2026-11-02 --zone UTC --late-per-day 10"
overloaded = set()
"""The students whose q1 cannot be checked at the moment."""
shares_verdicts = False
"""True if students with the same notebook get the same verdict, without another run."""


def call(line, code=0):
    """Return the output of a homework command, which must end with this status unless it is
    None.
    """
    result = CliRunner().invoke(main, ["homework", *shlex.split(line)], catch_exceptions=False)
    assert code in (None, result.exit_code), result.output
    return result.output


def grade(words="", code=0):
    return call(f"grade {words} --unsandboxed --workers 1", code)


def set_points(words, why="agreed"):
    return call(f"manual set grades.csv {words} --why {shlex.quote(why)} --by tina")


@cache
def instructors_notebook(*, is_lenient):
    return nb.to_text(drafts.notebook(TEXT.replace("SIZE", "5" if is_lenient else "4"))).encode()


def write_assignment(*, is_lenient=False):
    Path("quorum.ipynb").write_bytes(instructors_notebook(is_lenient=is_lenient))


def begin_course():
    overloaded.clear()
    write_assignment()
    Path("course.secret").write_text("a secret for the tests")
    Path("class.csv").write_text("student,name\ns1,Ada Zhou\ns2,Bob Braun\n")


@cache
def students_notebook(student, q1, why):
    assignment = assemble(nb.parse(instructors_notebook(is_lenient=False), name="quorum.ipynb"))
    answers = {"q1": q1, "q2": "failures = 2"} | ({"q2-why": why} if why else {})
    return hand_in(assignment, answers, student=student, seed=0).content


def submit(
    student, q1=RIGHT, why="", *, folder="first", at="2026-11-01 10:00 UTC", helper="", owner=""
):
    """Put a notebook into a download. A right one earns 12 points without its written answer."""
    place = Path(folder, student, "quorum")
    place.mkdir(parents=True, exist_ok=True)
    notebook = json.loads(students_notebook(owner or student, q1, why))
    if helper:
        notebook["cells"].insert(0, {"cell_type": "code", "metadata": {}, "source": helper})
    (place / "quorum.ipynb").write_text(json.dumps(notebook))
    (place / "timestamp.txt").write_text(at)


def make_notebook(*sources, **metadata):
    cells = [{"cell_type": "code", "metadata": {}, "source": source} for source in sources]
    return json.dumps({"cells": cells, "metadata": metadata, "nbformat": 4}).encode()


@cache
def list_wrong_notebooks():
    """Return the bytes of each kind of file that has a notebook's name, but is not work."""
    assignment = assemble(nb.parse(instructors_notebook(is_lenient=False), name="quorum.ipynb"))
    handout = hand_in(assignment, {}, student="everyone", seed=0)
    other = {"homework": {"name": "leases", "student": "everyone"}}
    part = part_of(assignment._replace(name="review"), ["q2"])
    return {
        "no bytes": b"",
        "cut off": handout.content[:40],
        "other JSON": b"{}",
        "other kernel": make_notebook(RIGHT, language_info={"name": "julia"}),
        "too many cells": make_notebook(*[RIGHT] * (nb.CELLS_MAX + 1)),
        "too large": b"",
        "no cells": make_notebook(),
        "one empty cell": make_notebook(""),
        "unrelated code": make_notebook("print(1)"),
        "lesson": make_notebook('lessons.begin("votes")', "failures = 1"),
        "other assignment": make_notebook("failures = 1", k8sedu=other),
        "shared question": hand_in(
            part, {"q2": "failures = 2"}, student="everyone", seed=0
        ).content,
        "handout": handout.content,
    }


WRONG_NOTEBOOKS = tuple(list_wrong_notebooks())
NO_NOTEBOOK = ("photo", "two notebooks")
"""The kinds of upload in which no notebook can be chosen. They have no time either."""


def write_wrong_notebook(path, kind):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(list_wrong_notebooks()[kind])
    if kind == "too large":
        os.truncate(path, nb.BYTES_MAX + 1)


def submit_wrong(student, kind, *, folder="second", at="2026-11-05 10:00 UTC"):
    """Put a file that the grader refuses into a download."""
    place = Path(folder, student, "quorum")
    place.mkdir(parents=True)
    (place / "timestamp.txt").write_text(at)
    if kind == "photo":
        (place / "answers.jpg").write_bytes(b"a photo")
    elif kind == "two notebooks":
        (place / "new.ipynb").write_bytes(students_notebook("everyone", RIGHT, ""))
        (place / "newer.ipynb").write_bytes(students_notebook("everyone", ONLY_ODD, ""))
    else:
        write_wrong_notebook(place / "quorum.ipynb", kind)


def name_attempt(folder, student, at):
    """Return the path of a notebook in Blackboard's download, which has all attempts."""
    Path(folder).mkdir(exist_ok=True)
    time = at.removesuffix(" UTC").replace(" ", "-").replace(":", "-")
    return Path(folder, f"Quorums_{student}_attempt_{time}-00_quorum.ipynb")


def write_groups(**groups):
    """Write a table such as `red="s1 s2"`, and return the option that passes it."""
    rows = [
        f"{student},{name}\n" for name, members in groups.items() for student in members.split()
    ]
    Path("groups.csv").write_text("student,group\n" + "".join(rows))
    return "--groups groups.csv"


def read_rows(name):
    with Path(name).open(encoding="utf-8-sig", newline="") as file:
        return list(csv.DictReader(file))


def edit_row(name, student, question, **cells):
    """Type into a table from `manual out`."""
    rows = read_rows(name)
    (row,) = (row for row in rows if (row["student"], row["question"]) == (student, question))
    row.update(cells)
    with Path(name).open("w", encoding="utf-8", newline="") as file:
        writer = csv.DictWriter(file, list(row))
        writer.writeheader()
        writer.writerows(rows)


def points(table="grades.csv"):
    return {row["student"]: float(row["points"]) for row in read_rows(table)}


def exported(table="grades.csv", options=""):
    """Return the points that reach the platform."""
    Path("export.csv").unlink(missing_ok=True)
    call(f"export nbgrader {table} -o export.csv --open-as-zero {options}", None)
    rows = read_rows("export.csv") if Path("export.csv").exists() else []
    return {row["student_id"]: float(row["score"]) for row in rows}


def number_of(student, words):
    """Return the number of the last submission or decision that `explain` lists with these
    words.
    """
    lines = call(f"explain grades.csv {student}").splitlines()
    return [line.split()[0][1:] for line in lines if line.startswith("  #") and words in line][-1]
