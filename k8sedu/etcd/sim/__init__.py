"""etcd in time: clusters whose members crash, get partitioned and recover, with clients that write,
watch and hold leases.

1. `simulate` runs a cluster and returns its `Trace`; `RERUNS` repeats a trace up to a step and
   changes its future
2. `member`, `world`, `waiting`, `lease_requests`, `lease_expiry`, `watching` - members;
   `clients`, `client_behavior`, `lease_keeper`, `stream` - clients
3. `frames`, `step_details`, `decision_record` - what a trace records
4. `experiments` - the cost of keep-alives
5. `replay`, `wal_recovery` - a single store, and a single log, command by command

See also `k8sedu.etcd.parameters` for the settings of a run, and `k8sedu.etcd.faults` for its
faults.

Everything below the log is `k8sedu.raft.sim`. The same seed and parameters give the same trace on
every machine.
"""

import re
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, cast

from k8sedu.errors import warn_user
from k8sedu.etcd.agreement import Agreement, Applied
from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.faults import CLIENT, FAULTS, UNANSWERED
from k8sedu.etcd.parameters import READER, Clients, Parameters, read_scenario, write_scenario
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.sim.clients import Client, Operator
from k8sedu.etcd.sim.member import Member, Wal
from k8sedu.etcd.sim.replay import run_commands
from k8sedu.etcd.sim.run_size import check_script_size
from k8sedu.etcd.sim.waiting import BASE_TIMEOUT_MS
from k8sedu.etcd.sim.wal_recovery import write_log
from k8sedu.etcd.sim.world import Cluster
from k8sedu.etcd.store.lease import CHECKPOINT_S
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Entry, Message, Snapshot
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules
from k8sedu.raft.faults.buttons import MEMBERSHIP_CHANGES
from k8sedu.raft.flat_settings import SENDS_MESSAGES, Range, change_config, change_network
from k8sedu.raft.parameters import ClientsError, build_parameters, check_steps
from k8sedu.raft.safety.checker import Checker
from k8sedu.raft.sim.driver import choose_invariants, drive
from k8sedu.raft.sim.pacing import Pacing, warn_of_vacant_roles
from k8sedu.raft.sim.processes import add_process_lines
from k8sedu.releases import ETCD
from k8sedu.sim.durations import read_duration_ms
from k8sedu.sim.faults import Fault, OneOrMoreFaults
from k8sedu.sim.network import Network, Wire
from k8sedu.sim.processes import ProcessError
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.rehearsal import Processes
from k8sedu.sim.reruns import Fork, Reruns, Resumable
from k8sedu.sim.saved_state import Accesses
from k8sedu.sim.scenario import Scenario, SimulationError
from k8sedu.sim.seeds import stream
from k8sedu.sim.settings import Need
from k8sedu.trace import Step, Trace
from k8sedu.trace.scalars import Duration, DurationRange, Integer, Number

__all__ = [
    "Clients",
    "ClientsError",
    "Parameters",
    "SimulationError",
    "rerun",
    "run_commands",
    "run_scenario",
    "scenario_of",
    "simulate",
    "write_log",
]
_LEASE_HOLDERS = frozenset({"keeper", "guest", "operator"})
"""The clients that can keep a lease alive."""


def _sends_messages(run: Trace, arguments: Mapping[str, Any]) -> bool:
    """Return whether a run uses the network. A client that only watches records no request."""
    has_clients = bool(Parameters.thaw(run.parameters).client_names)
    return has_clients or bool(SENDS_MESSAGES.is_met(run, arguments))


def _has_watch(run: Trace, _: object) -> bool:
    requests = run.where("receive_client_request")
    return any(step.detail.command.startswith("watch ") for step in requests)


