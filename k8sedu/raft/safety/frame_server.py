"""A server that is read from a saved frame, with the interface of a live one.

So code that checks a live `Node` (invariants, a grader) can also check a trace from a file. A frame
does not show whether a log was truncated and extended between two frames; this module finds out by
comparing the two logs.

Left out: timers, the contents of snapshots, and everything else that no check needs.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.raft.algorithm.log import Log
from k8sedu.raft.algorithm.membership import Membership
from k8sedu.raft.frames import entries
from k8sedu.trace import Frozen, Step


class FramePeer(NamedTuple):
    """A leader's view of one follower."""

    match_index: int
    next_index: int


class FrameServer:
    """A server's frame with the attributes of a `Node`.

    >>> row = Frozen(
    ...     id="n1",
    ...     status="up",
    ...     role="follower",
    ...     term=2,
    ...     voted_for=None,
    ...     votes=Frozen(),
    ...     log=((1, 1, "normal", "x=4"),),
    ...     snapshot_index=0,
    ...     snapshot_term=0,
    ...     commit_index=1,
    ...     last_applied=1,
    ...     next_index=Frozen(),
    ...     match_index=Frozen(),
    ...     voters=("n1",),
    ...     outgoing=(),
    ...     learners=(),
    ... )
    >>> FrameServer(row).log.last_term
    1
    """

    def __init__(self, frame: Frozen, before: FrameServer | None = None) -> None:
        self.frame = frame
        self.id: str = frame["id"]
        self.status: str = frame["status"]
        self.role: str = frame["role"]
        self.term: int = frame["term"]
        self.voted_for: str | None = frame["voted_for"]
        self.votes: dict[str, bool] = frame["votes"]
        self.commit_index: int = frame["commit_index"]
        self.last_applied: int = frame["last_applied"]
        self.log = _read_log(frame, before)
        self.membership = Membership(
            tuple(frame["voters"]), tuple(frame["outgoing"]), tuple(frame["learners"])
        )
        self.progress = {
            name: FramePeer(match_index, frame["next_index"][name])
            for name, match_index in frame["match_index"].items()
        }


def _read_log(frame: Frozen, before: FrameServer | None) -> Log:
    if (
        before is not None
        and before.frame["log"] is frame["log"]
        and before.log.snapshot_index == frame["snapshot_index"]
    ):
        return before.log
    log = Log(
        entries(frame), snapshot_index=frame["snapshot_index"], snapshot_term=frame["snapshot_term"]
    )
    if before is not None:
        log.truncations = before.log.truncations
        if not _keeps_all_entries(before.log, log):
            log.truncations += 1
    return log


def _keeps_all_entries(old: Log, new: Log) -> bool:
    """Return whether the new log still contains all entries of the old one, apart from those in its
    snapshot.
    """
    if new.snapshot_index > old.last_index or new.last_index < old.last_index:
        return False
    start = max(old.first_index, new.first_index)
    return old.slice(start, old.last_index + 1) == new.slice(start, old.last_index + 1)


def changed_servers(step: Step, before: dict[str, FrameServer]) -> Iterator[FrameServer]:
    """Yield the servers that this step changed, and update `before`."""
    if step.frame is None:
        return
    for name, frame in step.frame["nodes"].items():
        old = before.get(name)
        if old is None or old.frame is not frame:
            before[name] = FrameServer(frame, old)
            yield before[name]
