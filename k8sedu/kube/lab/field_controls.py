"""Controls for the fields of objects. Each shows a field's value, and stands for a kubectl line."""

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass
from functools import lru_cache
from shlex import quote
from typing import Any, NamedTuple

from k8sedu.kube.api.kinds import KINDS_BY_ALIAS
from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.api.patches import merge_key
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.api.schema.unknown import find_schema_errors
from k8sedu.kube.api.yaml.words import plain_word
from k8sedu.kube.customers.lab import ControlError, check_range, read_position
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.animation.document import Choice, Slider

type Path = tuple[str | int, ...]
"""The keys and list positions that lead to a field."""
POD_SPEC: Path = ("spec", "template", "spec")
HOMES: tuple[Path, ...] = (
    (),
    (*POD_SPEC, "containers", 0),
    POD_SPEC,
    ("spec", "containers", 0),
    ("spec",),
)
"""The places from which a path can start, in the order in which they are tried."""
_PATH = re.compile(r"[\w/-]+(\[\d+\])?(\.[\w/-]+(\[\d+\])?)*")
_PLAIN_WORD = re.compile(r"\w[\w./-]*", re.ASCII)
_NUMBER = re.compile(r"-?\d+(\.\d+)?")


class Field(NamedTuple):
    """A field of an object, which need not be set."""

    owner: ApiObject
    path: Path


@dataclass(frozen=True)
class FieldControl:
    """A slider or a choice for one field of an object, for `run.lab("shop", controls=[...])`.

    >>> FieldControl("liveness timeout", "livenessProbe.timeoutSeconds", 1, 10).id
    'livenessProbe.timeoutSeconds'

    Args:
        label: the text beside the control, as a string or as `Words`.
        path: the field, such as "spec.minReadySeconds" or "metrics[0].resource.name". It may also
            start at the object's `spec`, at its Pods' `spec`, or at their first container. The path
            is the control's id.
        low: the lowest value of a slider.
        high: its highest value.
        step: the distance between two values.
        unit: the suffix of a value that is a text, such as "m", "Mi" or "%".
        options: the values of a choice, instead of a slider.
        of: the object, such as "deployment/web"; by default, the first one that can have the field.
    """

    label: str | Words
    path: str
    low: float = 0
    high: float = 10
    _: KW_ONLY
    step: float = 1
    unit: str = ""
    options: Sequence[str | int | bool] = ()
    of: str = ""

    def __post_init__(self) -> None:
        check_range(self.low, self.high, self.step)
        if not _PATH.fullmatch(str(self.path)):
            raise ControlError(
                f"got the path {self.path!r:.60}, expected one such as 'replicas' or"
                " 'livenessProbe.timeoutSeconds'"
            )
        if isinstance(self.options, str):
            raise ControlError(f"got options={self.options!r:.60}, expected a list of values")
        object.__setattr__(self, "options", tuple(self.options))

    @property
    def id(self) -> str:
        """The name of the control in `lab.press` and in a task's `controls`. With `of`, it is that
        name, a colon and the path.
        """
        return f"{self.of}:{self.path}" if self.of else self.path

    def find_field(self, objects: Iterable[ApiObject]) -> Field | None:
        """Return the field in the first of these objects that can have it."""
        path = tuple(
            int(key[1:-1]) if key.startswith("[") else key
            for key in re.findall(r"\[\d+\]|[^.\[]+", self.path)
        )
        for owner in objects:
            if self.of and not _is_named(owner, self.of):
                continue
            for home in HOMES:
                is_known = _is_known_field(owner.api_version, owner.kind, (*home, *path))
                if is_known and _has_items(owner.document(), (*home, *path)):
                    return Field(owner, (*home, *path))
        return None

    def require_field(self, objects: Sequence[ApiObject]) -> Field:
        """Return the field, or raise a ControlError."""
        field = self.find_field(objects)
        if field is None:
            owner = f" of {self.of}" if self.of else ""
            names = ", ".join(map(name_object, objects)) or "an object that the run creates"
            raise ControlError(
                f"there is no field {self.path!r}{owner}, expected a field of {names}"
            )
        return field

    def build(self, objects: Iterable[ApiObject]) -> Slider | Choice | None:
        """Return the control with the field's value, or None while its object does not exist."""
        field = self.find_field(objects)
        if field is None:
            return None
        value = read_field(field.owner.document(), field.path)
        label = as_bilingual(self.label)
        if self.options:
            texts = [_format_option(option) for option in self.options]
            current = "" if value is None else _format_option(value)
            texts += [current] if current and current not in texts else []
            return Choice(self.id, label, tuple(zip(texts, texts, strict=True)), current)
        number = self._read_number(value)
        if number is None:
            # A slider cannot show an absent field, or "25%" on a scale of Pods.
            note = Words("not set", "未设置") if value is None else str(value)
            label = say("{label} ({note})", "{label}（{note}）", label=label, note=note)
            number = self.low
        low = min(self.low, number)
        return Slider(self.id, label, low, max(self.high, number), self.step, number, self._form)

    @property
    def _form(self) -> str:
        return "{}" + self.unit

    def _read_number(self, value: object) -> float | None:
        text = str(value).removesuffix(self.unit)
        if _NUMBER.fullmatch(text) and text + self.unit == str(value):
            return read_position(float(text))
        if value is None or "%" in f"{value}{self.unit}":
            return None
        try:  # the API server stores 1000m as 1
            return Quantity(str(value)).milli_value / Quantity(f"1{self.unit}").milli_value
        except ValueError:
            return None

    def write_line(self, objects: Sequence[ApiObject], value: object) -> str:
        """Return the kubectl line that gives the field a value of the control."""
        owner, path = self.require_field(objects)
        if self.options:
            by_text = {_format_option(option): option for option in self.options}
            value = by_text.get(_format_option(value), value)
        else:
            value = self._form.format(read_position(value)) if self.unit else read_position(value)
        target = name_object(owner)
        if owner.namespace not in ("", "default"):
            target += f" -n {owner.namespace}"
        document = owner.document()
        if path == ("spec", "replicas"):
            return f"scale {target} --replicas={value}"
        match path:
            case ("spec", "template", "spec", "containers", int(), "resources", kind, resource):
                containers = read_field(document, path[:4])
                flag = f" -c {containers[path[4]]['name']}" if len(containers) > 1 else ""
                return f"set resources {target}{flag} --{kind}={resource}={value}"
        patch = _format_flow(_build_patch(document, path, value))
        # A custom resource has no strategy for merging lists.
        flag = " --type=merge" if owner.IS_CUSTOM else ""
        return f"patch {target}{flag} -p {quote(patch[1:-1])}"


