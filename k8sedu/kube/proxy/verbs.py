"""The views behind the verbs of a run of a Service; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs({"routing": View(animation="k8sedu.kube.proxy.views:film")})
