"""Pictures of Swarm.

A run's verbs show the tasks on each machine, the managers, and the slots of a service during a
rolling update. `play_mesh` and `mesh_of` show a request through the routing mesh, hop by hop.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.swarm.views.mesh import mesh_film as mesh_film
    from k8sedu.swarm.views.mesh import mesh_of as mesh_of
    from k8sedu.swarm.views.mesh import play_mesh as play_mesh

attach(__name__)
