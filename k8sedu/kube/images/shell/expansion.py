"""The expansion of a word before a command receives it: variables, `$(date)`, `$((i + 1))` and
quotation marks.

    echo "$i: $(date)"      one word that contains spaces
    echo $NAMES             one word for each word in the variable
    echo '$i'               exactly as written

Source: POSIX, "Shell Command Language", 2.2 and 2.6; GNU Bash manual, "Brace Expansion" and
"Arrays".
Left out: replacements (`${name/a/b}`), substrings (`${name:1:2}`), and `$'…'`.
"""

import ast
import operator
import re
from collections.abc import Callable, Iterator, Mapping, MutableMapping
from fnmatch import fnmatchcase
from typing import Any, NamedTuple

from k8sedu.kube.images.shell.script_dialects import FailureError
from k8sedu.kube.images.shell.script_tokens import SMALL_SHELLS, UnknownFormError, skip

NAME = re.compile(r"\$([A-Za-z_]\w*|[?#$@*!0-9])")
"""A variable without braces: `$HOME`, `$1` or `$?`."""
BRACES = re.compile(
    r"\$\{(#?)([A-Za-z_]\w*|[?@*#]|\d+)(?:\[(.+?)\])?(?:(:?[-=?+]|##?|%%?)(.*))?\}", re.DOTALL
)
"""`${#name[index]:-word}`. Its groups are `#`, the name, the index, the operator and the word."""
ITEMS = re.compile(r'"\$\{\w+\[@\]\}"')
"""All items of an array. An array is stored as one string, so its items cannot contain spaces."""
SEQUENCE = re.compile(r"\{(-?\d+)\.\.(-?\d+)\}")
"""`{1..5}`, the only brace expansion that is supported."""
CHOICES = re.compile(r"(?<!\$)\{[^{}]*(?:,|\.\.)[^{}]*\}")
"""Any brace expansion, such as `{a,b}` or `{a..z}`."""
QUOTED = re.compile(r"""\\.|'[^']*'|"(?:[^"\\]|\\.)*"|\$\(.*\)""", re.DOTALL)
"""The parts of a word in which braces are not expanded: escapes, quoted strings and `$(…)`."""
MAX_SEQUENCE_LENGTH = 100_000
"""The maximum number of words in a sequence such as `{1..5}`, as for `seq`."""
ARITHMETIC_ASSIGNMENT = re.compile(
    r"\s*(?:(\+\+|--)\s*([A-Za-z_]\w*)|([A-Za-z_]\w*)\s*(\+\+|--|[-+*/%]?=(?!=))\s*(.*))\s*",
    re.DOTALL,
)
"""Arithmetic that changes a variable: `++i` in two groups, or `i++` and `i += 2` in three more."""
SPECIAL = frozenset("$`'\"\\{*?[~")
"""A word without these characters does not change."""
WILD = re.compile(r"[*?[]")
"""The characters that make a word a pattern for file names."""
type Piece = tuple[str, bool, bool]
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
        return [str(number) for number in range(first, last + step, step)[:MAX_SEQUENCE_LENGTH]]
    if has_braces and CHOICES.search(QUOTED.sub("", word)):
        scope.tell(f'this simulation does not expand the braces in "{word}", as bash does')
    return [path for pieces in _split_fields(word, scope) for path in _expand_glob(pieces, scope)]


def _split_fields(word: str, scope: Scope) -> Iterator[list[tuple[str, bool]]]:
    """Split a word at the spaces in unquoted values. Yield the strings that make up each new word,
    and whether they were quoted.
    """
    current: list[tuple[str, bool]] = []
    separators = scope.variables.get("IFS", " \t\n")
    for text, is_splittable, is_quoted in _expand_pieces(word, scope):
        parts = (
            re.split(f"[{re.escape(separators)}]", text) if is_splittable and separators else [text]
        )
        # Unlike spaces, a separator such as the comma in `a,,b` delimits empty fields.
        if separators.strip() and "" in parts[:-1]:
            scope.tell("this simulation drops the empty fields when it splits a value at IFS")
        for number, part in enumerate(parts):
            # The first part continues the current word; each later one follows a separator.
            if number and current:
                yield current
                current = []
            if part or not is_splittable:
                current.append((part, is_quoted))
    if current:
        yield current


