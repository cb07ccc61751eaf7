"""Run a cell from its start, or from a checkpoint of an earlier run (`k8sedu.sim.checkpoints`)."""

from array import array
from copy import copy
from dataclasses import replace

from k8sedu.borg.cluster_state.jobs import BorgJob, Requirement, Task
from k8sedu.borg.job_lines import list_submitted_jobs
from k8sedu.borg.sim.own_scorer import OwnScorer
from k8sedu.borg.sim.run_size import check_size
from k8sedu.borg.sim.settings import Settings
from k8sedu.borg.sim.world import World
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.raft.algorithm.messages import Entry, Message
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.network import Network
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.reruns import Fork
from k8sedu.sim.saved_state import Access, Accesses
from k8sedu.trace import Trace
from k8sedu.workload.jobs import Job, Machine, Workload
from k8sedu.workload.resources import Resources
from k8sedu.workload.sim import parameters_of

ACCESSES = Accesses(
    *(Entry, Message, Network, Kinds, Settings, OwnScorer),
    *(Job, Machine, Resources, BorgJob, Requirement, Task),
)
PASS_CHECK_US = 100_000
"""How often a checkpoint that has to wait for the end of a pass tries again."""


def _restore_array(numbers: array[int], saved_numbers: array[int]) -> None:
    numbers[:] = saved_numbers


ACCESSES[array] = (Access(copy, _restore_array, has_parts=False),)


def make_recorder(workload: Workload, settings: Settings, *, seed: int, frames: bool) -> Recorder:
    """Return the recorder for a run, unless the run is too large."""
    # Views look up every job in the parameters, including those of the script.
    jobs = workload.jobs + list_submitted_jobs(settings.faults)
    parameters = parameters_of(workload._replace(jobs=jobs), **settings.plain())
    recorder = Recorder("borg", seed=seed, parameters=parameters, frames=frames)
    check_size(workload, settings, recorder)
    return recorder


def drive(
    workload: Workload, settings: Settings, *, seed: int, frames: bool, fork: Fork | None = None
) -> Trace:
    """Simulate a run. A fork resumes from a checkpoint, and takes one for the next fork."""
    recorder = make_recorder(workload, settings, seed=seed, frames=frames)
    parameters = recorder.parameters
    with pause_gc():
        resumed_world = None
        if fork is not None:
            resumed_world, _ = fork.checkpoints.resume(fork.at_us, faults=settings.faults)
        world: World = resumed_world or World(workload, settings, recorder, seed=seed)
        world.settings = settings
        recorder = world.scribe.recorder
        recorder.parameters = parameters
        with recorder.running(settings.duration_ms * 1_000, lambda: world.env.now):
            if fork is not None:
                _take_checkpoint(world, fork)
            world.run()
    trace = replace(recorder.trace(), script=world.collect_script())
    if fork is not None:
        world.scheduler_process.abandon_pass()
    return trace


def _take_checkpoint(world: World, fork: Fork) -> None:
    world.run_until(fork.at_us)
    # A pass of the scheduler is a generator, to whose middle no checkpoint can return.
    while world.scheduler_process.is_in_pass:
        if world.now_us + PASS_CHECK_US >= world.settings.duration_ms * 1_000:
            return
        world.run_until(world.now_us + PASS_CHECK_US)
    world.scribe.recorder.seal()
    # SimPy's counter of events only has to increase.
    counters = [world.env._eid]
    fork.checkpoints.take(world, world.now_us, faults=world.settings.faults, without=counters)
