"""Judges for scaling: an autoscaler's calculation, an autoscaler's rules under loads that students
have not seen, a database that must keep its data, and a DaemonSet.

Read the files in this order:

1. `scenes` - the shops and databases that are generated for a student
2. `sums` - how many Pods an autoscaler requests in one sync
3. `days` - what a rule costs under a day's load: lost requests and Pod minutes
4. `disks` - which data a database finds on its disk after it loses its Pod or node
5. `daemons` - which nodes run the Pods of a DaemonSet
6. `pictures` and `exams` - what the notebook shows and checks
"""

from __future__ import annotations

from k8sedu.homework.judges.scaling.daemons import (
    collector,
    covers,
    daemons,
    leaves_no_gap,
    sets_places,
    updates_half,
)
from k8sedu.homework.judges.scaling.days import bears, day_with, sets_a_rule, trial
from k8sedu.homework.judges.scaling.disks import keeps, mends
from k8sedu.homework.judges.scaling.scenes import database, looks, shop
from k8sedu.homework.judges.scaling.sums import are_counts, asks_for
from k8sedu.homework.judges.workloads.clusters import tell

__all__ = [
    "are_counts",
    "asks_for",
    "bears",
    "collector",
    "covers",
    "daemons",
    "database",
    "day_with",
    "keeps",
    "leaves_no_gap",
    "looks",
    "mends",
    "sets_a_rule",
    "sets_places",
    "shop",
    "tell",
    "trial",
    "updates_half",
]
