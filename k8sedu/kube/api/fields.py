"""The fields of API objects: their JSON names, their types, and errors with the path of a field.

An object is a small immutable value. Its class declares the fields with the types that the API
gives them. Everything else follows from these declarations: how a document is parsed and written
back, how objects are compared and shown, and the path in an error. Attribute names have Python's
spelling (`spec.node_name` for `spec.nodeName`), because the lessons use Python. Documents and error
messages have the API's spelling, because that is what a manifest contains.

The value of a field in its class is its default in the API: the value that the server sets if the
manifest omits the field. Before the server has set it, the attribute already returns this value.

Two details matter. A missing field differs from an empty one (the selector `{}` selects
everything, a missing one selects nothing). So an object remembers which fields were set, and writes
back exactly those. And fields that the class does not declare are kept in `extra` and written back,
so a manifest for a future release passes through unchanged.

Source: kubernetes, staging/src/k8s.io/api (the types and their JSON names); API conventions,
"Unknown fields".
Left out: `null` is treated as a missing field, as in Go, and is not written back.
"""

import marshal
import types
from collections.abc import Hashable, Mapping
from functools import cache, lru_cache, reduce
from inspect import get_annotations
from operator import or_
from typing import (
    Annotated,
    Any,
    ClassVar,
    Literal,
    NoReturn,
    Self,
    TypeAliasType,
    Union,
    cast,
    dataclass_transform,
    get_args,
    get_origin,
    get_type_hints,
)

from k8sedu.kube.api.field_errors import ChoiceError, FieldError, UnknownFieldError, nearest
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.api.scalars import EXPECTED, SCALARS, Reader, read_time
from k8sedu.trace.frozen import Frozen, freeze

__all__ = [
    "EMPTY",
    "ChoiceError",
    "FieldError",
    "Reader",
    "Time",
    "UnknownFieldError",
    "Value",
    "defaults_of",
    "fields_of",
    "nearest",
    "plain",
    "to_go_fields",
    "reader",
    "shallow",
    "wire_name",
]

EMPTY: Mapping[str, Any] = Frozen()
"""An empty mapping: no labels, no resources, no extra fields."""

type Time = Annotated[str, "a point in time"]
"""A string such as 2026-01-31T12:00:00Z."""


