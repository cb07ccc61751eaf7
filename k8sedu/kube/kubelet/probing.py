"""Probes: three checks that the kubelet performs on containers at regular intervals.

The *startup* probe checks whether the application has started. Until it succeeds, no other probe
runs. The *liveness* probe checks whether the application still works. After `failureThreshold`
failures in a row, the container is killed, and restarted if the restart policy allows it. The
*readiness* probe checks whether the application can receive requests. A failure only removes the
Pod from its Services.

A result takes effect only after it has occurred often enough in a row. Before its first result, a
container counts as alive but not ready. The first probe runs one period after the kubelet started
to manage the Pod, not after the container started. Only the readiness probe also runs at once
whenever the kubelet syncs a Pod that is not ready.

An `Answer` is True for a success, False for a failure, and None if there is no response or no
result yet. A *tick* is the start of a period.

Source: kubernetes 1.35, pkg/kubelet/prober/worker.go and prober_manager.go.
Left out: the random delay after a kubelet's start; what HTTP, TCP and gRPC probes report besides
success and failure.
"""

from random import Random
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import (
    Container,
    ContainerStatus,
    HttpGet,
    Pod,
    PodStatus,
    Probe,
)
from k8sedu.kube.images.known_images.http import FIRST_ERROR
from k8sedu.kube.images.known_images.protocols import LOOPBACK, protocol_error
from k8sedu.kube.kubelet.behavior import Answer, ProbeKind
from k8sedu.kube.kubelet.configuration import MissingError, expand_env_references
from k8sedu.kube.kubelet.exec_probes import NOT_EVALUATED
from k8sedu.kube.kubelet.records import Finding
from k8sedu.kube.kubelet.restarts import restarts_after
from k8sedu.kube.kubelet.runtime import ContainerRuntime

NEVER = 10**9
"""A number of periods that no run ever reaches."""
INITIAL: dict[ProbeKind, Answer] = {"liveness": True, "readiness": False, "startup": None}
"""The result of each kind of probe before it has run."""
_TRIGGERED = 0
"""The `next_ms` of a prober that should run at once, without waiting for its tick."""


class Asked(NamedTuple):
    """A probe that has run, and its result if it has one."""

    kind: ProbeKind
    container: str
    answer: Answer


def probe_of(container: Container, kind: ProbeKind) -> Probe | None:
    """Return the probe of a container, or None."""
    probe: Probe | None = getattr(container, f"{kind}_probe")
    return probe


def configured_port(probe: Probe) -> int | str:
    """Return the number or the name of a probe's port, or 0 if it runs a command."""
    handler = probe.http_get or probe.tcp_socket or probe.grpc
    return handler.port if handler is not None else 0


def port_of(container: Container, probe: Probe) -> int:
    """Return the port number of a probe, which may refer to a container port by name, or 0 if the
    probe runs a command or the container has no port with this name.

    >>> web = Container.of({"ports": [{"name": "http", "containerPort": 8080}]})
    >>> (
    ...     port_of(web, Probe.of({"httpGet": {"port": "http"}})),
    ...     port_of(web, Probe.of({"exec": {"command": ["true"]}})),
    ... )
    (8080, 0)
    """
    port = configured_port(probe)
    if isinstance(port, int):
        return port
    return next((entry.container_port for entry in container.ports if entry.name == port), 0)


def misses_pod(pod: Pod, probe: Probe) -> bool:
    """Return whether a probe goes to `localhost`, which for the kubelet is the node itself."""
    handler = probe.http_get or probe.tcp_socket
    return handler is not None and handler.host in LOOPBACK and not pod.spec.host_network


