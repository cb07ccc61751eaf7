"""A container runtime for one Pod, which simulates what its containers do.

It answers the calls that a kubelet makes (CRI): run a sandbox; pull an image; create, start, stop
and remove a container; run a command in it. It does not handle restarts, probes or policies: a
terminated container is not replaced until the kubelet creates a new one.

Stopping is a request with a deadline. The process receives SIGTERM. If it is still running at the
end of the grace period, it receives SIGKILL, and its exit code is 137 (128 + 9).

Source: k8s.io/cri-api, RuntimeService; the behavior of containerd.
Left out: the parts of a call that are not needed here (mounts, devices, users, logs).
"""

from collections.abc import Callable, Mapping
from hashlib import sha256
from typing import Literal

from k8sedu.kube.api.objects.pod import Container, HttpGet
from k8sedu.kube.api.times import as_date_form, to_text
from k8sedu.kube.images.inside import Output
from k8sedu.kube.images.programs import behavior_of
from k8sedu.kube.kubelet.behavior import Answer, Behavior, Hook, ProbeKind, Run
from k8sedu.kube.kubelet.commands import Commands
from k8sedu.kube.kubelet.configuration import lookup_empty_object
from k8sedu.kube.kubelet.exec_probes import can_run
from k8sedu.kube.kubelet.observed import ContainerRecord, ExitCause, Observed, Sandbox
from k8sedu.kube.kubelet.planned_ends import End, PlannedEnds, make_exit
from k8sedu.kube.kubelet.registry import ImageSource, digest_of
from k8sedu.kube.kubelet.request_queues import RequestQueues
from k8sedu.kube.kubelet.volumes import Files

type HookKind = Literal["postStart", "preStop"]
START_ERROR = 128
KILLED = 137
UNKNOWN_EXIT_CODE = 255
LAST_BYTES = 2048
"""The maximum number of bytes of a log that are used as a termination message."""
DEFAULT = Behavior()


