"""The users of a cluster. Each command runs at its time, and is repeated while it waits for a
result.

External programs, such as a real kubectl, send requests instead, which `kube.rest` handles.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any, cast

from k8sedu.kube.api import manifest
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.handling.requests import ApiRequest
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.kubectl import Kubectl, Result
from k8sedu.kube.kubelet.static_pods import FOLDER, Copy, read_copy
from k8sedu.kube.rest.messages import Answer, Request, Stream, Upgrade, refusal
from k8sedu.kube.rest.routes import place_of
from k8sedu.kube.rest.sessions import program_of, summary
from k8sedu.kube.sim.command_outcomes import Invocation
from k8sedu.kube.sim.containers import Containers
from k8sedu.kube.sim.errors import ClusterError
from k8sedu.kube.sim.lines import LINES
from k8sedu.sim.faults import Fault
from k8sedu.sim.outcomes import refuse
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.kube.rest.api import RestApi
    from k8sedu.kube.sim.cluster import Cluster

NAME = "kubectl"
POLL_INTERVAL_US = 1_000_000

MAX_RECORDED_LENGTH = 10_000
"""How much of an `exec` command or of its output a step of a served cluster shows. Both can contain
whole files, which would otherwise be in every update of the film.
"""


def _truncate_text(text: str) -> str:
    return text if len(text) <= MAX_RECORDED_LENGTH else f"{text[:MAX_RECORDED_LENGTH]}…"


class KubectlUser:
    """A user with a terminal.

    Args:
        cluster: the cluster that the user works with.
        files: file name → the text of a manifest.
    """

    def __init__(self, cluster: "Cluster", files: Mapping[str, str]) -> None:
        self.cluster = cluster
        cluster.terminal = self
        self.connection = cluster.connect(NAME)
        server: Any = self.connection
        self.containers = Containers(cluster)
        self.kubectl = Kubectl(cast(ApiServer, server), files=dict(files), nodes=self.containers)
        self.kubectl.on_change = self._report_change
        self.on_progress: Callable[[int, Result], None] | None = None
        """Called with the step of a waiting command and its new output, each time it continues."""

    @property
    def namespace(self) -> str:
        """The namespace of a command that names none."""
        return self.kubectl.namespace

    def plan(self, lines: Iterable[Fault]) -> None:
        """Schedule every line to run at its time."""
        for line in lines:
            self.cluster.later(
                max(0, line.at_us - self.cluster.now_us),
                lambda line=line: self.do(line),  # type: ignore[misc]  # binds the loop's value
            )

    def do(self, line: Fault) -> None:
        """Run a line now, and schedule the end of a temporary fault."""
        running_line = self.cluster.script.begin(LINES, line)
        try:
            running_line.act(LINES.do, self.cluster, line)
        except ClusterError as error:
            # A served cluster keeps running after a line with a wrong name.
            running_line.settle(refuse("error", message=str(error)))
            raise
        if (end := LINES.end(line)) is not None:
            delay_us = max(0, end.at_us - self.cluster.now_us)
            self.cluster.later(delay_us, lambda: running_line.end(LINES.do, self.cluster, end))

    def type(self, text: str) -> Any:
        """Run a command. Return kubectl's first output."""
        result, _ = self.run_command(text)
        return result

    def run_command(self, text: str) -> tuple[Result, Outcome]:
        """Run a command. Return kubectl's first output, and the outcome of its line so far."""
        invocation = Invocation(self.cluster.script.line)
        recording = self.cluster.recording
        is_transfer = self.cluster.clock_ms is not None and text.startswith("exec ")
        recording.note("command", NAME, text=_truncate_text(text) if is_transfer else text)
        step = self.connection.because = len(recording.recorder) - 1
        self.connection.wants_latest = True
        copy = read_copy(text)
        with self._following(invocation):
            if copy is None:
                result = self.kubectl.run(text, now_ms=self.cluster.now_ms)
            else:
                result = self._copy_manifest(copy, invocation)
        self.connection.wants_latest = False  # a waiting command watches the object
        recorded_result = result
        if is_transfer and sum(map(len, result.lines)) > MAX_RECORDED_LENGTH:
            recorded_result = result._replace(
                lines=tuple(_truncate_text("\n".join(result.lines)).split("\n"))
            )
        self._record_result(recorded_result, step, invocation)
        return result, invocation.judge_result(result)

    @contextmanager
    def _following(self, invocation: Invocation) -> Iterator[None]:
        """Report the requests and the writes of a block to this invocation."""
        # `before write 1 of kubectl` runs one command in the middle of another.
        outer_hooks = self.kubectl.on_call, self.connection.on_write
        self.kubectl.on_call = invocation.follow_call
        self.connection.on_write = invocation.note_write
        try:
            yield
        finally:
            self.kubectl.on_call, self.connection.on_write = outer_hooks
            invocation.update_record()

    def _report_change(self, request: ApiRequest, error: ApiError | None) -> None:
        for observer in self.cluster.recording.observers:
            observer.on_change(request, error)

    def _copy_manifest(self, copy: Copy, invocation: Invocation) -> Result:
        """Copy a manifest into a node's folder for static Pods, or remove it."""
        invocation.is_changing = True
        invocation.add_target("Node", copy.node)
        kubelet = self.cluster.kubelets.on.get(copy.node)
        if kubelet is None or not self.cluster.kubelets.is_reachable(copy.node):
            if kubelet is None:
                problem = f"Could not resolve hostname {copy.node}: Name or service not known"
            else:
                problem = f"connect to host {copy.node} port 22: Connection timed out"
            return Result((), f"ssh: {problem}", 255)
        if copy.source and copy.source not in self.kubectl.files:
            return Result((), f'scp: stat local "{copy.source}": No such file or directory', 255)
        if not copy.source and copy.name not in kubelet.static.files:
            return Result(
                (), f"rm: cannot remove '{FOLDER}/{copy.name}': No such file or directory", 1
            )
        items = manifest.load(self.kubectl.files[copy.source], copy.source) if copy.source else ()
        old_pods = kubelet.static.files.get(copy.name)
        kubelet.static.put(copy.name, tuple(item for item in items if isinstance(item, Pod)))
        invocation.has_changed = kubelet.static.files.get(copy.name) != old_pods
        return Result()

    @cached_property
    def api(self) -> RestApi:
        """The API server for external programs."""
        from k8sedu.kube.rest.api import RestApi  # most runs have no external programs

        return RestApi(self.connection, nodes=self.containers)

    def send(self, request: Request) -> Answer | Stream | Upgrade:
        """Handle a program's request that changes something, and return the response."""
        response, _ = self.run_request(request)
        return response

    def run_request(self, request: Request) -> tuple[Answer | Stream | Upgrade, Outcome]:
        """Like `send`, but also return the outcome of the request's line."""
        invocation = Invocation(self.cluster.script.line)
        recording = self.cluster.recording
        program = program_of(request).lower().removesuffix(".exe")
        sender: dict[str, Any] = {} if program in {"", NAME} else {"program": program}
        recording.note("command", NAME, text=summary(request), **sender)
        self.connection.because = len(recording.recorder) - 1
        with self._following(invocation):
            try:
                response = self.read(request)
            except ApiError as error:
                # In an outage, the server already fails while it looks up its custom resources.
                response = refusal(error)
            with suppress(ApiError, IndexError):  # the path is unknown, or too short for an object
                invocation.add_place(place_of(request.path, self.api.catalog))
        return response, invocation.judge_response(request, response)

    def read(self, request: Request) -> Answer | Stream | Upgrade:
        """Respond to a request that only reads, without a step in the run."""
        self.connection.wants_latest = True
        try:
            return self.api.answer(request, now_ms=self.cluster.now_ms)
        finally:
            self.connection.wants_latest = False

    def _record_result(self, result: Result, step: int, invocation: Invocation) -> None:
        """Record a command's output, and poll again later if the command is still waiting."""
        if result.lines or result.problem:
            self.cluster.recording.note(
                "answer", NAME, lines=result.lines, problem=result.problem, because=step
            )
        if result.waits:
            poll = partial(invocation.line.act, self._poll_command, result, step, invocation)
            self.cluster.later(POLL_INTERVAL_US, poll)

    def _poll_command(self, result: Result, step: int, invocation: Invocation) -> Outcome:
        self.connection.because = step
        with self._following(invocation):
            new_result = self.kubectl.go_on(result, now_ms=self.cluster.now_ms)
        if self.on_progress is not None:
            self.on_progress(step, new_result)
        self._record_result(new_result, step, invocation)
        return invocation.judge_result(new_result)
