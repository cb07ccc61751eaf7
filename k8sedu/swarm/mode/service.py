"""The specification of a service: the desired number of identical tasks, not a list of commands.

The defaults are Docker's own. Contrary to a common claim, swarm mode *has* rolling updates (one
task at a time, monitored for five seconds, paused at the first failure) and rollbacks. Only classic
Swarm had neither.

Source: moby/swarmkit, api/defaults/service.go; `docker service create --help` for delay (0 s) and
failure ratio (0).
Left out: secrets, configs, DNS round robin instead of a virtual IP.
"""

from typing import NamedTuple

from k8sedu.limits import REPLICAS
from k8sedu.loading.settings_classes import settings_class
from k8sedu.swarm.errors import SwarmError

ACTIONS = ("pause", "continue", "rollback")
ORDERS = ("stop-first", "start-first")
CONDITIONS = ("any", "on-failure", "none")


@settings_class
class Update(NamedTuple):
    """The settings for an update to a new version, or for a rollback.

    Attributes:
        parallelism: Number of tasks to update at the same time; 0 for all.
        delay_ms: Pause between two tasks.
        monitor_ms: A new task that ends within this time after its start counts as a failure.
        failure_action: What happens if an update fails: "pause", "continue" or "rollback".
        max_failure_ratio: The share of failed tasks that an update tolerates.
        order: "stop-first" stops the old task before the new one starts; "start-first" lets the two
            overlap.

    >>> Update()
    Update(parallelism=1, delay_ms=0, monitor_ms=5000, failure_action='pause',
    max_failure_ratio=0.0, order='stop-first')
    """

    parallelism: int = 1
    delay_ms: int = 0
    monitor_ms: int = 5_000
    failure_action: str = "pause"
    max_failure_ratio: float = 0.0
    order: str = "stop-first"


@settings_class
class Restart(NamedTuple):
    """The restart policy.

    Attributes:
        condition: When a task is restarted: "any", "on-failure" or "none".
        delay_ms: Pause before a restart.
        max_attempts: Maximum number of restarts; 0 for no limit.
        window_ms: Only attempts within this time count; with 0, all attempts count.

    >>> Restart()
    Restart(condition='any', delay_ms=5000, max_attempts=0, window_ms=0)
    """

    condition: str = "any"
    delay_ms: int = 5_000
    max_attempts: int = 0
    window_ms: int = 0


@settings_class
class Port(NamedTuple):
    """A published port.

    Attributes:
        published: The port on the nodes.
        target: The port inside the container.
        mode: With "ingress", every node answers on the port; with "host", only nodes with a task
            do.
        protocol: "tcp" or "udp".
    """

    published: int
    target: int
    mode: str = "ingress"
    protocol: str = "tcp"


@settings_class
class Spec(NamedTuple):
    """One version of a task's specification.

    Attributes:
        image: The container image.
        cpu_millicores: The CPU that each task reserves.
        memory_bytes: The memory that each task reserves.
        constraints: Conditions that a node must satisfy, such as `"node.labels.zone==a"`.
        preferences: Labels to spread the tasks over, such as `"node.labels.zone"`.
        max_replicas_per_node: Maximum number of tasks on one node; 0 for no limit.
        platforms: Pairs (os, architecture) on which the image runs.
        plugins: Pairs (type, name) of the plugins that a node needs.
        ports: The published ports.
        stop_grace_ms: Grace period after which a container that has not stopped is killed.
        stop_ms: Time that a container needs to stop. A container that needs longer than the grace
            period is killed.
        fails_after_ms: Simulates a bad image: its containers fail this long after they start.
        runs_ms: Time after which a container finishes; None means that the container never
            finishes.
    """

    image: str
    cpu_millicores: int = 0
    memory_bytes: int = 0
    constraints: tuple[str, ...] = ()
    preferences: tuple[str, ...] = ()
    max_replicas_per_node: int = 0
    platforms: tuple[tuple[str, str], ...] = ()
    plugins: tuple[tuple[str, str], ...] = ()
    ports: tuple[Port, ...] = ()
    stop_grace_ms: int = 10_000
    stop_ms: int = 500
    fails_after_ms: int | None = None
    runs_ms: int | None = None