@dataclass_transform(frozen_default=True, kw_only_default=True)
class Value:
    """A part of an object: immutable, comparable, and convertible from and to a document.

    >>> class Port(Value):
    ...     container_port: int = 0
    ...     protocol: Literal["TCP", "UDP", "SCTP"] | None = None
    >>> port = Port.of({"containerPort": 80, "tomorrow": True})
    >>> port, port.document()
    (Port(container_port=80, extra=Frozen(tomorrow=True)), {'containerPort': 80, 'tomorrow': True})
    >>> Port.of({"containerPort": "http"})
    Traceback (most recent call last):
        ...
    k8sedu.kube.api.fields.FieldError: containerPort is "http", expected a whole number
    """

    extra: Mapping[str, Any] = EMPTY
    """Fields that this class does not declare, by their JSON names."""

    API_VERSION: ClassVar[str] = ""
    KIND: ClassVar[str] = ""
    """The name of the kind in the API; empty for classes that are only a part of an object."""
    ALSO: ClassVar[tuple[str, ...]] = ()
    """Valid fields of a configuration file that no model here uses; they are kept in `extra`. For
    API objects, `kube.api.schema` lists the valid fields.
    """
    RECURS: ClassVar[bool] = False
    """Whether equal values of this class occur in many objects. If so, each value is parsed only
    once and shared.
    """

    __slots__ = ("__dict__", "__weakref__", "answers", "is_parsed")
    # `answers` and `is_parsed` are not part of the value: `kube.api.memoize` stores results in
    # `answers`, and `is_parsed` is set if the value comes from a document, so that all its fields
    # are known to be valid

    def __init__(self, **given: Any) -> None:
        self._set_fields(given)

    def _set_fields(self, values: dict[str, Any]) -> None:
        fields = _FIELDS[type(self)]
        attributes = self.__dict__
        if "kind" not in attributes and self.KIND:
            attributes.update(api_version=self.API_VERSION, kind=self.KIND)
        for name, value in values.items():
            if name not in fields:
                raise TypeError(
                    f"{type(self).__name__} has no field {name!r}; {nearest(name, fields)}"
                )
            attributes[name] = value if isinstance(value, _IMMUTABLE) else freeze(value)

    @classmethod
    def of(cls, document: Mapping[str, Any], path: str = "") -> Self:
        """Parse a document: a mapping with the API's field names.

        Raises:
            FieldError: the value of a field has the wrong type or form.
        """
        kind: Any = cls
        parsed: Self = reader(kind)(document, path)
        return parsed

    def document(self) -> dict[str, Any]:
        """Return the document of this value: plain dictionaries and lists with the API's field
        names.
        """
        kind: Any = type(self)
        attributes = self.__dict__
        document = {}
        for name, wire in _order_fields(kind, tuple(attributes)):
            value = attributes[name]
            # Most fields are strings, and the call would cost more than the copy.
            document[wire] = value if type(value) is str else plain(value)
        if "extra" in attributes:
            document.update({name: plain(value) for name, value in attributes["extra"].items()})
        return document

    def evolve(self, **changes: Any) -> Self:
        """Return a new value with these fields changed; the rest is shared."""
        copy = object.__new__(type(self))
        copy.__dict__.update(self.__dict__)
        copy._set_fields(changes)
        return copy

    def replace(self, name: str, value: str | Value) -> Self:
        """Return a new value with one field changed, like `evolve`, but faster, because the field
        is not checked: it must exist.
        """
        cls = type(self)
        copy = object.__new__(cls)
        attributes = copy.__dict__
        attributes.update(self.__dict__)
        if cls.KIND and "kind" not in attributes:
            attributes.update(api_version=cls.API_VERSION, kind=cls.KIND)
        attributes[name] = value
        return copy

    def without(self, *names: str) -> Self:
        """Return a new value without these fields, as if they had never been set."""
        copy = object.__new__(type(self))
        copy.__dict__.update(
            {name: value for name, value in self.__dict__.items() if name not in names}
        )
        return copy

    def gives(self, name: str) -> bool:
        """Return whether this field was set. `labels: {}` sets it, a missing `labels` does not."""
        return name in self.__dict__

    def __getstate__(self) -> dict[str, Any]:
        return self.__dict__

    def __eq__(self, other: object) -> bool:
        if type(self) is not type(other):
            return NotImplemented
        left = self.__dict__
        right = other.__dict__
        if left == right:
            return True
        # A field that only one side has set may still equal the other side's default.
        return left.keys() != right.keys() and all(
            getattr(self, name) == getattr(other, name) for name in left.keys() | right.keys()
        )

    def __hash__(self) -> int:
        # As in `__eq__`, a field that is set to its default must count like a missing one.
        kind: Any = type(self)
        fields = _find_nonempty_defaults(kind) | self.__dict__
        return hash(frozenset([field for field in fields.items() if field[1]]))

    def __repr__(self) -> str:
        arguments = (
            f"{name}={self.__dict__[name]!r}"
            for name in fields_of(type(self))
            if name in self.__dict__
        )
        return f"{type(self).__name__}({', '.join(arguments)})"

    def __setattr__(self, name: str, value: object) -> NoReturn:
        raise TypeError(
            f"a {type(self).__name__} is immutable; .evolve({name}=...) returns a changed copy"
        )

    def __delattr__(self, name: str) -> NoReturn:
        raise TypeError(
            f"a {type(self).__name__} is immutable; .without({name!r}) returns a copy without it"
        )


_IMMUTABLE = (str, Value, int, types.NoneType)

ACRONYMS = {
    word.capitalize(): word
    for word in ("IP", "IPs", "CIDR", "CIDRs", "ID", "PID", "IPC", "UUID", "FQDN")
}
"""Words that the API writes in capitals, except at the start of a name."""


