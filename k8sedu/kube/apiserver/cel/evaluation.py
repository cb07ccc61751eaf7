"""The value of an expression.

An error does not always end the evaluation: `a || b` is true if either side is true, even if the
other side reads a missing field. The same holds for `&&`, `all` and `exists`.

The expression is a tree of `syntax.Node`, which describes its forms and parts. A `Maybe` is CEL's
optional value: a tuple with one item or none.

Source: github.com/google/cel-spec, doc/langdef.md, "Evaluation".
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu import limits
from k8sedu.kube.apiserver.cel.extensions import kind_of, overloads
from k8sedu.kube.apiserver.cel.syntax import TYPE_NAMES, Node, compiled
from k8sedu.kube.apiserver.cel.values import NO_OVERLOAD, CelError, Maybe, Type, UnsupportedError

type Scope = Mapping[str, Any]
TYPES = {word: Type(name) for word, name in TYPE_NAMES.items()}


def evaluate(text: str, values: Mapping[str, Any]) -> Any:
    """Return the value of an expression, as plain data.

    >>> evaluate("self.min <= self.size", {"self": {"min": 1, "size": 3}})
    True
    >>> evaluate("self.?name.orValue('Web').lowerAscii() + '!'", {"self": {}})
    'web!'

    Raises:
        CelError: it cannot be compiled, or has no value, for example because a field is missing.
        UnsupportedError: only a real server could tell its value.
    """
    tree = compiled(text)
    try:
        return _Evaluation().evaluate(tree, {**TYPES, **values})
    except CelError:
        raise
    except limits.LimitError:
        raise UnsupportedError(f"it takes more than {limits.CEL_STEPS}") from None
    except ArithmeticError, LookupError, RecursionError, TypeError, ValueError:
        # Python and Go differ at the edges, such as the year 10000, so this proves nothing.
        raise UnsupportedError("these values are beyond what this server can compute") from None


def _raise_if_error(value: Any) -> Any:
    """Return a value, or raise it if it is an error that was deferred until its first use."""
    if isinstance(value, CelError):
        raise value
    return value


def _select_member(node: Node, target: Any, key: Any) -> Any:
    """Return a field, an entry of a map, or an item of a list."""
    is_optional = node.is_optional or isinstance(target, Maybe)
    if isinstance(target, Maybe):
        # An empty optional acts like an empty map, so the result is an empty optional, too.
        target = target[0] if target else {}
    if isinstance(target, list) and kind_of(key) == "int":
        is_present = 0 <= key < len(target)
        error_message = f"index out of bounds: {key}"
    else:
        is_present = isinstance(target, dict) and key in target
        error_message = f"no such key: {key}"
    if node.form == "has":
        return is_present
    if is_optional:
        return Maybe([_raise_if_error(target[key])] if is_present else [])
    if not is_present:
        raise CelError(error_message)
    return _raise_if_error(target[key])


def _call_overload(name: str, arguments: list[Any]) -> Any:
    """Call the overload of a function that fits the arguments."""
    if name not in overloads():
        raise UnsupportedError(f"`{name.lstrip('.')}` is not available in expressions")
    kinds = [kind_of(argument) for argument in arguments]
    for parameters, _, run in overloads()[name]:
        # The type variable `A` and the type `dyn` accept any argument.
        if len(parameters) == len(kinds) and all(
            parameter.name in {kind, "A", "dyn"}
            for parameter, kind in zip(parameters, kinds, strict=True)
        ):
            result = run(*arguments)
            if isinstance(result, int) and not -(2**63) <= result < 2**63:
                raise CelError("integer overflow")
            return result
    raise CelError(NO_OVERLOAD)


class _Evaluation:
    """One evaluation of an expression, which counts its steps."""

    def __init__(self) -> None:
        self.steps = 0

    def evaluate(self, node: Node, scope: Scope) -> Any:
        self.steps += 1
        if self.steps > limits.CEL_STEPS.most:
            raise limits.CEL_STEPS.error("an expression is too long")
        if node.form == "literal":
            return node.value
        if node.form == "name":
            if node.value not in scope:
                raise UnsupportedError(f"`{node.value}` is not available in expressions")
            return _raise_if_error(scope[node.value])
        if node.form == "call":
            return self._evaluate_call(node, scope)
        if node.form == "loop":
            return self._evaluate_loop(node, scope)
        operands = [self.evaluate(part, scope) for part in node.parts]
        if node.form in {"list", "map"}:
            return _build_collection(node, operands)
        if node.form == "optional":
            return operands[0]
        # What remains is `target[key]`, `target.key` or `has(target.key)`.
        key = operands[1] if node.form == "index" else node.value
        return _select_member(node, operands[0], key)

    def _is_true(self, node: Node, scope: Scope) -> bool:
        value = self.evaluate(node, scope)
        if not isinstance(value, bool):
            raise CelError(NO_OVERLOAD)
        return value

    def _short_circuit(self, conditions: Iterable[tuple[Node, Scope]], *, decisive: bool) -> bool:
        """Return `decisive` if one condition has this value, whatever errors the others have."""
        failure: CelError | None = None
        for node, scope in conditions:
            try:
                if self._is_true(node, scope) is decisive:
                    return decisive
            except UnsupportedError as error:
                # This outranks other errors: on a real server, the condition might be decisive.
                failure = error
            except CelError as error:
                failure = failure or error
        if failure is not None:
            raise failure
        return not decisive

    def _evaluate_call(self, node: Node, scope: Scope) -> Any:
        name = node.value
        if name in {"_&&_", "_||_"}:
            return self._short_circuit(
                ((part, scope) for part in node.parts), decisive=name == "_||_"
            )
        if name == "_?_:_":
            condition, if_true, if_false = node.parts
            return self.evaluate(if_true if self._is_true(condition, scope) else if_false, scope)
        arguments = []
        for part in node.parts:
            arguments.append(self.evaluate(part, scope))
            receiver = arguments[0]
            # If an optional has a value, its fallback is not evaluated.
            if name in {".or", ".orValue"} and isinstance(receiver, Maybe) and receiver:
                return receiver if name == ".or" else receiver[0]
        return _call_overload(name, arguments)

    def _iterate_scopes(self, node: Node, scope: Scope) -> Iterator[Scope]:
        """Yield the variables for each iteration of a loop that passes its filter."""
        collection, *filters, _body = node.parts
        target = self.evaluate(collection, scope)
        if not isinstance(target, list | dict | Maybe):
            raise CelError(NO_OVERLOAD)
        pairs = target.items() if isinstance(target, dict) else enumerate(target)
        # A single variable takes the items of a list or the keys of a map, here as 1-tuples.
        iterations = pairs if len(node.variables) > 1 else zip(target)
        for values in iterations:
            loop_scope = {**scope, **dict(zip(node.variables, values, strict=True))}
            if all(self._is_true(condition, loop_scope) for condition in filters):
                yield loop_scope

    def _evaluate_loop(self, node: Node, scope: Scope) -> Any:
        """Return the value of a macro such as `ports.all(port, port > 0)`."""
        name = node.value
        body = node.parts[-1]
        scopes = self._iterate_scopes(node, scope)
        if name in {"all", "exists"}:
            return self._short_circuit(
                ((body, inner) for inner in scopes), decisive=name == "exists"
            )
        if name in {"exists_one", "existsOne"}:
            return sum(self._is_true(body, inner) for inner in scopes) == 1
        if name == "filter":
            return [inner[node.variables[0]] for inner in scopes if self._is_true(body, inner)]
        # The other macros transform: pair each item or key with the body's result for it.
        pairs = [(inner[node.variables[0]], self.evaluate(body, inner)) for inner in scopes]
        if name == "sortBy":
            return [item for item, _ in sorted(pairs, key=lambda pair: pair[1])]
        if name == "transformMap":
            return dict(pairs)
        results = [result for _, result in pairs]
        if name == "transformMapEntry":
            return {key: value for entries in results for key, value in dict(entries).items()}
        if name == "optFlatMap":
            return results[0] if results else Maybe()
        return Maybe(results) if name == "optMap" else results


def _build_collection(node: Node, operands: list[Any]) -> list[Any] | dict[Any, Any]:
    """Return the list or the map of a literal. An item with `?` is left out if it has no value."""
    optional_flags = [part.form == "optional" for part in node.parts]
    if node.form == "list":
        items: list[Any] = []
        for is_optional, value in zip(optional_flags, operands, strict=True):
            items.extend(value if is_optional else [value])
        return items
    entries: dict[Any, Any] = {}
    # The parts of a map alternate between keys and values, and the `?` is on the key.
    for is_optional, key, value in zip(
        optional_flags[::2], operands[::2], operands[1::2], strict=True
    ):
        present_values = value if is_optional else [value]
        for present in present_values:
            entries[key] = present
    return entries
