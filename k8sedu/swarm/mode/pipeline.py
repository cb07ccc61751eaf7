"""The filters of swarm mode's scheduler, and the message if no node is left.

There are seven: Ready, Resource, Plugin, Constraint, Platform, HostPort, MaxReplicas. The first
filter that a node does not pass rejects it, and each filter counts its rejected nodes. The message
lists the filters, starting with the highest count: "no suitable node (scheduling constraints not
satisfied on 2 nodes; insufficient resources on 1 node)". This is the message that Docker users see.

Source: moby/swarmkit, manager/scheduler/filter.go and pipeline.go.
Left out: the filter for cluster volumes (CSI), and generic resources.
"""

from collections.abc import Callable
from typing import NamedTuple

from k8sedu.swarm.mode.constraints import Constraint
from k8sedu.swarm.mode.service import Port, Spec
from k8sedu.swarm.mode.store import Node
from k8sedu.swarm.mode.task import Task

ARCHITECTURE_ALIASES = {"x86_64": "amd64", "aarch64": "arm64"}


class NodeInfo:
    """The scheduler's data about a node: its free resources, and its number of tasks, in total and
    for each service.
    """

    def __init__(self, node: Node) -> None:
        self.node = node
        self.cpu_millicores = node.cpu_millicores
        self.memory_bytes = node.memory_bytes
        self.tasks = 0
        self.by_service: dict[str, int] = {}
        self.ports: list[tuple[int, str]] = []

    def add(self, task: Task) -> None:
        """Add a task and subtract its resources. A task that is shutting down uses resources until
        it has ended, but is not included in the number of tasks.
        """
        self.cpu_millicores -= task.spec.cpu_millicores
        self.memory_bytes -= task.spec.memory_bytes
        self.ports += [(port.published, port.protocol) for port in host_ports(task.spec)]
        if task.is_wanted:
            self.tasks += 1
            self.by_service[task.service] = self.by_service.get(task.service, 0) + 1


class Filter(NamedTuple):
    """A filter: whether it applies to a task, the test that a node must pass, and the message about
    the rejected nodes.
    """

    name: str
    concerns: Callable[[Task], bool]
    keeps: Callable[[Task, NodeInfo], bool]
    one: str
    many: str
    """The messages for one rejected node and for several."""

    def explain(self, nodes: int) -> str:
        """Return Docker's message for this number of rejected nodes."""
        return self.one if nodes == 1 else self.many.format(nodes)


def first_failing(task: Task, info: NodeInfo) -> Filter | None:
    """Return the first filter that rejects this node, or None.

    >>> first_failing(Task("t1", "web", 1, Spec("web:1")), NodeInfo(Node("n1", status="down"))).name
    'Ready'
    """
    return next(
        (rule for rule in FILTERS if rule.concerns(task) and not rule.keeps(task, info)), None
    )


class Pipeline:
    """Applies the filters for a group of identical tasks, and counts the nodes that each filter has
    rejected since the last suitable node.
    """

    def __init__(self, task: Task) -> None:
        self.task = task
        self.sent_away: dict[str, int] = {}
        """The name of a filter → the number of nodes that it has rejected."""

    def passes(self, info: NodeInfo) -> bool:
        """Return whether the node is suitable. A suitable node resets the counts."""
        failing = first_failing(self.task, info)
        if failing is None:
            self.sent_away.clear()
            return True
        self.sent_away[failing.name] = self.sent_away.get(failing.name, 0) + 1
        return False

    def explain(self) -> str:
        """Return why no node is left, starting with the filter that rejected the most nodes.

        >>> pipeline = Pipeline(Task("t1", "web", 1, Spec("web:1", cpu_millicores=9_000)))
        >>> [pipeline.passes(NodeInfo(Node(name))) for name in "ab"], pipeline.explain()
        ([False, False], 'insufficient resources on 2 nodes')
        """
        rejecting_rules = [rule for rule in FILTERS if rule.name in self.sent_away]
        rejecting_rules.sort(key=lambda rule: -self.sent_away[rule.name])
        return "; ".join(rule.explain(self.sent_away[rule.name]) for rule in rejecting_rules)


def host_ports(spec: Spec) -> list[Port]:
    """Return the host ports that a task uses on its node."""
    return [port for port in spec.ports if port.mode == "host" and port.published]


# -- the seven filters -----------------------------------------------------------------------------


def _is_ready(_: Task, info: NodeInfo) -> bool:
    return info.node.status == "ready" and info.node.availability == "active"


def _has_resources(task: Task, info: NodeInfo) -> bool:
    return (
        task.spec.cpu_millicores <= info.cpu_millicores
        and task.spec.memory_bytes <= info.memory_bytes
    )


def _has_plugins(task: Task, info: NodeInfo) -> bool:
    node_plugins = [(kind, name.removesuffix(":latest")) for kind, name in info.node.plugins]
    return all(
        (kind, name.removesuffix(":latest")) in node_plugins for kind, name in task.spec.plugins
    )


def _meets_constraints(task: Task, info: NodeInfo) -> bool:
    return all(Constraint.parse(text).matches(info.node) for text in task.spec.constraints)


def _supports_platform(task: Task, info: NodeInfo) -> bool:
    """Check the platform. An empty string matches every operating system or architecture."""
    node_os, architecture = info.node.platform
    node_arch = ARCHITECTURE_ALIASES.get(architecture, architecture)
    return any(
        (not image_os or image_os == node_os)
        and (not image_arch or ARCHITECTURE_ALIASES.get(image_arch, image_arch) == node_arch)
        for image_os, image_arch in task.spec.platforms
    )


def _has_free_host_ports(task: Task, info: NodeInfo) -> bool:
    return not any((port.published, port.protocol) in info.ports for port in host_ports(task.spec))


def _is_below_max_replicas(task: Task, info: NodeInfo) -> bool:
    return info.by_service.get(task.service, 0) < task.spec.max_replicas_per_node


FILTERS = (
    Filter(
        "Ready",
        lambda _: True,
        _is_ready,
        "1 node not available for new tasks",
        "{} nodes not available for new tasks",
    ),
    Filter(
        "Resource",
        lambda task: bool(task.spec.cpu_millicores or task.spec.memory_bytes),
        _has_resources,
        "insufficient resources on 1 node",
        "insufficient resources on {} nodes",
    ),
    Filter(
        "Plugin",
        lambda task: bool(task.spec.plugins),
        _has_plugins,
        "missing plugin on 1 node",
        "missing plugin on {} nodes",
    ),
    Filter(
        "Constraint",
        lambda task: bool(task.spec.constraints),
        _meets_constraints,
        "scheduling constraints not satisfied on 1 node",
        "scheduling constraints not satisfied on {} nodes",
    ),
    Filter(
        "Platform",
        lambda task: bool(task.spec.platforms),
        _supports_platform,
        "unsupported platform on 1 node",
        "unsupported platform on {} nodes",
    ),
    Filter(
        "HostPort",
        lambda task: bool(host_ports(task.spec)),
        _has_free_host_ports,
        "host-mode port already in use on 1 node",
        "host-mode port already in use on {} nodes",
    ),
    Filter(
        "MaxReplicas",
        lambda task: task.spec.max_replicas_per_node > 0,
        _is_below_max_replicas,
        "max replicas per node limit exceed",
        "max replicas per node limit exceed",
    ),
)
"""All filters, in the order in which they are applied."""
