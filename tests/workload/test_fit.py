"""Tests for jobs that fit on no machine: exactly these are found, with the insufficient
resource.
"""

import pytest

from k8sedu.workload.fit import find_unschedulable_jobs
from k8sedu.workload.readers import plain

MACHINES = ["machine m1 cpu=4 memory=8Gi zone=a", "machine m2 cpu=16 memory=8Gi zone=b ssd=yes"]


@pytest.mark.parametrize(
    ("job", "why"),
    [
        ("cpu=16 memory=8Gi", ""),
        ("cpu=4 needs.zone=a|b", ""),
        ("cpu=17", "none has enough cpu"),
        ("gpu=1", "none has any gpu"),
        ("cpu=8 needs.zone=a", "none of the machines that it may run on has enough cpu"),
        ("needs.zon=a", "no machine has the attribute 'zon', did you mean 'zone'?"),
        ("needs.colour=red", "no machine has the attribute 'colour'"),
        ("needs.zone=A", "none has zone=A (values found: a, b)"),
        ("needs.zone=a needs.ssd=yes", "none has all of zone=a, ssd=yes"),
    ],
)
def test_a_job_that_fits_nowhere_is_told(job: str, why: str) -> None:
    """The message contains the requested amount that no machine has."""
    found = find_unschedulable_jobs(plain.parse([*MACHINES, f"job web {job}"]).workload)
    assert found == ({"web": f"the job 'web' does not fit on any machine: {why}"} if why else {})


def test_room_on_different_machines_is_none() -> None:
    """The job needs all resources on the same machine."""
    found = find_unschedulable_jobs(
        plain.parse(
            ["machine a cpu=8 memory=1Gi", "machine b cpu=1 memory=8Gi", "job web cpu=8 memory=8Gi"]
        ).workload
    )
    assert found == {
        "web": "the job 'web' does not fit on any machine: no machine has enough of every resource"
    }
