"""A Pod template exactly as Go prints it: a real cluster hashes this text to name a ReplicaSet.

Every field is printed with its type, including unset ones. So a release that adds a field changes
the hash of every template, and all names change when the control plane is upgraded. This module
prints the fields of Kubernetes 1.35.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/util/dump/dump.go (ForHash);
github.com/davecgh/go-spew, spew/format.go; apimachinery/pkg/api/resource/quantity.go
(ParseQuantity). The fields: `go_types.txt`.
Left out: amounts above about ten tebibytes, which Go stores in a different form.
"""

import re
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.kube.api.quantity import BINARY, DECIMAL

TEMPLATE = "v1.PodTemplateSpec"
NIL = "<nil>"
UNSET = {"bool": "false", "int32": "0", "int64": "0"}
"""Type → the text of its zero value. That of a string is empty."""
TIME = "{Time:(time.Time){wall:(uint64)0 ext:(int64)0 loc:(*time.Location)<nil>}}"
"""The text of an unset time. The times in a template are never set."""
DECIMALS = "(resource.infDecAmount){Dec:(*inf.Dec)<nil>}"
"""The arbitrary-precision part of a quantity, which is unset for ordinary amounts."""
MAPS = {"v1.ResourceList": "map[v1.ResourceName]resource.Quantity"}
"""Named type → the map that it stands for."""
_AMOUNT = re.compile(r"(\d+)(\D*)")
"""Splits a canonical quantity such as `250m` into its number and its suffix."""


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
        return not self.is_kept and not is_struct_type(self.type)

    @property
    def omits_zero(self) -> bool:
        """Whether Go omits the field if it is zero, false or empty. A pointer distinguishes
        zero from unset.

        >>> replicas, paused = (
        ...     index_struct_fields("v1.DeploymentSpec")[name] for name in ("replicas", "paused")
        ... )
        >>> replicas.omits_zero, paused.omits_zero
        (False, True)
        """
        return self.omits_null and not self.type.startswith("*")


@cache
def _load_type_lines() -> Mapping[str, str]:
    """Return type → the line with its fields; the file is read on first use."""
    lines = (Path(__file__).parent / "go_types.txt").read_text(encoding="utf-8").splitlines()
    return dict(line.split(" ", 1) for line in lines if " " in line and line[0] != "#")


@cache
def list_struct_fields(go_type: str) -> tuple[Field, ...]:
    """Return the fields of a type in order, or none if it is not a struct of the API."""
    return tuple(map(_parse_field, _load_type_lines().get(go_type, "").split()))


def _parse_field(text: str) -> Field:
    """Parse `GoName[=manifestName][!]:type`, where `!` marks a field that is written if empty."""
    names, _, go_type = text.partition(":")
    name, has_manifest_name, manifest_name = names.rstrip("!").partition("=")
    default_name = name[:1].lower() + name[1:]
    return Field(
        name, manifest_name if has_manifest_name else default_name, go_type, names.endswith("!")
    )


@cache
def index_struct_fields(go_type: str) -> Mapping[str, Field]:
    """Return the fields of a type by their names in a manifest, or none for the types in
    `SCALAR_STRUCT_PREFIXES`.
    """
    by_name: dict[str, Field] = {}
    if go_type.startswith(SCALAR_STRUCT_PREFIXES):
        return by_name
    for field in list_struct_fields(go_type):
        by_name |= {field.word: field} if field.word else index_struct_fields(field.type)
    return by_name


@cache
def is_struct_type(go_type: str) -> bool:
    """Return whether the type is a struct, not a number, string, list or map."""
    return go_type in _load_type_lines() or go_type.startswith(SCALAR_STRUCT_PREFIXES)


SCALAR_STRUCT_PREFIXES = ("v1.Time", "v1.MicroTime", "resource.", "intstr.", "runtime.")
"""Prefixes of structs that are serialized as a string or a number."""


