"""The examples by name, so that a scenario or a saved page can choose one without any code."""

import inspect
from collections.abc import Iterable
from importlib import import_module
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.protocol.system import System

EXAMPLES = (
    "two_phase",
    "paxos",
    "clocks",
    "bully",
    "lock",
    "broadcast",
    "causal",
    "flooding",
    "snapshot",
    "mutex",
    "register",
    "counter",
)
"""The modules in this folder that have a function `system`."""
MAX_OPTION_NUMBER = 9
"""The greatest number in an option. An example with more nodes has no readable picture."""


class ExampleError(K8sEduError, ValueError):
    """Raised for an unknown example, or an option that it does not have."""


def system_of(system: System | str, /, **options: Any) -> System:
    """Return a system as it is, or build the example with this name.

    The options go to the example's function `system`, and `bug` chooses one of its `BUGS`.

    >>> list(system_of("bully", size=3).names)
    ['n1', 'n2', 'n3']

    Raises:
        ExampleError: the name or an option is not valid.
    """
    if isinstance(system, System):
        _check_choices("option", options, ())
        return system
    _check_choices("example", [system], EXAMPLES)
    module = import_module(f"{__package__}.{system}")
    parameters = inspect.signature(module.system).parameters
    defaults = {
        name: parameter.default
        for name, parameter in parameters.items()
        if not callable(parameter.default)
    }
    bugs = getattr(module, "BUGS", {})
    _check_choices("option", options, [*defaults, "bug"] if bugs else defaults)
    for name, value in options.items():
        _check_option_value(name, value, defaults.get(name))
    if "bug" in options:
        _check_choices("bug", [options["bug"]], bugs)
        buggy_class = bugs[options.pop("bug")]
        # A class with a bug takes the place of the class from which it inherits.
        classes = {
            name: parameter.default
            for name, parameter in parameters.items()
            if name not in defaults
        }
        options |= {
            name: buggy_class for name, cls in classes.items() if issubclass(buggy_class, cls)
        }
    example: System = module.system(**options)
    return example


def _check_choices(noun: str, chosen: Iterable[object], allowed: Iterable[str]) -> None:
    names = list(allowed)
    for name in chosen:
        if name not in names:
            expected = f"one of {', '.join(names)}" if names else "none for your own system"
            raise ExampleError(f"got the {noun} {name!r}, expected {expected}.")


def _check_option_value(name: str, value: object, default: object) -> None:
    if type(default) is int and not (type(value) is int and 1 <= value <= MAX_OPTION_NUMBER):
        raise ExampleError(
            f"{name} is {value!r}, expected a whole number from 1 to {MAX_OPTION_NUMBER}."
        )
    if default is not None and type(value) is not type(default):
        raise ExampleError(f"{name} is {value!r}, expected a value such as {default!r}.")
