"""Translate the command lines of `etcdctl` into the short commands of `etcd.commands`.

Source: etcd 3.5, etcdctl README (put, get, del, txn, compaction, watch, lease, defrag).
Left out: options that the short commands lack, such as `--limit`. They are rejected by name.
"""

import re
import shlex
from contextlib import suppress

from k8sedu.errors import K8sEduError
from k8sedu.etcd.commands import CommandError, parse, words_of
from k8sedu.language import Words, say
from k8sedu.sim.grammar import strip_point
from k8sedu.sim.settings import whole_number_rule

_PROGRAM = r"(?:ETCDCTL_API=3\s+)?etcdctl\b"
_COMPARE = re.compile(r'(\w+)\(("(?:[^"\\]|\\.)*")\)\s*(!=|[=<>])\s*(.+)')
"""A condition of etcdctl, `mod("key") = "2"`: target, quoted key, operator and operand."""
_LOOKS_LIKE_ETCDCTL = re.compile(rf"{_PROGRAM}|(?:del|compaction|lease)\b|.*\s--\w")
"""A line that begins with `etcdctl` or with a verb that only it has, or contains an `--option`."""
_TXN = re.compile(rf"(?:{_PROGRAM}\s+)?txn(?:[ \t]+(?:-i|--interactive))?[ \t]*(?=<<|\n|$)")
"""The beginning of a transaction that reads its standard input, such as `etcdctl txn -i`."""
_ONE_LINE_TXN = re.compile(rf"(?:{_PROGRAM}\s+)?txn[ \t]+(?=(?:if|then)\s)")
"""The `txn` of `txn if … then …`."""
_QUOTED_WORD = re.compile(r"""(?:"(?:[^"\\]|\\.)*"|'[^']*'|\S)+""")
"""A word as in a shell: a space inside quotes does not end it."""
_SHORT_COMPARE = re.compile(r'(\w+)\s+("(?:[^"\\]|\\.)*"|[^\s=!<>]+)\s*(!=|[=<>])\s*(.+)')
"""A condition of a short command, `mod key = 2`, with the same groups as `_COMPARE`."""
_QUOTED_INPUT = re.compile(r"<<<\s*'(.*)'", re.DOTALL)
"""Captures the text of `<<< 'text'`."""
_HERE_DOCUMENT = re.compile(r"<<-?\s*['\"]?(\w+)['\"]?[ \t]*\n(.*?)\s*\1", re.DOTALL)
"""Captures the delimiter and the text of `<<EOF`, lines of text, `EOF`."""
_TARGETS = {
    "c": "create",
    "create_revision": "create",
    "m": "mod",
    "mod_revision": "mod",
    "val": "value",
    "ver": "version",
}
_VERBS = {
    "del": "delete",
    "compaction": "compact",
    "lease grant": "grant",
    "lease revoke": "revoke",
    "lease keep-alive": "keep_alive",
    "lease timetolive": "time_to_live",
}
_OPTIONS = {
    "put": ("--lease",),
    "get": ("--prefix", "--rev", "--consistency", "--print-value-only"),
    "delete": ("--prefix",),
    "watch": ("--prefix", "--rev"),
    "compact": ("--physical",),
    "keep_alive": ("--once",),
    "time_to_live": ("--keys",),
}
_WITH_VALUE = ("--lease", "--rev", "--consistency")


def short_form(command: str) -> str:
    """Return a command of `etcdctl` as a short command. Any other text is returned unchanged.

    >>> short_form("etcdctl get /pods/ --prefix --rev=5")
    'get /pods/ prefix at 5'

    >>> short_form("grant 7 2m")
    'grant 7 120'

    A transaction on one line may mix both syntaxes:

    >>> short_form("txn if create_revision /lock == 0 then put /lock me --lease=7")
    'txn if create /lock = 0 then put /lock me lease 7'

    Raises:
        CommandError: the command is for `etcdctl`, but is invalid or has an unsupported option.
    """
    text = command.strip()
    # A short `grant ID TTL` needs translating only if its TTL is not a plain number.
    if (grant := re.fullmatch(r"(grant\s+\S+)\s+(.+)", text)) and not grant[2].isdecimal():
        with suppress(K8sEduError):
            read_integer = whole_number_rule()  # also converts a unit, as in "2m"
            return f"{grant[1]} {read_integer('ttl_s', grant[2])}"
    # Any other valid short command stays as it is.
    with suppress(CommandError):
        parse(text)
        return command
    try:
        short = _translate_command(text)
    except ValueError as error:
        # The only other errors are those of `shlex`, about quotation marks and backslashes.
        unclosed = Words(str(error), "引号或转义不完整")
        reason = error.words if isinstance(error, CommandError) else unclosed
        message = say(
            "invalid command {t!r}: {why}.", "命令 {t!r} 无效：{why}。", t=text, why=reason
        )
        raise CommandError(message) from None
    return command if short is None else short


def _translate_command(text: str) -> str | None:
    """Return the short command, or None if the text does not look like one for etcdctl."""
    if start := _TXN.match(text):
        return _translate_txn(_extract_stdin(text[start.end() :]))
    if start := _ONE_LINE_TXN.match(text):
        return _translate_one_line_txn(text[start.end() :])
    if _COMPARE.match(text):
        return _translate_txn(text)
    return _translate_request(text) if _LOOKS_LIKE_ETCDCTL.match(text) else None


