"""The parameters of a Raft run, which are checked and stored in its trace, so that the run can be
repeated.

A trace contains all parameters of its run as plain values: size, faults as lines of text, network,
timers, rules. `thaw` converts them back to `Parameters`, for example to fork the run or to show its
scenario. Systems that build on Raft have their own parameters, with the same fields and more; the
functions at the end work for all of them.
"""

import math
from collections.abc import Mapping, Sequence
from functools import lru_cache, partial
from itertools import count, islice
from numbers import Integral
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import inflect, plural
from k8sedu.limits import CLIENTS, RAFT_DURATION, SERVERS, Limit, check_numbers, shown
from k8sedu.loading.settings_classes import documents_fields, settings_class
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules
from k8sedu.raft.faults.orders import check_command
from k8sedu.raft.faults.roles import ROLES
from k8sedu.raft.situations.given import GivenServer, check_and_fill_terms
from k8sedu.raft.situations.situation import Situation
from k8sedu.sim.faults import Fault, OneOrMoreFaults, check_faults, read_faults
from k8sedu.sim.grammar import check_name
from k8sedu.sim.network import Network
from k8sedu.sim.settings import (
    Reader,
    SimulationError,
    instance,
    number,
    positive,
    read_value,
    real,
    span,
    switch,
    whole_number_rule,
)
from k8sedu.sim.settings import expect as expect  # noqa: PLC0414 (exported from here)
from k8sedu.trace import Frozen
from k8sedu.trace.scalars import DurationRange


class ClientsError(K8sEduError, ValueError):
    """The settings of clients are not valid."""


@settings_class
class Clients(NamedTuple):
    """The number of clients and their behavior.

    Attributes:
        count: Number of clients, named c1, c2 and so on.
        think_ms_min: Minimum time between an answer and the client's next request.
        think_ms_max: Maximum time between an answer and the client's next request.
        retry_ms: Time without an answer after which the client tries another server.
        reads_ratio: Share of requests that are reads.
        adds_ratio: Share of requests that add 1; these reveal retries that take effect twice.
        keys: The keys that the clients read and write.
        follower_reads: Send reads to any server. A follower asks the leader for its commit index,
            and answers once it has applied the log up to that index (thesis §6.4).

    >>> Clients(count=2).retry_ms
    200
    """

    count: int = 1  # type: ignore[assignment]  # hides a tuple method that is not used
    think_ms_min: float = 20
    think_ms_max: float = 100
    retry_ms: float = 200
    reads_ratio: float = 0.25
    adds_ratio: float = 0.25
    keys: tuple[str, ...] = ("x",)
    follower_reads: bool = False

    def checked(self) -> Clients:
        """Return this value if it is valid; otherwise raise a ClientsError."""
        CLIENTS.check("the number of clients", self.count)
        if self.count < 0:
            raise ClientsError(f"the number of clients is {self.count}, expected 0 or more.")
        if not 0 <= self.think_ms_min <= self.think_ms_max:
            raise ClientsError(
                f"think times are {self.think_ms_min} to {self.think_ms_max} ms, expected 0 <= min"
                " <= max."
            )
        if self.retry_ms <= 0:
            raise ClientsError(f"retry_ms is {self.retry_ms}, expected a positive number.")
        if (
            min(self.reads_ratio, self.adds_ratio) < 0
            or self.reads_ratio + self.adds_ratio > 1
            or not self.keys
        ):
            raise ClientsError(
                "reads_ratio and adds_ratio must be 0 or more and sum to at most 1, and there must"
                " be at least one key."
            )
        return self


