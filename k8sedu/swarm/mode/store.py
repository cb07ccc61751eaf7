"""The state that all managers share: services, tasks and nodes. Only entries of Raft's log change
it.

Each manager has a copy. An entry is a batch of objects as one line of JSON; applying it replaces
these objects. The store does not contain the reasons for a change, so any manager can continue the
work of another.

Source: moby/swarmkit, manager/state/store (MemoryStore) and manager/state/raft; batches of at most
200 changes.
Left out: the version of each object, which detects conflicting writes. Here, only the leader
writes, one batch at a time.
"""

import json
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from k8sedu.swarm.mode.service import Port, Restart, Service, Spec, Update
from k8sedu.swarm.mode.task import Task

CHANGES_MAX = 200
"""Maximum number of changes in a batch."""


class Node(NamedTuple):
    """A node as the managers store it. `status` is "ready", "down" or "unknown"; `availability`
    "active", "pause" or "drain".
    """

    name: str
    cpu_millicores: int = 0
    memory_bytes: int = 0
    status: str = "ready"
    availability: str = "active"
    role: str = "worker"
    labels: tuple[tuple[str, str], ...] = ()
    engine_labels: tuple[tuple[str, str], ...] = ()
    platform: tuple[str, str] = ("linux", "amd64")
    plugins: tuple[tuple[str, str], ...] = ()
    address: str = ""


class Removed(NamedTuple):
    """The removal of a task from the store."""

    task_id: str


type Change = Service | Task | Node | Removed


class Store:
    """One manager's copy of the shared state.

    >>> store = Store()
    >>> store.apply(encode_batch([Task("t1", "web", 1, Spec("web:1"), slot=1), Node("n1")]))
    2
    >>> store.tasks["t1"].name, list(store.nodes)
    ('web.1', ['n1'])
    """

    def __init__(self) -> None:
        self.services: dict[str, Service] = {}
        self.tasks: dict[str, Task] = {}
        self.nodes: dict[str, Node] = {}

    def apply(self, data: str) -> int:
        """Apply one batch and return its number of changes."""
        changes = read(data)
        for change in changes:
            self.put(change)
        return len(changes)

    def put(self, change: Change) -> None:
        """Store one object, replacing the old one."""
        if isinstance(change, Service):
            self.services[change.name] = change
        elif isinstance(change, Task):
            self.tasks[change.task_id] = change
        elif isinstance(change, Node):
            self.nodes[change.name] = change
        else:
            self.tasks.pop(change.task_id, None)

    def tasks_of(self, service: str) -> list[Task]:
        """Return the tasks of a service, the oldest first."""
        return [task for task in self.tasks.values() if task.service == service]

    def dump(self) -> str:
        """Return the whole store as one line, for a snapshot."""
        return encode_batch([*self.services.values(), *self.nodes.values(), *self.tasks.values()])

    def load(self, data: str) -> None:
        """Load a snapshot; an empty string means an empty store."""
        self.services = {}
        self.tasks = {}
        self.nodes = {}
        if data:
            self.apply(data)

    def copy(self) -> Store:
        """Return a new store with the same objects, which are immutable."""
        other = Store()
        other.services = dict(self.services)
        other.tasks = dict(self.tasks)
        other.nodes = dict(self.nodes)
        return other


def encode_batch(changes: Iterable[Change]) -> str:
    """Return a batch as one line of JSON: for each object, a list of its values in the order of the
    fields.
    """
    return json.dumps([[KINDS[type(change)], *change] for change in changes], separators=(",", ":"))


def read(data: str) -> list[Change]:
    """Parse a batch from a line that `encode_batch` returned."""
    return [_DECODERS[kind](fields) for kind, *fields in json.loads(data)]


def batches(changes: list[Change]) -> Iterator[list[Change]]:
    """Split changes into batches of at most 200."""
    for start in range(0, len(changes), CHANGES_MAX):
        yield changes[start : start + CHANGES_MAX]


def _to_tuples(rows: list[list[Any]]) -> tuple[tuple[Any, ...], ...]:
    return tuple(tuple(row) for row in rows)


def _decode_spec(fields: list[Any] | None) -> Spec | None:
    if fields is None:
        return None
    spec = Spec(*fields)
    return spec._replace(
        constraints=tuple(spec.constraints),
        preferences=tuple(spec.preferences),
        platforms=_to_tuples(spec.platforms),  # type: ignore[arg-type]  # JSON gives lists
        plugins=_to_tuples(spec.plugins),  # type: ignore[arg-type]  # JSON gives lists
        ports=tuple(Port(*port) for port in spec.ports),
    )


def _decode_service(fields: list[Any]) -> Service:
    service = Service(*fields)
    spec = _decode_spec(fields[1])
    assert spec is not None
    return service._replace(
        spec=spec,
        previous=_decode_spec(service.previous),  # type: ignore[arg-type]  # JSON gives lists
        update=Update(*service.update),
        rollback=Update(*service.rollback),
        restart=Restart(*service.restart),
    )


def _decode_task(fields: list[Any]) -> Task:
    spec = _decode_spec(fields[3])
    assert spec is not None
    return Task(*fields)._replace(spec=spec)


def _decode_node(fields: list[Any]) -> Node:
    node = Node(*fields)
    return node._replace(
        labels=_to_tuples(node.labels),  # type: ignore[arg-type]  # JSON gives lists
        engine_labels=_to_tuples(node.engine_labels),  # type: ignore[arg-type]  # JSON gives lists
        platform=tuple(node.platform),  # type: ignore[arg-type]  # JSON gives lists
        plugins=_to_tuples(node.plugins),  # type: ignore[arg-type]  # JSON gives lists
    )


KINDS: dict[type, str] = {Service: "service", Task: "task", Node: "node", Removed: "removed"}
_DECODERS: dict[str, Any] = {
    "service": _decode_service,
    "task": _decode_task,
    "node": _decode_node,
    "removed": lambda fields: Removed(*fields),
}
