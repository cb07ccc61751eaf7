"""Tests for the trial of an assignment: it finds weaknesses of the checks before the class does."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.central import CENTRAL_ASSIGNMENTS, list_central_cases
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.marking.cell_checks import judged_cell
from k8sedu.homework.marking.evidence import CallResult
from k8sedu.homework.marking.marking import examine, key_of
from k8sedu.homework.reports import trial
from k8sedu.homework.submissions.sources import find, list_built_in_assignments
from tests.homework.conftest import from_text

SOURCE = """def {name}(number):
    ### BEGIN SOLUTION
    return number // 2 + 1
    ### END SOLUTION"""
SAME = (
    'check("five", lambda: {name}(5), 3)\ncheck("four", lambda: {name}(4),'
    ' 3)\nearned("{question}", 4)'
)
OTHER = SAME.replace("(4), 3", "(8), 5")
BELIEFS = """MISCONCEPTIONS = {
    "never fewer than three": ({"q1": "def majority(number):\\n    return max(number // 2 + 1, 3)"}, {"five": 2}),
}
"""


def write(folder: Path, tests: dict[str, str]) -> Path:
    """Write an instructor's notebook with a question for each function."""
    cells = [
        {
            "cell_type": "code",
            "metadata": {},
            "outputs": [],
            "source": "from k8sedu.homework import check, earned",
        }
    ]
    cells[0]["metadata"] = {
        "nbgrader": {
            "grade_id": "setup",
            "grade": False,
            "solution": False,
            "locked": True,
            "schema_version": 3,
        }
    }
    for number, (name, text) in enumerate(tests.items(), 1):
        answer, checks = SOURCE.format(name=name), text.format(name=name, question=f"q{number}")
        for grade_id, source in ((f"q{number}", answer), (f"q{number}-tests", checks)):
            is_test = grade_id.endswith("tests")
            roles = {
                "grade_id": grade_id,
                "grade": is_test,
                "solution": not is_test,
                "locked": is_test,
                "points": 4,
                "schema_version": 3,
            }
            cells.append(
                {
                    "cell_type": "code",
                    "metadata": {"nbgrader": roles},
                    "outputs": [],
                    "source": source,
                }
            )
    path = folder / "mine.ipynb"
    path.write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": cells})
    )
    return path


def faults(path: Path) -> list[str]:
    """Return the weaknesses that simulated students find with one set of parameters."""
    beliefs = trial.misconceptions(trial.wrong_answers(path), path.stem)
    return trial.summarize_findings(
        trial.faults(load(path), beliefs, trial.students(beliefs, range(1)), workers=1)
    )


def test_checks_of_a_function_want_different_answers(tmp_path: Path) -> None:
    """If a single constant result passes all checks of a function, the assignment is rejected, and
    the message contains both.
    """
    assert faults(write(tmp_path, {"majority": OTHER})) == []
    (fault,) = faults(write(tmp_path, {"majority": SAME, "quorum": OTHER}))
    assert (
        fault
        == "q1: majority earns 4 of 4 points although it always returns 3 (seed 0), expected checks"
        " with different answers"
    )


COUNTER = "class Tally:\n    def count(self, word='a'):\n        return len(word)\n"
VOTES = "from collections import UserList\nvotes = UserList('ab')"
READS_A_VALUE = {
    "method": (VOTES, "votes.count('a')"),
    "method of an attribute": (f"{VOTES}\nvotes.valid = votes.copy()", "votes.valid.count('a')"),
    "method of an item": (f"{VOTES}\npolls = [votes]", "polls[0].count('a')"),
    "function of a module": (f"import operator\n{VOTES}", "operator.countOf(votes, 'a')"),
    "imported function": (
        "from networkx import diameter, path_graph\nring = path_graph(2)",
        "diameter(ring)",
    ),
    "builtin function": (VOTES, "abs(votes.count('a'))"),
    "function without arguments": (f"{VOTES}\ndef make(): return votes", "make().count('a')"),
    "name of an unrelated method": (COUNTER + VOTES, "votes.count('a')"),
    "method of a given class": ("given_tally = Given()", "given_tally.count('a')"),
}
CALLS_A_FUNCTION = {
    "own method": (f"{COUNTER}tally = Tally()", "tally.count('a')"),
    "own method without arguments": (f"{COUNTER}tally = Tally()", "tally.count()"),
    "inherited method": ("class Mine(Given): pass\nmine = Mine()", "mine.count('a')"),
    "method of a new object": (COUNTER, "Tally().count('a')"),
    "own method of an attribute": (
        f"{COUNTER}class Poll:\n    tally = Tally()\npoll = Poll()",
        "poll.tally.count('a')",
    ),
    "function in a table": ("rules = {'a': lambda word: len(word)}", "rules['a']('a')"),
    "function in an attribute": (
        "from types import SimpleNamespace\nrule = SimpleNamespace(size=lambda word: len(word))",
        "rule.size('a')",
    ),
    "keyword": ("def size(word): return len(word)", "size(word='a')"),
    "method of a result": ("def split(word): return list(word)", "split('a').count('a')"),
    "own module": (
        "%%writefile sizes.py\n### BEGIN SOLUTION\ndef size(word): return len(word)\n"
        "### END SOLUTION\n```\n```python q1-use\nimport sizes",
        "sizes.size('a')",
    ),
}


