"""Reads without a log entry: the leader confirms that it still leads, and then answers from memory.

A leader that was cut off does not know that there is a newer leader. If it answered reads
immediately, it could return stale values. So it stores its commit index, confirms with one round of
heartbeats that a majority still follows it, and answers once its state machine has applied that
index.

With `Config.lease_reads`, the leader skips that round while it has a lease: if a majority has
confirmed a heartbeat that is younger than an election timeout, the others cannot have elected a new
leader. This holds only if all clocks run at about the same speed.

Source: thesis §6.4, §6.4.1; etcd-io/raft read_only.go (ReadOnlySafe). etcd's ReadOnlyLeaseBased
relies on CheckQuorum alone, whose interval is longer than a lease can be.
"""

from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.algorithm.quorum import VoteResult, joint_committed_index, joint_vote_result
from k8sedu.raft.algorithm.ready import Read
from k8sedu.raft.algorithm.replication import LEASE, broadcast_heartbeat
from k8sedu.raft.algorithm.state import QueuedRead, State


def read(state: State, message: Message) -> None:
    """Handle a read: the leader queues it; other servers forward it to the leader, or drop it if
    they do not know one.
    """
    if state.role != "leader":
        if state.leader is not None:
            state.send("read_index", state.leader, context=message.context)
        return
    if state.log.term_at(state.commit_index) != state.term:
        # A new leader has all committed entries, but its commit index may lag behind its
        # predecessor's until it commits an entry of its own term (thesis §6.4).
        state.pending_reads.append(message)
    elif state.config.lease_reads and has_lease(state):
        _answer(state, message.context, message.sender, state.commit_index)
    elif state.rules.reads_confirm_leadership:
        _confirm_leadership(state, message)
    else:
        # A deliberate bug: a leader that was deposed without noticing returns stale values.
        _answer(state, message.context, message.sender, state.commit_index)


def has_lease(state: State) -> bool:
    """Return whether no other leader can have been elected yet, according to this server's own
    clock.
    """
    if state.transferee is not None:
        # Voters accept a successor without waiting for an election timeout (thesis §4.2.3).
        return False
    confirmed = {name: progress.confirmed_ticks for name, progress in state.progress.items()}
    confirmed[state.id] = state.now_ticks
    membership = state.membership
    # The rule for commit indexes also works on times: find the latest one that a quorum reached.
    since_ticks = joint_committed_index(
        membership.voters, membership.outgoing, confirmed, quorum_of=state.quorum_of
    )
    return state.now_ticks - since_ticks < state.config.election_ticks_min


def renew_lease(state: State, message: Message) -> None:
    """Record that a server has confirmed a heartbeat, and when the leader sent it."""
    _record_confirmation(state, message.sender, int(message.context.removeprefix(LEASE)))


def _record_confirmation(state: State, name: str, sent_ticks: int) -> None:
    progress = state.progress.get(name)
    if progress is not None:
        progress.confirmed_ticks = max(progress.confirmed_ticks, sent_ticks)


def _confirm_leadership(state: State, message: Message) -> None:
    if message.context in state.read_acks:
        return  # the network delivered this request twice
    state.read_queue.append(QueuedRead(message.context, message.sender, state.commit_index))
    state.read_acks[message.context] = {state.id: True}
    state.read_ticks[message.context] = state.now_ticks
    broadcast_heartbeat(state, context=message.context)
    # In a group of one, the leader's own confirmation is a quorum.
    _release(state, message.context)


def release_pending(state: State) -> None:
    """Start the reads that waited for the first committed entry of the leader's own term."""
    if state.pending_reads and state.log.term_at(state.commit_index) == state.term:
        waiting = state.pending_reads
        state.pending_reads = []
        for message in waiting:
            read(state, message)


def receive_confirmation(state: State, message: Message) -> None:
    """Count the reply to a heartbeat that carried a read's number."""
    acks = state.read_acks.get(message.context)
    if acks is not None:
        acks[message.sender] = True
        _record_confirmation(state, message.sender, state.read_ticks[message.context])
        _release(state, message.context)


def _release(state: State, context: str) -> None:
    """If a quorum has confirmed this read, release it and all older ones."""
    membership = state.membership
    acks = state.read_acks[context]
    result = joint_vote_result(
        membership.voters, membership.outgoing, acks, quorum_of=state.quorum_of
    )
    if result is not VoteResult.WON:
        return
    # The heartbeats left after the older reads had arrived, so they confirm those reads, too.
    while context in state.read_acks:
        oldest = state.read_queue.pop(0)
        del state.read_acks[oldest.context]
        del state.read_ticks[oldest.context]
        _answer(state, oldest.context, oldest.requester, oldest.commit_index)


def _answer(state: State, context: str, requester: str, index: int) -> None:
    if requester == state.id:
        state.reads.append(Read(context, index))
    else:
        state.send("read_index_reply", requester, context=context, index=index)


def receive_read_reply(state: State, message: Message) -> None:
    """Handle the leader's confirmation of a read that this follower forwarded."""
    state.reads.append(Read(message.context, message.index))
