"""Error messages for a body that the API server cannot decode, as Go words them.

kubectl prints these messages unchanged, so you can search the web for them. They contain the Go
type of the field, which the list of Go types provides.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/runtime/serializer/json; encoding/json
(UnmarshalTypeError).
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.schema.go_types import MAPS, by_word, is_struct, type_of

GO = {str: "string", bool: "bool", int: "number", float: "number", list: "array", tuple: "array"}
"""Python type → Go's name for the JSON value."""
READ_AS = {"intstr.IntOrString": "int32", "v1.Time": "string", "v1.MicroTime": "string"}
"""Types with their own decoder → the type that the decoder expects."""


def wrong_type(kind: str, version: str, path: str, met: Any) -> str:
    """Return the message for a value of the wrong type.

    >>> wrong_type("Deployment", "apps/v1", "spec.replicas", "two").partition("json: ")[2]
    'cannot unmarshal string into Go struct field DeploymentSpec.spec.replicas of type int32'
    >>> wrong_type("Pod", "v1", "spec.containers[0].command[1]", 5).partition("json: ")[2]
    'cannot unmarshal number into Go struct field Container.spec.containers.command of type string'
    """
    field_name, go_type = find_go_field(kind, version, path)
    json_type = "object" if isinstance(met, Mapping) else GO.get(type(met), "string")
    if isinstance(met, float):
        json_type += f" {met}"
    text = f"json: cannot unmarshal {json_type} into Go struct field {field_name} of type {go_type}"
    return f'{kind} in version "{version.rpartition("/")[2]}" cannot be handled as a {kind}: {text}'


def find_go_field(kind: str, version: str, path: str) -> tuple[str, str]:
    """Return the name of a field in Go's error messages, and the type that the decoder expects."""
    holder = type_of(version, kind)
    wanted = ""
    place = []
    for word in re.sub(r"\[\d+\]", "", path).split("."):
        if wanted.startswith("map") or wanted in MAPS:
            # the message names the type of the mapping's values, but not the key
            wanted = wanted.partition("]")[2] or wanted
            break
        holder = wanted.removeprefix("[]") or holder
        place.append(word)
        field = by_word(holder).get(word)
        wanted = field.type.lstrip("*") if field else ""
    if path.endswith("]"):
        wanted = wanted.removeprefix("[]")
    struct_name = holder.rpartition(".")[2]
    return f"{struct_name}.{'.'.join(place)}", READ_AS.get(wanted, wanted)


UNSTRUCTURED = {"object": "map", "array": "slice", "number": "int64", "string": "string"}
"""Type of a JSON value → Go's type for this value in a patched object."""


def not_convertible(message: str) -> str:
    """Return why a patched object cannot be converted, from the message of `wrong_type`.

    >>> start = "json: cannot unmarshal {} into Go struct field Pod.spec.x of type {}"
    >>> not_convertible(start.format("number", "string"))
    'cannot convert int64 to string'
    >>> not_convertible(start.format("object", "[]v1.Container"))
    'cannot restore slice from map'
    """
    found = re.search(r"cannot unmarshal (\w+)( [\d.]+)? into .* of type (.+)$", message)
    if found is None:
        return message
    met, fraction, wanted = found.groups()
    kind = "float64" if fraction else UNSTRUCTURED.get(met, met)
    if wanted.startswith(("[]", "map")):
        return f"cannot restore {'slice' if wanted[0] == '[' else 'map'} from {kind}"
    if is_struct(wanted):
        return f"cannot restore struct from: {kind}"
    if (kind, wanted) in {("int64", "string"), ("float64", "int32"), ("float64", "int64")}:
        return f"cannot convert {kind} to {wanted}"
    return f"unrecognized type: {wanted}"


NO_QUANTITY = (
    "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"
)
NO_SUFFIX = "unable to parse quantity's suffix"


def invalid_quantity(kind: str, version: str, path: str, met: Any) -> str:  # noqa: ARG001 (as `wrong_type`)
    """Return the message for an invalid quantity. It depends on the letters: those in `64mi` all
    occur in valid units, but the B in `64MB` does not.

    >>> invalid_quantity("Pod", "v1", "", "64mi").partition("Pod: ")[2]
    "unable to parse quantity's suffix"
    """
    has_letters = isinstance(met, str) and re.fullmatch(
        r"[+-]?[0-9]+(\.[0-9]*)?[eEinumkKMGTP]+[+-]?[0-9]*", met
    )
    return (
        f'{kind} in version "{version.rpartition("/")[2]}" cannot be handled as a {kind}:'
        f" {NO_SUFFIX if has_letters else NO_QUANTITY}"
    )


PLACES = {
    "Expecting value": "looking for beginning of value",
    "Expecting property name": "looking for beginning of object key string",
    "Expecting ':'": "after object key",
    "Extra data": "after top-level value",
    "Invalid control character": "in string literal",
    "Invalid \\escape": "in string escape code",
    "Illegal trailing comma before end of array": "looking for beginning of value",
    "Illegal trailing comma": "looking for beginning of object key string",
}
"""Python's message for invalid JSON → Go's description of where the error is."""


def invalid_json(text: str, error: json.JSONDecodeError) -> str:
    """Return Go's message for invalid JSON.

    >>> invalid_json("[1 2]", json.JSONDecodeError("Expecting ',' delimiter", "[1 2]", 3))
    "invalid character '2' after array element"
    >>> try:
    ...     json.loads("[1,]")
    ... except json.JSONDecodeError as error:
    ...     invalid_json("[1,]", error)
    "invalid character ']' looking for beginning of value"
    """
    place = error.pos
    if error.msg.startswith("Illegal trailing comma"):
        place += 1  # Python points at the comma, and Go at the next character
    while text[place : place + 1].isspace() or (
        text[place : place + 1] == "," and "property name" in error.msg
    ):
        place += 1
    if place >= len(text) or error.msg.startswith("Unterminated string"):
        return "unexpected end of JSON input"
    letter = {"'": "\\'", "\n": "\\n", "\t": "\\t"}.get(text[place], text[place])
    where = next((words for met, words in PLACES.items() if error.msg.startswith(met)), "")
    return f"invalid character '{letter}' {where or _after(text[:place])}"


def _after(text: str) -> str:
    """Return the element that ended where Go expected a comma."""
    # Remove strings and all closed lists and objects. The last bracket left is the enclosing one.
    bare = re.sub(r'"(\\.|[^"\\])*"', "", text)
    while (shorter := re.sub(r"\{[^{}\[\]]*\}|\[[^{}\[\]]*\]", "", bare)) != bare:
        bare = shorter
    return (
        "after array element"
        if bare.rfind("[") > bare.rfind("{")
        else "after object key:value pair"
    )


def invalid_base64(text: str) -> str:
    """Return the message for invalid Base64; "" if the value is valid. Plain text usually ends in
    the middle of a group of four characters.

    >>> invalid_base64("admin"), invalid_base64("c2VjcmV0")
    ('illegal base64 data at input byte 4', '')
    """
    plain = re.sub(r"[\r\n]", "", text)
    letters = re.match(r"[A-Za-z0-9+/]*", plain)
    assert letters is not None
    end = letters.end()
    rest = plain[end:]
    if (
        (not rest and end % 4 == 0)
        or (rest == "==" and end % 4 == 2)
        or (rest == "=" and end % 4 == 3)
    ):
        return ""
    return f"illegal base64 data at input byte {end if rest else end - end % 4}"
