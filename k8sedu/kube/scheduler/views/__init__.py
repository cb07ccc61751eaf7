"""Pictures of the Kubernetes scheduler.

- `cycle`: one Pod's cycle step by step: the rejected nodes with reasons, the scores, and the chosen
  node
- `heat_map`, `verdict_table`, `filter_table`, `score_table`: the same results at a glance: nodes ×
  plugins
- `preemption`: a preemption before and after, with the possible victims and the chosen node
- `beside_borg`: the same task in Borg and in kube-scheduler, side by side
- `spread_chart`, `spread_table`: Pods per zone and node, and the skew
- `imbalance_chart`, `imbalance_table`: two profiles side by side
- `table`: a run as a DataFrame
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.scheduler.views.balance import imbalance_chart as imbalance_chart
    from k8sedu.kube.scheduler.views.balance import imbalance_table as imbalance_table
    from k8sedu.kube.scheduler.views.borg_comparison import beside_borg as beside_borg
    from k8sedu.kube.scheduler.views.borg_comparison import beside_borg_film as beside_borg_film
    from k8sedu.kube.scheduler.views.cycle import cycle as cycle
    from k8sedu.kube.scheduler.views.cycle import cycle_film as cycle_film
    from k8sedu.kube.scheduler.views.cycle import cycle_scene as cycle_scene
    from k8sedu.kube.scheduler.views.evicting import preemption as preemption
    from k8sedu.kube.scheduler.views.evicting import preemption_film as preemption_film
    from k8sedu.kube.scheduler.views.heat import filter_table as filter_table
    from k8sedu.kube.scheduler.views.heat import heat_map as heat_map
    from k8sedu.kube.scheduler.views.heat import score_table as score_table
    from k8sedu.kube.scheduler.views.heat import verdict_table as verdict_table
    from k8sedu.kube.scheduler.views.run import table as table
    from k8sedu.kube.scheduler.views.spread import spread_chart as spread_chart
    from k8sedu.kube.scheduler.views.spread import spread_of as spread_of
    from k8sedu.kube.scheduler.views.spread import spread_table as spread_table

attach(__name__)