# Each `Need` names some settings, the condition under which they affect a run, and the reason to
# report if they do not.
@READER.serves(
    SENDS_MESSAGES._replace(is_met=_sends_messages),
    Need(
        "min_ttl_s lease_checkpoints",
        lambda run, _: run.where("lease_grant"),
        "no lease is granted",
    ),
    Need(
        "lease_checkpoints",
        lambda run, _: run.where("propose_checkpoint"),
        f"checkpoints come every {CHECKPOINT_S} s, and no lease counts down that long under one"
        " leader",
    ),
    Need(
        "clients.ttl_s clients.keys_per_lease",
        lambda run, _: _LEASE_HOLDERS & {*Parameters.thaw(run.parameters).client_names.values()},
        "no client keeps a lease alive; add keepers=1",
    ),
    Need(
        "clients.renews_forever",
        lambda run, _: run.where("keep_alive_sent"),
        "no client keeps a lease alive; add keepers=1, or a line such as `keep 7`",
    ),
    Need(
        "clients.requires_leader clients.requests_progress",
        _has_watch,
        "no client watches a key; add watchers=1, or a line such as `watch a`",
    ),
    Need("catch_up_entries", lambda run, _: run.where("snapshot"), "no member takes a snapshot"),
    Need(
        "strict_reconfig_check",
        lambda run, _: any(line.split()[2] in MEMBERSHIP_CHANGES for line in run.parameters.faults),
        "the script has no `change` of members",
    ),
    short_ms=500,
)
def simulate(
    script: OneOrMoreFaults = (),
    *,
    size: Integer = 3,
    seed: Integer = 0,
    duration: Duration | None = None,
    processes: Processes = (),
    pre_vote: bool | None = None,
    check_quorum: bool | None = None,
    election_timeout_ms: DurationRange | None = None,
    heartbeat_ms: Duration | None = None,
    delay_ms: DurationRange | None = None,
    loss: Number | None = None,
    duplication: Number | None = None,
    duration_ms: Duration | None = None,
    faults: OneOrMoreFaults = (),
    clients: Integer | Clients = 0,
    network: Network = Network(),
    config: Config | None = None,
    rules: Rules = ALL_RULES,
    tick_us: Duration = 100_000,
    disk_ms: DurationRange = 0,
    release: str | None = None,
    min_ttl_s: Duration = 2,
    snapshot_count: Integer = 0,
    catch_up_entries: Integer = 0,
    order: Integer = 64,
    page_records: Integer = 64,
    spares: Integer = 0,
    lease_checkpoints: bool = False,
    quota_bytes: Integer = 0,
    strict_reconfig_check: bool = True,
    frames: bool = True,
    check: bool | None = None,
) -> Trace:
    """Run an etcd cluster and record everything that happens.

    >>> simulate("put a 1; crash leader; get a").where("client_reply")[-1].detail.answer
    '1'

    The members are called n1 to nN, and clients c1 to cM. A run that violates an invariant of Raft
    or etcd ends with a step of kind `violation`. The settings from `pre_vote` to `duplication` each
    change one value of `config` or `network`. `k8sedu.etcd.sim.frames` describes what a run keeps.

    Args:
        script: a text or a list of lines: faults, and commands such as `at 3s put a 1`, which get a
            client by themselves, or name one: `c2: get a`. `leader`, `follower` and `client` are
            names. A line without a time follows the previous one and its answer, and waits for a
            leader if it needs one.
        size: the number of members.
        seed: the seed of all delays and random choices.
        duration: such as "30s"; by default 10 s, or until 4 s after the script.
        processes: generator functions `(env, cluster)` that react to the run as SimPy processes;
            see `k8sedu.raft.sim.processes.Controls`. What they do becomes part of the script.
        pre_vote: whether a member asks for a PreVote before it raises its term; on by default.
        check_quorum: whether a leader steps down when it hears from no majority; on by default.
        election_timeout_ms: a range of multiples of 100, by default (1000, 2000). One number means
            up to twice as much.
        heartbeat_ms: the interval of heartbeats, by default 100; a multiple of 100, and less than
            the election timeout.
        delay_ms: the delay of a message: one time, or a range, by default (0.5, 6).
        loss: the share of messages that are lost, by default 0.
        duplication: the share of messages that arrive twice, by default 0.
        duration_ms: the duration as a number.
        faults: more lines of the script.
        clients: a number of clients that write at random, or a `Clients`.
        network: further settings of the network, as a `Network`.
        config: further settings of Raft, as a `Config`, in ticks of `tick_us`; by default
            `Config.etcd()`.
        rules: the safety rules of Raft that the members follow, as a `Rules`.
        tick_us: the length of a tick in `config`.
        disk_ms: the duration of a disk write: one time, or a range.
        release: the version, by default "3.6.6". Before 3.5.16, compaction drops a tombstone
            at the compacted revision. Before 3.5.13, a deposed leader can revoke leases.
        min_ttl_s: the shortest TTL of a lease; a shorter one is raised to it.
        snapshot_count: the number of entries between snapshots; 0 for none.
        catch_up_entries: how many entries before a snapshot stay in memory for slow followers
            (etcd: 5,000).
        order: the maximum number of children of an index node; 4 in `run_commands`.
        page_records: the number of records per page; 4 in `run_commands`.
        spares: the number of further members, which join only with a line such as
            `change n1 n2 n3 n4`.
        lease_checkpoints: whether a new leader continues to count long leases from their last
            checkpoint. Checkpoints come every 300 s, so the TTL and the run must be longer.
        quota_bytes: the size of the backend above which a member raises an alarm; 0 for no quota.
        strict_reconfig_check: whether a change of members is refused if it would cost the quorum.
        frames: whether each step keeps the state after it, which pictures need.
        check: whether every invariant is checked after every step; by default, if `frames` is set.

    Raises:
        SimulationError, FaultError, CommandError, ConfigError, ClientsError: the parameters are not
            valid.
    """
    seed = cast("int", seed)
    duration_ms = read_duration_ms(duration, cast("float | None", duration_ms))
    parameters = build_parameters(
        Parameters,
        "etcd",
        size=size,
        duration_ms=duration_ms,
        faults=faults,
        clients=clients,
        network=network,
        config=config or Config.etcd(),
        rules=rules,
        tick_us=tick_us,
        disk_ms=disk_ms,
        release=ETCD if release is None else release,
        min_ttl_s=min_ttl_s,
        snapshot_count=snapshot_count,
        catch_up_entries=catch_up_entries,
        order=order,
        page_records=page_records,
        spares=spares,
        lease_checkpoints=lease_checkpoints,
        quota_bytes=quota_bytes,
        strict_reconfig_check=strict_reconfig_check,
    )
    config = change_config(
        parameters.config,
        parameters.tick_us,
        election_timeout_ms=cast("Range | None", election_timeout_ms),
        heartbeat_ms=cast("float | None", heartbeat_ms),
        pre_vote=pre_vote,
        check_quorum=check_quorum,
    )
    network = change_network(network, delay_ms=delay_ms, loss=loss, duplication=duplication)
    parameters = parameters._replace(config=config, network=network)
    parameters = PACING.add_script(script, parameters, seed=seed, prolongs=duration_ms is None)
    _warn_of_raft_timers(parameters)
    parameters, rehearsal = add_process_lines(
        processes, PACING, parameters, seed=seed, frames=frames, check=check
    )
    trace = _run_cluster(parameters, seed=seed, frames=frames, check=check)
    warn_of_vacant_roles(trace)
    return rehearsal.mark(trace)


