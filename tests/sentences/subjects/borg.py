"""Borg's pictures, its lab and its explanations."""

from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.borg.scheduling.scheduler import Switches
from k8sedu.workload import Job, Machine, Resources, Workload
from sentences.subject import Subject

SIZE = Resources.of(cpu="4", memory="8Gi")
HALF = Resources.of(cpu="2", memory="4Gi")
SMALL = Resources.of(cpu="1", memory="1Gi")
CELL = Workload.of(
    [Machine(f"m{number}", SIZE, {"rack": f"r{number // 2}"}) for number in (1, 2, 3)],
    [
        Job("web", "shop", HALF, tasks=2, priority=200, usage=SMALL),
        Job("logs", "ann", SMALL, tasks=5, priority=110, duration_ms=7_000),
        Job("test", "bob", SMALL, tasks=2, priority=0),
        Job("db", "eve", SIZE, priority=200, arrival_ms=3_000, constraints={"rack": "r1"}),
    ],
)
QUICK = Estimation(startup_s=2, decay_percent=50)
SAMPLING = Switches(enough=1)
SETTINGS = (
    "",
    "scorer='epvm', preemption=False",
    "order='blocking', drain_every_ms=0, poll_every_ms=700",
    "reclamation=True, estimation=QUICK, poll_every_ms=1_000",
    "fetch_every_ms=4_000, switches=SAMPLING, crashes={'test': ('m1', 'm2')}",
)

SUBJECT = Subject(
    files=("borg/views/**/*.py", "borg/lab/*.py", "borg/faults.py", "workload/views/**/*.py"),
    labs=("borg.lab()", "borg.lab(workload=CELL)"),
    runs=tuple(f"borg.simulate(CELL, script, duration='22s', {more})" for more in SETTINGS),
    lines=(
        *("crash m1", "crash m2", "restart m1", "isolate m1", "isolate m3", "reconnect m1"),
        *("crash master", "crash masters", "restart masters", "partition b1 b2", "heal"),
        *("partition b1 b2 | b3 b4", "crash scheduler", "restart scheduler"),
        *("cancel logs", "usage web 100%", "submit late cpu=3 priority=400", "scorer best_fit"),
    ),
    period_ms=(500, 9_000),
    views=(None, "architecture", "messages"),
)
