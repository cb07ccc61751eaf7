"""Sets of field paths, as `metadata.managedFields` stores them: who owns which field.

Several clients write to the same object: a user changes the image, an autoscaler the replicas. The
API server records which fields each client owns. A path identifies a list item by its key, not its
index (`k:{"name":"web"}`), so it stays correct when the list changes.

>>> spec = {"replicas": 2, "template": {"spec": {"containers": [{"name": "web"}]}}}
>>> owned = fields_of({"apiVersion": "apps/v1", "kind": "Deployment", "spec": spec})
>>> [".".join(path) for path in sorted(owned)][:2]
['f:spec.f:replicas', 'f:spec.f:template.f:spec.f:containers.k:{"name":"web"}']

Source: sigs.k8s.io/structured-merge-diff, fieldpath; kubernetes documentation, "Server-Side Apply".
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.apiserver.field_management.layouts import (
    Custom,
    Layout,
    Schema,
    item_path,
    layout_of,
)

type Path = tuple[str, ...]
type Fields = frozenset[Path]

NOT_OWNED = frozenset(
    (
        "name",
        "namespace",
        "uid",
        "resourceVersion",
        "generation",
        "creationTimestamp",
        "deletionTimestamp",
        "managedFields",
        "selfLink",
    )
)
"""Metadata that the server sets, so no manager owns it."""
ALWAYS_THERE = frozenset(
    (
        "f:metadata",
        "f:spec",
        "f:status",
        "f:template",
        "f:strategy",
        "f:jobTemplate",
        "f:updateStrategy",
        "f:containers",
    )
)
"""Parts that Go always writes, even when they are empty. No manager owns such a part as a whole. In
a custom resource, this applies only to the metadata.
"""


def fields_of(document: Mapping[str, Any], schema: Schema | None = None) -> Fields:
    """Return the fields in a document. The manager that applies it owns them."""
    return frozenset(path for path, _ in leaves(document, schema))


def leaves(document: Mapping[str, Any], schema: Schema | None = None) -> Iterator[tuple[Path, Any]]:
    """Yield the path and value of every field that is a single value. A list item has a path of its
    own, in addition to the paths of its fields. `schema` is that of a custom resource.
    """
    owned = {name: value for name, value in document.items() if name not in {"apiVersion", "kind"}}
    if isinstance(metadata := owned.pop("metadata", None), Mapping):
        owned_metadata = {name: value for name, value in metadata.items() if name not in NOT_OWNED}
        if owned_metadata:
            owned["metadata"] = owned_metadata
    return _walk_mapping(owned, (), layout_of(document, schema))


def _walk_mapping(
    mapping: Mapping[str, Any], path: Path, layout: Layout
) -> Iterator[tuple[Path, Any]]:
    for name, value in mapping.items():
        yield from _walk_value(value, (*path, f"f:{name}"), layout.field(name))


def _walk_value(value: Any, path: Path, layout: Layout) -> Iterator[tuple[Path, Any]]:
    if isinstance(value, Mapping) and value and not layout.is_whole:
        yield from _walk_mapping(value, path, layout)
    elif isinstance(value, list | tuple) and (layout.keys or layout.is_set):
        is_atomic = layout.is_set or layout.item.is_whole
        for item in value:
            path_to_item = (*path, item_path(item, layout))
            if is_atomic:
                yield path_to_item, item
            else:
                yield path_to_item, None
                yield from _walk_mapping(item, path_to_item, layout.item)
    else:
        yield path, value


def diff_fields(
    old: Mapping[str, Any], new: Mapping[str, Any], schema: Schema | None = None
) -> tuple[Fields, Fields]:
    """Return the fields that an update has added or changed, and those that it has removed.

    >>> written, gone = diff_fields({"data": {"a": "1", "b": "1"}}, {"data": {"a": "2", "c": "1"}})
    >>> sorted(written), sorted(gone)
    ([('f:data', 'f:a'), ('f:data', 'f:c')], [('f:data', 'f:b')])
    """
    before = dict(leaves(old, schema))
    after = dict(leaves(new, schema))
    unowned_parts = {"f:metadata"} if isinstance(layout_of(new, schema), Custom) else ALWAYS_THERE
    written = {
        path
        for path, value in after.items()
        if (path not in before or before[path] != value)
        and (value != {} or path[-1] not in unowned_parts)
    }
    old_parents = _list_parents(before)
    new_parents = _list_parents(after)
    # A mapping or list that the update has created counts as written, too.
    for path in tuple(written):
        for depth in range(1, len(path)):
            parent = path[:depth]
            if (
                parent not in old_parents
                and parent not in before
                and parent[-1] not in unowned_parts
            ):
                written.add(parent)
    removed = (old_parents | before.keys()) - new_parents - after.keys()
    return frozenset(written), frozenset(removed)


def _list_parents(paths: Iterable[Path]) -> set[Path]:
    return {path[:depth] for path in paths for depth in range(1, len(path))}


# -- as clients see them ---------------------------------------------------------------------------


def build_field_tree(paths: Iterable[Path]) -> dict[str, Any]:
    """Return the paths as the tree in `fieldsV1`.

    >>> build_field_tree([("f:metadata", "f:labels"), ("f:metadata", "f:labels", "f:app")])
    {'f:metadata': {'f:labels': {'.': {}, 'f:app': {}}}}
    """
    tree: dict[str, Any] = {}
    path_set = set(paths)
    for path in sorted(path_set):
        subtree = tree
        for depth, part in enumerate(path, 1):
            subtree = subtree.setdefault(part, {})
            if path[:depth] in path_set and depth < len(path):
                subtree.setdefault(".", {})
    return tree


def parse_field_tree(tree: Mapping[str, Any], prefix: Path = ()) -> Fields:
    """Return the paths in a `fieldsV1` tree.

    >>> sorted(parse_field_tree({"f:data": {".": {}, "f:a": {}}}))
    [('f:data',), ('f:data', 'f:a')]
    """
    paths: set[Path] = {prefix} if prefix and (not tree or "." in tree) else set()
    for part, subtree in tree.items():
        if part != ".":
            paths |= parse_field_tree(subtree, (*prefix, part))
    return frozenset(paths)


def path_order(path: Path) -> tuple[tuple[bool, str], ...]:
    """Return the sort key of a path: in every mapping, single values come before fields with parts.

    >>> sorted([("f:spec", "f:env", "f:a"), ("f:spec", "f:image")], key=path_order)
    [('f:spec', 'f:image'), ('f:spec', 'f:env', 'f:a')]
    """
    return tuple((depth < len(path), part) for depth, part in enumerate(path, 1))


def path_text(path: Path) -> str:
    """Return a path as it appears in an error message.

    >>> path_text(("f:spec", "f:containers", 'k:{"name":"web"}', "f:image"))
    '.spec.containers[name="web"].image'
    """
    text = ""
    for part in path:
        kind, _, content = part.partition(":")
        if kind == "f":
            text += f".{content}"
        elif kind == "k":
            keys = json.loads(content)
            pairs = ",".join(f"{name}={json.dumps(value)}" for name, value in keys.items())
            text += f"[{pairs}]"
        else:
            text += f"[={content}]"
    return text
