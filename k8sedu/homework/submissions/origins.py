"""Who has sent a submission. Groups can be corrected later, and the work must then follow its
sender.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.text.spelling import fold_word


class Origin(NamedTuple):
    """One student, several students who have submitted together, or a group."""

    students: tuple[str, ...]
    """The senders, or the group's members at that time."""
    group: str = ""
    """The group's name, if the submission is named after it."""
    is_certain: bool = True
    """False if the sender is one of these students or their group, because the stored data does
    not say which.
    """

    def rename_students(self, new_ids: Mapping[str, str]) -> Origin:
        """Return the origin with the ids of a later class list."""
        return self._replace(students=tuple(new_ids.get(name, name) for name in self.students))

    def overlaps(self, other: Origin) -> bool:
        """Return True if both may describe the same sender.

        >>> red = Origin(("ada", "bob"), "red")
        >>> red.overlaps(Origin(("bob",))), red.overlaps(Origin(("bob", "cy"), "blue"))
        (True, False)
        """
        if self.group and other.group:
            return fold_word(self.group) == fold_word(other.group)
        return not set(self.students).isdisjoint(other.students)


def name_team(members: tuple[str, ...]) -> str:
    """Return a name for a group that has none."""
    return f"group of {members[0]}"
