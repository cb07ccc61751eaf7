"""Tests for answers in code: code that works in Jupyter also works here, in whatever cell it is."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support.needs import has_sandbox

from k8sedu.homework.answers.own_code import own_code
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.checking import Finding, Report
from k8sedu.homework.marking import evidence
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.marking.results import Result
from k8sedu.homework.marking.saved_outputs import SAVED_OUTPUT_FLAG
from tests.homework.conftest import SEED

ANSWER = """def answer(current, compacted, wanted):
    if wanted > current:
        return "future"
    return "compacted" if wanted < compacted else "ok"
"""
Cells = list[dict[str, Any]]


def at(cells: Cells, name: str) -> int:
    """Return the position of a cell."""
    return next(
        number
        for number, cell in enumerate(cells)
        if cell["metadata"].get("nbgrader", {}).get("grade_id") == name
    )


def own(source: str, kind: str = "code") -> dict[str, Any]:
    """Return a cell that the student created."""
    return {"cell_type": kind, "metadata": {}, "source": source, "outputs": []}


def typed(source: str, kind: str = "code") -> Callable[[Cells], None]:
    """Write the text into the answer's cell."""
    return lambda cells: cells[at(cells, "q4a")].update(source=source, cell_type=kind)


def beside(distance: int, source: str = ANSWER, kind: str = "code") -> Callable[[Cells], None]:
    """Write the answer into a separate cell, and leave the answer's cell unchanged."""
    return lambda cells: cells.insert(at(cells, "q4a") + distance, own(source, kind))


def above_the_checks(cells: Cells) -> None:
    """Write the answer into the cell of the checks, which can be edited in Colab."""
    cell = cells[at(cells, "q4a-tests")]
    cell["source"] = ANSWER + "".join(cell["source"])


def in_a_file_of_its_own(cells: Cells) -> None:
    """Write a module in one cell, and import it in the answer."""
    typed("import rules\nanswer = rules.find  # ok, compacted or future")(cells)
    cells.insert(at(cells, "q4a"), own("%%writefile rules.py\n" + ANSWER.replace("answer", "find")))


def with_imports_on_top(cells: Cells) -> None:
    """Write the imports of the answer into the first code cell."""
    cell = cells[at(cells, "setup")]
    cell["source"] = "import operator\n" + "".join(cell["source"])
    typed(ANSWER.replace("wanted > current", "operator.gt(wanted, current) and Random"))(cells)


CHANGES = {
    "above": beside(0),
    "below": beside(1),
    "below the checks": beside(2),
    "above the checks": above_the_checks,
    "imports on top": with_imports_on_top,
    "text": typed(ANSWER, "markdown"),
    "fenced": typed(f"So:\n```python\n{ANSWER}```", "markdown"),
    "pasted text": beside(1, ANSWER, "raw"),
    "magics": typed(f"%%time\nfiles = !ls\n{ANSWER}\nanswer?"),
    "prompts": typed(">>> " + ANSWER.replace("\n", "\n... ")),
    "indented": typed("    " + ANSWER.replace("\n", "\n    ")),
    "a file": in_a_file_of_its_own,
    "with checks": typed(f"from k8sedu.homework import check\n{ANSWER}"),
}


@pytest.mark.parametrize("change", CHANGES.values(), ids=CHANGES)
@pytest.mark.parametrize("has_metadata", [True, False], ids=["whole", "without metadata"])
def test_an_answer_runs_wherever_it_stands(
    etcd_class: Any, change: Callable[[Cells], None], has_metadata: bool
) -> None:
    """An unchanged cell never replaces an answer, and the feedback shows the answer with its
    question.
    """

    def write(cells: Cells) -> None:
        typed(stub)(cells)
        change(cells)
        for cell in cells:
            cell["metadata"] = cell["metadata"] if has_metadata else {}

    stub = next(cell.source for cell in etcd_class.hand_in({}).cells if cell.grade_id == "q4a")
    result = marked(etcd_class, {}, write)
    assert sum(question.auto for question in result.questions) == 36
    assert "compacted" in dict(result.code)["q4a"]


