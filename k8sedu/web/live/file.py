"""A laboratory as one file that needs only a browser.

Left out: sharing Python between files. To share it, put several laboratories into a notebook, and
build a page with `k8sedu page --live`.
"""

import json
import os
from pathlib import Path

from k8sedu.host.files import write_whole
from k8sedu.host.suffixes import suffix_for
from k8sedu.language import language, localize
from k8sedu.stage.browser.masking import find_masks, map_markup
from k8sedu.stage.widgets.explore import Explorer
from k8sedu.stage.widgets.run_recipes import find_page_recipe
from k8sedu.web.live.bundle import NAME, list_required_scripts, scripts
from k8sedu.web.live.examples import example_for
from k8sedu.web.live.laboratories import LABORATORIES, RecipeError
from k8sedu.web.live.markup import LIVE, cell, make_live
from k8sedu.web.pages.outputs import render_mime_bundle
from k8sedu.web.pages.page import render_full_page


def save(
    laboratory: Explorer, path: str | os.PathLike[str], *, pyodide_folder: Path | None = None
) -> Path:
    """Write the page of `live_page` to a file. `laboratory.save` does the same, and writes an
    animation if that is not possible.

    Raises:
        RecipeError, PyodideError: for the same reasons as `live_page`.
    """
    suffix_for("a live lab", path, (".html", ".htm"))
    write_whole(
        Path(path),
        live_page(laboratory, pyodide_folder=pyodide_folder),
        private=laboratory.is_private,
    )
    return Path(path)


def live_page(laboratory: Explorer, *, pyodide_folder: Path | None = None) -> str:
    """Return a laboratory and its whole session as one HTML page that runs in any browser without a
    network.

    The size of the page is 12 MB, or 20 MB for Borg and Kubernetes.

    Args:
        laboratory: the laboratory, such as `raft.lab()`.
        pyodide_folder: a folder with Pyodide; by default npm downloads it.

    Raises:
        RecipeError: a page cannot open this laboratory.
        PyodideError: Pyodide is not available.
    """
    output = render_mime_bundle({"text/html": laboratory.page_part(beside=True)}, {})
    recipe = find_page_recipe(laboratory)
    film = make_live(output.html, recipe)
    if LIVE not in film:
        raise RecipeError(
            f"a page cannot open {laboratory!r}, expected one of {', '.join(LABORATORIES)}; its own"
            " `save` writes an animation"
        )
    if masks := find_masks(laboratory):
        film = map_markup(film, masks.apply)
    film = film.replace(LIVE, f'{LIVE} data-step="{laboratory.step}"', 1)
    page_language = laboratory.film.language or language()
    title = laboratory.film.title
    title = localize(title, page_language)
    name = json.loads(recipe)[0]
    code = cell(example_for(name)) if name in LABORATORIES else ""
    page = render_full_page(
        f'<main><div class="film">{film}</div>{code}</main>',
        title=title,
        language=page_language,
        python=NAME,
    )
    head, closing_tag, tail = page.rpartition("</body>")
    # Compiling bytecode would delay the click on "save".
    python = scripts(pyodide_folder, compiling=False)
    script_tags = "".join(
        f"<script>{python[name]}</script>" for name in list_required_scripts(film + code, NAME)
    )
    return f"{head}{script_tags}{closing_tag}{tail}"
