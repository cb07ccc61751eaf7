"""The views behind the verbs of a Raft run; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs(
    {"election": View(animation="k8sedu.raft.views.election.film:film")},
    fork="k8sedu.raft.sim:RERUNS.fork_script",
)
