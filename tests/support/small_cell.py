"""Borg's lab on five machines, where a single job shows each kind of decision."""

from k8sedu.borg import small_cell
from k8sedu.borg.lab import Laboratory
from k8sedu.borg.sim.plans import Plan


def open_small_cell():
    """Return the lab after its last decision. "Submit" adds the job web."""
    plan = Plan(small_cell.workload(), seed=small_cell.SEED, template=small_cell.WEB)
    decisions = (step for step in plan.run() if step.kind in {"place", "refuse"})
    return Laboratory(plan, opens_us=max(step.time_us for step in decisions))
