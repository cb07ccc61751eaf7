"""Run a plan on the host: commands, faults, packets, and Docker's restart policy."""

from __future__ import annotations

from typing import Any, NamedTuple

import simpy

from k8sedu.docker.commands import HOST, OUTSIDE, USUAL, Command, is_address, next_port
from k8sedu.docker.host import DockerError, Host
from k8sedu.docker.ports import PortError
from k8sedu.docker.sim.scribe import Scribe
from k8sedu.docker.walk import Hop, Packet, Walk, answer, walk
from k8sedu.language import Words
from k8sedu.sim.faults import Fault
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.seeds import stream

HOP_US = 100
RESTART_FIRST_US = 100_000
RESTART_LAST_US = 60_000_000
FORGIVEN_US = 10_000_000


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
        self.scribe = Scribe(recorder, self.host)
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

    def happen(self, fault: Fault, order: Command | None) -> Any:
        """Apply one line of the plan."""
        yield self.env.timeout(fault.at_us)
        if order is not None:
            self._execute_command(order, fault.arguments.data)
        elif fault.arguments.node != HOST:
            if fault.kind == "crash":
                self._fall(fault.arguments.node)
            else:
                self._execute_command(Command("start", fault.arguments.node), "")
        elif fault.kind == "crash":
            self._host_falls()
        elif not self.scribe.up:
            self._host_returns()

    # -- commands ----------------------------------------------------------------------------------

    def _execute_command(self, order: Command, line: str) -> None:
        if order.verb == "curl":
            self._curl(order)
        elif not self.scribe.up:
            self.scribe.note(
                self.now_us,
                "error",
                order.name,
                text="Cannot connect to the Docker daemon. Is the docker daemon running?",
            )
        else:
            self._tell(order, line)

    def _tell(self, order: Command, line: str) -> None:
        """Run a command on the host. If it fails, record the error as a step."""
        kinds = {"rm": "remove", "kill": "stop"}
        try:
            getattr(self, f"_do_{order.verb}")(order)
        except PortError as error:
            port = error.port
            assert port is not None, "the ports of a command were checked when it was read"
            self.scribe.conflicts += 1
            self.scribe.note(
                self.now_us, "conflict", order.name, text=str(error), port=port, command=line
            )
            if self.setting.insist and order.verb == "run":
                self.env.process(self._insist(next_port(order, port)))
        except DockerError as error:
            self.scribe.note(
                self.now_us,
                "error",
                order.name,
                text=str(error),
                command=line,
                verb=kinds.get(order.verb, order.verb),
            )

    def _insist(self, order: Command) -> Any:
        yield self.env.timeout(HOP_US)
        self._execute_command(order, "")

    def _do_run(self, order: Command) -> None:
        image = order.image.partition(":")[0]
        listens = (*order.listens, *(str(port) for port in USUAL.get(image, ())))
        self.host.run(
            order.name, order.image, publish=order.publish, listens=listens, restart=order.restart
        )
        self._began("run", order.name)

    def _do_start(self, order: Command) -> None:
        self.host.start(order.name)
        self.by_hand.discard(order.name)
        self._began("start", order.name)

    def _do_stop(self, order: Command, kind: str = "stop") -> None:
        was = self.host.stop(order.name)
        self.by_hand.add(order.name)
        self.scribe.note(self.now_us, kind, order.name, address=was.address)

    _do_kill = _do_stop

    def _do_restart(self, order: Command) -> None:
        if order.name in self.host.containers:
            self._do_stop(order)
        self._do_start(order)

    def _do_rm(self, order: Command) -> None:
        was = self.host.remove(order.name)
        self.falls.pop(order.name, None)
        self.scribe.note(self.now_us, "remove", order.name, address=was.address)

    def _began(self, kind: str, name: str) -> None:
        container = self.host.containers[name]
        self.started_us[name] = self.now_us
        ports = tuple(port.text for port in container.published)
        self.scribe.note(
            self.now_us, kind, name, address=container.address, image=container.image, ports=ports
        )

    # -- failures ----------------------------------------------------------------------------------

    def _fall(self, name: str) -> None:
        """Crash a container. Its restart policy may start it again."""
        if not self.scribe.up or name not in self.host.containers:
            self.scribe.note(
                self.now_us,
                "error",
                name,
                text=f"container {name} does not run, so it cannot crash",
            )
            return
        if self.now_us - self.started_us[name] >= FORGIVEN_US:
            self.falls[name] = 0
        was = self.host.stop(name)
        wait_us = min(RESTART_FIRST_US << self.falls.get(name, 0), RESTART_LAST_US)
        self.falls[name] = self.falls.get(name, 0) + 1
        restarts = was.restart_policy != "no"
        self.scribe.note(
            self.now_us,
            "crash",
            name,
            address=was.address,
            restart_us=wait_us if restarts else None,
        )
        if restarts:
            self.env.process(self._again(name, wait_us))

    def _again(self, name: str, wait_us: int) -> Any:
        yield self.env.timeout(wait_us)
        if self.scribe.up and name in self.host.stopped and name not in self.by_hand:
            self._tell(Command("start", name), "")

    def _host_falls(self) -> None:
        """Crash the host with all its containers. Nothing restarts them elsewhere."""
        names = tuple(self.host.containers)
        for name in names:
            self.host.stop(name)
        self.scribe.up = False
        self.scribe.note(self.now_us, "host_down", HOST, containers=names)

    def _host_returns(self) -> None:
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
            self._tell(Command("start", name), "")

    # -- packets -----------------------------------------------------------------------------------

    def _curl(self, order: Command) -> None:
        """Send a packet if the sender is running and the target is an IP address."""
        inside = order.name not in {OUTSIDE, HOST}
        refused = ""
        if inside and order.name not in self.host.containers:
            refused = f"container {order.name} is not running"
        elif order.name == HOST and not self.scribe.up:
            refused = "the host is down"
        elif not is_address(order.image):
            refused = f"curl: (6) Could not resolve host: {order.image}"
        if refused:
            self.scribe.note(
                self.now_us, "error", order.name, text=refused, verb="curl", target=order.target
            )
            return
        packet = Packet(
            self._source(order), self.ports.randrange(32_768, 61_000), order.image, order.port
        )
        way = walk(self.host, packet, origin=order.name) if self.scribe.up else _lost(packet)
        self.packets += 1
        self.env.process(self._travel(self.packets, order.name, way))

    def _source(self, order: Command) -> str:
        """Return the source IP address of a packet."""
        if order.name == OUTSIDE:
            return self.setting.client
        if order.image.startswith("127."):
            return "127.0.0.1"
        if order.name != HOST:
            return self.host.containers[order.name].address
        return self.host.bridge_address if self.host.at(order.image) else self.host.address

    def _travel(self, number: int, origin: str, way: Walk) -> Any:
        """Move a packet hop by hop along its path. If it is delivered, move the reply back."""
        last = len(way.hops) - 1
        for index in range(len(way.hops)):
            if index == 0:
                kind = "packet"
            elif index == last:
                kind = way.verdict
            else:
                kind = "hop"
            self._hop(kind, number, origin, way.hops[: index + 1], way)
            yield self.env.timeout(HOP_US)
        if way.verdict == "delivered":
            back = answer(self.host, way).hops
            for index in range(len(back)):
                kind = "answered" if index == len(back) - 1 else "answer"
                self._hop(kind, number, origin, back[: index + 1], way)
                yield self.env.timeout(HOP_US)
        self.scribe.land(number)

    def _hop(self, kind: str, number: int, origin: str, hops: tuple[Hop, ...], way: Walk) -> None:
        before = hops[-2].packet if len(hops) > 1 else None
        self.scribe.fly(number, kind, origin, hops[-1], before, container=way.container)
        self.scribe.note_hop(self.now_us, kind, number)


def _lost(packet: Packet) -> Walk:
    """Return the path of a packet from outside to a host that is down."""
    asks = Hop("outside", "", packet, Words("somebody outside asks the host", "外部有人访问宿主机"))
    reason = Words("the host is down; nobody answers", "宿主机已停机，无人应答")
    return Walk((asks, Hop("network", "", packet, reason)), "dropped")