def name_object(api_object: ApiObject) -> str:
    """Return the name of an object in a kubectl line, such as "deployment/web"."""
    kind = "hpa" if api_object.kind == "HorizontalPodAutoscaler" else api_object.kind.lower()
    return f"{kind}/{api_object.name}"


def _is_named(api_object: ApiObject, text: str) -> bool:
    alias, _, name = text.lower().rpartition("/")
    kind = KINDS_BY_ALIAS[alias].KIND.lower() if alias in KINDS_BY_ALIAS else alias
    return name == api_object.name and kind in ("", api_object.kind.lower())


@lru_cache(maxsize=1_024)
def _is_known_field(api_version: str, kind: str, path: Path) -> bool:
    """Return whether the schema of a kind has a path. A custom resource has any below `spec`."""
    sample: Any = None
    for key in reversed(path):
        sample = [sample] if isinstance(key, int) else {key: sample}
    errors = list(find_schema_errors({"apiVersion": api_version, "kind": kind, **sample}))
    is_inside = path[0] in ("spec", "metadata", "data")
    return is_inside and not errors


def _has_items(document: Mapping[str, Any], path: Path) -> bool:
    """Return whether the list items on a path exist. A patch can create only mappings."""
    ends = (end for end, key in enumerate(path, start=1) if isinstance(key, int))
    return all(read_field(document, path[:end]) is not None for end in ends)


def read_field(document: Any, path: Path) -> Any:
    """Return the value at a path, or None if it is not set.

    >>> read_field({"ports": [{"port": 80}]}, ("ports", 0, "port")), read_field({}, ("ports", 0))
    (80, None)
    """
    for key in path:
        try:
            document = document[key]
        except KeyError, IndexError, TypeError:
            return None
    return document


def _build_patch(current: Any, path: Path, value: object, holder: str = "") -> Any:
    """Return the smallest strategic merge patch that sets a field."""
    if not path:
        return value
    name, *rest = path
    child = read_field(current, (name,))
    if not rest or not isinstance(rest[0], int):
        return {name: _build_patch(child, tuple(rest), value, str(name))}
    key = merge_key(str(name), holder)
    if key is None:  # such a list is replaced as a whole
        return {name: _replace_field(child, tuple(rest), value)}
    entry = child[rest[0]]
    return {name: [{key: entry[key], **_build_patch(entry, tuple(rest[1:]), value, str(name))}]}


def _replace_field(current: Any, path: Path, value: object) -> Any:
    if not path:
        return value
    key = path[0]
    child = _replace_field(read_field(current, (key,)), path[1:], value)
    if isinstance(key, int):
        return [*current[:key], child, *current[key + 1 :]]
    return {**(current or {}), key: child}


def _format_flow(value: Any) -> str:
    """Return YAML on one line, which is easier to read than JSON.

    >>> _format_flow({"env": [{"name": "DEBUG", "value": "1"}]})
    '{env: [{name: DEBUG, value: "1"}]}'
    """
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{key}: {_format_flow(value[key])}" for key in value) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(map(_format_flow, value)) + "]"
    is_plain = (
        isinstance(value, str) and _PLAIN_WORD.fullmatch(value) and plain_word(value) == value
    )
    return value if is_plain else json.dumps(value)


def _format_option(value: object) -> str:
    return value if isinstance(value, str) else json.dumps(value)
