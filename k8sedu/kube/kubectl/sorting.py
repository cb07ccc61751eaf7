"""`--sort-by`: sorts objects by one of their fields.

Numbers within a string are compared by value, so `web-2` comes before `web-10`. Quantities are also
compared by value: `5Gi` comes before `10Gi`. Objects without the field come first.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/get/sorter.go.
"""

import re
from collections.abc import Sequence
from typing import Any

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.quantity import Quantity, QuantityError
from k8sedu.kube.apiserver.printing.jsonpath import find


class NoFieldError(CommandError):
    """None of the objects has the field."""


def sort_by_field[ObjectT: ApiObject](objects: Sequence[ObjectT], path: str) -> list[ObjectT]:
    """Return the objects sorted by a field; objects with equal values keep their order.

    >>> from k8sedu.kube.api.objects import ConfigMap
    >>> found = [ConfigMap.of({"metadata": {"name": name}}) for name in ("web-10", "web-2", "api")]
    >>> [each.name for each in sort_by_field(found, "{.metadata.name}")]
    ['api', 'web-2', 'web-10']

    Raises:
        NoFieldError: no object has the field.
        CommandError: the field is a list or a map.
    """
    values = [next(iter(find(path.strip("{}"), item.document())), None) for item in objects]
    present = [value for value in values if value is not None]
    if objects and not present:
        raise NoFieldError(
            f'couldn\'t find any field with path "{{{path.strip("{}")}}}" in the list of objects'
        )
    if unsortable := [value for value in present if isinstance(value, dict | list)]:
        kind = "[]interface {}" if isinstance(unsortable[0], list) else "map[string]interface {}"
        raise CommandError(f"Field {{{path.strip('{}')}}} is an unsortable type: {kind}")
    # Values are compared as quantities only if all of them are quantities.
    amounts = [_parse_amount(value) for value in present]
    keys = iter(
        amounts if None not in amounts else [_natural_sort_key(str(value)) for value in present]
    )
    # The leading 0 puts objects without the field first.
    sort_keys: list[tuple[Any, ...]] = [
        (0,) if value is None else (1, next(keys)) for value in values
    ]
    return [objects[index] for index in sorted(range(len(objects)), key=sort_keys.__getitem__)]


def _parse_amount(value: Any) -> Any:
    try:
        return value if isinstance(value, int | float) else Quantity(value)
    except QuantityError:
        return None


def _natural_sort_key(text: str) -> list[tuple[int, int]]:
    """Return the sort key of a string, in which numbers are compared by value."""
    return [
        (ord("0"), int(piece)) if piece[0].isdecimal() else (ord(piece), 0)
        for piece in re.findall(r"\d+|\D", text)
    ]
