"""A Pod template exactly as Go prints it: a real cluster hashes this text to name a ReplicaSet.

Every field is printed with its type, including unset ones. So a release that adds a field changes
the hash of every template, and all names change when the control plane is upgraded. This module
prints the fields of Kubernetes 1.35.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/util/dump/dump.go (ForHash);
github.com/davecgh/go-spew, spew/format.go; apimachinery/pkg/api/resource/quantity.go
(ParseQuantity). The fields: `go_types.txt`.
Left out: amounts above about ten tebibytes, which Go stores in a different form.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.kube.api.quantity import BINARY, DECIMAL

TEMPLATE = "v1.PodTemplateSpec"
NOTHING = "<nil>"
UNSET = {"bool": "false", "int32": "0", "int64": "0"}
TIME = "{Time:(time.Time){wall:(uint64)0 ext:(int64)0 loc:(*time.Location)<nil>}}"
"""The text of an unset time. The times in a template are never set."""
DECIMALS = "(resource.infDecAmount){Dec:(*inf.Dec)<nil>}"
MAPS = {"v1.ResourceList": "map[v1.ResourceName]resource.Quantity"}
_AMOUNT = re.compile(r"(\d+)(\D*)")


SCALARS = frozenset(("bool", "string", "int32", "int64", "float64"))


class Field(NamedTuple):
    """A field: its name in Go and in a manifest, and its type."""

    name: str
    word: str
    """The name in a manifest; empty if the fields of the type are inlined into the parent."""
    type: str
    is_kept: bool
    """Whether the field is written even if it is empty."""

    @property
    def omits_null(self) -> bool:
        """Whether Go omits the field if it is not set. This is true for most fields."""
        return not self.is_kept and not is_struct(self.type)

    @property
    def omits_zero(self) -> bool:
        """Whether Go omits the field if it is zero, false or empty. A pointer distinguishes
        zero from unset.

        >>> replicas, paused = (
        ...     by_word("v1.DeploymentSpec")[name] for name in ("replicas", "paused")
        ... )
        >>> replicas.omits_zero, paused.omits_zero
        (False, True)
        """
        return self.omits_null and not self.type.startswith("*")


@cache
def _lines() -> Mapping[str, str]:
    """Return type → the line with its fields; the file is read on first use."""
    lines = (Path(__file__).parent / "go_types.txt").read_text(encoding="utf-8").splitlines()
    return dict(line.split(" ", 1) for line in lines if " " in line and line[0] != "#")


@cache
def fields(held: str) -> tuple[Field, ...]:
    """Return the fields of a type in order, or none if it is not a struct of the API."""
    return tuple(map(_field, _lines().get(held, "").split()))


def _field(text: str) -> Field:
    """Parse `GoName[=manifestName][!]:type`, where `!` marks a field that is written if empty."""
    names, _, held = text.partition(":")
    name, is_other, word = names.rstrip("!").partition("=")
    usual = name[:1].lower() + name[1:]
    return Field(name, word if is_other else usual, held, names.endswith("!"))


@cache
def by_word(held: str) -> Mapping[str, Field]:
    """Return the fields of a type by their names in a manifest, or none for the types in
    `OTHERS`.
    """
    by_name: dict[str, Field] = {}
    if held.startswith(OTHERS):
        return by_name
    for field in fields(held):
        by_name |= {field.word: field} if field.word else by_word(field.type)
    return by_name


@cache
def is_struct(held: str) -> bool:
    """Return whether the type is a struct, not a number, string, list or map."""
    return held in _lines() or held.startswith(OTHERS)


OTHERS = ("v1.Time", "v1.MicroTime", "resource.", "intstr.", "runtime.")
"""Prefixes of structs that are serialized as a string or a number."""


def type_of(version: str, kind: str) -> str:
    """Return the Go type of a kind, or of a protobuf message.

    >>> type_of("apps/v1", "Deployment"), type_of("events.k8s.io/v1", "Event")
    ('v1.Deployment', 'events/v1.Event')
    """
    group, _, number = version.rpartition("/")
    alone = f"{number}.{kind}"
    own = f"{group.partition('.')[0]}/{alone}"
    return own if own in _lines() else alone


def printed(value: Any, held: str = TEMPLATE) -> str:
    """Return a value as Go prints it, with the name of its type.

    >>> (
    ...     printed(None, "*int64"),
    ...     printed({"b": "2", "a": "1"}, "map[string]string"),
    ...     printed("Always", "v1.PullPolicy"),
    ... )
    ('(*int64)<nil>', '(map[string]string)map[a:1 b:2]', '(v1.PullPolicy)Always')
    """
    return _unset(held) if value is None else f"({held}){_text(value, held)}"


@cache
def _unset(held: str) -> str:
    """Return the text of an unset value. It is cached, because most fields are never set."""
    if fields(held):
        return f"({held}){_text({}, held)}"
    if held == "v1.Time":
        return f"({held}){TIME}"
    if held == "resource.Quantity":
        return f"({held}){_amount('0')}"
    is_nil = held[0] in "*[" or held.startswith("map") or held in MAPS  # a pointer, slice or map
    zero = NOTHING if is_nil else UNSET.get(held, "")
    return f"({held}){zero}"


def _text(value: Any, held: str) -> str:
    """Return a value as Go prints it, but without the name of its type."""
    if held.startswith("*"):
        return _text(value, held[1:])
    if held.startswith("[]"):
        return f"[{' '.join(_text(item, held[2:]) for item in value)}]" if value else NOTHING
    if held.startswith("map") or held in MAPS:
        if not value:
            return NOTHING
        inner = MAPS.get(held, held).partition("]")[2]
        entries = " ".join(f"{key}:{_text(value[key], inner)}" for key in sorted(value))
        return f"map[{entries}]"
    if held == "resource.Quantity":
        return _amount(str(value))
    if held == "intstr.IntOrString":
        number, text = (0, value) if isinstance(value, str) else (value, "")
        return (
            f"{{Type:(intstr.Type){int(isinstance(value, str))} IntVal:(int32){number}"
            f" StrVal:(string){text}}}"
        )
    if fields(held):
        return _fields(value, held)
    return str(value).lower() if isinstance(value, bool) else str(value)


def _fields(value: Mapping[str, Any], held: str) -> str:
    known = {word.lower(): part for word, part in value.items()}
    entries: list[str] = []
    for field in fields(held):
        # An inlined struct takes its fields from the parent's mapping.
        part = known.get(field.word.lower()) if field.word else value
        entries.append(f"{field.name}:{printed(part, field.type)}")
    return "{" + " ".join(entries) + "}"


def _amount(text: str) -> str:
    """Return a quantity as Go prints it: a number, a power of ten, and the original text if Go
    still stores it.
    """
    match = _AMOUNT.fullmatch(text)
    assert match is not None
    number = int(match[1])
    suffix = match[2]
    if suffix in BINARY:
        value = number << BINARY[suffix]
        scale = 0
        form = "BinarySI"
        is_kept = number % 8 != 0
    else:
        value = number
        scale = DECIMAL.get(suffix, 0)
        form = "DecimalSI"
        is_kept = not match[1].endswith("000")
    amount = (
        f"i:(resource.int64Amount){{value:(int64){value} scale:(resource.Scale){scale}}}"
        f" d:{DECIMALS}"
    )
    original_text = text if is_kept else ""
    return f"{{{amount} s:(string){original_text} Format:(resource.Format){form}}}"
