"""The type check, which finds a misspelled field before any object is written.

Where the real check knows more, this one assumes `dyn`, which fits every type. So it may accept a
wrong expression, but does not refuse a right one.

Source: github.com/google/cel-go, checker/checker.go.
Left out: every error after the first.
"""

from __future__ import annotations

from collections.abc import Mapping

from k8sedu.kube.apiserver.cel.extensions import kind_of, overloads
from k8sedu.kube.apiserver.cel.syntax import TYPE_NAMES, Node, compile_error, compiled
from k8sedu.kube.apiserver.cel.values import BOOL, DYN, INT, CelError, Type, UnsupportedError
from k8sedu.kube.validation import patterns

Scope = Mapping[str, Type]
NEVER_NULL = {"bool", "int", "double", "string", "bytes", "list", "map"}
LEFT_OUT = {"authorizer", "uint", "jsonpatch"}
"""Names that a real server knows."""


def checked_type(text: str, variables: Scope) -> Type:
    """Return the type of an expression.

    >>> print(checked_type("sizes.map(size, size > 2)", {"sizes": Type("list", (INT,))}))
    list(bool)

    Raises:
        CelError: the real server would refuse the expression.
        UnsupportedError: it uses a part of the language that is left out.
    """
    scope = {**dict.fromkeys(TYPE_NAMES, Type("type")), **variables}
    try:
        return _Checker(text).infer_type(compiled(text), scope)
    except RecursionError:
        raise UnsupportedError("the expression is nested too deeply") from None


def _fits(wanted: Type, given: Type, bound: dict[str, Type]) -> bool:
    """Return whether a type fits a parameter. Record the types of `A` and `B` in `bindings`."""
    if wanted.name in {"A", "B"}:
        known = bound.setdefault(wanted.name, given)
        if given == DYN or known.name == "null":
            bound[wanted.name] = given
        return _fits(known, given, {})
    names = {wanted.name, given.name}
    if "dyn" in names or ("null" in names and not names & NEVER_NULL):
        return True
    pairs = zip(wanted.parts, given.parts, strict=False)
    return len(names) == 1 and all(_fits(one, other, bound) for one, other in pairs)


def _filled(result: Type, bound: Scope) -> Type:
    if result.name in {"A", "B"}:
        return bound.get(result.name, DYN)
    return result._replace(parts=tuple(_filled(part, bound) for part in result.parts))


def _common(types: list[Type]) -> Type:
    return types[0] if types and all(each == types[0] for each in types) else DYN


def _content(optional: Type) -> Type:
    return optional.parts[0] if optional.name == "optional" else optional


