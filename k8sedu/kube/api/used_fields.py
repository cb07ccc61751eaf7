"""Finds the parts of manifests that a small simulator ignores, so that it can warn about them.

A simulator lists the fields that it uses, and those that cannot change its result. Every other
field counts as ignored, so a field that Kubernetes adds later cannot slip through.

>>> from k8sedu.kube.api.objects import Service
>>> fields = UsedFields(used={"Service": ["spec.ports.port"]}, harmless={"*": ["metadata"]})
>>> spec = {"ports": [{"port": 80}], "sessionAffinity": "ClientIP"}
>>> web = Service.of({"kind": "Service", "metadata": {"name": "web"}, "spec": spec})
>>> describe_ignored(fields.find_ignored([web]))
'this run ignores spec.sessionAffinity of the Service web; use kube.simulate to run a whole cluster'
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.api.fields import Value, fields_of
from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.api.reader import warn

EVERY = "*"
"""As a kind, every listed kind. As a path, the whole object."""


class Ignored(NamedTuple):
    """A field that a simulator ignores. An empty path stands for the whole object."""

    kind: str
    name: str
    path: str = ""

    @classmethod
    def for_rejection(cls, pod: ApiObject, reason: str) -> Ignored:
        """Return the entry for a Pod that runs although a cluster's kubelet would reject it."""
        return cls(pod.KIND, pod.name, f"the kubelet's rejection ({reason})")


class UsedFields:
    """The fields that a simulator accounts for, as kind → paths.

    A path has the API's spelling and no list indexes, such as `spec.containers.ports`, and covers
    everything below it. `spec.strategy.type=RollingUpdate` covers only that value. A field that is
    empty or has its default needs no path. An object of an unlisted kind is ignored as a whole.

    Args:
        used: the fields that the simulator reads.
        harmless: the fields that would not change the result in a whole cluster either.
    """

    def __init__(
        self, *, used: Mapping[str, Iterable[str]], harmless: Mapping[str, Iterable[str]]
    ) -> None:
        self._paths: dict[str, set[str]] = {}
        for kind, paths in (*used.items(), *harmless.items()):
            self._paths.setdefault(kind, {"apiVersion", "kind"}).update(paths)
        common_paths = self._paths.pop(EVERY, set())
        for known_paths in self._paths.values():
            known_paths.update(common_paths)
        self._parents = {kind: _list_parents(paths) for kind, paths in self._paths.items()}

    def find_ignored(self, objects: Iterable[ApiObject]) -> list[Ignored]:
        """Return the fields of these objects that are neither used nor harmless."""
        ignored = []
        for item in objects:
            kind = item.kind or item.KIND
            if kind not in self._paths:
                ignored.append(Ignored(kind, item.name))
            elif EVERY not in self._paths[kind]:
                paths = dict.fromkeys(self._find_unlisted(kind, item, ""))
                ignored += [Ignored(kind, item.name, path) for path in paths]
        return ignored

    def _find_unlisted(self, kind: str, value: object, path: str) -> Iterator[str]:
        """Yield the shortest paths at or below `path` that no listed path covers."""
        if path in self._paths[kind] or value is None or value == "":
            return
        if isinstance(value, tuple | list):
            for element in value:
                yield from self._find_unlisted(kind, element, path)
        elif not isinstance(value, Value | Mapping):
            text = str(value).lower() if isinstance(value, bool) else str(value)
            if f"{path}={text}" not in self._paths[kind]:
                yield path
        elif path in self._parents[kind]:
            for name, child in _list_set_fields(value).items():
                yield from self._find_unlisted(kind, child, f"{path}.{name}" if path else name)
        elif _list_set_fields(value):
            yield path


def prefix_paths(parent: str, paths: Iterable[str]) -> list[str]:
    """Return these paths below a parent, such as a Pod's paths below `spec.template`."""
    return [f"{parent}.{path}" for path in paths]


def warn_about_ignored(ignored: Iterable[Ignored]) -> None:
    """Issue one `ManifestWarning` for all ignored fields, if there are any."""
    if sentence := describe_ignored(ignored):
        warn(sentence)


def describe_ignored(ignored: Iterable[Ignored]) -> str:
    """Return a sentence that names each ignored field once, or "" if there is none."""
    names_by_field: dict[tuple[str, str], list[str]] = {}
    for kind, name, path in dict.fromkeys(ignored):
        names_by_field.setdefault((kind, path), []).append(name)
    paths_by_owner: dict[str, list[str]] = {}
    for (kind, path), names in names_by_field.items():
        others = f" (and {len(names) - 1} more)" if len(names) > 1 else ""
        paths_by_owner.setdefault(f"the {kind} {names[0]}{others}", []).append(path)
    clauses = [
        f"{', '.join(paths)} of {owner}" if all(paths) else owner
        for owner, paths in paths_by_owner.items()
    ]
    if not clauses:
        return ""
    return f"this run ignores {', and '.join(clauses)}; use kube.simulate to run a whole cluster"


def _list_parents(paths: Iterable[str]) -> set[str]:
    """Return the paths that have one of these below them, including the empty path."""
    split_paths = (path.partition("=")[0].split(".") for path in paths)
    return {".".join(names[:length]) for names in split_paths for length in range(len(names))}


def _list_set_fields(value: Value | Mapping[str, object]) -> Mapping[str, object]:
    """Return the fields that differ from their defaults, by their names in the API."""
    if isinstance(value, Mapping):
        return value
    declared = {
        wire: getattr(value, name)
        for name, wire in fields_of(type(value)).items()
        if wire and value.gives(name) and getattr(value, name) != getattr(type(value), name)
    }
    return {**declared, **value.extra}