def scenario_of(trace: Trace, *, name: str = "scenario") -> Scenario:
    """Return the scenario of a trace, as "copy scenario" does in the laboratory.

    >>> print(scenario_of(simulate(seed=7, duration_ms=200)).format())
    system etcd
    size 3
    seed 7
    duration_ms 200
    <BLANKLINE>
    <BLANKLINE>
    """
    return write_scenario(Parameters.thaw(trace.parameters), seed=trace.seed, name=name)


def _run_cluster(
    parameters: Parameters, *, seed: int, frames: bool, check: bool | None, fork: Fork | None = None
) -> Trace:
    recorder = Recorder("etcd", seed=seed, parameters=parameters.frozen(), frames=frames)
    check_steps(parameters, recorder.step_limit)
    if frames:
        check_script_size(parameters.faults, parameters.duration_us)
    checks = frames if check is None else check
    new_world = partial(_build_cluster, parameters, recorder, seed=seed, checks=checks)
    return drive(new_world, parameters, FAULTS, fork)


def _build_cluster(
    parameters: Parameters, recorder: Recorder, *, seed: int, checks: bool
) -> Cluster:
    members = {
        name: _build_member(name, number, parameters, seed)
        for number, name in enumerate(parameters.names, start=1)
    }
    checker = None
    if checks:
        nodes = [member.node for member in members.values()]
        checker = Checker(nodes, invariants=choose_invariants(parameters.faults))
    world = Cluster(
        members,
        agreement=Agreement() if checks else None,
        snapshot_count=parameters.snapshot_count,
        is_strict=parameters.strict_reconfig_check,
        wire=Wire(parameters.network),
        seed=seed,
        recorder=recorder,
        checker=checker,
    )
    _add_clients(world, parameters)
    return world


