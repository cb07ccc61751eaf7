"""Try an assignment on simulated students before it reaches real ones.

There are five kinds of students, each with the parameters of many seeds. The first hands in the
reference solutions and must not lose points. The second hands in the empty notebook. The third
hands in functions that ignore their arguments and always return the luckiest value. The fourth has
copied. The fifth has misconceptions, which must cost points. These are in a file next to the
notebook, `raft_misconceptions.py` for `raft.ipynb`, in a table `MISCONCEPTIONS`: misconception →
(the resulting answers, the checks that they fail with their points). A table `ALTERNATIVES` has
other right answers, which must not cost points. Each answer must get the same verdict with every
seed (see `sweep`). In the code, a *belief* is an entry of either table.

A student who copies hands in the reference answers for a different student. A real student might
change the names but keep the numbers. To simulate that, add a table `COPIED`: grade_id → an answer
that can also use `other`, the `given` of the other student.

The notebook of the first student also shows mistakes that the author of the assignment does not
notice (see `mistakes`).
"""

import re
import runpy
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Executor
from functools import lru_cache, partial
from pathlib import Path
from statistics import mean, pstdev
from typing import Any, NamedTuple

from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import (
    REFERENCE,
    Assignment,
    AssignmentError,
    given_of,
)
from k8sedu.homework.assignment.judging import shown
from k8sedu.homework.assignment.notebook import Cell
from k8sedu.homework.assignment.split import SplitError, bound_names, checks
from k8sedu.homework.marking import reference
from k8sedu.homework.marking.cell_checks import judged_cell
from k8sedu.homework.marking.evidence import CallResult, has_sandbox
from k8sedu.homework.marking.examined import Examined, examine, key_of
from k8sedu.homework.marking.marking import (
    assembled,
    mark,
)
from k8sedu.homework.marking.weak_tests import describe_doubts
from k8sedu.homework.reports import mistakes, sweep
from k8sedu.homework.reports.mistakes import Mistake
from k8sedu.homework.reports.release import list_released_files, make_student_notebook, write_values
from k8sedu.homework.reports.student_functions import StudentFunctions
from k8sedu.host.processes import pool, processors
from k8sedu.language import inflect, using_language

SEEDS = range(50)
EMPTY_NOTEBOOK_INTERVAL = 10
"""One of every `EMPTY_NOTEBOOK_INTERVAL` seeds is used to test the empty notebook."""
SHARE_MAX = 1 / 20
"""A function that always returns the same value, or a copied answer, may not earn more than this
share of the points.
"""
COPIER_INTERVAL = 2
"""One of every `COPIER_INTERVAL` seeds is used for a student who copies. A single copy may be
lucky, so the check uses all of them together.
"""
CHUNK = COPIER_INTERVAL + 1
"""Number of consecutive students that one process tests, because a student who copies needs the
answers of the next one.
"""
COMMON_CONSTANTS: tuple[Any, ...] = (True, False, None, 0, 1, "", [], {})
"""Values that a function may return if its author has given up."""
_NO_ANSWER = CallResult(fault="-")

type Misconception = tuple[Mapping[str, str], Mapping[str, float]]
"""grade_id → answer, and label of a check → the points that it costs."""


class Student(NamedTuple):
    """A simulated student: the seed, and at most one misconception for each question; without any,
    it represents the first three kinds.
    """

    seed: int
    beliefs: tuple[str, ...] = ()
    copies: bool = False
    """True if the student copies from the next student."""


class TrialFindings(NamedTuple):
    """The mistakes in an assignment that one simulated student has found."""

    faults: tuple[Mistake, ...] = ()
    copied: Mapping[str, float] | None = None
    """Question → the share of all points that another student's answer earned there; None if the
    student did not copy.
    """
    earned: tuple[sweep.Earned, ...] = ()
    """The points of the student's answers."""


def wrong_answers(path: Path) -> dict[str, Any]:
    """Return all names in the file of misconceptions next to an instructor's notebook; none if the
    file does not exist.
    """
    folder = path.parent.parent if path.parent.name == "zh" else path.parent
    file = folder / f"{path.stem}_misconceptions.py"
    return runpy.run_path(str(file)) if file.is_file() else {}


