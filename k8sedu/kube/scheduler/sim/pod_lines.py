"""A Pod as the text of the line `create`: a name, fields, and the rest of its manifest as JSON.

>>> line = PodLine.parse('web cpu=2 apart=node {"spec":{"hostNetwork":true}}')
>>> line.build_pod().spec.host_network
True
>>> PodLine.of(line.build_pod()).format()
'web app=web cpu=2 apart=node {"spec":{"hostNetwork":true}}'
"""

import json
import re
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api import manifest
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.sim.pod_fields import CONTAINER, FIELDS, Path
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.loading.suggestions import expected
from k8sedu.sim.grammar import FaultError
from k8sedu.trace import Frozen

REPLICAS = "replicas"
MAX_REPLICAS = 50
SELECTING_FIELDS = frozenset({REPLICAS, "apart", "prefer-apart", "spread", "prefer-spread"})
"""These fields need a label, so a Pod without any gets `app` from its name."""
NAME = re.compile(r"[a-z0-9]([a-z0-9.-]{0,200}[a-z0-9])?")


class PodLine(NamedTuple):
    """The arguments of `create`."""

    name: str
    fields: Frozen = Frozen()
    rest: str = ""

    @classmethod
    def parse(cls, text: str) -> PodLine:
        """Parse the words after `create`.

        Raises:
            FaultError: they do not describe a Pod.
        """
        words, brace, rest = text.partition("{")
        name, *assignments = words.split() or [""]
        if not NAME.fullmatch(name):
            raise FaultError(f"got the name {name!r}, expected a lowercase name such as web-1")
        line = cls(name, Frozen(dict(map(_read_field, assignments))), (brace + rest).strip())
        try:
            manifest.refuse_unknown(line.build_pod())
        except K8sEduError as error:
            raise FaultError(str(error)) from None
        except ValueError, TypeError, LookupError, AttributeError, RecursionError:
            raise FaultError(f"got {line.rest!r:.60}, expected a part of a Pod as JSON") from None
        return line

    @classmethod
    def of(cls, pod: Pod) -> PodLine:
        """Return the line for a new Pod like this one, which has no node and no owner."""
        original = plain(pod)
        metadata = original.get("metadata", {})
        names = [name for name in ("namespace", "labels", "annotations") if metadata.get(name)]
        spec = {name: value for name, value in original.get("spec", {}).items() if value != []}
        spec.pop("nodeName", None)
        document = {"metadata": {name: metadata[name] for name in names}, "spec": spec}
        _remove_defaults(document, cls(pod.name))
        fields = {}
        for name, field in FIELDS.items():
            value = _find_value(document, field.path)
            if value is not None and (text := field.spell(value, pod.labels)):
                fields[name] = text
                _remove_value(document, field.path)
        rest = {name: value for name, value in document.items() if value}
        return cls(
            pod.name, Frozen(fields), json.dumps(rest, separators=(",", ":")) if rest else ""
        )

    @property
    def stem(self) -> str:
        """The name without the numbers at its end."""
        return re.sub(r"(-[0-9]+)+$", "", self.name)

    def format(self) -> str:
        """Return the words after `create`."""
        names = [name for name in (REPLICAS, *FIELDS) if name in self.fields]
        assignments = [f"{name}={self.fields[name]}" for name in names]
        return " ".join([self.name, *assignments, self.rest]).strip()

    def change_fields(self, changes: dict[str, str]) -> PodLine:
        """Return the line with other fields. An empty text removes a field."""
        document = json.loads(self.rest or "{}")
        for name in changes:
            if _find_value(document, FIELDS[name].path) is not None:
                _remove_value(document, FIELDS[name].path)
        fields = {name: text for name, text in {**self.fields, **changes}.items() if text}
        rest = json.dumps(document, separators=(",", ":")) if document else ""
        return self._replace(fields=Frozen(fields), rest=rest)

    def has_in_rest(self, field: str) -> bool:
        """Return whether the JSON sets what this field would set."""
        return _find_value(json.loads(self.rest or "{}"), FIELDS[field].path) is not None

    def build_pod(self) -> Pod:
        """Return the Pod, without the defaults of the API server."""
        document = {**json.loads(self.rest or "{}"), "apiVersion": "v1", "kind": "Pod"}
        metadata = document.setdefault("metadata", {})
        metadata["name"] = self.name
        container = document.setdefault("spec", {}).setdefault("containers", [{}])[0]
        container.setdefault("name", "main")
        container.setdefault("image", f"{self.stem}:1")
        if not metadata.get("labels") and not SELECTING_FIELDS.isdisjoint(self.fields):
            metadata["labels"] = {"app": self.stem}
        for name, field in FIELDS.items():
            if name in self.fields:
                value = field.build(self.fields[name], metadata.get("labels", {}))
                _add_value(document, field.path, value)
        return Pod.of(document)


def _read_field(assignment: str) -> tuple[str, str]:
    name, _, text = assignment.partition("=")
    if name == REPLICAS:
        if text not in map(str, range(1, MAX_REPLICAS + 1)):
            raise FaultError(f"got {assignment!r}, expected 1 to {MAX_REPLICAS} replicas")
    elif name not in FIELDS:
        raise FaultError(f"unknown field {name!r}{expected(name, [REPLICAS, *FIELDS])}")
    elif not FIELDS[name].accepts(text):
        raise FaultError(
            f"got {assignment!r}, expected a value as in {name}={FIELDS[name].example}"
        )
    return name, text


def _remove_defaults(document: dict[str, Any], blank: PodLine) -> None:
    """Remove what the Pod of a line without fields has anyway."""
    defaults = plain(with_defaults(blank.build_pod()))
    values: dict[Path, Any] = {
        ("metadata", "namespace"): "default",
        (*CONTAINER, "resources", "limits"): {},
        (*CONTAINER, "resources", "requests"): {},
    }
    for parent in (CONTAINER, ("spec",)):
        values |= {(*parent, name): value for name, value in _find_value(defaults, parent).items()}
    for path, value in values.items():
        if _find_value(document, path) == value:
            _remove_value(document, path)


def _find_value(document: Any, path: Path) -> Any:
    try:
        for key in path:
            document = document[key]
    except LookupError:
        return None
    return document


def _add_value(document: Any, path: Path, value: Any) -> None:
    *parents, last = path
    for key in parents:
        document = document[key] if isinstance(key, int) else document.setdefault(key, {})
    # Two fields can add to one list, as `spread` and `prefer-spread` do.
    document[last] = document.get(last, []) + value if isinstance(value, list) else value


def _remove_value(document: Any, path: Path) -> None:
    """Remove a value, and the parents that have nothing else."""
    key = path[0]
    if len(path) > 1:
        _remove_value(document[key], path[1:])
        # An empty first container keeps its place before the others.
        if document[key] or (isinstance(document, list) and len(document) > 1):
            return
    del document[key]
