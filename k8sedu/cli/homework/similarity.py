"""`k8sedu homework similarity grades.csv`: find pairs of submissions that share unusually much
code, and submissions that share it with the solutions.
"""

from pathlib import Path

import click

from k8sedu.cli.homework.graded import open_results
from k8sedu.cli.options import OUTPUT_FILE, grades_argument, output_option
from k8sedu.cli.output import claim
from k8sedu.language import plural

MAX_PRINTED_FINDINGS = 20
"""Maximum number of findings of each kind in the terminal."""


@click.command("similarity")
@grades_argument
@output_option(OUTPUT_FILE, "Write the report to this HTML file.")
@click.option(
    "--at-least",
    type=click.FloatRange(0, 1),
    default=0.5,
    show_default=True,
    help="Minimum share of common code to report.",
)
def command(grades: Path, output: Path | None, at_least: float) -> None:
    """Compare the code of all submissions in GRADES with each other and with the reference
    solutions. All findings are reasons to look, not proof.
    """
    from k8sedu.homework.marking.editions import load_kept
    from k8sedu.homework.reports import signs, similarity
    from k8sedu.outputs.kinds import PAGE
    from k8sedu.outputs.private import write_private

    store = open_results(grades)
    output = claim(output, PAGE) if output else None
    results = store.latest()
    assignment, other_editions = load_kept(store, results)
    report = similarity.find_similar_pairs(
        assignment, results, at_least=at_least, editions=other_editions
    )
    matches = similarity.find_reference_copies(
        assignment, results, at_least=at_least, editions=other_editions
    )
    copied = [pair for pair in matches if pair.share >= at_least]
    partial = [pair for pair in matches if pair.share < at_least]
    copying_signs = signs.signs(assignment, results, other_editions)
    if output:
        write_private(output, similarity.page([*copied, *report, *partial], copying_signs))
    for pair in (*copied[:MAX_PRINTED_FINDINGS], *report[:MAX_PRINTED_FINDINGS]):
        detail = f"; similar answers: {', '.join(pair.answers)}" if pair.answers else ""
        click.echo(
            f"{pair.share:>4.0%}  {pair.first}  {pair.second}  ({pair.shared} shared"
            f" passages{detail})"
        )
    for sign in copying_signs[:MAX_PRINTED_FINDINGS]:
        click.echo(f"look at {sign.student}: {sign}")
    click.echo(
        f"{plural(len(results), 'submission')},"
        f" {plural(len(report), 'pair shares', 'pairs share')} at least {at_least:.0%}"
    )
    if copied:
        click.echo(
            f"{plural(len(copied), 'submission shares', 'submissions share')} at least as much"
            " with the reference solutions"
        )
    if partial:
        click.echo(f"only some answers resemble the reference solutions ({similarity.CAUTION}):")
    for pair in partial[:MAX_PRINTED_FINDINGS]:
        click.echo(
            f"  {pair.first}: {', '.join(pair.answers)}; the whole submission shares"
            f" {pair.share:.0%}"
        )
    if (
        not output
        and max(len(copied), len(partial), len(report), len(copying_signs)) > MAX_PRINTED_FINDINGS
    ):
        click.echo("to see all of them, write the report with -o similarity.html")
