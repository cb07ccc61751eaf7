"""What a results folder records. A fact is never changed or removed, but it can be withdrawn.

The names of the classes and of their fields are the stored format (`encoding`).
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Any, NamedTuple, cast

from k8sedu.homework.marking.results import Change, Result
from k8sedu.homework.record.moments import Moment
from k8sedu.homework.record.senders import Senders
from k8sedu.homework.remarks import Remark
from k8sedu.homework.submissions.origins import Origin
from k8sedu.homework.submissions.owners import Owner
from k8sedu.homework.submissions.students import Student

WHOLE_CLASS = ""
"""The student of a fact that concerns everyone."""
NO_FAULT = Remark("")


@dataclass(frozen=True, kw_only=True)
class Fact:
    """An entry of the record. Two facts are equal if they say the same, whenever they were
    added.
    """

    student: str = WHOLE_CLASS
    number: int = field(default=0, compare=False)
    """The position in the record, counted from 1."""
    at: str = field(default="", compare=False)


# -- the class -------------------------------------------------------------------------------------


class LateRule(NamedTuple):
    """The deadline and the penalty, as in `LatePolicy`, with the dates from the class list."""

    due: Moment | None = None
    zone: str = ""
    per_day: float = 0
    at_least: float = 0
    grace_minutes: int = 0
    is_off: bool = False
    """True after `--due none`, which also removes personal deadlines."""
    listed_deadlines: Mapping[str, Moment | None] = {}
    listed_submission_times: Mapping[str, Moment] = {}


@dataclass(frozen=True, kw_only=True)
class Policy(Fact):
    """Who is graded, and by which rules. The latest policy counts."""

    assignment: str = ""
    edition: str = ""
    published_editions: tuple[str, ...] = ()
    """The editions by which a student who has received one is graded, instead of the class's."""
    students: tuple[str, ...] = ()
    """The rows of the table."""
    class_list: tuple[Student, ...] = ()
    former_ids: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """Student → the ids under which earlier class lists or downloads knew this student."""
    groups: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    download_groups: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The groups that came with the download, even if others count."""
    late_rule: LateRule = field(default_factory=LateRule)
    stored_penalties: tuple[str, ...] = ()
    """The students whose migrated penalty does not follow from the rule. They keep it until the
    next `grade`.
    """
    options: Mapping[str, Any] = field(default_factory=dict)
    """What the next `grade` reuses."""


@dataclass(frozen=True, kw_only=True)
class Release(Fact):
    """The version of k8sedu that grades the class. The latest one counts."""

    version: str = ""
    upgraded_from: str = ""


class Outline(NamedTuple):
    """What the record needs to know about a question."""

    title: str
    max: float
    answer_cells: tuple[str, ...]
    test: str
    """A hash of the tests, and of the instructor's code and files that they use."""


@dataclass(frozen=True, kw_only=True)
class Edition(Fact):
    """A version of the assignment."""

    edition: str
    questions: Mapping[str, Outline]


@dataclass(frozen=True, kw_only=True)
class Copy(Fact):
    """An instructor's notebook or a class list, which is also a file in the results folder."""

    name: str
    digest: str


# -- the students' work ----------------------------------------------------------------------------


@dataclass(frozen=True, kw_only=True)
class Attempt(Fact):
    """Something that a student has submitted. The database has its bytes under its digest."""

    digest: str
    fault: Remark = NO_FAULT
    """Why there is no notebook."""
    damage: str = ""
    """Why the file is not work on this assignment (`marking.refusals`)."""
    submitted: Moment | None = None
    listed_time: Moment | None = field(default=None, compare=False)
    """The submission time from the class list that came with this attempt, as in Moodle."""
    folder: str = ""
    """The download, relative to the results folder; empty for a migrated attempt."""
    file: str = "notebook"
    platform_name: str = ""
    owner: Owner = field(default_factory=Owner)
    remarks: tuple[Remark, ...] = ()
    origin: Origin | None = None
    """Who sent it, which format 1 does not record. `student` is only whom it was filed under."""
    amends: int = field(default=0, compare=False)
    """The number under which this attempt was first recorded, if this fact corrects its details."""

    @property
    def id(self) -> int:
        """Return the number by which graders know the attempt."""
        return self.amends or self.number

    @property
    def time(self) -> Moment | None:
        """Return the submission time according to the platform."""
        return self.submitted or self.listed_time

    @property
    def problem(self) -> str:
        """Return why the attempt cannot be graded, if that is so."""
        return self.fault or self.damage


