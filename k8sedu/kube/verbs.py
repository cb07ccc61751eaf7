"""The views behind the verbs of a run of a cluster; see `k8sedu.trace.verbs`."""

from k8sedu.kube.customers.verbs import BULKY_KEYS, CUSTOMER_EXPLAINER, CUSTOMER_VIEWS
from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs(
    {
        "cluster": View(
            animation="k8sedu.kube.views.cluster.film:cluster_film",
            chart="k8sedu.kube.views.cluster.charts:pod_timeline",
            table="k8sedu.kube.views:table",
            lab="k8sedu.kube.lab.opening:continue_run",
        ),
        "scaling": View(
            animation="k8sedu.kube.views.scaling_film:scaling_film",
            chart="k8sedu.kube.views:scaling_timeline",
        ),
        "ordinals": View(
            animation="k8sedu.kube.views.ordinals:ordinals_film",
            chart="k8sedu.kube.views.ordinal_charts:ordinal_timeline",
        ),
        "trees": View(animation="k8sedu.kube.lab.following:tree_animation"),
        "scheduling": View(
            animation="k8sedu.kube.lab.following:scheduling_animation",
            moment="k8sedu.kube.lab.schedule:scheduling_moment",
        ),
        "placements": View(table="k8sedu.kube.lab.schedule:placement_table"),
        "scores": View(table="k8sedu.kube.lab.schedule:score_table"),
        "requests": View(table="k8sedu.kube.lab.schedule:request_table"),
        **CUSTOMER_VIEWS,
        "shop": CUSTOMER_VIEWS["shop"]._replace(lab="k8sedu.kube.lab.opening:continue_shop"),
        "terms": View(animation="k8sedu.kube.lab.following:term_animation"),
        "follow": View(animation="k8sedu.kube.lab.following:follow_film"),
        "routing": View(animation="k8sedu.kube.lab.following:routing_animation"),
        "rollout": View(chart="k8sedu.kube.views.cluster.charts:rollout_timeline"),
        "jobs": View(chart="k8sedu.kube.views.work_charts:job_timeline"),
        "daemons": View(chart="k8sedu.kube.views.work_charts:node_timeline"),
        "objects": View(
            chart="k8sedu.kube.views.object_chart:object_map",
            graph="k8sedu.kube.views:object_graph",
        ),
        "causes": View(graph="k8sedu.kube.views.graphs:causes_until"),
    },
    fork="k8sedu.kube.sim.forks:fork",
    vary="k8sedu.kube.sim.forks:vary",
    spell_line="k8sedu.kube.sim.forks:spell_line",
    repeat="k8sedu.kube.sim.observing.repetition:repeat",
    bulky_keys=BULKY_KEYS,
    frameless_explainer=CUSTOMER_EXPLAINER,
    explainer="k8sedu.kube.lab.explainer:ClusterExplainer",
    default=lambda run: "scaling" if "hpa" in run.parameters else "cluster",
    left_out={
        "election": (
            "its etcd delivers votes without delay; play('terms') shows the gap and the winner,"
            " and raft.simulate('at 900ms crash leader').play() shows the votes"
        ),
        "leases": (
            "a node's Lease is an ordinary key, not an etcd lease; play('trees',"
            " only='lease/node-1') shows its renewals, and a run of etcd.simulate shows leases"
            " that expire"
        ),
    },
)
