r"""Make characters visible that would change the text around them.

A file name, an error message or an answer can contain escape codes that color a terminal, move its
cursor or delete a line, and characters that reverse the direction of what follows. An attacker
could use them to hide text or to imitate a message from this program. So these characters are shown
as escapes, as in a Python string.

>>> print(
...     escape_controls("\x1b[31mred"),
...     escape_controls("abc\u202edef"),
...     escape_controls("ada\tAda\n"),
... )
\x1b[31mred abc\u202edef ada	Ada
<BLANKLINE>

Left out: the marks U+200E and U+200F, which Arabic and Hebrew texts need next to digits.

Source: Boucher, Anderson: Trojan Source (2021); Unicode Technical Report 36.
"""

import re
from typing import Any

_CONTROLS = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


def escape_controls(text: str) -> str:
    """Return the text with its control characters as escapes, except for tabs and line breaks."""
    return _CONTROLS.sub(_escape_character, text)


def one_line(text: str) -> str:
    r"""Return the text on one line, so that no part of it looks like a separate message.

    >>> one_line("x\n2 students failed")
    'x 2 students failed'
    """
    return escape_controls(" ".join(text.split()))


def escape_controls_in_json(value: Any) -> Any:
    r"""Return JSON data in which all strings are escaped.

    >>> escape_controls_in_json({"notes": ["a\x1b[31m", 3]})
    {'notes': ['a\\x1b[31m', 3]}
    """
    if isinstance(value, str):
        return value if value.isprintable() else escape_controls(value)
    if isinstance(value, dict):
        return {
            escape_controls_in_json(key): escape_controls_in_json(item)
            for key, item in value.items()
        }
    return (
        [escape_controls_in_json(item) for item in value]
        if isinstance(value, list | tuple)
        else value
    )


def _escape_character(match: re.Match[str]) -> str:
    code = ord(match[0])
    return f"\\x{code:02x}" if code < 256 else f"\\u{code:04x}"
