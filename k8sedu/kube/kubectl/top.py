"""`kubectl top`: the resource usage of Pods and nodes, as metrics-server last measured it.

The numbers are averages that are up to half a minute old, and a Pod that has just started is
missing. The percentages of a node refer to its allocatable resources, not to the whole machine.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/top, pkg/metricsutil/metrics_printer.go.
Left out: swap, and `-o wide`.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import CommandError, NotFoundError
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.rbac import Attributes
from k8sedu.kube.kubectl.call import Call, Note, OutputItem
from k8sedu.kube.kubectl.tables import table
from k8sedu.kube.kubectl.targets import list_selected_objects
from k8sedu.kube.kubelet.metrics_server import MetricsServer, Usage

MEBIBYTE = 2**20


class Line(NamedTuple):
    """A line of the table."""

    names: tuple[str, ...]
    cpu_milli: int
    memory_bytes: int

    @property
    def cells(self) -> tuple[str, ...]:
        """The cells as they are printed."""
        return (*self.names, f"{self.cpu_milli}m", f"{self.memory_bytes // MEBIBYTE}Mi")


def pods(call: Call) -> Iterator[OutputItem]:
    """Print the resource usage of Pods, or, with `--containers`, the usage of each container."""
    server = _authorize_metrics(call, "pods", call.namespace)
    name = next(iter(call.words), "")
    if name and (call.text("selector") or call.text("field-selector")):
        raise CommandError("only one of NAME or selector can be provided")
    pods = [
        pod
        for pod in list_selected_objects(call, Pod)
        if server.pod(pod.key) and name in {"", pod.name}
    ]
    if name and not pods:
        raise NotFoundError(f'podmetrics.metrics.k8s.io "{call.namespace}/{name}" not found')
    if not pods:
        yield from _explain_missing_metrics(call)
        return
    namespace_column = ("NAMESPACE",) if not call.namespace else ()
    columns = (
        *namespace_column,
        *(("POD",) if call.has("containers") else ()),
        "NAME",
        "CPU(cores)",
        "MEMORY(bytes)",
    )
    lines = [line for pod in pods for line in _build_pod_lines(pod, server.pod(pod.key), call)]
    rows: list[Sequence[str]] = [line.cells for line in _sort_lines(lines, call)]
    # The sum leaves all columns empty but the last two, CPU and memory.
    if call.has("sum"):
        total = Line(
            ("",) * (len(columns) - 2),
            sum(line.cpu_milli for line in lines),
            sum(line.memory_bytes for line in lines),
        )
        rows += [(*total.names, "________", "________"), total.cells]
    yield from table(rows if call.has("no-headers") else [columns, *rows])


def _build_pod_lines(pod: Pod, usages: dict[str, Usage], call: Call) -> list[Line]:
    namespace_cell = () if call.namespace else (pod.namespace,)
    if call.has("containers"):
        return [
            Line((*namespace_cell, pod.name, name), usage.cpu_milli, usage.memory_bytes)
            for name, usage in sorted(usages.items())
        ]
    return [
        Line(
            (*namespace_cell, pod.name),
            sum(usage.cpu_milli for usage in usages.values()),
            sum(usage.memory_bytes for usage in usages.values()),
        )
    ]


def _explain_missing_metrics(call: Call) -> Iterator[OutputItem]:
    """Return the reason why there are no metrics: there are no Pods, or they have just started."""
    if list_selected_objects(call, Pod):
        raise CommandError("metrics not available yet")
    yield Note(
        f"No resources found in {call.namespace} namespace."
        if call.namespace
        else "No resources found"
    )


def nodes(call: Call) -> Iterator[OutputItem]:
    """Print the resource usage of nodes."""
    server = _authorize_metrics(call, "nodes", "")
    selector = selectors.parse(call.text("selector"))
    matching = [
        node
        for node in call.server.list(Node).items
        if (not call.words or node.name in call.words) and selector.matches(node.labels)
    ]
    missing = next(
        (name for name in call.words if name not in {node.name for node in matching}), None
    )
    if missing is not None:
        raise NotFoundError(f'nodemetrics.metrics.k8s.io "{missing}" not found')
    measured = {
        node.name: (node, usage)
        for node in matching
        if (usage := server.node(node.name)) is not None
    }
    if not measured:
        raise CommandError("metrics not available yet")
    lines = [
        Line((name,), usage.cpu_milli, usage.memory_bytes) for name, (_, usage) in measured.items()
    ]
    sorted_names = [line.names[0] for line in _sort_lines(lines, call)]
    rows = [_node_cells(*measured[name]) for name in sorted_names]
    rows += [(node.name, *["<unknown>"] * 4) for node in matching if node.name not in measured]
    header = ("NAME", "CPU(cores)", "CPU(%)", "MEMORY(bytes)", "MEMORY(%)")
    yield from table(rows if call.has("no-headers") else [header, *rows])


def _node_cells(node: Node, usage: Usage) -> tuple[str, ...]:
    cpu, memory = (node.status.allocatable[name] for name in ("cpu", "memory"))
    cpu_percent = usage.cpu_milli * 100 // cpu.milli_value
    memory_percent = usage.memory_bytes * 100 // memory.value
    return (
        node.name,
        f"{usage.cpu_milli}m",
        f"{cpu_percent}%",
        f"{usage.memory_bytes // MEBIBYTE}Mi",
        f"{memory_percent}%",
    )


def _sort_lines(lines: list[Line], call: Call) -> list[Line]:
    """Sort by name, or by the highest usage."""
    column = call.text("sort-by")
    if column not in {"", "cpu", "memory"}:
        raise CommandError("--sort-by accepts only cpu or memory")
    if column == "cpu":
        return sorted(lines, key=lambda line: (-line.cpu_milli, line.names))
    if column == "memory":
        return sorted(lines, key=lambda line: (-line.memory_bytes, line.names))
    return sorted(lines, key=lambda line: line.names)


def _authorize_metrics(call: Call, resource: str, namespace: str) -> MetricsServer:
    if call.nodes is None or call.nodes.metrics is None:
        raise CommandError("Metrics API not available")
    name = next(iter(call.words), "")
    attributes = Attributes(
        verb="get" if name else "list",
        group="metrics.k8s.io",
        resource=resource,
        namespace=namespace,
        name=name,
    )
    call.server.handler.access.check(call.server.user, attributes)
    return call.nodes.metrics
