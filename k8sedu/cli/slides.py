"""`k8sedu slides NOTEBOOK`: convert a notebook to slides in one HTML file that needs no network;
also to PDF and PowerPoint.

For a built-in deck, give its name instead of a file: `k8sedu slides raft`. If a slide overflows,
it is split or scaled; with `--strict`, the command names it and exits with 1.
"""

import json
import sys
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

import click

from k8sedu.cli.options import (
    INPUT_FILE,
    OUTPUT_FILE,
    json_flag,
    language_option,
    live_options,
    notebook_options,
    output_option,
    theme_option,
    unmeasured_option,
)
from k8sedu.cli.output import claim, file_option, note, outputs
from k8sedu.language import plural
from k8sedu.text.control_characters import escape_controls

if TYPE_CHECKING:
    from k8sedu.slides.lessons.running import Runs

PATH = click.Path(path_type=Path, dir_okay=False)


@click.command()
@click.argument("notebook", nargs=-1, metavar="[NOTEBOOK|NAME]...")
@output_option(
    OUTPUT_FILE,
    "The HTML file; by default, NOTEBOOK with the extension .html, in the current folder;"
    " slides.html for several.",
)
@file_option("--pdf", "pdf", "PDF", type=PATH, help="Also write a PDF with one page per slide.")
@file_option(
    "--pptx",
    "pptx",
    "POWERPOINT",
    type=PATH,
    help="Also write a PowerPoint file: editable text and shapes, a slide per step.",
)
@click.option(
    "--template",
    type=INPUT_FILE,
    help="A .pptx or .potx file whose layouts and fonts the PowerPoint file uses.",
)
@file_option("--handout", "handout", "PDF", type=PATH, help="Also write a PDF without the answers.")
@theme_option("The color theme.", "light", "dark")
@language_option("Use the notebook's translation into this language.")
@click.option("--no-notes", is_flag=True, help="Omit the speaker notes.")
@notebook_options
@live_options
@unmeasured_option
@click.option(
    "--strict",
    is_flag=True,
    help="Fail if a slide is too full, instead of splitting or scaling it.",
)
@click.option(
    "--watch",
    is_flag=True,
    help="Build again whenever the file is saved; the code runs only if it has changed.",
)
@click.option("--list", "listed", is_flag=True, help="List the built-in decks.")
@json_flag()
def command(
    notebook: tuple[str, ...], listed: bool, as_json: bool, watch: bool, **options: Any
) -> None:
    """Build slides from a notebook, or a built-in deck by name.

    A lesson, or the .md source of your own lesson, becomes a lecture. Several names or files, a
    range of lessons such as 7-10, or a path (`core` or `workloads_path`) make one deck.

    In the deck, the right arrow, space or a clicker steps through an animation and then moves to
    the next slide. N moves there at once, S opens the speaker view, F toggles full screen, Esc
    shows all slides. With --live, L opens the slide's run as a lab.
    """
    from k8sedu.outputs.kinds import PAGE
    from k8sedu.slides import catalogue

    if listed:
        click.echo(
            json.dumps({name: title._asdict() for name, title in catalogue.names().items()})
            if as_json
            else _format_deck_list()
        )
        return
    if not notebook:
        raise click.UsageError(
            "expected a notebook or the name of a built-in deck; --list shows all decks"
        )
    if options["template"] and not options["pptx"]:
        raise click.UsageError("--template is for a PowerPoint file; add --pptx FILE")
    if watch and options["pptx"]:
        raise click.UsageError("--watch would overwrite your edits in PowerPoint; leave out --pptx")
    paths = [
        path for argument in notebook for path in _find_notebooks(argument, options["language"])
    ]
    if options["saved"] and any(path.suffix.lower() == ".md" for path in paths):
        raise click.UsageError("the source of a lesson has no saved outputs; leave out --saved")
    outputs().reads(*paths, *map(Path, notebook))
    name = "slides" if len(notebook) > 1 else notebook[0]
    options["output"] = claim(options["output"] or _page_for(name), PAGE)
    if options["live"] or options["pyodide"]:
        _prepare_python(options["output"].parent, options["pyodide"])
    if watch:
        _rebuild_on_change(paths, name, options, as_json=as_json)
    else:
        _print_summary(build(paths, name, **options), as_json=as_json)


def _prepare_python(folder: Path, pyodide: Path | None) -> None:
    """Fail before the notebook runs if the deck cannot get its Python."""
    from k8sedu.outputs.kinds import PYTHON
    from k8sedu.web.live.bundle import KUBE, NAME, scripts

    for name in (NAME, KUBE):
        claim(folder / name, PYTHON)
    scripts(pyodide, compiling=True)


