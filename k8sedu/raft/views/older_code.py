"""Ranks and short names as release 0.4.0 offered them.

Only older programs use them, through the table in `k8sedu/loading/older_paths.py`.
"""

from collections.abc import Sequence
from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.views.election.points import DETAILS, OUTCOMES, find_points
from k8sedu.raft.views.election.scene import Setting
from k8sedu.raft.views.election.windows import Beat
from k8sedu.raft.views.moment import NO_PAST, Past
from k8sedu.stage.animation.story import MAX_DETAILS_PER_TOPIC
from k8sedu.stage.layout.labels import label_names

MOST_OF = dict.fromkeys(sorted(DETAILS), MAX_DETAILS_PER_TOPIC)
RANKS = dict.fromkeys(MOST_OF, 1) | dict.fromkeys(
    (*FAULTS.index_by_step(), *sorted(OUTCOMES), "become_leader"), 0
)


class Told(NamedTuple):
    """A step with its short caption. Steps with lower ranks matter more."""

    beat: Beat
    caption: Words
    rank: int | None


def rank_steps(beats: Sequence[Beat], past: Past = NO_PAST) -> list[Told]:
    """Give each step its caption and rank."""
    points = sorted(find_points(beats, Setting(0, past)), key=lambda point: point.place)
    return [
        Told(beats[point.place], point.caption, int(point.role == "detail")) for point in points
    ]


def short_name(name: str, width: float, size: float = 13) -> str:
    """Shorten one name to a width."""
    return label_names([name], width, size)[name]
