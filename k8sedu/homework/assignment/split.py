"""Split tests into calls, which run in the sandbox, and judges, which run in the trusted process.

A test cell is ordinary Python that nbgrader runs unchanged. Here it runs in the trusted process,
which contains no student code, and each use of a student's name is a request to the sandbox
(`k8sedu.homework.proxies`).

Often all these requests are known in advance, because each test only compares the result of a call:

    assert f(3) == 4                          becomes   check("f(3) == 4", lambda: f(3), 4)
    check("label", lambda: f(case), 4)        stays; the call is recorded, the rest is computed here

`split` finds this out from the syntax tree. Then a student's name is an `Answer`, which records the
call, and the sandbox gets all calls at once. That is faster, and needs only one run of a notebook.

Source: PrairieLearn's grader, which also passes values between processes (its documentation,
"python-grader").
"""

from __future__ import annotations

import ast
import builtins
import warnings
from collections.abc import Collection, Iterator, Mapping
from functools import lru_cache
from types import CodeType
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.beside import reachable
from k8sedu.homework.assignment.checking import Answer, CheckError, Claim, recording
from k8sedu.homework.assignment.judging import JudgeError
from k8sedu.homework.assignment.notebook import HIDDEN, Notebook, region_lines
from k8sedu.homework.assignment.outline import outline
from k8sedu.homework.assignment.scopes import Live

BUILTIN = frozenset(dir(builtins))
ADVICE = (
    "expected check(label, lambda: name(arguments), expected) or assert name(arguments) == expected"
)


class SplitError(K8sEduError, ValueError):
    """A test that cannot be split into a call and a judge."""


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
    live: Live | None = None
    """The test as it runs on proxies, if the assignment's calls are not all known in advance."""


class Checks(NamedTuple):
    """The checks of one test cell, for one student's parameters."""

    claims: tuple[Claim, ...]
    hidden: tuple[bool, ...]
    earned: tuple[tuple[str, float], ...]
    is_strict: bool
    most: float | None = None
    """The points that the test itself has given in its last line: nbgrader's partial credit."""


def split(source: str, *, name: str, trusted: Collection[str]) -> Split:
    """Split a test cell whose calls are known in advance.

    >>> split("assert double(3) == 6", name="q1", trusted=()).answers
    ('double',)
    >>> split("assert len(double(3)) == 6", name="q1", trusted=())
    Traceback (most recent call last):
    k8sedu.homework.assignment.split.SplitError: q1, line 1: 'len(double(3))' computes with
    an answer, expected check(...

    Raises:
        SplitError: a student's name is used for anything other than the call in a check.
    """
    try:
        tree = _WithoutAwait().visit(ast.parse(source))
    except SyntaxError as error:
        raise SplitError(
            f"{name}, line {error.lineno}: the test is not valid Python ({error.msg}), expected"
            " code that nbgrader can run"
        ) from None
    splitter = _Splitter(name, frozenset(trusted) | _bound(tree) | BUILTIN)
    tree = ast.fix_missing_locations(splitter.visit(tree))
    if splitter.asserts and splitter.checks:
        raise SplitError(
            f"{name} mixes assert and check, expected only one of the two: a failing assert would"
            " forfeit the points of the checks"
        )
    hidden = tuple(region_lines(source, HIDDEN))
    return Split(
        name,
        compile(tree, f"<{name}>", "exec"),
        tuple(splitter.answers),
        hidden,
        is_strict=splitter.asserts > 0,
    )


def checks(found: Split, namespace: Mapping[str, Any]) -> Checks:
    """Run a test cell without calling any student code, and return the recorded checks.

    Raises:
        SplitError: the cell fails before it has recorded all checks.
    """
    if found.live is not None:
        with reachable(found.notebook):
            return Checks(*outline(found.name, found.live, namespace))
    names = {
        **namespace,
        "__name__": found.name,
        "check": _check_of(namespace),
        **{answer: Answer(answer, test=found.name) for answer in found.answers},
    }
    with recording() as ledger, reachable(found.notebook):
        try:
            exec(found.code, names)  # the instructor's own test
        except (CheckError, JudgeError) as error:
            raise SplitError(f"{found.name}: {error}") from None
        except Exception as error:
            met = f"{found.name} itself fails with {type(error).__name__}: {error}"
            raise SplitError(f"{met}, expected only wrong answers to fail") from error
    hidden = tuple(any(claim.line in lines for lines in found.hidden) for claim in ledger.claims)
    return Checks(tuple(ledger.claims), hidden, tuple(ledger.earned), found.is_strict)


def _check_of(namespace: Mapping[str, Any]) -> Any:
    """Return the function `check` for converted asserts, even if the notebook did not import it."""
    from k8sedu.homework.assignment.checking import check

    return namespace.get("check", check)


class _WithoutAwait(ast.NodeTransformer):
    """Removes `await` from the calls in a test cell. The sandbox awaits coroutines itself."""

    def visit_Await(self, node: ast.Await) -> ast.AST:
        return self.generic_visit(node.value)


