"""The users of a cluster. Each command runs at its time, and is repeated while it waits for a
result.

External programs, such as a real kubectl, send requests instead, which `kube.rest` handles.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import cached_property
from typing import TYPE_CHECKING, Any, cast

from k8sedu.kube.api import manifest
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.handling.requests import ApiRequest
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.kubectl import Kubectl, Result
from k8sedu.kube.kubelet.behavior_language import read_scenario
from k8sedu.kube.kubelet.static_pods import FOLDER, Copy, read_copy
from k8sedu.kube.rest.messages import Answer, Request, Stream, Upgrade
from k8sedu.kube.rest.sessions import program_of, request_of, summary
from k8sedu.kube.sim.containers import Containers
from k8sedu.kube.sim.faults import FAULTS
from k8sedu.kube.sim.load import read_load
from k8sedu.sim.faults import Fault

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

    def __init__(self, cluster: Cluster, files: Mapping[str, str]) -> None:
        self.cluster = cluster
        self.connection = cluster.connect(NAME)
        server: Any = self.connection
        self.containers = Containers(cluster)
        self.kubectl = Kubectl(cast(ApiServer, server), files=dict(files), nodes=self.containers)
        self.kubectl.on_change = self._report_change
        self.on_progress: Callable[[int, Result], None] | None = None
        """Called with the step of a waiting command and its new output, each time it continues."""

    def plan(self, lines: Iterable[Fault]) -> None:
        """Schedule every line to run at its time."""
        for line in lines:
            self.cluster.later(
                max(0, line.at_us - self.cluster.now_us),
                lambda line=line: self.do(line),  # type: ignore[misc]  # binds the loop's value
            )

    def do(self, line: Fault) -> None:
        """Run a line now, and schedule the end of a temporary fault."""
        arguments = line.arguments
        if line.kind == "image":
            self.cluster.let_containers(
                read_scenario(f"image {arguments.image}: {arguments.behavior}")
            )
        elif line.kind == "requests":
            service = (
                arguments.service
                if "/" in arguments.service
                else f"{self.kubectl.namespace}/{arguments.service}"
            )
            self.cluster.traffic.begin(service, read_load(arguments.load))
        elif line.kind == "command":
            self.type(arguments.text)
        elif line.kind == "before write":
            self.cluster.places[arguments.target].plan(
                "before write", arguments.count, lambda _: self._run_between_steps(arguments.text)
            )
        elif line.kind == "request":
            self.send(request_of(line))
        else:
            FAULTS.do(self.cluster, line)
            end = FAULTS.end(line)
            self.plan([end] if end is not None else [])

    def _run_between_steps(self, text: str) -> None:
        """Run a command between two steps of a component."""
        self.type(text)

    def type(self, text: str) -> Any:
        """Run a command. Return kubectl's first output."""
        recording = self.cluster.recording
        is_transfer = self.cluster.clock_ms is not None and text.startswith("exec ")
        recording.note("command", NAME, text=_truncate_text(text) if is_transfer else text)
        step = self.connection.because = len(recording.recorder) - 1
        self.connection.wants_latest = True
        copy = read_copy(text)
        result = (
            self.kubectl.run(text, now_ms=self.cluster.now_ms)
            if copy is None
            else self._copy_manifest(copy)
        )
        self.connection.wants_latest = False  # a waiting command watches the object
        recorded_result = result
        if is_transfer and sum(map(len, result.lines)) > MAX_RECORDED_LENGTH:
            recorded_result = result._replace(
                lines=tuple(_truncate_text("\n".join(result.lines)).split("\n"))
            )
        self._record_result(recorded_result, step)
        return result

    def _report_change(self, request: ApiRequest, error: ApiError | None) -> None:
        for observer in self.cluster.recording.observers:
            observer.on_change(request, error)

    def _copy_manifest(self, copy: Copy) -> Result:
        """Copy a manifest into a node's folder for static Pods, or remove it."""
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
        kubelet.static.put(copy.name, tuple(item for item in items if isinstance(item, Pod)))
        return Result()

    @cached_property
    def api(self) -> RestApi:
        """The API server for external programs."""
        from k8sedu.kube.rest.api import RestApi  # most runs have no external programs

        return RestApi(self.connection, nodes=self.containers)

    def send(self, request: Request) -> Answer | Stream | Upgrade:
        """Handle a program's request that changes something, and return the response."""
        recording = self.cluster.recording
        program = program_of(request).lower().removesuffix(".exe")
        sender: dict[str, Any] = {} if program in {"", NAME} else {"program": program}
        recording.note("command", NAME, text=summary(request), **sender)
        self.connection.because = len(recording.recorder) - 1
        return self.read(request)

    def read(self, request: Request) -> Answer | Stream | Upgrade:
        """Respond to a request that only reads, without a step in the run."""
        self.connection.wants_latest = True
        try:
            return self.api.answer(request, now_ms=self.cluster.now_ms)
        finally:
            self.connection.wants_latest = False

    def _record_result(self, result: Any, step: int) -> None:
        """Record a command's output, and poll again later if the command is still waiting."""
        if result.lines or result.problem:
            self.cluster.recording.note(
                "answer", NAME, lines=result.lines, problem=result.problem, because=step
            )
        if result.waits:
            self.cluster.later(POLL_INTERVAL_US, lambda: self._poll_command(result, step))

    def _poll_command(self, result: Any, step: int) -> None:
        self.connection.because = step
        new_result = self.kubectl.go_on(result, now_ms=self.cluster.now_ms)
        if self.on_progress is not None:
            self.on_progress(step, new_result)
        self._record_result(new_result, step)