def marked(etcd_class: Any, answers: dict[str, str], change: Callable[[Cells], None]) -> Result:
    """Return the result for these answers in a notebook with a change."""
    data = json.loads(etcd_class.hand_in({**etcd_class.reference, **answers}).content)
    change(data["cells"])
    notebook = nb.parse(json.dumps(data).encode())
    unsandboxed = not has_sandbox()
    return mark(etcd_class.assignment, notebook, student="ada", seed=SEED, unsandboxed=unsandboxed)


def points(etcd_class: Any, answers: dict[str, str], change: Callable[[Cells], None]) -> float:
    """Return the points for these answers in a notebook with a change."""
    result = marked(etcd_class, answers, change)
    return sum(question.auto for question in result.questions)


ORDER = ANSWER.replace('"future"', "words[2]").replace('"ok"', "words[0]")
ORDER = ORDER.replace('"compacted"', "words[1]")
IN_JUPYTER = {
    "a list sorted in an own cell": (
        ORDER,
        [
            'words = ["ok", "compacted", "future"]',
            "words.sort(key=len)",
            "words[1:] = words[:0:-1]",
        ],
    ),
    "a key added in an own cell": (
        ANSWER.replace('"future"', 'words["late"]'),
        ["words = {}", 'words["late"] = "future"'],
    ),
    "a list filled through a function": (
        ANSWER.replace('"future"', "words[0]"),
        ["words = []\ndef add(word):\n    words.append(word)", 'add("future")'],
    ),
    "an attribute of a class": (
        ANSWER.replace('"future"', "Words.late"),
        ["class Words:\n    pass", 'Words.late = "future"'],
    ),
    "import *": (
        ANSWER.replace("wanted > current", "gt(wanted, current)"),
        ["from operator import *"],
    ),
    "a name in globals()": (
        ANSWER.replace('"future"', "late"),
        ['globals()["late"] = "future"'],
    ),
    "exec": (ANSWER.replace('"future"', "late"), ["exec('late = \"future\"')"]),
    "a change under %%time": (
        ANSWER.replace('"future"', "words[0]"),
        ["words = []", '%%time\nwords.append("future")'],
    ),
    "a file written in an own cell": (
        ANSWER.replace('"future"', 'open("late.txt").read()'),
        ['with open("late.txt", "w") as file:\n    file.write("future")'],
    ),
    "a table and a program written by cells": (
        ANSWER.replace('"future"', 'open("late.txt").read()[:-1] + ending'),
        ["%%writefile late.txt\nfutur\n", "%%writefile run.py\nending = 'e'", "%run run.py"],
    ),
    "commands and %time": (
        ANSWER.replace('"future"', "late"),
        ["!pip install pandas\nfiles = !ls\nprint(files)\n%time late = 'future'"],
    ),
    "the last value": (
        ANSWER.replace('"future"', "late"),
        ['words = ["future"]\nwords[0]', "late = _"],
    ),
    "what nobody types, and an end": (
        ANSWER.replace('"future"', "late"),
        ['number = int(input())\nprint(number)\nlate = "future"\nexit()'],
    ),
    "a pool of processes": (
        ANSWER.replace('"future"', "late"),
        [
            "from multiprocessing import Pool\nwith Pool(2) as pool:\n"
            "    late = ''.join(pool.map(str.lower, 'FUTURE'))",
            "import concurrent.futures as cf\nlate = cf.ProcessPoolExecutor().submit(str, late).result()",
        ],
    ),
    "a judge that is asked above the answer": (
        f"if judge.answer(9, 5, 4).upper() < 'Z':\n    print('fine')\n{ANSWER}",
        [],
    ),
    "magics that only IPython has": (
        ANSWER.replace('"future"', "late"),
        [
            "%env END=ure",
            "%%capture out\nprint('fut')",
            "late = %env END\nlate = out.stdout[:3] + late",
        ],
    ),
    "the history": (ANSWER.replace('"future"', "late"), ["'future'", "1;", "late = Out[max(Out)]"]),
    "the output of a command above the answer": (f"files = !ls\nprint(files[0])\n{ANSWER}", []),
    "the usual environment": (
        f"import getpass, os\nprint(getpass.getuser(), os.environ['PATH'])\n{ANSWER}",
        [],
    ),
    "Jupyter's depth of recursion": (
        f"def down(n):\n    return n and down(n - 1)\ndown(2000)\n{ANSWER}",
        [],
    ),
    "another import from the course": (
        f"from k8sedu.homework import close_to\nclose_to(1, within=1)\n{ANSWER}",
        [],
    ),
    "a statement that fails in the middle of a line": (
        ANSWER.replace('"future"', "late"),
        ["late = 'fut'; name = input(); late += 'ure'"],
    ),
    "a manager and a pipe": (
        ANSWER.replace('"future"', "late"),
        [
            "import multiprocessing as mp\nhere, there = mp.Pipe()\nwith mp.Manager() as manager:\n"
            "    here.send(manager.list(['future'])[0])\nlate = there.recv()"
        ],
    ),
    "a look at the names": (
        ANSWER.replace('"future"', "late"),
        ["late = 'In' in dir() and 'future'"],
    ),
    "the source of a function": (
        ANSWER.replace('"future"', "late"),
        ["def future(): pass", "import inspect\nlate = inspect.getsource(future)[4:10]"],
    ),
    "a builtin hidden below": (
        ANSWER.replace("wanted > current", "max(wanted, current) > current"),
        [],
    ),
}
WITH_PROGRAMS = {
    "commands with a variable": [
        "word = 'future'\n!echo {word} > a\n!cp a b",
        "late = open('b').read()",
    ],
    "the output of a command": ["lines = !echo erutuf | tr -d x\nlate = lines[0][::-1]"],
    "%%bash": ["%%bash --out late\nfor part in fut ure; do printf $part; done"],
    "a script in Python": [
        "%%writefile a.py\nprint('future')",
        "late = !python a.py",
        "late = late[0]",
    ],
    "subprocess": ["import subprocess\nlate = subprocess.getoutput('echo future')"],
    "a symbolic link": ["import os\nos.symlink('future', 'a')\nlate = os.readlink('a')"],
    "the list of users": ["import os, pwd\nlate = pwd.getpwuid(os.getuid()) and 'future'"],
}
"""Cells that bind the name `late` with the help of the system."""


