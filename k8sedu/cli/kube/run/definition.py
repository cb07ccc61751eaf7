"""Apply the CustomResourceDefinition of a controller if the cluster does not have it yet."""

import sys
import time
from pathlib import Path

import click

from k8sedu.cli.kube.run.connection import Connection, Document, read
from k8sedu.cli.kube.run.kinds import DEFINITIONS, Kinds
from k8sedu.kube.api.errors import ForbiddenError
from k8sedu.kube.api.kinds import UnknownKindError
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.validation.custom_resources import DEFINITION

DISCOVERY_TIMEOUT_S = 30
"""Maximum time to wait until the API server serves a new kind."""


def ensure_definition(
    connection: Connection, controller: Controller, file: Path | None, *, may_apply: bool
) -> None:
    """Make sure that the cluster serves the controller's kind. If it does not, apply the
    controller's definition, and wait until the cluster serves the kind.

    Args:
        connection: the API server.
        controller: the controller.
        file: the file with the definition, which the error message names.
        may_apply: whether to apply the definition without asking the user.

    Raises:
        UnknownKindError: the cluster does not serve the kind, and there is no definition, or the
            user has not agreed to apply it.
    """
    try:
        Kinds(connection, controller.defined).find(controller.kind)
    except UnknownKindError as error:
        question = f"{error} yet. Apply its {DEFINITION} now?"
        if not controller.definition:
            raise
        if not (may_apply or (sys.stdin.isatty() and click.confirm(question, default=True))):
            command = f"run `kubectl apply -f {file}`, or " if file is not None else ""
            raise UnknownKindError(f"{error} yet; {command}add --apply to this command") from None
        _apply_definition(connection, controller)


def _apply_definition(connection: Connection, controller: Controller) -> None:
    """Create the definition, and wait until the server serves its kind."""
    for document in controller.defined:
        if isinstance(document, dict) and document.get("kind") == DEFINITION:
            _create_definition(connection, document)
    kinds = Kinds(connection, controller.defined)
    deadline_s = time.monotonic() + DISCOVERY_TIMEOUT_S
    while True:
        try:
            kinds.find(controller.kind)
        except UnknownKindError:
            if time.monotonic() > deadline_s:
                raise
            time.sleep(0.1)
        else:
            return


def _create_definition(connection: Connection, document: Document) -> None:
    try:
        definition = connection.create(read(DEFINITIONS, document))
    except ForbiddenError as error:
        raise ForbiddenError(
            f"{error}; ask the cluster's administrator to apply the {DEFINITION}"
        ) from None
    click.echo(f"applied {DEFINITION} {definition.name}")
