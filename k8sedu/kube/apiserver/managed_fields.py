"""Server-side apply: each client sends only the fields that it manages, and the server records
their owners.

A client that applies a document owns exactly the fields in it. This has three consequences. First,
a client cannot change another manager's field by accident: the server reports a conflict, unless
the client sets `force`. Second, a field that a client no longer sends is removed, unless it has
another owner. Third, a client that updates the whole object, such as `kubectl scale` or an
autoscaler, owns the fields that it has changed.

`Fields` is a set of paths, each a tuple of steps as in `metadata.managedFields`. For example,
`("f:spec", "f:containers", 'k:{"name":"web"}')` has two fields (`f:`) and a list item with its key
(`k:`). A `Layout` says how the lists and mappings at a path are merged.

Source: kubernetes documentation, "Server-Side Apply"; sigs.k8s.io/structured-merge-diff,
merge/update.go.
Left out: conversion of owned fields between versions.
"""

import json
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import BadRequestError, ConflictError
from k8sedu.kube.api.objects.meta import LAST_APPLIED
from k8sedu.kube.apiserver.field_management.field_sets import (
    Fields,
    build_field_tree,
    diff_fields,
    fields_of,
    leaves,
    parse_field_tree,
    path_order,
    path_text,
)
from k8sedu.kube.apiserver.field_management.layouts import Layout, Schema, item_path, layout_of

BEFORE_FIRST_APPLY = "before-first-apply"
"""The owner of all fields that existed before the first apply."""
type Document = dict[str, Any]


class Manager(NamedTuple):
    """A field manager: a program that owns fields."""

    name: str
    operation: str
    """Apply for a server-side apply, and Update for any other write."""
    version: str
    fields: Fields
    time: str = ""
    subresource: str = ""

    @property
    def key(self) -> tuple[str, ...]:
        """The identity of the manager. The same program is a different manager for apply and for
        update. The API version matters only for updates.
        """
        version = "" if self.operation == "Apply" else self.version
        return self.name, self.operation, version, self.subresource

    def document(self) -> Document:
        """Return the entry in `metadata.managedFields`."""
        entry: Document = {
            "manager": self.name,
            "operation": self.operation,
            "apiVersion": self.version,
        }
        if self.time:
            entry["time"] = self.time
        entry |= {"fieldsType": "FieldsV1", "fieldsV1": build_field_tree(self.fields)}
        if self.subresource:
            entry["subresource"] = self.subresource
        return entry


def managers_of(document: Mapping[str, Any]) -> list[Manager]:
    """Return the managers in an object's `metadata.managedFields`."""
    return [
        _parse_manager(entry) for entry in document.get("metadata", {}).get("managedFields") or ()
    ]


def _parse_manager(entry: Mapping[str, Any]) -> Manager:
    fields = parse_field_tree(entry.get("fieldsV1") or {})
    return Manager(
        name=entry.get("manager", ""),
        operation=entry.get("operation", ""),
        version=entry.get("apiVersion", ""),
        fields=fields,
        time=entry.get("time", ""),
        subresource=entry.get("subresource", ""),
    )


def replace_managers(document: Mapping[str, Any], managers: Sequence[Manager]) -> Document:
    """Return the object with these managers, without those that own no field."""
    metadata = {
        name: value for name, value in document["metadata"].items() if name != "managedFields"
    }
    ordered = sorted(
        managers,
        key=lambda manager: (
            manager.operation != "Apply",
            manager.time,
            manager.name,
            manager.version,
            manager.subresource,
        ),
    )
    entries = [manager.document() for manager in ordered if manager.fields]
    if entries:
        metadata["managedFields"] = entries
    return {**document, "metadata": metadata}


def strip_manager_times(document: Mapping[str, Any]) -> Document:
    """Return the object without the times of its managers. A write that changes only these times
    is not stored.
    """
    return replace_managers(
        document, [manager._replace(time="") for manager in managers_of(document)]
    )


def track_update(
    old: Mapping[str, Any], new: Document, *, client: Manager, schema: Schema | None = None
) -> Document:
    """Return the object after an update: the client owns the fields that it has changed, and other
    managers lose them.

    An object without managers gets none until the first apply. `schema` is that of a custom
    resource.
    """
    is_stored = old["metadata"].get("uid")
    if is_stored and not managers_of(old):
        return new
    if new.get("metadata", {}).get("managedFields") == [{}]:
        return replace_managers(new, ())  # a single empty entry removes all managers
    if managers_of(new) != managers_of(old) and "managedFields" in new.get("metadata", {}):
        return new  # the client has changed the managers themselves
    try:
        changed_fields, removed_fields = diff_fields(old, new, schema)
    except BadRequestError:
        return new  # an item without its key: validation reports it later
    if not client.subresource:  # the status has its own subresource
        changed_fields = frozenset(path for path in changed_fields if path[0] != "f:status")
    if not changed_fields and not removed_fields:
        return replace_managers(new, managers_of(old))
    managers = managers_of(old)
    other_managers = [
        manager._replace(fields=manager.fields - removed_fields - changed_fields)
        for manager in managers
        if manager.key != client.key
    ]
    client_fields = next(
        (manager.fields - removed_fields for manager in managers if manager.key == client.key),
        frozenset(),
    )
    return replace_managers(
        new, [*other_managers, client._replace(fields=client_fields | changed_fields)]
    )


