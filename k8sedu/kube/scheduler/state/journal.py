"""The journal of a table: snapshots replay it, and trials use it to undo changes.

Source: none; kube-scheduler uses a generation per node instead, and a list of nodes by generation
(backend/cache/cache.go).
"""

import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, Protocol

if TYPE_CHECKING:
    from k8sedu.kube.api.objects.pod import Pod
    from k8sedu.kube.scheduler.state.pods import PodInfo

type Entry = tuple[str, tuple[Any, ...]]


class Journal:
    """Changes in order. An entry is dropped when all followers have read it. Without followers
    nothing is stored.
    """

    def __init__(self) -> None:
        self._entries: list[Entry] = []
        self._first_position = 0
        self._followers: dict[int, tuple[weakref.ref[Any], int]] = {}
        self._last_number = 0
        self.is_paused = False

    def __len__(self) -> int:
        return len(self._entries)

    def write(self, name: str, arguments: tuple[Any, ...]) -> None:
        """Append a change: the name of the table's method, and its arguments."""
        if self._followers and not self.is_paused:
            self._entries.append((name, arguments))

    def follow(self, follower: object) -> int:
        """Add a follower, which receives all later changes. Return its number."""
        self._last_number += 1
        # A weak reference, so that an abandoned snapshot does not make the journal grow forever.
        self._followers[self._last_number] = (
            weakref.ref(follower),
            self._first_position + len(self._entries),
        )
        return self._last_number

    def read_changes(self, number: int) -> list[Entry]:
        """Return the changes that this follower has not read. O(these changes + followers)"""
        reference, position = self._followers[number]
        entries = self._entries[position - self._first_position :]
        self._followers[number] = (reference, self._first_position + len(self._entries))
        self._drop_read_entries()
        return entries

    def _drop_read_entries(self) -> None:
        self._followers = {
            number: (reference, position)
            for number, (reference, position) in self._followers.items()
            if reference() is not None
        }
        oldest = min(
            (position for _, position in self._followers.values()),
            default=self._first_position + len(self._entries),
        )
        del self._entries[: oldest - self._first_position]
        self._first_position = oldest


class PodTable(Protocol):
    """The parts of the table that a trial uses."""

    journal: Journal

    def add_pod(self, pod: Pod | PodInfo, node_name: str) -> None:
        """Add a Pod to a node."""

    def remove_pod(self, pod: str) -> PodInfo:
        """Remove a Pod, and return it."""

    def infos_on(self, name: str) -> tuple[PodInfo, ...]:
        """Return the Pods on a node."""

    def where(self, key: str) -> str:
        """Return the node of a Pod."""


class Trial:
    """Adds and removes Pods for a trial. All changes are undone at the end.

    Args:
        table: the table to change.
    """

    def __init__(self, table: PodTable) -> None:
        self._table = table
        self._undo: list[Callable[[], object]] = []

    def add_pod(self, pod: Pod | PodInfo, node_name: str) -> None:
        """Add a Pod. O(its requests)."""
        table = self._table
        table.add_pod(pod, node_name)
        key = next(reversed(table.infos_on(node_name))).key
        self._undo.append(lambda: table.remove_pod(key))

    def remove_pod(self, pod: Pod | PodInfo | str) -> None:
        """Remove a Pod. O(its requests)."""
        table = self._table
        key = pod if isinstance(pod, str) else f"{pod.namespace or 'default'}/{pod.name}"
        node_name = table.where(key)
        info = table.remove_pod(key)
        self._undo.append(lambda: table.add_pod(info, node_name))

    def undo(self) -> None:
        """Undo all changes."""
        while self._undo:
            undo_last_change = self._undo.pop()
            undo_last_change()


@contextmanager
def on_trial(table: PodTable) -> Iterator[Trial]:
    """Change a table within a `with` block. All changes are undone at the end, and followers never
    see them.
    """
    trial = Trial(table)
    was_paused = table.journal.is_paused
    table.journal.is_paused = True
    try:
        yield trial
    finally:
        trial.undo()
        table.journal.is_paused = was_paused