@dataclass(frozen=True, kw_only=True)
class PlatformRow(Fact):
    """What a platform's table says about a student. It can unsettle a grade, but changes no
    points.
    """

    is_worksheet: bool = False
    """True for Moodle's grading worksheet, in which a missing date means that there is none."""
    has_work: bool = False
    submitted: Moment | None = None
    group: str = ""
    has_own_deadline: bool = False
    deadline: Moment | None = None


@dataclass(frozen=True, kw_only=True)
class Verdict(Fact):
    """What the checks say about a notebook, before any decision or penalty."""

    result: Result
    fault: str = ""
    """The fault of an attempt without a notebook."""
    questions: tuple[str, ...] = ()
    """If only some questions were graded again, their ids."""


@dataclass(frozen=True, kw_only=True)
class EditionFlags(Fact):
    """How a notebook's edition or parameters differ from those of the class."""

    digest: str
    flags: tuple[Remark, ...]


@dataclass(frozen=True, kw_only=True)
class Queued(Fact):
    """`grade` has set out to run a student's checks. The next verdict completes this."""

    is_canceled: bool = False


# -- the graders' work -----------------------------------------------------------------------------


class Matter(StrEnum):
    """What a decision is about."""

    WRITTEN_ANSWER = "written answer"
    OVERRIDE = "override"
    BONUS = "bonus"
    EXTENSION = "extension"
    SUBMISSION_TIME = "submission time"
    AS_IS = "as is"
    """A grade counts as it stands, although a question was not checked or, with a target, is
    gone.
    """
    CONFLICT = "conflict"
    """A grade counts as it stands, despite the conflict that the target identifies."""


class Basis(NamedTuple):
    """What the author of a decision saw."""

    notebook: str = ""
    """The digest of the submission."""
    edition: str = ""
    answer: str = ""
    pictures: str = ""
    """A hash of the answer's pictures, if it has any."""
    test: str = ""
    """A hash of the question's tests, or of a written answer's rubric."""
    max: float = 0
    auto: float | None = None
    """The points from the checks, if the question was checked."""


@dataclass(frozen=True, kw_only=True)
class Decision(Fact):
    """What a person has decided for one student or for the whole class."""

    matter: Matter
    target: str = ""
    """The id of the question or of the written answer."""
    points: float | None = None
    date: Moment | None = None
    why: str = ""
    by: str = field(default="", compare=False)
    basis: Basis = field(default_factory=Basis)
    is_for_group: bool = False
    """True if points for a written answer count for all who share the student's notebook."""
    excluded: tuple[str, ...] = ()
    """The students who did not have this class decision in the results of an earlier release."""

    @property
    def is_shared(self) -> bool:
        """Return True if it is about a notebook, and applies to all for whom that counts."""
        return self.is_for_group or self.matter is Matter.SUBMISSION_TIME


@dataclass(frozen=True, kw_only=True)
class Withdrawal(Fact):
    """A decision or an attempt no longer counts. Withdrawing the withdrawal restores it."""

    withdrawn: int
    why: str = ""
    by: str = ""
    is_automatic: bool = False
    """True if `grade` found that a file was renamed or taken out of its download."""


@dataclass(frozen=True, kw_only=True)
class ImportedRow(Fact):
    """A row that `manual in` has read, so that reading it again changes nothing."""

    target: str
    revision: str
    """The state of the record from which the row was exported. For a table of an earlier release,
    it is the row's mark, and for a row of one's own, it is empty.
    """
    points: float | None
    comment: str


