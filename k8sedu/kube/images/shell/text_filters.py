r"""Commands that change text line by line: `cut`, `tr`, `sed`, `awk`, `base64` …

    cut -d: -f1 /etc/passwd        sed -i s/red/blue/ /etc/app.conf        ps | awk '{print $1}'

`sed` supports `s`, `d` and `p`; `awk` supports programs that print fields. Both reject all else.

Source: POSIX, "Utilities"; what BusyBox prints.
Left out: most options, which are ignored.
"""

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
    fail_as_unsupported,
    input_of,
    read_files,
    values_in,
)
from k8sedu.kube.images.shell.text_sed import sed
from k8sedu.kube.images.shell.text_tools import CLASSES, expand_escapes, knows_pattern, pattern

AWK_WORD = re.compile(r'"(?:[^"\\]|\\.)*"|\$(?:\d+|NF)\b|N[FR]\b|,')
"""The words that may follow `print`: a quoted string, `$1`, `$NF`, `NF`, `NR`, or a comma."""
MAX_DIFF_CHARACTERS = 20_000
"""The maximum number of characters in which `diff` looks for the changed lines."""
OTHER_FORMAT = 'this simulation prints the output of "{}" as with {}'
AWK = re.compile(
    r"\s*(?:(NR\s*(?:==|>|<|>=|<=|!=)\s*\d+)|/((?:[^/\\]|\\.)*)/)?\s*(?:\{\s*print\s*([^}]*)\})?\s*"
)
"""An awk program, such as `NR > 1 {print $2}` or `/error/`. Its groups are a condition on the line
number `NR`, a pattern, and the words after `print`.
"""


def parse_valued_options(words: list[str], letters: str) -> tuple[dict[str, str], list[str]]:
    """Return the options and the other words. The options in `letters` are followed by a value.

    >>> parse_valued_options(["-d:", "-f", "1", "/etc/passwd"], "df")
    ({'d': ':', 'f': '1'}, ['/etc/passwd'])
    """
    options = dict[str, str]()
    operands = list[str]()
    remaining = list(words)
    while remaining:
        word = remaining.pop(0)
        if not word.startswith("-") or len(word) < 2:
            operands.append(word)
        elif word[1] in letters:
            options[word[1]] = word[2:] or (remaining.pop(0) if remaining else "")
        else:
            options |= dict.fromkeys(word[1:], "")
    return options, operands


def _parse_ranges(text: str) -> list[tuple[int, int]]:
    """Parse a list such as `1,3-5,7-`. An open end is a large number."""
    ranges = []
    for part in text.split(","):
        first, dash, last = part.partition("-")
        begin = int(first) if first.isdecimal() else 1
        default_end = 10**9 if dash else begin
        ranges.append((begin, int(last) if last.isdecimal() else default_end))
    return ranges


def _run_cut(inside: Inside, words: list[str]) -> Output:
    options, paths = parse_valued_options(words, "dfcb")
    text, errors = input_of(inside, "cut", paths)
    selection = options.get("f") or options.get("c") or options.get("b")
    if not selection:
        return Output(error="cut: expected a list of bytes, characters, or fields\n", code=1)
    # A list has only numbers, commas and hyphens, and positions count from 1.
    if re.search(r"[^\d,-]|\b0", selection) or len(options.get("d", "\t")) != 1:
        return fail_as_unsupported("cut", " ".join(words))
    ranges = _parse_ranges(selection)
    delimiter = options.get("d", "\t") if "f" in options else ""
    lines = []
    for line in text.splitlines():
        parts = line.split(delimiter) if delimiter else list(line)
        selected_parts = [
            part
            for position, part in enumerate(parts, 1)
            if any(first <= position <= last for first, last in ranges)
        ]
        lines.append(
            line if delimiter and delimiter not in line else delimiter.join(selected_parts)
        )
    return Output("".join(f"{line}\n" for line in lines), errors, 1 if errors else 0)


def _expand_character_set(word: str) -> str:
    """Return the characters that a set such as `a-z` stands for."""
    for name, letters in CLASSES.items():
        word = word.replace(name, letters)
    return re.sub(
        "(.)-(.)",
        lambda match: "".join(map(chr, range(ord(match[1]), ord(match[2]) + 1))),
        expand_escapes(word),
    )


