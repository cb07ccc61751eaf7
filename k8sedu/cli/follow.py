"""`k8sedu follow FILE…`: run manifests, print the verdict, and show the journey of one Pod."""

from pathlib import Path
from typing import Any

import click

from k8sedu.cli import InputFile
from k8sedu.cli.options import json_flag, no_open_option
from k8sedu.cli.play import animation_options, duration_option, play_file

JSON_FORMAT = 1
"""The version of the JSON output. It increases when a field is removed or changes its meaning."""
FAILURES = ("fails", "likely fails")


@click.command()
@click.argument(
    "files", nargs=-1, required=True, metavar="FILE…", type=InputFile(path_type=Path, exists=True)
)
@click.option(
    "--only",
    metavar="NAME",
    default="",
    help="The Pod, workload or Service to follow; by default, the one in the worst state.",
)
@duration_option
@json_flag()
@no_open_option
@click.option("--view", help="A detailed picture instead: trees, terms, scheduling or routing.")
@animation_options
def command(files: tuple[Path, ...], only: str, **options: Any) -> None:
    """Run your manifests in a simulated cluster, and follow a Pod from kubectl to a client. Print
    how far it gets and which line stops it, and open the animation in a browser.

    FILE is a manifest in YAML or JSON, a folder of manifests, or a dash for standard input. It can
    also be a cluster's scenario or saved run.

    The exit code is 1 if the verdict is "fails" or "likely fails", or if a file is not valid. It
    is 0 if nothing fails, or if the run cannot tell, and 2 for a missing file or a wrong option.
    """
    options |= {"more": files[1:], "follow": only, "manager": "", "format": JSON_FORMAT}
    verdict = play_file(files[0], options)
    if verdict and verdict.outcome in FAILURES:
        click.get_current_context().exit(1)
