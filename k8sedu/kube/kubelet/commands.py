"""The running commands of a Pod's containers: their output, the time when they end, and their
responses to probes and hooks.

The containers share the Pod's volumes. So before the output or files of one container are read, all
commands advance to the same time, step by step.

A *guess* tells the user what the simulation has assumed about a program or an image that it does
not know. Guesses are on only in a served cluster; elsewhere, a few are reported as *remarks*.
`script.unknown.is_program` means that a script has started a program that may be a server.

Source: Kubernetes documentation, "Define a Command and Arguments for a Container" and "Container
Lifecycle Hooks".
"""

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Any, NamedTuple

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.installed import lacks, not_found
from k8sedu.kube.images.known_images.files import log_files
from k8sedu.kube.kubelet.behavior import Behavior, Hook, Run
from k8sedu.kube.kubelet.configuration import MissingError, expand_env_references
from k8sedu.kube.kubelet.guesses import Guesses
from k8sedu.kube.kubelet.registry import knows_files, knows_image, software
from k8sedu.kube.kubelet.volumes import Files, ReadOnlyError, Site

if TYPE_CHECKING:
    # Most simulated containers run no command, so the shell loads on first use.
    from k8sedu.kube.images.shell.running import Script

type ContainerViewFactory = Callable[[Container, str], Inside]
"""Returns what a command inside a container can see. The arguments are the container and its ID."""
MESSAGE_FILE = "/dev/termination-log"
MESSAGE_BYTES = 4096
EXEC = (
    "rpc error: code = Unknown desc = failed to exec in container: OCI runtime exec failed: exec"
    " failed: unable to start container process"
)
ADDED_LATER = {"HOME", "HOSTNAME", "PATH"}
"""The runtime adds these variables after the kubelet has replaced `$(NAME)` in a command."""
MAX_SERVER_LOG_LINES = 10_000
"""The maximum number of lines about requests that a log keeps."""
MAX_CATCH_UP_ROUNDS = 20_000
LAST_ROUNDS = 1_000
"""A skipped loop catches up with at most `MAX_CATCH_UP_ROUNDS` rounds at once. If it is further
behind, only about the `LAST_ROUNDS` newest follow, and those in between are missing from its
output.
"""
ENDLESS_HOOK_MS = 3_600_000
"""The assumed duration of a hook that never ends. The grace period ends earlier."""


class Ended(NamedTuple):
    """A command that has ended."""

    container_id: str
    at_ms: int
    exit_code: int


def _record_responses(inside: Inside, responses: list[Output]) -> Inside:
    """Return a view of a served container that appends each network response to `responses`."""
    fetch = inside.fetch
    if fetch is None or not inside.is_served:
        return inside

    def record(words: list[str], stdin: str) -> Output:
        responses.append(fetch(words, stdin))
        return responses[-1]

    return inside._replace(fetch=record)


