"""Dominant resource fairness (DRF): which user gets the next task if users need different
resources.

One user needs a lot of memory, another needs many cores. It would be unfair to count only tasks or
only cores. A user's *dominant share* is the largest share of any single resource that the user
holds. DRF gives the next task to the user with the smallest dominant share. As a result, no user
would prefer another user's allocation. The tests of this module check all four properties from the
paper.

Source: Ghodsi et al., "Dominant Resource Fairness", NSDI 2011, section 4 (Algorithm 1, Table 1).
The paper's algorithm stops if the next task of the user with the smallest share does not fit. This
one continues with the next user, as the text of the paper describes.
Left out: weights, and users with different kinds of tasks.
"""

from collections.abc import Mapping, Sequence
from fractions import Fraction
from typing import NamedTuple

from k8sedu.errors import K8sEduError

type Vector = Mapping[str, int | Fraction]
"""Resource name → amount, in any unit: `{"cpu": 9, "mem_gb": 18}`."""


class FairnessError(K8sEduError, ValueError):
    """Raised for an invalid demand: empty, negative, or for a resource that the cluster does not
    have.
    """


class Allocation(NamedTuple):
    """One step of the allocation: the user who gets a task, and the dominant shares of all users
    and the used resources after this step.
    """

    user: str
    shares: dict[str, Fraction]
    used: dict[str, Fraction]


def fill(
    capacity: Vector, demands: Mapping[str, Vector], *, first: Sequence[str] = ()
) -> list[Allocation]:
    """Allocate tasks one by one until no user's next task fits.

    >>> steps = fill(
    ...     {"cpu": 9, "mem_gb": 18},
    ...     {"A": {"cpu": 1, "mem_gb": 4}, "B": {"cpu": 3, "mem_gb": 1}},
    ...     first="B",
    ... )
    >>> "".join(step.user for step in steps), steps[-1].shares["A"]
    ('BAABA', Fraction(2, 3))

    Args:
        capacity: the resources of the whole cluster.
        demands: user → the resources of one task.
        first: the order of users with equal shares; by default, the order of `demands`.

    Raises:
        FairnessError: a demand is empty, negative, or for a resource that the cluster does not
            have.
    """
    check_demands(capacity, demands)
    order = [*first, *(user for user in demands if user not in first)]
    tasks = dict.fromkeys(demands, 0)
    steps: list[Allocation] = []
    while True:
        used = consumed(demands, tasks)
        fitting = [user for user in order if _has_room(used, demands[user], capacity)]
        if not fitting:
            return steps
        shares = dominant_shares(capacity, demands, tasks)
        user = min(fitting, key=lambda candidate: (shares[candidate], order.index(candidate)))
        tasks[user] += 1
        steps.append(
            Allocation(user, dominant_shares(capacity, demands, tasks), consumed(demands, tasks))
        )


def count(steps: Sequence[Allocation], demands: Mapping[str, Vector]) -> dict[str, int]:
    """Return the number of tasks allocated to each user."""
    return {user: sum(step.user == user for step in steps) for user in demands}


def dominant_shares(
    capacity: Vector, demands: Mapping[str, Vector], tasks: Mapping[str, int | Fraction]
) -> dict[str, Fraction]:
    """Return the dominant share of each user."""
    return {
        user: dominant(capacity, demand)[1] * Fraction(tasks[user])
        for user, demand in demands.items()
    }


def dominant(capacity: Vector, demand: Vector) -> tuple[str, Fraction]:
    """Return the dominant resource of a demand and the share of it that one task needs. If several
    resources have the same share, return the first.

    >>> dominant({"cpu": 9, "mem_gb": 18}, {"cpu": 1, "mem_gb": 4})
    ('mem_gb', Fraction(2, 9))
    """
    shares = {
        name: Fraction(amount) / Fraction(capacity[name])
        for name, amount in demand.items()
        if amount
    }
    name = max(shares, key=lambda resource: shares[resource])
    return name, shares[name]


def consumed(
    demands: Mapping[str, Vector], tasks: Mapping[str, int | Fraction]
) -> dict[str, Fraction]:
    """Return the total amount of each resource that all tasks use."""
    used: dict[str, Fraction] = {}
    for user, demand in demands.items():
        for name, amount in demand.items():
            used[name] = used.get(name, Fraction(0)) + Fraction(amount) * Fraction(tasks[user])
    return used


def check_demands(capacity: Vector, demands: Mapping[str, Vector]) -> None:
    """Raise an error if a demand is not valid.

    Raises:
        FairnessError: see `fill`.
    """
    for user, demand in demands.items():
        unknown = next(
            (name for name, amount in demand.items() if amount and not capacity.get(name)), None
        )
        if unknown is not None:
            raise FairnessError(
                f"user {user!r} requests unknown resource {unknown!r}; the cluster has"
                f" {', '.join(capacity)}"
            )
        if min(demand.values(), default=0) < 0 or not any(demand.values()):
            raise FairnessError(
                f"user {user!r} requests {dict(demand)}, expected at least one positive amount and"
                " no negative ones"
            )


def _has_room(used: Mapping[str, Fraction], demand: Vector, capacity: Vector) -> bool:
    return all(
        used.get(name, Fraction(0)) + amount <= capacity.get(name, 0)
        for name, amount in demand.items()
    )
