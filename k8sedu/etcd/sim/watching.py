"""How a member serves watches: each client has one connection, on which the events of all its
watches are sent in order and numbered.

A real connection uses TCP, which delivers everything in order or breaks. The network in the model
loses and reorders messages, so messages are numbered; the client sorts them, and drops a connection
if a message is missing. It can then continue on any member, from the last revision that it received
plus one.

Source: etcd 3.6.6, server/etcdserver/api/v3rpc/{watch,interceptor}.go; client/v3/watch.go (resume).
"""

import json
from collections.abc import Sequence
from typing import Any, Protocol

from k8sedu.etcd import commands
from k8sedu.etcd.api import Header, WatchResponse
from k8sedu.etcd.errors import NoLeaderError
from k8sedu.etcd.sim.member import Member, RequestSender, Stream
from k8sedu.etcd.sim.step_details import event_row
from k8sedu.etcd.watch_options import BYE, PING, PROGRESS
from k8sedu.raft.algorithm.messages import Message

ALL_WATCHES = -1
"""The watch ID of a response that concerns the whole connection."""
MAX_LOOKS_WITHOUT_LEADER = 3
NO_LEADER = NoLeaderError.message


class Environment(Protocol):
    """The environment of a member: a network and a recorder."""

    @property
    def now_us(self) -> int:
        """The simulated time."""

    def send(self, messages: Sequence[Message]) -> None:
        """Send messages over the network."""

    def record_member(self, member: Member, kind: str, /, **detail: Any) -> None:
        """Record a step of the member."""


def take(
    world: Environment,
    member: Member,
    asker: RequestSender,
    command: str,
    *,
    requires_leader: bool = False,
) -> None:
    """Handle a client's message on its connection: create a watch, answer a ping, or close."""
    client = asker.client
    connection = int(asker.serial)
    session = member.streams.get(client)
    if session is not None and session.connection > connection:
        return  # the message is from a connection that the client has dropped
    is_open = session is not None and session.connection == connection
    if command == BYE:
        _close_connection(member, client)
    elif _is_outside_cluster(member):
        _refuse_connection(world, member, client, connection, "this member is not in the cluster")
    elif command not in (PING, PROGRESS):
        if requires_leader and not is_open and member.node.leader is None:
            _refuse_connection(world, member, client, connection, NO_LEADER)
        else:
            _create_watch(world, member, client, connection, command)
    elif requires_leader and _has_lost_leader(world, member, session if is_open else None):
        _end_connection(world, member, client, connection, NO_LEADER)
    elif is_open:
        _answer_ping(world, member, client, command)
    else:
        _end_connection(world, member, client, connection, "this member knows no such connection")


def _is_outside_cluster(member: Member) -> bool:
    """A real member exits when it is removed, so no watch stays with it."""
    return member.name not in member.node.membership.members


def _has_lost_leader(world: Environment, member: Member, session: Stream | None) -> bool:
    """Return whether a member has lacked a leader for so long that it ends a connection."""
    if member.node.leader is not None:
        return False
    if session is None:
        return True
    # Reconnecting is costly, so etcd keeps a connection through an ordinary election. It looks once
    # per election timeout, and gives up at the third look in a row.
    election_us = member.config.election_ticks_min * member.tick_us
    since_us = session.leaderless_since_us or world.now_us
    return 1 + round((world.now_us - since_us) / election_us) >= MAX_LOOKS_WITHOUT_LEADER


def _answer_ping(world: Environment, member: Member, client: str, command: str) -> None:
    """Confirm that a connection is alive, on request with the progress of its watches."""
    session = member.streams[client]
    since_us = None if member.node.leader else session.leaderless_since_us or world.now_us
    member.streams[client] = session._replace(leaderless_since_us=since_us)
    if command == PING:
        pong = WatchResponse(Header(member.etcd.store.revision), ALL_WATCHES)
        _send_response(world, member, client, pong, watch=ALL_WATCHES)
        return
    send_watch_events(world, member)
    member.etcd.hub.progress(session.stream)
    send_watch_events(world, member)


def _create_watch(
    world: Environment, member: Member, client: str, connection: int, command: str
) -> None:
    session = member.streams.get(client)
    if session is None or session.connection < connection:
        _close_connection(member, client)
        member.streams_opened += 1
        session = member.streams[client] = Stream(connection, member.streams_opened)
        member.sequence[session.stream] = 0
    line, _, watch_id = command.rpartition(" as ")
    request = commands.parse(line)._replace(watch_id=int(watch_id))
    hub = member.etcd.hub
    if (session.stream, request.watch_id) in hub.watchers:
        return  # the network delivered the request twice
    confirmation = hub.create(request, stream=session.stream)
    _send_response(world, member, client, confirmation, watch=request.watch_id)
    send_watch_events(world, member)


def _refuse_connection(
    world: Environment, member: Member, client: str, connection: int, reason: str
) -> None:
    """End a connection, and let the client wait before it tries the next member."""
    _close_connection(member, client)
    _post_message(world, member, client, (connection, 0), {"closed": reason, "is_refused": True})


def _end_connection(
    world: Environment, member: Member, client: str, connection: int, reason: str
) -> None:
    _close_connection(member, client)
    _post_message(world, member, client, (connection, 0), {"closed": reason})


def send_watch_events(world: Environment, member: Member) -> None:
    """Send all pending events to the clients."""
    hub = member.etcd.hub
    if not hub.watchers:
        return
    hub.sync()
    for client, session in member.streams.items():
        for response in hub.receive(session.stream):
            _send_response(world, member, client, response, watch=response.watch_id)


def _send_response(
    world: Environment, member: Member, client: str, response: WatchResponse, *, watch: int
) -> None:
    session = member.streams[client]
    member.sequence[session.stream] += 1
    number = member.sequence[session.stream]
    content: dict[str, Any] = {
        "watch": watch,
        "revision": response.header.revision or member.etcd.store.revision,
    }
    if response.created:
        content["created"] = True
    if response.canceled:
        content |= {
            "canceled": True,
            "compact_revision": response.compact_revision,
            "reason": response.cancel_reason,
        }
    if response.events:
        content["events"] = [event_row(event) for event in response.events]
        revisions = [event.kv.mod_revision for event in response.events]
        detail = {"events": len(revisions), "first": revisions[0], "last": revisions[-1]}
        world.record_member(member, "watch_response", client=client, watch=watch, **detail)
    _post_message(world, member, client, (session.connection, number), content)


def _post_message(
    world: Environment,
    member: Member,
    client: str,
    position: tuple[int, int],
    content: dict[str, Any],
) -> None:
    """Send a message; `position` is its connection and its sequence number."""
    connection, number = position
    text = json.dumps(content, ensure_ascii=False, separators=(",", ":"))
    context = f"watch {connection} {number} {text}"
    world.send((Message("client_reply", member.name, client, member.node.term, context=context),))


def _close_connection(member: Member, client: str) -> None:
    session = member.streams.pop(client, None)
    if session is not None:
        member.etcd.hub.close(session.stream)
        member.sequence.pop(session.stream, None)
