"""The state of a server as a frozen value, which traces store and views draw.

Creating a frame must not cost more than the step itself, so unchanged parts are shared: only the
server that acted gets a new frame.

The fields are declared in `NodeFrame`, on which views, graders and readers of saved traces
rely.
"""

from collections.abc import Callable, Mapping
from random import Random
from typing import Annotated, Any, TypedDict, cast

from k8sedu.raft.algorithm.messages import REPLIES, Entry, Message
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.algorithm.storage import Storage
from k8sedu.trace import Frozen, Step
from k8sedu.trace.declarations import meanings

EMPTY = Frozen()
NO_FOLLOWER_PROGRESS = (EMPTY, EMPTY, EMPTY)
type Row = tuple[int, int, str, Any]


class NodeFrame(TypedDict):
    """A server in a frame."""

    id: Annotated[str, "the server's name"]
    status: Annotated[str, "up, stopped (crashed: term, vote and log are its disk's) or paused"]
    role: Annotated[str, "follower, pre_candidate, candidate or leader"]
    learner: Annotated[bool, "true for a member without a vote"]
    term: Annotated[int, "current term"]
    voted_for: Annotated[str | None, "the candidate it voted for in this term, or null"]
    leader: Annotated[str | None, "the leader it knows, or null"]
    log: Annotated[tuple[Row, ...], "rows (term, index, kind, data) after the snapshot"]
    snapshot_index: Annotated[int, "last index that a snapshot replaced"]
    snapshot_term: Annotated[int, "its term"]
    commit_index: Annotated[int, "highest index known to be committed"]
    last_applied: Annotated[int, "highest index applied to the state machine"]
    votes: Annotated[Mapping[str, bool], "votes received so far, true for granted (candidates)"]
    next_index: Annotated[Mapping[str, int], "per follower, the next entry to send (leaders)"]
    match_index: Annotated[
        Mapping[str, int], "per follower, the highest entry known to be stored (leaders)"
    ]
    progress: Annotated[Mapping[str, str], "per follower: probe, replicate or snapshot (leaders)"]
    voters: Annotated[tuple[str, ...], "voters of its current configuration"]
    outgoing: Annotated[tuple[str, ...], "old voters during a joint configuration"]
    learners: Annotated[tuple[str, ...], "members without a vote"]
    timer_due_us: Annotated[int | None, "when the election timer will fire, or null"]
    timer_total_us: Annotated[int, "the full duration of that timer"]
    heartbeat_due_us: Annotated[int | None, "when the leader will send heartbeats, or null"]
    machine: Annotated[Mapping[str, Any], "the applied key-value state"]
    disk_busy_until_us: Annotated[int | None, "end of the current disk write, or null"]


class MessageFrame(TypedDict):
    """A message in flight."""

    id: int
    kind: str
    sender: str
    receiver: str
    term: int
    sent_us: int
    due_us: int
    lost: bool
    reject: bool
    reply: bool
    entries: Annotated[int, "the number of entries that it carries"]
    text: Annotated[str, "the whole message as one line"]


class ClientFrame(TypedDict):
    """A client in a frame."""

    status: Annotated[str, "idle, waiting, paused or stopped"]
    request: Annotated[str, "the pending command, or empty"]
    session: Annotated[str, "its name"]
    serial: Annotated[int, "the number of its request"]
    leader: Annotated[str, "the member that it is connected to"]


class GroupFrame(TypedDict):
    """The frame of a step: the whole group, its network and its clients."""

    nodes: Mapping[str, NodeFrame]
    messages: Annotated[dict[str, MessageFrame], "by ID, in the order of sending"]
    passed: Annotated[tuple[MessageFrame, ...], "those sent and ended since the step before"]
    blocked: Annotated[tuple[tuple[str, str], ...], "the (sender, receiver) of each cut link"]
    clients: Mapping[str, ClientFrame]


frame_of = cast(Callable[[Step], GroupFrame], Step.expect_frame)
"""Return the frame of a step as a `GroupFrame`."""

NODE_FIELDS = meanings(NodeFrame)
"""The fields of a server in a frame, and their meaning."""


