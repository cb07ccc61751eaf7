"""Proxies for the objects and classes that stay in the sandbox.

Each class there has a mirror here, with the same name, parents and special methods. So `type`,
`isinstance`, `except`, `len` and `for` work as usual.

Comparing is different, because `answer == 5` would hand the 5 to the student's `__eq__` and
believe the result. The same holds for `answer - 5`, `5 in answer` and `answer.equals(table)`. These
operations use the object's data instead, such as the items of a named tuple. The student's method
runs only where the instructor's own solution needs that (`Remote.permits`).
"""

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
UNFORWARDED_PREFIXES = (
    "__array",
    "__dlpack",
    "__cuda",
    "__reduce",
    "__signature__",
    "__pandas",
    "_typ",
    "_sympy",
)
"""Attributes with which libraries would take a student's word for a memory address or a type."""
VALUE_TYPES = (
    *(object, type(None), bool, int, float, complex, str, bytes, bytearray),
    *(list, tuple, dict, set, frozenset, range),
)
"""A test may call these classes of the grader's in place of a student's name."""
FUNCTION_TYPES = (types.FunctionType, types.GeneratorType, types.MethodType, types.ModuleType)
LINK = "_k8sedu_link"
NUMBER = "_k8sedu_number"
"""The attribute with the number under which the sandbox knows an object or a class."""
SPECIAL = "_k8sedu_special"
"""The attribute with the names of a class's special methods, from `list_special_methods`."""
TEXT = "_k8sedu_text"
"""The attribute with an error's message."""
LOCAL_CLASS = "_k8sedu_real"
LOCAL_PARENT = "_k8sedu_like"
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


def read_local_attribute(value: Any, name: str) -> Any:
    """Return an attribute that a proxy has here, without asking the sandbox."""
    reader: Any = type if issubclass(type(value), type) else object
    return reader.__getattribute__(value, name)


def is_proxy(value: Any) -> bool:
    """Return True for an object or a class that is in the sandbox."""
    return type(value) is Mirror or type(type(value)) is Mirror


def _link_of(value: Any) -> Remote:
    link: Remote = read_local_attribute(value if type(value) is Mirror else type(value), LINK)
    return link


def _forward_builtin(name: str) -> Callable[..., Any]:
    """Return a method that applies this builtin function to the object in the sandbox."""
    return lambda self, *arguments: _link_of(self).ask("builtin", name, self, *arguments)


class Mirror(type):
    """The type of the classes that stand for classes in the sandbox."""

    def __call__(cls, /, *arguments: Any, **options: Any) -> Any:
        """Create an object in the sandbox."""
        return _link_of(cls).call(cls, arguments, options)

    def __getattr__(cls, name: str) -> Any:
        if name.startswith((*UNFORWARDED_PREFIXES, "_k8sedu", "_abc")):
            raise AttributeError(name)
        return _link_of(cls).ask("builtin", "getattr", cls, name)

    def __eq__(cls, other: object) -> bool:
        return cls is other or (other is not None and other is vars(cls).get(LOCAL_CLASS))

    def __hash__(cls) -> int:
        return hash(vars(cls).get(LOCAL_CLASS) or id(cls))

    def __bool__(cls) -> bool:
        return True

    __setattr__ = _forward_builtin("setattr")
    __delattr__ = _forward_builtin("delattr")
    __dir__ = _forward_builtin("dir")
    __iter__ = _forward_builtin("iter")
    __len__ = _forward_builtin("len")
    __getitem__ = _forward_builtin("__getitem__")


def _get_attribute(self: Any, name: str) -> Any:
    """Return an attribute of a proxy."""
    kind = type(self)
    if name == "__class__":  # `isinstance` reads it, for the classes of libraries
        return vars(kind).get(LOCAL_CLASS) or vars(kind).get(LOCAL_PARENT) or kind
    if name.startswith(UNFORWARDED_PREFIXES) or name in _LOCAL_NAMES:
        return object.__getattribute__(self, name)
    if vars(kind).get(LOCAL_CLASS) is types.GeneratorType and name in ("send", "throw", "close"):
        # A simulation drives a process with these, and expects StopIteration at its end.
        link = _link_of(self)
        return (
            partial(link.close, self) if name == "close" else partial(_resume_generator, self, name)
        )
    if name in COMPARING_METHODS and not _link_of(self).permits(name):
        return getattr(_fetch_data(self), name)
    return _link_of(self).ask("builtin", "getattr", self, name)


