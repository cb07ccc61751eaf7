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
from k8sedu.course.reader.copies import edition_in, home, list_outdated
from k8sedu.course.reader.working_copies import list_redirects, write_notice
from k8sedu.host.files import write_whole

NAME = "k8sedu-reader"
MODULES = (
    "answers.js",
    "drops.js",
    "onward.js",
    "opening.js",
    "outdated.js",
    "place.js",
    "recognition.js",
    "sharing.js",
    "reader.js",
)
IMPORT_OR_EXPORT = re.compile(r"^(?:import .*\n|export )", re.MULTILINE)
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


def extension_files() -> dict[str, str]:
    """Return the prebuilt extension, by the paths of its files in a Jupyter data folder."""
    folder = files("k8sedu.course.reader")
    modules = "".join((folder / name).read_text(encoding="utf-8") for name in MODULES)
    installed = {
        "lessons": list(known_lessons(home()).values()),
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


def describe_copies(course: Path) -> dict[str, list[Any]]:
    """Return where links lead in a student's folder, and the banner of each outdated copy."""
    redirects = [
        (prefix + usual_name, prefix + name)
        for prefix in ("", "zh/")
        for usual_name, name in list_redirects(course / prefix).items()
    ]
    banners = []
    for path, working_copy in list_outdated(course).items():
        language = "zh" if path.startswith("zh/") else "en"
        notice = write_notice(Path(working_copy), language)
        banners.append((path, {"notice": notice, "lang": language, "workingCopy": working_copy}))
    return {"redirects": redirects, "outdated": banners}


def write(folder: Path, lessons: KnownCellsByPath, course: Path | None = None) -> None:
    """Fill a folder that is on both `JUPYTER_PATH` and `JUPYTER_CONFIG_PATH`. The extension is the
    wheel's; an editable installation has none, because its lessons change.

    Args:
        folder: a temporary folder.
        lessons: the user's own lessons, which run only under these paths.
        course: the student's folder, if JupyterLab is to open one.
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
        **(describe_copies(course) if course else {}),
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