def wire_name(name: str) -> str:
    """Return the API's spelling of a field name.

    >>> [wire_name(name) for name in ("node_name", "cluster_ip", "host_ips", "ip", "from_")]
    ['nodeName', 'clusterIP', 'hostIPs', 'ip', 'from']
    """
    first, *later_words = name.rstrip("_").split("_")
    return first + "".join(
        ACRONYMS.get(word.capitalize(), word.capitalize()) for word in later_words
    )


class _Fields(dict[type[Value], Mapping[str, str]]):
    """A cache for `fields_of`. `extra` has an empty JSON name, so `if wire` skips it."""

    def __missing__(self, cls: type[Value]) -> Mapping[str, str]:
        owners = [owner for owner in reversed(cls.__mro__) if owner is not object]
        names = [
            name
            for owner in owners
            for name in get_annotations(owner)
            if name.islower() and name != "extra"
        ]
        self[cls] = {name: wire_name(name) for name in dict.fromkeys(names)} | {"extra": ""}
        return self[cls]


_FIELDS = _Fields()


def fields_of(cls: type[Value]) -> Mapping[str, str]:
    """Return the fields of a class in order, as Python name → JSON name; `extra` comes last."""
    return _FIELDS[cls]


@cache
def _find_nonempty_defaults(cls: type[Value]) -> dict[str, Any]:
    """Return the defaults of a class that are not empty, as Python name → value."""
    return {name: value for name in fields_of(cls) if (value := getattr(cls, name))}


def defaults_of(cls: type[Value]) -> tuple[tuple[str, Any], ...]:
    """Return the defaults that the API server fills into a document: JSON name → value, for each
    field with a default. An empty value counts only if the field is optional.

    >>> class Port(Value):
    ...     name: str = ""
    ...     protocol: str = "TCP"
    ...     is_open: bool | None = False
    >>> defaults_of(Port)
    (('protocol', 'TCP'), ('isOpen', False))
    """
    kind: Any = cls
    return _compute_defaults(kind)


@cache
def _compute_defaults(cls: type[Value]) -> tuple[tuple[str, Any], ...]:
    hints = get_type_hints(cls, include_extras=True)
    defaults = ((name, wire, getattr(cls, name)) for name, wire in fields_of(cls).items() if wire)
    return tuple(
        (wire, value)
        for name, wire, value in defaults
        if isinstance(value, str | int) and (value or type(None) in get_args(hints[name]))
    )


# -- parsing ---------------------------------------------------------------------------------------


@cache
def reader(annotation: Any) -> Reader:
    """Return the parser for values of a type; it is created once for each type."""
    annotation = _resolve_alias(annotation)
    origin = get_origin(annotation)
    arguments = get_args(annotation)
    if origin is Union:
        return _make_union_reader(
            [argument for argument in arguments if argument is not type(None)]
        )
    if origin is Annotated:  # only `Time` is annotated
        return read_time
    if origin is Literal:
        return _make_choice_reader(arguments)
    if origin is tuple:
        return _make_list_reader(arguments[0])
    if origin is not None and issubclass(origin, Mapping):
        return _make_mapping_reader(arguments[1])
    if isinstance(annotation, type) and issubclass(annotation, Value):
        return _make_object_reader(annotation)
    if annotation is Any:
        return lambda data, _: freeze(plain(data))
    return SCALARS[annotation]


class _UncheckedObjects:
    """Counts the objects that parsers accepted unchanged, without knowing whether all their fields
    are valid.
    """

    number = 0


def _accept_unchanged(value: Value) -> Value:
    if not hasattr(value, "is_parsed"):
        _UncheckedObjects.number += 1
    return value


_mark_parsed: Any = vars(Value)["is_parsed"].__set__  # bypasses `Value.__setattr__`


