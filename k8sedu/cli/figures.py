"""`k8sedu figures`: draw the figures of the course again.

The figures in `figures/` are generated, never drawn by hand. The same source gives the same bytes,
so the tests use `--check` to find figures that no longer match the code.
"""

import json
import sys
from pathlib import Path

import click

from k8sedu.cli.options import OUTPUT_FOLDER, json_flag, output_option
from k8sedu.cli.output import claim


@click.command()
@click.argument("names", nargs=-1, metavar="[NAME.svg]...")
@output_option(OUTPUT_FOLDER, "Folder for the figures.", default="figures")
@click.option(
    "--check",
    is_flag=True,
    help="Write nothing; exit with 1 if a figure in the folder differs from what the code draws.",
)
@json_flag("Print the result for each figure as JSON.")
def command(names: tuple[str, ...], output: Path, check: bool, as_json: bool) -> None:
    """Draw all figures of the course, or only the named ones, into a folder."""
    from tqdm import tqdm

    from k8sedu.outputs.kinds import FIGURE
    from k8sedu.publishing import figures

    selected_figures = figures.select_figures(names)
    if not check:
        for name in selected_figures:
            claim(output / name, FIGURE)
    with tqdm(selected_figures.items(), unit="figure", disable=None, file=sys.stderr) as progress:
        outcomes = {
            name: figures.update_figure(output / name, draw, check=check) for name, draw in progress
        }
    if as_json:
        click.echo(json.dumps(outcomes))
    else:
        for name, outcome in outcomes.items():
            click.echo(f"{output / name}: {outcome}")
    sys.exit(check and any(outcome != "same" for outcome in outcomes.values()))