def failure_text(
    probe: Probe,
    address: str,
    *,
    is_late: bool,
    is_refused: bool = False,
    status: int = 503,
    said: str = "",
    port: int = 0,
) -> str:
    """Return the message that `kubectl describe` shows for a failed probe. If the probe refers to
    its port by name, `port` is the number. `said` is a command's output or a protocol error.

    >>> print(
    ...     failure_text(
    ...         Probe.of({"httpGet": {"path": "/healthz", "port": 8080}}),
    ...         "10.244.0.7",
    ...         is_late=True,
    ...     )
    ... )
    Get "http://10.244.0.7:8080/healthz": context deadline exceeded (Client.Timeout exceeded while
    awaiting headers)
    """
    timeout_s = probe.timeout_seconds
    number = port or configured_port(probe)
    if probe.http_get is not None:
        get = probe.http_get
        path = f"/{get.path.removeprefix('/')}" if get.path else ""
        url = f"{get.scheme.lower()}://{get.host or address}:{number}{path}"
        if is_refused:
            return (
                f'Get "{url}": dial tcp {get.host or address}:{number}: connect: connection refused'
            )
        if said:
            return f'Get "{url}": {said}'
        if not is_late:
            return f"HTTP probe failed with statuscode: {status}"
        return (
            f'Get "{url}": context deadline exceeded (Client.Timeout exceeded while awaiting'
            " headers)"
        )
    if probe.tcp_socket is not None:
        cause = "i/o timeout" if is_late else "connect: connection refused"
        return f"dial tcp {probe.tcp_socket.host or address}:{number}: {cause}"
    if probe.grpc is not None:
        if is_late or is_refused or said:
            return (
                f'timeout: failed to connect service "{address}:{probe.grpc.port}" within'
                f" {timeout_s}s: context deadline exceeded"
            )
        return 'service unhealthy (responded with "NOT_SERVING")'
    command = " ".join(probe.exec.command) if probe.exec is not None else ""
    return f'command timed out: "{command}" timed out after {timeout_s}s' if is_late else said


