r"""Commands that change text line by line: `cut`, `tr`, `sed`, `awk`, `base64` …

    cut -d: -f1 /etc/passwd        sed -i s/red/blue/ /etc/app.conf        ps | awk '{print $1}'

`sed` supports `s`, `d` and `p`; `awk` supports programs that print fields. Both reject all else.

Source: POSIX, "Utilities"; what BusyBox prints.
Left out: most options, which are ignored.
"""

from __future__ import annotations

import re
from base64 import b64decode, b64encode
from collections.abc import Callable, Mapping
from difflib import unified_diff
from hashlib import md5, sha1, sha256, sha512
from itertools import count

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.known_images.systems import system_of
from k8sedu.kube.images.shell.script_output import check_growth
from k8sedu.kube.images.shell.text_input import (
    each_option,
    input_of,
    read_files,
    unsupported,
    values_in,
)
from k8sedu.kube.images.shell.text_sed import sed
from k8sedu.kube.images.shell.text_tools import CLASSES, knows_pattern, pattern, unescaped

AWK_WORD = re.compile(r'"(?:[^"\\]|\\.)*"|\$(?:\d+|NF)\b|N[FR]\b|,')
"""The words that may follow `print`."""
MOST_COMPARED = 20_000
"""The maximum number of characters in which `diff` looks for the changed lines."""
OTHER_FORMAT = 'this simulation prints the output of "{}" as with {}'
AWK = re.compile(
    r"\s*(?:(NR\s*(?:==|>|<|>=|<=|!=)\s*\d+)|/((?:[^/\\]|\\.)*)/)?\s*(?:\{\s*print\s*([^}]*)\})?\s*"
)
"""An awk program. Its groups are a condition on `NR`, a pattern, and the words after `print`."""


def values_of(words: list[str], letters: str) -> tuple[dict[str, str], list[str]]:
    """Return the options and the other words. The options in `letters` are followed by a value.

    >>> values_of(["-d:", "-f", "1", "/etc/passwd"], "df")
    ({'d': ':', 'f': '1'}, ['/etc/passwd'])
    """
    options = dict[str, str]()
    plain = list[str]()
    left = list(words)
    while left:
        word = left.pop(0)
        if not word.startswith("-") or len(word) < 2:
            plain.append(word)
        elif word[1] in letters:
            options[word[1]] = word[2:] or (left.pop(0) if left else "")
        else:
            options |= dict.fromkeys(word[1:], "")
    return options, plain


def _ranges(text: str) -> list[tuple[int, int]]:
    """Parse a list such as `1,3-5,7-`. An open end is a large number."""
    ranges = []
    for part in text.split(","):
        first, sign, last = part.partition("-")
        begin = int(first) if first.isdecimal() else 1
        default_end = 10**9 if sign else begin
        ranges.append((begin, int(last) if last.isdecimal() else default_end))
    return ranges


def _cut(inside: Inside, words: list[str]) -> Output:
    options, paths = values_of(words, "dfcb")
    text, errors = input_of(inside, "cut", paths)
    wanted = options.get("f") or options.get("c") or options.get("b")
    if not wanted:
        return Output(error="cut: expected a list of bytes, characters, or fields\n", code=1)
    if re.search(r"[^\d,-]|\b0", wanted) or len(options.get("d", "\t")) != 1:
        return unsupported("cut", " ".join(words))
    ranges = _ranges(wanted)
    sign = options.get("d", "\t") if "f" in options else ""
    lines = []
    for line in text.splitlines():
        parts = line.split(sign) if sign else list(line)
        chosen = [
            part
            for place, part in enumerate(parts, 1)
            if any(first <= place <= last for first, last in ranges)
        ]
        lines.append(line if sign and sign not in line else sign.join(chosen))
    return Output("".join(f"{line}\n" for line in lines), errors, 1 if errors else 0)


