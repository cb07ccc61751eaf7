"""What the audit needs to know about a subject."""

from importlib import import_module
from pathlib import Path
from typing import NamedTuple

from transcripts.files import PACKAGES

NAMES = sorted(path.stem for path in (Path(__file__).parent / "subjects").glob("[a-z]*.py"))


class Subject(NamedTuple):
    """Files with sentences, and the runs that should produce them.

    Labs and runs are Python expressions, so that a report can quote them. They can use the packages
    that a transcript has, and the constants of the subject's module.
    """

    files: tuple[str, ...]
    """Patterns of paths below k8sedu/."""
    labs: tuple[str, ...] = ()
    """Labs, with usual and unusual settings. An experiment is two or three of a lab's actions."""
    runs: tuple[str, ...] = ()
    """Simulations that use the variable `script`, which has two to four of the `lines`."""
    lines: tuple[str, ...] = ()
    """Lines without a time, to be typed in a lab or put into a script."""
    period_ms: tuple[int, int] = (500, 3_000)
    """When the lines of a script run."""
    views: tuple[str | None, ...] = (None,)
    """The animations to read, of which each experiment draws one. None is the default view."""
    skipped_files: tuple[str, ...] = ()
    """Patterns of files that belong to another subject, or are frozen."""
    experiments: int = 60


def load_subject(name: str) -> tuple[Subject, dict]:
    """Return a subject, and the names that its expressions can use."""
    module = import_module(f"sentences.subjects.{name}")
    return module.SUBJECT, PACKAGES | vars(module)
