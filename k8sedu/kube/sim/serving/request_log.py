"""The requests that a served cluster has received, in a form that a lecturer can show to a class.

Clients choose the text of their requests. So tokens are removed, and escape codes become visible,
before a request is stored.

Source: CWE-150; CWE-532.
"""

import re
from typing import NamedTuple
from urllib.parse import unquote

from k8sedu.text.control_characters import one_line

HIDDEN = "***"
MAX_LOGGED_CHARACTERS = 2_000
_PARAMETER = re.compile(r"(?<=[?&])([^=&]*)=[^&]*")
"""One `name=value` in the query of a URL."""
_CREDENTIAL = re.compile(r"token|password|authorization", re.IGNORECASE)
_ACCOUNT_TOKEN = re.compile(r"\beyJ[\w-]+\.eyJ[\w.-]+")
"""A JSON Web Token. Its first two parts are JSON objects in Base64, which begin with `eyJ`."""
_PREFIX = re.compile(r"^/[\w-]{32}(?=/|\?|$)")
"""The token of another cluster in front of a path, as an outdated address has it."""


class LoggedRequest(NamedTuple):
    """A request from an external program, and the response."""

    client: str
    method: str
    path: str
    status: int


def redact_for_log(text: str, token: str) -> str:
    r"""Return a client's text on one line, without credentials and escape codes.

    Args:
        text: the target of a request, or the name of a program.
        token: the administrator's token.

    >>> print(
    ...     redact_for_log("/api?limit=5&%74oken=abc", "sesame"),
    ...     redact_for_log("sesame\x1b[2J", "sesame"),
    ... )
    /api?limit=5&%74oken=*** ***\x1b[2J
    """
    # The final cut comes after masking, because half a token would not be recognized.
    text = _PARAMETER.sub(_mask_credential, text[: 2 * MAX_LOGGED_CHARACTERS])
    if token and token in unquote(text):
        text = unquote(text).replace(token, HIDDEN)
    text = _ACCOUNT_TOKEN.sub(HIDDEN, _PREFIX.sub(f"/{HIDDEN}", text))
    return one_line(text[:MAX_LOGGED_CHARACTERS])


def _mask_credential(match: re.Match[str]) -> str:
    return f"{match[1]}={HIDDEN}" if _CREDENTIAL.search(unquote(match[1])) else match[0]