def apply_server_side(
    old: Mapping[str, Any] | None,
    patch: Document,
    *,
    client: Manager,
    force: bool,
    ceded: Fields = frozenset(),
    components: Sequence[Manager] = (),
    schema: Schema | None = None,
) -> Document:
    """Return the object after a client has applied a document.

    >>> me, you = (Manager(name, "Apply", "v1", frozenset()) for name in ("me", "you"))
    >>> mine = apply_server_side(
    ...     None, {"metadata": {"name": "a"}, "data": {"x": "1", "y": "1"}}, client=me, force=False
    ... )
    >>> apply_server_side(
    ...     mine, {"metadata": {"name": "a"}, "data": {"x": "2"}}, client=you, force=False
    ... )
    Traceback (most recent call last):
        ...
    k8sedu.kube.api.errors.ConflictError: Apply failed with 1 conflict: conflict with "me": .data.x
    >>> apply_server_side(
    ...     mine, {"metadata": {"name": "a"}, "data": {"x": "1"}}, client=me, force=False
    ... )["data"]
    {'x': '1'}

    Args:
        old: the stored object; None if there is none.
        patch: the applied document.
        client: the client.
        force: whether to take fields from other managers.
        ceded: fields that the client may take over even without `force`.
        components: the managers that are not stored in the object, such as its controller.
        schema: the schema of a custom resource.

    Raises:
        ConflictError: a field that would change has another owner, and `force` is not set.
    """
    applied_fields = fields_of(patch, schema)
    if old is None:
        return replace_managers(patch, [client._replace(fields=applied_fields)])
    owners = managers_of(old)
    if not owners and not components:
        existing_fields, _ = diff_fields({}, old, schema)
        owners = [
            Manager(
                name=BEFORE_FIRST_APPLY,
                operation="Update",
                version=client.version,
                fields=existing_fields,
                time=client.time,
            )
        ]
    layout = layout_of(old, schema)
    other_managers = [manager for manager in owners if manager.key != client.key]
    previous_apply = next(
        (manager for manager in owners if manager.key == client.key), client._replace(time="")
    )
    # Merge the document, and remove what the client has stopped sending. Any resulting change to
    # another manager's field is a conflict.
    new = merge_applied(old, patch, layout)
    owned = applied_fields.union(*(manager.fields for manager in (*other_managers, *components)))
    for path in _list_abandoned_paths(previous_apply.fields, owned):
        new = remove_field(new, path, layout)
    changed_fields, removed_fields = diff_fields(old, new, schema)
    conflicts = [
        (manager, path)
        for manager in (*other_managers, *components)
        for path in sorted(manager.fields & changed_fields, key=path_order)
        if path not in ceded
    ]
    if conflicts and not force:
        raise _build_conflict_error(conflicts)
    other_managers = [
        manager._replace(fields=manager.fields - changed_fields - removed_fields)
        for manager in other_managers
    ]
    # An apply that changes nothing keeps the manager's timestamp.
    is_unchanged = replace_managers(new, ()) == replace_managers(old, ())
    timestamp = previous_apply.time if is_unchanged else client.time
    return replace_managers(
        new, [*other_managers, client._replace(fields=applied_fields, time=timestamp)]
    )


def _list_abandoned_paths(previously_applied: Fields, owned: Fields) -> list[tuple[str, ...]]:
    """Return the paths to remove after a client has stopped applying some of its fields: each of
    these fields that no longer has an owner, and each mapping around them in which no field has an
    owner.
    """
    owned_prefixes = {path[:depth] for path in owned for depth in range(1, len(path) + 1)}
    candidates: set[tuple[str, ...]] = set()
    for path in previously_applied:
        for depth, step in enumerate(path, 1):
            is_field = step[0] == "f"  # as opposed to an item of a list
            if depth == len(path) or is_field:
                candidates.add(path[:depth])
    # Every object needs its metadata, even if no manager owns any of it.
    return sorted(candidates - owned_prefixes - {("f:metadata",)}, key=len)


