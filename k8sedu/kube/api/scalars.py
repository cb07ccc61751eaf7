"""Parsers for single values of a document: strings, numbers, quantities and times, with errors that
say what was expected.
"""

from collections.abc import Callable
from functools import lru_cache
from typing import Any

from k8sedu.kube.api.field_errors import FieldError
from k8sedu.kube.api.quantity import Quantity, QuantityError
from k8sedu.kube.api.times import TIME, convert_foreign_time

type Reader = Callable[[Any, str], Any]
"""A parser. It is called with a plain value and the path of the field, and returns the value for
the object.
"""

EXPECTED = {
    str: "a string (put it in quotes)",
    int: "a whole number",
    bool: "true or false",
    float: "a number",
}


def _make_scalar_reader(kind: type) -> Reader:
    def read(value: Any, path: str) -> Any:
        if type(value) is not kind:
            raise FieldError(path, value, EXPECTED[kind])
        return value

    return read


def _read_string(value: Any, path: str) -> Any:
    if type(value) is str:
        return value
    owner, _, name = path.rpartition(".")
    if name in {"matchLabels", "matchExpressions"}:
        raise FieldError(path, value, f"a string, since {owner} is a map of labels")
    raise FieldError(path, value, EXPECTED[str] if isinstance(value, int | float) else "a string")


def _read_float(value: Any, path: str) -> float:
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise FieldError(path, value, EXPECTED[float])
    return value


def _read_quantity(value: Any, path: str) -> Quantity:
    if isinstance(value, Quantity):
        return value
    if isinstance(value, bool) or not isinstance(value, str | int | float):
        raise FieldError(path, value, QUANTITY)
    try:
        return Quantity(str(value))
    except QuantityError:
        raise FieldError(path, value, QUANTITY) from None


QUANTITY = 'a quantity such as "250m", "2" or "1Gi"'


def read_time(found: Any, path: str) -> str:
    """Parse a time in the API's format."""
    if isinstance(found, str) and (time := _normalize_time(found)):
        return time
    raise FieldError(path, found, 'a time such as "2026-01-31T12:00:00Z"')


@lru_cache(maxsize=1024)
def _normalize_time(text: str) -> str:
    """Return a time in the API's format, or "" if it is not valid. Results are cached, since many
    objects have the same timestamp.
    """
    return text if TIME.fullmatch(text) is not None else convert_foreign_time(text)


SCALARS: dict[Any, Reader] = {
    str: _read_string,
    int: _make_scalar_reader(int),
    bool: _make_scalar_reader(bool),
    float: _read_float,
    Quantity: _read_quantity,
}
