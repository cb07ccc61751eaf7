"""The views behind the verbs of a run of a kubelet; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs(
    {
        "containers": View(
            animation="k8sedu.kube.kubelet.views.film:film",
            chart="k8sedu.kube.kubelet.views.timeline:lane_chart",
        )
    },
    explainer="k8sedu.kube.kubelet.views.explainer:NodeExplainer",
    repeat="k8sedu.kube.kubelet.sim:repeat",
)
