"""The public interface of k8sedu as lines of text. To record it for a release:

    PYTHONPATH=tests:docs python -m compat.surface > tests/compat/VERSION/api.txt

Public is what the API reference lists, and every command. The text has a heading for each module,
then a line for each name:

    [k8sedu.raft]
    Log class (snapshot, *, limit=64)
    Log.append function (entry)
    Log.last_index value
"""

import ast
import inspect
import json
import sys
from annotationlib import Format, get_annotations
from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from functools import cache, partial
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple

import click
from generator import api

from k8sedu.cli import main

COMMANDS = "commands"
"""The heading of the commands. Their names are the typed words, joined by dots."""
VALUES = {"text": str, "number": int | float, "mapping": Mapping}
"""The kinds of constants that programs use in different ways."""


class Entry(NamedTuple):
    """A public name. A module itself has an entry with an empty name."""

    module: str
    name: str
    kind: str
    takes: str = ""
    """The signature as Python source, or the flags of a command as JSON."""


# -- one name --------------------------------------------------------------------------------------


def describe(value: Any, *, skip: int = 0) -> tuple[str, str]:
    """Return the kind and the signature of an object, without its first `skip` arguments."""
    if isinstance(value, ModuleType):
        return "module", ""
    if isinstance(value, type) and issubclass(value, Enum):
        return "class", ""
    if isinstance(value, type) and issubclass(value, BaseException):
        bases = [base.__name__ for base in value.__mro__[1:-3]]
        return ":".join(["error", *bases]), _signature(value, skip)
    if inspect.isclass(value):
        is_unpacked = issubclass(value, tuple) and value not in api.list_settings()
        return "tuple" if is_unpacked else "class", _signature(value, skip)
    if inspect.isroutine(value) or isinstance(value, partial) or hasattr(value, "__signature__"):
        return "function", _signature(value, skip)
    if type(value) in (tuple, list, set, frozenset):
        return "collection", ""
    return next((kind for kind, types in VALUES.items() if isinstance(value, types)), "value"), ""


def describe_member(cls: type, name: str) -> tuple[str, str]:
    """Return the kind and the signature of a method. Every other member is just a value."""
    found = inspect.getattr_static(cls, name, None)
    if isinstance(found, staticmethod | classmethod):
        return describe(getattr(cls, name))
    return (
        describe(found, skip=1) if inspect.isroutine(found) and callable(found) else ("value", "")
    )


class _Source(str):
    """A default that a signature shows without quotes."""

    __slots__ = ()

    def __repr__(self) -> str:
        return str(self)


def _signature(function: Any, skip: int) -> str:
    """Return a signature without annotations, or nothing if Python cannot determine it."""
    try:
        signature = inspect.signature(function, annotation_format=Format.STRING)
    except TypeError, ValueError:
        return ""
    parameters = list(signature.parameters.values())
    if skip and parameters and parameters[0].kind != inspect.Parameter.VAR_POSITIONAL:
        del parameters[0]
    plain = [
        each.replace(
            annotation=each.empty,
            default=each.empty if each.default is each.empty else _Source(_default(each.default)),
        )
        for each in parameters
    ]
    return str(inspect.Signature(plain))


def _default(value: Any) -> str:
    """Return a default as a literal that is the same on every machine, or as `...`."""
    if isinstance(value, Enum):
        return repr(value.name)
    if value is None or isinstance(value, str | bytes | int | float):
        return repr(value)
    if hasattr(value, "_field_defaults") and isinstance(value, tuple):
        # Only what differs from the class's own defaults, so that a new field changes nothing.
        usual = value._field_defaults
        fields = value._asdict().items()  # type: ignore[attr-defined] # a named tuple
        own = [each for name, each in fields if name not in usual or usual[name] != each]
        return _default(own)
    if isinstance(value, tuple | list):
        return f"[{', '.join(map(_default, value))}]"
    if isinstance(value, set | frozenset):
        return f"[{', '.join(sorted(map(_default, value)))}]"
    return "..."