def _run_tr(inside: Inside, words: list[str]) -> Output:
    letters = "".join(option for option, _ in each_option(words, ""))
    sets = [_expand_character_set(word) for word in values_in(words, "")]
    if not sets or not sets[0] or (len(sets) == 1 and not letters):
        return Output(error="tr: missing operand\n", code=1)
    from_set = sets[0]
    to_set = sets[1] if len(sets) > 1 else ""
    text = inside.given
    if "d" in letters:
        is_complement = "c" in letters
        # -d deletes the characters in the set; with -c, it keeps only those.
        return Output("".join(char for char in text if (char in from_set) is is_complement))
    if to_set:
        # A shorter second set repeats its last character.
        padded = to_set.ljust(len(from_set), to_set[-1])
        text = text.translate(str.maketrans(from_set, padded[: len(from_set)]))
    if "s" in letters:
        # -s squeezes each run of one character into a single one.
        repeated = re.escape(to_set or from_set)
        text = re.sub(f"([{repeated}])\\1+", r"\1", text)
    return Output(text)


def _run_awk(inside: Inside, words: list[str]) -> Output:
    options, operands = parse_valued_options(words, "Fv")
    program = operands.pop(0) if operands else ""
    match = AWK.fullmatch(program)
    print_list = (match[3] or "$0") if match else ""
    separator = expand_escapes(options.get("F") or " ")
    # A separator of one character is literal; a longer one is a regular expression.
    separator = re.escape(separator) if len(separator) == 1 else separator
    unsupported_words = AWK_WORD.sub("", print_list).strip("; \n")
    if match is None or not program.strip() or unsupported_words:
        return fail_as_unsupported("awk", program, 2)
    number_test, line_pattern, _ = match.groups("")
    if not (knows_pattern(line_pattern) and knows_pattern(separator)):
        return fail_as_unsupported("awk", " ".join(words), 2)
    text, errors = input_of(inside, "awk", operands)
    lines = []
    growth = -len(text)  # the length of the output so far, minus that of the input
    for number, line in enumerate(text.splitlines(), 1):
        if number_test and not _matches_line_number(number_test, number):
            continue
        if line_pattern and pattern(line_pattern).search(line) is None:
            continue
        # The default separator, a space (escaped above), stands for any run of whitespace.
        fields = line.split() if separator == r"\ " or not line else pattern(separator).split(line)
        parts = _evaluate_print_list(print_list, [line, *fields], number)
        growth += sum(map(len, parts)) + 1
        check_growth(growth)
        lines.append("".join(parts))
    failure = 2 if inside.is_gnu else 1
    code = failure if errors else 0
    return Output("".join(f"{line}\n" for line in lines), errors, code)


def _evaluate_print_list(print_list: str, fields: list[str], number: int) -> list[str]:
    """Return the values of the words after `print`. The field 0 is the whole line."""
    values = {f"${index}": field or "" for index, field in enumerate(fields)}
    values |= {",": " ", "NR": str(number), "NF": str(len(fields) - 1), "$NF": fields[-1]}
    return [
        expand_escapes(word[1:-1].replace('\\"', '"')) if word[0] == '"' else values.get(word, "")
        for word in AWK_WORD.findall(print_list)
    ]


def _matches_line_number(condition: str, number: int) -> bool:
    comparison, digits = re.findall(r"[=<>!]+|\d+", condition)
    operand = int(digits)
    return {
        "==": number == operand,
        "!=": number != operand,
        ">": number > operand,
        "<": number < operand,
        ">=": number >= operand,
        "<=": number <= operand,
    }[comparison]


