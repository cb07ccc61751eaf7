"""The commands that compare strings and numbers: `test`, `[ … ]`, `[[ … ]]` and `expr`.

Source: POSIX, "test" and "expr"; GNU Bash manual, "Conditional Constructs".
"""

import operator
import re
from collections.abc import Callable
from fnmatch import fnmatchcase
from typing import NamedTuple

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.shell.expansion import Scope, calculate
from k8sedu.kube.images.shell.script_dialects import Dialect, FailureError
from k8sedu.kube.images.shell.script_tokens import ScriptError, UnknownFormError
from k8sedu.kube.images.shell.text_input import fail_as_unsupported
from k8sedu.kube.images.shell.text_tools import knows_pattern, pattern

NUMBER = re.compile(r"\s*[-+]?\d{1,18}\s*")
NUMBER_COMPARISONS = {"-eq", "-ne", "-lt", "-le", "-gt", "-ge"}
STRING_COMPARISONS = {"=": "eq", "==": "eq", "!=": "ne", "<": "lt", ">": "gt"}
UNKNOWN = {"-G", "-N", "-ef", "-g", "-k", "-nt", "-ot", "-t", "-u", "-v"}
"""The operators of `test` that this simulation does not support."""
ARITHMETIC = {"+", "-", "*", "/", "%", "(", ")", "<", "<=", ">", ">=", "!="}


class Condition(NamedTuple):
    """One of the commands `test`, `[` and `[[`.

    >>> bracket = Condition("[", Dialect(), lambda *_: True)
    >>> [bracket.run(text.split()).code for text in ("1 -lt 2 ]", "a = b ]", "a -lt 2 ]", "a")]
    [0, 1, 2, 2]
    """

    name: str
    dialect: Dialect
    tests_word: Callable[[str, str], bool]
    """Evaluates a test of one word, such as `-f`."""

    def run(self, words: list[str]) -> Output:
        """Exit with 0 if the condition holds, with 1 if not, and with 2 if it is malformed."""
        closing_bracket = "]" * len(self.name)
        if self.name != "test" and words[-1:] != [closing_bracket]:
            return self.dialect.failure("bracket")
        expression = words if self.name == "test" else words[:-1]
        try:
            return Output(code=0 if self._is_true(expression) else 1)
        except FailureError as error:
            return self.dialect.fatal(error)
        except UnknownFormError as error:
            return fail_as_unsupported(self.name, str(error), 2)

    def _is_true(self, words: list[str]) -> bool:
        if len(words) < 2:
            # A single word is true unless it is empty.
            return any(words)
        if len(words) == 3 and words[1] in {*NUMBER_COMPARISONS, *STRING_COMPARISONS, "=~"}:
            return self._compare_operands(*words)
        # Split at an operator outside of parentheses; "or" binds less tightly, so it comes first.
        for operators, combine in ((("-o", "||"), any), (("-a", "&&"), all)):
            for index, word in enumerate(words[1:-1], 1):
                if word in operators and words[:index].count("(") == words[:index].count(")"):
                    return combine(map(self._is_true, (words[:index], words[index + 1 :])))
        if words[0] == "!":
            return not self._is_true(words[1:])
        if (words[0], words[-1]) == ("(", ")"):
            return self._is_true(words[1:-1])
        if UNKNOWN.intersection(words[:2]):
            raise UnknownFormError(" ".join(words))
        if len(words) == 2 and re.fullmatch("-[A-Za-z]", words[0]):
            # An empty word names no file, so only `-z` holds for it.
            return self.tests_word(*words) if words[1] else words[0] == "-z"
        reason = f"{words[0]}: unary operator expected" if len(words) == 2 else "too many arguments"
        raise FailureError("operand", *words[:2], reason)

    def _compare_operands(self, left: str, comparison: str, right: str) -> bool:
        if comparison in NUMBER_COMPARISONS:
            compare = getattr(operator, comparison[1:])  # `-lt` is `operator.lt`
            return bool(compare(self._parse_integer(left), self._parse_integer(right)))
        if (comparison == "==" and self.dialect.name == "dash") or (
            comparison == "=~" and self.name != "[["
        ):
            raise FailureError(
                "operand", left, comparison, f"{comparison}: binary operator expected"
            )
        if comparison == "=~":
            if not knows_pattern(right):
                raise UnknownFormError(right)
            return pattern(right).search(left) is not None
        if self.name == "[[" and "=" in comparison:
            # In `[[ … ]]`, the right side of `=`, `==` and `!=` is a pattern.
            matches = fnmatchcase(left, right)
            return not matches if comparison == "!=" else matches
        return bool(getattr(operator, STRING_COMPARISONS[comparison])(left, right))

    def _parse_integer(self, word: str) -> int:
        if NUMBER.fullmatch(word):
            return int(word)
        if self.name != "[[" or self.dialect.name == "ash":
            raise FailureError("number", word)
        if word:  # bash evaluates the word as an expression
            raise UnknownFormError(word)
        return 0


def expr(_: Inside, words: list[str]) -> Output:
    """Evaluate an expression such as `expr $i + 1`, which scripts used before `$((…))` existed."""
    if len(words) == 1:
        return Output(f"{words[0]}\n", code=int(words[0] in {"", "0"}))
    if not words or not all(word in ARITHMETIC or NUMBER.fullmatch(word) for word in words):
        return fail_as_unsupported("expr", " ".join(words), 2)
    text = " ".join(word if word in ARITHMETIC else str(int(word)) for word in words)
    try:
        value = calculate(text, Scope({}, run=str))
    except ScriptError:
        return Output(error="expr: syntax error\n", code=2)
    return Output(f"{value}\n", code=int(not value))
