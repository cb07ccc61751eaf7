"""Notice files that a student has sent beside the notebook, and that may have answers.

They are never graded. If a question has no answer in the notebook, or a written answer lacks
points, a person looks at them.
"""

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from k8sedu.homework.remarks import Kind, Remark
from k8sedu.homework.submissions.folder_entries import LATE_NOTE
from k8sedu.homework.submissions.owners import read_owner
from k8sedu.homework.submissions.platforms import sender
from k8sedu.homework.submissions.submitted_files import is_typed_text, read_content, read_small_text
from k8sedu.homework.submissions.wrong_files import looks_wrong

WORK = re.compile(r"\.(?:ipynb|py|pdf|docx?|odt|rtf|pages|txt|md|png|jpe?g|heic)", re.IGNORECASE)
"""Matches the suffix of a file in which a student may write or draw an answer."""
NOT_WORK = re.compile(
    rf"readme\..*|requirements\.txt|timestamp\.txt|{re.escape(LATE_NOTE)}|\..*", re.IGNORECASE
)
MAX_NAMES = 3


def note_other_files(
    notebook: Path, files: Iterable[Path], *, is_in_own_folder: bool
) -> tuple[Remark, ...]:
    """Return a flag if any of these files, or those in the student's folder, may have answers."""
    paths = [*files, *(_list_neighbors(notebook) if is_in_own_folder else ())]
    names = [_name_file(path) for path in paths if _may_have_answers(path, notebook)]
    if not names:
        return ()
    text = (
        f"the submission also has {', '.join(names[:MAX_NAMES])}, but only the notebook is graded"
    )
    return (Remark(text, Kind.OTHER_FILES),)


def _list_neighbors(notebook: Path) -> Iterator[Path]:
    yield from sorted(notebook.parent.iterdir())
    checkpoints = sorted(notebook.parent.glob(".ipynb_checkpoints/*.ipynb"))
    # A checkpoint is an earlier state, which matters only if the notebook has lost all answers.
    if checkpoints and looks_wrong(notebook):
        yield from checkpoints


def _name_file(path: Path) -> str:
    """Return the student's own name for a file, to which a platform may have added the sender."""
    if is_typed_text(path):
        return "a text that was typed on the platform"
    return f"{sender(path.stem).file or path.stem}{path.suffix}"


def _may_have_answers(path: Path, notebook: Path) -> bool:
    if is_typed_text(path):
        return True
    name = Path(_name_file(path))
    if path == notebook or not WORK.fullmatch(name.suffix) or NOT_WORK.fullmatch(name.name):
        return False
    if name.suffix == ".ipynb":
        is_copy = read_content(path) == read_content(notebook)
        # A notebook of this assignment has its own flag, and that of another one has no answers.
        is_unnamed = not read_owner(path).assignment or path.parent != notebook.parent
        return is_unnamed and not is_copy and not looks_wrong(path)
    is_printout = name.stem == Path(_name_file(notebook)).stem
    word = (
        rf"import +{re.escape(name.stem)}\b|from +{re.escape(name.stem)}\b|{re.escape(name.name)}"
    )
    return not is_printout and not re.search(word, read_small_text(notebook))