def commands() -> dict[str, str]:
    """Return the flags of each command, by its name in `api.txt`."""
    found = {}
    waiting = [("k8sedu", main)]
    while waiting:
        name, command = waiting.pop()
        flags = {flag: facts for each in command.params for flag, facts in _flags(each)}
        found[name] = json.dumps(flags, separators=(",", ":"))
        if isinstance(command, click.Group):
            context = click.Context(command)
            words = command.list_commands(context)
            waiting += [(f"{name}.{word}", command.get_command(context, word)) for word in words]
    return found


def _flags(parameter: Any) -> list[tuple[str, list[Any]]]:
    """Return an option by each of its spellings, or an argument by its name, with four facts:
    whether it is required, its number of values, whether it can be repeated, and its choices.
    """
    facts = [
        int(parameter.required),
        0 if getattr(parameter, "is_flag", False) else parameter.nargs,
        int(getattr(parameter, "multiple", False)),
        [str(each) for each in getattr(parameter.type, "choices", [])],
    ]
    if isinstance(parameter, click.Argument):
        return [(f"<{parameter.name}>", facts)]
    return [(spelling, facts) for spelling in (*parameter.opts, *parameter.secondary_opts)]


# -- all names of a release ------------------------------------------------------------------------


def entries_of(path: str, values: Mapping[str, Any]) -> Iterator[Entry]:
    """Yield a module, these values of the module, and the members of those that are classes."""
    package = path.partition(".")[0]
    yield Entry(path, "", "module")
    for name, value in values.items():
        kind, takes = describe(value)
        yield Entry(path, name, kind, "" if _is_foreign(value, package) else takes)
        if inspect.isclass(value):
            for member in _members(value):
                yield Entry(path, f"{name}.{member}", *describe_member(value, member))


def list_public_entries() -> Iterator[Entry]:
    """Yield the commands, and what the API reference lists."""
    for name, flags in commands().items():
        yield Entry(COMMANDS, name, "command", flags)
    for path in api.modules():
        values = api.members(path)
        classes = {name: value for name, value in values.items() if inspect.isclass(value)}
        listed = {name: api.listed_members(cls) for name, cls in classes.items()}
        for entry in entries_of(path, values):
            name, _, member = entry.name.partition(".")
            if not member or member in listed[name]:
                yield entry


def _is_foreign(value: Any, package: str) -> bool:
    """Return whether a library defines the arguments, which then vary with its version."""
    if inspect.isclass(value):
        if getattr(value, "_is_protocol", False):
            return True
        value = next(base for base in value.__mro__ if {"__init__", "__new__"} & {*vars(base)})
    if value is object or not (inspect.isclass(value) or inspect.isroutine(value)):
        return False
    return str(value.__module__).partition(".")[0] != package


_parse_source = cache(ast.parse)


def _members(cls: type) -> set[str]:
    """Return the methods, properties and fields of a class, and the attributes that it sets."""
    package = cls.__module__.partition(".")[0]
    own = [base for base in cls.__mro__ if base.__module__.partition(".")[0] == package]
    names = {name for base in own for name in vars(base)}
    names |= {name for base in own for name in get_annotations(base, format=Format.STRING)}
    names |= {
        node.attr
        for statement in _parse_source(Path(inspect.getfile(cls)).read_text(encoding="utf-8")).body
        if isinstance(statement, ast.ClassDef) and statement.name == cls.__name__
        for node in ast.walk(statement)
        if isinstance(node, ast.Attribute)
        and isinstance(node.ctx, ast.Store)
        and ast.unparse(node.value) == "self"
    }
    return {name for name in names if not name.startswith("_")}


# -- api.txt ---------------------------------------------------------------------------------------


def as_text(entries: Iterable[Entry]) -> str:
    """Return entries in the form of `api.txt`."""
    lines, module = [], ""
    for entry in sorted(entries):
        if entry.module != module:
            module = entry.module
            lines.append(f"[{module}]")
        if entry.name:
            lines.append(" ".join(entry[1:]).rstrip())
    return "".join(f"{line}\n" for line in lines)


def parse(text: str) -> Iterator[Entry]:
    """Yield the entries of an `api.txt`."""
    module = ""
    for line in text.splitlines():
        if not line.startswith("["):
            yield Entry(module, *line.split(" ", 2))
        elif (module := line.strip("[]")) != COMMANDS:
            yield Entry(module, "", "module")


if __name__ == "__main__":
    sys.stdout.buffer.write(as_text(set(list_public_entries())).encode())
