"""Patches: change part of an object without sending all of it.

There are three types. A *merge patch* overlays one mapping on another: null removes a field, and
lists are replaced as a whole. A *JSON patch* is a list of operations (add, remove, replace, move,
copy, test); it is precise, but fails easily if the object has changed. A *strategic merge patch* is
specific to Kubernetes: it identifies containers by name and ports by number, so it can change the
image of one container. `kubectl edit` and `kubectl set image` use it. It does *not* merge all
lists: tolerations and taints, for example, are replaced as a whole.

Source: RFC 7386 (merge), RFC 6902 and 6901 (JSON patch); kubernetes,
staging/src/k8s.io/apimachinery/pkg/util/strategicpatch/patch.go, and the patchStrategy and
patchMergeKey tags of the types.
Left out: server-side apply and its managed fields.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from k8sedu.kube.api.errors import ApiError, BadRequestError, InvalidError, go_text

type Document = dict[str, Any]


class MergeKeyError(ApiError, ValueError):
    """An item of a strategic merge patch has no merge key. The real server reports this as an
    internal error.
    """


def merge(document: Any, patch: Any) -> Any:
    """Apply a merge patch to a document.

    >>> merge({"a": 1, "b": {"c": [1], "d": 2}}, {"a": None, "b": {"c": [3]}})
    {'b': {'c': [3], 'd': 2}}
    """
    if not isinstance(patch, Mapping):
        return patch
    merged = dict(document) if isinstance(document, Mapping) else {}
    for name, value in patch.items():
        if value is None:
            merged.pop(name, None)
        else:
            merged[name] = merge(merged.get(name), value)
    return merged


def patch_at(path: Sequence[str], value: Any) -> Any:
    """Return the patch that sets the field at a path.

    >>> patch_at(("spec", "replicas"), 3)
    {'spec': {'replicas': 3}}
    """
    for name in reversed(path):
        value = {name: value}
    return value


def no_mapping(patch: Any) -> str:
    """Return Go's message for a patch that is not a mapping.

    >>> no_mapping([])
    'json: cannot unmarshal array into Go value of type map[string]interface {}'
    """
    json_type = {list: "array", str: "string", bool: "bool"}.get(type(patch), "number")
    return f"json: cannot unmarshal {json_type} into Go value of type map[string]interface {{}}"


# -- JSON patch ------------------------------------------------------------------------------------


MAX_COPIED_BYTES = 3 * 1024 * 1024
"""How much the `copy` operations of one JSON patch may add, as in the real server."""


def json_patch(document: Any, steps: Any) -> Any:
    """Apply all operations of a JSON patch, or none.

    >>> json_patch(
    ...     {"a": [1, 2]},
    ...     [{"op": "test", "path": "/a/0", "value": 1}, {"op": "add", "path": "/a/-", "value": 3}],
    ... )
    {'a': [1, 2, 3]}

    Raises:
        InvalidError: an operation fails: its path does not exist, or a test fails.
        BadRequestError: the patch is not a list of operations.
    """
    if not isinstance(steps, list | tuple) or not all(isinstance(step, Mapping) for step in steps):
        json_type = (
            "object"
            if isinstance(steps, Mapping)
            else type(steps).__name__.replace("str", "string")
        )
        raise BadRequestError(
            f"error decoding patch: json: cannot unmarshal {json_type} into Go value of type"
            " []handlers.jsonPatchOp"
        )
    copied_bytes = 0
    for step in steps:
        operation = STEPS.get(step.get("op", ""))
        if operation is None:
            why = (
                f"the JSON patch has the operation {step.get('op')!r}, expected one of"
                f" {', '.join(STEPS)}"
            )
            raise InvalidError(
                f"the server rejected our request due to an error in our request: {why}"
            )
        if step["op"] == "copy":  # each copy of the whole document doubles its size
            copied_bytes += len(repr(_look_up(document, _split_pointer(step.get("from")))))
            if copied_bytes > MAX_COPIED_BYTES:
                raise BadRequestError(
                    f"the JSON patch copies more than {MAX_COPIED_BYTES} bytes, which is the limit"
                )
        document = operation(document, step)
    return document


def _split_pointer(pointer: object) -> list[str]:
    """Return the segments of a JSON pointer, in which `~1` is a slash and `~0` a tilde."""
    if not isinstance(pointer, str) or (pointer and not pointer.startswith("/")):
        raise BadRequestError(
            f"the JSON patch has the path {pointer!r}, expected one such as /spec/replicas"
        )
    return [segment.replace("~1", "/").replace("~0", "~") for segment in pointer.split("/")[1:]]


def _make_missing_path_error(path: str) -> InvalidError:
    return InvalidError(
        "the server rejected our request due to an error in our request: there is nothing at"
        f" {path!r}"
    )


def _look_up(document: Any, segments: list[str]) -> Any:
    for depth, segment in enumerate(segments):
        key = _resolve_segment(document, segment, segments[: depth + 1])
        document = document[key]
    return document


def _resolve_segment(parent: Any, segment: str, segments: list[str]) -> Any:
    """Return the existing key or index that one segment of a path names."""
    if isinstance(parent, Mapping) and segment in parent:
        return segment
    if (
        isinstance(parent, list)
        and re.fullmatch(r"0|[1-9][0-9]*", segment)
        and int(segment) < len(parent)
    ):
        return int(segment)
    raise _make_missing_path_error("/" + "/".join(segments))


def _change_at(document: Any, segments: list[str], change: Callable[[Any, str], Any]) -> Any:
    """Return a copy of the document with a change at one path. Everything else is shared with the
    original. `change` takes the parent and the last segment, and returns the new parent.
    """
    if len(segments) == 1:
        return change(document, segments[0])
    key = _resolve_segment(document, segments[0], segments[:1])
    child = _change_at(document[key], segments[1:], change)
    if isinstance(document, list):
        return [*document[:key], child, *document[key + 1 :]]
    return {**document, key: child}


def _add_at(document: Any, path: str, value: Any) -> Any:
    def change(parent: Any, segment: str) -> Any:
        if isinstance(parent, Mapping):
            return {**parent, segment: value}
        if not isinstance(parent, list):
            raise _make_missing_path_error(path)
        # The segment "-" appends.
        is_in_range = segment == "-" or (segment.isdigit() and int(segment) <= len(parent))
        if not is_in_range:
            raise _make_missing_path_error(path)
        index = len(parent) if segment == "-" else int(segment)
        return [*parent[:index], value, *parent[index:]]

    segments = _split_pointer(path)
    return _change_at(document, segments, change) if segments else value


def _remove_at(document: Any, path: str) -> Any:
    def change(parent: Any, segment: str) -> Any:
        key = _resolve_segment(parent, segment, _split_pointer(path))
        if isinstance(parent, list):
            return [*parent[:key], *parent[key + 1 :]]
        return {name: value for name, value in parent.items() if name != key}

    return _change_at(document, _split_pointer(path), change)


def _apply_replace(document: Any, step: Mapping[str, Any]) -> Any:
    def change(parent: Any, segment: str) -> Any:
        if isinstance(parent, Mapping):  # the library of the API server adds a missing field
            return {**parent, segment: step.get("value")}
        index = _resolve_segment(parent, segment, _split_pointer(step["path"]))
        return [*parent[:index], step.get("value"), *parent[index + 1 :]]

    segments = _split_pointer(step.get("path"))
    return _change_at(document, segments, change) if segments else step.get("value")


def _apply_test(document: Any, step: Mapping[str, Any]) -> Any:
    value = _look_up(document, _split_pointer(step.get("path")))
    # In Python, True equals 1; in JSON, it does not.
    if value != step.get("value") or isinstance(value, bool) != isinstance(step.get("value"), bool):
        raise InvalidError(
            "the server rejected our request due to an error in our request: testing path"
            f" {step['path']} failed"
        )
    return document


def _apply_move(document: Any, step: Mapping[str, Any]) -> Any:
    value = _look_up(document, _split_pointer(step.get("from")))
    return _add_at(_remove_at(document, step["from"]), step.get("path", ""), value)


STEPS: dict[str, Callable[[Any, Mapping[str, Any]], Any]] = {
    "add": lambda document, step: _add_at(document, step.get("path", ""), step.get("value")),
    "remove": lambda document, step: _remove_at(document, step.get("path", "")),
    "replace": _apply_replace,
    "move": _apply_move,
    "copy": lambda document, step: _add_at(
        document, step.get("path", ""), _look_up(document, _split_pointer(step.get("from")))
    ),
    "test": _apply_test,
}

# -- strategic merge patch -------------------------------------------------------------------------

MERGE_KEYS = {
    "containers": "name",
    "initContainers": "name",
    "ephemeralContainers": "name",
    "volumes": "name",
    "env": "name",
    "volumeMounts": "mountPath",
    "volumeDevices": "devicePath",
    "imagePullSecrets": "name",
    "hostAliases": "ip",
    "secrets": "name",
    "topologySpreadConstraints": "topologyKey",
    "schedulingGates": "name",
    "resourceClaims": "name",
    "conditions": "type",
    "ownerReferences": "uid",
    "addresses": "type",
    "podIPs": "ip",
    "hostIPs": "ip",
    "webhooks": "name",
    "matchConditions": "name",
    "variables": "name",
}
"""Name of a list → the field that identifies its items. Lists that are not in this table are
replaced as a whole.
"""
PORTS = {"containers": "containerPort", "initContainers": "containerPort", "spec": "port"}
"""Type that contains a list `ports` → the field that identifies the ports; it differs between
containers and Services.
"""
ORDER = "$setElementOrder/"
"""The prefix of a field with the desired order of a list's items; the list's name follows it."""
UNIONS = {"finalizers"}
"""Lists of strings to which a patch adds items."""


def strategic(document: Any, patch: Any) -> Any:
    """Apply a strategic merge patch to a document.

    >>> pod = {
    ...     "spec": {"containers": [{"name": "a", "image": "a:1"}, {"name": "b", "image": "b:1"}]}
    ... }
    >>> strategic(pod, {"spec": {"containers": [{"name": "b", "image": "b:2"}]}})["spec"][
    ...     "containers"
    ... ]
    [{'name': 'a', 'image': 'a:1'}, {'name': 'b', 'image': 'b:2'}]

    Raises:
        MergeKeyError: an item has no merge key.
        BadRequestError: a directive is unknown.
    """
    if not isinstance(patch, Mapping):
        raise BadRequestError(no_mapping(patch))
    return _merge_mapping(document, patch, "")


def _merge_mapping(document: Any, patch: Mapping[str, Any], parent_name: str) -> Any:
    directive = patch.get("$patch")
    if directive == "replace":
        return {name: value for name, value in patch.items() if name != "$patch"}
    if directive == "delete":
        return {}
    if directive not in {None, "merge"}:
        raise BadRequestError(
            f"the patch has the directive $patch: {directive}, expected replace, delete or merge"
        )
    merged = dict(document) if isinstance(document, Mapping) else {}
    if "$retainKeys" in patch:
        merged = {name: value for name, value in merged.items() if name in patch["$retainKeys"]}
    # The directives for the order come last, because they apply to the merged lists.
    for name, value in sorted(patch.items(), key=lambda field: field[0].startswith(ORDER)):
        _merge_field(merged, name, value, parent_name)
    return merged


def _apply_order_directive(merged: Document, name: str, order: list[Any], parent_name: str) -> None:
    """Sort a merged list by the order in the patch, if the patch has one."""
    if name in merged:
        key = merge_key(name, parent_name)
        merged[name] = _order_items(
            merged[name], _list_keys(order, key), _list_keys(merged[name], key), key
        )


def _list_keys(items: list[Any], key: str | None) -> list[Any]:
    return [item.get(key) if isinstance(item, Mapping) else item for item in items]


def _order_items(
    items: list[Any], patch_order: list[Any], old_order: list[Any], key: str | None
) -> list[Any]:
    """Return items in the order of a patch. An item that the patch does not mention stays before
    the items that it preceded in the old list.

    >>> (
    ...     _order_items(["a", "b", "new"], ["new"], ["a", "b"], None),
    ...     _order_items(["a", "b", "c"], ["c", "b"], ["a", "b", "c"], None),
    ... )
    (['new', 'a', 'b'], ['a', 'c', 'b'])
    """
    items_by_key = dict(zip(_list_keys(items, key), items, strict=True))
    mentioned = [key for key in dict.fromkeys(patch_order) if key in items_by_key]
    unmentioned = [key for key in items_by_key if key not in patch_order]
    ordered = []
    while mentioned and unmentioned:
        is_unmentioned_first = (
            mentioned[0] in old_order
            and unmentioned[0] in old_order
            and old_order.index(unmentioned[0]) < old_order.index(mentioned[0])
        )
        source = unmentioned if is_unmentioned_first else mentioned
        ordered.append(source.pop(0))
    return [items_by_key[key] for key in (*ordered, *mentioned, *unmentioned)]


def _merge_field(merged: Document, name: str, value: Any, parent_name: str) -> None:
    """Apply one field or directive of a patch to `merged`, in place."""
    if name.startswith("$deleteFromPrimitiveList/"):
        target = name.partition("/")[2]
        merged[target] = [item for item in merged.get(target, []) if item not in value]
    elif name.startswith(ORDER):
        _apply_order_directive(merged, name.removeprefix(ORDER), value, parent_name)
    elif name.startswith("$"):
        return  # `_merge_mapping` handles $patch and $retainKeys
    elif value is None:
        merged.pop(name, None)
    elif isinstance(value, Mapping):
        merged[name] = _merge_mapping(merged.get(name), value, name)
    elif isinstance(value, list | tuple):
        merged[name] = _merge_list(merged.get(name) or [], list(value), name, parent_name)
    else:
        merged[name] = value


def merge_key(name: str, holder: str) -> str | None:
    """Return the field that identifies the items of a list, or None if the list is replaced as a
    whole.

    >>> (
    ...     merge_key("ports", "containers"),
    ...     merge_key("ports", "spec"),
    ...     merge_key("tolerations", "spec"),
    ... )
    ('containerPort', 'port', None)
    """
    return PORTS.get(holder) if name == "ports" else MERGE_KEYS.get(name)


def _merge_list(current: list[Any], patch: list[Any], name: str, parent_name: str) -> list[Any]:
    if name in UNIONS:
        union = [*current, *(item for item in patch if item not in current)]
        return _order_items(union, patch, current, None)
    key = merge_key(name, parent_name)
    if key is None:
        return patch
    if any(isinstance(item, Mapping) and item.get("$patch") == "replace" for item in patch):
        return [item for item in patch if "$patch" not in item]
    merged = list(current)
    for item in patch:
        if not isinstance(item, Mapping) or key not in item:
            raise MergeKeyError(f"map: {go_text(item)} does not contain declared merge key: {key}")
        _merge_item(merged, item, key, name)
    return _order_items(merged, _list_keys(patch, key), _list_keys(current, key), key)


def _merge_item(merged: list[Any], item: Mapping[str, Any], key: str, name: str) -> None:
    index = next(
        (number for number, existing in enumerate(merged) if existing.get(key) == item[key]), None
    )
    if item.get("$patch") == "delete":
        if index is not None:
            del merged[index]
    elif index is None:
        merged.append(_merge_mapping({}, item, name))
    else:
        merged[index] = _merge_mapping(merged[index], item, name)


PATCHES: dict[str, Callable[[Any, Any], Any]] = {
    "strategic": strategic,
    "merge": merge,
    "json": json_patch,
}
"""The value of kubectl's `--type` → the function that applies the patch."""
