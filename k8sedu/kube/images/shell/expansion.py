"""The expansion of a word before a command receives it: variables, `$(date)`, `$((i + 1))` and
quotation marks.

    echo "$i: $(date)"      one word that contains spaces
    echo $NAMES             one word for each word in the variable
    echo '$i'               exactly as written

Source: POSIX, "Shell Command Language", 2.2 and 2.6; GNU Bash manual, "Brace Expansion" and
"Arrays".
Left out: replacements (`${name/a/b}`), substrings (`${name:1:2}`), and `$'…'`.
"""

from __future__ import annotations

import ast
import operator
import re
from collections.abc import Callable, Iterator, Mapping, MutableMapping
from fnmatch import fnmatchcase
from typing import Any, NamedTuple, TypeAlias

from k8sedu.kube.images.shell.script import SMALL_SHELLS, UnknownFormError, skip
from k8sedu.kube.images.shell.script_dialects import FailureError

NAME = re.compile(r"\$([A-Za-z_]\w*|[?#$@*!0-9])")
BRACES = re.compile(
    r"\$\{(#?)([A-Za-z_]\w*|[?@*#]|\d+)(?:\[(.+?)\])?(?:(:?[-=?+]|##?|%%?)(.*))?\}", re.DOTALL
)
"""`${#name[index]:-word}`. Its groups are `#`, the name, the index, the operator and the word."""
ITEMS = re.compile(r'"\$\{\w+\[@\]\}"')
"""All items of an array. An array is stored as one string, so its items cannot contain spaces."""
SEQUENCE = re.compile(r"\{(-?\d+)\.\.(-?\d+)\}")
CHOICES = re.compile(r"(?<!\$)\{[^{}]*(?:,|\.\.)[^{}]*\}")
QUOTED = re.compile(r"""\\.|'[^']*'|"(?:[^"\\]|\\.)*"|\$\(.*\)""", re.DOTALL)
MOST_NUMBERS = 100_000
"""The maximum number of words in a sequence such as `{1..5}`, as for `seq`."""
STEP = re.compile(
    r"\s*(?:(\+\+|--)\s*([A-Za-z_]\w*)|([A-Za-z_]\w*)\s*(\+\+|--|[-+*/%]?=(?!=))\s*(.*))\s*",
    re.DOTALL,
)
"""Arithmetic that changes a variable: `++i` in two groups, or `i++` and `i += 2` in three more."""
SPECIAL = frozenset("$`'\"\\{*?[~")
"""A word without these characters does not change."""
WILD = re.compile(r"[*?[]")
"""The characters that make a word a pattern for file names."""
Piece: TypeAlias = tuple[str, bool, bool]
"""A string, whether spaces in it split the word into several, and whether it was quoted."""


class Scope(NamedTuple):
    """The variables and files that a word can refer to."""

    variables: MutableMapping[str, str]
    run: Callable[[str], str]
    """Runs a script at once and returns its output."""
    names: Callable[[str], list[str]] = lambda _: []
    """Returns the names in a folder."""
    dialect: str = ""
    is_strict: bool = False
    """Whether a variable that is not set is an error, as after `set -u`."""
    special: Callable[[str], str | None] = lambda _: None
    """Returns the value of a variable that the shell provides itself, such as `RANDOM`."""
    tell: Callable[[str], None] = lambda _: None
    """Receives notices."""

    def value(self, name: str, *, is_needed: bool = True) -> str | None:
        """Return the value of a variable, or None if it is not set."""
        value = self.variables[name] if name in self.variables else self.special(name)
        if value is None and is_needed and self.is_strict:
            raise FailureError("unset", name)
        return value


