"""The views behind the verbs of a Borg run; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs({"scheduling": View(animation="k8sedu.borg.views:film")})
