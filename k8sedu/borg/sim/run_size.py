"""Refuse a run at once if it has too many steps, or if its frames cannot fit into the memory."""

from collections import Counter

from k8sedu.borg.sim.settings import Settings
from k8sedu.sim.recorder import Recorder
from k8sedu.workload.jobs import Workload
from k8sedu.workload.sim.run_size import check_frames

FIRST_PASS_MS = 2_000
"""By this time, a cell has elected its master."""
START_FRAMES = 25
"""The cell itself and its first election need as much memory as this many frames."""
PLACEMENT_FRAMES = 2.4
"""A placement also has a verdict, a score and the penalties of each machine."""


def check_size(workload: Workload, settings: Settings, recorder: Recorder) -> None:
    """Estimate the size of a run from below.

    Raises:
        LimitError: the run would have too many steps, or need too much memory.
    """
    polls = round(settings.duration_ms / settings.poll_every_ms)
    # Each round of polls is a step, unless a fault leaves the cell without a master.
    if polls > recorder.step_limit.most and not settings.faults:
        raise recorder.step_limit.error(f"the run would have about {polls:,} polls, each a step")
    if recorder.frames:
        jobs = sum(job.arrival_ms < settings.duration_ms for job in workload.jobs)
        placements = _count_sure_placements(workload, settings)
        check_frames(workload, START_FRAMES + polls + jobs + int(PLACEMENT_FRAMES * placements))


def _count_sure_placements(workload: Workload, settings: Settings) -> int:
    """Return how many tasks the scheduler has the time to place, each on an empty machine."""
    capacities = Counter(machine.capacity for machine in workload.machines)
    placements = 0
    free_ms = FIRST_PASS_MS
    for job in workload.jobs:
        start_ms = max(free_ms, job.arrival_ms + settings.pass_every_ms)
        free_ms = start_ms + job.tasks * settings.think_ms
        if free_ms >= settings.duration_ms:
            break
        hosts = sum(count for size, count in capacities.items() if job.request.fits_in(size))
        if not job.constraints and settings.quota is None:
            placements += max(0, min(job.tasks, hosts - placements))
    return placements
