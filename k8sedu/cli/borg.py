"""`k8sedu borg experiment …`: repeat the measurements of the Borg paper on a synthetic cell.

The commands print a table, or write JSON with the assumptions behind the numbers, or draw a chart.
"""

from collections.abc import Callable, Iterator
from concurrent.futures import Executor
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

import click

from k8sedu.cli import interruptible, output
from k8sedu.cli.options import (
    Numbers,
    chart_option,
    combine_options,
    json_file_option,
    seed_option,
    trials_option,
)
from k8sedu.host.processes import pool

if TYPE_CHECKING:
    from k8sedu.borg.synthetic import Assumptions


@click.group()
def command() -> None:
    """Borg: repeat the measurements of the Borg paper."""


@command.group()
def experiment() -> None:
    """Repeat the measurements of the Borg paper on a synthetic cell."""


def _add_shared_options[CommandT: Callable[..., Any]](
    *extra_options: Callable[..., Any],
) -> Callable[[CommandT], CommandT]:
    """Add the options that all experiments share."""
    return combine_options(
        *extra_options,
        click.option(
            "--machines",
            type=click.IntRange(min=10),
            default=150,
            show_default=True,
            help="Number of machines; the number of jobs grows with it.",
        ),
        seed_option,
        click.option(
            "--workers",
            type=click.IntRange(min=1),
            default=1,
            show_default=True,
            help="Number of processes.",
        ),
        json_file_option,
        chart_option,
    )


TRIALS = trials_option("Number of trials, each in a different order.", default=11)


@experiment.command()
@_add_shared_options(TRIALS)
def compaction(**options: Any) -> None:
    """Count the machines that E-PVM, best fit and the hybrid policy need."""
    _run_compaction("compaction", **options)


@experiment.command()
@_add_shared_options(
    TRIALS,
    click.option(
        "--reclamation/--no-reclamation",
        default=True,
        show_default=True,
        help="Whether non-prod tasks may use what other tasks request but do not use.",
    ),
)
def segregation(**options: Any) -> None:
    """Compare one shared cell with separate cells for prod and non-prod."""
    _run_compaction("segregation", **options)


@experiment.command()
@_add_shared_options(
    TRIALS,
    click.option(
        "--parts",
        type=Numbers("numbers of cells such as 2,5,10", lowest=1),
        default="2,5,10",
        show_default=True,
        metavar="N,…",
        help="Numbers of cells to compare.",
    ),
)
def cells(parts: tuple[int, ...], **options: Any) -> None:
    """Compare one large cell with several small ones."""
    _run_compaction("cells", parts, **options)


@experiment.command()
@_add_shared_options(TRIALS)
def bucketing(**options: Any) -> None:
    """Compare exact requests with requests rounded up to powers of two."""
    _run_compaction("bucketing", **options)


@experiment.command()
@_add_shared_options(
    click.option(
        "--passes",
        type=click.IntRange(min=0),
        default=5,
        show_default=True,
        help="Number of passes after the first one; before each, a few tasks are replaced.",
    )
)
def switches(**options: Any) -> None:
    """Measure what score caching, equivalence classes and relaxed randomization save."""
    from k8sedu.borg.sim import experiments

    _run_experiment(
        "switches", experiments.FULL, experiments.format_switches_table, "switches_chart", **options
    )


def _run_compaction(name: str, *arguments: Any, **options: Any) -> None:
    """Run an experiment that counts the machines a workload needs."""
    from k8sedu.borg.sim import experiments
    from k8sedu.borg.synthetic import Assumptions

    table = experiments.format_compaction_table
    _run_experiment(name, Assumptions(), table, "compaction_chart", *arguments, **options)


def _run_experiment(
    name: str,
    assumptions: Assumptions,
    table: Callable[[Any], str],
    chart_name: str,
    *arguments: Any,
    machines: int,
    seed: int,
    workers: int,
    target: str | None,
    chart: str | None,
    **options: Any,
) -> None:
    """Run an experiment of `k8sedu.borg.sim.experiments`; print its table, or write JSON and a
    chart.
    """
    with interruptible():
        from k8sedu.borg.sim import experiments

        scaled_assumptions = _scale_assumptions(assumptions, machines)
        with _open_worker_pool(workers) as executor:
            result = getattr(experiments, name)(
                *arguments, seed=seed, assumptions=scaled_assumptions, executor=executor, **options
            )
    report = experiments.format_results_as_json(
        name,
        result,
        seed=seed,
        assumptions=scaled_assumptions,
        reclamation=options.get("reclamation", True),
    )
    output.show(table(result), report, target)
    if chart is not None:
        from k8sedu.borg import views

        output.draw(getattr(views, chart_name)(result), chart)


def _scale_assumptions(assumptions: Assumptions, machines: int) -> Assumptions:
    """Return the assumptions for a cell of `machines` machines, with the usual two jobs and eight
    tasks per machine.
    """
    return assumptions._replace(machines=machines, jobs=2 * machines, tasks=8 * machines)


@contextmanager
def _open_worker_pool(count: int) -> Iterator[Executor | None]:
    """Yield a pool of `count` processes that ignore Ctrl-C, so that the parent process handles it,
    or None if one process is enough.
    """
    if count == 1:
        yield None
        return
    with pool(count, fork=True) as processes:
        yield processes