def node_frame(
    node: Node,
    *,
    status: str,
    timer_due_us: int | None,
    timer_total_us: int,
    heartbeat_due_us: int | None,
    machine: Frozen,
    log: tuple[Entry, ...],
    disk_busy_until_us: int | None = None,
) -> Frozen:
    """Build the frame of a server, with the fields of `NodeFrame` in that order."""
    membership = node.membership
    is_leader = node.role == "leader"
    next_index, match_index, progress = (
        freeze_follower_progress(node, *NO_FOLLOWER_PROGRESS) if is_leader else NO_FOLLOWER_PROGRESS
    )
    has_votes = node.votes and not is_leader and node.role != "follower"
    return Frozen(
        {
            "id": node.id,
            "status": status,
            "role": node.role,
            "learner": node.id in membership.learners,
            "term": node.term,
            "voted_for": node.voted_for,
            "leader": node.leader,
            "log": log,
            "snapshot_index": node.log.snapshot_index,
            "snapshot_term": node.log.snapshot_term,
            "commit_index": node.commit_index,
            "last_applied": node.last_applied,
            "votes": Frozen(node.votes) if has_votes else EMPTY,
            "next_index": next_index,
            "match_index": match_index,
            "progress": progress,
            "voters": membership.voters,
            "outgoing": membership.outgoing,
            "learners": membership.learners,
            "timer_due_us": timer_due_us,
            "timer_total_us": timer_total_us,
            "heartbeat_due_us": heartbeat_due_us,
            "machine": machine,
            "disk_busy_until_us": disk_busy_until_us,
        }
    )


def show_disk(frame: Frozen, node: Node, storage: Storage) -> Frozen:
    """Return a crashed server's frame with the term, vote and log that a restart would load.

    They differ from its memory after an unfinished or lost write, or without a persistence rule.
    """
    disk = Node(node.id, storage=storage, config=node.config, rules=node.rules, generator=Random(0))
    frame = frame.evolve(term=disk.term, voted_for=disk.voted_for)
    log = disk.log
    has_same_end = (log.last_index, log.last_term) == (node.log.last_index, node.log.last_term)
    if has_same_end and log.snapshot_index >= node.log.snapshot_index:
        return frame
    # The disk may still have entries that were overwritten in memory, and were never committed.
    commit_index = log.snapshot_index
    for entry in log.entries:
        is_compacted = entry.index < node.log.snapshot_index
        is_current = is_compacted or node.log.matches(entry.index, entry.term)
        if is_current and entry.index <= node.commit_index:
            commit_index = entry.index
    return frame.evolve(
        log=tuple(log.entries),
        snapshot_index=log.snapshot_index,
        snapshot_term=log.snapshot_term,
        commit_index=commit_index,
        last_applied=min(frame["last_applied"], commit_index),
    )


def freeze_follower_progress(
    node: Node, last_next: Frozen, last_match: Frozen, last_states: Frozen
) -> tuple[Frozen, Frozen, Frozen]:
    """Return a leader's view of each member, field by field; unchanged fields are shared with the
    last frame.
    """
    next_index = {}
    match_index = {}
    states = {}
    for name, progress in node.progress.items():
        next_index[name] = progress.next_index
        match_index[name] = progress.match_index
        states[name] = progress.state
    return (
        last_next if next_index == last_next else Frozen(next_index),
        last_match if match_index == last_match else Frozen(match_index),
        last_states if states == last_states else Frozen(states),
    )


def message_frame(
    message: Message, number: int, *, sent_us: int, due_us: int, lost: bool
) -> Frozen:
    """Build the frame of a message in flight."""
    return Frozen(
        {
            "id": number,
            "kind": message.kind,
            "sender": message.sender,
            "receiver": message.receiver,
            "term": message.term,
            "sent_us": sent_us,
            "due_us": due_us,
            "lost": lost,
            "reject": message.reject,
            "reply": message.kind in REPLIES,
            "entries": len(message.entries),
            "text": message.line(),
        }
    )


def entries(frame: Frozen | NodeFrame) -> tuple[Entry, ...]:
    """Convert the log rows in a server's frame back to entries; this also works for loaded
    traces.
    """
    return tuple(Entry(*row) for row in frame["log"])
