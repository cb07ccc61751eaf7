"""Quota: how much a user may submit, at which priority, and for how long.

All users want a high priority, so it is sold: a user buys an amount of CPU and memory at a priority
for some months. Quota is checked only when a job is *submitted*; a job without enough quota is
rejected immediately. The scheduler ignores quota, so an admitted job may still have to wait for
free resources. At priority 0, every user has infinite quota, but without any guarantee.

Source: Verma et al., EuroSys 2015, section 2.5.
Left out: buying and selling quota, and the privileges of administrators.
"""

from operator import add, sub
from typing import NamedTuple

from k8sedu.borg.cluster_state.jobs import COLUMNS, BorgJob, Vector
from k8sedu.errors import K8sEduError

FREE_PRIORITY = 0
"""At this priority, every user has infinite quota."""
OVER_QUOTA = (
    "the job {job!r} asks for {ask} {resource} at priority {priority}, but {user!r} has {have} left"
    " of {whole}"
)


class QuotaError(K8sEduError, ValueError):
    """Raised for a job that its user may not submit."""


class Grant(NamedTuple):
    """An amount of resources at a priority, valid from one time (in seconds) until just before
    another.
    """

    user: str
    priority: int
    amount: Vector
    from_s: int
    until_s: int


class Quota:
    """The grants of all users, and the admitted jobs.

    >>> from k8sedu.workload.resources import Resources
    >>> quota = Quota([Grant("ann", 200, (8_000, 0, 0, 0, 0), from_s=0, until_s=100)])
    >>> quota.admit(BorgJob("web", "ann", Resources.of(cpu="3"), tasks=2, priority=200), now_s=5)
    >>> quota.admit(BorgJob("more", "ann", Resources.of(cpu="3"), priority=200), now_s=6)
    Traceback (most recent call last):
        ...
    QuotaError: the job 'more' asks for 3000 cpu at priority 200, but 'ann' has
    2000 left of 8000
    >>> quota.admit(BorgJob("test", "bob", Resources.of(cpu="999")), now_s=6)
    """

    def __init__(self, grants: list[Grant]) -> None:
        self.grants = list(grants)
        self._jobs: dict[str, BorgJob] = {}

    def admit(self, job: BorgJob, *, now_s: int) -> None:
        """Admit a job. Its request counts against the user's quota until `release`. O(grants +
        jobs).

        Raises:
            QuotaError: the job requests more than is left, or is already admitted.
        """
        if job.name in self._jobs:
            raise QuotaError(f"job {job.name!r} is already admitted; choose a different name")
        refusal = self.why_not(job, now_s=now_s)
        if refusal:
            raise QuotaError(refusal)
        self._jobs[job.name] = job

    def why_not(self, job: BorgJob, *, now_s: int) -> str:
        """Return why a job would be rejected, or "" if the job would be admitted."""
        if job.priority == FREE_PRIORITY:
            return ""
        quota = self.total_granted(job.user, job.priority, now_s=now_s)
        remaining = tuple(map(sub, quota, self.used(job.user, job.priority), strict=False))
        for name, request, available, total in zip(
            COLUMNS, job.total(), remaining, quota, strict=True
        ):
            if request > available and request:
                amounts = {"resource": name, "ask": request, "have": available, "whole": total}
                return OVER_QUOTA.format(
                    job=job.name, user=job.user, priority=job.priority, **amounts
                )
        return ""

    def release(self, name: str) -> None:
        """Release the quota of a dead job."""
        self._jobs.pop(name, None)

    def total_granted(self, user: str, priority: int, *, now_s: int) -> Vector:
        """Return the sum of a user's current grants at a priority."""
        valid = (
            grant
            for grant in self.grants
            if (grant.user, grant.priority) == (user, priority)
            and grant.from_s <= now_s < grant.until_s
        )
        return _sum_vectors([grant.amount for grant in valid])

    def used(self, user: str, priority: int) -> Vector:
        """Return the sum of the requests of a user's admitted jobs at a priority."""
        return _sum_vectors(
            [
                job.total()
                for job in self._jobs.values()
                if (job.user, job.priority) == (user, priority)
            ]
        )

    def check(self, *, now_s: int) -> None:
        """Assert that no user's admitted jobs exceed their valid grants. O(jobs²)."""
        for job in self._jobs.values():
            quota = self.total_granted(job.user, job.priority, now_s=now_s)
            if job.priority == FREE_PRIORITY or not any(quota):
                continue
            usage = self.used(job.user, job.priority)
            assert all(used <= limit for used, limit in zip(usage, quota, strict=True)), job.name


def _sum_vectors(amounts: list[Vector]) -> Vector:
    total: Vector = (0,) * len(COLUMNS)
    for amount in amounts:
        total = tuple(map(add, total, amount, strict=False))
    return total
