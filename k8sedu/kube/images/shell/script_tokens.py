"""Splits the text of a shell script into words and operators.

Source: POSIX, "Shell Command Language", 2.2 and 2.3.
"""

import re
from collections.abc import Iterator

from k8sedu.errors import K8sEduError

SIGN = re.compile(r"\n|;;|;|&&|\|\||&>>?|[012]?>&[012]|[012]?>>?|<<[<-]?|<|\||&|\(|\)")
"""An operator: a separator (`;`, `&&`, `|`), a redirection (`>>`, `2>&1`), or a parenthesis."""
UNKNOWN_SIGN = re.compile(r"[3-9]>|\d<|[<>]\(|<[&>]|[12]?>&(?![12])|0>|>\||\|&|;;?&")
"""An operator of real shells that is not supported, such as `3>`, `<(`, `>|` or `|&`."""
SMALL_SHELLS = {"ash", "dash"}
"""The shells without arrays, `((…))`, `<<<`, `+=` and `{1..5}`."""
ARRAY = re.compile(r"\w+\+?=(?=\()")
"""The `names=` in `names=(a b)`."""
HERE = "<<"
"""The operator of a here-document. The word after it is the document, preceded by `'` if it is
taken literally, and otherwise by `"`.
"""
DOCUMENT = re.compile(r"<<(-?)[ \t]*([^\s;&|<>()]+)")
"""The start of a here-document, such as `<<-EOF`. Its groups are the hyphen and the delimiter."""
BREAKS = " \t\n;&|<>()"
"""The characters that end a word."""
BLANKS = " \t\n"
"""The characters that end a word within `[[ … ]]`."""


class ScriptError(K8sEduError, ValueError):
    """Raised when a script has a syntax error."""


class IncompleteError(ScriptError):
    """Raised when a script ends too early, so that a shell waits for more lines."""


class UnknownFormError(ScriptError):
    """Raised when a script is valid in a real shell but not supported here."""


def tokens(text: str, dialect: str = "") -> Iterator[str]:
    r"""Return the words and operators of a script.

    >>> list(tokens('echo "a; $(date)">>/log 2>&1  # at last'))
    ['echo', '"a; $(date)"', '>>', '/log', '2>&1']
    """
    position = 0
    in_condition = False  # within `[[ … ]]`, operators are words
    while position < len(text):
        if text[position] in (" \t\r\n" if in_condition else " \t\r"):
            position += 1
        elif text.startswith("\\\n", position):
            position += 2
        elif text[position] == "#":
            # A comment ends with its line, or with the text.
            position = (text + "\n").index("\n", position)
        elif not in_condition and (match := DOCUMENT.match(text, position)):
            document, text = _extract_here_document(text, match, may_be_open=bool(dialect))
            yield from (HERE, document)
            position = match.end()
        elif in_condition:
            end = _find_word_end(text, position, BLANKS)
            if text.startswith("]]", position):
                end = position + 2
            token = text[position:end]
            # Quote an operator such as `&&`, so that the parser takes it for a word.
            yield f"'{token}'" if SIGN.fullmatch(token) else token
            in_condition = token != "]]"
            position = max(end, position + 1)
        else:
            end = _find_token_end(text, position, dialect)
            token = text[position:end]
            yield token
            in_condition = token == "[[" and dialect != "dash"
            position = max(end, position + 1)


def _find_token_end(text: str, position: int, dialect: str) -> int:
    if unknown := UNKNOWN_SIGN.match(text, position):
        raise UnknownFormError(f'"{unknown[0]}"')
    is_small_shell = dialect in SMALL_SHELLS
    if dialect == "dash" and text.startswith("&>", position):
        # dash reads `&` and then `>`, so the command runs in the background and keeps its output.
        return position + 1
    # bash reads `((i++))` and `names=(a b)` as one word each. In the small shells, their
    # parentheses are operators.
    if (operator := SIGN.match(text, position)) and (
        is_small_shell or not text.startswith("((", position)
    ):
        return operator.end()
    array = ARRAY.match(text, position) if is_small_shell else None
    return array.end() if array else _find_word_end(text, position, BREAKS)


def _extract_here_document(
    text: str, match: re.Match[str], *, may_be_open: bool
) -> tuple[str, str]:
    """Return the document that begins on the next line, and the script without it. With
    `may_be_open`, a document without its closing delimiter extends to the end of the script.
    """
    begin = _find_word_end(text, match.end(), "\n") + 1
    strips_tabs, delimiter = match.groups()
    end_word = re.sub(r"['\"\\]", "", delimiter)
    lines = text[begin:].split("\n")
    stripped_lines = [line.lstrip("\t") for line in lines] if strips_tabs else lines
    if end_word in stripped_lines:
        count = stripped_lines.index(end_word)
    elif may_be_open:
        count = len(stripped_lines) if stripped_lines[-1] else len(stripped_lines) - 1
    else:
        raise IncompleteError(f'syntax error: unexpected end (expecting "{end_word}")')
    # A quoted delimiter, as in <<'EOF', turns expansion off; see `HERE` for this marker.
    quote = '"' if end_word == delimiter else "'"
    document = quote + "".join(f"{line}\n" for line in stripped_lines[:count])
    return document, text[:begin] + "\n".join(lines[count + 1 :])


def _find_word_end(text: str, position: int, breaks: str) -> int:
    while position < len(text) and (text[position] not in breaks or _is_in_word(text, position)):
        position = skip(text, position)
    return position


def _is_in_word(text: str, position: int) -> bool:
    """Return whether a parenthesis belongs to a word, as in `((i++))` or `names=(a b)`."""
    return text.startswith("((", position) or (
        text[position] == "(" and text[position - 1 : position] == "="
    )


def skip(text: str, place: int) -> int:
    """Return the end of the character, the quoted string or the part in parentheses that begins
    here.

    >>> [skip(text, 0) for text in ("ab", "'a b'c", "$(echo ')' )d", "${A:-b}c")]
    [1, 5, 12, 7]
    """
    if text[place] == "\\":
        return min(place + 2, len(text))
    if text[place] == "'":
        closing_quote = text.find("'", place + 1)
        if closing_quote < 0:
            raise IncompleteError("syntax error: unterminated quoted string")
        return closing_quote + 1
    if text[place : place + 2] in {"$(", "${"}:
        return _skip_past_closer(text, place + 2, ")" if text[place + 1] == "(" else "}")
    if text[place] in '"`(':
        return _skip_past_closer(text, place + 1, ")" if text[place] == "(" else text[place])
    return place + 1


def _skip_past_closer(text: str, position: int, closer: str) -> int:
    while position < len(text) and text[position] != closer:
        # Within double quotes, these two characters open nothing.
        is_literal = closer == '"' and text[position] in "'("
        position = position + 1 if is_literal else skip(text, position)
    if position >= len(text):
        construct = "quoted string" if closer in '"`' else f"text before {closer}"
        raise IncompleteError(f"syntax error: unterminated {construct}")
    return position + 1
