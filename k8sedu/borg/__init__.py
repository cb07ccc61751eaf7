"""Borg: one master and thousands of machines that run jobs of all priorities together.

Read in this order:

1. `cluster_state/`: jobs, task states, priority bands, quota, allocs and the cell
2. `scheduling/`: the pending queue, feasibility checking, scoring and preemption; `invariants` has
   its guarantees
3. `machine/`: the Borglet, resource reclamation, and what happens under resource pressure
4. `master/`: the Borgmaster, its checkpoints and link shards, and the name service
5. `sim/`: the whole system in simulated time, and the paper's experiments on a `synthetic` cell;
   `frames`: the fields that a run records
6. `views/`, `lab/`: animations, charts, and the lab
7. `kubernetes`: what each part of Borg became in Kubernetes

    from k8sedu import borg
    trace = borg.simulate("at 9s crash m2; at 12s crash master", seed=5)
    trace.play()
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.borg import invariants as invariants
    from k8sedu.borg import kubernetes as kubernetes
    from k8sedu.borg import sim as sim
    from k8sedu.borg import small_cell as small_cell
    from k8sedu.borg import views as views
    from k8sedu.borg.cluster_state.bands import band_of as band_of
    from k8sedu.borg.cluster_state.cell import Cell as Cell
    from k8sedu.borg.cluster_state.jobs import BorgJob as BorgJob
    from k8sedu.borg.cluster_state.jobs import Constraint as Constraint
    from k8sedu.borg.cluster_state.jobs import Task as Task
    from k8sedu.borg.lab import lab as lab
    from k8sedu.borg.machine import pressure as pressure
    from k8sedu.borg.machine.borglet import Borglet as Borglet
    from k8sedu.borg.master import name_service as _name_service
    from k8sedu.borg.master import polling as polling
    from k8sedu.borg.master.borgmaster import CellState as CellState
    from k8sedu.borg.master.checkpoint import Checkpoint as Checkpoint
    from k8sedu.borg.master.fauxmaster import Fauxmaster as Fauxmaster
    from k8sedu.borg.master.link_shards import LinkShard as LinkShard
    from k8sedu.borg.scheduling import scoring as scoring
    from k8sedu.borg.scheduling.queue import FifoQueue as FifoQueue
    from k8sedu.borg.scheduling.queue import PendingQueue as PendingQueue
    from k8sedu.borg.scheduling.scheduler import Scheduler as Scheduler
    from k8sedu.borg.scheduling.scheduler import Switches as Switches
    from k8sedu.borg.scheduling.weights import Weights as Weights
    from k8sedu.borg.sim import simulate as simulate

    names = _name_service

attach(__name__)
