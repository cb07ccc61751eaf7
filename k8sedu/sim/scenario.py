"""An experiment as a short text file that tests, notebooks and slides share.

    # The majority elects a new leader; the old one finds out when the partition heals.
    system raft
    title.en A leader alone
    title.zh 孤立的领导者
    size 5
    seed 7
    duration 3s
    delay_ms 0.5, 6
    drift.n1 1.02

    at 900ms partition n1 n2 | n3 n4 n5 until 2s
    at 1.5s request x=4        # sent to the majority

A line is a parameter, a title or a fault in the system's vocabulary (`k8sedu.sim.vocabulary`).
Times are milliseconds or have a unit, as in `at 20s`. A value with a comma is a list, and a name
with a dot belongs to a group. A file contains the experiment, not its result, so it stays valid
when the model changes; the result is a `Trace`.

Left out: loops and variables. To run a series of experiments, loop over `Scenario`s in Python.
"""

import json
import math
import os
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.host.files import read_text
from k8sedu.language import Words
from k8sedu.limits import LINES, MIB, SCENARIO_SIZE, LimitError, check_digits, check_numbers
from k8sedu.loading.settings_classes import settings_class
from k8sedu.sim.durations import read_duration_ms
from k8sedu.sim.faults import Fault, read_faults
from k8sedu.sim.grammar import FaultError, quote, unquote
from k8sedu.sim.settings import SimulationError as SimulationError  # noqa: PLC0414 (exported from here)
from k8sedu.sim.settings import real
from k8sedu.sim.vocabulary import is_system
from k8sedu.text.decoding import TextInputError
from k8sedu.trace import Frozen, freeze

_LINE = re.compile(r'((?:"(?:[^"\\]|\\.)*"|[^"#]|(?<=\S)#)*)(?:#.*)?', re.DOTALL)
"""A line and its comment. A `#` in quotes or inside a word does not begin a comment."""
_PIECE = re.compile(r'(?:"(?:[^"\\]|\\.)*"|[^",])+')
"""One item of a list: everything up to a comma that is not in quotes."""
_KEY = re.compile(r"[^\W\d]\w*(\.[^\W\d][\w-]*)?")
"""A parameter's name with at most one dot: `size` or `drift.n1`."""
_NUMBER = re.compile(r"-?[0-9]+(\.[0-9]+)?(e[+-]?[0-9]+)?")
_PLAIN_TITLE = re.compile(r'[^\s"#]([^"#\x00-\x1f]*[^\s"#])?')
"""A title that needs no quotes: no quote, `#` or control character, and no space at either end."""
_LITERALS = {"true": True, "false": False, "none": None}
_RESERVED = ("at", "system", "title")
_SYSTEM_OF = {"scheduler": "kube.scheduler", "service": "kube.proxy", "kubelet": "kube.kubelet"}
"""The short names that programs import, with the names that runs store."""


class ScenarioError(K8sEduError, ValueError):
    """Raised for a scenario that cannot be read or written. The message names the file and the
    line.
    """


@settings_class
class Scenario(NamedTuple):
    r"""An experiment: the system to run, its parameters, and the faults.

    Attributes:
        system: The system to run, such as "raft".
        parameters: The settings of the run, by name.
        faults: The faults and commands, with their times.
        name: The name of the scenario.
        title: The title, in English and Chinese.

    >>> scenario = parse("system raft\nsize 3\nat 900 crash n1\n", where="demo.scenario")
    >>> scenario.parameters, scenario.faults[0].kind
    (Frozen(size=3), 'crash')
    >>> print(scenario.format())
    system raft
    size 3
    <BLANKLINE>
    at 900 crash n1
    <BLANKLINE>
    """

    system: str
    parameters: Frozen
    faults: tuple[Fault, ...] = ()
    name: str = "scenario"
    title: Words = Words("", "")

    def format(self) -> str:
        """Format this scenario as text; `parse` returns an equal one.

        Raises:
            ScenarioError: a parameter has a value that cannot be written in a line.
        """
        titles = (
            f"title.{code} {_format_title(self.title.in_(code))}"
            for code in ("en", "zh")
            if any(self.title)
        )
        parameters = (
            f"{key} {_format_value(key, value)}"
            for key, value in _flatten_parameters(self.parameters)
        )
        faults = (fault.format(self.system) for fault in self.faults)
        return "\n".join([f"system {self.system}", *titles, *parameters, "", *faults, ""])


