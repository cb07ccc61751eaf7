"""The node table: thousands of nodes stored in columns, with the resources that their Pods use.

Reading 5,000 node objects one by one is slow. So each node is a row, and plugins compare columns of
integers: one NumPy comparison covers all nodes. Adding or removing a Pod changes one value in a few
columns, so its cost does not grow with the cluster.

The scheduler decides on a *snapshot*, since nodes may be added and removed during a scheduling
cycle. A snapshot replays the journal of the table, so a refresh costs only as much as the changes
since the last one.

Source: kubernetes 1.35, pkg/scheduler/framework/types.go (NodeInfo),
pkg/scheduler/backend/cache/{cache,snapshot}.go.
"""

from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager
from typing import Any

import numpy as np
from numpy.typing import NDArray

from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.pod_resources import whole
from k8sedu.kube.scheduler.state.columns import INITIAL_LENGTH, Columns
from k8sedu.kube.scheduler.state.journal import Journal, Trial, on_trial
from k8sedu.kube.scheduler.state.labels import Labels
from k8sedu.kube.scheduler.state.neighbors import Neighbors
from k8sedu.kube.scheduler.state.occupancy import Occupancy
from k8sedu.kube.scheduler.state.pods import PodInfo, info_of
from k8sedu.kube.scheduler.statuses import Ints, SchedulerError, Truth
from k8sedu.language import plural
from k8sedu.releases import KUBERNETES

type Rows = NDArray[np.intp]
MAX_CACHED_ANSWERS = 4096
"""Number of answers about nodes that are cached until a node changes."""


