"""The shape of a file: its size, its names, its documentation and its error classes."""

import ast
import re
from collections.abc import Iterator, Mapping
from pathlib import Path

from support.source import Module, statements, walk

FILE_LINES = 600
FUNCTION_LINES = 80
USUAL_FUNCTION_LINES = 25

PACKED_ASSIGNMENTS = 0
NESTED_CONDITIONALS = 0
PARTICIPLE_NAMES = 173
NESTED_F_STRINGS = 0
"""How often the package still breaks each style rule. These numbers may fall, but never rise."""

PARTICIPLE = re.compile(
    r"_?([a-z]{2,}[^e_]ed|chosen|drawn|found|given|held|kept|made|said|seen|shown|taken|told|written)"
)

EMPTY_NAMES = {"utils", "util", "helpers", "helper", "common", "base", "misc"}
"""Module names that say nothing about the contents, so that everything ends up there."""

REASONED = re.compile(
    r"#\s*(noqa: [A-Z]+[0-9]+(, ?[A-Z]+[0-9]+)*|type: ignore\[[a-z, -]+\])\s+(# |[-:(] ?)+\w"
)
"""A comment that disables a check, names the rule and gives a reason: `noqa: T201 (its purpose is
to print)`.
"""


def long_files(folders: list[Path]) -> list[str]:
    """Return Python, JavaScript and CSS files that are too long to read in one sitting. The tables
    of aliases are exempt: they are looked up, not read, and no row may ever leave them.
    """
    return [
        f"{path} has {lines} lines, expected fewer than {FILE_LINES}"
        for folder in folders
        for path in sorted(folder.rglob("*"))
        if path.suffix in {".py", ".js", ".css"}
        for lines in [path.read_text(encoding="utf-8").count("\n")]
        if lines >= FILE_LINES
    ]


def long_functions(modules: Mapping[str, Module]) -> list[str]:
    """Return functions that do not fit on a screen. Docstrings and long texts do not count."""
    return [
        f"{module.at(function)}: {function.name} has {length} lines, expected fewer than"
        f" {FUNCTION_LINES}"
        for module in modules.values()
        for function, length in module.lengths
        if length >= FUNCTION_LINES
    ]


def usual_length(modules: Mapping[str, Module]) -> int:
    """Return the length that nine of ten functions do not exceed."""
    lengths = sorted(length for module in modules.values() for _, length in module.lengths)
    return lengths[len(lengths) * 9 // 10] if lengths else 0


def packed_assignments(modules: Mapping[str, Module]) -> list[str]:
    """Return assignments such as `a, b = 1, 2`. A swap needs this form, so it does not count."""
    return [
        module.at(node)
        for module in modules.values()
        for node in module.nodes_of(ast.Assign)
        if _is_packed(node.targets[0], node.value)
    ]


def _is_packed(target: ast.expr, value: ast.expr) -> bool:
    if not isinstance(target, ast.Tuple) or not isinstance(value, ast.Tuple):
        return False
    return set(map(ast.unparse, target.elts)) != set(map(ast.unparse, value.elts))


def nested_conditionals(modules: Mapping[str, Module]) -> list[str]:
    """Return conditional expressions that contain another one."""
    return [
        module.at(node)
        for module in modules.values()
        for node in module.nodes_of(ast.IfExp)
        if _contains(walk(node)[1:], ast.IfExp)
    ]


def nested_f_strings(modules: Mapping[str, Module]) -> list[str]:
    """Return the fields of f-strings whose expression contains another f-string."""
    return [
        module.at(node)
        for module in modules.values()
        for node in module.nodes_of(ast.FormattedValue)
        if _contains(walk(node.value), ast.JoinedStr)
    ]


def participle_names(modules: Mapping[str, Module]) -> list[str]:
    """Return functions with a name such as `found`, which says neither action nor result."""
    return [
        module.at(function)
        for module in modules.values()
        for function in module.functions
        if PARTICIPLE.fullmatch(function.name)
    ]


def _contains(nodes: list[ast.AST], kind: type[ast.AST]) -> bool:
    return any(isinstance(node, kind) for node in nodes)


def empty_names(modules: Mapping[str, Module]) -> list[str]:
    """Return modules with names that say nothing about their contents."""
    return [
        f"{name}: a name that says what is inside is expected"
        for name in modules
        if EMPTY_NAMES & set(name.split("."))
    ]


def undocumented(modules: Mapping[str, Module]) -> list[str]:
    """Return modules, and public classes, functions and methods, without a docstring."""
    return [
        f"{module.at(node)}: {getattr(node, 'name', module.name)} has no docstring"
        for module in modules.values()
        for node in [module.tree, *_public(module.tree)]
        if not ast.get_docstring(node)
    ]


def _public(
    scope: ast.Module | ast.ClassDef,
) -> Iterator[ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef]:
    for node in scope.body:
        if isinstance(
            node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef
        ) and not node.name.startswith("_"):
            if "overload" not in [ast.unparse(decorator) for decorator in node.decorator_list]:
                yield node
            if isinstance(node, ast.ClassDef):
                yield from _public(node)


def undocumented_tests(files: Mapping[str, str]) -> list[str]:
    """Return tests without a docstring, which should say what must hold."""
    return [
        f"{name}, line {node.lineno}: {node.name} has no docstring"
        for name, text in files.items()
        for node in _functions(ast.parse(text))
        if node.name.startswith("test_") and not ast.get_docstring(node)
    ]


def _functions(scope: ast.AST) -> Iterator[ast.FunctionDef | ast.AsyncFunctionDef]:
    """Yield all functions, without looking into expressions."""
    for _, child in statements(scope):
        if isinstance(child, ast.FunctionDef | ast.AsyncFunctionDef):
            yield child
        yield from _functions(child)


def unreasoned_ignores(files: Mapping[str, str]) -> list[str]:
    """Return comments that disable a check without a reason."""
    return [
        f"{name}, line {number}: {line.strip()[-60:]!r} gives no reason"
        for name, text in files.items()
        for number, line in enumerate(text.splitlines(), 1)
        if re.search(r"#\s*(noqa|type:\s*ignore)", line) and not REASONED.search(line)
    ]


def stray_errors(classes: list[type[BaseException]], *, root: type[BaseException]) -> list[str]:
    """Return error classes that the command line would show as a traceback, or whose name does not
    end in Error.

    An `AssertionError` reports a bug in the package itself, so it keeps its traceback.
    """
    told = (root, AssertionError)
    strays = [
        f"{kind.__module__}.{kind.__name__} does not inherit {root.__name__}"
        for kind in classes
        if not issubclass(kind, told)
    ]
    return strays + [
        f"{kind.__module__}.{kind.__name__} does not end in Error"
        for kind in classes
        if not kind.__name__.endswith("Error")
    ]
