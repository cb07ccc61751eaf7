"""Write `k8sedu/kube/rest/protobuf.txt` anew: `python .ci/list_protobuf.py PROGRAM`, when clients
send a kind that is not in it.

PROGRAM is a kubectl of the releases 1.22 to 1.34, which carries the descriptions of its messages
with it. The package `protobuf` reads them.
"""

import re
import sys
import zlib
from collections.abc import Iterator
from pathlib import Path

from google.protobuf.descriptor_pb2 import (
    DescriptorProto,
    FieldDescriptorProto,
    FileDescriptorProto,
)
from google.protobuf.message import DecodeError

LIST = Path(__file__).parent.parent / "k8sedu/kube/rest/protobuf.txt"
FILES = re.compile(r"k8s\.io/(?:api/(\w+/v\d)|apimachinery/pkg/apis/(meta/v1))/generated\.proto")
LEFT_OUT = ("admission", "apidiscovery", "extensions", "flowcontrol", "resource")
MOST_BYTES = 1_000_000
INLINE = {
    "localObjectReference",
    "volumeSource",
    "persistentVolumeSource",
    "handler",
    "ephemeralContainerCommon",
    "ingressRuleValue",
}
"""Fields whose own fields stand among those of their holder in JSON."""
HEAD = """\
# The protobuf messages in which clients of the Kubernetes API may send objects: each field with its number and type.
#
# Derived from Kubernetes, Copyright The Kubernetes Authors, under the Apache License 2.0; see NOTICE in the distribution.
# Source: the descriptions in kubectl 1.32. `.ci/list_protobuf.py` generates this file.
#
# A line has a message and its fields. name=7 is a string, =7# a number, =7? a boolean, =7* bytes, =7:Type a message, [..] a list,
# {..} a mapping with string keys; =7^Type is a message whose fields belong to its parent in JSON.

"""


def descriptions(program: bytes) -> Iterator[FileDescriptorProto]:
    """The descriptions of messages that a program written in Go holds, each packed by gzip."""
    for found in re.finditer(rb"\x1f\x8b\x08", program):
        try:
            data = zlib.decompressobj(31).decompress(
                program[found.start() : found.start() + MOST_BYTES]
            )
            description = FileDescriptorProto.FromString(data)
        except zlib.error, DecodeError:  # other packed data
            continue
        yield description


def line(message: DescriptorProto, version: str) -> str:
    """A message and its fields."""
    maps = {each.name: each.field[1] for each in message.nested_type}
    return " ".join(
        [f"{version}.{message.name}", *(word(field, maps, version) for field in message.field)]
    )


def word(field: FieldDescriptorProto, maps: dict[str, FieldDescriptorProto], version: str) -> str:
    """A field: its name, its number, what it holds."""
    inner = field.type_name.rpartition(".")[2]
    if inner in maps:
        return f"{field.name}={field.number}{{{holds(maps[inner], version)}}}"
    if field.label == FieldDescriptorProto.LABEL_REPEATED:
        return f"{field.name}={field.number}[{holds(field, version)}]"
    text = holds(field, version)
    return f"{field.name}={field.number}{'^' + text[1:] if field.name in INLINE else text}"


def holds(field: FieldDescriptorProto, version: str) -> str:
    """What a field holds."""
    if field.type == FieldDescriptorProto.TYPE_MESSAGE:
        package, _, name = field.type_name.rpartition(".")
        parts = package.split(".")
        place = "/".join(parts[-2:]) if parts[-1].startswith("v") else ""
        return f":{name}" if place in {version, ""} else f":{place}.{name}"
    kinds = {
        FieldDescriptorProto.TYPE_STRING: "",
        FieldDescriptorProto.TYPE_BOOL: "?",
        FieldDescriptorProto.TYPE_BYTES: "*",
    }
    return kinds.get(field.type, "#")


def main() -> None:
    """Read the program that is named, and write the list."""
    lines = set()
    for description in descriptions(Path(sys.argv[1]).read_bytes()):
        found = FILES.fullmatch(description.name)
        version = (found[1] or found[2]) if found else ""
        if version and not version.startswith(LEFT_OUT):
            lines |= {
                line(message, version)
                for message in description.message_type
                if not message.name.endswith("List")
            }
    LIST.write_text(HEAD + "\n".join(sorted(lines)) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
