r"""Splits a command line into arguments, and flags with their values.

The rules are those of Go's pflag, which all Kubernetes programs use. A switch does not use the
next word: `--overwrite false` sets the switch and leaves `false` as an argument. After `--` no word
is a flag, so a container's command can have its own flags.

Copied lines often contain characters that you would not type: curly quotes, a long dash from a
slide instead of `--`, non-breaking spaces. Such characters are treated like the plain ones.

Source: github.com/spf13/pflag (flag.go); POSIX, "Shell Command Language", 2.2.
Left out: variables, pipes and redirections, which belong to a shell.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.kubectl.real_flags import is_real
from k8sedu.text.spelling import nearest

BLANKS = "\u00a0\u2007\u202f\u3000\ufeff"
"""Unicode spaces that separate words like plain ones."""
STRAIGHT_QUOTES = str.maketrans(
    {"“": '"', "”": '"', "„": '"', "‘": "'", "’": "'", "＂": '"', "＇": "'"}
)
SHELL_OPERATORS = {"|", "||", "&&", "&", ";", ">", ">>", "<", "2>&1"}
PROMPTS = {"$", "%", "❯", "➜"}
DASHES = re.compile(r"^[—–―－−]{1,2}(?=\w)")
"""A typographic dash that stands for `--`, as in `—overwrite`."""
WORD = re.compile(
    rf"""(?:[^ \t\r\n{BLANKS}'"\\]++|\\.|'[^']*+'|"(?:[^"\\]++|\\.)*+"|(?P<open>['"\\]))++""",
    re.DOTALL,
)
"""A word with its quotes: a run of plain characters, escaped ones and quoted strings. The group
`open` is a quote that is never closed, or a final backslash. `shlex` needs quadratic time for a
long word, such as a copied file.
"""
QUOTED = re.compile(r"""\\(.)|'([^']*+)'|"((?:[^"\\]++|\\.)*+)\"""", re.DOTALL)
"""An escaped character, a single-quoted string or a double-quoted one, each in its own group."""
LONGEST_CACHED = 10_000
FORM = re.compile(r"(?P<name>[\w-]+)(,(?P<short>\w))?(?P<takes>=#?)?(\?(?P<bare>\w+))?")
"""The declaration of a `Flag`, such as `all`, `selector,l=`, `replicas=#` or `dry-run=?client`."""


class Flag(NamedTuple):
    """A flag of kubectl."""

    name: str
    short: str = ""
    takes: str = ""
    """`=` for a value, `=#` for an integer, an empty string for a switch."""
    bare: str = ""
    """The value of the flag if none is given; such a flag accepts a value only after `=`."""


SPANS = {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000}
"""The unit of a duration → its milliseconds."""


def span_ms(text: str) -> int:
    """Convert a duration in Go's format to milliseconds.

    >>> span_ms("1m30s"), span_ms("500ms"), span_ms("0")
    (90000, 500, 0)

    Raises:
        CommandError: it has no unit, or is not a duration.
    """
    parts = re.findall(r"(\d+(?:\.\d+)?)(ms|[smh])", text)
    parsed_text = "".join(number + unit for number, unit in parts)
    if text != "0" and (not parts or parsed_text != text):
        raise CommandError(
            f'invalid argument "{text}" for "--timeout" flag: time: missing unit in duration'
            f' "{text}", expected one such as 30s'
        )
    return round(sum(float(number) * SPANS[unit] for number, unit in parts))


def pairs(words: Iterable[str], problem: str) -> list[tuple[str, str]]:
    """Return names and values, as in `cpu=1`.

    >>> pairs(["cpu=1", "url=/?a=b"], "")
    [('cpu', '1'), ('url', '/?a=b')]

    Raises:
        CommandError: a word has no name or no `=`. The message is `problem`, with the word in place
            of `{}`.
    """
    parts = [(word, *word.partition("=")) for word in words]
    for word, name, equals, _ in parts:
        if not name or not equals:
            raise CommandError(problem.format(word))
    return [(name, value) for _, name, _, value in parts]


type Flags = Mapping[str, tuple[str, ...]]
"""Name → its values, in order. The pseudo-flag "--" holds the number of arguments before `--`."""


@lru_cache(maxsize=256)
def known_flags(text: str) -> Mapping[str, Flag]:
    """Read a list of flags: the name, the short letter, and whether it takes a value.

    >>> known_flags("selector,l= replicas=# all dry-run=?client")["dry-run"]
    Flag(name='dry-run', short='', takes='=', bare='client')
    """
    matches = (FORM.fullmatch(word) for word in text.split())
    flags = [Flag(*(match[part] or "" for part in Flag._fields)) for match in matches if match]
    return {flag.name: flag for flag in flags} | {flag.short: flag for flag in flags if flag.short}


def split(line: str) -> list[str]:
    r"""Split a line into words, as a shell does.

    >>> split("annotate pod a note='my front pod' —overwrite")
    ['annotate', 'pod', 'a', 'note=my front pod', '--overwrite']
    >>> split("exec a -- grep '#' '&&'  # a comment")
    ['exec', 'a', '--', 'grep', '#', '&&']

    Raises:
        CommandError: a quotation mark is not closed.
    """
    read = _cached_words if len(line) <= LONGEST_CACHED else _split_words
    return list(read(line.replace("\\\n", " ")))


def _remove_quotes(match: re.Match[str]) -> str:
    escaped, single, double = match.groups("")
    # Only one of the three groups has matched; the others are empty.
    return escaped + single + re.sub(r'\\(["\\])', r"\1", double)