def _build_conflict_error(conflicts: list[tuple[Manager, tuple[str, ...]]]) -> ConflictError:
    """Return the error that lists the owners of the conflicting fields, sorted by their names."""
    conflicts = sorted(conflicts, key=lambda conflict: conflict[0].key)

    def describe_conflict(owner: Manager) -> str:
        version = f" using {owner.version}" if owner.operation == "Update" else ""
        subresource = f' with subresource "{owner.subresource}"' if owner.subresource else ""
        return f'conflict with "{owner.name}"{subresource}{version}'

    causes = [
        {
            "reason": "FieldManagerConflict",
            "message": describe_conflict(owner),
            "field": path_text(path),
        }
        for owner, path in conflicts
    ]
    if len(causes) == 1:
        text = f"Apply failed with 1 conflict: {causes[0]['message']}: {causes[0]['field']}"
    else:
        lines = []
        for owner in dict.fromkeys(cause["message"] for cause in causes):
            lines.append(f"{owner.replace('conflict ', 'conflicts ')}:")
            lines += [f"- {cause['field']}" for cause in causes if cause["message"] == owner]
        text = "\n".join([f"Apply failed with {len(causes)} conflicts: {lines[0]}", *lines[1:]])
    return ConflictError(text, details={"causes": causes})


def ceded_by_client_side_apply(old: Mapping[str, Any], schema: Schema | None = None) -> Fields:
    """Return the fields that a client-side apply has set, and that no client has changed since. The
    first server-side apply of kubectl takes them over.
    """
    last_applied = (old["metadata"].get("annotations") or {}).get(LAST_APPLIED)
    if not last_applied:
        return frozenset()
    current_values = dict(leaves(old, schema))
    return frozenset(
        path
        for path, value in leaves(json.loads(last_applied), schema)
        if path in current_values and current_values[path] == value
    )


# -- merging documents -----------------------------------------------------------------------------


def merge_applied(old: Any, patch: Any, layout: Layout) -> Any:
    """Merge an applied document into an object. List items are matched by their keys.

    >>> from k8sedu.kube.apiserver.field_management.layouts import BuiltIn
    >>> old = [{"name": "a", "image": "a:1"}, {"name": "x"}]
    >>> merge_applied(old, [{"name": "b"}, {"name": "a"}], BuiltIn("[Container]"))
    [{'name': 'b'}, {'name': 'a', 'image': 'a:1'}, {'name': 'x'}]
    """
    if isinstance(patch, Mapping) and isinstance(old, Mapping) and not layout.is_whole:
        # A null in the patch removes the field.
        old_fields = {
            name: value for name, value in old.items() if patch.get(name, value) is not None
        }
        applied_fields = {
            name: merge_applied(old.get(name), value, layout.field(name))
            for name, value in patch.items()
            if value is not None
        }
        return {**old_fields, **applied_fields}
    if isinstance(patch, list) and isinstance(old, list | tuple) and (layout.keys or layout.is_set):
        old_items = {item_path(item, layout): item for item in old}
        applied_items = {item_path(item, layout): item for item in patch}
        return [
            merge_applied(old_items.get(key), applied_items[key], layout.item)
            if key in applied_items
            else old_items[key]
            for key in _interleave_keys(list(old_items), list(applied_items))
        ]
    return patch


def _interleave_keys(old: list[str], new: list[str]) -> list[str]:
    """Return the order of a merged list. The applied items keep their order, and the other items
    stay as near to their places as possible.

    >>> (
    ...     "".join(_interleave_keys(list("cba"), list("ab"))),
    ...     "".join(_interleave_keys(list("axb"), list("anb"))),
    ... )
    ('cab', 'axnb')
    """
    order = list[str]()
    next_index = 0
    old_keys = set(old)
    positions = {key: index for index, key in enumerate(new)}
    for key in old:
        if key not in positions:
            order.append(key)
        elif key == next((new_key for new_key in new[next_index:] if new_key in old_keys), None):
            # This is the next item that both lists share, so take the applied items up to it.
            order += new[next_index : positions[key] + 1]
            next_index = positions[key] + 1
    return order + new[next_index:]


def remove_field(document: Any, path: tuple[str, ...], layout: Layout) -> Any:
    """Return a document without the field at a path.

    >>> remove_field({"data": {"a": "1", "b": "2"}}, ("f:data", "f:a"), layout_of({}))
    {'data': {'b': '2'}}
    """
    step = path[0]
    remaining_path = path[1:]
    kind, _, name = step.partition(":")
    if isinstance(document, Mapping) and kind == "f" and name in document:
        if not remaining_path:
            return {key: value for key, value in document.items() if key != name}
        return {**document, name: remove_field(document[name], remaining_path, layout.field(name))}
    if isinstance(document, list):
        items = [(item_path(item, layout), item) for item in document]
        # Drop the item at which the path ends, or descend into it if the path goes on.
        return [
            item if item_step != step else remove_field(item, remaining_path, layout.item)
            for item_step, item in items
            if item_step != step or remaining_path
        ]
    return document


def update_last_applied(new: Document, sent: Document) -> Document:
    """Return an object with an updated last-applied annotation, if kubectl has written one, so that
    client-side apply still works on it.
    """
    annotations = new["metadata"].get("annotations") or {}
    if LAST_APPLIED not in annotations:
        return new
    text = json.dumps(sent, sort_keys=True, separators=(",", ":"), ensure_ascii=False) + "\n"
    return {
        **new,
        "metadata": {**new["metadata"], "annotations": {**annotations, LAST_APPLIED: text}},
    }
