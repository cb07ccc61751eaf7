"""Send a test's values into the sandbox.

Data goes in as a pickle, which is safe in this direction. The test's own functions and objects,
such as a lambda or a mock, stay here, because they may refer to expected values. The student's code
can call them and use their public attributes, and each use is a message.
"""

import io
import math
import operator
import pickle
import sys
import types
from collections.abc import Callable, Generator, Iterator, Mapping
from typing import Any

from k8sedu.homework.proxies.proxies import NUMBER, is_proxy, read_local_attribute
from k8sedu.homework.sandbox.inside.serving import BORROWED, EVENT_STATE
from k8sedu.homework.sandbox.inside.tagged_values import name_of_nan

PLAIN = frozenset({type(None), bool, int, float, str, bytes, tuple})
LENT_PACKAGES = frozenset(
    {"__main__", "k8sedu", "simpy", "unittest", "mock", "_io", "io", "tempfile"}
)
"""Packages whose objects stay here. A copy of a simulation's event would never happen."""
INTROSPECTION_TYPES = (
    types.FrameType,
    types.CodeType,
    types.TracebackType,
    types.ModuleType,
    types.CellType,
)
"""Objects through which all names of the test can be reached."""
PRIVATE = ("_", "gi_", "cr_", "ag_")
"""Prefixes of forbidden attributes. The last three expose the frame of a generator or coroutine."""


def is_of_simpy(value: Any) -> bool:
    """Return True for an event, a resource or an environment of SimPy."""
    return type(value).__module__.startswith("simpy.")


class Lender:
    """The objects that a test has handed to the student's code, by number.

    `copied` returns the sandbox's number for a value that came from there, or None. `folder` is
    where the tests run; objects from its modules stay here, too.
    """

    def __init__(self, copied: Callable[[Any], int | None], folder: str) -> None:
        self._find_original_number = copied
        self._folder = folder
        self.has_lent_instance = False
        """True if the test has handed over an object of a class that it defines."""
        self.has_failed_to_copy = False
        """True if the test has tried to hand over an object such as a thread pool."""
        self.objects: list[Any] = []
        self._numbers: dict[int, int] = {}

    def serialize(
        self, value: Any, *, by_value: Any = None, shared: Mapping[int, int] = {}
    ) -> bytes:
        """Return a value as a pickle. `shared` has the numbers of the containers that the sandbox
        knows, by ID. `by_value` is sent even if the sandbox has its original.
        """

        def find_reference(item: Any) -> Any:
            if type(item) is float and math.isnan(item) and (module := name_of_nan(item)):
                return "nan", module
            if type(item) in PLAIN or item is by_value:
                return None
            return (
                ("shared", shared[id(item)]) if id(item) in shared else self._find_reference(item)
            )

        file = io.BytesIO()
        try:
            _Writer(file, find_reference).dump(value)
        except (pickle.PicklingError, TypeError, NotImplementedError) as error:
            self.has_failed_to_copy = True
            raise TypeError(f"the test's argument cannot be sent to the sandbox: {error}") from None
        return file.getvalue()

    def has_proxies(self, value: Any) -> bool:
        """Return True if a value is a proxy, or contains one."""
        are_proxies: list[bool] = []

        def visit(item: Any) -> Any:
            are_proxies.append(is_proxy(item))
            return (
                self._find_reference(item)
                if are_proxies[-1] or self._must_stay_here(item)
                else None
            )

        # Pickling is only a way to visit every object in the value.
        _Writer(io.BytesIO(), visit).dump(value)
        return any(are_proxies)

    def _find_reference(self, value: Any) -> tuple[str, Any] | None:
        """Return how the sandbox finds an object that is not sent as data."""
        kind = type(value)
        if kind in PLAIN or kind in (list, dict):
            return None
        if is_proxy(value):
            return "object", read_local_attribute(value, NUMBER)
        if (number := self._find_original_number(value)) is not None:
            return "object", number
        if kind is types.ModuleType:
            return "module", value.__name__
        if not self._must_stay_here(value):
            return None
        self.has_lent_instance = self.has_lent_instance or kind.__module__ == "__main__"
        if id(value) not in self._numbers:
            self._numbers[id(value)] = len(self.objects)
            self.objects.append(value)
        return "borrowed", self._numbers[id(value)]

    def _must_stay_here(self, value: Any) -> bool:
        """Return True for an object that is lent by number, instead of being copied."""
        if type(value) is object or isinstance(value, types.MethodType | Generator | Iterator):
            return True
        if isinstance(value, types.BuiltinMethodType):  # such as `calls.append`
            return not isinstance(value.__self__, types.ModuleType | type | None)
        definition = value if isinstance(value, types.FunctionType | type) else type(value)
        module = str(definition.__module__)
        if module == "simpy.exceptions":  # `except simpy.Interrupt` needs the sandbox's class
            return False
        file = getattr(sys.modules.get(module), "__file__", None) or ""
        # Pickle cannot find a `<lambda>`, or anything among a function's `<locals>`, by its name.
        is_local = "<" in definition.__qualname__ or module not in sys.modules
        return (
            is_local or module.partition(".")[0] in LENT_PACKAGES or file.startswith(self._folder)
        )

    def run_operation(self, number: int, verb: str, arguments: Any, options: Any) -> Any:
        """Do with an object what the student's code has asked for, if that is allowed."""
        target = self.objects[number]
        if verb in ("getattr", "setattr"):
            name = arguments[0] if type(arguments[0]) is str else "_"  # refuse any other type
            if name.startswith(PRIVATE) and not (is_of_simpy(target) and name in EVENT_STATE):
                raise AttributeError("the objects of a test have only public attributes")
            value = (getattr if verb == "getattr" else setattr)(target, *arguments)
        elif verb == "__call__":
            value = target(*arguments, **options)
        elif verb == "__bool__":
            value = bool(target)
        elif verb in ("__str__", "__repr__"):  # a bound method would show its object
            is_defined_by_test = type(target).__module__ == "__main__"
            value = getattr(target, verb)() if is_defined_by_test else f"<{type(target).__name__}>"
        elif verb in BORROWED:
            method = getattr(operator, verb, None) or getattr(type(target), verb, None)
            if method is None:
                raise TypeError(f"{type(target).__name__!r} object does not support {verb}")
            value = method(target, *arguments)
        else:
            raise TypeError(f"the objects of a test do not support {verb}")
        if issubclass(type(value), INTROSPECTION_TYPES):
            raise AttributeError("the objects of a test have only public attributes")
        return value


class _Writer(pickle.Pickler):
    """Writes a pickle in which some objects are only numbers."""

    def __init__(self, file: io.BytesIO, key: Callable[[Any], Any]) -> None:
        super().__init__(file, 4)
        self._find_reference = key

    def persistent_id(self, obj: Any) -> Any:
        return self._find_reference(obj)
