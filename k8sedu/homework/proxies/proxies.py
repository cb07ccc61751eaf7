"""Proxies for the objects and classes that stay in the sandbox.

Each class there has a mirror here, with the same name, parents and special methods. So `type`,
`isinstance`, `except`, `len` and `for` work as usual.

Comparing is different, because `answer == 5` would hand the 5 to the student's `__eq__` and
believe the result. The same holds for `answer - 5`, `5 in answer` and `answer.equals(table)`. These
operations use the object's data instead, such as the items of a named tuple. The student's method
runs only where the instructor's own solution needs that (`Remote.permits`).
"""

from __future__ import annotations

import builtins
import operator
import sys
import types
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from typing import Any, Protocol

COMPARISONS = ("eq", "ne", "lt", "le", "gt", "ge")
ARITHMETIC = (
    *("add", "sub", "mul", "matmul", "truediv", "floordiv", "mod", "pow"),
    *("and", "or", "xor", "lshift", "rshift"),
)
COMPARING_METHODS = frozenset(
    {*COMPARISONS, "equals", "identical", "compare", "isin", "between", "allclose", "isclose"}
    | {"startswith", "endswith", "count", "index", "find", "contains", "match", "sub", "subtract"}
    | {"issubset", "issuperset", "isdisjoint", "difference", "symmetric_difference"}
    | {"intersection", "union"}
)
"""Methods of strings, sets and tables to which tests pass expected values."""
FORWARDED = (
    *("call", "len", "iter", "next", "reversed", "getitem", "setitem", "delitem", "enter"),
    *("neg", "pos", "abs", "invert", "int", "float", "complex", "index", "round"),
    *("floor", "ceil", "trunc", "bytes"),
)
NEVER = ("__array", "__dlpack", "__cuda", "__reduce", "__signature__", "__pandas", "_typ", "_sympy")
"""Attributes with which libraries would take a student's word for a memory address or a type."""
VALUE_TYPES = (
    *(object, type(None), bool, int, float, complex, str, bytes, bytearray),
    *(list, tuple, dict, set, frozenset, range),
)
"""A test may call these classes of the grader's in place of a student's name."""
FUNCTION_TYPES = (types.FunctionType, types.GeneratorType, types.MethodType, types.ModuleType)
LINK = "_k8sedu_link"
NUMBER = "_k8sedu_number"
SPECIAL = "_k8sedu_special"
TEXT = "_k8sedu_text"
REAL = "_k8sedu_real"
LIKE = "_k8sedu_like"
"""Attributes of a mirror: the grader's class with the same name, and that of a parent."""


class Remote(Protocol):
    """What a proxy needs from its link to the sandbox."""

    def ask(self, verb: str, *arguments: Any) -> Any:
        """Send a request, and return its result or raise its error."""

    def call(self, function: Any, arguments: tuple[Any, ...], options: dict[str, Any]) -> Any:
        """Call a function in the sandbox."""

    def close(self, generator: Any) -> None:
        """Close a generator in the sandbox."""

    def permits(self, operation: str) -> bool:
        """Return True if the running line of the test may hand a value to this method."""


def own(value: Any, name: str) -> Any:
    """Return an attribute that a proxy has here, without asking the sandbox."""
    reader: Any = type if issubclass(type(value), type) else object
    return reader.__getattribute__(value, name)


def is_proxy(value: Any) -> bool:
    """Return True for an object or a class that is in the sandbox."""
    return type(value) is Mirror or type(type(value)) is Mirror


def _link(value: Any) -> Remote:
    link: Remote = own(value if type(value) is Mirror else type(value), LINK)
    return link


def _builtin(name: str) -> Callable[..., Any]:
    """Return a method that applies this builtin function to the object in the sandbox."""
    return lambda self, *more: _link(self).ask("builtin", name, self, *more)


class Mirror(type):
    """The type of the classes that stand for classes in the sandbox."""

    def __call__(cls, /, *arguments: Any, **options: Any) -> Any:
        """Create an object in the sandbox."""
        return _link(cls).call(cls, arguments, options)

    def __getattr__(cls, name: str) -> Any:
        if name.startswith((*NEVER, "_k8sedu", "_abc")):
            raise AttributeError(name)
        return _link(cls).ask("builtin", "getattr", cls, name)

    def __eq__(cls, other: object) -> bool:
        return cls is other or (other is not None and other is vars(cls).get(REAL))

    def __hash__(cls) -> int:
        return hash(vars(cls).get(REAL) or id(cls))

    def __bool__(cls) -> bool:
        return True

    __setattr__ = _builtin("setattr")
    __delattr__ = _builtin("delattr")
    __dir__ = _builtin("dir")
    __iter__ = _builtin("iter")
    __len__ = _builtin("len")
    __getitem__ = _builtin("__getitem__")


