"""Log replication: the leader writes, the followers copy, and entries on a majority are committed
permanently.

Each `append_entries` names the entry just before the new ones (index and term). A follower without
that entry rejects the message, and hints at where the logs may still agree. The leader goes back
and tries again until the logs match; from that entry onward, the follower's log becomes a copy of
the leader's. A leader counts replicas only for entries of its own term (Figure 8 shows why); older
entries are committed along with them.

Source: raft.pdf §5.3, §5.4.2, §7; etcd-io/raft raft.go (maybeSendAppend, handleAppendEntries,
stepLeader).
"""

from typing import Any

from k8sedu.raft.algorithm.membership import Change, Membership, MembershipError
from k8sedu.raft.algorithm.messages import Entry, Message, Snapshot
from k8sedu.raft.algorithm.progress import Progress
from k8sedu.raft.algorithm.quorum import joint_committed_index
from k8sedu.raft.algorithm.state import State

FAREWELL = "farewell"
"""Context of the heartbeats of a removed leader: a server that answers them knows about the
removal.
"""
LEASE = "lease "
"""Prefix of the context in heartbeats that renew the leader's lease; the time of sending
follows.
"""

# -- the leader ------------------------------------------------------------------------------------


def append(state: State, items: list[tuple[str, Any]]) -> None:
    """Append (kind, data) pairs as new entries of the current term, and commit them if possible."""
    entries = [
        Entry(state.term, index, kind, data)
        for index, (kind, data) in enumerate(items, start=state.last_index + 1)
    ]
    state.append_own(entries)
    if state.config.changes_when_written:
        use_written_changes(state)
    # In a group of one, the leader alone is a majority, and no reply will ever arrive.
    advance_commit(state)


def broadcast_append(state: State) -> None:
    """Send missing entries to every follower."""
    for name in state.progress:
        if name != state.id:
            send_append(state, name)


def send_append(state: State, name: str, *, even_if_empty: bool = True) -> bool:
    """Send a follower the entries from its next_index, or a snapshot if they are compacted; return
    whether anything was sent.
    """
    progress = state.progress[name]
    if not progress.may_send(window=state.config.appends_inflight_max):
        return False
    previous_index = progress.next_index - 1
    previous_term = state.log.term_at(previous_index)
    if previous_term is None:
        # The follower needs entries that the leader has compacted (§7).
        _send_snapshot(state, name, progress)
        return True
    last_index = min(state.log.last_index, previous_index + state.config.entries_per_append_max)
    entries = state.log.slice(previous_index + 1, last_index + 1)
    # An empty message is still useful: it runs the consistency check and carries the commit index.
    if not entries and not even_if_empty:
        return False
    state.send(
        "append_entries",
        name,
        log_term=previous_term,
        index=previous_index,
        entries=entries,
        commit=state.commit_index,
    )
    progress.record_sent(last_index, count=len(entries))
    return True


def _send_snapshot(state: State, name: str, progress: Progress) -> None:
    snapshot = state.snapshot
    state.send(
        "install_snapshot", name, index=snapshot.index, log_term=snapshot.term, snapshot=snapshot
    )
    progress.become_snapshot(snapshot.index)


def broadcast_heartbeat(state: State, *, context: str = "") -> None:
    """Send heartbeats to all, each with the commit index up to which the follower has the log."""
    state.heartbeat_due_ticks = state.now_ticks + state.config.heartbeat_ticks
    is_removed = not state.is_voter and state.commit_index >= state.membership_index
    if state.config.lease_reads and not context:
        # A lease starts at the time of sending: no follower restarts its timer before that.
        context = f"{LEASE}{state.now_ticks}"
    for name, progress in state.progress.items():
        if name == state.id:
            continue
        if is_removed:
            # Only a follower that has the removal's entry can learn that it is committed.
            context = FAREWELL if progress.match_index >= state.membership_index else ""
        commit_index = state.commit_index
        if state.rules.commit_only_checked_entries:
            # Unlike the paper's heartbeat, etcd's has no consistency check. Beyond match_index,
            # the follower may hold entries of an old leader, which it must not commit.
            commit_index = min(commit_index, progress.match_index)
        state.send("heartbeat", name, commit=commit_index, context=context)


def receive_append_reply(state: State, message: Message) -> bool:
    """Handle a follower's reply to append_entries; return True if the commit index advanced."""
    follower = message.sender
    progress = state.progress.get(follower)
    if progress is None:
        # The sender is no longer a member.
        return False
    progress.recent_active = True
    if message.reject:
        _handle_rejection(state, message, progress)
        return False
    was_paused = progress.paused or len(progress.inflight) >= state.config.appends_inflight_max
    has_advanced = progress.acknowledge(message.index)
    # A reply without news is late or duplicated, unless it answers a probe: a follower that
    # already has every entry could otherwise never leave that state.
    answers_probe = progress.state == "probe" and progress.match_index == message.index
    if not has_advanced and not answers_probe:
        return False
    if progress.state != "replicate":
        _resume_stream(state, progress)
    if message.index > state.commit_index and advance_commit(state):
        # Announce the commit index now, so that followers need not wait for a heartbeat.
        broadcast_append(state)
        return True
    if was_paused:
        # Broadcasts skip a paused follower, so it may have missed the latest commit index.
        send_append(state, follower)
    # Pipelining: fill the window without waiting for replies (thesis §10.2.2).
    while progress.next_index <= state.log.last_index:
        if not send_append(state, follower, even_if_empty=False):
            break
    return False