@dataclass(frozen=True, kw_only=True)
class Total(Fact):
    """A student's points after a command. It serves the column `change`, and never a grade."""

    points: float
    has_submitted: bool
    open_answers: tuple[str, ...]
    change: Change | None


def map_new_ids(former_ids: Mapping[str, tuple[str, ...]]) -> dict[str, str]:
    """Return each former id with the student's present one."""
    return {name: student for student, names in former_ids.items() for name in names}


class Facts:
    """The facts of a class, indexed so that one grade takes the same time in a class of any
    size.
    """

    def __init__(self, facts: Iterable[Fact] = ()) -> None:
        self.entries: list[Fact] = []
        self.policy = Policy()
        self.release = Release()
        self.editions: dict[str, Mapping[str, Outline]] = {}
        self.attempts: dict[int, Attempt] = {}
        """The id of each attempt → its latest details."""
        self.withdrawals: dict[int, Withdrawal] = {}
        """The number of each withdrawn fact → its withdrawal."""
        self.class_list: dict[str, Student] = {}
        self.groups: dict[str, tuple[str, ...]] = {}
        """Student → all members of the student's group."""
        self.new_ids: dict[str, str] = {}
        """A student's former id → the present one."""
        self.senders = Senders()
        self._decisions_by_attempt: dict[int, list[Decision]] = defaultdict(list)
        self._attempt_by_decision: dict[int, int] = {}
        self.revision = 0
        """The number of the last decision or withdrawal."""
        self._index: dict[tuple[type[Fact], str], list[Fact]] = defaultdict(list)
        self.add(*facts)

    def add(self, *facts: Fact, at: str = "") -> None:
        """Append facts, and number them. `at` is the time of those that have none yet."""
        for fact in facts:
            number = len(self.entries) + 1
            is_stored = fact.number == number
            entry = fact if is_stored else replace(fact, number=number, at=fact.at or at)
            self.entries.append(entry)
            self._index[type(entry), entry.student].append(entry)
            self._update_lookups(entry)

    def _update_lookups(self, fact: Fact) -> None:
        match fact:
            case Policy():
                self.policy = fact
                self.class_list = {student.id: student for student in fact.class_list}
                groups = [members for members in fact.groups.values() if len(members) > 1]
                self.groups = {student: members for members in groups for student in members}
                self.new_ids = map_new_ids(fact.former_ids)
                self.senders.change_class(fact.groups, self.new_ids)
            case Release():
                self.release = fact
            case Edition():
                self.editions[fact.edition] = fact.questions
            case Attempt():
                self.senders.add_attempt(fact.id, fact.origin or self._guess_origin(fact))
                self.attempts[fact.id] = fact
            case Decision():
                self.revision = fact.number
                if fact.is_shared:
                    self._attach_decision(fact)
            case Withdrawal():
                self.revision = fact.number
                self.withdrawals[fact.withdrawn] = fact
                withdrawn = self.entries[fact.withdrawn - 1]
                if isinstance(withdrawn, Withdrawal):
                    del self.withdrawals[withdrawn.withdrawn]

    def _guess_origin(self, attempt: Attempt) -> Origin:
        """Return who may have sent an attempt. Format 1 files a group's under any member."""
        students = self.team_of(attempt.student)
        if attempt.amends:
            students = (*self.senders.origin_of(attempt.id).students, attempt.student)
        return Origin(tuple(dict.fromkeys(students)), is_certain=len(set(students)) == 1)

    def _attach_decision(self, decision: Decision) -> None:
        """Tie a decision to the attempts that its author saw, so that it moves with them."""
        for attempt_id in self.senders.list_attempt_ids(self.team_of(decision.student)):
            if self.attempts[attempt_id].digest == decision.basis.notebook:
                self._decisions_by_attempt[attempt_id].append(decision)
                self._attempt_by_decision[decision.number] = attempt_id

    def _is_attached(self, decision: Decision) -> bool:
        """Return False if a shared decision applies to its student's present group instead."""
        attempt_id = self._attempt_by_decision.get(decision.number)
        if attempt_id is None:  # it was made before the notebook arrived
            return False
        # In format 1, a time stays with the student. Moving it would change stored points.
        return decision.is_for_group or self.senders.origin_of(attempt_id).is_certain

    @property
    def holds_doubts(self) -> bool:
        """Return False for a class that k8sedu 0.9.0 or earlier has graded. Its stored grades keep
        their points and status, so the rules that came later do not apply to it.
        """
        return bool(self.release.version)

    def attempts_of(self, student: str) -> list[Attempt]:
        """Return all attempts that a student, a teammate or their group has sent, with their latest
        details, in the order in which they were first recorded. This includes withdrawn ones.
        """
        team = self.team_of(student)
        attempts = []
        for attempt_id in self.senders.list_attempt_ids(team):
            attempt = self.attempts[attempt_id]
            # If the sender is unknown, the attempt stays with the student it was filed under.
            is_filed_here = self.new_ids.get(attempt.student, attempt.student) in team
            if is_filed_here or self.senders.origin_of(attempt_id).is_certain:
                attempts.append(attempt)
        return attempts

    def decisions_for(self, student: str) -> list[Decision]:
        """Return a student's own decisions and the shared ones, oldest first, even withdrawn
        ones.
        """
        decisions = [own for own in self.select(Decision, student) if not own.is_shared]
        for attempt in self.attempts_of(student):
            decisions += filter(self._is_attached, self._decisions_by_attempt.get(attempt.id, ()))
        for decision in self.select(Decision, *self.team_of(student)):
            if decision.is_shared and not self._is_attached(decision):
                decisions.append(decision)
        by_number = {decision.number: decision for decision in decisions}
        return [by_number[number] for number in sorted(by_number)]

    def recipients_of(self, attempt: Attempt) -> set[str]:
        """Return the students for whom an attempt of a download can count."""
        origin = self.origin_of(attempt)
        return {member for student in origin.students for member in self.team_of(student)}

    def origin_of(self, attempt: Attempt) -> Origin:
        """Return who has sent an attempt, which need not be recorded yet."""
        if attempt.id:
            return self.senders.origin_of(attempt.id)
        return self.senders.update_origin(attempt.origin or Origin((attempt.student,)))

    def select[FactT: Fact](self, kind: type[FactT], *students: str) -> list[FactT]:
        """Return the facts of one kind about these students, oldest first, even withdrawn ones."""
        facts: list[Fact] = []
        for student in students:
            for name in (student, *self.policy.former_ids.get(student, ())):
                facts += self._index.get((kind, name), ())
        return cast("list[FactT]", sorted(facts, key=lambda fact: fact.number))

    def latest[FactT: Fact](self, kind: type[FactT], student: str) -> FactT | None:
        """Return the newest fact of one kind about a student."""
        return next(reversed(self.select(kind, student)), None)

    def decisions(self, matter: Matter, *students: str) -> list[Decision]:
        """Return the decisions on a matter that nobody has withdrawn, oldest first."""
        return [
            decision
            for decision in self.select(Decision, *students)
            if decision.matter is matter and decision.number not in self.withdrawals
        ]

    def team_of(self, student: str) -> tuple[str, ...]:
        """Return the members of a student's group, or only the student."""
        return self.groups.get(student, (student,))

    def had_submission(self, student: str) -> bool:
        """Return True if a submission has counted for a student after any earlier command."""
        return any(total.has_submitted for total in self.select(Total, student))

    def graded_students(self) -> list[str]:
        """Return everyone who has a verdict, including students who have left the class."""
        return sorted(student for kind, student in self._index if kind is Verdict)

    def unfinished_runs(self, student: str) -> list[str]:
        """Return the times of the runs of `grade` that have not reached this student yet."""
        verdict = self.latest(Verdict, student)
        times: list[str] = []
        for queued in self.select(Queued, student):
            if queued.is_canceled:
                times.clear()
            elif verdict is None or verdict.number < queued.number:
                times.append(queued.at)
        return times
