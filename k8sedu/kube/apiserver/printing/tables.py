"""Tables for `kubectl get`: the server defines the columns of each kind, and fills in the cells.

`kubectl get` requests a table instead of objects. So a new kind can have its own columns in any
kubectl, and an old kubectl shows the columns of a new server.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/apis/meta/v1/types.go (Table),
pkg/printers/internalversion/printers.go.
"""

import re
from collections.abc import Iterable, Sequence
from typing import Any

from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.times import age, to_ms
from k8sedu.kube.apiserver.printing.columns import AGE, NAME, Column, columns_of
from k8sedu.kube.apiserver.printing.jsonpath import find, format_result

PARTIAL = {"kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1"}
COUNTED = frozenset(("ReplicaSet", "ReplicationController", "DaemonSet"))
"""Kinds whose middle columns have the type integer instead of string."""
MIXED = (
    "OS-Image Kernel-Version Container-Runtime StorageClass VolumeAttributesClass VolumeMode"
    " MinPods MaxPods SignerName RequestedDuration Pod-Selector CIDRs ServiceAccounts"
    " ReclaimPolicy VolumeBindingMode AllowVolumeExpansion PV Global-Default PreemptionPolicy"
    " AddressType ParamKind PolicyName ParamRef DriverName"
)
MIXED_CASE_TITLES = {name.upper(): name for name in MIXED.split()}
"""Title in capital letters → name of the column, for names such as `StorageClass`."""
TYPES = {"CREATED AT": "date"} | dict.fromkeys(
    ("ACTIVE", "ALLOWED DISRUPTIONS", "VALUE", "WEBHOOKS", "VALIDATIONS", "DRIVERS"), "integer"
)
SCALE_COLUMNS = (
    NAME,
    Column("DESIRED", lambda scale, _: scale.document()["spec"].get("replicas", 0)),
    Column("AVAILABLE", lambda scale, _: scale.document()["status"]["replicas"]),
    AGE,
)


def table(
    objects: Iterable[ApiObject],
    kind: str,
    *,
    now_ms: int,
    include: str = "Metadata",
    own: Sequence[Column] = (),
) -> dict[str, Any]:
    """Return objects of one kind as a table, without the metadata of the list.

    >>> from k8sedu.kube.api.objects import Namespace
    >>> found = table(
    ...     [Namespace.of({"metadata": {"name": "shop"}, "status": {"phase": "Active"}})],
    ...     "Namespace",
    ...     now_ms=0,
    ...     include="None",
    ... )
    >>> [each["name"] for each in found["columnDefinitions"]], found["rows"]
    (['Name', 'Status', 'Age'], [{'cells': ['shop', 'Active', '<unknown>'], 'object': None}])
    """
    columns = own or columns_of(kind, is_wide=True)
    rows = [
        {
            "cells": [_compute_cell(column, api_object, now_ms) for column in columns],
            **_embed_object(api_object, include),
        }
        for api_object in objects
    ]
    return {"columnDefinitions": [_define_column(column, kind) for column in columns], "rows": rows}


def _define_column(column: Column, kind: str) -> dict[str, Any]:
    capitalized = " ".join(word.capitalize() for word in column.title.split())
    name = MIXED_CASE_TITLES.get(column.title) or re.sub(
        r"\bip\b", "IP", capitalized, flags=re.IGNORECASE
    )
    is_number = kind in COUNTED and column.title in {
        "DESIRED",
        "CURRENT",
        "READY",
        "UP-TO-DATE",
        "AVAILABLE",
    }
    return {
        "name": name,
        "type": "integer" if is_number else TYPES.get(column.title, "string"),
        "format": "name" if column.title == "NAME" else "",
        "description": "",
        "priority": int(column.is_wide),
    }


def _compute_cell(column: Column, api_object: ApiObject, now_ms: int) -> Any:
    value = column.cell(api_object, now_ms)
    return value if isinstance(value, int | str) and not isinstance(value, bool) else str(value)


def _embed_object(api_object: ApiObject, include: str) -> dict[str, Any]:
    """Return the object in a table row: only its metadata, the whole object, or None. kubectl reads
    labels and namespaces from this object.
    """
    if include == "None":
        return {"object": None}
    return {
        "object": api_object.document() if include == "Object" else _to_partial_metadata(api_object)
    }


@memoized
def _to_partial_metadata(api_object: ApiObject) -> dict[str, Any]:
    return {**PARTIAL, "metadata": api_object.metadata.document()}


def build_printer_columns(definitions: Iterable[Any]) -> tuple[Column, ...]:
    """Return the additional columns of a CustomResourceDefinition."""

    def build_column(definition: Any) -> Column:
        def cell(api_object: ApiObject, now_ms: int) -> object:
            value = next(iter(find(definition["jsonPath"], api_object.document())), None)
            if definition.get("type") == "date" and isinstance(value, str):
                return age(now_ms - to_ms(value))
            if value is None:
                return ""
            return value if isinstance(value, int) else format_result(value)

        return Column(definition["name"].upper(), cell, is_wide=bool(definition.get("priority")))

    columns = [build_column(definition) for definition in definitions]
    # The server adds the column AGE only if the definition has no columns of its own.
    return (NAME, *columns) if columns else ()
