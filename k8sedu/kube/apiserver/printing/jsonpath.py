r"""JSONPath: selects parts of an object, as in `-o jsonpath='{.items[*].metadata.name}'`.

Braces contain a path or a quoted string; everything else is copied. Several values are separated by
a space. A missing field produces no output, so a script must not read an empty result as `false`.

Source: kubernetes, staging/src/k8s.io/client-go/util/jsonpath (parser.go, jsonpath.go).
Left out: comparisons of two paths, and the dump of the object after an error message.
"""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api.errors import CommandError

STEP = re.compile(
    r"""
    # A name at any depth: ..name
    \.\.(?P<descendant>[\w-]+)
    # A filter, with or without a comparison: [?(@.type=="Ready")]
    | \.?\[\?\(\s*@(?P<filter_path>[^=!<>)]*?)\s*
      ((?P<operator>==|!=|<=|>=|<|>)\s*(?P<value>"[^"]*"|'[^']*'|[^)&|]*?)\s*)?\)\]
    # Subscripts: [0], [-1], [1:3], [0,2], [*], ['a', 'b.c']
    | \.?\[(?P<subscripts>('[^']*'|[^\]'])*)\]
    # All children: .*
    | \.(?P<all>\*)
    # A field, in which a backslash escapes a dot: .name
    | \.?(?P<name>(\\.|[^.\[\]{}\s\\])+)
    """,
    re.VERBOSE,
)
INDEX_OR_SLICE = re.compile(r"(-?\d*)(?::(-?\d*))?(?::(-?\d*))?")
"""Matches `-1`, `1:3` or `::2`."""
QUOTED = r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'"""
"""Matches a string in double or single quotes."""
ACTION = re.compile(rf"\{{((?:{QUOTED}|[^{{}}\"'])*)\}}")
"""Matches an *action*: a pair of braces with its content, such as `{range .items[*]}`."""
WORD = re.compile(rf"(?:\[\?\(.*?\)\]|\[[^\]]*\]|{QUOTED}|[^\s\"'\[])+")
"""Matches one word of an action. A space inside brackets or quotes does not end it."""
GO_TYPES = {
    dict: "map[string]interface {}",
    str: "string",
    int: "int64",
    float: "float64",
    bool: "bool",
}
COMPARED = {
    "==": lambda a, b: a == b,
    "!=": lambda a, b: a != b,
    "<": lambda a, b: a < b,
    "<=": lambda a, b: a <= b,
    ">": lambda a, b: a > b,
    ">=": lambda a, b: a >= b,
}


class PathError(CommandError):
    """The path cannot be parsed."""

    def __init__(self, path: str, why: str) -> None:
        super().__init__(f"error parsing jsonpath {path}, {why}")
        self.why = why


class UnfitError(CommandError):
    """The path does not match the value: a list is too short, or the value is not a list."""


def find(path: str, value: Any) -> list[Any]:
    """Return all values at a path.

    >>> pods = {"items": [{"name": "a", "ok": True}, {"name": "b"}]}
    >>> (
    ...     find(".items[*].name", pods),
    ...     find("..name", pods),
    ...     find('.items[?(@.name=="b")]', pods),
    ...     find(".items[-1:]", pods),
    ... )
    (['a', 'b'], ['a', 'b'], [{'name': 'b'}], [{'name': 'b'}])

    Raises:
        PathError: the path cannot be parsed.
        UnfitError: the path has an index beyond the end of a list.
    """
    values = [value]
    # A leading `$` or `@` stands for the value itself.
    offset = 1 if path.startswith(("$", "@")) else 0
    while offset < len(path):
        step = STEP.match(path, offset)
        if step is None or step.end() == offset:
            if path[offset:] == ".":
                return []
            reason = (
                "unterminated array"
                if path[offset] == "["
                else "expected a path such as {.metadata.name}"
            )
            raise PathError(path, reason)
        if step["subscripts"] is None:
            values = [child for parent in values for child in _apply_step(parent, step)]
        else:
            values = [
                child
                for part in step["subscripts"].split(",")
                for parent in values
                for child in _apply_subscript(parent, part.strip(), path)
            ]
        offset = step.end()
    return values


def _apply_step(value: Any, step: re.Match[str]) -> Iterable[Any]:
    """Return the values that one step of a path selects."""
    if step["name"]:
        name = re.sub(r"\\(.)", r"\1", step["name"])
        return [value[name]] if isinstance(value, Mapping) and name in value else []
    if step["descendant"]:
        return _find_recursively(value, step["descendant"])
    items = _list_children(value)
    return items if step["all"] else [item for item in items if _matches_filter(item, step)]


def _list_children(value: Any) -> list[Any]:
    """Return the values of a mapping or the items of a list. Anything else has no children."""
    if isinstance(value, Mapping):
        return list(value.values())
    return value if isinstance(value, list) else []


def _apply_subscript(value: Any, subscript: str, path: str) -> Iterable[Any]:
    """Return the values that square brackets select: a quoted name, an index, or several of
    them.
    """
    if re.fullmatch("'[^']*'", subscript):
        return find(f".{subscript[1:-1]}", value)
    bounds = INDEX_OR_SLICE.fullmatch("" if subscript == "*" else subscript)
    if bounds is None:
        raise PathError(path, f"invalid array index {subscript}")
    if subscript in {"", "*"}:
        return _list_children(value)
    if not isinstance(value, list):
        raise UnfitError(f"{GO_TYPES.get(type(value), 'interface {}')} is not array or slice")
    if ":" in subscript:
        start, stop, stride = (int(bound) if bound else None for bound in bounds.groups())
        return value[start:stop:stride]
    return [_select_item(value, int(subscript))]


