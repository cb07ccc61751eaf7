"""Selectors: they select objects by their labels or fields.

All conditions must be true; there is no "or". `NotIn`, `!=` and `DoesNotExist` also match objects
without the label. An empty selector (`{}`) selects everything, while a missing selector selects
nothing.

Labels have two selector languages: the text on the command line
(`app=web,tier in (front, back),!old`), which also supports `>` and `<`, and the `LabelSelector` in
manifests, which does not. Fields (`spec.nodeName=n1`) support only `=` and `!=`.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/labels/selector.go, pkg/fields/selector.go,
apis/meta/v1/helpers.go.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.names import label_value_problem, qualified_name_problem
from k8sedu.kube.api.objects.affinity import NodeSelectorRequirement
from k8sedu.kube.api.objects.meta import LabelSelector, LabelSelectorRequirement


class SelectorError(K8sEduError, ValueError):
    """The selector is not valid.

    Args:
        message: what is wrong with it.
        answer: the message of the real API server for the same error.
    """

    def __init__(self, message: str, answer: str = "") -> None:
        super().__init__(message)
        self.answer = answer or message


class Requirement(NamedTuple):
    """One condition for a label."""

    key: str
    operator: str
    """In, NotIn, Exists, DoesNotExist, Gt or Lt; `=`, `==` and `!=` become In and NotIn with one
    value.
    """
    values: tuple[str, ...] = ()

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Return whether these labels meet the condition.

        >>> Requirement("tier", "NotIn", ("back",)).matches({})
        True
        """
        return TESTS[self.operator](labels.get(self.key), self.values)


