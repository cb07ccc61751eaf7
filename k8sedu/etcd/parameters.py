"""The parameters of a cluster's run, which are checked and stored in its trace, so that the run can
be repeated.
"""

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.etcd.faults import CLIENT, FAULTS, check_line
from k8sedu.etcd.releases import Release
from k8sedu.etcd.watch_options import WatchOptions
from k8sedu.limits import CLIENTS, KEYS
from k8sedu.loading.settings_classes import documents_fields, settings_class
from k8sedu.raft.algorithm.config import ETCD_CONFIG, Config
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules
from k8sedu.raft.faults.roles import ROLES
from k8sedu.raft.parameters import (
    SHARED_RULES,
    ClientsError,
    check_limits,
    check_size,
    freeze_parameters,
    thaw_parameters,
)
from k8sedu.raft.scenario_settings import read_settings, write_settings
from k8sedu.releases import ETCD
from k8sedu.sim.faults import Fault, FaultError, check_faults
from k8sedu.sim.network import Network
from k8sedu.sim.pins import drop_pins, unpin_scenario
from k8sedu.sim.scenario import Scenario
from k8sedu.sim.settings import (
    Reader,
    SimulationError,
    instance,
    switch,
    whole_number_rule,
)
from k8sedu.trace import Frozen

MEMBERS_MAX = 9
_MEMBER = re.compile(r"n[0-9]+")
BEHAVIORS = ("writer", "watcher", "keeper", "counter", "guest", "operator")
"""The behaviors of clients."""
KEEP_ALIVE_RETRY_MS = 500
"""Time after which an unconfirmed KeepAlive is repeated."""
FIRST_ANSWER_S = 5
"""How long a client waits for the answer to its first KeepAlive, which contains the TTL."""
CLIENT_FAULTS = (
    "crash",
    "restart",
    "pause",
    "resume",
    "partition",
    "block",
    "drop_next",
    "reconnect",
)
"""The faults that can name a client, besides requests."""
READER = Reader(
    SimulationError,
    **SHARED_RULES,
    **dict.fromkeys(("quota_bytes", "snapshot_count", "catch_up_entries"), whole_number_rule()),
    **dict.fromkeys(("order", "page_records"), whole_number_rule(3)),
    **dict.fromkeys(("lease_checkpoints", "strict_reconfig_check"), switch),
    min_ttl_s=whole_number_rule(1),
    release=instance(str),
)


