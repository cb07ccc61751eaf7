"""`k8sedu homework feedback grades.csv`: write one page per student, or an archive that Canvas or
Moodle distributes.
"""

from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from k8sedu.cli.homework.graded import expect_deadline_passed, open_results
from k8sedu.cli.options import OUTPUT_FOLDER, grades_argument, language_option, output_option
from k8sedu.cli.output import claim, note
from k8sedu.cli.progress import iterate_with_progress
from k8sedu.language import plural

if TYPE_CHECKING:
    from collections.abc import Iterable

    from k8sedu.homework.marking.results import Result
    from k8sedu.homework.record.store import Store


@click.command("feedback")
@grades_argument
@output_option(OUTPUT_FOLDER, "Folder for the pages.", default="feedback")
@click.option(
    "--for",
    "platform",
    type=click.Choice(["canvas", "moodle"]),
    help="Write OUTPUT.zip, an archive to upload to this platform.",
)
@language_option("Language of the page; by default, that of the notebook.")
@click.option(
    "--reveal",
    is_flag=True,
    help="Also show hidden checks and rubrics, even before the last deadline.",
)
@click.option(
    "--visible-only",
    is_flag=True,
    help="Before the last deadline, write pages without the results of hidden checks.",
)
def command(
    grades: Path,
    output: Path,
    platform: str | None,
    language: str | None,
    reveal: bool,
    visible_only: bool,
) -> None:
    """Write a feedback page for every student in GRADES, the table written by `grade`.

    The pages have the points for hidden checks. Before the last deadline, including extensions,
    the command therefore needs --visible-only or --reveal.

    With --for, upload the archive where you downloaded the submissions: in Canvas with "Re-Upload
    Submissions", in Moodle with "Upload multiple feedback files in a zip".
    """
    from k8sedu.homework.judges import simulation_cache
    from k8sedu.homework.marking.downloads import find_ungraded_notebooks
    from k8sedu.homework.marking.editions import load_kept
    from k8sedu.homework.marking.groups import has_group_column
    from k8sedu.homework.marking.unfinished import format_students
    from k8sedu.homework.reports import disclosed, feedback, own_files, sending
    from k8sedu.homework.submissions.students import place_name
    from k8sedu.outputs.kinds import PAGE

    store = open_results(grades, with_answers=True)
    results = _select_disclosure(store, reveal=reveal, visible_only=visible_only)
    assignment, other_editions = load_kept(store, results)
    if ungraded := find_ungraded_notebooks(store):
        note(
            f"the pages of {format_students(ungraded)} are not for their latest notebooks; run"
            " grade again"
        )
    if not all(result.is_reproducible for result in results):
        note("another release of k8sedu has graded this class, so the pages have no animations")
    simulation_cache.set_cache_parent(store.folder)
    if not (reveal or visible_only) and (questions := disclosed.hidden_mistakes(results)):
        click.echo(
            f"note: some mistakes in {', '.join(questions)} are shown only with --reveal;"
            " use it after the last submission",
            err=True,
        )
    if platform is None:
        for result in results:
            claim(output / f"{place_name(result.student)}.html", PAGE)
        pages = feedback.write(
            assignment,
            results,
            output,
            language=language,
            reveal=reveal,
            editions=other_editions,
            refused_files=store.list_refused_files(),
        )
        page_count = _write_and_count(pages, len(results), "page")
        click.echo(f"{output}: {plural(page_count, 'page')}")
        return
    has_groups = has_group_column(store.class_list)
    recipients = sending.name_feedback_files(
        platform, results, store.students(), has_groups=has_groups
    )
    target = claim(output.with_name(f"{output.name}.zip"), own_files.FEEDBACK_ARCHIVE)
    files = sending.write(
        target,
        platform,
        assignment,
        results,
        recipients.names,
        language=language,
        reveal=reveal,
        editions=other_editions,
    )
    file_count = _write_and_count(files, len(recipients.names), "file")
    click.echo(f"{target}: {plural(file_count, 'file')} for {platform.title()}")
    if recipients.left_out:
        expected = "notebook" if platform == "canvas" else "folder with a participant or group id"
        reason = (
            f"{platform.title()}'s download has no {expected} from these students:"
            f" {', '.join(recipients.left_out)}"
        )
        click.echo(
            f"left out: {reason}; without --for, `feedback` also writes their pages", err=True
        )


def _select_disclosure(store: Store, *, reveal: bool, visible_only: bool) -> list[Result]:
    """Return the results for the pages, or raise an error if it is too early for them."""
    from k8sedu.homework.record.deadlines import find_open_deadline
    from k8sedu.homework.reports.disclosed import withhold_until

    if reveal and visible_only:
        raise click.UsageError("--reveal and --visible-only contradict each other; choose one")
    deadline = find_open_deadline(store.facts, datetime.now(UTC))
    if not visible_only:
        safe_way = "add --visible-only to leave them out, "
        expect_deadline_passed(deadline, "the feedback", reveal=reveal, alternative=safe_way)
        return store.latest()
    if deadline is None:
        raise click.ClickException(
            "--visible-only withholds hidden checks until the last deadline, but none lies ahead;"
            " set one with `grade --due`, or omit the option"
        )
    return withhold_until(store.latest(), deadline.time)


def _write_and_count(files: Iterable[Any], total: int, unit: str) -> int:
    """Exhaust an iterator that writes one file per item, show the progress, and count the files."""
    return sum(1 for _ in iterate_with_progress(files, total, unit))
