"""Find tests that read a lab. The grader cannot repeat them, because a notebook has no clicks."""

import ast
import re
from collections.abc import Iterator

from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.statements import Statement, name_of, statements

OPENS_LAB = re.compile(r"(?:\w+_)?lab|\w*Laboratory")


def describe_tests_of_labs(assignment: Assignment) -> Iterator[str]:
    """Yield a note for the author on each test that depends on what students do in a lab."""
    labs: dict[str, str] = {}
    """A name → the variable with the lab on which it depends."""
    cells = [cell for cell in assignment.notebook.cells if cell.kind == "code"]
    lines = [line for cell in cells if not cell.is_test for line in statements(cell.source)]
    for line in filter(_opens_lab, lines):
        labs |= {name: name for name in line.binds}
    # A function may use a name that is bound below it, so one pass is not enough.
    for _ in lines if labs else ():
        for line in lines:
            if used := sorted(line.reads & labs.keys()):
                labs = dict.fromkeys(line.binds, labs[used[0]]) | labs
    for cell in (cell for cell in cells if cell.is_test):
        test_lines = statements(cell.source)
        own_names = {name for line in test_lines for name in line.binds}
        names = {name for line in test_lines for name in line.reads} - own_names
        if used := sorted(names & labs.keys()):
            yield (
                f"{cell.grade_id} reads the lab in `{labs[used[0]]}`. What students do in a lab is"
                " not saved in the notebook, so their check can pass while the grader gives no"
                " points; use a LabQuestion, whose answer is the lab's script"
            )


def _opens_lab(line: Statement) -> bool:
    calls = (node for node in ast.walk(line.node) if isinstance(node, ast.Call))
    return any(OPENS_LAB.fullmatch(name_of(call)) for call in calls)
