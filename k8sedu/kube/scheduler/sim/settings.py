"""The settings of a run, except for its workload and seed: their defaults and checks, and the
supported faults.
"""

from collections.abc import Iterable, Mapping
from itertools import filterfalse
from typing import Any, NamedTuple

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.scheduler.config.profiles import Profile, default_profile
from k8sedu.kube.scheduler.releases import minor
from k8sedu.kube.scheduler.sim.orders import SYSTEM, is_command, read_script
from k8sedu.kube.scheduler.statuses import SchedulerError
from k8sedu.kube.sim.settings import SchedulerSettings
from k8sedu.loading.settings_classes import settings_class
from k8sedu.releases import KUBERNETES
from k8sedu.sim.faults import Fault, OneOrMoreFaults
from k8sedu.sim.grammar import format_ms
from k8sedu.sim.other_models import offer_line
from k8sedu.sim.purposes import Purpose
from k8sedu.sim.settings import Reader, choice, instance, number, positive, whole_number_rule
from k8sedu.workload.sim.line_planner import find_kinds

SCHEDULER = "scheduler"
APISERVER = "apiserver"
CONTROLLER = "controllers"
USER = "user"
SERVER_NAMES = {"scheduler": SCHEDULER, "API server": APISERVER}
"""What a line can act on besides nodes and Pods → its name in a script."""
STRATEGIES = ("LeastAllocated", "MostAllocated")
GRACE_PERIOD_RELEASE = 32
"""Since this release, the grace period for missing heartbeats is 50 s instead of 40 s."""
type Arrival = tuple[int, ApiObject]
"""(milliseconds, object): an object that is created during a run."""


class RunError(SchedulerError):
    """Raised for a run that is not possible: a fault for an unknown node, an invalid setting, or no
    duration.
    """


READER = Reader(
    RunError,
    **dict.fromkeys(("duration_ms", "cycle_us", "initial_backoff_ms", "max_backoff_ms"), positive),
    **dict.fromkeys(("node_us", "bind_ms", "client_qps", "client_burst", "watch_ms"), number()),
    **dict.fromkeys(
        ("start_ms", "stop_ms", "toleration_s", "grace_period_ms"), whole_number_rule()
    ),
    **dict.fromkeys(("nodes", "heartbeat_ms", "monitor_ms"), whole_number_rule(1)),
    percentage_of_nodes_to_score=number(0, 100),
    strategy=choice(STRATEGIES),
    tie_break=choice(("", "first", "random", "heap")),
    extras=instance(Mapping),
    profile=instance(Profile),
)


