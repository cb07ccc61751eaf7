"""Describe a student's value as JSON, with its exact types, for a test that runs outside.

Numbers, strings, containers, dates, arrays and tables are copied: each becomes a list that starts
with a tag. Every other object stays here, and only its number leaves the sandbox. The reader is
`k8sedu.homework.proxies.parsing`.

>>> Writer(lambda value: ["object", 7]).tagged({"a": (1, 2.5), "b": print})
['dict', ['a', ['tuple', [1, 2.5]], 'b', ['object', 7]]]
"""

import math
import sys
from binascii import b2a_base64
from collections import ChainMap, UserDict, UserList, UserString
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from k8sedu.homework.sandbox.inside.shared_containers import NESTING, is_changeable

DEPTH_MAX = 60
RANGE_MAX = 10_000_000
"""A longer range is not copied, because nothing can interrupt `sum(range(…))`."""
BASE_BYTES_MAX = 8_000_000
"""A view of a larger array is copied without that array."""
NAN_MODULES = ("math", "numpy")
CHANGEABLE = frozenset({"list", "dict", "set", "ndarray", "DataFrame", "Series"})
"""Types for which the writer notices that a value contains the same object twice."""


def name_of_nan(value: float) -> str:
    """Return the module whose `nan` this is, if any. In a list, it equals only itself."""
    nans = {name: getattr(sys.modules.get(name), "nan", None) for name in NAN_MODULES}
    return next((name for name, nan in nans.items() if nan is value), "")


def _flatten_items(mapping: Any) -> list[Any]:
    return [part for pair in mapping.items() for part in pair]


_PARTS: dict[str, Callable[[Any], Iterable[Any]]] = {
    "builtins.list": iter,
    "builtins.tuple": iter,
    "builtins.set": iter,
    "builtins.frozenset": iter,
    "builtins.dict": _flatten_items,
    "builtins.complex": lambda value: (value.real, value.imag),
    "builtins.slice": lambda value: (value.start, value.stop, value.step),
    "builtins.ellipsis": lambda _: (),
    "builtins.NotImplementedType": lambda _: (),
    "builtins.bytearray": lambda value: (bytes(value),),
    "collections.OrderedDict": _flatten_items,
    "collections.Counter": _flatten_items,
    "collections.defaultdict": lambda value: (value.default_factory, *_flatten_items(value)),
    "collections.deque": lambda value: (value.maxlen, *value),
    "fractions.Fraction": lambda value: (value.numerator, value.denominator),
    "decimal.Decimal": lambda value: (str(value),),
    "datetime.date": lambda value: (value.isoformat(),),
    "datetime.time": lambda value: (value.isoformat(),),
    "datetime.datetime": lambda value: (value.isoformat(),),
    "datetime.timedelta": lambda value: (value.days, value.seconds, value.microseconds),
    "numpy.matrix": lambda value: (value.A,),
    "pandas.NaTType": lambda _: (),
    "pandas.NAType": lambda _: (),
    "pandas.Timestamp": lambda value: (value.asm8, _name_time_zone(value)),
    "pandas.Timedelta": lambda value: (value.asm8,),
    "pandas.Interval": lambda value: (value.left, value.right, value.closed),
    "pandas.Period": lambda value: (value.ordinal, value.freqstr),
    "pandas.RangeIndex": lambda value: (value.start, value.stop, value.step, value.name),
    "pandas.MultiIndex": lambda value: (
        list(value.names),
        *map(value.get_level_values, range(value.nlevels)),
    ),
    "pandas.Categorical": lambda value: (value.codes, value.categories, bool(value.ordered)),
    "pandas.CategoricalDtype": lambda value: (value.categories, bool(value.ordered)),
}
"""Package and name of a type → the parts from which the reader builds an equal value."""


