"""Reclamation: a task that requested ten cores but uses two lends the rest to tasks that may be
interrupted.

Users request what they might need at peak load. So Borg estimates the future usage of each task:
its *reservation*. The reservation starts at the task's limit. After the first 300 s, in which the
usage is not typical, the reservation decreases slowly toward the usage plus a margin. If the usage
rises above the reservation, the reservation increases at once. The scheduler places production
tasks as if every task used its full limit, so they never depend on an estimate. Non-prod tasks are
placed according to the reservations, and use the resources that these leave free. If an estimate
was too low, non-prod tasks are throttled or killed (`pressure`).

Source: Verma et al., EuroSys 2015, section 5.5, which gives the 300 s, the slow decrease and the
immediate increase. The margin and the speed are our assumptions.
"""

from functools import lru_cache
from typing import NamedTuple

from k8sedu.borg.cluster_state.jobs import COLUMNS, Vector
from k8sedu.loading.settings_classes import settings_class

PORTS_ROW = COLUMNS.index("ports")
"""The row of ports. A port cannot be partly unused, so all requested ports stay reserved."""


@settings_class
class Estimation(NamedTuple):
    """Settings for the estimates.

    Attributes:
        startup_s: how long a new task keeps its whole limit as its reservation.
        margin_percent: the target of a reservation is the usage plus this margin.
        decay_percent: every few seconds, the reservation decreases by this share of its distance to
            the target.
    """

    startup_s: int = 300
    margin_percent: int = 25
    decay_percent: int = 10


def next_reservation(
    limit: Vector,
    reservation: Vector,
    usage: Vector,
    *,
    age_s: int,
    how: Estimation = Estimation(),  # noqa: B008  # a NamedTuple never changes
) -> Vector:
    """Return the next reservation of a task after measuring its usage.

    >>> limit, half, low = (4000, 0, 0, 0, 0), (2000, 0, 0, 0, 0), (1000, 0, 0, 0, 0)
    >>> (
    ...     next_reservation(limit, limit, low, age_s=299)[0],
    ...     next_reservation(limit, limit, low, age_s=300)[0],
    ... )
    (4000, 3725)
    >>> next_reservation(limit, low, half, age_s=900)[0]
    2500
    """
    if age_s < how.startup_s:
        return limit
    return tuple(
        maximum if row == PORTS_ROW else _next_amount(maximum, reserved, used, how)
        for row, (maximum, reserved, used) in enumerate(zip(limit, reservation, usage, strict=True))
    )


@lru_cache(maxsize=4096)  # an experiment packs the same jobs hundreds of times
def settled_reservation(limit: Vector, usage: Vector) -> Vector:
    """Return the reservation of a task that has had the same usage for a long time.

    >>> settled_reservation((4000, 8, 0, 0, 2), (1000, 8, 0, 0, 0))
    (1250, 8, 0, 0, 2)
    """
    # From below, a reservation reaches its target in one step.
    return next_reservation(limit, usage, usage, age_s=Estimation().startup_s)


def _next_amount(limit: int, reservation: int, usage: int, estimation: Estimation) -> int:
    target = min(limit, usage + usage * estimation.margin_percent // 100)
    if target >= reservation:
        return target
    step = (reservation - target) * estimation.decay_percent // 100
    return reservation - max(step, 1)
