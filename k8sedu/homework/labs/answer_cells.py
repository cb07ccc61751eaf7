"""Know what the answer cells of a running notebook have said when they last ran.

A variable outlives the text that has set it. So before a lab or a check runs, its variable gets the
value that the answer cell would give in a new kernel, which is the one that the grader reads.

Left out: text that has not run. JupyterLab's extension runs it first (`course/reader/answers.js`).
"""

import re
from copy import copy
from itertools import starmap
from typing import Any, NamedTuple

from k8sedu.homework.assignment.pasted_answers import (
    BEGINS_SCRIPT,
    assigns_variable,
    bind_pasted_text,
    is_bare_script,
)
from k8sedu.homework.assignment.split import bound_names
from k8sedu.homework.labs.scripts import FAILURE
from k8sedu.host.running_notebook import (
    find_shell,
    find_user_names,
    follow_cells,
    read_cell_id,
    read_request_metadata,
)

OPENS_LAB = re.compile(r'\.lab\("(?P<cell>\w+)", "(?P<variable>\w+)"\)')
CHECKS_LAB = re.compile(r'\.checks\(\), lambda: (?P<variable>\w+), earns=\("(?P<cell>\w+)"')
"""These match the two cells that `drafts` writes below an answer."""
CHECKS_AGAIN = re.compile(r"""\bcheck\(["'](\w+)["']\)""")
_MISSING = object()


class CellRun(NamedTuple):
    """The last run of a cell."""

    source: str = ""
    error: str = ""
    values: dict[str, Any] = {}
    """The variables that it has set. Lists are copies, because a later cell may append to them."""
    created: dict[str, Any] = {}
    """The variables that did not exist before."""
    left: dict[str, Any] = {}
    """Each variable that any run of the cell has set → the very object that it last got."""


