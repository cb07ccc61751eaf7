"""Copies of a function, each with its own variables. They simulate a restart of the function's
process, which loses everything in its memory.

A Python function can keep values between two calls in variables outside itself: in those of its
module or notebook, and in those of an enclosing function. A copy of the function has copies of
these variables. Imported modules are not copied.

Left out: variables of classes, and functions inside a list or a mapping.
"""

import copy
from collections.abc import Callable, Iterator
from contextlib import suppress
from dis import get_instructions
from functools import lru_cache
from types import CellType, CodeType, FunctionType
from typing import Any


def copy_with_variables(function: Callable[..., Any]) -> Callable[..., Any]:
    """Return a copy of a function with its own variables.

    >>> visits = []
    >>> def visit():
    ...     visits.append("web")
    ...     return len(visits)
    >>> first, second = copy_with_variables(visit), copy_with_variables(visit)
    >>> first(), first(), second(), visits
    (1, 2, 1, [])
    """
    if not isinstance(function, FunctionType):
        return _Copier({}, {}).copy_value(function)  # type: ignore[no-any-return]  # an object with __call__
    new_globals = dict(function.__globals__)
    copier = _Copier(function.__globals__, new_globals)
    for name in _find_reachable_globals(function):
        new_globals[name] = copier.copy_value(function.__globals__[name])
    return copier.copy_value(function)  # type: ignore[no-any-return]  # a function again


class _Copier:
    """Copies values. Copied functions use the new global variables instead of the old ones."""

    def __init__(self, old_globals: dict[str, Any], new_globals: dict[str, Any]) -> None:
        self.old_globals = old_globals
        self.new_globals = new_globals
        self.functions: dict[FunctionType, FunctionType] = {}
        self.deepcopy_memo: dict[int, Any] = {}

    def copy_value(self, value: Any) -> Any:
        """Return a copy of a value, or the value itself if it cannot be copied, such as a module
        or an open file.
        """
        if isinstance(value, FunctionType) and value.__globals__ is self.old_globals:
            return self.functions.get(value) or self._copy_function(value)
        try:
            return copy.deepcopy(value, self.deepcopy_memo)
        except Exception:
            return value

    def _copy_function(self, function: FunctionType) -> FunctionType:
        cells = function.__closure__
        closure = None if cells is None else tuple(CellType() for _ in cells)
        clone = FunctionType(
            function.__code__, self.new_globals, function.__name__, function.__defaults__, closure
        )
        self.functions[function] = clone  # a recursive function contains itself
        clone.__kwdefaults__ = function.__kwdefaults__
        clone.__qualname__ = function.__qualname__
        clone.__module__ = function.__module__
        clone.__dict__.update(function.__dict__)
        for old_cell, cell in zip(cells or (), closure or (), strict=True):
            try:
                cell.cell_contents = self.copy_value(old_cell.cell_contents)
            except ValueError:  # the enclosing function has not set this variable yet
                continue
        return clone


def _find_reachable_globals(function: FunctionType) -> list[str]:
    """Return the global variables that a function and its helpers use."""
    variables = function.__globals__
    reachable = dict[str, None]()
    unvisited = [function]
    while unvisited:
        for name in _find_direct_globals(unvisited.pop()):
            if name in variables and name not in reachable:
                reachable[name] = None
                if isinstance(variables[name], FunctionType):
                    unvisited.append(variables[name])
    return list(reachable)


def _find_direct_globals(function: FunctionType) -> Iterator[str]:
    """Yield the global variables that a function and the functions in its closure use."""
    yield from _global_names(function.__code__)
    for cell in function.__closure__ or ():
        with suppress(ValueError):
            code = getattr(cell.cell_contents, "__code__", None)
            if isinstance(code, CodeType):
                yield from _global_names(code)


@lru_cache(maxsize=256)
def _global_names(code: CodeType) -> tuple[str, ...]:
    """Return the global variables that a piece of code uses, including functions inside it."""
    names = [
        instruction.argval
        for instruction in get_instructions(code)
        if "GLOBAL" in instruction.opname
    ]
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            names.extend(_global_names(constant))
    return tuple(dict.fromkeys(names))
