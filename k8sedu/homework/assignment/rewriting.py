"""Prepare a test cell for the grader's process. Its lines keep their numbers and their meaning.

The student's objects live in the sandbox, so some statements become calls of functions such as
`__forget__`, which the grader provides when it runs the test.
"""

import ast
import re
from collections.abc import Collection
from contextlib import suppress

from k8sedu.homework.assignment.notebook import HIDDEN, region_lines
from k8sedu.homework.assignment.statements import name_of, parse_without_magics, root_of

RESULT = "__result__"
"""The name that receives the value of a cell's last line."""
COMPARED = "__compared__"
"""The name of the function that remembers the two sides of an assertion."""
IDENTICAL = "__identical__"
"""The name of the function that replaces `is`."""


def visible_tree(source: str) -> ast.Module:
    """Return the syntax tree of a test without its hidden lines."""
    hidden = {number for lines in region_lines(source, HIDDEN) for number in lines}
    numbered = list(enumerate(source.split("\n"), 1))
    blank = ["" if number in hidden else line for number, line in numbered]
    with suppress(SyntaxError):
        return parse_without_magics("\n".join(blank))
    # A block that consists only of hidden lines is now empty, so put `pass` at each BEGIN marker.
    marker = re.compile(rf"#.*{HIDDEN.begin}.*")
    passes = {number: marker.sub("pass", line) for number, line in numbered if marker.search(line)}
    with suppress(SyntaxError):
        return parse_without_magics(
            "\n".join(passes.get(number, line) for number, line in enumerate(blank, 1))
        )
    return ast.Module([], [])


def is_check(node: ast.AST) -> bool:
    """Return True for `check(label, call, …)` and `homework.check(label, call, …)`."""
    return isinstance(node, ast.Call) and name_of(node) == "check" and len(node.args) > 1


def rewrite_test(
    tree: ast.Module, *, shared: Collection[str], owned: Collection[str], has_checks: bool
) -> ast.Module:
    """Return the test as it runs. `shared` are the names that it patches in the notebook, and
    `owned` are the student's.
    """
    rewritten: ast.Module = _Rewriter(shared, owned, has_checks=has_checks).visit(tree)
    last = rewritten.body[-1] if rewritten.body else None
    # A last line such as `mean(rows)` only shows an answer, and is not meant as points.
    if isinstance(last, ast.Expr) and not any(root_of(node) in owned for node in ast.walk(last)):
        result = ast.Assign([ast.Name(RESULT, ast.Store())], last.value)
        rewritten.body[-1] = ast.copy_location(result, last)
    return ast.fix_missing_locations(rewritten)


def _build_call(name: str, location: ast.AST, *arguments: ast.expr | str | int) -> ast.expr:
    values = [
        argument if isinstance(argument, ast.expr) else ast.Constant(argument)
        for argument in arguments
    ]
    return ast.copy_location(ast.Call(ast.Name(name, ast.Load()), values, []), location)


def _build_call_statement(name: str, location: ast.AST, *arguments: str) -> ast.stmt:
    return ast.copy_location(ast.Expr(_build_call(name, location, *arguments)), location)


class _Rewriter(ast.NodeTransformer):
    """Rewrites the statements that must report to the grader."""

    def __init__(self, shared: Collection[str], owned: Collection[str], *, has_checks: bool):
        self.shared = shared
        self.owned = owned
        self.has_checks = has_checks

    def visit_Await(self, node: ast.Await) -> ast.AST:
        """Remove `await`. The sandbox awaits a student's coroutines itself."""
        operand: ast.AST = self.visit(node.value)
        return operand

    def visit_Assert(self, node: ast.Assert) -> ast.AST:
        """Remember both sides of `==`, so that the feedback can show them."""
        self.generic_visit(node)
        test = node.test
        if isinstance(test, ast.Compare) and [type(operator) for operator in test.ops] == [ast.Eq]:
            # `a == b` becomes `__compared__(a, 0) == __compared__(b, 1)`.
            test.left = _build_call(COMPARED, test, test.left, 0)
            test.comparators = [_build_call(COMPARED, test, test.comparators[0], 1)]
        return node

    def visit_Compare(self, node: ast.Compare) -> ast.AST:
        """Let the grader decide `is`, because a copy of a tuple or a string is another object."""
        self.generic_visit(node)
        match node:
            case ast.Compare(_, _, [ast.Constant(None | True | False)]):
                # These are singletons in every process.
                return node
            case ast.Compare(left, [ast.Is() | ast.IsNot() as operator], [right]):
                # The last argument is True for `is`, and False for `is not`.
                return _build_call(IDENTICAL, node, left, right, isinstance(operator, ast.Is))
        return node

    def visit_Delete(self, node: ast.Delete) -> list[ast.stmt]:
        """Delete the student's names in the sandbox."""
        deletions: list[ast.stmt] = []
        for target in node.targets:
            if isinstance(target, ast.Name) and target.id in self.shared:
                deletions.append(_build_call_statement("__forget__", node, target.id))
            else:
                deletions.append(ast.copy_location(ast.Delete([target]), node))
        return deletions

    def visit_Expr(self, node: ast.Expr) -> list[ast.AST]:
        """Let `random.seed(1)` apply to the student's code, too."""
        is_seed = name_of(node.value) == "seed"
        statement = self.generic_visit(node)
        return [statement, _build_call_statement("__seeded__", node)] if is_seed else [statement]

    def visit_ClassDef(self, node: ast.ClassDef) -> ast.AST | list[ast.stmt]:
        """Define a subclass of a student's class in the sandbox, where its parent is."""
        if not any(root_of(parent) in self.owned for parent in node.bases):
            return self.generic_visit(node)
        # A test's `exec` and `eval` run in the sandbox.
        fetch = ast.Assign([ast.Name(node.name, ast.Store())], _build_call("eval", node, node.name))
        return [
            _build_call_statement("exec", node, ast.unparse(node)),
            ast.copy_location(fetch, node),
        ]

    def visit_Call(self, node: ast.Call) -> ast.AST:
        """Give `check` its line, and a lambda, so that a call that fails costs only this check."""
        self.generic_visit(node)
        if self.has_checks and is_check(node):
            if not isinstance(node.args[1], ast.Lambda):
                no_parameters = ast.arguments([], [], None, [], [], None, [])
                node.args[1] = ast.copy_location(ast.Lambda(no_parameters, node.args[1]), node)
            others = [keyword for keyword in node.keywords if keyword.arg != "line"]
            node.keywords = [*others, ast.keyword("line", ast.Constant(node.lineno))]
        return node
