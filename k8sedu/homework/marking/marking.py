"""Mark one submission: run it in the sandbox, judge the results here, and record the points of
every check.

The trusted process has the tests, answers and models, and never runs a line of the student's code.
The sandbox has the student's code and the calls for the tests, and never sees an expected value.
The two exchange only plain JSON values.

Every submission gets a `Result`. Rejected files, cells that fail, calls that never return and
judges that give up are all recorded in it. Only an error in the assignment itself (a test that
fails on its own) is marked as `failed`, for a person to check.

Source: the grader of PrairieLearn (values between processes); `k8sedu.homework.sandbox`.
"""

import json
import threading
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from functools import lru_cache, partial
from pathlib import Path
from typing import Any, NamedTuple

import k8sedu
from k8sedu.homework.answers.given_cells import extract_added_code
from k8sedu.homework.answers.submission import Prepared, require_same_assignment
from k8sedu.homework.answers.written import Written
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import (
    REFERENCE,
    Assignment,
    AssignmentError,
    Question,
    assemble,
)
from k8sedu.homework.assignment.notebook import Notebook, NotebookError
from k8sedu.homework.assignment.seeds import seed as seed_of
from k8sedu.homework.assignment.split import SplitError, checks
from k8sedu.homework.judges.simulation_cache import set_cache_parent
from k8sedu.homework.marking.cell_checks import judged, judged_cell
from k8sedu.homework.marking.copies import flag_copies, has_public_solutions
from k8sedu.homework.marking.doubts import has_wrong_answer
from k8sedu.homework.marking.evidence import Evidence
from k8sedu.homework.marking.examined import Examined, examine, key_of, run_attempts
from k8sedu.homework.marking.late import LatePolicy
from k8sedu.homework.marking.results import (
    CheckResult,
    ManualResult,
    QuestionResult,
    Result,
    as_json,
    from_json,
)
from k8sedu.homework.marking.saved_outputs import flag_saved_passes
from k8sedu.homework.marking.time_spent import estimate_time_spent
from k8sedu.homework.marking.tries import (
    Attempt,
    Choice,
    choose_attempt,
    has_inconsistent_answers,
    rank,
)
from k8sedu.homework.marking.volatile_text import strip_volatile_text
from k8sedu.homework.marking.weak_tests import describe_doubts
from k8sedu.homework.proxies.link import FOR_THE_AUTHOR
from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.homework.sandbox import share_time_limit
from k8sedu.homework.sandbox.causes import NARROW_INTEGERS
from k8sedu.homework.submissions.owners import Owner, is_genuine
from k8sedu.homework.submissions.roster import EVERYONE
from k8sedu.language import using_language
from k8sedu.text.control_characters import escape_controls_in_json

CODE_MAX = 50_000
ESCAPES = ("\\u00", "\\r", "\\b", "\\f")
"""The beginnings of JSON's escape sequences for control characters."""


INVALID_PARAMETERS_FLAG = (
    "the checks do not work with the parameters in the notebook, so it was graded with those that"
    " the assignment generates now"
)
"""Note for the grader if the assignment does not work with a student's parameters."""
INCONSISTENT_ANSWER_FLAG = "the answer to {} is right in one run of the notebook and wrong in another; the right one counts"
"""Note for the grader; see `tries.has_inconsistent_answers`."""

_grading_lock = threading.Lock()
"""The threads of a Dask worker take turns, because they share one sandbox. More processes make
grading faster; more threads do not.
"""


class Settings(NamedTuple):
    """How a class is graded."""

    secret: bytes = b""
    one_for_all: bool = False
    """True if all students have the same parameters, which are generated for the name
    `everyone`.
    """
    policy: LatePolicy = LatePolicy()
    unsandboxed: bool = False
    simulated: Path | None = None
    """Folder of the marks. It also stores the results of simulations, so that equal answers are
    simulated only once.
    """

    def seed(self, assignment: str, student: str) -> int:
        """Return a student's seed."""
        return seed_of(self.secret, assignment, EVERYONE if self.one_for_all else student)


