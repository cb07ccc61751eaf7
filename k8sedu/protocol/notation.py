"""Turn the values of a node into plain data and short texts, so that a saved run needs no code.

Sets are sorted, because their order changes from one process to the next. A string has quotes only
where it could be mistaken for something else, such as `'1'` for the number 1.

Left out: the way back. A run in a file can be watched, but not continued.
"""

import math
import re
from collections import deque
from collections.abc import Iterable, Mapping
from dataclasses import fields, is_dataclass
from enum import Enum
from typing import Any

from k8sedu.trace import Frozen

MAX_TEXT_LENGTH = 160
"""The text of a value ends after this many letters."""
MAX_DEPTH = 8
"""Values that are nested more deeply are left out, so a list may contain itself."""
_BARE = re.compile(r"(?!None$|True$|False$|[-.]?\d)[^\s,:()\[\]{}'\"]+")
"""A string that needs no quotes: one word that does not look like a constant or a number."""
_SEQUENCES = (list, tuple, deque)


def text_of(value: object, depth: int = 0) -> str:
    """Return a value as one line.

    >>> print(text_of({"n2": (1, "tea"), "n3": {"2", None}}))
    {n2: (1, tea), n3: {'2', None}}
    """
    if isinstance(value, Enum):
        return str(value.name)
    if isinstance(value, str):
        return cut(value if _BARE.fullmatch(value) and value.isprintable() else repr(value))
    if isinstance(value, int) and value.bit_length() > MAX_TEXT_LENGTH:
        return "…"  # Python refuses to print very long numbers
    if value is None or isinstance(value, int | float | bytes):
        return cut(repr(value))
    return "…" if depth > MAX_DEPTH else _format_composite(value, depth + 1)


def _format_composite(value: object, depth: int) -> str:
    if isinstance(value, Mapping):
        pairs = (
            f"{text_of(key, depth)}: {text_of(element, depth)}" for key, element in value.items()
        )
        return _join_in_brackets("{", pairs, "}")
    if isinstance(value, set | frozenset):
        return _join_in_brackets("{", sorted(text_of(element, depth) for element in value), "}")
    if isinstance(value, _SEQUENCES):
        opening, closing = "()" if isinstance(value, tuple) else "[]"
        return _join_in_brackets(opening, (text_of(element, depth) for element in value), closing)
    attributes = _read_fields(value)
    if not attributes:
        return _format_opaque(value)
    return _join_in_brackets(
        f"{type(value).__name__}(",
        (text_of(element, depth) for element in attributes.values()),
        ")",
    )


def plain(value: Any, depth: int = 0) -> Any:
    """Return a value as data for a trace: collections become tuples, and objects become mappings.

    >>> plain({1: [{"b", "a"}]})
    Frozen(1=(('a', 'b'),))
    """
    if isinstance(value, Enum) or depth > MAX_DEPTH:
        return text_of(value, depth)
    if value is None or isinstance(value, str | bool):
        return value
    if isinstance(value, int | float):
        is_storable = abs(value) < 2**MAX_TEXT_LENGTH and math.isfinite(value)
        return value if is_storable else text_of(value)
    if isinstance(value, set | frozenset):
        value = sorted(value, key=text_of)
    # A named tuple becomes a mapping instead, so that it keeps the names of its fields.
    if isinstance(value, _SEQUENCES) and not hasattr(value, "_fields"):
        return tuple(plain(element, depth + 1) for element in value)
    is_mapping = isinstance(value, Mapping)
    parts = value if is_mapping else _read_fields(value)
    if not is_mapping and not parts:
        return text_of(value)
    return Frozen({_format_key(key): plain(element, depth + 1) for key, element in parts.items()})


