"""The result of one submission, as the table, the feedback and the exports need it.

A result has every check with its message, the written answers, the seed, and whether the sandbox
was used. `marking` returns it with only the automatic points, and `record.grades` adds the graders'
decisions and the late penalty.
"""

from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any, Literal, NamedTuple

import k8sedu
from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.check_data import Data, dump_check_data, load_check_data
from k8sedu.homework.assignment.released_by import is_this_release
from k8sedu.homework.marking.older_remarks import infer_kind
from k8sedu.homework.remarks import Kind, Remark, kind_of, questions_of

FORMAT = "k8sedu homework result 1"

type Status = Literal["graded", "refused", "missing", "failed", "waiting"]
"""The submission was graded; the file is not a valid submission; nothing was submitted; the grader
itself failed; or `grade` has not run the submission yet.
"""


class ResultError(K8sEduError, ValueError):
    """A results file that cannot be read."""


class CheckResult(NamedTuple):
    """The result of one check: the points, and the fault if the check failed."""

    label: str
    hidden: bool
    points: float
    max: float
    fault: str = ""
    hint: str = ""
    answer: str = ""
    """The call, as written in the test, such as `legal(…)`."""
    value: Any = None
    """The value that the student's code returned, if any."""
    data: tuple[Data, ...] = ()
    """Data shown next to the fault."""

    @property
    def holds(self) -> bool:
        """Return True if the check passed."""
        return not self.fault

    @property
    def is_right(self) -> bool:
        """Return True if the answer is right, even if other checks have taken its points."""
        return self.holds or kind_of(self.fault) is Kind.UNEARNED


DRAWN_PICTURE = "drawn-"
"""The prefix of the names of pictures that the grader drew by running a student's code."""


class ManualResult(NamedTuple):
    """An answer that is graded by hand. The answer has no points until a person sets them."""

    id: str
    max: float
    answer: str
    points: float | None = None
    comment: str = ""
    rubric: tuple[tuple[float, str], ...] = ()
    pictures: tuple[tuple[str, str], ...] = ()
    """The student's drawings, as (name, content in base64)."""
    before: str = ""
    """The points set for an earlier version of the text, to help the person who grades this one."""
    is_code: bool = False
    """True if the answer is code, such as a plot."""

    @property
    def handed_in(self) -> tuple[tuple[str, str], ...]:
        """Return the pictures that the notebook contained. Drawing a plot again may change a few of
        its pixels.
        """
        return tuple(
            picture for picture in self.pictures if not picture[0].startswith(DRAWN_PICTURE)
        )


class HandMark(NamedTuple):
    """Points set by a person, with the reason: a replacement for a question's points, or a
    bonus.
    """

    points: float
    why: str
    by: str = ""
    at: str = ""


class QuestionResult(NamedTuple):
    """One student's result for one question."""

    id: str
    title: str
    max: float
    checks: tuple[CheckResult, ...] = ()
    manual: tuple[ManualResult, ...] = ()
    tests: tuple[tuple[str, float], ...] = ()
    """(grade_id, points) of each test cell."""
    hand: HandMark | None = None
    """Points that a person has set for the whole question; they replace all others."""
    spent_s: int = 0
    """Time in seconds that the student worked on the question, if the notebook recorded times."""

    @property
    def auto(self) -> float:
        """Return the points from the checks."""
        return round(sum(check.points for check in self.checks), 2)

    @property
    def is_checked(self) -> bool:
        """Return False if the grader could not finish a check, through no fault of the answer."""
        return all(kind_of(check.fault) is not Kind.NOT_CHECKED for check in self.checks)

    @property
    def shows_fault(self) -> bool:
        """Return True if the answer to a visible check is wrong."""
        return not all(check.is_right for check in self.checks if not check.hidden)

    @property
    def by_hand(self) -> float:
        """Return the points that graders have added or deducted so far."""
        if self.hand:
            return round(self.hand.points - self.auto, 2)
        return sum(manual.points or 0 for manual in self.manual)

    @property
    def points(self) -> float:
        """Return the points from the checks and from graders."""
        return round(self.auto + self.by_hand, 2)


