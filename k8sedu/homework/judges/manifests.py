"""Read the manifests that students hand in, as the API server does, and compare them with the given
manifest.

An answer may differ from the given manifest only where the task says so. If anything else has
changed, the message names the first difference.

Source: `k8sedu.kube.api.manifest`.
Left out: several objects in one answer, because a second one would change the cluster that judges
it.
"""

import json
from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.checking import UNANSWERED
from k8sedu.homework.assignment.judging import Judge, shown
from k8sedu.homework.judges.lines import text_of
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.kube.api import manifest
from k8sedu.kube.api.fields import Value, fields_of, plain
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.language import Words, plural

CHARACTERS_MAX = 10_000


class Unreadable(NamedTuple):
    """The reason why an answer is not a manifest of the expected kind."""

    reason: str


class Manifest(Judge):
    """Checks one property of a manifest, after checking that it is valid and differs from the given
    one only in the allowed fields.

    Args:
        given: the manifest that the student was given.
        may_change: paths that may differ, such as `spec.selector`, or `spec.ports[].targetPort`
            for every item of a list.
        question: returns what is wrong with the object, or an empty string.
        draw: returns an HTML fragment that shows what the object does.
    """

    def __init__(
        self,
        given: str,
        may_change: tuple[str, ...],
        question: Callable[[ApiObject], str] = lambda _: "",
        draw: Callable[[ApiObject], str] = lambda _: "",
    ) -> None:
        self.given = given
        self.may_change = may_change
        self.question = question
        self.draw = draw

    def fault(self, value: Any) -> str:
        """Read the manifest, compare it with the given one, then check the property."""
        answer = read(value, self.given, self.may_change)
        return answer.reason if isinstance(answer, Unreadable) else self.question(answer)

    def picture(self, value: Any) -> str:
        """Draw what the model does with the manifest."""
        answer = read(value, self.given, self.may_change)
        return "" if isinstance(answer, Unreadable) else self.draw(answer)


class Simulated(Manifest):
    """Checks what a manifest does in a simulation. Its film shows why an answer is wrong."""

    draws_right_answers = False
    draws_in_notebook = True
    hint_needs_value = True


def read(value: Any, given: str, may_change: tuple[str, ...]) -> ApiObject | Unreadable:
    """Return the object that a string describes, or why it cannot replace the given one. A dict is
    accepted, too.
    """
    value = json.dumps(value) if type(value) is dict else text_of(value)
    if type(value) is not str:
        return Unreadable(
            Words(
                f"is {shown(value)}, expected a manifest as a string",
                f"是 {shown(value)}，应为文本形式的清单",
            ).in_()
        )
    if not value.strip():
        return Unreadable(Remark(UNANSWERED.in_(), Kind.UNANSWERED))
    if len(value) > CHARACTERS_MAX:
        english = f"has {plural(len(value), 'character')}, expected at most {CHARACTERS_MAX}"
        return Unreadable(Words(english, f"有 {len(value)} 个字符，最多 {CHARACTERS_MAX} 个").in_())
    return _parse_and_compare(value, given, may_change, Words("your manifest", "你的清单").in_())


@lru_cache(maxsize=256)  # several judges check the same manifest
def _parse_and_compare(
    text: str, original_text: str, may_change: tuple[str, ...], source: str
) -> ApiObject | Unreadable:
    (original,) = manifest.load(original_text)
    try:
        objects = manifest.load(text, source, strict=True)
    except (K8sEduError, ValueError, RecursionError) as error:
        return Unreadable(Words(f"cannot be read: {error}", f"无法读取：{error}").in_())
    if len(objects) != 1 or objects[0].kind != original.kind:
        kinds = ", ".join(item.kind for item in objects) or "–"
        return Unreadable(
            Words(
                f"contains {kinds}, expected one {original.kind}",
                f"包含 {kinds}，应为一个 {original.kind}",
            ).in_()
        )
    if not difference(plain(original), plain(objects[0])):
        # `release` has put this manifest into the answer cell.
        words = Words("is the unchanged manifest", "还是原来给出的清单，应当有所改动")
        return Unreadable(Remark(words.in_(), Kind.UNANSWERED))
    changed = difference(
        extract_fixed_fields(original, may_change), extract_fixed_fields(objects[0], may_change)
    )
    if changed:
        changeable = list(dict.fromkeys(path.rpartition(".")[2] for path in may_change))
        english = f"changes {changed}, but only {', '.join(changeable)} may change"
        return Unreadable(
            Words(english, f"改动了 {changed}，只允许改动 {'、'.join(changeable)}").in_()
        )
    return objects[0]


def as_json(document: Mapping[str, Any]) -> str:
    """Return a manifest for the model as JSON, which is also YAML, but much faster to write."""
    return json.dumps(document, ensure_ascii=False)


def remove_default_fields(part: Any) -> Any:
    """Return an object without the fields that have their default value.

    >>> text = "{apiVersion: v1, kind: Pod, spec: {nodeName: a, restartPolicy: Always}}"
    >>> plain(remove_default_fields(*manifest.load(text)))["spec"]
    {'nodeName': 'a'}
    """
    if isinstance(part, tuple):
        return tuple(map(remove_default_fields, part))
    if not isinstance(part, Value):
        return part
    kind = type(part)
    set_fields = {name: getattr(part, name) for name in fields_of(kind) if part.gives(name)}
    defaults = [name for name, value in set_fields.items() if value == getattr(kind, name)]
    changes = {
        name: remove_default_fields(value)
        for name, value in set_fields.items()
        if name not in defaults and isinstance(value, tuple | Value)
    }
    return part.without(*defaults).evolve(**changes)


def extract_fixed_fields(api_object: ApiObject, may_change: tuple[str, ...]) -> dict[str, Any]:
    """Return an object's manifest without the fields that may differ."""
    document: dict[str, Any] = plain(api_object)
    for path in may_change:
        _delete_path(document, path.split("."))
    return document


def _delete_path(value: Any, path: list[str]) -> None:
    head, *subpath = path
    name = head.removesuffix("[]")
    if not isinstance(value, dict) or name not in value:
        return
    if not subpath:
        del value[name]
    elif head.endswith("[]"):
        for item in value[name] if isinstance(value[name], list) else ():
            _delete_path(item, subpath)
    else:
        _delete_path(value[name], subpath)


def difference(one: Any, other: Any, path: str = "") -> str:
    """Return the path of the first difference between two documents, or an empty string if they are
    equal.

    >>> difference({"a": [1, {"b": 2}]}, {"a": [1, {"b": 3}]})
    'a[1].b'
    """
    if isinstance(one, Mapping) and isinstance(other, Mapping):
        differences = (
            difference(one.get(key), other.get(key), f"{path}.{key}".lstrip("."))
            for key in dict.fromkeys((*one, *other))
        )
        return next(filter(None, differences), "")
    if isinstance(one, list) and isinstance(other, list) and len(one) == len(other):
        parts = enumerate(zip(one, other, strict=True))
        return next(
            filter(None, (difference(*pair, f"{path}[{number}]") for number, pair in parts)), ""
        )
    if type(one) is type(other) and one == other:
        return ""
    return path or "everything"
