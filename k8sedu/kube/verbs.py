"""The views behind the verbs of a run of a cluster; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs(
    {
        "cluster": View(
            animation="k8sedu.kube.views.films:film_with_lecture",
            chart="k8sedu.kube.views:pod_timeline",
            table="k8sedu.kube.views:table",
        ),
        "scaling": View(
            animation="k8sedu.kube.views:scaling_film", chart="k8sedu.kube.views:scaling_timeline"
        ),
        "ordinals": View(
            animation="k8sedu.kube.views:ordinals_film", chart="k8sedu.kube.views:ordinal_timeline"
        ),
        "rollout": View(chart="k8sedu.kube.views:rollout_timeline"),
        "jobs": View(chart="k8sedu.kube.views:job_timeline"),
        "daemons": View(chart="k8sedu.kube.views:node_timeline"),
        "objects": View(
            chart="k8sedu.kube.views:object_map", graph="k8sedu.kube.views:object_graph"
        ),
        "causes": View(graph="k8sedu.kube.views.graphs:causes_until"),
    },
    default=lambda run: "scaling" if "hpa" in run.parameters else "cluster",
)
