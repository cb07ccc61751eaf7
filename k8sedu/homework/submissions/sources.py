"""Find the instructor's notebook: a file, or one of the course's own assignments by its name.

>>> find("raft").name
'raft.ipynb'
"""

import zipfile
from collections import Counter
from collections.abc import Iterable, Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path

from k8sedu.course.lessons import home
from k8sedu.homework.answers.submission import has_same_visible_checks
from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, AssignmentError, assemble, load
from k8sedu.homework.assignment.notebook import Notebook, NotebookError
from k8sedu.homework.assignment.released_by import has_current_questions, list_unversioned_editions
from k8sedu.homework.assignment.variants import Change, apply_changes, combine_changes, is_variant
from k8sedu.homework.submissions.kept_notebooks import find_kept_notebook
from k8sedu.homework.submissions.owners import Owner
from k8sedu.host.temporary import TemporaryFolder

LANGUAGES = ("en", "zh")
MAX_SAMPLED_SUBMISSIONS = 9
"""The number of submissions that are checked to find a class's edition."""
SAVED_ASSIGNMENT_FILE = "_assignment.ipynb"
"""The name of the copy that is stored with the results, so that feedback uses the same edition as
grading.
"""


class MissingEditionError(AssignmentError):
    """An edition of one of the course's assignments that is neither in the package nor kept."""


def list_built_in_assignments() -> dict[str, Path]:
    """Map the name of each of the course's own assignments to its file."""
    folder = home() / "homework"
    archive = home() / "homework.zip"
    if not folder.is_dir() and archive.is_file():
        folder = _unpack_assignments(archive).path
    return {path.stem: path for path in sorted(folder.glob("*.ipynb"))}


@cache
def _unpack_assignments(archive: Path) -> TemporaryFolder:
    """Unpack the assignments of an installed package into a folder that is deleted when this
    process ends.
    """
    folder = TemporaryFolder()
    with zipfile.ZipFile(archive) as zip_file:
        zip_file.extractall(folder.path)
    return folder


def find(name: str, *, language: str = "en") -> Path:
    """Return the file of an assignment, given its path or the name of one of the course's own.

    Raises:
        AssignmentError: no such file or assignment exists.
    """
    path = Path(name)
    if path.is_file():
        return path
    built_in_path = list_built_in_assignments().get(name)
    if built_in_path is None:
        raise AssignmentError(
            f"{name!r} is neither a file nor an assignment, expected one of"
            f" {', '.join(['a notebook file', *list_built_in_assignments()])}"
        )
    return translation(built_in_path, language)


def assignment_exists(name: str) -> bool:
    """Return True if `find` finds an assignment with this name."""
    return Path(name).is_file() or name in list_built_in_assignments()


def translate_assignment(assignment: Assignment, language: str | None) -> Assignment:
    """Return the course's own assignment in another language, or the same one if there is no
    translation.
    """
    if (
        language in (None, assignment.language)
        or assignment.name not in list_built_in_assignments()
    ):
        return assignment
    if is_variant(assignment.notebook):
        own = [variant.edition for variant in list_variants(assignment.name, assignment.language)]
        translations = dict(zip(own, list_variants(assignment.name, str(language)), strict=True))
        variant = translations.get(assignment.edition)
        return assemble(variant) if variant else assignment
    translated = load(find(assignment.name, language=str(language)))
    translated_ids = [question.id for question in translated.questions]
    original_ids = [question.id for question in assignment.questions]
    return translated if translated_ids == original_ids else assignment


def find_edition(name: str, edition: str) -> Notebook | None:
    """Return one edition of the course's own assignment, if the package has it."""
    return next((notebook for notebook in list_editions(name) if notebook.edition == edition), None)


def list_editions(name: str) -> list[Notebook]:
    """Return one of the course's own assignments and all its variants, in both languages; nothing
    for others.
    """
    originals = list(map(nb.read, releases(name)))
    if not originals:
        return []
    return [*originals, *(variant for code in LANGUAGES for variant in list_variants(name, code))]


def list_variants(name: str, language: str) -> list[Notebook]:
    """Return all variants of one of the course's own assignments, under that name. They have the
    same order in both languages.
    """
    combinations = combine_changes(read_changes(name))
    return [build_variant(name, language, changes, name) for changes in combinations if changes]


def read_changes(name: str) -> str:
    """Return the text of an assignment's file of variants, which is empty if it has none."""
    path = list_built_in_assignments()[name].with_name(f"{name}_variants.diff")
    return path.read_text(encoding="utf-8") if path.is_file() else ""


