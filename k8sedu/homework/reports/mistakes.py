"""Find common mistakes in an assignment that its author does not notice, because all cells run
without errors in the author's own Jupyter.

A name or a file may exist on the author's machine only. `0.1 + 0.2` is not `0.3` to the last digit.
And a test may pass only if the cells run in another order. Each mistake is one sentence with its
cause and its place.
"""

import ast
import math
import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.homework.answers.names import names_of
from k8sedu.homework.assignment.assignment import (
    Assignment,
    is_trusted,
)
from k8sedu.homework.assignment.judging import shown
from k8sedu.homework.assignment.notebook import Cell
from k8sedu.homework.assignment.split import BUILTIN, tree_of
from k8sedu.homework.marking.cell_checks import judged_cell
from k8sedu.homework.marking.conversation import OUT_OF_ORDER
from k8sedu.homework.marking.evidence import CallResult
from k8sedu.homework.marking.examined import Examined, key_of
from k8sedu.homework.proxies.surroundings import site_of

NO_NAME = re.compile(r"NameError: name '(\w+)' is not defined")
NO_FILE = re.compile(r"FileNotFoundError: .*?No such file or directory: '(.+?)'")
NO_PACKAGE = re.compile(r"ModuleNotFoundError: No module named '([\w.]+)'")
ONLINE = re.compile(r"\b(?:URLError|HTTPError|ConnectionError|ConnectError|gaierror)\b")
LIMIT_EXCEEDED = re.compile(r"longer than ([\d.]+) s|MemoryError")


class Mistake(NamedTuple):
    """A mistake in one question. Other seeds usually show the same kind of mistake again."""

    question: str
    kind: str
    says: str

    def __str__(self) -> str:
        return f"{self.question}: {self.says}"


# -- without running anything ----------------------------------------------------------------------


def find_unparameterized_questions(assignment: Assignment) -> frozenset[str]:
    """Return the questions whose answers are values that do not depend on `given`, either directly
    or through other cells. The right answer to these questions is the same for all students.
    """
    needs: dict[str, frozenset[str]] = {}
    """A name that the notebook binds → the names that its statement reads."""
    for cell in assignment.notebook.cells:
        if is_trusted(cell) or cell.is_answer:
            for statement in getattr(tree_of(cell.source), "body", ()):
                names = names_of(ast.unparse(statement))
                needs |= dict.fromkeys(names.gives, names.needs)

    def is_fixed_value(answer: Cell) -> bool:
        uses_given = "given" in _find_dependencies(names_of(answer.source).needs, needs)
        return not uses_given and "def " not in answer.source

    return frozenset(
        question.id
        for question in assignment.questions
        if question.tests and all(is_fixed_value(cell) for cell in question.cells if cell.is_answer)
    )


def _find_dependencies(
    names: frozenset[str], needs: Mapping[str, frozenset[str]]
) -> frozenset[str]:
    """Return these names, and all names on which their values depend."""
    dependencies = frozenset[str]()
    frontier = names
    while frontier:
        dependencies |= frontier
        frontier = (
            frozenset().union(*(needs.get(name, frozenset()) for name in frontier)) - dependencies
        )
    return dependencies


# -- in a notebook that has run --------------------------------------------------------------------


def find_missing_dependencies(assignment: Assignment, examined: Examined) -> Iterator[Mistake]:
    """Yield the names, files and packages that are missing when the grader runs the reference
    solutions, and other reasons why their cells do not finish.
    """
    for cell in examined.evidence.cells:
        if cell.status not in ("ok", "not reached"):
            yield Mistake(
                Cell("code", "", cell.id).question,
                *_explain_failed_cell(assignment, cell.id, cell.says),
            )
    for question in assignment.questions:
        for test in question.tests:
            for claim in examined.asked[test.grade_id].claims:
                if cause := _explain_missing_dependency(
                    assignment, examined.found[key_of(claim.call)].fault
                ):
                    yield Mistake(question.id, *cause)


def _explain_failed_cell(assignment: Assignment, cell: str, message: str) -> tuple[str, str]:
    """Return the kind of mistake that stopped a cell, and a sentence that explains the mistake."""
    fallback = "cell", f"your solution in the cell {cell} does not finish: {message}"
    return _explain_missing_dependency(assignment, message) or fallback


