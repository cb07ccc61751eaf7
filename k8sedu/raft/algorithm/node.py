"""One Raft server as a pure state machine: its input is a message, a tick or a request, its output
a `Ready`.

The machine has no clock, thread, disk or network. Its driver (a test, a simulation, a real program)
calls `tick` as time passes and `step` for each message, and carries out the returned `Ready`. So
the same machine works in table tests, in random schedules and in animations.

Where the paper and etcd differ, this server follows one of them. As in the paper, it answers a
stale vote request, so that the sender learns the current term. Also as in the paper, only a
leader's message or a granted vote restarts the election timer. `Config.etcd()` switches both to
etcd's behavior. As in etcd, heartbeats are separate messages, and a new membership takes effect
when its entry is applied, not when it is appended. One rule is in neither: a removed leader stays
until a quorum of the others knows about the removal.

A driver need not call `tick` a thousand times per second: `due_ticks` returns the time until the
next timer expires, and the driver can set `now_ticks`.

Source: raft.pdf Figure 2; etcd-io/raft raft.go (Step) and rawnode.go.
Left out: flow control by bytes.
"""

import random
from collections.abc import Callable, Sequence
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.raft.algorithm import election, read_index, replication, transfer
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.log import CompactedError
from k8sedu.raft.algorithm.membership import Change, Membership
from k8sedu.raft.algorithm.messages import FROM_LEADER, Entry, Message, Snapshot
from k8sedu.raft.algorithm.ready import NOTHING, HardState, Ready
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules
from k8sedu.raft.algorithm.state import NEVER_TICKS, State
from k8sedu.raft.algorithm.storage import Storage

_VOTE_REQUESTS = ("request_vote", "pre_vote")
COUNTED_REPLIES = ("request_vote_reply", "append_entries_reply")
"""The replies that a candidate or leader counts."""


class NotLeaderError(K8sEduError, RuntimeError):
    """The server cannot accept the command now; `leader` is the server that can."""

    def __init__(self, name: str, leader: str | None) -> None:
        hint = leader or "(none is known)"
        super().__init__(f"{name} does not accept commands; send them to the leader {hint}.")
        self.leader = leader


