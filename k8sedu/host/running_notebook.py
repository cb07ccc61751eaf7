"""Find out whether this process runs a notebook, and whether that is homework, which decides its
default releases.
"""

from __future__ import annotations

import builtins
import re
import sys
from functools import lru_cache
from pathlib import Path
from types import FunctionType

NOTEBOOK_PATHS = ("__vsc_ipynb_file__", "__session__")
"""The variables in which VS Code and JupyterLab may store the notebook's path."""
DEFAULTS_VARIABLE = "__k8sedu_defaults__"
"""The built-in variable in which the grader passes an assignment's defaults to the sandbox."""


def is_in_kernel() -> bool:
    """Return whether a notebook's kernel runs this code, and not a script or a terminal."""
    shell = getattr(sys.modules.get("IPython"), "get_ipython", lambda: None)()
    return hasattr(shell, "kernel")


def read_defaults_variable() -> str:
    """Return the version of k8sedu that the grader asks for, or an empty string."""
    return getattr(builtins, DEFAULTS_VARIABLE, "")


def is_assignment_running() -> bool:
    """Return whether the main program has a student's seed, has imported the homework's `check`,
    or is a notebook with graded cells.
    """
    names = getattr(sys.modules.get("__main__"), "__dict__", {})
    if "STUDENT" in names and "SEED" in names:
        return True
    check = names.get("check")
    if isinstance(check, FunctionType) and str(check.__module__).startswith("k8sedu.homework."):
        return True
    return any(_has_graded_cells(str(names[name])) for name in NOTEBOOK_PATHS if names.get(name))


@lru_cache(maxsize=2)  # the answer must not change between two cells
def _has_graded_cells(notebook_path: str) -> bool:
    try:
        content = Path(notebook_path).read_bytes()
    except (OSError, ValueError):
        return False
    # In the text of a cell, the quotes would be escaped.
    return re.search(rb'"grade"\s*:\s*true', content) is not None
