"""Everything that a user may do, computed from all roles and bindings that apply to the user.

`kubectl auth can-i` answers one question at a time, so it can never show that a user may do
*nothing else*.
"""

import json
from collections.abc import Iterable, Iterator
from itertools import product
from typing import NamedTuple

from k8sedu.kube.api.kinds import RESOURCES
from k8sedu.kube.apiserver.rbac import (
    ACCOUNTS,
    DEFAULT_BINDINGS,
    DEFAULT_ROLES,
    Attributes,
    Document,
    User,
    matches_subject,
    rule_allows,
    user_called,
)
from k8sedu.kube.practice.attempt import State, object_name

READ = ("get", "list", "watch")
NO_GROUP = "/"
"""The group of a permission for a path, which is not a resource."""
OLD_GROUPS = ("", "apps", "batch")
"""The API groups that rules often combine with each other's resources, which grants nothing."""


class Permission(NamedTuple):
    """One verb on one resource. Any part may be "*", as in a rule.

    Args:
        verb: such as "patch".
        resource: such as "deployments" or "pods/log", or a path such as "/healthz".
        group: the API group of the resource.
        namespace: where it applies; empty for the whole cluster.
        name: the only object to which it applies; empty for all objects.
    """

    verb: str
    resource: str
    group: str = ""
    namespace: str = ""
    name: str = ""

    def __str__(self) -> str:
        """Return the permission in the words of `kubectl auth can-i`."""
        target = "/".join(filter(None, (self.resource, self.name)))
        scope = f"-n {self.namespace}" if self.namespace else "-A"
        return f"`{self.verb} {target} {scope}`"

    def includes(self, other: Permission) -> bool:
        """Return whether a user with this permission also has the other one.

        >>> Permission("*", "pods").includes(Permission("get", "pods", namespace="shop"))
        True
        >>> Permission("get", "pods").includes(Permission("*", "pods"))
        False
        """
        # Reuse the API server's matching, with this permission as a rule, the other as a request.
        is_path = self.group == NO_GROUP
        rule = {
            "verbs": [self.verb],
            "apiGroups": [self.group],
            "nonResourceURLs" if is_path else "resources": [self.resource],
            "resourceNames": [self.name] if self.name else [],
        }
        path = other.resource if other.group == NO_GROUP else ""
        request = Attributes(other.verb, other.group, other.resource, name=other.name, path=path)
        return self.namespace in {"", other.namespace} and rule_allows(rule, request)


def permissions(state: State, user: str) -> tuple[Permission, ...]:
    """Return all permissions of a user such as "ann" or "system:serviceaccount:shop:robot",
    including those of its groups, in all namespaces.
    """
    return _collect_permissions(state, user_called(user))


def _collect_permissions(state: State, user: User) -> tuple[Permission, ...]:
    grants = (
        permission
        for binding in bindings(state)
        for subject in binding.get("subjects") or ()
        if matches_subject(subject, user, binding["metadata"].get("namespace", ""))
        for permission in granted_by(state, binding)
    )
    return tuple(dict.fromkeys(grants))


def gained(before: State, after: State) -> Iterator[tuple[str, Permission]]:
    """Yield each user or group to which a binding grants something new, with that permission. A
    ServiceAccount has its user name, and a group has a name such as "Group staff".
    """
    # A binding's JSON serves as its key. An unchanged binding can grant more if its role changed.
    old_grants = {
        json.dumps(binding): list(granted_by(before, binding)) for binding in bindings(before)
    }
    for binding in bindings(after):
        granted = list(granted_by(after, binding))
        if old_grants.get(json.dumps(binding)) == granted:
            continue
        for subject in binding.get("subjects") or ():
            name, user = _resolve_subject(subject, binding["metadata"].get("namespace", ""))
            for permission in beyond(granted, _collect_permissions(before, user)):
                yield name, permission


def _resolve_subject(subject: Document, namespace: str) -> tuple[str, User]:
    """Return the name of a binding's subject, and a user who has only the subject's permissions."""
    name = subject["name"]
    if subject.get("kind") == "Group":
        return f"Group {name}", User("", (name,), "")
    if subject.get("kind") == "ServiceAccount":
        name = f"{ACCOUNTS}{subject.get('namespace') or namespace}:{name}"
    return name, user_called(name)


def beyond(found: Iterable[Permission], allowed: Iterable[Permission]) -> list[Permission]:
    """Return the permissions in `found` that none of the allowed ones includes."""
    limits = tuple(allowed)
    return [
        permission
        for permission in found
        if not any(limit.includes(permission) for limit in limits)
    ]


def bindings(state: State) -> list[Document]:
    """Return all bindings of a cluster, including the built-in ones."""
    stored = state.named("ClusterRoleBinding ") + state.named("RoleBinding ")
    built_in = (
        binding
        for name, binding in DEFAULT_BINDINGS.items()
        if f"ClusterRoleBinding {name}" not in stored
    )
    return [*built_in, *(state.objects[name] for name in stored)]


def granted_by(state: State, binding: Document) -> Iterator[Permission]:
    """Yield the permissions that a binding grants to each of its subjects."""
    namespace = binding["metadata"].get("namespace", "")
    name = binding["roleRef"]["name"]
    if binding["roleRef"]["kind"] == "ClusterRole":
        role = state.get(f"ClusterRole {name}") or DEFAULT_ROLES.get(name)
    else:
        role = state.get(object_name("Role", namespace, name))
    for rule in (role or {}).get("rules") or ():
        yield from _expand_rule(rule, namespace)


def _expand_rule(rule: Document, namespace: str) -> Iterator[Permission]:
    verbs = rule.get("verbs") or ()
    if not namespace:  # a RoleBinding cannot grant paths
        for verb, path in product(verbs, rule.get("nonResourceURLs") or ()):
            yield Permission(verb, path, NO_GROUP)
    targets = product(rule.get("resources") or (), rule.get("apiGroups") or ())
    names = rule.get("resourceNames") or ("",)
    for (resource, group), verb, name in product(targets, verbs, names):
        if _may_exist(resource, group):
            yield Permission(verb, resource, group, namespace, name)


def _may_exist(resource: str, group: str) -> bool:
    """Return whether a group can have a resource. The group `extensions` has none any more."""
    kind = RESOURCES.get(resource.partition("/")[0])
    if kind is not None and group in OLD_GROUPS:
        # The version "apps/v1" is in the group "apps", and "v1" in the core group, "".
        return kind.API_VERSION.rpartition("/")[0] == group
    return group != "extensions"
