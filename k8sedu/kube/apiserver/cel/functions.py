"""The operators and functions of the language, and its libraries for strings, lists and optionals.

Each overload is a signature and what it does. The type check reads the signature, and so does the
evaluation, to choose among the overloads. A name with a leading dot is a method, whose first
parameter is the receiver. `A` and `B` stand for any type.

For example, `.split(string, string) list(string)` is called as `text.split(",")`. In the name of an
operator, underscores mark the operands: `_+_` adds, and `-_` negates. An optional value is a
`Maybe`, a tuple with one item or none.

Source: github.com/google/cel-spec, doc/langdef.md; github.com/google/cel-go, ext/README.md.
"""

import math
import operator
import re
from collections.abc import Callable, Sequence
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any

from k8sedu import limits
from k8sedu.kube.apiserver.cel.values import CelError, Maybe, UnsupportedError, duration, timestamp
from k8sedu.kube.validation import patterns

type Overloads = dict[str, Callable[..., Any]]
ORDERED = ("int", "double", "bool", "string", "bytes", "duration", "timestamp")
COMPARISONS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
BOOLEANS = {
    **dict.fromkeys(("1", "t", "T", "true", "True", "TRUE"), True),
    **dict.fromkeys(("0", "f", "F", "false", "False", "FALSE"), False),
}
CALENDAR: dict[str, Callable[[datetime], int]] = {
    "getFullYear": lambda moment: moment.year,
    "getMonth": lambda moment: moment.month - 1,
    "getDate": lambda moment: moment.day,
    "getDayOfMonth": lambda moment: moment.day - 1,
    "getDayOfWeek": lambda moment: moment.isoweekday() % 7,
    "getDayOfYear": lambda moment: moment.timetuple().tm_yday - 1,
    "getHours": lambda moment: moment.hour,
    "getMinutes": lambda moment: moment.minute,
    "getSeconds": lambda moment: moment.second,
    "getMilliseconds": lambda moment: moment.microsecond // 1000,
}
"""The methods of a timestamp. Months and days count from 0, except in `getDate`; Sunday is 0."""


def equal(one: Any, other: Any) -> bool:
    """Return whether two values are equal. Unlike in Python, true is not 1."""
    return isinstance(one, bool) == isinstance(other, bool) and bool(one == other)


def parser(parse: Callable[..., Any], message: str) -> Callable[..., Any]:
    """Wrap `parse` so that it raises a `CelError` with `message`, in which `{0}` is the input."""

    def parse_or_raise(text: str, *options: Any) -> Any:
        try:
            return parse(text, *options)
        except ValueError, KeyError:
            raise CelError(message.format(text)) from None

    return parse_or_raise


def _build_converter(parse: Callable[[str], Any], type_name: str) -> Callable[..., Any]:
    return parser(parse, f"type conversion error from 'string' to '{type_name}'")


def _divide_integers(dividend: int, divisor: int, operation: str = "division") -> int:
    """Divide as Go does, rounding toward zero."""
    if not divisor:
        raise CelError(f"{operation} by zero")
    quotient = abs(dividend) // abs(divisor)
    has_same_sign = (dividend < 0) == (divisor < 0)
    return quotient if has_same_sign else -quotient


def _to_string(value: Any) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, float):
        return repr(value).removesuffix(".0")
    if isinstance(value, timedelta):
        return f"{_to_string(value.total_seconds())}s"
    if isinstance(value, datetime):
        return value.isoformat().replace("+00:00", "Z")
    if isinstance(value, list):
        items = (
            _quote_string(item) if isinstance(item, str) else _to_string(item) for item in value
        )
        return f"[{', '.join(items)}]"
    if isinstance(value, dict | tuple):
        raise UnsupportedError("only single values and lists can be formatted")
    return value.decode() if isinstance(value, bytes) else str(value)


def _quote_string(text: str) -> str:
    escapes = dict(zip('\a\b\f\n\r\t\v\\"', 'abfnrtv\\"', strict=True))
    return '"' + "".join(f"\\{escapes[char]}" if char in escapes else char for char in text) + '"'


def _format_string(text: str, values: list[Any]) -> str:
    """Fill placeholders such as `%s`, `%d` and `%.2f` with the values, in order."""
    remaining = list(values)

    def fill_placeholder(match: re.Match[str]) -> str:
        if match[0] == "%%":
            return "%"
        return (
            _to_string(remaining.pop(0)) if match[0] == "%s" else format(remaining.pop(0), match[1])
        )

    return re.sub(r"%((?:\.\d{1,2})?.)", fill_placeholder, text)


def _read_in_zone(
    read_field: Callable[[datetime], int], moment: datetime, zone: str = "UTC"
) -> int:
    if zone != "UTC" and not re.fullmatch(r"[-+]\d\d:\d\d", zone):
        raise UnsupportedError(f"the time zone {zone} is not available")
    if zone != "UTC":
        moment += duration(zone.replace(":", "h") + "m")  # "+05:30" becomes "+05h30m"
    return read_field(moment)


