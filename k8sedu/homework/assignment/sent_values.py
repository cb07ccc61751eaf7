"""Send arguments and parameters to the sandbox, so that a function receives the same types there as
in a student's notebook: a DataFrame, an array, a date or a tuple.

These values are the instructor's own, and only the sandbox unpacks them. So a pickle is safe in
this direction. The values that the sandbox returns are never pickles
(`k8sedu.homework.sandbox.inside.labelled_values`).

>>> pack_for_sandbox([1, 2.0, "a"]), pack_for_sandbox((1, 2))
([1, 2.0, 'a'], (1, 2))
>>> type(pack_for_sandbox((1, 2))) is Packed
True
"""

import json
import math
import pickle
from binascii import b2a_base64
from collections.abc import Iterator, Sequence
from copy import deepcopy
from hashlib import sha256
from typing import Any

from k8sedu.homework.assignment.judging import plain
from k8sedu.homework.assignment.shown_values import SHOWN_MAX
from k8sedu.homework.sandbox.inside.batches import BATCH

GRADER_ONLY_MODULES = (b"k8sedu", b"__main__")
"""Classes from these modules do not exist in the sandbox. Their objects are sent as plain
values.
"""
HEAVY_PACKAGES = ("numpy", "pandas")


class Packed(dict[str, Any]):
    """A value that JSON cannot represent, as a pickle in base64. `repr` shows the value itself."""

    def __init__(self, value: Any, data: bytes) -> None:
        needs = [name for name in HEAVY_PACKAGES if name.encode() in data]
        super().__init__({"$pickle": b2a_base64(data, newline=False).decode(), "needs": needs})
        self.text = repr(value)
        if "\n" in self.text or len(self.text) > SHOWN_MAX:
            self.text = f"{type(value).__name__}(…)"

    def __repr__(self) -> str:
        return self.text


class Batch(Packed):
    """The arguments of many calls to one function, which the sandbox makes in one request."""

    def __init__(self, inputs: Sequence[tuple[Any, ...]]) -> None:
        # No two calls may share a list, because a function may change its arguments.
        self._data = pickle.dumps([deepcopy(arguments) for arguments in inputs])
        super().__init__(None, self._data)
        self[BATCH] = True
        self.text = "…"
        self.digest = sha256(self._data).hexdigest()

    def inputs(self) -> list[tuple[Any, ...]]:
        """Return a new copy of the arguments."""
        return list(pickle.loads(self._data))


def identify_arguments(arguments: Sequence[Any] | None) -> str:
    """Return a text that is equal for equal packed arguments. It is short even for a batch.

    >>> first, same, other = (identify_arguments([Batch([(size,)])]) for size in (3, 3, 5))
    >>> first == same, first == other, identify_arguments((3, "n1"))
    (True, False, '[3, "n1"]')
    """
    match arguments:
        case [Batch() as batch]:
            return batch.digest
    return json.dumps(arguments)


def pack_for_sandbox(value: Any) -> Any:
    """Return a value in a form that JSON can represent, from which the sandbox can restore an equal
    one.

    Raises:
        AnswerError: the value cannot be sent.
    """
    if _is_json(value):
        return value
    try:
        data = pickle.dumps(value)
        packed = Packed(value, data)
    except pickle.PicklingError, TypeError, AttributeError, RecursionError:
        return plain(value)  # a class that only the assignment defines, or a function
    if any(name in data for name in GRADER_ONLY_MODULES):
        return plain(value)
    if not packed["needs"]:
        plain(value, is_labelled=True)  # rejects values such as object()
    return packed


def is_data(value: Any) -> bool:
    """Return True if the sandbox can restore a value with all its types."""
    if _is_json(value):
        return True
    try:
        data = pickle.dumps(value)
    except pickle.PicklingError, TypeError, AttributeError, RecursionError:
        return False
    return not isinstance(value, Iterator) and not any(name in data for name in GRADER_ONLY_MODULES)


def _is_json(value: Any) -> bool:
    """Return True if JSON keeps the value and all its types."""
    kind = type(value)
    if kind is list:
        return all(map(_is_json, value))
    if kind is dict:
        return all(type(key) is str for key in value) and all(map(_is_json, value.values()))
    return value is None or kind in (bool, int, str) or (kind is float and math.isfinite(value))
