"""A cell that is small enough to read: five machines with a few large tasks.

No task is tied to a machine. The jobs arrive in an order in which the scheduler itself fills the
cell so that each machine gives a different result for the job `WEB`: no SSD, too few cores, too
little memory, two victims, one victim.

>>> [machine.name for machine in workload().machines], workload(web_priority=200).jobs[-1].name
(['m1', 'm2', 'm3', 'm4', 'm5'], 'web')
"""

from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job, Machine, Workload
from k8sedu.workload.resources import GIB, Resources

SEED = 14
SSD = Frozen(ssd="yes")
WEB = Job("web", "ann", Resources(4_000, 8 * GIB), priority=200, arrival_ms=4_000, constraints=SSD)
JOBS = (
    Job("db", "ann", Resources(2_000, 8 * GIB), 1, 200, constraints=SSD),
    Job("scan", "eve", Resources(3_000, 8 * GIB), 2, 110, constraints=SSD),
    Job("shop", "bob", Resources(6_000, 16 * GIB), 1, 200, 1_000, constraints=SSD),
    Job("cache", "ann", Resources(3_000, 28 * GIB), 1, 200, 1_000, constraints=SSD),
    Job("ads", "dan", Resources(4_000, 12 * GIB), 1, 200, 1_000, constraints=SSD),
    Job("logs", "dan", Resources(3_000, 8 * GIB), 2, 110, 1_000),
    Job("api", "bob", Resources(7_000, 8 * GIB), 2, 200, 2_000, constraints=SSD),
    Job("test", "eve", Resources(6_000, 4 * GIB), 1, 0, 2_000),
    Job("report", "eve", Resources(4_000, 8 * GIB), 1, 110, 3_000, constraints=SSD),
)


def workload(*, web_priority: int | None = None) -> Workload:
    """Return the machines and their jobs. With `web_priority`, the job `WEB` arrives last."""
    size = Resources(8_000, 32 * GIB)
    machines = [Machine("m1", size), *(Machine(f"m{n}", size, SSD) for n in range(2, 6))]
    web = [] if web_priority is None else [WEB._replace(priority=web_priority)]
    return Workload.of(machines, [*JOBS, *web])
