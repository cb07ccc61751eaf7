"""Workloads: resources, jobs and machines in terms that all cluster managers in this course share.

Read in this order:

1. `resources`: whole numbers of millicores, bytes and thousandths of a GPU
2. `jobs`: jobs of identical tasks, machines, and a workload of both
3. `cluster`: the state of a cluster: the machine of each task, and the free resources
4. `arrivals`: generated workloads, with their assumptions as numbers
5. `sim`: the recorder for runs of any manager; `frames`: the fields that it records
6. `outcome`: the results of a run, as numbers that can be compared
7. `readers`, `specimens`: traces of real clusters as workloads, with a tiny sample in each format
8. `packing`: six policies for packing GPUs, on a real trace
9. `views`: the film of any manager's schedule, and charts

    from random import Random
    cell = workload.make(Random(7))
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.workload import packing as packing
    from k8sedu.workload import readers as readers
    from k8sedu.workload import sim as sim
    from k8sedu.workload import specimens as specimens
    from k8sedu.workload import views as views
    from k8sedu.workload.arrivals import Mix as Mix
    from k8sedu.workload.arrivals import make as make
    from k8sedu.workload.cluster import Cluster as Cluster
    from k8sedu.workload.jobs import Job as Job
    from k8sedu.workload.jobs import Machine as Machine
    from k8sedu.workload.jobs import Workload as Workload
    from k8sedu.workload.outcome import Outcome as Outcome
    from k8sedu.workload.resources import Resources as Resources

attach(__name__)
