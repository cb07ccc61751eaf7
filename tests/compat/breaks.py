"""Find what no longer works for a program that uses a recorded name, as one sentence each.

Additions break no program, so they are never reported: a new name, a new argument with a default, a
new command or flag. `tuples.py` reports a named tuple with another field.
"""

import ast
import dis
import importlib
import inspect
import json
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from types import CodeType, ModuleType
from typing import Any, NamedTuple

from compat.surface import COMMANDS, Entry, commands, describe, describe_member


def breaks(entries: Iterable[Entry], flags: Mapping[str, str] | None = None) -> set[str]:
    """Return what has broken. `flags` replaces today's commands in tests."""
    flags = commands() if flags is None else flags
    found: set[str] = set()
    for entry in dict.fromkeys(entries):
        if entry.module == COMMANDS:
            found.update(_of_command(entry, flags.get(entry.name)))
        else:
            found.update(_of_name(entry))
    return found


# -- names -----------------------------------------------------------------------------------------


def _public_module(path: str) -> Any:
    """Return a module, which its package may offer under another name: `k8sedu.raft.paper`."""
    try:
        return importlib.import_module(path)
    except ModuleNotFoundError:
        parent, _, name = path.rpartition(".")
        offered = getattr(_public_module(parent), name, None) if parent else None
        if not isinstance(offered, ModuleType):
            raise
        return offered


def _of_name(entry: Entry) -> Iterator[str]:
    """Check one name. If its module or class is gone, only that is reported."""
    try:
        module = _public_module(entry.module)
    except ModuleNotFoundError as error:
        if str(error.name).partition(".")[0] == entry.module.partition(".")[0]:
            yield f"{entry.module} is gone"
        return  # otherwise, the module needs an extra or another operating system
    name, _, member = entry.name.partition(".")
    if not name:
        return
    if not hasattr(module, name):
        yield f"{entry.module}.{name} is gone"
        return
    where, value = f"{entry.module}.{entry.name}", getattr(module, name)
    if not member:
        yield from _compare(where, entry, describe(value))
    elif inspect.isclass(value) and has_member(value, member):
        now = describe_member(value, member)
        yield from _compare(where, entry, now)
    elif inspect.isclass(value):
        yield f"{where} is gone"


def has_member(cls: type, member: str) -> bool:
    """Return whether a class or its instances have a member."""
    if any(member in vars(base) for base in cls.__mro__):
        return True
    return any(member in _attributes(base) for base in cls.__mro__)


@cache
def _attributes(cls: type) -> set[str]:
    """Return the annotated fields of a class, and the attributes that its methods set on `self`."""
    names = set(inspect.get_annotations(cls))
    for method in vars(cls).values():
        if inspect.isfunction(method):
            names.update(_set_on_self(inspect.unwrap(method).__code__))
    return names


def _set_on_self(code: CodeType) -> Iterator[str]:
    loaded: Any = None
    for instruction in dis.get_instructions(code):
        # Newer Pythons load two variables with one instruction.
        target = loaded[-1] if isinstance(loaded, tuple) and loaded else loaded
        if instruction.opname == "STORE_ATTR" and target == "self":
            yield instruction.argval
        if instruction.opname != "EXTENDED_ARG":
            loaded = instruction.argval
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield from _set_on_self(inner)


def _compare(where: str, was: Entry, now: tuple[str, str]) -> Iterator[str]:
    """Compare the kind and the arguments of a name that still exists."""
    kind, *bases = was.kind.split(":")
    kind_now, *bases_now = now[0].split(":")
    is_field = kind == "value" and "." in was.name
    if kind == "function" and kind_now == "class":
        kind_now = kind  # it is called in the same way
    if kind != kind_now and (kind != "value" or (is_field and kind_now == "function")):
        yield f"{where} was a {kind} and is a {kind_now}"
        return
    for base in set(bases) - set(bases_now):
        yield f"{where} can no longer be caught as {base}"
    if was.takes and now[1] and was.takes != now[1]:
        yield from _of_call(where, was.takes, now[1])


# -- arguments -------------------------------------------------------------------------------------


class Arguments(NamedTuple):
    """A parsed signature."""

    positional: list[str]
    named: list[str]
    defaults: dict[str, str]
    takes_more: bool
    takes_any_name: bool


def _arguments(signature: str) -> Arguments:
    function: Any = ast.parse(f"def f{signature}: pass").body[0]
    found = function.args
    positional = [each.arg for each in (*found.posonlyargs, *found.args)]
    keywords = [each.arg for each in found.kwonlyargs]
    named = [*(each.arg for each in found.args), *keywords]
    defaults = [
        *zip(reversed(positional), reversed(found.defaults), strict=False),
        *zip(keywords, found.kw_defaults, strict=True),
    ]
    return Arguments(
        positional,
        [name for name in named if not name.startswith("_")],
        {name: ast.unparse(default) for name, default in defaults if default is not None},
        found.vararg is not None,
        found.kwarg is not None,
    )


def _of_call(where: str, old: str, new: str) -> Iterator[str]:
    """Every valid call must stay valid and have the same meaning."""
    was, now = _arguments(old), _arguments(new)
    for name in was.named:
        if name not in now.named and not now.takes_any_name:
            yield f"{where}() no longer takes {name}"
    if (was.takes_more and not now.takes_more) or (was.takes_any_name and not now.takes_any_name):
        yield f"{where}() no longer takes further arguments"
    for place, name in enumerate(was.positional):
        if name in now.named and now.positional[place : place + 1] != [name] and not now.takes_more:
            yield f"{where}() no longer takes {name} as argument {place + 1}"
        elif name not in was.named and place >= len(now.positional) and not now.takes_more:
            yield f"{where}() no longer takes {name}"
    for name in dict.fromkeys([*now.positional, *now.named]):
        is_given = name in was.named or name in now.positional[: len(was.positional)]
        if name not in now.defaults and (name in was.defaults or not is_given):
            yield f"{where}() now demands {name}"
        elif name in was.defaults and was.defaults[name] != now.defaults[name]:
            yield f"{where}() has another default for {name}: {now.defaults[name]}"


# -- commands --------------------------------------------------------------------------------------


def _of_command(entry: Entry, flags: str | None) -> Iterator[str]:
    """Compare one command with its flags."""
    command = f"`{entry.name.replace('.', ' ')}`"
    if flags is None:
        yield f"{command} is gone"
        return
    was, now = json.loads(entry.takes), json.loads(flags)
    for flag, (is_required, *_) in now.items():
        if is_required and not (flag in was and was[flag][0]):
            yield f"{command} now demands {flag}"
    for flag, (_, takes, is_repeatable, choices) in was.items():
        if flag not in now:
            yield f"{command} no longer takes {flag}"
            continue
        _, takes_now, is_repeatable_now, choices_now = now[flag]
        if takes_now not in {takes, -1}:  # -1 is any number
            yield f"{command} {flag} takes {takes_now} values, and took {takes}"
        if is_repeatable and not is_repeatable_now:
            yield f"{command} {flag} can be given only once"
        for choice in choices:
            if choices_now and choice not in choices_now:
                yield f"{command} {flag} no longer knows {choice!r}"
