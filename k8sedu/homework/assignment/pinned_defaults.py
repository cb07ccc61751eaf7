r"""Find the defaults that an assignment runs with, such as its release of etcd.

An assignment pins them with a call of `set_defaults`, which works alike in any notebook program and
in nbgrader. Assignments from before 0.8.0 have no such call, so they get the original defaults.

>>> find_pin('import k8sedu\nk8sedu.set_defaults("0.8.0")')
'0.8.0'
"""

import re
from collections.abc import Iterable, Iterator
from functools import lru_cache

from k8sedu.defaults import CURRENT, ORIGINAL, find_defaults
from k8sedu.homework.assignment.notebook import Cell, Notebook

PIN_ID = "k8sedu-defaults"
"""The id of the cell that `homework new` adds."""

_PIN_CALL = re.compile(
    r"""^(?:[^#\s][^#\n]*;\s*)?(?:\w+\.)*set_defaults\(\s*(?:version\s*=\s*)?["'](0\.\d[\w.]*)["']""",
    re.MULTILINE,
)
_IMPORTS_PACKAGE = re.compile(r"^\s*(?:from|import)\s+k8sedu\b(?!\.homework import)", re.MULTILINE)
_AFFECTED_MODEL = re.compile(r"\b(?:etcd|kube|services?)\b")


def join_code(cells: Iterable[Cell]) -> str:
    """Return the code of these cells as one text."""
    return "\n".join(cell.source for cell in cells if cell.kind == "code")


def find_pin(code: str) -> str:
    """Return the version whose defaults this code chooses, or an empty string."""
    match = _PIN_CALL.search(code)
    return match[1] if match else ""


def write_pin(version: str) -> str:
    """Return the code of the cell that `homework new` adds."""
    return f'import k8sedu\n\nk8sedu.set_defaults("{version}")'


def find_added_pin(notebook: Notebook) -> str:
    """Return the version in the cell that `homework new` has added, or an empty string."""
    return find_pin(join_code(cell for cell in notebook.cells if cell.grade_id == PIN_ID))


def needs_pin(code: str) -> bool:
    """Return whether this code may use a model whose defaults have changed, and chooses none."""
    uses_model = _IMPORTS_PACKAGE.search(code) and _AFFECTED_MODEL.search(code)
    return bool(uses_model) and not find_pin(code)


def read_version(notebook: Notebook | None) -> str:
    """Return the version of k8sedu whose defaults this assignment has."""
    return _read_version(notebook.cells) if notebook else ORIGINAL.version


@lru_cache(maxsize=8)  # the whole class shares one assignment
def _read_version(cells: tuple[Cell, ...]) -> str:
    version = find_pin(join_code(cell for cell in cells if not cell.solution))
    return find_defaults(version or ORIGINAL.version).version


def describe_missing_pin(notebook: Notebook) -> str:
    """Return advice if an assignment gets older defaults without saying so, otherwise nothing."""
    if not needs_pin(join_code(notebook.cells)):
        return ""
    return (
        f"this assignment chooses no defaults, so it runs on etcd {ORIGINAL.etcd} and kube-proxy"
        f" {ORIGINAL.kube_proxy}; before you give it to a new class, you can add"
        f' k8sedu.set_defaults("{CURRENT.version}") to its first code cell'
    )


def flag_other_defaults(graded_by: Notebook, submitted: Notebook) -> Iterator[str]:
    """Yield a note for the grader if a student has worked with other defaults."""
    # The pin of an external cell is in a file, which students do not submit.
    is_external = find_pin(join_code(cell for cell in graded_by.cells if cell.is_external))
    if not is_external and read_version(submitted) != read_version(graded_by):
        yield (
            "the notebook ran with other default releases than the assignment has now, so correct"
            " answers may fail; grade it with the version that it was released from (--assignment)"
        )
