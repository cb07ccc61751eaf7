"""Rules for custom resources in CEL, such as `self.min <= self.max`, which a schema cannot express.

A rule belongs to one part of the schema, which it sees as `self`. A rule with `oldSelf` compares
the new value with the stored one, so it is evaluated only for updates: `self == oldSelf` makes a
field immutable. A rule that only a real server could evaluate is skipped with a warning.

The path of the whole object is empty; errors print it as `<nil>`, as the real server does.

Source: kubernetes, staging/src/k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/
validation.go and compilation.go.
Left out: cost estimates.
"""

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from typing import Any

from k8sedu.kube.api.errors import Problem, invalid, required
from k8sedu.kube.apiserver.cel.checking import checked_type
from k8sedu.kube.apiserver.cel.evaluation import evaluate
from k8sedu.kube.apiserver.cel.syntax import compiled
from k8sedu.kube.apiserver.cel.values import (
    BOOL,
    DYN,
    NO_OVERLOAD,
    STRING,
    CelError,
    Maybe,
    NoCelError,
    Schema,
    Type,
    UnsupportedError,
    to_cel_value,
    type_of,
)

type Rule = Mapping[str, Any]
type Warn = Callable[[str], None]
RULES = "x-kubernetes-validations"
REASONS = ("FieldValueInvalid", "FieldValueForbidden", "FieldValueRequired", "FieldValueDuplicate")
RESOURCE = {"x-kubernetes-embedded-resource": True}
"""Marks the root of a schema, whose rules see the kind and the name of the object, too."""
EXPRESSIONS = {
    "rule": (BOOL, "", "cel expression must evaluate to a bool"),
    "messageExpression": (
        STRING,
        "messageExpression ",
        "messageExpression must evaluate to a string",
    ),
}
"""A field of a rule → its type, the start of a compile error, and the error for another type."""


def has_rules(schema: Any) -> bool:
    """Return whether a schema or a part of it has rules."""
    if isinstance(schema, Mapping):
        return bool(schema.get(RULES)) or any(map(has_rules, schema.values()))
    return isinstance(schema, list | tuple) and any(map(has_rules, schema))


def _ignore_warning(_: str) -> None:
    """Drop a warning."""


def _warn_skipped(expression: str, error: UnsupportedError, warn: Warn) -> None:
    if isinstance(error, NoCelError):  # the caller warns once for all rules
        raise error
    warn(f"this cluster skips `{' '.join(expression.split())}`: {error}")


# -- when an object is written ---------------------------------------------------------------------


def note_unchecked_rules(problems: list[Problem]) -> list[Problem]:
    """Return the schema errors of an object that has rules, with a last error if they are so
    serious that the rules were not evaluated.
    """
    if all(problem.reason in {"FieldValueInvalid", "FieldValueDuplicate"} for problem in problems):
        return problems
    detail = (
        "some validation rules were not checked because the object was invalid; correct the"
        " existing errors to complete validation"
    )
    return [*problems, invalid("<nil>", None, detail)]


def broken_rules(
    value: Any, old: Any, schema: Schema, path: str = "", *, warn: Warn = _ignore_warning
) -> Iterator[Problem]:
    """Yield the rules that a value breaks.

    >>> rule = {"rule": "self.min <= self.max", "message": "min is above max"}
    >>> schema = {"type": "object", "x-kubernetes-validations": [rule]}
    >>> [each.message for each in broken_rules({"min": 3, "max": 1}, None, schema, "spec")]
    ['Invalid value: "object": min is above max']
    >>> fixed = {"type": "string", "x-kubernetes-validations": [{"rule": "self == oldSelf"}]}
    >>> [len(list(broken_rules("b", old, fixed, "spec.a"))) for old in (None, "a", "b")]
    [0, 1, 0]

    Raises:
        NoCelError: the package that parses rules is not installed.
    """
    if value is None:
        return
    for rule in schema.get(RULES) or ():
        try:
            problem = _evaluate_rule(
                rule, value, old, schema if path else {**schema, **RESOURCE}, path
            )
        except UnsupportedError as error:
            _warn_skipped(rule["rule"], error, warn)
            continue
        # Ratcheting: a rule that was added later does not block updates of other fields.
        if problem and value == old and not compiled(rule["rule"]).reads("oldSelf"):
            warn(problem.sentence)
        elif problem:
            yield problem
    for part in _list_parts(value, old, schema, path):
        yield from broken_rules(*part, warn=warn)