@pytest.mark.parametrize(
    "name",
    [
        *IN_JUPYTER,
        *(pytest.param(name, marks=pytest.mark.needs("sandbox")) for name in WITH_PROGRAMS),
    ],
)
def test_what_works_in_jupyter_has_its_points(etcd_class: Any, name: str) -> None:
    """All cells run from top to bottom, whatever binds or changes a name."""
    with_late = ANSWER.replace('"future"', "late.strip()")
    answer, cells = IN_JUPYTER.get(name) or (with_late, WITH_PROGRAMS[name])

    def add(there: Cells) -> None:
        place = at(there, "q4a")
        there[place:place] = [own(cell) for cell in cells]
        there.append(own("max = min = len = 3"))

    assert points(etcd_class, {"q4a": answer}, add) == 36


@pytest.mark.parametrize(
    ("saved", "expected"),
    [
        ({"execution_count": 9}, 36),
        ({"execution_count": None}, 33),
        ({"execution_count": 9, "outputs": [{"output_type": "error"}]}, 33),
    ],
    ids=["ran", "never ran", "failed at home too"],
)
def test_a_cell_that_ran_at_home_continues_after_any_error(
    etcd_class: Any, saved: dict[str, Any], expected: int
) -> None:
    """The first lines need the student's own machine, but the answer does not."""
    lines = "import os, sys\nprint(os.environ['MY_TOKEN'])\nassert sys.platform == 'mine'\n"

    def save(cells: Cells) -> None:
        cells[at(cells, "q4a")].update(saved)

    assert points(etcd_class, {"q4a": lines + ANSWER}, save) == expected


