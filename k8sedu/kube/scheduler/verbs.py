"""The views behind the verbs of a run of kube-scheduler; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs(
    {
        "scheduling": View(
            animation="k8sedu.kube.scheduler.views.run:film",
            moment="k8sedu.kube.scheduler.views.run:draw_moment",
            chart="k8sedu.kube.scheduler.views.placement_chart:placement_timeline",
            graph="k8sedu.workload.views.placement_data:placement_graph",
            lab="k8sedu.kube.scheduler.lab.run_lab:RunLab",
        ),
        "placements": View(
            chart="k8sedu.kube.scheduler.views.placement_chart:placement_timeline",
            table="k8sedu.workload.views.placement_data:placement_table",
        ),
        "scores": View(table="k8sedu.workload.views.placement_data:score_table"),
        "utilization": View(chart="k8sedu.workload.views.charts:utilization_chart"),
        "queue": View(
            chart="k8sedu.kube.scheduler.views.waiting:queue_chart",
            table="k8sedu.kube.scheduler.views.waiting:backoff_table",
        ),
    },
    fork="k8sedu.kube.scheduler.sim:fork",
    vary="k8sedu.kube.scheduler.sim:vary",
    repeat="k8sedu.kube.scheduler.sim:repeat",
    explainer="k8sedu.kube.scheduler.views.explainer.names:SchedulerExplainer",
)
