"""Tests for workloads: names are unique, jobs are sorted by arrival, and invalid values are
rejected.
"""

import pytest

from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job, Machine, Workload, WorkloadError
from k8sedu.workload.resources import Resources

ONE = Resources.of(cpu="1")
MACHINE = Machine("m1", Resources.of(cpu="4"), Frozen(zone="a"))


def test_jobs_come_in_the_order_of_their_arrival() -> None:
    """This holds for any original order; jobs with the same time keep theirs."""
    jobs = [
        Job("late", "ann", ONE, arrival_ms=9),
        Job("b", "ann", ONE, arrival_ms=1),
        Job("a", "bob", ONE, arrival_ms=1),
    ]
    assert [job.name for job in Workload.of([MACHINE], jobs).jobs] == ["b", "a", "late"]


def test_a_constraint_is_an_attribute_that_the_machine_must_have() -> None:
    """A machine with a different value, or without the attribute, does not match."""
    assert Job("a", "ann", ONE, constraints=Frozen(zone="a")).may_run_on(MACHINE)
    assert not Job("a", "ann", ONE, constraints=Frozen(zone="b")).may_run_on(MACHINE)
    assert not Job("a", "ann", ONE, constraints=Frozen(ssd="yes")).may_run_on(MACHINE)


def test_the_capacity_is_that_of_all_machines() -> None:
    """Two machines have twice the capacity, and a task's job is found by its name."""
    workload = Workload.of([MACHINE, MACHINE._replace(name="m2")], [Job("a/b", "ann", ONE)])
    assert workload.capacity.cpu_millicores == 8_000
    assert workload.job_of("a/b/0").name == "a/b"


@pytest.mark.parametrize(
    ("machines", "jobs", "says"),
    [
        ([], [], "has no machines"),
        ([MACHINE, MACHINE], [], "'m1' is defined twice; names must be unique"),
        (
            [MACHINE._replace(capacity=Resources())],
            [],
            "'m1' has {}, expected at least one resource",
        ),
        ([MACHINE], [Job("a", "ann", ONE, tasks=0)], "0 tasks, expected at least 1"),
        ([MACHINE], [Job("a", "ann", Resources(cpu_millicores=-1))], "amounts cannot be negative"),
        ([MACHINE], [Job("a", "ann", ONE, arrival_ms=-1)], "-1 ms and runs for"),
        ([MACHINE], [Job("a", "ann", ONE, duration_ms=0)], "runs for 0 ms; the arrival"),
    ],
)
def test_a_workload_that_cannot_be_is_refused(
    machines: list[Machine], jobs: list[Job], says: str
) -> None:
    """The error contains the machine or job, and what was expected."""
    with pytest.raises(WorkloadError) as caught:
        Workload.of(machines, jobs)
    assert says in str(caught.value)


def test_attributes_and_constraints_may_be_plain_dicts() -> None:
    """The workload has its own copies, which the schedulers can hash."""
    zone = {"zone": "a"}
    job = Job("web", "ann", ONE, constraints=zone)
    workload = Workload.of([MACHINE._replace(attributes=zone)], [job])
    zone.clear()
    assert {workload.machines[0].attributes, workload.jobs[0].constraints} == {Frozen(zone="a")}
