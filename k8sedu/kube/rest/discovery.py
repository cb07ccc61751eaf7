"""Discovery: how a client learns which resources the server has, before its first command.

kubectl caches the responses in ~/.kube/cache, and requests them again when you type a kind that it
does not know. Since 1.26 two aggregated responses (`/api` and `/apis`) contain everything; an older
kubectl sends a request for each group and version.

Source: kubernetes, staging/src/k8s.io/api/apidiscovery/v2/types.go,
apimachinery/pkg/apis/meta/v1/types.go (APIGroup, APIResourceList).
"""

import base64
from collections.abc import Iterable
from hashlib import sha256
from typing import Any

from k8sedu.kube.apiserver.resources import SUBRESOURCES, Catalog, Resource
from k8sedu.releases import KUBERNETES_BUILD, KUBERNETES_MINOR

AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
VERSION = {
    "major": "1",
    "minor": str(KUBERNETES_MINOR),
    "emulationMajor": "1",
    "emulationMinor": str(KUBERNETES_MINOR),
    "minCompatibilityMajor": "1",
    "minCompatibilityMinor": str(KUBERNETES_MINOR - 1),
    "gitVersion": KUBERNETES_BUILD,
    "gitCommit": "0" * 40,
    "gitTreeState": "clean",
    "buildDate": "2026-01-01T00:00:00Z",
    "goVersion": "go1.25.5",
    "compiler": "gc",
    "platform": "linux/amd64",
}
"""The version that the server reports."""


def versions(address: str) -> dict[str, Any]:
    """Return the versions of the core API."""
    addresses = [{"clientCIDR": "0.0.0.0/0", "serverAddress": address}]
    return {"kind": "APIVersions", "versions": ["v1"], "serverAddressByClientCIDRs": addresses}


def groups(catalog: Catalog) -> dict[str, Any]:
    """Return all groups with their versions; the preferred version comes first."""
    group_list = [
        _describe_group(name, by_version)
        for name, by_version in _index_by_group(catalog).items()
        if name
    ]
    return {"kind": "APIGroupList", "apiVersion": "v1", "groups": group_list}


def _index_by_group(catalog: Catalog) -> dict[str, dict[str, list[Resource]]]:
    """Return group → apiVersion → resources. A client fails if either is listed twice."""
    by_group: dict[str, dict[str, list[Resource]]] = {}
    for resource in catalog:
        by_group.setdefault(resource.group, {}).setdefault(resource.version, []).append(resource)
    return by_group


def _describe_group(name: str, api_versions: Iterable[str]) -> dict[str, Any]:
    entries = [
        {"groupVersion": api_version, "version": api_version.rpartition("/")[2]}
        for api_version in api_versions
    ]
    return {"name": name, "versions": entries, "preferredVersion": entries[0]}


def group(catalog: Catalog, name: str) -> dict[str, Any] | None:
    """Return one group."""
    by_version = _index_by_group(catalog).get(name)
    return (
        {"kind": "APIGroup", "apiVersion": "v1", **_describe_group(name, by_version)}
        if by_version
        else None
    )


def resources(catalog: Catalog, version: str) -> dict[str, Any] | None:
    """Return the resources of a version and their subresources, in the form that an older kubectl
    expects.
    """
    entries = [
        entry
        for resource in catalog
        if resource.version == version
        for entry in _iter_resource_entries(resource)
    ]
    type_meta = {"kind": "APIResourceList"} | ({"apiVersion": "v1"} if "/" in version else {})
    return {**type_meta, "groupVersion": version, "resources": entries} if entries else None


def _iter_resource_entries(resource: Resource) -> Iterable[dict[str, Any]]:
    entry: dict[str, Any] = {
        "name": resource.name,
        "singularName": resource.singular,
        "namespaced": resource.namespaced,
        "kind": resource.kind,
        "verbs": list(resource.verbs),
        **_describe_aliases(resource),
    }
    if "watch" in resource.verbs:
        entry["storageVersionHash"] = storage_hash(resource)
    yield entry
    for name in resource.subresources:
        subresource = SUBRESOURCES[name]
        group, _, version = subresource.version.rpartition("/")
        group_version = {"group": group, "version": version} if subresource.version else {}
        kind = subresource.kind.format(resource.kind) or resource.kind
        yield {
            "name": f"{resource.name}/{name}",
            "singularName": "",
            "namespaced": resource.namespaced,
            **group_version,
            "kind": kind,
            "verbs": list(subresource.verbs),
        }


def _describe_aliases(resource: Resource) -> dict[str, list[str]]:
    aliases = {"shortNames": list(resource.short), "categories": list(resource.categories)}
    return {key: names for key, names in aliases.items() if names}


def storage_hash(resource: Resource) -> str:
    """Return a hash of the storage version of a resource: eight bytes.

    >>> from k8sedu.kube.api.objects import Deployment
    >>> storage_hash(Resource("apps/v1", "deployments", "Deployment", cls=Deployment))
    '8aSe+NMegvE='
    """
    group, _, version = resource.cls.API_VERSION.rpartition("/")
    digest = sha256(f"{group}/{version}/{resource.cls.KIND}".encode()).digest()
    return base64.b64encode(digest[:8]).decode()


def build_aggregated_discovery(catalog: Catalog, *, core: bool) -> dict[str, Any]:
    """Return the aggregated response: either the core API, or all other groups."""
    items = []
    for name, by_version in _index_by_group(catalog).items():
        is_core_group = name == ""
        if is_core_group != core:
            continue
        entries = [
            {
                "version": version.rpartition("/")[2],
                "resources": [_describe_resource(resource) for resource in version_resources],
                "freshness": "Current",
            }
            for version, version_resources in by_version.items()
        ]
        items.append({"metadata": {"name": name} if name else {}, "versions": entries})
    return {
        "kind": "APIGroupDiscoveryList",
        "apiVersion": "apidiscovery.k8s.io/v2",
        "metadata": {},
        "items": items,
    }


def _describe_resource(resource: Resource) -> dict[str, Any]:
    document: dict[str, Any] = {
        "resource": resource.name,
        "responseKind": _describe_kind(resource.kind),
        "scope": "Namespaced" if resource.namespaced else "Cluster",
        "singularResource": resource.singular,
        "verbs": list(resource.verbs),
    }
    document |= _describe_aliases(resource)
    if resource.subresources:
        document["subresources"] = [
            _describe_subresource(resource, name) for name in resource.subresources
        ]
    return document


def _describe_subresource(resource: Resource, name: str) -> dict[str, Any]:
    subresource = SUBRESOURCES[name]
    kind = subresource.kind.format(resource.kind) or resource.kind
    return {
        "subresource": name,
        "responseKind": _describe_kind(kind, subresource.version),
        "verbs": list(subresource.verbs),
    }


def _describe_kind(kind: str, api_version: str = "") -> dict[str, str]:
    group, _, version = api_version.rpartition("/")
    return {"group": group, "version": version, "kind": kind}
