"""Two alternatives to DRF and their disadvantages: asset fairness and a market (CEEI).

**Asset fairness** gives all users the same *sum* of resource shares. A user may then get less than
from an equal split of the cluster, and would be better off alone. **CEEI** (competitive equilibrium
from equal incomes) gives all users the same budget and lets a market set the prices. A user may
then get more by requesting resources that they do not need, so it pays to lie. As in the paper,
both are solved in fractions of tasks.

Source: Ghodsi et al., NSDI 2011, sections 4.2 and 6.1 (Table 2).
Left out: whole tasks, because the comparison is about the rules, not about rounding.
"""

from collections.abc import Mapping
from fractions import Fraction

from k8sedu.mesos.drf import Vector, check_demands, consumed, dominant

ROUNDS = 20_000
"""Number of price corrections in the market. The remaining error is far too small to see in a
chart.
"""


def drf(capacity: Vector, demands: Mapping[str, Vector]) -> dict[str, Fraction]:
    """Return the number of tasks per user when all dominant shares are equal and one resource is
    used up.

    >>> drf({"cpu": 9, "mem_gb": 18}, {"A": {"cpu": 1, "mem_gb": 4}, "B": {"cpu": 3, "mem_gb": 1}})
    {'A': Fraction(3, 1), 'B': Fraction(2, 1)}
    """
    check_demands(capacity, demands)
    return _scale_to_capacity(
        capacity,
        demands,
        {user: 1 / dominant(capacity, demand)[1] for user, demand in demands.items()},
    )


def asset_fairness(capacity: Vector, demands: Mapping[str, Vector]) -> dict[str, Fraction]:
    """Return the number of tasks per user when the *sums* of the users' shares are equal and one
    resource is used up.

    >>> asset_fairness(
    ...     {"cpu": 9, "mem_gb": 18}, {"A": {"cpu": 1, "mem_gb": 4}, "B": {"cpu": 3, "mem_gb": 1}}
    ... )
    {'A': Fraction(63, 25), 'B': Fraction(54, 25)}
    """
    check_demands(capacity, demands)
    mix = {user: 1 / _sum_shares(capacity, demand) for user, demand in demands.items()}
    return _scale_to_capacity(capacity, demands, mix)


def _sum_shares(capacity: Vector, demand: Vector) -> Fraction:
    """Return the sum of one task's shares of all resources."""
    shares = (
        Fraction(amount) / Fraction(capacity[name]) for name, amount in demand.items() if amount
    )
    return sum(shares, Fraction(0))


def ceei(capacity: Vector, demands: Mapping[str, Vector]) -> dict[str, float]:
    """Return the number of tasks per user in a market where all users have the same budget and
    every resource with a price is used up.

    Each user spends the whole budget on tasks. If the demand for a resource exceeds its supply, its
    price rises; otherwise it falls. Repeating this finds the equilibrium prices. (It also maximizes
    the product of all users' tasks.)

    >>> market = ceei({"cpu": 9, "mem": 18}, {"A": {"cpu": 1, "mem": 4}, "B": {"cpu": 3, "mem": 1}})
    >>> {user: round(tasks, 4) for user, tasks in market.items()}
    {'A': 4.0909, 'B': 1.6364}
    """
    check_demands(capacity, demands)
    supply = {name: float(amount) for name, amount in capacity.items() if amount}
    prices = {name: len(demands) / len(supply) / amount for name, amount in supply.items()}
    tasks = dict.fromkeys(demands, 0.0)
    for _ in range(ROUNDS):
        tasks = {
            user: 1 / sum(prices[name] * float(amount) for name, amount in demand.items() if amount)
            for user, demand in demands.items()
        }
        for name, amount in supply.items():
            total_demand = sum(
                tasks[user] * float(demand.get(name, 0)) for user, demand in demands.items()
            )
            prices[name] = max(prices[name] * total_demand / amount, 1e-300)
    return tasks


def _scale_to_capacity(
    capacity: Vector, demands: Mapping[str, Vector], mix: Mapping[str, Fraction]
) -> dict[str, Fraction]:
    """Multiply the numbers of tasks by the factor at which one resource is used up."""
    used = consumed(demands, mix)
    scale = min(Fraction(capacity[name]) / amount for name, amount in used.items() if amount)
    return {user: tasks * scale for user, tasks in mix.items()}
