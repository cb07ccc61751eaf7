"""A client of a real cluster, which runs the commands of a scenario.

Like the model's client, it sends one request at a time, and moves to the next member after a
timeout. `keep` starts `etcdctl lease keep-alive`, so that etcd's own client renews the lease.
"""

import asyncio
import subprocess
import time
from contextlib import suppress
from typing import Any

from k8sedu.etcd import commands
from recorded.etcd_faults import gateway
from recorded.etcd_faults.members import POLL_S, Cluster, start_process
from recorded.etcd_faults.recording import NO_ANSWER

LEADER_CHANGED = "etcdserver: leader changed"
REQUIRE_LEADER = "Grpc-Metadata-Hasleader: true"


class Client:
    """One client, and what it has seen."""

    def __init__(self, name: str, cluster: Cluster, etcdctl: str) -> None:
        self.name = name
        self.cluster = cluster
        self.etcdctl = etcdctl
        self.target = "n1"
        self.turn = asyncio.Lock()
        self.keepers: dict[int, subprocess.Popen[bytes]] = {}
        self.answers: list[gateway.Json] = []
        self.events: list[list[Any]] = []

    async def do(self, command: str) -> None:
        """Run a command, after those before it."""
        verb, _, rest = command.partition(" ")
        if verb == "watch":
            await self._watch(command)
            return
        async with self.turn:
            if verb == "use":
                self.target = rest
            elif verb == "keep":
                self._keep(int(rest))
            elif verb == "leave":
                self._leave(int(rest))
            else:
                await self._ask(command)

    async def finish_requests(self) -> None:
        """Wait until every request so far has been answered, or has timed out."""
        await self.turn.acquire()
        self.turn.release()

    def crash(self) -> None:
        """Stop renewing all leases."""
        for lease in list(self.keepers):
            self._leave(lease)

    def _keep(self, lease: int) -> None:
        self._leave(lease)
        urls = ",".join(member.client_url for member in self.cluster.members.values())
        self.keepers[lease] = start_process(
            self.etcdctl, f"--endpoints={urls}", "lease", "keep-alive", f"{lease:x}"
        )

    def _leave(self, lease: int) -> None:
        if keeper := self.keepers.pop(lease, None):
            keeper.kill()
            keeper.wait()

    async def _ask(self, command: str) -> None:
        start_s = time.monotonic()
        try:
            async with asyncio.timeout(self.cluster.parameters.clients.timeout_ms / 1000):
                answer = await self._send(commands.parse(command))
        except OSError:  # a timeout, or a member that is down
            answer = {"error": NO_ANSWER}
            self.target = self._member_after(self.target)
        latency_ms = round((time.monotonic() - start_s) * 1000)
        request = {"client": self.name, "command": command, "latency_ms": latency_ms}
        self.answers.append(request | answer)

    async def _send(self, request: Any) -> gateway.Json:
        port = self.cluster.members[self.target].client_port
        body = gateway.encode_request(request)
        while True:
            response = await gateway.call(port, gateway.PATHS[type(request)], body)
            answer = gateway.decode_answer(response)
            # etcd's client repeats a read that an election has interrupted.
            if answer.get("error") != LEADER_CHANGED:
                return answer

    async def _watch(self, command: str) -> None:
        """Watch until a compaction ends the watch; resume on the next member after a failure."""
        request = gateway.encode_request(commands.parse(command))
        member = self.target
        while True:
            port = self.cluster.members[member].client_port
            responses = gateway.stream(port, "watch", {"create_request": request}, REQUIRE_LEADER)
            with suppress(OSError):
                async for response in responses:
                    if "compact_revision" in response:
                        self.events.append(["compacted", "", int(response["compact_revision"])])
                        return
                    self._take_events(response, request)
            member = self._member_after(member)
            await asyncio.sleep(POLL_S)

    def _take_events(self, response: gateway.Json, request: gateway.Json) -> None:
        """Keep the events of a response, and note in the request where to resume."""
        if response.get("created"):
            request.setdefault("start_revision", int(response["header"]["revision"]) + 1)
        for event in response.get("events", ()):
            key, _, revision = gateway.decode_key(event["kv"])
            self.events.append([event.get("type", "PUT"), key, revision])
            request["start_revision"] = revision + 1

    def _member_after(self, name: str) -> str:
        names = list(self.cluster.members)
        return names[(names.index(name) + 1) % len(names)]
