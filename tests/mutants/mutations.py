"""List the mutants of a file: each is one function with one small change.

The changes are mutmut's, and two more: a statement is removed, or `min` and `max`, `any` and `all`
are exchanged. mutmut's own runner is not used, because it skips properties and other decorated
functions.

Left out: changes of texts, error messages and self-checks; None instead of a value, which mypy
rejects; constants and default values outside of function bodies.
"""

from collections import Counter
from collections.abc import Iterator
from itertools import accumulate
from types import CodeType
from typing import NamedTuple

import libcst as cst
import libcst.matchers as m
from libcst.metadata import MetadataWrapper, PositionProvider, WhitespaceInclusivePositionProvider
from mutmut.mutation import mutators

KINDS = (
    (cst.BaseNumber, mutators.operator_number),
    (cst.Name, mutators.operator_name),
    (cst.AugAssign, mutators.operator_augmented_assignment),
    (cst.UnaryOperation, mutators.operator_remove_unary_ops),
    (cst.IfExp, mutators.operator_if_exp),
    (cst.CSTNode, mutators.operator_keywords),
    (cst.CSTNode, mutators.operator_swap_op),
)
CHANGEABLE = (cst.BaseExpression, cst.BaseSmallStatement, cst.ComparisonTarget, cst.BaseCompOp)
OPPOSITES = {"min": "max", "max": "min", "any": "all", "all": "any"}
CHECK_HELPERS = ("_check_node", "_check_under", "_walk_with_depth")
FIELD = m.Attribute() | m.Subscript()
# Without its call of super(), a method's code would not fit the function that it replaces.
OWN_CALL = m.Call(func=~m.Attribute(value=m.Call(m.Name("super"))))
REMOVABLE = (
    m.Expr(OWN_CALL | m.Yield())
    | m.Assign(targets=[m.AssignTarget(FIELD)])
    | m.AugAssign()
    | m.Del()
    | m.Raise()
    | m.Continue()
    | m.Break()
    | m.Return(value=None)
)


class Mutant(NamedTuple):
    """A function with one change."""

    name: str
    """`FILE::FUNCTION: BEFORE => AFTER`, which stays the same when other lines change."""
    path: str
    function: str
    first_line: int
    """The line on which the function begins, with its decorators."""
    lines: range
    """The lines of the changed statement."""
    source: str

    def compiled(self) -> CodeType:
        """Return the code of the changed function."""
        *owners, _ = self.function.split(".")
        header = "".join(f"class {owner}:\n" for owner in owners)
        code = compile(header + self.source, self.path, "exec")
        for name in self.function.split("."):
            inner = (one for one in code.co_consts if isinstance(one, CodeType))
            code = next(one for one in inner if one.co_name == name)
        return code


def mutants_of(path: str, source: str) -> Iterator[Mutant]:
    """Yield the mutants of all functions and methods in a file."""
    file = _File(path, source)
    seen: Counter[str] = Counter()
    for name, function in _functions(file.module):
        for mutant in file.mutants(name, function):
            seen[mutant.name] += 1
            count = seen[mutant.name]
            yield mutant if count == 1 else mutant._replace(name=f"{mutant.name} ({count})")


class _File:
    """A parsed file that knows the position of each node."""

    def __init__(self, path: str, source: str) -> None:
        wrapper = MetadataWrapper(cst.parse_module(source), unsafe_skip_copy=True)
        self.path = path
        self.source = source
        self.module = wrapper.module
        self.tight = wrapper.resolve(PositionProvider)
        self.wide = wrapper.resolve(WhitespaceInclusivePositionProvider)
        # Indexed by line number, which starts at 1.
        self.offsets = [0, 0, *accumulate(len(line) + 1 for line in source.split("\n"))]

    def mutants(self, name: str, function: cst.FunctionDef) -> Iterator[Mutant]:
        """Yield the mutants of one function."""
        first_line = self.tight[(*function.decorators, function)[0]].start.line
        begin = self.offsets[first_line]
        finish = self.offsets[self.tight[function].end.line + 1]
        for node, statement in _nodes(function.body, function.body):
            for changed in _changes(node):
                span = self.wide[node]
                start = self.offsets[span.start.line] + span.start.column
                end = self.offsets[span.end.line] + span.end.column
                text = self.module.code_for_node(changed)
                left = self.source[self.offsets[span.start.line] : start]
                right = self.source[end : self.offsets[span.end.line + 1]]
                before = _one_line(left + self.source[start:end] + right)
                after = _one_line(left + text + right)
                yield Mutant(
                    f"{self.path}::{name}: {before} => {after}",
                    self.path,
                    name,
                    first_line,
                    self._lines(statement),
                    self.source[begin:start] + text + self.source[end:finish],
                )

    def _lines(self, statement: cst.CSTNode) -> range:
        """Return the lines of a statement, without those of its block."""
        span = self.tight[statement]
        block = getattr(statement, "body", None)
        if isinstance(block, cst.IndentedBlock):
            return range(span.start.line, self.tight[block].start.line)
        return range(span.start.line, span.end.line + 1)


def _functions(module: cst.Module) -> Iterator[tuple[str, cst.FunctionDef]]:
    for node in module.body:
        is_class = isinstance(node, cst.ClassDef)
        prefix = f"{node.name.value}." if is_class else ""
        for member in node.body.body if is_class else [node]:
            if isinstance(member, cst.FunctionDef) and not _is_self_check(member):
                yield prefix + member.name.value, member


def _is_self_check(function: cst.FunctionDef) -> bool:
    """Return whether a function only asserts the invariants of a data structure."""
    is_assertion = (function.get_docstring() or "").startswith("Assert ")
    return is_assertion or function.name.value in CHECK_HELPERS


def _nodes(node: cst.CSTNode, statement: cst.CSTNode) -> Iterator[tuple[cst.CSTNode, cst.CSTNode]]:
    """Yield each node that may be changed, with the statement that contains it."""
    if isinstance(node, cst.Assert | cst.Annotation | cst.FormattedString):
        return
    if isinstance(node, cst.Arg) and m.matches(node, m.Arg(keyword=m.Name("strict"))):
        return  # zip's self-check
    if isinstance(node, cst.BaseStatement | cst.MatchCase):
        statement = node
    yield node, statement
    if not isinstance(node, cst.Raise):
        for child in node.children:
            yield from _nodes(child, statement)


def _changes(node: cst.CSTNode) -> Iterator[cst.CSTNode]:
    if not isinstance(node, CHANGEABLE):
        return
    for kind, operator in KINDS:
        if isinstance(node, kind):
            yield from operator(node)
    if isinstance(node, cst.BaseSmallStatement) and m.matches(node, REMOVABLE):
        yield cst.Pass()
    is_call = isinstance(node, cst.Call) and isinstance(node.func, cst.Name)
    if is_call and node.func.value in OPPOSITES:
        yield node.with_changes(func=cst.Name(OPPOSITES[node.func.value]))


def _one_line(code: str) -> str:
    return " ".join(word for line in code.splitlines() for word in line.split("  # ")[0].split())
