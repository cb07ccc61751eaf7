"""Pictures of Swarm.

- `play`: the tasks on each machine, and the managers of classic Swarm or swarm mode
- `play_update`: the slots of a service during a rolling update or rollback
- `play_mesh`, `mesh_of`: a request through the routing mesh, hop by hop
- `version_timeline`, `slot_timeline`, `manager_timeline`: charts of versions, slots and managers
  over time
- `task_table`: the tasks of a service as `docker service ps` shows them
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.swarm.views.charts import manager_timeline as manager_timeline
    from k8sedu.swarm.views.charts import slot_timeline as slot_timeline
    from k8sedu.swarm.views.charts import task_table as task_table
    from k8sedu.swarm.views.charts import version_timeline as version_timeline
    from k8sedu.swarm.views.film import film as film
    from k8sedu.swarm.views.film import play as play
    from k8sedu.swarm.views.mesh import mesh_film as mesh_film
    from k8sedu.swarm.views.mesh import mesh_of as mesh_of
    from k8sedu.swarm.views.mesh import play_mesh as play_mesh
    from k8sedu.swarm.views.update import play_update as play_update
    from k8sedu.swarm.views.update import update_film as update_film

attach(__name__)