class AnswerCells:
    """Does in a running notebook what the grader does with an answer cell."""

    def __init__(self) -> None:
        """Begin without any cells."""
        self._variables: dict[str, str] = {}
        """The name of an answer cell → its variable."""
        self._runs: dict[str, CellRun] = {}
        """The key of a cell → its last run; the most recent one is last."""
        self._keys: dict[str, str] = {}
        """The name of an answer cell → its key, where the editor does not send the name."""
        self._names_before: dict[str, Any] = {}

    def follow(self) -> None:
        """Watch the notebook's cells from now on."""
        follow_cells("pre_run_cell", self._prepare_cell)
        if follow_cells("post_run_cell", self._note_cell):
            find_shell().input_transformers_cleanup.append(_skip_bare_script)

    def read(self, cell: str, variable: str) -> Any:
        """Return the answer, and follow its cell from now on."""
        self._variables[cell] = variable
        answer = self._read_answer(cell, variable)
        return "" if answer is _MISSING else answer

    def find_run(self, cell: str, variable: str) -> CellRun:
        """Return the last run of an answer cell, or an empty one."""
        if cell in self._runs:
            return self._runs[cell]
        # VS Code and Colab have their own ids, so the cell is recognized by its text.
        others = {key for name, key in self._keys.items() if name != cell} | {*self._variables}
        for age, (key, run) in enumerate(reversed(self._runs.items())):
            if key in others:
                continue
            is_assigned = assigns_variable(run.source, variable)
            # An answer without its variable has run just before its lab.
            is_pasted = age == 0 and bind_pasted_text(run.source, variable) != run.source
            is_new = self._keys.get(cell) is None or key == run.source
            if (is_assigned or is_pasted) and is_new:
                self._keys[cell] = key
            if is_assigned or key == self._keys.get(cell):
                return run
        return CellRun()

    def _read_answer(self, cell: str, variable: str) -> Any:
        run = self.find_run(cell, variable)
        answer = run.values.get(variable, _MISSING)
        error = run.error
        if (code := bind_pasted_text(run.source, variable)) != run.source:
            answer, error = _evaluate_cell(code, variable)
        if not _is_blank(answer):
            return copy(answer) if isinstance(answer, list) else answer
        if error:
            return {FAILURE: error}
        # With nothing in the answer cell, the grader also accepts a variable from another cell.
        current = find_user_names().get(variable, _MISSING)
        own_runs = starmap(self.find_run, self._variables.items())
        is_stale = any(own.left.get(variable, _MISSING) is current for own in own_runs)
        return answer if is_stale else current

    def _bind_answer(self, cell: str) -> None:
        variable = self._variables[cell]
        answer = self._read_answer(cell, variable)
        names = find_user_names()
        if answer is _MISSING:
            names.pop(variable, None)
        elif answer is not names.get(variable, _MISSING):
            names[variable] = answer
            if (run := self.find_run(cell, variable)).source:
                run.left[variable] = answer

    def _prepare_cell(self, info: Any) -> None:
        source = info.raw_cell or ""
        names = find_user_names()
        if match := _find_question(source):
            self._variables[match["cell"]] = match["variable"]
            self._bind_answer(match["cell"])
        for cell in self._variables.keys() & CHECKS_AGAIN.findall(source):
            self._bind_answer(cell)
        earlier = self._runs.get(_find_key(info), CellRun())
        if not match and earlier.values.keys() & self._variables.values():
            # The grader would not have the names that only an earlier answer has defined.
            for name, value in earlier.created.items():
                if names.get(name, _MISSING) is value:
                    del names[name]
        words = names.keys() & re.findall(r"\w+", source)
        self._names_before = {name: names[name] for name in words}

    def _note_cell(self, result: Any) -> None:
        info = getattr(result, "info", None)
        source = getattr(info, "raw_cell", None) or ""
        if info is None or _find_question(source):
            return
        error = result.error_before_exec or result.error_in_exec
        names = find_user_names()
        before = self._names_before
        assigned = bound_names(source) if error is None else frozenset()
        changed = {
            name: names[name]
            for name in names.keys() & re.findall(r"\w+", source)
            if name in assigned or names[name] is not before.get(name, _MISSING)
        }
        key = _find_key(info)
        self._runs[key] = CellRun(
            source,
            "" if error is None else _describe_error(error),
            {name: copy(item) if type(item) is list else item for name, item in changed.items()},
            created={name: changed[name] for name in changed.keys() - before.keys()},
            left=self._runs.pop(key, CellRun()).left | changed,
        )
        if key in self._variables:
            self._bind_answer(key)


def _find_question(source: str) -> re.Match[str] | None:
    return OPENS_LAB.search(source) or CHECKS_LAB.search(source)


def _find_key(info: Any) -> str:
    """Return the name of the running cell, which its copies share; or else its id, or its text."""
    metadata = read_request_metadata()
    name = (metadata.get("nbgrader") or {}).get("grade_id")
    return str(name or read_cell_id(info) or metadata.get("cellId") or info.raw_cell)


def _evaluate_cell(code: str, variable: str) -> tuple[Any, str]:
    """Return the value that some code gives a variable, and its error."""
    names = dict(find_user_names())
    try:
        exec(code, names)
    except Exception as error:  # a student's expression can raise anything
        return _MISSING, _describe_error(error)
    return names[variable], ""


def _describe_error(error: BaseException) -> str:
    if isinstance(error, SyntaxError):  # its subclasses have names such as _IncompleteInputError
        return f"SyntaxError: {error.msg.partition(' (detected')[0]}"
    return f"{type(error).__name__}: {str(error)[:100]}".removesuffix(": ")


def _is_blank(answer: Any) -> bool:
    if isinstance(answer, str):
        return not answer.strip()
    return answer is _MISSING or (isinstance(answer, list) and not answer)


def _skip_bare_script(lines: list[str]) -> list[str]:
    """Keep a syntax error from stopping Run All. IPython's own commands, such as `run`, stay."""
    source = "".join(lines)
    first_word = "".join(source.split(maxsplit=1)[:1])
    is_magic = find_shell().find_line_magic(first_word) and not BEGINS_SCRIPT.match(source.lstrip())
    return ["pass\n"] if not is_magic and is_bare_script(source) else lines


ANSWER_CELLS = AnswerCells()
