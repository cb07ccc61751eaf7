"""The weights of all criteria in a machine's score, except for how well the task fits.

The paper lists the criteria: soft constraints, installed packages, spreading over failure domains,
a mix of high and low priority on each machine (so that high-priority tasks can grow in a load
spike), and few victims of low priority. The weights are ours. Most are of the same magnitude as the
fit, which is between -1 and 1. Spreading a prod job outweighs the fit, a victim outweighs
spreading, and a prod victim outweighs a machine full of other victims.

Source: Verma et al., EuroSys 2015, section 3.2, which names the criteria, but not their weights.
"""

from collections.abc import Iterable
from typing import NamedTuple

from k8sedu.borg.cluster_state.jobs import Task
from k8sedu.loading.settings_classes import settings_class


@settings_class
class Weights(NamedTuple):
    """The weight of each criterion; a weight of 0 disables the criterion.

    Attributes:
        fit: Weight of the scorer's result: how well the task fits the machine's free resources.
        soft: Added in full if all soft constraints are met, and in part otherwise.
        packages: Added in full if all packages are installed, and in part otherwise.
        spread: Subtracted in full if all tasks of a job would fail together.
        mix: Added for a machine that runs tasks of the other kind (prod or non-prod).
        eviction: Subtracted for each victim, and more for a victim with a higher priority.
        prod_spread: How many times as much spreading counts for a prod job. By default, the penalty
            stays below 7, so that it and a worse fit together cost less than a victim. With 0, a
            prod job is spread like any other.
        prod_victim: The additional cost of a prod victim, in victims. It is a live service, and
            would preempt others in turn.
    """

    fit: float = 1.0
    soft: float = 0.5
    packages: float = 0.2
    spread: float = 0.2
    mix: float = 0.02
    eviction: float = 10.0
    prod_spread: float = 35.0
    prod_victim: int = 100


PACKING = Weights(soft=0.0, packages=0.0, spread=0.0, mix=0.0)
"""Only the fit counts, for experiments on how well a scorer packs."""

UNPROTECTED = Weights(prod_spread=0.0, prod_victim=0)
"""Prod has no weights of its own."""

DEFAULT = Weights()


def eviction_cost(victims: Iterable[Task], weights: Weights = DEFAULT) -> float:
    """Return the cost of evicting these tasks: 1 for each, plus a thousandth of its priority, plus
    `weights.prod_victim` if it is prod.

    >>> from k8sedu.borg.cluster_state.jobs import BorgJob
    >>> from k8sedu.workload.resources import Resources
    >>> eviction_cost([Task(BorgJob("batch", "ann", Resources(), priority=100), 0)])
    1.1
    """
    # The sum is in integers, so the order of the victims cannot change its rounding.
    thousandths = 0
    for victim in victims:
        thousandths += 1_000 + victim.priority
        if victim.job.is_prod:
            thousandths += 1_000 * weights.prod_victim
    return thousandths / 1_000
