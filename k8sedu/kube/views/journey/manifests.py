"""The user's files in a run: which objects they define, and on which lines.

A `Found` is one YAML document: `document` is its data as written, `object` the parsed API object,
`source` its file, and `part.line(path)` a field's line number. A dump is an export from a real
cluster, which includes objects that controllers have created.
"""

import re
from collections.abc import Collection, Iterator, Mapping
from difflib import get_close_matches
from functools import cached_property
from itertools import product
from typing import Any, NamedTuple

from k8sedu.kube.api.dumps import is_exported, reduce_dump
from k8sedu.kube.api.errors import Culprit, Missing
from k8sedu.kube.api.manifest import Found
from k8sedu.kube.api.objects import ApiObject, Pod
from k8sedu.kube.api.reader import Reader
from k8sedu.kube.apiserver.object_history import is_ready
from k8sedu.kube.kubectl.preparation import GENERATED
from k8sedu.language import Words

ELSEWHERE = Words("another namespace", "命名空间不同")
MAX_PARENT_KEYS = 3
"""How many enclosing keys an excerpt shows above its line."""
LONGEST_LINE = 160
BLOCK_START = re.compile(r"\s*- +[|>]")
"""The line that opens a script, such as `- |`. The key above it says more."""
PUBLIC_FIELDS = {"apiVersion", "kind", "type", "metadata.name", "metadata.namespace"}
"""The fields of a Secret whose values an excerpt shows."""
TYPO_SIMILARITY = 0.8
"""The minimum similarity of two names for one to count as a typo of the other."""


class Excerpt(NamedTuple):
    """A line of a manifest, below the keys that enclose it."""

    file: str
    object: str
    lines: tuple[tuple[int, str], ...]
    """Each has its number and its text. The last one is the evidence."""
    note: Words