def _select_item(items: list[Any], index: int) -> Any:
    position = index + len(items) if index < 0 else index
    if not 0 <= position < len(items):
        raise UnfitError(f"array index out of bounds: index {position}, length {len(items)}")
    return items[position]


def _find_recursively(value: Any, name: str) -> Iterator[Any]:
    if isinstance(value, Mapping) and name in value:
        yield value[name]
    for child in _list_children(value):
        yield from _find_recursively(child, name)


def _matches_filter(value: Any, step: re.Match[str]) -> bool:
    """Return whether a condition such as `@.type=="Ready"` is true for a value."""
    values = find(step["filter_path"], value)
    if not step["operator"]:
        # Without a comparison, the path only has to exist.
        return bool(values)
    operand = _parse_literal(step["value"])
    if values and isinstance(values[0], str) != isinstance(operand, str):
        raise UnfitError("incompatible types for comparison")
    return bool(values) and bool(COMPARED[step["operator"]](values[0], operand))


def _parse_literal(text: str) -> str | bool | float:
    if text.startswith(("'", '"')):
        return text[1:-1]
    if text in {"true", "false"}:
        return text == "true"
    return float(text) if re.fullmatch(r"-?\d+(\.\d+)?", text) else text


def render(template: str, value: Any) -> str:
    r"""Return a template in which all paths are replaced with their values.

    >>> render(r'{range .items[*]}{.name}{"\t"}{end}!', {"items": [{"name": "a"}, {"name": "b"}]})
    'a\tb\t!'

    Raises:
        PathError: a brace is not closed.
        CommandError: a list has no such item.
    """
    return "".join(
        text if isinstance(text, str) else " ".join(map(format_result, text))
        for text in _evaluate_template(template, value)
    )


def values(template: str, value: Any) -> list[Any]:
    """Return all values that the paths of a template select.

    >>> values("{.a} and {.b}", {"a": 1, "b": {}})
    [1, {}]
    """
    return [
        selected
        for result in _evaluate_template(template, value)
        if not isinstance(result, str)
        for selected in result
    ]


def _evaluate_template(template: str, value: Any) -> list[str | list[Any]]:
    """Return a string for each literal text, and a list of the selected values for each path."""
    parts = list(_parse_template(template))
    try:
        results, end = _evaluate_parts(parts, 0, value)
        if end < len(parts):
            raise UnfitError("not in range, nothing to end")
    except PathError as error:
        raise PathError(template, error.why) from None
    except UnfitError as error:
        quoted = json.dumps(template, ensure_ascii=False)[1:-1]
        raise CommandError(
            f'error executing jsonpath "{quoted}": Error executing template: {error}'
        ) from None
    return results


def _parse_template(template: str) -> Iterator[tuple[str, str]]:
    """Yield the kind and the content of each part. The kinds are text, path, range and end."""
    offset = 0
    for action in ACTION.finditer(template):
        yield "text", _reject_unclosed_action(template[offset : action.start()], template)
        offset = action.end()
        words = WORD.findall(action[1])
        if unparsed := WORD.sub("", action[1]).strip():
            reason = (
                "unterminated array"
                if unparsed[0] == "["
                else f"unrecognized character in action: U+{ord(unparsed[0]):04X} '{unparsed[0]}'"
            )
            raise PathError(template, reason)
        if words[:1] == ["range"]:
            yield "range", " ".join(words[1:])
        elif not words:
            yield "path", ""
        elif words == ["end"]:
            yield "end", ""
        else:
            yield from (
                ("text", _unquote_string(word)) if word[0] in "\"'" else ("path", word)
                for word in words
            )
    yield "text", _reject_unclosed_action(template[offset:], template)


def _reject_unclosed_action(text: str, template: str) -> str:
    """Return the text between two actions, after checking that it opens no further action."""
    if "{" in text:
        reason = (
            "unterminated quoted string"
            if text.count('"') % 2 or text.count("'") % 2
            else "unclosed action"
        )
        raise PathError(template, reason)
    return text


def _unquote_string(quoted: str) -> str:
    return re.sub(
        r"\\(.)",
        lambda escape: {"n": "\n", "t": "\t", "r": "\r"}.get(escape[1], escape[1]),
        quoted[1:-1],
    )


def _evaluate_parts(
    parts: list[tuple[str, str]], start: int, value: Any
) -> tuple[list[str | list[Any]], int]:
    """Return the strings and values up to the end of a range or of the template, and the position
    of that end.
    """
    results: list[str | list[Any]] = []
    position = start
    while position < len(parts):
        kind, content = parts[position]
        if kind == "end":
            break
        position += 1
        if kind == "range":
            body_start = position
            position = _find_range_end(parts, body_start)
            for item in find(content, value):
                body_results, _ = _evaluate_parts(parts, body_start, item)
                results += body_results
        elif kind == "path" and content[:1].isalpha():
            # A word without a leading dot is a keyword, and only `range` and `end` exist.
            raise UnfitError(f"unrecognized identifier {content}")
        else:
            results.append(content if kind == "text" else find(content, value))
    return results, position


def _find_range_end(parts: list[tuple[str, str]], start: int) -> int:
    """Return the position after a range. If the range is never closed, return the position of its
    start; its content is then printed a second time.
    """
    depth = 1
    for position in range(start, len(parts)):
        kind, _ = parts[position]
        depth += {"range": 1, "end": -1}.get(kind, 0)
        if not depth:
            return position + 1
    return start


def format_result(value: Any) -> str:
    """Return a value as kubectl prints it: strings unchanged, everything else as JSON."""
    return (
        value
        if isinstance(value, str)
        else json.dumps(value, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
    )