class Node(State):
    """A server of a Raft group.

    Every server needs the group's initial voters, even one that joins later, because the log
    contains only the changes since then.

    >>> node = Node("n1", voters=("n1",))
    >>> [event.kind for event in node.tick(300).events]
    ['election_timeout', 'become_candidate', 'become_leader', 'commit']
    >>> node.propose("x=4").committed
    (Entry(term=1, index=2, kind='normal', data='x=4'),)
    """

    __slots__ = ()

    def __init__(
        self,
        name: str,
        voters: Sequence[str] = (),
        *,
        learners: Sequence[str] = (),
        storage: Storage | None = None,
        config: Config = Config(),
        rules: Rules = ALL_RULES,
        generator: random.Random | None = None,
    ) -> None:
        if storage is None:
            storage = Storage(
                Snapshot(index=0, term=0, voters=tuple(voters), learners=tuple(learners))
            )
        super().__init__(
            name, storage, config=config, rules=rules, generator=generator or random.Random(name)
        )

    # -- time --------------------------------------------------------------------------------------

    def due_ticks(self) -> int:
        """The number of ticks until the next timer expires. Any other call can change this
        number.
        """
        if self.role == "leader":
            due_ticks = min(self.heartbeat_due_ticks, self.quorum_due_ticks)
            if self.transferee is not None:
                due_ticks = min(due_ticks, self.transfer_due_ticks)
        else:
            due_ticks = self.deadline_ticks if self.is_voter else self.now_ticks + NEVER_TICKS
        return max(due_ticks - self.now_ticks, 0)

    def tick(self, ticks: int = 1) -> Ready:
        """Advance the time. Each timer fires at most once per call, so do not skip more than one
        deadline.
        """
        self.now_ticks += ticks
        if self.role == "leader":
            self._tick_leader()
        elif self.now_ticks >= self.deadline_ticks and self.is_voter:
            self.note("election_timeout", term=self.term)
            election.handle_election_timeout(self)
        return self.output()

    def _tick_leader(self) -> None:
        if self.transferee is not None and self.now_ticks >= self.transfer_due_ticks:
            # The successor may be down, and a transfer blocks all commands (thesis §3.10).
            self.note("transfer_abandoned", to=self.transferee)
            self.transferee = None
        if self.now_ticks >= self.quorum_due_ticks:
            transfer.check_quorum(self)
        # CheckQuorum may just have made this server a follower.
        if self.role == "leader" and self.now_ticks >= self.heartbeat_due_ticks:
            self.note("heartbeat_timeout", term=self.term)
            # A read's own heartbeats may be lost. Confirming the newest read confirms all of them.
            context = self.read_queue[-1].context if self.read_queue else ""
            replication.broadcast_heartbeat(self, context=context)

    # -- messages ----------------------------------------------------------------------------------

    def step(self, message: Message) -> Ready:
        """Process one message from another server.

        >>> node = Node("n2", voters=("n1", "n2", "n3"))
        >>> [
        ...     reply.line()
        ...     for reply in node.step(Message("request_vote", "n1", "n2", term=1)).messages
        ... ]
        ['n2->n1 MsgVoteResp Term:1 Log:0/0']
        """
        if message.term != self.term and not self._handle_other_term(message):
            return self.output()
        # A leader can meet another leader of its own term only if a safety rule is off.
        if message.kind in FROM_LEADER and self.role != "leader":
            if self.role != "follower":
                # Another server has won this term's election (§5.2).
                self.become_follower(self.term, message.sender, why="a leader of this term")
            self.on_leader_message(message.sender)
        handler = HANDLERS[self.role].get(message.kind)
        if handler is not None:
            handler(self, message)
        return self.output()

    def _handle_other_term(self, message: Message) -> bool:
        """Compare the message's term with our own; return False if the message needs no further
        processing.
        """
        if message.term > self.term:
            return self._handle_newer_term(message)
        if message.term == 0:
            # As in etcd, term 0 marks a local request, which cannot be stale.
            return True
        if message.kind == "request_vote" and self.config.etcd_rules:
            # etcd still refuses a stale pre-vote, whose sender would never catch up by itself.
            self.note("ignore_vote", to=message.sender, why="stale term")
            return False
        if message.kind in _VOTE_REQUESTS:
            # `election` sends a refusal, from which the candidate learns the current term.
            return True
        self._handle_stale_term(message)
        # An old reply describes a vote or a log that may have changed since, so it must not count.
        return not self.rules.ignore_old_replies and message.kind in COUNTED_REPLIES

    def _handle_newer_term(self, message: Message) -> bool:
        """Adopt the term and become a follower; return False if the message must be ignored."""
        kind = message.kind
        if kind in _VOTE_REQUESTS and election.ignores_vote(self, message):
            self.note("ignore_vote", to=message.sender)
            return False
        if kind == "pre_vote" or (kind == "pre_vote_reply" and not message.reject):
            # This term is only proposed (thesis §9.6). A refusal carries its sender's real term.
            return True
        if not self.rules.step_down_on_higher_term and self.role in ("leader", "candidate"):
            # A deliberate bug: the server keeps its role in a term in which it has no votes.
            self.term = message.term
            self.voted_for = None
            return True
        leader = message.sender if kind in FROM_LEADER else None
        self.become_follower(message.term, leader, why="a higher term")
        return True

    def _handle_stale_term(self, message: Message) -> None:
        """Reject a request from an older term, so that its sender learns the current one; ignore an
        old reply.
        """
        if message.kind in FROM_LEADER:
            self.note("refuse_stale", to=message.sender, term=message.term)
            self.send(
                "append_entries_reply",
                message.sender,
                index=message.index,
                reject=True,
                reject_hint=self.last_index,
            )

    # -- requests ----------------------------------------------------------------------------------

    def propose(self, *commands: Any) -> Ready:
        """Append commands to the log, as leader.

        Raises:
            NotLeaderError: this server is not the leader, is transferring leadership, or was
                removed.
        """
        return self._propose([("normal", command) for command in commands])

    def propose_change(self, change: Change | str) -> Ready:
        """Append a membership change; if it is not allowed now, append an empty entry instead, and
        report the reason as an event.

        Raises:
            NotLeaderError: as for `propose`.
        """
        change = Change.parse(change) if isinstance(change, str) else change
        problem = replication.change_problem(self, change) if self.role == "leader" else ""
        if problem:
            self.note("refuse_change", index=self.last_index + 1, why=problem)
            # etcd, too, turns a refused change into an empty entry instead of raising an error.
            return self._propose([("no_op", "")])
        change_index = self.last_index + 1
        ready = self._propose([("change", str(change))])
        if self.role == "leader":
            # In a group of one, the change is already applied, and the entry that leaves a joint
            # configuration may be pending at a higher index.
            self.pending_change_index = max(self.pending_change_index, change_index)
        return ready

    def _propose(self, items: list[tuple[str, Any]]) -> Ready:
        if self.role != "leader":
            raise NotLeaderError(self.id, self.leader)
        # New entries would keep a successor from catching up (thesis §3.10), and a removed leader
        # stays only to announce its removal.
        if self.transferee is not None or not self.is_voter:
            raise NotLeaderError(self.id, self.transferee)
        replication.append(self, items)
        replication.broadcast_append(self)
        return self.output()

    def campaign(self) -> Ready:
        """Start an election now, regardless of the timer."""
        self.note("election_timeout", term=self.term)
        election.handle_election_timeout(self)
        return self.output()

    def transfer_leadership(self, target: str) -> Ready:
        """Transfer leadership to `target`."""
        transfer.transfer_leadership(self, target)
        return self.output()

    def read(self, context: str) -> Ready:
        """Request a linearizable read; the answer is in the `reads` of a later Ready, with the same
        context.
        """
        read_index.read(self, Message("read_index", self.id, self.id, context=context))
        return self.output()

    def compact(self, index: int, data: str, *, keep_entries: int = 0) -> Snapshot:
        """Replace the log up to `index` with a snapshot of the applied state `data`.

        `keep_entries` older entries stay in memory, so that a follower that is only slightly behind
        does not need the whole state.

        Raises:
            CompactedError: `index` is not applied yet, or already compacted.
        """
        if index > self.last_applied:
            raise CompactedError(
                f"cannot compact to {index}, expected an applied index, at most"
                f" {self.last_applied}."
            )
        log = self.log
        previous_snapshot = self.snapshot
        term = log.term_at(index)
        if term is None or index < previous_snapshot.index:
            raise CompactedError(
                f"cannot compact to {index}, expected an index from {previous_snapshot.index} to"
                f" {self.last_applied}."
            )
        # A snapshot stores the membership as of its index, which may not be the current one (§7).
        entries = log.slice(previous_snapshot.index + 1, index + 1)
        membership = Membership.replay(previous_snapshot, entries)
        log.compact(max(index - keep_entries, log.snapshot_index))
        self.snapshot = Snapshot(index=index, term=term, data=data, **membership._asdict())
        return self.snapshot

    def stored(self) -> Ready:
        """Count the leader's own log as stored after a disk write; the driver calls this only if
        `stores_late` is set.

        A leader sends new entries while it writes them itself. A group of one therefore commits an
        entry only now.
        """
        own_progress = self.progress.get(self.id)
        if (
            self.role == "leader"
            and own_progress is not None
            and own_progress.match_index < self.last_index
        ):
            own_progress.match_index = self.last_index
            if replication.advance_commit(self):
                replication.broadcast_append(self)
        return self.output()

    # -- output --------------------------------------------------------------------------------

    def output(self) -> Ready:
        """Collect the results of the last call."""
        committed: tuple[Entry, ...] = ()
        # Applying a membership change can shrink the quorum, which commits further entries.
        while self.last_applied < self.commit_index:
            committed += self._apply_committed()
        if self.pending_reads:
            read_index.release_pending(self)
        messages = tuple(self.outbox)
        entries = self.log.take_unstable()
        hard_state = self._take_unsaved_hard_state()
        snapshot = self.received_snapshot
        reads = tuple(self.reads)
        events = tuple(self.events)
        ready = Ready(messages, entries, hard_state, snapshot, committed, reads, events)
        self.outbox = []
        self.received_snapshot = None
        self.reads = []
        self.events = []
        return NOTHING if ready == NOTHING else ready

    def _take_unsaved_hard_state(self) -> HardState | None:
        """Return the term and the vote if they are not on disk yet."""
        saved = self.saved_hard_state
        # A new commit index alone needs no write: a server can learn it again (thesis §3.8).
        must_save_commit = (
            not self.rules.restart_forgets_commit_index and saved.commit_index != self.commit_index
        )
        if saved.term == self.term and saved.voted_for == self.voted_for and not must_save_commit:
            return None
        self.saved_hard_state = HardState(self.term, self.voted_for, self.commit_index)
        return self.saved_hard_state

    def _apply_committed(self) -> tuple[Entry, ...]:
        """Return the newly committed entries; membership changes take effect here (and may commit
        more).
        """
        entries = self.log.slice(self.last_applied + 1, self.commit_index + 1)
        for entry in entries:
            self.last_applied = entry.index
            if entry.kind == "change":
                replication.apply_change(self, entry)
        membership = self.membership
        if (
            self.role == "leader"
            and membership.auto_leave
            and self.pending_change_index <= self.last_applied
        ):
            # The joint configuration is committed, so the leader can move on to the new one (§6).
            # An empty change means "leave joint".
            self.pending_change_index = self.last_index + 1
            replication.append(self, [("change", str(Change()))])
            replication.broadcast_append(self)
        return entries