class Manifests:
    """The objects of the files that the lines of a run use."""

    def __init__(self, files: Mapping[str, str], named_files: Collection[str]) -> None:
        """Take the run's files (name → text), and the names of those that its commands use."""
        self.is_prepared = any(name.startswith(GENERATED) for name in files)
        """Whether `kubectl.preparation` has set up the run. It then uses all of the files."""
        self._texts = {
            name: text
            for name, text in files.items()
            if not name.startswith(GENERATED)
            if self.is_prepared or name in named_files
        }
        reader = Reader(is_lenient=True)
        self.found = [
            document for name, text in self._texts.items() for document in reader.read(name, text)
        ]
        """All documents in the files."""
        objects = [document.object for document in self.found]
        reduced = reduce_dump(objects) if self.is_prepared else objects
        self.applied = [
            document
            for document, reduced_object in zip(self.found, reduced, strict=True)
            if reduced_object
        ]
        """The documents that the run applies, which excludes the generated objects of a dump."""

    @property
    def has_nodes(self) -> bool:
        """Whether the run's nodes are those of the files."""
        return self.is_prepared and any(document.object.kind == "Node" for document in self.found)

    @cached_property
    def dumped(self) -> dict[str, str]:
        """The name of each Pod in a dump → NAMESPACE/NAME of what was applied for it."""
        pods = (document.object for document in self.found if document.object.kind == "Pod")
        return {pod.name: "/".join(self._find_root(pod)) for pod in pods if is_exported(pod)}

    @cached_property
    def failing(self) -> dict[tuple[str, str], Found]:
        """Namespace and name of an applied object → one of its Pods that is unready in a dump."""
        applied = {(document.object.namespace, document.object.name) for document in self.applied}
        failing = {}
        for pod_document in self.found if self.is_prepared else ():
            pod = pod_document.object
            if isinstance(pod, Pod) and is_exported(pod) and self._find_root(pod) in applied:
                is_over = pod.status.phase in {"", "Succeeded"} or pod.metadata.deletion_timestamp
                if not is_over and not is_ready(pod):
                    failing[self._find_root(pod)] = pod_document
        return failing

    def _find_root(self, pod: ApiObject) -> tuple[str, str]:
        """Return the namespace and name of the applied object that a dumped Pod belongs to."""
        # A ReplicaSet and a CronJob's Job have the name of their owner, with a suffix.
        owner = pod.controller.name if pod.controller else pod.name
        applied = {
            document.object.name for document in self.applied if document.object.kind != "Service"
        }
        names = (name for name in (pod.name, owner, owner.rpartition("-")[0]) if name in applied)
        return pod.namespace, next(names, pod.name)

    def defines(self, kind: str, name: str, namespace: str | None = None) -> bool:
        """Return whether the files have such an object, by default in any namespace."""
        keys = (key_of(document.object) for document in self.found)
        return any(
            (its_kind, its_name) == (kind, name) and namespace in {None, its_namespace}
            for its_kind, its_namespace, its_name in keys
        )

    def find(self, culprit: Culprit, note: Words) -> Excerpt | None:
        """Return the line of a field, unless the manifest omits it or a command has changed it."""
        current = dict(list_fields(culprit.object.document()))
        documents = [
            candidate
            for candidate in reversed(self.found)
            if key_of(candidate.object) == key_of(culprit.object)
        ]
        for document, path in product(documents, (culprit.field, culprit.otherwise)):
            if read_below(document.document, path):
                values = read_below(document.object.document(), path)
                # The line is evidence only if the cluster still has the values of the file.
                if all(current.get(field, value) == value for field, value in values.items()):
                    return self.quote(document, path, note)
        return None

    def find_similar(self, missing: Missing, namespace: str) -> Excerpt | None:
        """Return the line with nearly the missing name or key. The typo can be on either side."""
        same_kind = {
            candidate.object.name: candidate
            for candidate in self.applied
            if candidate.object.kind == missing.kind
        }
        names = get_close_matches(missing.name, same_kind, n=1, cutoff=TYPO_SIMILARITY)
        if not names:
            return None
        document = same_kind[names[0]]
        note = Words("a similar name", "名称相近")
        if missing.key:
            data_keys = [str(key) for key in document.document.get("data") or ()]
            keys = get_close_matches(missing.key, data_keys, cutoff=TYPO_SIMILARITY)
            return self.quote(document, f"data.{keys[0]}", note) if keys else None
        if names[0] != missing.name:
            return self.quote(document, "metadata.name", note)
        _, its_namespace, _ = key_of(document.object)
        is_elsewhere = its_namespace != namespace
        return self.quote(document, "metadata.namespace", ELSEWHERE) if is_elsewhere else None

    def find_custom(self, names: Collection[str]) -> str:
        """Return a custom resource from which an operator may create something with such a name."""
        for document in (document for document in self.applied if document.is_custom):
            resource_name = document.object.name
            values = [value for _, value in list_fields(document.document)]
            if any(name in values or name.startswith(f"{resource_name}-") for name in names):
                return name_object(document.object)
        return ""

    def quote(self, found: Found, path: str, note: Words) -> Excerpt:
        """Return the line of a field, or of the nearest field above it that the file has."""
        path = path or "kind"
        if found.object.kind == "Secret":
            return _quote_secret(found, path, note)
        # "spec.ports[0].port" has the parents "spec", "spec.ports" and "spec.ports[0]".
        parents = [path[: separator.start()] for separator in re.finditer(r"[.\[]", path)]
        all_numbers = sorted({found.part.line(field) for field in (*parents, path)})
        numbers = all_numbers[-(MAX_PARENT_KEYS + 1) :]
        file_lines = self._texts[found.source].split("\n")
        lines = [
            (n, file_lines[n - 1].rstrip()[:LONGEST_LINE]) for n in numbers if n <= len(file_lines)
        ]
        if len(lines) > 1 and BLOCK_START.match(lines[-1][1]):
            lines.pop()
        return Excerpt(found.source, name_object(found.object), tuple(lines), note)


def _quote_secret(document: Found, path: str, note: Words) -> Excerpt:
    """Rebuild the line instead of quoting it: pictures get shared, and it may hold a secret."""
    fields = dict(list_fields(document.document))
    value = fields.get(path, "") if path in PUBLIC_FIELDS else "•••"
    line = document.part.line(path), f"{path.partition('.')[2] or path}: {value}"
    return Excerpt(document.source, name_object(document.object), (line,), note)


def key_of(item: ApiObject) -> tuple[str, str, str]:
    """Return what identifies an object, both in a file and in the cluster."""
    namespace = item.namespace if item.NAMESPACED and item.namespace else "default"
    return item.kind, namespace, item.name


def name_object(item: ApiObject) -> str:
    """Return the kind and the name, such as "Deployment web"."""
    return f"{item.kind} {item.name}".strip()


def read_below(document: Any, path: str) -> dict[str, Any]:
    """Return the fields at or below a path, with their values."""
    fields = list_fields(document)
    return {
        field: value for field, value in fields if f"{field}.".startswith((f"{path}.", f"{path}["))
    }


def list_fields(value: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Yield the path and the value of each leaf field.

    >>> list(list_fields({"ports": [{"port": 80}], "selector": {}}))
    [('ports[0].port', 80), ('selector', {})]
    """
    if value and isinstance(value, Mapping):
        for key, child in value.items():
            yield from list_fields(child, f"{path}.{key}" if path else key)
    elif value and isinstance(value, list | tuple):
        for index, child in enumerate(value):
            yield from list_fields(child, f"{path}[{index}]")
    else:
        yield path, value
