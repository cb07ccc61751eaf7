"""Grade a class: record a download, and run the checks for which the record has no verdict yet.

The download is recorded in one transaction, together with the list of the students to be graded.
Each verdict is then added as soon as it is complete. So other graders can work meanwhile, and after
a crash, a full disk or Ctrl-C, the next run continues where this one stopped.

The notebooks come from the record, not from the download. A corrected test therefore also reaches
the students of earlier downloads.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Executor
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.marking import class_release, editions
from k8sedu.homework.marking.downloads import NO_FOLDER, store_submissions, task_of
from k8sedu.homework.marking.marking import Settings, Task, assembled
from k8sedu.homework.marking.own_edition import Editions
from k8sedu.homework.marking.parameters import restore_released_parameters
from k8sedu.homework.marking.refusals import Screen, update_refusals
from k8sedu.homework.marking.results import Result
from k8sedu.homework.marking.workers import grade_once_per_group
from k8sedu.homework.record import intake
from k8sedu.homework.record.attempts import choose_attempt
from k8sedu.homework.record.basis import outline_edition
from k8sedu.homework.record.facts import EditionFlags, Facts, Queued, Verdict
from k8sedu.homework.record.grades import derive_grade
from k8sedu.homework.record.late_rules import convert_late_policy
from k8sedu.homework.record.membership import merge_groups, update_groups
from k8sedu.homework.record.rivals import find_rival_to_grade
from k8sedu.homework.record.store import Store
from k8sedu.homework.record.upgrades import predates_upgrade
from k8sedu.homework.record.verdicts import combine_verdicts, list_verdicts
from k8sedu.homework.remarks import Kind, as_remark, kind_of
from k8sedu.homework.submissions.roster import NOTHING, Submission

type Progress = Callable[[Result], object]
"""Function that `grade` calls with every result."""


class RegradeSelection(NamedTuple):
    """The students and questions to grade again, even if their answers have not changed; all others
    keep their verdicts. If no students or questions are named, everything is graded again.
    """

    students: tuple[str, ...] = ()
    questions: tuple[str, ...] = ()


class Plan(NamedTuple):
    """What a run of `grade` has to do."""

    tasks: Sequence[Task]
    questions: Mapping[str, tuple[str, ...]]
    """Student → the questions that are graded again, if the others keep their verdict."""
    without_notebook: Collection[str]
    """The students who cannot be graded again, because only their verdict was migrated."""
    all_tasks: Sequence[Task] = ()
    """The task of every student, even if its verdict is up to date."""


class Graded(NamedTuple):
    """The results of grading a class."""

    results: tuple[Result, ...]
    kept: int
    """Number of results that were already up to date."""


def grade(
    assignment: Assignment,
    submissions: Iterable[Submission],
    store: Store,
    settings: Settings,
    *,
    executor: Executor | None = None,
    workers: int | None = None,
    regrade: bool = False,
    progress: Progress | None = None,
    again: RegradeSelection | None = None,
    published: Editions | None = None,
) -> Graded:
    """Record and grade submissions, and return the results of their students.

    Args:
        assignment: the instructor's notebook.
        submissions: the students' submissions.
        store: the record of the class.
        settings: the secret, the rule for late work, and whether to use the sandbox.
        executor: runs the tasks, such as Dask's `client.get_executor()` for a cluster; by default,
            a pool of processes on this machine.
        workers: number of processes; by default, one per processor.
        regrade: grade everything again, even what is up to date.
        progress: called with every result, first with those that are kept, then with each new one.
        again: grade only these students or questions again, and submissions without a verdict.
        published: the editions that students may have; each notebook is graded by its own.

    Raises:
        OtherReleaseError: another release of k8sedu grades this class.
    """
    submissions = list(submissions)
    students = tuple(submission.student for submission in submissions)
    published = published or Editions()
    paths = [submission.path for submission in submissions if submission.path]
    release = class_release.find_class_release(store, paths)
    class_release.expect_this_release(release)
    with store.transaction() as facts:
        class_release.record_release(store, release)
        teams = [submission.group for submission in submissions]
        origins = [submission.sent_by for submission in submissions]
        named_groups = {origin.group: origin.students for origin in origins if origin.group}
        policy = replace(
            facts.policy,
            assignment=assignment.name,
            edition=assignment.edition,
            published_editions=tuple(published.notebooks),
            students=students,
            groups=merge_groups(update_groups(facts.policy.groups, named_groups, ()), teams),
            late_rule=convert_late_policy(settings.policy),
            stored_penalties=(),
        )
        editions.save_copy(store, assignment)
        attempts = store_submissions(store, Screen(assignment, published), submissions, NO_FOLDER)
        intake.record_download(facts, policy, NO_FOLDER, attempts, store.now)
        selection = again or (RegradeSelection() if regrade else None)
        plan = plan_grading(store, assignment, settings, published, selection)
    run_plan(store, plan, executor=executor, workers=workers, progress=progress)
    facts = store.facts
    results = tuple(derive_grade(facts, student).result for student in students)
    return Graded(results, kept=len(set(students) - {task.student for task in plan.tasks}))


def plan_grading(
    store: Store,
    assignment: Assignment,
    settings: Settings,
    published: Editions,
    selection: RegradeSelection | None,
    *,
    kept: Sequence[Path] = (),
) -> Plan:
    """Decide whose checks have to run, and record that. Call this inside a transaction. `kept` has
    the instructor's notebooks that `release` has kept.
    """
    facts = store.facts
    update_refusals(store, Screen(assignment, published))
    tasks = []
    for student in facts.policy.students:
        if task := _load_task(store, assignment, settings, student):
            tasks.append(task)
        elif facts.unfinished_runs(student):
            facts.add(Queued(student=student, is_canceled=True), at=store.now)
    open_tasks = []
    questions = {}
    tasks = _assign_editions(store, assignment, tasks, published, kept)
    for task in tasks:
        verdicts = list_verdicts(facts, task.student, choose_attempt(facts, task.student))
        has_failed = bool(verdicts) and verdicts[-1].result.status == "failed"
        if not verdicts or has_failed or predates_upgrade(facts, verdicts):
            open_tasks.append(task)
        elif selection is None:
            if facts.unfinished_runs(task.student) or not is_up_to_date(verdicts, task):
                open_tasks.append(task)
        elif task.student in selection.students or not selection.students:
            open_tasks.append(task)
            if verdicts[-1].result.status == "graded":
                questions[task.student] = selection.questions
    facts.add(*(Queued(student=task.student) for task in open_tasks), at=store.now)
    without_notebook = set(facts.policy.students) - {task.student for task in tasks}
    return Plan(open_tasks, questions, without_notebook, tasks)


def _load_task(
    store: Store, assignment: Assignment, settings: Settings, student: str
) -> Task | None:
    """Return the task for the attempt that counts, or None if the record lacks its notebook."""
    settings = settings._replace(simulated=store.folder)
    attempt = choose_attempt(store.facts, student)
    task = task_of(
        assignment, Submission(student, None, attempt.fault if attempt else NOTHING), settings
    )
    if attempt is None or attempt.fault:
        return task
    content = store.read_file(attempt.digest)
    if content is None:
        return None
    return task._replace(content=content, file=attempt.file, owner=attempt.owner)


def _assign_editions(
    store: Store,
    assignment: Assignment,
    tasks: Sequence[Task],
    published: Editions,
    kept: Sequence[Path],
) -> list[Task]:
    """Give each task the edition and the parameters that its student received, and record them."""
    facts = store.facts
    tasks = [published.assign(task, assignment) for task in tasks]
    versions = [assignment]
    for content in sorted({task.assignment for task in tasks} - {assignment.notebook.content}):
        versions.append(assembled(content, f"{assignment.name}.ipynb"))
        store.keep_copy(editions.EDITION_FILE_NAME.format(versions[-1].edition), content)
    for version in versions:
        if version.edition not in facts.editions:
            facts.add(outline_edition(version), at=store.now)
    tasks = restore_released_parameters(
        assignment, tasks, lambda: editions.load_earlier_versions(store, assignment.name, kept)
    )
    for task in tasks:
        _record_edition_flags(facts, task, store.now)
    return [task._replace(remarks=()) for task in tasks]


def _record_edition_flags(facts: Facts, task: Task, now: str) -> None:
    """Keep these flags apart from the verdict, because they change with the rest of the class."""
    previous = facts.latest(EditionFlags, task.student)
    if task.remarks or previous:
        flags = EditionFlags(
            student=task.student,
            digest=nb.digest_of(task.content or b""),
            flags=tuple(map(as_remark, task.remarks)),
        )
        if flags != previous:
            facts.add(flags, at=now)


def is_up_to_date(verdicts: Sequence[Verdict], task: Task) -> bool:
    """Return True if the checks have finished with this task's edition, parameters and sandbox."""
    result, checked_by = combine_verdicts(verdicts)
    if {result.edition, *checked_by.values()} != {task.edition}:
        return False
    has_other_sandbox_mode = result.sandboxed == task.settings.unsandboxed
    if result.status == "failed" or has_other_sandbox_mode:
        return False
    if result.status != "graded":
        return True
    is_complete = all(question.is_checked for question in result.questions)
    was_busy = Kind.BUSY_MACHINE in map(kind_of, result.flags)
    return is_complete and not was_busy and (result.seed, result.given) == (task.seed, task.given)


