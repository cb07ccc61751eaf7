"""Grade each notebook by the edition of the assignment that its student received.

A class can have several editions of one of the course's assignments: both languages, or a newer one
that a late student got. A notebook's metadata names its edition, but a student can edit that, and
some editors drop it. So the questions and checks in the notebook decide, and the metadata only
breaks a tie. All editions are public, so a student could also swap the whole notebook. The grader
therefore gets a note whenever a notebook has other checks than the class.

Left out: an instructor's own notebook. A change to it is a correction, which counts for everyone
(`editions`).
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, assemble
from k8sedu.homework.assignment.external_cells import list_loaders
from k8sedu.homework.assignment.notebook import Notebook, NotebookError, visible
from k8sedu.homework.assignment.released_by import has_current_questions, list_unversioned_editions
from k8sedu.homework.assignment.short_checks import list_short_forms
from k8sedu.homework.marking.marking import Task
from k8sedu.homework.marking.parameters import without_module_paths
from k8sedu.homework.marking.results import HandMark, Result
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.language import Words

GRADED_BY = "graded by edition"
"""The beginning of this module's notes for the grader."""
SCALED = Words(
    "{:g} of {:g} points in your edition, scaled to a maximum of {:g}",
    "你的作业版本得分为 {:g} / {:g}，已按满分 {:g} 分折算",
)


class Editions:
    """The instructor's notebooks of all published editions of one assignment."""

    def __init__(self, notebooks: Iterable[Notebook] = ()) -> None:
        self.notebooks = {notebook.edition: notebook for notebook in notebooks}
        self._lines = {
            edition: _lines_of(_list_released_texts(notebook))
            for edition, notebook in self.notebooks.items()
        }

    def identify(self, submitted: Notebook, usual: Assignment) -> str:
        """Return the edition that shares the most lines with a student's notebook."""
        if submitted.homework.get("name") not in (None, "", usual.name):
            return usual.edition
        lines = _lines_of(cell.source for cell in submitted.cells if not cell.solution)
        declared_edition = submitted.homework.get("edition")

        def rank(edition: str) -> tuple[int, bool, bool]:
            return (
                len(lines & self._lines[edition]),
                edition == declared_edition,
                edition == usual.edition,
            )

        return max(self.notebooks, key=rank, default=usual.edition)

    def most_common(
        self, assignment: Assignment, paths: Iterable[Path], earlier: Iterable[Result]
    ) -> Assignment:
        """Return the edition of the class. Earlier results count, too, because a folder may contain
        only the submissions that came late.
        """
        editions = []
        for path in paths:
            with suppress(NotebookError, OSError):  # grading reports the error
                editions.append(self.identify(nb.read(path), assignment))
        editions += [result.edition for result in earlier if result.status == "graded"]
        count = Counter(edition for edition in editions if edition in self.notebooks)
        edition = max(count, key=count.__getitem__, default=assignment.edition)
        return assignment if edition == assignment.edition else assemble(self.notebooks[edition])

    def assign(self, task: Task, usual: Assignment) -> Task:
        """Return the task with its notebook's own edition. `usual` is the edition of the class."""
        if not self.notebooks or not task.content:
            return task
        try:
            actual = self.notebooks[self.identify(nb.parse(task.content, name=task.file), usual)]
        except NotebookError:  # grading reports the error
            return task
        if _look_alike(actual, usual.notebook):
            actual = usual.notebook  # otherwise, the metadata alone could choose the hidden checks
        notes = []
        if declared := self.notebooks.get(task.owner.edition):
            task = task._replace(owner=task.owner._replace(edition=actual.edition))
            if not _look_alike(declared, actual):
                notes.append(
                    f"{GRADED_BY} {actual.edition}, whose questions the notebook contains, although"
                    f" its metadata names edition {declared.edition}"
                )
        elif _has_other_questions(task.owner.edition):
            notes.append(
                f"{GRADED_BY} {actual.edition}, because k8sedu no longer has the notebook's edition"
                f" {task.owner.edition}: compare the questions, and set the points by hand"
            )
        is_usual = actual is usual.notebook
        if not is_usual and _list_grading_rules(actual) != _list_grading_rules(usual.notebook):
            notes.append(
                f"{GRADED_BY} {actual.edition}, which has other checks than the class's edition"
                f" {usual.edition}: make sure that you handed it out"
            )
        flags = [Remark(note, Kind.OTHER_EDITION) for note in notes]
        return task._replace(assignment=actual.content, remarks=(*task.remarks, *flags))


def scale_to(result: Result, total: float) -> Result:
    """Convert a result to another maximum, because a gradebook has one for the whole class. The
    difference becomes a bonus or a deduction, which every export shows with its reason.
    """
    if result.max in (0, total):
        return result
    earned = round(result.raw * result.late.factor, 2)
    difference = earned * total / result.max - earned
    reason = SCALED.in_(result.language).format(earned, result.max, total)
    if result.bonus:
        reason = f"{result.bonus.why}; {reason}"
    return result._replace(max=total, bonus=HandMark(round(result.extra + difference, 2), reason))


def _has_other_questions(edition: str) -> bool:
    return edition in list_unversioned_editions() and not has_current_questions(edition)


def _list_released_texts(notebook: Notebook) -> Iterator[str]:
    for cell in notebook.cells:
        if not cell.solution:
            yield visible(cell)
            yield from list_loaders(cell)
        if cell.is_test:
            yield from list_short_forms(visible(cell))


def _lines_of(sources: Iterable[str]) -> set[str]:
    return {line.strip() for source in sources for line in source.splitlines()}


def _look_alike(first: Notebook, second: Notebook) -> bool:
    """Return True if students see no difference between two editions."""
    return first is second or list(map(visible, first.cells)) == list(map(visible, second.cells))


def _list_grading_rules(notebook: Notebook) -> list[tuple[str, float, str]]:
    """Return the points, checks and parameters, which do not depend on the language."""
    return [
        (cell.grade_id, cell.points, "" if cell.solution else without_module_paths(cell.source))
        for cell in notebook.cells
        if cell.grade or (cell.is_trusted and cell.purpose != "seed")
    ]
