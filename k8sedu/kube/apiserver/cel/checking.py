"""The type check, which finds a misspelled field before any object is written.

Where the real check knows more, this one assumes `dyn`, which fits every type. So it may accept a
wrong expression, but does not refuse a right one.

The expression is a tree of `syntax.Node`, which describes its forms and parts. In the signature of
a function, `A` and `B` are type variables. The `parts` of a type are its arguments: the item of a
list or an optional, or the key and the value of a map.

Source: github.com/google/cel-go, checker/checker.go.
Left out: every error after the first.
"""

from collections.abc import Mapping

from k8sedu.kube.apiserver.cel.extensions import kind_of, overloads
from k8sedu.kube.apiserver.cel.syntax import TYPE_NAMES, Node, compile_error, compiled
from k8sedu.kube.apiserver.cel.values import BOOL, DYN, INT, CelError, Type, UnsupportedError
from k8sedu.kube.validation import patterns

type Scope = Mapping[str, Type]
NEVER_NULL = {"bool", "int", "double", "string", "bytes", "list", "map"}
LEFT_OUT = {"authorizer", "uint", "jsonpatch"}
"""Names that a real server knows, but this one does not."""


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


def _is_assignable(expected: Type, actual: Type, bindings: dict[str, Type]) -> bool:
    """Return whether a type fits a parameter. Record the types of `A` and `B` in `bindings`."""
    if expected.name in {"A", "B"}:
        bound_type = bindings.setdefault(expected.name, actual)
        # The first operand binds the variable. But `dyn` overrides it, and any type overrides null.
        if actual == DYN or bound_type.name == "null":
            bindings[expected.name] = actual
        return _is_assignable(bound_type, actual, {})
    names = {expected.name, actual.name}
    if "dyn" in names or ("null" in names and not names & NEVER_NULL):
        return True
    # Otherwise both must be the same type, with parts that fit.
    pairs = zip(expected.parts, actual.parts, strict=False)
    return len(names) == 1 and all(_is_assignable(left, right, bindings) for left, right in pairs)


def _substitute_bindings(result: Type, bindings: Scope) -> Type:
    if result.name in {"A", "B"}:
        return bindings.get(result.name, DYN)
    return result._replace(
        parts=tuple(_substitute_bindings(part, bindings) for part in result.parts)
    )


def _find_common_type(types: list[Type]) -> Type:
    return types[0] if types and all(candidate == types[0] for candidate in types) else DYN


def _unwrap_optional(optional: Type) -> Type:
    return optional.parts[0] if optional.name == "optional" else optional


