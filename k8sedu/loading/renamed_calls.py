"""Let today's functions and classes accept the calls of earlier releases.

`k8sedu/loading/older_calls.py` has the tables. `k8sedu/loading/renamed.py` calls `adapt` after it
has loaded one of their modules, so today's code does not mention older names, and other modules pay
nothing.

Left out: a subclass that overrides a method by its older name. k8sedu calls only today's name.
"""

import importlib
from collections.abc import Callable, Mapping
from functools import wraps
from operator import attrgetter
from types import FunctionType, ModuleType
from typing import Any

from k8sedu.loading.older_calls import COMPUTED_MEMBERS, KEYWORDS, MEMBERS, REWRITTEN
from k8sedu.loading.renamed import warn_about

Function = Callable[..., Any]


def adapt(module: ModuleType) -> None:
    """Add the older keywords, members and forms of calls to a module that has just been loaded."""
    for name, keywords in KEYWORDS.get(module.__name__, {}).items():
        class_name, _, attribute = name.rpartition(".")
        owner = getattr(module, class_name) if class_name else module
        _add_keywords(owner, attribute, keywords)
    for name, members in MEMBERS.get(module.__name__, {}).items():
        cls = getattr(module, name)
        for old, new in members.items():
            setattr(cls, old, _make_member_alias(cls, old, new))
    for name, members in COMPUTED_MEMBERS.get(module.__name__, {}).items():
        for old, path in members.items():
            compute = importlib.import_module("pkgutil").resolve_name(path)
            setattr(getattr(module, name), old, property(compute))
    for name, path in REWRITTEN.get(module.__name__, {}).items():
        setattr(module, name, _accept_older_form(getattr(module, name), path))


def resolve_for_older_name(path: str) -> object:
    """Return what is at today's path. A function also accepts the parameters of its older name."""
    target = importlib.import_module("pkgutil").resolve_name(path)
    from k8sedu.loading.older_parameters import PARAMETERS  # only older programs need the table

    if path in PARAMETERS:
        return _accept_older_keywords(target, PARAMETERS[path])
    return target


def _add_keywords(owner: Any, name: str, keywords: Mapping[str, str]) -> None:
    """Wrap a function, a method, or the constructor of a class, which stays the same object."""
    value = vars(owner)[name]
    if isinstance(value, classmethod | staticmethod):
        setattr(owner, name, type(value)(_accept_older_keywords(value.__func__, keywords)))
    elif not isinstance(value, type):
        setattr(owner, name, _accept_older_keywords(value, keywords))
    elif issubclass(value, tuple):
        _add_keywords(value, "__new__", keywords)
        _add_keywords(value, "_replace", keywords)
    else:
        _add_keywords(value, "__init__", keywords)


def _accept_older_keywords(function: Function, keywords: Mapping[str, str]) -> Function:
    older = frozenset(keywords)

    @wraps(function)
    def call(*args: Any, **kwargs: Any) -> Any:
        if kwargs and not older.isdisjoint(kwargs):
            for old in sorted(older.intersection(kwargs)):
                new = keywords[old]
                if new in kwargs:
                    raise TypeError(f"{function.__qualname__}() got both {old}= and {new}=")
                warn_about(f"the argument {old} of {function.__qualname__}", new)
                kwargs[new] = kwargs.pop(old)
        return function(*args, **kwargs)

    call.older_keywords = keywords  # type: ignore[attr-defined] # tests/compat reads it
    return call


def _make_member_alias(cls: type, old: str, new: str) -> Function | property:
    """Return a property that forwards to today's member, or a method if `new` ends in "()"."""
    path = new.removesuffix("()")
    owner_path, _, attribute = path.rpartition(".")

    def get(self: object) -> Any:
        warn_about(f"{cls.__name__}.{old}", path)
        return attrgetter(path)(self)

    def put(self: object, value: object) -> None:
        warn_about(f"{cls.__name__}.{old}", path)
        setattr(attrgetter(owner_path)(self) if owner_path else self, attribute, value)

    def call(self: object, /, *args: Any, **kwargs: Any) -> Any:
        return get(self)(*args, **kwargs)

    doc = f"The older name of `{path}`."
    if path == new:
        return property(get, put, doc=doc)
    call.__doc__ = doc
    if isinstance(method := getattr(cls, path, None), FunctionType):
        vars(call).update(vars(method))  # its older keywords, for tests/compat
        call.__wrapped__ = method  # type: ignore[attr-defined] # so help() shows the arguments
    return call


def _accept_older_form(function: Function, path: str) -> Function:
    """Return a function that passes the calls that do not fit today's signature to an adapter."""

    def adapter() -> Function:
        resolved: Function = importlib.import_module("pkgutil").resolve_name(path)
        return resolved

    @wraps(function)
    def call(*args: Any, **kwargs: Any) -> Any:
        try:
            return function(*args, **kwargs)
        except TypeError:
            if _fits_signature(function, args, kwargs) or not _fits_signature(
                adapter(), args, kwargs
            ):
                raise
        warn_about(f"this form of {function.__qualname__}()", "with other arguments now")
        return adapter()(*args, **kwargs)

    call.older_form = adapter  # type: ignore[attr-defined] # tests/compat reads it
    return call


def _fits_signature(function: Function, args: tuple[Any, ...], kwargs: Mapping[str, Any]) -> bool:
    from inspect import signature  # slow to import, and needed only after a failed call

    try:
        signature(function).bind(*args, **kwargs)
    except TypeError:
        return False
    return True