def misconceptions(answers: Mapping[str, Any], name: str) -> dict[str, Misconception]:
    """Return the tables `MISCONCEPTIONS` and `ALTERNATIVES` from an assignment's file as one. An
    alternative fails no checks. Both tables are optional.

    Raises:
        AssignmentError: one of them is not a table, or both use the same name.
    """
    wrong_table = _read_table(
        answers, name, "MISCONCEPTIONS", "misconception → (answers, failed checks)"
    )
    alternatives = _read_table(answers, name, "ALTERNATIVES", "name → {grade_id: answer}")
    for key, alternative in alternatives.items():
        if key in wrong_table:
            raise AssignmentError(f"{key!r} is in both MISCONCEPTIONS and ALTERNATIVES of {name}")
        if not isinstance(alternative, dict):
            raise AssignmentError(
                f"the alternative {key!r} of {name} is {shown(alternative)}, expected {{grade_id: answer}}"
            )
    return wrong_table | {key: (alternative, {}) for key, alternative in alternatives.items()}


def _read_table(answers: Mapping[str, Any], name: str, table: str, form: str) -> dict[str, Any]:
    entries = answers.get(table, {})
    if not isinstance(entries, dict):
        raise AssignmentError(f"the {table} of {name} are {shown(entries)}, expected {form}")
    return entries


def reads_the_seed(assignment: Assignment) -> bool:
    """Return False if no code names a student's parameters, apart from the line that sets them."""
    code = "\n".join(cell.source for cell in assignment.notebook.cells if cell.kind == "code")
    return re.findall(r"\b(?:STUDENT|SEED|given)\b", code) != ["STUDENT", "SEED"]


def students(beliefs: Mapping[str, Misconception], seeds: Sequence[int] = SEEDS) -> list[Student]:
    """Return all simulated students. A student has a misconception for each question, so one run
    tests several. Alternatives have their own students, because an answer may use an earlier one.
    """
    # An alternative's second part, the checks that it fails, is empty.
    wrong_beliefs = {name: belief for name, belief in beliefs.items() if belief[1]}
    alternatives = {name: belief for name, belief in beliefs.items() if name not in wrong_beliefs}
    groups = [*_combine_misconceptions(wrong_beliefs), *_combine_misconceptions(alternatives)]
    basic_students = []
    for seed in seeds:
        basic_students.append(Student(seed))
        if seed % COPIER_INTERVAL == 0:
            basic_students.append(Student(seed, copies=True))
    return [*basic_students, *(Student(seed, group) for seed in seeds for group in groups)]


def _combine_misconceptions(beliefs: Mapping[str, Misconception]) -> list[tuple[str, ...]]:
    """Combine beliefs that are about different questions."""
    groups: list[dict[str, str]] = []
    """For each simulated student: question → the name of the belief that answers it."""
    for name, belief in beliefs.items():
        name_by_question = dict.fromkeys(_list_affected_questions(belief), name)
        free_group = next(
            (group for group in groups if not name_by_question.keys() & group.keys()), None
        )
        if free_group is None:
            groups.append(name_by_question)
        else:
            free_group.update(name_by_question)
    return [tuple(dict.fromkeys(group.values())) for group in groups if group]


def _list_affected_questions(belief: Misconception) -> set[str]:
    answers = belief[0]
    return {nb.Cell("code", "", grade_id).question for grade_id in answers}


def faults(
    assignment: Assignment,
    beliefs: Mapping[str, Misconception],
    hand_in: Sequence[Student],
    *,
    copied: Mapping[str, str] | None = None,
    workers: int | None = None,
    executor: Executor | None = None,
) -> Iterator[TrialFindings]:
    """Yield each student's findings as they arrive. They are graded on the executor, or else on
    all processors.
    """
    task = partial(
        _test_with_student,
        assignment.notebook.content,
        f"{assignment.name}.ipynb",
        beliefs,
        copied or {},
        unsandboxed=not has_sandbox(),
    )
    if executor is not None:
        yield from executor.map(task, hand_in)
        return
    count = min(workers or processors(), len(hand_in))
    if count <= 1:
        yield from map(task, hand_in)
        return
    with pool(count) as processes:
        yield from processes.map(task, hand_in, chunksize=CHUNK)


def summarize_findings(
    findings: Iterable[TrialFindings], *, ignored_questions: Collection[str] = ()
) -> list[str]:
    """Return each kind of problem only once for each question, because other seeds usually find the
    same one.
    """
    trial_runs = list(findings)
    all_faults = [fault for trial_run in trial_runs for fault in trial_run.faults]
    all_faults += _check_copied_answers(
        [trial_run.copied for trial_run in trial_runs if trial_run.copied is not None]
    )
    all_faults = [fault for fault in all_faults if fault.question not in ignored_questions]
    # In reverse order, the first fault of each kind overwrites the later ones.
    first = {(fault.question, fault.kind): str(fault) for fault in reversed(all_faults)}
    seed_dependent = [
        str(difference)
        for difference in differences(trial_runs)
        if difference.changes_verdict and difference.question not in ignored_questions
    ]
    return [*list(first.values())[::-1], *seed_dependent]