def expand(word: str, scope: Scope) -> list[str]:
    r"""Return the words that a command receives instead of this word.

    >>> scope = Scope({"i": "2", "LIST": "a b"}, run=lambda text: f"<{text}>\n")
    >>> (
    ...     expand('"$i: $(date)"', scope),
    ...     expand("x$LIST", scope),
    ...     expand("'$i'$((i*2+1))", scope),
    ...     expand("$NOTHING", scope),
    ... )
    (['2: <date>'], ['xa', 'b'], ['$i5'], [])
    >>> expand("{1..3}", scope), expand("${NOTHING:-none}", scope), expand("${#LIST}", scope)
    (['1', '2', '3'], ['none'], ['3'])
    """
    if not SPECIAL.intersection(word):
        return [word]
    if word in {'"$@"', '"${@}"'}:
        return arguments_of(scope.variables)
    if ITEMS.fullmatch(word):
        return text_of(word, scope).split()
    has_braces = "{" in word and scope.dialect not in SMALL_SHELLS
    if has_braces and (numbers := SEQUENCE.fullmatch(word)) is not None:
        first = int(numbers[1])
        last = int(numbers[2])
        step = 1 if first <= last else -1
        return [str(number) for number in range(first, last + step, step)[:MOST_NUMBERS]]
    if has_braces and CHOICES.search(QUOTED.sub("", word)):
        scope.tell(f'this simulation does not expand the braces in "{word}", as bash does')
    return [path for pieces in _fields(word, scope) for path in _matching(pieces, scope)]


def _fields(word: str, scope: Scope) -> Iterator[list[tuple[str, bool]]]:
    """Split a word at the spaces in unquoted values. Yield the strings that make up each new word,
    and whether they were quoted.
    """
    current: list[tuple[str, bool]] = []
    separators = scope.variables.get("IFS", " \t\n")
    for text, divides, is_quoted in _pieces(word, scope):
        parts = re.split(f"[{re.escape(separators)}]", text) if divides and separators else [text]
        if separators.strip() and "" in parts[:-1]:
            scope.tell("this simulation drops the empty fields when it splits a value at IFS")
        for number, part in enumerate(parts):
            if number and current:
                yield current
                current = []
            if part or not divides:
                current.append((part, is_quoted))
    if current:
        yield current


def text_of(word: str, scope: Scope) -> str:
    """Expand a word without splitting it, as for the value of a variable or the name of a file."""
    return "".join(text for text, _, _ in _pieces(word, scope))


def document_of(word: str, scope: Scope) -> str:
    """Return the text of a here-document, which is expanded unless the word begins with `'`."""
    return word[1:] if word[0] == "'" else "".join(_inner(word[1:], scope, escaped="$`\\\n"))


def arguments_of(variables: Mapping[str, str]) -> list[str]:
    """Return `$1`, `$2` and so on."""
    return [variables.get(str(place + 1), "") for place in range(int(variables.get("#", "0")))]


def pattern_of(word: str, scope: Scope) -> str:
    """Expand a pattern. Quoted characters match only themselves.

    >>> pattern_of('"$A"*', Scope({"A": "a?"}, run=str))
    'a[?]*'
    """
    parts = []
    place = 0
    while place < len(word):
        name = NAME.match(word, place)
        end = name.end() if name else skip(word, place)
        text = text_of(word[place:end], scope)
        parts.append(re.sub(r"[*?[]", r"[\g<0>]", text) if word[place] in "'\"\\" else text)
        place = end
    return "".join(parts)


def _trimmed(value: str, sign: str, pattern: str) -> str:
    """Remove the shortest (`#`) or longest (`##`) prefix that matches, or such a suffix (`%`).

    >>> _trimmed("web-db-2", "##", "*-"), _trimmed("web-db-2", "%", "-*")
    ('2', 'web-db')
    """
    places = range(len(value) + 1)
    for place in places if sign in {"#", "%%"} else reversed(places):
        prefix = value[:place]
        suffix = value[place:]
        removed, remainder = (prefix, suffix) if sign[0] == "#" else (suffix, prefix)
        if fnmatchcase(removed, pattern):
            return remainder
    return value


def _matching(pieces: list[tuple[str, bool]], scope: Scope) -> list[str]:
    """Return the files that match a pattern such as `*.log` or `/etc/*/config`, or the word itself
    if there are none. Quoted characters match only themselves.
    """
    word = "".join(text for text, _ in pieces)
    if not WILD.search(word) or not any(WILD.search(text) for text, quoted in pieces if not quoted):
        return [word]
    pattern = "".join(WILD.sub(r"[\g<0>]", text) if quoted else text for text, quoted in pieces)
    parts = pattern.split("/")
    first = next(place for place, part in enumerate(parts) if WILD.search(part))
    paths = ["".join(f"{part}/" for part in parts[:first])]
    for part in parts[first:]:
        paths = [f"{path}{name}/" for path in paths for name in _names(path, part, scope)]
    return [path[:-1] for path in paths] or [word]


