"""Run a notebook, in each way that may earn points, and make the calls that its checks need."""

from collections.abc import Callable, Collection, Iterator, Mapping
from contextvars import Context
from functools import partial
from typing import Any, NamedTuple

from k8sedu.homework.answers.submission import Prepared, prepare
from k8sedu.homework.assignment.assignment import REFERENCE, Assignment, sent_given
from k8sedu.homework.assignment.checking import Answer
from k8sedu.homework.assignment.notebook import Notebook
from k8sedu.homework.assignment.sent_values import identify_arguments
from k8sedu.homework.assignment.split import Checks, checks
from k8sedu.homework.marking.conversation import Conversation
from k8sedu.homework.marking.evidence import CallResult, Evidence, collect
from k8sedu.homework.proxies.link import Sites
from k8sedu.homework.sandbox import SandboxError

_trusted_sites_cache: dict[tuple[str, bool], Sites] = {}
"""An assignment's digest, and whether it runs without a sandbox → its `trusted_sites`."""


class Examined(NamedTuple):
    """A notebook that has run: the checks of each test cell, and the result of every call that the
    checks make.
    """

    prepared: Prepared
    asked: dict[str, Checks]
    """grade_id of a test cell → its checks."""
    found: dict[str, CallResult]
    """Key of a call, from `key_of` → the result of the call."""
    evidence: Evidence
    given: Any = None
    """The student's parameters, as they are sent to the sandbox."""
    converse: Callable[[Prepared], Examined] | None = None
    """Runs other code with the same tests."""
    doubts: Sites = frozenset()
    """The places at which Python might give another verdict, each with the reason."""

    @property
    def was_cut(self) -> bool:
        """Return True if a cell was stopped that had only a part of the time limit."""
        pairs = zip(self.evidence.cells, self.prepared.shares, strict=True)
        return any(cell.status == "time" and share < 1 for cell, share in pairs)

    @property
    def drawn(self) -> int:
        """Return the number of plots for which the run has drawn a picture."""
        return sum(map(bool, self.evidence.pictures.values()))

    @property
    def has_drawn_all(self) -> bool:
        """Return True if the run has drawn every plot that the notebook does not contain."""
        return self.drawn == len(self.prepared.plots)

    def again(self, prepared: Prepared) -> Examined:
        """Run other code with the same parameters and the same checks."""
        assert self.converse is not None
        return self.converse(prepared)


def examine(
    assignment: Assignment,
    submitted: Notebook,
    *,
    student: str,
    seed: int,
    unsandboxed: bool,
    given: Any = None,
    questions: Collection[str] | None = None,
) -> Examined:
    """Run a notebook as Jupyter does, and make all calls that the tests need. With `questions`,
    the calls of other questions may be left out.

    Raises:
        AssignmentError, SplitError: the assignment does not work with this student's parameters.
    """
    identity: dict[str, Any] = {"student": student, "seed": seed, "given": given}
    attempts = run_attempts(
        assignment, submitted, **identity, unsandboxed=unsandboxed, questions=questions
    )
    first = next(attempts)
    first = next(attempts) if first.was_cut else first
    may_differ = any(result.fault for result in first.found.values()) or assignment.is_live
    if may_differ and (first.prepared.needs_ipython or first.evidence.was_refused):
        return first.again(first.prepared.for_ipython)
    return first


def run_attempts(
    assignment: Assignment,
    submitted: Notebook,
    *,
    student: str,
    seed: int,
    unsandboxed: bool,
    given: Any = None,
    questions: Collection[str] | None = None,
) -> Iterator[Examined]:
    """Yield the run of a notebook as plain Python. Then yield each other run that may have
    different results: with the real IPython and a shell, and with lenient repairs.

    Raises:
        AssignmentError, SplitError: the assignment does not work with this student's parameters.
    """
    names = assignment.namespace(student=student, seed=seed, given=given)
    submitted = _insert_student_seed(assignment, submitted, student=student, seed=seed)
    prepared = prepare(assignment, submitted)
    checks_by_cell = {
        name: checks(assignment.splits[name], names)
        for name in _select_test_cells(assignment, questions)
    }
    first = _run_with_tests(assignment, names, checks_by_cell, prepared, unsandboxed=unsandboxed)
    yield from _retry_with_full_time(first)
    if prepared.needs_ipython or first.evidence.was_refused:
        yield from _retry_with_full_time(first.again(prepared.for_ipython))
    lenient = prepare(assignment, submitted, is_lenient=True)
    is_same = (lenient.cells, lenient.after) == (prepared.cells, prepared.after)
    if not is_same or first.evidence.has_changed_given:
        yield from _retry_with_full_time(first.again(lenient))


