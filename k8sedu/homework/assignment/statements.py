r"""The top-level statements of the instructor's code, each with the names that it uses.

>>> (line,) = statements("%matplotlib inline\nrows.append(size)")[1:]
>>> sorted(line.reads), sorted(line.changes)
(['rows', 'size'], ['rows'])
"""

import ast
import re
import symtable
import warnings
from collections.abc import Iterator
from typing import NamedTuple

MAGIC = re.compile(r"^([^\S\n]*)(?:%time +(?=\S)|((?:\w+ *= *)?(?:%+[A-Za-z]|![^=]).*|.*\w\?+$))")
"""Matches IPython syntax, and captures the indentation and the command: `%magic`, `x = !ls` or
`len?`. Of `%time f()`, it matches only the prefix, without a command."""
PYLAB = re.compile(r"^%pylab\b.*", re.MULTILINE)
NOT_PYTHON = re.compile(r"\s*%%(?!time|capture|prun)")
"""Matches a cell magic such as `%%bash`, except those whose body is ordinary Python."""
MUTATING_METHODS = frozenset(
    {"append", "extend", "insert", "pop", "remove", "clear", "sort", "reverse", "add", "update"}
    | {"discard", "setdefault", "popitem", "fit", "fit_transform", "fill", "resize"}
)
"""Methods that change their object even where their result is used."""
DISPLAY_FUNCTIONS = frozenset(
    {"print", "display", "head", "tail", "describe", "info", "show", "len", "type"}
)
"""Calls that only show something, and so change nothing even as a statement of their own."""
DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)


class Statement(NamedTuple):
    """One top-level statement, and the global names in it."""

    node: ast.stmt
    binds: frozenset[str]
    reads: frozenset[str]
    """Includes the names that its functions read."""
    inner: frozenset[str]
    """The names that its functions read or bind."""
    changes: frozenset[str]
    """The names whose objects it may change, and those that its functions bind."""

    @property
    def is_import(self) -> bool:
        """Return True for `import` and `from … import`."""
        return isinstance(self.node, ast.Import | ast.ImportFrom)

    @property
    def is_definition(self) -> bool:
        """Return True for a function or a class."""
        return isinstance(self.node, DEFINITIONS)


def parse_without_magics(source: str) -> ast.Module:
    """Return the syntax tree of a cell, without IPython's magics and shell commands.

    Raises:
        SyntaxError: the rest is not valid Python.
    """
    source = PYLAB.sub("from numpy import *; import numpy, numpy as np", source)
    lines = [] if NOT_PYTHON.match(source) else source.split("\n")
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        # Replace only lines that the parser rejects: a line inside a string may look like a magic.
        while True:
            try:
                return ast.parse("\n".join(lines))
            except SyntaxError as error:
                index = min(error.lineno or 1, len(lines)) - 1
                line = MAGIC.sub(_replace_magic, lines[index])
                if line == lines[index]:
                    raise
                lines[index] = line


def _replace_magic(match: re.Match[str]) -> str:
    """Replace a whole command with `pass`, or remove only the `%time` before a statement."""
    indent, command = match.groups()
    return f"{indent}pass" if command else indent


def statements(source: str) -> list[Statement]:
    """Return the statements of a cell; none if it is not valid Python."""
    try:
        return [statement(node) for node in parse_without_magics(source).body]
    except SyntaxError, ValueError, RecursionError:
        return []


def statement(node: ast.stmt) -> Statement:
    """Return a statement with its names."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        # A notebook allows `await` at the top level, but `symtable` does not.
        top = symtable.symtable(ast.unparse(node).replace("await ", ""), "cell", "exec")
    symbols = top.get_symbols()
    binds = {
        symbol.get_name() for symbol in symbols if symbol.is_assigned() or symbol.is_imported()
    }
    reads = {symbol.get_name() for symbol in symbols if symbol.is_referenced()}
    nested_globals = list(_find_nested_globals(top))
    inner = {symbol.get_name() for symbol in nested_globals}
    if isinstance(node, ast.AugAssign) or any(map(_is_deletion, ast.walk(node))):
        # `x += 1` and `del x` need the name to exist, but `symtable` counts them only as bindings.
        reads |= binds
    changes = {name for name in _find_mutated_names(node) if name in reads | inner}
    changes |= {symbol.get_name() for symbol in nested_globals if symbol.is_assigned()}
    # A comprehension can be a nested scope, too, but it runs at once and so is not `inner`.
    has_functions = any(isinstance(child, (*DEFINITIONS, ast.Lambda)) for child in ast.walk(node))
    return Statement(
        node,
        binds=frozenset(binds),
        reads=frozenset(reads | inner),
        inner=frozenset(inner if has_functions else ()),
        changes=frozenset(changes),
    )


def _is_deletion(node: ast.AST) -> bool:
    return isinstance(node, ast.Delete)


def _find_nested_globals(table: symtable.SymbolTable) -> Iterator[symtable.Symbol]:
    for child in table.get_children():
        yield from (symbol for symbol in child.get_symbols() if symbol.is_global())
        yield from _find_nested_globals(child)


def _find_mutated_names(statement: ast.stmt) -> Iterator[str]:
    for node in ast.walk(statement):
        if isinstance(node, ast.Attribute | ast.Subscript) and not isinstance(node.ctx, ast.Load):
            yield root_of(node)
        elif isinstance(node, ast.Call) and getattr(node.func, "attr", "") in MUTATING_METHODS:
            yield root_of(node.func)
        elif (
            isinstance(node, ast.Expr)
            and isinstance(node.value, ast.Call)
            and name_of(node.value) not in DISPLAY_FUNCTIONS
        ):
            yield from _find_call_mutations(node.value)


def _find_call_mutations(call: ast.Call) -> Iterator[str]:
    """Yield what a call without a result may change: its object, or else its arguments."""
    if isinstance(call.func, ast.Attribute):
        yield root_of(call.func)
    # `random.shuffle(rows)` looks like a method, but changes its argument.
    if not isinstance(call.func, ast.Attribute) or name_of(call) == "shuffle":
        yield from (getattr(argument, "id", "") for argument in call.args)


def root_of(node: ast.AST) -> str:
    """Return the name with which `a.b[0].c` begins, or an empty string."""
    while isinstance(node, ast.Attribute | ast.Subscript):
        node = node.value
    return node.id if isinstance(node, ast.Name) else ""


def name_of(call: ast.AST) -> str:
    """Return the name of the function or the method in a call, or an empty string."""
    function = call.func if isinstance(call, ast.Call) else None
    return str(getattr(function, "id", getattr(function, "attr", "")))