def differences(findings: Iterable[TrialFindings]) -> list[sweep.Difference]:
    """Return the answers whose points depend on the seed."""
    return sweep.differences(score for trial_run in findings for score in trial_run.earned)


def _check_copied_answers(shares: Sequence[Mapping[str, float]]) -> Iterator[Mistake]:
    """Check that answers that are right for one student are wrong for most others. Two students may
    have the same answer by chance, so the mean must be above the limit by its standard error.
    """
    total: Counter[str] = Counter()
    for share in shares:
        total.update(share)
    share_per_copier = [sum(share.values()) for share in shares]
    # A single lucky copy has no spread, so add one that earns nothing.
    sample = [*share_per_copier, 0.0]
    if mean(sample) - pstdev(sample) / len(sample) ** 0.5 > SHARE_MAX:
        (question, top_share), *_ = total.most_common(1)
        problem = (
            f"a student who copies from another earns {mean(share_per_copier):.0%} of all"
            f" points, {top_share / len(shares):.0%} here"
        )
        yield Mistake(
            question,
            "copy",
            f"{problem}, expected questions with different answers for each student",
        )


def _test_with_student(
    content: bytes,
    name: str,
    beliefs: Mapping[str, Misconception],
    copied: Mapping[str, str],
    student: Student,
    *,
    unsandboxed: bool,
) -> TrialFindings:
    """Return the mistakes found with one simulated student. This can run in any process."""
    assignment = assembled(content, name)
    if student.beliefs:
        student_beliefs = {name: beliefs[name] for name in student.beliefs}
        return _check_misconceptions(
            assignment, student_beliefs, student.seed, unsandboxed=unsandboxed
        )
    run_solutions = partial(_run_solutions, content, name, unsandboxed=unsandboxed)
    if student.copies:
        values = _read_variable_values(run_solutions(student.seed + 1))
        if copied:
            values |= _run_adapted_copy(assignment, copied, student.seed, unsandboxed=unsandboxed)
        return TrialFindings(copied=_score_copied_values(assignment, values, student.seed))
    examined = run_solutions(student.seed)
    problems = list(_check_solutions(assignment, examined, student.seed))
    if not problems:  # without right answers, constant answers cannot be judged
        problems += _check_constant_answers(assignment, examined, student.seed)
    problems += mistakes.find_exact_float_checks(assignment, examined)
    if student.seed % EMPTY_NOTEBOOK_INTERVAL == 0 and not problems:
        problems += _check_empty_notebook(assignment, student.seed, unsandboxed=unsandboxed)
    if student.seed == SEEDS[0] and not problems:
        problems += _check_released_folder(assignment, student.seed)
    if student.seed == SEEDS[0]:
        problems += mistakes.find_failing_manual_solutions(assignment, examined)
        problems += mistakes.find_misordered_tests(assignment, examined)
    question_ids = [question.id for question in assignment.questions]
    scores = sweep.score_questions(assignment, examined, question_ids, "", student.seed)
    return TrialFindings(tuple(problems), earned=tuple(scores))


@lru_cache(maxsize=CHUNK)
def _run_solutions(content: bytes, name: str, seed: int, *, unsandboxed: bool) -> Examined:
    """Run the reference solutions with the parameters of one seed. A plot is drawn only once,
    because nothing judges it here.
    """
    assignment = assembled(content, name)
    cells = assignment.notebook.cells
    if seed != SEEDS[0]:
        cells = tuple(cell._replace(source="") if _is_only_plot(cell) else cell for cell in cells)
    notebook = assignment.notebook._replace(cells=cells)
    return examine(assignment, notebook, student=REFERENCE[0], seed=seed, unsandboxed=unsandboxed)


def _is_only_plot(cell: Cell) -> bool:
    """Return True for manually graded code that defines no names for later cells."""
    return cell.is_manual and cell.kind == "code" and not bound_names(cell.source)


def _check_solutions(assignment: Assignment, examined: Examined, seed: int) -> Iterator[Mistake]:
    """Check that the reference solutions lose no points. If they do because a name, file or package
    is missing, report only the missing part.
    """
    failures = [
        Mistake(question, "solution", message)
        for question, message in reference.find_failing_questions(assignment, examined, seed)
    ]
    causes = list(mistakes.find_missing_dependencies(assignment, examined)) if failures else []
    explained = {cause.question for cause in causes}
    yield from causes
    yield from (fault for fault in failures if fault.question not in explained)


