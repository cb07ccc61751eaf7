"""Pack Pods onto thousands of machines: which machine should run the next Pod, so that the last
ones still fit?

This is the experiment of a well-known trace: Pods with GPU requests arrive one after the other, and
none of them terminates. It measures the share of the GPUs that could be allocated, depending on the
share that was requested. Six scoring policies differ by up to eight percent of a cluster that
costs millions.

Read in this order:

1. `columns`: machines and kinds of Pods as columns of numbers
2. `policies`: random, best fit, dot product, GPU packing, GPU clustering
3. `fragmentation`: free GPU capacity that future Pods cannot use, and the policy that minimizes it
4. `packer`: places one Pod after the other, with cached scores
5. `curve`: a workload scaled to 130 % of the GPUs, and the resulting curve
6. `published`, `sim`, `views`: the published results, runs over many seeds, and charts of both

Only these files in `workload` use NumPy: the scores of all machines for all kinds of Pods form a
matrix.

    from k8sedu.workload import packing, readers
    cell = readers.openb("nodes.csv", "pods.csv").workload
    curve = packing.run(cell, policy="bestfit", load=130, seed=42)
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.workload.packing import published as published
    from k8sedu.workload.packing import views as views
    from k8sedu.workload.packing.curve import Curve as Curve
    from k8sedu.workload.packing.curve import Mean as Mean
    from k8sedu.workload.packing.curve import mean as mean
    from k8sedu.workload.packing.packer import Packer as Packer
    from k8sedu.workload.packing.policies import POLICIES as POLICIES
    from k8sedu.workload.packing.sim import run as run
    from k8sedu.workload.packing.sim import trials as trials

attach(__name__)
