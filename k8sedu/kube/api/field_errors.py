"""Errors in a field, with the path, the value, the allowed values, and the name that was probably
meant.

Source: none; these messages are specific to k8sedu.
"""

import re
from collections.abc import Mapping
from typing import Any

from k8sedu.errors import K8sEduError


class FieldError(K8sEduError, ValueError):
    """The value of a field is not valid.

    `path` is the path of the field (`spec.containers[0].image`), `met` is its value, and `expected`
    describes the allowed values.
    """

    def __init__(self, path: str, met: object, expected: str) -> None:
        self.path = path
        self.met = met
        self.expected = expected
        super().__init__(f"{path or 'the object'} is {_describe_value(met)}, expected {expected}")

    def __reduce__(self) -> tuple[Any, ...]:
        return FieldError, (self.path, self.met, self.expected)


class ChoiceError(FieldError):
    """The string is not one of the allowed values."""

    def __init__(self, path: str, met: object, expected: str, allowed: tuple[str, ...]) -> None:
        super().__init__(path, met, expected)
        self.allowed = allowed

    def __reduce__(self) -> tuple[Any, ...]:
        return ChoiceError, (self.path, self.met, self.expected, self.allowed)


class UnknownFieldError(FieldError):
    """The API does not have this field; it is probably misspelled."""

    def __init__(self, path: str, owner: str, hint: str) -> None:
        self.path = path
        self.met = owner
        self.expected = hint
        K8sEduError.__init__(self, f'strict decoding error: unknown field "{path}"; {hint}')

    def __reduce__(self) -> tuple[Any, ...]:
        return UnknownFieldError, (self.path, self.met, self.expected)


def nearest(name: str, known: Mapping[str, Any] | list[str]) -> str:
    """Return the last part of an error message: the known name that was probably meant, or a list
    of all known names.
    """
    similar = [candidate for candidate in known if _differ_by_typo(name, candidate)]
    if similar:
        return f"did you mean {similar[0]!r}?"
    choices = ", ".join(candidate for candidate in known if candidate != "extra")
    return f"expected one of {choices}"


def _describe_value(value: object) -> str:
    if isinstance(value, str):
        shortened = value if len(value) <= 60 else value[:59] + "…"
        return f'"{shortened}"'
    if isinstance(value, bool) or value is None:
        return {True: "true", False: "false", None: "null"}[value]
    if isinstance(value, Mapping):
        return "a mapping"
    return "a list" if isinstance(value, list | tuple) else str(value)


def _differ_by_typo(name: str, candidate: str) -> bool:
    """Return whether two names differ only by a typo: the order or case of their letters, or one
    letter.
    """
    first, second = (re.sub("_", "", word).lower() for word in (name, candidate))
    if sorted(first) == sorted(second):
        return True
    if abs(len(first) - len(second)) > 1 or min(len(first), len(second)) < 4:
        return False
    for index in range(len(first)):
        # The first name has an extra letter here, or a different one.
        if _drop_letter(first, index) in {second, _drop_letter(second, index)}:
            return True
    return any(_drop_letter(second, index) == first for index in range(len(second)))


def _drop_letter(word: str, index: int) -> str:
    return word[:index] + word[index + 1 :]