def build_variant(name: str, language: str, changes: Iterable[Change], new_name: str) -> Notebook:
    """Return one of the course's own assignments with these changes."""
    path = list_built_in_assignments()[name]
    original = nb.read(translation(path, language))
    translated = nb.read(translation(path, "en" if language == "zh" else "zh"))
    return apply_changes(original, changes, translated=translated, name=new_name)


def translation(path: Path, language: str) -> Path:
    """Return the file of one of the course's assignments in a language."""
    folder = path.parent.parent if path.parent.name == "zh" else path.parent
    chinese = folder / "zh" / path.name
    return chinese if language == "zh" and chinese.is_file() else folder / path.name


def find_for_owners(
    owners: Iterable[Owner],
    kept: Path | None = None,
    notebooks: Sequence[Path] = (),
    secret: Path | None = None,
) -> Path:
    """Return the assignment to which most of these notebooks belong, in the edition that was
    released, if it is known.

    It is one of the course's own, or the instructor's notebook in the current folder, which may
    have changed since its release.

    Args:
        owners: the owners named in the notebooks.
        kept: the instructor's notebook that was stored with the results, if the class was graded
            before. A newer k8sedu may have different questions.
        notebooks: the submissions, which show the questions of the class if its edition is not
            known.
        secret: the course's secret, beside which `release` has kept the instructor's notebooks.

    Raises:
        MissingEditionError: the class has other questions than the course's assignment has now.
        AssignmentError: no such assignment is found.
    """
    all_owners = list(owners)
    if not all_owners:
        raise AssignmentError(
            "there is no notebook to grade; provide one notebook or folder per student"
        )
    edition_counts = Counter(
        (owner.assignment, owner.edition) for owner in all_owners if owner.assignment
    )
    if not edition_counts:
        raise AssignmentError(
            "no submission says which assignment it belongs to; give the instructor's notebook as"
            " --assignment"
        )
    (name, edition), _ = edition_counts.most_common(1)[0]
    released = releases(name)
    local_paths = [path for path in (kept, Path(f"{name}.ipynb")) if path and path.is_file()]
    for path in (*released, *local_paths):
        # An edition is named by the beginning of its notebook's digest.
        if nb.digest_of(companion_files.read(path, is_instructors=True))[:12] == edition:
            return path
    # An instructor's own notebook comes before its kept copy, because it may have corrections.
    own_paths = [] if released else [*filter(is_instructors, reversed(local_paths))]
    as_released = secret and find_kept_notebook(secret, name, edition)
    saved = kept if released and kept in local_paths else None
    if known_path := next(filter(None, (*own_paths, as_released, saved)), None):
        return known_path
    if not released:
        raise AssignmentError(
            f"most notebooks belong to the assignment {name!r}; give its instructor's notebook as"
            " --assignment"
        )
    return _choose_current_edition(released, edition, notebooks)


def releases(name: str) -> list[Path]:
    """Return one of the course's own assignments in English and in Chinese; nothing for others."""
    return [find(name), find(name, language="zh")] if name in list_built_in_assignments() else []


def is_instructors(path: Path) -> bool:
    """Return False if the file is a student's notebook, or not a notebook."""
    try:
        return not nb.read(path).homework.get("student")
    except NotebookError:
        return False


def _choose_current_edition(
    candidates: Sequence[Path], edition: str, notebooks: Sequence[Path]
) -> Path:
    """Return today's assignment in the language of these notebooks, which name another edition.

    Raises:
        MissingEditionError: that edition has other questions.
    """
    sample = []
    for path in notebooks[:MAX_SAMPLED_SUBMISSIONS]:
        with suppress(NotebookError, OSError):
            sample.append(nb.read(path))
    texts = Counter(cell.source for notebook in sample for cell in notebook.cells)
    closest = max(
        candidates, key=lambda path: sum(texts[cell.source] for cell in nb.read(path).cells)
    )
    # A variant has no file. It is one of the published editions, among which grading chooses.
    if has_current_questions(edition) or find_edition(closest.stem, edition):
        return closest
    # The metadata may be lost or edited, so the checks in the notebooks decide.
    assignment = load(closest)
    matches = sum(has_same_visible_checks(assignment, notebook) for notebook in sample)
    if edition in list_unversioned_editions() or matches * 2 < len(sample):
        raise MissingEditionError(
            f"most notebooks have other questions than {assignment.name} has now (edition"
            f" {edition[:20]!r}); give the instructor's notebook of their release as --assignment"
        )
    return closest
