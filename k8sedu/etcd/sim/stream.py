"""The watches of one client and their connection: events arrive in order and only once, and the
client switches to another member if this one fails.

With `WithRequireLeader`, the Go client closes a watch that has lost its leader, and the program has
to watch again. The simulated client does both.

Left out: the Go client resumes a watch without any event at the revision of its creation, and not
after it. It also pings only if `DialKeepAliveTime` is set, but the model has no other way to notice
a crash.
"""

import json
from typing import TYPE_CHECKING, Any, Protocol

from k8sedu.etcd import commands
from k8sedu.etcd.agreement import watch_exactly_once
from k8sedu.etcd.api import WatchCreateRequest
from k8sedu.etcd.parameters import Clients
from k8sedu.etcd.sim.frames import text
from k8sedu.etcd.store.ranges import bounds
from k8sedu.etcd.watch_options import BYE, PING, PROGRESS, WatchOptions
from k8sedu.sim.outcomes import refuse
from k8sedu.sim.script_runner import NO_LINE, RunningLine
from k8sedu.trace import Frozen
from k8sedu.trace.script import WAITING

if TYPE_CHECKING:
    from k8sedu.etcd.sim.world import Cluster


class StreamOwner(Protocol):
    """The parts of a client that its watch stream uses."""

    name: str
    world: Cluster
    options: Clients
    watch_options: WatchOptions
    target: str

    def after(self, delay_ms: float, action: Any, *arguments: Any) -> None:
        """Schedule an action."""

    def post(self, serial: str, command: str, *, to: str = "") -> None:
        """Send a message to a member."""

    def member_after(self, name: str) -> str:
        """Return the next member to try."""

    def touch(self) -> None:
        """Mark the client's frame as outdated."""


class Watch:
    """The client's state of one watch."""

    def __init__(self, request: WatchCreateRequest, source: RunningLine = NO_LINE) -> None:
        self.source = source
        """The line of the script that has started the watch."""
        self.request = request
        self.start_revision = self.next_revision = request.start_revision
        """The first revision of the watch, and the next expected one; 0 if unknown.
        """
        self.last_event_us: int | None = None
        self.first, self.end = bounds(request.key, request.range_end)

    def covers(self, key: bytes) -> bool:
        """Return whether the watch includes this key."""
        return self.first <= key and (self.end is None or key < self.end)

    def line(self, number: int) -> str:
        """Return the command that creates the watch from its current position."""
        end = text(self.request.range_end)
        words: list[object] = ["watch", text(self.request.key)]
        if end:
            words += ["to", end]
        if self.next_revision:
            words += ["from", self.next_revision]
        return commands.words_of(*words, "as", number)


