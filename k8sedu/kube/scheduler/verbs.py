"""The views behind the verbs of a run of kube-scheduler; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs({"scheduling": View(animation="k8sedu.kube.scheduler.views:film")})
