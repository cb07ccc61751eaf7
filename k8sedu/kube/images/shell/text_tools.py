r"""Commands that print and read text: `echo`, `cat`, `tail`, `grep` …

    cat /var/log/app | grep -i error | wc -l

They read the files in their arguments, or the output of the previous command if there are none.

In `each_option(words, "cns")`, the letters are the options that take a value. `values_in` with the
same arguments returns the operands.

Source: what BusyBox prints; POSIX, "Utilities".
Left out: most options, which are ignored.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from itertools import groupby
from posixpath import dirname

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.shell.text_input import (
    each_option,
    fail_as_unsupported,
    input_of,
    read_files,
    values_in,
)

ESCAPES = {
    "n": "\n",
    "t": "\t",
    "r": "\r",
    "a": "\a",
    "b": "\b",
    "e": "\x1b",
    "\\": "\\",
    "f": "\f",
    "v": "\v",
}
MAX_PRINTED_LINES = 100_000
"""The maximum number of lines or characters that a command prints."""
FIRST_ONLY = 'this simulation follows only the first file in "tail"'
PIPED_ONCE = (
    'this simulation passes at most the present lines of "tail -f" through a pipe, no later ones'
)
TAIL = 10
"""The number of lines that `head` and `tail` print by default."""
MAX_QUANTIFIERS = 3
"""Limits the `*`, `+`, `?` and `{…}` in a pattern, because each one multiplies the backtracking."""
CLASSES = {
    "[:alnum:]": "0-9A-Za-z",
    "[:alpha:]": "A-Za-z",
    "[:blank:]": r"\t ",
    "[:cntrl:]": r"\x00-\x1f\x7f",
    "[:digit:]": "0-9",
    "[:graph:]": "!-~",
    "[:lower:]": "a-z",
    "[:print:]": " -~",
    "[:punct:]": r"!-/:-@\x5b-`\x7b-~",
    "[:space:]": r"\t-\r ",
    "[:upper:]": "A-Z",
    "[:xdigit:]": "0-9A-Fa-f",
}
CONVERSION = re.compile(r"%(-?0?\d{0,5}(?:\.\d{1,2})?)(.?)", re.DOTALL)
"""A placeholder of `printf`, such as `%-8.2f`. Its groups are `-8.2` and `f`."""


def options(words: list[str]) -> tuple[str, list[str]]:
    """Return the letters of the options, and the remaining words.

    >>> options(["-rf", "/data", "--verbose", "-v"])
    ('rfv', ['/data'])
    """
    letters = "".join(
        word[1:] for word in words if word.startswith("-") and not word.startswith("--")
    )
    return letters, [word for word in words if not word.startswith("-") or word == "-"]


def expand_escapes(text: str) -> str:
    r"""Replace escape sequences such as `\n`, as `echo -e` does.

    >>> expand_escapes(r"a\tb\\n\q")
    'a\tb\\n\\q'
    """
    return re.sub(r"\\(?:(0?[0-7]{1,3})|x([0-9a-fA-F]{1,2})|(.))", _decode_escape, text)


def _decode_escape(escape: re.Match[str]) -> str:
    octal, hexadecimal, letter = escape.groups()
    if letter:
        return ESCAPES.get(letter, escape[0])
    byte = int(octal, 8) if octal else int(hexadecimal, 16)
    return bytes([byte % 256]).decode(errors="surrogateescape")


def _run_echo(_: Inside, words: list[str]) -> Output:
    letters = ""
    while words and re.fullmatch("-[neE]+", words[0]):
        letters = letters + words[0][1:]
        words = words[1:]
    text = " ".join(words)
    if "e" in letters:
        text = expand_escapes(text)
    return Output(text if "n" in letters else f"{text}\n")


def _run_printf(_: Inside, words: list[str]) -> Output:
    """Print the arguments in a format, which is repeated until all arguments are used."""
    if words[:1] == ["--"]:
        words = words[1:]
    if not words:
        return Output(error="printf: missing operand\n", code=1)
    if words[0] == "-v":
        return fail_as_unsupported("printf", "-v")
    template = expand_escapes(words[0])
    arguments = words[1:]
    output = ""
    while True:
        previous_count = len(arguments)
        try:
            output += CONVERSION.sub(
                lambda match: _format_next_argument(match[1], match[2], arguments), template
            )
        except ValueError:
            return fail_as_unsupported("printf", " ".join(words))
        # Each placeholder consumes an argument. A format without any would repeat forever.
        if not arguments or len(arguments) == previous_count:
            return Output(output)


def _format_next_argument(width: str, conversion: str, arguments: list[str]) -> str:
    """Remove the first of the `arguments`, and convert it. An unknown conversion or a bad number
    raises a ValueError.
    """
    if conversion == "%":
        return "%"
    word = arguments.pop(0) if arguments else ""
    if conversion in {"s", "b", "c"}:
        return f"%{width}s" % {"b": expand_escapes(word), "c": word[:1]}.get(conversion, word)
    if conversion in {"d", "i", "o", "u", "x", "X"}:
        return f"%{width}{conversion}" % int(word or "0", 0)
    if conversion == "f":
        return f"%{width}f" % float(word or "0")
    raise ValueError(conversion)


def _make_line_filter(
    name: str, change: Callable[[list[str], str], list[str]]
) -> Callable[[Inside, list[str]], Output]:
    """Return a command that prints its input lines changed by `change`, which also receives the
    letters of the options.
    """

    def run(inside: Inside, words: list[str]) -> Output:
        letters, paths = options(words)
        text, errors = input_of(inside, name, paths)
        output = "".join(f"{line}\n" for line in change(text.splitlines(), letters))
        failure_code = 2 if name == "sort" else 1
        return Output(output, errors, failure_code if errors else 0)

    return run


def _run_cat(inside: Inside, words: list[str]) -> Output:
    _, paths = options(words)
    text, errors = input_of(inside, "cat", paths)
    return Output(text, errors, 1 if errors else 0)


def _run_head_or_tail(inside: Inside, name: str, words: list[str]) -> Output:
    """Print the first or last lines (`-5`, `-n 5`, `-n+1`) or bytes (`-c 5`) of each file."""
    flags = dict(each_option(words, "cns"))
    default_count = next(
        (match[1] for word in words if (match := re.match(r"-(\d+)", word))), str(TAIL)
    )
    size = flags.get("c", flags.get("--bytes"))
    count = flags.get("n", default_count) if size is None else size
    if not re.fullmatch(r"[-+]?\d{1,9}", count):
        return fail_as_unsupported(name, count)
    paths = values_in(words, "cns")
    files, errors = read_files(inside, name, paths)
    parts = []
    for path, text in files:
        if size is None:
            lines = text.splitlines(keepends=True)
            part = "".join(lines[_slice_head_or_tail(name, count, len(lines))])
        else:
            data = text.encode(errors="surrogateescape")
            part = data[_slice_head_or_tail(name, count, len(data))].decode(
                errors="surrogateescape"
            )
        parts.append(f"==> {path} <==\n{part}" if len(paths) > 1 else part)
    return Output("\n".join(parts), errors, 1 if errors else 0)


def _slice_head_or_tail(name: str, count: str, length: int) -> slice:
    if name == "head":
        return slice(int(count))
    # `tail -n +3` starts at the third line, and `tail -n 3` prints the last three.
    start = int(count) - 1 if count[0] == "+" else length - abs(int(count))
    return slice(max(0, start), None)


def _run_tail(inside: Inside, words: list[str]) -> Output:
    """Print the last lines. With `-f` or `-F`, print new lines as the file grows; only `-F` waits
    for a file that does not exist yet.
    """
    output = _run_head_or_tail(inside, "tail", words)
    paths = values_in(words, "cns")
    flags = dict(each_option(words, "cns"))
    follows = bool({"f", "F", "--follow"} & set(flags))
    if output.notices or not paths:
        # The count is unsupported, or there is no file to follow.
        return output
    if "F" not in flags and output.code and not read_files(inside, "tail", paths)[0]:
        # None of the files can be read.
        gnu_message = "tail: no files remaining\n" if follows else ""
        message = gnu_message if inside.is_gnu else "tail: no files\n"
        return output._replace(error=output.error + message)
    if not follows:
        return output
    notices = (FIRST_ONLY,) if len(paths) > 1 else ()
    return output._replace(code=0, takes_ms=None, follows=inside.path(paths[0]), notices=notices)


def stops_reading(words: Sequence[str]) -> bool:
    """Return whether a command may exit before the end of its input, which ends a pipe.

    >>> [stops_reading(text.split()) for text in ("head -n 1", "grep -iq up", "grep up")]
    [True, True, False]
    """
    letters = options(list(words[1:]))[0]
    name = words[0] if words else ""
    return name == "head" or (name == "grep" and ("q" in letters or "m" in letters))


def _run_grep(inside: Inside, words: list[str]) -> Output:
    flags = dict(each_option(words, "ABCem"))
    paths = values_in(words, "ABCem")
    if not paths and "e" not in flags:
        return Output(error="grep: missing pattern\n", code=2)
    # Without -e, the first operand is the pattern.
    texts = values_in(words, "ABCem", option="e") or [paths.pop(0)]
    is_extended = "E" in flags
    is_text = "F" in flags
    if not is_text and not all(knows_pattern(text, is_extended=is_extended) for text in texts):
        return fail_as_unsupported("grep", " ".join(texts), 2)
    regexes = [
        pattern(text, is_extended=is_extended, is_text=is_text, ignores_case="i" in flags)
        for text in texts
    ]
    files, errors = read_files(inside, "grep", paths)
    output = ""
    is_found = False
    for path, text in files:
        lines = _filter_lines(text, regexes, is_inverted="v" in flags)
        is_found |= bool(lines)
        label = f"{path}:" if len(paths) > 1 else ""
        output += "".join(
            f"{label}{line}\n" for line in ([str(len(lines))] if "c" in flags else lines)
        )
    return Output("" if "q" in flags else output, errors, 2 if errors else int(not is_found))


def _filter_lines(text: str, regexes: list[re.Pattern[str]], *, is_inverted: bool) -> list[str]:
    lines = text.splitlines()
    return [line for line in lines if any(regex.search(line) for regex in regexes) != is_inverted]


def pattern(
    text: str, *, is_extended: bool = True, is_text: bool = False, ignores_case: bool = False
) -> re.Pattern[str]:
    """Return the regular expression for a `grep` pattern. A pattern that is invalid or could take
    too long is matched literally.

    >>> (
    ...     pattern("a|b").search("b") is None,
    ...     pattern("a|b", is_extended=False).search("b") is None,
    ...     pattern("(a+)+$").search("aaa") is None,
    ... )
    (False, True, True)
    """
    translated = None if is_text else _translate_pattern(text, is_extended=is_extended)
    return re.compile(translated or re.escape(text), re.IGNORECASE if ignores_case else 0)


def knows_pattern(text: str, *, is_extended: bool = True) -> bool:
    r"""Return whether `pattern` treats this text as a real program does.

    >>> [knows_pattern(text) for text in ("[[:digit:]]+", r"\d+", "(a+)+")]
    [True, False, False]
    """
    return _translate_pattern(text, is_extended=is_extended) is not None


def _translate_pattern(text: str, *, is_extended: bool) -> str | None:
    """Return a POSIX expression in Python's syntax, or None if it is invalid, could take too long,
    or means something else in Python.
    """
    translated = text if is_extended else re.sub(r"\\?[()+?{}|]", _toggle_backslash, text)
    if not is_extended:  # `$` is an anchor only at the end, as in s/${NAME}/web/
        translated = re.sub(r"(?<!\\)\$(?=[^|)])", r"\\$", translated)
    # Hide the escape sequences that mean the same in Python. Then reject repeated groups, the
    # syntax that only Python has (`(?`, `*?`), and all remaining escape sequences.
    masked = re.sub(r"\\[^dDAZ]", "x", translated)
    if len(re.findall(r"[*+?{]", masked)) > MAX_QUANTIFIERS or re.search(
        r"\)[*+?{]|[(*+]\?|\\", masked
    ):
        return None
    for name, letters in {**CLASSES, r"\<": r"\b", r"\>": r"\b"}.items():
        translated = translated.replace(name, letters)
    with suppress(re.error):
        return re.compile(translated).pattern
    return None


def _toggle_backslash(match: re.Match[str]) -> str:
    r"""Swap `\(` and `(`: in a basic expression, the first one begins a group."""
    return match[0][1:] if len(match[0]) > 1 else f"\\{match[0]}"


def _run_wc(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)
    files, errors = read_files(inside, "wc", paths)
    rows = [(f" {path}" if paths else "", _measure_text(text)) for path, text in files]
    total = {letter: sum(counts[letter] for _, counts in rows) for letter in "lwc"}
    if len(paths) > 1:
        rows.append((" total", total))
    columns = [letter for letter in total if letter in letters] or list(total)
    # GNU pads to the width of the byte count, and BusyBox to 9. A single number is not padded.
    width = len(str(total["c"])) if inside.is_gnu else 9
    width = 0 if len(columns) == len(rows) == 1 else width
    lines = (
        " ".join(str(counts[column]).rjust(width) for column in columns) + label
        for label, counts in rows
    )
    return Output("".join(f"{line}\n" for line in lines), errors, 1 if errors else 0)


def _measure_text(text: str) -> dict[str, int]:
    size = len(text.encode(errors="surrogateescape"))
    return {"l": text.count("\n"), "w": len(text.split()), "c": size}


def _run_basename(_: Inside, words: list[str]) -> Output:
    if not 1 <= len(words) <= 2:
        return Output(error="Usage: basename FILE [SUFFIX]\n", code=1)
    # The base name of "/" is "/", and a suffix is not removed if it is the whole name.
    name = words[0].rstrip("/").rpartition("/")[2] or words[0][:1]
    suffix = words[1] if len(words) == 2 else ""
    return Output(f"{name.removesuffix(suffix) or name}\n")


def _run_dirname(_: Inside, words: list[str]) -> Output:
    if not words:
        return Output(error="Usage: dirname FILENAME\n", code=1)
    return Output(f"{dirname(words[0].rstrip('/') or words[0]) or '.'}\n")


def _run_seq(_: Inside, words: list[str]) -> Output:
    """Run `seq LAST`, `seq FIRST LAST` or `seq FIRST STEP LAST`."""
    if not 1 <= len(words) <= 3 or any(re.fullmatch(r"-?\d{1,9}", word) is None for word in words):
        return fail_as_unsupported("seq", " ".join(words))
    numbers = [int(word) for word in words]
    first = numbers[0] if len(numbers) > 1 else 1
    step = numbers[1] if len(numbers) > 2 else 1
    last = numbers[-1]
    sequence = range(first, last + (1 if step > 0 else -1), step or 1)
    return Output("".join(f"{number}\n" for number in sequence[:MAX_PRINTED_LINES]))


def _merge_repeated_lines(lines: list[str], letters: str) -> list[str]:
    """Merge equal lines that follow each other, and with `-c` count them."""
    return [
        f"{len(list(run)):7} {line}" if "c" in letters else line for line, run in groupby(lines)
    ]


TEXT_TOOLS: Mapping[str, Callable[[Inside, list[str]], Output]] = {
    "basename": _run_basename,
    "cat": _run_cat,
    "dirname": _run_dirname,
    "echo": _run_echo,
    "grep": _run_grep,
    "head": lambda inside, words: _run_head_or_tail(inside, "head", words),
    "printf": _run_printf,
    "rev": _make_line_filter("rev", lambda lines, _: [line[::-1] for line in lines]),
    "seq": _run_seq,
    "sort": _make_line_filter(
        "sort",
        lambda lines, letters: sorted(
            set(lines) if "u" in letters else lines, reverse="r" in letters
        ),
    ),
    "tail": _run_tail,
    "uniq": _make_line_filter("uniq", _merge_repeated_lines),
    "wc": _run_wc,
}
"""Name → the function that runs it."""
