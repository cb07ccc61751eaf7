"""Keep the versions of an assignment with which a class was graded, so that a correction in the
middle of the term takes effect with the next `grade`.

The results contain a copy of the instructor's notebook. The notebook itself may change after the
first call: a check was wrong, a question is worth more points. The next call uses the changed
notebook, and the copy of the previous version is kept under its own name. You can grade with it
again, and it shows which parameters its students were given.

Left out: corrections of the course's own assignments in a newer k8sedu. Each student keeps the
edition that they received (`own_edition`, `submissions.kept_notebooks`).
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from fnmatch import fnmatch
from pathlib import Path

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import (
    Assignment,
    AssignmentError,
    assemble,
    load,
)
from k8sedu.homework.assignment.notebook import Notebook, NotebookError
from k8sedu.homework.marking.input_files import locate_from_results
from k8sedu.homework.marking.results import Result
from k8sedu.homework.record.store import Store
from k8sedu.homework.submissions import roster, sources
from k8sedu.homework.submissions.kept_notebooks import list_kept_notebooks
from k8sedu.homework.submissions.owners import Owner

EDITION_FILE_NAME = "_assignment-{}.ipynb"
"""File name for the copy of an earlier version, which contains the hash of that edition."""
MIN_SHARED_CELL_RATIO = 0.5
"""Minimum share of questions and checks that two versions of an assignment have in common."""
MIN_AMBIGUOUS_RATIO = 0.25
"""If fewer than this share of the students have several assignments, they added one by mistake."""


def find(
    store: Store,
    source: str | None,
    owners: Sequence[Owner],
    notebooks: Sequence[Path],
    secret: Path | None = None,
) -> Assignment:
    """Return the assignment to grade with: the given one; otherwise, the current content of the
    instructor's notebook from the last call; otherwise, the assignment to which the submissions
    belong.

    Raises:
        AssignmentError: no assignment was found, or the assignment has errors.
    """
    copy_path = store.folder / sources.SAVED_ASSIGNMENT_FILE
    instructor_path = None if source else _find_instructor_file(store)
    if not notebooks and copy_path.is_file():
        instructor_path = instructor_path or copy_path
    if source:
        path = sources.find(source)
    else:
        path = instructor_path or sources.find_for_owners(owners, copy_path, notebooks, secret)
    try:
        assignment = _load_instructor_notebook(path)
    except K8sEduError as error:
        if not copy_path.is_file() or path == copy_path:
            raise
        advice = f"correct it, or grade with the copy from the last run: --assignment {copy_path}"
        raise AssignmentError(f"{error}; {advice}") from None
    if not copy_path.is_file():
        return assignment
    previous_notebook = nb.read(copy_path)
    if _is_only_saved(previous_notebook, assignment.notebook):
        assignment = load(copy_path)
    is_same = _is_version_of(previous_notebook, assignment.notebook)
    return assignment._replace(name=store.assignment or assignment.name) if is_same else assignment


def owners_of_one_assignment(entries: Sequence[roster.Entry], store: Store) -> list[Owner]:
    """Return the owners from which `find` can tell the assignment, if the instructor names none.

    nbgrader keeps all assignments of a student in one folder. A table that was graded before stays
    with its assignment.

    Raises:
        AssignmentError: for a new table, many students have submitted several assignments.
    """
    owners = roster.list_owners(entries)
    names_by_student = [
        {notebook.owner.assignment for notebook in entry.notebooks} - {""} for entry in entries
    ]
    ambiguous = [names for names in names_by_student if len(names) > 1]
    if not ambiguous:
        return owners
    if store.assignment:
        return [owner for owner in owners if owner.assignment == store.assignment] or owners
    if len(ambiguous) < MIN_AMBIGUOUS_RATIO * sum(map(bool, names_by_student)):
        return owners
    names = ", ".join(sorted(repr(name[:60]) for name in set().union(*ambiguous))[:10])
    raise AssignmentError(
        f"the students have submitted several assignments ({names}); choose one with --assignment"
    )


def _is_only_saved(old: Notebook, new: Notebook) -> bool:
    """Return True if the notebook was only opened and saved, which may change its outputs."""
    metadata = [notebook.data.get("metadata", {}).get("k8sedu") for notebook in (old, new)]
    return old.cells == new.cells and metadata[0] == metadata[1]


def _load_instructor_notebook(path: Path) -> Assignment:
    assignment = load(path)
    if student := assignment.notebook.homework.get("student"):
        raise AssignmentError(
            f"{path.name} is the notebook of {str(student)[:60]!r}, without solutions and hidden"
            " checks; pass the instructor's notebook"
        )
    return assignment


def _find_instructor_file(store: Store) -> Path | None:
    """Return the instructor's notebook of the last call, or its copy if the file is gone. Return
    None for the course's own assignments.
    """
    recorded_path = store.rule.get("notebook", "")
    copy_path = store.folder / sources.SAVED_ASSIGNMENT_FILE
    is_built_in = store.assignment in sources.list_built_in_assignments()
    path = store.folder / recorded_path if recorded_path else Path(f"{store.assignment}.ipynb")
    if not copy_path.is_file() or (is_built_in and not recorded_path):
        return None
    if path.is_file() and not sources.is_instructors(path):
        return copy_path  # a student's notebook has replaced the instructor's
    if path.is_file():
        return path
    return copy_path if recorded_path else None


def has_changed(loaded: Assignment, owners: Sequence[Owner]) -> bool:
    """Return True if most notebooks were released with a different version."""
    most_common = Counter(owner.edition for owner in owners if owner.edition).most_common(1)
    return any(edition != loaded.edition for edition, _ in most_common)


def find_ignored_notebook(loaded: Assignment) -> Path | None:
    """Return an instructor's notebook in the current folder that has the assignment's name but
    different content. A class may have begun with the course's own assignment.
    """
    path = Path(f"{loaded.name}.ipynb")
    is_other = sources.is_instructors(path) and nb.read(path).cells != loaded.notebook.cells
    return path if is_other else None


def name_missing_notebook(store: Store) -> str:
    """Return the file name of the instructor's notebook from the last call if the file no longer
    exists, otherwise an empty string.
    """
    recorded_path = store.rule.get("notebook", "")
    if not recorded_path or (store.folder / recorded_path).is_file():
        return ""
    return Path(recorded_path).name


def locate_notebook(store: Store, loaded: Assignment, source: str | None) -> str:
    """Return the path of the instructor's notebook relative to the results folder, so that the
    course folder can be moved. Return the path from the last run if a copy was used.
    """
    files = [Path(name) for name in (source, f"{loaded.name}.ipynb") if name]
    for path in files:
        is_copy = path.parent.resolve() == store.folder.resolve()
        content = loaded.notebook.content
        if (
            path.is_file()
            and not is_copy
            and companion_files.read(path, is_instructors=True) == content
        ):
            return locate_from_results(store, path)
    return str(store.rule.get("notebook", ""))


def _is_version_of(old: Notebook, new: Notebook) -> bool:
    """Return True if the notebooks are versions of the same assignment: they are identical, or they
    share most questions and checks, and the new one has no assignment name in its metadata.
    """
    if old.digest == new.digest or new.homework.get("name"):
        return old.digest == new.digest
    texts = [
        {cell.source for cell in notebook.cells if cell.is_test or cell.kind == "markdown"}
        for notebook in (old, new)
    ]
    return len(texts[0] & texts[1]) >= MIN_SHARED_CELL_RATIO * min(map(len, texts))


def save_copy(store: Store, loaded: Assignment) -> Path | None:
    """Store a copy of the notebook with the results. If the last call used a different version,
    keep that one, too, and return its path.
    """
    previous_digest = store.list_copies().get(sources.SAVED_ASSIGNMENT_FILE, loaded.notebook.digest)
    store.keep_copy(sources.SAVED_ASSIGNMENT_FILE, loaded.notebook.content)
    if previous_digest == loaded.notebook.digest:
        return None
    archive_name = EDITION_FILE_NAME.format(previous_digest[:12])
    store.keep_copy(archive_name, store.read_file(previous_digest) or b"")
    return store.folder / archive_name


def load_kept(store: Store, results: Iterable[Result]) -> tuple[Assignment, dict[str, Assignment]]:
    """Return the class's assignment, and the other editions by which students were graded."""
    class_assignment = _load_copy(store.folder / sources.SAVED_ASSIGNMENT_FILE)._replace(
        name=store.assignment
    )
    other_editions = {result.edition for result in results} - {class_assignment.edition}
    by_edition = {}
    for edition in store.rule.get("editions", ()):
        if edition in other_editions:
            version = _load_copy(store.folder / EDITION_FILE_NAME.format(edition))
            by_edition[edition] = version._replace(name=class_assignment.name)
    return class_assignment, by_edition