def text_of(word: str, scope: Scope) -> str:
    """Expand a word without splitting it, as for the value of a variable or the name of a file."""
    return "".join(text for text, _, _ in _expand_pieces(word, scope))


def document_of(word: str, scope: Scope) -> str:
    """Return the text of a here-document. The tokenizer has put a marker before it: `'` if it is
    taken literally, and `"` if it is expanded.
    """
    return (
        word[1:]
        if word[0] == "'"
        else "".join(_expand_double_quoted(word[1:], scope, escaped="$`\\\n"))
    )


def arguments_of(variables: Mapping[str, str]) -> list[str]:
    """Return `$1`, `$2` and so on."""
    return [variables.get(str(index + 1), "") for index in range(int(variables.get("#", "0")))]


def pattern_of(word: str, scope: Scope) -> str:
    """Expand a pattern. Quoted characters match only themselves.

    >>> pattern_of('"$A"*', Scope({"A": "a?"}, run=str))
    'a[?]*'
    """
    parts = []
    position = 0
    while position < len(word):
        name = NAME.match(word, position)
        end = name.end() if name else skip(word, position)
        text = text_of(word[position:end], scope)
        parts.append(re.sub(r"[*?[]", r"[\g<0>]", text) if word[position] in "'\"\\" else text)
        position = end
    return "".join(parts)


def _trim_pattern(value: str, trim_operator: str, pattern: str) -> str:
    """Remove the shortest (`#`) or longest (`##`) prefix that matches, or such a suffix (`%`).

    >>> _trim_pattern("web-db-2", "##", "*-"), _trim_pattern("web-db-2", "%", "-*")
    ('2', 'web-db')
    """
    positions = range(len(value) + 1)
    # Splitting from the left finds the shortest prefix, or the longest suffix, first.
    for position in positions if trim_operator in {"#", "%%"} else reversed(positions):
        prefix = value[:position]
        suffix = value[position:]
        removed, remainder = (prefix, suffix) if trim_operator[0] == "#" else (suffix, prefix)
        if fnmatchcase(removed, pattern):
            return remainder
    return value


def _expand_glob(pieces: list[tuple[str, bool]], scope: Scope) -> list[str]:
    """Return the files that match a pattern such as `*.log` or `/etc/*/config`, or the word itself
    if there are none. Quoted characters match only themselves.
    """
    word = "".join(text for text, _ in pieces)
    if not WILD.search(word) or not any(WILD.search(text) for text, quoted in pieces if not quoted):
        return [word]
    # Brackets make a wildcard literal: a quoted `*` becomes `[*]`.
    pattern = "".join(WILD.sub(r"[\g<0>]", text) if quoted else text for text, quoted in pieces)
    parts = pattern.split("/")
    first_wildcard = next(index for index, part in enumerate(parts) if WILD.search(part))
    # Descend one level for each part. Until the end, every path keeps a final slash.
    paths = ["".join(f"{part}/" for part in parts[:first_wildcard])]
    for part in parts[first_wildcard:]:
        paths = [
            f"{path}{name}/" for path in paths for name in _list_matching_names(path, part, scope)
        ]
    return [path[:-1] for path in paths] or [word]


def _list_matching_names(folder: str, pattern: str, scope: Scope) -> list[str]:
    """Return the names in a folder that match. Only a dot matches the dot of a hidden name."""
    names = scope.names(folder.rstrip("/") or folder or ".")
    if pattern in {"", ".", ".."}:
        return [pattern] if names else []
    return [
        name
        for name in names
        if fnmatchcase(name, pattern) and (pattern[0] == "." or name[0] != ".")
    ]