def _names(folder: str, pattern: str, scope: Scope) -> list[str]:
    """Return the names in a folder that match. Only a dot matches the dot of a hidden name."""
    names = scope.names(folder.rstrip("/") or folder or ".")
    if pattern in {"", ".", ".."}:
        return [pattern] if names else []
    return [
        name
        for name in names
        if fnmatchcase(name, pattern) and (pattern[0] == "." or name[0] != ".")
    ]


def _pieces(word: str, scope: Scope) -> Iterator[Piece]:
    """Expand each part of a word, and yield it as `(text, is_splittable, is_quoted)`."""
    place = 0
    if word[:2] in {"~", "~/"}:
        yield scope.variables.get("HOME", "~"), False, True
        place = 1
    while place < len(word):
        end = skip(word, place)
        if word[place] == "'":
            yield word[place + 1 : end - 1], False, True
        elif word[place] == '"':
            yield "".join(_inner(word[place + 1 : end - 1], scope)), False, True
        elif word[place] == "\\":
            yield word[place + 1 : end], False, True
        elif word[place] in "$`":
            if word.startswith("$'", place) and scope.dialect != "dash":
                scope.tell("this simulation does not support $'…', and keeps its text as it is")
            value, end = _value(word, place, scope)
            yield value, True, False
        else:
            yield word[place:end], False, False
        place = end


def _inner(text: str, scope: Scope, escaped: str = '$`"\\\n') -> Iterator[str]:
    """Expand the text between double quotation marks. A backslash protects the characters in
    `escaped`.
    """
    place = 0
    while place < len(text):
        if text[place] in "$`":
            value, place = _value(text, place, scope)
            yield value
        elif text[place] == "\\" and text[place + 1 : place + 2] in set(escaped):
            yield text[place + 1].replace("\n", "")
            place += 2
        else:
            yield text[place]
            place += 1


def _value(text: str, place: int, scope: Scope) -> tuple[str, int]:
    """Return the value of the `$…` that begins here, and the position where it ends."""
    if text.startswith("$((", place):
        end = skip(text, place)
        return str(calculate(text[place + 3 : end - 2], scope)), end
    if text.startswith("$(", place) or text[place] == "`":
        end = skip(text, place)
        opener = "$(" if text[place] == "$" else "`"
        script = text[place + len(opener) : end - 1]
        # `$(< file)` is short for `$(cat < file)`
        script = f"cat {script}" if script.lstrip().startswith("<") else script
        return scope.run(script).rstrip("\n"), end
    if text.startswith("${", place):
        end = skip(text, place)
        return _braces(text[place:end], scope), end
    match = NAME.match(text, place)
    if match is None:
        return text[place], place + 1
    return scope.value(match[1]) or "", match.end()


def _braces(text: str, scope: Scope) -> str:
    """Return the value of `${…}`."""
    match = BRACES.fullmatch(text)
    if match is None:
        is_malformed = scope.dialect == "dash" or re.match(r"\$\{\w*[. ]", text)
        raise FailureError("substitution", text) if is_malformed else UnknownFormError(text)
    is_length, name, place, sign, other = match.groups()
    if place and scope.dialect in SMALL_SHELLS:  # these shells have no arrays
        raise FailureError("substitution", text)
    value = scope.value(name, is_needed=sign is None)
    if place is not None:
        listed = (value or "").split()
        if place not in "@*":
            number = calculate(place, scope)
            value = listed[number] if number < len(listed) else ""
        elif is_length:
            return str(len(listed))
    is_missing = value is None or (value == "" and (sign or "").startswith(":"))
    if sign is not None and sign[0] in "#%":
        value = _trimmed(value or "", sign, pattern_of(other, scope))
    elif sign is not None and sign[-1] == "+":
        value = "" if is_missing else text_of(other, scope)
    elif sign is not None and is_missing:
        value = _default(other, scope)
        if sign[-1] == "?":
            raise FailureError("required", name, value or "parameter not set")
        if sign[-1] == "=":
            scope.variables[name] = value
    return str(len(value or "")) if is_length else value or ""