@settings_class
class Service(NamedTuple):
    """A service as the managers store it: its specification and version, the previous
    specification, and the state of an update.

    Attributes:
        name: The service's name.
        spec: The specification of the tasks.
        mode: "replicated", or "global" for one task on each node.
        replicas: Number of tasks of a replicated service.
        update: The settings for an update.
        rollback: The settings for a rollback.
        restart: The restart policy.
        version: The version number of `spec`.
        previous: The specification that a rollback restores.
        previous_version: The version number of `previous`.
        status: The state of an update: empty, "updating", "paused", "completed",
            "rollback_started", "rollback_paused" or "rollback_completed".
        message: The message that explains `status`.
        newest: The highest version number so far. A rollback restores an older version, but the
            next update always gets a new number.
    """

    name: str
    spec: Spec
    mode: str = "replicated"
    replicas: int = 1
    update: Update = Update()
    rollback: Update = Update()
    restart: Restart = Restart()
    version: int = 1
    previous: Spec | None = None
    previous_version: int = 0
    status: str = ""
    message: str = ""
    newest: int = 1

    def checked(self) -> Service:
        """Return the service if it is valid.

        Raises:
            SwarmError: a name or value is not valid in Docker.
        """
        choices = [
            ("mode", self.mode, ("replicated", "global")),
            ("restart condition", self.restart.condition, CONDITIONS),
            ("update order", self.update.order, ORDERS),
            ("rollback order", self.rollback.order, ORDERS),
            ("update failure action", self.update.failure_action, ACTIONS),
            ("rollback failure action", self.rollback.failure_action, ("pause", "continue")),
        ]
        for field, value, expected in choices:
            if value not in expected:
                raise SwarmError(
                    f"service {self.name!r} has {field} {value!r}, expected one of"
                    f" {', '.join(expected)}"
                )
        if not self.name or "/" in self.name or "@" in self.name:
            raise SwarmError(
                f"the service name {self.name!r} is not valid: it must not be empty or contain '/'"
                " or '@'"
            )
        REPLICAS.check(f"the number of replicas of {self.name!r}", self.replicas)
        if self.replicas < 0:
            raise SwarmError(
                f"service {self.name!r} has {self.replicas} replicas, expected 0 or more"
            )
        ratios = (self.update.max_failure_ratio, self.rollback.max_failure_ratio)
        if not all(0 <= ratio <= 1 for ratio in ratios):
            raise SwarmError(
                f"service {self.name!r} has failure ratios {ratios}, expected numbers from 0 to 1"
            )
        return self

    def updated(self, spec: Spec) -> Service:
        """Return the service after `docker service update`, with a new version. The current version
        is kept for a rollback, and the status of an earlier update is cleared.

        >>> web = Service("web", Spec("web:1")).updated(Spec("web:2"))
        >>> web.version, web.previous.image, web.status
        (2, 'web:1', '')
        """
        newest = self.newest + 1
        return self._replace(
            spec=spec,
            version=newest,
            newest=newest,
            previous=self.spec,
            previous_version=self.version,
            status="",
            message="",
        )

    def rolled_back(self, message: str) -> Service:
        """Return the service at the start of a rollback. The previous specification becomes the
        current one. A second rollback is not possible, because no older specification is stored.

        Raises:
            SwarmError: there is no previous version.
        """
        if self.previous is None:
            raise SwarmError(
                f"rpc error: code = FailedPrecondition desc = service {self.name} does not have a"
                " previous spec"
            )
        return self._replace(
            spec=self.previous,
            version=self.previous_version,
            previous=None,
            previous_version=0,
            status="rollback_started",
            message=message,
        )

    @property
    def is_rolling_back(self) -> bool:
        """Whether the service is being rolled back, so that the rollback settings apply."""
        return self.status in {"rollback_started", "rollback_paused"}
