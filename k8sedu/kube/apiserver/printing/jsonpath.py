r"""JSONPath: selects parts of an object, as in `-o jsonpath='{.items[*].metadata.name}'`.

Braces contain a path or a quoted string; everything else is copied. Several values are separated by
a space. A missing field produces no output, so a script must not read an empty result as `false`.

Source: kubernetes, staging/src/k8s.io/client-go/util/jsonpath (parser.go, jsonpath.go).
Left out: comparisons of two paths, and the dump of the object after an error message.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api.errors import CommandError

STEP = re.compile(
    r"""
    \.\.(?P<deep>[\w-]+)                                                 # ..name: at any depth
    | \.?\[\?\(\s*@(?P<inner>[^=!<>)]*?)\s*                               # [?(@.type=="Ready")]
      ((?P<sign>==|!=|<=|>=|<|>)\s*(?P<value>"[^"]*"|'[^']*'|[^)&|]*?)\s*)?\)\]
    | \.?\[(?P<items>('[^']*'|[^\]'])*)\]                                # [0], [-1], [1:3], [0,2], [*], ['a', 'b.c']
    | \.(?P<all>\*)                                                      # all of them
    | \.?(?P<name>(\\.|[^.\[\]{}\s\\])+)                                 # .name, with a dot as \.
    """,
    re.VERBOSE,
)
PLACES = re.compile(r"(-?\d*)(?::(-?\d*))?(?::(-?\d*))?")
QUOTED = r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'"""
ACTION = re.compile(rf"\{{((?:{QUOTED}|[^{{}}\"'])*)\}}")
WORD = re.compile(rf"(?:\[\?\(.*?\)\]|\[[^\]]*\]|{QUOTED}|[^\s\"'\[])+")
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
    place = 1 if path.startswith(("$", "@")) else 0
    while place < len(path):
        step = STEP.match(path, place)
        if step is None or step.end() == place:
            if path[place:] == ".":
                return []
            why = (
                "unterminated array"
                if path[place] == "["
                else "expected a path such as {.metadata.name}"
            )
            raise PathError(path, why)
        if step["items"] is None:
            values = [inner for value_found in values for inner in _inside(value_found, step)]
        else:
            values = [
                inner
                for part in step["items"].split(",")
                for value_found in values
                for inner in _items(value_found, part.strip(), path)
            ]
        place = step.end()
    return values


def _inside(value: Any, step: re.Match[str]) -> Iterable[Any]:
    """Return the values that one step of a path selects."""
    if step["name"]:
        name = re.sub(r"\\(.)", r"\1", step["name"])
        return [value[name]] if isinstance(value, Mapping) and name in value else []
    if step["deep"]:
        return _anywhere(value, step["deep"])
    items = _list_children(value)
    return items if step["all"] else [item for item in items if _holds(item, step)]


def _list_children(value: Any) -> list[Any]:
    """Return the values of a mapping or the items of a list. Anything else has no children."""
    if isinstance(value, Mapping):
        return list(value.values())
    return value if isinstance(value, list) else []


def _items(value: Any, part: str, path: str) -> Iterable[Any]:
    """Return the values that square brackets select: a quoted name, an index, or several of
    them.
    """
    if re.fullmatch("'[^']*'", part):
        return find(f".{part[1:-1]}", value)
    places = PLACES.fullmatch("" if part == "*" else part)
    if places is None:
        raise PathError(path, f"invalid array index {part}")
    if part in {"", "*"}:
        return _list_children(value)
    if not isinstance(value, list):
        raise UnfitError(f"{GO_TYPES.get(type(value), 'interface {}')} is not array or slice")
    if ":" in part:
        start, stop, stride = (int(bound) if bound else None for bound in places.groups())
        return value[start:stop:stride]
    return [_item(value, int(part))]


def _item(items: list[Any], number: int) -> Any:
    place = number + len(items) if number < 0 else number
    if not 0 <= place < len(items):
        raise UnfitError(f"array index out of bounds: index {place}, length {len(items)}")
    return items[place]


def _anywhere(value: Any, name: str) -> Iterator[Any]:
    if isinstance(value, Mapping) and name in value:
        yield value[name]
    for inner in _list_children(value):
        yield from _anywhere(inner, name)


