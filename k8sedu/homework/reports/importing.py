"""Convert a notebook for Otter-Grader, or one with nbgrader's `AUTOTEST` lines, to an assignment.

Both leave the expected values out of the test's code. Otter takes them from saved outputs. For
`AUTOTEST`, the instructor's solution runs once, and each line becomes an assertion of its value.

Source: nbgrader 0.9, "Autograder tests cells with automatically generated tests".
"""

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from k8sedu.homework.answers.as_python import runnable
from k8sedu.homework.assignment import from_otter
from k8sedu.homework.assignment.assignment import AssignmentError
from k8sedu.homework.assignment.companion_files import all_files_of
from k8sedu.homework.assignment.drafts import add_seal
from k8sedu.homework.assignment.from_nbgrader import AUTOTEST, QUESTION
from k8sedu.homework.assignment.notebook import HIDDEN, Notebook, region_lines
from k8sedu.homework.marking.evidence import has_sandbox, values_of

AUTOTEST_VARIABLE = "_autotest"
RECORD = f"""
{AUTOTEST_VARIABLE} = {{}}
def {AUTOTEST_VARIABLE}_of(place, value):
    text = repr(sorted(value, key=repr)) if isinstance(value, set) else repr(value)
    {AUTOTEST_VARIABLE}.setdefault(place, []).append([type(value).__name__, text])
"""
"""Code that runs before the notebook. It collects each value under "CELL LINE EXPRESSION"."""
FLOATS = ("float", "float64", "float32")


def convert_to_assignment(notebook: Notebook) -> dict[str, Any]:
    """Return the data of the assignment for a notebook of nbgrader or Otter-Grader.

    Raises:
        AssignmentError: it is neither, or it cannot be converted.
    """
    if any(cell.grade for cell in notebook.cells):
        cells = list(_expand_autotests(notebook))
    elif any(QUESTION.search(cell.source) for cell in notebook.cells):
        cells = from_otter.cells_of(notebook)
    else:
        raise AssignmentError(
            f"{notebook.name} has no questions, expected the instructor's notebook for nbgrader or"
            " Otter Assign"
        )
    has_ids = notebook.data.get("nbformat_minor", 0) >= 5
    cells = [
        {"id": f"imported-{index}"} | cell if has_ids else cell for index, cell in enumerate(cells)
    ]
    kept_keys = ("kernelspec", "language_info")
    metadata = {
        key: value for key, value in notebook.data.get("metadata", {}).items() if key in kept_keys
    }
    files = from_otter.listed_files(notebook)
    our_metadata = {"homework": {"imported": notebook.name, **files}}
    return add_seal(
        {**notebook.data, "cells": cells, "metadata": metadata | {"k8sedu": our_metadata}}
    )


def list_losses(notebook: Notebook, folder: Path) -> Iterator[str]:
    """Yield a sentence for everything that an import into this folder leaves behind."""
    if dropped := from_otter.dropped_settings(notebook):
        yield f"these settings of Otter are not imported: {', '.join(dropped)}"
    for names in from_otter.listed_files(notebook).values():
        for name in names:
            if Path(name).is_absolute() or ".." in Path(name).parts or not (folder / name).exists():
                yield f"{name} is left out, because it is not in the folder of the new notebook"


def _split_expressions(match: re.Match[str]) -> list[str]:
    """Return the expressions in a line such as `### AUTOTEST f(1); f(2)`."""
    return [text.strip() for text in match[3].split(";") if text.strip()]


def _expand_autotests(notebook: Notebook) -> Iterator[dict[str, Any]]:
    """Yield the cells with an assertion in place of each `AUTOTEST`."""
    recorded_values = (
        _record_tested_values(notebook)
        if any(AUTOTEST.search(cell.source) for cell in notebook.cells)
        else {}
    )
    for number, (cell, raw) in enumerate(zip(notebook.cells, notebook.data["cells"], strict=True)):
        lines = cell.source.split("\n")
        hidden_lines = {index for span in region_lines(cell.source, HIDDEN) for index in span}
        for index, line in enumerate(lines if cell.is_test else ()):
            if match := AUTOTEST.fullmatch(line):
                where = f"{notebook.name}: {cell.grade_id}, line {index + 1}"
                tests = [
                    _write_assertion(
                        text, recorded_values.get(f"{number} {index} {text}", []), where
                    )
                    for text in _split_expressions(match)
                ]
                indent, is_hashed = match.group(1, 2)
                # nbgrader hashes a value to keep it from students, so its test must be hidden.
                if is_hashed and index + 1 not in hidden_lines:
                    tests = [f"### {HIDDEN.begin}", *tests, f"### {HIDDEN.end}"]
                lines[index] = "\n".join(indent + test for test in tests)
        yield {**raw, "source": "\n".join(lines).splitlines(keepends=True)}


def _record_tested_values(notebook: Notebook) -> dict[str, Any]:
    """Run the instructor's notebook, and return the type and the text of each tested value."""
    cells = {"record": RECORD}
    for number, cell in enumerate(notebook.cells):
        lines = cell.source.split("\n")
        for index, line in enumerate(lines):
            if cell.is_test and (match := AUTOTEST.fullmatch(line)):
                expressions = (
                    (f"{number} {index} {text}", text) for text in _split_expressions(match)
                )
                calls = (f"{AUTOTEST_VARIABLE}_of({key!r}, ({text}))" for key, text in expressions)
                lines[index] = match[1] + "; ".join(calls)
        if cell.kind == "code":
            cells[f"#{number + 1}"] = runnable("\n".join(lines))
    files = all_files_of(notebook)
    variables: dict[str, Any] = values_of(
        [AUTOTEST_VARIABLE], cells, files=files, unsandboxed=not has_sandbox()
    )
    return dict(variables.get(AUTOTEST_VARIABLE, {}))


def _write_assertion(expression: str, values: list[list[str]], where: str) -> str:
    """Return the test for an expression. Floats are compared to two places, as in nbgrader."""
    if not values or any(value != values[0] for value in values):
        problem = "has several values" if values else "has no value when your solution runs"
        raise AssignmentError(f"{where}: {expression!r} {problem}, expected one; write an assert")
    (kind, text) = values[0]
    value = ast.parse(expression, mode="eval").body
    if kind in FLOATS:
        number = float(re.sub(r"^np\.\w+\(|\)$", "", text))  # as in "np.float64(0.5)"
        return f"assert str(round(float({expression}), 2)) == {str(round(number, 2))!r}"
    if kind == "set":
        value = ast.parse(f"sorted({expression}, key=repr)", mode="eval").body
    return f"assert {from_otter.comparison(value, text)}"
