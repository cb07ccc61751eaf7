"""The `objects` and `arrivals` of a run as users give them: manifest text, a path, or objects."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api.dumps import is_exported, reduce_dump
from k8sedu.kube.api.kinds import WITH_TEMPLATE
from k8sedu.kube.api.objects import ApiObject, Node, PriorityClass
from k8sedu.kube.api.reader import (
    DEFAULT_NODE_COUNT,
    describe_invented,
    invent_nodes,
    read_objects,
    warn,
)
from k8sedu.kube.api.sources import Objects, list_sources
from k8sedu.kube.api.used_fields import warn_about_ignored
from k8sedu.kube.scheduler.dry_run.expansion import SYSTEM_CLASSES
from k8sedu.kube.scheduler.sim.ignored import find_ignored_by_borg, find_ignored_order
from k8sedu.kube.scheduler.sim.inputs import inputs_from_objects
from k8sedu.kube.scheduler.sim.settings import Arrival, RunError
from k8sedu.limits import NODES
from k8sedu.loading.suggestions import expected
from k8sedu.trace import Frozen
from k8sedu.trace.moments import read_time_us
from k8sedu.trace.scalars import Duration
from k8sedu.workload.jobs import Workload

type Arrivals = Iterable[tuple[Duration, Objects]]


def read_inputs(
    objects: Objects,
    arrivals: Arrivals,
    nodes: int | None = None,
    *,
    resolves_classes: bool = False,
) -> tuple[list[ApiObject], list[Arrival]]:
    """Return the objects that exist at the start, and the later ones with their times.

    Pods from a text get the priority of their PriorityClass. If all inputs are objects, they stay
    as they are, unless `resolves_classes` is set.

    Raises:
        RunError, ManifestError: a file or a manifest cannot be read.
    """
    # The time None stands for the objects that exist before the run begins.
    sources: list[tuple[int | None, list[object]]] = [(None, list_sources(objects))]
    for time, arriving in map(_read_pair, arrivals):
        time_ms = time if type(time) in (int, float) else read_time_us("an arrival", time) // 1000
        sources.append((time_ms, list_sources(arriving)))
    timed = [(at_ms, item) for at_ms, source in sources for item in _read_applied(source)]
    if timed and not any(isinstance(item, Node) for _, item in timed):
        if nodes is None:
            warn(f"the objects include no Node, so this run assumes {describe_invented().en}")
        NODES.check("nodes", nodes or 0)
        timed += [(None, node) for node in invent_nodes(nodes or DEFAULT_NODE_COUNT)]
    has_text = not all(isinstance(entry, ApiObject) for _, source in sources for entry in source)
    if resolves_classes or has_text:
        timed = list(_fill_in_priorities(timed))
    initial_objects = [item for at_ms, item in timed if at_ms is None]
    return initial_objects, [(at_ms, item) for at_ms, item in timed if at_ms is not None]


def _read_applied(sources: list[object]) -> list[ApiObject]:
    """Read objects. If they are a dump with workloads, keep only what its owner applied.

    Otherwise each Pod would exist twice: once from the dump, and once from its workload. A dump of
    only nodes and Pods stays as it is, and its Pods are already running.
    """
    objects = read_objects(sources)
    if not any(is_exported(item) and isinstance(item, WITH_TEMPLATE) for item in objects):
        return objects
    warn("the dump is reduced to what its owner applied, so its Pods are scheduled again")
    return [item for item in reduce_dump(objects) if item]


def _read_pair(arrival: object) -> tuple[Any, object]:
    match arrival:
        case (time, objects):
            return time, objects
    raise RunError("arrivals must be a list of pairs, such as [('5s', manifest)]")


def _fill_in_priorities(
    timed: list[tuple[int | None, ApiObject]],
) -> Iterator[tuple[int | None, ApiObject]]:
    """Yield the objects with priorities. A default class applies from its creation on."""
    classes = [(at_ms or 0, item) for at_ms, item in timed if isinstance(item, PriorityClass)]
    values = SYSTEM_CLASSES | {item.name: item.value for _, item in classes}
    defaults = [(since_ms, item.name) for since_ms, item in classes if item.global_default]
    since_ms, default = defaults[0] if defaults else (0, "")
    # At the start, all classes precede the Pods. An arrival keeps its order.
    follows_class = not since_ms
    for at_ms, item in timed:
        follows_class |= isinstance(item, PriorityClass) and item.name == default
        is_earlier = (at_ms or 0) < since_ms or (at_ms == since_ms and not follows_class)
        yield at_ms, _fill_in_priority(item, values, "" if is_earlier else default)


def _fill_in_priority(item: ApiObject, values: Mapping[str, int], default: str) -> ApiObject:
    """Fill in the priority of a Pod or of a template, as admission does, so that views show it."""
    document = item.document()
    spec = document.get("spec", {})
    # `spec` is part of `document`, so the update below changes the document, too.
    spec = spec.get("template", {}).get("spec", spec)
    name = spec.get("priorityClassName", default)
    if "containers" not in spec or "priority" in spec or not name:
        return item
    if name not in values:
        raise RunError(f"{item.name} names the PriorityClass {name!r}{expected(name, values)}")
    spec.update(priorityClassName=name, priority=values[name])
    return type(item).of(document)


def read_cell(
    objects: Objects, arrivals: Arrivals, nodes: int | None = None
) -> tuple[Workload, dict[str, str]]:
    """Return manifests as machines and jobs for Borg, and the owner of each job that has one.

    A warning names the fields that get lost.
    """
    initial_objects, timed_objects = read_inputs(objects, arrivals, nodes, resolves_classes=True)
    if any(isinstance(item, Node) for _, item in timed_objects):
        raise RunError("a node is among the arrivals, but Borg needs all machines at the start")
    inputs = inputs_from_objects(initial_objects, timed_objects)
    # Each part pairs a job with the manifest (`document`) of its Pod.
    parts = inputs.parts
    given = [*initial_objects, *(item for _, item in timed_objects)]
    ignored = find_ignored_by_borg(given, pod_count=len(parts))
    warn_about_ignored([*ignored, *find_ignored_order(initial_objects, timed_objects)])
    pods = inputs.describe_pods()
    labels = {item.name: Frozen(item.labels) for item in initial_objects if isinstance(item, Node)}
    machines = (
        machine._replace(attributes=labels[machine.name]) for machine in inputs.workload.machines
    )
    jobs = (
        part.job._replace(constraints=pods[part.task].rules.get("nodeSelector", Frozen()))
        for part in parts
    )
    owners = {part.job.name: pods[part.task].owner for part in parts if pods[part.task].owner}
    return Workload.of(machines, jobs), owners