def _explain_missing_dependency(assignment: Assignment, message: str) -> tuple[str, str] | None:
    """Return the kind of mistake and an explanation if Python's message says that something is
    missing.
    """
    if (name := NO_NAME.search(message)) and name[1] not in _list_provided_names(assignment):
        return (
            f"name {name[1]}",
            f"your solution uses {name[1]!r}, {_describe_definition(assignment, name[1])}",
        )
    if file := NO_FILE.search(message):
        return f"file {file[1]}", (
            f"your solution reads {file[1]!r}, which students do not have; put the file itself next"
            " to the notebook, and list it in a block ```text files"
        )
    if ONLINE.search(message):
        return "online", (
            "your solution needs the internet, which does not exist where answers run; download the"
            " file, and put it next to the notebook"
        )
    if package := NO_PACKAGE.search(message):
        return f"package {package[1]}", (
            f"your solution imports {package[1]!r}, which does not exist where answers run; install"
            f" it with pip, or name your own {package[1]}.py in the code that students see"
        )
    if limit := LIMIT_EXCEEDED.search(message):
        problem = f"takes {limit[0]}" if limit[1] else "needs more memory than it may"
        return "limit", (
            f"your solution {problem}; set a higher limit in the metadata of the cell 'setup', such as"
            ' "limits": {"cell_s": 60, "call_s": 30, "notebook_s": 120, "memory_mb": 4000}'
        )
    return None


def _list_provided_names(assignment: Assignment) -> frozenset[str]:
    """Return the names that exist where answers run, if the cell that defines them does not
    fail.
    """
    return BUILTIN.union(
        *(
            names_of(cell.source).gives
            for cell in assignment.notebook.cells
            if cell.kind == "code" and not cell.solution and not cell.is_test
        )
    )


def _describe_definition(assignment: Assignment, name: str) -> str:
    """Return a sentence that says where a missing name is defined, and where the definition
    belongs.
    """
    for number, cell in enumerate(assignment.notebook.cells, 1):
        if cell.kind == "code" and name in names_of(cell.source).gives:
            where = f"cell {number}" + (f" ({cell.grade_id})" if cell.grade_id else "")
            return f"which only {where} defines; move it into a locked cell above the answer"
    return "which no cell defines; define it in a locked cell above the answer"


def find_exact_float_checks(assignment: Assignment, examined: Examined) -> Iterator[Mistake]:
    """Yield checks that reject a number because of its last digit, in which two correct ways to
    calculate a mean can differ. With `tolerance=0`, the author wants this behavior, so it is not a
    mistake.
    """
    for question in assignment.questions:
        for cell in question.tests:
            claims = examined.asked[cell.grade_id].claims
            keys = [key_of(claim.call) for claim in claims]
            values = {key: examined.found[key] for key in keys}
            nudged_values = {
                key: call_result._replace(value=nudge_floats(call_result.value))
                for key, call_result in values.items()
            }
            if nudged_values == values:
                continue
            exact_labels = {
                claim.label for claim in claims if getattr(claim.judge, "tolerance", 1) == 0
            }
            for key, label in _find_new_failures(cell, examined, values, nudged_values):
                right = shown(values[key].value)
                wrong = shown(nudged_values[key].value)
                if label in exact_labels:
                    continue
                yield Mistake(
                    question.id,
                    "digits",
                    f"the check {label!r} accepts {right} but not {wrong}; compare numbers"
                    " with a tolerance, as check does by default",
                )


def find_failing_manual_solutions(assignment: Assignment, examined: Examined) -> Iterator[Mistake]:
    """Yield the reference solutions that fail and are marked by a person, such as plots. No check
    runs these solutions.
    """
    reports = {cell.id: cell for cell in examined.evidence.cells}
    for question in assignment.questions:
        for cell in question.manual:
            report = reports.get(cell.grade_id)
            if report and report.status != "ok" and "NotImplementedError" not in report.says:
                yield Mistake(
                    question.id, *_explain_failed_cell(assignment, report.id, report.says)
                )


def find_misordered_tests(assignment: Assignment, examined: Examined) -> Iterator[Mistake]:
    """Yield the tests that fail when Jupyter runs the solutions from top to bottom."""
    for cell in (cell for question in assignment.questions for cell in question.tests):
        live = assignment.splits[cell.grade_id].live
        if live and site_of(live, OUT_OF_ORDER) in examined.doubts:
            yield Mistake(cell.question, "order", f"{cell.grade_id} {OUT_OF_ORDER}; move it down")


def nudge_floats(value: Any) -> Any:
    """Return the value after changing the last digit of each decimal number.

    >>> nudge_floats([0.3, 2, "a"])
    [0.30000000000000004, 2, 'a']
    """
    if isinstance(value, float):
        return math.nextafter(value, math.inf)
    if isinstance(value, list):
        return [nudge_floats(item) for item in value]
    return (
        {key: nudge_floats(item) for key, item in value.items()}
        if isinstance(value, dict)
        else value
    )


def _find_new_failures(
    cell: Cell,
    examined: Examined,
    before: Mapping[str, CallResult],
    after: Mapping[str, CallResult],
) -> Iterator[tuple[str, str]]:
    """Yield the call and the label of each check that passes before, but not after."""
    checks = examined.asked[cell.grade_id]
    results = [
        judged_cell(checks, cell.points, dict(call_results)) for call_results in (before, after)
    ]
    for claim, check_before, check_after in zip(checks.claims, *results, strict=True):
        if check_after.fault and not check_before.fault:
            yield key_of(claim.call), claim.label
