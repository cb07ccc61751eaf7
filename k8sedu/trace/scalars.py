"""Convert the values of NumPy and pandas, and timedeltas, to plain ones that a trace can store.

Neither library is imported: their values are recognized by their attributes.
"""

from collections.abc import Sequence
from datetime import timedelta
from typing import Any, Protocol


class NumPyValue(Protocol):
    """A scalar or an array of NumPy or pandas."""

    @property
    def dtype(self) -> object:
        """The type of its items."""

    def tolist(self) -> object:
        """Return it as Python's own values."""


type Integer = int | NumPyValue
"""A whole number, from Python or NumPy."""
type Number = float | NumPyValue
"""A number, from Python or NumPy."""
type Amount = Number | str
"""An amount of a resource: a number, or a text with a unit such as "250m"."""
type Duration = Number | str | timedelta
"""A text such as "10s", a timedelta, or a number: milliseconds, unless the name has a unit."""
type DurationRange = Duration | Sequence[Duration]
"""A time, or a minimum and a maximum."""


def to_plain(value: Any) -> Any:
    """Return a scalar as Python's own, an array as a tuple, and a timedelta as a text with a unit.

    >>> to_plain(timedelta(seconds=1.5)), to_plain(7)
    ('1500000us', 7)
    """
    if hasattr(value, "dtype") and hasattr(value, "tolist"):
        if value.ndim:
            return tuple(map(to_plain, value))
        # In nanoseconds, the unit of pandas, `item` would return a bare integer.
        is_time = value.dtype.kind == "m"
        value = (value.astype("timedelta64[us]") if is_time else value).item()
    if isinstance(value, timedelta):
        return f"{value // timedelta(microseconds=1)}us"
    return value


def to_amount(value: Any) -> Any:
    """Return a computed float in thousandths, the precision of resources. Other values stay.

    >>> to_amount(0.1 * 3), to_amount(2.0), to_amount("250m")
    (0.3, 2, '250m')
    """
    plain = to_plain(value)
    if not isinstance(plain, float) or 0 < plain < 0.01:
        return plain
    rounded = round(plain, 3)
    return int(rounded) if rounded.is_integer() else rounded
