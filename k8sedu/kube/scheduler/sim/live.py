"""The simulation behind a lab. It gives the same runs as `simulate`, but resumes from checkpoints.

It also keeps *samples* of the cluster. A step is not enough for a preview, because its frame lacks
the manifests, and some changes have no step, such as the taint that follows a cordon.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pkgutil import resolve_name
from typing import Any, cast

from k8sedu.host.gc_pauses import pause_gc
from k8sedu.kube.scheduler.frames import RunFrame
from k8sedu.kube.scheduler.samples import Sample
from k8sedu.kube.scheduler.sim.cluster import ScheduleCluster
from k8sedu.kube.scheduler.sim.inputs import PlannedPod, choose_inputs
from k8sedu.kube.scheduler.sim.late_lines import LatePlanner
from k8sedu.kube.scheduler.sim.orders import read_script
from k8sedu.kube.scheduler.sim.results import end_run, make_recorder
from k8sedu.kube.scheduler.sim.settings import Settings, split_faults_and_orders
from k8sedu.kube.scheduler.sim.sources import write_source
from k8sedu.limits import DURATION
from k8sedu.sim.checkpoints import Checkpoints
from k8sedu.sim.faults import Fault
from k8sedu.trace import Trace
from k8sedu.workload.sim.reruns import Call

SAMPLE_US = 100_000
CHECKPOINT_LEAD_US = 7_000_000
"""How long before the end of a run its checkpoint lies. The reader's playhead is usually later."""


class LiveSimulation:
    """Simulates runs that differ only in their scripts and their lengths.

    Args:
        keywords: the arguments of `simulate`, as in `Call.keywords`.
    """

    def __init__(self, keywords: Mapping[str, Any], *, seed: int) -> None:
        self.keywords = keywords
        self.seed = seed
        settings = {name: keywords[name] for name in Settings._fields if name in keywords}
        self.settings = Settings(duration_ms=DURATION.most, **settings)
        sources = keywords["workload"], keywords["objects"], keywords["arrivals"]
        self.inputs = choose_inputs(*sources, self.settings, seed=seed, nodes=keywords["nodes"])
        self._idle: list[tuple[Checkpoints, list[Sample]]] = []
        """Empty while a run uses the checkpoints, and after it has failed."""

    def run(self, faults: Sequence[Fault], duration_ms: int) -> Trace:
        """Return the run with this script. Its forks use this simulation, too."""
        failures, orders = split_faults_and_orders(faults)
        settings = self.settings._replace(duration_ms=duration_ms, faults=failures, changes=orders)
        settings.checked(machine.name for machine in self.inputs.workload.machines)
        DURATION.check("duration_ms", duration_ms)
        try:
            checkpoints, samples = self._idle.pop()
        except IndexError:
            # That module loads kubectl and the shell, which a plain run does not need.
            checkpoints = Checkpoints(resolve_name("k8sedu.kube.sim.live:ACCESSES"))
            samples = []
        with pause_gc():
            cluster = self._resume(checkpoints, samples, failures + orders, 1_000 * duration_ms)
            record = LiveRecord(self, tuple(samples), dict(cluster.recording.task_pods.parts))
            call = Call(record, failures + orders, 1_000 * duration_ms, read_script)
            run = end_run(cluster, settings, write_source(call))
        self._idle[:] = [(checkpoints, samples)]
        has_secret = any(kind.KIND == "Secret" for kind in cluster.kinds())
        return call.attach_to(replace(run, is_private=has_secret))

    def _resume(
        self, checkpoints: Checkpoints, samples: list[Sample], faults: Sequence[Fault], end_us: int
    ) -> ScheduleCluster:
        planner, start_us = checkpoints.resume(end_us, faults=faults)
        if planner is None:
            recorder = make_recorder(self.inputs, self.settings, seed=self.seed, frames=True)
            planner = LatePlanner(
                ScheduleCluster(self.inputs, self.settings, recorder, seed=self.seed)
            )
        cluster: ScheduleCluster = planner.cluster
        recorder = cluster.recording.recorder
        samples[:] = [sample for sample in samples if sample.time_us < start_us]
        checkpoint_us = (end_us - CHECKPOINT_LEAD_US) // SAMPLE_US * SAMPLE_US
        _add_sample(samples, cluster)
        with recorder.running(end_us):
            for now_us in range(start_us, end_us, SAMPLE_US):
                if now_us == checkpoint_us:
                    recorder.seal()
                    checkpoints.take(planner, now_us, faults=faults, without=planner.list_unsaved())
                next_us = min(now_us + SAMPLE_US, end_us)
                planner.schedule_late(
                    [fault for fault in faults if now_us <= fault.at_us < next_us]
                )
                cluster.run(until_ms=next_us // 1_000)
                _add_sample(samples, cluster)
        return cluster


@dataclass(frozen=True, eq=False)
class LiveRecord:
    """What a lab knows about a run besides its steps. It also serves as `Call.simulate`."""

    simulation: LiveSimulation
    samples: tuple[Sample, ...]
    parts: Mapping[str, PlannedPod]

    @classmethod
    def of(cls, run: Trace) -> LiveRecord:
        """Return the record of a run from `LiveSimulation`."""
        return cast("LiveRecord", run.resumption.simulate)

    @property
    def keywords(self) -> Mapping[str, Any]:
        """The arguments that a fork keeps."""
        return self.simulation.keywords

    def __call__(self, *, faults: Sequence[Fault], duration_ms: int, **_: object) -> Trace:
        """Simulate a fork."""
        return self.simulation.run(faults, duration_ms)


def repeat_live(call: Call, *, seed: int, **changes: Any) -> Trace:
    """Repeat a call of `simulate` in a new `LiveSimulation`, with changes to its settings."""
    if "nodes" not in call.keywords:
        # The call of a loaded run has only some arguments, and `simulate` completes them.
        call = call.run(seed=seed, frames=False).resumption
    simulation = LiveSimulation({**call.keywords, **changes}, seed=seed)
    return simulation.run(call.faults, int(call.duration_us) // 1_000)


def _add_sample(samples: list[Sample], cluster: ScheduleCluster) -> None:
    """Add a sample, unless nothing has changed since the last one."""
    recording = cluster.recording
    objects = tuple(recording.objects.values())
    step_count = len(recording.recorder)
    if samples and samples[-1].step_count == step_count and samples[-1].objects == objects:
        return
    frame = recording.scribe.frame().evolve(more=recording.frames.of(cluster))
    samples.append(Sample(cluster.now_us, step_count, cast("RunFrame", frame), objects))