def _run_base64(inside: Inside, words: list[str]) -> Output:
    options, paths = parse_valued_options(words, "w")
    text, errors = input_of(inside, "base64", paths)
    if errors:
        return Output(error=errors, code=1)
    if not options.get("w", "0").isdecimal():
        return fail_as_unsupported("base64", " ".join(words))
    # BusyBox has only `-d`.
    if (
        "--decode" in words
        and inside.is_served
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
    encoded = b64encode(text.encode(errors="surrogateescape")).decode()
    width = int(options.get("w") or 76)
    if not width:
        return Output(encoded)
    lines = [encoded[start : start + width] for start in range(0, len(encoded), width)]
    return Output("".join(f"{line}\n" for line in lines))


def _make_checksum_tool(
    name: str, algorithm: Callable[..., object]
) -> Callable[[Inside, list[str]], Output]:
    """Return a command that prints checksums."""

    def run(inside: Inside, words: list[str]) -> Output:
        _, paths = parse_valued_options(words, "")
        files, errors = read_files(inside, name, paths)
        lines = [
            f"{algorithm(text.encode(errors='surrogateescape')).hexdigest()}  {path}\n"  # type: ignore[attr-defined]  # one of hashlib
            for path, text in files
        ]
        return Output("".join(lines), errors, 1 if errors else 0)

    return run


def _run_hexdump(inside: Inside, words: list[str]) -> Output:
    """Print bytes as `hexdump -C` does."""
    _, paths = parse_valued_options(words, "ns")
    text, errors = input_of(inside, "hexdump", paths)
    data = text.encode("utf-8", "surrogateescape")
    lines = list[str]()
    for offset in range(0, len(data), 16):
        part = data[offset : offset + 16]
        numbers = [f"{byte:02x}" for byte in part] + ["  "] * (16 - len(part))
        printable = "".join(chr(byte) if 32 <= byte < 127 else "." for byte in part)
        lines.append(
            f"{offset:08x}  {' '.join(numbers[:8])}  {' '.join(numbers[8:])}  |{printable}|\n"
        )
    lines.append(f"{len(data):08x}\n")
    notices = () if "-C" in words else (OTHER_FORMAT.format("hexdump", "-C"),)
    return Output("".join(lines), errors, 1 if errors else 0, notices=notices)


def _run_nl(inside: Inside, words: list[str]) -> Output:
    _, paths = parse_valued_options(words, "")
    text, errors = input_of(inside, "nl", paths)
    numbers = count(1)
    lines = "".join(
        f"{next(numbers):6}\t{line}\n" if line else f"{'':7}\n" for line in text.splitlines()
    )
    return Output(lines, errors, 1 if errors else 0)


def _run_tac(inside: Inside, words: list[str]) -> Output:
    _, paths = parse_valued_options(words, "")
    text, errors = input_of(inside, "tac", paths)
    return Output("".join(reversed(text.splitlines(keepends=True))), errors, 1 if errors else 0)


def _run_diff(inside: Inside, words: list[str]) -> Output:
    """Compare two files, in the unified format that BusyBox always uses."""
    _, paths = parse_valued_options(words, "")
    files, errors = read_files(inside, "diff", paths)
    if len(files) != 2:
        return Output(error=errors or "diff: expected two files\n", code=2)
    (old_path, old_text), (new_path, new_text) = files
    if old_text == new_text:
        return Output()
    if len(old_text) + len(new_text) > MAX_DIFF_CHARACTERS:
        return fail_as_unsupported("diff", "such large files")
    lines = unified_diff(
        old_text.splitlines(), new_text.splitlines(), old_path, new_path, lineterm=""
    )
    notices = (OTHER_FORMAT.format("diff", "-u"),) if inside.is_gnu and "-u" not in words else ()
    return Output("".join(f"{line}\n" for line in lines), code=1, notices=notices)


FILTERS: Mapping[str, Callable[[Inside, list[str]], Output]] = {
    "awk": _run_awk,
    "base64": _run_base64,
    "cut": _run_cut,
    "diff": _run_diff,
    "hexdump": _run_hexdump,
    "md5sum": _make_checksum_tool("md5sum", md5),
    "nl": _run_nl,
    "sed": sed,
    "sha1sum": _make_checksum_tool("sha1sum", sha1),
    "sha256sum": _make_checksum_tool("sha256sum", sha256),
    "sha512sum": _make_checksum_tool("sha512sum", sha512),
    "tac": _run_tac,
    "tr": _run_tr,
}
"""Name → the function that runs it."""
