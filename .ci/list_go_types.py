"""Write `k8sedu/kube/api/schema/go_types.txt` anew: `python .ci/list_go_types.py PROGRAM`, when
there is a new release of Kubernetes.

PROGRAM is a kubectl of that release for x86-64, or a helm that is built with its types. A Go
program carries a description of its types with it, by which it prints and reads them: names, order,
types and tags of all fields. Here they are followed from every kind that the API serves.

Source: Go 1.25, internal/abi/type.go.
"""

import re
import struct
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

LIST = Path(__file__).parent.parent / "k8sedu/kube/api/schema/go_types.txt"
KINDS = Path(__file__).parent.parent / "k8sedu/kube/api/resources.txt"
CORE = "k8s.io/api/core/"
SENT = ("v1.DeleteOptions", "v1.Eviction", "v1.Scale", "v1.TokenRequest")
"""What clients send to subresources, or with a delete."""
OTHERWISE = ("time.", "resource.", "v1.Time", "v1.MicroTime", "v1.FieldsV1", "runtime.")
"""Types that are written by rules of their own."""
POINTER, SLICE, MAP, ARRAY, STRUCT = 22, 23, 21, 17, 25
HEAD = """\
# The types in Go of everything that the Kubernetes API serves: each with its fields in order, and what they hold.
#
# Derived from Kubernetes, Copyright The Kubernetes Authors, under the Apache License 2.0; see NOTICE in the distribution.
# Source: the description of its types that a program built with Kubernetes 1.35 carries with it. `.ci/list_go_types.py` writes this file
# anew.
#
# `=name` is what a field is called in a manifest, if that is another word; `=` alone: its own fields stand among those of its holder.
# `!` says that the field is written even when it is empty. A group stands before a type that has the name of one of the core's.
"""


class Type(NamedTuple):
    """One type, and where its description begins."""

    kind: int
    name: str
    place: int


class Program:
    """A Go program for x86-64 that is not moved in memory."""

    def __init__(self, path: Path) -> None:
        self.raw = path.read_bytes()
        (start,), (count, names) = (
            struct.unpack_from("<Q", self.raw, 0x28),
            struct.unpack_from("<HH", self.raw, 0x3C),
        )
        found = [
            struct.unpack_from("<IIQQQQ", self.raw, start + 64 * each) for each in range(count)
        ]
        titles = self.raw[found[names][4] :]
        self.sections = {titles[each[0] :].split(b"\0", 1)[0].decode(): each[3:] for each in found}
        self.types = self.sections[".rodata"][0]
        self.shared: set[str] = set()
        """Names that types of several groups have."""

    def place(self, address: int) -> int:
        """Where in the file something lies."""
        start, offset, _ = next(
            each
            for each in self.sections.values()
            if each[0] <= address < each[0] + each[2] and each[0]
        )
        return int(address - start + offset)

    def number(self, place: int) -> int:
        """An address, or another number of eight bytes."""
        return int(struct.unpack_from("<Q", self.raw, place)[0])

    def texts(self, address: int) -> Iterator[str]:
        """A name, and the tag of a field if it has one."""
        place = self.place(address) + 1
        for _ in range(1 + (self.raw[place - 1] >> 1 & 1)):
            length = shift = 0
            while True:
                byte, place = self.raw[place], place + 1
                length, shift = length | (byte & 127) << shift, shift + 7
                if byte < 128:
                    break
            yield self.raw[place : place + length].decode()
            place += length

    def type_at(self, address: int) -> Type:
        """The type whose description lies there."""
        place = self.place(address)
        (name,) = struct.unpack_from("<i", self.raw, place + 40)
        text = next(self.texts(self.types + name))
        return Type(
            self.raw[place + 23] & 31, text[1:] if self.raw[place + 20] & 2 else text, place
        )

    def roots(self, names: set[str]) -> Iterator[int]:
        """The addresses of types, found by the pointers to them."""
        _, offset, size = self.sections[".typelink"]
        for (link,) in struct.iter_unpack("<i", self.raw[offset : offset + size]):
            found = self.type_at(self.types + link)
            if found.name.startswith("*") and found.name[1:] in names:
                yield self.number(found.place + 48)

    def package(self, found: Type) -> str:
        """The package of a struct: `k8s.io/api/apps/v1`."""
        (name,) = struct.unpack_from("<i", self.raw, found.place + 80)
        return next(self.texts(self.types + name)) if name else ""

    def named(self, address: int) -> str:
        """The name of a type; a struct that shares its name has its group before it."""
        found = self.type_at(address)
        if found.name.startswith(("*", "[")):
            held = self.number(found.place + 48)
            return found.name.removesuffix(self.type_at(held).name) + self.named(held)
        if found.kind == STRUCT and found.name in self.shared:
            package = self.package(found)
            if not package.startswith(CORE):
                return f"{package.split('/')[-2]}/{found.name}"
        return found.name

    def lines(self, address: int, known: set[int]) -> Iterator[str]:
        """A type and all that it is made of."""
        found = self.type_at(address)
        if address in known or found.name.startswith(OTHERWISE):
            return
        known.add(address)
        if found.kind in {POINTER, SLICE, MAP, ARRAY}:
            yield from self.lines(self.number(found.place + 48), known)
        if found.kind != STRUCT:
            return
        first, count = self.place(self.number(found.place + 56)), self.number(found.place + 64)
        fields = [struct.unpack_from("<QQ", self.raw, first + 24 * each) for each in range(count)]
        yield f"{self.named(address)} {' '.join(self.field(*each) for each in fields)}"
        for _, held in fields:
            yield from self.lines(held, known)

    def field(self, name: int, held: int) -> str:
        """A field as it stands in the list."""
        texts = [*self.texts(name), ""]
        tag = re.match(r'json:"([^",]*)(,omit)?', texts[1])
        usual = texts[0][:1].lower() + texts[0][1:]
        said = "" if tag is None or tag[1] == usual else f"={tag[1]}"
        is_kept = tag is not None and tag[1] and not tag[2]
        return f"{texts[0]}{said}{'!' * bool(is_kept)}:{self.named(held)}"


def served() -> set[str]:
    """The kinds that the API serves, as Go calls their types."""
    lines = (line.split() for line in KINDS.read_text().splitlines() if line and line[0] != "#")
    return {f"{version.rpartition('/')[2]}.{kind}" for version, _, kind, *_ in lines}


def listed(program: Program) -> list[str]:
    """A line for each type, in order."""
    known: set[int] = set()
    return sorted(
        line
        for root in list(program.roots({*served(), *SENT}))
        for line in program.lines(root, known)
    )


if __name__ == "__main__":
    program = Program(Path(sys.argv[1]))
    names = Counter(line.split(" ")[0] for line in listed(program))
    program.shared = {name for name, times in names.items() if times > 1}
    LIST.write_text(HEAD + "\n".join(listed(program)) + "\n", encoding="utf-8")
