"""Figures of Borg: the architecture, a preemption, and the cost of polling, all from runs of the
model.
"""

from functools import cache, partial

from k8sedu import borg
from k8sedu.borg.master.polling import Load, load, loads
from k8sedu.borg.views import polling_chart
from k8sedu.borg.views.architecture import architecture_film
from k8sedu.borg.views.charts import recovery_timeline
from k8sedu.borg.views.schedule import film
from k8sedu.language import Words
from k8sedu.publishing.figures import add_svg_title
from k8sedu.stage.plots import charts
from k8sedu.stage.rendering.svg import still
from k8sedu.trace import Trace
from k8sedu.workload import Job, Machine, Resources, Workload


@cache
def run() -> Trace:
    """Return the run of a small cell with services and batch jobs, in which the master fails."""
    return borg.simulate(seed=5, duration_ms=26_000, faults=["at 12000 crash master"])


@cache
def simulate_crowded_cell() -> Trace:
    """Return a run in which production jobs arrive at four machines full of batch work."""
    machines = [
        Machine(f"m{number}", Resources.of(cpu="8", memory="32Gi", gpu="2"))
        for number in range(1, 5)
    ]
    index_request = Resources.of(cpu="3", memory="6Gi")
    train_request = Resources.of(cpu="2", memory="8Gi", gpu="1")
    search_request = Resources.of(cpu="4", memory="8Gi")
    jobs = [
        Job("index", "ann", index_request, tasks=6, priority=110),
        Job("train", "eve", train_request, tasks=4, priority=100),
        Job("search", "bob", search_request, tasks=3, priority=300, arrival_ms=3_000),
    ]
    extras = {"search": {"ports": 2}, "index": {"ports": 1}}
    return borg.simulate(
        Workload.of(machines, jobs), seed=1, duration_ms=6_000, extras=extras, ports=6
    )


def architecture(language: str) -> str:
    """Draw five replicas with one log, link shards and borglets. Reports arrive at the shards,
    which forward only the changes.
    """
    document = architecture_film(run(), start_ms=8_000, end_ms=8_000, language=language)
    scene = next(frame.scene for frame in document.frames if frame.kind == "compare")
    return still(
        scene, 8_000_000, title=Words("Borg's architecture", "Borg 的架构"), language=language
    )


def preemption(language: str) -> str:
    """Draw a production task that replaces batch work: scores, reasons, and the outlines of the
    evicted tasks.
    """
    document = film(simulate_crowded_cell(), language=language)
    frame = [frame for frame in document.frames if frame.kind == "preempt"][-1]
    return still(
        frame.scene,
        frame.time_us,
        title=Words("Production tasks preempt batch tasks", "生产任务抢占批处理任务"),
        language=language,
    )


@cache
def measure_polling_loads() -> tuple[Load, ...]:
    """Return the load from polling the same thousand machines, without link shards and with
    different numbers of them.
    """
    return (load(shards=0, machines=1_000), *loads((1, 5, 20, 50), machines=1_000))


def failovers() -> str:
    """Draw four failovers and their phases."""
    machines = [Machine("m1", Resources.of(cpu="8"))]
    core = Resources.of(cpu="1")
    workload = Workload.of(
        machines, [Job("web", "ann", core), Job("late", "ann", core, arrival_ms=6_000)]
    )
    runs = {
        f"run {seed}": borg.simulate(
            workload, seed=seed, faults=["at 5000 crash master"], frames=False
        )
        for seed in range(1, 5)
    }
    return charts.svg(recovery_timeline(runs, language="en"))


FIGURES = {
    "borg-architecture.svg": add_svg_title(
        "Borg: five replicas with one log, link shards, borglets", partial(architecture, "en")
    ),
    "borg-architecture-zh.svg": add_svg_title(
        "Borg 架构：共用一份日志的五个副本、链接分片、borglet", partial(architecture, "zh")
    ),
    "borg-preemption.svg": add_svg_title(
        "A production task preempts batch work", partial(preemption, "en")
    ),
    "borg-preemption-zh.svg": add_svg_title("生产任务取代批处理任务", partial(preemption, "zh")),
    "borg-polling.svg": add_svg_title(
        "The cost of a polling round for link shards and master",
        lambda: charts.svg(polling_chart(measure_polling_loads(), language="en")),
    ),
    "borg-recovery.svg": add_svg_title("The phases of a failover", failovers),
}
"""File name → the function that draws it."""