def _receive_append_reply(node: State, message: Message) -> None:
    replication.receive_append_reply(node, message)
    if node.transferee is not None and message.sender in node.progress:
        transfer.finish_if_ready(node, message.sender)


def _receive_heartbeat_reply(node: State, message: Message) -> None:
    replication.receive_heartbeat_reply(node, message)
    # A follower echoes the heartbeat's context, which says what its reply confirms.
    if not message.context:
        return
    if message.context == replication.FAREWELL and not node.is_voter:
        transfer.receive_farewell(node, message)
    elif message.context.startswith(replication.LEASE):
        read_index.renew_lease(node, message)
    else:
        read_index.receive_confirmation(node, message)


def _receive_transfer_request(node: State, message: Message) -> None:
    transfer.transfer_leadership(node, message.context)


type Handlers = dict[str, Callable[[State, Message], None]]

_IN_ANY_ROLE: Handlers = {
    "request_vote": election.receive_vote_request,
    "pre_vote": election.receive_vote_request,
    "timeout_now": transfer.receive_timeout_now,
    "transfer_leadership": _receive_transfer_request,
    "read_index": read_index.read,
    "read_index_reply": read_index.receive_read_reply,
}
_AS_CANDIDATE: Handlers = _IN_ANY_ROLE | {
    "request_vote_reply": election.receive_vote_reply,
    "pre_vote_reply": election.receive_vote_reply,
}

HANDLERS: dict[str, Handlers] = {
    "follower": (
        _IN_ANY_ROLE
        | {
            "append_entries": replication.receive_append,
            "heartbeat": replication.receive_heartbeat,
            "install_snapshot": replication.receive_snapshot,
        }
    ),
    "pre_candidate": _AS_CANDIDATE,
    "candidate": _AS_CANDIDATE,
    "leader": (
        _IN_ANY_ROLE
        | {
            "append_entries_reply": _receive_append_reply,
            "heartbeat_reply": _receive_heartbeat_reply,
        }
    ),
}
"""Role → kind of message → its handler, which is called after the term was checked. Messages
without a handler are ignored.
"""
