"""Recognize checks that only ask for a value: a student's name, a call of it, or an item of either.

If a cell uses the student's names in no other way, each of its checks is a single request to the
sandbox, and the feedback can show the arguments of the call.

>>> direct_names(ast.parse("check('five', lambda: majority(5), 3)"))
frozenset({'majority'})
>>> direct_names(ast.parse("check('five', lambda: majority(5) + 1, 4)"))
frozenset()
"""

import ast
from collections.abc import Collection, Mapping
from types import FunctionType
from typing import Any

from k8sedu.homework.assignment.checking import Answer, CheckError
from k8sedu.homework.assignment.rewriting import is_check
from k8sedu.homework.assignment.sent_values import is_data
from k8sedu.homework.assignment.statements import parse_without_magics


def direct_names(tree: ast.Module) -> frozenset[str]:
    """Return the names that a cell's checks ask for; none if it does anything else with them."""
    nodes = list(ast.walk(tree))
    roots = [
        _find_root_name(node.args[1])
        for node in nodes
        if isinstance(node, ast.Call) and is_check(node)
    ]
    names = frozenset(root.id for root in roots if root)
    # Count variables (`id`), and parameters or keywords (`arg`).
    uses = sum(getattr(node, "id", getattr(node, "arg", "")) in names for node in nodes)
    has_assert = any(isinstance(node, ast.Assert) for node in nodes)
    return names if all(roots) and uses == len(roots) and not has_assert else frozenset()


def _find_root_name(node: ast.expr) -> ast.Name | None:
    """Return `f` for `f`, `f(1)` and `f(1)[0]`, and None for any other form."""
    if isinstance(node, ast.Lambda):
        node = node.body
    while isinstance(node, ast.Subscript | ast.Await):
        node = node.value
    if isinstance(node, ast.Call):
        if node.keywords or any(
            isinstance(argument, ast.Starred | ast.Lambda) for argument in node.args
        ):
            return None
        node = node.func
    return node if isinstance(node, ast.Name) else None


class _DataAnswer(Answer):
    def __call__(self, *arguments: Any) -> Answer:
        if not all(map(is_data, arguments)):
            raise CheckError("an argument has to stay in the grader")
        return super().__call__(*arguments)


def direct_call(call: Any, answers: Collection[str], names: Mapping[str, Any]) -> Answer | None:
    """Return what a check's lambda asks of a student's name; None if it passes more than data."""
    scope = {**names, **{name: _DataAnswer(name) for name in answers}}
    try:
        answer = FunctionType(call.__code__, scope, None, call.__defaults__, call.__closure__)()
    except CheckError:
        return None
    return answer if type(answer) in (Answer, _DataAnswer) else None


def write_asserts_as_checks(source: str, answers: Collection[str]) -> str:
    """Return a test with checks for its assertions if all of them are direct calls of the answers,
    and otherwise unchanged. This form only classifies the test; grading runs the assertions.

    >>> print(write_asserts_as_checks("assert 6 == double(3)", ["double"]))
    from k8sedu.homework import check
    check('6 == double(3)', double(3), 6)
    """
    tree = parse_without_magics(source)
    if not answers or any(map(is_check, ast.walk(tree))):
        return source
    tree = _AssertsAsChecks(answers).visit(tree)
    if not direct_names(tree).issuperset(answers):
        return source
    return f"from k8sedu.homework import check\n{ast.unparse(tree)}"


class _AssertsAsChecks(ast.NodeTransformer):
    """Turns `assert f(3) == 4` into a check."""

    def __init__(self, answers: Collection[str]) -> None:
        self._answers = answers

    def visit_Assert(self, node: ast.Assert) -> ast.AST:
        """Return the check for an assertion of this form. Its text becomes the label."""
        match node.test:
            case ast.Compare(left, [ast.Eq() | ast.Is()], [right]):
                is_left = getattr(_find_root_name(left), "id", "") in self._answers
                sides = [left, right] if is_left else [right, left]
                label = ast.Constant(ast.unparse(node.test))
                hint = [ast.keyword("hint", node.msg)] if node.msg else []
                return ast.Expr(ast.Call(ast.Name("check"), [label, *sides], hint))
        return node
