"""The metrics of a member in Prometheus' text format: name, description, type and value.

    curl -s http://127.0.0.1:2379/metrics | grep revision

Names, descriptions and types are the same as in etcd, so dashboards for etcd also work with the
model.

Source: etcd 3.4.23, its answer to GET /metrics; Prometheus, the text format 0.0.4.
Left out: durations, and metrics for things that the model does not have: disk latency, Go's memory,
gRPC counters.
"""

from typing import NamedTuple

from k8sedu.etcd.api import StatusResponse
from k8sedu.etcd.store.mvcc import Store


class Metric(NamedTuple):
    """One metric."""

    name: str
    meaning: str
    value: int
    labels: str = ""

    def lines(self) -> str:
        """Format the three lines of a metric.

        >>> print(Metric("etcd_server_has_leader", "Whether or not a leader exists.", 1).lines())
        # HELP etcd_server_has_leader Whether or not a leader exists.
        # TYPE etcd_server_has_leader gauge
        etcd_server_has_leader 1
        """
        return (
            f"# HELP {self.name} {self.meaning}\n# TYPE {self.name} gauge\n{self.name}{self.labels}"
            f" {self.value}"
        )


def exposition(status: StatusResponse, store: Store) -> str:
    """Return the metrics of a member and its store."""
    release = store.release
    is_leader = status.leader != 0 and status.leader == status.header.member_id
    metrics = (
        Metric(
            "etcd_cluster_version",
            "Which version is running. 1 for 'cluster_version' label with current cluster version",
            1,
            f'{{cluster_version="{release.major}.{release.minor}"}}',
        ),
        Metric(
            "etcd_debugging_mvcc_compact_revision",
            "The revision of the last compaction in store.",
            store.compact_revision,
        ),
        Metric(
            "etcd_debugging_mvcc_current_revision", "The current revision of store.", store.revision
        ),
        Metric(
            "etcd_debugging_mvcc_keys_total",
            "Total number of keys.",
            store.range(b"\0", b"\0").count,
        ),
        Metric(
            "etcd_mvcc_db_total_size_in_bytes",
            "Total size of the underlying database physically allocated in bytes.",
            status.dbSize,
        ),
        Metric(
            "etcd_server_has_leader",
            "Whether or not a leader exists. 1 is existence, 0 is not.",
            int(status.leader != 0),
        ),
        Metric(
            "etcd_server_is_leader",
            "Whether or not this member is a leader. 1 if is, 0 otherwise.",
            int(is_leader),
        ),
        Metric(
            "etcd_server_proposals_applied_total",
            "The total number of consensus proposals applied.",
            status.raftAppliedIndex,
        ),
        Metric(
            "etcd_server_proposals_committed_total",
            "The total number of consensus proposals committed.",
            status.raftIndex,
        ),
        Metric(
            "etcd_server_version",
            "Which version is running. 1 for 'server_version' label with current version.",
            1,
            f'{{server_version="{release}"}}',
        ),
    )
    return "\n".join(metric.lines() for metric in metrics) + "\n"