def notes_on_solutions(assignment: Assignment, *, with_faults: bool) -> list[str]:
    """Run the reference solutions once. Return where the grader cannot follow Python, and with
    `with_faults`, which tests they fail.
    """
    name = f"{assignment.name}.ipynb"
    examined = _run_solutions(
        assignment.notebook.content, name, SEEDS[0], unsandboxed=not has_sandbox()
    )
    failures = (
        reference.find_failing_questions(assignment, examined, SEEDS[0]) if with_faults else ()
    )
    doubts = describe_doubts(assignment, examined.doubts, assignment.splits)
    return [*(f"{question}: {message}" for question, message in failures), *doubts]


def _check_released_folder(assignment: Assignment, seed: int) -> Iterator[Mistake]:
    """Check that the solutions pass the visible tests with only the files that students get."""
    files = list_released_files(assignment)
    if files.keys() >= companion_files.all_files_of(assignment.notebook).keys():
        return  # the other runs have had the same files
    notebook = companion_files.keep_only(assignment.notebook, files)
    cells = [
        {**raw, "source": nb.remove_region(cell.source, nb.HIDDEN)}
        for raw, cell in zip(notebook.data["cells"], notebook.cells, strict=True)
    ]
    content = nb.to_text({**notebook.data, "cells": cells}).encode()
    try:
        faults = list(reference.faults(assembled(content, notebook.name), [seed]))
    except (AssignmentError, SplitError) as error:
        faults = [str(error)]
    for fault in faults:
        yield Mistake("in a student's folder", fault, fault)


def _check_empty_notebook(
    assignment: Assignment, seed: int, *, unsandboxed: bool
) -> Iterator[Mistake]:
    """Check that the released notebook earns no points without answers."""
    data = make_student_notebook(assignment, student=REFERENCE[0], seed=seed)
    write_values(assignment, data, student=REFERENCE[0], seed=seed)
    empty = nb.parse(nb.to_text(data).encode())
    result = mark(assignment, empty, student=REFERENCE[0], seed=seed, unsandboxed=unsandboxed)
    for question in result.questions:
        if question.auto:
            yield Mistake(
                question.id,
                "nothing",
                f"the empty notebook earns {question.auto:g} {inflect(question.auto, 'point')}"
                f" (seed {seed}), expected none",
            )


def _check_misconceptions(
    assignment: Assignment, beliefs: Mapping[str, Misconception], seed: int, *, unsandboxed: bool
) -> TrialFindings:
    """Grade the questions that these misconceptions or alternatives answer."""
    answers = {name: answer for belief, _ in beliefs.values() for name, answer in belief.items()}
    cells = tuple(
        cell._replace(source=answers.get(cell.grade_id, cell.source))
        for cell in assignment.notebook.cells
    )
    with using_language(assignment.language):
        examined = examine(
            assignment,
            assignment.notebook._replace(cells=cells),
            student=REFERENCE[0],
            seed=seed,
            unsandboxed=unsandboxed,
            questions=_list_affected_questions((answers, {})),
        )
        scores_by_name = {
            name: list(
                sweep.score_questions(
                    assignment, examined, _list_affected_questions(belief), name, seed
                )
            )
            for name, belief in beliefs.items()
        }
    problems = (
        fault
        for name in beliefs
        for fault in _find_unexpected_points(name, beliefs[name], scores_by_name[name])
    )
    return TrialFindings(
        tuple(problems),
        earned=tuple(score for scores in scores_by_name.values() for score in scores),
    )


def _find_unexpected_points(
    name: str, belief: Misconception, scores: Sequence[sweep.Earned]
) -> Iterator[Mistake]:
    """Check that a misconception costs points, and that an alternative does not."""
    answers, losses = belief
    expected = dict(losses)
    failures = [score for score in scores if score.lost]
    if not scores:
        message = f"{name!r} answers {', '.join(answers)}, expected the grade_id of an answer cell"
        yield Mistake(min(_list_affected_questions(belief)), f"misconception {name}", message)
    elif expected and not failures:
        problem = f"the misconception {name!r} loses no points (seed {scores[0].seed})"
        yield Mistake(
            scores[0].question, f"misconception {name}", f"{problem}, expected {expected}"
        )
    elif failures and not expected:
        problem = (
            f"the alternative {name!r} fails {failures[0].lost[0]!r} (seed {failures[0].seed})"
        )
        yield Mistake(
            failures[0].question, f"alternative {name}", f"{problem}, expected all points"
        )


# -- copies ----------------------------------------------------------------------------------------


