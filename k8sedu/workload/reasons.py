"""The reasons for which managers reject a machine.

A run stores the reason as text. Views parse it with the same templates (`k8sedu.text.templates`),
so they can show it in both languages.
"""

from collections.abc import Iterable

from k8sedu.text.templates import values_of

DOWN = "down"
UNREACHABLE = "unreachable"
CRASHED_HERE = "crashed here"
UNMET = "is not {constraint}"
LACKS = "too little {resources}"
AND = " and "


def describe_shortage(resources: Iterable[str]) -> str:
    """Return the reason for a machine that lacks these resources.

    >>> describe_shortage(["cpu", "memory"])
    'too little cpu and memory'
    """
    return LACKS.format(resources=AND.join(resources))


def lacking_resources(reason: str) -> tuple[str, ...]:
    """Return the resources that a machine lacks, empty for all other reasons.

    >>> lacking_resources("too little cpu and memory"), lacking_resources("down")
    (('cpu', 'memory'), ())
    """
    values = values_of(LACKS, reason)
    return tuple(values["resources"].split(AND)) if values else ()
