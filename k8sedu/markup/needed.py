"""Find the lines of a lesson that a piece of code needs: the lines that define its names, and the
lines on which they depend.

The search goes backwards. A line that defines a required name is needed, and the names in this line
are then required, too. This is called a backward slice. So a cell that uses one run does not wait
for all the others.

Source: M. Weiser, Program Slicing, 1981.
Left out: values that a function modifies when it is called.
"""

from __future__ import annotations

import ast
import builtins
from collections.abc import Iterable, Iterator, Sequence

FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)
COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)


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
    lines = [line for cell in lesson for line in _parsed(cell) if not _shows_card(line)]
    imports = (line for line in lines if isinstance(line, ast.Import | ast.ImportFrom))
    modules = {"lessons"} | {name for line in imports for name in _defined(line)}
    chosen, missing = _slice(wanted, lines, modules)
    # A function may use a name that is defined only below it.
    while late := (missing - wanted) & _read_by_functions(chosen):
        wanted = wanted | late
        chosen, missing = _slice(wanted, lines, modules)
    return chosen, missing


def _read_by_functions(lines: Iterable[ast.stmt]) -> set[str]:
    definitions = (line for line in lines if isinstance(line, ast.FunctionDef | ast.ClassDef))
    return {name for line in definitions for name in _read(line)} - {"lessons", *dir(builtins)}


def _shows_card(line: ast.stmt) -> bool:
    """Return whether a line only shows a task or an answer, whatever its arguments call."""
    match line:
        case ast.Expr(ast.Call(ast.Attribute(owner, name))):
            return name == "reveal" or ast.unparse(owner) == "lessons"
    return False


def _slice(
    wanted: set[str], lines: Sequence[ast.stmt], modules: set[str]
) -> tuple[list[ast.stmt], set[str]]:
    """Return the lines that some names depend on, and the names that remain undefined."""
    chosen = []
    for line in reversed(lines):
        modified = _changed(line) - modules  # calling a module's function does not modify it
        if wanted & (_bound(line) | modified):
            chosen.append(line)
            wanted = (wanted - _defined(line)) | _read(line)
    return chosen[::-1], wanted


def assigned_names(cell: str) -> set[str]:
    r"""Return the names that a cell may define or modify.

    >>> sorted(assigned_names("def twice(n):\n    m = 2 * n\nnodes.append(size)"))
    ['nodes', 'twice']
    """
    return {name for line in _parsed(cell) for name in _bound(line) | _changed(line)}


def task_arguments(cell: str, number: int = 0) -> dict[str, ast.expr]:
    """Return the arguments of one of a cell's calls of `lessons.task`, by name.

    >>> ast.unparse(task_arguments("lessons.task(TEXT, is_ready, on=lab)")["check"])
    'is_ready'
    """
    calls = [
        node
        for line in _parsed(cell)
        for node in _in_scope(line)
        if isinstance(node, ast.Call) and ast.unparse(node.func) in {"lessons.task", "task"}
    ]
    if number >= len(calls):
        return {}
    named = {str(keyword.arg): keyword.value for keyword in calls[number].keywords}
    return dict(zip(("text", "check"), calls[number].args, strict=False)) | named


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
    if isinstance(line, ast.Assign):
        targets = line.targets
    elif isinstance(line, ast.AnnAssign) and line.value:
        targets = [line.target]
    else:
        return set()
    return {
        node.id
        for target in targets
        for node in ast.walk(target)
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
    }


def _in_scope(node: ast.AST) -> Iterator[ast.AST]:
    """Yield a node and its parts, but not the inside of a function, a class or a comprehension."""
    yield node
    if not isinstance(node, (*FUNCTIONS, ast.ClassDef, ast.comprehension)):
        for child in ast.iter_child_nodes(node):
            yield from _in_scope(child)


def _bound(line: ast.AST) -> set[str]:
    """Return the names that this line may define."""
    names = set()
    for node in _in_scope(line):
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.add(node.id)
        elif isinstance(node, ast.stmt):
            names |= _defined(node)
    return names


def _read(node: ast.AST) -> set[str]:
    """Return the names that a piece of code reads, without its parameters and local variables."""
    if isinstance(node, ast.Name):
        return {node.id} if isinstance(node.ctx, ast.Load) else set()
    children = list(ast.iter_child_nodes(node))
    names = {name for child in children for name in _read(child)}
    if isinstance(node, ast.AugAssign):
        return names | _bound(node.target)
    if isinstance(node, COMPREHENSIONS):
        local = {name for loop in node.generators for name in _bound(loop.target)}
        return (names - local) | _read(node.generators[0].iter)
    if isinstance(node, FUNCTIONS) and not any(isinstance(one, ast.Global) for one in children):
        local = {one.arg for one in ast.walk(node.args) if isinstance(one, ast.arg)}
        return names.difference(local, *map(_bound, children)) | _read(node.args)
    return names


def _changed(line: ast.stmt) -> set[str]:
    """Return the names whose values this line may modify in place: `nodes.append(…)`,
    `nodes[0] = …`, `pod.name = …`.
    """
    called = (
        [node.func for node in ast.walk(line) if isinstance(node, ast.Call)]
        if isinstance(line, ast.Expr | ast.For | ast.With)
        else []
    )
    stored = [node for node in _in_scope(line) if isinstance(getattr(node, "ctx", None), ast.Store)]
    of = (
        node.value for node in (*called, *stored) if isinstance(node, ast.Attribute | ast.Subscript)
    )
    return {value.id for value in of if isinstance(value, ast.Name)}
