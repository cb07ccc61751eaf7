"""The views behind the verbs of a run of a Service; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

_VIEWS = "k8sedu.kube.proxy.views"

VERBS = Verbs(
    {
        "routing": View(
            animation=f"{_VIEWS}.run:film",
            chart=f"{_VIEWS}.run_chart:routing_chart",
            table=f"{_VIEWS}.run:table",
            graph=f"{_VIEWS}.run_graph:service_graph",
            lab="k8sedu.kube.proxy.lab.run_lab:RunLaboratory",
        ),
        "connections": View(table=f"{_VIEWS}.run_tables:connection_table"),
        "requests": View(table=f"{_VIEWS}.run_tables:request_table"),
        "failover": View(
            chart=f"{_VIEWS}.failover:failover_timeline", table=f"{_VIEWS}.failover:failover_table"
        ),
    },
    fork="k8sedu.kube.proxy.sim.runs:RERUNS.fork_script",
)
