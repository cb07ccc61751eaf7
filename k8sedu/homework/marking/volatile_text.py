"""Remove what changes from run to run from a message, so that the same work gets the same table.

>>> strip_volatile_text("No such file or directory: '/tmp/k8sedu-2_m3_04h/scratch/data/rain.csv'")
"No such file or directory: '/scratch/data/rain.csv'"
>>> strip_volatile_text("KeyError: <__main__.Station object at 0x7f7e313c5c50>")
'KeyError: <__main__.Station object>'

Left out: random values and times that a student's code puts into its own messages.
"""

import re

from k8sedu.homework.remarks import reword

VOLATILE_PATTERNS = {
    re.compile(
        r"(?:\b[A-Z]:|(?<![\w/\\]))(?:[/\\]+[^\s'\"/\\]+){0,12}?[/\\]+k8sedu-[a-z0-9_]{8}(?![\w.-])"
        r"(?:[/\\]+scratch\b)?"
    ): "/scratch",
    re.compile(r"(?<=[/\\])tmp[a-z0-9_]{8}(?!\w)"): "tmp…",
    re.compile(r" at 0x[0-9A-Fa-f]{5,16}(?=[>;,])"): "",
}
"""The folder of a run, a name from `tempfile`, and an object's address → what replaces it."""


def strip_volatile_text(text: str) -> str:
    """Return the text without temporary paths and memory addresses. A remark keeps its kind."""
    stripped = text
    for pattern, replacement in VOLATILE_PATTERNS.items():
        stripped = pattern.sub(replacement, stripped)
    return reword(text, stripped)