def _expand_pieces(word: str, scope: Scope) -> Iterator[Piece]:
    """Expand each part of a word, and yield it as `(text, is_splittable, is_quoted)`."""
    position = 0
    if word[:2] in {"~", "~/"}:
        yield scope.variables.get("HOME", "~"), False, True
        position = 1
    while position < len(word):
        end = skip(word, position)
        if word[position] == "'":
            yield word[position + 1 : end - 1], False, True
        elif word[position] == '"':
            yield "".join(_expand_double_quoted(word[position + 1 : end - 1], scope)), False, True
        elif word[position] == "\\":
            yield word[position + 1 : end], False, True
        elif word[position] in "$`":
            if word.startswith("$'", position) and scope.dialect != "dash":
                scope.tell("this simulation does not support $'…', and keeps its text as it is")
            value, end = _expand_substitution(word, position, scope)
            yield value, True, False
        else:
            yield word[position:end], False, False
        position = end


def _expand_double_quoted(text: str, scope: Scope, escaped: str = '$`"\\\n') -> Iterator[str]:
    """Expand the text between double quotation marks. A backslash protects the characters in
    `escaped`.
    """
    position = 0
    while position < len(text):
        if text[position] in "$`":
            value, position = _expand_substitution(text, position, scope)
            yield value
        elif text[position] == "\\" and text[position + 1 : position + 2] in set(escaped):
            # A backslash before a newline joins two lines.
            yield text[position + 1].replace("\n", "")
            position += 2
        else:
            yield text[position]
            position += 1


def _expand_substitution(text: str, position: int, scope: Scope) -> tuple[str, int]:
    """Return the value of the `$…` that begins here, and the position where it ends."""
    if text.startswith("$((", position):
        end = skip(text, position)
        return str(calculate(text[position + 3 : end - 2], scope)), end
    if text.startswith("$(", position) or text[position] == "`":
        end = skip(text, position)
        opener = "$(" if text[position] == "$" else "`"
        script = text[position + len(opener) : end - 1]
        # `$(< file)` is short for `$(cat < file)`
        script = f"cat {script}" if script.lstrip().startswith("<") else script
        return scope.run(script).rstrip("\n"), end
    if text.startswith("${", position):
        end = skip(text, position)
        return _expand_parameter(text[position:end], scope), end
    match = NAME.match(text, position)
    if match is None:
        return text[position], position + 1
    return scope.value(match[1]) or "", match.end()


def _expand_parameter(text: str, scope: Scope) -> str:
    """Return the value of `${…}`."""
    match = BRACES.fullmatch(text)
    if match is None:
        # `${a.b}` and `${a b}` are errors in every shell. Other forms may be valid, except in dash.
        is_malformed = scope.dialect == "dash" or re.match(r"\$\{\w*[. ]", text)
        raise FailureError("substitution", text) if is_malformed else UnknownFormError(text)
    is_length, name, subscript, modifier, operand = match.groups()
    if subscript and scope.dialect in SMALL_SHELLS:  # these shells have no arrays
        raise FailureError("substitution", text)
    value = scope.value(name, is_needed=modifier is None)
    if subscript is not None:
        items = (value or "").split()
        if subscript not in "@*":
            index = calculate(subscript, scope)
            value = items[index] if index < len(items) else ""
        elif is_length:
            return str(len(items))
    if modifier is not None:
        value = _apply_operator(name, value, modifier, operand, scope)
    return str(len(value or "")) if is_length else value or ""


def _apply_operator(
    name: str, value: str | None, modifier: str, operand: str, scope: Scope
) -> str | None:
    """Apply an operator such as `:-` or `##`. With a colon, an empty value counts as missing."""
    is_missing = value is None or (value == "" and modifier.startswith(":"))
    if modifier[0] in "#%":
        value = _trim_pattern(value or "", modifier, pattern_of(operand, scope))
    elif modifier[-1] == "+":  # ${name:+alternative}
        value = "" if is_missing else text_of(operand, scope)
    elif is_missing:  # ${name:-default}
        value = _expand_default(operand, scope)
        if modifier[-1] == "?":  # ${name:?error message}
            raise FailureError("required", name, value or "parameter not set")
        if modifier[-1] == "=":  # ${name:=default}
            scope.variables[name] = value
    return value