@settings_class
class Settings(NamedTuple):
    """All settings of a run. Times are in milliseconds unless the name ends with `_us`.

    Attributes:
        duration_ms: Length of the run.
        faults: The planned faults.
        changes: The planned commands, such as adding a taint.
        release: The Kubernetes release to simulate, such as "1.35".
        profile: The plugins; None for the default profile of the release.
        strategy: The scoring strategy of the default profile: LeastAllocated spreads Pods,
            MostAllocated packs them.
        percentage_of_nodes_to_score: Percentage of the nodes that must be feasible before filtering
            stops; 0 for a percentage that depends on the number of nodes.
        tie_break: How ties between nodes are broken: "first", "random" or "heap"; "" for the rule
            of the release.
        extras: Job or machine → additional fields as in a manifest: `{"web": {"spec":
            {"tolerations": […]}}}`.
        initial_backoff_ms: Backoff of a Pod after its first failed attempt. The backoff doubles
            with each attempt.
        max_backoff_ms: Maximum backoff of a Pod.
        cycle_us: Duration of a scheduling cycle, without the time for filtering.
        node_us: Additional duration of a scheduling cycle for each filtered node.
        bind_ms: Duration of a request from the scheduler to the API server.
        client_qps: The scheduler's rate limit, in requests per second; 0 for no limit.
        client_burst: After a burst of this many requests, the scheduler sends at most `client_qps`
            per second. There is no limit if `client_qps` is 0.
        watch_ms: Delay of a watch event.
        start_ms: Time from binding until the Pod runs: pulling images, starting containers.
        stop_ms: How long a Pod's containers take to stop. The Pod's grace period may be shorter.
        heartbeat_ms: Interval of a node's heartbeats.
        monitor_ms: How often the node controller checks for missing heartbeats.
        grace_period_ms: How long heartbeats may be missing; None for the default of the release: 50
            s since 1.32, 40 s before.
        toleration_s: How long Pods stay on an unreachable node by default, in seconds.
    """

    duration_ms: int = 30_000
    faults: tuple[Fault, ...] = ()
    changes: tuple[Fault, ...] = ()
    release: str = KUBERNETES
    profile: Profile | None = None
    strategy: str = "LeastAllocated"
    percentage_of_nodes_to_score: int = 0
    tie_break: str = ""
    extras: Mapping[str, Mapping[str, Any]] = {}
    initial_backoff_ms: int = 1_000
    max_backoff_ms: int = 10_000
    cycle_us: int = 1_000
    node_us: int = 2
    bind_ms: int = 20
    client_qps: int = 50
    client_burst: int = 100
    watch_ms: int = 5
    start_ms: int = 500
    stop_ms: int = 2_000
    heartbeat_ms: int = 10_000
    monitor_ms: int = 5_000
    grace_period_ms: int | None = None
    toleration_s: int = 300

    @property
    def node_grace_ms(self) -> int:
        """How long heartbeats may be missing."""
        if self.grace_period_ms is not None:
            return self.grace_period_ms
        return 50_000 if minor(self.release) >= GRACE_PERIOD_RELEASE else 40_000

    @property
    def chosen_profile(self) -> Profile:
        """The active profile."""
        if self.profile is not None:
            return self.profile
        args = {"scoringStrategy": {"type": self.strategy}}
        return default_profile(self.release).with_args("NodeResourcesFit", args)

    @property
    def of_scheduler(self) -> SchedulerSettings:
        """The settings for the scheduler itself."""
        fields = {name: getattr(self, name) for name in SchedulerSettings._fields}
        return SchedulerSettings(**{**fields, "profile": self.chosen_profile})

    def checked(self, nodes: Iterable[str]) -> Settings:
        """Return the settings after checking them against the nodes of the cluster.

        Raises:
            RunError, ReleaseError: a setting is not valid.
        """
        if not isinstance(self.release, str):
            raise RunError(
                f'release must be a string such as "1.30", got the number {self.release} (as a'
                " number, 1.30 equals 1.3)"
            )
        minor(self.release)  # raises for an unsupported release
        READER.read_group(self)
        check_lines((*self.faults, *self.changes), list(nodes), self.duration_ms)
        return self

    def plain(self) -> dict[str, Any]:
        """Return the settings as plain data, for the trace."""
        profile = self.chosen_profile
        profile_data = {
            "name": profile.name,
            "plugins": list(profile.plugins),
            "weights": dict(profile.weights),
        }
        faults = tuple(fault.format() for fault in self.faults)
        changes = tuple(f"at {_format_time(fault)} {_spell(fault)}" for fault in self.changes)
        return {
            **self._asdict(),
            "faults": faults,
            "changes": changes,
            "profile": profile_data,
            "node_grace_ms": self.node_grace_ms,
        }


def split_faults_and_orders(faults: OneOrMoreFaults) -> tuple[tuple[Fault, ...], tuple[Fault, ...]]:
    """Return faults and commands, each sorted by time. A `request` among the faults is a command.

    Raises:
        FaultError, OrderError: a fault or a command is not valid.
    """
    lines = sorted(read_script(faults), key=lambda fault: fault.at_us)
    return tuple(filterfalse(is_command, lines)), tuple(filter(is_command, lines))


def _format_time(command: Fault) -> str:
    return format_ms(command.at_us)


def _spell(fault: Fault) -> str:
    """Return a line without its time."""
    return find_kinds(SYSTEM)[fault.kind].words(fault)


def check_lines(faults: Iterable[Fault], nodes: list[str], duration_ms: int) -> None:
    """Raise a RunError for a line that names an unknown node, or comes after the end of the run."""
    for fault in faults:
        _check_targets(nodes, fault)
        if fault.at_us > duration_ms * 1_000:
            text = _spell(fault) if is_command(fault) else fault.format(SYSTEM)
            raise RunError(f"{text!r} is after the end of the run at {duration_ms} ms")


def _check_targets(nodes: list[str], fault: Fault) -> None:
    if kind := find_kinds(SYSTEM).kinds.get(fault.kind):
        servers = [name for thing, name in SERVER_NAMES.items() if thing in kind.acts_on]
        if all(name in servers or name in nodes for name in kind.names(fault)):
            return
        if is_command(fault):
            raise RunError(
                f"the command {_spell(fault)!r} names an unknown node; the nodes include"
                f" {', '.join(nodes[:5])}"
            )
    # In a Service's script, `kill` and `crash` take a Pod.
    removal = offer_line(find_kinds(SYSTEM), Purpose.REMOVE_WORK)
    advice = f"; {removal.en}" if fault.kind == "crash" else ""
    raise RunError(
        f"got the fault {fault.format()!r}, expected 'crash', 'restart', 'pause' or"
        f" 'resume' for a node ({', '.join(nodes[:5])} …), or 'crash' or 'restart' for"
        f" {SCHEDULER} or {APISERVER}{advice}"
    )