def _attribute(self: Any, name: str) -> Any:
    """Return an attribute of a proxy."""
    kind = type(self)
    if name == "__class__":  # `isinstance` reads it, for the classes of libraries
        return vars(kind).get(REAL) or vars(kind).get(LIKE) or kind
    if name.startswith(NEVER) or name in _LOCAL:
        return object.__getattribute__(self, name)
    if vars(kind).get(REAL) is types.GeneratorType and name in ("send", "throw", "close"):
        # A simulation drives a process with these, and expects StopIteration at its end.
        link = _link(self)
        return partial(link.close, self) if name == "close" else partial(_resume, self, name)
    if name in COMPARING_METHODS and not _link(self).permits(name):
        return getattr(_data(self), name)
    return _link(self).ask("builtin", "getattr", self, name)


def _resume(generator: Any, method: str, value: Any, *more: Any) -> Any:
    # `yield from` passes on an error as its class, its value and its traceback.
    return _link(generator).ask("special", generator, method, more[0] if more else value)


def _data(value: Any) -> Any:
    """Return the number, string, container or array that a proxy stands for, or None."""
    data = _link(value).ask("data", value)
    return None if is_proxy(data) else data


def _operator(name: str, *, is_reflected: bool = False) -> Callable[[Any, Any], Any]:
    """Return a special method with two operands."""
    special = f"__r{name}__" if is_reflected else f"__{name}__"
    apply = getattr(operator, f"__{name}__")

    def method(self: Any, other: Any) -> Any:
        is_defined = special in own(type(self), SPECIAL)
        if is_defined and name in ARITHMETIC and is_proxy(other):
            return _link(self).ask("special", self, special, other)
        data = _data(self)
        is_inherited = f"own {special}" not in own(type(self), SPECIAL)
        if data is not None and name in COMPARISONS and is_inherited:
            return apply(data, other)
        if is_defined and _link(self).permits(special):
            return _decided(self, special, other)
        if data is None:
            return NotImplemented
        return apply(other, data) if is_reflected else apply(data, other)

    return method


def _decided(value: Any, special: str, other: Any) -> Any:
    """Let the student's method decide. An object that equals anything equals nothing."""
    link = _link(value)
    if special in ("__eq__", "__ne__") and link.ask("equals_anything", value) is not False:
        return special == "__ne__"
    return link.ask("special", value, special, other)


def _differs(self: Any, other: Any) -> Any:
    if "__ne__" in own(type(self), SPECIAL):
        return _operator("ne")(self, other)
    is_equal = _operator("eq")(self, other)
    return is_equal if is_equal is NotImplemented else not is_equal


def _contains(self: Any, item: Any) -> bool:
    data = _data(self)
    if data is not None:
        return item in data
    if _link(self).permits("__contains__"):
        return bool(_link(self).ask("special", self, "__contains__", item))
    return item in iter(self)


def _hash(self: Any) -> int:
    if "__eq__" not in own(type(self), SPECIAL):
        return int(own(self, NUMBER))
    data = _data(self)
    return int(_builtin("hash")(self)) if data is None else hash(data)


def _forwarded(name: str) -> Callable[..., Any]:
    if name == "call":
        return lambda self, /, *arguments, **options: _link(self).call(self, arguments, options)
    return lambda self, *more: _link(self).ask("special", self, f"__{name}__", *more)


def _in_place(name: str) -> Callable[[Any, Any], Any]:
    special = f"__i{name}__"

    def method(self: Any, other: Any) -> Any:
        if is_proxy(other) or _link(self).permits(special):
            return _link(self).ask("special", self, special, other)
        return NotImplemented

    return method


def _exit(self: Any, kind: Any, error: Any, _: Any) -> bool:
    """Leave a `with` block. The student's code neither sees nor swallows a failed assertion."""
    if kind is not None and not is_proxy(error) and NUMBER not in vars(error):
        is_plain = kind.__module__ == "builtins" and issubclass(kind, Exception)
        kind = kind if is_plain else AssertionError
        error = AssertionError() if kind is AssertionError else error
    is_handled = _link(self).ask("special", self, "__exit__", kind, error, None)
    return bool(is_handled) and kind is not AssertionError


