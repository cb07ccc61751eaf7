"""Find the lines of a lesson that a piece of code needs: the lines that define its names, and the
lines on which they depend.

The search goes backwards. A line that defines a required name is needed, and the names in this line
are then required, too. This is called a backward slice. So a cell that uses one run does not wait
for all the others.

Source: M. Weiser, Program Slicing, 1981.
Left out: names that a function reads, but that the lesson defines only after the function.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Sequence


def free_names(body: Sequence[ast.stmt]) -> set[str]:
    r"""Return the names that a piece of code uses without defining them first.

    >>> sorted(free_names(ast.parse("run = raft.simulate(size=size)\nprint(run.seed)").body))
    ['print', 'raft', 'size']
    """
    wanted: set[str] = set()
    for line in reversed(body):
        wanted = (wanted - _defined(line)) | _read(line)
    return wanted


def lines_for(wanted: set[str], lesson: Iterable[str]) -> tuple[list[ast.stmt], set[str]]:
    """Return the lines of a lesson that define these names, and the names that it does not define.

    >>> lesson = [
    ...     "from k8sedu import raft",
    ...     "nodes = []",
    ...     "run = raft.simulate()",
    ...     "nodes.append(1)",
    ...     "%time run",
    ... ]
    >>> [ast.unparse(line) for line in lines_for({"nodes", "len"}, lesson)[0]]
    ['nodes = []', 'nodes.append(1)']
    """
    lines = [line for cell in lesson for line in _parsed(cell)]
    modules = {
        name
        for line in lines
        if isinstance(line, ast.Import | ast.ImportFrom)
        for name in _defined(line)
    }
    chosen = []
    for line in reversed(lines):
        if wanted & (_bound(line) | _changed(line) - modules):
            chosen.append(line)
            wanted = (wanted - _defined(line)) | _read(line)
    return chosen[::-1], wanted


def _parsed(cell: str) -> list[ast.stmt]:
    """Return the statements of a cell. A cell with Jupyter commands has none."""
    try:
        return ast.parse(cell).body
    except SyntaxError:
        return []


def _defined(line: ast.stmt) -> set[str]:
    """Return the names that this line always defines."""
    if isinstance(line, ast.Import | ast.ImportFrom):
        return {alias.asname or alias.name.partition(".")[0] for alias in line.names}
    if isinstance(line, ast.FunctionDef | ast.ClassDef):
        return {line.name}
    targets = (
        line.targets
        if isinstance(line, ast.Assign)
        else [line.target]
        if isinstance(line, ast.AnnAssign) and line.value
        else []
    )
    return {
        node.id
        for target in targets
        for node in ast.walk(target)
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
    }


def _bound(line: ast.stmt) -> set[str]:
    """Return the names that this line may define."""
    return _defined(line) | {
        node.id
        for node in ast.walk(line)
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
    }


def _read(line: ast.stmt) -> set[str]:
    own = (
        {line.target.id}
        if isinstance(line, ast.AugAssign) and isinstance(line.target, ast.Name)
        else set()
    )
    return own | {
        node.id
        for node in ast.walk(line)
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load)
    }


def _changed(line: ast.stmt) -> set[str]:
    """Return the names whose values this line may modify in place: `nodes.append(…)`,
    `nodes[0] = …`, `pod.name = …`.
    """
    called = (
        [node.func for node in ast.walk(line) if isinstance(node, ast.Call)]
        if isinstance(line, ast.Expr | ast.For | ast.With)
        else []
    )
    stored = [node for node in ast.walk(line) if isinstance(getattr(node, "ctx", None), ast.Store)]
    of = (
        node.value for node in (*called, *stored) if isinstance(node, ast.Attribute | ast.Subscript)
    )
    return {value.id for value in of if isinstance(value, ast.Name)}
