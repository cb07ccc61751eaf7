"""Differences between releases of etcd, and the release that a model follows.

Since 3.5.13 and 3.4.31, a member makes sure that it still leads before it revokes a lease. In
earlier releases, an old leader that was stuck in a disk write ends leases that clients keep alive
on the new leader.

Two changes affect compaction. Since 3.5.16 and 3.4.34, a tombstone exactly at the compacted
revision is kept, so that a watch from that revision receives the deletion; earlier releases removed
it. Since 3.5.6 and 3.4.22, HashKV is available for exactly the compacted revision.

Since 3.6.11 and 3.5.30, a member can join while another one is down.

Source: etcd's CHANGELOG-3.4.md to CHANGELOG-3.6.md (pull requests 17425, 17465, 18474, 18475,
14457, 18439, 18440, 21667, 21669).
"""

import re
from typing import NamedTuple

from k8sedu.errors import K8sEduError


class ReleaseError(K8sEduError, ValueError):
    """The string is not a release."""


class Release(NamedTuple):
    """A release of etcd.

    >>> (
    ...     Release.parse("3.5.1").keeps_tombstone,
    ...     Release.parse("3.5.16").keeps_tombstone,
    ...     Release.parse("3.6").keeps_tombstone,
    ... )
    (False, True, True)
    """

    major: int
    minor: int
    patch: int

    @classmethod
    def parse(cls, text: str) -> Release:
        """Parse `3.5` or `3.5.16`; the default patch number is 0.

        Raises:
            ReleaseError: the string is not a release.
        """
        match = re.fullmatch(r"(\d{1,6})\.(\d{1,6})(?:\.(\d{1,6}))?", text)
        if match is None:
            raise ReleaseError(f"invalid release {text!r}, expected a version such as '3.5.16'.")
        return cls(int(match[1]), int(match[2]), int(match[3] or 0))

    def __str__(self) -> str:
        return f"{self.major}.{self.minor}.{self.patch}"

    @property
    def checks_leadership(self) -> bool:
        """Whether a member makes sure that it still leads before it revokes a lease."""
        return self._has_fix(patch_of_3_5=13, patch_of_3_4=31)

    @property
    def trusts_recent_tick(self) -> bool:
        """Whether a member skips that check if its Raft node has ticked a moment ago."""
        return self._has_fix(patch_of_3_5=16, patch_of_3_4=34)

    @property
    def adds_with_a_member_down(self) -> bool:
        """Whether a member can join while another is down, if the majority stays safe."""
        return self >= Release(3, 6, 11) or (self[:2] == (3, 5) and self.patch >= 30)

    @property
    def keeps_tombstone(self) -> bool:
        """Whether compaction keeps a tombstone exactly at the compacted revision."""
        return self._has_fix(patch_of_3_5=16, patch_of_3_4=34)

    @property
    def hashes_compacted(self) -> bool:
        """Whether HashKV is available for exactly the compacted revision."""
        return self._has_fix(patch_of_3_5=6, patch_of_3_4=22)

    @property
    def refuses_negative_start(self) -> bool:
        """Whether a watch from a negative revision is canceled immediately."""
        return self >= Release(3, 6, 0)

    @property
    def tells_hash_revision(self) -> bool:
        """Whether the HashKV response contains its revision."""
        return self >= Release(3, 6, 0)

    def _has_fix(self, patch_of_3_5: int, patch_of_3_4: int) -> bool:
        """Return whether this release has a fix that came out in 3.5 and was backported to 3.4."""
        return self >= Release(3, 5, patch_of_3_5) or (
            self[:2] == (3, 4) and self.patch >= patch_of_3_4
        )
