"""Pictures of Borg.

- `play`: a run as a film: each task goes through the pending queue, feasibility checking, scoring
  and preemption
- `architecture`: the messages of the same run: polls, full reports, differences, log replication,
  elections, checkpoints
- `sequence`: who sends what to whom, as a sequence diagram
- `polling_chart`, `polling_table`: the cost of polling with 1, 5 or 20 link shards
- `recovery_timeline`: the phases of a failover
- `head_of_line`: head-of-line blocking, with and without round robin
- `compaction_chart`, `switches_chart`: the experiments of the paper
- `table`: a run as a pandas DataFrame
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.borg.views.architecture import architecture as architecture
    from k8sedu.borg.views.architecture import architecture_film as architecture_film
    from k8sedu.borg.views.cell_scene import architecture_scene as architecture_scene
    from k8sedu.borg.views.charts import failovers as failovers
    from k8sedu.borg.views.charts import head_of_line as head_of_line
    from k8sedu.borg.views.charts import polling_chart as polling_chart
    from k8sedu.borg.views.charts import polling_table as polling_table
    from k8sedu.borg.views.charts import recovery_timeline as recovery_timeline
    from k8sedu.borg.views.charts import table as table
    from k8sedu.borg.views.compaction import compaction_chart as compaction_chart
    from k8sedu.borg.views.compaction import switches_chart as switches_chart
    from k8sedu.borg.views.schedule import film as film
    from k8sedu.borg.views.schedule import play as play

attach(__name__)
