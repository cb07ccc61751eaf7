"""The benefit of sharing: run the same frameworks on a partitioned cluster and on one that they
share through offers.

Before Mesos, each framework had its own machines. When Hadoop was busy and Spark had nothing to do,
Spark's machines were idle. This experiment runs four frameworks, which are busy at different times,
twice: first with a quarter of the agents for each framework, then with all agents shared by all
frameworks.

Source: Hindman et al., NSDI 2011, section 6.1 and table 3: 96 nodes of 4 CPUs and 15 GB, four
frameworks (a mix of Hadoop jobs, large Hadoop jobs, Spark, Torque with MPI), 24 nodes each in the
static case; sharing increased CPU usage by 10 % and memory usage by 17 %. The paper does not
publish its jobs, so ours are synthetic: you can compare the direction, but not the percentages.
Left out: frameworks with different kinds of tasks.
"""

from random import Random
from typing import NamedTuple

from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job, Machine, Workload
from k8sedu.workload.resources import Resources

NODE = Resources.of(cpu="4", memory="15Gi")
FRAMEWORKS = {
    "hadoop": Resources.of(cpu="1", memory="2Gi"),
    "large-hadoop": Resources.of(cpu="1", memory="4Gi"),
    "spark": Resources.of(cpu="1", memory="6Gi"),
    "torque": Resources.of(cpu="2", memory="2Gi"),
}
"""Framework → the resources that each of its tasks needs."""


class Sharing(NamedTuple):
    """Two workloads with the same jobs: in one, each framework uses only its own agents; in the
    other, all frameworks share all agents.
    """

    partitioned: Workload
    shared: Workload


def four_frameworks(random: Random, *, agents: int = 16, jobs: int = 20) -> Sharing:
    """Return bursts of work from four frameworks, for both a partitioned and a shared cluster.

    >>> both = four_frameworks(Random(7))
    >>> (
    ...     len(both.shared.machines),
    ...     both.partitioned.jobs[0].constraints == {"owner": both.partitioned.jobs[0].user},
    ... )
    (16, True)
    """
    names = tuple(FRAMEWORKS)
    machines = [
        Machine(f"m{number:02d}", NODE, Frozen(owner=names[number % len(names)]))
        for number in range(agents)
    ]
    unconstrained = list[Job]()
    arrival_ms = 0
    for number in range(jobs):
        arrival_ms += random.randrange(200, 1_800)
        user = random.choice(names)
        tasks = random.randrange(agents // 3, 5 * agents // 2)
        duration_ms = random.randrange(2_000, 7_000)
        unconstrained.append(
            Job(
                f"{user}-{number}",
                user,
                FRAMEWORKS[user],
                tasks=tasks,
                arrival_ms=arrival_ms,
                duration_ms=duration_ms,
            )
        )
    constrained = [job._replace(constraints=Frozen(owner=job.user)) for job in unconstrained]
    return Sharing(Workload.of(machines, constrained), Workload.of(machines, unconstrained))
