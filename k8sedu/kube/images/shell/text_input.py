"""What all text programs share: their options, their input files, and the notice about an
expression that this simulation does not support.

Source: what BusyBox 1.37 and the programs of Debian 13 print.
"""

from collections.abc import Iterator, Mapping

from k8sedu.kube.images.inside import Inside, Output

BUSYBOX_READ_ERRORS: Mapping[str, str] = dict.fromkeys(
    ("cat", "md5sum", "sha1sum", "sha256sum", "sha512sum", "tail", "uniq"), "can't open '{}'"
)
"""Program → how it names a file that it cannot read. The others print only the path."""
GNU_READ_ERRORS: Mapping[str, str] = {
    "head": "cannot open '{}' for reading",
    "rev": "cannot open {}",
    "sed": "can't read {}",
    "sort": "cannot read: {}",
    "tac": "failed to open '{}' for reading",
    "tail": "cannot open '{}' for reading",
}


def each_option(words: list[str], letters: str) -> Iterator[tuple[str, str]]:
    """Yield each option with its value. The options in `letters` have one, and any other word is
    the value of an option without a name.

    >>> list(each_option(["-ne", "p", "--", "-a"], "e"))
    [('n', ''), ('e', 'p'), ('', '-a')]
    """
    remaining = iter(words)
    for word in remaining:
        if word == "--":
            yield from (("", operand) for operand in remaining)
        elif word.startswith("--"):
            name, _, value = word.partition("=")
            yield name, value
        elif not word.startswith("-") or word == "-":
            yield "", word
        else:
            for value_start, letter in enumerate(word[1:], 2):
                if letter in letters:
                    yield letter, word[value_start:] or next(remaining, "")
                    break
                yield letter, ""


def values_in(words: list[str], letters: str, option: str = "") -> list[str]:
    """Return all values of an option, or by default the words that belong to no option."""
    return [value for name, value in each_option(words, letters) if name == option]


def read_files(inside: Inside, name: str, paths: list[str]) -> tuple[list[tuple[str, str]], str]:
    """Return the path and content of each readable file, and the errors about the others. Without
    paths, the only file is the standard input.
    """
    files = []
    errors = ""
    template = (GNU_READ_ERRORS if inside.is_gnu else BUSYBOX_READ_ERRORS).get(name, "{}")
    for path in paths or ["-"]:
        text = inside.given if path in {"-", "/dev/stdin"} else inside.read(path)
        if text is not None:
            files.append((path, text))
        elif name == "cat" and not inside.is_gnu and inside.has_folder(path):
            errors += "cat: read error: Is a directory\n"
        else:
            errors += f"{name}: {template.format(path)}: {inside.why(path)}\n"
    return files, errors


def input_of(inside: Inside, name: str, paths: list[str]) -> tuple[str, str]:
    """Return the content of the given files, or the input if no files are given, and any errors."""
    files, errors = read_files(inside, name, paths)
    return "".join(text for _, text in files), errors


def fail_as_unsupported(name: str, expression: str, code: int = 1) -> Output:
    """Fail because of this simulation's limits, with a notice that no redirection can hide."""
    notice = (
        f'this simulation does not understand "{expression}" in "{name}", so the command fails here'
    )
    error = f"{name}: this simulation does not know {expression!r}\n"
    return Output(error=error, code=code, notices=(notice,))
