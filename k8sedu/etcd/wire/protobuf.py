r"""Encode and decode the protocol buffers in etcd's files.

A message is a sequence of fields, each with a number, a wire type and a payload. Integers are
varints: seven bits per byte, lowest bits first, so small numbers are short. Bytes and nested
messages are preceded by their length. An absent field has its zero value, and readers skip unknown
numbers, so different releases of etcd can read each other's files.

A field begins with its tag, the varint `number << 3 | wire_type`. In a varint, the high bit (0x80)
of each byte says that another byte follows.

>>> encode_key_value(KeyValue(b"a", 2, 3, 2, b"x")).hex(" ")
'0a 01 61 10 02 18 03 20 02 2a 01 78'

Source: protobuf.dev/programming-guides/encoding. The tables of fields are in `schema`.
Left out: groups, packed lists of numbers, maps.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import KeyValue
from k8sedu.language import plural

# The wire types.
VARINT = 0
FIXED64 = 1
BYTES = 2
FIXED32 = 5

UINT64 = 2**64
ONE_BYTE = tuple(bytes((number,)) for number in range(0x80))


class ProtobufError(K8sEduError, ValueError):
    """The bytes are not a valid message; the message names the offset."""


class Field(NamedTuple):
    """One field of a message: its name in the Python value, and its type.

    `kind` is `int`, `uint` (64 bits without a sign, such as a member's ID), `bool`, `bytes`,
    `text`, a tuple of words (an enumeration), or a nested `Message`. `always` fields are written
    even if zero.
    """

    name: str
    kind: Any
    repeated: bool = False
    always: bool = False


class Message(NamedTuple):
    """A type of message: the constructor of its value, and its fields by number. `choose` returns
    the fields to write if only some are allowed, as in a `oneof`.
    """

    make: Callable[..., Any]
    fields: Mapping[int, Field]
    choose: Callable[[Any], tuple[str, ...]] | None = None


# -- writing ---------------------------------------------------------------------------------------


def varint(number: int) -> bytes:
    """Encode an integer; negative integers as 64-bit two's complement.

    >>> varint(300).hex(), len(varint(-1))
    ('ac02', 10)
    """
    if 0 <= number < 0x80:
        return ONE_BYTE[number]  # most numbers are this small
    number %= UINT64
    encoded = bytearray()
    while number > 0x7F:
        encoded.append(number & 0x7F | 0x80)
        number >>= 7
    encoded.append(number)
    return bytes(encoded)


def encode(message: Message, value: Any) -> bytes:
    """Encode a value; fields are in the order of their numbers, as in etcd."""
    chosen_fields = message.choose(value) if message.choose else None
    encoded = bytearray()
    for number, field in sorted(message.fields.items()):
        item = getattr(value, field.name)
        if item is None or (chosen_fields is not None and field.name not in chosen_fields):
            continue
        # The first chosen field is written even if it is zero, so that the reader sees the choice.
        forced = field.always or (chosen_fields is not None and field.name in chosen_fields[:1])
        for element in item if field.repeated else (item,):
            encoded += _encode_field(number, field, element, forced=forced or field.repeated)
    return bytes(encoded)


def _encode_field(number: int, field: Field, item: Any, *, forced: bool) -> bytes:
    """Encode one field. A zero or an empty string is left out, unless it is `forced`."""
    kind = field.kind
    if isinstance(kind, Message):
        return encode_bytes(number, encode(kind, item))
    if kind in ("bytes", "text"):
        raw = item.encode() if isinstance(item, str) else item
        return encode_bytes(number, raw) if raw or forced else b""
    integer = kind.index(item) if isinstance(kind, tuple) else int(item)
    return varint(number << 3 | VARINT) + varint(integer) if integer or forced else b""


def encode_bytes(number: int, raw: bytes) -> bytes:
    """Return a length-delimited field: its tag, its length and its bytes."""
    return varint(number << 3 | BYTES) + varint(len(raw)) + raw


# -- reading ---------------------------------------------------------------------------------------


def decode(message: Message, data: bytes) -> Any:
    """Decode bytes to a value; unknown fields are skipped.

    Raises:
        ProtobufError: the bytes are truncated, or a field is not valid.
    """
    values: dict[str, Any] = {}
    for number, wire_type, item, offset in fields(data):
        field = message.fields.get(number)
        if field is None:
            continue
        value = _decode_field(field, wire_type, item, offset)
        values[field.name] = (*values.get(field.name, ()), value) if field.repeated else value
    try:
        return message.make(**values)
    except TypeError:
        raise ProtobufError(
            f"got a message with {', '.join(values) or 'no fields'}, but a required field is"
            " missing."
        ) from None


def fields(data: bytes) -> Iterator[tuple[int, int, Any, int]]:
    """Yield the fields of a message: number, wire type, payload, and the offset after it.

    Raises:
        ProtobufError: the bytes are not a message.
    """
    offset = 0
    while offset < len(data):
        tag = data[offset]
        if tag < 0x80:  # the fields 1 to 15
            offset += 1
        else:
            tag, offset = read_varint(data, offset)
        number = tag >> 3
        wire_type = tag & 7
        if not number:
            raise ProtobufError(f"got field number 0 at offset {offset}, expected 1 or more.")
        item: int | bytes
        if wire_type == VARINT:
            item, offset = read_varint(data, offset)
        elif wire_type in (BYTES, FIXED64, FIXED32):
            if wire_type == BYTES:
                size, offset = read_varint(data, offset)
            else:
                size = 8 if wire_type == FIXED64 else 4
            item = data[offset : offset + size]
            offset = offset + size
            if offset > len(data):
                raise ProtobufError(
                    f"field {number} is truncated: got {plural(len(data), 'byte')}, expected"
                    f" {offset}."
                )
        else:
            raise ProtobufError(
                f"got wire type {wire_type} at offset {offset}, expected 0, 1, 2 or 5."
            )
        yield number, wire_type, item, offset


def read_varint(data: bytes, offset: int) -> tuple[int, int]:
    """Decode an integer, and return it with the offset after it.

    Raises:
        ProtobufError: the integer is truncated, or longer than 64 bits.
    """
    if offset < len(data) and data[offset] < 0x80:
        return data[offset], offset + 1  # most numbers and lengths have one byte
    number = 0
    for byte_index in range(10):  # 64 bits take ten groups of seven
        if offset >= len(data):
            raise ProtobufError(f"the data ends in the middle of a varint, at offset {offset}.")
        byte = data[offset]
        offset += 1
        number |= (byte & 0x7F) << 7 * byte_index
        if byte < 0x80:
            return number % UINT64, offset
    raise ProtobufError(f"the varint before offset {offset} is longer than 10 bytes.")


def _decode_field(field: Field, wire_type: int, item: Any, offset: int) -> Any:
    kind = field.kind
    is_length_delimited = isinstance(kind, Message) or kind in ("bytes", "text")
    if wire_type != (BYTES if is_length_delimited else VARINT):
        raise ProtobufError(
            f"wire type {wire_type} before offset {offset} is not valid for the field {field.name!r}."
        )
    if isinstance(kind, Message):
        return decode(kind, item)
    if kind == "bytes":
        return bytes(item)
    if kind == "text":
        return item.decode("utf-8", "backslashreplace")
    if kind == "bool":
        return bool(item)
    if kind == "uint":
        return item
    if isinstance(kind, tuple):
        if item >= len(kind):
            raise ProtobufError(
                f"got {item} as {field.name!r} before offset {offset}, expected 0 to"
                f" {len(kind) - 1}."
            )
        return kind[item]
    # A signed integer, in two's complement.
    return item - UINT64 if item >= UINT64 // 2 else item


# -- a fast path for the most frequent message ----------------------------------------------------

KEY_VALUE_WIRE_TYPES = {1: BYTES, 2: VARINT, 3: VARINT, 4: VARINT, 5: BYTES, 6: VARINT}
"""The number of each field of a record → its wire type."""


def encode_key_value(kv: KeyValue) -> bytes:
    """Encode a record of the backend (mvccpb.KeyValue)."""
    key, create_revision, mod_revision, version, value, lease = kv
    encoded = encode_bytes(1, key) if key else b""
    for number, integer in ((2, create_revision), (3, mod_revision), (4, version)):
        if integer:
            encoded += bytes((number << 3,)) + varint(integer)
    if value:
        encoded += encode_bytes(5, value)
    # 0x30 is the tag of field 6, a varint.
    return encoded + (b"\x30" + varint(lease) if lease else b"")


def decode_key_value(data: bytes) -> KeyValue | None:
    """Decode a usual record of the backend. Return None for any other bytes, so that `decode`
    can read them or say what is wrong.

    >>> decode_key_value(encode_key_value(KeyValue(b"a", 2, 3, 2, b"x"))).mod_revision
    3
    """
    values: list[Any] = [b"", 0, 0, 0, b"", 0]
    try:
        for number, wire_type, item, _ in fields(data):
            is_negative = wire_type == VARINT and item >= UINT64 // 2
            if is_negative or wire_type != KEY_VALUE_WIRE_TYPES.get(number):
                return None
            values[number - 1] = bytes(item) if wire_type == BYTES else item
    except ProtobufError:
        return None
    return KeyValue._make(values) if values[0] else None
