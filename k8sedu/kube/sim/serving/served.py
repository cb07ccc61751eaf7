"""A cluster in real time for external programs: simulated time follows the real clock, or runs
faster.

    with ServedCluster() as served:
        print(served.url)

Each action of such a program becomes a line of the run with its time. So a session of the real
kubectl is a normal trace, which you can save, step through, fork and run again.

Simulated dates begin in 2026, but kubectl computes ages with its machine's clock. So all times are
converted to real dates in responses, and back in requests.

Source: kubernetes, cmd/kube-apiserver; etcd 3.5, server/etcdserver/config.go (ReqTimeout: 7 s). The
server rejects requests without the token. kubectl sends tokens only over TLS; for clients without
TLS, the token can also be the first part of every path.
"""

import logging
import secrets
import shlex
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import replace
from ssl import SSLContext
from typing import Any, Self

from k8sedu.host.tls import server_context
from k8sedu.kube.api.errors import ApiError, InternalError, ServerTimeoutError
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.api.times import UNIX_MS
from k8sedu.kube.apiserver.handling.requests import Place
from k8sedu.kube.apiserver.rbac import User
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.images.inside import Output
from k8sedu.kube.kubelet.ephemeral import debuggers
from k8sedu.kube.rest.certificates import CURVE_ORDER, Authority, Key
from k8sedu.kube.rest.credentials import Credentials
from k8sedu.kube.rest.messages import Answer, Request, Stream, Upgrade, refusal
from k8sedu.kube.rest.metrics_api import registration
from k8sedu.kube.sim.command_outcomes import EXIT_CODE_PREFIX
from k8sedu.kube.sim.curl import CLIENT_PORT, OUTSIDE_IP
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.serving.etcd_persistence import PersistentStore
from k8sedu.kube.sim.serving.forwarding import PodConnection
from k8sedu.kube.sim.serving.http_port import ApiPort
from k8sedu.kube.sim.serving.pod_requests import PodRequests
from k8sedu.kube.sim.serving.proxying import proxy_request
from k8sedu.kube.sim.serving.request_log import LoggedRequest
from k8sedu.kube.sim.serving.supervisor import Supervisor, describe_internal_error
from k8sedu.kube.sim.serving.time_shift import (
    shift_document_times,
    shift_event_times,
    shift_log_times,
    shift_stored_times,
    shift_text_times,
)
from k8sedu.kube.sim.serving.upkeep import Upkeep
from k8sedu.kube.sim.serving.volume_persistence import PersistentVolumes
from k8sedu.kube.sim.settings import Settings
from k8sedu.sim.faults import Fault
from k8sedu.text.control_characters import one_line
from k8sedu.trace import Trace

TICK_S = 0.02
"""Interval at which the cluster catches up with the clock."""
MAX_CATCH_UP_S = 0.1
"""The maximum real time for catching up. It is short, so that a busy cluster still responds."""
REQUEST_S = 0.02
"""The maximum real time for catching up before a response."""
AFTER_ERROR_S = 1.0
"""How long the clock pauses after an error."""
WARN_AGAIN_S = 60.0
"""The minimum time between two identical warnings."""
BOOT_MS = 5_000
"""The simulated time in which a restored cluster restarts its containers, before its port opens."""
BOOT_S = 3.0
"""The maximum real time for that restart."""
STORE_S = 0.5
"""How often the files that containers write on their own are stored while nothing else happens."""
MAX_DRIFT_MS = 5_000
"""How far the dates of objects may lag behind this machine's clock."""
LEADER_WAIT_S = 7.0
"""How long a request waits while etcd has no leader."""


