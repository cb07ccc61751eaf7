"""A timed simulation of any protocol: messages take time, timers keep time, and faults happen.

A search looks for the one unlucky run. A simulation shows an ordinary run, or the one that you
describe with faults. Handlers take no time.
"""

from dataclasses import replace
from functools import partial
from typing import cast

from k8sedu.language import Words
from k8sedu.limits import DURATION
from k8sedu.protocol.errors import BrokenError
from k8sedu.protocol.examples.catalog import system_of
from k8sedu.protocol.faults import FAULTS
from k8sedu.protocol.rules import check
from k8sedu.protocol.sim.recording import Recording
from k8sedu.protocol.sim.world import World
from k8sedu.protocol.system import System
from k8sedu.sim.durations import override_duration
from k8sedu.sim.faults import Fault, FaultError, OneOrMoreFaults, read_faults
from k8sedu.sim.network import Network
from k8sedu.sim.settings import Reader, SimulationError, expect, instance, positive
from k8sedu.trace import Trace
from k8sedu.trace.scalars import Duration, Integer

READER = Reader(SimulationError, duration=positive, duration_ms=positive, network=instance(Network))


@READER.serves(short_ms=150)
def simulate(
    system: System | str,
    script: OneOrMoreFaults = (),
    *,
    seed: Integer = 0,
    duration: Duration | None = None,
    duration_ms: Duration = 3_000,
    faults: OneOrMoreFaults = (),
    network: Network | None = None,
    title: str | Words = "",
) -> Trace:
    """Run a protocol in simulated time. The run ends early if it violates an invariant.

    Args:
        system: the nodes and their rules, or the name of an example such as "two_phase".
        script: lines such as "at 900ms crash n1", as for Raft.
        seed: selects one of the possible runs.
        duration: such as "5s"; by default 3 s.
        duration_ms: the duration as a number.
        faults: more lines of the script.
        network: the delay, loss and duplication of messages.
        title: the title of the animation.

    >>> run = simulate("bully", "at 500ms crash n4")
    >>> run[-1].frame.nodes.n1.variables.leader
    'n3'

    Raises:
        SimulationError, FaultError: a setting or a fault is not valid.
    """
    seed = cast("int", seed)
    system = system_of(system)
    expect(isinstance(seed, int), f"seed is {seed!r}", "a whole number")
    duration_ms = cast("float", override_duration(duration, duration_ms, default=3_000, unit="ms"))
    DURATION.check("duration_ms", duration_ms)
    until_us = round(duration_ms * 1000)
    plan = read_faults(script, "protocol") + read_faults(faults, "protocol")
    for fault in plan:
        _check_fault(fault, system, until_us)
    lines = tuple(fault.format("protocol") for fault in plan)
    recording = Recording(
        system, title=title, seed=seed, is_timed=True, faults=lines, source="\n".join(lines)
    )
    network = network or Network()
    world = World(recording, replace(network, reordering=False) if system.fifo else network, seed)
    with recording.recorder.running(until_us):
        _run_world(world, plan, until_us)
    return replace(recording.recorder.trace(), script=world.script.collect_script(FAULTS, plan))


def _check_fault(fault: Fault, system: System, until_us: int) -> None:
    line = fault.format("protocol")
    if fault.at_us > until_us:
        raise FaultError(f"{line!r} is after the end of the run ({until_us / 1000:g} ms)")
    for name in FAULTS[fault.kind].names(fault):
        if name not in system.names:
            node_names = ", ".join(system.names)
            raise FaultError(f"{line!r} names node {name!r}, expected one of {node_names}")
    arguments = fault.arguments
    event_name = arguments.get("timer") or arguments.get("message_kind")
    node = arguments.get("node") or arguments.get("receiver", "")
    if event_name and not hasattr(system.node(node), f"on_{event_name}"):
        raise FaultError(f"{line!r} names {event_name!r}, but {node} has no method on_{event_name}")


def _run_world(world: World, plan: tuple[Fault, ...], until_us: int) -> None:
    """Run until a time, and then note which progress condition is not met."""
    # The nodes may send a message when they start, so `drop_next` at time 0 comes before that.
    early_faults = [fault for fault in plan if fault.at_us == 0 and fault.kind == "drop_next"]
    for fault in early_faults:
        world.script.run(FAULTS, world, fault)
    world.after(0, world.happen)
    for fault in plan:
        if fault not in early_faults:
            world.agenda.after(fault.at_us, partial(world.script.run, FAULTS, world), fault)
    world.agenda.run(until_us)
    if world.recording.violation is not None:
        return
    unmet: tuple[str, ...] = ()
    try:
        check(world.recording.system.eventually, world.recording.run, "progress")
    except BrokenError as error:
        unmet = tuple(error.violation.rule)
    world.record("end", "", unmet=unmet)
