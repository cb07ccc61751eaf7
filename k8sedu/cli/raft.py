"""`k8sedu raft experiment …`: repeat the measurements of the Raft papers. `k8sedu raft situation`
is in a module of its own.

The experiments print a table, or write JSON in the format of the papers' digitized curves.
"""

from collections.abc import Callable
from typing import Any

import click

from k8sedu.cli import interruptible, output
from k8sedu.cli.options import (
    Numbers,
    combine_options,
    json_file_option,
    seed_option,
    trials_option,
    workers_option,
)
from k8sedu.cli.raft_situation import situation
from k8sedu.language import plural


@click.group()
def command() -> None:
    """Raft: draw and solve your own situation, or repeat the papers' measurements."""


command.add_command(situation)


@command.group()
def experiment() -> None:
    """Repeat the measurements of the Raft paper and thesis."""


def _run_options[CommandT: Callable[..., Any]](*, trials: int) -> Callable[[CommandT], CommandT]:
    """Add the options that all experiments share."""
    return combine_options(
        trials_option("Number of elections per curve.", default=trials),
        seed_option,
        workers_option,
        json_file_option,
    )


@experiment.command()
@click.option(
    "--curves",
    metavar="LOW-HIGH,…",
    help="Ranges of election timeouts in ms; by default, the nine curves of the paper.",
)
@click.option(
    "--limit-ms",
    type=click.FloatRange(min=0, min_open=True),
    help="Stop a trial after this time without a leader.",
)
@_run_options(trials=1_000)
def fig16(curves: str | None, seed: int, target: str | None, **options: Any) -> None:
    """Figure 16: measure how the range of election timeouts affects the time without a leader after
    a crash.

    With the range 150-150, no leader is ever elected: without randomness, all candidates vote for
    themselves at the same instant, again and again.
    """
    with interruptible():
        from k8sedu.raft.sim import experiments

        names = _split_at_commas(curves) if curves is not None else experiments.CONVERGING
        result = experiments.fig16(names, seed=seed, **options)
    output.show(experiments.table(result), experiments.as_json(result, seed=seed), target)


@experiment.command()
@click.option(
    "--failed",
    type=Numbers("numbers of servers such as 0,1,2"),
    metavar="N,…",
    default="0,1,2",
    show_default=True,
    help="Numbers of servers that are down, out of five; one experiment for each.",
)
@click.option(
    "--logs",
    metavar="WORD,…",
    default="same,diff",
    show_default=True,
    help="Whether all servers have the same log, or five different ones.",
)
@_run_options(trials=10_000)
def wan(failed: tuple[int, ...], logs: str, seed: int, target: str | None, **options: Any) -> None:
    """Measure the time to elect a stable leader across a continent, as in the thesis."""
    with interruptible():
        from k8sedu.raft.sim import experiments

        result = experiments.wan(failed, _split_at_commas(logs), seed=seed, **options)
    output.show(experiments.table(result), experiments.as_json(result, seed=seed), target)


@experiment.command()
@click.option(
    "--n", "size", type=int, default=5, show_default=True, help="Number of servers in the cluster."
)
@click.option(
    "--s",
    "available",
    type=int,
    default=4,
    show_default=True,
    help="Number of servers that are up.",
)
@click.option(
    "--l",
    "latency",
    type=float,
    default=0.1,
    show_default=True,
    help="One-way latency as a share of the timeout range.",
)
@click.option(
    "--l-max",
    "latency_max",
    type=float,
    help="Maximum latency in the simulated elections; message delays range from --l to this value.",
)
@_run_options(trials=10_000)
def split(
    size: int, available: int, latency: float, seed: int, target: str | None, **options: Any
) -> None:
    """Compare how often votes split according to the thesis's formula and in simulated elections.
    Times are in units of the timeout range.
    """
    with interruptible():
        from k8sedu.raft.sim import experiments

        result = experiments.split(size, available, latency, seed=seed, **options)
    document = {"experiment": "split", "seed": seed, **result.as_json()}
    output.show(_format_split_votes(result), output.format_as_json(document), target)


def _format_split_votes(result: Any) -> str:
    model = result.model
    mean_time = result.elections.mean_ms
    sample = plural(result.trials, "first term")
    simulated_rate = f"{result.rate:.2%} (± {result.standard_error:.2%}, {sample})"
    simulated_time = "-" if mean_time is None else f"{mean_time:.3f} timeout ranges"
    rows = {
        "split votes, by formula": f"{model.split_probability:.2%}",
        "split votes, simulated": simulated_rate,
        "terms until a leader, by formula": f"{model.terms_mean:.2f}",
        "crash to leader, by formula": f"{model.election_mean:.3f} timeout ranges",
        "crash to leader, simulated": simulated_time,
    }
    return "\n".join(f"{label:<34}{value}" for label, value in rows.items())


def _split_at_commas(text: str) -> list[str]:
    """Return the parts of a comma-separated option without duplicates."""
    return list(dict.fromkeys(part.strip() for part in text.split(",")))
