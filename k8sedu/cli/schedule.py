"""`k8sedu schedule …`: pack a real trace with one or six policies, and run one workload under every
cluster manager of the course.

Invalid rows of a trace are reported on standard error with file, line and column. The run continues
without them, but the exit code is 1.
"""

import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from k8sedu.cli import InputFile, interruptible, output
from k8sedu.cli.options import (
    Numbers,
    chart_option,
    json_file_option,
    language_option,
    seed_option,
    workers_option,
)
from k8sedu.host.files import read_text
from k8sedu.language import plural

if TYPE_CHECKING:
    from k8sedu.trace import Trace
    from k8sedu.workload import Workload
    from k8sedu.workload.packing import Curve, Mean
    from k8sedu.workload.readers import Reading

POLICIES = ("random", "dotprod", "gpuclustering", "gpupacking", "bestfit", "fgd")
KUBE = ("kube-least-allocated", "kube-most-allocated")
"""Policies that score nodes as kube-scheduler does. The published results do not include these
policies.
"""
FILE = InputFile(path_type=Path, exists=True, dir_okay=False)
MAX_MISFIT_MESSAGES = 3
"""Maximum number of messages about jobs that do not fit on any machine."""


@click.group()
def command() -> None:
    """Scheduling: compare cluster managers, and pack a real trace."""


@command.command()
@click.option(
    "--nodes",
    type=FILE,
    required=True,
    help="CSV file of machines: sn, cpu_milli, memory_mib, gpu, model.",
)
@click.option(
    "--pods",
    type=FILE,
    required=True,
    help="CSV file of Pods: name, cpu_milli, memory_mib, num_gpu, gpu_milli, gpu_spec, …",
)
@click.option(
    "--policy",
    "policies",
    type=click.Choice([*POLICIES, *KUBE, "all"]),
    multiple=True,
    default=("bestfit",),
    show_default=True,
    help="Policy that chooses the machine of a Pod; can be repeated.",
)
@click.option(
    "--load",
    type=click.IntRange(min=1),
    default=130,
    show_default=True,
    help="Total GPU requests, as a percentage of all GPUs.",
)
@click.option(
    "--seed",
    "--seeds",
    "seeds",
    type=Numbers("seeds such as 42, 42-51 or 1,2,7"),
    metavar="SEEDS",
    default="42",
    show_default=True,
    help="Seeds, one run each: 42, 42-51, or 1,2,7.",
)
@click.option("--published", type=FILE, help="JSON file of published means to compare with.")
@workers_option
@json_file_option
@chart_option
@language_option("Language of the chart.")
def openb(
    nodes: Path,
    pods: Path,
    policies: tuple[str, ...],
    load: int,
    seeds: tuple[int, ...],
    published: Path | None,
    workers: int | None,
    target: str | None,
    chart: str | None,
    language: str | None,
) -> None:
    """Pack Alibaba's GPU trace and measure how many GPUs can be allocated.

    Pods arrive in random order until they have requested --load percent of all GPUs, and they
    never terminate. `all` means the six policies of the published results. kube-least-allocated and
    kube-most-allocated score nodes by CPU and memory, as kube-scheduler does.
    """
    with interruptible():
        from k8sedu.workload import packing, readers

        policy_names = POLICIES if "all" in policies else tuple(dict.fromkeys(policies))
        published_means = None
        if published:
            published_means = packing.published.parse(read_text(published), where=published.name)
        reading = readers.openb(nodes, pods)
        _print_bad_rows(reading)
        _expect_jobs(reading, "Pod is left to pack")
        curves = _run_packing(reading, policy_names, load, seeds, workers)
        means = packing.mean(curves)
        if not any(any(curve.allocation.values()) for curve in means.values()):
            click.echo(
                "\n".join(
                    ["no GPU was allocated at all:", *_describe_unplaceable_jobs(reading.workload)]
                ),
                err=True,
            )
        if target != "-":
            loads = (100, load) if load >= 100 else (load,)
            table = packing.views.allocation_table(means, published=published_means, at=loads)
            click.echo(table.to_string())
        if chart:
            output.draw(
                packing.views.allocation_chart(means, published=published_means, language=language),
                chart,
            )
    output.write(output.format_as_json(_packing_json(curves, means, reading)), target)
    sys.exit(1 if reading.bad else 0)