class Task(NamedTuple):
    """One submission with everything needed to mark it, so that any process on any machine can do
    so.
    """

    assignment_name: str
    assignment: bytes
    student: str
    content: bytes | None
    fault: str = ""
    """The reason why the notebook's content is missing."""
    file: str = "notebook"
    submitted: datetime | None = None
    settings: Settings = Settings()
    owner: Owner = Owner()
    """The owner named in the notebook, for whom its questions were generated."""
    remarks: tuple[str, ...] = ()
    """Other things that the grader should check."""
    given: Any = None
    """The parameters that the student was given, if the assignment generates different ones now."""
    setup: str = ""
    """The released cell that generated the student's parameters."""

    @property
    def edition(self) -> str:
        """Return the edition of the assignment by which the submission is graded."""
        return nb.digest_of(self.assignment)[:12]

    @property
    def seed(self) -> int:
        """Return the seed of the notebook's parameters. If it is not genuine, because the cell was
        changed, return the seed that belongs to the student.
        """
        assignment = self.assignment_name.removesuffix(".ipynb")
        # The instructor may have renamed the file.
        names = dict.fromkeys((assignment, self.owner.assignment))
        if self.owner.seed and any(
            is_genuine(self.owner, name, self.settings.secret) for name in names
        ):
            return self.owner.seed
        return self.settings.seed(assignment, self.owner.named or self.student)


def mark_task(task: Task) -> Result:
    """Mark one submission. Each process marks one at a time. No submission can make this function
    raise an error.
    """
    with _grading_lock:
        return _mark_task(task)


def _mark_task(task: Task) -> Result:
    assignment = assembled(task.assignment, task.assignment_name)
    set_cache_parent(None if task.settings.unsandboxed else task.settings.simulated)
    start = time.perf_counter()
    try:
        result = _parse_and_mark(assignment, task)
    except (AssignmentError, SplitError) as error:
        result = _make_empty_result(
            assignment, task, "failed", flags=(f"the assignment has an error: {error}",)
        )
    except Exception as error:
        result = _make_empty_result(
            assignment,
            task,
            "failed",
            flags=(f"the grader failed with {type(error).__name__}: {error}"[:300],),
        )
    flags = (*task.remarks, *map(strip_volatile_text, result.flags))
    submitted_at = task.submitted.isoformat() if task.submitted else ""
    graded_at = datetime.now(UTC).isoformat(timespec="seconds")
    return whole(result)._replace(
        flags=flags,
        submitted=submitted_at,
        graded=graded_at,
        release=k8sedu.__version__,
        late=task.settings.policy.of(task.submitted, student=task.student),
        duration_ms=round((time.perf_counter() - start) * 1000),
    )


def whole(result: Result) -> Result:
    """Return the result without lone surrogates, so that any file can store it, and without control
    characters, so that a student's text cannot act as commands in terminals, tables and pages.
    """
    text = json.dumps(as_json(result), ensure_ascii=False)
    if text.isprintable() and not any(code in text for code in ESCAPES):
        return result
    plain = json.dumps(escape_controls_in_json(json.loads(text)), ensure_ascii=False)
    return from_json(json.loads(nb.replace_lone_surrogates(plain)), result.student)


@lru_cache(maxsize=4)
def assembled(content: bytes, name: str) -> Assignment:
    """Return the assignment in the bytes of its notebook. Each process reads it only once."""
    return assemble(nb.parse(content, name=name), is_copy=True)


def import_models(content: bytes, name: str) -> None:
    """Import the packages that the assignment's own cells use, and let its exams generate their
    inputs. Call this function before a pool forks this process. Otherwise, each copy would spend
    seconds on that.
    """
    with suppress(AssignmentError, SplitError):  # the error is reported for each submission
        assignment = assembled(content, name)
        names = assignment.namespace(student=REFERENCE[0], seed=REFERENCE[1])
        for split in assignment.splits.values():
            if split.live and ".checks(" in split.live.source:
                checks(split, names)


