"""Swarm in simulated time: a workload under classic Swarm or swarm mode, and services that are
updated while managers and nodes fail.

1. `simulate`: runs a workload, in the same format as for all cluster managers of this course
2. `classic`: a stateless manager, and users who retry
3. `orders`, `simulate_services`: runs services with user commands: update, roll back, scale,
   drain
4. `services`, `agents`, `ledger`: the managers on Raft, the nodes, and the recording of the run

Source: docker-archive/classicswarm and moby/swarmkit; each file names its part.
"""

from collections.abc import Iterable
from typing import Any, cast

from k8sedu.limits import MACHINES
from k8sedu.sim.durations import override_duration
from k8sedu.sim.faults import OneOrMoreFaults, read_faults
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.settings import (
    Need,
    Reader,
    choice,
    instance,
    number,
    positive,
    switch,
    whole_number_rule,
)
from k8sedu.swarm.errors import SwarmError
from k8sedu.swarm.mode.service import Restart, Service, Spec
from k8sedu.swarm.sim import classic, services
from k8sedu.swarm.sim.orders import Order, create, drain, rollback, scale, update
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.scalars import Amount, Duration, Integer
from k8sedu.workload.arrivals import make_default
from k8sedu.workload.jobs import Job, Machine, Workload, check_run
from k8sedu.workload.resources import Resources
from k8sedu.workload.sim import parameters_of
from k8sedu.workload.sim.reruns import split_arguments

__all__ = [
    "Order",
    "SwarmError",
    "create",
    "drain",
    "fleet",
    "rollback",
    "scale",
    "simulate",
    "simulate_services",
    "update",
]


def _read_nodes(name: str, nodes: Any) -> Any:
    if isinstance(nodes, str) or not isinstance(nodes, Iterable):
        return whole_number_rule(1)(name, nodes)
    return tuple(instance(Machine)(name, machine) for machine in nodes)


READER = Reader(
    SwarmError,
    **dict.fromkeys(("duration", "duration_ms", "retry_every_ms", "tick_ms"), positive),
    **dict.fromkeys(("detect_ms", "refresh_ms", "prepare_ms", "start_ms"), number()),
    **dict.fromkeys(("removes_finished", "tells_states"), switch),
    mode=choice(("classic", "swarm")),
    managers=whole_number_rule(1),
    nodes=_read_nodes,
)


@READER.serves(
    Need(
        "strategy reschedule",
        lambda _, arguments: arguments["mode"] == "classic",
        "it is for classic Swarm",
    ),
    more=dict.fromkeys((*classic.SETTINGS, *services.SETTINGS)),
    short_ms=1_000,
)
def simulate(
    workload: Workload | OneOrMoreFaults | None = None,
    script: OneOrMoreFaults = (),
    *,
    seed: Integer = 0,
    duration: Duration | None = None,
    duration_ms: Duration = 30_000,
    faults: OneOrMoreFaults = (),
    mode: str = "classic",
    strategy: str = "spread",
    reschedule: str = "",
    frames: bool = True,
    **settings: Any,
) -> Trace:
    """Run a workload under Swarm.

    >>> trace = simulate(seed=5, duration="10s", strategy="binpack")
    >>> trace.system, len(trace.where("place")) > 10
    ('swarm', True)

    Args:
        workload: machines and jobs. Without it, the script may come first, and the seed generates
            them.
        script: crashes and restarts of machines by name, of `manager` (classic), or of `manager-1`,
            `manager-2`, … (swarm mode).
        seed: the seed for all random choices.
        duration: such as "10s"; by default 30 s.
        duration_ms: the duration as a number.
        faults: more lines of the script.
        mode: "classic", or "swarm" for swarm mode, where each job becomes a service.
        strategy: "spread", "binpack" or "random"; swarm mode always spreads.
        reschedule: "" (the default of classic Swarm) or "on-node-failure".
        frames: whether to keep the state after each step, for pictures.
        settings: see `classic.SETTINGS` and `services.SETTINGS`.

    Raises:
        SwarmError, FaultError: see the classes.
    """
    seed = cast("int", seed)
    workload, lines = split_arguments(workload, script)
    duration_ms = cast("int", override_duration(duration, duration_ms, default=30_000, unit="ms"))
    check_run(workload, duration_ms=duration_ms)
    if workload is None:
        workload = make_default(seed)
    planned_faults = read_faults(lines) + read_faults(faults)
    common = {
        "duration_ms": duration_ms,
        "mode": mode,
        "faults": tuple(fault.format() for fault in planned_faults),
    }
    if mode == "classic":
        all_settings = classic.settings(strategy=strategy, reschedule=reschedule, **settings)
        recorder = Recorder(
            "swarm",
            seed=seed,
            parameters=parameters_of(workload, **common, **all_settings),
            frames=frames,
        )
        return classic.run(workload, recorder, all_settings, planned_faults, duration_ms)
    all_settings = services.settings(**settings)
    recorder = Recorder(
        "swarm",
        seed=seed,
        parameters=parameters_of(workload, **common, **all_settings),
        frames=frames,
    )
    orders = [
        Order(job.arrival_ms, "create", job.name, service=_convert_to_service(job))
        for job in workload.jobs
    ]
    jobs = {job.name: job for job in workload.jobs}
    return services.run(
        services.World(workload.machines, jobs, recorder, all_settings),
        orders,
        planned_faults,
        duration_ms=duration_ms,
    )


