"""Split tests into calls, which run in the sandbox, and judges, which run in the trusted process.

A test cell is ordinary Python that nbgrader runs unchanged. Here it runs in the trusted process,
which contains no student code, and each use of a student's name is a request to the sandbox
(`k8sedu.homework.proxies`).

Source: PrairieLearn's grader, which also passes values between processes (its documentation,
"python-grader").
"""

import ast
import builtins
import warnings
from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache
from types import CodeType
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.checking import CheckError, Claim
from k8sedu.homework.assignment.companion_files import reachable
from k8sedu.homework.assignment.judging import JudgeError
from k8sedu.homework.assignment.notebook import HIDDEN, Cell, Notebook, region_lines
from k8sedu.homework.assignment.outline import outline
from k8sedu.homework.assignment.scopes import LiveTest, analyze_tests

BUILTIN = frozenset(dir(builtins))
ADVICE = "expected only wrong answers to fail"


class SplitError(K8sEduError, ValueError):
    """A test that fails by itself."""


class Split(NamedTuple):
    """A test cell, ready to be run in the trusted process."""

    name: str
    code: CodeType
    answers: tuple[str, ...]
    """The names in the test that the student must define."""
    hidden: tuple[range, ...]
    is_strict: bool
    """True if the tests are written with assert, and so earn all points or none, as in nbgrader."""
    notebook: Notebook | None = None
    """The notebook that contains the test cell. The test may read files next to this notebook."""
    live: LiveTest | None = None
    """The test as it runs on proxies."""


class Checks(NamedTuple):
    """The checks of one test cell, for one student's parameters."""

    claims: tuple[Claim, ...]
    hidden: tuple[bool, ...]
    earned: tuple[tuple[str, float], ...]
    is_strict: bool
    most: float | None = None
    """The points that the test itself has given in its last line: nbgrader's partial credit."""


def split_cells(cells: Sequence[Cell], known: frozenset[str]) -> Iterator[Split]:
    """Yield the tests among these cells. The arguments are those of `scopes.analyze_tests`."""
    for cell, live in analyze_tests(cells, known):
        hidden = tuple(region_lines(cell.source, HIDDEN))
        yield Split(
            name=cell.grade_id,
            code=live.whole,
            answers=live.answers,
            hidden=hidden,
            is_strict=not live.calls,
            live=live,
        )


def checks(test: Split, namespace: Mapping[str, Any]) -> Checks:
    """Return the checks of a test cell, without calling any student code.

    Raises:
        SplitError: the cell fails by itself.
    """
    assert test.live is not None
    try:
        with reachable(test.notebook):
            return Checks(*outline(test.name, test.live, namespace))
    except (CheckError, JudgeError) as error:
        raise SplitError(f"{test.name}: {error}") from None
    except Exception as error:
        problem = f"{test.name} itself fails with {type(error).__name__}: {error}"
        raise SplitError(f"{problem}, {ADVICE}") from error


def tree_of(source: str) -> ast.Module | None:
    """Return the syntax tree of a student's code; None if the code is not valid Python. Python's
    warnings are ignored.
    """
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        try:
            return ast.parse(source)
        except SyntaxError, ValueError, RecursionError, MemoryError:
            return None


@lru_cache(maxsize=512)  # most cells in a notebook are the same for the whole class
def bound_names(source: str) -> frozenset[str]:
    """Return the names that a piece of code binds, including those in its functions; none if the
    code is not valid Python.
    """
    tree = tree_of(source)
    return frozenset() if tree is None else _collect_bound_names(tree)


def used_names(source: str) -> frozenset[str]:
    """Return the names that a piece of code reads; none if the code is not valid Python."""
    nodes = ast.walk(tree_of(source) or ast.Module([], []))
    return frozenset(
        node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load)
    )


def _collect_bound_names(tree: ast.AST) -> frozenset[str]:
    return frozenset(name for node in ast.walk(tree) for name in _find_node_bindings(node))


def _find_node_bindings(node: ast.AST) -> Iterator[str]:
    if isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load):
        yield node.id
    elif isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
        yield node.name
    elif isinstance(node, ast.arg):
        yield node.arg
    elif isinstance(node, ast.alias):
        yield (node.asname or node.name).partition(".")[0]
    elif isinstance(node, ast.ExceptHandler) and node.name:
        yield node.name