@settings_class
class Clients(NamedTuple):
    """The number of clients of each behavior, named c1, c2, … in the order of these fields, and
    their settings.

    Attributes:
        writers: Clients that put, delete and read keys.
        watchers: Clients that watch everything under `prefix`, and switch to another member if the
            current one fails.
        keepers: Clients that hold a lease with their own keys, and keep it alive.
        counters: Clients that read a number, and write the next one if it has not changed:
            optimistic concurrency.
        guests: Clients that only run the commands in the scenario.
        think_ms_min: Minimum time between an answer and the client's next request.
        think_ms_max: Maximum time between an answer and the client's next request.
        timeout_ms: Time without an answer after which a client gives up and switches to another
            member.
        ping_ms: Interval at which watchers check their connection.
        reads_ratio: Share of a writer's requests that are reads.
        deletes_ratio: Share of a writer's requests that are deletions.
        txns_ratio: Share of a writer's requests that are transactions.
        keys: The keys that the writers use.
        prefix: The prefix of the keys that watchers watch; empty for all keys.
        ttl_s: TTL of a keeper's lease, in seconds.
        keys_per_lease: Number of keys that a keeper attaches to its lease.
        retries: Whether a client sends a request again after a timeout. The request can then take
            effect twice.
        operators: Guests that avoid crashed members and do not pause between commands. A script
            with a line such as `put a 1` gets one by itself.
        renews_forever: Whether a client renews a lease until etcd says that it is gone. By default,
            it gives up after a whole TTL without an answer, as etcd's own client does.
        requires_leader: Whether watches move away from a member that has no leader, as with
            `WithRequireLeader`. By default they stay, and receive nothing while it is cut off.
        requests_progress: Whether each ping also asks for the progress of the watches, as
            `RequestProgress` does. By default, a watch resumes after its last event, and is
            canceled if that revision has been compacted.

    >>> Clients(writers=2, watchers=1).names
    {'c1': 'writer', 'c2': 'writer', 'c3': 'watcher'}
    """

    writers: int = 0
    watchers: int = 0
    keepers: int = 0
    counters: int = 0
    guests: int = 0
    think_ms_min: float = 100
    think_ms_max: float = 600
    timeout_ms: float = 2_000
    ping_ms: float = 1_000
    reads_ratio: float = 0.25
    deletes_ratio: float = 0.15
    txns_ratio: float = 0.1
    keys: tuple[str, ...] = ("a", "b", "c")
    prefix: str = ""
    ttl_s: int = 3
    keys_per_lease: int = 1
    retries: bool = False
    operators: int = 0
    renews_forever: bool = False
    requires_leader: bool = False
    requests_progress: bool = False

    @property
    def names(self) -> dict[str, str]:
        """Every client with its behavior."""
        behaviors = [name for name in BEHAVIORS for _ in range(getattr(self, f"{name}s"))]
        return {f"c{number}": behavior for number, behavior in enumerate(behaviors, start=1)}

    def checked(self) -> Clients:
        """Return this value if it is valid; otherwise raise a ClientsError."""
        for name in (*(f"{behavior}s" for behavior in BEHAVIORS), "keys_per_lease"):
            if getattr(self, name) < 0:
                raise ClientsError(f"{name} is {getattr(self, name)}, expected 0 or more.")
        CLIENTS.check("the number of clients", sum(getattr(self, f"{name}s") for name in BEHAVIORS))
        KEYS.check("keys_per_lease", self.keys_per_lease)
        if not 0 < self.think_ms_min <= self.think_ms_max:
            raise ClientsError(
                f"think times are {self.think_ms_min} to {self.think_ms_max} ms, expected 0 < min"
                " <= max."
            )
        if min(self.timeout_ms, self.ping_ms) <= 0 or self.ttl_s < 1:
            raise ClientsError("timeout_ms and ping_ms must be positive, and ttl_s at least 1.")
        if self.keepers and self.ttl_s % 1:
            raise ClientsError(f"ttl_s is {self.ttl_s}, expected a whole number of seconds.")
        for name in WatchOptions._fields:
            if getattr(self, name) not in (False, True):
                raise ClientsError(
                    f"{name} is {getattr(self, name)!r:.40}, expected True or False."
                )
        ratios = (self.reads_ratio, self.deletes_ratio, self.txns_ratio)
        if min(ratios) < 0 or sum(ratios) > 1 or not self.keys:
            raise ClientsError(
                "the ratios must be 0 or more and sum to at most 1, and there must be at least one"
                " key."
            )
        return self