def _add_clients(world: Cluster, parameters: Parameters) -> None:
    seed = world.seed
    for name, behavior in parameters.client_names.items():
        if name in world.people:
            continue
        world.network_rng[name] = stream(seed, "network", name)
        client_class = Operator if behavior == "operator" else Client
        generator = stream(seed, "client", name)
        world.add_client(
            client_class(name, world, parameters.clients, generator, behavior=behavior)
        )


def _build_member(name: str, number: int, parameters: Parameters, seed: int) -> Member:
    options = {
        option: getattr(parameters, option)
        for option in (
            "release",
            "order",
            "page_records",
            "min_ttl_s",
            "lease_checkpoints",
            "quota_bytes",
        )
    }
    election_ms = parameters.config.election_ticks_min * parameters.tick_us // 1000
    options["timeout_ms"] = BASE_TIMEOUT_MS + 2 * election_ms
    return Member(
        name,
        Wal(Snapshot(0, 0, parameters.voters)),
        member_id=number,
        options=options,
        catch_up_entries=parameters.catch_up_entries,
        config=parameters.config,
        rules=parameters.rules,
        generator=stream(seed, "node", name),
        tick_us=parameters.tick_us,
        disk_us=parameters.disk_us,
    )


def _warn_of_raft_timers(parameters: Parameters) -> None:
    """Warn if a `Config` that was made to change one setting has also replaced etcd's timers."""
    # The first three fields are the heartbeat interval and the limits of the election timeout.
    has_raft_timers = parameters.config[:3] == Config()[:3]
    if has_raft_timers and parameters.tick_us == Parameters().tick_us:
        warn_user(
            "This config has Raft's timers, which mean an election timeout of 15 to 30 s in etcd's"
            " ticks; to change one setting, pass it directly, as in pre_vote=False."
        )


def _margin_ms(fault: Fault) -> float:
    """Return how long a run lasts after a line; a lease of up to a minute gets time to expire."""
    grant = re.fullmatch(r"grant\s+\S+\s+([0-9]{1,2})(?:\.0+)?", fault.arguments.get("data", ""))
    ttl_s = int(grant[1]) if grant else 0
    return max(MARGIN_MS, (ttl_s + 2) * 1000) if ttl_s <= 60 else MARGIN_MS


def _awaits_answer(world: Cluster) -> bool:
    return any(isinstance(client, Operator) and client.command for client in world.people.values())


def _match_reply(world: Cluster, request: Fault) -> Callable[[Step], bool]:
    """Return a predicate that recognizes the step with the reply to a request."""
    command = request.arguments.data
    name = FAULTS.find_holders(world, request).get(CLIENT, request.arguments.node)
    client = world.people.get(name)
    if not isinstance(client, Client) or command.startswith(UNANSWERED):
        raise ProcessError(f"{command!r} gets no reply, expected a client's request; use do")
    # A client numbers its requests as it sends them, and this one is the last in its queue.
    serial = client.serial + sum(not line.startswith(UNANSWERED) for line, _ in client.todo)
    return lambda step: (
        step.kind in ("client_reply", "client_gives_up")
        and (step.actor, step.detail.command) == (name, command)
        and step.detail.serial >= serial
    )


def _add_operator(parameters: Parameters) -> Parameters:
    clients = parameters.clients
    return parameters._replace(clients=clients._replace(operators=clients.operators or 1))


def _describe_setup(parameters: Parameters) -> object:
    """Return what a script decides before the run starts; its first command adds a client."""
    return choose_invariants(parameters.faults), parameters.clients, tuple(parameters.client_names)


MARGIN_MS = 4_000
"""How long a run lasts after its last line: enough for an election with a split vote."""
PACING = Pacing(
    "etcd",
    FAULTS,
    _build_cluster,
    gap_us=250_000,
    margin_ms=_margin_ms,
    match_reply=_match_reply,
    is_busy=_awaits_answer,
    with_client=_add_operator,
    add_clients=_add_clients,
)
ACCESSES = Accesses(Entry, Message, Rules, Network, Revision, KeyValue, Applied)
RERUNS = Reruns(
    "etcd",
    Parameters.thaw,
    read_scenario,
    _run_cluster,
    Resumable(_run_cluster, ACCESSES, _describe_setup),
    margin_ms=MARGIN_MS,
    read_script=PACING.read_script,
)
rerun = RERUNS.rerun
run_scenario = RERUNS.run_scenario
