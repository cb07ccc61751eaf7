"""One Docker host in simulated time: users start containers, ports conflict, packets travel, and
containers or the host fail and return.

The commands run one after another. Faults can crash a container or the whole host. Only Docker's
restart policy reacts to them, and it cannot start a container on another host. A restarted
container gets the lowest free IP address, which may differ from its old one.

Each hop of a packet and of its reply is a step, so that pictures can show it.

Source: `k8sedu.docker.host` and `walk`; Docker's restart policies (the first delay is 100 ms and
doubles each time up to one minute; it is reset after 10 s of running).
Left out: the time to pull an image and start a process.
"""

from collections.abc import Iterable
from pathlib import Path
from typing import cast

from k8sedu.docker.commands import PEERS, Command, commands_of_users, read
from k8sedu.docker.sim.run import Run, Setting
from k8sedu.errors import K8sEduError
from k8sedu.host.memory_guard import limit_run_memory
from k8sedu.limits import DURATION
from k8sedu.sim.durations import override_duration
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.scenario import Scenario
from k8sedu.sim.scenario import read as read_scenario
from k8sedu.sim.seeds import stream
from k8sedu.sim.settings import Need, Reader, positive, switch, whole_number_rule
from k8sedu.sim.shared_faults import request
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.scalars import Duration, Integer

__all__ = ["DockerRunError", "run_scenario", "scenario_of", "simulate"]

AFTER_MS = 2_000
"""By default, a run continues for this time after the last line of its plan."""


class DockerRunError(K8sEduError, ValueError):
    """Raised for a fault that this model does not support, or a duration of 0."""


READER = Reader(
    DockerRunError,
    **dict.fromkeys(("every_ms", "duration", "duration_ms"), positive),
    containers=whole_number_rule(),
    insist=switch,
)


@READER.serves(
    Need("containers", lambda _, given: given["commands"] is None, "commands replace it"),
    short_ms=1_000,
)
def simulate(
    commands: Iterable[str] | None = None,
    script: OneOrMoreFaults = (),
    *,
    containers: Integer | None = None,
    seed: Integer = 0,
    every_ms: Duration = 1_000,
    duration: Duration | None = None,
    faults: OneOrMoreFaults = (),
    duration_ms: Duration | None = None,
    address: str = "192.168.0.10",
    client: str = "192.168.0.7",
    subnet: str = "172.17.0.0/16",
    insist: bool = False,
    frames: bool = True,
) -> Trace:
    """Run commands on one Docker host.

    >>> trace = simulate(
    ...     ["docker run -d -p 8080:80 --name web nginx", "outside curl 192.168.0.10:8080"]
    ... )
    >>> [step.kind for step in trace][:4], trace.where("delivered")[0].detail.container
    (['boot', 'run', 'packet', 'hop'], 'web')

    Args:
        commands: in the format of `k8sedu.docker.commands`; by default, two peers of a blockchain.
        script: `crash` of a container or the `host`, `restart` of the host, and
            `request "docker …"`, a command at a specific time.
        containers: instead of commands, the number of users who each start one container at its
            usual ports.
        seed: for the users' images, the source ports of clients, and the order in which containers
            restart with their host.
        every_ms: time between two commands.
        duration: such as "10s"; by default, until two seconds after the last line.
        faults: more lines of the script.
        duration_ms: the duration as a number.
        address: IP address of the host.
        client: IP address of the outside client.
        subnet: subnet of the bridge.
        insist: whether users retry after a port conflict, each time with a port 1000 higher.
        frames: whether to store the state after each step, which pictures need.

    Raises:
        CommandError, PortError, FaultError, DockerRunError: a line is not valid or cannot be run.
    """
    seed = cast("int", seed)
    containers = cast("int | None", containers)
    if commands is None:
        commands = (
            PEERS
            if containers is None
            else commands_of_users(stream(seed, "crowd").choice, containers=containers)
        )
    requests = read_faults(
        request(line, at_ms=cast("int", every_ms) * number)
        for number, line in enumerate(commands, start=1)
    )
    plan = (*requests, *read_faults(script), *read_faults(faults))
    return _run_plan(
        plan,
        Setting(address, client, subnet, insist),
        seed=seed,
        duration_ms=override_duration(duration, duration_ms, default=None, unit="ms"),
        frames=frames,
    )


def run_scenario(scenario: Scenario | str | Path, *, frames: bool = True) -> Trace:
    """Run a scenario, given as a value or a file name.

    Raises:
        ScenarioError, FaultError, DockerRunError: a line is not valid, or Docker runs do not
            support its setting or fault.
    """
    parsed = scenario if isinstance(scenario, Scenario) else read_scenario(scenario)
    settings = READER.read(parsed.parameters)
    seed = settings.pop("seed", 0)
    duration_ms = settings.pop("duration_ms", None)
    unknown = next((name for name in settings if name not in Setting._fields), None)
    if parsed.system != "docker" or unknown is not None:
        problem = (
            f"the setting {unknown!r}"
            if parsed.system == "docker"
            else f"the system {parsed.system!r}"
        )
        raise DockerRunError(
            f"scenario {parsed.name!r}: {problem} is not supported; the system must be docker, and"
            f" the valid settings are {', '.join(Setting._fields)}, seed, duration_ms"
        )
    with limit_run_memory():
        return _run_plan(
            parsed.faults, Setting(**settings), seed=seed, duration_ms=duration_ms, frames=frames
        )


def scenario_of(trace: Trace, *, name: str = "scenario") -> Scenario:
    """Return the scenario that produces a trace, as copied by "copy scenario".

    >>> print(scenario_of(simulate(["docker run nginx"])).format().splitlines()[-1])
    at 1000 request "docker run nginx"
    """
    faults = read_faults(trace.parameters.plan)
    settings = {field: trace.parameters[field] for field in (*Setting._fields, "duration_ms")}
    return Scenario("docker", Frozen({**settings, "seed": trace.seed}), faults, name)


def _run_plan(
    plan: tuple[Fault, ...], setting: Setting, *, seed: int, duration_ms: int | None, frames: bool
) -> Trace:
    ordered = tuple(sorted(plan, key=lambda fault: fault.at_us))
    commands = [_parse_command(fault) for fault in ordered]
    last_us = max((fault.at_us for fault in ordered), default=0)
    last_ms = (last_us + 999) // 1_000  # rounded up
    total_ms = last_ms + AFTER_MS if duration_ms is None else duration_ms
    DURATION.check("duration_ms" if duration_ms else "the end of the plan", total_ms)
    parameters = {
        **setting._asdict(),
        "duration_ms": total_ms,
        "plan": tuple(fault.format() for fault in ordered),
    }
    run = Run(Recorder("docker", seed=seed, parameters=parameters, frames=frames), setting, seed)
    for fault, command in zip(ordered, commands, strict=True):
        run.env.process(run.apply_plan_line(fault, command))
    with run.scribe.recorder.running(total_ms * 1_000):
        run.env.run(until=total_ms * 1_000)
    run.scribe.note(total_ms * 1_000, "end", "host")
    return run.scribe.recorder.trace()


def _parse_command(fault: Fault) -> Command | None:
    """Return the command in a line of the plan; None for a crash or restart."""
    if fault.kind == "request" and fault.arguments.get("node") is None:
        return read(fault.arguments.data)
    if fault.kind not in {"crash", "restart"}:
        raise DockerRunError(
            f"got {fault.format()!r}, expected 'crash' or 'restart' of a container or of 'host', or"
            " a 'request'"
        )
    return None
