"""Validation of roles and their bindings.

A rule without a verb allows nothing, so it is an error. The role of a binding cannot change.
Otherwise, a user who may add users to the binding could make them cluster administrators.

Source: kubernetes 1.35, pkg/apis/rbac/validation/validation.go.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import Problem, invalid, required, unsupported
from k8sedu.kube.api.objects.meta import ApiObject

type Problems = Iterator[Problem]
RBAC = "rbac.authorization.k8s.io"
SUBJECTS = ("ServiceAccount", "User", "Group")


def role_problems(found: ApiObject) -> Problems:
    """Yield the errors in a Role or ClusterRole."""
    aggregation = found.document().get("aggregationRule")
    if aggregation is not None and not aggregation.get("clusterRoleSelectors"):
        detail = "at least one clusterRoleSelector required if aggregationRule is non-nil"
        yield required("aggregationRule.clusterRoleSelectors", detail)
    for index, rule in enumerate(found.document().get("rules") or ()):
        path = f"rules[{index}]"
        if not rule.get("verbs"):
            yield required(f"{path}.verbs", "verbs must contain at least one value")
        if rule.get("nonResourceURLs"):
            if found.KIND == "Role":
                yield invalid(
                    f"{path}.nonResourceURLs",
                    rule["nonResourceURLs"],
                    "namespaced rules cannot apply to non-resource URLs",
                )
            if rule.get("apiGroups") or rule.get("resources") or rule.get("resourceNames"):
                detail = "rules cannot apply to both regular resources and non-resource URLs"
                yield invalid(f"{path}.nonResourceURLs", rule["nonResourceURLs"], detail)
            continue
        if not rule.get("apiGroups"):
            yield required(f"{path}.apiGroups", "resource rules must supply at least one api group")
        if not rule.get("resources"):
            yield required(f"{path}.resources", "resource rules must supply at least one resource")


def binding_problems(found: ApiObject) -> Problems:
    """Yield the errors in a RoleBinding or ClusterRoleBinding."""
    document = found.document()
    role = document.get("roleRef") or {}
    if role.get("apiGroup", RBAC) != RBAC:
        yield unsupported("roleRef.apiGroup", role["apiGroup"], (RBAC,))
    kinds = ("Role", "ClusterRole") if found.KIND == "RoleBinding" else ("ClusterRole",)
    if role.get("kind", "") not in kinds:
        yield unsupported("roleRef.kind", role.get("kind", ""), kinds)
    if not role.get("name"):
        yield required("roleRef.name")
    for index, subject in enumerate(document.get("subjects") or ()):
        yield from _validate_subject(
            subject, f"subjects[{index}]", is_global=found.KIND != "RoleBinding"
        )


def _validate_subject(subject: Mapping[str, Any], field: str, *, is_global: bool) -> Problems:
    name = subject.get("name")
    kind = subject.get("kind", "")
    if not name:
        yield required(f"{field}.name")
    if kind not in SUBJECTS:
        yield unsupported(f"{field}.kind", kind, SUBJECTS)
    elif kind == "ServiceAccount":
        if name and (problem := names.subdomain_problem(name)):
            yield invalid(f"{field}.name", name, problem)
        if subject.get("apiGroup"):
            detail = f'Unsupported value: "{subject["apiGroup"]}": supported values: ""'
            yield Problem(f"{field}.apiGroup", detail, "FieldValueNotSupported")
        if is_global and not subject.get("namespace"):
            yield required(f"{field}.namespace")
    elif subject.get("apiGroup", RBAC) != RBAC:
        yield unsupported(f"{field}.apiGroup", subject["apiGroup"], (RBAC,))


def binding_update_problems(found: ApiObject, old: ApiObject) -> Problems:
    """Yield an error if an update changes the role of a binding."""
    role, before = (binding.document().get("roleRef") for binding in (found, old))
    if role and role != before:
        # The real server's message has the names of Go's fields.
        reference = {
            "APIGroup": role.get("apiGroup", RBAC),
            "Kind": role.get("kind", ""),
            "Name": role.get("name", ""),
        }
        yield invalid("roleRef", reference, "cannot change roleRef")
