"""Resource pressure: what a machine does when its tasks need more than the machine has.

It depends on the resource. CPU time is *compressible*: a task can get less of it for a moment, so
all tasks keep running, only slower, and latency-sensitive tasks come first. Memory cannot be taken
from a running task. So tasks are killed until the rest fits: first those that use more than their
limit, then the others from the lowest priority up.

Source: Verma et al., EuroSys 2015, sections 6.1 and 6.2. Here, tasks in the prod bands are
latency-sensitive.
Left out: cgroups, and how the kernel measures usage.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from k8sedu.borg.cluster_state.bands import is_prod
from k8sedu.borg.cluster_state.jobs import COLUMNS

CPU, MEMORY, DISK = (COLUMNS.index(name) for name in ("cpu", "memory", "disk"))
COMPRESSIBLE = ("cpu",)
NON_COMPRESSIBLE = ("memory", "disk")


class Demand(NamedTuple):
    """The amount that one task needs now, and its limit."""

    task: str
    priority: int
    wants: int
    limit: int


def throttle(capacity: int, demands: Sequence[Demand]) -> dict[str, int]:
    """Divide a compressible resource: first among prod tasks, then among the others, in proportion
    to their demand. All amounts are rounded down to integers.

    >>> throttle(
    ...     4_000,
    ...     [
    ...         Demand("web/0", 200, 3_000, 4_000),
    ...         Demand("batch/0", 100, 2_000, 2_000),
    ...         Demand("batch/1", 100, 2_000, 2_000),
    ...     ],
    ... )
    {'web/0': 3000, 'batch/0': 500, 'batch/1': 500}
    """
    shares = dict.fromkeys([demand.task for demand in demands], 0)
    remaining = capacity
    for serves_prod in (True, False):
        group = [demand for demand in demands if is_prod(demand.priority) == serves_prod]
        group_demand = sum(demand.wants for demand in group)
        group_share = min(remaining, group_demand)
        for demand in group:
            shares[demand.task] = demand.wants * group_share // group_demand if group_demand else 0
        remaining -= group_share
    return shares


def kill(capacity: int, demands: Sequence[Demand]) -> tuple[str, ...]:
    """Return the tasks to kill so that the others fit into a non-compressible resource, in the
    order in which they are killed. Within one priority, the newest task is killed first.

    >>> demands = [
    ...     Demand("web/0", 200, 5, 6),
    ...     Demand("batch/0", 100, 3, 3),
    ...     Demand("test/0", 0, 2, 3),
    ... ]
    >>> kill(8, demands), kill(10, demands)
    (('test/0',), ())
    >>> kill(10, [Demand("greedy/0", 200, 7, 6), *demands[1:]])
    ('greedy/0',)
    """
    over_limit = [demand.task for demand in demands if demand.wants > demand.limit]
    within_limit = [demand for demand in demands if demand.wants <= demand.limit]
    total = sum(demand.wants for demand in within_limit)
    victims = list(over_limit)
    within_limit.reverse()  # the sort is stable, so the newest task of a priority stays first
    for demand in sorted(within_limit, key=lambda demand: demand.priority):
        if total <= capacity:
            break
        victims.append(demand.task)
        total -= demand.wants
    return tuple(victims)


def relieve(
    capacity: Mapping[str, int], demands: Mapping[str, Sequence[Demand]]
) -> tuple[tuple[str, ...], dict[str, int]]:
    """Return the tasks to kill on one machine, and the CPU time that the others get.

    Args:
        capacity: resource name → capacity of the machine.
        demands: resource name → demands of its tasks.
    """
    victims = dict.fromkeys(
        task
        for name in NON_COMPRESSIBLE
        for task in kill(capacity.get(name, 0), demands.get(name, ()))
    )
    survivors = [demand for demand in demands.get("cpu", ()) if demand.task not in victims]
    return tuple(victims), throttle(capacity.get("cpu", 0), survivors)