class Commands:
    """Runs the commands of one Pod's containers.

    >>> commands = Commands(Files())
    >>> app = Container(name="app")
    >>> _ = commands.start(
    ...     "1",
    ...     app,
    ...     Behavior(command=("sh", "-c", "touch /ok; sleep 3; rm /ok; exit 2")),
    ...     {},
    ...     now_ms=0,
    ... )
    >>> (
    ...     commands.check("1", ("cat", "/ok"), now_ms=2_999).code,
    ...     commands.check("1", ("cat", "/ok"), now_ms=3_000).code,
    ... )
    (0, 1)
    >>> commands.advance(3_000)
    [Ended(container_id='1', at_ms=3000, exit_code=2)]
    """

    def __init__(self, files: Files) -> None:
        self.look: ContainerViewFactory = lambda container, container_id: Inside(
            Site(Pod(), container, container_id), files, {"HOSTNAME": ""}
        )
        """Returns what a command can see. Until the Pod is known, this is a container without a
        Pod.
        """
        self.scripts: dict[str, Script] = {}
        """Container id → its command."""
        self.containers: dict[str, Container] = {}
        """Container id → its manifest."""
        self.server_logs: dict[str, list[tuple[int, str]]] = {}
        """Container id → the lines that a server has written about requests, with their times."""
        self.remarks: list[tuple[str, str]] = []
        """The remarks about parts of commands that this simulation does not support, each preceded
        by the name of its container.
        """
        self.guesses = Guesses()
        self.has_disks = False
        """Whether the Pod has a volume in which other Pods can read its files."""
        self._network_probed: set[str] = set()
        """The IDs of the containers with a probe whose command has sent a request."""
        self._ended: list[Ended] = []
        self._is_catching_up = False

    def start(
        self,
        container_id: str,
        container: Container,
        does: Behavior,
        environment: Mapping[str, str],
        *,
        now_ms: int,
    ) -> Behavior:
        """Start a container, and return how it behaves with the files that it finds. If its command
        is not supported, you can only inspect its files.
        """
        self.containers[container_id] = container
        if self.guesses.is_on and software(container.image) == "nginx":
            from k8sedu.kube.images.shell.nginx import rejected_configuration

            errors = rejected_configuration(self.look(container, container_id))
            if errors:
                failed_start = Run(ends_after_ms=0, exit_code=1)
                return Behavior(runs=(failed_start,), prints=tuple((0, line) for line in errors))
        if guess := self.guesses.at_start.get(container.name):
            self.guesses.tell(container.name, "image", guess)
        if self.guesses.is_on:
            # A server creates its log files when it starts.
            for path in log_files(container):
                self._append_to_file(container_id, path, "")
        if does.command:
            hidden = ADDED_LATER - {variable.name for variable in container.env}
            values = {name: text for name, text in environment.items() if name not in hidden}
            words = [expand_env_references(word, values) for word in does.command]
            from k8sedu.kube.images.shell.running import Script

            self.scripts[container_id] = Script(words, now_ms=now_ms, works_ms=does.works_ms)
        return does

    def stop(self, container_id: str) -> None:
        """Stop the command of a terminated container."""
        if container_id in self.scripts:
            self.scripts[container_id].stop()

    def remove(self, container_id: str) -> None:
        """Remove a container and its log."""
        self.scripts.pop(container_id, None)
        self.containers.pop(container_id, None)
        self.server_logs.pop(container_id, None)
        self._network_probed.discard(container_id)

    @property
    def next_ms(self) -> int | None:
        """The earliest time at which a command continues."""
        return min(
            (script.next_ms for script in self.scripts.values() if script.next_ms is not None),
            default=None,
        )

    @property
    def due_ms(self) -> int | None:
        """The earliest time at which a command continues, ignoring commands that can be postponed
        until their output is read.
        """
        waits = (
            script.next_ms
            for script in self.scripts.values()
            if self.has_disks or not script.is_skippable
        )
        return min((wait for wait in waits if wait is not None), default=None)

    def advance(self, now_ms: int) -> list[Ended]:
        """Advance to `now_ms`. Return the commands that have ended since the last call."""
        if self.due_ms is not None and self.due_ms <= now_ms:
            self.catch_up(now_ms)
        ended = self._ended
        self._ended = []
        return ended

    def catch_up(self, now_ms: int) -> None:
        """Advance all commands to `now_ms`."""
        if self._is_catching_up:  # another Pod has sent a request back
            return
        self._is_catching_up = True
        begin_ms = self.next_ms or 0
        rounds = 0
        while (due_ms := self.next_ms) is not None and due_ms <= now_ms:
            rounds += 1
            if rounds == MAX_CATCH_UP_ROUNDS:
                # Estimate from the rounds so far how long the last ones take, and skip to them.
                last_rounds_ms = (due_ms - begin_ms) * LAST_ROUNDS // MAX_CATCH_UP_ROUNDS
                self._skip_to(now_ms - last_rounds_ms)
            due_ids = [key for key, script in self.scripts.items() if script.next_ms == due_ms]
            for container_id in due_ids:
                self._resume_script(container_id, due_ms)
        # `tail -f` is never due. It now prints what the other commands have written.
        tailing_ids = [key for key, script in self.scripts.items() if script.output.follows]
        for container_id in tailing_ids:
            self._resume_script(container_id, now_ms)
        self._is_catching_up = False

    def _skip_to(self, time_ms: int) -> None:
        """Let the loops that only print continue at a later time."""
        for script in self.scripts.values():
            if script.is_skippable and script.clock.next_ms is not None:
                script.clock.next_ms = max(script.clock.next_ms, time_ms)

    def _resume_script(self, container_id: str, now_ms: int) -> None:
        script = self.scripts[container_id]
        name = self.containers[container_id].name
        inside = self._view_container(container_id, now_ms)
        self.has_disks = any(
            volume.persistent_volume_claim or volume.host_path
            for volume in inside.site.pod.spec.volumes
        )
        script.go_on(inside)
        script.output.rotate()
        for remark in script.unknown.remarks:
            if self.guesses.is_on:
                self.guesses.repeat(name, "program", remark)
            else:
                self.remarks.append((name, remark))
        script.unknown.remarks.clear()
        if script.exit_code is not None:
            code = self._decide_exit_code(inside.site.pod, name, script.exit_code)
            self._ended.append(Ended(container_id, now_ms, code))

    def _decide_exit_code(self, pod: Pod, name: str, code: int) -> int:
        """Return the exit code of a container. An init container succeeds if its script may have
        failed only because the files of its image are not known.
        """
        init_names = [
            container.name for container in pod.spec.init_containers if not is_sidecar(container)
        ]
        if not code or name not in init_names or not self.guesses.lacks_files(name):
            return code
        guess = f"assumes that the script succeeds in the real image; here it exited with {code}"
        self.guesses.tell(name, "result", guess)
        return 0

    def _view_container(self, container_id: str, now_ms: int) -> Inside:
        container = self.containers[container_id]
        is_unknown = self.guesses.is_on and not knows_image(container.image)
        guesses = self.guesses if is_unknown else None
        return self.look(container, container_id)._replace(now_ms=now_ms, guesses=guesses)

    def take_remarks(self) -> list[tuple[str, str]]:
        """Return the remarks about unsupported parts of commands since the last call, each preceded
        by the name of its container.
        """
        remarks = self.remarks
        self.remarks = []
        return remarks + self.guesses.take()

    # -- what others see ---------------------------------------------------------------------------

    def may_listen(self, container_id: str) -> bool:
        """Return whether a container may listen on a port. A script that starts no server does
        not.
        """
        script = self.scripts.get(container_id)
        return script is None or script.unknown.is_program

    def server(self, container_id: str) -> tuple[str, ...]:
        """Return the command of the known server that a container's script has started, if any."""
        script = self.scripts.get(container_id)
        return () if script is None else script.unknown.server

    def is_busy(self, container_id: str) -> bool:
        """Return whether a command never pauses, as in an endless loop without `sleep`."""
        script = self.scripts.get(container_id)
        return script is not None and script.clock.busy_rounds > 0

    def logs(self, container_id: str, *, now_ms: int) -> list[str]:
        """Return the lines that a command has printed so far."""
        self.catch_up(now_ms)
        script = self.scripts.get(container_id)
        printed = []
        if script is not None:
            from k8sedu.kube.images.shell.script_output import readable

            printed = readable("".join(piece.text for piece in script.output.written)).splitlines()
        return printed + [line for _, line in self.server_logs.get(container_id, [])]

    def has_open_line(self, container_id: str) -> bool:
        """Return whether a command has printed the start of a line, but not yet its end."""
        script = self.scripts.get(container_id)
        pieces = script.output.written if script is not None else []
        return bool(pieces) and not pieces[-1].text.endswith("\n")

    def log_times(self, container_id: str) -> list[int]:
        """Return the time of each line in `logs`."""
        times = list[int]()
        script = self.scripts.get(container_id)
        is_open = False
        for piece in script.output.written if script is not None else ():
            lines = piece.text.splitlines(keepends=True)
            new_lines = len(lines) - 1 if is_open else len(lines)  # an open line has its time
            times += [piece.at_ms] * new_lines
            is_open = not lines[-1].endswith("\n")
        return times + [at_ms for at_ms, _ in self.server_logs.get(container_id, [])]

    def write_log(self, container_id: str, lines: Iterable[str], *, now_ms: int) -> None:
        """Add a server's lines to the log of its container. If the log becomes too long, drop the
        oldest lines.
        """
        if files := log_files(self.containers[container_id]):
            access_log, _ = files
            self._append_to_file(container_id, access_log, "".join(f"{line}\n" for line in lines))
            return
        log = self.server_logs.setdefault(container_id, [])
        log += [(now_ms, line) for line in lines]
        del log[:-MAX_SERVER_LOG_LINES]

    def _append_to_file(self, container_id: str, path: str, text: str) -> None:
        from k8sedu.kube.images.shell.redirection import write

        with suppress(ReadOnlyError):
            write(self.look(self.containers[container_id], container_id), path, text, appends=True)

    def check(self, container_id: str, words: tuple[str, ...], *, now_ms: int) -> Output | None:
        """Return the output of a probe's command, or None if its result is not known.

        Raises:
            MissingError: the container does not have this program.
        """
        from k8sedu.kube.images.shell.running import Script, finish

        self.catch_up(now_ms)
        if lacks(self.containers[container_id], words[0]):
            raise MissingError(f"{EXEC}: {not_found(words[0])}")
        script = Script(list(words), now_ms=now_ms, is_main=False)
        responses: list[Output] = []
        result = finish(
            script, _record_responses(self._view_container(container_id, now_ms), responses)
        )
        if responses:
            self._network_probed.add(container_id)
        # A made-up page may lack the text that the probe looks for.
        is_made_up = any(response.notices and not response.code for response in responses)
        if result.code and (is_made_up or self._may_lack_effects(container_id, words)):
            return None
        return None if script.unknown.is_unsure else result

    def next_check_ms(self, container_id: str, *, now_ms: int) -> int | None:
        """Return the time when the result of a probe's command may next change. The response to a
        request depends on the rest of the cluster, so it can change at any time.
        """
        return now_ms if container_id in self._network_probed else self.next_ms

    def _may_lack_effects(self, container_id: str, probe: tuple[str, ...]) -> bool:
        """Return whether a probe may fail only because a script has started a program of an unknown
        image. The real program may write the file, or give the answer, that the probe expects.
        """
        container = self.containers[container_id]
        script = self.scripts.get(container_id)
        if script is None or not script.unknown.is_program or not self.guesses.is_on:
            return False
        return not knows_image(container.image) and not knows_files(container, probe)

    def hook(self, container_id: str, words: tuple[str, ...], *, now_ms: int) -> tuple[Hook, str]:
        """Run the command of a hook. Return the result of the hook, and the container that the
        command has terminated, if any.

        An unsupported program succeeds at once.
        """
        from k8sedu.kube.images.shell.running import Script, finish

        self.catch_up(now_ms)
        script = Script(list(words), now_ms=now_ms, works_ms=0)
        result = finish(script, self._view_container(container_id, now_ms))
        for remark in script.unknown.remarks:
            self.guesses.repeat(self.containers[container_id].name, "program", remark)
        return (
            Hook(
                ENDLESS_HOOK_MS if result.takes_ms is None else result.takes_ms,
                fails=result.code != 0,
            ),
            result.killed,
        )

    def get(self, container_id: str, handler: Mapping[str, Any], *, now_ms: int) -> Hook:
        """Send the HTTP request of a hook, by default to the Pod itself. Return its result."""
        inside = self._view_container(container_id, now_ms)
        port = handler.get("port", 80)
        ports_by_name = {entry.name: entry.container_port for entry in inside.site.container.ports}
        host = handler.get("host") or inside.address
        path = str(handler.get("path") or "/")
        url = f"http://{host}:{ports_by_name.get(port, port)}/{path.lstrip('/')}"
        headers = [
            word
            for header in handler.get("httpHeaders") or ()
            for word in ("-H", f"{header.get('name')}: {header.get('value', '')}")
        ]
        words = ["curl", "-s", *headers, url]  # unlike a probe, a hook accepts every status
        output = inside.fetch(words, "") if inside.fetch is not None else Output()
        return Hook(output.takes_ms or 0, fails=output.code != 0)

    def message(self, container_id: str, *, now_ms: int) -> str:
        """Return what a container has written to its termination message file."""
        self.catch_up(now_ms)
        container = self.containers[container_id]
        path = container.termination_message_path or MESSAGE_FILE
        text = self._view_container(container_id, now_ms).read(path) or ""
        return text[:MESSAGE_BYTES]

    def signal(self, container_id: str, *, now_ms: int) -> bool:
        """Send SIGTERM to a container. Return whether the container's command determines the
        reaction.

        A shell is process 1 of its container, and process 1 receives only signals for which it has
        a `trap`. So `sleep 3600` is killed only at the end of the grace period.
        """
        self.catch_up(now_ms)
        script = self.scripts.get(container_id)
        if script is None or script.unknown.is_program:
            return False
        pod = self._view_container(container_id, now_ms).site.pod
        is_process_one = not pod.spec.share_process_namespace
        return script.signal("TERM", now_ms) or is_process_one