def _split_words(line: str) -> tuple[str, ...]:
    words: list[str] = []
    # Curly quotes count as quotes only in a line that has no straight ones.
    if "'" not in line and '"' not in line:
        line = line.translate(STRAIGHT_QUOTES)
    for match in WORD.finditer(line):
        if match["open"]:
            raise CommandError("the line ends inside a quotation, expected the closing quote")
        word = QUOTED.sub(_remove_quotes, match[0])
        if match[0].startswith("#"):  # a comment
            break
        if match[0] in SHELL_OPERATORS:  # between quotes, such a sign is an ordinary argument
            raise CommandError(f"{word} needs a shell, expected a single kubectl command")
        words.append(DASHES.sub("--", word))
    return tuple(words[1:] if words and words[0] in PROMPTS else words)


_cached_words = lru_cache(maxsize=64)(_split_words)
"""A search runs the same few lines thousands of times."""


def parse(words: list[str], known: Mapping[str, Flag], verb: str) -> tuple[tuple[str, ...], Flags]:
    """Separate the arguments of a command from its flags.

    >>> parse(
    ...     ["deployment/web", "--replicas=3", "-n", "shop"],
    ...     known_flags("replicas=# namespace,n="),
    ...     "scale",
    ... )
    (('deployment/web',), {'replicas': ('3',), 'namespace': ('shop',)})

    Raises:
        CommandError: the command does not have a flag, or a value is not valid.
    """
    arguments: list[str] = []
    flags: dict[str, tuple[str, ...]] = {}
    remaining = iter(words)
    for word in remaining:
        if word == "--":
            flags["--"] = (str(len(arguments)),)
            arguments.extend(remaining)
        elif word.startswith("-") and word != "-":
            for flag, value in _parse_flag_word(word, remaining, known, verb):
                flags[flag.name] = (*flags.get(flag.name, ()), value)
        else:
            arguments.append(word)
    return tuple(arguments), flags


def _parse_flag_word(
    word: str, remaining: Iterator[str], supported: Mapping[str, Flag], verb: str
) -> Iterator[tuple[Flag, str]]:
    """Return the flags in one word; `-it` contains two."""
    if word.startswith("--"):
        name, equals, text = word[2:].partition("=")
        # `supported` also has the short letters, but `--n` must not mean `-n`.
        flag = supported.get(name) if len(name) > 1 else None
        if flag is None and len(name) > 1 and is_real(verb, name):
            raise _unsupported_flag_error(f"--{name}", verb)
        if flag is None:
            raise _unknown_flag_error(f"unknown flag: --{name}", name, supported, verb)
        yield flag, _read_flag_value(flag, f"--{name}", text if equals else None, remaining, verb)
        return
    letters = word[1:]
    while letters:
        flag = supported.get(letters[0])
        if flag is None and is_real(verb, letters[0]):
            raise _unsupported_flag_error(f"-{letters[0]}", verb)
        if flag is None:
            raise _unknown_flag_error(
                f"unknown shorthand flag: '{letters[0]}' in -{word[1:]}", "", supported, verb
            )
        letters = letters[1:]
        # The rest of the word is a value (`-nshop`, `-n=shop`), or else more flags (`-it`).
        has_inline_value = letters and (flag.takes or letters.startswith("="))
        value = letters.removeprefix("=") if has_inline_value else None
        yield flag, _read_flag_value(flag, f"-{flag.short}, --{flag.name}", value, remaining, verb)
        if value is not None:
            return


def _unsupported_flag_error(flag: str, verb: str) -> CommandError:
    return CommandError(
        f"the built-in kubectl does not support {flag}, although the real kubectl {verb} does"
        f"\nSee 'kubectl {verb} --help' for the flags that work here."
    )


def _unknown_flag_error(
    problem: str, name: str, supported: Mapping[str, Flag], verb: str
) -> CommandError:
    suggestion = nearest(name, [flag for flag in supported if len(flag) > 1]) if name else ""
    hint = f"; did you mean --{suggestion}?" if suggestion else ""
    return CommandError(f"{problem}{hint}\nSee 'kubectl {verb} --help' for usage.")


def _read_flag_value(
    flag: Flag, label: str, inline_value: str | None, remaining: Iterator[str], verb: str
) -> str:
    """Return the checked value of a flag. If it needs one and has no `inline_value`, consume the
    next of the `remaining` words.
    """
    help_ = f"\nSee 'kubectl {verb} --help' for usage."
    if inline_value is None and (flag.bare or not flag.takes):
        return flag.bare or "true"
    value = next(remaining, "") if inline_value is None else inline_value
    if inline_value is None and not value:
        name = (
            f"'{flag.short}' in -{flag.short}"
            if label.startswith("-") and not label.startswith("--")
            else label
        )
        raise CommandError(f"flag needs an argument: {name}{help_}")
    problem = ""
    if flag.takes == "=#" and not re.fullmatch(r"[+-]?\d+", value):
        problem = f'strconv.ParseInt: parsing "{value}": invalid syntax'
    elif flag.takes == "=#" and (len(value) > 20 or not -(2**63) <= int(value) < 2**63):
        problem = f'strconv.ParseInt: parsing "{value}": value out of range'
    elif not flag.takes and value not in {"true", "false"}:
        problem = f'strconv.ParseBool: parsing "{value}": invalid syntax'
    if problem:
        names = f"-{flag.short}, --{flag.name}" if flag.short else f"--{flag.name}"
        raise CommandError(f'invalid argument "{value}" for "{names}" flag: {problem}{help_}')
    return value
