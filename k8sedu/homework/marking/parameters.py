"""Find the parameters that students were given, if the assignment now generates different ones.

A student may type a value instead of computing it from `given`. If the instructor changes `draw`
after the release, this answer is still right for the notebook in which it was written. So the
locked cell `setup` in the notebook generates the parameters, if it is the released one:

- a known version of the assignment contains it: one with which the class was graded, or an earlier
  release of the course's own, or
- more than half of the class has it. It then runs in the sandbox, because it could still be the
  students' own.

If a single student changes this cell, the change has no effect.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

from k8sedu.homework.answers.as_python import remove_check_imports
from k8sedu.homework.answers.submission import PRELUDE
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, AssignmentError, given_of
from k8sedu.homework.assignment.companion_files import files_of
from k8sedu.homework.assignment.notebook import REGIONS, Notebook, NotebookError
from k8sedu.homework.marking.evidence import values_of
from k8sedu.homework.marking.marking import Task
from k8sedu.homework.remarks import Kind, Remark

MIN_NOTEBOOKS = 2
"""A cell that is in no known version of the assignment counts only if at least this many notebooks
have it.
"""

UNKNOWN_PARAMETERS_FLAG = Remark(
    "the locked cell with the parameters is not the one in the assignment, so the answers were"
    " compared with different parameters; if you changed the assignment after its release, grade"
    " once with the released version (--assignment)",
    Kind.OTHER_EDITION,
)
"""Note for the grader if the student's original parameters are not known."""


class Setup(NamedTuple):
    """The code that generates the parameters: a cell, and the modules next to the notebook."""

    text: str
    modules: tuple[bytes, ...] = ()
    version: Assignment | None = None
    """The version of the assignment that contains this cell, if that version is known."""


def setup_text(notebook: Notebook, known: Iterable[str] = ()) -> str:
    """Return the text of the cell `setup` as students have it. If a student added lines, such as an
    import, or if the notebook has lost its metadata, return the known text that it contains.
    """
    cells = [cell for cell in notebook.cells if cell.kind == "code"]
    setup_cells = [cell for cell in cells if "setup" in (cell.purpose, cell.grade_id)]
    for text in filter(None, known):
        if any(
            set(text.splitlines()) <= set(cell.source.splitlines()) for cell in setup_cells or cells
        ):
            return text
    source = setup_cells[0].source if setup_cells else ""
    for region in REGIONS:
        source = nb.remove_region(source, region) if region.begin in source else source
    return source.strip()


def restore_released_parameters(
    assignment: Assignment, tasks: Sequence[Task], versions: Callable[[], Iterable[Assignment]]
) -> list[Task]:
    """Return the tasks, with `given` for each student who was given different parameters. If the
    original parameters are not known, the task gets a note for the grader.
    """
    current_setup = _setup_of(assignment)
    # These notebooks come from another edition, but are graded by the current one.
    older_tasks = [
        task
        for task in tasks
        if task.content and task.owner.edition != task.edition == assignment.edition
    ]
    if not older_tasks or not current_setup.text:
        return list(tasks)
    by_edition = {version.edition: _setup_of(version) for version in versions()}
    by_text = {setup.text: setup for setup in (*by_edition.values(), current_setup)}
    by_student = {
        task.student: by_edition.get(task.owner.edition) or _read_submitted_setup(task, by_text)
        for task in older_tasks
    }
    count = Counter(setup.text for setup in by_student.values())
    submission_count = sum(bool(task.content) for task in tasks)
    common = {
        text
        for text, number in count.items()
        if number >= MIN_NOTEBOOKS and number > submission_count / 2
    }

    def restore(task: Task) -> Task:
        setup = by_student.get(task.student, current_setup)
        is_current = (setup.text, setup.modules) == (current_setup.text, current_setup.modules)
        if not setup.text or is_current:
            return task
        return _attach_parameters(assignment, task, setup, is_common=setup.text in common)

    return [restore(task) for task in tasks]


def _setup_of(version: Assignment) -> Setup:
    files = files_of(version.notebook)
    modules = (content for name, content in sorted(files.items()) if name.endswith(".py"))
    return Setup(setup_text(version.notebook), tuple(modules), version)


def _read_submitted_setup(task: Task, by_text: Mapping[str, Setup]) -> Setup:
    try:
        text = setup_text(nb.parse(task.content or b"", name=task.file), by_text)
    except NotebookError:  # the error is reported when the submission is marked
        return Setup("")
    if text in by_text:
        return by_text[text]
    by_normalized_text = {without_module_paths(setup.text): setup for setup in by_text.values()}
    return by_normalized_text.get(without_module_paths(text), Setup(""))._replace(text=text)


def without_module_paths(source: str) -> str:
    """Return code in a form that stays the same when a module of k8sedu moves.

    >>> without_module_paths("from k8sedu.raft.algorithm.log import Entry")
    'from k8sedu import Entry'
    """
    return re.sub(r"\bfrom k8sedu[\w.]* import", "from k8sedu import", source)


def _attach_parameters(
    assignment: Assignment, task: Task, setup: Setup, *, is_common: bool
) -> Task:
    """Return the task with the parameters that this cell generates, if they differ from the current
    ones.
    """
    identity: dict[str, Any] = {"student": task.student, "seed": task.seed}
    given = None
    with suppress(AssignmentError):  # results store only plain values
        if setup.version:
            given = given_of(setup.version.namespace(**identity))
        elif is_common:
            given = _generate_in_sandbox(assignment, task, setup.text)
        if given is not None and given == given_of(assignment.namespace(**identity)):
            return task._replace(setup=setup.text)
    if given is None:
        return task._replace(remarks=(*task.remarks, UNKNOWN_PARAMETERS_FLAG))
    return task._replace(given=given, setup=setup.text)


def _generate_in_sandbox(assignment: Assignment, task: Task, text: str) -> Any:
    """Return the parameters that a cell generates for a student, or None if it needs the course's
    own judges, which are not in the sandbox.
    """
    cells = {
        "prelude": PRELUDE,
        "seed": assignment.seed_line(student=task.student, seed=task.seed),
        "setup": remove_check_imports(text),
    }
    return values_of(["given"], cells, unsandboxed=task.settings.unsandboxed).get("given")