def _select_test_cells(assignment: Assignment, questions: Collection[str] | None) -> list[str]:
    """Return the test cells that have to run for these questions."""
    if questions is None or assignment.is_live:  # such tests share their names
        return list(assignment.splits)
    selected_questions = (question for question in assignment.questions if question.id in questions)
    return [cell.grade_id for question in selected_questions for cell in question.tests]


def _retry_with_full_time(examined: Examined) -> Iterator[Examined]:
    """Yield a run, and if it stopped a cell early, the same with the whole time for each cell."""
    yield examined
    if examined.was_cut:
        yield examined.again(examined.prepared.patient)


def _insert_student_seed(
    assignment: Assignment, submitted: Notebook, *, student: str, seed: int
) -> Notebook:
    """Return the notebook with this student's seed, if it still has the instructor's."""
    lines = [cell.source for cell in assignment.notebook.cells if cell.purpose == "seed"]
    cells = (
        cell._replace(source=assignment.seed_line(student=student, seed=seed))
        if cell.source in lines
        else cell
        for cell in submitted.cells
    )
    return submitted._replace(cells=tuple(cells))


def _run_with_tests(
    assignment: Assignment,
    names: Mapping[str, Any],
    checks_by_cell: dict[str, Checks],
    prepared: Prepared,
    *,
    unsandboxed: bool,
) -> Examined:
    """Run a notebook with its tests."""
    sites = partial(trusted_sites, assignment, unsandboxed=unsandboxed)
    conversation = Conversation(assignment, prepared, names, checks_by_cell, sites)
    given = sent_given(names)
    visible = conversation.calls(are_hidden=False)
    hidden = conversation.calls(are_hidden=True)
    calls = list(visible.values()), list(hidden.values())
    evidence = collect(
        prepared, *calls, given=given, unsandboxed=unsandboxed, runner=conversation.run
    )
    results = dict(zip((*visible, *hidden), evidence.found, strict=True))
    claims = (claim for cell in conversation.asked.values() for claim in cell.claims)
    results_by_key = {key_of(claim.call): results[claim.call.test] for claim in claims}
    rerun = partial(_run_with_tests, assignment, names, checks_by_cell, unsandboxed=unsandboxed)
    return Examined(
        prepared,
        conversation.asked,
        found=results_by_key,
        evidence=evidence,
        given=given,
        converse=rerun,
        doubts=frozenset(conversation.doubts),
    )


def trusted_sites(assignment: Assignment, *, unsandboxed: bool) -> Sites:
    """Return the places in the tests at which the instructor's own solution has to be trusted. Each
    process finds them once, and not at the expense of the student who happens to need them first.
    """
    key = assignment.notebook.digest, unsandboxed
    if key not in _trusted_sites_cache:
        _trusted_sites_cache[key] = Context().run(
            _sites_of_solution, assignment, unsandboxed=unsandboxed
        )
    return _trusted_sites_cache[key]


def _sites_of_solution(assignment: Assignment, *, unsandboxed: bool) -> Sites:
    names = assignment.namespace(student=REFERENCE[0], seed=REFERENCE[1])
    checks_by_cell = {
        grade_id: checks(split, names) for grade_id, split in assignment.splits.items()
    }
    prepared = prepare(assignment, assignment.notebook).patient
    sites = frozenset[Any]()
    forms = [prepared, prepared.for_ipython] if prepared.needs_ipython else [prepared]
    for form in forms:
        conversation = Conversation(assignment, form, names, checks_by_cell, None)
        collect(form, [], given=sent_given(names), unsandboxed=unsandboxed, runner=conversation.run)
        if not conversation.is_complete:  # with too few sites, correct answers would fail
            raise SandboxError("the instructor's solution could not finish on this busy machine")
        sites |= conversation.wanted
    return sites


def key_of(call: Answer) -> str:
    """Return the key of a call's result, without the item that a check takes from it."""
    arguments = identify_arguments(call.arguments)
    return f"{call.test}: {call.name}{arguments}{' with labels' if call.is_labelled else ''}"
