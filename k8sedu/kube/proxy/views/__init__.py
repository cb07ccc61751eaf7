"""Pictures of Services and kube-proxy.

- `packet_walk`, `packet_scene`, `walk_table`: one request, rule by rule, from the client to a Pod
  and back
- `four_modes`, `modes_table`: the same packet in several modes, side by side
- `service_scene`, `balancing_scene`: the picture of Service routing (`service/`) as a still,
  from manifests or from many connections
- `distribution_chart`, `distribution_table`: the shares of many requests compared with 1/n;
  `affinity_chart`: session affinity by client
- `table`: a run as a DataFrame
- `rules_chart`, `first_packet_chart`, `rewrite_chart`, `cost_curves`, `cost_table`: the costs of
  thousands of Services
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.proxy.views.affinity import affinity_chart as affinity_chart
    from k8sedu.kube.proxy.views.costs import cost_curves as cost_curves
    from k8sedu.kube.proxy.views.costs import cost_table as cost_table
    from k8sedu.kube.proxy.views.costs import first_packet_chart as first_packet_chart
    from k8sedu.kube.proxy.views.costs import rewrite_chart as rewrite_chart
    from k8sedu.kube.proxy.views.costs import rules_chart as rules_chart
    from k8sedu.kube.proxy.views.graph import balancing_scene as balancing_scene
    from k8sedu.kube.proxy.views.graph import service_scene as service_scene
    from k8sedu.kube.proxy.views.modes import four_modes as four_modes
    from k8sedu.kube.proxy.views.modes import four_modes_film as four_modes_film
    from k8sedu.kube.proxy.views.modes import modes_table as modes_table
    from k8sedu.kube.proxy.views.packet.film import WalkError as WalkError
    from k8sedu.kube.proxy.views.packet.film import packet_scene as packet_scene
    from k8sedu.kube.proxy.views.packet.film import packet_walk as packet_walk
    from k8sedu.kube.proxy.views.packet.film import packet_walk_film as packet_walk_film
    from k8sedu.kube.proxy.views.packet.film import walk_table as walk_table
    from k8sedu.kube.proxy.views.runs.film import table as table
    from k8sedu.kube.proxy.views.spread import distribution_chart as distribution_chart
    from k8sedu.kube.proxy.views.spread import distribution_table as distribution_table

attach(__name__)
