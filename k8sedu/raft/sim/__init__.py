"""Raft in time: whole groups with networks, disks, clocks, clients and faults, recorded as traces.

1. `simulate` runs a group and returns its `Trace`; `RERUNS` repeats a trace with a different future
2. `server`, `clients`, `world`, `initial_state` - the actors in a run; see also
   `k8sedu.raft.parameters` and `k8sedu.raft.faults` (`pacing` finds the times of lines that have
   none, and `processes` turns users' code into lines)
3. `experiments` - the measurements of the papers, repeated
4. `replicas` - a few servers in another system's simulation, such as the replicated state of a
   cluster manager

The same seed and parameters give the same trace on every machine.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from itertools import chain
from typing import cast

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Entry, Message
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules
from k8sedu.raft.algorithm.storage import Storage
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.flat_settings import SENDS_MESSAGES, Range, change_config, change_network
from k8sedu.raft.parameters import READER, Clients, Parameters, build_parameters, check_steps
from k8sedu.raft.safety.checker import Checker
from k8sedu.raft.scenario_settings import read_settings, write_settings
from k8sedu.raft.sim.clients import Client
from k8sedu.raft.sim.driver import choose_invariants, drive
from k8sedu.raft.sim.initial_state import ExamServer, assign_roles, create_disks
from k8sedu.raft.sim.pacing import Pacing, warn_of_vacant_roles
from k8sedu.raft.sim.processes import add_process_lines
from k8sedu.raft.sim.server import Server
from k8sedu.raft.sim.world import World
from k8sedu.raft.situations.situation import Situation
from k8sedu.sim.durations import read_duration_ms
from k8sedu.sim.faults import Fault, OneOrMoreFaults, each_fault
from k8sedu.sim.network import Network, Wire
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.rehearsal import Processes
from k8sedu.sim.reruns import Fork, Reruns, Resumable
from k8sedu.sim.saved_state import Accesses
from k8sedu.sim.scenario import Scenario, SimulationError
from k8sedu.sim.seeds import stream
from k8sedu.sim.settings import Need, instance
from k8sedu.trace import Step, Trace
from k8sedu.trace.scalars import Duration, DurationRange, Integer, Number

__all__ = [
    "Clients",
    "Parameters",
    "SimulationError",
    "rerun",
    "run_scenario",
    "scenario_of",
    "simulate",
]


@READER.serves(
    Need(
        "size", lambda run, given: run.parameters.size == given["size"], "situation= sets the size"
    ),
    SENDS_MESSAGES,
    short_ms=150,
)
def simulate(
    script: OneOrMoreFaults = (),
    *,
    size: Integer = 5,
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
    config: Config = Config(),
    rules: Rules = ALL_RULES,
    tick_us: Duration = 1_000,
    disk_ms: DurationRange = 0,
    spares: Integer = 0,
    logs: Mapping[str, Sequence[int]] | None = None,
    situation: Situation | str | None = None,
    frames: bool = True,
    check: bool | None = None,
) -> Trace:
    """Run a Raft group and record everything that happens.

    >>> run = simulate("at 900ms crash leader until 2s", seed=7, pre_vote=True)
    >>> run.where("crash")[0].actor == run.where("restart")[0].actor
    True

    The servers are called n1 to nN, and clients c1 to cM. A run that violates an invariant ends
    with a step of kind `violation`. The settings from `pre_vote` to `duplication` each change one
    value of `config` or `network`.

    Args:
        script: a text or a list of lines: faults, and writes such as `x=4`. `leader` and `follower`
            are names. A line without a time follows the previous one, and waits for a leader if it
            needs one.
        size: the number of servers.
        seed: the seed of all delays and random choices.
        duration: such as "5s"; by default 3 s, or until 1 s after the script.
        processes: generator functions `(env, cluster)` that react to the run as SimPy processes;
            see `k8sedu.raft.sim.processes.Controls`. What they do becomes part of the script.
        pre_vote: whether a server asks for a PreVote before it raises its term; off by default.
        check_quorum: whether a leader steps down when it hears from no majority; off by default.
        election_timeout_ms: a range, by default (150, 300). One number means up to twice as much.
        heartbeat_ms: the interval of heartbeats, by default 75; less than the election timeout.
        delay_ms: the delay of a message: one time, or a range, by default (0.5, 6).
        loss: the share of messages that are lost, by default 0.
        duplication: the share of messages that arrive twice, by default 0.
        duration_ms: the duration as a number.
        faults: more lines of the script.
        clients: a number of clients that write at random, or a `Clients`.
        network: further settings of the network, as a `Network`.
        config: further settings of the servers, as a `Config`.
        rules: the safety rules that the servers follow, as a `Rules`.
        tick_us: the length of a tick in `config`: with 1,000, its timers are in milliseconds.
        disk_ms: the duration of a disk write: one time, or a range. One write covers all requests
            that wait, and a leader sends entries while it writes them.
        spares: the number of further servers, which run but are not members until a `change`.
        logs: each server's initial log, as the terms of its entries.
        situation: a `Situation` or its text, instead of `size` and `logs`. It also gives names,
            terms, commit indexes, a leader and crashed servers.
        frames: whether each step keeps the state after it, which pictures need.
        check: whether every invariant is checked after every step; by default, if `frames` is set.

    Raises:
        SimulationError, FaultError, ConfigError, ClientsError: the parameters are not valid.
        ImpossibleLogsError: no run of Raft leads to the given logs.
    """
    seed = cast("int", seed)
    if situation is not None:
        if not isinstance(situation, Situation):
            situation = Situation(situation, rules=rules)
        size = len(situation.servers)
        faults = chain(situation.faults, each_fault(faults))
    initial_logs = instance(Mapping)("logs", logs or {})
    duration_ms = read_duration_ms(duration, cast("float | None", duration_ms))
    frozen_logs = tuple((name, tuple(terms)) for name, terms in initial_logs.items())
    parameters = build_parameters(
        Parameters,
        "raft",
        size=size,
        duration_ms=duration_ms,
        faults=faults,
        clients=clients,
        network=network,
        config=config,
        rules=rules,
        tick_us=tick_us,
        disk_ms=disk_ms,
        spares=spares,
        logs=frozen_logs,
        situation=situation.lines() if situation else (),
    )
    config = change_config(
        config,
        parameters.tick_us,
        election_timeout_ms=cast("Range | None", election_timeout_ms),
        heartbeat_ms=cast("float | None", heartbeat_ms),
        pre_vote=pre_vote,
        check_quorum=check_quorum,
    )
    network = change_network(network, delay_ms=delay_ms, loss=loss, duplication=duplication)
    parameters = parameters._replace(config=config, network=network)
    parameters = PACING.add_script(script, parameters, seed=seed, prolongs=duration_ms is None)
    parameters, rehearsal = add_process_lines(
        processes, PACING, parameters, seed=seed, frames=frames, check=check
    )
    trace = _run_simulation(parameters, seed=seed, frames=frames, check=check)
    warn_of_vacant_roles(trace)
    return rehearsal.mark(trace)


def scenario_of(trace: Trace, *, name: str = "scenario") -> Scenario:
    """Return the scenario of a trace, as "copy scenario" does in the lab.

    >>> print(scenario_of(simulate(size=3, seed=7, duration_ms=200)).format())
    system raft
    size 3
    seed 7
    duration_ms 200
    <BLANKLINE>
    <BLANKLINE>
    """
    return write_settings(Parameters.thaw(trace.parameters), "raft", seed=trace.seed, name=name)


def _run_simulation(
    parameters: Parameters, *, seed: int, frames: bool, check: bool | None, fork: Fork | None = None
) -> Trace:
    recorder = Recorder("raft", seed=seed, parameters=parameters.frozen(), frames=frames)
    check_steps(parameters, recorder.step_limit)
    checks = frames if check is None else check
    new_world = partial(_create_world, parameters, recorder, seed=seed, checks=checks)
    return drive(new_world, parameters, FAULTS, fork)


def _create_world(parameters: Parameters, recorder: Recorder, *, seed: int, checks: bool) -> World:
    initial_states = parameters.given
    servers = {
        name: _create_server(name, storage, parameters, seed)
        for name, storage in create_disks(initial_states, parameters.voters).items()
    }
    assign_roles(servers, initial_states)
    checker = None
    if checks:
        nodes = [server.node for server in servers.values()]
        checker = Checker(nodes, invariants=choose_invariants(parameters.faults))
    for name in (state.name for state in initial_states if state.is_down):
        servers[name].crash()
        if checker is not None:
            checker.record_crash(name)
    world = World(
        servers, wire=Wire(parameters.network), seed=seed, recorder=recorder, checker=checker
    )
    for number in range(1, parameters.clients.count + 1):
        name = f"c{number}"
        world.clients[name] = Client(name, world, parameters.clients, stream(seed, "client", name))
        world.network_rng[name] = stream(seed, "network", name)
    return world


def _create_server(name: str, storage: Storage, parameters: Parameters, seed: int) -> Server:
    generator = stream(seed, "node", name)
    server_class = ExamServer if parameters.situation else Server
    return server_class(
        name,
        storage,
        config=parameters.config,
        rules=parameters.rules,
        generator=generator,
        tick_us=parameters.tick_us,
        disk_us=parameters.disk_us,
    )


def _match_reply(_: World, request: Fault) -> Callable[[Step], bool]:
    """Return the test for the step that ends a request.

    A write in a script has no client, so it ends when its leader commits it, or cannot.
    """
    request_step: Step | None = None

    def ends_request(step: Step) -> bool:
        nonlocal request_step
        if request_step is None:
            if step.kind != "client_request" or "accepted" not in step.detail:
                return False
            if step.detail.command != request.arguments.data:
                return False
            request_step = step
            return not step.detail.accepted
        if step.actor != request_step.actor:
            return False
        if step.kind == "commit":
            return bool(step.detail["index"] >= request_step.detail["index"])
        return step.kind in ("become_follower", "crash")

    return ends_request


ACCESSES = Accesses(Entry, Message, Rules, Network)
MARGIN_MS = 1_000
"""How long a run lasts after its last line: enough for an election with split votes."""
PACING = Pacing(
    "raft",
    FAULTS,
    _create_world,
    gap_us=100_000,
    margin_ms=lambda _: MARGIN_MS,
    match_reply=_match_reply,
)
RERUNS = Reruns(
    "raft",
    Parameters.thaw,
    partial(read_settings, kind=Parameters, system="raft"),
    _run_simulation,
    Resumable(_run_simulation, ACCESSES, lambda parameters: choose_invariants(parameters.faults)),
    margin_ms=MARGIN_MS,
    read_script=PACING.read_script,
)
rerun = RERUNS.rerun
run_scenario = RERUNS.run_scenario
