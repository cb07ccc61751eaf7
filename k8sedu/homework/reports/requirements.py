"""Find the packages that an assignment imports, so that another machine can install them.

A module's name is not always its package's (`sklearn` comes from scikit-learn), and a guessed name
could install a stranger's code. So the names come from the packages installed on this machine.
"""

import ast
import importlib.metadata
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import PurePosixPath
from typing import NamedTuple

from k8sedu.homework.answers.as_python import runnable
from k8sedu.homework.assignment.companion_files import all_files_of
from k8sedu.homework.assignment.notebook import Notebook

PROVIDED = ("k8sedu", "nose", "__main__")
"""Modules that the grader provides itself."""


class Requirements(NamedTuple):
    """The packages to install, and the imported modules whose package is unknown."""

    packages: list[str]
    unknown: list[str]


def requirements_of(notebook: Notebook) -> Requirements:
    """Return what the cells of an instructor's notebook and the modules beside it import."""
    files = {PurePosixPath(name): content for name, content in all_files_of(notebook).items()}
    scripts = {path: content for path, content in files.items() if path.suffix == ".py"}
    sources: list[str | bytes] = [*scripts.values()]
    sources += [runnable(cell.source) for cell in notebook.cells if cell.kind == "code"]
    local_modules = {part for path in scripts for part in path.with_suffix("").parts}
    modules = {module for source in sources for module in _imported_modules(source)}
    modules -= {*sys.stdlib_module_names, *PROVIDED, *local_modules}
    packages_by_module = importlib.metadata.packages_distributions() if modules else {}
    packages = {
        name: set(filter(_is_from_index, packages_by_module.get(name, ()))) for name in modules
    }
    return Requirements(
        sorted(set().union(*packages.values())),
        sorted(name for name in modules if not packages[name]),
    )


def _imported_modules(source: str | bytes) -> Iterator[str]:
    with suppress(SyntaxError, ValueError):  # such code imports nothing
        for node in ast.walk(ast.parse(source)):
            if isinstance(node, ast.Import):
                yield from (alias.name.partition(".")[0] for alias in node.names)
            elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
                yield node.module.partition(".")[0]


def _is_from_index(package: str) -> bool:
    """Return False for a package that was installed from a folder, a file or a repository."""
    distribution = importlib.metadata.distribution(package)
    # conda builds its packages from folders, and may leave that record in them.
    is_conda = (distribution.read_text("INSTALLER") or "").strip() == "conda"
    return is_conda or distribution.read_text("direct_url.json") is None
