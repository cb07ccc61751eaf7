r"""Commands that print and read text: `echo`, `cat`, `tail`, `grep` …

    cat /var/log/app | grep -i error | wc -l

They read the files in their arguments, or the output of the previous command if there are none.

Source: what BusyBox prints; POSIX, "Utilities".
Left out: most options, which are ignored.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence

from k8sedu.kube.kubelet.shell.shell import Inside, Output

ESCAPES = {
    "n": "\n",
    "t": "\t",
    "r": "\r",
    "a": "\a",
    "b": "\b",
    "e": "\x1b",
    "\\": "\\",
    "0": "\0",
}
MOST = 100_000
"""The maximum number of lines or characters that a command prints."""
JOINED = 'this simulation joins the files in "{}"; the real program prints each under a header'
FIRST_ONLY = 'this simulation follows only the first file in "tail"'
PIPED_ONCE = (
    'this simulation passes only the present lines of "tail -f" through a pipe, no later ones'
)
TAIL = 10
MOST_REPEATS = 3


def options(words: list[str]) -> tuple[str, list[str]]:
    """Return the letters of the options, and the remaining words.

    >>> options(["-rf", "/data", "--verbose", "-v"])
    ('rfv', ['/data'])
    """
    letters = "".join(
        word[1:] for word in words if word.startswith("-") and not word.startswith("--")
    )
    return letters, [word for word in words if not word.startswith("-") or word == "-"]


def unescaped(text: str) -> str:
    r"""Replace escape sequences such as `\n`, as `echo -e` does.

    >>> unescaped(r"a\tb\\n\q")
    'a\tb\\n\\q'
    """
    return re.sub(r"\\(.)", lambda found: ESCAPES.get(found[1], found[0]), text)


def _echo(_: Inside, words: list[str]) -> Output:
    letters = ""
    while words and re.fullmatch("-[neE]+", words[0]):
        letters, words = letters + words[0][1:], words[1:]
    text = " ".join(words)
    return Output((unescaped(text) if "e" in letters else text) + "\n" * ("n" not in letters))


def _printf(_: Inside, words: list[str]) -> Output:
    """Print the arguments in a format, which is repeated until all arguments are used."""
    if not words:
        return Output(error="printf: missing operand\n", code=1)
    form, left, output = unescaped(words[0]), words[1:], ""
    while True:
        before = len(left)
        output += re.sub(
            r"%(-?0?\d*)([sd%])", lambda found: _printed(found[1], found[2], left), form
        )
        if not left or len(left) == before:
            return Output(output)


def _printed(width: str, sign: str, left: list[str]) -> str:
    if sign == "%":
        return "%"
    word, size = (
        left.pop(0) if left else "0" * (sign == "d"),
        min(int(width.lstrip("-") or 0), MOST),
    )
    return (
        word.ljust(size)
        if width.startswith("-")
        else word.zfill(size)
        if width.startswith("0")
        else word.rjust(size)
    )


def _read(inside: Inside, name: str, paths: list[str]) -> tuple[str, str]:
    """Return the concatenated content of files, and the errors for missing ones."""
    if not paths:
        return inside.given, ""
    texts = {path: inside.given if path == "-" else inside.read(path) for path in paths}
    missing = "".join(
        f"{name}: can't open '{path}': {_why(inside, path)}\n"
        for path, text in texts.items()
        if text is None
    )
    return "".join(filter(None, texts.values())), missing


def _why(inside: Inside, path: str) -> str:
    return "Is a directory" if inside.has_folder(path) else "No such file or directory"


def _reads(
    name: str, change: Callable[[list[str], str], list[str]]
) -> Callable[[Inside, list[str]], Output]:
    """Return a command that prints its input lines changed by `change`, which also receives the
    letters of the options.
    """

    def run(inside: Inside, words: list[str]) -> Output:
        letters, paths = options(words)
        text, missing = _read(inside, name, paths)
        return Output(
            "".join(f"{line}\n" for line in change(text.splitlines(), letters)),
            missing,
            int(bool(missing)),
        )

    return run


def _cat(inside: Inside, words: list[str]) -> Output:
    text, missing = _read(inside, "cat", options(words)[1])
    return Output(text, missing, int(bool(missing)))


def _ends(inside: Inside, name: str, words: list[str]) -> tuple[str, list[str], Output]:
    """Parse the arguments of `head` and `tail`. Return the number of lines (`-5`, `-n 5`, `-n+1`),
    the files, and their content.
    """
    options = re.sub(r"(^| )-n ?(\S+)", r"\1-n\2", " ".join(words)).split()
    count = next(
        (word.lstrip("-n") for word in options if re.fullmatch(r"-n?\+?-?\d{1,9}", word)), str(TAIL)
    )
    paths = [word for word in options if not word.startswith("-")]
    text, missing = _read(inside, name, paths)
    return count, paths, Output(text, missing, int(bool(missing)))


def _bytes_of(inside: Inside, name: str, words: list[str]) -> Output | None:
    """Run `head -c` and `tail -c`, which count bytes. Return None without this option."""
    match = re.search(r"(?:^| )(?:-c ?|--bytes=)(\+?)(\d{1,9})(?: |$)", " ".join(words))
    if match is None:
        return None
    plain = re.sub(r"(?:^| )(?:-c ?|--bytes=)\+?\d+", " ", " ".join(words)).split()
    text, missing = _read(inside, name, [word for word in plain if not word.startswith("-")])
    data, count = text.encode(errors="surrogateescape"), int(match[2])
    begin = max(count - 1, 0) if match[1] else max(0, len(data) - count)
    part = data[:count] if name == "head" else data[begin:]
    return Output(part.decode(errors="surrogateescape"), missing, int(bool(missing)))


def _head(inside: Inside, words: list[str]) -> Output:
    if (output := _bytes_of(inside, "head", words)) is not None:
        return output
    count, paths, output = _ends(inside, "head", words)
    text = "".join(output.text.splitlines(keepends=True)[: int(count)])
    return output._replace(text=text, notices=(JOINED.format("head"),) * (len(paths) > 1))


def _tail(inside: Inside, words: list[str]) -> Output:
    """Print the last lines. With `-f` or `-F`, print new lines as the file grows; only `-F` waits
    for a file that does not exist yet.
    """
    if (whole := _bytes_of(inside, "tail", words)) is not None:
        return whole
    count, paths, output = _ends(inside, "tail", words)
    lines = output.text.splitlines(keepends=True)
    text = "".join(
        lines[int(count) - 1 :]
        if count.startswith("+")
        else lines[max(0, len(lines) - int(count)) :]
    )
    follows = (
        paths[0] if paths and re.search(r"(?:^| )(?:-[a-z]*[fF]|--follow)", " ".join(words)) else ""
    )
    notices = (JOINED.format("tail"),) * (len(paths) > 1)
    if not follows or (output.code and "F" not in "".join(words)):
        return output._replace(text=text, notices=notices)
    notices += (FIRST_ONLY,) * (len(paths) > 1)
    return Output(text, output.error, takes_ms=None, follows=follows, notices=notices)


def stops_reading(words: Sequence[str]) -> bool:
    """Return whether a command may exit before the end of its input, which ends a pipe.

    >>> [stops_reading(text.split()) for text in ("head -n 1", "grep -iq up", "grep up")]
    [True, True, False]
    """
    letters = options(list(words[1:]))[0]
    name = words[0] if words else ""
    return name == "head" or (name == "grep" and ("q" in letters or "m" in letters))


def _grep(inside: Inside, words: list[str]) -> Output:
    letters, plain = options(words)
    if not plain:
        return Output(error="grep: missing pattern\n", code=2)
    text, missing = _read(inside, "grep", plain[1:])
    form = pattern(
        plain[0], is_extended="E" in letters, is_text="F" in letters, ignores_case="i" in letters
    )
    lines = [line for line in text.splitlines() if (form.search(line) is None) is ("v" in letters)]
    output = (
        ""
        if "q" in letters
        else f"{len(lines)}\n"
        if "c" in letters
        else "".join(f"{line}\n" for line in lines)
    )
    return Output(output, missing, 2 if missing else int(not lines))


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
    plain = text if is_extended else re.sub(r"\\?[()+?{}|]", _swapped, text)
    flags = re.IGNORECASE if ignores_case else 0
    if (
        not is_text
        and len(re.findall(r"[*+?{]", plain)) <= MOST_REPEATS
        and re.search(r"[)][*+?{]", plain) is None
    ):
        try:
            return re.compile(plain, flags)
        except re.error:
            pass
    return re.compile(re.escape(text), flags)


def _swapped(found: re.Match[str]) -> str:
    r"""Swap `\(` and `(`: in a basic expression, the first one begins a group."""
    return found[0][1:] if len(found[0]) > 1 else f"\\{found[0]}"


def _wc(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)
    text, missing = _read(inside, "wc", paths)
    counts = {
        "l": text.count("\n"),
        "w": len(text.split()),
        "c": len(text.encode(errors="surrogateescape")),
    }
    counts_text = " ".join(
        str(amount) for letter, amount in counts.items() if not letters or letter in letters
    )
    return Output(
        f"{counts_text}{''.join(f' {path}' for path in paths)}\n", missing, int(bool(missing))
    )


def _seq(_: Inside, words: list[str]) -> Output:
    if not 1 <= len(words) <= 3 or any(re.fullmatch(r"-?\d{1,9}", word) is None for word in words):
        return Output(error="seq: expected whole numbers\n", code=1)
    numbers = [int(word) for word in words]
    first, step, last = (
        numbers[0] if len(numbers) > 1 else 1,
        numbers[1] if len(numbers) > 2 else 1,
        numbers[-1],
    )
    sequence = range(first, last + (1 if step > 0 else -1), step or 1)
    return Output("".join(f"{number}\n" for number in sequence[:MOST]))


def _unlike(lines: list[str], _: str) -> list[str]:
    return [line for place, line in enumerate(lines) if lines[place - 1 : place] != [line]]


TEXT_TOOLS: Mapping[str, Callable[[Inside, list[str]], Output]] = {
    "basename": lambda _, words: Output(
        f"{words[0].rstrip('/').rpartition('/')[2] if words else ''}\n"
    ),
    "cat": _cat,
    "dirname": lambda _, words: Output(f"{words[0].rpartition('/')[0] or '.' if words else '.'}\n"),
    "echo": _echo,
    "grep": _grep,
    "head": _head,
    "printf": _printf,
    "rev": _reads("rev", lambda lines, _: [line[::-1] for line in lines]),
    "seq": _seq,
    "sort": _reads(
        "sort",
        lambda lines, letters: sorted(
            set(lines) if "u" in letters else lines, reverse="r" in letters
        ),
    ),
    "tail": _tail,
    "uniq": _reads("uniq", _unlike),
    "wc": _wc,
}
"""Name → the function that runs it."""
