"""`k8sedu page NOTEBOOK`: convert a notebook to one static HTML page with interactive films. The
page needs no network and no Python.
"""

from pathlib import Path
from typing import Any, cast

import click

from k8sedu.cli.options import (
    OUTPUT_FILE,
    language_option,
    live_options,
    notebook_options,
    output_option,
    theme_option,
)
from k8sedu.cli.output import claim, outputs


class _Notebook(click.Path):
    """The path of an existing notebook. A renumbered lesson is also found under its old name."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Path:
        from k8sedu.course.lesson_list import resolve_renumbered_path

        super().convert(resolve_renumbered_path(Path(value)), param, ctx)
        return Path(value)


@click.command()
@click.argument("notebook", type=_Notebook(exists=True, dir_okay=False, path_type=Path))
@output_option(OUTPUT_FILE, "The HTML file; by default, NOTEBOOK with the extension .html.")
@theme_option("The color theme.", "auto", "light", "dark")
@language_option("Use the notebook's translation into this language.")
@notebook_options
@live_options
def command(
    notebook: Path,
    output: Path | None,
    theme: str,
    language: str | None,
    live: bool,
    pyodide: Path | None,
    saved: bool = False,
    logo: Path | None = None,
    footer: str | None = None,
) -> None:
    """Run NOTEBOOK and write it as an HTML page."""
    from k8sedu.course.lesson_list import resolve_renumbered_path
    from k8sedu.host.files import write_whole
    from k8sedu.markup.branding import branding_of
    from k8sedu.outputs.kinds import PAGE, PYTHON
    from k8sedu.web.live.bundle import KUBE, NAME, list_loaded_scripts, scripts, write_python
    from k8sedu.web.pages.execution import as_saved, execute, suggest_saved_outputs
    from k8sedu.web.pages.notebook import find_translation
    from k8sedu.web.pages.page import PageTheme, Surroundings, page_of

    source = find_translation(resolve_renumbered_path(notebook), language)
    outputs().reads(source)
    target = claim(output or Path(f"{notebook.stem}.html"), PAGE)
    is_live = live or pyodide is not None
    if is_live:
        for name in (NAME, KUBE):
            claim(target.parent / name, PYTHON)
        # Fail before the notebook runs if Pyodide is not available.
        scripts(pyodide, compiling=True)
    if saved:
        notebook_with_outputs = as_saved(source)
    else:
        with suggest_saved_outputs(source):
            notebook_with_outputs = execute(source, language=language)
    page, remarks = page_of(
        notebook_with_outputs,
        theme=cast(PageTheme, theme),
        language=language,
        around=Surroundings(python=NAME if is_live else ""),
        branding=branding_of(notebook_with_outputs, logo=logo, footer=footer),
    )
    if is_live:
        write_python(target.parent, pyodide, page=page)
    write_whole(target, page)
    for remark in remarks:
        click.echo(f"note: {remark}", err=True)
    size_kb = len(page.encode()) // 1000
    dependencies = "".join(f", which needs {name}" for name in list_loaded_scripts(page))
    click.echo(f"{target}: {size_kb} kB{dependencies}")