class NodeTable:
    """Nodes as rows; allocatable and requested amounts as columns.

    >>> table = NodeTable()
    >>> table.add_node(
    ...     Node.of(
    ...         {
    ...             "metadata": {"name": "n1"},
    ...             "status": {"allocatable": {"cpu": "4", "memory": "8Gi", "pods": "110"}},
    ...         }
    ...     )
    ... )
    >>> web = Pod.of(
    ...     {
    ...         "metadata": {"name": "web"},
    ...         "spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": "250m"}}}]},
    ...     }
    ... )
    >>> table.add_pod(web, "n1")
    >>> (
    ...     table.allocatable("cpu").tolist(),
    ...     table.requested("cpu").tolist(),
    ...     table.where("default/web"),
    ... )
    ([4000], [250], 'n1')

    Args:
        nodes: the first nodes.
        release: the release of Kubernetes; some count resources differently.
    """

    def __init__(self, nodes: Iterable[Node] = (), *, release: str = KUBERNETES) -> None:
        self.release = release
        self.version = 0
        """Increases with every change."""
        self.nodes_version = 0
        """Increases when a node changes, but not when a Pod does."""
        self.labels = Labels()
        self.neighbours = Neighbors(INITIAL_LENGTH)
        self.occupancy = Occupancy()
        self.journal = Journal()
        self._amounts = {
            name: Columns(np.int64) for name in ("allocatable", "requested", "nonzero")
        }
        self._node_columns = Columns(np.int64)
        self._row: dict[str, int] = {}
        self._names: list[str] = []
        self._nodes: list[Node | None] = []
        self._pods_by_row: list[dict[str, PodInfo]] = []
        self._pods: dict[str, int] = {}
        self._free_rows: list[int] = []
        self._rows: Rows | None = None
        self._in_order = True
        self._cache: dict[Any, Any] = {}
        self._cache_version = 0
        for node in nodes:
            self.add_node(node)

    def __len__(self) -> int:
        """Return the number of nodes."""
        return len(self._row)

    def __contains__(self, name: str) -> bool:
        """Return whether there is a node with this name."""
        return name in self._row

    def __repr__(self) -> str:
        return (
            f"{type(self).__name__}({plural(len(self), 'node')}, {plural(len(self._pods), 'pod')})"
        )

    # -- nodes -------------------------------------------------------------------------------------

    def add_node(self, node: Node) -> None:
        """Add a node. O(its labels, resources and images)."""
        if node.name in self._row:
            raise SchedulerError(f"a node named {node.name!r} already exists")
        self._write_row(self._new_row(node.name), node)
        self._record_change("add_node", node, nodes=True)

    def update_node(self, node: Node) -> None:
        """Update the labels, taints and resources of a node; its Pods stay. O(its labels, resources
        and images).
        """
        row = self.row(node.name)
        self._clear_row(row)
        self._write_row(row, node)
        self._record_change("update_node", node, nodes=True)

    def remove_node(self, name: str) -> tuple[Pod, ...]:
        """Remove a node with its Pods, and return the Pods. O(its Pods)."""
        row = self.row(name)
        removed = tuple(info.pod for info in self._pods_by_row[row].values())
        for info in list(self._pods_by_row[row].values()):
            self._update_usage(info, row, -1)
            del self._pods[info.key]
        self._clear_row(row)
        self._pods_by_row[row] = {}
        del self._row[name]
        self._names[row] = ""
        self._nodes[row] = None
        self._rows = None
        # The row stays empty for the next node: closing the gap would renumber all later rows.
        self._free_rows.append(row)
        self._record_change("remove_node", name, nodes=True)
        return removed

    def _new_row(self, name: str) -> int:
        row = self._free_rows.pop() if self._free_rows else len(self._names)
        if row == len(self._names):
            self._names.append(name)
            self._nodes.append(None)
            self._pods_by_row.append({})
            if row >= self._node_columns.length:
                self._grow_columns(2 * self._node_columns.length)
        self._names[row] = name
        self._row[name] = row
        self._rows = None
        return row

    def _grow_columns(self, length: int) -> None:
        for columns in (*self._amounts.values(), self._node_columns):
            columns.resize(length)
        self.labels.resize(length)
        self.neighbours.resize(length)

    def _write_row(self, row: int, node: Node) -> None:
        self._nodes[row] = node
        for resource, amount in whole(node.status.allocatable).items():
            self._amounts["allocatable"][resource][row] = amount
        self._node_columns["unschedulable"][row] = node.spec.unschedulable
        self.labels.set(row, node.labels)
        self.occupancy.add_images(node, row)

    def _clear_row(self, row: int) -> None:
        node = self._nodes[row]
        assert node is not None
        self._amounts["allocatable"].clear(row)
        self.labels.clear(row)
        self.occupancy.remove_images(node, row)

    # -- Pods --------------------------------------------------------------------------------------

    def add_pod(self, pod: Pod | PodInfo, node_name: str = "") -> None:
        """Add a Pod to a node; by default to the one in its spec. O(its requests)"""
        info = info_of(pod, self.release)
        row = self.row(node_name or info.spec.node_name)
        if info.key in self._pods:
            raise SchedulerError(f"the Pod {info.key} is already on {self.where(info.key)}")
        self._pods[info.key] = row
        self._pods_by_row[row][info.key] = info
        self._update_usage(info, row, +1)
        self._record_change("add_pod", info, self._names[row])

    def remove_pod(self, pod: Pod | PodInfo | str) -> PodInfo:
        """Remove a Pod, given as an object or a key. O(its requests)"""
        key = pod if isinstance(pod, str) else info_of(pod, self.release).key
        row = self._pods.pop(key, None)
        if row is None:
            raise SchedulerError(f"the Pod {key} is not on any node")
        info = self._pods_by_row[row].pop(key)
        self._update_usage(info, row, -1)
        self._record_change("remove_pod", key)
        return info

    def update_pod(self, pod: Pod) -> None:
        """Replace a changed Pod on its node. O(its requests)"""
        info = PodInfo(pod, self.release)
        node_name = self.where(info.key)
        self.remove_pod(info)
        self.add_pod(info, node_name)

    def _update_usage(self, info: PodInfo, row: int, sign: int) -> None:
        amounts = self._amounts
        for resource, amount in info.requests.items():
            amounts["requested"][resource][row] += sign * amount
        amounts["nonzero"]["cpu"][row] += sign * info.nonzero["cpu"]
        amounts["nonzero"]["memory"][row] += sign * info.nonzero["memory"]
        self._node_columns["pod_count"][row] += sign
        if sign > 0:
            self.neighbours.add(info, row)
            self.occupancy.add(info, row)
        else:
            self.neighbours.remove(info, row)
            self.occupancy.remove(info, row)

    def _record_change(self, name: str, *arguments: Any, nodes: bool = False) -> None:
        self.version += 1
        if nodes:
            self.nodes_version += 1
        self.journal.write(name, arguments)

    # -- reading -----------------------------------------------------------------------------------

    @property
    def names(self) -> tuple[str, ...]:
        """The names of all nodes, in the order in which they were added."""
        return tuple(self._row)

    @property
    def rows(self) -> Rows:
        """The rows of all nodes, in the order in which they were added."""
        if self._rows is None:
            self._rows = np.fromiter(self._row.values(), dtype=np.intp, count=len(self._row))
            self._in_order = bool((self._rows == np.arange(len(self._row))).all())
        return self._rows

    @property
    def is_dense(self) -> bool:
        """Whether all rows are in use, in the order in which the nodes were added. The columns can
        then be used directly.
        """
        return len(self.rows) == len(self._names) and self._in_order

    def check(self) -> None:
        """Check that the columns agree with the nodes and Pods."""
        for name, row in self._row.items():
            infos = self._pods_by_row[row].values()
            node = self.node_at(row)
            assert self._names[row] == node.name == name
            assert self.pod_count[row] == len(infos)
            for resource in sorted({*self._amounts["requested"], *node.status.allocatable}):
                assert self.requested(resource)[row] == sum(
                    info.requests.get(resource, 0) for info in infos
                )
                assert self.allocatable(resource)[row] == whole(node.status.allocatable).get(
                    resource, 0
                )
            for resource in ("cpu", "memory"):
                assert self.nonzero_requested(resource)[row] == sum(
                    info.nonzero[resource] for info in infos
                )
            assert all(self._pods[info.key] == row for info in infos)
        assert (
            sum(map(len, self._pods_by_row))
            == len(self._pods)
            == int(self.pod_count[self.rows].sum())
        )
        self.neighbours.check((self._pods_by_row[row][key], row) for key, row in self._pods.items())

    def row(self, name: str) -> int:
        """Return the row of a node."""
        try:
            return self._row[name]
        except KeyError:
            raise SchedulerError(f"the table has no node {name!r}") from None

    def rows_of(self, names: Iterable[str]) -> Rows:
        """Return the rows of several nodes, in this order."""
        return np.array([self.row(name) for name in names], dtype=np.intp)

    def name_of(self, row: int) -> str:
        """Return the name of the node in a row."""
        return self._names[row]

    def names_of(self, rows: Rows) -> tuple[str, ...]:
        """Return the names of the nodes in several rows, in this order."""
        return tuple(map(self._names.__getitem__, rows.tolist()))

    def node_at(self, row: int) -> Node:
        """Return the node in a row."""
        node = self._nodes[row]
        assert node is not None
        return node

    def node(self, name: str) -> Node:
        """Return the node with this name."""
        return self.node_at(self.row(name))

    def infos_on(self, name: str) -> tuple[PodInfo, ...]:
        """Return the Pods on a node, with their computed values."""
        return tuple(self._pods_by_row[self.row(name)].values())

    def pods_on(self, name: str) -> tuple[Pod, ...]:
        """Return the Pods on a node."""
        return tuple(info.pod for info in self._pods_by_row[self.row(name)].values())

    def infos_at(self, row: int) -> Iterable[PodInfo]:
        """Return the Pods in a row."""
        return self._pods_by_row[row].values()

    def pods(self) -> Iterator[tuple[PodInfo, str]]:
        """Return every Pod on a node, with the name of the node."""
        return ((self._pods_by_row[row][key], self._names[row]) for key, row in self._pods.items())

    def has_pod(self, key: str) -> bool:
        """Return whether a Pod with this key (namespace/name) is on a node."""
        return key in self._pods

    def pod(self, key: str) -> Pod:
        """Return the Pod with this key (namespace/name)."""
        return self._pods_by_row[self._pods[key]][key].pod

    def where(self, key: str) -> str:
        """Return the node of a Pod; "" if it has none."""
        row = self._pods.get(key)
        return "" if row is None else self._names[row]

    def column(self, kind: str, resource: str) -> Ints:
        """Return a read-only column of a resource over all rows. `kind` is `allocatable`,
        `requested` or `nonzero`.
        """
        return self._amounts[kind][resource][: len(self._names)]

    def allocatable(self, resource: str) -> Ints:
        """Return the allocatable amount of a resource per row; cpu in millicores."""
        return self.column("allocatable", resource)

    def requested(self, resource: str) -> Ints:
        """Return the amount of a resource that the Pods in each row request."""
        return self.column("requested", resource)

    def nonzero_requested(self, resource: str) -> Ints:
        """Return the requested amount for scores, with defaults for missing cpu and memory
        requests.
        """
        return self.column("nonzero" if resource in {"cpu", "memory"} else "requested", resource)

    @property
    def pod_count(self) -> Ints:
        """Number of Pods per row."""
        return self._node_columns["pod_count"][: len(self._names)]

    @property
    def unschedulable(self) -> Truth:
        """The cordoned rows."""
        column: Truth = self.remember(
            "unschedulable", lambda: self._node_columns["unschedulable"][: len(self._names)] != 0
        )
        return column

    @property
    def size(self) -> int:
        """The number of rows, including empty ones."""
        return len(self._names)

    # -- copies ------------------------------------------------------------------------------------

    def trial(self) -> AbstractContextManager[Trial]:
        """Change Pods for a trial: `with table.trial() as what_if: what_if.remove_pod(pod)`. All
        changes are undone at the end.
        """
        return on_trial(self)

    # -- cached answers about nodes ----------------------------------------------------------------

    def remember(self, question: Any, answer: Any) -> Any:
        """Cache the result of `answer()`, which must depend only on nodes, until a node changes."""
        if self._cache_version != self.nodes_version or len(self._cache) > MAX_CACHED_ANSWERS:
            self._cache = {}
            self._cache_version = self.nodes_version
        cached = self._cache.get(question)
        if cached is None:
            cached = answer()
            self._cache[question] = cached
        return cached
