"""Read JSON that comes from outside, with a limit on its nesting.

Python's parser raises RecursionError for deeply nested text, at a depth that depends on the release
and on the caller. Text that is slightly less deep is parsed, and then breaks the first function
that walks it. So both are reported like any other mistake in JSON.
"""

import json
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.limits import DEPTH, DIGITS


class JsonLimitError(K8sEduError, json.JSONDecodeError):
    """The text is nested too deeply, or has a number that is too long."""


def loads(text: str, **options: Any) -> Any:
    """Parse JSON as `json.loads` does.

    >>> try:
    ...     loads("[" * 100_000)
    ... except json.JSONDecodeError as error:
    ...     print(error.msg)
    lists and mappings are nested more than 200 deep, which is the limit

    Raises:
        JSONDecodeError: the text is not JSON, is nested too deeply, or has a number that is too
            long for Python.
    """
    try:
        value = json.loads(text, **options)
    except RecursionError:
        raise JsonLimitError(describe_nesting_limit(), text, 0) from None
    except ValueError as error:
        if "integer string conversion" not in str(error):  # Python has no class for this error
            raise
        raise JsonLimitError(f"a number has more than {DIGITS}", text, 0) from None
    # counting brackets is much faster than walking, and is enough for most texts
    if text.count("[") + text.count("{") > DEPTH.most and is_too_deep(value):
        raise JsonLimitError(describe_nesting_limit(), text, 0)
    return value


def describe_nesting_limit() -> str:
    """Return the message for JSON or YAML that is nested too deeply."""
    return f"lists and mappings are nested more than {DEPTH.most} deep, which is the limit"


def is_too_deep(value: Any) -> bool:
    """Return whether a value is nested beyond the limit. The check goes level by level, so it works
    for any depth.
    """
    level = [value] if isinstance(value, dict | list) else []
    for _ in range(DEPTH.most):
        children = [part.values() if isinstance(part, dict) else part for part in level]
        level = [item for part in children for item in part if isinstance(item, dict | list)]
        if not level:
            return False
    return True
