"""What `kubectl exec`, `attach` and `port-forward` do in a Pod, whatever protocol the client
speaks.

`attach` shows the output of a container's own program. If that program is a shell with a terminal,
as in `kubectl run -it`, you can type into it, and the container terminates when you exit the shell.

Left out: the input of a container's own program, unless it is a shell.
"""

import json
import shlex
from base64 import b64encode
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Protocol

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.apiserver.handling.requests import Place
from k8sedu.kube.images.inside import Output
from k8sedu.kube.images.installed import lacks, not_found
from k8sedu.kube.images.known_images.systems import prompt, user_of, working_folder
from k8sedu.kube.images.programs import is_prompt
from k8sedu.kube.kubectl.containers import NOT_STARTED
from k8sedu.kube.kubelet.guesses import as_notice
from k8sedu.kube.kubelet.server import OWN_EXIT
from k8sedu.kube.rest.terminal import ERR, OUT, STATUS, Terminal, status_of
from k8sedu.kube.sim.containers import OPEN_LINE
from k8sedu.kube.sim.serving.forwarding import PodConnection
from k8sedu.kube.sim.serving.inbox import INTERRUPT
from k8sedu.kube.sim.serving.supervisor import describe_internal_error

OUTPUT_POLL_INTERVAL_S = 0.05
"""The interval at which an attached client receives new output."""
NEW_MS = 20_000
"""If a container has run for less than this, an attached client sees its whole output."""
REFUSED = (
    "error forwarding port {port} to pod {pod}, uid : failed to execute portforward in network"
    " namespace: failed to connect to localhost:{port} inside namespace: dial tcp4"
    " 127.0.0.1:{port}: connect: connection refused"
)
UNANSWERED = (
    "k8sedu: this simulation does not know the protocol on port {port} of pod {pod}, and answers"
    " only plain HTTP there, without TLS. A real cluster would forward this connection"
)

NO_INPUT = (
    'this simulation passes your input only to a shell, not to the program of "{}"; for a prompt,'
    ' end "kubectl run" or "kubectl debug" with "-- sh"'
)


class PodAccess(Protocol):
    """The parts of the served cluster that a session uses."""

    speed: float
    """The number of simulated seconds per real second."""

    def run(
        self, place: Place, container: str, words: list[str], *, is_keyboard: bool = False
    ) -> Output:
        """Run a command in a container."""
        ...

    def containers(self, place: Place) -> tuple[Pod, tuple[Container, ...]]:
        """Return a Pod, and the containers to which a client can attach."""
        ...

    def printed(self, place: Place, container: str) -> tuple[str, int | None]:
        """Return what a container has printed, and for how long it has been running in
        milliseconds, or None if it has terminated.
        """
        ...

    def guesses(self, place: Place, container: str) -> list[str]:
        """Return what the simulation has assumed about a container."""
        ...

    def connect(self, place: Place, port: int) -> PodConnection:
        """Open a connection to a port of a Pod."""
        ...

    def send(self, connection: PodConnection, data: bytes) -> bytes | None:
        """Return a Pod's response, or None if no container listens on the port."""
        ...