def test_an_experiment_costs_nothing(etcd_class: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """A cell that never ends, or that changes what was given, affects no answer."""
    monkeypatch.setattr(evidence, "LIMITS", evidence.LIMITS._replace(cell_s=3))

    def add(cells: Cells) -> None:
        cells[3:3] = [own("given.clear()"), own("given = {}"), own("while True:\n    pass")]

    assert points(etcd_class, {}, add) == 36


def test_a_change_of_the_parameters_may_belong_to_an_answer(etcd_class: Any) -> None:
    """The second cell uses what the first one has added."""

    def add(cells: Cells) -> None:
        cells.insert(at(cells, "q5"), own('given["q5"]["next"] = given["q5"]["listed_at"] + 1'))

    assert points(etcd_class, {"q5": 'watch_from = given["q5"]["next"]'}, add) == 36


@pytest.mark.parametrize("change", ["words.reverse()", "turn()"])
def test_a_cell_below_the_checks_changes_no_answer(etcd_class: Any, change: str) -> None:
    """Hidden checks have the values that the visible ones had."""

    def add(cells: Cells) -> None:
        words = 'words = ["ok", "compacted", "future"]\ndef turn():\n    words.reverse()'
        cells.insert(at(cells, "q4a"), own(words))
        cells.insert(at(cells, "q4a-tests") + 1, own(change))

    answer = ANSWER.replace('"future"', "words[2]").replace('"ok"', "words[0]")
    assert points(etcd_class, {"q4a": answer}, add) == 36


def test_visible_and_hidden_points_come_from_one_run(single_calls: Any) -> None:
    """An answer that is right for the visible checks in one run, and for the hidden ones in
    another, earns no more than its first guess.
    """
    first = ANSWER.replace("wanted <", "wanted <=")
    alone = marked(single_calls, {"q4a": first}, lambda _: None)
    visible = [c.answer for q in alone.questions if q.id == "q4a" for c in q.checks if not c.hidden]
    both = (
        f"is_second = 'In' in globals()\n{first.replace('def answer', 'def first')}"
        f"{ANSWER.replace('def answer', 'def second')}"
        "def answer(*numbers):\n"
        "    if not is_second:\n        return first(*numbers)\n"
        f"    return '?' if f'answer{{numbers}}' in {visible} else second(*numbers)"
    )
    assert marked(single_calls, {"q4a": both}, lambda _: None).raw == alone.raw < 12


def test_a_failed_cell_is_named_only_if_points_were_lost_below_it(etcd_class: Any) -> None:
    """The grader is always notified of a cell that ended Python."""

    def add(cells: Cells) -> None:
        cells.insert(3, own("!pip install numpy\n1 / 0"))
        cells.insert(at(cells, "q4a-tests") + 1, own("quit()\n"))

    full = marked(etcd_class, {}, add)
    assert full.notes == ()
    assert [flag for flag in full.flags if "ended Python" in flag]
    lost = marked(etcd_class, {"q4a": "answer = 3"}, add)
    commands, error = lost.notes
    assert commands.startswith("the cell #4 has commands that")
    assert commands.endswith(": !pip install numpy")
    assert error.startswith("the cell #4 did not finish (error)")


def test_notes_on_cells_do_not_reveal_hidden_checks(single_calls: Any) -> None:
    """The notes on a cell that fails are the same, whether the hidden checks pass or not."""

    def add(cells: Cells) -> None:
        cells.insert(3, own("!ls\n1 / 0"))

    right = marked(single_calls, {"q4a": ANSWER}, add)
    wrong = marked(single_calls, {"q4a": ANSWER.replace("wanted <", "wanted <=")}, add)
    assert wrong.raw < right.raw
    assert not any(question.shows_fault for question in wrong.questions)
    assert wrong.notes == right.notes


def test_no_command_runs_without_a_sandbox(etcd_class: Any, tmp_path: Path) -> None:
    """An honest command could change the grader's machine."""
    notebook = etcd_class.hand_in({"q4a": f"!touch {tmp_path}/left\nanswer = 3"})
    result = mark(etcd_class.assignment, notebook, student="ada", seed=SEED, unsandboxed=True)
    assert not (tmp_path / "left").exists()
    assert "do not run without a sandbox" in result.notes[0]


@pytest.mark.parametrize("has_metadata", [True, False], ids=["whole", "without metadata"])
@pytest.mark.parametrize("fault", ["", "gave 1"], ids=["passed", "failed"])
def test_checks_that_passed_only_at_home_are_reported(
    etcd_class: Any, fault: str, has_metadata: bool
) -> None:
    """The saved output earns no points, but the grader is notified."""
    report = Report("q4a", (Finding("one", ""), Finding("two", fault)))

    def save(cells: Cells) -> None:
        for cell in cells:
            if cell["metadata"].get("nbgrader", {}).get("grade_id", "").startswith("q4"):
                cell["outputs"] = [{"data": {"text/html": [report._repr_html_()]}}]
            cell["metadata"] = cell["metadata"] if has_metadata else {}

    result = marked(etcd_class, {"q4a": "from only_at_home import answer"}, save)
    assert result.raw < 36
    assert list(result.flags) == ([] if fault else [SAVED_OUTPUT_FLAG.format("q4a")])
    assert marked(etcd_class, {}, save).flags == ()


def test_a_helper_may_be_below(etcd_class: Any) -> None:
    """A cell that lacks a name runs again after the last one, because students run cells in any
    order.
    """

    def add(cells: Cells) -> None:
        cells += [
            own("def after(revision):\n    return revision + step"),
            own("step = 1"),
        ]

    answer = 'watch_from = after(given["q5"]["listed_at"])'
    assert points(etcd_class, {"q5": answer}, add) == 36


@pytest.mark.parametrize("name", ["raft", "pods", "scaling"])
def test_every_answer_is_found_by_its_names(name: str, request: pytest.FixtureRequest) -> None:
    """This holds if its cell has lost its metadata, is alone in the notebook, or contains code
    above the checks.
    """
    room = request.getfixturevalue(f"{name}_class")
    answers, whole = room.assignment.answers, json.loads(room.hand_in(room.reference).content)
    cells = [{**cell, "metadata": {}, "id": ""} for cell in whole["cells"]]
    alone = [cells[at(whole["cells"], answer)] for answer in answers]
    empty = json.loads(room.hand_in({}).content)["cells"]
    for answer in answers:
        place = at(empty, answer)
        empty[place + 1]["source"] = "".join(
            [room.reference[answer], "\n", *empty[place + 1]["source"]]
        )
    for kept in (cells, alone, empty):
        code = {
            piece.name: piece.source
            for piece in own_code(
                room.assignment, nb.parse(json.dumps(whole | {"cells": kept}).encode())
            )
        }
        assert answers <= code.keys()
        assert not any("NotImplementedError" in code[answer] for answer in answers)


def test_questions_may_use_the_same_names(etcd_class: Any) -> None:
    """Each answer gets the points of its checks in Jupyter, even if a different answer, or an
    earlier attempt below, defines the same names.
    """
    answers = {
        name: f"def helper():\n    return {number}\n{etcd_class.reference[name]}"
        for number, name in enumerate(("q1", "q3"))
    }
    answers["q1"] = answers["q1"].replace("revision, found = 1", "revision, found = helper() + 1")
    data = json.loads(etcd_class.hand_in({**etcd_class.reference, **answers}).content)
    data["cells"].append(own("def numbers(lines):\n    return 'a first try'"))
    result = mark(
        etcd_class.assignment,
        nb.parse(json.dumps(data).encode()),
        student="ada",
        seed=SEED,
        unsandboxed=not has_sandbox(),
    )
    assert sum(question.auto for question in result.questions) == 36