def _parse_and_mark(assignment: Assignment, task: Task) -> Result:
    if task.content is None:
        status = "missing" if kind_of(task.fault) is Kind.NOT_SUBMITTED else "refused"
        return _make_empty_result(assignment, task, status, notes=(task.fault,))
    try:
        notebook = nb.parse(task.content, name=task.file)
        require_same_assignment(assignment, notebook)
    except NotebookError as error:
        return _make_empty_result(assignment, task, "refused", notes=(str(error),))
    mark_notebook = partial(
        mark,
        assignment,
        student=task.student,
        seed=task.seed,
        unsandboxed=task.settings.unsandboxed,
    )
    flags = _flag_foreign_seed(task)
    if task.setup:
        notebook = _replace_setup_cell(assignment, notebook, task.setup)
    try:
        result = mark_notebook(notebook, given=task.given)
    except (AssignmentError, SplitError) as error:
        if task.given is None:
            raise
        message = f"{INVALID_PARAMETERS_FLAG}: {error}"[:300]
        flags = (*flags, Remark(message, Kind.INVALID_PARAMETERS))
        result = mark_notebook(notebook)
    flags = (*flags, *flag_copies(assignment, notebook, result), *_flag_broken_tests(task, result))
    return result._replace(flags=(*result.flags, *flags), given=task.given)


def _flag_broken_tests(task: Task, result: Result) -> Iterator[Remark]:
    """Report each question in which the solution fails the same check as the student."""
    assignment = assembled(task.assignment, task.assignment_name)
    if task.owner.edition == task.edition and has_public_solutions(assignment):
        return  # the course's own solutions are tested, and some take long to run
    for question in filter(has_wrong_answer, result.questions):
        broken_checks = _list_broken_checks(
            task.assignment, task.assignment_name, unsandboxed=task.settings.unsandboxed
        )
        if any(
            (question.id, check.label) in broken_checks for check in question.checks if check.fault
        ):
            text = f"the reference solution fails a check of {question.id}, too; correct that test"
            yield Remark(text, Kind.BROKEN_TEST, [question.id])


@lru_cache(maxsize=4)
def _list_broken_checks(content: bytes, name: str, *, unsandboxed: bool) -> set[tuple[str, str]]:
    """Return the question and the label of each check that the instructor's own solution fails."""
    assignment = assembled(content, name)
    student, seed = REFERENCE
    result = mark(
        assignment, assignment.notebook, student=student, seed=seed, unsandboxed=unsandboxed
    )
    return {
        (question.id, check.label)
        for question in result.questions
        for check in question.checks
        if check.fault and kind_of(check.fault) not in (Kind.UNANSWERED, Kind.NOT_CHECKED)
    }


def _replace_setup_cell(
    assignment: Assignment, submitted: Notebook, released_setup: str
) -> Notebook:
    """Replace the released cell `setup` with the current one, because the released one would count
    as the student's code. Lines that the student added to the cell are kept.
    """
    current_setup = next(
        (cell.source for cell in assignment.notebook.cells if cell.purpose == "setup"), ""
    )
    released_lines = set(released_setup.splitlines())
    cells = list(submitted.cells)
    for index, cell in enumerate(submitted.cells):
        if cell.kind == "code" and released_lines <= set(cell.source.splitlines()):
            student_code = extract_added_code(cell.source, released_setup)
            cells[index] = cell._replace(source=f"{current_setup}\n{student_code}".strip())
    return submitted._replace(cells=tuple(cells))


def _flag_foreign_seed(task: Task) -> tuple[str, ...]:
    """Warn if the student answered different questions, because the notebook is last term's or the
    line with the seed was changed.
    """
    if task.owner.seed in (0, task.seed):
        return ()
    name = (task.owner.named or task.student)[:60]
    problem = (
        "the notebook is from a different release, such as last term's, or its first cell was"
        " changed"
    )
    return (
        Remark(f"{problem}; it was graded with the parameters of {name!r}", Kind.OTHER_EDITION),
    )


