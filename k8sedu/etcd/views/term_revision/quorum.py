"""Whether a cluster has a quorum, according to a frame."""

from typing import NamedTuple

from k8sedu.raft.frames import GroupFrame
from k8sedu.raft.views.moment import (
    configuration,
    count_voters_among,
    quorums,
    reachable,
    running,
)


class Quorum(NamedTuple):
    """The voting members at one moment. Learners, spares and removed members do not count."""

    running: int
    size: int
    is_reached: bool
    """Whether one of them can exchange messages with a majority."""
    has_cut_link: bool = False
    """Whether a link between two servers is cut, and not only one to a client."""

    @classmethod
    def read(cls, frame: GroupFrame) -> Quorum:
        """Count the voters of the current configuration."""
        groups = quorums(configuration(frame))
        voters = frozenset(name for group in groups for name in group)
        active = voters & running(frame)

        def reaches_majority(name: str) -> bool:
            reached = reachable(frame, name)
            return all(2 * count_voters_among(reached, group) > len(group) for group in groups)

        return cls(
            running=len(active),
            size=len(voters),
            is_reached=any(map(reaches_majority, active)),
            has_cut_link=any(frame["nodes"].keys() >= set(link) for link in frame["blocked"]),
        )
