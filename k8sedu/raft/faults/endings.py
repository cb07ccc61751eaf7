"""Lines whose outcome comes later: a write waits for its commit, and a transfer for an election.

The world shows each event of a server to the judges in `world.awaited`. A judge returns the outcome
of its line once the event has decided it.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Protocol

from k8sedu.sim.outcomes import no_effect, refuse, waiting
from k8sedu.sim.script_runner import RunningLine, ScriptRunner
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.raft.sim.server import Server

type Judge = Callable[[Server, str], Outcome | None]
"""Gets a server and the kind of its event."""
DECIDING_EVENTS = frozenset({"commit", "become_leader", "transfer_abandoned"})


class World(Protocol):
    """The parts of a simulation in which lines wait."""

    script: ScriptRunner
    awaited: dict[RunningLine, Judge]


def await_commit(world: World, leader: Server, index: int) -> Outcome:
    """Let the acting line wait until the leader's new entry is committed, or can no longer be."""
    if leader.node.commit_index >= index:
        return Outcome()
    term = leader.node.term

    def judge(server: Server, event: str) -> Outcome | None:
        committed_index = min(index, server.node.commit_index)
        if event != "commit" or committed_index < server.node.log.snapshot_index:
            return None
        committed_term = server.node.log.term_at(committed_index) or 0
        if (committed_index, committed_term) == (index, term):
            return Outcome()
        # Terms never fall along a log, so the entry cannot follow one of a later term.
        is_lost = committed_index == index or committed_term > term
        return no_effect("overwritten", n=leader.name, winner=server.name) if is_lost else None

    world.awaited[world.script.line] = judge
    return waiting("uncommitted", n=leader.name, index=index)


def await_transfer(world: World, leader: Server, successor: str) -> Outcome:
    """Let the acting line wait until the next election is won, or the leader gives up."""

    def judge(server: Server, event: str) -> Outcome | None:
        if event == "become_leader" and server.name == successor:
            return Outcome()
        if event == "become_leader":
            return refuse("other_winner", winner=server.name)
        if event != "transfer_abandoned" or server is not leader:
            return None
        is_overdue = leader.node.now_ticks >= leader.node.transfer_due_ticks
        return refuse("transfer_abandoned" if is_overdue else "transfer_canceled")

    world.awaited[world.script.line] = judge
    return waiting("transferring", n=leader.name)


def settle_lines(world: World, server: Server, event: str) -> None:
    """Give their outcome to the lines that an event of a server decides."""
    if event not in DECIDING_EVENTS:
        return
    for line, judge in list(world.awaited.items()):
        if outcome := judge(server, event):
            line.settle(outcome)
            del world.awaited[line]
