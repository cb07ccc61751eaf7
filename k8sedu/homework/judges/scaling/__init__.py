"""Judges for scaling: an autoscaler's calculation, an autoscaler's rules under loads that students
have not seen, a database that must keep its data, and a DaemonSet.

Read the files in this order:

1. `scenes` - the shops and databases that are generated for a student
2. `replica_counts` - how many Pods an autoscaler requests in one sync
3. `days` - what a rule costs under a day's load: lost requests and Pod minutes
4. `disks` - which data a database finds on its disk after it loses its Pod or node
5. `daemons` - which nodes run the Pods of a DaemonSet
6. `pictures` and `exams` - what the notebook shows and checks
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.homework.judges.scaling.daemons import collector as collector
    from k8sedu.homework.judges.scaling.daemons import covers as covers
    from k8sedu.homework.judges.scaling.daemons import daemons as daemons
    from k8sedu.homework.judges.scaling.daemons import leaves_no_gap as leaves_no_gap
    from k8sedu.homework.judges.scaling.daemons import sets_places as sets_places
    from k8sedu.homework.judges.scaling.daemons import updates_half as updates_half
    from k8sedu.homework.judges.scaling.days import bears as bears
    from k8sedu.homework.judges.scaling.days import day_with as day_with
    from k8sedu.homework.judges.scaling.days import sets_a_rule as sets_a_rule
    from k8sedu.homework.judges.scaling.days import trial as trial
    from k8sedu.homework.judges.scaling.disks import keeps as keeps
    from k8sedu.homework.judges.scaling.disks import mends as mends
    from k8sedu.homework.judges.scaling.replica_counts import are_counts as are_counts
    from k8sedu.homework.judges.scaling.replica_counts import asks_for as asks_for
    from k8sedu.homework.judges.scaling.scenes import database as database
    from k8sedu.homework.judges.scaling.scenes import looks as looks
    from k8sedu.homework.judges.scaling.scenes import shop as shop
    from k8sedu.homework.judges.workloads.clusters import tell as tell

attach(__name__)
