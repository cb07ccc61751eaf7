"""`k8sedu etcd replay FILE…`: send the recorded requests of a real etcd to the model and compare
the responses. The first difference is shown in full. The others are only counted, because they
usually follow from it.
"""

import json
import sys
from collections.abc import Callable, Generator, Iterator
from contextlib import closing
from pathlib import Path

import click

from k8sedu.cli.options import INPUT_FILE
from k8sedu.etcd.etcdserver.transcript import Step, TranscriptError, replay
from k8sedu.host.interrupts import INTERRUPTED
from k8sedu.host.progress import counting
from k8sedu.language import plural
from k8sedu.limits import LINE_SIZE, MIB


@click.command("replay")
@click.argument(
    "files",
    nargs=-1,
    required=True,
    metavar="FILE…",
    type=INPUT_FILE,
)
def command(files: tuple[Path, ...]) -> None:
    """Replay transcripts of a real etcd and compare every response, field by field.

    The last line shows the number of steps and how many differ. The exit code is 1 if any step
    differs.
    """
    steps = differing = 0
    try:
        with closing(_replay_files(files)) as replayed:
            for path, step in replayed:
                steps += 1
                if step.differs:
                    if not differing:
                        _print_difference(path, step)
                    differing += 1
    except TranscriptError as error:
        click.echo(f"Error: {error}", err=True)
        sys.exit(1)
    except KeyboardInterrupt:
        click.echo(
            f"stopped after {plural(steps, 'step')}, {plural(differing, 'differs', 'differ')}",
            err=True,
        )
        sys.exit(INTERRUPTED)
    click.echo(f"{plural(steps, 'step')}, {plural(differing, 'differs', 'differ')}")
    sys.exit(1 if differing else 0)


def _replay_files(files: tuple[Path, ...]) -> Generator[tuple[Path, Step]]:
    """Yield all steps of all files, and show the progress if it takes long."""
    with counting("Replaying", sum(path.stat().st_size for path in files), "bytes") as advance:
        for path in files:
            yield from ((path, step) for step in replay(_read_lines(path, advance), name=path.name))


def _read_lines(path: Path, advance: Callable[[int], None]) -> Iterator[str]:
    with path.open("rb") as file:
        while line := file.readline(LINE_SIZE.most * MIB + 1):
            if len(line) > LINE_SIZE.most * MIB:
                raise LINE_SIZE.error(f"{path.name} has a line that is too long")
            advance(len(line))
            yield line.decode("utf-8", "replace")


def _print_difference(path: Path, step: Step) -> None:
    click.echo(f"{path}, line {step.line}: the first difference")
    for title, value in (
        ("request", {"op": step.op, **step.request}),
        ("expected", step.expected),
        ("got", step.met),
    ):
        click.echo(f"  {title:9} {json.dumps(value, ensure_ascii=False, sort_keys=True)}")