@documents_fields
class Parameters(NamedTuple):
    """All parameters of a run besides its seed.

    Attributes:
        size: Number of servers.
        duration_us: Length of the run.
        faults: The planned faults.
        clients: The clients and their behavior.
        network: The delays and losses of messages.
        config: Raft's timers and switches.
        rules: The rules of Raft that are in force.
        tick_us: Length of one tick of `config`.
        disk_us: Minimum and maximum duration of a disk write.
        spares: Number of servers that run but are not members yet.
        logs: Pairs of a server and its initial log, given as the terms of the entries.
        situation: The name and the state of each member, as `Situation.lines` returns them.
    """

    size: int = 5
    duration_us: int = 3_000_000
    faults: tuple[Fault, ...] = ()
    clients: Clients = Clients(0)
    network: Network = Network()
    config: Config = Config()
    rules: Rules = ALL_RULES
    tick_us: int = 1_000
    disk_us: tuple[int, int] = (0, 0)
    spares: int = 0
    logs: tuple[tuple[str, tuple[int, ...]], ...] = ()
    situation: tuple[tuple[str, str], ...] = ()

    @property
    def names(self) -> tuple[str, ...]:
        """The servers n1 to nN, or those of the situation: first the members, then the others."""
        members = [name for name, _ in self.situation]
        numbered = (f"n{number}" for number in count(len(members) + 1))
        others = (name for name in numbered if name not in members)
        return (*members, *islice(others, max(self.size + self.spares - len(members), 0)))

    @property
    def voters(self) -> tuple[str, ...]:
        """The initial members."""
        return self.names[: self.size]

    @property
    def given(self) -> tuple[GivenServer, ...]:
        """The state in which each server starts."""
        states = {name: GivenServer(name, terms) for name, terms in self.logs}
        if self.situation:
            members = Situation(dict(self.situation), rules=self.rules).servers
            states = {server.name: server for server in members}
        return tuple(states.get(name) or GivenServer(name) for name in self.names)

    def checked(self) -> Parameters:
        """Return these parameters if they are valid.

        Raises:
            SimulationError: size, time or log lengths out of range.
            ImpossibleLogsError: no run of Raft leads to the given logs.
            FaultError: an unknown node, or a fault after the end.
        """
        parameters = READER.read_group(self)
        check_limits(parameters)
        check_size(parameters, SERVERS.most, "servers")
        parameters._check_start()
        parameters.config.checked()
        parameters.clients.checked()
        check_faults(
            parameters.faults, nodes=(*parameters.names, *ROLES), duration_us=parameters.duration_us
        )
        for fault in parameters.faults:
            check_command(fault)
        return parameters

    def _check_start(self) -> None:
        for name, terms in self.logs:
            expect(
                name in self.names,
                f"logs names the server {name!r}",
                f"one of {', '.join(self.names)}",
            )
            is_whole = all(isinstance(term, Integral) for term in terms)
            expect(is_whole, f"the log of {name} is {terms}", "whole numbers, one term per entry")
        if self.situation:
            expect(not self.logs, "got both a situation and logs", "only one of them")
            size = len(self.situation)
            expect(
                self.size == size,
                f"size is {self.size}",
                f"the situation's {plural(size, 'server')}",
            )
            clients = {f"c{number + 1}" for number in range(min(self.clients.count, CLIENTS.most))}
            for server in self.given:
                name = check_name(server.name)
                expect(name not in clients, f"a server is called {name}", "no name of a client")
        elif self.logs:
            check_and_fill_terms(self.given, rules=self.rules, outsiders=self.names[self.size :])

    def frozen(self) -> Frozen:
        """Convert to plain values, for the trace."""
        plain = freeze_parameters(self, "raft")
        return Frozen(
            {"rules_off" if name == "rules" else name: value for name, value in plain.items()}
        )

    @classmethod
    def thaw(cls, frozen: Mapping[str, Any]) -> Parameters:
        """Convert from the plain values of a trace, including one loaded from a file."""
        values = thaw_parameters(
            cls,
            {"rules" if name == "rules_off" else name: value for name, value in frozen.items()},
            "raft",
        )
        return values._replace(
            logs=tuple((name, tuple(terms)) for name, terms in values.logs),
            situation=tuple((name, line) for name, line in values.situation),
        )


# -- for all systems that build on Raft ------------------------------------------------------------

