"""Find the release of k8sedu that has handed out a notebook, and warn a student who has another.

`release` writes its version into the metadata. Older notebooks have none, so they are recognized by
their edition (`editions.txt`), or else count as `UNVERSIONED`.
"""

from collections.abc import Mapping
from functools import cache, lru_cache
from pathlib import Path

import k8sedu
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.notebook import Notebook, NotebookError
from k8sedu.host.running_notebook import NOTEBOOK_PATHS, find_user_names
from k8sedu.language import Words
from k8sedu.own_releases import VERSION, get_named_version, is_same_release

RELEASE_KEY = "release"
"""The field in the metadata of a student's notebook."""
UNVERSIONED = "0.9.0"
"""The last release that wrote no version. It also grades the classes of all earlier ones."""

OTHER_RELEASE = Words(
    "Your class uses k8sedu {}, but you have {}, so these checks may not match your grade; ask your"
    " instructor for the class's release.",
    "你的班级使用 k8sedu {}，而你安装的是 {}，因此这些检查的结果可能与成绩不一致；"
    "请向教师索取班级使用的版本。",
)
EITHER_RELEASE = Words("0.8.0 or 0.9.0", "0.8.0 或 0.9.0")


def is_this_release(version: str) -> bool:
    """Return True if this installation gives the same results as that version."""
    return is_same_release(version, k8sedu.__version__)


@cache
def list_unversioned_editions() -> Mapping[str, str]:
    """Map each edition that was shipped up to `UNVERSIONED` to the last release that had it."""
    lines = Path(__file__).with_name("editions.txt").read_text(encoding="utf-8").splitlines()
    return {edition: release for edition, release, _ in map(str.split, lines)}


def recognize_release(edition: str) -> str:
    """Return the release of a class that has no version."""
    return list_unversioned_editions().get(edition, UNVERSIONED)


def has_current_questions(edition: str) -> bool:
    """Return True for a shipped edition of `UNVERSIONED`. That release kept no instructor's
    notebook, so the course's assignments keep its questions, points and parameters.
    """
    return list_unversioned_editions().get(edition) == UNVERSIONED


def read_release(notebook: Notebook) -> str:
    """Return the release that has handed out a notebook, or an empty string if the notebook lacks
    the metadata that `release` writes.
    """
    homework = notebook.homework
    version = str(homework.get(RELEASE_KEY, ""))
    if VERSION.fullmatch(version):
        return version
    return recognize_release(str(homework["edition"])) if "edition" in homework else ""


def describe_other_release(release: str) -> str:
    """Return a sentence for a student whose k8sedu is not the class's, or an empty string."""
    if not release or is_this_release(release):
        return ""
    return OTHER_RELEASE.in_().format(release, k8sedu.__version__)


def print_other_release(*, is_first_check: bool) -> None:
    """Say once for each question which release the running notebook needs, if it is another."""
    if is_first_check and (notice := _describe_running_notebook()):
        print(notice)  # noqa: T201 (nbgrader gives no points to a cell that writes to stderr)


def _describe_running_notebook() -> str:
    names = find_user_names()
    for path in filter(None, map(names.get, NOTEBOOK_PATHS)):
        if notebook_release := _read_file_release(str(path)):
            return describe_other_release(notebook_release)
    named_version = str(get_named_version())
    if not named_version:
        return ""
    # Only 0.8.0 and 0.9.0 wrote this call, and both could name an older version in it.
    is_certain = is_same_release(named_version, UNVERSIONED)
    return describe_other_release(UNVERSIONED if is_certain else EITHER_RELEASE.in_())


@lru_cache(maxsize=2)  # a notebook with outputs takes long to read
def _read_file_release(path: str) -> str:
    try:
        return read_release(nb.read(Path(path)))
    except NotebookError, OSError, ValueError:
        return ""