@pytest.mark.parametrize("case", [*READS_A_VALUE, *CALLS_A_FUNCTION])
def test_only_a_students_own_function_can_return_a_constant(case) -> None:
    """A check that reads a value through a library's code needs no second expected answer."""
    answer, call = {**READS_A_VALUE, **CALLS_A_FUNCTION}[case]
    assignment = from_text(
        f"# Calls\n```python setup\n{COUNTER.replace('Tally', 'Given')}given = {{}}\n```\n"
        f"## 1. One\n```python q1\n{answer}\n```\n"
        f"```python q1-tests 4 points\ncheck('one', lambda: {call}, 1)\n```"
    )
    findings = trial.faults(assignment, {}, [trial.Student(1)], workers=1)
    kinds = [fault.kind for finding in findings for fault in finding.faults]
    assert kinds == (["constant"] if case in CALLS_A_FUNCTION else [])


def test_a_misconception_that_costs_nothing_is_named(tmp_path: Path) -> None:
    """The table of misconceptions next to the notebook is compared with the result."""
    path = write(tmp_path, {"majority": OTHER})
    (tmp_path / "mine_misconceptions.py").write_text(BELIEFS)
    assert faults(path) == [
        "q1: the misconception 'never fewer than three' loses no points (seed 0), expected"
        " {'five': 2}"
    ]


GIVEN = """from random import Random
given = {{"number": Random(SEED).randrange({numbers})}}"""


@pytest.mark.parametrize(
    ("numbers", "fault"),
    [
        (1_000, []),
        (
            1,
            [
                "q1: a student who copies from another earns 100% of all points, 100% here,"
                " expected questions with different answers for each student"
            ],
        ),
    ],
)
def test_who_copies_earns_next_to_nothing(tmp_path: Path, numbers: int, fault: list[str]) -> None:
    """An answer that is correct for all students could be copied from the first one."""
    path = write(
        tmp_path, {"number": 'check("my number", lambda: number, given["number"])\nearned("q1", 4)'}
    )
    data = json.loads(path.read_text())
    data["cells"][0]["source"] += "\n" + GIVEN.format(numbers=numbers)
    data["cells"][1]["source"] = "### BEGIN SOLUTION\nnumber = given['number']\n### END SOLUTION"
    seed = {
        "cell_type": "code",
        "metadata": {"k8sedu": {"homework": "seed"}},
        "outputs": [],
        "source": 'STUDENT, SEED = "reference", 0',
    }
    path.write_text(json.dumps(data | {"cells": [seed, *data["cells"]]}))
    assert faults(path) == fault


def test_the_command_refuses_what_the_trial_finds(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """`release --check` has the exit code 1 and names the question; without a weakness, it lists
    the simulated students.
    """
    monkeypatch.setattr(trial, "SEEDS", range(2))
    words = ["homework", "release", str(write(tmp_path, {"majority": SAME})), "--check"]
    said = CliRunner().invoke(main, words)
    assert (said.exit_code, "mine.ipynb: q1: majority earns 4 of 4" in said.output) == (1, True)
    write(tmp_path, {"majority": OTHER})
    said = CliRunner().invoke(main, words)
    assert (said.exit_code, "with the parameters of 2 students" in said.output) == (0, True)


JUDGED_BY_SEARCH = ("controllers", "whole_raft", "write_raft")
"""In these assignments, one call returns the whole behavior of a function, and the checks search it
for a mistake. They show no result that a student could learn by heart.
"""


@pytest.mark.parametrize(
    "name",
    list_central_cases(
        [name for name in list_built_in_assignments() if name not in JUDGED_BY_SEARCH],
        CENTRAL_ASSIGNMENTS,
    ),
)
def test_learning_the_visible_answers_by_heart_earns_nothing(name: str) -> None:
    """In the course's own assignments, a function that only knows the visible results gets no
    points.
    """
    assignment = load(find(name))
    examined = examine(
        assignment, assignment.notebook, student="x", seed=1, unsandboxed=not has_sandbox()
    )
    for asked in examined.asked.values():
        visible = {
            key_of(claim.call)
            for claim, hidden in zip(asked.claims, asked.hidden, strict=True)
            if not hidden
        }
        known = {
            key: found if key in visible else CallResult(fault=f"KeyError: {key}")
            for key, found in examined.found.items()
        }
        called = {claim.label for claim in asked.claims if claim.call.arguments}
        assert [
            check
            for check in judged_cell(asked, 1, known)
            if check.label in called and check.points
        ] == []


@pytest.mark.parametrize(
    "name", list_central_cases(list_built_in_assignments(), CENTRAL_ASSIGNMENTS)
)
def test_the_courses_own_assignments_stand_every_trial(name: str) -> None:
    """The trial finds no weakness with the parameters of some students. The tests of `sweep` try
    the misconceptions.
    """
    # whole_raft has no parameters, and each student of shop takes many seconds.
    seeds = range({"whole_raft": 1, "shop": 3}.get(name, 10))
    assert (
        trial.summarize_findings(trial.faults(load(find(name)), {}, trial.students({}, seeds)))
        == []
    )


def test_one_lucky_copy_is_not_a_fault() -> None:
    """With two seeds, only one student copies, and the two may share a small answer by chance."""
    lucky = trial.TrialFindings(copied={"q1": 0.08})
    assert not trial.summarize_findings([lucky])
    assert trial.summarize_findings([lucky] * 5)
