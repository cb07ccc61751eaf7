r"""Put a test cell on one line, for students, if it has one visible check.

The instructor's cell keeps its form: it belongs to the edition, and has the hidden checks between
the visible one and `earned`.

>>> shorten_check('check(EXAM.checks(), lambda: kept)\nearned("q3", 7)', with_earns=True)
'check(EXAM.checks(), lambda: kept, earns=("q3", 7))'
"""

import ast
import re

from k8sedu.homework.assignment.split import tree_of

CHECK_AND_POINTS = re.compile(r"check\((.*?),? *\)\n\s*earned\(([^=\n]*)\)")
"""Captures the arguments of a line with `check`, and those of `earned` below it."""


def shorten_check(source: str, *, with_earns: bool) -> str:
    """Return a test cell as one line, or unchanged if it has more than a check and its points.

    Args:
        source: the cell without its hidden checks.
        with_earns: whether the points become an argument of `check`, instead of a second call.
    """
    match = CHECK_AND_POINTS.fullmatch(source.strip())
    if match is None:
        return source
    arguments, points = match.groups()
    with_keyword = f"check({arguments}, earns=({points}))"
    two_calls = f"check({arguments}); earned({points})"
    # A comment or a further statement may end with a bracket, too.
    if not _is_one_check(with_keyword):
        return source
    return with_keyword if with_earns else two_calls


def list_short_forms(source: str) -> list[str]:
    """Return the forms in which students may have received a test cell."""
    return [shorten_check(source, with_earns=with_earns) for with_earns in (True, False)]


def _is_one_check(line: str) -> bool:
    match tree_of(line):
        case ast.Module([ast.Expr(ast.Call(ast.Name("check"), _, [*_, ast.keyword("earns")]))]):
            return True
    return False