class ServedCluster:
    """A live cluster with an HTTP address.

    Args:
        settings: the settings of the cluster.
        seed: the seed of all generated names and delays.
        speed: the number of simulated seconds per real second.
        host: the address to listen on.
        port: the TCP port; 0 for any free one.
        token: the token that clients must send; None creates a new one, and an empty string
            disables tokens.
        store: the etcd in which the cluster stores its objects; it may contain those of an earlier
            cluster.
        metrics: whether metrics-server is installed, for `kubectl top` and autoscalers.
        authority: signs the certificate of the server; None creates a new one.
        live: a cluster to serve that is already running, with the `clock_ms` that `clock_ahead_ms`
            returns. It has its own settings, seed, objects and metrics, and publishes the
            certificate of `authority`.
        controllers: controllers that you have written, which run in the cluster.
    """

    def __init__(
        self,
        settings: Settings | None = None,
        *,
        seed: int = 0,
        speed: float = 1.0,
        host: str = "127.0.0.1",
        port: int = 0,
        token: str | None = None,
        store: PersistentStore | None = None,
        metrics: bool = False,
        authority: Authority | None = None,
        live: LiveCluster | None = None,
        controllers: Controller | Iterable[Controller] = (),
    ) -> None:
        self._warned_s: dict[str, float] = {}
        """Sentence → the time at which it was last printed."""
        self.changed = threading.Condition()
        """The lock of the cluster. Threads that wait on it are notified after each write."""
        objects = store.load() if store is not None and live is None else {}
        boot_ms = BOOT_MS if objects else 0
        clock_ms = clock_ahead_ms(boot_ms) if live is None else live.cluster.clock_ms
        assert clock_ms is not None, "the cluster was created for external clients"
        self._epoch_ms = clock_ms
        """The difference between this machine's clock and simulated time at the start."""
        self._steady_shift_ms = self._epoch_ms
        """The current difference between this machine's clock and simulated time; see
        `_correct_date_drift`.
        """
        self.store = store
        credentials = Credentials(authority or Authority(new_key()), clock_ms=self._epoch_ms)
        if live is None:
            live = LiveCluster(
                settings or Settings(system_objects=True),
                seed=seed,
                objects=shift_stored_times(objects, -self._epoch_ms),
                clock_ms=self._epoch_ms,
                certificate=credentials.certificate,
                controllers=controllers,
            )
            if metrics:
                live.people.api.answer(registration(), now_ms=0)
            else:
                live.cluster.metrics.uninstall()
        self.live = live
        self.supervisor = Supervisor(self.live.cluster, self._warn)
        self.upkeep = Upkeep(self.live, store)
        self.speed = speed
        self.token = secrets.token_urlsafe(24) if token is None else token
        self.told: Callable[[], None] | None = None
        """Called after each write."""
        self.pages: dict[str, Callable[[Request], Answer]] = {}
        """Path → the function that serves an additional page. Users other than the owner of the
        kubeconfig need a role with this path in `nonResourceURLs`.
        """
        self.requests: deque[LoggedRequest] = deque(maxlen=1000)
        """The latest requests from external programs, which show you what a kubectl command sends.
        """
        self.tls: SSLContext = self._set_up_tls(credentials, host)
        self._serve_pods()
        self._boot_restored_cluster(boot_ms)
        self.version = 0
        """The revision of etcd up to which clients were notified."""
        self._start_serving((host, port))

    def _boot_restored_cluster(self, boot_ms: int) -> None:
        """Give a restored cluster the files of its volumes, and let its containers start."""
        self._volumes: PersistentVolumes | None = None
        if self.store is not None and self.store.folder is not None:
            self._volumes = PersistentVolumes(self.live.cluster, self.store.folder, self._warn)
        self._published_s = now_s = time.monotonic()
        self.live.go_on_while(lambda: time.monotonic() < now_s + BOOT_S, until_us=boot_ms * 1_000)

    def _start_serving(self, address: tuple[str, int]) -> None:
        """Open the port and start the clock."""
        self._start_s = self._real_start_s()
        self._port = ApiPort(address, self)
        self._port.open()
        self.is_over = threading.Event()
        self._clock = threading.Thread(
            target=self._run_clock, name="k8sedu-kube-clock", daemon=True
        )
        self._clock.start()

    def _serve_pods(self) -> None:
        """Let Pods send requests to the API server."""
        cluster = self.live.cluster
        pods = PodRequests(
            self.live.people.api,
            lambda: cluster.now_ms,
            inward=self._to_simulated_dates,
            outward=self.outward,
        )
        cluster.curl.api = pods.answer
        cluster.kubelets.disks.token_of = pods.token_of
        self.live.people.api.policies.outward = self.outward

    def _set_up_tls(self, credentials: Credentials, host: str) -> SSLContext:
        """Let the API server issue credentials. Return the TLS context of this server, with its own
        certificate.
        """
        key = new_key()
        self.live.people.api.credentials = credentials
        credentials.shift_ms = self._measured_shift_ms
        certificate = credentials.server_certificate((host, "localhost", "127.0.0.1"), key)
        return server_context(certificate, key.pem, credentials.certificate)

    # -- time --------------------------------------------------------------------------------------

    @property
    def now_us(self) -> int:
        """The simulated time that corresponds to the real clock."""
        return round((time.monotonic() - self._start_s) * self.speed * 1_000_000)

    def _real_start_s(self) -> float:
        """Return when the cluster would have started if it had always followed the real clock."""
        return time.monotonic() - self.live.now_us / self.speed / 1_000_000

    def _run_clock(self) -> None:
        while not self.is_over.wait(TICK_S):
            try:
                with self.changed:
                    self.catch_up()
                self._open_or_close_port()
            except Exception as error:
                self._warn(
                    f"the clock of the cluster had an error and continues: {describe_internal_error(error)}"
                )
                self.is_over.wait(AFTER_ERROR_S)

    def _warn(self, message: str) -> None:
        """Print a warning in the server's window. The same warning appears at most once a
        minute.
        """
        now_s = time.monotonic()
        if now_s - self._warned_s.get(message, -WARN_AGAIN_S) >= WARN_AGAIN_S:
            self._warned_s = {**self._warned_s, message: now_s} if len(self._warned_s) < 100 else {}
            logging.getLogger("k8sedu").error(one_line(message))

    def catch_up(self, most_s: float = MAX_CATCH_UP_S) -> None:
        """Simulate everything up to now, and notify waiting threads.

        If this machine is too slow, simulated time passes more slowly, so that clients still get
        responses. Before a response, `most_s` is shorter, and the clock's thread simulates the
        rest.
        """
        now_us = self.now_us
        deadline_s = time.monotonic() + most_s
        self.live.go_on_while(lambda: time.monotonic() < deadline_s, until_us=now_us)
        late_us = now_us - self.live.now_us
        if most_s == MAX_CATCH_UP_S:
            self._start_s += max(late_us, 0) / self.speed / 1_000_000
            self._correct_date_drift()
        if self._read_revision() != self.version or time.monotonic() > self._published_s + STORE_S:
            self._publish_changes()

    def skip(self, seconds: float) -> None:
        """Simulate this period immediately, instead of waiting until it has passed."""
        with self.changed:
            self.catch_up()
            self.live.go_on(until_us=self.live.now_us + round(seconds * 1_000_000))
            self._start_s = self._real_start_s()
            self._steady_shift_ms = self._measured_shift_ms()
            self._publish_changes()

    def _publish_changes(self) -> None:
        """Store the changes, and notify waiting threads."""
        revision = self._read_revision()
        self._published_s = time.monotonic()
        if self._volumes is not None:
            self._volumes.save()
        if revision != self.version:
            if self.store is not None:
                self.store.write(
                    (key, value and self.outward(value))
                    for key, value in self.live.changes(self.version)
                )
            self.version = revision
            self.upkeep.run()
            self.changed.notify_all()
            if self.told is not None:
                self.told()
        if self._volumes is not None:
            self._volumes.prune()

    def _read_revision(self) -> int:
        return self.live.cluster.recording.written

    # -- requests ---------------------------------------------------------------------------

    def answer(self, request: Request) -> Answer | Stream | Upgrade:
        """Respond to a request. If the request needs etcd, wait until etcd has a leader. An error
        in k8sedu itself is reported in the response, and the cluster keeps running.
        """
        try:
            return self._handle_request(request)
        except Exception as error:
            self._warn(f"{request.method} {request.path} failed: {describe_internal_error(error)}")
            return refusal(
                InternalError(
                    f"Internal error occurred in k8sedu: {describe_internal_error(error)}"
                ),
                pretty=request.is_for_people,
            )

    def _handle_request(self, request: Request) -> Answer | Stream | Upgrade:
        deadline_s = time.monotonic() + LEADER_WAIT_S
        with self.changed:
            self.catch_up(REQUEST_S)
            etcd = self.live.cluster.etcd
            while etcd is not None and not etcd.leader and request.path.startswith("/api"):
                if time.monotonic() >= deadline_s:
                    return refusal(ServerTimeoutError("etcdserver: request timed out"))
                self.changed.wait(TICK_S)
                self.catch_up()
            curl = self.live.cluster.curl
            check = self.live.people.api.check
            answer = proxy_request(request, curl, check) or self.live.send(
                self._to_simulated_dates(request)
            )
            self._publish_changes()
        if not isinstance(answer, Answer):
            return answer
        return answer._replace(body=self.outward(answer.body, answer.content_type))

    def page(self, request: Request) -> Answer:
        """Return an additional page, if the user of the request may read it."""
        try:
            with self.changed:
                self.live.people.api.check(request)
        except ApiError as error:
            return refusal(error)
        return self.pages[request.path](request)

    def user_of_token(self, token: str) -> User | None:
        """Return the service account to which a valid token belongs."""
        with self.changed:
            return self.live.people.api.user_of_token(token, now_ms=self.live.now_us // 1000)

    def run(
        self, place: Place, container: str, words: list[str], *, is_keyboard: bool = False
    ) -> Output:
        """Run a command in a container. It becomes part of the session, since it may change
        something.
        """
        flags = ["-c", container] if container else []
        if is_keyboard:
            flags.append("-t")
        containers = self.live.people.containers
        with self.changed:
            self.catch_up()
            containers.take_output()
            output = self.live.type(
                shlex.join(["exec", place.name, "-n", place.namespace, *flags, "--", *words])
            )
            self._publish_changes()
            raw_output = containers.take_output()
        if raw_output is not None:
            pieces = (
                piece._replace(text=shift_text_times(piece.text, self._epoch_ms))
                for piece in raw_output.pieces
            )
            return raw_output._replace(pieces=tuple(pieces))
        problem, _, code = output.problem.partition(
            EXIT_CODE_PREFIX
        )  # the client prints this sentence itself
        text = shift_log_times("\n".join(output.lines).encode(), self._epoch_ms).decode()
        return Output(text, problem.rstrip("\n"), int(code) if code.isdecimal() else output.exit)

    def _fetch_pod(self, place: Place) -> Pod:
        client = self.live.cluster.connect("kubectl")
        pod: Pod = client.get(Pod, place.name, namespace=place.namespace)
        return pod

    def guesses(self, place: Place, container: str) -> list[str]:
        """Return what the simulation has assumed about a container."""
        with self.changed:
            return self.live.people.containers.guesses(self._fetch_pod(place), container)

    def containers(self, place: Place) -> tuple[Pod, tuple[Container, ...]]:
        """Return a Pod, and the containers to which a client can attach."""
        with self.changed:
            pod = self._fetch_pod(place)
        return pod, (*pod.spec.containers, *debuggers(pod))

    def printed(self, place: Place, container: str) -> tuple[str, int | None]:
        """Return what a container has printed, and for how long it has been running in
        milliseconds, or None if it has ended.
        """
        with self.changed:
            self.catch_up()
            text, age_ms = self.live.people.containers.read_output(
                self._fetch_pod(place), container
            )
        return shift_log_times(text.encode(), self._epoch_ms).decode(), age_ms

    def connect(self, place: Place, port: int) -> PodConnection:
        """Open a connection to a port of a Pod."""
        with self.changed:
            pod = self._fetch_pod(place)
            return PodConnection(self.live.cluster.curl, pod, port, f"127.0.0.1:{CLIENT_PORT}")

    def node_ports(self) -> dict[int, str]:
        """Return the node ports of all Services, each with the name of its Service."""
        with self.changed:
            services = self.live.cluster.proxies.informers[0].cache
            return {
                port.node_port: service.key
                for service in services
                for port in service.spec.ports
                if port.node_port and port.protocol == "TCP"
            }

    def connect_to_node(self, port: int) -> PodConnection | None:
        """Open a connection to a node port, or return None if nothing answers."""
        with self.changed:
            self.catch_up()
            curl = self.live.cluster.curl
            endpoint = curl.reach_node_port(port)
            if endpoint.pod is None:
                return None
            return PodConnection(curl, endpoint.pod, endpoint.port, f"{OUTSIDE_IP}:{CLIENT_PORT}")

    def send(self, connection: PodConnection, data: bytes) -> bytes | None:
        """Return a Pod's response, or None if no container listens on the port."""
        with self.changed:
            self.catch_up()
            if not connection.is_open:
                return None
            response = connection.receive(data)
            self._publish_changes()
        return shift_log_times(response, self._epoch_ms)

    def do(self, line: str) -> Any:
        """Run a line of a scenario now: a fault such as `crash node-2`, the behavior of an image,
        or a command.

        Raises:
            K8sEduError: the line is not valid.
        """
        with self.changed:
            self.catch_up()
            fault = Fault.parse(f"at {self.live.now_us / 1000:.3f} {line}", SYSTEM)
            reply = self.live.ask(line) if fault.kind == "command" else None
            if reply is None:
                self.live.go_on(
                    [fault._replace(at_us=self.live.now_us)], until_us=self.live.now_us + 1
                )
            self._publish_changes()
            return reply

    @property
    def steps(self) -> int:
        """The number of steps in the session."""
        return len(self.live.cluster.recording.recorder)

    def recent(self) -> Trace:
        """Return the newest steps and lines as a separate run, which begins with step 0. Steps and
        lines on the disk are left out, because the live film calls this method after every change.
        """
        with self.changed:
            self.catch_up()
            trace = self.upkeep.collect_recent()
        return replace(trace, is_private=True)

    def session(self) -> tuple[tuple[Fault, ...], int, int]:
        """Return everything that is needed to repeat the session in another cluster: its lines, its
        length in microseconds, and the argument `clock_ms` of `LiveCluster`.
        """
        with self.changed:
            self.catch_up()
            return self.live.all_lines, self.live.now_us, self._epoch_ms

    def trace(self, *, is_ended: bool = True) -> Trace:
        """Return the session so far as a run; see `LiveCluster.trace`."""
        with self.changed:
            self.catch_up()
            trace = self.upkeep.collect_session(is_ended=is_ended)
        return replace(trace, is_private=True)  # a session may contain Secrets

    # -- real and simulated dates ------------------------------------------------------------------

    @property
    def _shift_ms(self) -> int:
        """The current difference between real and simulated dates. If the cluster runs faster than
        the clock, the difference shrinks, so that clients always compute the simulated age of an
        object.
        """
        return self._steady_shift_ms if self.speed == 1 else self._measured_shift_ms()

    def _measured_shift_ms(self) -> int:
        return clock_ahead_ms(self.live.now_us // 1000)

    def _correct_date_drift(self) -> None:
        """Adjust the dates to this machine's clock after the cluster was paused, for example
        because a laptop was asleep. Otherwise, kubectl would add the length of this pause to the
        age of new objects.
        """
        shift_ms = self._measured_shift_ms()
        if abs(shift_ms - self._steady_shift_ms) > MAX_DRIFT_MS:
            self._steady_shift_ms = shift_ms

    def outward(self, body: bytes, content_type: str = "") -> bytes:
        """Return a response with real dates."""
        if content_type.startswith("text/plain"):
            return shift_log_times(body, self._epoch_ms)
        return shift_document_times(body, self._shift_ms)

    def told_line(self, line: bytes, content_type: str) -> bytes:
        """Return an event or a log line with real dates."""
        if content_type == "text/plain":
            return shift_log_times(line, self._epoch_ms)
        return shift_event_times(line, self._shift_ms)

    def _to_simulated_dates(self, request: Request) -> Request:
        if not request.body or b"\0" in request.body:
            return request
        return request._replace(body=shift_document_times(request.body, -self._shift_ms))

    @property
    def certificate(self) -> str:
        """The certificate of the authority that signs the certificates of the server and of
        users.
        """
        credentials = self.live.people.api.credentials
        assert credentials is not None, "a served cluster has them"
        return credentials.certificate

    # -- the address -------------------------------------------------------------------------------

    @property
    def url(self) -> str:
        """The URL of the server."""
        host, port = self._port.address
        return f"http://{host}:{port}"

    @property
    def secure_url(self) -> str:
        """The URL for clients that send a token."""
        return self.url.replace("http:", "https:", 1)

    @property
    def address(self) -> str:
        """The URL for a browser or curl, which includes the token."""
        return f"{self.url}/{self.token}" if self.token else self.url

    def _open_or_close_port(self) -> None:
        """Close the port while no API server is running, so that clients get the real error."""
        is_running = bool(self.live.cluster.api_servers.running)
        if is_running and self._port.http is None:
            self._port.open()
        elif not is_running:
            self._port.close()

    def stop(self) -> None:
        """Stop the cluster."""
        self.is_over.set()
        if self._clock is not threading.current_thread():
            self._clock.join()
        with self.changed:
            self._publish_changes()
        self._port.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


def clock_ahead_ms(now_ms: int = 0) -> int:
    """Return how far this machine's clock is ahead of a simulated time. The result is a whole
    number of seconds, so that clients read a time exactly as they wrote it.
    """
    return (round(time.time() * 1000) - UNIX_MS - now_ms) // 1000 * 1000


def new_key() -> Key:
    """Return a new private key."""
    return Key(secrets.randbelow(CURVE_ORDER - 1) + 1)
