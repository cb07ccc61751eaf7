"""`k8sedu homework report grades.csv`: write a page for the next lecture on what the class has
understood.
"""

from datetime import UTC, datetime
from pathlib import Path

import click

from k8sedu.cli.homework.graded import open_results
from k8sedu.cli.options import OUTPUT_FILE, grades_argument, language_option, output_option
from k8sedu.cli.output import claim, note
from k8sedu.language import plural


@click.command("report")
@grades_argument
@output_option(OUTPUT_FILE, "Output file; by default, GRADES with the extension .report.html.")
@language_option("Language of the page; by default, that of the assignment.")
@click.option(
    "--reveal", is_flag=True, help="Also show hidden checks, even before the last deadline."
)
def command(grades: Path, output: Path | None, language: str | None, reveal: bool) -> None:
    """Write a report about the class in GRADES, without names: for each question the mean, the
    check that most students failed, and the time spent.
    """
    from k8sedu.homework.marking.editions import load_kept
    from k8sedu.homework.marking.unfinished import is_unfinished
    from k8sedu.homework.record.deadlines import find_open_deadline
    from k8sedu.homework.reports import feedback, report
    from k8sedu.homework.reports.disclosed import conceal_hidden_checks, withhold_until
    from k8sedu.homework.submissions import sources
    from k8sedu.outputs.kinds import PAGE
    from k8sedu.outputs.private import write_private

    store = open_results(grades, with_answers=True)
    target = claim(output or grades.with_suffix(".report.html"), PAGE)
    results = store.latest()
    class_edition, other_editions = load_kept(store, results)
    assignment = sources.translate_assignment(class_edition, language)
    rows = report.report(assignment, results, language=language, editions=other_editions)
    class_questions = {(question.id, question.points) for question in class_edition.questions}
    for edition, other_edition in other_editions.items():
        if extra := [
            question.id
            for question in other_edition.questions
            if (question.id, question.points) not in class_questions
        ]:
            note(f"the report leaves out {', '.join(extra)} of edition {edition}")
    for line in report.lines(rows):
        click.echo(line)
    if rows and not any(row.minutes for row in rows):
        click.echo(
            "No notebook contains times. To record them, students select Settings, Notebook, Record"
            " timing in JupyterLab."
        )
    deadline = None if reveal else find_open_deadline(store.facts, datetime.now(UTC))
    if deadline:
        note(f"the page counts only the visible checks, because {deadline}")
        concealed = map(conceal_hidden_checks, withhold_until(results, deadline.time))
        rows = report.report(assignment, concealed, language=language, editions=other_editions)
    write_private(
        target,
        report.page(
            feedback.title_of(assignment),
            rows,
            language=language or assignment.language,
            reveal=reveal,
            unfinished=bool(deadline) or is_unfinished(store, results, grades),
        ),
    )
    click.echo(f"{target}: {plural(len(rows), 'question')}")
