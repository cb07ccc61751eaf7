"""The grammar of fault lines: words, times, and a few forms of arguments.

A line consists of words separated by spaces; a word that contains spaces or special characters is
in double quotes, as in JSON. Times are milliseconds, or have a unit (`20s`, `1.5s`, `500ms`, `2m`);
the simulation counts whole microseconds, so the conversion is exact. A timedelta in an f-string is
a time, too.

An argument of a fault has one of the `FORMS`. The form parses it, formats it, and checks values
passed by programs.

Left out: the kinds of faults. Each system defines its own (`k8sedu.sim.kinds`).
"""

import json
import math
import re
from collections.abc import Callable, Iterable, Mapping
from itertools import chain, takewhile
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.limits import LimitError, check_digits, check_numbers
from k8sedu.trace.scalars import to_plain


class FaultError(K8sEduError, ValueError):
    """Raised for a fault whose text, time or names are not valid."""


RESERVED = frozenset({"at", "by", "from", "in", "to", "until"})
"""Keywords, which cannot be used as node names."""

_NAME = re.compile(r"[^\W\d][\w.-]*")
"""A name that does not begin with a digit, such as `n1` or `node-2.eu`."""
_UNQUOTED = re.compile(r'[^\s"#|,]+')
_WORD = re.compile(r'\s*("(?:[^"\\]|\\.)*"(?=\s|$)|[^\s"]+(?=\s|$))')
"""The next word, in double quotes or without any, up to a space or the end of the line."""
_QUOTED = r""""(?:[^"\\]|\\.)*"|(?<!\w)'[^']*'"""
"""Text in double or single quotes. The apostrophe in `it's` opens none."""
_SHELL_COMMAND = r"\bexec\s(?:(?!;\s*at\s).)*"
"""`exec` and its command, whose semicolons belong to the shell unless `at` follows."""
_SEPARATOR = re.compile(rf"({_QUOTED}|{_SHELL_COMMAND})|;(?=\s|$|at\s)|(?<!\S)#.*")
"""A semicolon between lines, or a comment. The group matches text in which neither counts."""
_UNITS_US = {
    **dict.fromkeys(("h", "hours"), 3_600_000_000),
    **dict.fromkeys(("m", "min", "minutes"), 60_000_000),
    **dict.fromkeys(("s", "seconds"), 1_000_000),
    **dict.fromkeys(("ms", "milliseconds"), 1_000),
    **dict.fromkeys(("us", "µs", "μs", "microseconds"), 1),
}
"""The long names are those with which NumPy prints a timedelta. Unicode has two letters mu."""
TIME = re.compile(
    rf"(?:(?:0 days )?([0-9]+):([0-9]{{2}}):)?([0-9]+)(?:\.([0-9]+))?(?: ?({'|'.join(_UNITS_US)}))?",
    re.IGNORECASE | re.ASCII,
)
"""A number with an optional unit, or `0:00:01.5`, as Python and pandas print a timedelta."""
_EXPONENTIAL = re.compile(r"[1-9](\.[0-9]{1,5})?e\+(0[6-9]|1[0-2])")
"""A million or more in the format `:g`, in which the scheduler's runs store their `changes`."""
_EXACT_DECIMALS = 9

# -- words and times -------------------------------------------------------------------------------


def split_script(text: str) -> list[str]:
    """Split a script at line breaks and semicolons, and drop its comments and empty lines.

    >>> split_script('at 1s crash n1; put a "b; c"  # a comment')
    ['at 1s crash n1', 'put a "b; c"']
    """
    rows = (_SEPARATOR.sub(lambda match: match[1] or "\n", row) for row in text.splitlines())
    return [line.strip() for row in rows for line in row.split("\n") if line.strip()]


def write_line(time_us: int, text: str) -> str:
    """Return a line with its exact time, as a person would write it.

    >>> write_line(1_500_000, "heal"), write_line(900_250, "heal")
    ('at 1.5s heal', 'at 900.25ms heal')
    """
    is_round = time_us >= 1_000_000 and not time_us % 1_000
    time = f"{format_ms(time_us // 1_000)}s" if is_round else f"{format_ms(time_us)}ms"
    return f"at {time if time_us else '0s'} {text}"