def _expand_default(word: str, scope: Scope) -> str:
    """Expand the word after `:-`. What its quotation marks mean depends on those around `${…}`."""
    value = text_of(word, scope)
    if "'" in word or ('"' in word and " " in value):
        scope.tell(f"this simulation drops the quotation marks in the default value {word}")
    return value


# -- numbers ---------------------------------------------------------------------------------------

ARITHMETIC_OPERATORS: dict[type[Any], Callable[[int, int], Any]] = {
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
    assignment = ARITHMETIC_ASSIGNMENT.fullmatch(text)
    if assignment is not None:
        prefix_operator, prefixed_name, variable, trailing_operator, operand = assignment.groups()
        if scope.dialect == "dash" and (prefix_operator or trailing_operator in {"++", "--"}):
            scope.tell('this simulation accepts ++ and --, which the real "sh" of this image lacks')
        return _assign_variable(
            scope,
            prefixed_name or variable,
            prefix_operator or trailing_operator,
            operand or "",
            is_prefix=bool(prefix_operator),
        )
    # Translate the logical operators, so that Python's parser can read the expression.
    expanded = "".join(_expand_double_quoted(text, scope))
    source = expanded.replace("&&", " and ").replace("||", " or ").strip() or "0"
    source = re.sub(r"!(?!=)", " not ", source)
    try:
        number = _evaluate_node(ast.parse(source, mode="eval").body, scope)
        return (number + 2**63) % 2**64 - 2**63  # integers have 64 bits, as in a real shell
    except FailureError:  # a ValueError, too, which the next clause must not replace
        raise
    except SyntaxError, ValueError:
        raise UnknownFormError(f"(({text}))") from None
    except ZeroDivisionError:
        raise FailureError("zero", text) from None


def _assign_variable(
    scope: Scope, name: str, assignment_operator: str, operand: str, *, is_prefix: bool
) -> int:
    old = calculate(scope.variables.get(name, "0"), scope)
    if assignment_operator in {"++", "--"}:
        changed = old + (1 if assignment_operator == "++" else -1)
        scope.variables[name] = str(changed)
        return changed if is_prefix else old
    # `i += 2` becomes `7 + (2)` if i is 7.
    changed = calculate(
        f"{old} {assignment_operator[0]} ({operand})" if assignment_operator != "=" else operand,
        scope,
    )
    scope.variables[name] = str(changed)
    return changed


def _evaluate_node(node: ast.expr, scope: Scope) -> int:
    if isinstance(node, ast.Constant) and isinstance(node.value, int):
        return node.value
    if isinstance(node, ast.Name):
        return calculate(scope.value(node.id, is_needed=False) or "0", scope)
    if isinstance(node, ast.BinOp) and type(node.op) in ARITHMETIC_OPERATORS:
        return int(
            ARITHMETIC_OPERATORS[type(node.op)](
                _evaluate_node(node.left, scope), _evaluate_node(node.right, scope)
            )
        )
    if (
        isinstance(node, ast.Compare)
        and len(node.ops) == 1
        and type(node.ops[0]) in ARITHMETIC_OPERATORS
    ):
        return int(
            ARITHMETIC_OPERATORS[type(node.ops[0])](
                _evaluate_node(node.left, scope), _evaluate_node(node.comparators[0], scope)
            )
        )
    if isinstance(node, ast.UnaryOp):
        value = _evaluate_node(node.operand, scope)
        results = {ast.Not: int(not value), ast.USub: -value, ast.Invert: ~value}
        return results.get(type(node.op), value)
    if isinstance(node, ast.BoolOp):
        values = [bool(_evaluate_node(operand, scope)) for operand in node.values]
        return int(all(values) if isinstance(node.op, ast.And) else any(values))
    raise ValueError(node)