def _resume_generator(generator: Any, method: str, value: Any, *error_details: Any) -> Any:
    # `yield from` passes on an error as its class, its value and its traceback.
    return _link_of(generator).ask(
        "special", generator, method, error_details[0] if error_details else value
    )


def _fetch_data(value: Any) -> Any:
    """Return the number, string, container or array that a proxy stands for, or None."""
    data = _link_of(value).ask("data", value)
    return None if is_proxy(data) else data


def _make_operator(name: str, *, is_reflected: bool = False) -> Callable[[Any, Any], Any]:
    """Return a special method with two operands."""
    special = f"__r{name}__" if is_reflected else f"__{name}__"
    apply = getattr(operator, f"__{name}__")

    def method(self: Any, other: Any) -> Any:
        is_defined = special in read_local_attribute(type(self), SPECIAL)
        if is_defined and name in ARITHMETIC and is_proxy(other):
            # Both operands are the student's, so no expected value can leak.
            return _link_of(self).ask("special", self, special, other)
        data = _fetch_data(self)
        is_inherited = f"own {special}" not in read_local_attribute(type(self), SPECIAL)
        if data is not None and name in COMPARISONS and is_inherited:
            # The method is that of a tuple or the like, so the data gives the same result.
            return apply(data, other)
        if is_defined and _link_of(self).permits(special):
            return _call_student_operator(self, special, other)
        if data is None:
            return NotImplemented
        return apply(other, data) if is_reflected else apply(data, other)

    return method


def _call_student_operator(value: Any, special: str, other: Any) -> Any:
    """Let the student's method decide. An object that equals anything equals nothing."""
    link = _link_of(value)
    if special in ("__eq__", "__ne__") and link.ask("equals_anything", value) is not False:
        return special == "__ne__"
    return link.ask("special", value, special, other)


def _is_unequal(self: Any, other: Any) -> Any:
    if "__ne__" in read_local_attribute(type(self), SPECIAL):
        return _make_operator("ne")(self, other)
    is_equal = _make_operator("eq")(self, other)
    return is_equal if is_equal is NotImplemented else not is_equal


def _has_item(self: Any, item: Any) -> bool:
    data = _fetch_data(self)
    if data is not None:
        return item in data
    if _link_of(self).permits("__contains__"):
        return bool(_link_of(self).ask("special", self, "__contains__", item))
    return item in iter(self)


def _compute_hash(self: Any) -> int:
    if "__eq__" not in read_local_attribute(type(self), SPECIAL):
        return int(read_local_attribute(self, NUMBER))  # the object equals only itself
    data = _fetch_data(self)
    return int(_forward_builtin("hash")(self)) if data is None else hash(data)


def _forward_special_method(name: str) -> Callable[..., Any]:
    if name == "call":
        return lambda self, /, *arguments, **options: _link_of(self).call(self, arguments, options)
    return lambda self, *operands: _link_of(self).ask("special", self, f"__{name}__", *operands)


def _make_in_place_operator(name: str) -> Callable[[Any, Any], Any]:
    special = f"__i{name}__"

    def method(self: Any, other: Any) -> Any:
        if is_proxy(other) or _link_of(self).permits(special):
            return _link_of(self).ask("special", self, special, other)
        return NotImplemented

    return method


def _exit_context(self: Any, kind: Any, error: Any, _: Any) -> bool:
    """Leave a `with` block. The student's code neither sees nor swallows a failed assertion."""
    if kind is not None and not is_proxy(error) and NUMBER not in vars(error):
        # The error is the test's own. Only a builtin one other than an assertion goes in as it is.
        is_plain = kind.__module__ == "builtins" and issubclass(kind, Exception)
        kind = kind if is_plain else AssertionError
        error = AssertionError() if kind is AssertionError else error
    is_handled = _link_of(self).ask("special", self, "__exit__", kind, error, None)
    return bool(is_handled) and kind is not AssertionError


def _forward_copy(name: str) -> Callable[..., Any]:
    return lambda self, *_: getattr(_link_of(self).ask("import", "copy", ()), name)(self)


