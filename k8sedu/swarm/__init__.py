"""Swarm: Docker's own cluster managers, classic Swarm and swarm mode.

Read in this order:

1. `expressions`, `filters`: which hosts are suitable, with classic Swarm's own messages
2. `classic`: the three strategies with their exact weights
3. `mode`: swarm mode: services, tasks, the scheduler, rolling updates and rollbacks, the routing
   mesh
4. `invariants`: the guarantees for every run, by name
5. `sim`: both systems in simulated time, with failures of managers and nodes
6. `views`, `lab`: films, timelines and laboratories

    from k8sedu import swarm
    trace = swarm.simulate("at 9s crash m2", seed=5, strategy="binpack")
    trace.play()
    web = swarm.Service("web", swarm.Spec("web:1"), replicas=6)
    update = swarm.update("web", image="web:2", at_ms=20_000)
    trace = swarm.simulate_services([web], orders=[update])
    trace.play("update")
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.swarm import classic as classic
    from k8sedu.swarm import filters as filters
    from k8sedu.swarm import invariants as invariants
    from k8sedu.swarm import mode as mode
    from k8sedu.swarm import views as views
    from k8sedu.swarm.lab import lab as lab
    from k8sedu.swarm.lab import update_lab as update_lab
    from k8sedu.swarm.mode import Mesh as Mesh
    from k8sedu.swarm.mode import Port as Port
    from k8sedu.swarm.mode import Restart as Restart
    from k8sedu.swarm.mode import Service as Service
    from k8sedu.swarm.mode import Spec as Spec
    from k8sedu.swarm.mode import Update as Update
    from k8sedu.swarm.sim import create as create
    from k8sedu.swarm.sim import drain as drain
    from k8sedu.swarm.sim import fleet as fleet
    from k8sedu.swarm.sim import rollback as rollback
    from k8sedu.swarm.sim import scale as scale
    from k8sedu.swarm.sim import simulate as simulate
    from k8sedu.swarm.sim import simulate_services as simulate_services
    from k8sedu.swarm.sim import update as update

attach(__name__)
