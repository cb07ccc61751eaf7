"""Copy and compare the variables of a node and the values of a message.

A message must be a copy, or the receiver would see the sender's later changes. `pickle` is Python's
fastest way to copy, and equal bytes also show cheaply that a handler changed nothing. The bytes
never leave the process, so they refer to classes by identity. A dataclass from a notebook cell or
from a homework therefore works, although it cannot be imported.
"""

import pickle
from collections.abc import Hashable, Iterator
from enum import Enum
from io import BytesIO
from random import Random
from types import FunctionType
from typing import Any

from k8sedu import limits
from k8sedu.protocol.errors import refusal

unpack = pickle.loads
"""Return a new copy of a packed value."""

_ATOMS = frozenset({str, int, float, bool, bytes, type(None)})
_CODE: dict[Hashable, object] = {}
"""The classes and functions to which packed values refer."""


class NotData:
    """Marks a class whose instances must not be copied into variables or messages."""

    __slots__ = ()


class _Packer(pickle.Pickler):
    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, NotData | Random):
            raise TypeError(f"it refers to a {type(value).__name__} object")
        key: Hashable = id(value)
        if isinstance(value, FunctionType) and value is not _find_code:
            if value.__closure__ or value.__defaults__:
                raise TypeError(f"the function {value.__name__} has variables of its own")
            # `defaultdict(lambda: 0)` creates a new but equal function each time.
            key = id(value.__code__), id(value.__globals__)
        elif not isinstance(value, type):
            return NotImplemented
        _CODE.setdefault(key, value)
        return _find_code, (key,)


def _find_code(key: Hashable) -> object:
    return _CODE[key]


def pack(value: object, owner: str) -> bytes:
    """Return the bytes from which `unpack` makes copies of a value. An error names the `owner`.

    >>> log = [1, 2]
    >>> packed = pack(log, "n1")
    >>> log.append(3)
    >>> unpack(packed)
    [1, 2]

    Raises:
        CodeError: the value is not plain data, or is too large.
    """
    file = BytesIO()
    try:
        _Packer(file, 5).dump(value)
    except (TypeError, pickle.PicklingError, RecursionError) as error:
        raise refusal(
            "{owner} stores or sends something that is not plain data ({why}); use numbers, "
            "strings, lists, sets, dicts or dataclasses",
            "{owner} 保存或发送的内容不是普通数据（{why}）；请使用数字、字符串、列表、集合、字典或 dataclass",
            owner=owner,
            why=error,
        ) from None
    if file.tell() > limits.NODE_SIZE.most * limits.MIB:
        raise refusal(
            "{owner} stores or sends more than {limit}; check for a list that keeps growing",
            "{owner} 保存或发送的数据超过了 {limit}；请检查是否有不断增长的列表",
            owner=owner,
            limit=limits.NODE_SIZE,
        )
    return file.getvalue()


def frozen(value: object) -> Hashable:
    """Return a dictionary key that is equal for equal values, whatever the order of sets and dicts.

    >>> frozen({"a": [1], "b": {2, 3}}) == frozen({"b": {3, 2}, "a": [1]})
    True

    Raises:
        CodeError: the value contains itself.
    """
    try:
        return _make_hashable(value)
    except RecursionError:
        raise refusal(
            "a variable or a message contains itself, so states cannot be compared; use an index "
            "or a name instead of the reference",
            "某个变量或消息包含了它自己，因此无法比较状态；请用下标或名字代替这个引用",
        ) from None


def _make_hashable(value: Any) -> Hashable:
    kind = type(value)
    if kind in _ATOMS:
        return value  # type: ignore[no-any-return]  # every atom is hashable
    if isinstance(value, list | tuple):
        return kind, *map(_make_hashable, value)
    if isinstance(value, dict):
        return dict, frozenset(
            (_make_hashable(key), _make_hashable(item)) for key, item in value.items()
        )
    if isinstance(value, set | frozenset):
        return frozenset(map(_make_hashable, value))
    if isinstance(value, Enum | type) or hasattr(value, "__qualname__"):
        return value  # type: ignore[no-any-return]  # so are members, classes and functions
    # Any other object consists of the parts that a copy of it would get.
    parts = value.__reduce_ex__(2)[1:]
    return kind, *(
        _make_hashable(list(part) if isinstance(part, Iterator) else part) for part in parts
    )
