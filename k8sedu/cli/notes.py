"""`k8sedu notes`: print a learner's notes on Kubernetes, each sentence with the run that confirms
or corrects it.
"""

import click

from k8sedu.cli.options import language_option


@click.command()
@language_option("Language of the page.", default="en")
def command(language: str) -> None:
    """Print notes on Kubernetes, each checked by a run of the model."""
    from k8sedu.course.notes import CHAPTERS
    from k8sedu.course.notes.page import page

    click.echo(page(CHAPTERS, language), nl=False)