class ContainerRuntime:
    """The sandboxes and containers of one Pod.

    >>> runtime = ContainerRuntime({"app": Behavior(stops_after_ms=None)})
    >>> runtime.run_sandbox(0)
    True
    >>> app = runtime.create(Container(name="app", image="nginx"), restart_count=0)
    >>> runtime.start(app, now_ms=0)
    >>> runtime.stop(app, grace_ms=2_000, now_ms=5_000)
    >>> runtime.next_ms, [record.exit_code for record in runtime.advance(7_000)]
    (7000, [137])

    Args:
        behaviors: container or image → its behavior. A container without an entry runs forever,
            passes every probe, and stops on SIGTERM.
        images: image → the result of a pull.
        present: the images on the node, which its Pods share.
        sandbox_failures: the number of sandboxes that fail at first, because they have no network.
        uid: the Pod's UID, from which the containers' IDs are derived.
        files: the files that containers write, and the ConfigMaps and Secrets that they read; by
            default, every ConfigMap and Secret exists.
    """

    hung_ids: frozenset[str] = frozenset()
    """The containers that a fault has made hang. A restarted container has another ID."""

    def __init__(
        self,
        behaviors: Mapping[str, Behavior] | None = None,
        *,
        images: Mapping[str, ImageSource] | None = None,
        present: set[str] | None = None,
        sandbox_failures: int = 0,
        uid: str = "",
        files: Files | None = None,
    ) -> None:
        self.behaviors = dict(behaviors or {})
        self.images = dict(images or {})
        self.uid = uid
        self.sandbox_failures = sandbox_failures
        self.files = files or Files(lookup_empty_object)
        self.present: set[str] = set() if present is None else present
        self.commands = Commands(self.files)
        """The running commands of the containers, as far as this simulation supports them."""
        self.has_network = False
        """Whether HTTP hooks send real requests; otherwise they succeed."""
        self.listens: Callable[[int], bool] = lambda _: True
        """Returns whether a container listens on a port, if `has_network` is set."""
        self.page_status: Callable[[int, HttpGet, int], int | None] = lambda *_: None
        """Returns the HTTP status of a page, or None if the program is not known. The arguments are
        the port, the page and the time.
        """
        self.queues = RequestQueues()
        """The requests that wait in the containers. The simulation that sends them sets this."""
        self.ends = PlannedEnds()
        self.seen = Observed()
        """The sandboxes and containers, newest first. Each change replaces this value."""
        self._open_ports: set[int] = set()
        self._seen_at_port_check = self.seen
        self.changed: Callable[[], None] = lambda: None
        """A function that is called after each change of `seen`."""
        self.addresses = "", ""
        """The IP addresses of the Pod and of the node."""
        self.environments: dict[str, Mapping[str, str]] = {}
        """Container → the environment variables of its latest start."""
        self._pulls: dict[str, int] = {}
        self._starts: dict[str, int] = {}
        """Container → the number of its latest run, counted from 0."""
        self._images: dict[str, str] = {}
        """Container → its image."""
        self._specs: dict[str, Container] = {}
        self._hooks: dict[tuple[str, HookKind], Hook] = {}
        self._default_behaviors: dict[str, Behavior | None] = {}
        """Container → the behavior derived from its manifest, if any."""
        self._prints: dict[str, tuple[tuple[int, str], ...]] = {}
        """Container ID → the lines that its program prints, each with its time."""
        self._limits: dict[str, dict[str, int]] = {}
        """Container → resource → its limit in thousandths."""

    # -- sandboxes and images ----------------------------------------------------------------------

    def run_sandbox(self, attempt: int) -> bool:
        """Start a pause container, which sets up the Pod's network. Return whether this
        succeeded.
        """
        if self.sandbox_failures:
            self.sandbox_failures -= 1
            return False
        self._change_seen(sandboxes=(Sandbox(attempt), *self.seen.sandboxes))
        return True

    def stop_sandboxes(self) -> list[int]:
        """Stop all sandboxes. Return the attempt numbers of those that were running."""
        stopped = [sandbox.attempt for sandbox in self.seen.sandboxes if sandbox.is_ready]
        self._change_seen(
            sandboxes=tuple(sandbox._replace(is_ready=False) for sandbox in self.seen.sandboxes)
        )
        return stopped

    def lose_sandbox(self) -> None:
        """End the pause container, and with it the Pod's network."""
        self.stop_sandboxes()

    def lose_power(self, now_ms: int) -> None:
        """Turn the node off and on again. All containers have terminated, with no record of how."""
        for record in self.seen.running:
            self.commands.stop(record.id)
            self.ends.clear(record.id)
            self._set_record(
                record.id,
                state="exited",
                finished_ms=now_ms,
                exit_code=UNKNOWN_EXIT_CODE,
                reason="Unknown",
            )
        self.stop_sandboxes()

    def pull(self, image: str) -> str:
        """Pull an image. Return the error, or an empty string."""
        source = self.source(image)
        self._pulls[image] = self._pulls.get(image, 0) + 1
        if source.failures < 0 or self._pulls[image] <= source.failures:
            return source.message
        self.present.add(image)
        return ""

    def source(self, image: str) -> ImageSource:
        """Return how the registry behaves when this image is pulled."""
        return self.images.get(image, ImageSource())

    # -- containers --------------------------------------------------------------------------------

    def create(self, container: Container, *, restart_count: int) -> str:
        """Create a container, and return its ID."""
        name = container.name
        self._images[name] = container.image
        self._default_behaviors[name] = behavior_of(container)
        self._specs[name] = container
        number = self._starts[name] = self._starts.get(name, -1) + 1
        self._store_limits(container)
        digest = sha256(f"{self.uid}/{name}/{number}".encode()).hexdigest()
        record = ContainerRecord(
            id=f"containerd://{digest}",
            name=name,
            image=container.image,
            restart_count=restart_count,
            sandbox=self.seen.sandboxes[0].attempt,
            image_id=digest_of(container.image),
            resources=container.resources,
        )
        self._change_seen(containers=(record, *self.seen.containers))
        return record.id

    def _store_limits(self, container: Container) -> None:
        limits = container.resources.limits
        self._limits[container.name] = {name: amount.milli_value for name, amount in limits.items()}

    def refuse(self, container_id: str, why: str, *, now_ms: int) -> None:
        """Record that a created container cannot start."""
        self._set_record(
            container_id,
            state="exited",
            started_ms=now_ms,
            finished_ms=now_ms,
            exit_code=START_ERROR,
            reason="StartError",
            message=why,
        )

    def start(self, container_id: str, *, now_ms: int) -> None:
        """Start a container that was created."""
        port = self.behavior(self.record(container_id).name).port
        is_taken = bool(port) and self.listener(port) is not None
        record = self._set_record(
            container_id, state="running", started_ms=now_ms, refused_port=port if is_taken else 0
        )
        if is_taken:  # bind: address already in use
            self.plan(container_id, End(now_ms, 1, "Error"))
        behavior = self.behavior(record.name)
        environment = self.environments.get(record.name, {})
        behavior = self.commands.start(
            container_id, self._specs[record.name], behavior, environment, now_ms=now_ms
        )
        self._prints[container_id] = behavior.prints
        run = behavior.run(self._starts[record.name])
        if run.ends_after_ms is not None:
            end = make_exit(now_ms + run.ends_after_ms, run.exit_code)
            self.plan(container_id, end._replace(reason="OOMKilled") if run.is_oom else end)
        self._plan_oom_kill(record)

    def _plan_oom_kill(self, record: ContainerRecord) -> None:
        """Kill a container that exceeds its memory limit, as the kernel does."""
        if end := self._predict_oom_kill(record):
            self.plan(record.id, end)

    def _predict_oom_kill(self, record: ContainerRecord) -> End | None:
        limit_bytes = self._limits[record.name].get("memory", 0) // 1000
        full_ms = self.behavior(record.name).full_after_ms(limit_bytes)
        if full_ms is None:
            return None
        return End(record.started_ms + full_ms, KILLED, "OOMKilled", "limit")

    def change(self, name: str, behavior: Behavior) -> None:
        """Change the behavior of a container, in this run and in later ones."""
        running = [record for record in self.seen.running if record.name == name]
        for record in running:
            self.ends.cancel(record.id, self._predict_oom_kill(record))
        self.behaviors = {**self.behaviors, name: behavior}
        for record in running:
            self._plan_oom_kill(record)

    def resize(self, container: Container) -> None:
        """Set new limits. If the container uses more memory than the new limit allows, it is killed
        at once.
        """
        record = self.seen.find(container.name)
        assert record is not None
        self._store_limits(container)
        resized = self._set_record(record.id, resources=container.resources)
        end = self.ends.find_first(record.id)
        if end is not None and end.reason == "OOMKilled":
            self.ends.clear(record.id)
        self._plan_oom_kill(resized)

    def stop(self, container_id: str, *, grace_ms: int, now_ms: int, drains: bool = False) -> None:
        """Send SIGTERM to a container, and kill it if it is still running at the end of the grace
        period. If it `drains`, it finishes its requests before it exits. A container that has
        already terminated stays as it is.
        """
        if not self.is_running(container_id):
            return
        behavior = self.behavior(self.record(container_id).name)
        script_decides = self.commands.signal(container_id, now_ms=now_ms)
        stop_ms = None if script_decides else behavior.stops_after_ms
        kill = End(now_ms + grace_ms, KILLED, "Error", "sigkill")
        if stop_ms is None or stop_ms > grace_ms:
            self.plan(container_id, kill)
        else:
            end = make_exit(now_ms + stop_ms, behavior.stop_code)
            self.plan(container_id, end, or_else=kill if drains else None)

    def kill(
        self,
        name: str,
        *,
        now_ms: int,
        exit_code: int = KILLED,
        reason: Literal["Error", "OOMKilled"] = "Error",
        cause: ExitCause = "killed",
    ) -> None:
        """Kill the process of a container from outside, as the kernel or a user would."""
        record = self.seen.find(name)
        if record is not None and record.state == "running":
            self.plan(record.id, End(now_ms, exit_code, reason, cause))

    def signal(self, name: str, *, now_ms: int, is_kill: bool) -> None:
        """Send SIGTERM, which the process may ignore, or SIGKILL."""
        record = self.seen.find(name)
        behavior = self.behavior(name)
        stop_ms = behavior.stops_after_ms
        if is_kill:
            self.kill(name, now_ms=now_ms)
        elif record is not None and record.state == "running" and stop_ms is not None:
            self.plan(record.id, make_exit(now_ms + stop_ms, behavior.stop_code))

    def plan(self, container_id: str, end: End, *, or_else: End | None = None) -> None:
        """Set how a process will end, unless it ends earlier; see `PlannedEnds.add`."""
        self.ends.add(container_id, end, or_else=or_else)
        self.queues.follow_runtime()

    def remove(self, container_id: str) -> None:
        """Remove a container that has ended."""
        self.files.drop("container", container_id)
        self.commands.remove(container_id)
        self._prints.pop(container_id, None)
        self._change_seen(
            containers=tuple(record for record in self.seen.containers if record.id != container_id)
        )

    # -- what happens inside containers ------------------------------------------------------------

    @property
    def next_ms(self) -> int | None:
        """The time when the next container ends or the next command continues."""
        due = (self.commands.due_ms, self.ends.next_ms)
        return min((time_ms for time_ms in due if time_ms is not None), default=None)

    def advance(self, now_ms: int) -> list[ContainerRecord]:
        """Advance to `now_ms`. Return the records of the containers that have terminated."""
        for container_id, at_ms, code in self.commands.advance(now_ms):
            self.plan(container_id, make_exit(at_ms, code))
        ended = []
        for container_id, (at_ms, code, reason, cause) in self.ends.list_due(now_ms):
            message = self._read_termination_message(
                self._set_record(container_id, finished_ms=at_ms, exit_code=code, cause=cause)
            )
            self.commands.stop(container_id)
            exited = self._set_record(container_id, state="exited", reason=reason, message=message)
            self.ends.clear(container_id)
            ended.append(exited)
        return sorted(ended, key=lambda record: record.name)

    def _read_termination_message(self, record: ContainerRecord) -> str:
        """Return the termination message, as `kubectl describe` shows it: /dev/termination-log, or
        the end of the log if the manifest specifies this.
        """
        message = self.commands.message(record.id, now_ms=record.finished_ms)
        if message or not record.exit_code:
            return message
        if self._specs[record.name].termination_message_policy != "FallbackToLogsOnError":
            return ""
        return "\n".join(self.logs(record.id, now_ms=record.finished_ms) or ())[-LAST_BYTES:]

    def listener(self, port: int) -> ContainerRecord | None:
        """Return the container that listens on a port of the Pod's address. All containers share
        this address, and can also reach each other at `localhost`.

        >>> runtime = ContainerRuntime(
        ...     {"web": Behavior(port=80), "cache": Behavior(port=6379), "twin": Behavior(port=80)}
        ... )
        >>> runtime.run_sandbox(0)
        True
        >>> for name in ("web", "cache", "twin"):
        ...     runtime.start(runtime.create(Container(name=name), restart_count=0), now_ms=0)
        >>> (
        ...     runtime.listener(6379).name,
        ...     [(ended.name, ended.exit_code) for ended in runtime.advance(0)],
        ... )
        ('cache', [('twin', 1)])
        """
        running = self.seen.running
        return next((record for record in running if self.behavior(record.name).port == port), None)

    def find_responder(self, container_id: str, port: int) -> ContainerRecord | None:
        """Return the container that responds to a probe. If the probe has a port, this is the
        container that listens there, or None if no container does.
        """
        record = self._find_port_owner(container_id, port)
        return None if record and port and self.queues.is_closed(record) else record

    def _find_port_owner(self, container_id: str, port: int) -> ContainerRecord | None:
        if port and self.has_network and not self._is_open(port):
            return None
        if port and any(self.behavior(name).port for name in self._images):  # set by a scenario
            return self.listener(port)
        if port and not self.commands.may_listen(container_id):
            # This container's script has started no server, but another container may answer.
            running = self.seen.running
            return next((record for record in running if self.commands.may_listen(record.id)), None)
        return self.record(container_id)

    def _is_open(self, port: int) -> bool:
        """Return whether a container listens on a port. An open port is remembered until a
        container starts or ends.
        """
        if self._seen_at_port_check is not self.seen:
            self._seen_at_port_check = self.seen
            self._open_ports = set()
        if port not in self._open_ports and self.listens(port):
            self._open_ports.add(port)
        return port in self._open_ports

    def ask(self, container_id: str, kind: ProbeKind, *, port: int = 0, now_ms: int) -> Answer:
        """Run a probe in a container or on a port of its Pod, and return the result."""
        record = self.find_responder(container_id, port)
        if record is not None and record.id in self.hung_ids:
            return None
        return record is not None and self.behavior(record.name).answer(
            kind, int((now_ms - record.started_ms) * self.pace(record.name))
        )

    def check(
        self, container_id: str, kind: ProbeKind, command: tuple[str, ...], *, now_ms: int
    ) -> Output | None:
        """Return the output of a probe's command. Return None if a scenario sets the probe's
        result, or if the command looks for files that this simulation does not know.
        """
        name = self.record(container_id).name
        behavior = self.behavior(name)
        runs = bool(behavior.command) or can_run(
            self._specs[name], command, is_served=self.has_network
        )
        is_known = runs and kind not in behavior.answers
        return self.commands.check(container_id, command, now_ms=now_ms) if is_known else None

    def delay_ms(self, container_id: str, *, port: int) -> int:
        """Return the response time on a port. A command in the container does not wait in the
        queue.

        >>> runtime = ContainerRuntime({"app": Behavior(answer_ms=1_500)})
        >>> runtime.run_sandbox(0)
        True
        >>> app = runtime.create(Container(name="app"), restart_count=0)
        >>> runtime.delay_ms(app, port=80), runtime.delay_ms(app, port=0)
        (1500, 0)
        """
        record = self.find_responder(container_id, port) if port else None
        if record is None:
            return 0
        return self.behavior(record.name).answer_ms + self.queues.measure_wait_ms(record)

    def next_answer_ms(
        self, container_id: str, kind: ProbeKind, *, port: int = 0, now_ms: int
    ) -> int | None:
        """Return the time when the result of a probe may next change if the containers keep
        behaving as they do now.
        """
        record = self.find_responder(container_id, port)
        if record is None:
            return None
        due = (
            self.next_change_ms(record, kind, now_ms),
            None if port else self.commands.next_check_ms(container_id, now_ms=now_ms),
        )
        return min((time_ms for time_ms in due if time_ms is not None), default=None)

    def next_change_ms(self, record: ContainerRecord, kind: ProbeKind, now_ms: int) -> int | None:
        """Return the time when a container's behavior next gives a probe another answer."""
        pace = self.pace(record.name)
        progress_ms = int((now_ms - record.started_ms) * pace)
        after_ms = self.behavior(record.name).changes_after_ms(kind, progress_ms)
        return None if after_ms is None else record.started_ms + int(after_ms / pace)

    def pace(self, name: str) -> float:
        """Return the speed of a container, which is lower if a CPU limit throttles it."""
        demand = self.behavior(name).cpu_milli
        return self.cpu_milli(name) / demand if demand else 1.0

    def cpu_milli(self, name: str) -> int:
        """Return the CPU that a container uses, which is what it needs, up to its limit."""
        demand = self.behavior(name).cpu_milli
        limit = self._limits[name].get("cpu", 0)
        record = self.seen.find(name)
        if not demand and record is not None and self.commands.is_busy(record.id):
            demand = 1_000  # a busy loop uses a whole core
        return min(demand, limit or demand)

    def has_quota(self, name: str) -> bool:
        """Return whether the container has a CPU limit."""
        return bool(self._limits[name].get("cpu"))

    def memory_bytes(self, now_ms: int) -> dict[str, int]:
        """Return the memory that the running containers use."""
        return {
            container.name: self.behavior(container.name).memory_at(now_ms - container.started_ms)
            for container in self.seen.running
        }

    def logs(self, container_id: str, *, now_ms: int) -> list[str] | None:
        """Return the log of a container, or None if the container was removed."""
        record = next((run for run in self.seen.containers if run.id == container_id), None)
        if record is None:
            return None
        end_ms = record.finished_ms if record.state == "exited" else now_ms
        running_ms = end_ms - record.started_ms
        lines = [
            as_date_form(text, record.started_ms + at_ms) if "%T" in text else text
            for at_ms, text in self._prints.get(container_id, ())
            if at_ms <= running_ms
        ]
        lines = lines or self._explain_crash(record)
        return lines + self.commands.logs(container_id, now_ms=end_ms)

    def timed_logs(self, container_id: str, *, now_ms: int) -> list[str] | None:
        """Return the log of a container with the time of each line, as the kubelet stores it."""
        lines = self.logs(container_id, now_ms=now_ms)
        if lines is None:
            return None
        times = self.commands.log_times(container_id)
        # Only the commands' lines have times. The lines before them get the time of the start.
        times = [self.started_ms(container_id)] * (len(lines) - len(times)) + times
        return [
            f"{to_text(at_ms)[:-1]}.{at_ms % 1000:03}000000Z {line}"
            for at_ms, line in zip(times, lines, strict=False)
        ]

    def _explain_crash(self, record: ContainerRecord) -> list[str]:
        """Return the last lines in the log of a run that crashed because its scenario says so. They
        explain the crash.
        """
        behavior = self.behaviors.get(record.name) or self.behaviors.get(self._images[record.name])
        run = behavior.run(record.restart_count) if behavior else Run()
        lasted_ms = record.finished_ms - record.started_ms
        if not run.exit_code or (run.ends_after_ms, run.exit_code) != (lasted_ms, record.exit_code):
            return []
        image = self._images[record.name]
        name = image.partition(":")[0]
        return [f"fatal: a bug in {image}. Another version of {name} may work."]

    def begin_hook(self, name: str, kind: HookKind, *, now_ms: int) -> Hook:
        """Run a hook in a container, unless the scenario sets its result. Return how long it takes
        and whether it fails.
        """
        result = self.hook(name, kind)
        record = self.seen.find(name)
        handler = (self._specs[name].lifecycle or {}).get(kind) or {}
        command = (handler.get("exec") or {}).get("command")
        # `Hook()` is the default: neither a scenario nor an earlier run has set a result.
        if result == Hook() and command and record is not None:
            result, killed = self.commands.hook(record.id, tuple(command), now_ms=now_ms)
            if killed:
                self.signal(killed, now_ms=now_ms, is_kill=False)
        elif result == Hook() and "sleep" in handler:
            result = Hook(1000 * handler["sleep"]["seconds"])
        elif handler.get("tcpSocket"):  # the API accepts it, but no kubelet implements it
            result = Hook(fails=True)
        elif self.has_network and handler.get("httpGet") and record is not None:
            result = self.commands.get(record.id, handler["httpGet"], now_ms=now_ms)
        self._hooks[name, kind] = result
        return result

    def hook(self, name: str, kind: HookKind) -> Hook:
        """Return the result of a hook that has begun."""
        behavior = self.behavior(name)
        configured = behavior.post_start if kind == "postStart" else behavior.pre_stop
        return self._hooks.get((name, kind)) or configured

    def behavior(self, name: str) -> Behavior:
        """Return the behavior of a container: the one given for the container or its image,
        otherwise the one derived from its command.
        """
        return (
            self.behaviors.get(name)
            or self.behaviors.get(self._images.get(name, ""))
            or self._default_behaviors.get(name)
            or DEFAULT
        )

    def record(self, container_id: str) -> ContainerRecord:
        """Return the record of an existing container."""
        return next(record for record in self.seen.containers if record.id == container_id)

    def started_ms(self, container_id: str) -> int:
        """Return the time when a container was started, or 0 if it no longer exists."""
        return next((run.started_ms for run in self.seen.containers if run.id == container_id), 0)

    def is_running(self, container_id: str) -> bool:
        """Return whether the container is running."""
        return any(
            record.id == container_id and record.state == "running"
            for record in self.seen.containers
        )

    def _change_seen(self, **changes: object) -> None:
        self.seen = self.seen._replace(**changes)  # type: ignore[arg-type]  # names of its own fields
        self.changed()
        self.queues.follow_runtime()

    def _set_record(self, container_id: str, **changes: object) -> ContainerRecord:
        changed = self.record(container_id)._replace(**changes)  # type: ignore[arg-type]  # names of its own fields
        records = tuple(
            changed if record.id == container_id else record for record in self.seen.containers
        )
        self._change_seen(containers=records)
        return changed