def _make_empty_result(
    assignment: Assignment,
    task: Task,
    status: Any,
    *,
    notes: tuple[str, ...] = (),
    flags: tuple[str, ...] = (),
) -> Result:
    """Return a result without answers, in which all points are zero."""
    questions = tuple(
        QuestionResult(question.id, question.title, question.points)
        for question in assignment.questions
    )
    return Result(
        task.student,
        assignment=assignment.name,
        edition=assignment.edition,
        status=status,
        questions=questions,
        notes=notes,
        flags=flags,
        max=assignment.points,
        submission=nb.digest_of(task.content or b""),
        sandboxed=not task.settings.unsandboxed,
    )


def mark(
    assignment: Assignment,
    submitted: Notebook,
    *,
    student: str,
    seed: int,
    unsandboxed: bool = False,
    given: Any = None,
) -> Result:
    """Mark one notebook. Labels, hints and messages are in the assignment's language. `given`
    contains the student's original parameters if the assignment now generates different ones.

    The notebook runs as in Jupyter. If it loses points, it may run again in other ways
    (`run_attempts`), and each question gets all its points from one of these runs (`tries`). Hidden
    checks have no effect on which run a student sees, because that would reveal their result.

    Raises:
        AssignmentError, SplitError: the assignment does not work with this student's parameters.
    """
    with using_language(assignment.language), share_time_limit():
        runs = run_attempts(
            assignment, submitted, student=student, seed=seed, given=given, unsandboxed=unsandboxed
        )
        marked_runs = list(_mark_until_complete(assignment, submitted, runs))
        shown_result = _choose_result_to_show(marked_runs)
        questions = []
        flags = list(shown_result.flags)
        for index, question in enumerate(assignment.questions):
            attempts = [Attempt(result.questions[index], run) for result, run in marked_runs]
            choice = choose_attempt(shown_result.questions[index], attempts)
            questions.append(choice.result)
            flags += _flag_question(assignment, question, choice)
        flags += flag_saved_passes(assignment, submitted, questions)
        if not any(map(has_wrong_answer, questions)):
            # Every notebook of a course with NumPy would have this flag.
            flags = [flag for flag in flags if not flag.endswith(NARROW_INTEGERS)]
        return shown_result._replace(
            student=student, seed=seed, questions=tuple(questions), flags=tuple(flags)
        )


def _mark_until_complete(
    assignment: Assignment, submitted: Notebook, runs: Iterable[Examined]
) -> Iterator[tuple[Result, Examined]]:
    """Mark one run after another, until one has all points and all plots."""
    for run in runs:
        result = _mark_attempt(assignment, submitted, run)
        yield result, run
        if run.has_drawn_all and not any(map(_find_lost_checks, result.questions)):
            return


def _flag_question(assignment: Assignment, question: Question, choice: Choice) -> Iterator[str]:
    """Yield the reasons why a person should look at the points of a question."""
    if has_inconsistent_answers(question, choice.best, choice.eligible):
        yield Remark(INCONSISTENT_ANSWER_FLAG.format(question.id), questions=[question.id])
    doubts = frozenset(
        doubt for doubt in choice.best.examined.doubts if doubt.operation not in FOR_THE_AUTHOR
    )
    for text in describe_doubts(assignment, doubts, [cell.grade_id for cell in question.tests]):
        yield Remark(text, Kind.DIFFERS_AT_HOME, [question.id])


def _choose_result_to_show(attempts: Sequence[tuple[Result, Examined]]) -> Result:
    """Return the run that the student reads about: the first one that leaves nothing visible to
    improve, or else the best. Later runs may exist only because a hidden check failed.
    """
    for result, examined in attempts:
        if (
            not any(question.shows_fault for question in result.questions)
            and examined.has_drawn_all
        ):
            return result
    best_result, _ = max(attempts, key=_rank_run)
    return best_result


def _rank_run(run: tuple[Result, Examined]) -> tuple[tuple[float, int], int, bool, bool]:
    """Return the key by which runs are compared. It ignores the hidden checks."""
    result, examined = run
    return (
        rank(result.questions),
        examined.drawn,
        not examined.was_cut,
        examined.prepared.is_for_ipython,
    )


