"""The list of the API's kinds and fields, loaded on first use.

`api.txt` in this folder has one line for each type. A line is parsed when its type is first needed,
so a lookup for Pods costs nothing for the other 800 types.

Source: Kubernetes' OpenAPI documents of the releases 1.22 to 1.37; `api.txt` describes how the list
    was made.
"""

import re
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import NamedTuple

from k8sedu.releases import KUBERNETES_MINOR

FIRST = 22
"""The first release in the list, 1.22."""
LAST = 37
"""The last release in the list, 1.37."""
DEFAULT_RELEASE = KUBERNETES_MINOR
"""The default release. Fields of later releases are then accepted as well, since a manifest may be
newer than this package.
"""

_ENTRY = re.compile(r"([^+=]+?)(?:\+(\d+))?(?:-(\d+))?(?:=(.*))?")


class Listed(NamedTuple):
    """A kind or a field: its type, and the releases that have it."""

    holds: str = ""
    """The name of a type; `[x]` is a list of x, `{x}` a mapping to x, an empty string a string, `#`
    a number, `?` a boolean, `*` anything.
    """
    since: int = FIRST
    until: int = LAST

    def is_in(self, release: int | None) -> bool:
        """Return whether a release has this kind or field. Without a release, return whether the
        default release or a later one has it.

        >>> (
        ...     Listed(since=26).is_in(25),
        ...     Listed(until=24).is_in(24),
        ...     Listed(until=24).is_in(None),
        ...     Listed(since=36).is_in(None),
        ... )
        (False, True, False, True)
        """
        if release is None:
            return self.until >= DEFAULT_RELEASE
        return self.since <= release and (release <= self.until or self.until == LAST)

    @property
    def item(self) -> str:
        """The type of the items of a list or mapping."""
        return self.holds[1:-1]


def kinds() -> Mapping[tuple[str, str], Listed]:
    """Return (apiVersion, kind) → the type with the fields of the kind, and the releases that serve
    the kind.

    >>> kinds()["batch/v1beta1", "CronJob"]
    Listed(holds='V1beta1CronJob', since=22, until=24)
    """
    listed_kinds, _ = _load_table()
    return listed_kinds


@cache
def fields(type_name: str) -> Mapping[str, Listed]:
    """Return the fields of a type by their names in manifests, or none if the type is unknown.

    >>> (
    ...     fields("Toleration")["tolerationSeconds"],
    ...     fields("PodSpec")["schedulingGates"].since,
    ...     fields("*"),
    ... )
    (Listed(holds='#', since=22, until=37), 26, {})
    """
    fields: dict[str, Listed] = {}
    _, lines_by_type = _load_table()
    for word in lines_by_type.get(type_name, "").split():
        name, entry = _parse_entry(word)
        fields[name] = entry
    return fields


def _parse_entry(word: str) -> tuple[str, Listed]:
    """Parse `name[+since][-until][=type]`."""
    match = _ENTRY.fullmatch(word)
    assert match is not None
    name, since, until, type_name = match.groups()
    return name, Listed(type_name or "", int(since or FIRST), int(until or LAST))


@cache
def _load_table() -> tuple[dict[tuple[str, str], Listed], dict[str, str]]:
    """Return the kinds, and the lines of the types, which are parsed later."""
    text = (Path(__file__).parent / "api.txt").read_text(encoding="utf-8")
    _, kind_lines, type_lines = text.split("\n\n")
    kinds: dict[tuple[str, str], Listed] = {}
    for line in kind_lines.splitlines():
        version, kind, word = line.split(" ")
        name, releases = _parse_entry(word)
        kinds[version, kind] = releases._replace(holds=name)
    return kinds, dict(line.split(" ", 1) for line in type_lines.splitlines() if " " in line)