def _make_object_reader(cls: type[Value]) -> Reader:
    parts: dict[str, tuple[str, type | None, Reader]] | None = None

    def read(data: Any, path: str) -> Value:
        nonlocal parts
        if type(data) is cls:
            return _accept_unchanged(data)
        unchecked_before = _UncheckedObjects.number
        if type(data) is not dict and not isinstance(data, Mapping):
            raise FieldError(path, data, f"a mapping with the fields of a {cls.__name__}")
        if parts is None:
            parts = _list_field_readers(cls)
        instance = object.__new__(cls)
        attributes = instance.__dict__
        extra: dict[str, Any] = {}
        dot = "." if path else ""
        for wire, value in data.items():
            if value is None:
                continue
            if wire not in parts:
                extra[wire] = freeze(value)
                continue
            name, plain_type, read_part = parts[wire]
            attributes[name] = (
                value if type(value) is plain_type else read_part(value, f"{path}{dot}{wire}")
            )
        if extra:
            attributes["extra"] = Frozen(extra)
        if _UncheckedObjects.number == unchecked_before:  # none was found at any depth
            _mark_parsed(instance, True)  # noqa: FBT003 (a descriptor takes no keywords)
        return instance

    return _cache_reader(read) if cls.RECURS else read


def _list_field_readers(cls: type[Value]) -> dict[str, tuple[str, type | None, Reader]]:
    """Return JSON name → Python name, type and parser of each field. Call this only after all
    classes exist, since a class may contain itself.
    """
    hints = get_type_hints(cls, include_extras=True)
    return {
        wire: (name, _find_plain_type(hints[name]), reader(hints[name]))
        for name, wire in fields_of(cls).items()
        if wire
    }


def _make_list_reader(annotation: Any) -> Reader:
    read_item = reader(annotation)
    kind = _find_plain_type(annotation)

    def read(data: Any, path: str) -> Any:
        if type(data) is not list and not isinstance(data, tuple | list):
            raise FieldError(path, data, "a list")
        if {kind}.issuperset(map(type, data)):  # no item needs converting
            return tuple(data)
        return tuple([read_item(value, f"{path}[{index}]") for index, value in enumerate(data)])

    return read


def _make_mapping_reader(annotation: Any) -> Reader:
    read_item = reader(annotation)
    kind = _find_plain_type(annotation)

    def read(data: Any, path: str) -> Any:
        if type(data) is not dict and not isinstance(data, Mapping):
            raise FieldError(path, data, "a mapping")
        if {kind}.issuperset(map(type, data.values())) and {str}.issuperset(map(type, data)):
            return Frozen(data)
        return Frozen(
            {
                str(key): read_item(value, f"{path}.{key}")
                for key, value in data.items()
                if value is not None
            }
        )

    return _cache_reader(read) if annotation is Quantity else read


def _find_plain_type(annotation: Any) -> type | None:
    """Return the type if its values need no conversion, otherwise None. Most fields are plain
    strings, and a function call for each would be slow.
    """
    kinds = [option for option in get_args(annotation) or (annotation,) if option is not type(None)]
    return kinds[0] if len(kinds) == 1 and kinds[0] in {str, int, bool} else None


def _resolve_alias(annotation: Any) -> Any:
    """Return the type behind a `type` statement, also if the alias is a member of a union."""
    if isinstance(annotation, TypeAliasType):
        return annotation.__value__
    if get_origin(annotation) is Union:
        return reduce(or_, map(_resolve_alias, get_args(annotation)))
    return annotation


def _cache_reader(read: Reader) -> Reader:
    """Return a parser that parses equal values only once and shares the result, because a thousand
    nodes can have the same images. Values are equal if their serialized bytes are.
    """

    @lru_cache(maxsize=2048)
    def read_bytes(part: bytes) -> Any:
        return read(marshal.loads(part), "")

    def read_once(data: Any, path: str) -> Any:
        if isinstance(data, Value):
            return read(data, path)
        try:
            # Unlike later versions, marshal's version 2 does not depend on shared references.
            return read_bytes(marshal.dumps(data, 2))
        except ValueError:  # invalid, so the error needs the path; or not plain data
            return read(data, path)

    return read_once


def _make_union_reader(arguments: list[Any]) -> Reader:
    if len(arguments) == 1:
        return reader(arguments[0])
    kinds = tuple(arguments)

    def read(data: Any, path: str) -> Any:
        if type(data) not in kinds:
            raise FieldError(path, data, " or ".join(EXPECTED[kind] for kind in kinds))
        return data

    return read


