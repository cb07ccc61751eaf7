"""IPython evaluates a signature for Shift-Tab, `?` and the completion of keywords."""

import inspect
from collections.abc import Iterator
from contextlib import suppress

from generator import api


def list_callables() -> Iterator[tuple[str, object]]:
    for path in api.modules():
        for name, value in api.members(path).items():
            yield f"{path}.{name}", value
            if inspect.isclass(value):
                for member, method in inspect.getmembers_static(value, inspect.isfunction):
                    if not member.startswith("_") and method.__module__.startswith("k8sedu"):
                        yield f"{path}.{name}.{member}", method


def test_every_signature_of_the_api_can_be_evaluated():
    """An annotation needs quotes if only type checkers import one of its names."""
    checked = 0
    failures = []
    for name, value in list_callables():
        if callable(value):
            checked += 1
            try:
                with suppress(ValueError):  # a subclass of a built-in type has no signature
                    inspect.signature(value)
            except (NameError, TypeError, AttributeError) as error:
                failures.append(f"{name}: {error}")
    assert checked > 1000
    assert failures == []
