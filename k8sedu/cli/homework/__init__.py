"""`k8sedu homework …`: release, check, grade, read, give feedback, export, compare.

Each command is a module in this folder, imported when it is called.
"""

import click

from k8sedu.cli import LazyGroup


class HomeworkCommands(LazyGroup):
    """The commands of this folder."""

    package = __name__


@click.command(cls=HomeworkCommands)
def command() -> None:
    """Homework: release it, check it, grade it safely, give feedback."""