def _handle_rejection(state: State, message: Message, progress: Progress) -> None:
    hint = message.reject_hint
    if message.log_term:
        # Up to the hint, the follower has no term above `log_term`. The leader's entries with
        # higher terms cannot match, so skip them instead of spending a round trip on each.
        hint, _ = state.log.conflict_hint(hint, message.log_term)
    if progress.refuse(message.index, hint):
        if progress.state == "replicate":
            progress.become_probe()
        send_append(state, message.sender)


def _resume_stream(state: State, progress: Progress) -> None:
    # A late reply does not end the wait for a snapshot if the next entry is still compacted.
    if progress.state == "snapshot" and progress.match_index + 1 < state.log.first_index:
        return
    progress.become_replicate()


def receive_heartbeat_reply(state: State, message: Message) -> None:
    """Handle a heartbeat reply: send again if the follower lacks entries or is being probed."""
    progress = state.progress.get(message.sender)
    if progress is None:
        return
    progress.recent_active = True
    if progress.state == "snapshot" and not progress.paused:
        # The first heartbeat reply after the snapshot cleared `paused`, so this is the second. The
        # snapshot was probably lost; `send_append` below sends the newest one.
        progress.give_up_snapshot()
    progress.paused = False
    if progress.inflight and len(progress.inflight) >= state.config.appends_inflight_max:
        # If every message in a full window was lost, no reply will ever free a slot.
        del progress.inflight[0]
    # There is no retransmission timer: this message reveals whether earlier ones were lost.
    if progress.match_index < state.log.last_index or progress.state == "probe":
        send_append(state, message.sender)


def advance_commit(state: State) -> bool:
    """Commit the highest index that a quorum has stored, if its entry has the leader's term."""
    membership = state.membership
    match_index = {name: progress.match_index for name, progress in state.progress.items()}
    index = joint_committed_index(
        membership.voters, membership.outgoing, match_index, quorum_of=state.quorum_of
    )
    if index <= state.commit_index or index > state.log.last_index:
        return False
    # An entry of an older term can be overwritten even if a majority has it: a server whose log
    # ends in a newer term can still win an election (§5.4.2, Figure 8).
    if state.rules.commit_only_own_term and state.log.term_at(index) != state.term:
        return False
    state.note("commit", index=index, by="majority", term=state.log.term_at(index))
    state.commit_index = index
    return True


# -- the follower ----------------------------------------------------------------------------------


def receive_append(state: State, message: Message) -> None:
    """Store the leader's entries if the previous one matches; otherwise reject them with a hint."""
    if state.rules.log_consistency_check:
        if message.index < state.commit_index:
            # The previous entry may be compacted, but there is no need to check it: the leader has
            # all committed entries (§5.4). As in etcd, ask it to continue after them.
            state.send("append_entries_reply", message.sender, index=state.commit_index)
            return
        if not state.log.matches(message.index, message.log_term):
            _reject_append(state, message)
            return
    if message.entries:
        _store_entries(state, message.entries)
    # The message vouches for the log only up to here. Later entries may be an old leader's, so
    # they are neither committed nor acknowledged (Figure 2, AppendEntries, step 5).
    last_new_index = message.index + len(message.entries)
    if message.commit > state.commit_index:
        if state.rules.commit_only_checked_entries:
            learn_commit(state, min(message.commit, last_new_index))
        else:
            learn_commit(state, message.commit)
    state.send("append_entries_reply", message.sender, index=last_new_index)


def _reject_append(state: State, message: Message) -> None:
    """Tell the leader the last index at which the two logs may still agree."""
    if state.rules.fast_backup:
        hint, hint_term = state.log.conflict_hint(message.index, message.log_term)
    else:
        # Figure 2 goes back one entry per round trip.
        hint = message.index - 1
        hint_term = 0
    state.note("refuse_entries", index=message.index, hint=hint)
    # The reply repeats the request's index, so that the leader can recognize a late rejection.
    state.send(
        "append_entries_reply",
        message.sender,
        index=message.index,
        log_term=hint_term,
        reject=True,
        reject_hint=hint,
    )


def _store_entries(state: State, entries: tuple[Entry, ...]) -> None:
    rules = state.rules
    if not rules.log_consistency_check:
        entries = _close_gap(state, entries)
    removed_count = state.log.append(
        entries, truncate=rules.truncate_on_conflict, keep=rules.keep_matching_entries
    )
    if removed_count:
        state.note("truncate", entries=removed_count)
    if state.config.changes_when_written:
        use_written_changes(state)


def _close_gap(state: State, entries: tuple[Entry, ...]) -> tuple[Entry, ...]:
    """Renumber entries that leave a gap; only used when the consistency check is switched off."""
    shift = min(0, state.last_index + 1 - entries[0].index)
    return tuple(entry._replace(index=entry.index + shift) for entry in entries)


