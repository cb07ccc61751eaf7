"""Turn what a simulated cluster has recorded into a run."""

from dataclasses import replace

from k8sedu.kube.scheduler.sim.cluster import ScheduleCluster
from k8sedu.kube.scheduler.sim.inputs import Inputs
from k8sedu.kube.scheduler.sim.orders import SYSTEM
from k8sedu.kube.scheduler.sim.settings import Settings
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Frozen, Trace, freeze
from k8sedu.trace.script import LineRecord, Script
from k8sedu.workload.sim import parameters_of
from k8sedu.workload.sim.line_planner import find_kinds

LAST_STEPS = frozenset({"order", "node_restart", "node_back"})
"""The kinds of steps that are recorded after the effects of their line."""


def make_recorder(inputs: Inputs, settings: Settings, *, seed: int, frames: bool) -> Recorder:
    """Return the recorder for a run."""
    parameters = parameters_of(inputs.workload, **settings.plain(), pods=inputs.describe_pods())
    return Recorder(SYSTEM, seed=seed, parameters=parameters, frames=frames)


def end_run(cluster: ScheduleCluster, settings: Settings, source: str) -> Trace:
    """Record the last step. The parameters also describe the Pods that the script has created."""
    cluster.recording.frames.source = source
    cluster.recording.note("end", "", waiting=len(cluster.scheduler.loop.queue))
    run = cluster.recording.recorder.trace()
    parameters = run.parameters.evolve(
        **freeze(settings.plain()),
        jobs=Frozen({**run.parameters.jobs, **cluster.added_jobs}),
        pods=Frozen({**run.parameters.pods, **cluster.added_pods}),
    )
    script = cluster.script.collect_script(find_kinds(SYSTEM), settings.faults + settings.changes)
    lines = (_put_own_step_first(run, line) for line in script)
    return replace(run, parameters=parameters, script=Script(lines))


def _put_own_step_first(run: Trace, line: LineRecord) -> LineRecord:
    """A line's own step is recorded after what the line does to Pods, but stands for the line."""
    steps = sorted(line.steps, key=lambda index: run[index].kind not in LAST_STEPS)
    return line._replace(steps=tuple(steps))
