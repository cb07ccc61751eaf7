"""A host: a Raft node with its disk and its state machine.

A host handles a `Ready` as every driver of the core must: write first, then load or apply, then
return the answers for clients. The caller owns the network and sends the messages between the two
halves, `write` and `apply`. A crash discards the node and its machine; the disk survives.

All replicated systems here use it: the group without time (`raft.drivers.group`), servers whose
disks take time (`raft.sim.server`, and the members of `etcd.sim` above it), and the masters of
cluster managers (`raft.sim.replicas`).

Source: etcd-io/raft README ("Usage"): the order of saving, sending and applying.
Left out: disks that take time (see `sim.server`), and disks that fail (see
`etcd.etcdserver.group`).
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from random import Random
from typing import Any, NamedTuple

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Entry, Snapshot
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.algorithm.ready import HardState, Read, Ready
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules
from k8sedu.raft.algorithm.storage import Storage
from k8sedu.raft.drivers.state_machine import Machine
from k8sedu.raft.papers.figures import log_of_terms
from k8sedu.raft.situations.given import GivenServer, check_and_fill_terms, choose_terms_and_votes


class Answer(NamedTuple):
    """The answer to a client's request: the client, the request's number, and the result."""

    client: str
    serial: int
    text: str


class Host:
    """One host of a group.

    >>> host = Host("n1", Storage(Snapshot(0, 0, ("n1",))))
    >>> host.carry_out(host.node.campaign())
    []
    >>> host.carry_out(host.node.propose("c1:1 x=4"))
    [Answer(client='c1', serial=1, text='4')]
    """

    __slots__ = ("config", "generator", "machine", "name", "node", "reads", "rules", "storage")

    def __init__(
        self,
        name: str,
        storage: Storage,
        *,
        config: Config = Config(),
        rules: Rules = ALL_RULES,
        generator: Random | None = None,
    ) -> None:
        self.name = name
        self.storage = storage
        self.config = config
        self.rules = rules
        self.generator = generator
        self.boot()

    def boot(self) -> Node:
        """Start the node from its disk, and rebuild everything that is not stored there."""
        self.node = self.make_node()
        self.reads: list[Read] = []
        self.start_machine()
        return self.node

    def make_node(self) -> Node:
        """Create the Raft node; hosts with a different kind of node override this."""
        return Node(
            self.name,
            storage=self.storage,
            config=self.config,
            rules=self.rules,
            generator=self.generator,
        )

    def start_machine(self) -> None:
        """Create the state machine from the snapshot; hosts with a different kind of machine
        override this.
        """
        self.machine: Any = Machine(remembers_sessions=self.rules.client_sessions)
        self.machine.load(self.storage.snapshot.data)

    # -- a Ready -----------------------------------------------------------------------------------

    def carry_out(self, ready: Ready) -> list[Answer]:
        """Write to disk, apply committed entries, and return the answers for clients."""
        if ready.entries or ready.hard_state is not None or ready.snapshot is not None:
            self.write(ready)
        if ready.committed or ready.snapshot is not None or ready.reads or self.reads:
            return self.apply(ready)
        return []

    def write(self, ready: Ready) -> None:
        """Write what must survive a crash. Messages may be sent only after this write."""
        self.storage.save(ready, rules=self.rules)

    def apply(self, ready: Ready) -> list[Answer]:
        """Apply committed entries to the state machine, and return the answers for clients."""
        if ready.snapshot is not None:
            self.restore(ready.snapshot)
        answers = [
            answer
            for entry, outcome in self.execute(ready.committed)
            for answer in self.answers(entry, outcome)
        ]
        if ready.reads or self.reads:
            answers += self._serve_reads(ready.reads)
        return answers

    def restore(self, snapshot: Snapshot) -> None:
        """Load the state from a received snapshot."""
        self.machine.load(snapshot.data)

    def execute(self, entries: Iterable[Entry]) -> Iterator[tuple[Entry, Any]]:
        """Execute the committed commands one by one, and yield each with its result."""
        for entry in entries:
            if entry.kind == "normal" and entry.data:
                yield entry, self.machine.apply(entry.data)

    def answers(self, entry: Entry, outcome: str) -> list[Answer]:
        """Return the answers to a command; here, every server that applies it answers the
        client.
        """
        return _address_answer(entry.data, outcome)

    def compact(self) -> Snapshot:
        """Replace the applied part of the log with a snapshot."""
        snapshot = self.node.compact(self.node.last_applied, self.machine.dump())
        self.storage.compact(snapshot)
        return snapshot

    def _serve_reads(self, new_reads: tuple[Read, ...]) -> list[Answer]:
        """Answer confirmed reads whose index has been applied."""
        last_applied = self.node.last_applied
        reads = [*self.reads, *new_reads]
        self.reads = [read for read in reads if read.index > last_applied]
        answers = []
        for read in reads:
            if read.index <= last_applied:
                # The context is the request with its session, such as `c1:3 x?`.
                key = read.context.partition(" ")[2].rstrip("?")
                answers += _address_answer(read.context, self.machine.read(key))
        return answers


def _address_answer(request: str, answer: str) -> list[Answer]:
    """Return the answer for the client; none for commands without a session."""
    session, space, _ = request.partition(" ")
    client, _, serial = session.partition(":")
    return [Answer(client, int(serial), answer)] if space else []


def make_disk(snapshot: Snapshot, terms: Sequence[int] = (), *, term: int = 0) -> Storage:
    """Create a disk with a log whose entries have these terms. `term` is the server's current term,
    if it is higher than the term of the last entry.

    >>> make_disk(Snapshot(0, 0, ("n1",)), (1, 1, 4)).hard_state.term
    4
    """
    storage = Storage(snapshot)
    storage.entries = list(log_of_terms(terms))
    storage.hard_state = HardState(max(term, terms[-1] if terms else 0))
    return storage


def make_disks_with_logs(
    snapshot: Snapshot,
    names: Sequence[str],
    logs: Mapping[str, Sequence[int]],
    terms: Mapping[str, int],
    *,
    rules: Rules = ALL_RULES,
) -> dict[str, Storage]:
    """Create the disks of a group with given logs and current terms.

    Raises:
        ImpossibleLogsError: no run of Raft leads to these logs.
    """
    servers = [GivenServer(name, tuple(logs.get(name, ())), terms.get(name)) for name in names]
    outsiders = [name for name in names if name not in snapshot.voters]
    check_and_fill_terms(servers, rules=rules, outsiders=outsiders)
    disks = {server.name: make_disk(snapshot, server.log) for server in servers}
    for name, (term, vote) in choose_terms_and_votes(servers, outsiders=outsiders).items():
        disks[name].hard_state = HardState(term, vote)
    return disks
