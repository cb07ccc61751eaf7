"""Build what the Pages workflow publishes: the manual, with the live core path in `course/`.

    PYTHONPATH=docs python -m generator.pages build/pages https://NAME.github.io/k8sedu/

All links are relative, so the folder works below any path. Only the sitemap and the preview
picture of the course need the address.
"""

import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

DOCS = Path(__file__).parent.parent
COURSE_FOLDER = "course"


def build_manual(folder: Path, options: Sequence[str] = ()) -> None:
    """Build the manual, whose first page links to the course. `options` are those of Sphinx."""
    with tempfile.TemporaryDirectory() as doctrees:
        settings = [f"--doctree-dir={doctrees}", f"--define=course_folder={COURSE_FOLDER}"]
        _run_module("sphinx", "--fail-on-warning", "--quiet", *settings, *options, DOCS, folder)


def build_course(folder: Path, address: str, lessons: str = "core") -> None:
    """Build these lessons with labs that run in the browser. `address` is that of `folder`."""
    course_address = f"{address.rstrip('/')}/{COURSE_FOLDER}/"
    options = ["--live", "--only", lessons, "--address", course_address]
    _run_module("k8sedu", "site", "--output", folder / COURSE_FOLDER, *options)


def _run_module(*arguments: str | Path) -> None:
    subprocess.run([sys.executable, "-m", *arguments], check=True)


if __name__ == "__main__":
    output, site_address = sys.argv[1:]
    build_manual(Path(output))
    build_course(Path(output), site_address)
