"""The progress of a scheduling cycle, which a picture needs in addition to the explanation."""

from typing import NamedTuple


class Moment(NamedTuple):
    """One moment of a cycle.

    `filters` and `scorers` are the numbers of plugins that have run, `active` is the last one.
    """

    kind: str
    filters: int = 0
    scorers: int = 0
    active: str = ""
    chosen: str = ""
    nominated: str = ""
