"""The leader's view of each follower's log, which determines how fast it sends entries.

`next_index` is a guess, `match_index` is confirmed. Until the guess is confirmed, the leader
*probes*: it sends one message and waits. After that it *replicates*: it streams entries without
waiting, up to a window. A follower that is too far behind receives a *snapshot*, and nothing else
until the snapshot has arrived.

Source: raft.pdf Figure 2 (nextIndex, matchIndex); etcd-io/raft tracker/progress.go and
inflights.go.
"""

NEVER_CONFIRMED = -(1 << 62)
"""A time before all others."""


class Progress:
    """The leader's view of one follower.

    >>> progress = Progress(next_index=5)
    >>> progress.acknowledge(7), progress.match_index, progress.next_index
    (True, 7, 8)
    """

    __slots__ = (
        "confirmed_ticks",
        "inflight",
        "match_index",
        "next_index",
        "paused",
        "recent_active",
        "snapshot_index",
        "state",
    )

    def __init__(self, *, next_index: int, match_index: int = 0) -> None:
        self.match_index = match_index
        self.next_index = next_index
        self.state = "probe"
        """`probe`, `replicate` or `snapshot`."""
        self.paused = False
        """Whether the leader is waiting for a reply (or a heartbeat's reply) while probing or
        sending a snapshot.
        """
        self.inflight: list[int] = []
        """Last index in each unanswered append_entries message, oldest first."""
        self.snapshot_index = 0
        self.recent_active = False
        """Whether the follower has responded since the last CheckQuorum round."""
        self.confirmed_ticks = NEVER_CONFIRMED
        """The time at which the leader sent the last heartbeat that the follower has confirmed."""

    def may_send(self, *, window: int) -> bool:
        """Return whether the leader may send another append_entries message now."""
        if self.state == "replicate":
            return len(self.inflight) < window
        return self.state == "probe" and not self.paused

    def record_sent(self, last_index: int, *, count: int) -> None:
        """Record that entries up to `last_index` were sent: advance when replicating, wait when
        probing.
        """
        if self.state == "replicate":
            if count:
                # Assume that the entries arrive; a rejection corrects this (thesis §10.2.2).
                self.next_index = last_index + 1
                self.inflight.append(last_index)
        else:
            self.paused = True

    def acknowledge(self, index: int) -> bool:
        """Record that the follower has stored everything up to `index`; return True if the leader
        did not know this yet.
        """
        # Replies can arrive out of order, so match_index never goes back.
        has_advanced = index > self.match_index
        if has_advanced:
            self.match_index = index
            self.paused = False
        if self.next_index <= index:
            self.next_index = index + 1
        # A reply also acknowledges all earlier messages, whose own replies may be lost.
        while self.inflight and self.inflight[0] <= index:
            del self.inflight[0]
        return has_advanced

    def refuse(self, index: int, hint: int) -> bool:
        """Go back to `hint`, because the follower lacks the entry at `index`; return False for an
        outdated rejection.
        """
        if self.state == "replicate":
            if index <= self.match_index:
                # The follower has acknowledged this entry since it sent the rejection.
                return False
            self.next_index = self.match_index + 1
            self.inflight.clear()
            return True
        if self.next_index - 1 != index:
            # The rejection does not answer the current probe.
            return False
        # Go back at least one entry, but not into the part that is known to match.
        self.next_index = max(min(index, hint + 1), self.match_index + 1, 1)
        self.paused = False
        return True

    def become_probe(self) -> None:
        """Switch to probing: send one message and wait for the reply."""
        if self.state == "snapshot":
            self.next_index = max(self.match_index + 1, self.snapshot_index + 1)
        else:
            self.next_index = self.match_index + 1
        self._become("probe")

    def become_replicate(self) -> None:
        """Switch to streaming, because the logs match up to match_index."""
        self.next_index = self.match_index + 1
        self._become("replicate")

    def become_snapshot(self, index: int) -> None:
        """Switch to waiting for a snapshot up to `index`."""
        self._become("snapshot")
        self.snapshot_index = index
        self.paused = True

    def give_up_snapshot(self) -> None:
        """Stop waiting for a snapshot after two answered heartbeats, and probe from match_index
        again.
        """
        self.snapshot_index = 0
        self.become_probe()

    def _become(self, state: str) -> None:
        self.state = state
        self.paused = False
        self.snapshot_index = 0
        self.inflight.clear()