def _find_lost_checks(question: QuestionResult) -> list[CheckResult]:
    return [check for check in question.checks if check.points < check.max]


def _find_last_checked_cell(prepared: Prepared, *questions: Question) -> int:
    """Return the last cell after which the checks of these questions run, or -1."""
    tests = {cell.grade_id for question in questions for cell in question.tests}
    return max(
        (position for (test, _), position in prepared.after.items() if test in tests), default=-1
    )


def _mark_attempt(assignment: Assignment, submitted: Notebook, examined: Examined) -> Result:
    prepared = examined.prepared
    evidence = examined.evidence
    seconds_by_question = estimate_time_spent(
        submitted.data,
        {
            cell.grade_id: question.id
            for question in assignment.questions
            for cell in question.cells
        },
    )
    questions = tuple(
        _mark_question(question, assignment, examined)._replace(
            spent_s=seconds_by_question.get(question.id, 0)
        )
        for question in assignment.questions
    )
    cell_notes = map(strip_volatile_text, _select_cell_notes(assignment, examined, questions))
    notes = (*prepared.notes, *cell_notes, *evidence.notes)
    code = tuple((name, source[:CODE_MAX]) for name, source in prepared.code)
    as_typed = tuple((name, text[:CODE_MAX]) for name, text in prepared.as_typed)
    return Result(
        student="",
        assignment=assignment.name,
        edition=assignment.edition,
        status="graded",
        questions=questions,
        notes=notes,
        flags=(*prepared.flags, *evidence.flags),
        submission=submitted.digest,
        sandboxed=evidence.sandboxed,
        max=assignment.points,
        code=code,
        language=assignment.language,
        as_typed=as_typed,
    )


def _select_cell_notes(
    assignment: Assignment, examined: Examined, questions: Iterable[QuestionResult]
) -> Iterator[str]:
    """Yield the notes on cells that failed, if a visible check below them fails, if a question
    below them has only hidden checks, or if they should have drawn a plot. The results of hidden
    checks have no effect, because a note would reveal them.
    """
    failing_ids = {
        question.id
        for question in questions
        if question.shows_fault or all(check.hidden for check in question.checks)
    }
    last_cell = _find_last_checked_cell(
        examined.prepared,
        *(candidate for candidate in assignment.questions if candidate.id in failing_ids),
    )
    plots = examined.prepared.plots.values()
    yield from (
        note
        for index, note in examined.evidence.cell_notes
        if index <= last_cell or any(start <= index <= end for start, end in plots)
    )


def _mark_question(
    question: Question, assignment: Assignment, examined: Examined
) -> QuestionResult:
    judged_cells = {
        cell.grade_id: judged_cell(examined.asked[cell.grade_id], cell.points, examined.found)
        for cell in question.tests
    }
    results = tuple(check for cell_results in judged_cells.values() for check in cell_results)
    manual = tuple(_collect_manual_answer(assignment, cell, examined) for cell in question.manual)
    tests = tuple(
        (name, round(sum(check.points for check in cell_results), 2))
        for name, cell_results in judged_cells.items()
    )
    return QuestionResult(
        question.id, question.title, max=question.points, checks=results, manual=manual, tests=tests
    )


def _collect_manual_answer(
    assignment: Assignment, cell: nb.Cell, examined: Examined
) -> ManualResult:
    """Return an answer for a person to grade. If the student has not written anything, the answer
    already has zero points.
    """
    answer = examined.prepared.manual.get(cell.grade_id, Written(""))
    rubric = tuple((item.points, item.says) for item in assignment.rubric(cell))
    points = None if answer.text else 0.0
    return ManualResult(
        cell.grade_id,
        cell.points,
        answer.text[:CODE_MAX],
        points,
        rubric=rubric,
        pictures=answer.pictures or examined.evidence.pictures.get(cell.grade_id, ()),
        is_code=cell.kind == "code",
    )


__all__ = [
    "Evidence",
    "Examined",
    "Settings",
    "Task",
    "assembled",
    "examine",
    "judged",
    "key_of",
    "mark",
    "mark_task",
]