def _load_copy(path: Path) -> Assignment:
    return assemble(nb.read(path), is_copy=True)


def read_kept_editions(name: str, secret: Path) -> list[Notebook]:
    """Return the editions of one of the course's assignments that `release` has kept. Return none
    if the instructor has a notebook of that name, because its corrections count for everyone.
    """
    if not sources.releases(name) or sources.is_instructors(Path(f"{name}.ipynb")):
        return []
    return list(map(nb.read, list_kept_notebooks(secret, name)))


def read_published_copies(store: Store) -> list[Notebook]:
    """Return the record's copies of the editions that grade the students who have received them."""
    published_editions = store.facts.policy.published_editions
    return [
        nb.parse(
            store.read_file(digest) or (store.folder / name).read_bytes(),
            name=f"{store.assignment}.ipynb",
        )
        for name, digest in store.list_copies().items()
        if digest[:12] in published_editions
    ]


def load_earlier_versions(store: Store, name: str, kept: Iterable[Path]) -> Iterator[Assignment]:
    """Yield the earlier versions with which this class was graded, those that `release` has kept,
    and the course's own assignment with this name.
    """
    for file_name, digest in sorted(store.list_copies().items()):
        if fnmatch(file_name, EDITION_FILE_NAME.format("*")):
            with suppress(NotebookError, AssignmentError):  # it was damaged before its migration
                yield assemble(nb.parse(store.read_file(digest) or b"", name=file_name))
    yield from map(load, (*kept, *sources.releases(name)))
