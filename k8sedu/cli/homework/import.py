"""`k8sedu homework import hw1.ipynb`: convert a notebook for Otter-Grader or nbgrader."""

# ruff: noqa: N999  # a command's module has the command's name
from pathlib import Path

import click

from k8sedu.cli.options import INPUT_FILE, OUTPUT_FILE, output_option
from k8sedu.cli.output import claim, note, outputs
from k8sedu.language import inflect, plural


@click.command("import")
@click.argument("notebook", type=INPUT_FILE)
@output_option(OUTPUT_FILE, "The new notebook.  [default: NOTEBOOK with -imported in its name]")
def command(notebook: Path, output: Path | None) -> None:
    """Convert the instructor's NOTEBOOK for Otter Assign, or one with nbgrader's AUTOTEST lines, to
    an assignment. NOTEBOOK stays as it is. Other nbgrader notebooks need no conversion.

    Keep the new notebook in the same folder, next to the files that it reads.
    """
    from k8sedu.homework.assignment import assignment, companion_files
    from k8sedu.homework.assignment import notebook as nb
    from k8sedu.homework.reports import importing
    from k8sedu.homework.reports.own_files import DRAFT
    from k8sedu.outputs.private import write_private

    outputs().reads(notebook)
    target = claim(output or notebook.with_stem(f"{notebook.stem}-imported"), DRAFT)
    original = nb.parse(companion_files.read(notebook, is_instructors=True), name=notebook.name)
    text = nb.to_text(importing.convert_to_assignment(original))
    converted = assignment.assemble(nb.parse(text.encode(), name=notebook.name))
    for sentence in importing.list_losses(original, target.parent):
        note(sentence)
    write_private(target, text)
    click.echo(
        f"{target}: {plural(len(converted.questions), 'question')}, {converted.points:g}"
        f" {inflect(converted.points, 'point')}; test it with k8sedu homework release --check"
    )