def _default(word: str, scope: Scope) -> str:
    """Expand the word after `:-`. What its quotation marks mean depends on those around `${…}`."""
    value = text_of(word, scope)
    if "'" in word or ('"' in word and " " in value):
        scope.tell(f"this simulation drops the quotation marks in the default value {word}")
    return value


# -- numbers ---------------------------------------------------------------------------------------

SIGNS: dict[type[Any], Callable[[int, int], Any]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Lt: operator.lt,
    ast.LtE: operator.le,
    ast.Gt: operator.gt,
    ast.GtE: operator.ge,
    ast.Eq: operator.eq,
    ast.NotEq: operator.ne,
    # A shell rounds toward zero, unlike Python.
    ast.Div: lambda a, b: abs(a) // abs(b) * (1 if a * b >= 0 else -1),
    ast.Mod: lambda a, b: abs(a) % abs(b) * (1 if a >= 0 else -1),
}


def calculate(text: str, scope: Scope) -> int:
    """Compute the expression in `$((…))` or `((…))` with integers.

    >>> scope = Scope({"i": "7"}, run=str)
    >>> (
    ...     calculate("i / 2 + 1", scope),
    ...     calculate("i++", scope),
    ...     calculate("i += 2", scope),
    ...     scope.variables["i"],
    ... )
    (4, 7, 10, '10')
    """
    step = STEP.fullmatch(text)
    if step is not None:
        before, name, after, sign, other = step.groups()
        if scope.dialect == "dash" and (before or sign in {"++", "--"}):
            scope.tell('this simulation accepts ++ and --, which the real "sh" of this image lacks')
        return _change(scope, name or after, before or sign, other or "", is_prefix=bool(before))
    # Translate the logical operators, so that Python's parser can read the expression.
    expanded = "".join(_inner(text, scope))
    plain = expanded.replace("&&", " and ").replace("||", " or ").strip() or "0"
    plain = re.sub(r"!(?!=)", " not ", plain)
    try:
        number = _number(ast.parse(plain, mode="eval").body, scope)
        return (number + 2**63) % 2**64 - 2**63  # integers have 64 bits, as in a real shell
    except FailureError:
        raise
    except (SyntaxError, ValueError):
        raise UnknownFormError(f"(({text}))") from None
    except ZeroDivisionError:
        raise FailureError("zero", text) from None


def _change(scope: Scope, name: str, sign: str, other: str, *, is_prefix: bool) -> int:
    old = calculate(scope.variables.get(name, "0"), scope)
    if sign in {"++", "--"}:
        changed = old + (1 if sign == "++" else -1)
        scope.variables[name] = str(changed)
        return changed if is_prefix else old
    changed = calculate(f"{old} {sign[0]} ({other})" if sign != "=" else other, scope)
    scope.variables[name] = str(changed)
    return changed


def _number(node: ast.expr, scope: Scope) -> int:
    if isinstance(node, ast.Constant) and isinstance(node.value, int):
        return node.value
    if isinstance(node, ast.Name):
        return calculate(scope.value(node.id, is_needed=False) or "0", scope)
    if isinstance(node, ast.BinOp) and type(node.op) in SIGNS:
        return int(SIGNS[type(node.op)](_number(node.left, scope), _number(node.right, scope)))
    if isinstance(node, ast.Compare) and len(node.ops) == 1 and type(node.ops[0]) in SIGNS:
        return int(
            SIGNS[type(node.ops[0])](_number(node.left, scope), _number(node.comparators[0], scope))
        )
    if isinstance(node, ast.UnaryOp):
        value = _number(node.operand, scope)
        results = {ast.Not: int(not value), ast.USub: -value, ast.Invert: ~value}
        return results.get(type(node.op), value)
    if isinstance(node, ast.BoolOp):
        values = [bool(_number(node_value, scope)) for node_value in node.values]
        return int(all(values) if isinstance(node.op, ast.And) else any(values))
    raise ValueError(node)
