r"""Recognize a lab's "Copy as Python" or scenario that a student has pasted over an answer cell.

Such a cell does not set the answer's variable, so its text becomes the value, in the notebook and
in the grader alike. A program is only read, because running it would not tell its lines apart.

>>> read_program("from k8sedu import kube\nlines = ['at 0 crash node-1']")
{'lines': ['at 0 crash node-1']}
>>> bind_pasted_text("at 1s crash n1", "faults")
"faults = 'at 1s crash n1'"
"""

import ast
import re
from contextlib import suppress
from typing import Any

from k8sedu.homework.assignment.split import bound_names, tree_of
from k8sedu.host.running_notebook import (
    cell_id,
    find_shell,
    find_user_names,
    follow_cells,
    read_cell_id,
)

SCRIPT_NAMES = ("scenario", "script", "lines", "commands")
"""The variables in which the labs' programs have their lines."""
BEGINS_SCRIPT = re.compile(r"(?:\s*#.*\n)*\s*(?:system [\w.]+\s*\n|at \d)")
IMPORTS_MODEL = re.compile(r"^from k8sedu import ", re.MULTILINE)


def read_program(text: str) -> dict[str, Any]:
    """Return the script and the files of a lab's program by name; nothing for any other text."""
    tree = tree_of(text) if IMPORTS_MODEL.search(text) else None
    values = {}
    for statement in tree.body if tree else ():
        match statement:
            case ast.Assign([ast.Name("scenario" as name)], ast.Call(ast.Name("parse"), [value])):
                pass
            case ast.Assign([ast.Name(name)], value) if name in (*SCRIPT_NAMES, "files"):
                pass
            case _:
                continue
        with suppress(ValueError, TypeError):  # a computed value
            values[name] = ast.literal_eval(value)
    return values if values.keys() & SCRIPT_NAMES else {}


def is_bare_script(source: str) -> bool:
    """Return whether a cell has a scenario or lines with times, and not Python."""
    return BEGINS_SCRIPT.match(source) is not None and tree_of(source) is None


def is_pasted(source: str, variable: str) -> bool:
    """Return whether a cell's text is the answer itself."""
    return is_bare_script(source) or bool(
        read_program(source) and variable not in bound_names(source)
    )


def bind_pasted_text(source: str, variable: str) -> str:
    """Return an answer cell as code that sets the answer's variable."""
    return f"{variable} = {source!r}" if is_pasted(source, variable) else source


class AnswerCells:
    """Does in a running notebook what `bind_pasted_text` does for the grader."""

    def __init__(self) -> None:
        """Begin without any cells."""
        self._variables: dict[str, str] = {}
        """The id of an answer cell → its variable."""
        self._sources: dict[str, str] = {}
        """The id of a cell → the text with which it has last run."""
        self._last_source = ""

    def follow(self) -> None:
        """Watch the notebook's cells from now on."""
        if follow_cells("post_run_cell", self._note_cell):
            find_shell().input_transformers_post.append(_skip_bare_script)

    def read(self, cell: str, variable: str) -> Any:
        """Return the current answer, and keep its variable up to date from now on."""
        self._variables[cell] = variable
        # VS Code and Colab have their own ids, but there, too, the answer runs just before its lab.
        _bind_variable(self._sources.get(cell, self._last_source), variable)
        return find_user_names().get(variable, "")

    def _note_cell(self, result: Any) -> None:
        info = getattr(result, "info", None)
        cell = read_cell_id(info) or cell_id().rpartition(" ")[2]
        self._last_source = getattr(info, "raw_cell", None) or ""
        self._sources[cell] = self._last_source
        if cell in self._variables:
            _bind_variable(self._last_source, self._variables[cell])


def _bind_variable(source: str, variable: str) -> None:
    if is_pasted(source, variable):
        find_user_names()[variable] = source


def _skip_bare_script(lines: list[str]) -> list[str]:
    """Keep a syntax error from stopping Run All."""
    return ["pass\n"] if is_bare_script("".join(lines)) else lines


ANSWER_CELLS = AnswerCells()
