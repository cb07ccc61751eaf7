"""Clients of a cluster: they send one request at a time, watch, keep leases alive, and switch to
another member if the current one does not respond.

Like etcd's own client, a client without an answer does *not* retry: the write may have taken
effect, and etcd would execute it again. With `retries=True` the client retries anyway, to show this
problem.

`client_behavior` defines what clients do on their own; a scenario can send any client a command:
`at 900 c1: put a 1`. Besides the commands of `k8sedu.etcd.commands` a client accepts
`keep 7` (keep this lease alive), `leave 7` (stop that), `unwatch` and `use n2` (connect to this
member).
"""

import json
from collections import deque
from collections.abc import Callable
from random import Random
from typing import TYPE_CHECKING, Any

from k8sedu.etcd.errors import NoLeaderError
from k8sedu.etcd.parameters import Clients
from k8sedu.etcd.sim.client_behavior import BEHAVIORS, Behavior
from k8sedu.etcd.sim.command_lines import settle_abandoned, settle_answered
from k8sedu.etcd.sim.lease_keeper import LeaseKeeper
from k8sedu.etcd.sim.member import RENEWAL
from k8sedu.etcd.sim.stream import WatchStream
from k8sedu.etcd.watch_options import WatchOptions
from k8sedu.raft.algorithm.messages import Message
from k8sedu.sim.grammar import strip_point
from k8sedu.sim.outcomes import no_effect, waiting
from k8sedu.sim.script_runner import NO_LINE, RunningLine
from k8sedu.trace import Frozen
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.etcd.sim.world import Cluster


