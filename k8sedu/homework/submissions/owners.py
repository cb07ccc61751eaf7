"""Find the owner of a notebook from the line that `release` wrote into it.

    STUDENT, SEED, LANGUAGE = "ada", 7403229837011063, "en"

The seed can only be generated with the course's secret. So if the name and the seed match, both are
genuine, regardless of the file name. If most seeds in a class do not match, the secret is wrong.

>>> owner = Owner("ada", seed(b"a secret of this course", "raft", "ada"))
>>> (
...     is_genuine(owner, "raft", b"a secret of this course"),
...     is_genuine(owner, "raft", b"the secret of another one"),
... )
(True, False)
"""

import ast
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.notebook import Notebook, NotebookError
from k8sedu.homework.assignment.seeds import SecretError, read_secret, seed
from k8sedu.homework.submissions.students import EVERYONE
from k8sedu.language import plural

MAX_CHECKED_NOTEBOOKS = 50
"""Number of released notebooks that are checked against a secret."""


class Owner(NamedTuple):
    """The student for whom a notebook was created, as named in the notebook."""

    student: str = ""
    seed: int = 0
    assignment: str = ""
    edition: str = ""
    named: str = ""
    """The student named in the metadata: the same as `student` unless the line with the seed was
    changed. The name is empty if the notebook has no metadata.
    """


def owner_of(notebook: Notebook) -> Owner:
    """Read the line with STUDENT and SEED, and the metadata. Some editors, such as Kaggle's, keep
    only the line.
    """
    homework = notebook.homework
    metadata_student, assignment, edition = (
        str(homework.get(key) or "") for key in ("student", "name", "edition")
    )
    sources = [cell.source for cell in notebook.cells if cell.purpose == "seed"]
    sources += [cell.source for cell in notebook.cells if cell.source.startswith("STUDENT, SEED")]
    student, number = next(
        (line for source in sources for line in seed_line(source)), (metadata_student, 0)
    )
    return Owner(
        student, seed=number, assignment=assignment, edition=edition, named=metadata_student
    )


def seed_line(source: str) -> Iterator[tuple[str, int]]:
    """Yield the student and the seed from the text of the cell `seed`; yield nothing if the cell
    has different content.

    >>> list(seed_line('STUDENT, SEED = "ada", 7')), list(seed_line("pass"))
    ([('ada', 7)], [])
    """
    _, _, values = source.partition("=")
    try:
        student, number, *_ = ast.literal_eval(values.strip())  # the language may follow
        yield str(student), int(number)
    except ValueError, SyntaxError, TypeError, RecursionError, MemoryError:
        return


def read_owner(path: Path) -> Owner:
    """Return the owner of the notebook at this path. The owner is empty if the notebook cannot be
    read, which is reported during grading.
    """
    try:
        return owner_of(nb.read(path))
    except NotebookError, OSError:
        return Owner()


def is_one_for_all(owners: Iterable[Owner]) -> bool:
    """Return True if most notebooks were released to the whole class. Notebooks without the line
    are then treated in the same way.
    """
    students = [owner.student for owner in owners if owner.student]
    return students.count(EVERYONE) * 2 > len(students)


def is_genuine(owner: Owner, assignment: str, secret: bytes) -> bool:
    """Return True if this secret generated the student's seed."""
    return owner.seed == seed(secret, assignment, owner.student)


def expect_secret(
    owners: Iterable[Owner], assignment: str, secret: bytes, *, where: str = "the secret"
) -> None:
    """Check that the notebooks were created with this secret.

    Raises:
        SecretError: most of the seeds were generated with a different secret.
    """
    seeded = [owner for owner in owners if owner.seed and owner.assignment in ("", assignment)]
    mismatched = [owner for owner in seeded if not is_genuine(owner, assignment, secret)]
    if len(mismatched) * 2 > len(seeded):
        problem = (
            f"{where} did not generate {len(mismatched)} of {plural(len(seeded), 'notebook')} (such"
            f" as that of {mismatched[0].student!r})"
        )
        raise SecretError(f"{problem}; pass the secret file from their release as --secret")


def expect_first_secret(secret: Path, released: Path) -> None:
    """Check that a secret, or its absence, matches the notebooks that were already released into a
    folder. A new secret would generate different parameters.

    Raises:
        SecretError: the notebooks were created with a different secret, or their secret is missing.
    """
    seeded = [
        owner
        for path in sorted(released.glob("*/*.ipynb"))[:MAX_CHECKED_NOTEBOOKS]
        if (owner := read_owner(path)).seed
    ]
    if seeded and not secret.exists():
        problem = (
            f"{released} contains notebooks (such as that of {seeded[0].student!r}), but their"
            f" secret {secret} is missing"
        )
        raise SecretError(
            f"{problem}; give its file as --secret: a different secret would generate different"
            " parameters"
        )
    for assignment in sorted({owner.assignment for owner in seeded}):
        expect_secret(
            (owner for owner in seeded if owner.assignment == assignment),
            assignment,
            read_secret(secret),
            where=str(secret),
        )