def _score_copied_values(
    assignment: Assignment, values: Mapping[str, CallResult], seed: int
) -> Mapping[str, float]:
    """Return the points that another student's values earn. A function that uses its arguments is
    right for every student, and does not count. Neither does a question that does not use `given`.
    """
    names = assignment.namespace(student=REFERENCE[0], seed=seed)
    exempt = mistakes.find_unparameterized_questions(assignment)
    share: dict[str, float] = defaultdict(float)
    for cell in (cell for question in assignment.questions for cell in question.tests):
        if cell.question in exempt or not cell.points:
            continue
        cell_checks = checks(assignment.splits[cell.grade_id], names)
        results = {}
        for claim in cell_checks.claims:
            is_copied = claim.call.arguments is None and claim.call.name in values
            results[key_of(claim.call)] = values[claim.call.name] if is_copied else _NO_ANSWER
        points = sum(check.points for check in judged_cell(cell_checks, cell.points, results))
        share[cell.question] += points / assignment.points
    return share


def _run_adapted_copy(
    assignment: Assignment, copied: Mapping[str, str], seed: int, *, unsandboxed: bool
) -> dict[str, CallResult]:
    """Return the values of a student who has changed the names in the next student's answers, but
    not the numbers.
    """
    other = given_of(assignment.namespace(student=REFERENCE[0], seed=seed + 1))
    cells = tuple(
        cell._replace(source=f"other = {other!r}\n{copied[cell.grade_id]}")
        if cell.grade_id in copied
        else cell
        for cell in assignment.notebook.cells
    )
    notebook = assignment.notebook._replace(cells=cells)
    examined = examine(
        assignment, notebook, student=REFERENCE[0], seed=seed, unsandboxed=unsandboxed
    )
    names = frozenset().union(*map(bound_names, copied.values()))
    return {name: value for name, value in _read_variable_values(examined).items() if name in names}


def _read_variable_values(examined: Examined) -> dict[str, CallResult]:
    """Return the values of the names that the checks read without a call."""
    return {
        claim.call.name: examined.found[key_of(claim.call)]
        for cell_checks in examined.asked.values()
        for claim in cell_checks.claims
        if claim.call.arguments is None
    }


# -- constants -------------------------------------------------------------------------------------


def _check_constant_answers(
    assignment: Assignment, examined: Examined, seed: int
) -> Iterator[Mistake]:
    """Check that functions that ignore their arguments earn almost no points, regardless of what
    they return.
    """
    tests = [cell for question in assignment.questions for cell in question.tests]
    functions = StudentFunctions(assignment)
    best = [
        (*_find_best_constant(cell, name, examined), name, cell)
        for cell in tests
        for name in _list_tested_functions(cell, examined, functions)
    ]
    max_total = SHARE_MAX * sum(cell.points for cell in tests)
    total = sum(points for points, *_ in best)
    for earned_points, value, name, cell in best:
        if earned_points and (earned_points >= cell.points or total > max_total):
            problem = (
                f"{name} earns {earned_points:g} of {cell.points:g} {inflect(cell.points, 'point')}"
                f" although it always returns {value} (seed {seed})"
            )
            yield Mistake(
                cell.question, "constant", f"{problem}, expected checks with different answers"
            )


def _list_tested_functions(
    cell: Cell, examined: Examined, functions: StudentFunctions
) -> list[str]:
    """Return the names through which a test cell calls a function of the student's."""
    calls = [claim.call for claim in examined.asked[cell.grade_id].claims]
    tested = [call for call in calls if functions.are_called_by(call)]
    inputs = Counter(name for name, _ in {(call.name, repr(call.arguments)) for call in tested})
    # A given function that always gets the same arguments only wraps a value.
    wrappers = {name for name in functions.given_functions if inputs[name] == 1}
    return list(dict.fromkeys(call.name for call in tested if call.name not in wrappers))


def _find_best_constant(cell: Cell, name: str, examined: Examined) -> tuple[float, str]:
    """Return the most points that this function can earn with a single return value, and that
    value. The candidates are the reference's answers and the usual values.
    """
    cell_checks = examined.asked[cell.grade_id]
    call_keys = {key_of(claim.call) for claim in cell_checks.claims if claim.call.name == name}
    reference_values = [examined.found[key].value for key in call_keys]
    best = (0.0, "")
    for value in {shown(value): value for value in (*reference_values, *COMMON_CONSTANTS)}.values():
        results = {
            key: CallResult(value) if key in call_keys else _NO_ANSWER for key in examined.found
        }
        points = sum(check.points for check in judged_cell(cell_checks, cell.points, results))
        best = max(best, (points, shown(value)))
    return best
