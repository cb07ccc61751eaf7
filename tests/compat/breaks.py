"""Compare two lists of public names, and describe each incompatible change in one sentence.

Additions break no program, so they are never reported: a new name, a new argument with a default, a
new command or flag. The exception is a new field of a tuple, because a program may unpack it.
"""

import ast
import json
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from compat.surface import COMMANDS, Entry

CALLABLE_KINDS = {"function", "class", "tuple"}


def list_breaks(released: Iterable[Entry], current: Iterable[Entry]) -> set[str]:
    """Return what has broken. If a module or class is gone, its contents are not reported."""
    current_by_name = {(entry.module, entry.name): entry for entry in current}
    sentences: set[str] = set()
    for was in released:
        now = current_by_name.get((was.module, was.name))
        where = f"{was.module}.{was.name}".rstrip(".")
        owner = (was.module, was.name.rpartition(".")[0])
        if was.module == COMMANDS:
            sentences.update(_of_command(was, now.takes if now else None))
        elif now:
            sentences.update(_compare(where, was, now))
        elif not was.name or owner in current_by_name:
            sentences.add(f"{where} is gone")
    return sentences


def _compare(where: str, was: Entry, now: Entry) -> Iterator[str]:
    """Compare the kind and the arguments of a name that still exists."""
    kind, *bases = was.kind.split(":")
    kind_now, *bases_now = now.kind.split(":")
    if kind != kind_now and not (kind == "function" and kind_now in CALLABLE_KINDS):
        yield f"{where} was a {kind} and is a {kind_now}"
        return
    for base in set(bases) - set(bases_now):
        yield f"{where} can no longer be caught as {base}"
    if not was.takes or not now.takes:
        return
    old, new = _arguments(was.takes), _arguments(now.takes)
    if kind == "tuple" and len(old.positional) != len(new.positional):
        yield f"{where} has {len(new.positional)} fields, and had {len(old.positional)}"
    yield from _of_call(where, old, new)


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


def _of_call(where: str, was: Arguments, now: Arguments) -> Iterator[str]:
    """Every valid call must stay valid and have the same meaning."""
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
