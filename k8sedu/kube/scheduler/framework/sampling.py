"""How many nodes are filtered, and where the search starts: why scheduling is fast even with 5,000
nodes.

A Pod needs a good node, not the best one. So the search stops when it has found enough feasible
nodes: all of them in a small cluster, a share that shrinks from 50 % to 5 % in a large one, and
never fewer than 100. The next search starts where this one stopped, so that all nodes are used.

Source: kubernetes, pkg/scheduler/schedule_one.go (numFeasibleNodesToFind,
findNodesThatPassFilters).
Left out: the real scheduler filters with 16 threads, so it may visit a few more nodes, and their
number is random.
"""

MIN_FEASIBLE_NODES_TO_FIND = 100
MIN_FEASIBLE_NODES_PERCENTAGE_TO_FIND = 5


def num_feasible_nodes_to_find(nodes: int, percentage: int = 0) -> int:
    """Return the number of feasible nodes after which the search stops.

    >>> [num_feasible_nodes_to_find(nodes) for nodes in (50, 500, 5_000, 15_000)]
    [50, 230, 500, 750]

    Args:
        nodes: the size of the cluster.
        percentage: `percentageOfNodesToScore`; 0 computes it from the size of the cluster.
    """
    if nodes < MIN_FEASIBLE_NODES_TO_FIND:
        return nodes
    # The default loses one percentage point per 125 nodes: 42 % of 1,000 nodes, 10 % of 5,000.
    share = percentage or max(MIN_FEASIBLE_NODES_PERCENTAGE_TO_FIND, 50 - nodes // 125)
    return min(nodes, max(MIN_FEASIBLE_NODES_TO_FIND, nodes * share // 100))


class Rotation:
    """The start of the next search: after the last visited node.

    >>> rotation = Rotation()
    >>> rotation.advance(3, nodes=5), rotation.advance(4, nodes=5), rotation.begin(5)
    (3, 2, 2)
    """

    def __init__(self) -> None:
        self.start = 0

    def begin(self, nodes: int) -> int:
        """Return the position at which the next search starts; the list may have become shorter."""
        return self.start % nodes if nodes else 0

    def advance(self, visited: int, *, nodes: int) -> int:
        """Advance by the number of visited nodes. Return the start of the next search."""
        self.start = (self.begin(nodes) + visited) % nodes if nodes else 0
        return self.start
