"""Print the megabytes that a core lab adds to a new process while it runs to its limit.

Run it as `python -m support.lab_memory NAME`, with `tests` in PYTHONPATH.
"""

import sys
from collections.abc import Callable
from functools import partial
from typing import Any

from k8sedu import borg, etcd, raft, scheduler, service
from k8sedu.host.gc_pauses import resident_bytes
from k8sedu.stage.widgets.running_lab import AT_LIMIT
from support.running_labs import Reader
from support.shop_labs import run_cluster_shop, run_service_shop

CORE_LABS: dict[str, Callable[[], Any]] = {
    "raft.lab": partial(raft.lab, size=5, seed=7, hide="logs, notes"),
    "etcd.term_lab": partial(etcd.term_lab, keys=("web", "cart", "db")),
    "a cluster's trees": lambda: etcd.simulate("put a 1").lab("trees"),
    "etcd.lease_lab": partial(etcd.lease_lab, parts="leases, keys, keepalives, clients, timeline"),
    "etcd.request_lab": partial(etcd.request_lab, duration="5s"),
    "borg.lab": partial(borg.lab, hide="status, usage"),
    "scheduler.lab": partial(scheduler.lab, parts="nodes, request, placement, title"),
    "service.lab": partial(service.lab, pods=4),
    "a cluster's shop": lambda: run_cluster_shop().lab("shop"),
    "a Service's shop": lambda: run_service_shop().lab("shop"),
}
"""The labs of the six subjects, with the parts that their lessons show. Borg and the scheduler have
their default workloads, which are busier than those of the lessons. The trees of a single store
have no clock, so those of a cluster take their place. The two shops have 18 customers a second.
"""


def measure_added_mb(lab: Any) -> float:
    """Ask for extensions as a browser does, and return the highest growth of the process."""
    reader = Reader(lab)
    opened_bytes = resident_bytes()
    highest_bytes = opened_bytes
    while lab.film.script.can_continue:
        reader.extend()
        highest_bytes = max(highest_bytes, resident_bytes())
    assert lab.film.notice == AT_LIMIT
    return (highest_bytes - opened_bytes) / 1e6


if __name__ == "__main__":
    sys.stdout.write(f"{measure_added_mb(CORE_LABS[sys.argv[1]]()):.1f}\n")
