"""The views behind the verbs of a Borg run; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs(
    {
        "scheduling": View(
            animation="k8sedu.borg.views.schedule:film",
            chart="k8sedu.workload.views.placement_chart:placement_timeline",
            graph="k8sedu.workload.views.placement_data:placement_graph",
            lab="k8sedu.borg.lab:continue_run",
        ),
        "placements": View(
            chart="k8sedu.workload.views.placement_chart:placement_timeline",
            table="k8sedu.workload.views.placement_data:placement_table",
        ),
        "scores": View(table="k8sedu.workload.views.placement_data:score_table"),
        "utilization": View(chart="k8sedu.borg.views.usage.chart:utilization_chart"),
        "usage": View(
            chart="k8sedu.borg.views.usage.chart:usage_chart",
            table="k8sedu.borg.views.usage.chart:usage_table",
        ),
        "architecture": View(animation="k8sedu.borg.views.architecture:architecture_film"),
        "messages": View(animation="k8sedu.borg.lab.messages:message_film"),
        "failovers": View(chart="k8sedu.borg.views.charts:failover_chart"),
    },
    fork="k8sedu.borg.sim:fork",
    vary="k8sedu.borg.sim:vary",
    repeat="k8sedu.borg.sim:repeat",
    explainer="k8sedu.borg.views.explainer.names:BorgExplainer",
)
