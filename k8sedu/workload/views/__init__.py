"""Films and charts of any manager's schedule.

- `play`: the film: the queue, the machines with their tasks, why a machine was rejected, and which
  one was chosen
- `schedule_scene`: a single moment from the film
- `utilisation_timeline`, `wait_cdf`: charts of one run, or of several
- `comparison`: several runs on one page; its parts are `utilisation_lines`, `packing_chart`,
  `waits_by_priority`
- `outcome_table`: runs side by side as a table
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.workload.views.charts import outcome_table as outcome_table
    from k8sedu.workload.views.charts import utilisation_timeline as utilisation_timeline
    from k8sedu.workload.views.charts import wait_cdf as wait_cdf
    from k8sedu.workload.views.film import play as play
    from k8sedu.workload.views.film import schedule_film as schedule_film
    from k8sedu.workload.views.scene import schedule_scene as schedule_scene
    from k8sedu.workload.views.side_by_side import comparison as comparison
    from k8sedu.workload.views.side_by_side import packing_chart as packing_chart
    from k8sedu.workload.views.side_by_side import utilisation_lines as utilisation_lines
    from k8sedu.workload.views.side_by_side import waits_by_priority as waits_by_priority

attach(__name__)
