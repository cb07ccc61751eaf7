"""Pictures of a Docker host. Each is a function of a trace and never runs a simulation.

A run's `play` shows the growing port table, and packets hop by hop with their rewritten addresses.

- `host_scene`: one moment of a host as shapes
- `table`: a run as a pandas DataFrame
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.docker.views.charts import table as table
    from k8sedu.docker.views.charts import tenures as tenures
    from k8sedu.docker.views.film import PortsError as PortsError
    from k8sedu.docker.views.scene import host_scene as host_scene

attach(__name__)
