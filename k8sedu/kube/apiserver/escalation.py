"""The rule against privilege escalation: you can only grant permissions that you have yourself.

Without it, the permission to create roles or bindings would be worth all others. The verbs
`escalate` and `bind` lift the rule for roles and for bindings.

Source: kubernetes documentation, "Privilege escalation prevention and bootstrapping"; kubernetes,
pkg/registry/rbac/validation/rule.go.
"""

import json
from collections.abc import Iterable, Iterator
from itertools import product

from k8sedu.kube.api.errors import ForbiddenError, NotFoundError
from k8sedu.kube.apiserver.default_roles import EVERYTHING, MASTERS
from k8sedu.kube.apiserver.rbac import Access, Attributes, Document, User, rule_allows
from k8sedu.kube.validation.role_rules import RBAC


def check_grant(access: Access, user: User, document: Document, namespace: str) -> None:
    """Check that a user may write a role or a binding. Objects of other kinds pass.

    Raises:
        ForbiddenError: the object grants a permission that the user does not have.
        NotFoundError: the role of a binding does not exist, so its permissions are not known.
    """
    if MASTERS in user.groups or not document.get("apiVersion", "").startswith(RBAC):
        return
    name = document["metadata"].get("name", "")
    role_ref = document.get("roleRef")
    resource = f"{document['kind'].lower()}s"
    if role_ref:
        role_resource = f"{role_ref.get('kind', '').lower()}s"
        exemption = Attributes(
            verb="bind",
            group=RBAC,
            resource=role_resource,
            namespace=namespace,
            name=role_ref.get("name", ""),
        )
    else:
        exemption = Attributes(
            verb="escalate", group=RBAC, resource=resource, namespace=namespace, name=name
        )
    if access.allows(user, exemption):
        return
    role = access.role(role_ref, namespace) if role_ref else document
    if role is None:
        raise NotFoundError(f'{resource}.{RBAC} "{exemption.name}" not found')
    user_rules = list(access.rules(user, namespace))
    # An aggregated role can come to include any rule, so writing one requires all permissions.
    rules = EVERYTHING if not role_ref and role.get("aggregationRule") else role.get("rules") or ()
    missing = [
        permission
        for permission in _expand_permissions(rules)
        if not any(rule_allows(rule, permission) for rule in user_rules)
    ]
    if missing:
        subject = f'user "{user.name}" (groups={_format_go_list(user.groups)})'
        raise ForbiddenError(
            f'{resource}.{RBAC} "{name}" is forbidden: {subject} is attempting to grant RBAC permissions'
            " not currently held:\n" + "\n".join(_describe_permissions(missing)),
            details={"name": name, "group": RBAC, "kind": resource},
        )


def _expand_permissions(rules: Iterable[Document]) -> Iterator[Attributes]:
    """Yield each single permission in some rules."""
    for rule in rules:
        verbs = rule.get("verbs") or ()
        names = rule.get("resourceNames") or ("",)
        combinations = product(
            rule.get("apiGroups") or (), rule.get("resources") or (), verbs, names
        )
        for group, resource, verb, name in combinations:
            yield Attributes(verb, group, resource, name=name)
        for path, verb in product(rule.get("nonResourceURLs") or (), verbs):
            yield Attributes(verb, path=path)


def _describe_permissions(missing: list[Attributes]) -> list[str]:
    """Return one line for each resource or path, with its verbs.

    >>> _describe_permissions([Attributes("get", "", "pods"), Attributes("list", "", "pods")])
    ['{APIGroups:[""], Resources:["pods"], Verbs:["get" "list"]}']
    """
    verbs: dict[str, list[str]] = {}
    for permission in missing:
        names = f", ResourceNames:{_format_go_list([permission.name])}" if permission.name else ""
        resource = f"APIGroups:{_format_go_list([permission.group])}, Resources:{_format_go_list([permission.resource])}{names}"
        target = (
            f"NonResourceURLs:{_format_go_list([permission.path])}" if permission.path else resource
        )
        verbs.setdefault(target, []).append(permission.verb)
    return sorted(
        f"{{{target}, Verbs:{_format_go_list(target_verbs)}}}"
        for target, target_verbs in verbs.items()
    )


def _format_go_list(strings: Iterable[str]) -> str:
    return json.dumps(list(strings), separators=(" ", ":"))