class Client:
    """One client of the cluster."""

    def __init__(
        self, name: str, world: Cluster, options: Clients, generator: Random, *, behavior: str
    ) -> None:
        self.name = name
        self.world = world
        self.options = options
        self.watch_options = WatchOptions(options.requires_leader, options.requests_progress)
        self.random = generator
        self.members = tuple(name for name in world.members if world.members[name].node.is_voter)
        self.target = self.random.choice(self.members)
        self.status = "up"
        self.epoch = 0
        self.serial = self.attempt = 0
        self.command = ""
        self.deadline_us = 0
        """When the client stops waiting for its latest attempt."""
        self.sources: dict[str, RunningLine] = {}
        """The serial of each request that the script has made → its line."""
        self.kind = behavior
        self.frame: Frozen | None = None
        self._reset_state()

    def _reset_state(self, *, connection: int = 0) -> None:
        self.todo: deque[tuple[str, RunningLine]] = deque()
        self.held: list[tuple[Callable[..., None], tuple[Any, ...]]] = []
        """The actions to run at the end of a pause, in order."""
        self.keeper = LeaseKeeper(self)
        self.stream = WatchStream(self, connection=connection)
        self.behavior: Behavior = BEHAVIORS[self.kind](self)

    # -- start and crash ---------------------------------------------------------------------------

    def start(self) -> None:
        """Start the client's behavior."""
        self.behavior.start()

    def crash(self) -> None:
        """Crash: its leases are no longer renewed, and its watches end."""
        settle_abandoned(self._source, self.command)
        held_commands = [arguments for action, arguments in self.held if action == self.do]
        for _, source in (*self.todo, *held_commands):
            source.settle(no_effect("crashed", n=self.name))
        self.status = "stopped"
        self.command = ""
        self.epoch += 1
        self.touch()

    def restart(self) -> None:
        """Restart without any state."""
        self.status = "up"
        # Members identify connections by their numbers, so a new process must not reuse one.
        self._reset_state(connection=self.stream.connection)
        self.touch()
        self.start()

    def pause(self) -> None:
        """Pause, like a process in a long garbage collection: messages and timers wait."""
        self.status = "paused"
        self.touch()

    def resume(self) -> None:
        """Continue with what the client was about to do, even if its lease has expired
        meanwhile.
        """
        self.status = "up"
        self.touch()
        deferred = self.held
        self.held = []
        for action, arguments in deferred:
            action(*arguments)

    def after(self, delay_ms: float, action: Any, *arguments: Any) -> None:
        """Schedule an action, which waits during a pause, and is skipped after a crash."""
        epoch = self.epoch

        def act(_: object) -> None:
            if self.epoch != epoch:
                return
            if self.status == "paused":
                self.held.append((action, arguments))
            else:
                action(*arguments)

        self.world.after(max(int(delay_ms * 1000), 1), act)

    def think(self) -> None:
        """Wait a while, then run the next command of its behavior."""
        self.after(
            self.random.uniform(self.options.think_ms_min, self.options.think_ms_max),
            self._run_next_command,
        )

    def _run_next_command(self) -> None:
        if not self.command:
            line, source = self.todo.popleft() if self.todo else (self.behavior.next(), NO_LINE)
            if line:
                self.do(line, source)

    # -- requests ----------------------------------------------------------------------------------

    def do(self, line: str, source: RunningLine = NO_LINE) -> None:
        """Run a command, or queue it while another command is waiting for its answer. `source` is
        its line in the script, if it has one.
        """
        if self.status == "paused":
            self.held.append((self.do, (line, source)))
            source.settle(waiting("paused", n=self.name))
        elif self.status == "stopped":
            source.settle(no_effect("crashed", n=self.name))
        else:
            source.act(self._run_command, line, source)
            self.touch()

    def _run_command(self, line: str, source: RunningLine) -> Outcome:
        verb, _, argument = line.partition(" ")
        outcome = Outcome()
        if verb == "watch":
            self.stream.watch(line, source)
            outcome = waiting("no_answer_yet")
        elif verb == "unwatch":
            if not self.stream.watches:
                outcome = no_effect("no_watch", n=self.name)
            self.stream.stop()
        elif verb == "use":
            self.target = argument
            self.stream.move("on purpose", to=argument)
        elif verb == "keep":
            self.keep(int(strip_point(argument)), self.options.ttl_s)
        elif verb == "leave":
            lease = int(strip_point(argument))
            if lease not in self.keeper.leases:
                outcome = no_effect("not_kept", n=self.name)
            self.keeper.leave(lease)
        elif self.command:
            outcome = self._queue_command(line, source)
        else:
            self._start_request(line, source)
            outcome = waiting("no_answer_yet")
        return outcome

    def _queue_command(self, line: str, source: RunningLine) -> Outcome:
        self.todo.append((line, source))
        return waiting("client_busy", n=self.name)

    @property
    def _source(self) -> RunningLine:
        """The line of the latest request."""
        return self.sources.get(str(self.serial), NO_LINE)

    def _start_request(self, line: str, source: RunningLine) -> None:
        self.serial += 1
        if source:
            self.sources[str(self.serial)] = source
        self.attempt = 0
        self.command = line
        self._send_attempt()

    def _send_attempt(self) -> None:
        self.attempt += 1
        self.deadline_us = self.world.now_us + int(self.options.timeout_ms * 1000)
        self.touch()
        self.post(str(self.serial), self.command)
        self.world.record(
            "client_request",
            self.name,
            serial=self.serial,
            command=self.command,
            to=self.target,
            attempt=self.attempt,
        )
        self.after(self.options.timeout_ms, self._give_up, self.serial, self.attempt)

    def post(self, serial: str, command: str, *, to: str = "") -> None:
        """Send a message to a member."""
        context = f"{self.name}:{serial} {command}"
        message = Message("client_request", self.name, to or self.target, context=context)
        self.world.send((message,))

    def _give_up(self, serial: int, attempt: int) -> None:
        if not self.command or (serial, attempt) != (self.serial, self.attempt):
            return
        self.target = self.member_after(self.target)
        if self.options.retries:
            with self._source.acting():
                self._send_attempt()
            return
        line = self.command
        self.command = ""
        self.touch()
        with self._source.acting():
            self.world.record("client_gives_up", self.name, serial=serial, command=line)
        settle_abandoned(self._source, line)
        self.behavior.answered(line, {"ok": False, "error": "no answer"})
        self.think()

    # -- answers -----------------------------------------------------------------------------------

    def receive(self, message: Message, number: int) -> None:
        """Handle an answer or the events of a watch."""
        if self.status == "paused":
            self.held.append((self.receive, (message, number)))
        if self.status != "up":
            return
        serial, _, text = message.context.partition(" ")
        if serial == "watch":
            self.stream.receive(text, message.sender)
        elif serial.startswith(RENEWAL):
            self.keeper.receive(int(serial.removeprefix(RENEWAL)), json.loads(text))
        elif self.command and int(serial) == self.serial:
            self._handle_answer(json.loads(text), number)

    def _handle_answer(self, answer: dict[str, Any], message_number: int) -> None:
        line = self.command
        self.command = ""
        self.touch()
        agreement = self.world.agreement
        if agreement is not None and answer["ok"]:
            agreement.acknowledge(answer["index"], answer["revision"])
        # Several errors share one gRPC status, so etcd's clients tell them apart by their message.
        if answer.get("error") == NoLeaderError.message:
            self.target = self.member_after(self.target)
        detail = {
            "message": message_number,
            "serial": self.serial,
            "command": line,
            **_to_step_detail(answer),
        }
        with self._source.acting():
            self.world.record("client_reply", self.name, **detail)
        settle_answered(self._source, line, answer)
        self.behavior.answered(line, answer)
        self.think()

    def reads_anywhere(self, command: str) -> bool:
        """Return whether any member may answer the command: in etcd, always."""
        return bool(command)

    def waits_for(self, serial: str) -> bool:
        """Return whether the client still waits for the answer to this request."""
        return bool(self.command) and serial == str(self.serial)

    def member_after(self, name: str) -> str:
        """Return the next member to try."""
        if name not in self.members:  # a script can send a client to a spare
            return self.members[0]
        return self.members[(self.members.index(name) + 1) % len(self.members)]

    # -- leases ------------------------------------------------------------------------------------

    def keep(self, lease: int, ttl_s: int) -> None:
        """Keep a lease alive from now on."""
        self.keeper.keep(lease, ttl_s)

    # -- its frame -------------------------------------------------------------------------------

    def touch(self) -> None:
        """Mark the client's frame as outdated."""
        self.frame = None
        self.world.touch_clients()

    def take_frame(self) -> Frozen:
        """Return the client's state as a `k8sedu.etcd.run_frames.EtcdClientFrame`."""
        status = self.status
        if status == "up":
            status = "waiting" if self.command else "idle"
        self.frame = Frozen(
            status=status,
            request=self.command,
            session=self.name,
            serial=self.serial,
            leader=self.target,
            watches=self.stream.take_frame(),
            leases=tuple(self.keeper.ttls.items()),
        )
        return self.frame


class Operator(Client):
    """The client that sends the commands of a script, strictly in their order."""

    def do(self, line: str, source: RunningLine = NO_LINE) -> None:
        """Run a command on a member that is running, or queue it behind an unanswered one."""
        if self.command:
            source.settle(self._queue_command(line, source))
            return
        # A crashed member refuses the connection, so a client that knows all members moves on.
        running = [name for name in self.members if self.world.members[name].status != "stopped"]
        if running and self.world.members[self.target].status == "stopped":
            self.target = running[0]
        super().do(line, source)

    def think(self) -> None:
        """Run the queued commands immediately."""
        while self.todo and not self.command:
            self.do(*self.todo.popleft())


def _to_step_detail(answer: dict[str, Any]) -> dict[str, Any]:
    """Convert a response to the detail of a step: lists become tuples, and `answer` is the value of
    a read.
    """
    detail = {name: item for name, item in answer.items() if name != "kvs"}
    if "kvs" in answer:
        kvs = tuple(tuple(row) for row in answer["kvs"])  # key, value, mod_revision, version
        detail["answer"] = kvs[0][1] if kvs else ""
        detail["kvs"] = kvs
    return detail
