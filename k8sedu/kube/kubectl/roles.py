"""The manifests behind `create role`, `create rolebinding`, `create clusterrole` and
`create clusterrolebinding`.

A role lists permissions, and a binding grants the role to users. Neither has any effect without the
other.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/create (create_role.go,
create_clusterrole.go, create_rolebinding.go).
"""

from typing import Any

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.kubectl.authorizing import VERBS, resource_called
from k8sedu.kube.kubectl.call import Call
from k8sedu.kube.kubectl.flags import pairs
from k8sedu.kube.validation.role_rules import RBAC

type Document = dict[str, Any]


def role(call: Call, _: str) -> Document:
    """Return a Role."""
    if not call.texts("verb"):
        raise CommandError("at least one verb must be specified")
    if not call.texts("resource"):
        raise CommandError("at least one resource must be specified")
    return {"apiVersion": f"{RBAC}/v1", "kind": "Role", "rules": _build_rules(call)}


def cluster_role(call: Call, _: str) -> Document:
    """Return a ClusterRole: from rules, from paths, or aggregated from other roles with certain
    labels.
    """
    head: Document = {"apiVersion": f"{RBAC}/v1", "kind": "ClusterRole"}
    if labels := call.texts("aggregation-rule"):
        if call.flags.keys() & {"verb", "resource", "resource-name", "non-resource-url"}:
            raise CommandError(
                "aggregation rule must be specified without nonResourceURLs, verbs, resources or"
                " resourceNames"
            )
        selector = {"matchLabels": dict(pairs(labels, "invalid aggregation rule: {}"))}
        return head | {"aggregationRule": {"clusterRoleSelectors": [selector]}, "rules": None}
    if not call.texts("verb"):
        raise CommandError("at least one verb must be specified")
    paths = call.texts("non-resource-url")
    if not paths and not call.texts("resource"):
        raise CommandError("one of resource or nonResourceURL must be specified")
    url_rules = [{"nonResourceURLs": list(paths), "verbs": _list_verbs(call)}] if paths else []
    return head | {"rules": [*_build_rules(call), *url_rules]}


def _list_verbs(call: Call) -> list[str]:
    verbs = list(dict.fromkeys(call.texts("verb")))
    return ["*"] if "*" in verbs else verbs


def warn_about_verbs(call: Call) -> list[str]:
    """Return the warnings about verbs that are not standard."""
    return [
        f"Warning: '{verb}' is not a standard resource verb"
        for verb in _list_verbs(call)
        if verb not in VERBS
    ]


def _build_rules(call: Call) -> list[Document]:
    """Return one rule for each API group."""
    groups: dict[str, list[str]] = {}
    for word in dict.fromkeys(call.texts("resource")):
        # The word is `TYPE[.GROUP][/SUBRESOURCE]`, such as `deployments.apps/scale`.
        qualified_name, slash, subresource = word.partition("/")
        type_name, _, api_group = qualified_name.partition(".")
        if type_name == "*":
            groups.setdefault(api_group, []).append(f"*{slash}{subresource}")
            continue
        resource = resource_called(qualified_name)
        groups.setdefault(resource.group, []).append(f"{resource.name}{slash}{subresource}")
    names = (
        {"resourceNames": list(dict.fromkeys(call.texts("resource-name")))}
        if "resource-name" in call.flags
        else {}
    )
    return [
        {"apiGroups": [group], "resources": group_names, "verbs": _list_verbs(call), **names}
        for group, group_names in groups.items()
    ]


def role_binding(call: Call, _: str) -> Document:
    """Return a RoleBinding."""
    if bool(call.text("role")) == bool(call.text("clusterrole")):
        raise CommandError("exactly one of clusterrole or role must be specified")
    return _build_binding(call, "RoleBinding")


def cluster_role_binding(call: Call, _: str) -> Document:
    """Return a ClusterRoleBinding."""
    if not call.text("clusterrole"):
        raise CommandError('required flag(s) "clusterrole" not set')
    return _build_binding(call, "ClusterRoleBinding")


def subjects_of(call: Call) -> list[Document]:
    """Return the users, groups and service accounts that the flags name."""
    subjects: list[Document] = [
        {"apiGroup": RBAC, "kind": subject_kind, "name": name}
        for subject_kind in ("User", "Group")
        for name in call.texts(subject_kind.lower())
    ]
    for word in call.texts("serviceaccount"):
        namespace, colon, name = word.partition(":")
        if not colon or not namespace or not name or ":" in name:
            raise CommandError("serviceaccount must be <namespace>:<name>")
        subjects.append({"kind": "ServiceAccount", "name": name, "namespace": namespace})
    return subjects


def _build_binding(call: Call, kind: str) -> Document:
    subjects = subjects_of(call)
    role_kind = "Role" if call.text("role") else "ClusterRole"
    role_name = call.text("role") or call.text("clusterrole")
    document: Document = {
        "apiVersion": f"{RBAC}/v1",
        "kind": kind,
        "roleRef": {"apiGroup": RBAC, "kind": role_kind, "name": role_name},
    }
    return document | ({"subjects": subjects} if subjects else {})