class WatchStream:
    """A client's connection to one member, with all its watches."""

    def __init__(self, client: StreamOwner, *, connection: int = 0) -> None:
        self.client = client
        self.watches: dict[int, Watch] = {}
        self.connection = connection
        """The number of the client's latest connection."""
        self.member = ""
        """The member at the other end; empty without a connection."""
        self.expected = 1
        """The sequence number of the next message to process."""
        self.early: dict[int, tuple[dict[str, Any], str]] = {}
        """Messages that arrived out of order, with their senders, by sequence number."""
        self.heard_us = 0
        """When the last message was processed, or the connection was opened."""
        self.is_pinging = False
        self.refusal = ""
        """Why the member has refused the connection, if it has."""

    # -- requests ----------------------------------------------------------------------------------

    def watch(self, line: str, source: RunningLine = NO_LINE) -> None:
        """Start a watch."""
        # A canceled watch leaves a gap, so the count could be the number of an open watch.
        number = max(self.watches, default=0) + 1
        self.watches[number] = Watch(commands.parse(line), source)
        if not self.member:
            self._open_connection(self.client.target)
        else:
            self._request_watch(number)
        if not self.is_pinging:
            self.is_pinging = True
            self.client.after(self.client.options.ping_ms, self._check_connection)

    def stop(self) -> None:
        """End all watches."""
        self.client.post(str(self.connection), BYE, to=self.member or self.client.target)
        self.watches.clear()
        self.member = ""

    def move(self, why: str, *, to: str = "") -> None:
        """Switch to another member, where each watch continues from the first revision that it has
        not received.
        """
        if not self.watches:
            return
        to = to or self.client.member_after(self.member)
        rows = tuple((number, watch.next_revision) for number, watch in self.watches.items())
        self.client.world.record(
            "watch_reconnect", self.client.name, to=to, left=self.member, why=why, watches=rows
        )
        self._open_connection(to)

    def _open_connection(self, member: str) -> None:
        self.member = member
        self.refusal = ""
        self.expected = 1
        self.connection += 1
        self.early.clear()
        self.heard_us = self.client.world.now_us
        self.client.touch()
        for number in self.watches:
            self._request_watch(number)

    def _request_watch(self, number: int) -> None:
        self.client.post(str(self.connection), self.watches[number].line(number), to=self.member)

    def _check_connection(self) -> None:
        """Check the connection; it ends after two unanswered pings, or if a gap in the events
        remains.
        """
        if not self.watches:
            self.is_pinging = False
            return
        options = self.client.options
        now_us = self.client.world.now_us
        max_silence_us = 2_500 * options.ping_ms  # two and a half intervals
        if self.refusal:
            self.move(self.refusal)
        elif now_us - self.heard_us > max_silence_us:
            self.move("silence")
        else:
            command = PROGRESS if self.client.watch_options.requests_progress else PING
            self.client.post(str(self.connection), command, to=self.member)
        self.client.after(options.ping_ms, self._check_connection)

    # -- events ------------------------------------------------------------------------------------

    def receive(self, message: str, sender: str) -> None:
        """Process a message of this connection, in order."""
        connection, number, body = message.split(" ", 2)
        if int(connection) != self.connection or not self.watches:
            return
        update = json.loads(body)
        if "is_refused" in update:
            # Moving at once would circle through the members until one of them has a leader.
            self.refusal = update["closed"]
            return
        if "closed" in update:
            self.move(update["closed"])
            return
        if int(number) >= self.expected:
            self.early[int(number)] = (update, sender)
        while self.expected in self.early and self.connection == int(connection):
            self.heard_us = self.client.world.now_us
            next_update, sender = self.early.pop(self.expected)
            self.expected += 1
            self._handle_update(next_update, sender)

    def _handle_update(self, update: dict[str, Any], sender: str) -> None:
        watch = self.watches.get(update["watch"])
        self.client.touch()
        world = self.client.world
        name = self.client.name
        if watch is None:
            self._handle_progress(update)
        elif "canceled" in update:
            del self.watches[update["watch"]]
            with watch.source.acting():
                world.record("watch_canceled", name, member=sender, **update)
            watch.source.settle(refuse("watch_canceled"))
        elif "created" in update:
            watch.next_revision = watch.next_revision or update["revision"] + 1
            watch.start_revision = watch.start_revision or watch.next_revision
            detail = {
                "watch": update["watch"],
                "start_revision": watch.next_revision,
                "revision": update["revision"],
            }
            if watch.source.outcome.name != WAITING:
                watch.source = NO_LINE  # the watch has only moved to another member
            watch.source.act(world.record, "watch_created", name, member=sender, **detail)
        else:
            self._handle_events(watch, update, sender)

    def _handle_progress(self, update: dict[str, Any]) -> None:
        """Handle the progress of all watches up to this revision."""
        if not self.client.watch_options.requests_progress:
            return  # the answer to a ping only shows that the connection is alive
        for watch in self.watches.values():
            if watch.next_revision:
                watch.next_revision = max(watch.next_revision, update["revision"] + 1)

    def _handle_events(self, watch: Watch, update: dict[str, Any], sender: str) -> None:
        world = self.client.world
        rows = tuple(tuple(row) for row in update["events"])
        from_revision = watch.next_revision
        *_, first = rows[0]  # the last column is the revision
        *_, last = rows[-1]
        watch.next_revision = last + 1
        watch.last_event_us = world.now_us
        detail = {
            "watch": update["watch"],
            "events": rows,
            "revision": update["revision"],
            "from_revision": from_revision,
        }
        world.record(
            "watch_event", self.client.name, member=sender, **detail, first=first, last=last
        )
        if world.agreement is not None:
            events = [
                (kind, key.encode(), value.encode(), revision)
                for kind, key, value, revision in rows
            ]
            violation = watch_exactly_once(
                world.agreement, events, next_revision=from_revision, covers=watch.covers
            )
            world.judge(f"watch_exactly_once: {violation}" if violation else "")

    # -- its frame -------------------------------------------------------------------------------

    def take_frame(self) -> Frozen:
        """Return all watches as a frozen value, by number."""
        return Frozen(
            {str(number): self._build_watch_frame(watch) for number, watch in self.watches.items()}
        )

    def _build_watch_frame(self, watch: Watch) -> Frozen:
        return Frozen(
            key=text(watch.request.key),
            range_end=text(watch.request.range_end),
            member=self.member,
            start_revision=watch.start_revision,
            next_revision=watch.next_revision,
            last_event_us=watch.last_event_us,
        )