def _set_of(word: str) -> str:
    """Return the characters that a set such as `a-z` stands for."""
    for name, letters in CLASSES.items():
        word = word.replace(name, letters)
    return re.sub(
        "(.)-(.)",
        lambda found: "".join(map(chr, range(ord(found[1]), ord(found[2]) + 1))),
        unescaped(word),
    )


def _tr(inside: Inside, words: list[str]) -> Output:
    letters = "".join(option for option, _ in each_option(words, ""))
    sets = [_set_of(word) for word in values_in(words, "")]
    if not sets or not sets[0] or (len(sets) == 1 and not letters):
        return Output(error="tr: missing operand\n", code=1)
    first = sets[0]
    second = sets[1] if len(sets) > 1 else ""
    text = inside.given
    if "d" in letters:
        kept = "c" in letters
        return Output("".join(each for each in text if (each in first) is kept))
    if second:
        to = second.ljust(len(first), second[-1])
        text = text.translate(str.maketrans(first, to[: len(first)]))
    if "s" in letters:
        repeated = re.escape(second or first)
        text = re.sub(f"([{repeated}])\\1+", r"\1", text)
    return Output(text)


def _awk(inside: Inside, words: list[str]) -> Output:
    options, plain = values_of(words, "Fv")
    program = plain.pop(0) if plain else ""
    match = AWK.fullmatch(program)
    printed = (match[3] or "$0") if match else ""
    separator = unescaped(options.get("F") or " ")
    separator = re.escape(separator) if len(separator) == 1 else separator
    if match is None or not program.strip() or AWK_WORD.sub("", printed).strip("; \n"):
        return unsupported("awk", program, 2)
    number_test, line_pattern, _ = match.groups("")
    if not (knows_pattern(line_pattern) and knows_pattern(separator)):
        return unsupported("awk", " ".join(words), 2)
    text, errors = input_of(inside, "awk", plain)
    lines = []
    added = -len(text)
    for number, line in enumerate(text.splitlines(), 1):
        if number_test and not _holds(number_test, number):
            continue
        if line_pattern and pattern(line_pattern).search(line) is None:
            continue
        fields = line.split() if separator == r"\ " or not line else pattern(separator).split(line)
        parts = _printed(printed, [line, *fields], number)
        added += sum(map(len, parts)) + 1
        check_growth(added)
        lines.append("".join(parts))
    failure = 2 if inside.is_gnu else 1
    code = failure if errors else 0
    return Output("".join(f"{line}\n" for line in lines), errors, code)


def _printed(printed: str, fields: list[str], number: int) -> list[str]:
    """Return the values of the words after `print`. The field 0 is the whole line."""
    values = {f"${place}": field or "" for place, field in enumerate(fields)}
    values |= {",": " ", "NR": str(number), "NF": str(len(fields) - 1), "$NF": fields[-1]}
    return [
        unescaped(word[1:-1].replace('\\"', '"')) if word[0] == '"' else values.get(word, "")
        for word in AWK_WORD.findall(printed)
    ]


def _holds(condition: str, number: int) -> bool:
    sign, wanted = re.findall(r"[=<>!]+|\d+", condition)
    other = int(wanted)
    return {
        "==": number == other,
        "!=": number != other,
        ">": number > other,
        "<": number < other,
        ">=": number >= other,
        "<=": number <= other,
    }[sign]


def _base64(inside: Inside, words: list[str]) -> Output:
    options, paths = values_of(words, "w")
    text, errors = input_of(inside, "base64", paths)
    if errors:
        return Output(error=errors, code=1)
    if not options.get("w", "0").isdecimal():
        return unsupported("base64", " ".join(words))
    if (
        "--decode" in words
        and inside.tell
        and system_of(inside.site.container.image) in {"alpine", "busybox"}
    ):
        return Output(error="base64: unrecognized option '--decode'\n", code=1)
    if "d" in options:
        try:
            data = b64decode(text.replace("\n", ""), validate=inside.is_gnu)
        except ValueError:
            return Output(
                error=f"base64: {'invalid' if inside.is_gnu else 'truncated'} input\n", code=1
            )
        return Output(data.decode(errors="surrogateescape"))
    coded = b64encode(text.encode(errors="surrogateescape")).decode()
    width = int(options.get("w") or 76)
    if not width:
        return Output(coded)
    lines = [coded[at : at + width] for at in range(0, len(coded), width)]
    return Output("".join(f"{line}\n" for line in lines))