def _check_index(items: Sequence[Any], index: int) -> int:
    if not 0 <= index <= len(items):
        raise CelError(f"index out of range: {index}")
    return index


def _take_slice(items: Sequence[Any], start: int, end: int | None = None) -> Sequence[Any]:
    end = len(items) if end is None else end
    if _check_index(items, start) > _check_index(items, end):
        raise CelError(f"invalid substring range. start: {start}, end: {end}")
    return items[start:end]


def _split_string(text: str, separator: str, max_parts: int = -1) -> list[str]:
    """Split as Go's `strings.SplitN` does: a negative `max_parts` means no limit."""
    if max_parts == 0:
        return []
    if separator:
        return text.split(separator, max_parts - 1)
    # Without a separator, split into characters; the last part takes the remainder.
    if 0 < max_parts < len(text):
        return [*text[: max_parts - 1], text[max_parts - 1 :]]
    return list(text)


def _find_all(text: str, pattern: str, max_matches: int = -1) -> list[str]:
    try:
        expression = patterns.compile_go_pattern(pattern)
    except patterns.PatternError as error:
        raise CelError(str(error)) from None
    if expression is None:
        raise UnsupportedError(f'the pattern "{pattern}" needs the package "google-re2"')
    matches = [match[0] for match in expression.finditer(text)]
    return matches if max_matches < 0 else matches[:max_matches]


def _find_extreme(choose: Callable[[list[Any]], Any], items: list[Any]) -> Any:
    if not items:
        raise CelError(f"{choose.__name__} called on empty list")
    return choose(items)


def _flatten_list(items: list[Any], depth: int = 1) -> list[Any]:
    parts = (_flatten_list(x, depth - 1) if depth and isinstance(x, list) else [x] for x in items)
    return [item for part in parts for item in part]


def _build_range(count: int) -> list[int]:
    limits.CEL_STEPS.check("a range", count)
    return list(range(count))


def _unwrap_optional(optional: Maybe) -> Any:
    if not optional:
        raise CelError("optional.none() dereference")
    return optional[0]


