"""Record a run of a Docker host: its containers, port table and traveling packets after every
step.
"""

from typing import Any

from k8sedu.docker.firewall import rules
from k8sedu.docker.host import Container, Host
from k8sedu.docker.walk import Hop, Packet
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Frozen

VERDICTS = ("delivered", "refused", "dropped")
UNCHANGED = ("conflict", "error", "end")


class HostRecorder:
    """Records the steps of a run, each with a frame: the state of the host after the step.

    A frame has `up`, `host`, `containers` (by name: image, address, status, ports, listens,
    restart), `rows` of the port table, `packets` in flight by number, and `counts`: rows, rules,
    conflicts, and packets delivered, refused and dropped so far.
    """

    def __init__(self, recorder: Recorder, host: Host) -> None:
        self.recorder = recorder
        self.host = host
        self.up = True
        self.conflicts = 0
        self.seen = dict.fromkeys(VERDICTS, 0)
        self.packets: dict[str, Frozen] = {}
        self._host_snapshot = Frozen()

    def note(self, time_us: int, kind: str, actor: str, **detail: Any) -> None:
        """Record a step that may have changed the host. A refused command changes nothing, so it
        shares the previous frame.
        """
        if self.recorder.frames and kind not in UNCHANGED:
            self._host_snapshot = self._snapshot_host()
        self.recorder.record(time_us, kind, actor, detail, self._build_frame())

    def move_packet(
        self,
        number: int,
        kind: str,
        origin: str,
        hop: Hop,
        before: Packet | None,
        *,
        container: str,
    ) -> None:
        """Update the position and the addresses of a packet after a hop."""
        place = hop.place.removeprefix(f"{self.host.name} ")
        if kind in self.seen:
            self.seen[kind] += 1
        endpoints = _format_endpoints(hop.packet)
        previous = endpoints if before is None else _format_endpoints(before)
        changed = tuple(end for end in endpoints if endpoints[end] != previous[end])
        earlier = self.packets.get(str(number), Frozen(way=(), back=()))
        is_back = kind in {"answer", "answered"}
        request_path = earlier.way if is_back else (*earlier.way, place)
        reply_path = (*earlier.back, place) if is_back else ()
        self.packets[str(number)] = Frozen(
            kind=kind,
            origin=origin,
            place=place,
            container=container,
            rule=hop.rule,
            says=tuple(hop.says),
            changed=changed,
            source=endpoints["source"],
            destination=endpoints["destination"],
            way=request_path,
            back=reply_path,
        )

    def remove_packet(self, number: int) -> None:
        """Remove a packet that has arrived or was lost."""
        del self.packets[str(number)]

    def note_hop(self, time_us: int, kind: str, number: int) -> None:
        """Record a hop of a packet, which does not change the host."""
        packet = self.packets[str(number)]
        detail = {
            field: packet[field]
            for field in (
                "origin",
                "place",
                "container",
                "rule",
                "source",
                "destination",
                "says",
                "changed",
            )
        }
        self.recorder.record(
            time_us, kind, packet.origin, {"packet": number, **detail}, self._build_frame()
        )

    def _build_frame(self) -> Frozen | None:
        if not self.recorder.frames:
            return None
        counts = {"conflicts": self.conflicts, **self.seen}
        return self._host_snapshot.evolve(
            packets=Frozen(self.packets), counts=self._host_snapshot.counts.evolve(**counts)
        )

    def _snapshot_host(self) -> Frozen:
        rows = self.host.table()
        all_containers = (*self.host.containers.values(), *self.host.stopped.values())
        host = Frozen(
            name=self.host.name,
            address=self.host.address,
            bridge=self.host.bridge_address,
            subnet=str(self.host.subnet),
        )
        containers = Frozen(
            {container.name: _snapshot_container(container) for container in all_containers}
        )
        table = tuple(Frozen(row._asdict()) for row in rows)
        counts = Frozen(
            rows=len(rows), rules=len(rules(self.host)), running=len(self.host.containers)
        )
        return Frozen(up=self.up, host=host, containers=containers, rows=table, counts=counts)


def _format_endpoints(packet: Packet) -> dict[str, str]:
    return {
        "source": f"{packet.source}:{packet.source_port}",
        "destination": f"{packet.destination}:{packet.destination_port}",
    }


def _snapshot_container(container: Container) -> Frozen:
    return Frozen(
        image=container.image,
        address=container.address,
        status="running" if container.address else "exited",
        ports=container.ports_text,
        listens=tuple(f"{port}/{protocol}" for port, protocol in container.listens),
        restart=container.restart_policy,
    )
