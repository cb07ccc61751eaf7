"""Revisions: the logical clock of the store, and the key of every record.

A revision has two parts. `main` is the number of the transaction, and `sub` the number of the
change within it. So all changes of a transaction have the same main revision but still have an
order. On disk, a revision is 17 bytes that sort like the pair itself; a tombstone has an additional
byte, `t`.

Source: etcd 3.5, server/storage/mvcc/revision.go (revToBytes, appendMarkTombstone, isTombstone).
"""

from typing import NamedTuple

from k8sedu.errors import K8sEduError


class RevisionError(K8sEduError, ValueError):
    """The bytes are not a revision."""


class Revision(NamedTuple):
    """A position in the history of the store.

    >>> Revision(4, 1) > Revision(4, 0) > Revision(3, 7)
    True
    >>> print(Revision(4, 1))
    4.1
    """

    main: int
    sub: int = 0

    def __str__(self) -> str:
        return f"{self.main}.{self.sub}"

    def to_bytes(self, *, tombstone: bool = False) -> bytes:
        """Return the key of this revision's record in the backend.

        >>> Revision(2).to_bytes().hex()
        '00000000000000025f0000000000000000'
        """
        return (
            self.main.to_bytes(8, "big")
            + b"_"
            + self.sub.to_bytes(8, "big")
            + (b"t" if tombstone else b"")
        )

    @classmethod
    def from_bytes(cls, key: bytes) -> Revision:
        """Parse a key of the backend; see `is_tombstone` for deletions.

        Raises:
            RevisionError: the bytes do not have this form.
        """
        if len(key) not in (17, 18) or key[8] != 0x5F or key[17:] not in (b"", b"t"):
            raise RevisionError(
                f"the key {key.hex()!r} is not a revision, expected 8 bytes, '_', 8 bytes and"
                " optionally 't'."
            )
        return cls(int.from_bytes(key[:8], "big"), int.from_bytes(key[9:17], "big"))


def is_tombstone(key: bytes) -> bool:
    """Return whether this key of the backend is a tombstone."""
    return len(key) == 18