@READER.serves(more=dict.fromkeys(services.SETTINGS), short_ms=1_000)
def simulate_services(
    wished: Iterable[Service] = (),
    script: OneOrMoreFaults = (),
    *,
    nodes: Integer | Iterable[Machine] = 4,
    orders: Iterable[Order] = (),
    seed: Integer = 0,
    duration: Duration | None = None,
    duration_ms: Duration = 60_000,
    faults: OneOrMoreFaults = (),
    frames: bool = True,
    **settings: Any,
) -> Trace:
    """Run services in swarm mode, with commands to the managers while they run.

    >>> web = Service("web", Spec("web:1", cpu_millicores=500), replicas=3)
    >>> trace = simulate_services([web], orders=[update("web", image="web:2", at_ms=20_000)])
    >>> [step.detail.status for step in trace.where("update_status")]
    ['updating', 'completed']

    Args:
        wished: the initial services, created after one second.
        script: crashes and restarts of nodes (`n1`, …) and managers (`manager-1`, …).
        nodes: the number of nodes, or the machines themselves.
        seed: the seed for all random choices.
        duration: such as "50s"; by default one minute.
        duration_ms: the duration as a number.
        faults: more lines of the script.
        frames: whether to keep the state after each step, for pictures.
        orders: made with `update`, `rollback`, `scale`, `drain` and `create`.
        settings: see `services.SETTINGS`.

    Raises:
        SwarmError, FaultError: see the classes.
    """
    nodes = cast("int | Iterable[Machine]", nodes)
    machines = fleet(nodes) if isinstance(nodes, int) else tuple(nodes)
    plan = sorted(
        [*(create(service, at_ms=1_000) for service in wished), *orders],
        key=lambda order: order.at_ms,
    )
    duration_ms = cast("int", override_duration(duration, duration_ms, default=60_000, unit="ms"))
    planned_faults = read_faults(script) + read_faults(faults)
    all_settings = services.settings(**{"tells_states": True, **settings})
    jobs = services.jobs_of(plan, machines)
    common = {
        "duration_ms": duration_ms,
        "mode": "swarm",
        "faults": tuple(fault.format() for fault in planned_faults),
    }
    commands = tuple(order.text for order in plan)
    workload = Workload(machines, tuple(jobs.values()))
    check_run(workload, duration_ms=duration_ms)
    recorder = Recorder(
        "swarm",
        seed=cast("int", seed),
        parameters=parameters_of(workload, **common, **all_settings, orders=commands),
        frames=frames,
    )
    return services.run(
        services.World(machines, jobs, recorder, all_settings),
        plan,
        planned_faults,
        duration_ms=duration_ms,
    )


def fleet(
    count: int, *, cpu: Amount = "4", memory: Amount = "8Gi", zones: int = 2
) -> tuple[Machine, ...]:
    """Return `count` identical nodes n1, n2, … in `zones` zones.

    >>> [machine.attributes.zone for machine in fleet(3)]
    ['a', 'b', 'a']
    """
    MACHINES.check("the number of nodes", count)
    zone_names = [chr(ord("a") + number % zones) for number in range(count)]
    return tuple(
        Machine(
            f"n{number + 1}", Resources.of(cpu=cpu, memory=memory), Frozen(zone=zone_names[number])
        )
        for number in range(count)
    )


def _convert_to_service(job: Job) -> Service:
    """Convert a job to a service whose finished tasks are not restarted."""
    spec = Spec(
        job.name,
        job.request.cpu_millicores,
        job.request.memory_bytes,
        constraints=tuple(f"node.labels.{key}=={value}" for key, value in job.constraints.items()),
        runs_ms=job.duration_ms,
    )
    restart = Restart() if job.duration_ms is None else Restart(condition="on-failure")
    return Service(job.name, spec, replicas=job.tasks, restart=restart)
