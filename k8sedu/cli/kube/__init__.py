"""`k8sedu kube …`: run Kubernetes components on real manifests. Each command is a module in this
folder, imported when it is called.
"""

import click

from k8sedu.cli import LazyGroup


class KubeCommands(LazyGroup):
    """The commands of this folder."""

    package = __name__


@click.command(cls=KubeCommands)
def command() -> None:
    """See what Kubernetes components do with real manifests, and why."""
