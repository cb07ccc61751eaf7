"""The one reader of users' manifests, for commands and for `simulate` functions.

A manifest is checked as in kubectl and the API server, and all unknown kinds, versions and fields
are reported at once. A dump has already passed an API server, possibly of a newer release than
k8sedu knows, so it is always accepted.

Here `is_wanted` marks objects that the user wants to create, as opposed to those of an existing
cluster. An entry `is_exported` if it comes from a dump, and a *fault* is an error in a file.
"""

import warnings
from collections import Counter
from collections.abc import Iterator
from random import Random
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api import manifest
from k8sedu.kube.api.manifest import Found, ManifestError
from k8sedu.kube.api.names import generate_random_name
from k8sedu.kube.api.objects import ApiObject, Node
from k8sedu.kube.api.sources import ObjectsError, list_sources, read_texts
from k8sedu.kube.api.yaml.form import YamlError
from k8sedu.language import Words

AMOUNTS = {"cpu": "4", "memory": "8Gi", "pods": "110"}
"""The size of a node that no manifest describes."""
DISK = "100Gi"
"""The ephemeral storage of a node, which holds images, containers and their volumes."""
WITH_DISK = {**AMOUNTS, "ephemeral-storage": DISK}
DEFAULT_NODE_COUNT = 3
PROVISIONER = "k8s.io/minikube-hostpath"
STANDARD = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "provisioner": PROVISIONER,
    "reclaimPolicy": "Delete",
    "metadata": {
        "name": "standard",
        "annotations": {"storageclass.kubernetes.io/is-default-class": "true"},
    },
}
"""The StorageClass of a cluster that no manifest describes."""


class ManifestWarning(UserWarning):
    """A part of a manifest is ignored, or something that it lacks is assumed."""


class Reader:
    """Reads manifests, and collects their errors and warnings.

    Args:
        validate: how to handle unknown fields: strict, warn or ignore, as in kubectl.
        release: minor version of the API to check against; None for the newest.
        is_lenient: whether an object that a cluster would reject is only a warning.
        schedules: whether Pods will be scheduled, so that each Node needs a size.
    """

    def __init__(
        self,
        *,
        validate: str = "strict",
        release: int | None = None,
        is_lenient: bool = False,
        schedules: bool = True,
    ) -> None:
        self.validate = validate
        self.release = release
        self.is_lenient = is_lenient
        self.schedules = schedules
        self.faults: list[K8sEduError] = []
        """The errors in all texts so far; `report` raises them."""
        self.warnings: list[str] = []
        self.custom: Counter[str] = Counter()
        """Number of custom resources by kind."""
        self._name_rng = Random(0)

    def read(self, name: str, text: str, *, is_wanted: bool = True) -> Iterator[Found]:
        """Yield the objects in the text of a manifest, with their places.

        Args:
            name: name of the text in error messages.
            text: YAML or JSON.
            is_wanted: True for objects to create, False for a dump of an existing cluster.
        """
        duplicate_keys: list[YamlError] = []
        object_errors: list[ManifestError] = []
        count = 0
        earlier_fault_count = len(self.faults)
        try:
            # `manifest.read` appends to both lists while it yields the objects.
            for entry in manifest.read(text, name, twice=duplicate_keys, faulty=object_errors):
                self.faults += object_errors  # so that all errors follow the order of the file
                object_errors.clear()
                count += 1
                self._validate_object(entry, is_wanted=is_wanted)
                yield entry._replace(object=self._fill_in_defaults(entry, is_wanted=is_wanted))
        except ManifestError as error:
            object_errors.append(error)
        self.faults += object_errors
        if self.validate != "ignore":
            self.warnings += [
                f"{name}, line {error.line}: {error.problem}; the last one is used, as in kubectl"
                for error in duplicate_keys
            ]
        if not count and len(self.faults) == earlier_fault_count:
            self.faults.append(
                ObjectsError(f"{name} contains no objects; provide a manifest in YAML or JSON")
            )

    def objects(self, name: str, text: str, *, is_wanted: bool = True) -> Iterator[ApiObject]:
        """Yield only the objects of `read`."""
        return (entry.object for entry in self.read(name, text, is_wanted=is_wanted))

    def report(self) -> None:
        """Issue Python's warnings, and raise an error if a file is invalid."""
        if errors := [fault for fault in self.faults if isinstance(fault, ManifestError)]:
            raise manifest.together(errors)
        if self.faults:
            raise self.faults[0]
        for sentence in self.warnings:
            warn(sentence)

    def _validate_object(self, entry: Found, *, is_wanted: bool) -> None:
        """Validate an object against the API, unless an API server has already done so."""
        item = entry.object
        if not is_wanted and item.KIND and not item.name:
            problem = f"a {item.kind} in the cluster has no metadata.name"
            self.faults.append(entry.fault("metadata", problem))
        if entry.is_exported and not is_wanted:
            return
        is_fatal = is_wanted and not self.is_lenient and not entry.is_exported
        if not_served := entry.not_served(self.release):
            self._record_errors([not_served], is_fatal=is_fatal)
            return
        if not entry.is_exported:
            is_strict = is_fatal and self.validate == "strict"
            invalid, unknown = entry.faults(self.release, is_strict=is_strict)
            self._record_errors(invalid, is_fatal=is_fatal)
            if self.validate != "ignore":
                self._record_errors(unknown, is_fatal=is_strict)
        if is_wanted and entry.is_custom:
            self.custom[f"{item.kind} ({item.api_version})"] += 1

    def _record_errors(self, errors: list[ManifestError], *, is_fatal: bool) -> None:
        if is_fatal:
            self.faults += errors
        else:
            self.warnings += map(str, errors)

    def _fill_in_defaults(self, entry: Found, *, is_wanted: bool) -> ApiObject:
        """Add what a cluster would: a kubelet reports a node's size, and the API server generates a
        name. That name is the same in every run.
        """
        item = entry.object
        meta = item.metadata
        if (
            self.schedules
            and isinstance(item, Node)
            and not (item.status.allocatable or item.status.capacity)
        ):
            problem = f"the Node {item.name} has no capacity, so 4 CPUs and 8 GiB are assumed"
            self.warnings.append(str(entry.fault("status", problem)))
            return item.evolve(status=item.status.evolve(capacity=WITH_DISK, allocatable=WITH_DISK))
        if is_wanted and meta.generate_name and not meta.name:
            name = generate_random_name(meta.generate_name, self._name_rng)
            return item.evolve(metadata=meta.evolve(name=name))
        return item