_COMMON_METHODS: dict[str, Any] = {
    **{f"__{name}__": _make_operator(name) for name in COMPARISONS},
    **{f"__{name}__": _forward_builtin(name) for name in ("repr", "str", "format", "bool", "dir")},
    "__ne__": _is_unequal,
    "__hash__": _compute_hash,
    "__getattribute__": _get_attribute,
    "__setattr__": _forward_builtin("setattr"),
    "__delattr__": _forward_builtin("delattr"),
    "__copy__": _forward_copy("copy"),
    "__deepcopy__": _forward_copy("deepcopy"),
}
_OPTIONAL_METHODS: dict[str, Any] = {
    **{f"__{name}__": _forward_special_method(name) for name in FORWARDED},
    **{f"__{name}__": _make_operator(name) for name in ARITHMETIC},
    **{f"__r{name}__": _make_operator(name, is_reflected=True) for name in ARITHMETIC},
    **{f"__i{name}__": _make_in_place_operator(name) for name in ARITHMETIC},
    "__contains__": _has_item,
    "__exit__": _exit_context,
    "__array__": lambda self, dtype=None, **_: sys.modules["numpy"].asarray(
        _fetch_data(self), dtype
    ),
}
_LOCAL_NAMES = frozenset({*_COMMON_METHODS, *_OPTIONAL_METHODS})
_ERROR_METHODS: dict[str, Any] = {
    "__str__": lambda self: vars(self)[TEXT],
    "__getattr__": lambda self, name: (
        object.__getattribute__(self, name) if name.startswith("_") else _get_attribute(self, name)
    ),
}


def make_mirror_class(
    link: Remote, number: int, names: Iterable[str], parents: list[type], special: Iterable[str]
) -> type:
    """Return the class that stands for a class in the sandbox. `names` are its module, its name and
    its docstring.
    """
    module, name, docstring = map(str, names)
    local_class = _find_local_class(module, name)
    is_error = issubclass(local_class or object, BaseException)
    if local_class is not None and (
        _is_value_type(local_class) or (is_error and module == "builtins")
    ):
        return local_class
    special_names = frozenset(special)
    namespace: dict[str, Any] = {
        "__module__": module,
        "__doc__": docstring or None,
        SPECIAL: special_names,
    }
    namespace |= {LINK: link, NUMBER: number, LOCAL_CLASS: local_class}
    # An error's mirror needs a real exception as its base, so that `raise` and `except` work.
    error_parents = [parent for parent in parents if issubclass(parent, BaseException)]
    if error_parents:
        bases = (local_class,) if local_class and is_error else tuple(error_parents)
        with suppress(TypeError):  # not every library's error can have a subclass
            return Mirror(name, bases, namespace | _ERROR_METHODS)
        return Mirror(name, (error_parents[0],), namespace | _ERROR_METHODS)
    mirrors = tuple(parent for parent in parents if type(parent) is Mirror)
    namespace[LOCAL_PARENT] = next(filter(None, map(_find_local_parent, parents)), None)
    methods = {name: method for name, method in _OPTIONAL_METHODS.items() if name in special_names}
    return Mirror(name, mirrors, namespace | _COMMON_METHODS | methods)


def _find_local_parent(parent: type) -> type | None:
    """Return the class of the grader's that an object with this parent counts as, if any."""
    if type(parent) is Mirror:
        return vars(parent).get(LOCAL_CLASS) or vars(parent).get(LOCAL_PARENT)
    is_data = parent.__module__.startswith(("numpy", "pandas"))
    return None if parent is object or is_data else parent


def _find_local_class(module: str, name: str) -> type | None:
    """Return the grader's own class with this name, if a proxy may pass as an instance of it."""
    package = module.partition(".")[0]
    if module == "builtins":
        allowed = {kind.__name__: kind for kind in (*VALUE_TYPES, *FUNCTION_TYPES)}
        candidate = allowed.get(name) or vars(builtins).get(name)
        is_error = isinstance(candidate, type) and issubclass(candidate, BaseException)
        return candidate if name in allowed or is_error else None
    candidate = getattr(sys.modules.get(module), "__dict__", {}).get(name)
    if not isinstance(candidate, type) or package in ("__main__", "k8sedu", "unittest", "_pytest"):
        return None
    if issubclass(candidate, Exception) or _is_value_type(candidate):
        return candidate
    is_data = package in ("numpy", "pandas")  # their functions would trust the proxy's methods
    return None if is_data or package in sys.stdlib_module_names else candidate


def _is_value_type(kind: type) -> bool:
    """Return True for a class that needs no mirror. Its instances usually arrive as copies."""
    package = kind.__module__.partition(".")[0]
    if package == "numpy":
        numpy = sys.modules["numpy"]
        return kind is numpy.ndarray or issubclass(kind, numpy.generic)
    if package == "pandas":
        return kind.__name__ in ("DataFrame", "Series", "Index", "Timestamp")
    if kind.__name__.startswith("_"):  # a deque's iterator is in `collections`, but is not copied
        return False
    return kind in VALUE_TYPES or package in ("collections", "fractions", "decimal", "datetime")