class Writer:
    """Describes the values of one message. `kept` returns the description of an object that stays
    in the sandbox.
    """

    def __init__(self, kept: Callable[[Any], list[Any]]) -> None:
        self._describe_reference = kept
        self._ancestor_ids: set[int] = set()
        """The IDs of the containers around the value that is being described."""
        self._described: dict[int, tuple[int, Any]] = {}
        """ID of a container → its number, and the container, so that the ID stays in use."""

    def tagged(self, value: Any) -> Any:
        """Return the description of a value."""
        kind = type(value)
        if value is None or kind is bool or kind is str:
            return value
        if kind is int:
            return value if value.bit_length() < 64 else ["int", [hex(value)]]
        if kind is float:
            return value if math.isfinite(value) else ["float", [name_of_nan(value) or repr(value)]]
        if kind is bytes:
            return ["bytes", [b2a_base64(value, newline=False).decode()]]
        if id(value) in self._described:
            number, _ = self._described[id(value)]
            return ["same", number]
        is_endless = id(value) in self._ancestor_ids or len(self._ancestor_ids) >= DEPTH_MAX
        tag_and_parts = None if is_endless else parts_of(value)
        return (
            self._describe_reference(value)
            if tag_and_parts is None
            else self._describe_copy(value, *tag_and_parts)
        )

    def _describe_copy(self, value: Any, tag: str, parts: Iterable[Any]) -> list[Any]:
        self._ancestor_ids.add(id(value))
        described = [tag, [self.tagged(part) for part in parts]]
        self._ancestor_ids.remove(id(value))
        if tag in CHANGEABLE:
            self._described[id(value)] = len(self._described), value
        return described


class SharingWriter(Writer):
    """Gives each container a number, and describes it only once (`shared_containers`).

    `known` maps IDs to the numbers from earlier messages, and `numbers` yields unused ones.
    """

    def __init__(
        self, kept: Callable[[Any], list[Any]], known: Mapping[int, int], numbers: Iterator[int]
    ) -> None:
        super().__init__(kept)
        self._number_by_id = dict(known)
        self._numbers = numbers
        self._is_sharing = True
        self.new: dict[int, Any] = {}
        """The containers to which this message gives a number."""

    def tagged(self, value: Any) -> Any:
        """Return the description of a value."""
        if type(value) in (int, str, float) or not (self._is_sharing and is_changeable(value)):
            return super().tagged(value)
        if id(value) in self._number_by_id:
            return ["shared", self._number_by_id[id(value)]]
        if id(value) in self._ancestor_ids or len(self._ancestor_ids) >= DEPTH_MAX:
            return self._describe_reference(value)
        number = next(self._numbers)
        self.new[number] = value
        if type(value) in (list, dict):  # the reader lets these two contain themselves
            self._number_by_id[id(value)] = number
        view = view_of(value)
        content = self._describe_copy(value, "view", view) if view else self.describe_content(value)
        self._number_by_id[id(value)] = number
        return ["new", number, content]

    def describe_content(self, container: Any) -> list[Any]:
        """Return the description of a container, even if it has a number."""
        parts = parts_of(container)
        return (
            self._describe_copy(container, *parts) if parts else self._describe_reference(container)
        )

    def _describe_copy(self, value: Any, tag: str, parts: Iterable[Any]) -> list[Any]:
        was_sharing = self._is_sharing
        # The parts of an array or a table exist only for this description.
        self._is_sharing = was_sharing and (type(value) in NESTING or tag == "view")
        described = super()._describe_copy(value, tag, parts)
        self._is_sharing = was_sharing
        return described


def view_of(array: Any) -> tuple[Any, ...]:
    """Return the array whose memory an array uses, and its place there; nothing if it has none."""
    base: Any = array.base if type(array).__name__ == "ndarray" else None
    if type(base) is not type(array) or base.dtype.hasobject or not array.size:
        return ()
    if not base.flags.c_contiguous or base.nbytes > BASE_BYTES_MAX:
        return ()
    # The first item of "data" is the address of the array's memory.
    offset = array.__array_interface__["data"][0] - base.__array_interface__["data"][0]
    return base, array.dtype, array.shape, offset, array.strides