def _run_packing(
    reading: Reading,
    policies: tuple[str, ...],
    load: int,
    seeds: tuple[int, ...],
    workers: int | None,
) -> list[Curve]:
    from k8sedu.kube.scheduler.packing import PACKERS
    from k8sedu.workload import packing

    if len(policies) == len(seeds) == 1:
        return [
            packing.run(
                reading.workload,
                policy=policies[0],
                load=load,
                seed=seeds[0],
                progress=None,
                more=PACKERS,
            )
        ]
    return packing.trials(
        reading.workload, policies=policies, load=load, seeds=seeds, workers=workers, more=PACKERS
    )


def _packing_json(curves: list[Curve], means: dict[str, Mean], reading: Reading) -> dict[str, Any]:
    """Return JSON: for one policy, its mean curve as `allocation`; for several, one such object per
    name.
    """
    policies = {}
    for policy, mean in means.items():
        policy_curves = [curve for curve in curves if curve.policy == policy]
        policies[policy] = {
            "allocation": mean.allocation,
            "policy": policy,
            "load": policy_curves[0].load,
            "seeds": [curve.seed for curve in policy_curves],
            "deviation": mean.deviation,
            "runs": [_curve_as_json(curve) for curve in policy_curves],
        }
    rows = {"rows": reading.rows, "bad_rows": len(reading.bad)}
    if len(policies) == 1:
        (only_policy,) = policies.values()
        return {**only_policy, **rows}
    return {"policies": policies, **rows}


def _curve_as_json(curve: Curve) -> dict[str, Any]:
    return {
        "seed": curve.seed,
        "placed": curve.placed,
        "refused": curve.refused,
        "fragmentation": round(curve.fragmentation, 4),
        "allocation": curve.allocation,
    }


@command.command()
@click.argument(
    "files", nargs=-1, metavar="[WORKLOAD]…", type=InputFile(path_type=Path, exists=True)
)
@click.option(
    "--workload",
    "more",
    multiple=True,
    type=InputFile(path_type=Path, exists=True),
    help="The workload files; the same as WORKLOAD.",
)
@click.option(
    "--managers",
    metavar="NAME,…",
    help="Cluster managers to compare; by default, swarm-spread, swarm-binpack, mesos and borg.",
)
@seed_option
@click.option(
    "--duration-ms",
    type=click.IntRange(min=1),
    default=45_000,
    show_default=True,
    help="Simulated duration of each run.",
)
@click.option(
    "--fault",
    "faults",
    multiple=True,
    metavar="LINE",
    help="A failure, such as 'at 9s crash m2' or 'at 9s crash master'.",
)
@click.option("--machines", type=click.IntRange(min=1), help="Use only this many machines.")
@click.option("--jobs", type=click.IntRange(min=1), help="Use only this many jobs.")
@click.option(
    "--squeeze-ms",
    type=click.IntRange(min=1),
    help="Scale all times so that the last job arrives at this time.",
)
@workers_option
@json_file_option
@chart_option
@language_option("Language of the table and chart.")
def compare(
    files: tuple[Path, ...],
    more: tuple[Path, ...],
    managers: str | None,
    seed: int,
    duration_ms: int,
    faults: tuple[str, ...],
    machines: int | None,
    jobs: int | None,
    squeeze_ms: int | None,
    workers: int | None,
    target: str | None,
    chart: str | None,
    language: str | None,
) -> None:
    """Run one workload under Swarm (spread, binpack), Mesos and Borg, and compare the results.

    --managers also accepts swarm-mode, kube (Kubernetes' default profile) and kube-most-allocated.

    WORKLOAD is a text file of machines and jobs, an SQLite database of Azure's packing trace, event
    files of Google's trace, or the two CSV files of Alibaba's GPU trace. Without it, a workload is
    generated from the seed. If a trace is longer than a run, its times are scaled to two thirds of
    the run.
    """
    with interruptible():
        from k8sedu.course import managers as manager_table
        from k8sedu.workload import views

        reading = _load_workload(
            (*files, *more), seed, faults, machines, jobs, squeeze_ms, duration_ms
        )
        _print_bad_rows(reading)
        manager_names = (
            manager_table.DEFAULT_MANAGERS
            if managers is None
            else tuple(name.strip() for name in managers.split(","))
        )
        runs = manager_table.compare(
            reading.workload,
            managers=manager_names,
            seed=seed,
            duration_ms=duration_ms,
            faults=reading.faults,
            workers=workers,
        )
        if target != "-":
            click.echo(views.outcome_table(manager_table.titled(runs, language)).to_string())
        if chart:
            output.draw(
                views.comparison(manager_table.titled(runs, language), language=language), chart
            )
    output.write(output.format_as_json(_comparison_json(runs, reading, seed, duration_ms)), target)
    sys.exit(1 if reading.bad else 0)


