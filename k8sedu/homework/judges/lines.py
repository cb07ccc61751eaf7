r"""Accept an answer with several lines as one string or as a list of lines.

>>> text_of(["timeout n1", "timeout n2"])
'timeout n1\ntimeout n2'
"""

from typing import Any


def text_of(value: Any) -> Any:
    """Join a list of lines into one string. Return any other value unchanged."""
    is_list_of_lines = type(value) is list and value and all(type(line) is str for line in value)
    return "\n".join(value) if is_list_of_lines else value
