"""Keep track of who has sent each attempt, while groups and students' ids change."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping

from k8sedu.homework.submissions.origins import Origin
from k8sedu.text.spelling import fold_word


class Senders:
    """An index from students to the ids of their attempts."""

    def __init__(self) -> None:
        self._origins: dict[int, Origin] = {}
        self._members: dict[str, tuple[str, ...]] = {}
        """The folded name of any group so far → its latest members."""
        self._new_ids: Mapping[str, str] = {}
        self._index: dict[str, set[int]] | None = None
        """It is built on first use after the class has changed."""

    def change_class(
        self, groups: Mapping[str, tuple[str, ...]], new_ids: Mapping[str, str]
    ) -> None:
        """Take note of the present groups and ids."""
        self._members |= {fold_word(name): members for name, members in groups.items()}
        self._new_ids = new_ids
        self._index = None

    def add_attempt(self, attempt_id: int, origin: Origin) -> None:
        """Add an attempt, or correct its origin."""
        if self._origins.get(attempt_id, origin) != origin:
            self._index = None
        self._origins[attempt_id] = origin
        if self._index is not None:
            for student in self.origin_of(attempt_id).students:
                self._index[student].add(attempt_id)

    def origin_of(self, attempt_id: int) -> Origin:
        """Return who has sent an attempt, in today's terms."""
        return self.update_origin(self._origins[attempt_id])

    def update_origin(self, origin: Origin) -> Origin:
        """Return an origin with the present ids, and with the latest members of its group."""
        if origin.group:
            members = self._members.get(fold_word(origin.group), origin.students)
            origin = origin._replace(students=members)
        return origin.rename_students(self._new_ids)

    def list_attempt_ids(self, students: Iterable[str]) -> list[int]:
        """Return the attempts that any of these students may have sent, oldest first."""
        if self._index is None:
            self._index = defaultdict(set)
            for attempt_id, origin in self._origins.items():
                self.add_attempt(attempt_id, origin)
        ids = (self._new_ids.get(student, student) for student in students)
        return sorted({attempt_id for student in ids for attempt_id in self._index[student]})
