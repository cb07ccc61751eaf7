"""`k8sedu practice`: solve problems of a cluster with kubectl."""

import time

import click

from k8sedu.cli.options import language_option
from k8sedu.course.practice import sitting
from k8sedu.course.practice.exam import WEIGHTS, select_exam_tasks
from k8sedu.course.practice.progress import format_minutes_seconds, times
from k8sedu.course.practice.report import report
from k8sedu.course.practice.terminal import TaskTerminal
from k8sedu.kube.api.times import TimeError, duration_ms
from k8sedu.kube.practice.catalog import find, names, summary_of
from k8sedu.kube.practice.judge import draw
from k8sedu.kube.practice.programs import how_to_get, missing_programs
from k8sedu.kube.practice.task import GROUPS, LEVELS
from k8sedu.language import Words, using_language

MAX_SEEDS = 10_000
BEGIN = Words("To start, run: k8sedu practice NAME", "开始：k8sedu practice 名称")
NEEDS = Words("  [needs {}]", "  [需要 {}]")
LEFT_OUT = Words(
    "Tasks that need a missing program ({}) are left out.",
    "缺少程序（{}），需要这些程序的题目不会出现。",
)
TIME_IS_UP = sitting.TIME_IS_UP
LEFT = sitting.LEFT


def _parse_minutes(
    _context: click.Context, _parameter: click.Parameter, text: str | None
) -> float | None:
    """Return a duration such as `60m`, `2h` or `45` in minutes."""
    if text is None:
        return None
    try:
        minutes = duration_ms(f"{text}m" if text.isdecimal() else text) / 60_000
    except TimeError:
        minutes = 0
    if minutes <= 0:
        raise click.BadParameter(f"got {text!r}, expected a duration such as 60m or 2h.")
    return minutes


@click.command("practice")
@click.argument("task", required=False)
@click.option(
    "--seed",
    type=click.IntRange(0),
    help="Seed for the names, numbers and causes in a task; by default, a new seed each time.",
)
@click.option(
    "--exam",
    metavar="DURATION",
    callback=_parse_minutes,
    help="Pick tasks for an exam of this length, such as 60m.",
)
@click.option(
    "--curriculum",
    type=click.Choice(list(WEIGHTS)),
    default="cka",
    show_default=True,
    help="The certification whose topic weights are used to pick tasks.",
)
@language_option("Language of the tasks.", default="en")
def command(
    task: str | None, seed: int | None, exam: float | None, curriculum: str, language: str
) -> None:
    """Practice with kubectl on a cluster that has a problem.

    Without arguments, the command lists all tasks. TASK is a name from the list, or a Python file
    with a task of your own. The task starts your own shell, with commands such as `check` and
    `hint`.
    """
    if task is not None and exam is not None:
        raise click.UsageError("an exam picks its own tasks; pass either TASK or --exam, not both.")
    seed = round(time.time()) % MAX_SEEDS if seed is None else seed
    with using_language(language):
        if exam is not None:
            _run_exam(
                select_exam_tasks(_list_available_tasks(), exam, exam=curriculum, seed=seed),
                exam,
                seed,
            )
        elif task is None:
            _print_tasks()
        else:
            TaskTerminal(task, draw(find(task), seed), seed=seed, say=click.echo).run()


def _print_tasks() -> None:
    """Print all tasks by group, with the student's best times."""
    best_times = times()
    for group, title in GROUPS.items():
        click.echo(f"\n{title.in_()}")
        for name in names():
            task = summary_of(name)
            if task.group == group:
                best_time = format_minutes_seconds(best_times[name]) if name in best_times else ""
                missing = missing_programs(task)
                needs = NEEDS.in_().format(", ".join(missing)) if missing else ""
                description = f"{task.title.in_()} ({LEVELS[task.level].in_()})"
                click.echo(f"  {name:24} {task.minutes:2} min {best_time:>6}  {description}{needs}")
    click.echo()
    for program in _list_missing_programs():
        click.echo(how_to_get(program).in_())
    click.echo(BEGIN.in_())


def _list_available_tasks() -> list[str]:
    """Return the names of the tasks whose programs are installed."""
    return [name for name in names() if not missing_programs(summary_of(name))]


def _list_missing_programs() -> list[str]:
    """Return the programs that some task needs and that are not installed."""
    return sorted({program for name in names() for program in missing_programs(summary_of(name))})


def _run_exam(task_names: tuple[str, ...], minutes: float, seed: int) -> None:
    """Let the student take an exam, and print the report."""
    if missing := _list_missing_programs():
        click.echo(LEFT_OUT.in_().format(", ".join(missing)))
    attempts = sitting.Sitting(task_names, minutes, seed=seed, say=click.echo).run()
    for text in report(attempts):
        click.echo(text)
