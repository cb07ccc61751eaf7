"""A module as the rules see it: its name, its text, its syntax tree and its imports."""

import ast
from collections import defaultdict
from collections.abc import Iterator, Mapping
from functools import cached_property
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.host.gc_pauses import pause_gc

SYSTEMS = ("docker", "protocol", "raft", "etcd", "workload", "mesos", "swarm", "borg", "kube")
"""The systems in the order of the design: a core may import from the systems to its left."""


class Import(NamedTuple):
    """One import: the imported name, its line, and whether it is only for type checkers."""

    target: str
    line: int
    typing_only: bool


class Module:
    """One file of the package."""

    def __init__(self, name: str, text: str, *, package: bool = False) -> None:
        self.name = name
        self.text = text
        self.package = package
        self.tree = ast.parse(text)

    @property
    def parts(self) -> list[str]:
        """The parts of the name after `k8sedu`."""
        return self.name.split(".")[1:]

    @property
    def system(self) -> str | None:
        """The system whose folder contains the file."""
        return self.parts[0] if self.parts and self.parts[0] in SYSTEMS else None

    @cached_property
    def imports(self) -> tuple[Import, ...]:
        """Yield every import, including those inside functions; `from a import b` counts as `a.b`,
        which `resolve` may shorten.
        """
        return tuple(_imports(self.tree, typing_only=False))

    @cached_property
    def _nodes_by_kind(self) -> dict[type, list[ast.AST]]:
        nodes = defaultdict(list)
        for node in walk(self.tree):
            nodes[type(node)].append(node)
        return nodes

    def nodes_of(self, *kinds: type[ast.AST]) -> list[Any]:
        """Return the nodes of exactly these classes. All rules share one walk of the tree."""
        return [node for kind in kinds for node in self._nodes_by_kind[kind]]

    @cached_property
    def lengths(self) -> tuple[tuple[ast.FunctionDef | ast.AsyncFunctionDef, int], ...]:
        """Each function with its number of lines."""
        return tuple((function, code_lines(function)) for function in self.functions)

    @cached_property
    def functions(self) -> tuple[ast.FunctionDef | ast.AsyncFunctionDef, ...]:
        """All functions, including methods and inner functions."""
        return tuple(self.nodes_of(ast.FunctionDef, ast.AsyncFunctionDef))

    def at(self, node: ast.AST) -> str:
        """Return the location of a node as file and line."""
        return f"{self.name}, line {getattr(node, 'lineno', 1)}"


def dotted(node: ast.AST | None) -> str:
    """Return the text of a name such as `os.environ`; an empty string for any other expression."""
    if isinstance(node, ast.Attribute):
        holder = dotted(node.value)
        return f"{holder}.{node.attr}" if holder else ""
    return node.id if isinstance(node, ast.Name) else ""


def walk(tree: ast.AST) -> list[ast.AST]:
    """Return all nodes of a tree as `ast.walk` does, but faster."""
    nodes = [tree]
    for node in nodes:
        for field in node._fields:
            value = getattr(node, field, None)
            if isinstance(value, list):
                nodes.extend(item for item in value if isinstance(item, ast.AST))
            elif isinstance(value, ast.AST):
                nodes.append(value)
    return nodes


def statements(node: ast.AST) -> Iterator[tuple[str, ast.AST]]:
    """Yield the statements directly inside a node, each with the name of its block."""
    for block in ("body", "handlers", "orelse", "finalbody", "cases"):
        yield from ((block, child) for child in getattr(node, block, ()))


def code_lines(function: ast.FunctionDef | ast.AsyncFunctionDef) -> int:
    """Return the number of lines of a function without its decorators and docstring. A function
    inside it counts by itself, and a text in both languages as one line.
    """
    lines = _span(function)
    if ast.get_docstring(function, clean=False) is not None:
        lines -= _span(function.body[0])
    nodes = list(ast.iter_child_nodes(function))
    for node in nodes:
        if isinstance(node, ast.FunctionDef):
            lines -= _span(node)
            nodes.extend(node.decorator_list)
        elif isinstance(node, ast.Call) and getattr(node.func, "id", "") == "Words":
            lines -= _span(node) - {node.lineno}
        elif getattr(node, "lineno", 0) != getattr(node, "end_lineno", 1):  # longer than a line
            nodes.extend(ast.iter_child_nodes(node))
    return len(lines)


def _span(node: ast.stmt | ast.expr) -> set[int]:
    assert node.end_lineno is not None
    return set(range(node.lineno, node.end_lineno + 1))


def _imports(node: ast.AST, *, typing_only: bool) -> Iterator[Import]:
    is_for_types = isinstance(node, ast.If) and "TYPE_CHECKING" in dotted(node.test)
    for block, child in statements(node):
        inside = typing_only or (is_for_types and block == "body")
        if isinstance(child, ast.Import):
            yield from (Import(alias.name, child.lineno, inside) for alias in child.names)
        elif isinstance(child, ast.ImportFrom):
            yield from (
                Import(f"{child.module}.{alias.name}", child.lineno, inside)
                for alias in child.names
            )
        else:
            yield from _imports(child, typing_only=inside)


def read_package(folder: Path) -> dict[str, Module]:
    """Parse every file of a package: module name → module."""
    modules = {}
    with pause_gc():  # parsing creates only syntax trees, and none of them is released
        for path in sorted(folder.rglob("*.py")):
            parts = path.relative_to(folder.parent).with_suffix("").parts
            package = parts[-1] == "__init__"
            name = ".".join(parts[:-1] if package else parts)
            modules[name] = Module(name, path.read_text(encoding="utf-8"), package=package)
    return modules


def planted(**sources: str) -> dict[str, Module]:
    """Create a package from strings, to test the rules: `raft__algorithm__node="import time"` is
    the module k8sedu.raft.algorithm.node.
    """
    modules = {}
    for key, text in sources.items():
        name = ".".join(["k8sedu", *key.split("__")]).removesuffix(".")
        modules[name] = Module(name, text, package=key.endswith("__"))
    return modules


def resolve(target: str, modules: Mapping[str, Module]) -> str:
    """Return the module that `from a import b` loads: `a.b` if that is a module, otherwise `a`."""
    while target not in modules and target.startswith("k8sedu."):
        target = target.rpartition(".")[0]
    return target