def loses_views(value: Any) -> bool:
    """Return True for an array whose views travel as copies."""
    if type(value).__name__ != "ndarray" or not is_changeable(value):
        return False
    return value.dtype.hasobject or not value.flags.c_contiguous or value.nbytes > BASE_BYTES_MAX


def parts_of(value: Any) -> tuple[str, Iterable[Any]] | None:
    """Return the tag and the parts of a value that is copied, or None for any other object."""
    kind = type(value)
    package = str(kind.__module__).partition(".")[0]
    if (parts := _PARTS.get(f"{package}.{kind.__name__}")) is not None:
        return kind.__name__, parts(value)
    # Slice first, because `len` fails for a huge range.
    if kind is range and len(value[: RANGE_MAX + 1]) <= RANGE_MAX:
        return "range", (value.start, value.stop, value.step)
    if package == "pathlib" and hasattr(kind, "as_posix"):
        return "Path", (value.as_posix(),)
    if package == "scipy" and hasattr(kind, "tocoo"):
        cells = value.tocoo()
        return "sparse", (kind.__name__, cells.shape, cells.data, cells.row, cells.col)
    return _split_numpy_value(value) if package == "numpy" else _split_pandas_value(value)


def _split_numpy_value(value: Any) -> tuple[str, Iterable[Any]] | None:
    numpy = sys.modules["numpy"]
    if isinstance(value, numpy.dtype):
        return "dtype", (value.descr if value.names else value.str,)
    if isinstance(value, numpy.generic):
        return "generic", (numpy.asarray(value),)
    if type(value) is not numpy.ndarray:
        return None
    content = value.ravel().tolist() if value.dtype.hasobject else value.tobytes()
    return "ndarray", (value.dtype, value.shape, content)


def _split_pandas_value(value: Any) -> tuple[str, Iterable[Any]] | None:
    pandas = sys.modules.get("pandas")
    if pandas is None:
        return None
    kind = type(value)
    if issubclass(kind, pandas.DataFrame):
        columns = (_to_array(value.iloc[:, index]) for index in range(value.shape[1]))
        return "DataFrame", (value.index, value.columns, *columns)
    if issubclass(kind, pandas.Series):
        return "Series", (_to_array(value), value.index, value.name)
    if issubclass(kind, pandas.Index):
        return "Index", (_to_array(value), value.name, getattr(value, "freqstr", None))
    if issubclass(kind, pandas.api.extensions.ExtensionArray):
        return "ExtensionArray", (str(value.dtype), list(value))
    if issubclass(kind, pandas.api.extensions.ExtensionDtype):
        return "ExtensionDtype", (str(value),)
    return None


def _to_array(value: Any) -> Any:
    """Return the cells of a Series or an Index as an array of NumPy or of pandas."""
    return value.to_numpy() if isinstance(value.dtype, sys.modules["numpy"].dtype) else value.array


def _name_time_zone(timestamp: Any) -> str | None:
    return None if timestamp.tz is None else str(timestamp.tz)


def data_of(value: Any) -> Any:
    """Return the number, string, container or array that an object of another class stands for,
    or None.

    >>> from collections import namedtuple
    >>> data_of(namedtuple("Point", "x y")(1, 2)), data_of(object())
    ((1, 2), None)
    """
    kinds: tuple[Any, ...] = (list, tuple, set, frozenset, dict, int, float, complex, bytes)
    for kind in kinds:
        if isinstance(value, kind):
            return kind(value)
    if isinstance(value, str):
        return str.__str__(value)
    # These exist to be subclassed, and a subclass may give `in` and `==` another meaning.
    if type(value) in (UserDict, UserList, UserString):
        return data_of(value.data)
    if type(value) is ChainMap:
        return dict(value)
    if isinstance(value, type({}.keys()) | type({}.items())):
        return set(value)
    if hasattr(type(value), "__array__"):
        return sys.modules["numpy"].array(value.__array__())
    return None
