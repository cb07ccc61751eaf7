"""Pictures of a Docker host. Each is a function of a trace and never runs a simulation.

- `play`: an animation of the growing port table and of packets, hop by hop, with their rewritten
  addresses
- `growth_chart`, `address_timeline`: matplotlib, each takes `ax=` and returns Axes
- `table`, `port_table`, `growth`: pandas
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.docker.views.charts import address_timeline as address_timeline
    from k8sedu.docker.views.charts import growth as growth
    from k8sedu.docker.views.charts import growth_chart as growth_chart
    from k8sedu.docker.views.charts import port_table as port_table
    from k8sedu.docker.views.charts import table as table
    from k8sedu.docker.views.charts import tenures as tenures
    from k8sedu.docker.views.film import PortsError as PortsError
    from k8sedu.docker.views.film import film as film
    from k8sedu.docker.views.film import play as play
    from k8sedu.docker.views.scene import host_scene as host_scene

attach(__name__)
