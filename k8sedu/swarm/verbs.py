"""The views behind the verbs of a Swarm run; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs(
    {
        "scheduling": View(animation="k8sedu.swarm.views.film:film"),
        "managers": View(chart="k8sedu.swarm.views.charts:manager_timeline"),
        "update": View(
            animation="k8sedu.swarm.views.update:update_film",
            chart="k8sedu.swarm.views.charts:version_timeline",
        ),
        "slots": View(chart="k8sedu.swarm.views.charts:slot_timeline"),
        "tasks": View(table="k8sedu.swarm.views.charts:task_table"),
    },
)
