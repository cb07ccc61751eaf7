r"""Create an instructor's notebook from a Markdown text.

In Jupyter, each cell of an assignment needs metadata: its name, its points, and who may change it.
In a Markdown text, the first line of a code block contains this information:

    ```python q1
    def double(number):
        ### BEGIN SOLUTION
        return 2 * number
        ### END SOLUTION
    ```

    ```python q1-tests 4 points
    check("double three", lambda: double(3), 6)
    ```

Names that end in `-tests` are checks. Any other cell with points is marked by a person; a cell
without points is an answer that the checks judge. `setup` generates the parameters, and `locked`
after a name means that students cannot change the cell. A code block without a name is part of the
text. If the text does not import `check`, the notebook does.

>>> data = notebook("# One\n```text q1-why 2 points\nBecause\n```")
>>> [cell["source"] for cell in data["cells"]]
[['# One'], ['### BEGIN SOLUTION\n', 'Because\n', '### END SOLUTION']]
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.homework.assignment.assignment import REFERENCE, AssignmentError, seed_line
from k8sedu.homework.assignment.markers import is_near
from k8sedu.homework.assignment.notebook import SCHEMA_VERSION, SOLUTION

BLOCK = re.compile(r"^```(\w+) +(\S[^\n]*)\n(.*?)^```[^\S\n]*$", re.MULTILINE | re.DOTALL)
HEAD = re.compile(r"([A-Za-z0-9][\w-]*)(?:,? +(\d+(?:\.\d+)?)(?: points?)?| +(locked))?")
OPEN = re.compile(r"^```\w+ +\S.*", re.MULTILINE)
MISWRITTEN = re.compile(
    r"^[ \t]*(?:`{3,}|~{3,})[ \t]*(?:\{?(?:python|text|markdown)\}?,?[ \t]+\w|q\d|.*\d points?$).*",
    re.MULTILINE | re.IGNORECASE,
)
"""Matches other attempts at a named code block. As part of the text, it would be handed out."""
IMPORT = "from k8sedu.homework import any_order, check, close_to, earned, one_of"
"""The older path, so that a lecturer's text gives the same edition as before an upgrade."""
KINDS = {"python": "code", "text": "markdown", "markdown": "markdown"}
CHECKS = "-tests"


def notebook(text: str) -> dict[str, Any]:
    """Return the data of the notebook that a text describes.

    Raises:
        AssignmentError: the first line of a code block is not valid, or there are no questions.
    """
    cells = list(_cells(text))
    if not any(cell["metadata"].get("nbgrader", {}).get("grade") for cell in cells):
        raise AssignmentError(
            "no questions found: a code block needs a name and points, for example ```python"
            " q1-tests 4 points or ```text q1-why 2 points"
        )
    names = [cell["id"] for cell in cells]
    has_checks = any(name.endswith(CHECKS) for name in names)
    if has_checks and not re.search(r"^from k8sedu\S* import .*\bcheck\b", text, re.MULTILINE):
        first = next(at for at, cell in enumerate(cells) if cell["cell_type"] == "code")
        cells.insert(first, _named("python", "checks locked", IMPORT, line=0))
        names.insert(first, "checks")
    if "setup" in names:
        language = "zh" if re.search("[\u4e00-\u9fff]", text) else "en"
        line = seed_line(student=REFERENCE[0], seed=REFERENCE[1], language=language)
        seed = _cell("code", "seed", line) | {"metadata": {"k8sedu": {"homework": "seed"}}}
        cells.insert(names.index("setup"), seed)
    return {
        "cells": cells,
        "metadata": {
            "k8sedu": {"homework": {"text": digest(cells)}},
            "kernelspec": {"display_name": "Python 3", "language": "python", "name": "python3"},
            "language_info": {"name": "python"},
        },
        "nbformat": 4,
        "nbformat_minor": 5,
    }


