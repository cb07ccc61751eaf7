"""Graphs that answer the question "why did that happen?": steps with their causes, and objects with
their relations.

Kubernetes components do not send each other commands, so the answer is never "because A told B
to do it". Instead, one component wrote an object, and another one that watches such objects
reacted. Each step of a run of `kube.simulate` records the step that caused it. These links form a
chain from an answered request back to the user's command.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING, SupportsIndex

from k8sedu.kube.sim.frame_groups import GROUPS
from k8sedu.trace import Frozen, Step, Trace

if TYPE_CHECKING:
    import networkx as nx


def causes(trace: Trace) -> "nx.DiGraph[int]":
    """Return the steps of a run as a graph, with an edge from each cause to its effect.

    `networkx.ancestors` returns all causes of a step, and `networkx.descendants` returns all its
    effects.
    """
    import networkx as nx  # imported here, because films do not need it

    graph: nx.DiGraph[int] = nx.DiGraph(system=trace.system)
    for step in trace:
        graph.add_node(
            step.index,
            kind=step.kind,
            actor=step.actor,
            object=step.detail.get("object", ""),
            time_us=step.time_us,
        )
    links = ((_find_cause(trace, step), step.index) for step in trace)
    graph.add_edges_from((cause, effect) for cause, effect in links if cause >= 0)
    return graph


def why(trace: Trace, step: SupportsIndex | Step) -> tuple[Step, ...]:
    """Return the chain of steps that led to this one, starting with the first cause; O(length of
    the chain).
    """
    chain = [trace.step(step)]
    while (cause := _find_cause(trace, chain[-1])) >= 0:
        chain.append(trace[cause])
    return tuple(reversed(chain))


def _find_cause(trace: Trace, step: Step) -> int:
    """Return the index of a step's cause, or -1."""
    cause: int = step.detail.get("because", -1)
    if cause < 0 or trace[cause].kind != "fault" or not trace.script.is_futile(cause):
        return cause
    # A step names the latest fault of its node, even one that has had no effect.
    faults = (fault.index for fault in trace.where("fault") if fault.actor == trace[cause].actor)
    return max(
        (index for index in faults if index < cause and not trace.script.is_futile(index)),
        default=-1,
    )


def causes_until(trace: Trace, step: Step) -> nx.DiGraph[int]:
    """Return the graph of `causes` without the steps after this one."""
    graph = causes(trace)
    graph.remove_nodes_from(range(step.index + 1, len(trace)))
    return graph


def object_graph(
    trace: Trace, step: SupportsIndex | Step = -1, *, relation: str = ""
) -> "nx.DiGraph[str]":
    """Return the objects after a step as a graph of their relations: `owns`, `selects`, `runs on`,
    `mounts`, `is bound to`, `scales`.

    Args:
        trace: a run of `kube.simulate` with frames.
        step: the step; by default, the last one.
        relation: the kind of edges to include; all by default. With `owns`, `networkx.descendants`
            returns the objects that a cascading delete removes.

    Raises:
        NoFramesError: the run was recorded without frames.
    """
    import networkx as nx  # imported here, because films do not need it

    graph: nx.DiGraph[str] = nx.DiGraph()
    frame = trace.step(step).expect_frame()
    graph.add_nodes_from(_list_objects(frame))
    for source, target, label in _list_relations(frame):
        if relation in {"", label} and source in graph:
            graph.add_edge(source, target, relation=label)
    return graph


KINDS = {group: kind for kind, group in GROUPS.items()}
"""Group in a frame → kind."""


def _list_objects(frame: Frozen) -> Iterator[str]:
    for group, kind in KINDS.items():
        yield from (f"{kind}/{key}" for key in frame.get(group, ()))
    yield from (f"{kind}/{key}" for kind, key in frame.others)


def _list_relations(frame: Frozen) -> Iterator[tuple[str, str, str]]:
    for group, kind in KINDS.items():
        yield from (
            (item.owner, f"{kind}/{key}", "owns")
            for key, item in frame.get(group, Frozen()).items()
            if item.get("owner")
        )
    for key, pod in frame.pods.items():
        yield from ((f"Pod/{key}", name, "mounts") for name in pod.mounts)
        if pod.node:
            yield f"Pod/{key}", f"Node/{pod.node}", "runs on"
    for key, service in frame.services.items():
        yield from ((f"Service/{key}", f"Pod/{pod}", "selects") for pod in service.endpoints)
    for key, disk in frame.get("disks", Frozen()).items():
        if disk.volume:
            yield f"PersistentVolumeClaim/{key}", f"PersistentVolume/{disk.volume}", "is bound to"
    yield from ((source, target, "scales") for source, target in frame.get("scaled", ()))
