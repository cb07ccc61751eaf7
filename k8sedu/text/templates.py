"""Messages with named fields: a model fills them in, and a view gets the values back.

A real system reports most facts as text, so a run stores text, too. The model keeps each message
once, as a template. It writes the message with `str.format`, and a view reads the values with the
same template. So views do not have to guess values from words, and saved runs keep their format.

    LACKS = "Insufficient {resource}"           in the model
    LACKS.format(resource="cpu")
    {LACKS: Words("too little {resource}", "{resource} 不足")}                          in a view

Left out: templates with two adjacent fields, whose values could not be separated.
"""

import re
from collections.abc import Mapping
from functools import cache
from string import Formatter

from k8sedu.language import Words


def values_of(template: str, text: str) -> dict[str, str] | None:
    """Return the values that a string contains in the fields of a template, or None if the string
    does not match. A value ends where the next literal text of the template begins.

    >>> values_of(
    ...     'volume "{name}" exceeds the limit "{size}"', 'volume "a" exceeds the limit "1Ki"'
    ... )
    {'name': 'a', 'size': '1Ki'}
    >>> values_of("Insufficient {resource}", "Too many pods") is None
    True
    """
    match = _compile_template(template).fullmatch(text)
    return match.groupdict() if match else None


def translate_by_template(text: str, table: Mapping[str, Words]) -> Words | None:
    """Translate a string with a table of templates. Return None if the string does not match any
    template in the table.

    >>> translate_by_template(
    ...     "Insufficient cpu", {"Insufficient {name}": Words("too little {name}", "{name} 不足")}
    ... )
    Words(en='too little cpu', zh='cpu 不足')
    """
    for template, translation in table.items():
        values = values_of(template, text)
        if values is not None:
            return Words(*(phrase.format(**values) for phrase in translation))
    return None


@cache
def _compile_template(template: str) -> re.Pattern[str]:
    """Return the pattern of a template: its literal text, and a group for each field."""
    parts = (
        re.escape(text) + (f"(?P<{field}>.*?)" if field else "")
        for text, field, _, _ in Formatter().parse(template)
    )
    return re.compile("".join(parts), re.DOTALL)