def digest(cells: list[Any]) -> str:
    """Return a short hash of the cells' text, which shows whether a notebook was edited."""
    sources = ["".join(cell["source"]) for cell in cells]
    return hashlib.sha256("\0".join(sources).encode()).hexdigest()[:12]


def is_edited(data: Mapping[str, Any]) -> bool:
    """Return True if the notebook was edited after it was created from a text."""
    homework = data.get("metadata", {}).get("k8sedu", {}).get("homework", {})
    return bool(homework.get("text") != digest(data["cells"]))


def _cells(text: str) -> Iterator[dict[str, Any]]:
    """Yield the named code blocks, and the text between them."""
    end = 0
    for number, block in enumerate(BLOCK.finditer(text)):
        yield from _prose(text, end, block.start(), name=f"text-{number}")
        yield _named(*block.groups(), line=text.count("\n", 0, block.start()) + 1)
        end = block.end()
    yield from _prose(text, end, len(text), name="text-end")


def _prose(text: str, start: int, end: int, *, name: str) -> Iterator[dict[str, Any]]:
    if block := OPEN.search(text, start, end):
        line = text.count("\n", 0, block.start()) + 1
        raise AssignmentError(f"{block[0]} on line {line} is not closed; end it with ```")
    if block := MISWRITTEN.search(text, start, end):
        line = text.count("\n", 0, block.start()) + 1
        raise AssignmentError(
            f"line {line} is {block[0]!r}, expected three backticks at the start of the line, the"
            " language and a name, such as ```python q1"
        )
    if prose := text[start:end].strip():
        yield _cell("markdown", name, prose)


def _named(language: str, head: str, source: str, *, line: int) -> dict[str, Any]:
    """Return the cell of one code block."""
    match = HEAD.fullmatch(head.strip())
    if match is None or language not in KINDS:
        raise AssignmentError(
            f"line {line} is ```{language} {head}, expected a form such as ```python q1, ```python"
            " q1-tests 4 points or ```text q1-why 2 points"
        )
    name, points, locked = match.groups()
    is_test, is_fixed = name.endswith(CHECKS), bool(locked) or name == "setup"
    if meant := _meant(name, source):
        raise AssignmentError(f"line {line} names a block {name}, expected {meant}")
    if is_test and not points:
        raise AssignmentError(
            f"line {line}: {name} has no points; write, for example, ```python {name} 4 points"
        )
    source = source.rstrip("\n")
    if is_test and "earned(" not in source and re.search(r"\bcheck\(", source):
        source += f'\nearned("{name.partition("-")[0]}", {points})'
    if not (is_test or is_fixed or SOLUTION.begin in source):
        source = f"### {SOLUTION.begin}\n{source}\n### {SOLUTION.end}"
    nbgrader = {
        "grade_id": name,
        "grade": bool(points),
        "solution": not is_test and not is_fixed,
        "locked": is_test or is_fixed,
        "schema_version": SCHEMA_VERSION,
        "task": False,
        **({"points": float(points)} if points else {}),
    }
    cell = _cell(KINDS[language], name, source)
    purpose = {"k8sedu": {"homework": "setup"}} if name == "setup" else {}
    return cell | {"metadata": {"nbgrader": nbgrader, **purpose}}


def _meant(name: str, source: str) -> str:
    """Return the special name of which a block's name is a misspelling, if any."""
    if name != "setup" and is_near(name, "setup") and re.search(r"^given\b", source, re.MULTILINE):
        return "setup"
    parts = re.fullmatch(r"(.+)[-_](\w+)", name)
    has_checks = re.search(r"^\s*check\(", source, re.MULTILINE)
    if parts and has_checks and not name.endswith(CHECKS) and is_near(parts[2], "tests"):
        return f"{parts[1]}{CHECKS}"
    return ""


def _cell(kind: str, name: str, source: str) -> dict[str, Any]:
    code: dict[str, Any] = {"execution_count": None, "outputs": []} if kind == "code" else {}
    lines = source.splitlines(keepends=True)
    return {"cell_type": kind, "id": name, "metadata": {}, "source": lines, **code}
