"""The variants of the course's assignments: the one that `vary` writes, the editions that a class
may have, and the points that the public solutions still earn. See `assignment.variants`.
"""

from collections.abc import Iterator, Sequence
from random import Random
from typing import NamedTuple

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import (
    REFERENCE,
    Assignment,
    AssignmentError,
    load,
)
from k8sedu.homework.assignment.notebook import Notebook
from k8sedu.homework.assignment.released_by import has_current_questions
from k8sedu.homework.assignment.variants import VARIANT_OF, draw_changes, is_variant
from k8sedu.homework.marking.evidence import has_sandbox
from k8sedu.homework.marking.marking import mark
from k8sedu.homework.marking.own_edition import Editions
from k8sedu.homework.submissions import sources
from k8sedu.homework.submissions.class_variant import has_only_variants
from k8sedu.homework.submissions.sources import list_built_in_assignments, releases

SEEDS = range(3)


class Variant(NamedTuple):
    """The instructor's notebook for a variant, and the new rule for each changed question."""

    notebook: Notebook
    rules: dict[str, str]


def make_variant(name: str, *, seed: str, language: str = "en", new_name: str = "") -> Variant:
    """Return a variant of one of the course's assignments. The seed chooses among the changes. By
    default, the variant is called NAME-SEED.

    Raises:
        AssignmentError: there is no such assignment, or its text has changed since its variants
            were written.
    """
    if name not in list_built_in_assignments():
        names = ", ".join(list_built_in_assignments())
        raise AssignmentError(f"there is no assignment {name!r}, expected one of {names}")
    changes = draw_changes(sources.read_changes(name), Random(f"{seed} {name}"))
    notebook = sources.build_variant(name, language, changes, new_name or f"{name}-{seed}")
    rules = {change.question: change.rule[language == "zh"] for change in changes}
    return Variant(notebook, rules)


def published_editions(assignment: Assignment, kept: Sequence[Notebook] = ()) -> Editions:
    """Return one of the course's assignments with its variants, or a variant under the name that
    `vary` gives it, in both languages, and the `kept` editions that the class has received. Return
    none for a notebook that an instructor has written or changed.
    """
    notebooks = sources.list_editions(assignment.name)
    original, _, seed = assignment.name.partition("-")
    if seed and original in list_built_in_assignments():
        for language in sources.LANGUAGES:
            notebooks.append(make_variant(original, seed=seed, language=language).notebook)
    notebooks += kept
    is_published = any(notebook.edition == assignment.edition for notebook in notebooks)
    if is_published or has_current_questions(assignment.edition):
        return Editions([*notebooks, assignment.notebook])
    return Editions()


def select_autograded_editions(assignment: Assignment, kept: Sequence[Notebook]) -> Editions:
    """Return the editions for an autograder. It cannot hold a grade back, so it does not accept the
    public original from a class that has only received a variant.
    """
    if not (is_variant(assignment.notebook) and has_only_variants(kept)):
        return published_editions(assignment, kept)
    translations = (sources.translate_assignment(assignment, code) for code in sources.LANGUAGES)
    return Editions([*kept, *(translated.notebook for translated in translations)])


def original_of(assignment: Assignment) -> Assignment | None:
    """Return the original assignment if this one is a variant, otherwise None."""
    name = str(assignment.notebook.homework.get(VARIANT_OF, ""))
    if name not in list_built_in_assignments():
        return None
    # The variant may be in either language.
    texts = {cell.source for cell in assignment.notebook.cells}
    shared_cell_counts = {
        path: sum(cell.source in texts for cell in nb.read(path).cells) for path in releases(name)
    }
    return load(max(shared_cell_counts, key=shared_cell_counts.__getitem__))


def public_points(
    assignment: Assignment, original: Assignment
) -> Iterator[tuple[str, float, float]]:
    """Hand in the solutions of the original assignment to a variant. Yield each question whose text
    has changed, with the points that these solutions earn and the points for a right answer.
    """
    answers = {cell.grade_id: cell.source for cell in original.notebook.cells if cell.is_answer}
    changed_ids = _find_changed_questions(assignment, original)
    cells = tuple(
        cell._replace(source=answers.get(cell.grade_id, cell.source)) if cell.is_answer else cell
        for cell in assignment.notebook.cells
    )
    results = [
        mark(
            assignment,
            assignment.notebook._replace(cells=cells),
            student=REFERENCE[0],
            seed=seed,
            unsandboxed=not has_sandbox(),
        )
        for seed in SEEDS
    ]
    for question in assignment.questions:
        if question.id in changed_ids and question.tests:
            earned = [
                answer.auto
                for result in results
                for answer in result.questions
                if answer.id == question.id
            ]
            yield question.id, max(earned), sum(cell.points for cell in question.tests)


def _find_changed_questions(assignment: Assignment, original: Assignment) -> frozenset[str]:
    before = {question.id: question for question in original.questions}
    return frozenset(
        question.id for question in assignment.questions if question != before.get(question.id)
    )
