"""`k8sedu kube run shop.py`: run your own controller on a real cluster.

The controller is a function, the same one that `kube.simulate` and `kube.find_violation` run.
`kubeconfig` finds the API server, `connection`, `kinds` and `watching` communicate with it,
`requests` prints what the function writes, and `runner` calls the function.
"""

import signal
import sys
from pathlib import Path
from typing import Any

import click

from k8sedu.cli.kube.run.connection import Connection
from k8sedu.cli.kube.run.definition import ensure_definition
from k8sedu.cli.kube.run.runner import Runner
from k8sedu.cli.options import INPUT_FILE
from k8sedu.host.operating_system import on_stop
from k8sedu.kube.controllers.custom.controller import Controller


@click.command("run")
@click.argument("file", metavar="SHOP.PY", type=INPUT_FILE)
@click.option(
    "--definition",
    type=INPUT_FILE,
    help="File with the CustomResourceDefinition; by default, DEFINITION in SHOP.PY.",
)
@click.option(
    "--watch",
    "watches",
    multiple=True,
    metavar="KIND",
    help="Kind of the objects that it owns; can be repeated. By default, WATCHES in SHOP.PY, or"
    " Pod.",
)
@click.option(
    "-n",
    "--namespace",
    default="",
    help="The only namespace to work in; by default, that of the context.",
)
@click.option("--kubeconfig", type=INPUT_FILE, help="The kubeconfig; by default, that of kubectl.")
@click.option(
    "--context",
    default="",
    help="The context in the kubeconfig; required unless its cluster is on this computer.",
)
@click.option(
    "--apply", is_flag=True, help="Apply the CustomResourceDefinition if the cluster lacks it."
)
def command(
    file: Path,
    definition: Path | None,
    watches: tuple[str, ...],
    namespace: str,
    kubeconfig: Path | None,
    context: str,
    *,
    apply: bool,
) -> None:
    """Run your own controller on the cluster of your kubeconfig until Ctrl-C.

    SHOP.PY contains the function "reconcile(object, api)". It is the same function that runs in a
    simulated cluster. To try it without a real cluster, run "k8sedu kube serve" in another
    terminal.
    """
    controller = Controller.load(file, definition=definition, watches=watches or None)
    connection = Connection(kubeconfig, context)
    ensure_definition(connection, controller, definition, may_apply=apply)
    runner = Runner(controller, connection, namespace=namespace, say=_print_line)
    runner.start()
    _stop_on_signal(runner)
    _print_line(
        f"{controller.name} watches {', '.join((controller.kind, *controller.watches))} in"
        f" namespace {runner.namespace} of {connection.address} (context {connection.context});"
        " Ctrl-C stops it"
    )
    runner.run()
    _print_line("stopped")


def _print_line(line: str) -> None:
    click.echo(line)
    sys.stdout.flush()


def _stop_on_signal(runner: Runner) -> None:
    """Make Ctrl-C stop the runner after the current call. A second Ctrl-C interrupts the call,
    too.
    """

    def stop(*_: Any) -> None:
        runner.stop()
        signal.signal(signal.SIGINT, signal.default_int_handler)

    on_stop(stop)
