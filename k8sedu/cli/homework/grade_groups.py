"""How `k8sedu homework grade` learns the groups, and who has sent what.

A table that is passed as `--groups` replaces the saved groups. A download or Moodle's worksheet
only adds groups that are new.
"""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from k8sedu.cli.output import note
from k8sedu.homework.marking.refusals import Screen
from k8sedu.homework.marking.unfinished import format_students
from k8sedu.homework.record import membership
from k8sedu.homework.record.membership import FormerIds, Groups
from k8sedu.homework.record.store import Store
from k8sedu.homework.submissions.folder_entries import Entry
from k8sedu.homework.submissions.notes import Notes
from k8sedu.homework.submissions.platforms import GRADESCOPE_FOLDER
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
    screen: Screen,
    *,
    class_list: Sequence[Student],
    former_ids: FormerIds,
    notes: Notes,
    table: Path | None,
) -> Matched:
    """Return who has sent the entries, and the groups that count from now on."""
    students = membership.list_possible_senders(store.facts, class_list, former_ids)
    earlier_groups = membership.list_earlier_groups(store.facts, former_ids)
    groups = membership.rename_members(store.groups, former_ids)
    collected_groups = membership.rename_members(notes.groups, former_ids)
    if table:
        from k8sedu.homework.marking.groups import read_groups  # it loads the table readers

        groups = read_groups(table, students, note=note)
    elif membership.is_new_grouping(store.facts, collected_groups, notes.grouped_at):
        groups = membership.update_groups(groups, collected_groups, earlier_groups=())
    fixed_students = {name for members in groups.values() for name in members} if table else set()

    def add_groups(present: Groups, offered: Groups) -> Groups:
        free = {name: team for name, team in offered.items() if fixed_students.isdisjoint(team)}
        return membership.update_groups(present, free, earlier_groups)

    names = [*groups, *collected_groups, *(entry.sender.called for entry in entries)]
    listed_groups = _list_worksheet_groups(class_list, names, groups)
    groups = add_groups(add_groups(groups, collected_groups), listed_groups)
    submissions = list_by_sender(
        entries,
        screen.assignment.name,
        students,
        groups,
        is_wrong=screen.refuses,
        earlier_groups=dict(earlier_groups),
    )
    teams = _list_gradescope_groups(submissions, groups)
    groups = add_groups(groups, teams)
    if not table:
        _note_other_groups(groups, {**collected_groups, **teams})
    return Matched(submissions, groups, {**listed_groups, **collected_groups, **teams})


def _list_worksheet_groups(
    class_list: Sequence[Student], names: Sequence[str], known_groups: Groups
) -> Groups:
    """Return the groups in Moodle's worksheet that have one of these names, or the members of a
    known group. Another one may be the default group, where Moodle puts all remaining students.
    """
    groups: dict[str, tuple[str, ...]] = {}
    for student in class_list:
        if student.group:
            groups[student.group] = (*groups.get(student.group, ()), student.id)
    folded_names = set(map(fold_word, names))
    teams = set(map(frozenset, known_groups.values()))
    return {
        name: members
        for name, members in groups.items()
        if fold_word(name) in folded_names or frozenset(members) in teams
    }


def _list_gradescope_groups(submissions: Sequence[Submission], known_groups: Groups) -> Groups:
    """Return the joint senders of each submission, and the students who have left such a group."""
    grouped_students = {
        student
        for name, members in known_groups.items()
        if GRADESCOPE_FOLDER.fullmatch(name)
        for student in members
    }
    return {
        work.sent: work.sent_by.students
        for work in submissions
        if work.group
        or (work.student in grouped_students and GRADESCOPE_FOLDER.fullmatch(work.sent))
    }


def _note_other_groups(groups: Groups, download_groups: Mapping[str, tuple[str, ...]]) -> None:
    teams = set(map(frozenset, groups.values()))
    replaced = [team for team in download_groups.values() if frozenset(team) not in teams]
    if students := {name for team in replaced for name in team}:
        note(
            f"this download has earlier groups for {format_students(students)}, which do not count;"
            " to go back to them, use --groups"
        )
