"""Generated Borg runs in which machines lend resources and then run short of them."""

from functools import cache
from random import Random

from k8sedu import borg
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.trace import Trace
from k8sedu.workload import Job, Machine, Resources, Workload
from k8sedu.workload.resources import GIB

HOSTS = ("m{}", "ip-10-0-7-{}.eu-west-1.compute.internal", "worker-{}")
SERVICES = ("web", "checkout-frontend", "db")
BATCH_JOBS = ("report", "recommendation-trainer", "logs", "scan", "etl", "thumbs", "crawl", "ci")
SPIKES = ("{service} cpu={cores}", "{service} 100%", "{batch} cpu=9", "{batch} memory=9Gi")


@cache
def simulate_spike(seed: int) -> Trace:
    """Return a cell of 1 to 30 machines with large or tiny tasks, whose needs rise at 6 s."""
    rng = Random(seed)
    count = (3, 8, 1, 30, 5)[seed % 5]
    sizes = rng.choice([(8,), (8,), (8, 12)])
    machines = [
        Machine(HOSTS[seed % 3].format(number + 1), _size(sizes[number % len(sizes)]))
        for number in range(count)
    ]
    service = rng.choice(SERVICES)
    jobs = [Job(service, "shop", _size(6), count, 200, usage=_size(rng.choice((1, 1.5))))]
    job_count = rng.choice((1, 2, 3, 8))
    for name in rng.sample(BATCH_JOBS, job_count):
        cores = rng.choice((0.25, 0.5) if job_count == 8 else (0.5, 1, 2))
        tasks = min(max(round(6 * count / job_count / cores), 1), 120 // job_count)
        duration_ms = rng.choice((None, 4_000, 30_000))
        priority = rng.choice((0, 100, 110))
        jobs.append(
            Job(name, "ann", _size(cores), tasks, priority, 3_500, duration_ms, usage=_size(cores))
        )
    spike = SPIKES[seed % 4].format(service=service, batch=jobs[1].name, cores=rng.choice((5, 6)))
    script = [f"at 6s usage {spike}"]
    if seed % 7 == 4:
        script += [f"at 4.5s {rng.choice(('crash', 'pause'))} {machines[-1].name}"]
    return borg.simulate(
        Workload.of(machines, jobs),
        script,
        seed=seed,
        duration="9s",
        reclamation=True,
        estimation=Estimation(startup_s=1, decay_percent=100),
        poll_every_ms=1_000,
        think_ms=2,
    )


def _size(cores: float) -> Resources:
    return Resources(round(1_000 * cores), round(2 * GIB * cores))
