"""The JupyterLab extension that runs lessons, and the settings for one run of `k8sedu lab`.

The wheel installs the extension for every JupyterLab of its environment. It contains the cells that
may run by themselves, which come from the package's own notebooks. `k8sedu lab` adds those of the
sources that the user names. So nothing that is written in a notebook can make a cell run.

JupyterLab's builder would generate the same few files from hundreds of npm packages. Their layout
is its convention, not a promised API. If it changes, lessons still work with Run All.
"""

import json
import re
from collections.abc import Iterable, Mapping
from hashlib import sha256
from importlib.resources import files
from itertools import pairwise
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu import __version__
from k8sedu.course.lesson_list import list_renumbered_files
from k8sedu.course.reader.copies import edition_in, home
from k8sedu.host.files import write_whole

NAME = "k8sedu-reader"
MODULES = (
    "answers.js",
    "drops.js",
    "onward.js",
    "place.js",
    "recognition.js",
    "sharing.js",
    "reader.js",
)
IMPORT_OR_EXPORT = re.compile(r"^(?:import .*\n|export )", re.MULTILINE)
EARLIER = Path(__file__).parents[1] / "sources" / "earlier"
HIDING_TAGS = frozenset({"hide-input", "remove-input", "remove-cell"})
SETTINGS = {
    # A lesson lays out all its cells anyway; with this default, that does not happen twice.
    "@jupyterlab/notebook-extension:tracker": {"windowingMode": "none"},
}


class KnownCell(NamedTuple):
    """A cell that may run by itself."""

    id: str
    code: str
    is_step: bool
    """Whether the reader sees only its output."""
    above: str = ""
    """The id of the cell above it, which may be text. A deleted cell is restored there."""


type KnownCellsByPath = Mapping[str, list[KnownCell]]
"""The path of a notebook in the student's folder → its cells that may run by themselves."""


def known_cells(cells: Iterable[Mapping[str, Any]]) -> list[KnownCell]:
    """Return the code cells among the cells of a lesson."""
    code_cells = []
    for above, cell in pairwise([{}, *cells]):
        if cell["cell_type"] == "code":
            code = "".join(cell["source"])
            is_step = not HIDING_TAGS.isdisjoint(cell["metadata"].get("tags", ()))
            code_cells.append(
                KnownCell(cell["id"], code, is_step=is_step, above=above.get("id", ""))
            )
    return code_cells


def known_lessons(source: Path) -> KnownCellsByPath:
    """Return the cells of the course's lessons. Lectures are presented, so they do not run."""
    return {
        name: known_cells(json.loads(path.read_text(encoding="utf-8"))["cells"])
        for name, path in edition_in(source).items()
        if path.match("[0-9]*.ipynb")
    }


def read_earlier_cells() -> list[list[KnownCell]]:
    """Return the cells of the earlier editions, which students keep once they have edited them."""
    return [
        [KnownCell(*cell) for cell in cells]
        for path in sorted(EARLIER.glob("*/*.json"))
        for cells in json.loads(path.read_bytes())
    ]


def extension_files() -> dict[str, str]:
    """Return the prebuilt extension, by the paths of its files in a Jupyter data folder."""
    folder = files("k8sedu.course.reader")
    modules = "".join((folder / name).read_text(encoding="utf-8") for name in MODULES)
    installed = {
        "lessons": [*known_lessons(home()).values(), *read_earlier_cells()],
        "style": (folder / "reader.css").read_text(encoding="utf-8"),
    }
    # In a block, the script's names do not become globals of the page.
    script = f"{{\n{IMPORT_OR_EXPORT.sub('', modules)}register({json.dumps(installed)});\n}}\n"
    # Browsers cache the script by its name.
    script_path = f"static/remoteEntry.{sha256(script.encode()).hexdigest()[:12]}.js"
    package = {
        "name": NAME,
        "version": __version__,
        "description": "Runs the lessons of k8sedu from question to question.",
        "jupyterlab": {
            "extension": True,
            "_build": {"load": script_path, "extension": "./extension"},
        },
    }
    origin = {"packageManager": "python", "packageName": "k8sedu"}
    return {
        f"labextensions/{NAME}/{script_path}": script,
        f"labextensions/{NAME}/package.json": json.dumps(package),
        f"labextensions/{NAME}/install.json": json.dumps(origin),
    }


def write(folder: Path, lessons: KnownCellsByPath) -> None:
    """Fill a folder that is on both `JUPYTER_PATH` and `JUPYTER_CONFIG_PATH`. The extension is the
    wheel's; an editable installation has none, because its lessons change.

    Args:
        folder: a temporary folder.
        lessons: the user's own lessons, which run only under these paths.
    """
    renumbered = [
        (prefix + former, prefix + file)
        for prefix in ("", "zh/")
        for former, file in list_renumbered_files().items()
    ]
    launch = {
        "lessons": list(lessons.items()),
        "course": list(known_lessons(home())),
        "moved": renumbered,
    }
    page = {
        "disabledExtensions": {"@jupyterlab/apputils-extension:announcements": True},
        "k8seduLaunch": json.dumps(launch),  # the server would reduce a dict to its keys
    }
    contents = extension_files() | {
        "labconfig/page_config.json": json.dumps(page),
        "labconfig/default_setting_overrides.json": json.dumps(SETTINGS),
    }
    for name, text in contents.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        write_whole(folder / name, text)
