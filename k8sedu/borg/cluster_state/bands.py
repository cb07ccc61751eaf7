"""Priority bands: which tasks may preempt which.

Every job has a priority, and the range of priorities is divided into bands, each with a purpose. A
task may preempt tasks of lower priority. In the production band, that would cause cascades: A
evicts B, B evicts C, and one new task disturbs a whole cell. So there is one exception: production
never preempts production. Monitoring is above production and may preempt it; in the batch and
best-effort bands, a higher priority is enough to preempt a task.

Source: Verma et al., EuroSys 2015, section 2.5 (the bands and the rule); the bounds are those of
the 2019 trace, Tirmazi et al., EuroSys 2020 (free up to 99, batch 110 to 115 and mid 116 to 119,
production 120 to 359, monitoring from 360). The paper of 2015 has no mid tier, so 100 to 119 are
batch here.
"""

from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words


class PriorityError(K8sEduError, ValueError):
    """Raised for a priority that does not belong to any band."""


class Band(NamedTuple):
    """A range of priorities with one purpose; both bounds are included."""

    name: str
    lowest: int
    highest: int
    says: Words
    """A description of the band's purpose."""


HIGHEST = 2**31 - 1
MONITORING = Band(
    "monitoring", 360, HIGHEST, Words("tasks that monitor everything else", "监视其他一切的任务")
)
PRODUCTION = Band(
    "production", 120, 359, Words("services that users wait for", "用户正在等待的服务")
)
BATCH = Band("batch", 100, 119, Words("batch jobs that are not urgent", "可以慢慢做的批处理"))
BEST_EFFORT = Band(
    "best effort", 0, 99, Words("tests, and free jobs on spare resources", "测试，以及用剩下的资源")
)
BANDS = (MONITORING, PRODUCTION, BATCH, BEST_EFFORT)
"""All bands, from the highest priority to the lowest."""


def band_of(priority: int) -> Band:
    """Return the band of a priority.

    >>> [band_of(priority).name for priority in (0, 99, 100, 119, 120, 359, 360)]
    ['best effort', 'best effort', 'batch', 'batch', 'production', 'production', 'monitoring']

    Raises:
        PriorityError: the priority is negative or needs more than 31 bits.
    """
    for band in BANDS:
        if band.lowest <= priority <= band.highest:
            return band
    raise PriorityError(f"got priority {priority}, expected 0 to {HIGHEST}")


def is_prod(priority: int) -> bool:
    """Return whether a priority is *prod*: in the monitoring or the production band. All others are
    non-prod.

    >>> is_prod(360), is_prod(120), is_prod(119)
    (True, True, False)
    """
    return priority >= PRODUCTION.lowest


def preempts_below(priority: int) -> int:
    """Return the limit for evictions: a task of this priority may evict only tasks with a priority
    below the result. The result is the priority itself or, in the production band, the lower bound
    of this band.

    >>> preempts_below(400), preempts_below(300), preempts_below(110)
    (400, 120, 110)
    """
    return PRODUCTION.lowest if PRODUCTION.lowest <= priority <= PRODUCTION.highest else priority


def may_preempt(priority: int, victim: int) -> bool:
    """Return whether a task of this priority may preempt one with priority `victim`.

    >>> may_preempt(300, 200), may_preempt(300, 119), may_preempt(400, 300), may_preempt(50, 50)
    (False, True, True, False)
    """
    return victim < preempts_below(priority)