def _copied(name: str) -> Callable[..., Any]:
    return lambda self, *_: getattr(_link(self).ask("import", "copy", ()), name)(self)


_ALWAYS: dict[str, Any] = {
    **{f"__{name}__": _operator(name) for name in COMPARISONS},
    **{f"__{name}__": _builtin(name) for name in ("repr", "str", "format", "bool", "dir")},
    "__ne__": _differs,
    "__hash__": _hash,
    "__getattribute__": _attribute,
    "__setattr__": _builtin("setattr"),
    "__delattr__": _builtin("delattr"),
    "__copy__": _copied("copy"),
    "__deepcopy__": _copied("deepcopy"),
}
_IF_DEFINED: dict[str, Any] = {
    **{f"__{name}__": _forwarded(name) for name in FORWARDED},
    **{f"__{name}__": _operator(name) for name in ARITHMETIC},
    **{f"__r{name}__": _operator(name, is_reflected=True) for name in ARITHMETIC},
    **{f"__i{name}__": _in_place(name) for name in ARITHMETIC},
    "__contains__": _contains,
    "__exit__": _exit,
    "__array__": lambda self, dtype=None, **_: sys.modules["numpy"].asarray(_data(self), dtype),
}
_LOCAL = frozenset({*_ALWAYS, *_IF_DEFINED})
_OF_ERRORS: dict[str, Any] = {
    "__str__": lambda self: vars(self)[TEXT],
    "__getattr__": lambda self, name: (
        object.__getattribute__(self, name) if name.startswith("_") else _attribute(self, name)
    ),
}


def mirrored(
    link: Remote, number: int, names: Iterable[str], parents: list[type], special: Iterable[str]
) -> type:
    """Return the class that stands for a class in the sandbox. `names` are its module, its name and
    its docstring.
    """
    module, name, text = map(str, names)
    real = _real(module, name)
    is_error = issubclass(real or object, BaseException)
    if real is not None and (_is_value_type(real) or (is_error and module == "builtins")):
        return real
    known = frozenset(special)
    content: dict[str, Any] = {"__module__": module, "__doc__": text or None, SPECIAL: known}
    content |= {LINK: link, NUMBER: number, REAL: real}
    errors = [parent for parent in parents if issubclass(parent, BaseException)]
    if errors:
        bases = (real,) if real and is_error else tuple(errors)
        with suppress(TypeError):  # not every library's error can have a subclass
            return Mirror(name, bases, content | _OF_ERRORS)
        return Mirror(name, (errors[0],), content | _OF_ERRORS)
    mirrors = tuple(parent for parent in parents if type(parent) is Mirror)
    content[LIKE] = next(filter(None, map(_like, parents)), None)
    methods = {name: method for name, method in _IF_DEFINED.items() if name in known}
    return Mirror(name, mirrors, content | _ALWAYS | methods)


def _like(parent: type) -> type | None:
    """Return the class of the grader's that an object with this parent counts as, if any."""
    if type(parent) is Mirror:
        return vars(parent).get(REAL) or vars(parent).get(LIKE)
    is_data = parent.__module__.startswith(("numpy", "pandas"))
    return None if parent is object or is_data else parent


def _real(module: str, name: str) -> type | None:
    """Return the grader's own class with this name, if a proxy may pass as an instance of it."""
    package = module.partition(".")[0]
    if module == "builtins":
        known = {kind.__name__: kind for kind in (*VALUE_TYPES, *FUNCTION_TYPES)}
        found = known.get(name) or vars(builtins).get(name)
        is_error = isinstance(found, type) and issubclass(found, BaseException)
        return found if name in known or is_error else None
    found = getattr(sys.modules.get(module), "__dict__", {}).get(name)
    if not isinstance(found, type) or package in ("__main__", "k8sedu", "unittest", "_pytest"):
        return None
    if issubclass(found, Exception) or _is_value_type(found):
        return found
    is_data = package in ("numpy", "pandas")  # their functions would trust the proxy's methods
    return None if is_data or package in sys.stdlib_module_names else found


def _is_value_type(kind: type) -> bool:
    package = kind.__module__.partition(".")[0]
    if package == "numpy":
        numpy = sys.modules["numpy"]
        return kind is numpy.ndarray or issubclass(kind, numpy.generic)
    if package == "pandas":
        return kind.__name__ in ("DataFrame", "Series", "Index", "Timestamp")
    return kind in VALUE_TYPES or package in ("collections", "fractions", "decimal", "datetime")
