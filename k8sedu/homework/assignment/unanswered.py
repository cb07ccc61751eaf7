r"""Make it possible to run a notebook from top to bottom before any answers are filled in.

If an answer is a value, not a function, its placeholder `raise NotImplementedError()` would stop
*Run All Cells* at the first question. In a notebook that has imported `check`, that line prints
that an answer is missing, and the next cell runs.

>>> cell = ast.parse("letter = '?'\nraise NotImplementedError()")
>>> print(ast.unparse(PlaceholderReplacer().visit(cell)))
letter = '?'
print('Not answered yet: replace raise NotImplementedError() with your answer.')

Left out: functions. They raise the error when they are called, and the checks report it.
"""

import ast
from typing import Any

from k8sedu.language import Words

PLACE = ast.dump(ast.parse("raise NotImplementedError()").body[0])
MISSING = Words(
    "Not answered yet: replace raise NotImplementedError() with your answer.",
    "尚未作答：请用你的答案替换 raise NotImplementedError()。",
)


class PlaceholderReplacer(ast.NodeTransformer):
    """Replaces the placeholder for an answer if the placeholder is at the top level of a cell."""

    def visit_Module(self, node: ast.Module) -> ast.Module:
        """Replace placeholders only in the cell's top-level lines."""
        node.body = [
            _build_reminder(line) if ast.dump(line) == PLACE else line for line in node.body
        ]
        return ast.fix_missing_locations(node)


def _build_reminder(line: ast.stmt) -> ast.stmt:
    return ast.copy_location(ast.parse(f"print({MISSING.in_()!r})").body[0], line)


def continue_after_placeholders(shell: Any) -> None:
    """Make a notebook continue after a missing answer. Calling this function again has no
    effect.
    """
    transformers = getattr(shell, "ast_transformers", None)
    if transformers is not None and not any(
        isinstance(transformer, PlaceholderReplacer) for transformer in transformers
    ):
        transformers.append(PlaceholderReplacer())
