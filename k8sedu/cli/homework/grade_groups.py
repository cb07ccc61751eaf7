"""How `k8sedu homework grade` learns the groups, and who has sent what.

A table that is passed as `--groups` replaces the saved groups. A download or Moodle's worksheet
only adds groups that are new.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from k8sedu.cli.output import note
from k8sedu.homework.marking.unfinished import format_students
from k8sedu.homework.record import membership
from k8sedu.homework.record.membership import FormerIds, Groups
from k8sedu.homework.record.store import Store
from k8sedu.homework.submissions.folder_entries import Entry
from k8sedu.homework.submissions.origins import name_team
from k8sedu.homework.submissions.roster import Submission
from k8sedu.homework.submissions.senders import list_by_sender
from k8sedu.homework.submissions.students import Student
from k8sedu.text.spelling import fold_word


class Matched(NamedTuple):
    """The submissions of a download, and the groups that share them."""

    submissions: Sequence[Submission]
    groups: Groups
    download_groups: Groups

    def list_students(self) -> tuple[str, ...]:
        """Return everyone who has sent something or belongs to a group."""
        senders = (name for submission in self.submissions for name in submission.sent_by.students)
        members = (name for team in self.groups.values() if len(team) > 1 for name in team)
        return tuple(sorted({*senders, *members}))


def match_download(
    store: Store,
    entries: Sequence[Entry],
    assignment: str,
    *,
    class_list: Sequence[Student],
    former_ids: FormerIds,
    collected_groups: Groups,
    table: Path | None,
) -> Matched:
    """Return who has sent the entries, and the groups that count from now on."""
    students = membership.list_possible_senders(store.facts, class_list, former_ids)
    earlier_groups = membership.list_earlier_groups(store.facts, former_ids)
    groups = membership.rename_members(store.groups, former_ids)
    if table:
        from k8sedu.homework.marking.groups import read_groups  # it loads the table readers

        groups = read_groups(table, students, note=note)
    fixed_students = {name for members in groups.values() for name in members} if table else set()

    def add_groups(present: Groups, offered: Groups) -> Groups:
        free = {name: team for name, team in offered.items() if fixed_students.isdisjoint(team)}
        return membership.update_groups(present, free, earlier_groups)

    collected_groups = membership.rename_members(collected_groups, former_ids)
    names = [*groups, *collected_groups, *(entry.sender.called for entry in entries)]
    listed_groups = _list_worksheet_groups(class_list, names)
    groups = add_groups(add_groups(groups, collected_groups), listed_groups)
    submissions = list_by_sender(
        entries, assignment, students, groups, earlier_groups=dict(earlier_groups)
    )
    teams = {name_team(work.group): work.group for work in submissions if work.group}
    groups = add_groups(groups, teams)
    if not table:
        _note_other_groups(groups, {**collected_groups, **teams})
    return Matched(submissions, groups, {**listed_groups, **collected_groups, **teams})


def _list_worksheet_groups(class_list: Sequence[Student], names: Sequence[str]) -> Groups:
    """Return the groups in Moodle's worksheet that have one of these names. The others may be no
    real groups: Moodle puts all remaining students into a default group.
    """
    folded_names = set(map(fold_word, names))
    groups: dict[str, tuple[str, ...]] = {}
    for student in class_list:
        if student.group and fold_word(student.group) in folded_names:
            groups[student.group] = (*groups.get(student.group, ()), student.id)
    return groups


def _note_other_groups(groups: Groups, download_groups: Mapping[str, tuple[str, ...]]) -> None:
    teams = set(map(frozenset, groups.values()))
    replaced = [team for team in download_groups.values() if frozenset(team) not in teams]
    if students := {name for team in replaced for name in team}:
        note(
            f"the groups of {format_students(students)} were changed after this download was"
            " collected, and the change still counts; use --groups to set others"
        )
