"""The views behind the verbs of a run of the API server; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs({"requests": View(animation="k8sedu.kube.apiserver.views:film")})