OPERATORS: Overloads = {
    "_==_(A, A) bool": equal,
    "_!=_(A, A) bool": lambda left, right: not equal(left, right),
    "!_(bool) bool": operator.not_,
    "@in(A, list(A)) bool": lambda value, items: any(equal(value, item) for item in items),
    "@in(A, map(A,B)) bool": lambda key, entries: key in entries,
    **{
        f"_{symbol}_({pair}) bool": compare
        for symbol, compare in COMPARISONS.items()
        for pair in (*(f"{name}, {name}" for name in ORDERED), "int, double", "double, int")
    },
    **{
        f"_+_({name}, {name}) {name}": operator.add
        for name in ("int", "double", "string", "bytes", "duration", "list(A)")
    },
    **{f"_-_({name}, {name}) {name}": operator.sub for name in ("int", "double", "duration")},
    **{f"_*_({name}, {name}) {name}": operator.mul for name in ("int", "double")},
    **{f"-_({name}) {name}": operator.neg for name in ("int", "double")},
    "_+_(timestamp, duration) timestamp": operator.add,
    "_+_(duration, timestamp) timestamp": operator.add,
    "_-_(timestamp, duration) timestamp": operator.sub,
    "_-_(timestamp, timestamp) duration": operator.sub,
    "_/_(int, int) int": _divide_integers,
    # Unlike in Python, dividing a double by zero gives infinity or NaN.
    "_/_(double, double) double": lambda left, right: left / right if right else left * math.inf,
    "_%_(int, int) int": lambda left, right: (
        left - right * _divide_integers(left, right, "modulus")
    ),
    **{
        f"{dot}size({name}) int": len
        for name in ("string", "bytes", "list(A)", "map(A,B)")
        for dot in ("", ".")
    },
}
CONVERSIONS: Overloads = {
    **{f"{name}({name}) {name}": lambda value: value for name in (*ORDERED, "dyn")},
    **{f"string({name}) string": _to_string for name in ORDERED},
    "int(double) int": int,
    "int(string) int": _build_converter(int, "int"),
    "int(timestamp) int": lambda moment: int(moment.timestamp()),
    "int(duration) int": lambda span: span // timedelta(microseconds=1) * 1000,
    "double(int) double": float,
    "double(string) double": _build_converter(float, "double"),
    "bool(string) bool": _build_converter(BOOLEANS.__getitem__, "bool"),
    "bytes(string) bytes": str.encode,
    "duration(string) duration": _build_converter(duration, "google.protobuf.Duration"),
    "timestamp(string) timestamp": _build_converter(timestamp, "google.protobuf.Timestamp"),
    "timestamp(int) timestamp": lambda seconds: datetime.fromtimestamp(seconds, UTC),
}
TIMES: Overloads = {
    **{
        f".{name}(timestamp{zone}) int": partial(_read_in_zone, part)
        for name, part in CALENDAR.items()
        for zone in ("", ", string")
    },
    ".getHours(duration) int": lambda span: int(span / timedelta(hours=1)),
    ".getMinutes(duration) int": lambda span: int(span / timedelta(minutes=1)),
    ".getSeconds(duration) int": lambda span: int(span / timedelta(seconds=1)),
    ".getMilliseconds(duration) int": lambda span: int(span / timedelta(milliseconds=1)),
}
STRINGS: Overloads = {
    ".contains(string, string) bool": operator.contains,
    ".startsWith(string, string) bool": str.startswith,
    ".endsWith(string, string) bool": str.endswith,
    ".charAt(string, int) string": lambda text, index: text[_check_index(text, index) : index + 1],
    ".indexOf(string, string) int": str.find,
    ".indexOf(string, string, int) int": str.find,
    ".lastIndexOf(string, string) int": str.rfind,
    ".lastIndexOf(string, string, int) int": lambda text, x, end: text.rfind(x, 0, end + len(x)),
    # The methods of `bytes` change only ASCII letters.
    ".lowerAscii(string) string": lambda text: text.encode().lower().decode(),
    ".upperAscii(string) string": lambda text: text.encode().upper().decode(),
    ".trim(string) string": str.strip,
    ".replace(string, string, string) string": str.replace,
    ".replace(string, string, string, int) string": str.replace,
    ".split(string, string) list(string)": _split_string,
    ".split(string, string, int) list(string)": _split_string,
    ".substring(string, int) string": _take_slice,
    ".substring(string, int, int) string": _take_slice,
    ".join(list(string)) string": "".join,
    ".join(list(string), string) string": lambda parts, separator: separator.join(parts),
    ".format(string, list(dyn)) string": _format_string,
    "strings.quote(string) string": _quote_string,
    "matches(string, string) bool": lambda text, pattern: bool(_find_all(text, pattern)),
    ".matches(string, string) bool": lambda text, pattern: bool(_find_all(text, pattern)),
    ".find(string, string) string": lambda text, pattern: "".join(_find_all(text, pattern, 1)),
    ".findAll(string, string) list(string)": _find_all,
    ".findAll(string, string, int) list(string)": _find_all,
}
LISTS: Overloads = {
    ".isSorted(list(A)) bool": lambda items: list(items) == sorted(items),
    # Start from the first item, because a duration cannot be added to 0.
    ".sum(list(A)) A": lambda items: sum(items[1:], items[0]) if items else 0,
    ".min(list(A)) A": partial(_find_extreme, min),
    ".max(list(A)) A": partial(_find_extreme, max),
    ".indexOf(list(A), A) int": lambda items, x: items.index(x) if x in items else -1,
    ".lastIndexOf(list(A), A) int": lambda items, x: max(
        (index for index, item in enumerate(items) if item == x), default=-1
    ),
    ".distinct(list(A)) list(A)": lambda items: [
        item for index, item in enumerate(items) if items.index(item) == index
    ],
    ".sort(list(A)) list(A)": sorted,
    ".reverse(list(A)) list(A)": lambda items: items[::-1],
    ".slice(list(A), int, int) list(A)": _take_slice,
    ".flatten(list(A)) list(dyn)": _flatten_list,
    ".flatten(list(A), int) list(dyn)": _flatten_list,
    "lists.range(int) list(int)": _build_range,
    "sets.contains(list(A), list(A)) bool": lambda left, right: all(x in left for x in right),
    "sets.intersects(list(A), list(A)) bool": lambda left, right: any(x in left for x in right),
    "sets.equivalent(list(A), list(A)) bool": lambda left, right: all(
        x in left and x in right for x in left + right
    ),
}
OPTIONALS: Overloads = {
    "optional.of(A) optional(A)": lambda value: Maybe([value]),
    "optional.ofNonZeroValue(A) optional(A)": lambda value: Maybe([value] if value else []),
    "optional.none() optional(dyn)": Maybe,
    "optional.unwrap(list(optional(A))) list(A)": lambda items: [x[0] for x in items if x],
    ".unwrapOpt(list(optional(A))) list(A)": lambda items: [x[0] for x in items if x],
    ".hasValue(optional(A)) bool": bool,
    ".value(optional(A)) A": _unwrap_optional,
    ".or(optional(A), optional(A)) optional(A)": lambda optional, fallback: optional or fallback,
    ".orValue(optional(A), A) A": lambda optional, fallback: optional[0] if optional else fallback,
    ".first(list(A)) optional(A)": lambda items: Maybe(items[:1]),
    ".last(list(A)) optional(A)": lambda items: Maybe(items[-1:]),
}
STANDARD = OPERATORS | CONVERSIONS | TIMES | STRINGS | LISTS | OPTIONALS