class _Checker:
    """Finds the types of the parts of one expression."""

    def __init__(self, text: str) -> None:
        self.text = text

    def _build_error(self, node: Node, message: str) -> CelError:
        return compile_error(self.text, node.place, message)

    def _build_undeclared_error(self, node: Node) -> CelError:
        name = node.value.lstrip(".")
        if name in LEFT_OUT:
            return UnsupportedError(f"`{name}` is not available in expressions")
        return self._build_error(node, f"undeclared reference to '{name}' (in container '')")

    def _build_overload_error(self, node: Node, name: str, operands: list[Type]) -> CelError:
        receiver = f"{operands.pop(0)}." if name.startswith(".") else ""
        types = f"{receiver}({', '.join(map(str, operands))})"
        message = f"found no matching overload for '{name.lstrip('.')}' applied to '{types}'"
        return self._build_error(node, message)

    def _expect_bool(self, node: Node, actual: Type) -> None:
        if actual not in (BOOL, DYN):
            raise self._build_error(node, f"expected type 'bool' but found '{actual}'")

    def infer_type(self, node: Node, scope: Scope) -> Type:
        if node.form == "literal":
            return Type(kind_of(node.value))
        if node.form == "name":
            if node.value not in scope:
                raise self._build_undeclared_error(node)
            return scope[node.value]
        if node.form == "loop":
            return self._infer_loop(node, scope)
        operands = [self.infer_type(part, scope) for part in node.parts]
        if node.form == "optional":
            return DYN
        if node.form == "list":
            return Type("list", (_find_common_type(operands),))
        if node.form == "map":
            keys = operands[::2]
            values = operands[1::2]
            return Type(
                "map", (_find_common_type(keys), DYN if DYN in keys else _find_common_type(values))
            )
        return (
            self._infer_call(node, operands)
            if node.form == "call"
            else self._infer_selection(node, operands)
        )

    def _infer_selection(self, node: Node, operands: list[Type]) -> Type:
        """Return the type of a field or an index. After one `?`, the rest is optional, too."""
        target = _unwrap_optional(operands[0])
        if target == DYN:
            selected = DYN
        elif node.form == "index":
            key = target.parts[0] if target.name == "map" else INT
            if target.name not in {"list", "map"} or not _is_assignable(key, operands[1], {}):
                raise self._build_overload_error(node, "_[_]", operands)
            selected = target.parts[-1]
        elif target.name == "map":
            selected = target.parts[1]
        elif target.fields is None:
            raise self._build_error(node, f"type '{target}' does not support field selection")
        elif node.value not in target.fields:
            raise self._build_error(node, f"undefined field '{node.value}'")
        else:
            selected = target.fields[node.value]
        if node.form == "has":
            return BOOL
        is_optional = node.is_optional or target != operands[0]
        return Type("optional", (selected,)) if is_optional else selected

    def _infer_call(self, node: Node, operands: list[Type]) -> Type:
        if node.value in {"_&&_", "_||_"}:
            for part, operand in zip(node.parts, operands, strict=True):
                self._expect_bool(part, operand)
            return BOOL
        if node.value == "_?_:_":
            condition, if_true, if_false = operands
            if condition not in (BOOL, DYN) or not _is_assignable(if_true, if_false, {}):
                raise self._build_overload_error(node, node.value, operands)
            return _find_common_type([if_true, if_false])
        return self._infer_function(node, operands)

    def _infer_function(self, node: Node, operands: list[Type]) -> Type:
        name = node.value.lstrip(".")
        if name not in overloads() and f".{name}" not in overloads():
            raise self._build_undeclared_error(node)
        results = []
        for parameters, result, _ in overloads().get(node.value, ()):
            bindings: dict[str, Type] = {}
            pairs = zip(parameters, operands, strict=False)
            if len(parameters) == len(operands) and all(
                _is_assignable(*pair, bindings) for pair in pairs
            ):
                results.append(_substitute_bindings(result, bindings))
        if not results:
            raise self._build_overload_error(node, node.value, operands)
        if name == "matches" and (pattern := node.parts[1]).form == "literal":
            # A constant regular expression can be checked right away.
            try:
                patterns.compile_go_pattern(pattern.value)
            except patterns.PatternError:
                raise self._build_error(pattern, "invalid matches argument") from None
        return _find_common_type(results)

    def _infer_loop(self, node: Node, scope: Scope) -> Type:
        """Return the type of a macro such as `ports.map(p, p > 0, p + 1)`. Its parts are the
        collection, at most one filter, and the body.
        """
        target = self.infer_type(node.parts[0], scope)
        variables = self._infer_loop_variables(node, target)
        loop_scope = {**scope, **dict(zip(node.variables, variables, strict=True))}
        *conditions, body = (self.infer_type(part, loop_scope) for part in node.parts[1:])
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

    def _infer_loop_variables(self, node: Node, target: Type) -> tuple[Type, ...]:
        """Return the types of a loop's variables: an item or a key, or an index and a value."""
        count = len(node.variables)
        if target == DYN:
            return (DYN,) * count
        if target.name == "map":
            return target.parts[:count]
        if target.name == ("optional" if node.value.startswith("opt") else "list"):
            # A single variable gets the item; two get the index and the item.
            index_and_item = (INT, *target.parts)
            return index_and_item[-count:]
        message = "cannot be range of a comprehension (must be list, map, or dynamic)"
        raise self._build_error(node.parts[0], f"expression of type '{target}' {message}")
