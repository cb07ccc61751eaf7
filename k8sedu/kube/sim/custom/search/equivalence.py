"""Which objects and fields of two runs correspond to each other.

Names with a random suffix, times, UIDs and the nodes of Pods differ between two runs with the same
result. The functions here leave such parts out.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.objects import Job, Pod
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.workloads import ControllerRevision, ReplicaSet
from k8sedu.kube.sim.custom.small_nodes import NODE_NUMBERS
from k8sedu.kube.sim.nodes import node_ip

type Fields = dict[tuple[str, ...], Any]
"""The path of a field → its value."""
TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d")
RANDOM_END = re.compile(r"-(?=[a-z]*[0-9])[a-z0-9]{4,}$")
"""A suffix that looks generated, such as `-x7k2p`: at least four characters, with a digit."""
A_TIME = "a time"
"""The placeholder for a masked time."""
UID = re.compile(r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b")
_NODE_NAMES_AND_IPS = (*NODE_NUMBERS, *map(node_ip, NODE_NUMBERS.values()))
NODE = re.compile(rf"\b({'|'.join(map(re.escape, _NODE_NAMES_AND_IPS))})\b")
"""Matches the name or the address of a node."""
VOLATILE_METADATA = (
    "uid",
    "resourceVersion",
    "creationTimestamp",
    "generation",
    "managedFields",
    "annotations",
)
"""Metadata that may differ between two runs with the same result."""


def leaves(value: Any, path: tuple[str, ...] = ()) -> Iterator[tuple[tuple[str, ...], Any]]:
    """Yield each field of a document with its path.

    >>> list(leaves({"spec": {"size": 3, "ports": [{"port": 80}]}}))
    [(('spec', 'size'), 3), (('spec', 'ports[0]', 'port'), 80)]
    """
    if isinstance(value, Mapping) and value:
        for name, child in value.items():
            yield from leaves(child, (*path, name))
    elif isinstance(value, list) and value and all(isinstance(item, Mapping) for item in value):
        for index, child in enumerate(value):
            yield from leaves(child, (*path[:-1], f"{path[-1]}[{index}]"))
    else:
        yield path, value


def extract_desired_state(api_object: ApiObject) -> Fields:
    """Return the fields of an object that belong to people: all but its status and most of its
    metadata.
    """
    document = dict(api_object.document())
    document.pop("status", None)
    labels = document.pop("metadata", {}).get("labels") or {}
    return dict(leaves({**document, "metadata": {"labels": labels}}))


def group_of(found: ApiObject) -> str:
    """Return the name of an object without its random suffix: `Pod default/web-*`. The controller
    may have generated this suffix itself.
    """
    meta = found.metadata
    masked_name = RANDOM_END.sub("-*", UID.sub("*", meta.name))
    name = f"{meta.generate_name}*" if meta.generate_name else masked_name
    return f"{found.KIND} {meta.namespace}/{name}"


def is_finished(found: ApiObject) -> bool:
    """Return whether an object only records work that is done: a Job or a Pod that has
    succeeded.
    """
    if isinstance(found, Job):
        return bool(found.status.completion_time)
    return isinstance(found, Pod) and found.status.phase == "Succeeded"


def is_history(found: ApiObject) -> bool:
    """Return whether an object only records the past: finished work, or a revision."""
    if isinstance(found, ReplicaSet):
        return found.controller is not None and found.spec.replicas == 0
    return isinstance(found, ControllerRevision) or is_finished(found)


def _mask_volatile_parts(value: Any) -> Any:
    """Return a value without the parts that may differ between two runs with the same result:
    times, UIDs, nodes, counted changes, and the words and the order of conditions.
    """
    if isinstance(value, Mapping):
        return {
            name: _mask_volatile_parts(child)
            for name, child in sorted(value.items())
            if name != "observedGeneration"
        }
    if isinstance(value, list | tuple):
        # A list whose items all have a type and a status is a list of conditions.
        if value and all(
            isinstance(item, Mapping) and {"type", "status"} <= {*item} for item in value
        ):
            return sorted(f"{item['type']}={item['status']}" for item in value)
        return [_mask_volatile_parts(child) for child in value]
    if isinstance(value, str):
        return A_TIME if TIME.match(value) else NODE.sub("a node", UID.sub("a UID", value))
    # A number with a fraction is taken for a time in seconds.
    return A_TIME if isinstance(value, float) and not value.is_integer() else value


def _sort_lists(value: Any) -> Any:
    """Return a value in which all lists are sorted."""
    if isinstance(value, Mapping):
        return {name: _sort_lists(child) for name, child in value.items()}
    return sorted(map(_sort_lists, value), key=repr) if isinstance(value, list) else value


def differences(ours: ApiObject, theirs: ApiObject) -> dict[tuple[str, ...], tuple[Any, Any]]:
    """Return the fields in which two objects differ, each with both values. Times do not count, nor
    does the order of a list.
    """
    documents = _normalize_object(ours), _normalize_object(theirs)
    first, second = (dict(leaves(document)) for document in documents)
    if first == second:
        return {}
    first_sorted, second_sorted = (dict(leaves(_sort_lists(document))) for document in documents)
    differing = {}
    for path in {**second, **first}:
        our_value = first.get(path)
        their_value = second.get(path)
        differs_when_sorted = first_sorted.get(path) != second_sorted.get(path)
        is_time = A_TIME in (our_value, their_value)
        if our_value != their_value and differs_when_sorted and not is_time:
            differing[path] = (our_value, their_value)
    return differing


def _normalize_object(api_object: ApiObject) -> Any:
    """Return the parts of an object that must be the same in both runs."""
    document = dict(api_object.document())
    metadata = {
        name: value for name, value in document["metadata"].items() if name not in VOLATILE_METADATA
    }
    metadata["name"] = group_of(api_object)
    metadata["ownerReferences"] = [
        f"{owner['kind']} {owner['name']}" for owner in metadata.get("ownerReferences") or ()
    ]
    return _mask_volatile_parts({**document, "metadata": metadata})
