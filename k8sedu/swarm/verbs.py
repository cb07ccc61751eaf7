"""The views behind the verbs of a Swarm run; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs(
    {
        "scheduling": View(animation="k8sedu.swarm.views:film"),
        "managers": View(chart="k8sedu.swarm.views:manager_timeline"),
        "update": View(
            animation="k8sedu.swarm.views:update_film", chart="k8sedu.swarm.views:version_timeline"
        ),
        "slots": View(chart="k8sedu.swarm.views:slot_timeline"),
        "tasks": View(table="k8sedu.swarm.views:task_table"),
    },
)
