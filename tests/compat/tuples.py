"""The lengths of the tuples that the public API returns. `surface.py` records them for a release.

A program may unpack a result, so one more field breaks it. A release's `tuples.txt` has a line for
each public named tuple, and for each function, method, property or field whose type has a tuple of
fixed length. The numbers are the lengths of these tuples, in the order of the annotation:

    k8sedu.raft.Entry 4
    k8sedu.workload.Workload.jobs 9

Settings are left out, because they take keywords and may gain fields.
"""

import ast
import importlib
import inspect
import warnings
from collections.abc import Iterable, Iterator, Mapping
from functools import cache, cached_property
from pathlib import Path
from types import ModuleType
from typing import Any

SETTINGS_FILE = Path(__file__).parents[2] / "docs/reference/api/settings.txt"

Lengths = dict[str, list[int]]


def is_named_tuple(value: Any) -> bool:
    """Return whether a value is the class of a named tuple."""
    return inspect.isclass(value) and issubclass(value, tuple) and hasattr(value, "_fields")


def find_value(name: str) -> Any:
    """Return what a full name refers to, or None. A member of a class is returned as it is stored,
    so that a property stays a property.
    """
    words = name.split(".")
    value = importlib.import_module(words[0])
    for count, word in enumerate(words[1:], start=2):
        if inspect.isclass(value):
            return inspect.getattr_static(value, word, None)
        if hasattr(value, word):
            value = getattr(value, word)
            continue
        try:
            value = importlib.import_module(".".join(words[:count]))
        except ModuleNotFoundError:
            return None
    return value


@cache
def list_settings() -> list[Any]:
    """Return the classes that the reference describes as settings."""
    lines = SETTINGS_FILE.read_text(encoding="utf-8").splitlines()
    return [find_value(line) for line in lines if not line.startswith("#")]


def measure_name(name: str) -> list[int]:
    """Return the lengths of the tuples that a public name is or returns."""
    value = find_value(name)
    if inspect.isclass(value):
        return list(_measure_class(value))
    annotation, module = _find_annotation(name, value)
    if annotation is None or module is None:
        return []
    return list(_measure_annotation(ast.parse(annotation, mode="eval").body, module))


def _measure_class(value: Any) -> Iterator[int]:
    if is_named_tuple(value) and value not in list_settings():
        yield len(value._fields)


def _find_annotation(name: str, value: Any) -> tuple[str | None, ModuleType | None]:
    """Return the source of a result's or a field's type, and the module in which it was written."""
    if isinstance(value, property):
        value = value.fget
    elif isinstance(value, cached_property):
        value = value.func
    if inspect.isroutine(value) and inspect.isfunction(function := inspect.unwrap(value)):
        return _to_source(function.__annotations__.get("return")), inspect.getmodule(function)
    owner_name, _, member = name.rpartition(".")
    for owner in getattr(find_value(owner_name), "__mro__", ()):
        if annotation := inspect.get_annotations(owner).get(member):
            return _to_source(annotation), inspect.getmodule(owner)
    return None, None


def _to_source(annotation: Any) -> str | None:
    source = getattr(annotation, "__forward_arg__", annotation)
    return source if isinstance(source, str) else None


def _measure_annotation(node: ast.expr, module: ModuleType) -> Iterator[int]:
    match node:
        case ast.Subscript(ast.Name("tuple"), ast.Tuple([item, ast.Constant(value)])) if (
            value is Ellipsis
        ):
            yield from _measure_annotation(item, module)
        case ast.Subscript(ast.Name("tuple"), items):
            yield len(items.elts) if isinstance(items, ast.Tuple) else 1
            yield from _measure_annotation(items, module)
        case ast.Subscript(_, items):
            yield from _measure_annotation(items, module)
        case ast.BinOp(left, _, right):
            yield from _measure_annotation(left, module)
            yield from _measure_annotation(right, module)
        case ast.Tuple(items):
            for item in items:
                yield from _measure_annotation(item, module)
        case ast.Name() | ast.Attribute():
            yield from _measure_type(ast.unparse(node), module)


def _measure_type(name: str, module: ModuleType) -> Iterator[int]:
    """Measure a class or an alias by its source, which also has the imports for type checking."""
    first, dot, rest = name.partition(".")
    for statement in _parse_module(module):
        match statement:
            case ast.ClassDef(name=class_name) if class_name == name:
                yield from _measure_class(getattr(module, name, None))
                return
            case ast.Assign([ast.Name(alias)], value) if alias == name:
                # An alias may mention itself, as that of JSON does.
                if name not in ast.unparse(value):
                    yield from _measure_annotation(value, module)
                return
            case ast.ImportFrom(str(path), names) if path.startswith(module.__name__.split(".")[0]):
                for imported in names:
                    if (imported.asname or imported.name) == first:
                        full_name = f"{path}.{imported.name}{dot}{rest}"
                        owner, _, last = full_name.rpartition(".")
                        if inspect.ismodule(source := find_value(owner)):
                            yield from _measure_type(last, source)
                        return


@cache
def _parse_module(module: ModuleType) -> list[ast.stmt]:
    """Return the statements at the top of a module, with those below `if TYPE_CHECKING`."""
    body = ast.parse(inspect.getsource(module)).body
    nested = [inner for node in body if isinstance(node, ast.If) for inner in node.body]
    return [*body, *nested]


def list_changes(recorded: Mapping[str, list[int]]) -> set[str]:
    """Return a sentence for each name whose tuples have other lengths today."""
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        today = {name: measure_name(name) for name in recorded}
    return {
        f"{name} gives tuples of {lengths} values, and gave {recorded[name]}"
        for name, lengths in today.items()
        if lengths != recorded[name]
    }


def format_lengths(names: Iterable[str]) -> str:
    """Return the `tuples.txt` of these public names."""
    rows = ([name, *map(str, measure_name(name))] for name in sorted(names))
    return "".join(" ".join(row) + "\n" for row in rows if len(row) > 1)


def parse_lengths(text: str) -> Lengths:
    """Return the lengths in a `tuples.txt`."""
    rows = map(str.split, text.splitlines())
    return {name: [int(length) for length in lengths] for name, *lengths in rows}
