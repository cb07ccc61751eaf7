"""Pictures of Borg.

A run's `play` shows how each task goes through the pending queue, feasibility checking, scoring and
preemption. Further pictures:

- `architecture_scene`: the parts of a cell and their messages
- `polling_chart`, `polling_table`: the cost of polling with 1, 5 or 20 link shards
- `failovers`: the phases of each failover
- `head_of_line`: head-of-line blocking, with and without round robin
- `compaction_chart`, `switches_chart`: the experiments of the paper
- `table`: a run as a pandas DataFrame
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.borg.views.cell_scene import architecture_scene as architecture_scene
    from k8sedu.borg.views.charts import failovers as failovers
    from k8sedu.borg.views.charts import head_of_line as head_of_line
    from k8sedu.borg.views.charts import polling_chart as polling_chart
    from k8sedu.borg.views.charts import polling_table as polling_table
    from k8sedu.borg.views.charts import table as table
    from k8sedu.borg.views.compaction import compaction_chart as compaction_chart
    from k8sedu.borg.views.compaction import switches_chart as switches_chart

attach(__name__)
