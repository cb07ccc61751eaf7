"""Commands that change one part of existing objects: `scale`, `label`, `annotate`.

Each command reads the object, computes the difference, and sends only this difference. So two
people can change different fields of one object without overwriting each other, as they would if
each sent back the whole object.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd (scale, set, label, annotate, patch).
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import Any, Literal

from k8sedu.kube.api.errors import ApiError, CommandError
from k8sedu.kube.api.names import label_value_problem
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.patches import patch_at
from k8sedu.kube.apiserver.printing.jsonpath import find
from k8sedu.kube.kubectl.call import Call, OutputItem
from k8sedu.kube.kubectl.names import report_change
from k8sedu.kube.kubectl.targets import find_objects

COUNT = "The --replicas=COUNT flag is required, and COUNT must be greater than or equal to 0"
NO_TARGET = "one or more resources must be specified as <resource> <name> or <resource>/<name>"


def each_found(
    call: Call, words: tuple[str, ...], change: Callable[[Any], Iterator[OutputItem]]
) -> Iterator[OutputItem]:
    """Change every named object; report an error, and continue with the next object."""
    for item in find_objects(call, words):
        if isinstance(item, Exception):
            yield item
            continue
        try:
            yield from change(item)
        except (ApiError, CommandError) as error:
            yield error


def scale(call: Call) -> Iterator[OutputItem]:
    """Set the number of replicas."""
    if "replicas" not in call.flags:
        raise CommandError('required flag(s) "replicas" not set')
    wanted = call.number("replicas")
    if wanted < 0:
        raise CommandError(COUNT)

    def change(each: Any) -> Iterator[OutputItem]:
        now = next(iter(find(f".{each.REPLICAS}", each.document())), 1)
        if call.number("current-replicas", -1) not in {-1, now}:
            raise CommandError(
                f"Expected replicas to be {call.number('current-replicas')}, was {now}"
            )
        version = call.text("resource-version")
        if version and version != each.metadata.resource_version:
            raise CommandError(
                f"Expected resource version to be {version}, was {each.metadata.resource_version}"
            )
        path = each.REPLICAS if call.is_dry else "spec.replicas"  # the server gets a Scale
        scaled = call.patch(each, patch_at(path.split("."), wanted), "merge", "scale")
        yield from report_change(call, scaled, "scaled")

    yield from each_found(call, call.words, change)


# -- labels and annotations ------------------------------------------------------------------------


def label(call: Call) -> Iterator[OutputItem]:
    """Set and remove labels."""
    return _mark(call, "labels")


def annotate(call: Call) -> Iterator[OutputItem]:
    """Set and remove annotations."""
    return _mark(call, "annotations")


def _mark(call: Call, where: Literal["labels", "annotations"]) -> Iterator[OutputItem]:
    singular = where.removesuffix("s")
    names = tuple(word for word in call.words if not _is_change(word))
    changes = _changes([word for word in call.words if _is_change(word)], singular)
    if not names and "filename" not in call.flags:
        raise CommandError(NO_TARGET)
    if not changes and not call.has("list"):
        raise CommandError(f"at least one {singular} update is required")

    def change(each: ApiObject) -> Iterator[OutputItem]:
        has: Mapping[str, str] = getattr(each.metadata, where)
        if call.has("list"):
            yield from (f"{name}={has[name]}" for name in sorted(has))
            return
        if where == "labels":
            yield from (
                f'label "{name}" not found.'
                for name, value in changes.items()
                if value is None and name not in has
            )
        _refuse_overwriting(call, has, changes, singular)
        yield from report_change(
            call,
            _marked(call, each, where, changes),
            _what_happened(has, changes, singular, is_overwriting=call.has("overwrite")),
        )

    yield from each_found(call, names, change)


def _is_change(word: str) -> bool:
    return "=" in word[1:] or word.endswith("-")


def _changes(words: list[str], one: str) -> dict[str, str | None]:
    """Return the changes by name: the new value, or None to remove the label or annotation."""
    changes: dict[str, str | None] = {}
    for word in words:
        name, equals, value = word.partition("=")
        if one == "label" and "=" in value:
            raise CommandError(f"invalid label spec: {word}")
        if not equals:
            name = word.removesuffix("-")
        elif one == "label" and (problem := label_value_problem(value)):
            raise CommandError(f'invalid label value: "{word}": {problem}')
        if name in changes:
            raise CommandError(
                f"can not both modify and remove {'a label' if one == 'label' else 'an annotation'}"
                " in the same command"
            )
        changes[name] = value if equals else None
    return changes


def _refuse_overwriting(
    call: Call, has: Mapping[str, str], changes: Mapping[str, str | None], one: str
) -> None:
    if call.has("overwrite"):
        return
    differs = (
        name
        for name, value in changes.items()
        if value is not None and has.get(name, value) != value
    )
    taken = [f"'{name}' already has a value ({has[name]})" for name in differs]
    if taken and one == "label":
        raise CommandError(", ".join(f"{key}, and --overwrite is false" for key in taken))
    if taken:
        raise CommandError(
            "--overwrite is false but found the following declared annotation(s):"
            f" {'; '.join(taken)}"
        )


def _marked(
    call: Call, each: ApiObject, where: str, changes: Mapping[str, str | None]
) -> ApiObject:
    version = call.text("resource-version")
    metadata: dict[str, Any] = {where: dict(changes)}
    if version:
        metadata["resourceVersion"] = version
    made: ApiObject = call.patch(each, {"metadata": metadata}, "merge")
    return made


def _what_happened(
    has: Mapping[str, str], changes: Mapping[str, str | None], one: str, *, is_overwriting: bool
) -> str:
    """Return the word for the result: a label may be removed, but for an annotation kubectl always
    prints `annotated`.
    """
    if one == "annotation":
        return "annotated"
    if all(has.get(name) == value for name, value in changes.items()):
        return "not labeled"
    return "unlabeled" if set(changes.values()) == {None} and not is_overwriting else "labeled"