class _Checker:
    """Finds the types of the parts of one expression."""

    def __init__(self, text: str) -> None:
        self.text = text

    def _error(self, node: Node, why: str) -> CelError:
        return compile_error(self.text, node.place, why)

    def _undeclared(self, node: Node) -> CelError:
        name = node.value.lstrip(".")
        if name in LEFT_OUT:
            return UnsupportedError(f"`{name}` is not available in expressions")
        return self._error(node, f"undeclared reference to '{name}' (in container '')")

    def _no_overload(self, node: Node, name: str, given: list[Type]) -> CelError:
        receiver = f"{given.pop(0)}." if name.startswith(".") else ""
        types = f"{receiver}({', '.join(map(str, given))})"
        why = f"found no matching overload for '{name.lstrip('.')}' applied to '{types}'"
        return self._error(node, why)

    def _expect_bool(self, node: Node, given: Type) -> None:
        if given not in (BOOL, DYN):
            raise self._error(node, f"expected type 'bool' but found '{given}'")

    def infer_type(self, node: Node, scope: Scope) -> Type:
        if node.form == "literal":
            return Type(kind_of(node.value))
        if node.form == "name":
            if node.value not in scope:
                raise self._undeclared(node)
            return scope[node.value]
        if node.form == "loop":
            return self._loop(node, scope)
        given = [self.infer_type(part, scope) for part in node.parts]
        if node.form == "optional":
            return DYN
        if node.form == "list":
            return Type("list", (_common(given),))
        if node.form == "map":
            keys = given[::2]
            values = given[1::2]
            return Type("map", (_common(keys), DYN if DYN in keys else _common(values)))
        return self._call(node, given) if node.form == "call" else self._select(node, given)

    def _select(self, node: Node, given: list[Type]) -> Type:
        """Return the type of a field or an index. After one `?`, the rest is optional, too."""
        target = _content(given[0])
        if target == DYN:
            found = DYN
        elif node.form == "index":
            key = target.parts[0] if target.name == "map" else INT
            if target.name not in {"list", "map"} or not _fits(key, given[1], {}):
                raise self._no_overload(node, "_[_]", given)
            found = target.parts[-1]
        elif target.name == "map":
            found = target.parts[1]
        elif target.fields is None:
            raise self._error(node, f"type '{target}' does not support field selection")
        elif node.value not in target.fields:
            raise self._error(node, f"undefined field '{node.value}'")
        else:
            found = target.fields[node.value]
        if node.form == "has":
            return BOOL
        is_optional = node.is_optional or target != given[0]
        return Type("optional", (found,)) if is_optional else found

    def _call(self, node: Node, given: list[Type]) -> Type:
        if node.value in {"_&&_", "_||_"}:
            for part, found in zip(node.parts, given, strict=True):
                self._expect_bool(part, found)
            return BOOL
        if node.value == "_?_:_":
            condition, if_true, if_false = given
            if condition not in (BOOL, DYN) or not _fits(if_true, if_false, {}):
                raise self._no_overload(node, node.value, given)
            return _common([if_true, if_false])
        return self._function(node, given)

    def _function(self, node: Node, given: list[Type]) -> Type:
        name = node.value.lstrip(".")
        if name not in overloads() and f".{name}" not in overloads():
            raise self._undeclared(node)
        results = []
        for parameters, result, _ in overloads().get(node.value, ()):
            bound: dict[str, Type] = {}
            pairs = zip(parameters, given, strict=False)
            if len(parameters) == len(given) and all(_fits(*pair, bound) for pair in pairs):
                results.append(_filled(result, bound))
        if not results:
            raise self._no_overload(node, node.value, given)
        if name == "matches" and node.parts[1].form == "literal":
            try:
                patterns.compiled(node.parts[1].value)
            except patterns.PatternError:
                raise self._error(node.parts[1], "invalid matches argument") from None
        return _common(results)

    def _loop(self, node: Node, scope: Scope) -> Type:
        target = self.infer_type(node.parts[0], scope)
        variables = self._variables(node, target)
        inner = {**scope, **dict(zip(node.variables, variables, strict=True))}
        *conditions, body = (self.infer_type(part, inner) for part in node.parts[1:])
        if conditions:
            self._expect_bool(node.parts[1], conditions[0])
        if node.value in {"all", "exists", "exists_one", "existsOne", "filter"}:
            self._expect_bool(node.parts[-1], body)
        match node.value:
            case "filter" | "sortBy":
                return Type("list", (variables[0],))
            case "map" | "transformList":
                return Type("list", (body,))
            case "transformMapEntry" | "optFlatMap":
                return body
            case "transformMap":
                return Type("map", (variables[0], body))
            case "optMap":
                return Type("optional", (body,))
        return BOOL

    def _variables(self, node: Node, target: Type) -> tuple[Type, ...]:
        """Return the types of a loop's variables: an item or a key, or an index and a value."""
        count = len(node.variables)
        if target == DYN:
            return (DYN,) * count
        if target.name == "map":
            return target.parts[:count]
        if target.name == ("optional" if node.value.startswith("opt") else "list"):
            index_and_item = (INT, *target.parts)
            return index_and_item[-count:]
        why = "cannot be range of a comprehension (must be list, map, or dynamic)"
        raise self._error(node.parts[0], f"expression of type '{target}' {why}")