class Selector(NamedTuple):
    """Conditions that must all be true.

    >>> web = parse("app=web, tier in (front, back), !old")
    >>> web.matches({"app": "web", "tier": "front"}), str(web)
    (True, 'app=web,!old,tier in (back,front)')
    """

    requirements: tuple[Requirement, ...] = ()
    selects_nothing: bool = False

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Return whether the selector matches these labels."""
        # A plain loop, since this runs millions of times.
        for key, operator, values in self.requirements:
            if not TESTS[operator](labels.get(key), values):
                return False
        return not self.selects_nothing

    def __str__(self) -> str:
        return ",".join(map(_format_requirement, sorted(self.requirements)))


EVERYTHING = Selector()
NOTHING = Selector(selects_nothing=True)


def _make_comparison(sign: int) -> Callable[[str | None, tuple[str, ...]], bool]:
    """Return the test for `Gt` if the sign is 1, or for `Lt` if it is -1."""

    def test(label: str | None, values: tuple[str, ...]) -> bool:
        number = _parse_int64(label or "")
        return number is not None and (number - int(values[0])) * sign > 0

    return test


def _parse_int64(text: str) -> int | None:
    if not re.fullmatch(r"[+-]?[0-9]{1,19}", text):
        return None
    number = int(text)
    return number if -(2**63) <= number < 2**63 else None


TESTS: dict[str, Callable[[str | None, tuple[str, ...]], bool]] = {
    "In": lambda label, values: label is not None and label in values,
    "NotIn": lambda label, values: label is None or label not in values,
    "Exists": (lambda label, values: label is not None),  # noqa: ARG005 (all tests have the same signature)
    "DoesNotExist": (lambda label, values: label is None),  # noqa: ARG005 (all tests have the same signature)
    "Gt": _make_comparison(1),
    "Lt": _make_comparison(-1),
}
"""Operator → function that checks a label's value (None if the label is missing) against the values
of the condition.
"""

EQUALITY = {"=": "In", "==": "In", "!=": "NotIn"}


def requirement(key: str, operator: str, values: tuple[str, ...] = ()) -> Requirement:
    """Return a validated condition.

    Raises:
        SelectorError: the operator is unknown, has the wrong number of values, or the key or a
            value is malformed.
    """
    name = EQUALITY.get(operator, operator)
    if name not in TESTS:
        raise SelectorError(
            f"the operator of {key!r} is {operator!r}, expected one of {', '.join(TESTS)}"
        )
    problem = (
        qualified_name_problem(key)
        or _values_problem(name, values, single=operator in EQUALITY)
        or next(filter(None, map(label_value_problem, values)), "")
    )
    if problem:
        raise SelectorError(f"the condition on {key!r}: {problem}")
    return Requirement(key, name, values)


def _values_problem(operator: str, values: tuple[str, ...], *, single: bool) -> str:
    if operator in {"Exists", "DoesNotExist"}:
        return f"expected no values for {operator}, got {', '.join(values)}" if values else ""
    if operator in {"Gt", "Lt"}:
        if len(values) == 1 and _parse_int64(values[0]) is not None:
            return ""
        return f"expected one whole number for {operator}, got {list(values)}"
    if single and len(values) != 1:
        return f"expected exactly one value, got {len(values)}"
    return "" if values else f"expected at least one value for {operator}"


@lru_cache(maxsize=4096)
def of(selector: LabelSelector | None) -> Selector:
    """Return the selector of a manifest. None selects nothing, and an empty selector selects
    everything.

    Raises:
        SelectorError: a condition is not valid.
    """
    if selector is None:
        return NOTHING
    equal = [requirement(key, "In", (value,)) for key, value in selector.match_labels.items()]
    return Selector((*equal, *map(_convert_expression, selector.match_expressions)))


def in_go(selector: LabelSelector | None) -> str:
    """Return a selector as Go prints it; events contain selectors in this form.

    >>> in_go(None), in_go(LabelSelector(match_labels={"queue": "mail"}))
    ('nil', '&LabelSelector{MatchLabels:map[string]string{queue:
    mail,},MatchExpressions:[]LabelSelectorRequirement{},}')
    """
    if selector is None:
        return "nil"
    labels = "".join(f"{name}: {value}," for name, value in sorted(selector.match_labels.items()))
    rules = "".join(
        f"LabelSelectorRequirement{{Key:{rule.key},Operator:{rule.operator},"
        f"Values:[{' '.join(rule.values)}],}},"
        for rule in selector.match_expressions
    )
    return (
        f"&LabelSelector{{MatchLabels:map[string]string{{{labels}}},"
        f"MatchExpressions:[]LabelSelectorRequirement{{{rules}}},}}"
    )


def of_labels(labels: Mapping[str, str]) -> Selector:
    """Return the selector of a Service or ReplicationController: it requires all of these labels. A
    selector without labels selects nothing.
    """
    return (
        Selector(tuple(Requirement(key, "In", (value,)) for key, value in labels.items()))
        if labels
        else NOTHING
    )


def node_requirement(found: NodeSelectorRequirement) -> Requirement:
    """Return a condition for a node's labels. Unlike other label conditions, it may also compare
    numbers.
    """
    return requirement(found.key, found.operator, found.values)


def _convert_expression(expression: LabelSelectorRequirement) -> Requirement:
    return requirement(expression.key, expression.operator, expression.values)


# -- selectors on the command line -----------------------------------------------------------------

_TOKEN = re.compile(r"\s*(?:(?P<symbol>==|!=|[=!<>(),])|(?P<word>[^\s=!<>(),]+))")
"""Matches a symbol such as `!=` or `(`, or a word such as `app` or `notin`."""
UNREADABLE = "unable to parse requirement:"
_SET_OPERATORS = {"in": "In", "notin": "NotIn"}


@lru_cache(maxsize=1024)
def parse(text: str) -> Selector:
    """Parse a selector as `kubectl get -l` does.

    Raises:
        SelectorError: the text is not a selector; the message says what was expected and where.
    """
    tokens = _Tokens(text)
    requirements: list[Requirement] = []
    while tokens.next:
        requirements.append(_parse_requirement(tokens))
        if not tokens.next:
            break
        tokens.take(
            ",",
            expected="a comma or the end",
            server_message="found '{0}', expected: ',' or 'end of string'",
        )
        if not tokens.next:
            raise tokens.make_error(
                "a condition after the comma", "found '{0}', expected: identifier after ','"
            )
    return Selector(tuple(requirements))


class _Tokens:
    """The tokens of a selector. In a `server_message`, `{0}` stands for the unexpected token."""

    def __init__(self, text: str) -> None:
        self.text = text
        self._remaining: Iterator[re.Match[str]] = _TOKEN.finditer(text.rstrip())
        self.next = ""
        """The token to be read next; empty at the end of the text."""
        self.is_word = False
        """True if the next token is a key or a value, and not an operator."""
        self.advance()

    def advance(self) -> str:
        """Consume the next token, and return it."""
        current = self.next
        token = next(self._remaining, None)
        self.next = (token["symbol"] or token["word"]) if token else ""
        self.is_word = token is not None and token["word"] is not None
        return current

    def take(self, sign: str, *, expected: str, server_message: str) -> None:
        if self.next != sign or self.is_word:
            raise self.make_error(expected, server_message)
        self.advance()

    def take_word(self, expected: str) -> str:
        if not self.is_word:
            raise self.make_error(expected, f"{UNREADABLE} found '{{0}}', expected: identifier")
        return self.advance()

    def make_error(self, expected: str, server_message: str) -> SelectorError:
        actual = repr(self.next) if self.next else "its end"
        return SelectorError(
            f"the selector {self.text!r} has {actual} where {expected} is expected",
            server_message.format(self.next),
        )


def _parse_requirement(tokens: _Tokens) -> Requirement:
    if tokens.next == "!":
        tokens.advance()
        return requirement(tokens.take_word("a label"), "DoesNotExist")
    key = tokens.take_word("a label")
    if tokens.next in {"", ","}:
        return requirement(key, "Exists")
    operator = tokens.advance()
    if operator in EQUALITY:
        # A label's value may be empty, as in `app=`.
        return requirement(key, operator, (tokens.advance() if tokens.is_word else "",))
    if operator in {">", "<"}:
        return requirement(
            key, "Gt" if operator == ">" else "Lt", (tokens.take_word("a whole number"),)
        )
    if operator in _SET_OPERATORS:
        return requirement(key, _SET_OPERATORS[operator], _parse_values(tokens))
    message = (
        f"the selector {tokens.text!r} has {operator!r} after {key!r}, expected one of =, ==, !=, >, <,"
        " in, notin"
    )
    raise SelectorError(
        message,
        f"unable to parse requirement: found '{operator}', expected: in, notin, =, ==, !=, gt, lt",
    )


def _parse_values(tokens: _Tokens) -> tuple[str, ...]:
    tokens.take("(", expected="(", server_message=f"{UNREADABLE} found '{{0}}' expected: '('")
    values = [tokens.advance() if tokens.is_word else ""]
    while tokens.next == ",":
        tokens.advance()
        values.append(tokens.advance() if tokens.is_word else "")
    tokens.take(
        ")",
        expected="a comma or )",
        server_message=f"{UNREADABLE} found '{{0}}', expected: ',', ')' or identifier",
    )
    return tuple(sorted(set(values)))


def _format_requirement(condition: Requirement) -> str:
    key, operator, values = condition
    if operator in {"Exists", "DoesNotExist"}:
        return key if operator == "Exists" else f"!{key}"
    if operator in {"Gt", "Lt"}:
        return f"{key}{'>' if operator == 'Gt' else '<'}{values[0]}"
    if operator == "In" and len(values) == 1:
        return f"{key}={values[0]}"
    return f"{key} {operator.lower()} ({','.join(sorted(values))})"


# -- fields ----------------------------------------------------------------------------------------


class FieldCondition(NamedTuple):
    """One condition for a field."""

    path: str
    value: str
    equal: bool


@lru_cache(maxsize=1024)
def parse_fields(text: str) -> tuple[FieldCondition, ...]:
    r"""Parse a field selector as `kubectl get --field-selector` does. A backslash escapes a comma
    or an equals sign.

    >>> parse_fields("spec.nodeName=n1,status.phase!=Failed")[1]
    FieldCondition(path='status.phase', value='Failed', equal=False)

    Raises:
        SelectorError: a condition has neither = nor !=.
    """
    return tuple(_parse_field_condition(part, text) for part in re.split(r"(?<!\\),", text) if part)


def _parse_field_condition(part: str, text: str) -> FieldCondition:
    # A path, an operator and a value, as in `status.phase!=Failed`. A backslash escapes `=`.
    match = re.fullmatch(r"((?:[^=!\\]|\\.)+)(==|=|!=)((?:[^=\\]|\\.)*)", part)
    if match is None:
        message = (
            f"the field selector {text!r} has {part!r}, expected field=value, field==value or"
            " field!=value"
        )
        raise SelectorError(message, f"invalid selector: '{text}'; can't understand '{part}'")
    path, operator, escaped_value = match.groups()
    value = re.sub(r"\\(.)", r"\1", escaped_value)
    return FieldCondition(path.strip(), value, equal=operator != "!=")
