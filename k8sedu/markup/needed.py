"""Find the lines of a lesson that a piece of code needs: the lines that define its names, and the
lines on which they depend.

The search goes backwards. A line that defines a required name is needed, and the names in this line
are then required, too. This is called a backward slice. So a cell that uses one run does not wait
for all the others. A "line" is a top-level statement here, however long it is.

Source: M. Weiser, Program Slicing, 1981.
Left out: values that a function modifies when it is called.
"""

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
    required: set[str] = set()
    for line in reversed(body):
        required = (required - _find_definite_bindings(line)) | _find_reads(line)
    return required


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
    lines = [line for cell in lesson for line in _parse_cell(cell) if not _shows_card(line)]
    imports = (line for line in lines if isinstance(line, ast.Import | ast.ImportFrom))
    modules = {"lessons"} | {name for line in imports for name in _find_definite_bindings(line)}
    needed_lines, missing = _slice_backward(wanted, lines, modules)
    # A function may use a name that is defined only below it.
    while late_names := (missing - wanted) & _find_reads_in_functions(needed_lines):
        wanted = wanted | late_names
        needed_lines, missing = _slice_backward(wanted, lines, modules)
    return needed_lines, missing


def _find_reads_in_functions(lines: Iterable[ast.stmt]) -> set[str]:
    definitions = (line for line in lines if isinstance(line, ast.FunctionDef | ast.ClassDef))
    names = {name for line in definitions for name in _find_reads(line)}
    return names - {"lessons", *dir(builtins)}


def _shows_card(line: ast.stmt) -> bool:
    """Return whether a line only shows a task or an answer, whatever its arguments call."""
    match line:
        case ast.Expr(ast.Call(ast.Attribute(owner, name))):
            return name == "reveal" or ast.unparse(owner) == "lessons"
    return False


def _slice_backward(
    required: set[str], lines: Sequence[ast.stmt], modules: set[str]
) -> tuple[list[ast.stmt], set[str]]:
    """Return the lines that some names depend on, and the names that remain undefined."""
    needed_lines = []
    for line in reversed(lines):
        modified = _find_mutations(line) - modules  # calling a module's function does not modify it
        if required & (_find_possible_bindings(line) | modified):
            needed_lines.append(line)
            required = (required - _find_definite_bindings(line)) | _find_reads(line)
    return needed_lines[::-1], required


def assigned_names(cell: str) -> set[str]:
    r"""Return the names that a cell may define or modify.

    >>> sorted(assigned_names("def twice(n):\n    m = 2 * n\nnodes.append(size)"))
    ['nodes', 'twice']
    """
    return {
        name
        for line in _parse_cell(cell)
        for name in _find_possible_bindings(line) | _find_mutations(line)
    }


def task_arguments(cell: str, number: int = 0) -> dict[str, ast.expr]:
    """Return the arguments of one of a cell's calls of `lessons.task`, by name.

    >>> ast.unparse(task_arguments("lessons.task(TEXT, is_ready, on=lab)")["check"])
    'is_ready'
    """
    calls = [
        node
        for line in _parse_cell(cell)
        for node in _walk_scope(line)
        if isinstance(node, ast.Call) and ast.unparse(node.func) in {"lessons.task", "task"}
    ]
    if number >= len(calls):
        return {}
    keywords = {str(keyword.arg): keyword.value for keyword in calls[number].keywords}
    return dict(zip(("text", "check"), calls[number].args, strict=False)) | keywords


def _parse_cell(cell: str) -> list[ast.stmt]:
    """Return the statements of a cell. A cell with Jupyter commands has none."""
    try:
        return ast.parse(cell).body
    except SyntaxError:
        return []


def _find_definite_bindings(line: ast.stmt) -> set[str]:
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


def _walk_scope(node: ast.AST) -> Iterator[ast.AST]:
    """Yield a node and its parts, but not the inside of a function, a class or a comprehension."""
    yield node
    if not isinstance(node, (*FUNCTIONS, ast.ClassDef, ast.comprehension)):
        for child in ast.iter_child_nodes(node):
            yield from _walk_scope(child)


def _find_possible_bindings(line: ast.AST) -> set[str]:
    """Return the names that this line may define."""
    names = set()
    for node in _walk_scope(line):
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.add(node.id)
        elif isinstance(node, ast.stmt):
            names |= _find_definite_bindings(node)
    return names


def _find_reads(node: ast.AST) -> set[str]:
    """Return the names that a piece of code reads, without its parameters and local variables."""
    if isinstance(node, ast.Name):
        return {node.id} if isinstance(node.ctx, ast.Load) else set()
    children = list(ast.iter_child_nodes(node))
    names = {name for child in children for name in _find_reads(child)}
    if isinstance(node, ast.AugAssign):
        # `x += 1` reads x, although the syntax tree marks it only as stored.
        return names | _find_possible_bindings(node.target)
    if isinstance(node, COMPREHENSIONS):
        local = {name for loop in node.generators for name in _find_possible_bindings(loop.target)}
        # The first iterable is evaluated outside the comprehension, as in `[x for x in x]`.
        return (names - local) | _find_reads(node.generators[0].iter)
    # With a `global` statement, an assigned name need not be local, so all reads count.
    if isinstance(node, FUNCTIONS) and not any(isinstance(child, ast.Global) for child in children):
        local = {part.arg for part in ast.walk(node.args) if isinstance(part, ast.arg)}
        free = names.difference(local, *map(_find_possible_bindings, children))
        # Default values are evaluated outside the function, as in `lambda n=n: n`.
        return free | _find_reads(node.args)
    return names


def _find_mutations(line: ast.stmt) -> set[str]:
    """Return the names whose values this line may modify in place: `nodes.append(…)`,
    `nodes[0] = …`, `pod.name = …`.
    """
    # A call in an assignment is taken to compute a value, not to modify its object.
    callees = (
        [node.func for node in ast.walk(line) if isinstance(node, ast.Call)]
        if isinstance(line, ast.Expr | ast.For | ast.With)
        else []
    )
    targets = [
        node for node in _walk_scope(line) if isinstance(getattr(node, "ctx", None), ast.Store)
    ]
    receivers = (
        node.value
        for node in (*callees, *targets)
        if isinstance(node, ast.Attribute | ast.Subscript)
    )
    return {value.id for value in receivers if isinstance(value, ast.Name)}
