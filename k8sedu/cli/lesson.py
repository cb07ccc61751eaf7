"""`k8sedu lesson SOURCE`: build the notebooks of a lecturer's own lesson."""

from pathlib import Path

import click

from k8sedu.cli.output import claim, guard_outputs, note


@click.command()
@click.argument("source", type=click.Path(path_type=Path, exists=True, dir_okay=False))
@guard_outputs
def command(source: Path) -> None:
    """Build the notebooks of your own lesson from its SOURCE.

    votes.md becomes votes.ipynb, and zh/votes.ipynb if it has Chinese texts. The notebooks read
    their questions and tasks from the source, so hand it out with them. `k8sedu lab votes.md`
    opens the lesson and runs it.
    """
    from k8sedu.course.source import read
    from k8sedu.host.files import write_whole
    from k8sedu.outputs.kinds import LESSON
    from k8sedu.publishing import generate

    lesson = read(source)
    targets = {
        language: claim(generate.notebook_path(lesson, language), LESSON)
        for language in lesson.languages
    }
    notebooks = {target: generate.build(lesson, language) for language, target in targets.items()}
    for target, notebook in notebooks.items():
        write_whole(target, notebook.text)
        for remark in notebook.remarks:
            note(remark)
        click.echo(f"{target}: written.")