def read_objects(sources: object, *, schedules: bool = True) -> list[ApiObject]:
    """Return the objects for a simulation that has no API server to reject them.

    Raises:
        ObjectsError, ManifestError: a file or a manifest cannot be read.
    """
    reader = Reader(is_lenient=True, schedules=schedules)
    objects: list[ApiObject] = []
    for source in list_sources(sources):
        if isinstance(source, ApiObject):
            objects.append(source)
            continue
        for name, text in read_texts(source, reader.warnings.append):
            objects += reader.objects(name or "the manifest", text)
    if reader.custom:
        reader.warnings.append(describe_custom(reader.custom))
    reader.report()
    return objects


def describe_custom(counts: Counter[str]) -> str:
    """Return the sentence about the custom resources in some manifests."""
    skipped = ", ".join(f"{count} {kind}" for kind, count in sorted(counts.items()))
    return f"Skipped custom resources, because they need their own controllers: {skipped}."


def warn(sentence: str) -> None:
    """Issue a `ManifestWarning`."""
    warnings.warn(sentence, ManifestWarning, stacklevel=1)


def plain_node(name: str) -> dict[str, Any]:
    """Return a node that no manifest describes, with the labels that every kubelet sets."""
    machine = {"os": "linux", "arch": "amd64"}
    labels = {
        f"{prefix}kubernetes.io/{key}": value
        for prefix in ("", "beta.")
        for key, value in machine.items()
    }
    metadata = {"name": name, "labels": {"kubernetes.io/hostname": name, **labels}}
    status = {"capacity": WITH_DISK, "allocatable": WITH_DISK}
    return {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": status}


def invent_nodes(count: int = DEFAULT_NODE_COUNT) -> list[ApiObject]:
    """Return the cluster for manifests without a Node."""
    return [Node.of(plain_node(f"node-{number + 1}")) for number in range(count)]


def describe_invented(count: int = DEFAULT_NODE_COUNT) -> Words:
    """Return what is assumed about the nodes if no manifest describes them."""
    return Words(
        f"{count} plain {'node' if count == 1 else 'nodes'} with 4 CPUs and 8 GiB",
        f"{count} 个普通节点，各有 4 个 CPU 和 8 GiB 内存",
    )