def _list_parts(
    value: Any, old: Any, schema: Schema, path: str
) -> Iterator[tuple[Any, Any, Any, str]]:
    """Yield each part of a value with its stored value, its schema and its path."""
    if isinstance(value, Mapping):
        stored = old if isinstance(old, Mapping) else {}
        for name, part in value.items():
            if part_schema := (schema.get("properties") or {}).get(name):
                yield part, stored.get(name), part_schema, f"{path}.{name}".lstrip(".")
            elif isinstance(part_schema := schema.get("additionalProperties"), Mapping):
                yield part, stored.get(name), part_schema, f"{path}[{name}]"
    elif isinstance(value, list) and schema.get("items"):
        keys = schema.get("x-kubernetes-list-map-keys") or ()
        old_items = (
            {_identify_item(item, keys): item for item in old}
            if keys and isinstance(old, list)
            else {}
        )
        for index, item in enumerate(value):
            # Without keys an item has no earlier value, unless the whole list is unchanged.
            old_item = item if value == old else old_items.get(_identify_item(item, keys))
            yield item, old_item, schema["items"], f"{path}[{index}]"


def _identify_item(item: Any, keys: Any) -> str:
    return repr([item.get(key) for key in keys] if isinstance(item, Mapping) else item)


def _evaluate_rule(rule: Rule, value: Any, old: Any, schema: Schema, path: str) -> Problem | None:
    """Evaluate one rule. Return the problem, or None if the rule holds or does not apply."""
    expression = rule.get("rule") or "true"
    label = (rule.get("message") or expression).strip()
    schema_type = schema.get("type", "")
    variables = {"self": to_cel_value(value, schema)}
    try:
        if compiled(expression).reads("oldSelf"):
            # `Maybe` is CEL's optional value: a tuple with one item or none.
            stored = Maybe([] if old is None else [to_cel_value(old, schema)])
            if not stored and not rule.get("optionalOldSelf"):
                return None
            variables["oldSelf"] = stored if rule.get("optionalOldSelf") else stored[0]
        if evaluate(expression, variables) is True:
            return None
    except UnsupportedError:
        raise
    except CelError as error:
        detail = f"{error} evaluating rule: {label}"
        if str(error) == NO_OVERLOAD:
            detail = (
                f"'{error}': call arguments did not match a supported operator, function or macro"
                f" signature for rule: {label}"
            )
        return invalid(path or "<nil>", schema_type, detail)
    message = message_of(rule, variables) or f"failed rule: {label}"
    return _describe_violation(rule, message, schema_type, path)


def _describe_violation(rule: Rule, message: str, schema_type: str, path: str) -> Problem:
    reason = rule.get("reason") or REASONS[0]
    sentence = {
        "FieldValueForbidden": f"Forbidden: {message}",
        "FieldValueRequired": f"Required value: {message}",
        "FieldValueDuplicate": f'Duplicate value: "{schema_type}"',
    }.get(reason, f'Invalid value: "{schema_type}": {message}')
    field_path = f"{path}{rule.get('fieldPath', '')}".lstrip(".")
    return Problem(field_path or "<nil>", sentence, reason)


def message_of(rule: Rule, values: Mapping[str, Any]) -> str:
    """Return the computed message of a rule or a policy, or else its fixed message, if any."""
    message = ""
    if rule.get("messageExpression"):
        with suppress(CelError):
            message = str(evaluate(rule["messageExpression"], values))
    return message.strip() or (rule.get("message") or "").strip()