class _Splitter(ast.NodeTransformer):
    """Walks through a test cell, records the student's names, and rejects any use of them that
    cannot be recorded.
    """

    def __init__(self, name: str, trusted: frozenset[str]) -> None:
        self.name, self.trusted = name, trusted
        self.answers: dict[str, None] = {}
        self.asserts = self.checks = 0

    def visit_Assert(self, node: ast.Assert) -> ast.AST:
        """Turn `assert call == expected` into a check, with the text of the assertion as the
        label.
        """
        test = node.test
        if not (
            isinstance(test, ast.Compare)
            and len(test.ops) == 1
            and isinstance(test.ops[0], ast.Eq | ast.Is)
        ):
            raise self._fault(test, "is asserted")
        left, right = test.left, test.comparators[0]
        call, expected = (left, right) if self._foreign(left) else (right, left)
        self._must_be_answer(call)
        self._must_be_trusted(expected, node.msg)
        self.asserts += 1
        hint = [ast.keyword("hint", node.msg)] if node.msg else []
        words = [ast.Constant(ast.unparse(test)), call, expected]
        check = ast.Call(
            ast.Name("check", ast.Load()),
            words,
            [*hint, ast.keyword("line", ast.Constant(node.lineno))],
        )
        return ast.copy_location(ast.Expr(check), node)

    def visit_Call(self, node: ast.Call) -> ast.AST:
        """Keep `check(label, call, expected)`, and add its line number."""
        if not _is_check(node) or len(node.args) < 2:
            return self.generic_visit(node)
        label, call, *others = node.args
        self._must_be_answer(call.body if isinstance(call, ast.Lambda) else call)
        inner = call.args.defaults if isinstance(call, ast.Lambda) else []
        self._must_be_trusted(label, *others, *inner, *(keyword.value for keyword in node.keywords))
        self.checks += 1
        node.keywords = [
            *(keyword for keyword in node.keywords if keyword.arg != "line"),
            ast.keyword("line", ast.Constant(node.lineno)),
        ]
        return node

    def visit_Name(self, node: ast.Name) -> ast.AST:
        """Reject any use of a student's name outside a check."""
        if isinstance(node.ctx, ast.Load) and node.id not in self.trusted:
            raise self._fault(
                node, "is used outside a check, but no test and no locked cell defines it"
            )
        return node

    def _must_be_answer(self, node: ast.expr) -> None:
        """Accept only a call that can be recorded: a name, a call to it, or an item of either."""
        inner = node
        while isinstance(inner, ast.Subscript):
            self._must_be_trusted(inner.slice)
            inner = inner.value
        if (
            isinstance(inner, ast.Call)
            and isinstance(inner.func, ast.Name)
            and inner.func.id not in self.trusted
        ):
            if inner.keywords or any(isinstance(argument, ast.Starred) for argument in inner.args):
                raise self._fault(inner, "has keyword or starred arguments")
            if any(isinstance(one, ast.Lambda) for one in inner.args):
                raise self._fault(inner, "passes a function")
            self._must_be_trusted(*inner.args)
            inner = inner.func
        if not isinstance(inner, ast.Name) or inner.id in self.trusted:
            met = (
                "computes with an answer"
                if self._foreign(node)
                else "does not call the student's code"
            )
            raise self._fault(node, met)
        self.answers[inner.id] = None

    def _must_be_trusted(self, *nodes: ast.expr | None) -> None:
        for node in nodes:
            for name in self._foreign(node) if node is not None else ():
                met = "is used outside the call of a check, but no locked cell such as setup defines it"
                raise self._fault(name, met)

    def _foreign(self, node: ast.AST) -> list[ast.Name]:
        """Return the names in a piece of code that the student must define."""
        names = (inner for inner in ast.walk(node) if isinstance(inner, ast.Name))
        return [inner for inner in names if inner.id not in self.trusted]

    def _fault(self, node: ast.AST, met: str) -> SplitError:
        return SplitError(
            f"{self.name}, line {getattr(node, 'lineno', 1)}: {ast.unparse(node)!r} {met}, {ADVICE}"
        )


def _is_check(node: ast.Call) -> bool:
    """Return True for `check(…)` and `homework.check(…)`."""
    return (
        node.func.id if isinstance(node.func, ast.Name) else getattr(node.func, "attr", "")
    ) == "check"


def tree_of(source: str) -> ast.Module | None:
    """Return the syntax tree of a student's code; None if the code is not valid Python. Python's
    warnings are ignored.
    """
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        try:
            return ast.parse(source)
        except (SyntaxError, ValueError, RecursionError, MemoryError):
            return None


@lru_cache(maxsize=512)  # most cells in a notebook are the same for the whole class
def bound_names(source: str) -> frozenset[str]:
    """Return the names that a piece of code binds, including those in its functions; none if the
    code is not valid Python.
    """
    tree = tree_of(source)
    return frozenset() if tree is None else _bound(tree)


def used_names(source: str) -> frozenset[str]:
    """Return the names that a piece of code reads; none if the code is not valid Python."""
    nodes = ast.walk(tree_of(source) or ast.Module([], []))
    return frozenset(
        node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load)
    )


def _bound(tree: ast.AST) -> frozenset[str]:
    return frozenset(name for node in ast.walk(tree) for name in _binds(node))


def _binds(node: ast.AST) -> Iterator[str]:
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
