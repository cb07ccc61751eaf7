"""The views behind the verbs of a run of a protocol; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs({"messages": View(animation="k8sedu.protocol.views.film:film")})