def flatten_variables(variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return the variables of a node, with the fields of a helper object in place of the object.

    >>> from types import SimpleNamespace
    >>> flatten_variables({"disk": SimpleNamespace(term=2, role="leader"), "role": "follower"})
    {'term': 2, 'disk.role': 'leader', 'role': 'follower'}

    If each role is a class, the name of the class stays.

    >>> flatten_variables({"state": type("Leader", (SimpleNamespace,), {})(match=3)})
    {'state': 'Leader', 'match': 3}
    """
    flat: dict[str, Any] = {}
    for name, value in variables.items():
        is_plain = isinstance(value, (*_SEQUENCES, Enum, Mapping, set))
        attributes = {} if is_plain else _read_fields(value)
        if not is_plain and _is_role(name, value):
            flat[name] = type(value).__name__
        elif not attributes:
            flat[name] = value
        for field_name, field_value in attributes.items():
            is_taken = field_name in variables or field_name in flat
            flat[f"{name}.{field_name}" if is_taken else field_name] = field_value
    return flat


def _is_role(name: str, value: object) -> bool:
    """Return whether a variable holds an object whose class names a role, such as `Leader`."""
    kind = type(value)
    is_user_class = kind.__module__ not in ("builtins", "types") and not isinstance(
        value, str | int
    )
    # A class such as `NodeState` is only a container of variables, not a role.
    return name in ("state", "role") and is_user_class and name not in kind.__name__.lower()


def list_message_fields(kind: str, value: object) -> tuple[tuple[str, str], ...]:
    """Return the names and texts of the fields of a message that is one object or dict, or nothing.

    The name of the class comes first, unless it repeats the kind of the message.

    >>> from collections import namedtuple
    >>> reply = namedtuple("VoteReply", "term granted")(2, False)
    >>> list_message_fields("vote_reply", reply), list_message_fields("rpc", reply)[0]
    ((('term', '2'), ('granted', 'False')), ('', 'VoteReply'))
    >>> list_message_fields("ping", {"type": "ping", "term": 2}), list_message_fields("ping", 2)
    ((('term', '2'),), ())
    """
    if isinstance(value, Mapping):
        is_record = all(isinstance(key, str) and key.isidentifier() for key in value)
        pairs = ((key, text_of(field_value)) for key, field_value in value.items() if is_record)
        return tuple(pair for pair in pairs if pair not in (("type", kind), ("kind", kind)))
    attributes = {} if isinstance(value, Enum) else _read_fields(value)
    name = type(value).__name__
    # Compare by words: the class `VoteReply` repeats the kind "vote_reply", but not "vote".
    class_words = {word.lower() for word in re.findall(r"[A-Z]?[a-z0-9]+|[A-Z]+", name)}
    kind_words = set(kind.lower().split("_"))
    is_repeated = class_words <= kind_words or (kind_words <= class_words and len(kind_words) > 1)
    head = (("", name),) if attributes and not is_repeated else ()
    return (*head, *((key, text_of(field_value)) for key, field_value in attributes.items()))


def cut(text: str, most: int = MAX_TEXT_LENGTH) -> str:
    """Return a text of at most this many letters."""
    return text if len(text) <= most else text[: most - 1] + "…"


def _join_in_brackets(opening: str, items: Iterable[str], closing: str) -> str:
    text = ""
    for item in items:
        text += f", {item}" if text else item
        if len(text) > MAX_TEXT_LENGTH:
            break
    # Without the space, empty brackets look like a box.
    return cut(f"{opening}{text or ' '}{closing}")


def _read_fields(value: Any) -> dict[str, Any]:
    if is_dataclass(value):
        return {field.name: getattr(value, field.name, None) for field in fields(value)}
    if hasattr(value, "_fields"):
        return dict(zip(value._fields, value, strict=True))
    slots = getattr(value, "__slots__", ())
    return getattr(value, "__dict__", None) or {name: getattr(value, name, None) for name in slots}


def _format_opaque(value: object) -> str:
    """Return the text of an object without fields. Python's default would contain its address."""
    has_custom_repr = type(value).__repr__ is not object.__repr__
    return cut(repr(value)) if has_custom_repr else f"{type(value).__name__}()"


def _format_key(key: object) -> str:
    return key if type(key) is str else text_of(key)