def _load_workload(
    files: tuple[Path, ...],
    seed: int,
    faults: tuple[str, ...],
    machines: int | None,
    jobs: int | None,
    squeeze_ms: int | None,
    duration_ms: int,
) -> Reading:
    """Return the workload to compare. It is read from files or generated, and reduced to the
    requested number of machines and jobs. If it lasts longer than a run, its times are scaled.
    """
    from k8sedu.course.managers import make_default_workload
    from k8sedu.workload import readers
    from k8sedu.workload.cut import cut, squeeze

    reading = readers.read(*files) if files else readers.Reading(make_default_workload(seed), 0)
    _expect_jobs(reading, "job is left to run")
    workload = cut(reading.workload, machines=machines, jobs=jobs)
    notes = list(reading.notes)
    last_ms = max((job.arrival_ms for job in workload.jobs), default=0)
    span_ms = squeeze_ms
    if not span_ms and last_ms > duration_ms:
        span_ms = duration_ms * 2 // 3
    if span_ms and last_ms:
        workload = squeeze(workload, span_ms=span_ms)
        notes.append(
            f"divided all times by {last_ms / span_ms:.4g}, so that the last job arrives at"
            f" {span_ms} ms"
        )
    notes += _describe_unplaceable_jobs(workload)
    for line in (*reading.faults, *faults):
        _check_fault(line)
    return reading._replace(
        workload=workload, faults=(*reading.faults, *faults), notes=tuple(notes)
    )


def _check_fault(line: str) -> None:
    """Raise an error for an invalid fault before the first run starts.

    Raises:
        FaultError: the line is not a fault; the message starts with the line.
    """
    from k8sedu.sim.faults import Fault
    from k8sedu.sim.grammar import FaultError

    try:
        Fault.parse(line)
    except FaultError as error:
        raise FaultError(str(error) if repr(line) in str(error) else f"{line!r}: {error}") from None


def _describe_unplaceable_jobs(workload: Workload) -> list[str]:
    """Return messages about jobs that no manager can ever place.

    Raises:
        WorkloadError: no job can be placed, so the table would have only zeros.
    """
    from k8sedu.workload.fit import find_unschedulable_jobs
    from k8sedu.workload.jobs import WorkloadError

    messages = list(find_unschedulable_jobs(workload).values())
    if len(messages) == len(workload.jobs):
        raise WorkloadError(f"{messages[0]}; no job in the workload can run")
    if len(messages) <= MAX_MISFIT_MESSAGES:
        return messages
    other_jobs = plural(len(messages) - MAX_MISFIT_MESSAGES, "more job")
    return [*messages[:MAX_MISFIT_MESSAGES], f"{other_jobs} cannot run either"]


def _comparison_json(
    runs: dict[str, Trace], reading: Reading, seed: int, duration_ms: int
) -> dict[str, Any]:
    from k8sedu.workload.outcome import outcome

    summaries = {
        name: {**outcome(trace)._asdict(), "steps": len(trace), "digest": trace.digest()}
        for name, trace in runs.items()
    }
    settings = {"seed": seed, "duration_ms": duration_ms, "faults": list(reading.faults)}
    sizes = {
        "machines": len(reading.workload.machines),
        "tasks": sum(job.tasks for job in reading.workload.jobs),
    }
    return {
        "managers": summaries,
        **settings,
        **sizes,
        "rows": reading.rows,
        "bad_rows": len(reading.bad),
    }


# -- shared by all commands ------------------------------------------------------------------------


def _print_bad_rows(reading: Reading) -> None:
    for line in (*reading.notes, *reading.told()):
        click.echo(line, err=True)


def _expect_jobs(reading: Reading, complaint: str) -> None:
    """Raise an error with the reason if no row of the trace can be used.

    Raises:
        WorkloadError: the workload has no job.
    """
    from k8sedu.workload.jobs import WorkloadError

    if not reading.workload.jobs:
        reason = f"{reading.bad[0]}; " if reading.bad else ""
        raise WorkloadError(f"{reason}no {complaint}")
