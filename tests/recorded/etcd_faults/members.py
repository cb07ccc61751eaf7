"""Real etcd members on the loopback interface.

Peers reach each member through a proxy, which discards the bytes on a link that is cut. Such a
connection has a gap, so the proxy closes it when the link heals.
"""

import asyncio
import re
import socket
import subprocess
from collections.abc import Iterable, Iterator
from contextlib import closing, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import psutil

from k8sedu.etcd.parameters import Parameters
from recorded.etcd_faults.gateway import HOST, Json, call

CHUNK_BYTES = 65_536
POLL_S = 0.1
START_S = 120
ENVIRONMENT = {"GOMAXPROCS": "1"}
"""The whole environment of etcd and etcdctl, which would otherwise obey ETCD_* and proxies."""


def find_free_ports(first: int) -> Iterator[int]:
    """Yield the free ports from this one upward. The system's own choice would be an ephemeral
    port, which any connection could take while a member is down.
    """
    for port in range(first, first + 1_000):
        try:
            socket.create_server((HOST, port)).close()
        except OSError:
            continue
        yield port


def start_process(*arguments: str) -> subprocess.Popen[bytes]:
    """Start a program without any output."""
    quiet = subprocess.DEVNULL
    return subprocess.Popen(arguments, stdout=quiet, stderr=quiet, env=ENVIRONMENT)


class Member:
    """One etcd process, and its ports."""

    def __init__(self, ports: Iterator[int]) -> None:
        self.client_port = next(ports)
        self.peer_port = next(ports)
        self.proxy_port = next(ports)
        self.client_url = f"http://{HOST}:{self.client_port}"
        self.proxy_url = f"http://{HOST}:{self.proxy_port}"
        self.label = f"m{self.client_port}"
        self.member_id = 0
        self.process: subprocess.Popen[bytes] | None = None

    def crash(self) -> None:
        """Kill the process, if there is one."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def connects_from(self, port: int) -> bool:
        """Return whether the process has a connection with this local port."""
        if self.process is None:
            return False
        connections = psutil.Process(self.process.pid).net_connections("tcp4")
        return any(connection.laddr.port == port for connection in connections)


@dataclass
class Connection:
    """A connection from one member to the proxy of another."""

    writer: asyncio.StreamWriter
    receiver: Member
    sender_id: int | None = None


class Cluster:
    """The members of a cluster, and the links between them."""

    def __init__(
        self, etcd: str, parameters: Parameters, folder: Path, ports: Iterator[int]
    ) -> None:
        self.etcd = etcd
        self.parameters = parameters
        self.folder = folder
        self.members = {name: Member(ports) for name in parameters.voters}
        self.cuts: list[set[int]] = []
        """The member IDs at the ends of each link that is cut, once for each fault that cuts it."""
        self.damaged: dict[asyncio.StreamWriter, set[int | None]] = {}
        self.proxies: list[asyncio.Server] = []

    async def start(self) -> str:
        """Start all members, call their first leader n1, and return the release of etcd."""
        members = list(self.members.values())
        for member in members:
            relay = partial(self._relay, member)
            self.proxies.append(await asyncio.start_server(relay, HOST, member.proxy_port))
            self.start_member(member)
        async with asyncio.timeout(START_S):
            for member in members:
                status = await wait_for_leader(member)
                member.member_id = int(status["header"]["member_id"])
        members.sort(key=lambda member: member.member_id != int(status["leader"]))
        self.members = dict(zip(self.members, members, strict=True))
        return str(status["version"])

    def close(self) -> None:
        """Kill all members, and close their proxies."""
        for member in self.members.values():
            member.crash()
        for proxy in self.proxies:
            proxy.close()

    def start_member(self, member: Member) -> None:
        """Start a member from its data folder, unless it is running."""
        if member.process is not None:
            return
        config = self.parameters.config
        tick_ms = self.parameters.tick_us // 1000
        peers = ",".join(f"{peer.label}={peer.proxy_url}" for peer in self.members.values())
        member.process = start_process(
            self.etcd,
            f"--name={member.label}",
            f"--data-dir={self.folder / member.label}",
            f"--listen-client-urls={member.client_url}",
            f"--advertise-client-urls={member.client_url}",
            f"--listen-peer-urls=http://{HOST}:{member.peer_port}",
            f"--initial-advertise-peer-urls={member.proxy_url}",
            f"--initial-cluster={peers}",
            f"--pre-vote={config.pre_vote}",
            f"--heartbeat-interval={config.heartbeat_ticks * tick_ms}",
            f"--election-timeout={config.election_ticks_min * tick_ms}",
        )

    def cut(self, links: Iterable[tuple[str, str]]) -> list[set[int]]:
        """Cut links in both directions, and return them for `heal`."""
        cuts = [{self.members[name].member_id for name in link} for link in links]
        self.cuts += cuts
        return cuts

    def heal(self, cuts: Iterable[set[int]]) -> None:
        """End these cuts, and close the connections that they have damaged."""
        for ended in list(cuts):
            self.cuts = [cut for cut in self.cuts if cut is not ended]
        for writer, link in list(self.damaged.items()):
            if link not in self.cuts:
                writer.close()
                del self.damaged[writer]

    async def _relay(
        self, receiver: Member, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        connection = Connection(writer, receiver)
        with suppress(OSError, asyncio.CancelledError), closing(writer):
            peer_reader, peer_writer = await asyncio.open_connection(HOST, receiver.peer_port)
            await asyncio.gather(
                self._copy(connection, reader, peer_writer),
                self._copy(connection, peer_reader, writer),
            )

    async def _copy(
        self, connection: Connection, source: asyncio.StreamReader, sink: asyncio.StreamWriter
    ) -> None:
        with suppress(OSError), closing(sink):
            while data := await source.read(CHUNK_BYTES):
                if connection.sender_id is None:
                    connection.sender_id = self._identify_sender(connection, data)
                link = {connection.sender_id, connection.receiver.member_id}
                if link in self.cuts:
                    self.damaged[connection.writer] = link
                elif not sink.is_closing():
                    sink.write(data)

    def _identify_sender(self, connection: Connection, data: bytes) -> int | None:
        if header := re.search(rb"X-Server-From: (\w+)", data):
            return int(header[1], 16)
        # Unlike Raft's messages, a forwarded lease request does not name its sender.
        if self.cuts and b" /leases" in data:
            _, port = connection.writer.get_extra_info("peername")
            for member in self.members.values():
                if member.connects_from(port):
                    return member.member_id
        return None


async def wait_for_leader(member: Member) -> Json:
    """Return the status of a member as soon as it serves clients and has a leader."""
    while True:
        with suppress(OSError):
            status = await call(member.client_port, "maintenance/status", {})
            if "leader" in status:
                return status
        await asyncio.sleep(POLL_S)
