"""A Pod's spec as the API server prints it in an error: with every field of its internal types,
including unset ones.

The server stores objects in internal types that clients never see. These have the same fields as
the published types, but with capital letters, and some in a different order. If you make a
forbidden change to a running Pod, the error shows the difference in this form.

Source: kubernetes 1.35, pkg/apis/core/types.go; staging/src/k8s.io/apimachinery/pkg/util/diff
(Diff).
"""

import json
from collections.abc import Mapping
from difflib import unified_diff
from functools import cache
from typing import Any

from k8sedu.kube.api.schema.go_types import MAPS, list_struct_fields

type Document = Mapping[str, Any]
WITH_TAGS = frozenset(("v1.ObjectMeta", "v1.LabelSelector"))
"""Published types that the internal types reuse, so their fields are printed under the published
names.
"""
ZERO: Mapping[str, Any] = {
    "bool": False,
    "int32": 0,
    "int64": 0,
    "intstr.IntOrString": 0,
    "resource.Quantity": "0",
}
HOST_NAMESPACE_FIELDS = ("HostNetwork", "HostPID", "HostIPC", "ShareProcessNamespace", "HostUsers")
"""Fields of the published spec that are part of the security context in the internal types."""
MOVED = {
    "SetHostnameAsFQDN": "Subdomain",
    "PreemptionPolicy": "Priority",
    "EnableServiceLinks": "Overhead",
    "FSGroupChangePolicy": "FSGroup",
    "Quobyte": "RBD",
}
"""Field whose position differs from that in the published types → the field that precedes it in the
internal types.
"""


def to_internal_form(value: Any, go_type: str = "v1.PodSpec") -> Any:
    """Return a value in the form of the internal type: with all fields, including unset ones.

    >>> to_internal_form({"name": "web", "containerPort": 80}, "v1.ContainerPort")
    {'Name': 'web', 'HostPort': 0, 'ContainerPort': 80, 'Protocol': '', 'HostIP': ''}
    """
    if go_type.startswith("*"):
        return None if value is None else to_internal_form(value, go_type[1:])
    if go_type.startswith("[]"):
        return [to_internal_form(item, go_type[2:]) for item in value] if value else None
    if go_type.startswith("map") or go_type in MAPS:
        return dict(sorted(value.items())) if value else None
    if not list_struct_fields(go_type) or go_type in ZERO or go_type in WITH_TAGS:
        return ZERO.get(go_type, "") if value is None else value
    return _convert_struct(value or {}, go_type)


def _convert_struct(value: Document, go_type: str) -> dict[str, Any]:
    by_lowercase_name = {key.lower(): part for key, part in value.items()}
    by_name: dict[str, Any] = {}
    for field in list_struct_fields(go_type):
        if field.word:
            by_name[field.name] = to_internal_form(
                by_lowercase_name.get(field.word.lower()), field.type
            )
        else:
            by_name |= to_internal_form(value, field.type)
    if go_type == "v1.PodSpec":
        del by_name["DeprecatedServiceAccount"]
        host_fields = {name: by_name.pop(name) for name in HOST_NAMESPACE_FIELDS}
        if by_name["SecurityContext"] is not None:
            by_name["SecurityContext"] = host_fields | by_name["SecurityContext"]
    return {name: by_name[name] for name in _order_fields(tuple(by_name))}


@cache
def _order_fields(names: tuple[str, ...]) -> tuple[str, ...]:
    ordered = [name for name in names if name not in MOVED]
    for name, predecessor in MOVED.items():
        if name in names:
            ordered.insert(ordered.index(predecessor) + 1, name)
    return tuple(ordered)


def template_as_quoted(template: Document) -> dict[str, Any]:
    """Return a Pod template as an error message quotes it: the fields of its metadata are at the
    same level as the spec.
    """
    return {**template.get("metadata", {}), "Spec": to_internal_form(template.get("spec", {}))}


def diff_specs(old: Document, new: Document, go_type: str = "v1.PodSpec") -> str:
    """Return the difference between two specs, with three lines of context.

    >>> print(diff_specs({"hostname": "a"}, {"hostname": "b"}))
    @@ -13,7 +13,7 @@
      "NodeName": "",
      "SecurityContext": null,
      "ImagePullSecrets": null,
    - "Hostname": "a",
    + "Hostname": "b",
      "Subdomain": "",
      "SetHostnameAsFQDN": null,
      "Affinity": null,
    """
    before, after = (
        json.dumps(to_internal_form(spec, go_type), indent=1, ensure_ascii=False).splitlines()
        for spec in (old, new)
    )
    lines = list(unified_diff(before, after, lineterm=""))
    return "\n".join(lines[2:])  # without the two lines for file names
