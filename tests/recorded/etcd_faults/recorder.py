"""Run a scenario on a real cluster, in real time.

Time 0 is when all members serve clients, and their leader is called n1. So a scenario begins with
`at 0 timeout n1`, and each client chooses its member with `use`. A crash is SIGKILL, and a pause
is SIGSTOP; for a client, they affect only its KeepAlives. The run waits for the last answers, so
give the scenario enough time for them in the model, too.

Left out: roles such as `leader`; partitions of clients; membership; clients that act on their own;
faults and settings of disks, clocks and single messages.
"""

import asyncio
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from k8sedu.etcd.faults import CLIENT
from k8sedu.etcd.parameters import Parameters, read_scenario
from k8sedu.raft.faults.roles import ROLES
from k8sedu.sim.faults import Fault
from k8sedu.sim.network import links_between
from k8sedu.sim.scenario import parse
from recorded.etcd_faults.client import Client
from recorded.etcd_faults.gateway import call
from recorded.etcd_faults.members import Cluster, Member
from recorded.etcd_faults.recording import History, Recording

FIRST_LINE = Fault.parse("at 0 timeout n1", "etcd")
OF_MEMBERS = ("crash", "restart", "pause", "resume", "partition", "heal", "transfer")
OF_CLIENTS = ("crash", "pause", "resume", "request")
STATUS_S = 0.5
"""Interval at which each member is asked for its revision."""


def read_parameters(scenario: str) -> Parameters:
    """Return the parameters of a scenario, or raise a ValueError if it cannot be recorded."""
    parameters, _ = read_scenario(parse(scenario))
    if parameters.faults[:1] != (FIRST_LINE,):
        raise ValueError(f"expected {FIRST_LINE.format()!r} as the first line")
    clients = {CLIENT, *list_clients(parameters)}
    for fault in parameters.faults[1:]:
        names = set(fault.names("etcd"))
        is_for_members = fault.kind in OF_MEMBERS and names <= set(parameters.voters)
        is_for_client = fault.kind in OF_CLIENTS and bool(names & clients)
        if not is_for_members and not is_for_client:
            raise ValueError(f"cannot run {fault.format('etcd')!r} on a real cluster")
    return parameters


def list_clients(parameters: Parameters) -> list[str]:
    """Return the clients that a scenario declares, or sends a command from."""
    senders = {fault.arguments.node for fault in parameters.faults if fault.kind == "request"}
    return sorted({*parameters.clients.names, *senders} - {None, CLIENT, *ROLES, *parameters.names})


async def record(
    name: str, scenario: str, *, etcd: str, etcdctl: str, ports: Iterator[int]
) -> Recording:
    """Start a cluster with these programs, run a scenario, and stop the cluster."""
    parameters = read_parameters(scenario)
    with (
        TemporaryDirectory() as folder,
        closing(Cluster(etcd, parameters, Path(folder), ports)) as cluster,
    ):
        release = await cluster.start()
        with closing(Run(cluster, etcdctl)) as run:
            history = await run.play()
    return Recording(name, release, scenario, run.late_ms, history)


class Run:
    """The lines of a scenario, applied to a running cluster."""

    def __init__(self, cluster: Cluster, etcdctl: str) -> None:
        self.cluster = cluster
        self.parameters = cluster.parameters
        names = self.parameters.clients.names
        self.clients = {
            name: Client(name, cluster, etcdctl) for name in list_clients(self.parameters)
        }
        self.operator = next((name for name in names if names[name] == "operator"), "")
        self.start_s = time.monotonic()
        self.late_ms = 0
        self.revision = 1

    async def play(self) -> History:
        """Run each line at its time, and return what the clients have seen."""
        async with asyncio.TaskGroup() as group:
            members = self.cluster.members.values()
            tasks = [group.create_task(self._follow_revision(member)) for member in members]
            for fault in sorted(self.parameters.faults[1:], key=lambda fault: fault.at_us):
                await self._sleep_until(fault.at_us)
                tasks.append(group.create_task(self._run_line(fault)))
            await self._sleep_until(self.parameters.duration_us)
            for client in self.clients.values():
                await client.finish_requests()
            for task in tasks:
                task.cancel()
        clients = self.clients.values()
        answers = [answer for client in clients for answer in client.answers]
        events = {client.name: client.events for client in clients if client.events}
        revisions = [answer.get("revision", 1) for answer in answers]
        return History(answers, events, max([self.revision, *revisions]))

    def close(self) -> None:
        """End the processes of all clients."""
        for client in self.clients.values():
            client.crash()

    async def _sleep_until(self, time_us: int) -> None:
        due_s = self.start_s + time_us / 1_000_000
        await asyncio.sleep(due_s - time.monotonic())
        self.late_ms = max(self.late_ms, round((time.monotonic() - due_s) * 1000))

    async def _run_line(self, fault: Fault) -> None:
        arguments = fault.arguments
        name = arguments.get("node", "")
        if name == CLIENT:
            name = self.operator
        if fault.kind == "request":
            await self.clients[name].do(arguments.data)
        elif fault.kind == "transfer":
            await self._transfer(self.cluster.members[arguments.to])
        elif (undo := self._inject(fault, name)) and arguments.get("until_us"):
            await self._sleep_until(arguments.until_us)
            undo()

    def _inject(self, fault: Fault, name: str) -> Callable[[], None] | None:
        """Start a fault, and return the function that ends it, if there is one."""
        cluster = self.cluster
        match fault.kind:
            case "partition":
                links = links_between(fault.arguments.groups, nodes=self.parameters.voters)
                return partial(cluster.heal, cluster.cut(links))
            case "heal":
                cluster.heal(cluster.cuts)
            case "crash" if name in self.clients:
                self.clients[name].crash()
            case "crash":
                cluster.members[name].crash()
                return partial(cluster.start_member, cluster.members[name])
            case "restart":
                cluster.start_member(cluster.members[name])
            case "pause":
                self._send_signal(name, signal.SIGSTOP)
                return partial(self._send_signal, name, signal.SIGCONT)
            case "resume":
                self._send_signal(name, signal.SIGCONT)
        return None

    def _send_signal(self, name: str, number: int) -> None:
        if name in self.clients:
            for keeper in self.clients[name].keepers.values():
                keeper.send_signal(number)
        elif process := self.cluster.members[name].process:
            process.send_signal(number)

    async def _transfer(self, successor: Member) -> None:
        # Any member may be down or paused, so each is asked whether it leads.
        members = self.cluster.members.values()
        await asyncio.gather(*(self._transfer_from(member, successor) for member in members))

    async def _transfer_from(self, member: Member, successor: Member) -> None:
        with suppress(OSError):  # this includes a timeout
            async with asyncio.timeout(STATUS_S):
                status = await call(member.client_port, "maintenance/status", {})
            if member.member_id == int(status.get("leader", 0)):
                body = {"targetID": str(successor.member_id)}
                await call(member.client_port, "maintenance/transfer-leadership", body)

    async def _follow_revision(self, member: Member) -> None:
        while True:
            with suppress(OSError):
                status = await call(member.client_port, "maintenance/status", {})
                revision = int(status.get("header", {}).get("revision", 1))
                self.revision = max(self.revision, revision)
            await asyncio.sleep(STATUS_S)
