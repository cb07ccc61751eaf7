"""The usual case of replication without messages, for a group whose servers share a process.

When all servers have the same log and the leader sends a new entry, the next messages are always
the same. Each follower stores the entry and replies, the leader commits it with the first majority,
and an empty append_entries reports that commit to the followers. `commit` and `follow` leave the
servers in the same state as these messages would, and a follower can copy many entries at once.

If a server lags behind, the members change or leadership is transferred, the real messages are
needed. `tests/raft/drivers/test_lockstep.py` compares the results of both methods.

Source: as in `replication`.
"""

from collections.abc import Sequence
from typing import Any

from k8sedu.raft.algorithm.messages import Entry, new
from k8sedu.raft.algorithm.node import Node


def is_in_step(leader: Node, followers: Sequence[Node]) -> bool:
    """Return whether all servers follow this leader, have the same log, and have committed all of
    it, so that a new entry is certainly committed.

    >>> nodes = [Node(name, voters=("n1", "n2")) for name in ("n1", "n2")]
    >>> is_in_step(nodes[0], nodes[1:])
    False
    """
    membership = leader.membership
    last_index = leader.log.last_index
    is_idle_leader = (
        leader.role == "leader"
        and leader.commit_index == last_index
        and leader.log.last_term == leader.term
        and leader.transferee is None
        and not leader.pending_reads
    )
    if not is_idle_leader or membership.outgoing or not leader.is_voter:
        return False
    return (
        len(membership.voters) == len(leader.progress) == len(followers) + 1
        and leader.config.appends_inflight_max > 1
        and all(_is_caught_up(follower, leader, last_index) for follower in followers)
    )


def _is_caught_up(follower: Node, leader: Node, last_index: int) -> bool:
    progress = leader.progress.get(follower.id)
    follows_leader = (
        follower.role == "follower"
        and follower.term == leader.term
        and follower.leader == leader.id
    )
    return (
        follows_leader
        and follower.commit_index == follower.log.last_index == last_index
        and progress is not None
        and progress.state == "replicate"
        and progress.match_index == last_index
        and not progress.inflight
    )


def commit(leader: Node, data: Any) -> Entry:
    """Append a command to the leader's log and commit it."""
    index = leader.log.last_index + 1
    entry = new(Entry, (leader.term, index, "normal", data))
    leader.append_own([entry])
    leader.note("commit", index=index, by="majority", term=leader.term)
    leader.commit_index = index
    return entry


def follow(follower: Node, leader: Node, entries: Sequence[Entry]) -> None:
    """Store and commit the leader's next entries on a follower."""
    for _ in entries:
        follower.on_leader_message(leader.id)  # the entry,
        follower.on_leader_message(leader.id)  # and its commit: each restarts the timer
    last_index = entries[-1].index
    follower.log.extend(entries)
    follower.note("commit", index=last_index, by="leader", term=leader.term)
    follower.commit_index = last_index
    progress = leader.progress[follower.id]
    progress.recent_active = True
    progress.acknowledge(last_index)
