"""`k8sedu raft situation`: answers, a figure, an animation and a lab for the logs of an exam sheet.

Everything is checked and claimed before the first file is written.
"""

import json
from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

import click

from k8sedu.cli import InputFile
from k8sedu.cli.options import (
    OUTPUT_FILE,
    language_option,
    output_option,
    seed_option,
    theme_option,
)
from k8sedu.cli.output import OutputOption, claim

if TYPE_CHECKING:
    from k8sedu.raft.situations.situation import Situation
    from k8sedu.trace import Trace

AFTER_MS = 600
"""How long a run continues after its last fault: enough for an election and the repair."""
PICTURES = (".svg", ".png", ".pdf", ".pptx")


def _add_file_option[CommandT: Callable[..., Any]](
    flag: str, text: str
) -> Callable[[CommandT], CommandT]:
    return click.option(flag, cls=OutputOption, type=OUTPUT_FILE, help=text)


@click.command()
@click.argument("file", type=InputFile(path_type=Path, exists=True, dir_okay=False), required=False)
@click.option("--logs", metavar="TEXT", help='In place of FILE, such as "S1: 1 1 2; S2: 1; S3: 1".')
@output_option(OUTPUT_FILE, "Draw the figure for the exam sheet: .svg, .png, .pdf or .pptx.")
@_add_file_option("--key", "Draw the figure with the answers, in the same formats.")
@_add_file_option(
    "--animation", "Save a run from this state: .html, .pptx, .pdf, .gif, .mp4 or .svg."
)
@click.option("--short", is_flag=True, help="Use the short animation that slides show.")
@_add_file_option("--scenario", "Write that run as a scenario, for `k8sedu play`.")
@_add_file_option("--lab", "Write a notebook (.ipynb) with a lab that starts from this state.")
@seed_option
@language_option("Language of the answers and pictures.", default="en")
@theme_option("Color theme; auto follows the browser, or else is light.", "auto", "light", "dark")
def situation(file: Path | None, logs: str | None, language: str, **options: Any) -> None:
    """Say who can be elected, what is committed and what may be overwritten, and why.

    FILE has one line for each server, with the terms of its entries; - is standard input.

    \b
        S1: 1 1 2 4   term 4, commit 2, leader
        S2: 1 1 2
        S3: 1 1 3     crashed
    """  # noqa: D301  # click keeps the lines after \b
    from k8sedu.host.files import read_text
    from k8sedu.language import using_language
    from k8sedu.limits import MIB
    from k8sedu.raft.situations.situation import Situation

    if (file is None) == (logs is None):
        raise click.UsageError('Give either FILE or --logs "S1: 1 1 2; S2: 1; S3: 1".')
    targets = _claim_targets(options)
    with using_language(language):
        exam = Situation(read_text(file, most_bytes=MIB) if file else logs or "")
        run = _simulate_situation(exam, options["seed"])
        for name, path in targets.items():
            _write_target(name, path, exam, run, {**options, "language": language})
            click.echo(f"{path}: written.", err=True)
        click.echo(exam.answers())


def _claim_targets(options: dict[str, Any]) -> dict[str, Path]:
    """Return the files to write by their options, after checking their names."""
    from k8sedu.host.suffixes import suffix_for
    from k8sedu.outputs.kinds import ANIMATION, CHART, PAGE, Kind, form
    from k8sedu.stage.export.formats import HTML, format_of

    kinds = {
        "scenario": Kind("a scenario", form(rb"system raft\n", rb"\nsituation\.")),
        "lab": Kind("a lab", form(rb'\{\s*"cells"', rb"raft\.lab\(situation=exam")),
    }
    names = ("output", "key", "animation", *kinds)
    paths: dict[str, Path] = {name: options[name] for name in names if options[name]}
    if len({path.resolve() for path in paths.values()}) < len(paths):
        raise click.UsageError("Two options name the same file; give each its own.")
    for name, path in paths.items():
        if name == "animation":
            kinds[name] = PAGE if format_of(path) is HTML else ANIMATION
        elif name in kinds:
            suffix_for(f"a {name}", path, (".ipynb" if name == "lab" else ".scenario",))
        else:
            kinds[name] = CHART if suffix_for("a figure", path, PICTURES) == ".svg" else ANIMATION
    return {name: claim(path, kinds[name]) for name, path in paths.items()}


def _simulate_situation(exam: Situation, seed: int) -> Trace:
    from k8sedu.raft.sim import simulate
    from k8sedu.sim.faults import read_faults

    last_us = max((fault.end_us for fault in read_faults(exam.faults, "raft")), default=0)
    return simulate(situation=exam, seed=seed, duration_ms=last_us // 1000 + AFTER_MS)


def _write_target(
    option: str, path: Path, exam: Situation, run: Trace, options: dict[str, Any]
) -> None:
    from k8sedu import raft
    from k8sedu.host.files import write_whole
    from k8sedu.outputs.private import write_private

    style = {key: options[key] for key in ("language", "theme")}
    if option == "animation":
        player = run.play(**style)
        if options["short"]:
            player = player.short()
        player.save(path, force=True)  # `claim` has checked the file
    elif option == "scenario":
        write_whole(path, raft.scenario_of(run).format())
    elif option == "lab":
        write_whole(path, _build_lab_notebook(exam, options["language"], options["seed"]))
    elif option == "key":
        # Only its owner can enter a temporary folder, so nobody else can ever read the answers.
        with TemporaryDirectory(prefix="k8sedu-") as folder:
            draft = Path(folder, path.name)
            raft.views.situation_figure(exam, answers=True, **style).save(draft)
            write_private(path, draft.read_bytes())
    else:
        raft.views.situation_figure(exam, **style).save(path)


def _build_lab_notebook(exam: Situation, language: str, seed: int) -> str:
    """Return a notebook with the situation as text that students can edit, and its lab."""
    text = str(exam).replace("\\", "\\\\").replace('"', '\\"')
    sources = (
        f'import k8sedu\nfrom k8sedu import raft\n\nk8sedu.language("{language}")\n'
        f'exam = raft.Situation("""\n{text}\n""")\nraft.views.situation_figure(exam)',
        f"raft.lab(situation=exam, seed={seed})",
    )
    cell_template: dict[str, Any] = {
        "cell_type": "code",
        "execution_count": None,
        "metadata": {},
        "outputs": [],
    }
    cells = [{**cell_template, "source": source.splitlines(keepends=True)} for source in sources]
    kernel = {"name": "python3", "display_name": "Python 3", "language": "python"}
    notebook = {"cells": cells, "metadata": {"kernelspec": kernel}}
    return json.dumps({**notebook, "nbformat": 4, "nbformat_minor": 4}, indent=1) + "\n"
