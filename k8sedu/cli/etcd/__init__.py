"""`k8sedu etcd …`: read the directory of a real etcd, serve the model as an etcd, compare the two.
Each command is a module in this folder, imported when it is called.
"""

import click

from k8sedu.cli import LazyGroup


class EtcdCommands(LazyGroup):
    """The commands of this folder."""

    package = __name__


@click.command(cls=EtcdCommands)
def command() -> None:
    """Read a real etcd's data, serve the model as an etcd, compare the two."""
