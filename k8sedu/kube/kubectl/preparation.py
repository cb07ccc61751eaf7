"""Prepare a cluster for manifests: use their Nodes, create their namespaces, and reduce dumps.

A run stores the user's files unchanged, so that a verdict can quote their lines. Whatever differs
from them goes into further files below `GENERATED`. So a saved run can be repeated from its files
and lines alone, and a manifest that needs no preparation gives the same run as in every release.

A *dump* is the output of `kubectl get -o yaml` in a real cluster. *Reducing* it leaves what a user
would apply: `reduce_dump` returns each object unchanged, changed, or as None if it is dropped. The
`lines` of a preparation are those of a scenario, such as `at 0s apply web.yaml`.
"""

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.kube.api import manifest
from k8sedu.kube.api.dumps import is_down, is_exported, reduce_dump
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.manifest import Found
from k8sedu.kube.api.objects import ApiObject, Namespace, Node, Pod, PriorityClass
from k8sedu.kube.api.reader import Reader, invent_nodes
from k8sedu.kube.api.sources import CONTENT, ObjectsError, list_sources, read_texts, shorten_path
from k8sedu.kube.apiserver.server import NAMESPACES

GENERATED = "k8sedu/"
NODES = f"{GENERATED}nodes.json"
"""The file with the nodes of a run, if they are not the usual ones."""
NAMESPACE_FILE = f"{GENERATED}namespaces.json"
DISK_REQUEST = re.compile(r"ephemeral-storage\W?:")
"""Finds the key `ephemeral-storage` in YAML or JSON."""
PLAIN_NAME = re.compile(r"\w[\w./-]*", re.ASCII)
"""A name that a line of a scenario can contain."""
type Reduction = tuple[Found, ApiObject | None]
"""An object as the user has written it, and what is applied for it."""


class Preparation(NamedTuple):
    """The files of a run, and the lines that begin it."""

    files: dict[str, str]
    lines: tuple[str, ...] = ()


def prepare(
    manifests: object, *, nodes: int, is_checked: bool = True, awaits_quotas: bool = False
) -> Preparation:
    """Return how to apply manifests at the start. A mapping only provides files for commands.

    A new ResourceQuota limits nothing until its controller has counted. With `awaits_quotas`, the
    objects after it are applied a second later.

    Raises:
        ManifestError, ObjectsError: a manifest cannot be read, or `is_checked` and it is invalid.
    """
    reader = Reader(is_lenient=not is_checked)
    if isinstance(manifests, Mapping) and "kind" in manifests:
        manifests = [manifests]  # one object, not file names with their texts
    is_mapping = isinstance(manifests, Mapping)
    files = dict(manifests) if isinstance(manifests, Mapping) else _collect_files(manifests, reader)
    file_warnings = list(reader.warnings)
    documents = [
        document
        for name, text in files.items()
        if CONTENT.search(text)
        for document in reader.read(name, text)
    ]
    if not is_checked:
        reader.warnings = file_warnings  # the API server reports the others
    reader.report()
    if is_mapping:
        return Preparation(files)
    return _plan_start(files, documents, nodes, awaits_quotas=awaits_quotas)


def _collect_files(manifests: object, reader: Reader) -> dict[str, str]:
    files: dict[str, str] = {}
    empty_files = []
    for source in list_sources(manifests):
        for name, text in _read_source(source, reader.warnings.append):
            if name and not CONTENT.search(text):
                empty_files.append(name)
            file_name = shorten_path(name) or "manifest.yaml"
            if file_name in files:
                file_name = name or f"manifest-{len(files) + 1}.yaml"
            files[file_name] = text
    if empty_files and not any(map(CONTENT.search, files.values())):
        raise ObjectsError(
            f"{empty_files[0]} contains no objects; provide a manifest in YAML or JSON"
        )
    reader.warnings += [f"skipped {name}, which contains no objects" for name in empty_files]
    if not files and list_sources(manifests):
        skipped = "".join(f"; {warning}" for warning in reader.warnings[:1])
        raise ObjectsError(f"the folder has no manifests in YAML or JSON{skipped}")
    return files


def _read_source(source: object, warn: Callable[[str], object]) -> Iterator[tuple[str, str]]:
    if isinstance(source, Pod) and _has_own_placement(source):
        yield "", _to_json_lines(_write_manifests(source))
    elif isinstance(source, ApiObject):
        yield "", _to_json_lines([source])
    else:
        yield from read_texts(source, warn)


def _has_own_placement(pod: Pod) -> bool:
    """Return whether `builders.pod` has given a Pod a node or a priority.

    The builder derives a UID from the name, so the Pod would count as a dump, and lose both.
    """
    is_built = pod.metadata.uid in {pod.name, f"{pod.namespace}.{pod.name}"}
    return is_built and bool(pod.spec.node_name or pod.spec.priority)


