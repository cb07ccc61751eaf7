"""The controller that aggregates ClusterRoles: a role with an `aggregationRule` gets the rules of
all roles that it selects.

This is how an operator adds its custom resources to `view`, `edit` and `admin`: it creates a role
with a label such as `rbac.authorization.k8s.io/aggregate-to-view`.

Source: kubernetes 1.35, pkg/controller/clusterroleaggregation.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects.access import ClusterRole
from k8sedu.kube.api.objects.meta import LabelSelector
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Informer
from k8sedu.kube.controllers.runtime.loop import Loop

ALL = "roles"
"""The only key in the queue, because a change of one role can affect any other."""


class RoleAggregationController:
    """Writes the rules of aggregated ClusterRoles. A change of a role costs O(roles x aggregated
    roles).

    Args:
        server: the API server.
        built_in: roles that can be selected even if they are not stored.
    """

    def __init__(self, server: ApiServer, *, built_in: Iterable[Mapping[str, Any]] = ()) -> None:
        self.server = server
        self.roles = Informer(server, ClusterRole)
        self.built_in = [ClusterRole.of(role) for role in built_in]
        self.loop = Loop(self.sync, self.roles)
        self.roles.handlers.append(lambda _: self.loop.queue.add(ALL))

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which roles were updated."""
        return self.loop.run(now_ms=now_ms)

    def sync(self, _: str, __: int) -> Iterator[str]:
        """Update every aggregated role whose rules are out of date."""
        roles = {role.name: role for role in (*self.built_in, *self.roles.cache)}
        ordered = [roles[name] for name in sorted(roles)]
        for role in list(self.roles.cache):
            document = role.document()
            if "aggregationRule" not in document:
                continue
            others = [other for other in ordered if other.name != role.name]
            rules = _collect_rules(document["aggregationRule"] or {}, others)
            if rules != (document.get("rules") or []):
                self.server.update(ClusterRole.of({**document, "rules": rules}))
                yield f"update {role.name}"


def _collect_rules(aggregation: Mapping[str, Any], roles: list[ClusterRole]) -> list[Any]:
    """Return the rules of the selected roles, each rule once."""
    rules: list[Any] = []
    for selector_document in aggregation.get("clusterRoleSelectors") or ():
        selector = selectors.of(LabelSelector.of(selector_document))
        for role in roles:
            if selector.matches(role.labels):
                role_rules = role.document().get("rules") or ()
                rules.extend(rule for rule in role_rules if rule not in rules)
    return rules