SETTINGS = (Config, Network, Rules)
"""The types of parameters that are a group of settings."""
SHARED_RULES = {
    **{kind.__name__.lower(): instance(kind) for kind in SETTINGS},
    **dict.fromkeys(
        ("size", "spares"), whole_number_rule(-math.inf)
    ),  # `check_size` knows their range
    **dict.fromkeys(("pre_vote", "check_quorum", "check"), switch),
    **dict.fromkeys(("heartbeat_ms", "duration_ms"), positive),
    **dict.fromkeys(("loss", "duplication"), real),
    "election_timeout_ms": span(positive),
    "delay_ms": span(real),
    "disk_ms": span(number()),
    "disk_us": span(whole_number_rule()),
    "tick_us": whole_number_rule(1),
}
READER = Reader(SimulationError, **SHARED_RULES, logs=instance(object))


def build_parameters[P](
    kind: type[P],
    system: str,
    *,
    duration_ms: float | None,
    faults: OneOrMoreFaults,
    clients: Any,
    disk_ms: DurationRange,
    **settings: Any,
) -> P:
    """Convert arguments to exact, checked parameters; a number of clients means clients with
    default settings.

    Raises:
        SimulationError: a value has the wrong type, or is not valid.
    """
    defaults: Any = kind()
    duration_ms = defaults.duration_us / 1000 if duration_ms is None else duration_ms
    low_ms, high_ms = span(number(), is_pair=True)("disk_ms", disk_ms)
    if not isinstance(clients, tuple):
        clients = type(defaults.clients)(whole_number_rule(-math.inf)("clients", clients))
    clients = instance(type(defaults.clients))("clients", clients)
    for name in ("count", "writers", "watchers", "keepers", "counters", "guests", "operators"):
        if isinstance(count := getattr(clients, name, 0), float):
            clients = clients._replace(**{name: whole_number_rule()(name, count)})
    duration_us = exact_us(duration_ms, "duration_ms")
    planned_faults = read_faults(faults, system)
    disk_us = (exact_us(low_ms, "disk_ms"), exact_us(high_ms, "disk_ms"))
    other_values = {name: read_value(name, value) for name, value in settings.items()}
    parameters: P = defaults._replace(
        duration_us=duration_us,
        faults=planned_faults,
        clients=clients,
        disk_us=disk_us,
        **other_values,
    ).checked()
    return parameters


def check_limits(parameters: Any) -> None:
    """Check the numbers of a run against `k8sedu.limits`.

    Raises:
        LimitError, SimulationError: a number is not finite, or the run is too long or empty.
    """
    check_numbers(**parameters._replace(faults=())._asdict())
    RAFT_DURATION.check("duration_ms", parameters.duration_us / 1000)
    positive("duration_ms", parameters.duration_us / 1000)


def check_size(parameters: Any, most: int, unit: str) -> None:
    """Check the size of a group and its spares, which together may number `most`.

    Raises:
        SimulationError: one of the two is out of range.
    """
    size = parameters.size
    spares = parameters.spares
    expect(1 <= size <= most, f"size is {size}", f"1 to {most} {unit}")
    expect(
        0 <= spares <= most - size,
        f"spares is {spares}",
        f"0 to {most - size}, because size is {size} and the limit is {most} {unit}",
    )


def check_steps(parameters: Any, limit: Limit, *, busy_clients: int | None = None) -> None:
    """Refuse a run at once if its heartbeats and requests alone would exceed the limit on steps.

    The estimate is low on purpose. The recorder stops the runs that it misses.

    Raises:
        LimitError: the run would have too many steps.
    """
    clients = parameters.clients
    followers = parameters.size - 1
    heartbeats = parameters.duration_us / (parameters.config.heartbeat_ticks * parameters.tick_us)
    if busy_clients is None:
        busy_clients = (
            clients.count if isinstance(clients, Clients) else clients.writers + clients.counters
        )
    timeout_ms = clients.retry_ms if isinstance(clients, Clients) else clients.timeout_ms
    requests = busy_clients * parameters.duration_us / 1000 / (clients.think_ms_max + timeout_ms)
    # the leader's own step, and for each follower, the message and its reply
    steps = round((heartbeats + requests) * (1 + 2 * followers))
    if steps > limit.most:
        duration = f"{shown(parameters.duration_us / 1000)} ms"
        servers = plural(parameters.size, "server")
        load = f"{busy_clients:,} {inflect(busy_clients, 'active client')}"
        raise limit.error(
            f"a run of {duration} with {servers} and {load} would have about {steps:,} steps"
            " or more"
        )


