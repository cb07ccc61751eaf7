"""Run a plan on the host: commands, faults, packets, and Docker's restart policy."""

from typing import Any, NamedTuple

import simpy

from k8sedu.docker.commands import HOST, OUTSIDE, USUAL, Command, is_address, next_port
from k8sedu.docker.host import DockerError, Host
from k8sedu.docker.ports import PortError
from k8sedu.docker.sim.recording import HostRecorder
from k8sedu.docker.walk import Hop, Packet, Walk, answer, walk
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.seeds import stream

HOP_US = 100
RESTART_FIRST_US = 100_000
RESTART_LAST_US = 60_000_000
BACKOFF_RESET_US = 10_000_000


class Setting(NamedTuple):
    """The settings of a run, apart from its commands and faults."""

    address: str = "192.168.0.10"
    client: str = "192.168.0.7"
    subnet: str = "172.17.0.0/16"
    insist: bool = False


class Run:
    """The state of a run: the host, and the commands, faults and packets that affect the host."""

    def __init__(self, recorder: Recorder, setting: Setting, seed: int) -> None:
        self.env = simpy.Environment()
        self.setting = setting
        self.host = Host("host", address=setting.address, subnet=setting.subnet)
        self.scribe = HostRecorder(recorder, self.host)
        self.ports = stream(seed, "client")
        """Random numbers for the source ports of clients."""
        self.boots = stream(seed, "boot")
        """Random numbers for the order in which containers restart with their host."""
        self.falls: dict[str, int] = {}
        """Container → its number of recent crashes, each of which doubles the restart delay."""
        self.started_us: dict[str, int] = {}
        self.by_hand: set[str] = set()
        """The containers that the user has stopped."""
        self.packets = 0
        self.scribe.note(
            0, "boot", "host", address=setting.address, bridge=self.host.bridge_address
        )

    @property
    def now_us(self) -> int:
        """The simulated time in microseconds."""
        return int(self.env.now)

    def apply_plan_line(self, fault: Fault, command: Command | None) -> Any:
        """Apply one line of the plan."""
        yield self.env.timeout(fault.at_us)
        if command is not None:
            self._execute_command(command, fault.arguments.data)
        elif fault.arguments.node != HOST:
            if fault.kind == "crash":
                self._crash_container(fault.arguments.node)
            else:
                self._execute_command(Command("start", fault.arguments.node), "")
        elif fault.kind == "crash":
            self._crash_host()
        elif not self.scribe.up:
            self._restart_host()

    # -- commands ----------------------------------------------------------------------------------

    def _execute_command(self, command: Command, line: str) -> None:
        if command.verb == "curl":
            self._send_packet(command)
        elif not self.scribe.up:
            self.scribe.note(
                self.now_us,
                "error",
                command.name,
                text="Cannot connect to the Docker daemon. Is the docker daemon running?",
            )
        else:
            self._send_to_daemon(command, line)

    def _send_to_daemon(self, command: Command, line: str) -> None:
        """Run a command on the host. If it fails, record the error as a step."""
        kinds = {"rm": "remove", "kill": "stop"}
        try:
            getattr(self, f"_do_{command.verb}")(command)
        except PortError as error:
            port = error.port
            assert port is not None, "the ports of a command were checked when it was read"
            self.scribe.conflicts += 1
            self.scribe.note(
                self.now_us, "conflict", command.name, text=str(error), port=port, command=line
            )
            if self.setting.insist and command.verb == "run":
                self.env.process(self._retry_command(next_port(command, port)))
        except DockerError as error:
            self.scribe.note(
                self.now_us,
                "error",
                command.name,
                text=str(error),
                command=line,
                verb=kinds.get(command.verb, command.verb),
            )

    def _retry_command(self, command: Command) -> Any:
        yield self.env.timeout(HOP_US)
        self._execute_command(command, "")

    def _do_run(self, command: Command) -> None:
        image = command.image.partition(":")[0]
        listens = (*command.listens, *(str(port) for port in USUAL.get(image, ())))
        self.host.run(
            command.name,
            command.image,
            publish=command.publish,
            listens=listens,
            restart=command.restart,
        )
        self._record_start("run", command.name)

    def _do_start(self, command: Command) -> None:
        self.host.start(command.name)
        self.by_hand.discard(command.name)
        self._record_start("start", command.name)

    def _do_stop(self, command: Command, kind: str = "stop") -> None:
        container = self.host.stop(command.name)
        self.by_hand.add(command.name)
        self.scribe.note(self.now_us, kind, command.name, address=container.address)

    _do_kill = _do_stop

    def _do_restart(self, command: Command) -> None:
        if command.name in self.host.containers:
            self._do_stop(command)
        self._do_start(command)

    def _do_rm(self, command: Command) -> None:
        container = self.host.remove(command.name)
        self.falls.pop(command.name, None)
        self.scribe.note(self.now_us, "remove", command.name, address=container.address)

    def _record_start(self, kind: str, name: str) -> None:
        container = self.host.containers[name]
        self.started_us[name] = self.now_us
        ports = tuple(port.text for port in container.published)
        self.scribe.note(
            self.now_us, kind, name, address=container.address, image=container.image, ports=ports
        )

    # -- failures ----------------------------------------------------------------------------------

    def _crash_container(self, name: str) -> None:
        """Crash a container. Its restart policy may start it again."""
        if not self.scribe.up or name not in self.host.containers:
            self.scribe.note(
                self.now_us,
                "error",
                name,
                text=f"container {name} does not run, so it cannot crash",
            )
            return
        if self.now_us - self.started_us[name] >= BACKOFF_RESET_US:
            self.falls[name] = 0
        container = self.host.stop(name)
        wait_us = min(RESTART_FIRST_US << self.falls.get(name, 0), RESTART_LAST_US)
        self.falls[name] = self.falls.get(name, 0) + 1
        restarts = container.restart_policy != "no"
        self.scribe.note(
            self.now_us,
            "crash",
            name,
            address=container.address,
            restart_us=wait_us if restarts else None,
        )
        if restarts:
            self.env.process(self._restart_after_delay(name, wait_us))

    def _restart_after_delay(self, name: str, wait_us: int) -> Any:
        yield self.env.timeout(wait_us)
        if self.scribe.up and name in self.host.stopped and name not in self.by_hand:
            self._send_to_daemon(Command("start", name), "")

    def _crash_host(self) -> None:
        """Crash the host with all its containers. Nothing restarts them elsewhere."""
        names = tuple(self.host.containers)
        for name in names:
            self.host.stop(name)
        self.scribe.up = False
        self.scribe.note(self.now_us, "host_down", HOST, containers=names)

    def _restart_host(self) -> None:
        """Start the host and all containers with a restart policy, in random order, so they may get
        different IP addresses than before.
        """
        self.scribe.up = True
        self.scribe.note(self.now_us, "host_up", HOST)
        waiting = [
            container.name
            for container in self.host.stopped.values()
            if container.restart_policy == "always"
            or (container.restart_policy != "no" and container.name not in self.by_hand)
        ]
        self.boots.shuffle(waiting)
        for name in waiting:
            self._send_to_daemon(Command("start", name), "")

    # -- packets -----------------------------------------------------------------------------------

    def _send_packet(self, command: Command) -> None:
        """Send a packet if the sender is running and the target is an IP address."""
        is_from_container = command.name not in {OUTSIDE, HOST}
        error = ""
        if is_from_container and command.name not in self.host.containers:
            error = f"container {command.name} is not running"
        elif command.name == HOST and not self.scribe.up:
            error = "the host is down"
        elif not is_address(command.image):
            error = f"curl: (6) Could not resolve host: {command.image}"
        if error:
            self.scribe.note(
                self.now_us, "error", command.name, text=error, verb="curl", target=command.target
            )
            return
        packet = Packet(
            self._find_source_address(command),
            self.ports.randrange(32_768, 61_000),
            command.image,
            command.port,
        )
        path = (
            walk(self.host, packet, origin=command.name)
            if self.scribe.up
            else _build_dropped_walk(packet)
        )
        self.packets += 1
        self.env.process(self._move_packet(self.packets, command.name, path))

    def _find_source_address(self, command: Command) -> str:
        """Return the source IP address of a packet."""
        if command.name == OUTSIDE:
            return self.setting.client
        if command.image.startswith("127."):
            return "127.0.0.1"
        if command.name != HOST:
            return self.host.containers[command.name].address
        return self.host.bridge_address if self.host.at(command.image) else self.host.address

    def _move_packet(self, number: int, origin: str, path: Walk) -> Any:
        """Move a packet hop by hop along its path. If it is delivered, move the reply back."""
        last = len(path.hops) - 1
        for index in range(len(path.hops)):
            if index == 0:
                kind = "packet"
            elif index == last:
                kind = path.verdict
            else:
                kind = "hop"
            self._record_hop(kind, number, origin, path.hops[: index + 1], path)
            yield self.env.timeout(HOP_US)
        if path.verdict == "delivered":
            reply_hops = answer(self.host, path).hops
            for index in range(len(reply_hops)):
                kind = "answered" if index == len(reply_hops) - 1 else "answer"
                self._record_hop(kind, number, origin, reply_hops[: index + 1], path)
                yield self.env.timeout(HOP_US)
        self.scribe.remove_packet(number)

    def _record_hop(
        self, kind: str, number: int, origin: str, hops: tuple[Hop, ...], path: Walk
    ) -> None:
        before = hops[-2].packet if len(hops) > 1 else None
        self.scribe.move_packet(number, kind, origin, hops[-1], before, container=path.container)
        self.scribe.note_hop(self.now_us, kind, number)


def _build_dropped_walk(packet: Packet) -> Walk:
    """Return the path of a packet from outside to a host that is down."""
    first_hop = Hop(
        "outside", "", packet, Words("somebody outside asks the host", "外部有人访问宿主机")
    )
    reason = Words("the host is down; nobody answers", "宿主机已停机，无人应答")
    return Walk((first_hop, Hop("network", "", packet, reason)), "dropped")
