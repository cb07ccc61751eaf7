"""The patch that `kubectl apply` sends. It compares the file, the last applied file, and the object
on the server.

Comparing two versions is not enough. If a field is on the server but not in the file, there are two
possibilities. Either the server or another client has set it, and it must stay; or an earlier
version of the file contained it, and it must be removed. Only the last applied file shows which
possibility applies. So kubectl stores it in an annotation of the object, and compares three
versions: it sets what is in the file now, removes what was in the last file but is no longer there,
and leaves everything else alone.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/util/strategicpatch/patch.go
(CreateThreeWayMergePatch).
Left out: the order of list items, which the real patch also sends (`$setElementOrder`).
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.patches import UNIONS, merge_key

RETAINED = {"strategy", "volumes"}
"""For these fields, only the subfields that the file names are kept, because a strategy of a
different type has different fields.
"""


def three_way(
    last: Any,
    wanted: Mapping[str, Any],
    found: Any,
    holder: str = "",
    *,
    merges_lists: bool = True,
) -> dict[str, Any]:
    """Return the strategic merge patch that makes the object on the server match the file; empty if
    nothing has to change.

    >>> last, wanted = {"replicas": 3, "paused": True}, {"replicas": 2}
    >>> three_way(last, wanted, {"replicas": 3, "paused": True, "revisionHistoryLimit": 10})
    {'paused': None, 'replicas': 2}

    Args:
        last: the last applied file.
        wanted: the current file.
        found: the object on the server.
        holder: the field that contains these three values.
        merges_lists: whether the server can merge lists. It replaces those of custom resources.
    """
    last, found = (version if isinstance(version, Mapping) else {} for version in (last, found))
    # In a patch, None removes a field.
    patch: dict[str, Any] = {name: None for name in last if name not in wanted}
    for name, value in wanted.items():
        live_value = found.get(name)
        if isinstance(value, Mapping) and isinstance(live_value, Mapping):
            nested_patch = three_way(
                last.get(name), value, live_value, name, merges_lists=merges_lists
            )
            if nested_patch:
                patch[name] = nested_patch
        elif merges_lists and isinstance(value, list) and isinstance(live_value, list):
            patch |= _patch_list(last.get(name) or [], value, live_value, name, holder)
        elif value != live_value and value is not None:
            patch[name] = value
    if patch and merges_lists and holder in RETAINED:
        patch["$retainKeys"] = sorted(wanted)
    return patch


def _patch_list(
    last: list[Any], desired: list[Any], live: list[Any], name: str, parent_field: str
) -> dict[str, Any]:
    """Return the part of a patch for a list: single items if a key identifies them, otherwise the
    whole list.
    """
    if name in UNIONS:
        # A list of plain values that is merged like a set.
        removed = [key for key in last if key not in desired]
        added = [key for key in desired if key not in live]
        parts = {f"$deleteFromPrimitiveList/{name}": removed, name: added}
        return {field: values for field, values in parts.items() if values}
    key = merge_key(name, parent_field)
    if key is None or not all(
        isinstance(item, Mapping) and key in item for item in [*last, *desired, *live]
    ):
        return {name: desired} if desired != live else {}
    last_by_key = {item[key]: item for item in last}
    live_by_key = {item[key]: item for item in live}
    desired_by_key = {item[key]: item for item in desired}
    items: list[Any] = [
        {key: name, "$patch": "delete"} for name in last_by_key if name not in desired_by_key
    ]
    for item_key, item in desired_by_key.items():
        if item_key not in live_by_key:
            items.append(item)
        elif item_patch := three_way(last_by_key.get(item_key), item, live_by_key[item_key], name):
            items.append({key: item_key, **item_patch})
    return {name: items} if items else {}
