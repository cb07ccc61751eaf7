"""Choose the questions that a course gives out for one of the built-in assignments.

A course is a secret. A new course gets the variant that its secret chooses, under the assignment's
own name. A course that has handed out the original, or a part of it, keeps the original.
"""

import glob
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import islice
from pathlib import Path

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, AssignmentError, assemble, load
from k8sedu.homework.assignment.notebook import Notebook, NotebookError
from k8sedu.homework.assignment.seeds import seed
from k8sedu.homework.assignment.variants import is_variant
from k8sedu.homework.submissions import sources
from k8sedu.homework.submissions.kept_notebooks import locate_kept_folder
from k8sedu.homework.submissions.owners import is_genuine, owner_of

SEARCHED_FOLDERS = ("", "*/", "*/*/", "*/*/*/")
"""Where students' notebooks may be. The deepest is `submissions/ada/core/`."""
MAX_SAMPLED_NOTEBOOKS = 9


def load_for_course(
    name: str, language: str, secret: Path, key: bytes, output: Path | None = None
) -> Assignment:
    """Return a built-in assignment as a course hands it out.

    Args:
        name: the assignment.
        language: "en" or "zh".
        secret: the file of the course's secret, which does not exist yet for a new course.
        key: the secret itself.
        output: the folder into which the assignment is released.
    """
    variants = sources.list_variants(name, language)
    earlier = _find_handed_out(name, secret, key, output) if secret.exists() else []
    if not variants or (earlier and not _are_mostly_variants(earlier)):
        return load(sources.find(name, language=language))
    # No student has an empty ID, so none has this seed.
    return assemble(variants[seed(key, name, "") % len(variants)])


def _find_handed_out(name: str, secret: Path, key: bytes, output: Path | None) -> list[Notebook]:
    """Return notebooks that show what a course has handed out, from the most reliable source."""
    released = output.glob("*/*.ipynb") if output else ()
    kept = locate_kept_folder(secret).glob("*/*/*.ipynb")
    for paths in (released, kept):
        if notebooks := read_sample(path for path in paths if _is_whole_or_part(path.stem, name)):
            return notebooks
    # Up to 0.9.0, `release` kept nothing, so look for what such a course has left in its folder.
    traces = (
        notebook
        for folder in dict.fromkeys((secret.resolve().parent, Path.cwd()))
        for notebook in _find_traces(name, folder, key)
    )
    return list(islice(traces, MAX_SAMPLED_NOTEBOOKS))


def _find_traces(name: str, folder: Path, key: bytes) -> Iterator[Notebook]:
    """Yield the notebooks of a course's students, its parts, and the copies with its grades."""
    for level in SEARCHED_FOLDERS:
        paths = glob.glob(f"{level}*{name}*.ipynb", root_dir=folder)  # noqa: PTH207  # it skips hidden folders
        for notebook in _read_notebooks(folder / path for path in sorted(paths)):
            owner = owner_of(notebook)
            is_ours = not owner.seed or is_genuine(owner, owner.assignment, key)
            if owner.named and is_ours and _is_whole_or_part(owner.assignment, name):
                yield notebook
    copies = folder.glob(f"*.results/{sources.SAVED_ASSIGNMENT_FILE}")
    titles = {nb.read(path).cells[0] for path in sources.releases(name)}
    for notebook in _read_notebooks((*folder.glob(f"{name}-q*.ipynb"), *copies)):
        # An assignment that was written in Markdown has no name in its metadata.
        is_whole = not titles.isdisjoint(notebook.cells[:1])
        if is_whole or _is_whole_or_part(str(notebook.homework.get("name")), name):
            yield notebook


def _is_whole_or_part(candidate: str, name: str) -> bool:
    return bool(re.fullmatch(rf"{re.escape(name)}(?:-q\d\w*)*(?:-zh)?", candidate))


def _read_notebooks(paths: Iterable[Path]) -> Iterator[Notebook]:
    for path in paths:
        with suppress(NotebookError, OSError):  # a damaged file shows nothing
            yield nb.read(path)


def read_sample(paths: Iterable[Path]) -> list[Notebook]:
    """Return the first few of these notebooks that can be read."""
    return list(islice(_read_notebooks(sorted(paths)), MAX_SAMPLED_NOTEBOOKS))


def _are_mostly_variants(notebooks: Sequence[Notebook]) -> bool:
    return 2 * sum(map(is_variant, notebooks)) >= len(notebooks) > 0


def has_only_variants(handed_out: Sequence[Notebook]) -> bool:
    """Return True if a course has handed out an assignment, but never its original."""
    return bool(handed_out) and all(map(is_variant, handed_out))


def expect_variant(named: Assignment, notebooks: Sequence[Notebook], secret: Path) -> None:
    """Check that the file which an instructor names can grade the class that has these notebooks.

    Raises:
        AssignmentError: the class has a variant, and the file is not one.
    """
    is_built_in = named.name.partition("-")[0] in sources.list_built_in_assignments()
    if is_built_in and _are_mostly_variants(notebooks) and not is_variant(named.notebook):
        raise AssignmentError(
            f"the class has a variant, whose questions differ from those of {named.notebook.name};"
            " use the assignment's name instead of this file, or a copy of the instructor's"
            f" notebook in {locate_kept_folder(secret)}"
        )