class Session:
    """A client's connection to a Pod.

    Args:
        served: the cluster.
        place: the Pod and the subresource.
        query: the parameters of the request.
    """

    def __init__(self, served: PodAccess, place: Place, query: Mapping[str, Sequence[str]]) -> None:
        self.served = served
        self.place = place
        self.query = query
        self.container = self._read_parameter("container")
        self.words = list(query.get("command", ()))
        self.is_attached = place.subresource == "attach"
        self.owns_shell = False
        """Whether the container terminates at the end of this session."""
        self.pod, containers = served.containers(place)
        matching = (spec for spec in containers if self.container in {"", spec.name})
        self.spec = next(matching, Container())
        if self.is_attached and is_prompt(self.spec):
            own_command = (*self.spec.command, *self.spec.args)
            self.words = list(own_command) or ["sh"]
            self.owns_shell = True
        self._connections: dict[int, PodConnection] = {}
        self._terminal: Terminal | None = None

    def _read_parameter(self, name: str) -> str:
        return next(iter(self.query.get(name, ())), "")

    def _is_enabled(self, name: str) -> bool:
        return self._read_parameter(name) in {"true", "1"}

    @property
    def streams(self) -> int:
        """The number of streams that the client opens, including one for errors."""
        return 1 + sum(self._is_enabled(name) for name in ("stdin", "stdout", "stderr"))

    @property
    def ports(self) -> list[int]:
        """The ports that the client forwards."""
        texts = ",".join(self.query.get("ports", ())).split(",")
        return [int(text) for text in texts if text.isdecimal()]

    # -- commands ----------------------------------------------------------------------------------

    def terminal(
        self, write: Callable[[int, bytes], None], wait: Callable[[float], bool]
    ) -> Terminal | AttachedOutput:
        """Return a terminal for a command in the container, or the output of the container's own
        program if the client is only attached to it.
        """
        if self.is_attached and not self.owns_shell:
            return AttachedOutput(self, write, wait, is_keyboard=self._is_enabled("tty"))
        if self.words and lacks(self.spec, self.words[0]) and self._is_running():
            write = partial(_report_failed_start, write, self.words[0])
        speed = self.served.speed

        def pause(time_ms: float) -> bool:
            return wait(time_ms / 1000 / speed)

        terminal = Terminal(
            self.words,
            self._run_command,
            write,
            is_keyboard=self._is_enabled("tty"),
            has_input=self._is_enabled("stdin"),
            pause=pause,
            prompt=self._format_prompt,
            folder=working_folder(self.spec),
            has_code=not self.owns_shell,
            container=self.spec.name,
        )
        terminal.is_shell = terminal.is_shell and self._can_start_shell()
        self._terminal = terminal
        return terminal

    def _can_start_shell(self) -> bool:
        """Return whether the container is running and has this shell. If not, the shell runs like
        any other command, so that the client gets the error instead of a prompt.
        """
        return self._is_running() and not lacks(self.spec, self.words[0])

    def _is_running(self) -> bool:
        try:
            _, age_ms = self.served.printed(self.place, self.container)
        except ApiError:  # the kubelet does not respond
            return False
        return age_ms is not None

    def _format_prompt(self, folder: str) -> str:
        return prompt(
            self.spec.image,
            self.words[0],
            host=self.pod.spec.hostname or self.pod.name,
            folder=folder,
            is_root=not user_of(self.pod, self.spec),
        )

    def _run_command(self, argv: list[str], stdin: bytes) -> Output:
        """Run a command. The recorded command includes the input, so that the session can be
        repeated.
        """
        if stdin:
            # Between quotes, the shell reads the data as one piece instead of letter by letter.
            source = f"echo '{b64encode(stdin).decode()}' | base64 -d"
            argv = ["sh", "-c", f"{source} | {shlex.join(argv)}"]
        if self.owns_shell:
            argv = ["exec", *argv]
        try:
            is_keyboard = self._is_enabled("tty")
            return self.served.run(self.place, self.container, argv, is_keyboard=is_keyboard)
        except Exception as error:  # any error: the client gets it, and the cluster continues
            return Output(
                error=f"the command had an error in k8sedu: {describe_internal_error(error)}",
                code=1,
            )

    def interrupt(self) -> None:
        """Send SIGINT to the container's program. In a shared process namespace, such as that of
        `kubectl debug --target`, process 1 belongs to another container.
        """
        self.served.run(self.place, self.container, ["exec", "sh", "-c", "kill -2 $$"])

    def end(self) -> None:
        """Terminate the container if the client has exited the shell that is its own program."""
        if self.owns_shell:
            code = self._terminal.exit_code if self._terminal is not None else 0
            self.served.run(self.place, self.container, [*OWN_EXIT, str(code)])

    def guesses(self) -> list[str]:
        """Return the notices for a client that is attached to the container's own program."""
        spec = self.spec
        may_prompt = self._is_enabled("stdin") and not (spec.command or spec.args)
        guesses = self.served.guesses(self.place, spec.name)
        # Unlike a log, a real attached client gets an unfinished line at once.
        notices = [guess for guess in guesses if guess != OPEN_LINE]
        if may_prompt:
            notices.append(NO_INPUT.format(spec.image))
        return notices

    # -- ports -------------------------------------------------------------------------------------

    def forward(self, port: int, data: bytes) -> tuple[bytes, str]:
        """Return a Pod's response to data on a port, and the error if it cannot respond."""
        connection = self._connections.get(port)
        if connection is None or connection.is_over:
            connection = self._connections[port] = self.served.connect(self.place, port)
        response = self.served.send(connection, data)
        if response is None:
            return b"", REFUSED.format(port=port, pod=self.place.name)
        if connection.is_unanswered:
            return b"", UNANSWERED.format(port=port, pod=self.place.name)
        return response, ""


def _report_failed_start(
    write: Callable[[int, bytes], None], program: str, channel: int, data: bytes
) -> None:
    """Send the runtime's error and any notices. A program that does not start has no output and
    no exit code.
    """
    if channel == STATUS:
        message = f"{NOT_STARTED}: {not_found(program)}"
        status = {"status": "Failure", "reason": "InternalError", "message": message}
        write(STATUS, json.dumps(status).encode())
        return
    for line in data.splitlines(keepends=True):
        if line.startswith(as_notice("").encode()):
            write(channel, line)


class AttachedOutput:
    """The output of a container's own program, as an attached client sees it."""

    def __init__(
        self,
        session: Session,
        write: Callable[[int, bytes], None],
        wait: Callable[[float], bool],
        *,
        is_keyboard: bool,
    ) -> None:
        self.session = session
        self.write = write
        self.wait = wait
        self.is_keyboard = is_keyboard
        self._sent_length = 0
        """The number of characters that the client has received."""
        self._sent_guesses: set[str] = set()
        """The guesses that the client has received."""

    def begin(self) -> bool:
        """Show the output until the container ends. Return False if the client has typed Ctrl-C or
        has disconnected.
        """
        text, age_ms = self._read_output()
        self._sent_length = 0 if age_ms is None or age_ms < NEW_MS else len(text)
        return self._follow_output()

    def _read_output(self) -> tuple[str, int | None]:
        return self.session.served.printed(self.session.place, self.session.container)

    def _send_new_guesses(self) -> None:
        for guess in self.session.guesses():
            if guess not in self._sent_guesses:
                self._sent_guesses.add(guess)
                channel, end = (OUT, "\r\n") if self.is_keyboard else (ERR, "\n")
                self.write(channel, f"{as_notice(guess)}{end}".encode())

    def _follow_output(self) -> bool:
        while True:
            text, age_ms = self._read_output()
            self._send_new_guesses()
            if fresh := text[self._sent_length :]:
                self._sent_length = len(text)
                lines = fresh.replace("\n", "\r\n") if self.is_keyboard else fresh
                self.write(OUT, lines.encode())
            if age_ms is None:
                self.write(STATUS, status_of(0))
                return True
            if self.wait(OUTPUT_POLL_INTERVAL_S):
                return False

    def type(self, data: bytes) -> bool:
        """Interrupt the container's program with Ctrl-C. Ignore everything else."""
        if INTERRUPT not in data or not self.is_keyboard:
            return False
        self.write(OUT, b"^C")
        self.session.interrupt()
        return self._follow_output()

    def end_of_input(self) -> bool:
        """Keep showing the output."""
        return False