def _write_manifests(pod: Pod) -> list[ApiObject]:
    """Return a built Pod as a user would apply it. Only a PriorityClass can set its priority."""
    pod = Pod(metadata=pod.metadata.without("uid", "owner_references"), spec=pod.spec)
    if not pod.spec.priority or pod.spec.priority_class_name:
        return [pod]
    policy = pod.spec.preemption_policy or "PreemptLowerPriority"
    name = f"priority-{pod.spec.priority}" + ("-nonpreempting" if policy == "Never" else "")
    fields = {"metadata": {"name": name}, "value": pod.spec.priority, "preemptionPolicy": policy}
    return [PriorityClass.of(fields), pod.evolve(spec=pod.spec.evolve(priority_class_name=name))]


def _plan_start(
    user_files: Mapping[str, str],
    documents: Sequence[Found],
    node_count: int,
    *,
    awaits_quotas: bool,
) -> Preparation:
    """Return the files and lines that set up the nodes, then the namespaces, then the objects."""
    files = dict(user_files)
    reduced = list(reduce_dump([original.object for original in documents]))
    nodes = {item.name: item for item in reduced if isinstance(item, Node)}
    lines = [f"at 0s crash {name}" for name, node in nodes.items() if is_down(node)]
    if nodes:
        files[NODES] = _to_json_lines(list(nodes.values()))
    elif any(DISK_REQUEST.search(text) for text in user_files.values()):
        # The usual nodes report no disk, so a Pod that requests some would fit on none of them.
        files[NODES] = _to_json_lines(invent_nodes(node_count))
    if names := find_missing_namespaces([item for item in reduced if item]):
        files[NAMESPACE_FILE] = _to_json_lines(
            [Namespace.of({"metadata": {"name": n}}) for n in names]
        )
        lines.append(f"at 0s apply {NAMESPACE_FILE}")
    batches = _list_batches(
        user_files, list(zip(documents, reduced, strict=True)), awaits_quotas=awaits_quotas
    )
    for number, (time_s, name, pairs) in enumerate(batches, start=1):
        # Apply the user's own file if the batch is all of it, unchanged. Otherwise generate a file,
        # without the Nodes, with which the cluster already starts.
        is_whole = len(pairs) == sum(document.source == name for document in documents)
        if is_whole and PLAIN_NAME.fullmatch(name) and all(_is_as_written(*pair) for pair in pairs):
            lines.append(f"at {time_s}s apply {name}")
        elif to_apply := [
            original.document if _is_as_written(original, item) else item
            for original, item in pairs
            if item and not isinstance(item, Node)
        ]:
            files[f"{GENERATED}{number}.json"] = _to_json_lines(to_apply)
            # A dump may have fields of a newer release.
            is_dump = any(is_exported(original.object) for original, _ in pairs)
            flag = " --validate=false" if is_dump else ""
            lines.append(f"at {time_s}s apply {GENERATED}{number}.json{flag}")
    return Preparation(files, tuple(lines))


def _list_batches(
    files: Mapping[str, str], pairs: Sequence[Reduction], *, awaits_quotas: bool
) -> Iterator[tuple[int, str, list[Reduction]]]:
    """Yield the second, the file and the objects of each `apply`, in the user's order."""
    time_s = 0
    follows_quota = False
    for name, text in files.items():
        if not text:
            continue
        batch: list[Reduction] = []
        for document, item in pairs:
            if document.source != name:
                continue
            if awaits_quotas and follows_quota:
                yield time_s, name, batch
                batch = []
                time_s += 1
            batch.append((document, item))
            follows_quota = document.object.kind == "ResourceQuota"
        yield time_s, name, batch


def _is_as_written(original: Found, item: ApiObject | None) -> bool:
    """Return whether an object can be applied as the user wrote it. A generated name counts as a
    change, because `kubectl apply` needs a name.
    """
    has_new_name = original.object.name != (original.document.get("metadata") or {}).get("name", "")
    return item is original.object and not isinstance(item, Node) and not has_new_name


def _to_json_lines(items: Sequence[Any]) -> str:
    documents = [
        {"apiVersion": item.API_VERSION, "kind": item.KIND, **plain(item)}
        if isinstance(item, ApiObject)
        else plain(item)
        for item in items
    ]
    return "\n".join(json.dumps(document, ensure_ascii=False) for document in documents)


def find_missing_namespaces(objects: Sequence[ApiObject]) -> list[str]:
    """Return the namespaces that objects use, but that no earlier object has declared."""
    declared = {"", *NAMESPACES}
    missing = []
    for item in objects:
        if isinstance(item, Namespace):
            declared.add(item.name)
        elif item.NAMESPACED and item.namespace not in declared:
            declared.add(item.namespace)
            missing.append(item.namespace)
    return missing


def read_own_nodes(files: Mapping[str, str]) -> tuple[Node, ...]:
    """Return the nodes with which a run starts, if they are not the usual ones."""
    return tuple(item for item in manifest.load(files.get(NODES, "")) if isinstance(item, Node))
