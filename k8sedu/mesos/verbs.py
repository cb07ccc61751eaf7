"""The views behind the verbs of a Mesos run; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs(
    {
        "scheduling": View(animation="k8sedu.mesos.views:film"),
        "shares": View(chart="k8sedu.mesos.views:share_timeline"),
    }
)
DRF = Verbs({"ledger": View(animation="k8sedu.mesos.views:ledger_of_run")})
