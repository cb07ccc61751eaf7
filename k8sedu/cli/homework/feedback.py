"""`k8sedu homework feedback grades.csv`: write one page per student, or an archive that Canvas or
Moodle distributes.
"""

from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from k8sedu.cli.homework.graded import open_results
from k8sedu.cli.options import OUTPUT_FOLDER, grades_argument, language_option, output_option
from k8sedu.cli.output import claim, note
from k8sedu.cli.progress import iterate_with_progress
from k8sedu.language import plural

if TYPE_CHECKING:
    from collections.abc import Iterable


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
    help="Also show hidden checks and rubrics; use it after the last submission.",
)
def command(
    grades: Path, output: Path, platform: str | None, language: str | None, reveal: bool
) -> None:
    """Write a feedback page for every student in GRADES, the table written by `grade`.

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
    results = disclosed.until_the_deadline(store.latest(), datetime.now(UTC))
    assignment, other_editions = load_kept(store, results)
    if ungraded := find_ungraded_notebooks(store):
        note(
            f"the pages of {format_students(ungraded)} are not for their latest notebooks; run"
            " grade again"
        )
    if not all(result.is_reproducible for result in results):
        note("another release of k8sedu has graded this class, so the pages have no animations")
    simulation_cache.set_cache_parent(store.folder)
    if not reveal and results and results[0].until:
        deadline = feedback.format_to_minute(results[0].until)
        click.echo(
            "note: the pages contain no points for hidden checks until the last deadline,"
            f" {deadline}",
            err=True,
        )
    elif not reveal and (questions := disclosed.hidden_mistakes(results)):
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


def _write_and_count(files: Iterable[Any], total: int, unit: str) -> int:
    """Exhaust an iterator that writes one file per item, show the progress, and count the files."""
    return sum(1 for _ in iterate_with_progress(files, total, unit))