def _sums(name: str, hashed: Callable[..., object]) -> Callable[[Inside, list[str]], Output]:
    """Return a command that prints checksums."""

    def run(inside: Inside, words: list[str]) -> Output:
        _, paths = values_of(words, "")
        files, errors = read_files(inside, name, paths)
        lines = [
            f"{hashed(text.encode(errors='surrogateescape')).hexdigest()}  {path}\n"  # type: ignore[attr-defined]  # one of hashlib
            for path, text in files
        ]
        return Output("".join(lines), errors, 1 if errors else 0)

    return run


def _hexdump(inside: Inside, words: list[str]) -> Output:
    """Print bytes as `hexdump -C` does."""
    _, paths = values_of(words, "ns")
    text, errors = input_of(inside, "hexdump", paths)
    data = text.encode("utf-8", "surrogateescape")
    lines = list[str]()
    for at in range(0, len(data), 16):
        part = data[at : at + 16]
        numbers = [f"{byte:02x}" for byte in part] + ["  "] * (16 - len(part))
        shown = "".join(chr(byte) if 32 <= byte < 127 else "." for byte in part)
        lines.append(f"{at:08x}  {' '.join(numbers[:8])}  {' '.join(numbers[8:])}  |{shown}|\n")
    lines.append(f"{len(data):08x}\n")
    notices = () if "-C" in words else (OTHER_FORMAT.format("hexdump", "-C"),)
    return Output("".join(lines), errors, 1 if errors else 0, notices=notices)


def _nl(inside: Inside, words: list[str]) -> Output:
    _, paths = values_of(words, "")
    text, errors = input_of(inside, "nl", paths)
    numbers = count(1)
    lines = "".join(
        f"{next(numbers):6}\t{line}\n" if line else f"{'':7}\n" for line in text.splitlines()
    )
    return Output(lines, errors, 1 if errors else 0)


def _tac(inside: Inside, words: list[str]) -> Output:
    _, paths = values_of(words, "")
    text, errors = input_of(inside, "tac", paths)
    return Output("".join(reversed(text.splitlines(keepends=True))), errors, 1 if errors else 0)


def _diff(inside: Inside, words: list[str]) -> Output:
    """Compare two files, in the unified format that BusyBox always uses."""
    _, paths = values_of(words, "")
    files, errors = read_files(inside, "diff", paths)
    if len(files) != 2:
        return Output(error=errors or "diff: expected two files\n", code=2)
    (old, before), (new, after) = files
    if before == after:
        return Output()
    if len(before) + len(after) > MOST_COMPARED:
        return unsupported("diff", "such large files")
    lines = unified_diff(before.splitlines(), after.splitlines(), old, new, lineterm="")
    notices = (OTHER_FORMAT.format("diff", "-u"),) if inside.is_gnu and "-u" not in words else ()
    return Output("".join(f"{line}\n" for line in lines), code=1, notices=notices)


FILTERS: Mapping[str, Callable[[Inside, list[str]], Output]] = {
    "awk": _awk,
    "base64": _base64,
    "cut": _cut,
    "diff": _diff,
    "hexdump": _hexdump,
    "md5sum": _sums("md5sum", md5),
    "nl": _nl,
    "sed": sed,
    "sha1sum": _sums("sha1sum", sha1),
    "sha256sum": _sums("sha256sum", sha256),
    "sha512sum": _sums("sha512sum", sha512),
    "tac": _tac,
    "tr": _tr,
}
"""Name → the function that runs it."""
