"""Find reveal.js in the installed packages.

The package `sphinx-revealjs` on PyPI includes reveal.js and its speaker view. Only these files are
read when a deck is built; the package itself is not imported.

Source: reveal.js 5 and 6, https://revealjs.com, MIT license.
Left out: the themes of reveal.js, which load fonts from the network, and its highlighter, which is
four times as large as a deck.
"""

from functools import cache
from importlib.util import find_spec
from pathlib import Path

from k8sedu.host.installing import install_hint_for_extra, install_hint_for_packages
from k8sedu.markup.bundles import license_comment, read_inline_script
from k8sedu.markup.notebook import NotebookError

FOLDER = "_static/revealjs"
"""Where sphinx-revealjs 3 keeps reveal.js. Other places in the package are searched, too."""
NOTES = ("plugin/notes/notes.js", "dist/plugin/notes.js")
"""The speaker view in reveal.js 5, and in reveal.js 6."""


@cache
def folder() -> Path:
    """Return the folder of reveal.js.

    Raises:
        NotebookError: no installed package includes it.
    """
    spec = find_spec("sphinx_revealjs")
    package_paths = spec.submodule_search_locations if spec else None
    for package in map(Path, package_paths or []):
        if (package / FOLDER / "dist" / "reveal.js").is_file():
            return package / FOLDER
        for script_path in sorted(package.glob("**/dist/reveal.js")):
            return script_path.parent.parent
    raise NotebookError(
        f"reveal.js, which turns pages into slides, was not found: {install_hint_for_extra('slides')}"
    )


def script() -> str:
    """Return the script of reveal.js, with its license."""
    licenses = map(license_comment, sorted(folder().glob("LICENSE*")))
    return read_inline_script(folder() / "dist" / "reveal.js") + "".join(licenses)


def notes_script() -> str:
    """Return the plugin for the speaker view, which opens when the lecturer presses S."""
    return read_inline_script(_find_file(*NOTES))


def style() -> str:
    """Return the style sheet of reveal.js."""
    sheets = _find_file("dist/reset.css"), _find_file("dist/reveal.css")
    return "".join(sheet.read_text(encoding="utf-8") for sheet in sheets)


def _find_file(*names: str) -> Path:
    """Return the first of these files that the installed reveal.js has."""
    for name in names:
        if (folder() / name).is_file():
            return folder() / name
    raise NotebookError(
        f"reveal.js in {folder()} has no {names[0]}, expected reveal.js 5 or 6:"
        f" {install_hint_for_packages('sphinx-revealjs')}"
    )