# -- when a definition is written ------------------------------------------------------------------


def wrong_rules(schema: Any, path: str, *, warn: Warn = _ignore_warning) -> Iterator[Problem]:
    """Yield the rules that cannot be compiled, in a schema or in the `spec` of a definition.

    Raises:
        NoCelError: the package that parses rules is not installed.
    """
    if "versions" not in schema:
        yield from _find_invalid_rules(schema, path, "", warn)
        return
    roots = [
        (version.get("schema") or {}).get("openAPIV3Schema") or {} for version in schema["versions"]
    ]
    # If all versions have the same schema, errors are reported once, under `spec.validation`.
    is_shared = all(root == roots[0] for root in roots)
    for index, root in enumerate(roots[:1] if is_shared else roots):
        schema_field = "validation" if is_shared else f"versions[{index}].schema"
        yield from _find_invalid_rules(
            {**root, **RESOURCE}, f"{path}.{schema_field}.openAPIV3Schema", "", warn
        )


def _find_invalid_rules(
    schema: Schema, path: str, keyless_list: str, warn: Warn
) -> Iterator[Problem]:
    """Yield the invalid rules. `keyless_list` is the path of an enclosing list without keys, if
    any. Its items cannot be matched with stored ones, so `oldSelf` is not available inside it.
    """
    for index, rule in enumerate(schema.get(RULES) or ()):
        yield from _type_check_rule(
            rule, type_of(schema), f"{path}.{RULES}[{index}]", keyless_list, warn
        )
    for name, part in (schema.get("properties") or {}).items():
        yield from _find_invalid_rules(part, f"{path}.properties[{name}]", keyless_list, warn)
    if isinstance(value_schema := schema.get("additionalProperties"), Mapping):
        yield from _find_invalid_rules(
            value_schema, f"{path}.additionalProperties", keyless_list, warn
        )
    if isinstance(item_schema := schema.get("items"), Mapping):
        if schema.get("x-kubernetes-list-type") != "map":
            keyless_list = keyless_list or path
        yield from _find_invalid_rules(item_schema, f"{path}.items", keyless_list, warn)


def _type_check_rule(
    rule: Rule, self_type: Type, path: str, keyless_list: str, warn: Warn
) -> Iterator[Problem]:
    if not (rule.get("rule") or "").strip():
        yield required(f"{path}.rule", "rule is not specified")
        return
    old_self_type = Type("optional", (self_type,)) if rule.get("optionalOldSelf") else self_type
    for name, (expected_type, prefix, type_error) in EXPRESSIONS.items():
        if not (expression := rule.get(name)):
            continue
        try:
            actual_type = checked_type(expression, {"self": self_type, "oldSelf": old_self_type})
            # DYN is a type that is known only at run time.
            if actual_type not in (expected_type, DYN):
                yield Problem(
                    f"{path}.{name}", f"Invalid value: {_format_rule(rule)}: {type_error}"
                )
            elif keyless_list and name == "rule" and compiled(expression).reads("oldSelf"):
                detail = "oldSelf cannot be used on the uncorrelatable portion of the schema within"
                yield invalid(f"{path}.rule", expression, f"{detail} {keyless_list}")
        except UnsupportedError as error:
            _warn_skipped(expression, error, warn)
        except CelError as error:
            yield Problem(f"{path}.{name}", f"Invalid value: {_format_rule(rule)}: {prefix}{error}")


def _format_rule(rule: Rule) -> str:
    """Return a rule as Go's JSON encoder prints it."""
    fields = {
        "Rule": rule["rule"],
        "Message": rule.get("message", ""),
        "MessageExpression": rule.get("messageExpression", ""),
        "Reason": rule.get("reason"),
        "FieldPath": rule.get("fieldPath", ""),
        "OptionalOldSelf": rule.get("optionalOldSelf"),
    }
    text = json.dumps(fields, ensure_ascii=False, separators=(",", ":"))
    return text.translate({ord(character): f"\\u{ord(character):04x}" for character in "<>&"})
