"""The history of one key: the revisions of its changes, generation by generation.

A key can be created, changed, deleted and created again. A generation lasts from creation to
deletion; a tombstone ends it and starts an empty one. The store's first tree has one `KeyIndex` per
key. A read of the key at revision 7 finds the newest revision up to 7, unless the key was deleted
then.

The example from etcd's own source code, put 1, put 2, delete 3, put 4, delete 5:

>>> index = KeyIndex(b"foo")
>>> for main in (1, 2):
...     _ = index.put(Revision(main))
>>> index.tombstone(Revision(3))
>>> _ = index.put(Revision(4))
>>> index.tombstone(Revision(5))
>>> print(index)
{1, 2, 3t} {4, 5t} {}
>>> index.compact(2, available := set())
>>> print(index, sorted(map(str, available)))
{2, 3t} {4, 5t} {} ['2.0']

Source: etcd 3.5, server/storage/mvcc/key_index.go.
"""

from bisect import bisect_left
from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.revision import Revision


class KeyIndexError(K8sEduError, ValueError):
    """The change is not possible for the key."""


class Found(NamedTuple):
    """A key at some revision: the revisions of its last put and its creation, and its version."""

    modified: Revision
    created: Revision
    version: int


class Generation(NamedTuple):
    """One generation of a key; empty while the key is deleted."""

    created: Revision
    version: int
    revisions: list[Revision]


NEVER = Revision(0)


