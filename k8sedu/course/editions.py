"""The edition of each lesson, which its notebooks name in `lessons.begin`.

A student's edited notebook keeps its code cells, but runs the steps of the installed source. So a
released lesson needs the next edition whenever one of its code cells is added, removed or changed.
The package runs only the current edition.
"""

EDITIONS = {
    "borg": 4,
    "daemonset": 2,
    "deployment": 2,
    "dns_and_ingress": 2,
    "hpa": 3,
    "kube_proxy_modes": 4,
    "kube_scheduler": 4,
    "kubectl": 2,
    "kubelet": 3,
    "lease": 3,
    "objects_and_api": 2,
    "one_cluster": 3,
    "one_host_many_ports": 2,
    "pod": 2,
    "preemption": 3,
    "raft_election": 2,
    "raft_log": 2,
    "replicaset": 2,
    "service_and_endpoints": 4,
    "statefulset": 2,
    "term_and_revision": 3,
    "troubleshooting": 2,
    "two_trees": 2,
    "wal_and_snapshot": 2,
    "watch_and_txn": 2,
    "whole_map": 2,
    "write_a_plugin": 2,
    "write_controller": 2,
}
"""All other lessons are in their first edition."""


def newest_edition(name: str) -> int:
    """Return the number of a lesson's current edition."""
    return EDITIONS.get(name, 1)