@documents_fields
class Parameters(NamedTuple):
    """All parameters of a run besides its seed.

    Attributes:
        size: Number of members.
        duration_us: Length of the run.
        faults: The planned faults.
        clients: The clients and their behavior.
        network: The delays and losses of messages.
        config: Raft's timers and switches.
        rules: The rules of Raft that are in force.
        tick_us: Length of one tick of `config`.
        disk_us: Minimum and maximum duration of a disk write.
        release: The etcd release to simulate.
        min_ttl_s: Minimum TTL of a lease, in seconds.
        snapshot_count: Number of entries between two snapshots; 0 for no snapshots.
        catch_up_entries: Number of entries before a snapshot that stay in memory for slow
            followers.
        order: Order of the B-tree that indexes the keys.
        page_records: Number of records that fit in one page of the B+ tree.
        spares: Members that run but do not belong to the cluster until a `change` adds them.
        lease_checkpoints: Store the remaining time of long leases every five minutes, so that a new
            leader continues the countdown (`--experimental-enable-lease-checkpoint`).
        quota_bytes: Size of the database that raises the alarm NOSPACE; 0 for no limit.
        strict_reconfig_check: Refuse membership changes that endanger the majority.
    """

    size: int = 3
    duration_us: int = 10_000_000
    faults: tuple[Fault, ...] = ()
    clients: Clients = Clients()
    network: Network = Network()
    config: Config = ETCD_CONFIG
    rules: Rules = ALL_RULES
    tick_us: int = 100_000
    disk_us: tuple[int, int] = (0, 0)
    release: str = ETCD
    min_ttl_s: int = 2
    snapshot_count: int = 0
    catch_up_entries: int = 0
    order: int = 64
    page_records: int = 64
    spares: int = 0
    lease_checkpoints: bool = False
    quota_bytes: int = 0
    strict_reconfig_check: bool = True

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the members, n1 to nN: first those of the cluster, then the spares."""
        return tuple(f"n{number}" for number in range(1, self.size + self.spares + 1))

    @property
    def voters(self) -> tuple[str, ...]:
        """The initial members."""
        return self.names[: self.size]

    @property
    def client_names(self) -> dict[str, str]:
        """Every client with its behavior: those of `clients`, then those that the script names."""
        names = self.clients.names
        senders = {fault.arguments["node"] for fault in self.faults if fault.kind == "request"}
        # A request's node is a new client unless it is a member, a role or the script's own client.
        for name in sorted(senders - {None, CLIENT, *ROLES}):
            if not _MEMBER.fullmatch(name):
                names.setdefault(name, "operator")
        return names

    def checked(self) -> Parameters:
        """Return these parameters if they are valid, with a client if their script needs one.

        Raises:
            SimulationError: a number out of range.
            FaultError, CommandError: an unknown name, a fault after the end, or an invalid request.
        """
        if not self.clients.operators and any(map(_needs_operator, self.faults)):
            return self._replace(clients=self.clients._replace(operators=1)).checked()
        parsed = READER.read_group(self)
        check_limits(parsed)
        check_size(parsed, MEMBERS_MAX, "members")
        Release.parse(parsed.release)
        parsed.config.checked()
        parsed.clients.checked()
        clients = tuple(parsed.client_names)
        CLIENTS.check("the number of clients", len(clients))
        if parsed.clients.operators:
            clients += (CLIENT,)
        members = parsed.names
        # The cached `_check_fault` does not know the duration, so late faults are reported here.
        late = (fault for fault in parsed.faults if fault.at_us > parsed.duration_us)
        check_faults(
            late, nodes=(*members, *clients), duration_us=parsed.duration_us, system="etcd"
        )
        for fault in parsed.faults:
            _check_fault(fault, members, clients)
        return parsed

    def frozen(self) -> Frozen:
        """Convert to plain values, for the trace."""
        return Frozen(freeze_parameters(self, "etcd"))

    @classmethod
    def thaw(cls, frozen: Mapping[str, Any]) -> Parameters:
        """Convert from the plain values of a trace, including one loaded from a file."""
        clients = {**frozen["clients"], **WatchOptions.of(frozen)._asdict()}
        values = drop_pins(frozen).evolve(clients=clients)
        return thaw_parameters(cls, values, "etcd")


def read_scenario(scenario: Scenario) -> tuple[Parameters, int]:
    """Return the parameters and the seed of a scenario.

    Raises:
        SimulationError: the scenario is for a different system, or has an unknown setting.
    """
    return read_settings(unpin_scenario(scenario), Parameters, "etcd")


def write_scenario(parameters: Parameters, *, seed: int, name: str = "scenario") -> Scenario:
    """Return the scenario that `read_scenario` converts to these parameters and this seed."""
    return write_settings(parameters, "etcd", seed=seed, name=name)


@lru_cache(maxsize=4_096)
def _needs_operator(fault: Fault) -> bool:
    return CLIENT in fault.names("etcd")


@lru_cache(maxsize=4_096)  # a lab checks its whole plan again for each action
def _check_fault(fault: Fault, members: tuple[str, ...], clients: tuple[str, ...]) -> None:
    check_faults(
        [fault], nodes=(*members, *clients, *ROLES), duration_us=fault.at_us, system="etcd"
    )
    named_clients = [name for name in fault.names("etcd") if name in clients]
    if fault.kind == "request":
        check_line(fault, clients=clients)
        verb, _, member = fault.arguments["data"].partition(" ")
        if verb == "use" and member not in (*members, *ROLES):
            raise FaultError(
                f"{fault.arguments['data']!r} names no member, expected one of"
                f" {', '.join((*members, *ROLES))}"
            )
    elif named_clients and fault.kind not in CLIENT_FAULTS:
        raise FaultError(
            f"{fault.format('etcd')!r} names the client {named_clients[0]!r}, expected a member:"
            f" {', '.join(members)}"
        )
    elif fault.kind not in FAULTS.kinds:
        raise FaultError(
            f"{fault.format()!r} is not a cluster fault, expected one of {', '.join(FAULTS.kinds)}"
        )
