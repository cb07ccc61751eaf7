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
    known = member.streams.get(asker.client)
    if known is not None and known.connection > connection:
        return  # the message is from a connection that the client has dropped
    if command == "bye":
        _close(member, asker.client)
    elif command == "progress":
        _progress(world, member, asker.client, connection)
    else:
        _watch(world, member, asker.client, connection, command)


def _watch(world: Environment, member: Member, client: str, connection: int, command: str) -> None:
    known = member.streams.get(client)
    if known is None or known.connection < connection:
        _close(member, client)
        member.streams_opened += 1
        known = member.streams[client] = Stream(connection, member.streams_opened)
        member.sequence[known.stream] = 0
    line, _, watch = command.rpartition(" as ")
    request = commands.parse(line)._replace(watch_id=int(watch))
    hub = member.etcd.hub
    if (known.stream, request.watch_id) in hub.watchers:
        return  # the network delivered the request twice
    confirmation = hub.create(request, stream=known.stream)
    _send(world, member, client, confirmation, watch=request.watch_id)
    send_news(world, member)


def _progress(world: Environment, member: Member, client: str, connection: int) -> None:
    """Report the progress of a connection's watches, or that the connection is closed."""
    known = member.streams.get(client)
    if known is None or known.connection != connection or member.node.leader is None:
        why = (
            "etcdserver: no leader"
            if member.node.leader is None
            else "this member knows no such connection"
        )
        _close(member, client)
        _post(world, member, client, (connection, 0), {"closed": why})
        return
    send_news(world, member)
    member.etcd.hub.progress(known.stream)
    send_news(world, member)


def send_news(world: Environment, member: Member) -> None:
    """Send all pending events to the clients."""
    hub = member.etcd.hub
    if not hub.watchers:
        return
    hub.sync()
    for client, known in member.streams.items():
        for response in hub.receive(known.stream):
            _send(world, member, client, response, watch=response.watch_id)


def _send(
    world: Environment, member: Member, client: str, response: WatchResponse, *, watch: int
) -> None:
    known = member.streams[client]
    member.sequence[known.stream] += 1
    number = member.sequence[known.stream]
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
    _post(world, member, client, (known.connection, number), content)


def _post(
    world: Environment, member: Member, client: str, place: tuple[int, int], content: dict[str, Any]
) -> None:
    """Send a message; `position` is its connection and its sequence number."""
    connection, number = place
    text = json.dumps(content, ensure_ascii=False, separators=(",", ":"))
    context = f"watch {connection} {number} {text}"
    world.send((Message("client_reply", member.name, client, member.node.term, context=context),))


def _close(member: Member, client: str) -> None:
    known = member.streams.pop(client, None)
    if known is not None:
        member.etcd.hub.close(known.stream)
        member.sequence.pop(known.stream, None)
