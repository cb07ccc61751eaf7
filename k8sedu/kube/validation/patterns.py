r"""Regular expressions as Go reads them: the `pattern` of a schema, and `matches` in CEL.

Go's dialect is RE2. Unlike Python's, it has `\p{Han}`, `[[:alpha:]]` and flags in the middle of a
pattern, but no lookahead and no backreferences, so a match takes linear time.

The package google-re2 comes with cel-python. Without it, as in a browser, only patterns that mean
the same in Python are checked.

Source: pkg.go.dev/regexp/syntax.
"""

import re
from functools import lru_cache
from typing import Any

from k8sedu.errors import K8sEduError

RE2_ONLY_SYNTAX = re.compile(r"\\[^dDwWs\W]|\(\?[^:]|\[:|\[\[|\{,|--|&&|\|\||~~")
"""Syntax that Python lacks, or may read differently."""
GO_ERROR_MESSAGES = {
    "missing ]": "missing closing ]",
    "missing )": "missing closing )",
    "no argument for repetition operator": "missing argument to repetition operator",
    "invalid perl operator": "invalid or unsupported Perl syntax",
    "invalid repetition size": "invalid repeat count",
    "bad repetition operator": "invalid nested repetition operator",
    "trailing \\": "trailing backslash at end of expression",
}
"""An error as RE2 words it → as Go words it."""


class PatternError(K8sEduError, ValueError):
    """A text is not a regular expression."""


@lru_cache(maxsize=512)
def compile_go_pattern(pattern: str) -> Any:
    """Return a pattern with `search` and `finditer`, or None if only RE2 could read it and RE2 is
    not installed.

    >>> compile_go_pattern("^(?i)(stop|go)$").search("STOP")[0]
    'STOP'

    Raises:
        PatternError: Go would refuse it.
    """
    try:
        import re2
    except ImportError:
        return _compile_with_re(pattern)
    options = re2.Options()
    options.log_errors = False
    try:
        return re2.compile(pattern.encode(errors="replace").decode(), options)
    except re2.error as error:
        # RE2 reports its errors only as text.
        reason, _, part = error.args[0].decode(errors="replace").partition(": ")
        if reason.startswith("pattern too large"):  # Go allows larger patterns
            return None
        raise PatternError(
            f"error parsing regexp: {GO_ERROR_MESSAGES.get(reason, reason)}: `{part}`"
        ) from None


def _compile_with_re(pattern: str) -> re.Pattern[str] | None:
    try:
        return None if RE2_ONLY_SYNTAX.search(pattern) else re.compile(pattern, re.ASCII)
    except re.error, OverflowError:
        return None


def rejects(pattern: str, text: str) -> bool:
    """Return whether a text certainly does not match a pattern.

    >>> rejects("^[[:alpha:]]+$", "shop"), rejects("^[[:alpha:]]+$", "shop1")
    (False, True)
    """
    try:
        expression = compile_go_pattern(pattern)
    except PatternError:  # the error belongs to the definition, not to the object
        return False
    # JSON allows half of a surrogate pair, which RE2 cannot take.
    return expression is not None and not expression.search(text.encode(errors="replace").decode())
