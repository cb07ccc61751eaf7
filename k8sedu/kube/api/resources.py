"""Every kind that the API serves: its names, its scope, its subresources and its key in etcd.

`resources.txt` in this folder has one line for each kind. The classes in `kube.api.objects` take
from that line whatever they do not declare themselves. URL paths, discovery, OpenAPI and kubectl
use this file as well, so each kind is described in one place.

Source: see the header of `resources.txt`.
"""

from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import NamedTuple

VERBS = ("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch")


class Line(NamedTuple):
    """One line of `resources.txt`, which describes one kind of the API.

    >>> budget = read_resource_table()["policy/v1", "PodDisruptionBudget"]
    >>> budget.plural, budget.short, budget.subresources
    ('poddisruptionbudgets', ('pdb',), ('status',))
    """

    version: str
    """The apiVersion, including its group."""
    plural: str
    kind: str
    namespaced: bool
    short: tuple[str, ...]
    """Short names for the command line: `po`."""
    categories: tuple[str, ...]
    """Categories of kinds for `kubectl get`, such as `all`."""
    verbs: tuple[str, ...]
    subresources: tuple[str, ...]
    prefix: str
    """The prefix that the etcd keys of all objects of this kind share, after /registry/."""
    has_generation: bool
    """Whether the server counts changes to the spec in `metadata.generation`."""
    is_returned: bool
    """Whether a delete returns the object, not just a success message."""

    @property
    def is_stored(self) -> bool:
        """Whether objects of this kind are stored in etcd. If not, the server creates them when a
        client requests them, and a client cannot watch them.
        """
        return "watch" in self.verbs


@cache
def read_resource_table() -> Mapping[tuple[str, str], Line]:
    """Return the descriptions by (apiVersion, kind), in the order in which a server lists the
    kinds.
    """
    text = (Path(__file__).parent / "resources.txt").read_text(encoding="utf-8")
    lines = [_parse_line(line) for line in text.splitlines() if line and line[0] != "#"]
    return {(line.version, line.kind): line for line in lines}


def _parse_line(text: str) -> Line:
    version, plural, kind, scope, *lists, prefix, flags = text.split()
    short, categories, verbs, subresources = (
        () if column == "-" else tuple(column.split(",")) for column in lists
    )
    return Line(
        version,
        plural,
        kind,
        namespaced=scope == "namespaced",
        short=short,
        categories=categories,
        verbs=VERBS if verbs == ("*",) else verbs,
        subresources=subresources,
        prefix=plural if prefix == "-" else prefix,
        has_generation="generation" in flags,
        is_returned="returned" in flags,
    )