def _holds(value: Any, step: re.Match[str]) -> bool:
    """Return whether a condition such as `@.type=="Ready"` is true for a value."""
    values = find(step["inner"], value)
    if not step["sign"]:
        return bool(values)
    wanted = _parse_literal(step["value"])
    if values and isinstance(values[0], str) != isinstance(wanted, str):
        raise UnfitError("incompatible types for comparison")
    return bool(values) and bool(COMPARED[step["sign"]](values[0], wanted))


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
        text if isinstance(text, str) else " ".join(map(shown, text))
        for text in _results(template, value)
    )


def values(template: str, value: Any) -> list[Any]:
    """Return all values that the paths of a template select.

    >>> values("{.a} and {.b}", {"a": 1, "b": {}})
    [1, {}]
    """
    return [
        value_found
        for result in _results(template, value)
        if not isinstance(result, str)
        for value_found in result
    ]


def _results(template: str, value: Any) -> list[str | list[Any]]:
    parts = list(_parts(template))
    try:
        parts_filled, end = _filled(parts, 0, value)
        if end < len(parts):
            raise UnfitError("not in range, nothing to end")
    except PathError as error:
        raise PathError(template, error.why) from None
    except UnfitError as error:
        quoted = json.dumps(template, ensure_ascii=False)[1:-1]
        raise CommandError(
            f'error executing jsonpath "{quoted}": Error executing template: {error}'
        ) from None
    return parts_filled


def _parts(template: str) -> Iterator[tuple[str, str]]:
    """Yield the parts of a template: strings, paths, and where ranges begin and end."""
    place = 0
    for action in ACTION.finditer(template):
        yield "text", _closed(template[place : action.start()], template)
        place = action.end()
        words = WORD.findall(action[1])
        if strange := WORD.sub("", action[1]).strip():
            why = (
                "unterminated array"
                if strange[0] == "["
                else f"unrecognized character in action: U+{ord(strange[0]):04X} '{strange[0]}'"
            )
            raise PathError(template, why)
        if words[:1] == ["range"]:
            yield "range", " ".join(words[1:])
        elif not words:
            yield "path", ""
        elif words == ["end"]:
            yield "end", ""
        else:
            yield from (
                ("text", _unquoted(word)) if word[0] in "\"'" else ("path", word) for word in words
            )
    yield "text", _closed(template[place:], template)


def _closed(text: str, template: str) -> str:
    if "{" in text:
        why = (
            "unterminated quoted string"
            if text.count('"') % 2 or text.count("'") % 2
            else "unclosed action"
        )
        raise PathError(template, why)
    return text


def _unquoted(said: str) -> str:
    return re.sub(
        r"\\(.)",
        lambda found: {"n": "\n", "t": "\t", "r": "\r"}.get(found[1], found[1]),
        said[1:-1],
    )


def _filled(
    parts: list[tuple[str, str]], start: int, value: Any
) -> tuple[list[str | list[Any]], int]:
    """Return the strings and values up to the end of a range or of the template, and the position
    of that end.
    """
    parts_filled: list[str | list[Any]] = []
    place = start
    while place < len(parts):
        kind, content = parts[place]
        if kind == "end":
            break
        place += 1
        if kind == "range":
            inside = place
            place = _end_of(parts, inside)
            for item in find(content, value):
                body_results, _ = _filled(parts, inside, item)
                parts_filled += body_results
        elif kind == "path" and content[:1].isalpha():
            raise UnfitError(f"unrecognized identifier {content}")
        else:
            parts_filled.append(content if kind == "text" else find(content, value))
    return parts_filled, place


def _end_of(parts: list[tuple[str, str]], start: int) -> int:
    """Return the position after a range. If the range is never closed, return the position of its
    start; its content is then printed a second time.
    """
    depth = 1
    for place in range(start, len(parts)):
        kind, _ = parts[place]
        depth += {"range": 1, "end": -1}.get(kind, 0)
        if not depth:
            return place + 1
    return start


def shown(value: Any) -> str:
    """Return a value as kubectl prints it: strings unchanged, everything else as JSON."""
    return (
        value
        if isinstance(value, str)
        else json.dumps(value, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
    )
