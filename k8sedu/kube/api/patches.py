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

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeAlias

from k8sedu.kube.api.errors import ApiError, BadRequestError, InvalidError, go_text

Document: TypeAlias = dict[str, Any]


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
    met = {list: "array", str: "string", bool: "bool"}.get(type(patch), "number")
    return f"json: cannot unmarshal {met} into Go value of type map[string]interface {{}}"


# -- JSON patch ------------------------------------------------------------------------------------


MOST_COPIED_BYTES = 3 * 1024 * 1024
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
        met = (
            "object"
            if isinstance(steps, Mapping)
            else type(steps).__name__.replace("str", "string")
        )
        raise BadRequestError(
            f"error decoding patch: json: cannot unmarshal {met} into Go value of type"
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
            copied_bytes += len(repr(_at(document, _words(step.get("from")))))
            if copied_bytes > MOST_COPIED_BYTES:
                raise BadRequestError(
                    f"the JSON patch copies more than {MOST_COPIED_BYTES} bytes, which is the limit"
                )
        document = operation(document, step)
    return document


def _words(pointer: object) -> list[str]:
    if not isinstance(pointer, str) or (pointer and not pointer.startswith("/")):
        raise BadRequestError(
            f"the JSON patch has the path {pointer!r}, expected one such as /spec/replicas"
        )
    return [word.replace("~1", "/").replace("~0", "~") for word in pointer.split("/")[1:]]


def _missing(path: str) -> InvalidError:
    return InvalidError(
        "the server rejected our request due to an error in our request: there is nothing at"
        f" {path!r}"
    )


def _at(document: Any, words: list[str]) -> Any:
    for depth, word in enumerate(words):
        place = _place(document, word, words[: depth + 1])
        document = document[place]
    return document


def _place(holder: Any, word: str, words: list[str]) -> Any:
    """Return the existing key or index that one segment of a path names."""
    if isinstance(holder, Mapping) and word in holder:
        return word
    if (
        isinstance(holder, list)
        and re.fullmatch(r"0|[1-9][0-9]*", word)
        and int(word) < len(holder)
    ):
        return int(word)
    raise _missing("/" + "/".join(words))


def _changed(document: Any, words: list[str], change: Callable[[Any, str], Any]) -> Any:
    """Return a copy of the document with a change at one path. Everything else is shared with the
    original.
    """
    if len(words) == 1:
        return change(document, words[0])
    place = _place(document, words[0], words[:1])
    inner = _changed(document[place], words[1:], change)
    if isinstance(document, list):
        return [*document[:place], inner, *document[place + 1 :]]
    return {**document, place: inner}


def _add_at(document: Any, path: str, value: Any) -> Any:
    def change(holder: Any, word: str) -> Any:
        if isinstance(holder, Mapping):
            return {**holder, word: value}
        if not isinstance(holder, list):
            raise _missing(path)
        is_in_range = word == "-" or (word.isdigit() and int(word) <= len(holder))  # "-" appends
        if not is_in_range:
            raise _missing(path)
        place = len(holder) if word == "-" else int(word)
        return [*holder[:place], value, *holder[place:]]

    words = _words(path)
    return _changed(document, words, change) if words else value


def _remove_at(document: Any, path: str) -> Any:
    def change(holder: Any, word: str) -> Any:
        place = _place(holder, word, _words(path))
        if isinstance(holder, list):
            return [*holder[:place], *holder[place + 1 :]]
        return {name: value for name, value in holder.items() if name != place}

    return _changed(document, _words(path), change)


def _replace(document: Any, step: Mapping[str, Any]) -> Any:
    def change(holder: Any, word: str) -> Any:
        if isinstance(holder, Mapping):  # the library of the API server adds a missing field
            return {**holder, word: step.get("value")}
        place = _place(holder, word, _words(step["path"]))
        return [*holder[:place], step.get("value"), *holder[place + 1 :]]

    words = _words(step.get("path"))
    return _changed(document, words, change) if words else step.get("value")


def _test(document: Any, step: Mapping[str, Any]) -> Any:
    value = _at(document, _words(step.get("path")))
    # In Python, True equals 1; in JSON, it does not.
    if value != step.get("value") or isinstance(value, bool) != isinstance(step.get("value"), bool):
        raise InvalidError(
            "the server rejected our request due to an error in our request: testing path"
            f" {step['path']} failed"
        )
    return document


def _move(document: Any, step: Mapping[str, Any]) -> Any:
    value = _at(document, _words(step.get("from")))
    return _add_at(_remove_at(document, step["from"]), step.get("path", ""), value)


STEPS: dict[str, Callable[[Any, Mapping[str, Any]], Any]] = {
    "add": lambda document, step: _add_at(document, step.get("path", ""), step.get("value")),
    "remove": lambda document, step: _remove_at(document, step.get("path", "")),
    "replace": _replace,
    "move": _move,
    "copy": lambda document, step: _add_at(
        document, step.get("path", ""), _at(document, _words(step.get("from")))
    ),
    "test": _test,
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
    return _mapping(document, patch, "")


def _mapping(document: Any, patch: Mapping[str, Any], holder: str) -> Any:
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
        _lay(merged, name, value, holder)
    return merged


def _put_in_order(merged: Document, name: str, order: list[Any], holder: str) -> None:
    """Sort a merged list by the order in the patch, if the patch has one."""
    if name in merged:
        key = merge_key(name, holder)
        merged[name] = _in_order(merged[name], _keys(order, key), _keys(merged[name], key), key)


def _keys(items: list[Any], key: str | None) -> list[Any]:
    return [item.get(key) if isinstance(item, Mapping) else item for item in items]


def _in_order(items: list[Any], wanted: list[Any], before: list[Any], key: str | None) -> list[Any]:
    """Return items in the order of a patch. An item that the patch does not mention stays before
    the items that it preceded in the old list.

    >>> (
    ...     _in_order(["a", "b", "new"], ["new"], ["a", "b"], None),
    ...     _in_order(["a", "b", "c"], ["c", "b"], ["a", "b", "c"], None),
    ... )
    (['new', 'a', 'b'], ['a', 'c', 'b'])
    """
    named = dict(zip(_keys(items, key), items, strict=True))
    ours = [key for key in dict.fromkeys(wanted) if key in named]
    others = [key for key in named if key not in wanted]
    ordered = []
    while ours and others:
        stood_first = (
            ours[0] in before
            and others[0] in before
            and before.index(others[0]) < before.index(ours[0])
        )
        source = others if stood_first else ours
        ordered.append(source.pop(0))
    return [named[key] for key in (*ordered, *ours, *others)]


def _lay(merged: Document, name: str, value: Any, holder: str) -> None:
    if name.startswith("$deleteFromPrimitiveList/"):
        target = name.partition("/")[2]
        merged[target] = [item for item in merged.get(target, []) if item not in value]
    elif name.startswith(ORDER):
        _put_in_order(merged, name.removeprefix(ORDER), value, holder)
    elif name.startswith("$"):
        return
    elif value is None:
        merged.pop(name, None)
    elif isinstance(value, Mapping):
        merged[name] = _mapping(merged.get(name), value, name)
    elif isinstance(value, list | tuple):
        merged[name] = _list(merged.get(name) or [], list(value), name, holder)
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


def _list(found: list[Any], patch: list[Any], name: str, holder: str) -> list[Any]:
    if name in UNIONS:
        both = [*found, *(item for item in patch if item not in found)]
        return _in_order(both, patch, found, None)
    key = merge_key(name, holder)
    if key is None:
        return patch
    if any(isinstance(item, Mapping) and item.get("$patch") == "replace" for item in patch):
        return [item for item in patch if "$patch" not in item]
    merged = list(found)
    for item in patch:
        if not isinstance(item, Mapping) or key not in item:
            raise MergeKeyError(f"map: {go_text(item)} does not contain declared merge key: {key}")
        _lay_item(merged, item, key, name)
    return _in_order(merged, _keys(patch, key), _keys(found, key), key)


def _lay_item(merged: list[Any], item: Mapping[str, Any], key: str, name: str) -> None:
    place = next(
        (number for number, existing in enumerate(merged) if existing.get(key) == item[key]), None
    )
    if item.get("$patch") == "delete":
        if place is not None:
            del merged[place]
    elif place is None:
        merged.append(_mapping({}, item, name))
    else:
        merged[place] = _mapping(merged[place], item, name)


PATCHES: dict[str, Callable[[Any, Any], Any]] = {
    "strategic": strategic,
    "merge": merge,
    "json": json_patch,
}
"""The value of kubectl's `--type` → the function that applies the patch."""
