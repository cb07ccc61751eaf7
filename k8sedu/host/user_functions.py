"""Find the code and the name of whatever a user passes as a function."""

from collections.abc import Callable
from functools import partial
from inspect import unwrap
from types import FunctionType
from typing import Any


def unwrap_function(function: Any) -> Any:
    """Return the Python function inside a decorator, a partial, a method or a callable object."""
    inner = unwrap(function.func if isinstance(function, partial) else function)
    if isinstance(inner, FunctionType):
        return inner
    return getattr(inner, "__func__", type(inner).__call__)


def name_function(function: Callable[..., Any]) -> str:
    """Return the name under which a run, its pictures and its tables show a user's function.

    >>> name_function(max), name_function(partial(round, ndigits=2)), name_function(lambda: 0)
    ('max', 'round', 'lambda')
    """
    if isinstance(function, partial) and not hasattr(function, "__name__"):
        return name_function(function.func)
    return str(getattr(function, "__name__", type(function).__name__)).strip("<>")
