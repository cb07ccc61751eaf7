"""Keep track of who has sent each attempt, while groups and students' ids change."""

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
        self._new_names: dict[str, str] = {}
        """The folded name of a group that was renamed → its present name."""
        self._groups: Mapping[str, tuple[str, ...]] = {}
        self._new_ids: Mapping[str, str] = {}
        self._index: dict[str, set[int]] | None = None
        """It is built on first use after the class has changed."""

    def change_class(
        self, groups: Mapping[str, tuple[str, ...]], new_ids: Mapping[str, str]
    ) -> None:
        """Take note of the present groups and ids."""
        self._follow_renamed_groups(groups)
        self._groups = groups
        self._members |= {fold_word(name): members for name, members in groups.items()}
        self._new_ids = new_ids
        self._index = None

    def _follow_renamed_groups(self, groups: Mapping[str, tuple[str, ...]]) -> None:
        """A group was renamed if its name is gone, and a new name has exactly its members."""
        new_groups = {
            frozenset(members): name for name, members in groups.items() if name not in self._groups
        }
        renamed = {
            fold_word(name): new_groups[frozenset(members)]
            for name, members in self._groups.items()
            if name not in groups and frozenset(members) in new_groups
        }
        for old_name, name in self._new_names.items():
            self._new_names[old_name] = renamed.get(fold_word(name), name)
        self._new_names |= renamed
        for name in groups:
            self._new_names.pop(fold_word(name), None)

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
        """Return an origin with the present ids, and its group's latest name and members."""
        if origin.group:
            name = self._new_names.get(fold_word(origin.group), origin.group)
            origin = Origin(self._members.get(fold_word(name), origin.students), name)
        return origin.rename_students(self._new_ids)

    def list_attempt_ids(self, students: Iterable[str]) -> list[int]:
        """Return the attempts that any of these students may have sent, oldest first."""
        if self._index is None:
            self._index = defaultdict(set)
            for attempt_id, origin in self._origins.items():
                self.add_attempt(attempt_id, origin)
        ids = (self._new_ids.get(student, student) for student in students)
        return sorted({attempt_id for student in ids for attempt_id in self._index[student]})
