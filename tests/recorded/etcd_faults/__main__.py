"""The command line: `PYTHONPATH=tests python -m recorded.etcd_faults --help`."""

import asyncio
from collections.abc import Sequence
from pathlib import Path

import click

from recorded.etcd_faults.members import find_free_ports
from recorded.etcd_faults.recorder import read_parameters, record
from recorded.etcd_faults.recording import SEEDS, Recording, find_closest_seed, read_recordings

EXISTING = click.Path(exists=True, path_type=Path)
LATE_MS = 200
"""A line that runs later than this shows that the machine was busy."""


@click.group()
def main() -> None:
    """Compare simulated etcd clusters with real ones.

    Recording needs Linux, an idle machine, free loopback ports, and a folder with etcd and etcdctl
    from Debian or conda-forge. The docstring of recorder.py says which lines it can run.

    tests/conformance/etcd/faults/ has the scenarios and their recordings, which `make test` replays
    without etcd.
    """


@main.command("record")
@click.argument("scenarios", nargs=-1, required=True, type=EXISTING)
@click.option("--programs", default="/usr/bin", type=EXISTING, help="Has etcd and etcdctl.")
@click.option("--output", required=True, type=Path, help="The file for all recordings.")
@click.option("--jobs", default=4, type=click.IntRange(1), help="Clusters at a time.")
@click.option("--port", default=22_000, help="The first port to use.")
def write_recordings(
    scenarios: Sequence[Path], *, programs: Path, output: Path, jobs: int, port: int
) -> None:
    """Run scenario files on real clusters."""
    texts = {path.stem: path.read_text(encoding="utf-8") for path in scenarios}
    for name, text in texts.items():
        try:
            read_parameters(text)
        except ValueError as error:
            raise click.ClickException(f"{name}: {error}") from None
    recordings = asyncio.run(record_all(texts, programs, jobs=jobs, port=port))
    lines = [recording.format() + "\n" for recording in recordings]
    if lines:
        output.write_text("".join(lines), encoding="utf-8")
    if len(lines) < len(texts):
        raise click.ClickException(f"recorded only {len(lines)} of {len(texts)} scenarios")


async def record_all(
    scenarios: dict[str, str], programs: Path, *, jobs: int, port: int
) -> list[Recording]:
    """Record scenarios, given by name, with several clusters at a time. One that fails is reported
    and left out.
    """
    slots = asyncio.Semaphore(jobs)
    ports = find_free_ports(port)
    etcd = str(programs.absolute() / "etcd")
    etcdctl = str(programs.absolute() / "etcdctl")

    async def record_one(name: str) -> Recording:
        async with slots:
            recording = await record(name, scenarios[name], etcd=etcd, etcdctl=etcdctl, ports=ports)
        advice = "; the machine is too busy" if recording.late_ms > LATE_MS else ""
        click.echo(f"{name}: at most {recording.late_ms} ms late{advice}")
        return recording

    results = await asyncio.gather(*map(record_one, scenarios), return_exceptions=True)
    for name, result in zip(scenarios, results, strict=True):
        if isinstance(result, BaseException):
            click.echo(f"{name}: not recorded, because of {result!r}", err=True)
    return [result for result in results if isinstance(result, Recording)]


@main.command("compare")
@click.argument("file", type=EXISTING)
@click.option("--release", default="", help="The release to simulate instead of the default.")
def print_differences(file: Path, release: str) -> None:
    """Print where the model differs from the recordings in a file, and how many agree."""
    recordings = read_recordings(file)
    agreeing_seeds = []
    for recording in recordings:
        seed, differences = find_closest_seed(recording, release=release)
        for difference in differences:
            click.echo(f"{recording.name}, {difference}")
        if not differences:
            agreeing_seeds.append(seed)
    click.echo(
        f"{len(agreeing_seeds)} of {len(recordings)} agree with one of {len(SEEDS)} seeds,"
        f" {agreeing_seeds.count(0)} with the first"
    )


if __name__ == "__main__":
    main()
