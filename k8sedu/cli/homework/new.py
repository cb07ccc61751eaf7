"""`k8sedu homework new rain.md`: create an assignment's notebook from a Markdown text."""

from pathlib import Path

import click

from k8sedu.cli.options import INPUT_FILE
from k8sedu.cli.output import claim, guard_outputs, outputs
from k8sedu.language import plural


def _is_edited(target: Path) -> bool:
    from k8sedu.homework.reports.own_files import DRAFT

    content = target.read_bytes() if target.is_file() else b""
    return b'"cells"' in content and not DRAFT.has_form(content)


@click.command("new")
@click.argument("text", type=INPUT_FILE)
@guard_outputs
def command(text: Path) -> None:
    """Create the instructor's notebook from a Markdown TEXT, in the same folder: rain.ipynb from
    rain.md.

    Call it again after you have changed the text. A notebook whose cells or metadata you have
    edited is replaced only with --force.
    """
    from k8sedu.homework.assignment import drafts, notebook
    from k8sedu.homework.reports.own_files import DRAFT
    from k8sedu.outputs.private import write_private

    target = text.with_suffix(".ipynb")
    if target == text:
        raise click.ClickException(
            f"{text} is a notebook, expected a Markdown file such as mine.md"
        )
    if not outputs().force and _is_edited(target):
        raise click.ClickException(
            f"{target} was edited after it was created, so it is not overwritten; rename it to"
            " create a new one, or replace it with --force"
        )
    target = claim(target, DRAFT)
    data = drafts.notebook(text.read_text(encoding="utf-8-sig"))
    write_private(target, notebook.to_text(data))
    click.echo(
        f"{target}: {plural(len(data['cells']), 'cell')}; test it with k8sedu homework release"
        " --check"
    )