class Change(NamedTuple):
    """A student's points before and after a command changed them, and the time at which the command
    started.
    """

    before: float
    after: float
    at: str

    def __str__(self) -> str:
        return f"{self.after:g} instead of {self.before:g}"


NO_DEADLINE = "none"


class Late(NamedTuple):
    """The delay of a late submission, and the fraction of the points that remains."""

    seconds: int = 0
    factor: float = 1


class Result(NamedTuple):
    """One submission, graded."""

    student: str
    assignment: str
    edition: str
    status: Status
    questions: tuple[QuestionResult, ...] = ()
    notes: tuple[str, ...] = ()
    """Feedback about the submission as a whole."""
    flags: tuple[str, ...] = ()
    """Notes that only the grader sees, for example about an attempt to cheat that the sandbox
    stopped, or about a notebook that belongs to another student.
    """
    seed: int = 0
    submission: str = ""
    """SHA-256 hash of the submitted file."""
    submitted: str = ""
    graded: str = ""
    sandboxed: bool = True
    late: Late = Late()
    max: float = 0
    duration_ms: int = 0
    code: tuple[tuple[str, str], ...] = ()
    """The answers' code, by grade_id: for feedback and for comparing submissions."""
    language: str = "en"
    """The language of labels, hints and faults."""
    bonus: HandMark | None = None
    """Extra points, which a late penalty does not reduce; a negative number is a deduction."""
    group: tuple[str, ...] = ()
    """All students in the group that shares the submission, if the student belongs to a group."""
    sent: str = ""
    """The submission's name on the learning platform."""
    due: str = ""
    """The deadline, in the class's time zone, like `submitted`. The value is `none` if the class
    has a deadline but this student does not.
    """
    change: Change | None = None
    """The last change of the points."""
    given: Any = None
    """The parameters that the student was given, if the assignment now generates different ones."""
    until: str = ""
    """The last deadline of the class, if it has not passed. Until then, feedback contains nothing
    about hidden checks. This field is set when feedback is written.
    """
    as_typed: tuple[tuple[str, str], ...] = ()
    """The original text of the answers that `code` has in a converted form, by grade_id."""
    class_marks: tuple[str, ...] = ()
    """The names in `changes` that come from a decision for the whole class."""
    own_bonus: HandMark | None = None
    """If `bonus` is the sum of the class's bonus and a personal one, the personal one."""
    unsettled: tuple[str, ...] = ()
    """Why the grade is not final and is not exported, if that is so."""
    release: str = k8sedu.__version__
    """The version of k8sedu that ran the checks; empty if that is not recorded."""

    @property
    def is_reproducible(self) -> bool:
        """Return True if this k8sedu may run the assignment's code to illustrate the result."""
        return is_this_release(self.release)

    @property
    def raw(self) -> float:
        """Return all points before the late penalty."""
        return round(sum(question.points for question in self.questions), 2)

    @property
    def points(self) -> float:
        """Return the final points."""
        return max(round(self.raw * self.late.factor + self.extra, 2), 0.0)

    @property
    def deadline(self) -> datetime | None:
        """Return the student's deadline, or None if there is no deadline."""
        return None if self.due in ("", NO_DEADLINE) else datetime.fromisoformat(self.due)

    @property
    def extra(self) -> float:
        """Return the points of the bonus."""
        return self.bonus.points if self.bonus else 0.0

    @property
    def open(self) -> tuple[str, ...]:
        """Return the answers that a person still has to grade."""
        waiting = (question for question in self.questions if question.hand is None)
        return tuple(
            manual.id for question in waiting for manual in question.manual if manual.points is None
        )

    @property
    def changes(self) -> dict[str, HandMark]:
        """Return the marks that a person has set: the questions' names and `bonus`, each with the
        points and the reason.
        """
        marks = {question.id: question.hand for question in self.questions if question.hand}
        return marks | ({BONUS: self.bonus} if self.bonus else {})

    @property
    def own_changes(self) -> dict[str, HandMark]:
        """Return the part of `changes` that was decided for this student alone."""
        marks = {name: mark for name, mark in self.changes.items() if name not in self.class_marks}
        return marks | ({BONUS: self.own_bonus} if self.own_bonus else {})


