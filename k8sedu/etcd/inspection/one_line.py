"""Format keys and values in one line of a table, whatever bytes they contain.

Most etcd clusters belong to a Kubernetes cluster, which stores its objects as Protocol Buffers: the
four bytes `k8s` and zero, then an envelope with version and kind. For these objects, the kind is
more useful than the bytes.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/runtime/serializer/protobuf/doc.go (the
prefix and the message Unknown).
"""

import re
from typing import NamedTuple

from k8sedu.etcd.frames import readable
from k8sedu.etcd.wire.protobuf import Field, Message, ProtobufError, decode
from k8sedu.language import plural

KUBERNETES = b"k8s\0"
CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]")


class TypeMeta(NamedTuple):
    """The API version and kind of an object."""

    api_version: str = ""
    kind: str = ""


class Unknown(NamedTuple):
    """The envelope of a stored object; the object itself is not decoded."""

    type_meta: TypeMeta | None = None


ENVELOPE = Message(
    Unknown,
    {
        1: Field(
            "type_meta",
            Message(TypeMeta, {1: Field("api_version", "text"), 2: Field("kind", "text")}),
        )
    },
)


def one_line(raw: bytes) -> str:
    r"""Decode bytes to text without line breaks or other control characters, which would affect a
    terminal.

    >>> one_line(b"a\nb\x1b[31m"), one_line("键".encode())
    ('a\\nb\\x1b[31m', '键')
    """
    # The repr of a control character is its escape sequence, in quotes.
    return CONTROL.sub(lambda match: repr(match[0])[1:-1], readable(raw))


def summarize_value(value: bytes) -> str:
    r"""Format a value in one line; for a Kubernetes object, its kind and size.

    >>> summarize_value(b"k8s\x00\n\t\n\x02v1\x12\x03Pod\x12\x00")
    'v1 Pod, 17 bytes'
    """
    if value.startswith(KUBERNETES):
        try:
            meta = decode(ENVELOPE, value[len(KUBERNETES) :]).type_meta
        except ProtobufError:
            meta = None
        if meta is not None and meta.kind:
            return f"{meta.api_version} {meta.kind}, {plural(len(value), 'byte')}"
    return one_line(value)
