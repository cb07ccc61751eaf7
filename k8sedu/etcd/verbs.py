"""The views behind the verbs of an etcd run; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

CLUSTER = Verbs(
    {"terms": View(animation="k8sedu.etcd.views.term_revision.film:term_film")},
    fork="k8sedu.etcd.sim:RERUNS.fork_script",
)
STORE = Verbs(
    {"trees": View(animation="k8sedu.etcd.views.trees.film:story_film")},
    fork="k8sedu.etcd.sim.replay:fork_commands",
)
