"""Nodes as columns: the input of a plugin.

Each column has one value per node, in the order of `names`. A plugin adds, compares and divides
whole columns, which is fast even with five thousand nodes.

>>> from k8sedu.kube.api.objects import Node
>>> from k8sedu.kube.scheduler.state.table import NodeTable
>>> small = Node.of({"metadata": {"name": "small"}, "status": {"allocatable": {"cpu": "2"}}})
>>> large = Node.of(
...     {
...         "metadata": {"name": "large", "labels": {"disk": "ssd"}},
...         "status": {"allocatable": {"cpu": "16"}},
...     }
... )
>>> nodes = Nodes(NodeTable([small, large]))
>>> (nodes.allocatable("cpu") > 4000).tolist(), nodes.has_label("disk").tolist(), nodes.names
([False, True], [False, True], ('small', 'large'))

Source: none.
"""

from collections.abc import Callable, Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.selectors import Selector
from k8sedu.kube.scheduler.state.labels import Codes
from k8sedu.kube.scheduler.state.neighbors import Condition, PodQuery
from k8sedu.kube.scheduler.state.table import NodeTable, Rows
from k8sedu.kube.scheduler.statuses import Ints, Truth


class Nodes:
    """A selection of the rows of a table.

    Args:
        table: the table.
        rows: the rows in order; None for all nodes.
    """

    def __init__(self, table: NodeTable, rows: Rows | None = None) -> None:
        self.table = table
        self._has_all_rows = rows is None and table.is_dense
        self.rows: Rows = table.rows if rows is None else rows
        self._cache: dict[Any, Any] = {}

    def __len__(self) -> int:
        """Return the number of nodes."""
        return len(self.rows)

    def __repr__(self) -> str:
        first_names = ", ".join(self.names[:6])
        return f"Nodes({first_names}{', …' if len(self) > 6 else ''})"

    def pick(self, column: NDArray[Any]) -> NDArray[Any]:
        """Return the values for these nodes from a column with all rows of the table."""
        return column[: self.table.size] if self._has_all_rows else column[self.rows]

    def _cached_column(self, name: Any, column: Callable[[], NDArray[Any]]) -> NDArray[Any]:
        cached = self._cache.get(name)
        if cached is None:
            cached = self.pick(column())
            self._cache[name] = cached
        return cached

    # -- allocatable and requested resources -------------------------------------------------------

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the nodes."""
        return tuple(map(self.table.name_of, self.rows.tolist()))

    @property
    def objects(self) -> tuple[Node, ...]:
        """The nodes as API objects."""
        return tuple(map(self.table.node_at, self.rows.tolist()))

    def allocatable(self, resource: str) -> Ints:
        """Return the allocatable amount per node: cpu in millicores, `pods` and devices as counts,
        the rest in bytes.
        """
        return self._cached_column(
            ("allocatable", resource), lambda: self.table.allocatable(resource)
        )

    def requested(self, resource: str) -> Ints:
        """Return the amount requested by the Pods on each node, in the same units."""
        return self._cached_column(("requested", resource), lambda: self.table.requested(resource))

    def nonzero_requested(self, resource: str) -> Ints:
        """Return the requested amount per node. A container without a request counts as 100m cpu
        and 200 MB memory.
        """
        return self._cached_column(
            ("nonzero", resource), lambda: self.table.nonzero_requested(resource)
        )

    @property
    def pod_count(self) -> Ints:
        """Number of Pods per node."""
        return self._cached_column("pod_count", lambda: self.table.pod_count)

    @property
    def unschedulable(self) -> Truth:
        """The cordoned nodes."""
        return self._cached_column("unschedulable", lambda: self.table.unschedulable)

    # -- labels ------------------------------------------------------------------------------------

    def domain(self, key: str) -> Codes:
        """Return the topology domain of each node as a number. Equal label values have equal
        numbers; -1 if the label is missing.
        """
        return self._cached_column(("domain", key), lambda: self.table.labels.codes(key))

    def has_label(self, key: str) -> Truth:
        """Return which nodes have this label."""
        return self.domain(key) >= 0

    def labels(self, key: str) -> NDArray[Any]:
        """Return the value of the label on each node as a string; "" if it is missing."""
        # A node without the label has the code -1, which selects the last element.
        values = np.array([*self.table.labels.values(key), ""], dtype=object)
        column: NDArray[Any] = values[self.domain(key)]
        return column

    # -- Pods --------------------------------------------------------------------------------------

    def matching_pods(
        self, selector: str | Mapping[str, str] | Selector, namespace: str | None = None
    ) -> Ints:
        """Return the number of Pods per node that match a selector, in one namespace or in all.

        Args:
            selector: `"app=web"`, `{"app": "web"}` or a `Selector`.
            namespace: None for all.
        """
        if isinstance(selector, str):
            selector = selectors.parse(selector)
        elif not isinstance(selector, Selector):
            selector = selectors.of_labels(selector)
        query = PodQuery((Condition(selector, None if namespace is None else (namespace,)),))
        return self.pick(self.table.neighbours.count(query)).astype(np.int64)

    # -- slow, for any function --------------------------------------------------------------------

    def each(self, function: Callable[[Node], Any]) -> NDArray[Any]:
        """Return a column computed by calling a function for each `Node`, for values without a
        column. O(nodes)
        """
        return np.array([function(node) for node in self.objects])