def read(path: str | os.PathLike[str]) -> Scenario:
    """Read a scenario from a file, and name it after the file.

    Raises:
        ScenarioError: a line is not valid; the message names the file, the line and what was
            expected.
    """
    path = Path(path)
    try:
        return parse(read_text(path, most_bytes=SCENARIO_SIZE.most * MIB), where=path.name)
    except TextInputError as error:
        raise ScenarioError(
            f"{str(error).removesuffix('.')}; a scenario file is required"
        ) from None


def parse(text: str, *, where: str = "scenario") -> Scenario:
    r"""Parse a scenario; `where` is the file name in error messages and, without its extension, the
    scenario's name.

    >>> parse("system raft\nat 900 crash\n", where="split.scenario")
    Traceback (most recent call last):
    k8sedu.sim.scenario.ScenarioError: split.scenario, line 2: 'at 900 crash': 'NAME' is missing,
    expected 'at MS crash NAME [until MS]'

    Raises:
        ScenarioError: a line is not valid; the message names the file, the line and what was
            expected.
    """
    check_size(text, where)
    settings: dict[str, Any] = {}
    faults: list[Fault] = []
    lines = list(map(_strip_comment, text.split("\n")))
    # The system decides how faults are read, and its line may come after them.
    system = find_system(text)
    for number, line in enumerate(lines, 1):
        try:
            check_digits(line)
            keyword, *arguments = line.split(maxsplit=1) or [""]
            if keyword.lower() == "at":
                faults += read_faults([line], system)
            elif keyword.lower() == "system":
                _store_parameter(settings, " ".join(["system", *arguments]))
            # Text that was copied from a chat may still have its code fence.
            elif line and not line.startswith("```"):
                _store_parameter(settings, line)
        except (FaultError, ScenarioError, LimitError) as error:
            # With a misspelled system, the line itself may well be right.
            if system and not is_system(system):
                raise ScenarioError(f"{where}: {_system_advice(system)}") from None
            advice = "" if system else f"; {_system_advice(system)}"
            raise ScenarioError(f"{where}, line {number}: {error}{advice}") from None
    return _build_scenario(settings, tuple(faults), where)


def check_size(text: str, where: str) -> None:
    """Check the length of a scenario before any of its lines is read.

    Raises:
        LimitError: the text is too long, or has too many lines.
    """
    if len(text) > SCENARIO_SIZE.most * MIB:
        raise SCENARIO_SIZE.error(f"{where} has {len(text):,} characters")
    line_count = text.removesuffix("\n").count("\n") + 1
    if line_count > LINES.most:
        raise LINES.error(f"{where} has {line_count:,} lines")


def settings_of(scenario: Scenario) -> dict[str, Any]:
    """Return the parameters as keywords for a `simulate` that gets its lines and frames separately.

    Raises:
        ScenarioError: a parameter has the name of one of those arguments.
    """
    for name in ("faults", "frames"):
        if name in scenario.parameters:
            raise ScenarioError(
                f"scenario {scenario.name!r} has the setting {name!r}, which is only for Python"
            )
    return dict(scenario.parameters)


def find_system(text: str) -> str:
    """Return the system that a scenario's first `system` line names, or an empty string."""
    for line in text.split("\n"):
        match _strip_comment(line).split():
            case [keyword, system] if keyword.lower() == "system":
                return _SYSTEM_OF.get(system, system)
    return ""


def _store_parameter(settings: dict[str, Any], line: str) -> None:
    """Store the parameter in one line; a dotted name goes into the group before the dot."""
    key, *rest = line.split(maxsplit=1)
    value = "".join(rest)
    if not _KEY.fullmatch(key) or not value:
        raise ScenarioError(
            f"{line!r} is neither a parameter nor a fault, expected 'NAME VALUE' or 'at MS KIND …'"
        )
    group, _, member = key.partition(".")
    if key == "duration":
        group = "duration_ms"
        value = _format_duration_ms(value)
    table = settings.setdefault(group, {}) if member else settings
    name = member or group
    # The table is not a dictionary if an earlier line gave the whole group a plain value.
    if not isinstance(table, dict) or name in table:
        raise ScenarioError(f"{key!r} appears twice")
    table[name] = _parse_title(value) if group == "title" else _parse_value(value)
    check_numbers(**{key: table[name]})