def receive_heartbeat(state: State, message: Message) -> None:
    """Handle a heartbeat, and commit up to its index."""
    # No consistency check is needed: the leader has limited `commit` to entries that match.
    learn_commit(state, message.commit)
    state.send("heartbeat_reply", message.sender, context=message.context)


def learn_commit(state: State, index: int) -> None:
    """Advance the commit index, never past the end of the log."""
    index = min(index, state.log.last_index)
    if index > state.commit_index:
        state.note("commit", index=index, by="leader", term=state.log.term_at(index))
        state.commit_index = index


def receive_snapshot(state: State, message: Message) -> None:
    """Replace the log with the leader's snapshot, unless this server already has all of it."""
    snapshot = message.snapshot
    assert snapshot is not None
    # A late snapshot must not take the state machine back in time.
    if snapshot.index > state.commit_index:
        if state.log.matches(snapshot.index, snapshot.term):
            # Keep the log: the leader may have counted its later entries (Figure 13, step 6).
            learn_commit(state, snapshot.index)
        else:
            _restore(state, snapshot)
            state.note("restore_snapshot", index=snapshot.index, term=snapshot.term)
    # As in etcd, a snapshot is acknowledged like the entries that it replaces.
    state.send("append_entries_reply", message.sender, index=state.commit_index)


def _restore(state: State, snapshot: Snapshot) -> None:
    state.log.restore(index=snapshot.index, term=snapshot.term)
    state.snapshot = snapshot
    state.received_snapshot = snapshot
    state.commit_index = snapshot.index
    state.last_applied = snapshot.index
    state.membership = Membership.from_snapshot(snapshot)
    state.membership_index = snapshot.index


# -- membership ------------------------------------------------------------------------------------


def use_written_changes(state: State) -> None:
    """Switch to the newest membership in the log, committed or not, as in the paper. If the entry
    of a membership was removed from the log, this restores the previous one.
    """
    entries = state.log.slice(state.snapshot.index + 1, state.last_index + 1)
    index = max((entry.index for entry in entries if entry.kind == "change"), default=0)
    membership = Membership.replay(state.snapshot, entries)
    if membership == state.membership:
        return
    state.membership = membership
    state.membership_index = index or state.snapshot.index
    state.note(
        "change_membership", index=index, voters=membership.voters, outgoing=membership.outgoing
    )
    if state.role == "leader":
        _track_members(state)


def _track_members(state: State) -> None:
    """Update the leader's progress records after a membership change."""
    previous = state.progress
    state.rebuild_progress(previous)
    for name, progress in state.progress.items():
        if name not in previous:
            # Otherwise CheckQuorum could count a new member as down before it can respond.
            progress.recent_active = True


def apply_change(state: State, entry: Entry) -> None:
    """Apply a committed membership change, unless the server already did so after a restart, or
    when the entry was written.
    """
    if state.config.changes_when_written:
        # The membership is in use already, but a removed leader had to wait for this commit before
        # it could leave (thesis §4.2.2).
        if state.role == "leader" and not state.is_voter:
            broadcast_heartbeat(state)
        return
    if entry.index <= state.membership_index:
        return
    state.membership_index = entry.index
    try:
        if not state.membership.voters:
            raise MembershipError(
                "does not know the members of the group, expected the initial voters"
            )
        state.membership = state.membership.apply(Change.parse(entry.data))
    except MembershipError as error:
        state.note("refuse_change", index=entry.index, why=str(error))
        return
    state.note(
        "change_membership",
        index=entry.index,
        voters=state.membership.voters,
        outgoing=state.membership.outgoing,
    )
    if state.role != "leader":
        return
    _track_members(state)
    # A quorum of the new voters may already have entries that the old quorum lacked.
    advance_commit(state)
    broadcast_append(state)
    if state.transferee is not None and not state.membership.votes(state.transferee):
        state.transferee = None
    if not state.is_voter:
        # A removed leader steps down once the others know: see `transfer.receive_farewell`.
        broadcast_heartbeat(state)


def change_problem(state: State, change: Change) -> str:
    """Return why a membership change is not allowed now; empty if it is."""
    rules = state.rules
    # An earlier leader may have left an uncommitted change on another server. Once an entry of this
    # term is committed, that server can no longer win with its competing membership.
    needs_own_entry = rules.one_change_at_a_time and not state.config.change_before_own_entry
    if needs_own_entry and state.log.term_at(state.commit_index) != state.term:
        return "no entry of the leader's own term is committed yet"
    # Majorities are sure to overlap only if memberships are one change apart (thesis §4.1).
    if rules.one_change_at_a_time and state.pending_change_index > state.last_applied:
        return "an earlier change is not applied yet"
    if state.membership.is_joint and not change.leaves_joint:
        return "must transition out of joint config first"
    if not state.membership.is_joint and change.leaves_joint:
        return "not in joint state; refusing empty conf change"
    try:
        state.membership.apply(change)
    except MembershipError as error:
        return str(error)
    return ""
