"""Replay random schedules that were recorded from etcd's Raft library 3.6.0.

A schedule is a list of actions, each with the state of every server afterward. After an action, all
messages are delivered, except on the links of the latest `cut`. An election timer expires only when
an action says so. The messages themselves are not compared.
"""

import gzip
import json
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.etcd.etcdserver.replica import RULES
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Message, Snapshot
from k8sedu.raft.algorithm.node import Node, NotLeaderError
from k8sedu.raft.algorithm.ready import HardState, Ready
from k8sedu.raft.algorithm.state import NEVER_TICKS
from k8sedu.raft.algorithm.storage import Storage

ROLES = ("follower", "candidate", "leader", "pre_candidate")
"""The roles in the order of the library's numbers."""


class Schedule(NamedTuple):
    """One recorded run of the library."""

    seed: int
    size: int
    pre_vote: bool
    steps: list[tuple[str, Any, list[list[int]]]]
    """Each action with its argument, and the fields of a `ServerState` for each server."""


class ServerState(NamedTuple):
    """What is compared. Servers are numbered from 1, and 0 means none."""

    role: int
    term: int
    voted_for: int
    leader: int
    commit_index: int
    last_index: int
    last_term: int


class Servers:
    """The model's servers, driven as the recording drove the library's."""

    def __init__(self, size: int, config: Config) -> None:
        self.config = config
        names = tuple(str(number) for number in range(1, size + 1))
        self.disks = {name: Storage(Snapshot(index=2, term=1, voters=names)) for name in names}
        self.nodes: dict[str, Node] = {}
        self.in_flight: list[Message] = []
        self.cut_links: set[tuple[str, str]] = set()
        for name, disk in self.disks.items():
            disk.hard_state = HardState(term=1, voted_for=None, commit_index=2)
            self._start_server(name)

    def run_action(self, action: str, argument: Any) -> None:
        """Run an action, and deliver the messages that follow from it."""
        leaders = [node for node in self.nodes.values() if node.role == "leader"]
        match action:
            case "cut":
                self.cut_links = {(str(sender), str(receiver)) for sender, receiver in argument}
            case "restart":
                self._start_server(str(argument))
            case "timeout":
                for number in argument:
                    self._tick_server(self.nodes[str(number)], timeout_ticks=1)
            case "tick":
                self._pass_time(argument)
            case "propose":
                for leader in leaders:
                    with suppress(NotLeaderError):  # a transfer is pending
                        self._carry_out(leader, leader.propose("x"))
            case "transfer":
                for leader in leaders:
                    self._carry_out(leader, leader.transfer_leadership(str(argument)))
            case _:
                raise ValueError(f"unknown action {action!r}")
        self._deliver_messages()

    def _start_server(self, name: str) -> None:
        self.nodes[name] = Node(name, storage=self.disks[name], config=self.config, rules=RULES)

    def _pass_time(self, ticks: int) -> None:
        for _ in range(ticks):
            for node in self.nodes.values():
                self._tick_server(node, timeout_ticks=NEVER_TICKS)
            self._deliver_messages()

    def _tick_server(self, node: Node, *, timeout_ticks: int) -> None:
        node.deadline_ticks = node.now_ticks + timeout_ticks
        self._carry_out(node, node.tick())

    def _carry_out(self, node: Node, ready: Ready) -> None:
        self.disks[node.id].save(ready)
        self.in_flight += ready.messages

    def _deliver_messages(self) -> None:
        while self.in_flight:
            messages = sorted(self.in_flight, key=lambda message: message.sender)
            self.in_flight = []
            for message in messages:
                if (message.sender, message.receiver) not in self.cut_links:
                    receiver = self.nodes[message.receiver]
                    self._carry_out(receiver, receiver.step(message))


def read_schedules(path: Path) -> list[Schedule]:
    """Return the schedules in a compressed file, which has one on each line."""
    lines = gzip.decompress(path.read_bytes()).splitlines()
    return [Schedule(**json.loads(line)) for line in lines]


def find_difference(schedule: Schedule, config: Config) -> str:
    """Return the first state in which the model differs from the library; empty for none."""
    servers = Servers(schedule.size, config._replace(pre_vote=schedule.pre_vote))
    for number, (action, argument, rows) in enumerate(schedule.steps):
        servers.run_action(action, argument)
        for node, row in zip(servers.nodes.values(), rows, strict=True):
            if read_state(node) != tuple(row):
                return (
                    f"seed {schedule.seed}, step {number} ({action} {argument}), server {node.id}:"
                    f" the library has {ServerState(*row)}, the model {read_state(node)}"
                )
    return ""


def read_state(node: Node) -> ServerState:
    """Return a server's state in the library's numbers."""
    return ServerState(
        role=ROLES.index(node.role),
        term=node.term,
        voted_for=int(node.voted_for or 0),
        leader=int(node.leader or 0),
        commit_index=node.commit_index,
        last_index=node.last_index,
        last_term=node.log.last_term,
    )
