"""The run on which the lab opens: a shop on a quiet day, whose idle resources run batch work."""

from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.borg.sim.plans import Plan
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job, Machine, Workload
from k8sedu.workload.resources import Resources

QUICK_ESTIMATION = Estimation(startup_s=2, decay_percent=40)
"""Borg watches a new task for five minutes, which is too long for a lab."""
OPENS_US = 3_000_000
MACHINE = Resources.of(cpu="8", memory="16Gi")
WEB_LIMIT = Resources.of(cpu="6", memory="10Gi")
WEB_USAGE = Resources.of(cpu="1.2", memory="2Gi")
BATCH_LIMIT = Resources.of(cpu="2", memory="3Gi")
"""As the usage of web rises, a machine first runs out of cores, and then out of memory."""
JOBS = (
    Job("web", "shop", WEB_LIMIT, tasks=3, priority=200, usage=WEB_USAGE),
    Job("logs", "ann", BATCH_LIMIT, tasks=60, priority=110, duration_ms=19_000, usage=BATCH_LIMIT),
    Job("scan", "bob", BATCH_LIMIT, tasks=60, priority=110, duration_ms=31_000, usage=BATCH_LIMIT),
)


def plan_shop() -> Plan:
    """Return the plan of the run."""
    machines = [Machine(name, MACHINE) for name in ("m1", "m2", "m3")]
    settings = Frozen(
        reclamation=True, estimation=QUICK_ESTIMATION, poll_every_ms=1_000, think_ms=4
    )
    return Plan(Workload.of(machines, JOBS), duration_ms=8_000, settings=settings)
