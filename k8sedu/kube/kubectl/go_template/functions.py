"""The functions of Go templates, and the two that kubectl adds: `exists` and `base64decode`.

Source: text/template (funcs.go), fmt (print.go) of Go; kubernetes,
staging/src/k8s.io/cli-runtime/pkg/printers/template.go.
Left out: `call`, and the verbs of `printf` for pointers and types.
"""

import base64
import binascii
import html
import json
import re
from collections.abc import Callable, Mapping, Sequence
from operator import not_
from typing import Any
from urllib.parse import quote_plus

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import go_text

VERB = re.compile(r"%(?P<flags>[-+# 0]*)(?P<width>\d+)?(?P<exact>\.\d+)?(?P<verb>[a-zA-Z%])")
"""A placeholder of `printf`, such as `%-6.2f`. The group `exact` is the precision."""
NAMES = {
    bool: "bool",
    int: "int64",
    float: "float64",
    str: "string",
    dict: "map[string]interface {}",
    list: "[]interface {}",
}
"""A Python type → its name in Go's error messages."""


class FunctionError(K8sEduError, ValueError):
    """An argument of a function is not valid."""


def printf(form: str, *values: Any) -> str:
    """Format values with a format string.

    >>> printf("%-6s|%03d|%.1f|%q|%v", "web", 7, 2.25, "a", [True, None])
    'web   |007|2.2|"a"|[true <nil>]'
    >>> printf("%d %s", "web")
    '%!d(string=web) %!s(MISSING)'
    """
    remaining = list(values)

    def substitute(specifier: re.Match[str]) -> str:
        verb = specifier["verb"]
        if verb == "%":
            return "%"
        if not remaining:
            return f"%!{verb}(MISSING)"
        return _format_argument(remaining.pop(0), specifier)

    text = VERB.sub(substitute, form)
    extra = ", ".join(f"{NAMES.get(type(value), '<nil>')}={go_text(value)}" for value in remaining)
    return f"{text}%!(EXTRA {extra})" if remaining else text


def _format_argument(value: Any, specifier: re.Match[str]) -> str:
    """Format one value for a specifier such as `%-6s`, or report a wrong type as Go does."""
    verb = specifier["verb"]
    if not _fits_verb(value, verb):
        detail = "" if value is None else f"={go_text(value)}"
        return f"%!{verb}({NAMES.get(type(value), '<nil>')}{detail})"
    text = json.dumps(value, ensure_ascii=False) if verb == "q" else go_text(value)
    if verb in {"d", "x", "f", "e"}:
        default_precision = ".6" if verb in {"f", "e"} else ""
        precision = specifier["exact"] or default_precision
        text = format(value, precision + verb)
    width = int(specifier["width"] or 0)
    if "-" in specifier["flags"]:
        return text.ljust(width)
    return text.rjust(width, "0" if "0" in specifier["flags"] else " ")


def _fits_verb(value: Any, verb: str) -> bool:
    expected = {"d": int, "x": int, "f": float, "e": float, "t": bool, "s": str, "q": str}.get(verb)
    if expected is int and isinstance(value, bool):
        return False
    return expected is None or isinstance(value, expected)


def _join_values(*values: Any) -> str:
    """Join values, with a space between two that are not strings."""
    text = ""
    for position, value in enumerate(values):
        if (
            position > 0
            and not isinstance(value, str)
            and not isinstance(values[position - 1], str)
        ):
            text += " "
        text += go_text(value)
    return text


def index(value: Any, *keys: Any) -> Any:
    """Return an item of a map or a list.

    >>> index({"ports": [80, 443]}, "ports", 1), index({}, "nothing")
    (443, None)

    Raises:
        FunctionError: a list is too short, or the value has no items.
    """
    for key in keys:
        if isinstance(value, Mapping) and isinstance(key, str):
            value = value.get(key)
        elif isinstance(value, list | str) and isinstance(key, int):
            if not 0 <= key < len(value):
                raise FunctionError(
                    f"error calling index: reflect: slice index out of range: {key}"
                )
            value = value[key]
        else:
            raise FunctionError(
                "error calling index: index of untyped nil"
                if value is None
                else f"error calling index: can't index {key}"
            )
    return value


def exists(value: Any, *keys: Any) -> bool:
    """Return whether there is a value at a path."""
    try:
        return index(value, *keys) is not None
    except FunctionError:
        return False


def length(value: Any) -> int:
    """Return the length of a string, list or map.

    Raises:
        FunctionError: the value is none of these.
    """
    if not isinstance(value, str | Sequence | Mapping):
        raise FunctionError(
            f"error calling len: len of type {NAMES.get(type(value), 'untyped nil')}"
        )
    return len(value.encode() if isinstance(value, str) else value)


def _make_comparison(name: str, test: Callable[[Any, Any], bool]) -> Callable[..., bool]:
    def compare(first: Any, *others: Any) -> bool:
        if not others:
            raise FunctionError(f"error calling {name}: missing argument for comparison")
        for other in others:
            is_nil_check = name in {"eq", "ne"} and None in (first, other)
            if type(first) is not type(other) and not is_nil_check:
                kinds = " and ".join(
                    NAMES.get(type(operand), "<nil>") for operand in (first, other)
                )
                raise FunctionError(
                    f"error calling {name}: incompatible types for comparison: {kinds}"
                )
        return any(test(first, other) for other in others)

    return compare


def _escape_javascript(text: str) -> str:
    """Escape a string for JavaScript, including JavaScript inside a web page."""
    for letter in "<>&=":
        text = text.replace(letter, f"\\u{ord(letter):04X}")
    # JSON escapes the rest. Drop its quotes, and undo its doubling of the backslashes added above.
    return json.dumps(text, ensure_ascii=False)[1:-1].replace("\\\\u", "\\u").replace("'", "\\'")


def base64_decode(text: str) -> str:
    """Decode a base64 string.

    Raises: FunctionError: the string is not valid base64.
    """
    try:
        return base64.b64decode(text or "", validate=True).decode(errors="replace")
    except binascii.Error, ValueError:
        raise FunctionError("error calling base64decode: base64 decode failed") from None


def _slice_value(value: Any, start: int = 0, end: int | None = None) -> Any:
    return value[start:end]


FUNCTIONS: Mapping[str, Callable[..., Any]] = {
    "and": lambda *values: next((value for value in values if not value), values[-1]),
    "or": lambda *values: next((value for value in values if value), values[-1]),
    "not": not_,
    "eq": _make_comparison("eq", lambda a, b: a == b),
    "ne": _make_comparison("ne", lambda a, b: a != b),
    "lt": _make_comparison("lt", lambda a, b: a < b),
    "le": _make_comparison("le", lambda a, b: a <= b),
    "gt": _make_comparison("gt", lambda a, b: a > b),
    "ge": _make_comparison("ge", lambda a, b: a >= b),
    "index": index,
    "len": length,
    "slice": _slice_value,
    "print": _join_values,
    "printf": printf,
    "println": lambda *values: " ".join(map(go_text, values)) + "\n",
    "html": lambda *values: (
        html.escape(_join_values(*values)).replace("&quot;", "&#34;").replace("&#x27;", "&#39;")
    ),
    "js": lambda *values: _escape_javascript(_join_values(*values)),
    "urlquery": lambda *values: quote_plus(_join_values(*values)),
    "exists": exists,
    "base64decode": base64_decode,
}
"""Name → function."""
