"""`storage==ssd`, `node!=/host-[12]/`, `region==~eu*`: classic Swarm's expressions for choosing
hosts.

A value can be a plain word, a glob (`eu*`) or a regular expression between slashes (`/host-[12]/`).
A tilde before the value makes the expression *soft*: Swarm first tries to match all expressions,
and if that fails, tries again without the soft ones. In documentation of that time, expressions
appear as environment variables:
`docker run -e constraint:storage==ssd -e affinity:container==~redis …`.

Source: docker-archive/classicswarm, scheduler/filter/expr.go (parseExprs, Match).
Left out: differences between the regular expressions of Go and Python. With the allowed characters,
they behave the same.
"""

import re
from collections.abc import Iterable
from functools import lru_cache
from typing import NamedTuple

from k8sedu.swarm.errors import SwarmError

OPERATORS = ("==", "!=")
_KEY = re.compile(r"(?i)[a-z_][a-z0-9\-_.]+")
_VALUE = re.compile(r"(?i)[=!/]?~?[a-z0-9:\-_\s.*/()?+\[\]\\^$|]+")
"""The characters that Swarm allows in a value, such as `ssd`, `~eu*` or `/host-[12]/`."""


class Expression(NamedTuple):
    """One expression: a key, an operator, a value, and whether it is soft.

    >>> rule = Expression.parse("storage==~ss*")
    >>> rule.is_soft, rule.matches(["ssd"]), rule.matches(["disk"]), str(rule)
    (True, True, False, 'storage==ss*')
    >>> Expression.parse("node!=/host-[12]/").matches(["host-3"])
    True
    """

    key: str
    operator: str
    value: str
    is_soft: bool = False

    @classmethod
    @lru_cache(maxsize=1024)  # a service uses the same expressions again and again
    def parse(cls, text: str) -> Expression:
        """Parse an expression.

        Raises:
            SwarmError: the operator is missing, or the key or value has invalid characters; the
                message is Swarm's.
        """
        operator = next((sign for sign in OPERATORS if sign in text), None)
        if operator is None:
            raise SwarmError("One of operator ==, != is expected")
        key, _, value = text.partition(operator)
        if not _KEY.fullmatch(key):
            raise SwarmError(f"Key '{key}' is invalid")
        if not _VALUE.fullmatch(value) or not value.lstrip("~"):
            raise SwarmError(f"Value '{value}' is invalid")
        try:
            re.compile(pattern_of(value.lstrip("~")))
        except re.error as error:
            raise SwarmError(f"Value '{value}' is invalid: {error}") from None
        return cls(key, operator, value.lstrip("~"), is_soft=value.startswith("~"))

    def matches(self, names: Iterable[str]) -> bool:
        """Return whether one of these names matches (`==`), or none does (`!=`)."""
        pattern = re.compile(pattern_of(self.value))
        matches_any = any(pattern.search(name) for name in names)
        return matches_any if self.operator == "==" else not matches_any

    def __str__(self) -> str:
        return f"{self.key}{self.operator}{self.value}"


def pattern_of(value: str) -> str:
    """Return the regular expression for a value: the text between the slashes, or the translation
    of a glob, which must match the whole name.

    >>> pattern_of("ub*t*"), pattern_of("/node[12]/")
    ('^ub.*t.*$', 'node[12]')
    """
    if len(value) > 1 and value[0] == value[-1] == "/":
        return value[1:-1]
    return "^" + value.replace("*", ".*") + "$"
