"""The objects and paths that a cluster made by kubeadm has, and that this cluster leaves out.

Exam exercises ask for them by name or by label, and bind their roles. A bare `NotFound` or an empty
list would suggest a typo or a broken control plane, so a warning says why they are missing.

Source: kubeadm, "Implementation details"; the objects and paths of a new API server, release 1.34.
"""

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.apiserver.default_roles import system_roles
from k8sedu.kube.apiserver.handling.requests import ApiRequest, Place
from k8sedu.kube.apiserver.listing import Listing
from k8sedu.kube.apiserver.rbac import DEFAULT_BINDINGS, Access
from k8sedu.kube.validation.role_rules import RBAC


class LeftOut(NamedTuple):
    """A group of missing objects."""

    resources: str
    """A pattern for the name of their resource."""
    namespace: str
    names: str
    """A pattern for their names."""
    warning: str
    labels: str = ""
    """A pattern for the label selectors that find them; by default, the empty selector."""


def _describe_omission(description: str) -> str:
    return f"this simulation leaves out {description}; a kubeadm cluster has them"


CONTROL_PLANE = "etcd|kube-(apiserver|controller-manager|scheduler)"
SYSTEM_ROLES = (
    "kubeadm:.*|extension-apiserver-authentication-reader|system:(:.*|controller:.*"
    "|certificates.k8s.io:.*|heapster|kube-(aggregator|controller-manager|dns|scheduler)"
    "|kubelet-api-admin|monitoring|node(-bootstrapper|-problem-detector|-proxier)?"
    "|persistent-volume-provisioner|volume-scheduler)"
)
"""Matches names such as `system:kube-scheduler` and `system:controller:job-controller`."""
NO_ROLES = _describe_omission("the roles of the control plane and the kubelets")
NO_PODS = "this simulation has no Pods or logs for the control plane; a kubeadm cluster has them"
LEFT_OUT = (
    LeftOut(
        "pods",
        "kube-system",
        f"({CONTROL_PLANE})(-.*)?",
        NO_PODS,
        # component=etcd, or tier=control-plane
        labels=rf".*\b(component\b.*\b({CONTROL_PLANE})|tier\b.*\bcontrol-plane)\b.*",
    ),
    LeftOut(
        "nodes",
        "",
        ".*(control-?plane|master).*",
        "this simulation has no control plane node; a kubeadm cluster has one",
        labels="node-role.kubernetes.io/(control-plane|master)=?",
    ),
    LeftOut(
        "configmaps",
        "kube-system",
        "kube-proxy|kubeadm-config|kubelet-config|extension-apiserver-authentication",
        "this simulation leaves out this ConfigMap; a kubeadm cluster has it",
    ),
    LeftOut(
        "configmaps",
        "kube-public",
        "cluster-info",
        "this simulation leaves out this ConfigMap; a kubeadm cluster has it",
    ),
    LeftOut("clusterroles|clusterrolebindings", "", SYSTEM_ROLES, NO_ROLES),
    LeftOut("roles|rolebindings", "kube-system", SYSTEM_ROLES, NO_ROLES),
    LeftOut(
        "leases",
        "kube-system",
        f"{CONTROL_PLANE}|apiserver-.*",
        _describe_omission("the Leases of the control plane"),
    ),
    LeftOut(
        "apiservices",
        "",
        # v1.apps, v1.storage.k8s.io, or "v1." for the core group
        r"v\d\.(apps|autoscaling|batch|policy|.*\.k8s\.io)?",
        _describe_omission("the APIServices of the built-in APIs"),
    ),
    LeftOut(
        "csinodes|flowschemas|ipaddresses|prioritylevelconfigurations|servicecidrs",
        "",
        ".*",
        _describe_omission("the objects of this kind"),
    ),
)
BUILT_IN = {
    "clusterrolebindings": tuple(DEFAULT_BINDINGS),
    "clusterroles": tuple(role["metadata"]["name"] for role in system_roles()),
}
"""Resource → the default objects that apply even if they are not stored, as in a practice task."""
NOT_STORED = "this simulation applies these default {} without showing them: {}"
PATHS = (
    (r"/api/v1/nodes/[^/]+/proxy(/.*)?", "the endpoints of the kubelets"),
    (r"/|/(metrics|debug)(/.*)?", "the index, the metrics and the profiles of the API server"),
    (r"/readyz/(etcd-readiness|informer-sync|shutdown)", "some checks of the API server"),
)
"""A pattern for the missing paths, and what they serve."""


def path_warnings(path: str) -> list[str]:
    """Return the warnings for a path that was not found.

    >>> path_warnings("/api/v1/nodes/node-1/proxy/configz"), path_warnings("/typo")
    (['this simulation leaves out the endpoints of the kubelets; a kubeadm cluster has them'], [])
    """
    return [
        _describe_omission(description)
        for pattern, description in PATHS
        if re.fullmatch(pattern, path)
    ]


def absence_warnings(place: Place) -> list[str]:
    """Return the warnings for a request whose object was not found."""
    if place.name in BUILT_IN.get(place.resource.name, ()):
        return [NOT_STORED.format(place.resource.name, place.name)]
    return _find_warnings_by_name(place.resource.name, place.namespace, place.name)


def result_warnings(request: ApiRequest, result: Any, access: Access) -> Iterator[str]:
    """Yield the warnings for an incomplete list, and for a new binding whose role is left out."""
    place = request.place
    if isinstance(result, Listing):
        yield from _warn_about_unlisted(request, result)
    if (
        isinstance(result, Listing)
        and not result.items
        and not request.options.get("fieldSelector")
    ):
        # The list is empty. Warn if the same selector would find something in a kubeadm cluster.
        selector = str(selectors.parse(request.options.get("labelSelector", "")))
        yield from (
            group.warning
            for group in LEFT_OUT
            if re.fullmatch(group.resources, place.resource.name)
            and place.namespace in {"", group.namespace}
            and re.fullmatch(group.labels, selector)
        )
    if request.verb == "create" and place.resource.group == RBAC:
        role = result.document().get("roleRef")
        if role and access.role(role, place.namespace) is None:
            namespace = place.namespace if role["kind"] == "Role" else ""
            warnings = _find_warnings_by_name(f"{role['kind'].lower()}s", namespace, role["name"])
            yield from (f'"{role["name"]}" grants nothing here: {text}' for text in warnings)


def dump_warnings(command: str) -> list[str]:
    """Return a warning for the kubectl command in whose output exercises look for the flags of the
    control plane.

    >>> len(dump_warnings("kubectl cluster-info dump")), dump_warnings("kubectl get")
    (1, [])
    """
    return [NO_PODS] if command.endswith("cluster-info dump") else []


def _warn_about_unlisted(request: ApiRequest, listing: Listing[Any]) -> Iterator[str]:
    """Yield a warning if a list of all objects lacks default ones."""
    resource = request.place.resource.name
    is_partial = any(map(request.options.get, ("labelSelector", "fieldSelector", "continue")))
    if resource in BUILT_IN and not is_partial and not listing.continue_:
        stored_names = {item.name for item in listing.items}
        if missing := [name for name in BUILT_IN[resource] if name not in stored_names]:
            yield NOT_STORED.format(resource, ", ".join(missing))


def _find_warnings_by_name(resource: str, namespace: str, name: str) -> list[str]:
    return [
        group.warning
        for group in LEFT_OUT
        if re.fullmatch(group.resources, resource)
        and group.namespace == namespace
        and re.fullmatch(group.names, name)
    ]