def _rebuild_on_change(
    paths: list[Path], name: str, options: dict[str, Any], *, as_json: bool
) -> None:
    """Build after each change until Ctrl-C. A failed build keeps the last deck."""
    from k8sedu.errors import K8sEduError
    from k8sedu.slides.watching import await_changes

    # The browser takes longer than all the rest, so the lecturer gets the deck before it starts.
    quick_options = options | {"unmeasured": True, "pdf": None, "handout": None}
    rounds = (
        [options] if options["strict"] or quick_options == options else [quick_options, options]
    )
    click.echo(f"Watching {', '.join(map(str, paths))}; Ctrl-C stops.", err=True)
    with suppress(KeyboardInterrupt):
        for runs in await_changes(paths):
            try:
                summary = build(paths, name, runs=runs, **rounds[0])
                _print_summary(summary, as_json=as_json)
                for full_options in rounds[1:]:
                    for remark in build(paths, name, runs=runs, **full_options)["remarks"]:
                        if remark not in summary["remarks"]:
                            note(remark)
            except (K8sEduError, OSError) as error:
                click.echo(f"Error: {escape_controls(str(error))}", err=True)


def _print_summary(summary: dict[str, Any], *, as_json: bool) -> None:
    for remark in summary["remarks"]:
        note(remark)
    slides = plural(cast(int, summary["slides"]), "slide")
    animations = plural(cast(int, summary["films"]), "animation")
    line = f"{summary['file']}: {slides}, {animations}, {summary['bytes'] // 1000} kB"
    if "labs" in summary:
        line += f"; {plural(summary['labs'], 'lab')}"
    if summary.get("needs"):
        line += f", for which it needs {' and '.join(summary['needs'])} beside it"
    if summary["exports"]:
        line += f"; also wrote {', '.join(summary['exports'])}"
    click.echo(json.dumps(summary) if as_json else line)


def build(
    path: Path | list[Path],
    name: str,
    *,
    output: Path | None,
    no_notes: bool,
    unmeasured: bool,
    live: bool = False,
    pyodide: Path | None = None,
    runs: Runs | None = None,
    **more: Any,
) -> dict[str, Any]:
    """Build one deck with a progress bar; return the facts to print."""
    from tqdm import tqdm

    from k8sedu.slides import build as slides
    from k8sedu.slides.live.labs import name_recordings
    from k8sedu.web.live.bundle import NAME, list_loaded_scripts, write_python

    target = output or _page_for(name)
    python = NAME if live or pyodide else ""
    order = slides.DeckOptions(
        html=target, notes=not no_notes, measured=not unmeasured, python=python, **more
    )
    with tqdm(unit="cell", disable=None, leave=False, file=sys.stderr) as bar:

        def show_progress(done_count: int, total: int) -> None:
            bar.total = total
            bar.update(done_count - bar.n)

        paths = path if isinstance(path, list) else [path]
        deck = slides.build_series(paths, order, on_progress=show_progress, runs=runs)
    facts: dict[str, object] = {"slides": len(deck.slides), "films": deck.films}
    facts["bytes"] = target.stat().st_size
    if python:
        page = target.read_text(encoding="utf-8")
        write_python(target.parent, pyodide, page=page)
        facts |= {"labs": deck.labs, "needs": list_loaded_scripts(page)}
    exports = [str(file) for file in (order.pdf, order.pptx, order.handout) if file]
    remarks = [*deck.remarks, *(() if python else name_recordings(deck))]
    return {"file": str(target), "exports": exports, **facts, "remarks": remarks}


def _find_notebooks(argument: str, language: str | None) -> list[Path]:
    """Return a file or a built-in deck, or else the lessons that `site --only` would select."""
    from k8sedu.course.lesson_list import UnknownLessonError
    from k8sedu.markup.notebook import NotebookError
    from k8sedu.publishing.website.outline import select_entries
    from k8sedu.slides import catalogue

    try:
        return [catalogue.find_deck_notebook(argument, language)]
    except NotebookError as notebook_error:
        if (
            Path(argument).stem != argument
        ):  # a missing lease.md must not become the built-in lesson
            raise
        try:
            entries = select_entries(argument.split(","))
        except UnknownLessonError as error:
            raise (error if argument[:1].isdigit() else notebook_error) from None
    return [
        catalogue.find_deck_notebook(entry.name.removeprefix("lecture_"), language)
        for entry in entries
    ]


def _page_for(name: str) -> Path:
    return Path(f"{Path(name).stem}.html")


def _format_deck_list() -> str:
    """Return a table of the decks by name, with their titles in both languages."""
    from k8sedu.slides import catalogue

    lectures = {lecture.name: f"{lecture.minutes} min" for lecture in catalogue.LECTURES}
    lines = []
    for name, title in catalogue.names().items():
        length = lectures.get(name, "lesson")
        lines.append(f"{name:<24} {length:<8} {title.en} · {title.zh}")
    return "\n".join(lines)
