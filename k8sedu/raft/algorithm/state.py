"""The state of one server, and the methods that change it.

The other modules (`election`, `replication`, `read_index`, `transfer`) contain the rules for this
state. Role changes happen only through the four `become_...` methods here, each checked against the
table in `roles`.

Time is a number of ticks. A timer is the tick at which something is due, so a driver can look up
the next due time instead of calling every tick.

Source: raft.pdf Figure 2; etcd-io/raft raft.go (raft, reset, becomeFollower, becomeCandidate,
becomeLeader).
"""

import random
from typing import Any, NamedTuple

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.log import Log
from k8sedu.raft.algorithm.membership import Membership
from k8sedu.raft.algorithm.messages import Entry, Message, Snapshot
from k8sedu.raft.algorithm.progress import Progress
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.algorithm.ready import Event, HardState, Read
from k8sedu.raft.algorithm.roles import check_transition
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.algorithm.storage import Storage

NEVER_TICKS = 1 << 62
"""The time of a timer that is not set."""


class QueuedRead(NamedTuple):
    """A read that waits until a quorum confirms the leader."""

    context: str
    requester: str
    commit_index: int
    """The leader's commit index when it queued the read."""


class State:
    """Everything that a server knows, with the names from the paper."""

    __slots__ = (
        "commit_index", "config", "contact_ticks", "deadline_ticks", "events",
        "heartbeat_due_ticks", "id", "last_applied", "leader", "log", "membership",
        "membership_index", "now_ticks", "outbox", "pending_change_index",
        "pending_reads", "priority", "progress", "quorum_due_ticks", "quorum_of", "random",
        "read_acks", "read_queue", "read_ticks", "reads", "received_snapshot", "role", "rules",
        "saved_hard_state", "snapshot", "spread_ticks", "stores_late", "term", "timeout_min_ticks",
        "timeout_ticks", "transfer_due_ticks", "transferee", "voted_for", "votes",
    )  # fmt: skip

    def __init__(
        self, name: str, storage: Storage, *, config: Config, rules: Rules, generator: random.Random
    ) -> None:
        self.id = name
        self.rules = rules
        self.random = generator
        self.quorum_of = majority if rules.majority_size else half
        self.configure(config)
        self._load(storage)
        self.role = "follower"
        self.leader: str | None = None
        self.votes: dict[str, bool] = {}
        self.progress: dict[str, Progress] = {}
        self.now_ticks = 0
        self.contact_ticks = -config.election_ticks_min
        """When the last message from the leader arrived."""
        self.quorum_due_ticks = 0
        self.heartbeat_due_ticks = 0
        self.transfer_due_ticks = 0
        self.transferee: str | None = None
        """The leader's successor, during a leadership transfer."""
        self.pending_change_index = 0
        """A leader accepts no membership change until it has applied this index."""
        self.pending_reads: list[Message] = []
        """Reads that wait until the leader has committed an entry of its own term."""
        self.read_queue: list[QueuedRead] = []
        self.read_acks: dict[str, dict[str, bool]] = {}
        """The context of a heartbeat → the servers that have confirmed it."""
        self.read_ticks: dict[str, int] = {}
        """When the heartbeats for each read were sent."""
        self.outbox: list[Message] = []
        self.events: list[Event] = []
        self.reads: list[Read] = []
        self.received_snapshot: Snapshot | None = None
        self.priority = 0
        """A server votes for a candidate of lower priority only if the candidate's log is
        longer.
        """
        self.stores_late = False
        """Whether the driver reports with `Node.stored` when the leader's own entries are on disk.
        Otherwise they count as stored at once.
        """
        self.restart_election_timer()

    def configure(self, config: Config) -> None:
        """Set the timers and safeguards; the next election timeout already uses the new
        settings.
        """
        self.config = config
        self.timeout_min_ticks = config.election_ticks_min
        self.spread_ticks = (
            config.election_ticks_max - config.election_ticks_min
            if self.rules.randomized_timeouts
            else 0
        )

    def _load(self, storage: Storage) -> None:
        hard_state = storage.hard_state
        self.log: Log = storage.log()
        self.snapshot = storage.snapshot
        self.term = hard_state.term if self.rules.term_persistence else self.log.last_term
        # A vote is valid only in the term in which it was cast.
        keeps_vote = self.rules.vote_persistence and self.term == hard_state.term
        self.voted_for = hard_state.voted_for if keeps_vote else None
        self.last_applied = storage.snapshot.index
        self.membership_index = self._committed_change_index()
        # Figure 2 restarts at 0, but the log proves that this much is committed.
        self.commit_index = self.membership_index
        effective_entries = self.log.entries[: self.membership_index - self.last_applied]
        if self.config.changes_when_written:
            effective_entries = self.log.entries
        self.membership = Membership.replay(storage.snapshot, effective_entries)
        if not self.rules.restart_forgets_commit_index:
            self.commit_index = max(
                self.commit_index, min(hard_state.commit_index, self.log.last_index)
            )
        self.saved_hard_state = HardState(self.term, self.voted_for, self.commit_index)

    def _committed_change_index(self) -> int:
        """Return the index of the last membership change that is certainly committed: the second to
        last one in the log.

        A leader appends a change only after it has applied the previous one. If a crashed server
        went back to an older configuration, it could win an election with the votes of servers that
        were replaced long ago.
        """
        changes = [entry.index for entry in self.log.entries if entry.kind == "change"]
        if self.rules.one_change_at_a_time and len(changes) > 1:
            return changes[-2]
        return self.snapshot.index

    # -- timers ------------------------------------------------------------------------------------

    def restart_election_timer(self) -> None:
        """Choose a new random timeout; called after a leader's message, after granting a vote, and
        at the start of an election.
        """
        ticks = self.timeout_min_ticks
        if self.spread_ticks:
            ticks += int(self.random.random() * self.spread_ticks)
        self.timeout_ticks = ticks
        self.deadline_ticks = self.now_ticks + ticks

    def on_leader_message(self, leader: str) -> None:
        """Store the leader of the current term, and restart the election timer."""
        self.leader = leader
        self.contact_ticks = self.now_ticks
        self.restart_election_timer()

    # -- roles -------------------------------------------------------------------------------------

    def become_follower(self, term: int, leader: str | None, *, why: str) -> None:
        """Become a follower, after a higher term, after a leader was discovered, or without a
        leader yet.
        """
        was_leader = self.role == "leader"
        is_new_term = term != self.term
        self._change_role("follower", why=why, term=term)
        self._enter_term(term)
        self.leader = leader
        # A former leader has no timer running. Other servers keep theirs (Figure 2), so that a
        # candidate that cannot win does not delay them with each new term; etcd restarts it.
        if was_leader or (is_new_term and self.config.restart_timer_on_new_term):
            self.restart_election_timer()

    def become_pre_candidate(self) -> None:
        """Start a pre-vote; term and vote do not change."""
        self._change_role("pre_candidate", term=self.term + 1)
        self.votes = {}
        self.leader = None

    def become_candidate(self) -> None:
        """Start an election in a new term; the server votes for itself."""
        self._change_role("candidate", term=self.term + 1)
        self._enter_term(self.term + 1)
        self.leader = None
        self.voted_for = self.id

    def become_leader(self) -> None:
        """Become leader, and assume at first that all followers have the same log."""
        self._change_role(
            "leader",
            term=self.term,
            votes=sum(self.votes.values()),
            voters=len(self.membership.voters),
        )
        self.leader = self.id
        self.rebuild_progress({})
        # Any inherited entry may be an uncommitted membership change. Like etcd, wait until all of
        # them are applied instead of searching them.
        self.pending_change_index = self.log.last_index
        self.deadline_ticks = NEVER_TICKS  # a leader has no election timer
        self.quorum_due_ticks = self.now_ticks + self.config.election_ticks_min
        self.heartbeat_due_ticks = self.now_ticks + self.config.heartbeat_ticks

    def _change_role(self, role: str, **detail: Any) -> None:
        if role == "follower" and self.role == "follower":
            return
        check_transition(self.role, role)
        self.role = role
        self.note(f"become_{role}", **detail)

    def _enter_term(self, term: int) -> None:
        # A server that steps down within a term keeps its vote, or it could vote twice (§5.2).
        if term != self.term:
            self.term = term
            self.voted_for = None
        self.votes = {}
        self.progress = {}
        self.transferee = None
        self.pending_change_index = 0
        self.pending_reads.clear()
        self.read_queue.clear()
        self.read_acks.clear()
        self.read_ticks.clear()

    # -- shared helpers ------------------------------------------------------

    @property
    def last_index(self) -> int:
        """The index of the last entry of the log."""
        return self.log.last_index

    @property
    def is_voter(self) -> bool:
        """Whether this server is a voter in its current configuration."""
        return self.membership.votes(self.id)

    def rebuild_progress(self, known: dict[str, Progress]) -> None:
        """Create a Progress for each new member, and keep the existing ones."""
        self.progress = {
            name: known.get(name) or Progress(next_index=self.last_index + 1)
            for name in self.membership.members
        }
        own_progress = self.progress.get(self.id)
        if own_progress is not None:
            # A leader counts itself only for entries on its disk (thesis §10.2.1). A new leader's
            # whole log is there already.
            if not self.stores_late or self.id not in known:
                own_progress.match_index = self.last_index
            own_progress.state = "replicate"
            own_progress.next_index = self.last_index + 1

    def append_own(self, entries: list[Entry]) -> None:
        """Append new entries to the leader's own log."""
        self.log.extend(entries)
        own_progress = self.progress.get(self.id)
        if own_progress is not None:
            own_progress.next_index = self.last_index + 1
            if not self.stores_late:
                own_progress.match_index = self.last_index

    def send(  # noqa: PLR0917  # the fields of a Message, in their order
        self,
        kind: str,
        receiver: str,
        term: int | None = None,
        log_term: int = 0,
        index: int = 0,
        entries: tuple[Entry, ...] = (),
        commit: int = 0,
        reject: bool = False,  # noqa: FBT001, FBT002  # see above
        reject_hint: int = 0,
        snapshot: Snapshot | None = None,
        context: str = "",
    ) -> None:
        """Add a message with the current term to the outbox."""
        if term is None:
            term = self.term
        sender = self.id
        message = Message(
            kind,
            sender,
            receiver,
            term,
            log_term,
            index,
            entries,
            commit,
            reject,
            reject_hint,
            snapshot,
            context,
        )
        self.outbox.append(message)

    def note(self, kind: str, **detail: Any) -> None:
        """Record an event for the trace."""
        self.events.append(Event(kind, detail))


def half(size: int) -> int:
    """Return the broken quorum of `Rules.without("majority_size")`: half of the voters, rounded
    down.

    >>> [half(size) for size in (1, 2, 3, 4, 5)]
    [1, 1, 1, 2, 2]
    """
    return max(size // 2, 1)
