"""How a member serves watches: each client has one connection, on which the events of all its
watches are sent in order and numbered.

A real connection uses TCP, which delivers everything in order or breaks. The network in the model
loses and reorders messages, so messages are numbered; the client sorts them, and drops a connection
if a message is missing. It can then continue on any member, from the last revision that it received
plus one.

Source: etcd 3.5, server/etcdserver/api/v3rpc/watch.go; client/v3/watch.go (resume).
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any, Protocol

from k8sedu.etcd import commands
from k8sedu.etcd.api import WatchResponse
from k8sedu.etcd.sim.member import Member, RequestSender, Stream
from k8sedu.etcd.sim.step_details import event_row
from k8sedu.raft.algorithm.messages import Message


class Environment(Protocol):
    """The environment of a member: a network and a recorder."""

    def send(self, messages: Sequence[Message]) -> None:
        """Send messages over the network."""

    def record_member(self, member: Member, kind: str, /, **detail: Any) -> None:
        """Record a step of the member."""


def take(world: Environment, member: Member, asker: RequestSender, command: str) -> None:
    """Handle a client's message on its connection: create a watch, request the progress, or
    close.
    """
    connection = int(asker.serial)
    session = member.streams.get(asker.client)
    if session is not None and session.connection > connection:
        return  # the message is from a connection that the client has dropped
    if command == "bye":
        _close_connection(member, asker.client)
    elif command == "progress":
        _report_progress(world, member, asker.client, connection)
    else:
        _create_watch(world, member, asker.client, connection, command)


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


def _report_progress(world: Environment, member: Member, client: str, connection: int) -> None:
    """Report the progress of a connection's watches, or that the connection is closed."""
    session = member.streams.get(client)
    if session is None or session.connection != connection or member.node.leader is None:
        reason = (
            "etcdserver: no leader"
            if member.node.leader is None
            else "this member knows no such connection"
        )
        _close_connection(member, client)
        _post_message(world, member, client, (connection, 0), {"closed": reason})
        return
    send_watch_events(world, member)
    member.etcd.hub.progress(session.stream)
    send_watch_events(world, member)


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
