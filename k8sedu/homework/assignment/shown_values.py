"""Show values in messages: as in Python, shortened, and tables by their size and columns.

A labeled value is JSON for something that JSON lacks: a dict whose only key is `$` and its kind.

>>> (
...     format_briefly([1, "a", None]),
...     format_briefly({"$float": "nan"}),
...     format_briefly({"$ratio": [1, 3]}),
... )
('[1, "a", None]', 'nan', '1/3')
"""

import json
import re
from collections.abc import Callable
from typing import Any

from k8sedu.homework.sandbox.inside.labelled_values import kind_of
from k8sedu.language import Words, plural

SHOWN_MAX = 120

_KEY_PREFIX = "\ue000"
"""Prefix for a dict key that is not a string, so that {1: "a"} is not shown as {"1": "a"}. JSON
itself has only string keys.
"""
_NON_STRING_KEY = re.compile(rf'"{_KEY_PREFIX}(?:[^"\\]|\\.)*"')
"""Matches a JSON string that begins with that prefix."""
_CONSTANTS = {"true": "True", "false": "False", "null": "None", "NaN": "nan", "Infinity": "inf"}
_STRING_OR_CONSTANT = re.compile(rf'"(?:[^"\\]|\\.)*"|{"|".join(_CONSTANTS)}')
"""Matches whole strings, too, so that a word such as "null" inside one is left alone."""


class _UnquotedText(str):
    """A text that is shown without quotation marks if it is the whole value."""

    __slots__ = ()


def format_briefly(value: Any) -> str:
    """Return the text that represents a value in a message, shortened if it is long."""
    text = format_in_full(value)
    return text if len(text) <= SHOWN_MAX else f"{text[: SHOWN_MAX - 1]}…"


def format_in_full(value: Any) -> str:
    """Return the whole value as text. If that fails, for example because a student has forged a
    labeled value, name only its type.
    """
    try:
        readable = _make_readable(value)
        if isinstance(readable, _UnquotedText):
            return str(readable)
        text = json.dumps(readable, ensure_ascii=False, sort_keys=True)
        text = _STRING_OR_CONSTANT.sub(lambda match: _CONSTANTS.get(match[0], match[0]), text)
        if _KEY_PREFIX in text:  # remove the prefix and the quotation marks from these keys
            text = _NON_STRING_KEY.sub(
                lambda key: json.loads(key[0]).removeprefix(_KEY_PREFIX), text
            )
        return text
    except Exception:
        return f"a {type(value).__name__}"


def _make_readable(value: Any) -> Any:
    """Replace all labeled values by ones that `json.dumps` shows in a familiar form."""
    if type(value) is list:
        return [_make_readable(item) for item in value]
    if type(value) is not dict:
        return value
    if kind := kind_of(value):
        return _CONVERTERS[kind](value[f"${kind}"])
    return {key: _make_readable(item) for key, item in value.items()}


def _convert_series(content: dict[str, Any]) -> Any:
    values = [_make_readable(item) for item in content["values"]]
    labels = content["labels"]
    if labels is None:
        return values
    return {
        format_in_full(label).strip('"'): item for label, item in zip(labels, values, strict=True)
    }


def _describe_table(content: dict[str, Any]) -> str:
    count = len(content["values"][0]) if content["values"] else 0
    columns = ", ".join(format_in_full(column).strip('"') for column in content["columns"])
    return _UnquotedText(
        Words(
            f"a table with {plural(count, 'row')} and the columns {columns}",
            f"{count} 行、列为 {columns} 的表格",
        ).in_()
    )


_CONVERTERS: dict[str, Callable[[Any], Any]] = {
    "float": float,
    "ratio": lambda pair: _UnquotedText(f"{pair[0]}/{pair[1]}"),
    "complex": lambda pair: _UnquotedText(str(complex(*pair)).strip("()")),
    "time": lambda text: _UnquotedText(str(text).removesuffix("T00:00:00").replace("T", " ")),
    "duration": lambda seconds: _UnquotedText(f"{seconds:g} s"),
    "text": _UnquotedText,
    "dict": lambda pairs: {
        key if type(key) is str else f"{_KEY_PREFIX}{format_in_full(key)}": _make_readable(item)
        for key, item in pairs
    },
    "series": _convert_series,
    "table": _describe_table,
}
