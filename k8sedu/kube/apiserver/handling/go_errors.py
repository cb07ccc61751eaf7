"""Error messages for a body that the API server cannot decode, as Go words them.

kubectl prints these messages unchanged, so you can search the web for them. They contain the Go
type of the field, which the list of Go types provides.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/runtime/serializer/json; encoding/json
(UnmarshalTypeError).
"""

import json
import re
from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.errors import WrongType
from k8sedu.kube.api.schema.go_types import MAPS, index_struct_fields, is_struct_type, type_of

GO = {str: "string", bool: "bool", int: "number", float: "number", list: "array", tuple: "array"}
"""Python type → Go's name for the JSON value."""
READ_AS = {"intstr.IntOrString": "int32", "v1.Time": "string", "v1.MicroTime": "string"}
"""Types with their own decoder → the type that the decoder expects."""


def describe_decoding_failure(kind: str, version: str, cause: WrongType | str) -> str:
    """Return the message for a body that cannot be decoded as an object of this kind."""
    return (
        f'{kind} in version "{version.rpartition("/")[2]}" cannot be handled as a {kind}: {cause}'
    )


def find_wrong_type(kind: str, version: str, path: str, value: Any) -> WrongType:
    """Return the actual and the expected type of a value that does not fit its field."""
    field_name, go_type = find_go_field(kind, version, path)
    json_type = "object" if isinstance(value, Mapping) else GO.get(type(value), "string")
    return WrongType(json_type, field_name, go_type, value if isinstance(value, float) else None)


def find_go_field(kind: str, version: str, path: str) -> tuple[str, str]:
    """Return the name of a field in Go's error messages, and the type that the decoder expects.

    The name is the innermost struct, followed by the whole path without indexes and map keys. So
    `spec.containers[0].image` of a Pod is `Container.spec.containers.image`.
    """
    struct = type_of(version, kind)
    field_type = ""
    steps = []
    for step in re.sub(r"\[\d+\]", "", path).split("."):
        if field_type.startswith("map") or field_type in MAPS:
            # the message names the type of the mapping's values, but not the key
            field_type = field_type.partition("]")[2] or field_type
            break
        # Descend into the previous field; at the first step there is none.
        struct = field_type.removeprefix("[]") or struct
        steps.append(step)
        field = index_struct_fields(struct).get(step)
        field_type = field.type.lstrip("*") if field else ""
    if path.endswith("]"):
        # The wrong value is an item, and not the list itself.
        field_type = field_type.removeprefix("[]")
    struct_name = struct.rpartition(".")[2]
    return f"{struct_name}.{'.'.join(steps)}", READ_AS.get(field_type, field_type)


UNSTRUCTURED = {"object": "map", "array": "slice", "number": "int64", "string": "string"}
"""Type of a JSON value → Go's type for this value in a patched object."""


def not_convertible(message: str) -> str:
    """Return `describe_failed_conversion` for a caller that has only the message of Go's decoder.

    >>> not_convertible("json: cannot unmarshal number into Go struct field Pod.x of type string")
    'cannot convert int64 to string'
    """
    match = re.search(r"cannot unmarshal (\w+)( [\d.]+)? into (.*) of type (.+)$", message)
    if match is None:
        return message
    json_type, fraction, field, go_type = match.groups()
    number = float(fraction) if fraction else None
    return describe_failed_conversion(WrongType(json_type, field, go_type, number))


def describe_failed_conversion(wrong_type: WrongType) -> str:
    """Return why a patched object cannot be converted.

    >>> describe_failed_conversion(WrongType("number", "Pod.spec.x", "string"))
    'cannot convert int64 to string'
    >>> describe_failed_conversion(WrongType("object", "Pod.spec.x", "[]v1.Container"))
    'cannot restore slice from map'
    """
    json_type, _, go_type, number = wrong_type
    actual_type = UNSTRUCTURED.get(json_type, json_type) if number is None else "float64"
    if go_type.startswith(("[]", "map")):
        return f"cannot restore {'slice' if go_type[0] == '[' else 'map'} from {actual_type}"
    if is_struct_type(go_type):
        return f"cannot restore struct from: {actual_type}"
    if (actual_type, go_type) in {("int64", "string"), ("float64", "int32"), ("float64", "int64")}:
        return f"cannot convert {actual_type} to {go_type}"
    return f"unrecognized type: {go_type}"


NO_QUANTITY = (
    "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"
)
NO_SUFFIX = "unable to parse quantity's suffix"


def explain_invalid_quantity(value: Any) -> str:
    """Return why a quantity is invalid. It depends on the letters: those in `64mi` all occur in
    valid units, but the B in `64MB` does not.

    >>> explain_invalid_quantity("64mi")
    "unable to parse quantity's suffix"
    """
    has_letters = isinstance(value, str) and re.fullmatch(
        r"[+-]?[0-9]+(\.[0-9]*)?[eEinumkKMGTP]+[+-]?[0-9]*", value
    )
    return NO_SUFFIX if has_letters else NO_QUANTITY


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
    # These messages come from Python's JSON parser, which has no codes for its errors.
    offset = error.pos
    if error.msg.startswith("Illegal trailing comma"):
        offset += 1  # Python points at the comma, and Go at the next character
    # Skip ahead to the character that Go would report.
    while text[offset : offset + 1].isspace() or (
        text[offset : offset + 1] == "," and "property name" in error.msg
    ):
        offset += 1
    if offset >= len(text) or error.msg.startswith("Unterminated string"):
        return "unexpected end of JSON input"
    character = {"'": "\\'", "\n": "\\n", "\t": "\\t"}.get(text[offset], text[offset])
    context = next(
        (go_context for prefix, go_context in PLACES.items() if error.msg.startswith(prefix)), ""
    )
    return f"invalid character '{character}' {context or _describe_last_element(text[:offset])}"


def _describe_last_element(text: str) -> str:
    """Return the element that ended where Go expected a comma."""
    # Remove strings and all closed lists and objects. The last bracket left is the enclosing one.
    skeleton = re.sub(r'"(\\.|[^"\\])*"', "", text)
    while (shorter := re.sub(r"\{[^{}\[\]]*\}|\[[^{}\[\]]*\]", "", skeleton)) != skeleton:
        skeleton = shorter
    return (
        "after array element"
        if skeleton.rfind("[") > skeleton.rfind("{")
        else "after object key:value pair"
    )


def invalid_base64(text: str) -> str:
    """Return the message for invalid Base64; "" if the value is valid. Plain text usually ends in
    the middle of a group of four characters.

    >>> invalid_base64("admin"), invalid_base64("c2VjcmV0")
    ('illegal base64 data at input byte 4', '')
    """
    unwrapped = re.sub(r"[\r\n]", "", text)
    letters = re.match(r"[A-Za-z0-9+/]*", unwrapped)
    assert letters is not None
    end = letters.end()
    padding = unwrapped[end:]
    # Letters and padding must fill whole groups of four.
    if (
        (not padding and end % 4 == 0)
        or (padding == "==" and end % 4 == 2)
        or (padding == "=" and end % 4 == 3)
    ):
        return ""
    # Go reports the first other character, or else the start of the incomplete group.
    error_offset = end if padding else end - end % 4
    return f"illegal base64 data at input byte {error_offset}"