class Prober:
    """Runs one kind of probe on one container.

    Args:
        container: the container to probe.
        kind: the kind of probe.
        now_ms: the time; periods are counted from here.
        known: the container's status, if it was running before this kubelet started.
    """

    def __init__(
        self,
        container: Container,
        kind: ProbeKind,
        *,
        now_ms: int,
        known: ContainerStatus | None = None,
    ) -> None:
        probe = probe_of(container, kind)
        assert probe is not None
        self.container = container
        self.kind = kind
        self.probe = probe
        self.port = port_of(container, probe)
        self.period_ms = 1000 * probe.period_seconds
        self.next_ms = self.tick_ms = now_ms + self.period_ms
        """The time of the next action, and the start of the next period."""
        self.container_id = ""
        self.result: Answer = None
        """The overall result of the latest probes of the current container."""
        self.is_waiting = False
        """Whether a probe has been sent and the response is still missing."""
        if known is not None:
            self.container_id = known.container_id
            self.result = {
                "startup": known.started or None,
                "readiness": known.ready,
                "liveness": True,
            }[kind]
        self.said = self.error = ""
        """The probe's output or protocol error, and the error if it could not run."""
        self.status: int | None = None
        """The HTTP status of the requested page, if the program is known."""
        self.exit_code = 0
        """The exit code of the probe's command."""
        self.finding: Finding | None = None
        """Why the latest probe that was sent has failed."""
        self._last_answer: Answer = None
        self._streak = 0
        self._is_held = False
        """Whether probing is suspended until there is a new container, because the current one is
        about to be killed or its startup probe has succeeded.
        """

    # -- when to probe -----------------------------------------------------------------------------

    def trigger(self) -> None:
        """Probe as soon as possible."""
        if not self.is_waiting:
            self.next_ms = _TRIGGERED

    def wake(self, now_ms: int, random: Random) -> None:
        """Start the next period. If the probe was triggered, its period starts now."""
        is_tick = self.tick_ms <= now_ms
        is_triggered = self.next_ms == _TRIGGERED
        # If both are due, Go's `select` chooses between the trigger and the tick at random.
        if is_triggered and (not is_tick or random.random() < 0.5):
            self.tick_ms = now_ms + self.period_ms
        else:
            # Advance by whole periods to the first tick after now.
            self.tick_ms += self.period_ms * ((now_ms - self.tick_ms) // self.period_ms + 1)
        self.next_ms = self.tick_ms

    def skip_until(self, until_ms: int | None) -> None:
        """Skip all probes before `until_ms`, because the results are known and change nothing."""
        # The division rounds up.
        periods = NEVER if until_ms is None else -(-(until_ms - self.tick_ms) // self.period_ms)
        self.next_ms = self.tick_ms = self.tick_ms + self.period_ms * max(periods, 0)

    def stir(self, now_ms: int) -> None:
        """Undo `skip_until`: go back by whole periods to the first tick after now."""
        self.tick_ms -= self.period_ms * max((self.tick_ms - now_ms - 1) // self.period_ms, 0)
        self.next_ms = min(self.next_ms, self.tick_ms)

    # -- which container to probe ------------------------------------------------------------------

    def find(self, status: PodStatus) -> ContainerStatus | None:
        """Return the status of the container if it was created."""
        for container_status in (*status.container_statuses, *status.init_container_statuses):
            if container_status.name == self.container.name and container_status.container_id:
                return container_status
        return None

    def is_over(self, pod: Pod, found: ContainerStatus) -> bool:
        """Return whether the container has terminated and will not be restarted, so that the probe
        never runs again.
        """
        ended = found.state.terminated
        return (
            ended is not None
            and not self._is_held
            and not restarts_after(self.container, pod.spec, ended.exit_code)
        )

    def track_container(self, container_status: ContainerStatus) -> bool:
        """Check whether the container was replaced or has terminated. Return whether the result has
        changed.
        """
        is_new = container_status.container_id != self.container_id
        if is_new:
            self.container_id = container_status.container_id
            self.result = INITIAL[self.kind]
            self._is_held = False
        if self._is_held or container_status.state.running is not None:
            return is_new
        # A container that is not running fails every probe.
        changed = is_new or self.result is not False
        self.result = False
        return changed

    def may_ask(self, container_status: ContainerStatus, started_ms: int, now_ms: int) -> bool:
        """Return whether this probe may run now. The startup probe runs until it succeeds; the
        others run only after that.
        """
        if self._is_held or container_status.state.running is None:
            return False
        whole_ms = started_ms // 1000 * 1000  # times in the status are whole seconds
        if (now_ms - whole_ms) // 1000 < self.probe.initial_delay_seconds:
            return False
        has_started = bool(container_status.started)
        return not has_started if self.kind == "startup" else has_started

    # -- the results -------------------------------------------------------------------------------

    def ask(self, runtime: ContainerRuntime, now_ms: int) -> Asked:
        """Run the probe. Without a response it fails after its timeout.

        A probe that only connects (`tcpSocket`) succeeds even if the program hangs, because the
        kernel accepts the connection.
        """
        if not self.port and (name := configured_port(self.probe)):
            # The kubelet looks for the name in this container only, and then tries it as a number.
            self.error = f'strconv.Atoi: parsing "{name}": invalid syntax'
            return Asked(self.kind, self.container.name, answer=False)
        timeout_ms = 1000 * self.probe.timeout_seconds
        is_late = runtime.delay_ms(self.container_id, port=self.port) > timeout_ms
        # Begin with the answer from the container's behavior. If that is a success, the command,
        # the protocol or the page can still turn it into a failure.
        answer = runtime.ask(self.container_id, self.kind, port=self.port, now_ms=now_ms)
        if self.probe.tcp_socket is not None:
            answer = answer is not False
        elif is_late:
            answer = None
        if answer and self.probe.exec is not None:
            answer = self._run_command(runtime, self.probe.exec.command, now_ms, timeout_ms)
        self.status = None
        if answer and self.port and runtime.has_network:
            self.said = protocol_error(self.container, self.probe, self.port)
            answer = not self.said
        if answer and self.probe.http_get is not None:
            self.status = self._fetch_status(runtime, self.probe.http_get, now_ms)
            answer = self.status is None or self.status < FIRST_ERROR
        if answer is None:
            self.is_waiting = True
            self.next_ms = now_ms + timeout_ms
        return Asked(self.kind, self.container.name, answer)

    def _fetch_status(self, runtime: ContainerRuntime, page: HttpGet, now_ms: int) -> int | None:
        """Return the HTTP status of a page, or None if this simulation does not know the program,
        or if a scenario sets the result of the probe.
        """
        record = runtime.find_responder(self.container_id, self.port)
        is_set = record is None or self.kind in runtime.behavior(record.name).answers
        is_known = runtime.has_network and not is_set
        return runtime.page_status(self.port, page, now_ms) if is_known else None

    def _run_command(
        self, runtime: ContainerRuntime, command: tuple[str, ...], now_ms: int, timeout_ms: int
    ) -> Answer:
        """Run the command of the probe if the simulation can determine its result."""
        self.error = ""
        # Only values that are written in the manifest replace `$(NAME)` here.
        values = {variable.name: variable.value or "" for variable in self.container.env}
        command = tuple(expand_env_references(word, values) for word in command)
        try:
            output = runtime.check(self.container_id, self.kind, command, now_ms=now_ms)
        except MissingError as error:
            self.error = str(error)
            return False
        self.said = "" if output is None else output.text + output.error
        if output is None:
            if not runtime.behavior(self.container.name).answers:
                guess = NOT_EVALUATED.format(self.kind)
                runtime.commands.guesses.tell(self.container.name, "probe", guess)
            return True
        if output.takes_ms is None or output.takes_ms > timeout_ms:
            return None
        self.exit_code = output.code
        return output.code == 0

    def find_field(self, pod: Pod, *, is_refused: bool, is_late: bool = False) -> str:
        """Return the container's field because of which the latest probe has failed."""
        probe = self.probe
        handlers = {"httpGet": probe.http_get, "tcpSocket": probe.tcp_socket, "grpc": probe.grpc}
        handler = next((name for name, value in handlers.items() if value is not None), "")
        if is_late:
            field = "timeoutSeconds"
        elif probe.exec is not None:
            # Blame the program if it could not run, and otherwise its last argument.
            word_index = 0 if self.error else len(probe.exec.command) - 1
            field = f"exec.command[{word_index}]"
        elif misses_pod(pod, probe):
            field = f"{handler}.host"
        elif is_refused or probe.http_get is None:
            field = f"{handler}.port"
        else:
            # For an HTTP probe, `said` is a protocol error.
            field = "httpGet.scheme" if self.said else "httpGet.path"
        return f"{self.kind}Probe.{field}"

    @property
    def is_failing(self) -> bool:
        """Whether the latest probe has failed, or could not run."""
        return self._last_answer is False or bool(self.error)

    @property
    def failures(self) -> int:
        """How many times in a row the probe has failed. A restart does not reset this count."""
        return self._streak if self._last_answer is False else 0

    def count_result(self, answer: bool) -> bool:  # noqa: FBT001 (yes or no is what it is about)
        """Count a single result. Return whether the overall result has changed.

        >>> prober = Prober(
        ...     Container.of({"name": "a", "readinessProbe": {"failureThreshold": 2}}),
        ...     "readiness",
        ...     now_ms=0,
        ... )
        >>> [prober.count_result(answer) and prober.result for answer in (True, False, False)]
        [True, False, False]
        """
        if self.is_waiting:
            self.is_waiting = False
            self.next_ms = self.tick_ms
        self._streak = self._streak + 1 if self._last_answer is answer else 1
        self._last_answer = answer
        threshold = self.probe.success_threshold if answer else self.probe.failure_threshold
        if self._streak < threshold:
            return False
        changed = self.result is not answer
        self.result = answer
        if self.kind == "startup" or (self.kind == "liveness" and not answer):
            self._is_held = True
            self._streak = 0
        return changed
