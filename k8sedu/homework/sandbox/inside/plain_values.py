"""Convert values to plain ones, because a correct answer can have many Python types.

A `Counter` is a dict, a `numpy.int64` is a number, and a set has the same items as a list. So each
is converted to a plain JSON value. Only the data is copied, not the object's own methods, such as
an `__eq__` that always returns True.

>>> from fractions import Fraction
>>> usual(frozenset({3, 1})), usual(reversed("ab")), usual(Fraction(1, 4))
([1, 3], ['b', 'a'], 0.25)

Left out: dicts whose keys are not strings, because each task defines its keys.
"""

from collections.abc import Iterable
from itertools import islice
from typing import Any

ITEMS_MAX = 100_000
"""Maximum number of items to take from an iterator, which may be infinite."""
EXACT = 2**53
"""Up to this number, a float represents every integer exactly."""


def whole(number: float) -> float:
    """Convert a float without a fraction to an integer, so that `6 / 2` equals 3.

    >>> whole(3.0), whole(2.5)
    (3, 2.5)
    """
    return int(number) if number.is_integer() and abs(number) <= EXACT else number


def usual(value: Any) -> Any:
    """Convert a value to a plainer one, without converting the items inside. If the value is
    already plain, return the same object.

    >>> from collections import Counter
    >>> usual(Counter("aab")), usual(b"no")
    ({'a': 2, 'b': 1}, b'no')
    """
    # Calling the base type's method returns that exact type, whatever a subclass overrides.
    if isinstance(value, dict):
        return dict(dict.items(value))
    if isinstance(value, str):
        return str.__str__(value)
    if isinstance(value, int):
        return int.__add__(value, 0)
    if isinstance(value, float):
        return float.__add__(value, 0.0)
    if hasattr(type(value), "iterrows"):  # a DataFrame
        return _convert_table(value)
    if hasattr(type(value), "tolist"):  # NumPy's numbers and arrays, columns of pandas
        return value.tolist()
    if hasattr(type(value), "as_integer_ratio"):  # Fraction, Decimal
        return float(value)
    if hasattr(type(value), "__dataclass_fields__"):
        return {name: getattr(value, name) for name in value.__dataclass_fields__}
    if isinstance(value, set | frozenset):
        return _sort_items(value)
    has_items = isinstance(value, Iterable) and not isinstance(value, bytes | bytearray | type)
    return list(islice(value, ITEMS_MAX)) if has_items else value


def _convert_table(table: Any) -> Any:
    """Return a table as a dict of its columns, or as a list of rows if the columns have no
    names.
    """
    names = list(table.columns)
    if all(isinstance(name, str) for name in names) and len({*names}) == len(names):
        return table.to_dict("list")
    return table.to_numpy().tolist()


def _sort_items(items: Iterable[Any]) -> list[Any]:
    """Sort the items of a set, because their order changes from run to run."""
    try:
        return sorted(items)
    except TypeError:
        return sorted(items, key=repr)
