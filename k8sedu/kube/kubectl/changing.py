"""Commands that change one part of existing objects: `scale`, `label`, `annotate`.

Each command reads the object, computes the difference, and sends only this difference. So two
people can change different fields of one object without overwriting each other, as they would if
each sent back the whole object.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd (scale, set, label, annotate, patch).
"""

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

INVALID_REPLICA_COUNT = (
    "The --replicas=COUNT flag is required, and COUNT must be greater than or equal to 0"
)
NO_TARGET = "one or more resources must be specified as <resource> <name> or <resource>/<name>"


def for_each_target(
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
    replicas = call.number("replicas")
    if replicas < 0:
        raise CommandError(INVALID_REPLICA_COUNT)

    def change(workload: Any) -> Iterator[OutputItem]:
        # `REPLICAS` is the path of the field. `--current-replicas=-1` sets no precondition.
        current = next(iter(find(f".{workload.REPLICAS}", workload.document())), 1)
        if call.number("current-replicas", -1) not in {-1, current}:
            raise CommandError(
                f"Expected replicas to be {call.number('current-replicas')}, was {current}"
            )
        version = call.text("resource-version")
        if version and version != workload.metadata.resource_version:
            raise CommandError(
                f"Expected resource version to be {version}, was {workload.metadata.resource_version}"
            )
        path = workload.REPLICAS if call.is_dry else "spec.replicas"  # the server gets a Scale
        scaled = call.patch(workload, patch_at(path.split("."), replicas), "merge", "scale")
        yield from report_change(call, scaled, "scaled")

    yield from for_each_target(call, call.words, change)


# -- labels and annotations ------------------------------------------------------------------------


def label(call: Call) -> Iterator[OutputItem]:
    """Set and remove labels."""
    return _edit_metadata(call, "labels")


def annotate(call: Call) -> Iterator[OutputItem]:
    """Set and remove annotations."""
    return _edit_metadata(call, "annotations")


def _edit_metadata(call: Call, field: Literal["labels", "annotations"]) -> Iterator[OutputItem]:
    singular = field.removesuffix("s")
    names = tuple(word for word in call.words if not _is_change(word))
    changes = _parse_changes([word for word in call.words if _is_change(word)], singular)
    if not names and "filename" not in call.flags:
        raise CommandError(NO_TARGET)
    if not changes and not call.has("list"):
        raise CommandError(f"at least one {singular} update is required")

    def change(api_object: ApiObject) -> Iterator[OutputItem]:
        current: Mapping[str, str] = getattr(api_object.metadata, field)
        if call.has("list"):
            yield from (f"{name}={current[name]}" for name in sorted(current))
            return
        if field == "labels":
            yield from (
                f'label "{name}" not found.'
                for name, value in changes.items()
                if value is None and name not in current
            )
        _refuse_overwriting(call, current, changes, singular)
        yield from report_change(
            call,
            _patch_metadata(call, api_object, field, changes),
            _describe_outcome(current, changes, singular, is_overwriting=call.has("overwrite")),
        )

    yield from for_each_target(call, names, change)


def _is_change(word: str) -> bool:
    """Return whether a word sets a key (`app=web`) or removes one (`app-`)."""
    return "=" in word[1:] or word.endswith("-")


def _parse_changes(words: list[str], noun: str) -> dict[str, str | None]:
    """Return the changes by name: the new value, or None to remove the label or annotation."""
    changes: dict[str, str | None] = {}
    for word in words:
        name, equals, value = word.partition("=")
        if noun == "label" and "=" in value:
            raise CommandError(f"invalid label spec: {word}")
        if not equals:
            name = word.removesuffix("-")
        elif noun == "label" and (problem := label_value_problem(value)):
            raise CommandError(f'invalid label value: "{word}": {problem}')
        if name in changes:
            raise CommandError(
                f"can not both modify and remove {'a label' if noun == 'label' else 'an annotation'}"
                " in the same command"
            )
        changes[name] = value if equals else None
    return changes


def _refuse_overwriting(
    call: Call, current: Mapping[str, str], changes: Mapping[str, str | None], noun: str
) -> None:
    if call.has("overwrite"):
        return
    overwritten = (
        name
        for name, value in changes.items()
        if value is not None and current.get(name, value) != value
    )
    conflicts = [f"'{name}' already has a value ({current[name]})" for name in overwritten]
    if conflicts and noun == "label":
        raise CommandError(
            ", ".join(f"{conflict}, and --overwrite is false" for conflict in conflicts)
        )
    if conflicts:
        raise CommandError(
            "--overwrite is false but found the following declared annotation(s):"
            f" {'; '.join(conflicts)}"
        )


def _patch_metadata(
    call: Call, api_object: ApiObject, field: str, changes: Mapping[str, str | None]
) -> ApiObject:
    version = call.text("resource-version")
    metadata: dict[str, Any] = {field: dict(changes)}
    if version:
        metadata["resourceVersion"] = version
    patched: ApiObject = call.patch(api_object, {"metadata": metadata}, "merge")
    return patched


def _describe_outcome(
    current: Mapping[str, str],
    changes: Mapping[str, str | None],
    noun: str,
    *,
    is_overwriting: bool,
) -> str:
    """Return the word for the result: a label may be removed, but for an annotation kubectl always
    prints `annotated`.
    """
    if noun == "annotation":
        return "annotated"
    if all(current.get(name) == value for name, value in changes.items()):
        return "not labeled"
    return "unlabeled" if set(changes.values()) == {None} and not is_overwriting else "labeled"
