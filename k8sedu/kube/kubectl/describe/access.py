"""`kubectl describe` for roles and bindings: the permissions, and the users who have them.

A rule may name several resources and verbs at once. The table splits the rules and merges the parts
about the same resource, so that each line shows everything that is allowed for one resource.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go (RoleDescriber),
pkg/util/rbac/rbac.go.
"""

from collections.abc import Iterable, Mapping
from itertools import product
from typing import Any, NamedTuple

from k8sedu.kube.api.objects.access import ClusterRole, ClusterRoleBinding, Role, RoleBinding
from k8sedu.kube.api.objects.service import IngressClass
from k8sedu.kube.kubectl.describe.text import (
    Lines,
    describe_annotations,
    describe_labels,
    describe_table,
)


class Rule(NamedTuple):
    """What is allowed for one resource or one path."""

    verbs: tuple[str, ...]
    group: str = ""
    resource: str = ""
    name: str = ""
    path: str = ""

    @property
    def cells(self) -> tuple[str, str, str, str]:
        """The resource with its group, the paths, the names, and the verbs."""
        type_name, slash, subresource = self.resource.partition("/")
        group_suffix = f".{self.group}" if self.group else ""
        resource = f"{type_name}{group_suffix}{slash}{subresource}"
        return resource, f"[{self.path}]", f"[{self.name}]", f"[{' '.join(self.verbs)}]"


def compact(rules: Iterable[Mapping[str, Any]]) -> list[Rule]:
    """Merge rules into one for each resource.

    >>> rules = [
    ...     {"apiGroups": [""], "resources": ["pods"], "verbs": [verb]} for verb in ("get", "list")
    ... ]
    >>> compact(rules)[0].cells
    ('pods', '[]', '[]', '[get list]')
    """
    verbs_by_target: dict[tuple[str, str, str], tuple[str, ...]] = {}
    paths: list[Rule] = []
    for rule in rules:
        verbs = rule.get("verbs") or ()
        combinations = product(
            rule.get("apiGroups") or (),
            rule.get("resources") or (),
            verbs,
            rule.get("resourceNames") or ("",),
        )
        for group, resource, verb, name in combinations:
            allowed = verbs_by_target.get((group, resource, name), ())
            verbs_by_target[group, resource, name] = (
                allowed if verb in allowed else (*allowed, verb)
            )
        paths += [
            Rule((verb,), path=path)
            for path, verb in product(rule.get("nonResourceURLs") or (), verbs)
        ]
    merged = [Rule(verbs, *target) for target, verbs in verbs_by_target.items()]
    return sorted([*merged, *paths], key=_sort_key)


def _sort_key(rule: Rule) -> str:
    """Return the sort key of a rule: its text as Go prints it."""
    parts = (
        ("Verbs", " ".join(rule.verbs)),
        ("APIGroups", rule.group),
        ("Resources", rule.resource),
        ("ResourceNames", rule.name),
        ("NonResourceURLs", rule.path),
    )
    return "".join(f"{name}:[{text}]," for name, text in parts)


def _describe_metadata(
    api_object: Role | ClusterRole | RoleBinding | ClusterRoleBinding | IngressClass,
) -> Lines:
    yield f"Name:\t{api_object.name}"
    yield from describe_labels("Labels", api_object.labels)
    yield from describe_annotations(api_object.metadata.annotations)


def describe_role(rbac_role: Role | ClusterRole) -> Lines:
    """Describe what a role allows."""
    yield from _describe_metadata(rbac_role)
    yield "PolicyRule:"
    titles = ("Resources", "Non-Resource URLs", "Resource Names", "Verbs")
    yield from describe_table(
        titles, (rule.cells for rule in compact(rbac_role.extra.get("rules") or ()))
    )


def describe_role_binding(role_binding: RoleBinding | ClusterRoleBinding) -> Lines:
    """Describe the role of a binding, and the users who have it."""
    yield from _describe_metadata(role_binding)
    role_ref = role_binding.extra["roleRef"]
    yield from (
        "Role:",
        f"  Kind:\t{role_ref['kind']}",
        f"  Name:\t{role_ref['name']}",
        "Subjects:",
    )
    subjects = role_binding.extra.get("subjects") or ()
    yield from describe_table(
        ("Kind", "Name", "Namespace"),
        ((subject["kind"], subject["name"], subject.get("namespace", "")) for subject in subjects),
    )


def describe_ingress_class(api_object: IngressClass) -> Lines:
    """Describe which controller implements an Ingress."""
    yield from _describe_metadata(api_object)
    yield f"Controller:\t{api_object.extra['spec'].get('controller', '')}"
    if parameters := api_object.extra["spec"].get("parameters"):
        yield "Parameters:"
        parts = (("APIGroup", "apiGroup"), ("Kind", "kind"), ("Name", "name"))
        yield from (
            f"  {title}:\t{parameters[name]}" for title, name in parts if name in parameters
        )
