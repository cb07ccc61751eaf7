"""The views behind the verbs of a Docker run; see `k8sedu.trace.verbs`."""

from k8sedu.trace.verbs import Verbs, View

VERBS = Verbs(
    {
        "host": View(animation="k8sedu.docker.views.film:film", table="k8sedu.docker.views:table"),
        "addresses": View(chart="k8sedu.docker.views.charts:address_timeline"),
        "growth": View(
            chart="k8sedu.docker.views.charts:growth_chart",
            table="k8sedu.docker.views.charts:growth",
        ),
        "ports": View(table="k8sedu.docker.views.charts:port_table"),
    }
)
