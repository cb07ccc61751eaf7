"""Run a world to its end: from time 0, or from a checkpoint near a fork. etcd uses this, too."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from k8sedu.host.gc_pauses import pause_gc
from k8sedu.raft.safety.invariants import PROMISES
from k8sedu.raft.sim.world import World
from k8sedu.sim.agenda import AFTER_ALL
from k8sedu.sim.faults import Fault
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.reruns import Fork
from k8sedu.trace import Trace


def drive(
    new_world: Callable[[], World], parameters: Any, kinds: Kinds, fork: Fork | None
) -> Trace:
    """Run the faults of these parameters, and return the trace.

    Args:
        new_world: returns the world at time 0.
        parameters: the parameters of the run.
        kinds: the faults that the world supports.
        fork: if given, the run resumes from an earlier checkpoint, and takes one at the fork.
    """
    faults = parameters.faults
    with pause_gc():
        resumed_world = None
        from_us = 0
        if fork is not None:
            resumed_world, from_us = fork.checkpoints.resume(fork.at_us, faults=faults)
        world: World = resumed_world or new_world()
        recorder = world.recorder
        if resumed_world is not None:
            recorder.parameters = parameters.frozen()
        with recorder.running(parameters.duration_us):
            if resumed_world is None:
                world.start()
            if fork is not None and fork.at_us > from_us:
                # Later faults stay out of the checkpoint, because the next fork may replace them.
                earlier = [fault for fault in faults if from_us <= fault.at_us < fork.at_us]
                schedule_faults(world, kinds, earlier)
                from_us = fork.at_us
                _take_checkpoint(world, fork, faults)
            if not world.is_over:
                remaining = [fault for fault in faults if fault.at_us >= from_us]
                schedule_faults(world, kinds, remaining)
                world.run(parameters.duration_us)
            if not world.is_over:
                world.record("end", "")
    script = world.script.collect_script(kinds, faults)
    world.clear()
    return replace(recorder.trace(), script=script)


def choose_invariants(faults: Sequence[Fault]) -> tuple[str, ...] | None:
    """Return the invariants to check: all, or only Raft's guarantees if a disk confirms writes too
    early. Such a disk violates the lemmas immediately, and the run would end before its
    consequences are visible.
    """
    return PROMISES if any(fault.kind == "unsafe_disk" for fault in faults) else None


def schedule_faults(world: World, kinds: Kinds, faults: Iterable[Fault]) -> None:
    """Schedule faults. No other event has their priority, so scheduling late changes no order."""
    run_line = partial(world.script.run, kinds, world)
    for fault in faults:
        delay_us = fault.at_us - world.now_us
        world.after(delay_us, run_line, fault, priority=AFTER_ALL)


def _take_checkpoint(world: World, fork: Fork, faults: tuple[Fault, ...]) -> None:
    """Run up to the fork, and save the world."""
    world.run(fork.at_us - 1)
    if not world.is_over:
        world.recorder.seal()
        # The numbers only order the calls, so their counter need not be restored.
        fork.checkpoints.take(world, fork.at_us, faults=faults, without=[world.numbers])
