"""Put simulated servers into a given state: logs, terms, commit indexes, leaders and crashes.

Nothing is simulated to get there, so the first frame of the run is exactly the given state. A given
leader does not know yet which entries its followers have; it finds out with its first heartbeats.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from k8sedu.raft.algorithm.messages import Entry, Snapshot
from k8sedu.raft.algorithm.ready import HardState
from k8sedu.raft.algorithm.storage import Storage
from k8sedu.raft.drivers.state_machine import Command, CommandError
from k8sedu.raft.sim.server import Server
from k8sedu.raft.situations.given import GivenServer, choose_terms_and_votes


class ExamServer(Server):
    """A server whose log has commands from an exam sheet, such as `x←3` or `jmp`."""

    __slots__ = ()

    def execute(self, entries: Iterable[Entry]) -> Iterator[tuple[Entry, Any]]:
        """Execute the commands that the state machine knows; the others change nothing."""
        normalized = (entry._replace(data=re.sub("←|:=", "=", entry.data)) for entry in entries)
        return super().execute(entry for entry in normalized if _is_command(entry.data))


def _is_command(text: str) -> bool:
    try:
        Command.parse(text)
    except CommandError:
        return False
    return True


def create_disks(servers: Sequence[GivenServer], voters: tuple[str, ...]) -> dict[str, Storage]:
    """Return the disk of each server, with its log, its term and its vote."""
    outsiders = [server.name for server in servers if server.name not in voters]
    terms_and_votes = choose_terms_and_votes(servers, outsiders=outsiders)
    disks = {server.name: Storage(Snapshot(index=0, term=0, voters=voters)) for server in servers}
    for server in servers:
        disks[server.name].hard_state = HardState(*terms_and_votes[server.name])
        disks[server.name].entries = [
            Entry(term, index, data=server.command(index))
            for index, term in enumerate(server.log, start=1)
        ]
    return disks


def assign_roles(servers: Mapping[str, Server], initial_states: Sequence[GivenServer]) -> None:
    """Set what is not on the disks: roles and commit indexes."""
    leaders = {state.term: state.name for state in initial_states if state.is_leader}
    for state in initial_states:
        server = servers[state.name]
        node = server.node
        node.leader = leaders.get(node.term)
        if state.is_leader:
            # Only a candidate can become leader (Figure 4).
            node.role = "candidate"
            node.voted_for = node.id
            node.become_leader()
        if state.is_leader or state.commit_index:
            node.commit_index = state.commit_index or 0
            server.carry_out(node.output())