def freeze_parameters(parameters: Any, system: str) -> dict[str, Any]:
    """Convert parameters to plain values.

    `OPTIONAL_SETTINGS` are left out if they have their default, so that a new setting does not
    change the digest of a run that does not use it.
    """
    network = parameters.network
    links = tuple(
        (sender, receiver, delay_ms)
        for (sender, receiver), delay_ms in sorted(network.slow_links.items())
    )
    values = _select_stored_settings(parameters, OPTIONAL_SETTINGS.get(system, ()))
    values["faults"] = tuple(_format_fault(system, fault) for fault in parameters.faults)
    values["clients"] = Frozen(
        _select_stored_settings(parameters.clients, OPTIONAL_SETTINGS["clients"])
    )
    values["network"] = Frozen({name: getattr(network, name) for name in NETWORK}, slow_links=links)
    values["config"] = Frozen(
        _select_stored_settings(parameters.config, OPTIONAL_SETTINGS["config"])
    )
    values["rules"] = parameters.rules.off
    return values


def _select_stored_settings(settings: Any, optional: Sequence[str]) -> dict[str, Any]:
    """Return the settings to store in a trace: all but the `optional` ones with their default."""
    defaults = type(settings)()._asdict()
    return {
        name: value
        for name, value in settings._asdict().items()
        if name not in optional or value != defaults[name]
    }


OPTIONAL_SETTINGS = {
    "config": (
        "leader_stickiness",
        "pre_vote_despite_leader",
        "changes_when_written",
        "change_before_own_entry",
        "lease_reads",
        "etcd_rules",
    ),
    "clients": (
        "follower_reads",
        "operators",
        "renews_forever",
    ),
    "raft": ("situation",),
    "etcd": (
        "spares",
        "lease_checkpoints",
        "quota_bytes",
        "strict_reconfig_check",
    ),
}
"""The settings that a run stores only if they are changed, by group: servers, clients, and the
systems that build on Raft.
"""


def thaw_parameters[P](kind: type[P], plain: Mapping[str, Any], system: str) -> P:
    """Convert plain values to parameters."""
    defaults: Any = kind()
    network = dict(plain["network"])
    clients = plain["clients"]
    links = {
        (sender, receiver): delay_ms for sender, receiver, delay_ms in network.pop("slow_links")
    }
    clients_class = type(defaults.clients)
    values = dict(plain)
    values["faults"] = read_faults(map(partial(_parse_fault, system), plain["faults"]), system)
    values["clients"] = clients_class(**{**clients, "keys": tuple(clients["keys"])})
    values["network"] = Network(**network, slow_links=links)
    values["config"] = Config(**plain["config"])
    values["rules"] = Rules(tuple(plain["rules"]))
    values["disk_us"] = tuple(plain["disk_us"])
    return kind(**values)


@lru_cache(maxsize=4_096)
def _parse_fault(system: str, line: str) -> Fault:
    """Return the fault in a line. A lab reads all lines of its run again for each action."""
    return read_faults((line,), system)[0]


@lru_cache(maxsize=4_096)
def _format_fault(system: str, fault: Fault) -> str:
    return fault.format(system)


NETWORK = ("delay_ms", "loss", "duplication", "reordering")
"""The settings that apply to the whole network."""


def exact_us(value: object, name: str) -> int:
    """Convert milliseconds to microseconds.

    Raises:
        SimulationError: the value is not a number.
    """
    time_us: int = round(real(name, value) * 1000)
    return time_us