def type_of(version: str, kind: str) -> str:
    """Return the Go type of a kind, or of a protobuf message.

    >>> type_of("apps/v1", "Deployment"), type_of("events.k8s.io/v1", "Event")
    ('v1.Deployment', 'events/v1.Event')
    """
    group, _, version_name = version.rpartition("/")
    short_name = f"{version_name}.{kind}"
    qualified_name = f"{group.partition('.')[0]}/{short_name}"
    return qualified_name if qualified_name in _load_type_lines() else short_name


def format_go_value(value: Any, go_type: str = TEMPLATE) -> str:
    """Return a value as Go prints it, with the name of its type.

    >>> (
    ...     format_go_value(None, "*int64"),
    ...     format_go_value({"b": "2", "a": "1"}, "map[string]string"),
    ...     format_go_value("Always", "v1.PullPolicy"),
    ... )
    ('(*int64)<nil>', '(map[string]string)map[a:1 b:2]', '(v1.PullPolicy)Always')
    """
    return (
        _format_unset(go_type)
        if value is None
        else f"({go_type}){_format_without_type(value, go_type)}"
    )


@cache
def _format_unset(go_type: str) -> str:
    """Return the text of an unset value. It is cached, because most fields are never set."""
    if list_struct_fields(go_type):
        return f"({go_type}){_format_without_type({}, go_type)}"
    if go_type == "v1.Time":
        return f"({go_type}){TIME}"
    if go_type == "resource.Quantity":
        return f"({go_type}){_format_quantity('0')}"
    # An unset pointer, slice or map is nil.
    is_nil = go_type[0] in "*[" or go_type.startswith("map") or go_type in MAPS
    zero = NIL if is_nil else UNSET.get(go_type, "")
    return f"({go_type}){zero}"


def _format_without_type(value: Any, go_type: str) -> str:
    """Return a value as Go prints it, but without the name of its type."""
    if go_type.startswith("*"):
        return _format_without_type(value, go_type[1:])
    if go_type.startswith("[]"):
        return (
            f"[{' '.join(_format_without_type(item, go_type[2:]) for item in value)}]"
            if value
            else NIL
        )
    if go_type.startswith("map") or go_type in MAPS:
        if not value:
            return NIL
        value_type = MAPS.get(go_type, go_type).partition("]")[2]
        entries = " ".join(
            f"{key}:{_format_without_type(value[key], value_type)}" for key in sorted(value)
        )
        return f"map[{entries}]"
    if go_type == "resource.Quantity":
        return _format_quantity(str(value))
    if go_type == "intstr.IntOrString":
        number, text = (0, value) if isinstance(value, str) else (value, "")
        return (
            f"{{Type:(intstr.Type){int(isinstance(value, str))} IntVal:(int32){number}"
            f" StrVal:(string){text}}}"
        )
    if list_struct_fields(go_type):
        return _format_struct(value, go_type)
    return str(value).lower() if isinstance(value, bool) else str(value)


def _format_struct(value: Mapping[str, Any], go_type: str) -> str:
    by_lowercase_name = {key.lower(): part for key, part in value.items()}
    entries: list[str] = []
    for field in list_struct_fields(go_type):
        # An inlined struct takes its fields from the parent's mapping.
        part = by_lowercase_name.get(field.word.lower()) if field.word else value
        entries.append(f"{field.name}:{format_go_value(part, field.type)}")
    return "{" + " ".join(entries) + "}"


def _format_quantity(text: str) -> str:
    """Return a quantity as Go prints it: a number, a power of ten, and the original text if Go
    still stores it.
    """
    match = _AMOUNT.fullmatch(text)
    assert match is not None
    number = int(match[1])
    suffix = match[2]
    # Go's parser keeps the text only if a quick test shows that no larger unit would fit.
    if suffix in BINARY:
        value = number << BINARY[suffix]
        scale = 0
        form = "BinarySI"
        keeps_text = number % 8 != 0
    else:
        value = number
        scale = DECIMAL.get(suffix, 0)
        form = "DecimalSI"
        keeps_text = not match[1].endswith("000")
    amount = (
        f"i:(resource.int64Amount){{value:(int64){value} scale:(resource.Scale){scale}}}"
        f" d:{DECIMALS}"
    )
    original_text = text if keeps_text else ""
    return f"{{{amount} s:(string){original_text} Format:(resource.Format){form}}}"
