"""Find out who handed in which notebook, from its file name and its content.

Names are looked up in the class list. Without one, the class consists of the students for whom the
notebooks were created. If a student hands in another student's notebook, it is graded with the
questions in it, and the grade is unsettled.

Left out: detecting who did the work for whom.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.submissions.file_names import FileNames, Reading
from k8sedu.homework.submissions.origins import Origin
from k8sedu.homework.submissions.owners import Owner
from k8sedu.homework.submissions.platforms import Sender
from k8sedu.homework.submissions.students import EVERYONE, Directory, Student, file_name
from k8sedu.text.spelling import fold_word


class SenderMatcher:
    """The students who may have handed in, and how to identify the student who sent a file."""

    def __init__(
        self,
        sent: Iterable[tuple[Sender, Owner]],
        students: Sequence[Student] = (),
        groups: Mapping[str, tuple[str, ...]] | None = None,
        assignment: str = "",
    ) -> None:
        self.senders: dict[str, set[Sender]] = defaultdict(set)
        """Owner → everyone who sent a notebook that was created for this owner."""
        self.accounts: dict[str, set[tuple[str, ...]]] = defaultdict(set)
        """Full name → the Brightspace accounts with this name, which no class list contains."""
        free_form_names = []
        for sender, owner in sent:
            if not sender.platform:
                free_form_names.append(sender.called)
            if sender.platform == "Brightspace":
                self.accounts[sender.called].add(sender.names)
            if _is_named(owner):
                self.senders[owner.student].add(sender._replace(submitted=None, file=""))
        self.is_listed = bool(students)
        self.people = Directory(students or map(Student, self.senders))
        known_count = sum(self.people.find(owner) is not None for owner in self.senders)
        self._has_other_ids = known_count * 2 < len(self.senders)
        """True if the class list does not use the ids for which the notebooks were released."""
        self.file_names = FileNames(students, free_form_names, assignment)
        self.groups = {fold_word(name): members for name, members in (groups or {}).items()}
        self._group_names = {fold_word(name): name for name in groups or {}}

    def student(
        self, by: Sender, owner: Owner, mates: Iterable[Sender] = ()
    ) -> tuple[str, tuple[str, ...]]:
        """Return the student's id, and notes for the grader. The id is empty if the class list has
        no such student.

        `mates` are the students who handed in the notebook together.
        """
        made_for = self.people.find(owner.student) if _is_named(owner) else None
        if origin := self.find_sending_group(by):
            group = origin.students
            if made_for is None or made_for.id in group:
                return file_name(made_for.id if made_for else group[0]), ()
            return file_name(group[0]), _note_other_owner(origin.group, owner)
        by = self._drop_group_id(by)
        reading = self._interpret_names(by)
        submitter = self.people.find(reading.students[0]) if reading.is_sure else None
        if submitter and made_for and self._are_teammates(submitter, made_for, mates):
            return file_name(submitter.id), ()
        if submitter is None and made_for is not None and not self._has_several_senders(owner):
            # The file name identifies no student, so go by the owner in the notebook.
            return file_name(made_for.id), self._note_renamed_file(by, owner, reading)
        submitter = submitter or self._find_id_in_name(by, reading)
        if submitter is None:
            student_id = "" if self.is_listed else self._make_unlisted_id(by)
            return student_id, _note_other_owner(by.called, owner)
        is_own = made_for == submitter or (
            made_for is None and self._has_other_ids and not self._has_several_senders(owner)
        )
        notes = self._note_possible_group(by, submitter)
        if not is_own:
            notes += _note_other_owner(submitter.id, owner)
        return file_name(submitter.id), notes

    def _drop_group_id(self, sender: Sender) -> Sender:
        """Drop a number that is a participant's only by coincidence. Moodle numbers its groups
        separately, and a group may have been renamed since the class list was saved.
        """
        if sender.platform != "Moodle" or not self.groups:
            return sender
        participant = self.people.find(sender.names[0])
        if participant is None or is_moodle_folder_of(participant, sender.called):
            return sender
        return sender._replace(names=(sender.called,))

    def _interpret_names(self, sender: Sender) -> Reading:
        """Return the students whom the sender's names may mean."""
        if not sender.platform and (repository := self.file_names.repository(sender.called)):
            return repository
        matches = [self.people.all_called(name) for name in sender.names]
        # Prefer the first name that matches exactly one student.
        best_match = min(filter(None, matches), key=lambda students: len(students) > 1, default=[])
        reading = Reading(tuple(student.id for student in best_match), len(best_match) == 1)
        if not best_match and sender.platform in ("", "Brightspace"):
            reading = self.file_names.read(sender.called)
        return reading._replace(is_sure=False) if self._has_namesake(sender) else reading

    def _has_namesake(self, sender: Sender) -> bool:
        return len(self.accounts.get(sender.called, ())) > 1

    def _make_unlisted_id(self, sender: Sender) -> str:
        """Return the id of a sender in a class without a class list."""
        return file_name(" ".join(sender.names) if self._has_namesake(sender) else sender.called)

    def find_sending_group(self, sender: Sender) -> Origin | None:
        """Return the group after which Canvas, Moodle or GitHub Classroom named a file. The end of
        a name such as `Team_3` looks like an account number.
        """
        name_with_number = (
            f"{sender.called}{sender.names[0].removeprefix('Canvas ')}"
            if sender.platform == "Canvas"
            else sender.called
        )
        is_repository = not sender.platform and self.people.find(sender.called) is None
        endings = self.file_names.endings(sender.called) if is_repository else ()
        for name in map(fold_word, (sender.called, name_with_number, *endings)):
            if self.groups.get(name):
                return Origin(self.groups[name], self._group_names[name])
        return None

    def _note_possible_group(self, sender: Sender, submitter: Student) -> tuple[str, ...]:
        """Warn if the file may belong to a group. Canvas names such a file after the group, with
        the number of one of its students.
        """
        is_named = (
            sender.platform == "Canvas"
            and sender.called != sender.names[0]
            and bool(fold_word(submitter.name))
        )
        if not is_named or self.groups or submitter in self.people.all_called(sender.called):
            return ()
        note = (
            f"Canvas calls the file {sender.called[:60]!r}, which is not {submitter.name!r}; if it is a"
            " group's, name its students with --groups"
        )
        return (Remark(note, Kind.POSSIBLE_GROUP),)

    def list_possible_senders(self, sender: Sender) -> tuple[str, ...]:
        """Return the ids of all students who may be the sender, if the names do not settle it."""
        reading = self._interpret_names(sender)
        return reading.students if self.is_listed and not reading.is_sure else ()

    def _are_teammates(self, student: Student, other: Student, mates: Iterable[Sender]) -> bool:
        is_mate = any(self.people.find(name) == other for mate in mates for name in mate.names)
        return is_mate or any(
            student.id in members and other.id in members for members in self.groups.values()
        )

    def _find_id_in_name(self, sender: Sender, reading: Reading) -> Student | None:
        """Return the only student on the list whose id is a word of this file name, as in
        `ada_second_try`, unless the other words contradict it.
        """
        if not self.is_listed or len(reading.students) > 1 or self._has_namesake(sender):
            return None
        # A browser adds (1) to a second download, and `collect` stores that as _1_.
        words = filter(None, re.split(r"[_\s()]+", re.sub(r"[(_]\d\d?[)_]$", "", sender.called)))
        matches = {student.id: student for word in words if (student := self.people.find(word))}
        if len(matches) != 1:
            return None
        (student,) = matches.values()
        # `Ada Byron` is another person than Ada Lovelace, whose login is `ada`.
        is_full_name = sender.called.istitle() and " " in sender.called and bool(student.name)
        return None if is_full_name or reading.is_contradicted else student

    def _has_several_senders(self, owner: Owner) -> bool:
        """Return True if several people sent the notebook that was created for this student."""
        return len(self.senders[owner.student]) > 1

    def _note_renamed_file(self, sender: Sender, owner: Owner, reading: Reading) -> tuple[str, ...]:
        names_owner = (
            owner.student.casefold() in sender.called.casefold() and len(reading.students) < 2
        )
        if sender.platform or names_owner:
            return ()
        note = (
            f"the file is called {sender.called[:60]!r}; the notebook was made for"
            f" {owner.student[:60]!r}, and is graded as theirs"
        )
        return (Remark(note, Kind.UNKNOWN_SENDER),)


def is_moodle_folder_of(student: Student, name: str) -> bool:
    """Return True if the name in a folder of Moodle's download is this student's, or anonymous."""
    from k8sedu.homework.submissions.class_rows import PARTICIPANT  # only with a class list

    # An anonymous folder says only "Participant", but the pattern also needs a number.
    is_anonymous = PARTICIPANT.search(f"{name} 1") is not None
    # Older releases of Moodle put the group's name before the student's.
    return is_anonymous or fold_word(name).endswith(fold_word(student.name or student.id))


def _is_named(owner: Owner) -> bool:
    return owner.student not in ("", EVERYONE)


def _note_other_owner(student: str, owner: Owner) -> tuple[str, ...]:
    if not _is_named(owner) or owner.student == student:
        return ()
    note = f"the notebook was made for {owner.student[:60]!r} and submitted by {student!r}"
    return (Remark(note, Kind.OTHER_OWNER),)
