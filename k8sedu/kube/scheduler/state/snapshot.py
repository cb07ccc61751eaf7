"""A snapshot of the node table, which does not change during a scheduling cycle.

Source: kubernetes 1.35, pkg/scheduler/backend/cache/snapshot.go, cache.go (UpdateSnapshot).
"""

from k8sedu.kube.scheduler.state.table import NodeTable


class Snapshot(NodeTable):
    """A copy of a table that can apply later changes of the original.

    >>> from k8sedu.kube.api.objects import Node
    >>> table = NodeTable([Node.of({"metadata": {"name": "n1"}})])
    >>> seen = Snapshot(table)
    >>> table.add_node(Node.of({"metadata": {"name": "n2"}}))
    >>> len(seen), seen.refresh(), len(seen)
    (1, 1, 2)

    Args:
        source: the table to copy. The first copy costs O(nodes + Pods).
    """

    def __init__(self, source: NodeTable) -> None:
        super().__init__(map(source.node, source.names), release=source.release)
        for info, node_name in source.pods():
            self.add_pod(info, node_name)
        self._source = source
        self._follower_id = source.journal.follow(self)

    def refresh(self) -> int:
        """Apply the changes since the last call. Return their number. O(these changes)"""
        changes = self._source.journal.read_changes(self._follower_id)
        for name, arguments in changes:
            getattr(self, name)(*arguments)
        return len(changes)