def _format_duration_ms(text: str) -> str:
    """Return a time such as `1.5s` as the number that every system reads and saves."""
    try:
        return repr(read_duration_ms(real("duration", _parse_value(text))))
    except SimulationError as error:
        raise ScenarioError(str(error).removesuffix(".")) from None


def _build_scenario(settings: dict[str, Any], faults: tuple[Fault, ...], where: str) -> Scenario:
    name = where.rsplit(".", 1)[0]
    system = settings.pop("system", None)
    title = settings.pop("title", {})
    if not isinstance(system, str):
        raise ScenarioError(f"{where}: {_system_advice('')}")
    if not isinstance(title, dict) or not title.keys() <= {"en", "zh"}:
        raise ScenarioError(
            f"{where}: the title is {title!r}, expected 'title.en TEXT' and 'title.zh TEXT'"
        )
    # A title in only one language serves for both.
    default_title = next(iter(title.values()), "")
    bilingual_title = Words(title.get("en", default_title), title.get("zh", default_title))
    return Scenario(
        _SYSTEM_OF.get(system, system), freeze(settings), faults, name=name, title=bilingual_title
    )


def _system_advice(system: str) -> str:
    problem = f"unknown system {system!r}" if system else "no line names the system"
    return f"{problem}; write a line such as 'system raft', or etcd, borg, scheduler, service, kube"


def _strip_comment(line: str) -> str:
    match = _LINE.fullmatch(line)
    # A line with an unclosed quote does not match; its parser reports that later.
    return (line if match is None else match[1]).strip()


def _format_title(text: str) -> str:
    return text if _PLAIN_TITLE.fullmatch(text) else json.dumps(text, ensure_ascii=False)


def _parse_title(text: str) -> str:
    return unquote(text) if text.startswith('"') else text


def _flatten_parameters(parameters: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    for key, value in parameters.items():
        if key in _RESERVED:
            raise ScenarioError(
                f"a parameter cannot be named {key!r}; these names are reserved:"
                f" {', '.join(_RESERVED)}"
            )
        if isinstance(value, dict) and value:
            yield from ((f"{key}.{member}", inner) for member, inner in value.items())
        else:
            yield key, value


def _format_value(key: str, value: Any) -> str:
    if not _KEY.fullmatch(key) or isinstance(value, dict):
        raise ScenarioError(
            f"invalid parameter {key!r} = {value!r}, expected a name with at most one dot, and a"
            " plain value or a list"
        )
    if isinstance(value, tuple | list):
        items = ", ".join(_format_item(key, item) for item in value)
        # As in a Python tuple, a trailing comma marks a list of one item.
        return items if len(value) > 1 else f"{items},"
    return _format_item(key, value)


def _format_item(key: str, item: Any) -> str:
    if isinstance(item, str):
        # Without quotes, "true" and "7" would not be read back as strings.
        if item in _LITERALS or _NUMBER.fullmatch(item):
            return json.dumps(item, ensure_ascii=False)
        return quote(item)
    if item is None or isinstance(item, bool):
        return str(item).lower()
    if isinstance(item, int) or (isinstance(item, float) and math.isfinite(item)):
        return repr(item)
    raise ScenarioError(
        f"the parameter {key!r} holds {item!r}, expected a number, a string, true, false, none, or"
        " a list of those"
    )


def _parse_value(text: str) -> Any:
    """Parse one value, or a tuple if the text has a comma."""
    comma = "," if text.endswith(",") else ""
    pieces = _PIECE.findall(text)
    # `findall` skips what it cannot match, so check that the pieces add up to the whole text.
    if ",".join(pieces) + comma != text or not all(map(str.strip, pieces)):
        raise ScenarioError(
            f"the value is {text!r}, expected strings or numbers separated by single commas, with"
            " closed quotes"
        )
    values = tuple(_parse_item(piece.strip()) for piece in pieces)
    return values if comma or len(values) > 1 else values[0]


def _parse_item(word: str) -> Any:
    if word in _LITERALS:
        return _LITERALS[word]
    if _NUMBER.fullmatch(word):
        return float(word) if "." in word or "e" in word else int(word)
    return unquote(word)
