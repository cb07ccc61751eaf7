"""The meaning of an unquoted word in YAML: a string, a number, a boolean or null.

`port: 22:22` is a string here, but a number of seconds in YAML 1.1; `on` is true, `0644` is 420,
`1e3` is a thousand, and a date is just a string. These are the rules of kubectl's parser.

Source: sigs.k8s.io/yaml (goyaml.v2, resolve.go); YAML 1.1.
Left out: binary values and custom tags; they are errors.
"""

import re
from functools import lru_cache
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.limits import DEPTH

WORDS: dict[str, Any] = dict.fromkeys(("", "~", "null", "Null", "NULL"))
"""The words for null, true and false → their values."""
WORDS |= {
    form: value
    for word, value in (
        ("true", True),
        ("yes", True),
        ("on", True),
        ("false", False),
        ("no", False),
        ("off", False),
    )
    for form in (word, word.capitalize(), word.upper())
}
WORDS |= {"y": True, "Y": True, "n": False, "N": False}
NUMBERS = {f"tag:yaml.org,2002:{name}" for name in ("int", "float", "bool", "null")}
"""The tags, such as `!!int`, with which even a quoted scalar is read like an unquoted word."""
FLOAT = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?")
"""Matches `1.5`, `.5` and `1e3`."""
INTEGER = re.compile(r"[-+]?(0b[01_]+|0x[0-9a-fA-F_]+|0o[0-7]+|0[0-7_]*|[1-9][0-9_]*)")
"""Matches `0b101`, `0x1F`, `0o644`, `0644` and `1_000`."""
SPECIAL = {
    ".inf": float("inf"),
    "+.inf": float("inf"),
    "-.inf": float("-inf"),
    ".nan": float("nan"),
}
MAX_NESTING_DEPTH = DEPTH.most
"""Maximum nesting depth of lists and mappings."""
NUMERIC = frozenset("+-.0123456789")
"""Anything that may be a number starts with one of these characters."""


class YamlError(K8sEduError, ValueError):
    """The text is not valid YAML; the error contains the line number."""

    syntax_problem = ""
    """What is wrong with the syntax; empty for any other problem, such as an exceeded limit."""
    duplicate_key = ""
    """The key that appears twice, if that is the problem."""

    def __init__(self, line: int, problem: str) -> None:
        self.line = line
        self.problem = problem
        super().__init__(f"line {line}: {problem}")

    @classmethod
    def for_syntax(cls, line: int, problem: str) -> YamlError:
        """Return the error for invalid syntax."""
        error = cls(line, f"not valid YAML: {problem}")
        error.syntax_problem = problem
        return error

    def __reduce__(self) -> tuple[Any, ...]:
        return YamlError, (self.line, self.problem), vars(self)


def scalar(found: Any) -> Any:
    """Return the value of one of PyYAML's scalar events. A quoted scalar is a string, unless a tag
    such as `!!int` says otherwise.
    """
    if found.tag == "tag:yaml.org,2002:binary":
        raise YamlError(found.start_mark.line + 1, "a binary value, expected a string in Base64")
    is_unquoted = found.implicit[0]
    return plain_word(found.value) if is_unquoted or found.tag in NUMBERS else found.value


def plain_word(word: str) -> Any:
    """Return the value of an unquoted word.

    >>> [
    ...     plain_word(word)
    ...     for word in (
    ...         "80",
    ...         "0644",
    ...         "0x1F",
    ...         "1e3",
    ...         "1.5",
    ...         "on",
    ...         "~",
    ...         "08",
    ...         "1:30",
    ...         "-",
    ...         "1_000",
    ...         "v1",
    ...     )
    ... ]
    [80, 420, 31, 1000.0, 1.5, True, None, 8.0, '1:30', '-', 1000, 'v1']
    """
    if word in WORDS:
        return WORDS[word]
    if word[0] not in NUMERIC:  # not necessary, but faster for most words
        return word
    if INTEGER.fullmatch(word):
        digits = word.replace("_", "")
        unsigned = digits.lstrip("+-")
        is_octal = unsigned.startswith("0") and unsigned[1:].isdigit()
        # With base 0, Python reads the prefixes 0b, 0o and 0x, but rejects a bare leading zero.
        number = int(unsigned, 8) if is_octal else int(unsigned, 0)
        return -number if digits.startswith("-") else number
    if FLOAT.fullmatch(word):
        return float(word)
    return SPECIAL.get(word.lower(), word)


@lru_cache(maxsize=4096)  # a dump repeats the same few keys, so each key is stored only once
def plain_key(word: str) -> str:
    """Return the key for an unquoted word: in JSON every key is a string.

    >>> [plain_key(word) for word in ("on", "0644", "~", "app")]
    ['true', '420', '~', 'app']
    """
    value = plain_word(word)
    if isinstance(value, bool):
        return "true" if value else "false"
    return word if value is None else str(value)
