"""The rule against privilege escalation: you can only grant permissions that you have yourself.

Without it, the permission to create roles or bindings would be worth all others. The verbs
`escalate` and `bind` lift the rule for roles and for bindings.

Source: kubernetes documentation, "Privilege escalation prevention and bootstrapping"; kubernetes,
pkg/registry/rbac/validation/rule.go.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from itertools import product

from k8sedu.kube.api.errors import ForbiddenError, NotFoundError
from k8sedu.kube.apiserver.default_roles import EVERYTHING, MASTERS
from k8sedu.kube.apiserver.rbac import Access, Attributes, Document, User, covers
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
    ref = document.get("roleRef")
    resource = f"{document['kind'].lower()}s"
    if ref:
        role_resource = f"{ref.get('kind', '').lower()}s"
        lifts = Attributes(
            verb="bind",
            group=RBAC,
            resource=role_resource,
            namespace=namespace,
            name=ref.get("name", ""),
        )
    else:
        lifts = Attributes(
            verb="escalate", group=RBAC, resource=resource, namespace=namespace, name=name
        )
    if access.allows(user, lifts):
        return
    role = access.role(ref, namespace) if ref else document
    if role is None:
        raise NotFoundError(f'{resource}.{RBAC} "{lifts.name}" not found')
    held = list(access.rules(user, namespace))
    # An aggregated role can come to include any rule, so writing one requires all permissions.
    rules = EVERYTHING if not ref and role.get("aggregationRule") else role.get("rules") or ()
    missing = [each for each in _permissions(rules) if not any(covers(rule, each) for rule in held)]
    if missing:
        who = f'user "{user.name}" (groups={_listed(user.groups)})'
        raise ForbiddenError(
            f'{resource}.{RBAC} "{name}" is forbidden: {who} is attempting to grant RBAC permissions'
            " not currently held:\n" + "\n".join(_lines(missing)),
            details={"name": name, "group": RBAC, "kind": resource},
        )


def _permissions(rules: Iterable[Document]) -> Iterator[Attributes]:
    """Yield each single permission in some rules."""
    for rule in rules:
        verbs = rule.get("verbs") or ()
        names = rule.get("resourceNames") or ("",)
        places = product(rule.get("apiGroups") or (), rule.get("resources") or (), verbs, names)
        for group, resource, verb, name in places:
            yield Attributes(verb, group, resource, name=name)
        for path, verb in product(rule.get("nonResourceURLs") or (), verbs):
            yield Attributes(verb, path=path)


def _lines(missing: list[Attributes]) -> list[str]:
    """Return one line for each resource or path, with its verbs.

    >>> _lines([Attributes("get", "", "pods"), Attributes("list", "", "pods")])
    ['{APIGroups:[""], Resources:["pods"], Verbs:["get" "list"]}']
    """
    verbs: dict[str, list[str]] = {}
    for each in missing:
        names = f", ResourceNames:{_listed([each.name])}" if each.name else ""
        resource = f"APIGroups:{_listed([each.group])}, Resources:{_listed([each.resource])}{names}"
        place = f"NonResourceURLs:{_listed([each.path])}" if each.path else resource
        verbs.setdefault(place, []).append(each.verb)
    return sorted(f"{{{place}, Verbs:{_listed(found)}}}" for place, found in verbs.items())


def _listed(words: Iterable[str]) -> str:
    return json.dumps(list(words), separators=(" ", ":"))