def run_plan(
    store: Store,
    plan: Plan,
    *,
    executor: Executor | None = None,
    workers: int | None = None,
    progress: Progress | None = None,
) -> None:
    """Run the checks, and record each verdict. The arguments are those of `grade`."""
    students = {task.student for task in plan.tasks}
    for result in store.latest():
        if progress and result.student not in students:
            progress(result)
    for student in _record_verdicts(store, plan.tasks, plan.questions, executor, workers):
        if progress:
            progress(derive_grade(store.facts, student).result)
    while rivals := _plan_rivals(store, plan.all_tasks):
        list(_record_verdicts(store, rivals, {}, executor, workers))


def _plan_rivals(store: Store, tasks: Sequence[Task]) -> list[Task]:
    """Return the tasks that show whether a resubmission without points has replaced any."""
    facts = store.facts
    rival_tasks = []
    for task in tasks:
        rival = find_rival_to_grade(facts, task.student)
        if rival and (content := store.read_file(rival.digest)):
            rival_tasks.append(task._replace(content=content, file=rival.file, owner=rival.owner))
    return rival_tasks


def _record_verdicts(
    store: Store,
    tasks: Sequence[Task],
    selected_questions: Mapping[str, tuple[str, ...]],
    executor: Executor | None,
    workers: int | None,
) -> Iterator[str]:
    """Run the tasks, and yield each student as soon as the verdict is recorded."""
    task_by_student = {task.student: task for task in tasks}
    for result in grade_once_per_group(tasks, store.facts.groups, executor, workers):
        task = task_by_student[result.student]
        digest = nb.digest_of(task.content or b"")
        # `list_verdicts` looks up a student without any attempt under an empty fault.
        fault = "" if kind_of(task.fault) is Kind.NOT_SUBMITTED else task.fault
        questions = selected_questions.get(task.student, ()) if result.status == "graded" else ()
        verdict = Verdict(
            student=task.student,
            result=result._replace(submission=digest),
            fault=fault,
            questions=questions,
        )
        with store.transaction() as facts:
            facts.add(verdict, at=store.now)
        yield task.student