def round_time(time_us: int) -> int:
    """Round a time for the screen: to 1 ms, from a second on to 10 ms, and from ten on to 100 ms.

    >>> [write_line(round_time(time_us), "heal") for time_us in (837_335, 2_654_908, 61_001_000)]
    ['at 837ms heal', 'at 2.65s heal', 'at 61s heal']
    """
    step_us = 1_000
    if time_us >= 1_000_000:
        step_us = 10_000 if time_us < 10_000_000 else 100_000
    return (time_us + step_us // 2) // step_us * step_us


def has_time(line: str) -> bool:
    """Return whether a line says when it runs."""
    return line.lower().split(maxsplit=1)[:1] == ["at"]


def words(line: str) -> list[str]:
    """Split a line into words. Quotes are kept, so a quoted word is never mistaken for a keyword.

    >>> words('at 900 request "x = 4" to n1')
    ['at', '900', 'request', '"x = 4"', 'to', 'n1']
    """
    line = line.rstrip()
    parts = []
    position = 0
    while position < len(line):
        match = _WORD.match(line, position)
        if match is None:
            raise FaultError(f"{line[position:].strip()!r} has an unclosed quotation mark")
        parts.append(match[1])
        position = match.end()
    return parts


def quote(text: str) -> str:
    """Quote a string as one word of a line, if necessary.

    >>> quote("x=4"), quote("two words")
    ('x=4', '"two words"')
    """
    return text if _UNQUOTED.fullmatch(text) else json.dumps(text, ensure_ascii=False)


def unquote(word: str) -> str:
    """Return the string that one word of a line represents."""
    if not word.startswith('"'):
        return word
    try:
        return str(json.loads(word))
    except ValueError:
        raise FaultError(f"{word} is not a valid JSON string") from None


def format_ms(time_us: int) -> str:
    """Format microseconds as the shortest exact number of milliseconds.

    >>> format_ms(900_000), format_ms(1_500), format_ms(7)
    ('900', '1.5', '0.007')
    """
    whole_ms, remainder_us = divmod(time_us, 1000)
    return f"{whole_ms}.{remainder_us:03}".rstrip("0").rstrip(".")


def format_time(time_us: int) -> str:
    """Format microseconds with a unit: seconds if one decimal is enough, otherwise milliseconds.

    >>> [format_time(time_us) for time_us in (80_000_000, 1_500_000, 20_000, 1_234_567)]
    ['80s', '1.5s', '20ms', '1234.567ms']
    """
    # `format_ms` divides by 1000, so it also turns milliseconds into seconds.
    return f"{format_ms(time_us)}ms" if time_us % 100_000 else f"{format_ms(time_us // 1_000)}s"


def parse_time(word: str, *, unit_us: int = 1_000) -> int:
    """Parse a time as exact microseconds. A bare number is in milliseconds, or in `unit_us`.

    >>> [parse_time(word) for word in ("900", "0.5", "500ms", "1.5s", "2m")]
    [900000, 500, 500000, 1500000, 120000000]

    Raises:
        FaultError: the word is not a time, or the time is finer than a microsecond.
    """
    _check_digits(word)
    if _EXPONENTIAL.fullmatch(word):
        return int(float(word)) * unit_us
    match = TIME.fullmatch(word)
    # A time such as 0:00:01 has hours (group 1), and must not also have a unit (group 5).
    if match is not None and not (match[1] and match[5]):
        hours, minutes, whole, decimals, unit = match.groups(default="")
        unit_us = _UNITS_US.get("s" if hours else unit.lower(), unit_us)
        # Only integers are used, because floats are not exact: 1.001 * 1000 is not 1001.
        scale: int = 10 ** len(decimals)
        time_us, remainder = divmod(int(whole + decimals) * unit_us, scale)
        # So many decimals come from a computed float, such as 0.1 + 0.2, which is rounded.
        if not remainder or len(decimals) > _EXACT_DECIMALS:
            minutes_us = (int(hours or 0) * 60 + int(minutes or 0)) * _UNITS_US["m"]
            if 2 * remainder >= scale:
                time_us += 1
            return minutes_us + time_us
    raise FaultError(
        f"the time is {word!r}, expected 0 or more milliseconds with at most three decimals, or a"
        " unit as in 20s, 1.5s, 2m"
    )


def _count_time_words(unread: list[str]) -> int:
    """Return how many of these words make up the time at their beginning, as in `1.5 s`."""
    # The longest form has three words: `0 days 00:00:01`.
    return next((n for n in (3, 2) if len(unread) >= n and TIME.fullmatch(" ".join(unread[:n]))), 1)


def _check_digits(word: str) -> None:
    """Refuse a very long number as a mistake in a line, so that the reader names the line."""
    try:
        check_digits(word)
    except LimitError as error:
        raise FaultError(str(error)) from None


def split_time(line: str) -> tuple[int, str]:
    """Split a line into its time in microseconds and the words after it.

    >>> split_time("at 20s set image deployment/web web=web:2")
    (20000000, 'set image deployment/web web=web:2')

    Raises:
        FaultError: the line does not begin with `at TIME`, or nothing follows.
    """
    # The time is among the three words after `at`.
    length = _count_time_words(line.split(maxsplit=4)[1:4])
    match line.split(maxsplit=length + 1):
        case [_, *time, text] if has_time(line) and len(time) == length:
            return parse_time(" ".join(time)), text
    raise FaultError(f"{line.strip()!r} is not a fault, expected 'at MS KIND …'")


def exact_us(time_ms: object) -> int:
    """Convert milliseconds, a text with a unit or a timedelta to whole microseconds.

    >>> exact_us(0.5), exact_us(900)
    (500, 900000)

    Raises:
        FaultError: the time is not a number, is negative, or is finer than a microsecond.
    """
    time_ms = to_plain(time_ms)
    if isinstance(time_ms, str):
        return parse_time(time_ms)
    # Python refuses to print a huge integer, so the message below could not show one.
    if isinstance(time_ms, int):
        check_numbers(time_ms=time_ms)
    if (
        isinstance(time_ms, bool)
        or not isinstance(time_ms, int | float)
        or not 0 <= time_ms < math.inf
    ):
        raise FaultError(f"the time is {time_ms!r} ms, expected a number of 0 or more")
    check_numbers(time_ms=time_ms)
    time_us = round(time_ms * 1000)
    # Tolerate the rounding error of a float, which grows with its size.
    if abs(time_us - time_ms * 1000) > max(1e-6, time_us * 1e-15):
        raise FaultError(
            f"the time is {time_ms!r} ms, expected at most three decimals (whole microseconds)"
        )
    return time_us


# -- arguments -------------------------------------------------------------------------------------


class Form(NamedTuple):
    """A form of argument: its name in usage messages, its parser and formatter, and the check for
    its values.
    """

    placeholder: str
    read: Callable[[str], Any]
    write: Callable[[Any], str]
    take: Callable[[Any], Any]
    """Converts a value passed by a program to the value in the fault."""
    is_long: bool = False
    """Whether the value can be several words; it then ends at the next keyword."""
    nodes: Callable[[Any], tuple[str, ...]] = lambda _: ()
    """Returns the nodes that a value names."""


class Part(NamedTuple):
    """One argument of a fault: its name, its form, and the keyword before it, if any."""

    field: str
    form: str
    keyword: str = ""
    optional: bool = False

    def usage(self) -> str:
        """Return this argument as error messages show it."""
        text = f"{self.keyword} {FORMS[self.form].placeholder}".strip()
        return f"[{text}]" if self.optional else text

    @property
    def default(self) -> Any:
        """The default value of an optional argument."""
        return () if FORMS[self.form].is_long else None

    def read(self, left: list[str], *, stops: set[str]) -> Any:
        """Parse this argument, and remove its words from `left`, the words not yet read. A value of
        several words ends at one of the keywords in `stops`.

        Raises:
            FaultError: the argument is missing, or does not have this form.
        """
        has_keyword = bool(left) and left[0].lower() == self.keyword
        if has_keyword:
            del left[0]
        elif self.keyword and self.optional:
            return self.default
        elif self.keyword:
            raise FaultError(f"{self.usage()!r} is missing")
        form = FORMS[self.form]
        value_words = left[: _count_time_words(left) if form.read is parse_time else 1]
        if form.is_long:
            value_words = list(takewhile(lambda word: word not in stops, left))
        if not value_words:
            raise FaultError(f"{self.usage()!r} is missing")
        del left[: len(value_words)]
        return form.read(" ".join(value_words))

    def write(self, value: Any) -> str:
        """Format this argument for a line. If it is not given, return an empty string."""
        if self.optional and value == self.default:
            return ""
        return f"{self.keyword} {FORMS[self.form].write(value)}".strip()

    def take(self, value: Any) -> Any:
        """Check a value passed by a program, and return the value in the fault.

        Raises:
            FaultError: the value does not have this form.
        """
        value = to_plain(value)
        return value if self.optional and value == self.default else FORMS[self.form].take(value)


def check_name(name: object) -> str:
    """Return the name if it is valid for a node.

    Raises:
        FaultError: the name contains special characters, or is a keyword.
    """
    if not isinstance(name, str) or not _NAME.fullmatch(name) or name in RESERVED:
        raise FaultError(
            f"{name!r} is not a valid name (a letter, then letters, digits or . _ -; not a keyword)"
        )
    return name


def _check_names(value: str | Iterable[str]) -> tuple[str, ...]:
    names = tuple(map(check_name, value.split() if isinstance(value, str) else value))
    if not names:
        raise FaultError("a group is empty")
    return names


def _check_groups(value: str | Iterable[str | Iterable[str]]) -> tuple[tuple[str, ...], ...]:
    groups = tuple(map(_check_names, value.split("|") if isinstance(value, str) else value))
    if not groups:
        raise FaultError("a group is empty")
    return groups


def strip_point(word: str) -> str:
    """Return "2.0", which an f-string makes of a float, as "2". Other words stay as they are."""
    return re.sub(r"(?<=[0-9])\.0+$", "", word)


def _read_number(word: str) -> int:
    _check_digits(word)
    word = strip_point(word)
    # `isdigit` alone also accepts characters such as "²", which `int` refuses.
    return _check_number(int(word) if word.isascii() and word.isdigit() else word)


def _check_number(value: object) -> int:
    check_numbers(number=value)
    if isinstance(value, bool) or not isinstance(value, int) or value < 0:
        raise FaultError(f"{value!r} is not a whole number of 0 or more")
    if value >= 1 << 63:  # Python's own containers cannot count further
        raise FaultError(f"{value} does not fit into 64 bits")
    return value


def _check_text(value: object) -> str:
    if not isinstance(value, str):
        raise FaultError(f"{value!r} is not a string")
    return value


def _read_ratio(value: object) -> float:
    try:
        if isinstance(value, str) and value.endswith("%"):  # as a lab's slider shows it
            ratio = round(float(value.removesuffix("%")) / 100, 12)
        else:
            ratio = float(value)  # type: ignore[arg-type]  # anything else is reported below
    except TypeError, ValueError:
        # Out of range on purpose, to get the same error below.
        ratio = -1.0
    if not 0 <= ratio <= 1:
        raise FaultError(f"{value!r} is not a ratio from 0 to 1")
    return ratio


def _read_ppm(value: object) -> int:
    if not re.fullmatch(r"[+-]?[0-9]{1,6}", str(value)):
        raise FaultError(
            f"{value!r} is not a whole number of parts per million between -999999 and 999999"
        )
    return int(str(value))


def _read_switch(word: str) -> bool:
    if word not in ("on", "off"):
        raise FaultError(f"{word!r} is neither 'on' nor 'off'")
    return word == "on"


def _make_word_form(placeholder: str, pattern: str = r"\S+") -> Form:
    """Return the form of one word that must match a pattern."""

    def check_word(value: object) -> str:
        if not isinstance(value, str) or not re.fullmatch(pattern, value):
            raise FaultError(f"{value!r} is not valid")
        return value

    return Form(placeholder, check_word, str, check_word)


KUBECTL_FORMS: Mapping[str, Form] = {
    "node name": _make_word_form("NODE")._replace(nodes=lambda node: (node,)),
    "pod name": _make_word_form("POD"),
    "key": _make_word_form("KEY"),
    "label": _make_word_form("KEY=VALUE", r"[^=\s]+=\S*"),
    "taint": _make_word_form(
        "KEY[=VALUE]:EFFECT", r"[^=:\s]+(=[^:\s]*)?:(NoSchedule|PreferNoSchedule|NoExecute)"
    ),
}
"""The arguments that are passed on to kubectl. The API server decides which names are valid."""
FORMS: Mapping[str, Form] = {
    **KUBECTL_FORMS,
    "node": Form("NAME", check_name, str, check_name, nodes=lambda node: (node,)),
    "nodes": Form("NAME …", _check_names, " ".join, _check_names, is_long=True, nodes=tuple),
    "groups": Form(
        "NAME … | NAME …",
        _check_groups,
        lambda groups: " | ".join(map(" ".join, groups)),
        _check_groups,
        is_long=True,
        nodes=lambda groups: tuple(chain(*groups)),
    ),
    "name": Form("NAME", check_name, str, check_name),
    "component": Form("NAME", unquote, quote, _check_text, nodes=lambda name: (name,)),
    "number": Form("NUMBER", _read_number, str, _check_number),
    "time": Form("MS", parse_time, format_ms, exact_us),
    "time with unit": Form("TIME", parse_time, format_time, exact_us),
    "text": Form("TEXT", unquote, quote, _check_text),
    "words": Form("WORD …", _check_text, str, _check_text, is_long=True),
    "ratio": Form("RATIO", _read_ratio, repr, _read_ratio),
    "ppm": Form("PPM", _read_ppm, str, _read_ppm),
    "switch": Form("on|off", _read_switch, lambda on: "on" if on else "off", bool),
}
"""Every form of argument. A `node` takes part in the run, and so does a `component`, whose name can
contain a slash (`kubelet/node-2`); a `name` is anything else, such as a kind of message.
"""

NODE = Part("node", "node")
UNTIL = Part("until_us", "time", "until", optional=True)
"""The argument that many faults use for the end of their duration."""
