"""Call a function with many inputs, in the same way in a notebook and in the sandbox.

>>> call_each(lambda size: 6 // size, [(2,), (0,), (1,)], int)
[3, {'$error': 'ZeroDivisionError: ...'}]
"""

from collections.abc import Callable, Iterable
from contextlib import redirect_stdout
from io import StringIO
from typing import Any

BATCH = "$batch"
"""The key that marks the only argument of a call as a list of argument tuples."""
ERROR = "$error"


def call_each(
    function: Callable[..., Any], inputs: Iterable[tuple[Any, ...]], convert: Callable[[Any], Any]
) -> list[Any]:
    """Return the converted result of each call. An error ends the list, so its place identifies
    the input that caused it.
    """
    results: list[Any] = []
    # A forgotten `print` would otherwise bury the report under thousands of lines.
    with redirect_stdout(StringIO()):
        for arguments in inputs:
            try:
                value = function(*arguments)
            except NotImplementedError, MemoryError:  # these are not about one input
                raise
            except Exception as error:
                return [*results, {ERROR: f"{type(error).__name__}: {error}"[:300]}]
            results.append(convert(value))  # now, because the next call may change the object
    return results
