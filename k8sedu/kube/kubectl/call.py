"""One command as it runs: its command line, its server, and the time.

A command is a function that is called with a `Call` and yields its output piece by piece: a string
is a line on stdout; an error is printed on stderr, and the command continues with the next object;
a `Note` goes to stderr without being a failure; and a `PendingCommand` means that the command is
not finished.
"""

import posixpath
from collections.abc import Callable, Collection, Iterator
from typing import Any, NamedTuple, Protocol

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.patches import PATCHES
from k8sedu.kube.controllers.deployments.revisions import CHANGE_CAUSE
from k8sedu.kube.kubectl.client import Client
from k8sedu.kube.kubectl.flags import Flags
from k8sedu.kube.kubelet.metrics_server import MetricsServer


class Note(NamedTuple):
    """A line on stderr, printed as it is: a warning, or a failure with its own wording."""

    text: str
    is_failure: bool = False


class PendingCommand(NamedTuple):
    """The objects or conditions for which an unfinished command is still waiting, as plain
    values.
    """

    waits_for: tuple[Any, ...]
    names: tuple[str, ...] = ()
    """The names of the objects, for the timeout message."""
    timeout_message: str = ""
    """The timeout message, if the command has its own."""


class KubectlContext(NamedTuple):
    """The namespace for later commands."""

    namespace: str


class Output(Protocol):
    """The output of a command in a container."""

    @property
    def text(self) -> str:
        """The text on stdout."""
        ...

    @property
    def error(self) -> str:
        """The text on stderr."""
        ...

    @property
    def code(self) -> int:
        """The exit code."""
        ...

    @property
    def notices(self) -> tuple[str, ...]:
        """Sentences about where a real container may behave differently."""
        ...


class Nodes(Protocol):
    """Access to the kubelets, because the API server stores objects but runs no containers."""

    @property
    def metrics(self) -> MetricsServer | None:
        """The resource usage of Pods and nodes; None without metrics-server."""
        ...

    def execute(self, pod: Pod, container: str, words: list[str]) -> Output | None:
        """Run a command in a container; return None if the container is not running."""
        ...

    def logs(self, pod: Pod, container_id: str) -> list[str] | None:
        """Return the output of a container; None if the container was removed."""
        ...

    def timed_logs(self, pod: Pod, container_id: str) -> list[str] | None:
        """Return the output of a container with the time of each line."""
        ...

    def guesses(self, pod: Pod, container: str) -> list[str]:
        """Return what the simulation has assumed about a container and its log."""
        ...

    def read(self, node: str, path: str) -> str:
        """Return a kubelet's response to a request for a path: `stats/summary`,
        `metrics/cadvisor`.
        """
        ...


type OutputItem = str | Note | PendingCommand | KubectlContext | Exception
"""One piece of a command's output."""


class Call(NamedTuple):
    """A command line that is ready to run."""

    server: Client
    words: tuple[str, ...]
    """The arguments after the verb."""
    flags: Flags
    read: Callable[[str], str]
    """Returns the text of a file by its name."""
    default_namespace: str
    """The namespace if no flag names one."""
    now_ms: int
    nodes: Nodes | None = None
    file_names: Collection[str] = ()
    cause: str = ""
    """With `--record`, the command line to store in the changed objects."""

    def text(self, flag: str, otherwise: str = "") -> str:
        """Return the value of a flag; the last one if it is given more than once."""
        return self.flags.get(flag, (otherwise,))[-1]

    def texts(self, flag: str) -> tuple[str, ...]:
        """Return all values of a flag, which may be repeated or contain several values separated by
        commas.
        """
        return tuple(
            part for value in self.flags.get(flag, ()) for part in value.split(",") if part
        )

    def number(self, flag: str, otherwise: int = 0) -> int:
        """Return the value of a flag that takes an integer."""
        return int(self.text(flag, str(otherwise)))

    def has(self, flag: str) -> bool:
        """Return whether a switch is on."""
        return self.text(flag, "false") == "true"

    def file(self, name: str, missing: str) -> str:
        """Return the text of a file.

        Raises:
            CommandError: the file does not exist; the message is `missing`, with the name filled
                in.
        """
        try:
            return self.read(name)
        except LookupError, OSError:
            raise CommandError(missing.format(name)) from None

    def files_in(self, folder: str) -> list[str]:
        """Return the names of the files in a folder; with `--recursive`, also of those below it."""
        path = posixpath.normpath(folder)
        prefix = "" if path == "." else posixpath.join(path, "")
        return sorted(
            name
            for name in self.file_names
            if (file_path := posixpath.normpath(name)).startswith(prefix)
            and (self.has("recursive") or "/" not in file_path.removeprefix(prefix))
        )

    @property
    def namespace(self) -> str:
        """The namespace to search; empty for all namespaces."""
        return (
            "" if self.has("all-namespaces") else self.text("namespace") or self.default_namespace
        )

    @property
    def dry_run(self) -> str:
        """The value of --dry-run: `client` does not send the change; with `server`, the server
        checks it but does not store it; `none` makes the change.

        Raises:
            CommandError: the value is not valid.
        """
        mode = self.text("dry-run", "none")
        mode = {"true": "client", "false": "none"}.get(mode.lower(), mode)
        if mode not in {"none", "client", "server"}:
            raise CommandError(
                f'Invalid dry-run value ({mode}). Must be "none", "server", or "client".'
            )
        return mode

    @property
    def is_dry(self) -> bool:
        """Whether nothing is sent to the server."""
        return self.dry_run == "client" or self.has("local")

    @property
    def mark(self) -> str:
        """The suffix of a message about a dry run."""
        return {"none": "", "client": " (dry run)", "server": " (server dry run)"}[self.dry_run]

    def add_change_cause(self, document: Any) -> Any:
        """Return an object or a merge patch with the annotation of `--record`, if it is given."""
        annotation_patch = {"metadata": {"annotations": {CHANGE_CAUSE: self.cause}}}
        return PATCHES["merge"](document, annotation_patch) if self.cause else document

    def patch(
        self, found: ApiObject, patch: Any, kind: str = "strategic", subresource: str = ""
    ) -> Any:
        """Change part of an object on the server; with --dry-run, only return the result."""
        if found.IS_CUSTOM and kind == "strategic":
            kind = "merge"
        if self.cause and (subresource or kind == "json"):  # these cannot carry the annotation
            patched = self._replace(cause="").patch(found, patch, kind, subresource)
            return self.patch(patched, {})
        patch = self.add_change_cause(patch)
        if self.is_dry:
            return self.server.kinds.read(PATCHES[kind](found.document(), patch))
        return self.server.patch(found, patch, kind, subresource)


type Command = Callable[[Call], Iterator[OutputItem]]