BONUS = "bonus"
"""Used instead of a question's name for extra points."""


def as_json(result: Result) -> dict[str, Any]:
    """Return a result as JSON data."""
    data = result._asdict()
    data["questions"] = [_dump_question(question) for question in result.questions]
    data["flag_kinds"] = [kind_of(flag) for flag in result.flags]
    if any(map(questions_of, result.flags)):  # earlier releases have no such flags
        data["flag_questions"] = [questions_of(flag) for flag in result.flags]
    data["late"] = result.late._asdict()
    data["bonus"] = result.bonus and result.bonus._asdict()
    data["own_bonus"] = result.own_bonus and result.own_bonus._asdict()
    data["change"] = result.change and result.change._asdict()
    if not result.release:  # the class's own release must still read it
        del data["release"]
    return data


def _dump_question(question: QuestionResult) -> dict[str, Any]:
    data = question._asdict()
    data["checks"] = [_dump_check(check) for check in question.checks]
    data["manual"] = [answer._asdict() for answer in question.manual]
    data["hand"] = question.hand and question.hand._asdict()
    return data


def _dump_check(check: CheckResult) -> dict[str, Any]:
    return check._asdict() | {"data": dump_check_data(check.data), "kind": kind_of(check.fault)}


def from_json(data: Mapping[str, Any], where: str) -> Result:
    """Return the result in JSON data.

    Raises:
        ResultError: the data is not a result.
    """
    try:
        fields = dict(data)
        flag_kinds = fields.pop("flag_kinds", [""] * len(fields["flags"]))
        flag_questions = fields.pop("flag_questions", [()] * len(fields["flags"]))
        fields["questions"] = tuple(_load_question(question) for question in fields["questions"])
        fields["code"] = tuple((str(name), str(text)) for name, text in fields["code"])
        fields["late"] = Late(**fields["late"])
        fields["notes"] = tuple(fields["notes"])
        fields["flags"] = tuple(
            map(_load_remark, fields["flags"], flag_kinds, flag_questions, strict=False)
        )
        # The results of earlier releases may lack the remaining fields.
        fields.setdefault("release", "")
        fields["as_typed"] = _to_pairs(fields.get("as_typed", ()))
        fields["bonus"] = _load_override(fields.get("bonus"))
        fields["change"] = Change(**fields["change"]) if fields.get("change") else None
        fields["own_bonus"] = _load_override(fields.get("own_bonus"))
        for key in ("class_marks", "unsettled", "group"):
            fields[key] = tuple(fields.get(key, ()))
        return Result(**fields)
    except (KeyError, TypeError, ValueError) as error:
        raise ResultError(
            f"{where} has a missing or duplicate field ({error}), expected a result written by"
            " grade"
        ) from None


def _load_question(data: Mapping[str, Any]) -> QuestionResult:
    checks = tuple(map(_load_check, data["checks"]))
    manual = tuple(map(_load_manual_answer, data["manual"]))
    restored_fields = {
        "checks": checks,
        "manual": manual,
        "tests": _to_pairs(data["tests"]),
        "hand": _load_override(data.get("hand")),
    }
    return QuestionResult(**{**data, **restored_fields})


def _load_manual_answer(data: Mapping[str, Any]) -> ManualResult:
    fields = {**data}
    fields["rubric"] = _to_pairs(data.get("rubric", ()))
    fields["pictures"] = _to_pairs(data.get("pictures", ()))
    return ManualResult(**fields)


def _load_check(data: Mapping[str, Any]) -> CheckResult:
    fields = dict(data)
    fields["fault"] = _load_remark(fields.get("fault", ""), fields.pop("kind", ""))
    fields["data"] = load_check_data(fields.get("data", ()))
    return CheckResult(**fields)


def _load_remark(text: str, kind: str, questions: Iterable[str] = ()) -> str:
    return text and Remark(text, Kind(kind) if kind else infer_kind(text), questions)


def _load_override(data: Mapping[str, Any] | None) -> HandMark | None:
    return HandMark(**data) if data else None


def _to_pairs(items: Iterable[Any]) -> tuple[tuple[Any, Any], ...]:
    return tuple((first, second) for first, second in items)
