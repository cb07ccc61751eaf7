"""Prepare a student's copy of a locked cell, or of a cell with checks, for the sandbox.

The copy runs in its place, as in Jupyter, because answers may use what it does: its names, its
files, its settings. The checks themselves are left out, because the grader makes their calls. The
judges are not in the sandbox, so a released statement may fail there; the next one still runs, and
`given` gets its true value from the grader.
"""

import ast
from functools import lru_cache
from typing import NamedTuple

from k8sedu.homework.answers.as_python import runnable
from k8sedu.homework.answers.names import names_of
from k8sedu.homework.assignment.assignment import changes_given
from k8sedu.homework.assignment.notebook import Cell
from k8sedu.homework.assignment.split import tree_of
from k8sedu.homework.sandbox.inside import GIVEN

CHECKS = ("check", "earned")
BINDING = (ast.FunctionDef, ast.ClassDef, ast.Import, ast.ImportFrom, ast.Assign)
TRUE_GIVEN = f"given = {GIVEN}()['given']"


class Code(NamedTuple):
    """Statements from a cell of the assignment."""

    source: str
    own: str
    """The statements that the student added or changed."""


class Copy(NamedTuple):
    """The code of a cell above its first check, and the rest."""

    above: Code
    below: Code


@lru_cache(maxsize=256)  # most copies are the same for the whole class
def copy_of(source: str, released: str, role: Cell) -> Copy:
    r"""Return the code of a student's copy of the cell `role`, which was released with this text.

    >>> tests = Cell("code", "", "q1-tests", grade=True)
    >>> copy_of("def f(): pass\ncheck('f', f, 1)\nx = 2", "check('f', f, 1)", tests)
    Copy(above=Code(source='def f():\n    pass', own='def f():\n    pass'),
    below=Code(source='x = 2', own='x = 2'))
    """
    if not role.is_test and role.purpose != "setup" and "given" not in names_of(released).gives:
        student_code = "" if source == released else extract_added_code(source, released)
        return Copy(Code(runnable(source), student_code), Code("", ""))
    statements = _parse_statements(source) or _parse_statements(released)
    released_dumps = set(map(ast.dump, _parse_statements(released)))
    above: list[Code] = []
    below: list[Code] = []
    is_below = False
    for statement in statements:
        is_by_student = ast.dump(statement) not in released_dumps
        remover = _CheckRemover()
        stripped = (
            remover.visit(statement)
            if role.is_test and not _is_function_definition(statement)
            else statement
        )
        is_below = is_below or remover.has_found
        if not _does_nothing(stripped):
            text = ast.unparse(stripped)
            part = below if is_below else above
            part.append(
                Code(text, text) if is_by_student else Code(_wrap_in_try(stripped, role), "")
            )
    return Copy(_join_code(above), _join_code(below))


@lru_cache(maxsize=256)
def own_part_of(source: str, role: Cell) -> Copy:
    r"""Return what a student has defined in a copy of a test that is more than direct calls. The
    test's own statements run in the grader, and must not run a second time.

    >>> own_part_of("import math\ndel f\nassert f(1)", Cell("code", "del f")).above.source
    'import math'
    """
    released_dumps = set(map(ast.dump, _parse_statements(role.source)))
    new_statements = (
        statement
        for statement in _parse_statements(source)
        if ast.dump(statement) not in released_dumps
    )
    text = "\n".join(
        ast.unparse(statement) for statement in new_statements if isinstance(statement, BINDING)
    )
    return Copy(Code(text, text), Code("", ""))


def extract_added_code(source: str, released: str) -> str:
    r"""Return the statements that a student added to one of the assignment's cells.

    >>> extract_added_code("import math\nx = 1", "x = 1")
    'import math'
    """
    released_dumps = set(map(ast.dump, _parse_statements(released)))
    return "\n".join(
        ast.unparse(statement)
        for statement in _parse_statements(source)
        if ast.dump(statement) not in released_dumps
    )


def _parse_statements(source: str) -> list[ast.stmt]:
    tree = tree_of(runnable(source))
    return tree.body if tree else []


def _join_code(parts: list[Code]) -> Code:
    return Code(
        "\n".join(part.source for part in parts), "\n".join(part.own for part in parts if part.own)
    )


def _wrap_in_try(statement: ast.stmt, role: Cell) -> str:
    """Return a released statement as code that does not fail."""
    if _is_function_definition(statement) or getattr(statement, "module", "") == "__future__":
        return ast.unparse(statement)
    handler = ast.ExceptHandler(ast.Name("Exception"), None, [ast.Pass()])
    text = ast.unparse(ast.Try([statement], [handler], [], []))
    return f"{text}\n{TRUE_GIVEN}" if not role.is_test and changes_given(statement) else text


def _is_function_definition(statement: ast.stmt) -> bool:
    return isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef)


def _does_nothing(statement: ast.stmt) -> bool:
    return isinstance(statement, ast.Pass) or (
        isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)
    )


class _CheckRemover(ast.NodeTransformer):
    """Removes assertions, and the calls of `check` and `earned`."""

    has_found = False

    def visit_Assert(self, _: ast.Assert) -> ast.AST:
        self.has_found = True
        return ast.Pass()

    def visit_Call(self, node: ast.Call) -> ast.AST:
        if getattr(node.func, "id", getattr(node.func, "attr", "")) not in CHECKS:
            return self.generic_visit(node)
        self.has_found = True
        return ast.Constant(None)