def _make_choice_reader(allowed: tuple[Any, ...]) -> Reader:
    def read(data: Any, path: str) -> Any:
        if data not in allowed or isinstance(data, bool):
            similar = [choice for choice in allowed if str(choice).lower() == str(data).lower()]
            expected = (
                f"{similar[0]} (case-sensitive)"
                if similar
                else f"one of {', '.join(choice for choice in allowed if choice)}"
            )
            raise ChoiceError(path, data, expected, allowed)
        return data

    return read


# -- writing ---------------------------------------------------------------------------------------


@lru_cache(maxsize=4096)
def _order_fields(cls: Hashable, names: tuple[str, ...]) -> tuple[tuple[str, str], ...]:
    """Return the fields that were set, in the order of the class, with their JSON names. The result
    is cached, because most objects of a class set the same ones.
    """
    return tuple(
        (name, wire)
        for name, wire in _FIELDS[cast("type[Value]", cls)].items()
        if name in names and wire
    )


def shallow(value: Value | Quantity) -> Any:
    """Return one level of a document, as JSON name → value. The values are not converted yet;
    quantities become strings.
    """
    if isinstance(value, Quantity):
        return str(value)
    kind: Any = type(value)
    values = value.__dict__
    document = {wire: values[name] for name, wire in _order_fields(kind, tuple(values))}
    return {**document, **values["extra"]} if "extra" in values else document


def to_go_fields(value: Value) -> dict[str, Any]:
    """Return all fields of an object under their Go names, with null for missing ones. The API
    server quotes rejected objects in this form.

    >>> class Budget(Value):
    ...     min_available: int | None = None
    ...     max_unavailable: int | None = None
    >>> to_go_fields(Budget(min_available=1))
    {'MinAvailable': 1, 'MaxUnavailable': None}
    """
    return {
        wire[0].upper() + wire[1:]: plain(getattr(value, name))
        for name, wire in fields_of(type(value)).items()
        if wire
    }


def to_plain_except_parsed(value: Any) -> Any:
    """Return a value as plain data, like `plain`, except for the parts that were parsed from a
    document. These parts are known to be valid, so they are not parsed again.

    >>> class Port(Value):
    ...     number: int = 0
    >>> class Server(Value):
    ...     ports: tuple[Port, ...] = ()
    >>> to_plain_except_parsed(Server(ports=(Port.of({"number": 80}), Port(number=81))))
    {'ports': [Port(number=80), {'number': 81}]}
    """
    kind = type(value)
    if kind is str or kind is int or kind is bool:
        return value
    if kind is tuple or kind is list:
        return [to_plain_except_parsed(item) for item in value]
    if kind is Frozen or kind is dict:
        return {key: to_plain_except_parsed(item) for key, item in value.items()}
    if isinstance(value, Value):
        if hasattr(value, "is_parsed"):
            return value
        convert = plain if value.gives("extra") else to_plain_except_parsed
        return {wire: convert(part) for wire, part in shallow(value).items()}
    return str(value) if kind is Quantity else value


def has_same_document(ours: Any, theirs: Any) -> bool:
    """Return whether two values are the same as plain data. The comparison is fast if they share
    parts.
    """
    if ours is theirs:
        return True
    if type(ours) is type(theirs):
        if type(ours) is tuple:
            return len(ours) == len(theirs) and all(
                map(has_same_document, ours, theirs, strict=False)
            )
        if isinstance(ours, Value) and vars(ours).keys() == vars(theirs).keys():
            our_parts = vars(ours)
            their_parts = vars(theirs)
            return all(
                has_same_document(part, their_parts[name]) for name, part in our_parts.items()
            )
    return bool(plain(ours) == plain(theirs))


def plain(value: Any) -> Any:
    """Return a copy as plain data: objects become documents, tuples lists, and quantities
    strings.
    """
    kind = type(value)
    if kind is str or kind is int or kind is bool:
        return value
    if kind is tuple or kind is list:
        return [plain(item) for item in value]
    if kind is Frozen or kind is dict:
        return {key: plain(item) for key, item in value.items()}
    if isinstance(value, Value):
        return value.document()
    return str(value) if kind is Quantity else value
