"""The order in which the scheduler visits nodes: round-robin over the zones.

The scheduler does not visit all nodes of a large cluster, and the first few hundred nodes of a
plain list could all be in the same zone. So it visits the first node of every zone, then the second
of every zone, and so on.

Source: kubernetes, pkg/scheduler/backend/cache/node_tree.go.
"""

from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.zones import zone_key


class NodeTree:
    """The nodes by zone. A change costs O(nodes of the zone), the order O(nodes).

    >>> tree = NodeTree()
    >>> for name, zone in (("a1", "a"), ("a2", "a"), ("a3", "a"), ("b1", "b")):
    ...     tree.add(
    ...         Node.of(
    ...             {"metadata": {"name": name, "labels": {"topology.kubernetes.io/zone": zone}}}
    ...         )
    ...     )
    >>> tree.order()
    ['a1', 'b1', 'a2', 'a3']
    """

    def __init__(self) -> None:
        self._zones: dict[str, dict[str, None]] = {}
        """Zone → its nodes, both in the order in which they were added."""
        self._zone_of: dict[str, str] = {}

    def __len__(self) -> int:
        """Return the number of nodes."""
        return len(self._zone_of)

    def __contains__(self, name: str) -> bool:
        """Return whether this node exists."""
        return name in self._zone_of

    def add(self, node: Node) -> None:
        """Add a node at the end of its zone. An existing node keeps its position."""
        if node.name in self._zone_of:
            return
        zone = zone_key(node)
        self._zones.setdefault(zone, {})[node.name] = None
        self._zone_of[node.name] = zone

    def remove(self, name: str) -> None:
        """Remove a node, and also its zone if no other node is left there."""
        zone = self._zone_of.pop(name, None)
        if zone is None:
            return
        del self._zones[zone][name]
        if not self._zones[zone]:
            del self._zones[zone]

    def update(self, node: Node) -> None:
        """Update a node. Its position changes only if its zone has changed."""
        if self._zone_of.get(node.name) != zone_key(node):
            self.remove(node.name)
            self.add(node)

    def order(self) -> list[str]:
        """Return the names in the order of the search."""
        zones = [iter(nodes) for nodes in self._zones.values()]
        names: list[str] = []
        while zones:
            unfinished = []
            for zone in zones:
                name = next(zone, None)
                if name is not None:
                    names.append(name)
                    unfinished.append(zone)
            zones = unfinished
        return names

    def check(self) -> None:
        """Check that every node is only in its recorded zone, and that no zone is empty.
        O(nodes)
        """
        actual = {name: zone for zone, nodes in self._zones.items() for name in nodes}
        assert actual == self._zone_of
        assert all(self._zones.values()), "a zone without nodes"
        assert sorted(self.order()) == sorted(self._zone_of)