class KeyIndex:
    """All revisions of one key that are not compacted; a search costs O(later generations + log
    revisions).

    Most keys in a large store have one generation and few changes, so the current generation is
    stored in the object itself, and lists for earlier ones are created only when needed. This makes
    a store of 200,000 keys a third faster, because Python's garbage collector has fewer objects to
    check.
    """

    __slots__ = ("created", "ended", "key", "modified", "newest", "several", "version")

    def __init__(self, key: bytes) -> None:
        self.key = key
        self.modified = NEVER
        """The revision of the last change."""
        self.newest: Revision | None = None
        """The revision of the current value; None if the key is deleted."""
        self.created = NEVER
        self.version = 0
        self.several: list[Revision] | None = None
        """The revisions of the current generation; None if there are fewer than two."""
        self.ended: list[Generation] | None = None
        """The previous generations."""

    @property
    def generations(self) -> list[Generation]:
        """All generations, the current one last. The current generation is empty while the key is
        deleted.
        """
        return [*(self.ended or ()), self._current_generation()]

    def _current_generation(self) -> Generation:
        if self.newest is None:
            return Generation(self.created, self.version, revisions=[])
        revisions = self.several or [self.newest]
        return Generation(self.created, self.version, revisions)

    def put(self, revision: Revision) -> tuple[Revision, int]:
        """Record a put, and return the revision of the creation and the new version.

        Raises:
            KeyIndexError: the revision is not after the last change.
        """
        if revision <= self.modified:
            raise KeyIndexError(
                f"cannot put {self.key!r} at revision {revision}: it was last modified at"
                f" {self.modified}."
            )
        if self.newest is None:
            # A key that is created again does not inherit its old creation revision or version.
            self.created = revision
            self.version = 0
        elif self.several is None:
            self.several = [self.newest, revision]
        else:
            self.several.append(revision)
        self.version += 1
        self.modified = revision
        self.newest = revision
        return self.created, self.version

    def tombstone(self, revision: Revision) -> None:
        """Record a deletion, which ends the generation and starts an empty one.

        Raises:
            KeyIndexError: the key is already deleted.
        """
        if self.newest is None:
            raise KeyIndexError(
                f"cannot delete {self.key!r} at revision {revision}: the key does not exist."
            )
        # A tombstone needs no flag: it is the last revision of a generation that has ended.
        self.put(revision)
        self.ended = self.ended or []
        self.ended.append(self._current_generation())
        self._set_current_generation(Generation(created=NEVER, version=0, revisions=[]))

    def restore(self, created: Revision, modified: Revision, version: int) -> None:
        """Start with the oldest put on disk; after a restart, nothing older is known."""
        self._set_current_generation(Generation(created, version, revisions=[modified]))
        self.modified = modified

    def restore_tombstone(self, revision: Revision) -> None:
        """Start with a tombstone, if nothing older is on disk."""
        self.ended = [Generation(created=revision, version=1, revisions=[revision])]
        self.modified = revision

    def _set_current_generation(self, current: Generation) -> None:
        """Make this the current generation."""
        self.created = current.created
        self.version = current.version
        revisions = current.revisions
        self.newest = revisions[-1] if revisions else None
        self.several = revisions if len(revisions) > 1 else None

    # -- reading -----------------------------------------------------------------------------------

    def at(self, main: int) -> Revision | None:
        """Return the revision of the key's value at a main revision; None if the key did not exist,
        or if that revision is compacted.
        """
        newest = self.newest
        if newest is not None and newest.main <= main:  # most reads are of the current value
            return newest
        key = self.find(main)
        return key.modified if key is not None else None

    def find(self, main: int) -> Found | None:
        """Return the key at a main revision; None if the key did not exist, or if that revision is
        compacted.
        """
        generation = self._find_generation(main)
        if generation is None:
            return None
        # A generation stores only its latest version. Count backward from it, because compaction
        # may have removed the first revisions.
        earlier_changes = bisect_left(generation.revisions, Revision(main + 1))
        later_changes = len(generation.revisions) - earlier_changes
        return Found(
            modified=generation.revisions[-1 - later_changes],
            created=generation.created,
            version=generation.version - later_changes,
        )

    def _find_generation(self, main: int) -> Generation | None:
        """Return the generation at a main revision; None if the key was deleted then."""
        current = self._current_generation()
        if current.revisions and current.revisions[0].main <= main:
            return current
        for generation in reversed(self.ended or ()):
            # From its tombstone until the next generation begins, the key does not exist.
            if generation.revisions[-1].main <= main:
                return None
            if generation.revisions[0].main <= main:
                return generation
        return None

    def since(self, main: int) -> list[Revision]:
        """Return the changes from a main revision onward; for each transaction, only the last
        change.
        """
        last: dict[int, Revision] = {}
        for generation in self.generations:
            last |= {
                revision.main: revision
                for revision in generation.revisions
                if revision.main >= main
            }
        return list(last.values())

    @property
    def is_empty(self) -> bool:
        """Whether no revisions are left, so that the key can be removed from the tree."""
        return self.newest is None and self.ended is None

    # -- compaction --------------------------------------------------------------------------------

    def compact(self, main: int, available: set[Revision], *, keeps_tombstone: bool = True) -> None:
        """Drop revisions that no read at `main` or later needs; the one earlier revision that stays
        is added to `available`.

        Without `keeps_tombstone`, a tombstone exactly at `main` is dropped too, as in older
        releases.
        """
        if self.is_empty:
            return
        number, position = self._find_compaction_point(
            main, available, keeps_tombstone=keeps_tombstone
        )
        generations = self.generations[number:]
        # The newest revision up to `main` stays, however old: it is the key's value at `main`.
        if position >= 0:
            del generations[0].revisions[:position]
        # An ended generation with one revision has only its tombstone left. Older releases drop it,
        # although a watch that starts at `main` then misses the deletion.
        if not keeps_tombstone and len(generations[0].revisions) == 1 and len(generations) > 1:
            available.discard(generations.pop(0).revisions[0])
        self.ended = generations[:-1] or None
        self._set_current_generation(generations[-1])

    def keep(self, main: int, available: set[Revision]) -> None:
        """Add to `available` what `compact` would keep, without changing anything; a tombstone
        exactly at `main` is left out.
        """
        if self.is_empty:
            return
        number, position = self._find_compaction_point(main, available, keeps_tombstone=True)
        ended = self.ended or []
        # HashKV uses this method, and must agree with older releases, which drop the tombstone.
        if number < len(ended) and position == len(ended[number].revisions) - 1:
            available.discard(ended[number].revisions[position])

    def _find_compaction_point(
        self, main: int, available: set[Revision], *, keeps_tombstone: bool
    ) -> tuple[int, int]:
        """Return the first generation to keep, and in it the position of the newest revision up to
        `main` (-1 for none).
        """
        oldest_tombstone = main if keeps_tombstone else main + 1
        generations = self.generations
        number = 0
        # No read can reach a generation that ended before `main`. The current one always stays.
        for generation in generations[:-1]:
            if generation.revisions[-1].main >= oldest_tombstone:
                break
            number += 1
        revisions = generations[number].revisions
        position = bisect_left(revisions, Revision(main + 1)) - 1
        if position >= 0:
            available.add(revisions[position])
        return number, position

    # -- display and tests ----------------------------------------------------------------------

    def generation_texts(self) -> Iterator[tuple[str, ...]]:
        """Return the revisions of each generation as strings; tombstones end in t."""
        for generation in self.generations:
            names = [
                str(revision.main) if not revision.sub else str(revision)
                for revision in generation.revisions
            ]
            if names and generation.revisions[-1] != self.newest:
                names[-1] += "t"
            yield tuple(names)

    def __str__(self) -> str:
        return " ".join("{" + ", ".join(names) + "}" for names in self.generation_texts())

    def check(self) -> None:
        """Assert that revisions increase, that all generations but the last have ended, and that
        the cached values are correct.
        """
        *ended, current = self.generations
        revisions = [
            revision for generation in (*ended, current) for revision in generation.revisions
        ]
        assert revisions == sorted(set(revisions)), f"{self.key!r} has the revisions {revisions}"
        assert all(generation.revisions for generation in ended), (
            f"{self.key!r} has an empty generation in the middle"
        )
        assert not revisions or self.modified == revisions[-1]
        assert self.newest == (current.revisions[-1] if current.revisions else None)
        assert self.several is None or len(self.several) > 1
        assert all(
            generation.version >= len(generation.revisions) for generation in (*ended, current)
        )
