"""Swarm mode: Docker's second Swarm. You declare the desired state, and the managers maintain it.

Read in this order:

1. `service`: the specification of a service, with Docker's exact defaults
2. `task`: the states of a task, which only go forward
3. `store`: the state that all managers share, as a small state machine on Raft's log
4. `constraints`, `pipeline`: which nodes are suitable, and Docker's message if there are none
5. `scheduler`: the tree of placement preferences, and the order of nodes
6. `restarts`, `updater`: restarts of failed tasks, rolling updates and rollbacks
7. `manager`: all control loops of the leader
8. `mesh`: the routing mesh: every node answers on a service's port

The driver in simulated time is `k8sedu.swarm.sim.services`.
"""

from k8sedu.swarm.mode.mesh import Mesh
from k8sedu.swarm.mode.service import Port, Restart, Service, Spec, Update
from k8sedu.swarm.mode.task import STATES, Task

__all__ = ["STATES", "Mesh", "Port", "Restart", "Service", "Spec", "Task", "Update"]
