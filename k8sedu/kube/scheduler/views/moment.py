"""The progress of a scheduling cycle, which a picture needs in addition to the explanation."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.language import Words


class Moment(NamedTuple):
    """One moment of a cycle.

    `filters` and `scorers` are the numbers of plugins that have run, `active` is the last one;
    `notes` are labels for rows, such as the victims on a node.
    """

    kind: str
    filters: int = 0
    scorers: int = 0
    active: str = ""
    chosen: str = ""
    nominated: str = ""
    notes: Mapping[str, Words] = {}
