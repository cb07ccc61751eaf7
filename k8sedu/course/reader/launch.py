"""The extension and the settings for one run of JupyterLab. Nothing is installed.

The extension gets a list of the cells that may run by themselves. The list is made from the
package's own notebooks and from sources that the user names, never from the student's copies. So
nothing that is written in a notebook can make a cell run.

JupyterLab's builder would generate the same few files from hundreds of npm packages. Their layout
is its convention, not a promised API. If it changes, lessons still work with Run All.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping
from hashlib import sha256
from importlib.resources import files
from pathlib import Path
from typing import Any, NamedTuple, TypeAlias

from k8sedu.course.lesson_list import moved
from k8sedu.course.reader.copies import edition_in
from k8sedu.host.files import write_whole

NAME = "k8sedu-reader"
MODULES = ("onward.js", "place.js", "reader.js")
IMPORT_OR_EXPORT = re.compile(r"^(?:import .*\n|export )", re.MULTILINE)
HIDING_TAGS = frozenset({"hide-input", "remove-input", "remove-cell"})
SETTINGS = {
    # Cells that are out of sight must exist, or the lesson could not hold them back.
    "@jupyterlab/notebook-extension:tracker": {"windowingMode": "none"},
}


class KnownCell(NamedTuple):
    """A cell that may run by itself."""

    id: str
    code: str
    is_step: bool
    """Whether the reader sees only its output."""


Known: TypeAlias = Mapping[str, list[KnownCell]]
"""The path of a notebook in the student's folder → its cells that may run by themselves."""


def known_cells(cells: Iterable[Mapping[str, Any]]) -> list[KnownCell]:
    """Return the code cells among the cells of a lesson."""
    return [
        KnownCell(
            cell["id"],
            "".join(cell["source"]),
            is_step=not HIDING_TAGS.isdisjoint(cell["metadata"].get("tags", ())),
        )
        for cell in cells
        if cell["cell_type"] == "code"
    ]


def known_lessons(source: Path) -> Known:
    """Return the cells of the course's lessons. Lectures are presented, so they do not run."""
    return {
        name: known_cells(json.loads(path.read_text(encoding="utf-8"))["cells"])
        for name, path in edition_in(source).items()
        if path.match("[0-9]*.ipynb")
    }


def write(folder: Path, lessons: Known) -> None:
    """Fill a folder that is on both `JUPYTER_PATH` and `JUPYTER_CONFIG_PATH`."""
    here = files("k8sedu.course.reader")
    modules = "".join((here / name).read_text(encoding="utf-8") for name in MODULES)
    # In a block, the script's names do not become globals of the page.
    script = f"{{\n{IMPORT_OR_EXPORT.sub('', modules)}}}\n"
    # Browsers cache the script by its name.
    load = f"static/remoteEntry.{sha256(script.encode()).hexdigest()[:12]}.js"
    build = {"load": load, "extension": "./extension"}
    package = {"name": NAME, "version": "1.0.0", "jupyterlab": {"extension": True, "_build": build}}
    page = {
        "disabledExtensions": {"@jupyterlab/apputils-extension:announcements": True},
        "k8seduLessons": list(lessons.items()),  # the server would reduce a dict to its keys
        "k8seduMoved": [
            (place + former, place + file)
            for place in ("", "zh/")
            for former, file in moved().items()
        ],
        "k8seduStyle": (here / "reader.css").read_text(encoding="utf-8"),
    }
    contents = {
        f"labextensions/{NAME}/{load}": script,
        f"labextensions/{NAME}/package.json": json.dumps(package),
        "labconfig/page_config.json": json.dumps(page),
        "labconfig/default_setting_overrides.json": json.dumps(SETTINGS),
    }
    for name, text in contents.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        write_whole(folder / name, text)