def _translate_one_line_txn(text: str) -> str:
    """Translate `if … then … else …`, whose conditions and requests are in either syntax."""
    clauses: list[tuple[str, list[str]]] = []
    for word in _QUOTED_WORD.findall(text):
        if word in ("if", "and", "then", "else"):
            clauses.append((word, []))
        else:
            _, clause_words = clauses[-1]
            clause_words.append(word)
    pieces = ["txn"]
    is_condition = True
    for keyword, words in clauses:
        if keyword == "then":
            is_condition = False
        translate = _normalize_condition if is_condition else _normalize_request
        pieces += [keyword, translate(" ".join(words))]
    return " ".join(pieces)


def _normalize_condition(text: str) -> str:
    """Translate a condition. `==` is what a Python programmer writes for `=`."""
    # Replace only a `==` that is the first equals sign outside quotes.
    line = re.sub(r'^((?:"[^"]*"|[^"=])*)==', r"\1=", text)
    if _COMPARE.match(line):
        return _translate_condition(line)
    short = _SHORT_COMPARE.fullmatch(line)
    if not short:
        raise _make_condition_error(text, "mod KEY = 2")
    target, key, operator, operand = short.groups()
    return f"{_TARGETS.get(target, target)} {key} {operator} {words_of(*shlex.split(operand))}"


def _make_condition_error(text: str, example: str) -> CommandError:
    english = f"got {text!r}, expected a condition such as {example}"
    return CommandError(Words(english, f"{text!r} 不是条件，条件的写法如 {example}"))


def _normalize_request(text: str) -> str:
    return _translate_request(text) if _LOOKS_LIKE_ETCDCTL.match(text) else text


def _extract_stdin(text: str) -> str:
    """Return what a shell passes to `etcdctl txn` on its standard input."""
    if quoted := _QUOTED_INPUT.fullmatch(text):
        return quoted[1]
    document = _HERE_DOCUMENT.fullmatch(text)
    return document[2] if document else text.removeprefix("\n")


def _translate_txn(text: str) -> str:
    """Translate conditions, success requests and failure requests. An empty line ends each part."""
    parts: list[list[str]] = [[]]
    for line in map(str.strip, text.rstrip().splitlines()):
        if line:
            parts[-1].append(line)
        else:
            parts.append([])
    if len(parts) not in (2, 3):
        raise CommandError(
            Words(
                "expected conditions, an empty line and requests, or 'txn if … then …' on one line",
                "应依次写出条件、一个空行和请求，或者写成一行 'txn if … then …'",
            )
        )
    conditions = " and ".join(map(_translate_condition, parts[0]))
    branches = " else ".join(" and ".join(map(_translate_request, part)) for part in parts[1:])
    return f"txn if {conditions} then {branches}" if conditions else f"txn then {branches}"


def _translate_condition(line: str) -> str:
    match = _COMPARE.fullmatch(line)
    if not match:
        raise _make_condition_error(line, 'mod("key") = "2"')
    target, key, operator, operand = match.groups()
    value = words_of(*shlex.split(operand))
    if target == "lease":
        value = _convert_lease_id(value)
    return f"{_TARGETS.get(target, target)} {words_of(*shlex.split(key))} {operator} {value}"


def _translate_request(line: str) -> str:
    arguments, options = _split_options(shlex.split(re.sub(f"^{_PROGRAM}", "", line)))
    # The names of the lease commands have two words, such as `lease grant`.
    name_length = 2 if arguments[:1] == ["lease"] else 1
    name = " ".join(arguments[:name_length])
    arguments = arguments[name_length:]
    verb = _VERBS.get(name, name)
    for option in options:
        if option not in _OPTIONS.get(verb, ()):
            english = f"the model does not support the option {option} of {name}"
            raise CommandError(Words(english, f"模型不支持 {name} 的 {option} 选项"))
    if verb in ("get", "delete", "watch") and len(arguments) == 2:
        # etcdctl's second key is the end of a range.
        arguments.insert(1, "to")
    elif verb == "grant":
        arguments.insert(0, "0")  # with the ID 0, the server chooses one
    elif verb in ("revoke", "keep_alive", "time_to_live"):
        arguments = [_convert_lease_id(argument) for argument in arguments]
    return words_of(verb, *arguments, *_translate_options(verb, options))


def _split_options(words: list[str]) -> tuple[list[str], dict[str, str]]:
    """Separate the arguments from the options, which may appear anywhere before `--`."""
    arguments: list[str] = []
    options: dict[str, str] = {}
    remaining = iter(words)
    for word in remaining:
        name, equals, value = word.partition("=")
        if word == "--":
            arguments.extend(remaining)
        elif not word.startswith("-"):
            arguments.append(word)
        elif name in _WITH_VALUE and not equals:
            options[name] = next(remaining, "")
        else:
            options[name] = value
    return arguments, options


def _translate_options(verb: str, options: dict[str, str]) -> list[str]:
    words = ["prefix"] if options.get("--prefix") in ("", "true") else []
    if "--rev" in options:
        words += ["from" if verb == "watch" else "at", options["--rev"]]
    if "--lease" in options:
        words += ["lease", _convert_lease_id(options["--lease"])]
    consistency = options.get("--consistency", "l")  # linearizable or serializable
    if consistency not in ("l", "s"):
        english = f"got the consistency {consistency!r}, expected l or s"
        raise CommandError(Words(english, f"一致性级别是 {consistency!r}，应为 l 或 s"))
    return [*words, "serializable"] if consistency == "s" else words


def _convert_lease_id(text: str) -> str:
    """Convert a lease ID from etcdctl's hexadecimal to the decimal of the short commands."""
    if not re.fullmatch(r"[0-9a-fA-F]+", strip_point(text)):
        english = f"got the lease ID {text!r}, expected a hexadecimal number"
        raise CommandError(Words(english, f"租约 ID 是 {text!r}，应为十六进制数"))
    return str(int(strip_point(text), 16))
