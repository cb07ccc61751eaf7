"""Which writes an admission policy or a webhook applies to, by its rules and selectors.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/admission/plugin/{policy/validating,webhook}.
"""

from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.kinds import group
from k8sedu.kube.api.objects import Namespace
from k8sedu.kube.api.objects.meta import ApiObject, LabelSelector

type Document = Mapping[str, Any]


class Write(NamedTuple):
    """A write that admission has to check."""

    operation: str
    """CREATE, UPDATE or DELETE."""
    new: ApiObject | None
    old: ApiObject | None
    subresource: str = ""
    sent: tuple[Document, Document | None] | None = None
    """The new and the old document, if the subresource has a kind of its own, such as Scale."""

    @property
    def documents(self) -> tuple[Document | None, Document | None]:
        """The new and the old document, as a policy or a webhook sees them."""
        new = self.new.document() if self.new is not None else None
        old = self.old.document() if self.old is not None else None
        return self.sent or (new, old)

    @property
    def object(self) -> ApiObject:
        """The new object, or the deleted one."""
        api_object = self.new if self.new is not None else self.old
        assert api_object is not None
        return api_object


def matches_constraints(
    server: Any, constraints: Document, write: Write, *, must_match: bool
) -> bool:
    """Return whether constraints select a write. Constraints without rules select every resource,
    or none if `must_match` is set.
    """
    api_object = write.object
    rules = constraints.get("resourceRules")
    is_included = any(_matches_rule(rule, write) for rule in rules) if rules else not must_match
    if not is_included:
        return False
    if any(_matches_rule(rule, write) for rule in constraints.get("excludeResourceRules") or ()):
        return False
    selector = constraints.get("objectSelector")
    if selector and not _selects_write(selector, write):
        return False
    selector = constraints.get("namespaceSelector")
    # This selector does not restrict cluster-scoped objects, except for Namespaces themselves.
    if not selector or not (api_object.NAMESPACED or isinstance(api_object, Namespace)):
        return True
    namespace = (
        server.storage.get(Namespace, "", api_object.namespace)
        if api_object.NAMESPACED
        else api_object
    )
    return namespace is not None and selects_object(selector, namespace)


def selects_object(selector: Document, api_object: ApiObject) -> bool:
    """Return whether a label selector, given as a document, matches an object."""
    return selectors.of(LabelSelector.of(selector)).matches(api_object.labels)


def _selects_write(selector: Document, write: Write) -> bool:
    """Return whether an `objectSelector` matches the new or the old object. A Scale and an Eviction
    have no labels.
    """
    if write.sent is not None:
        return selectors.of(LabelSelector.of(selector)).matches({})
    return any(
        selects_object(selector, api_object)
        for api_object in (write.new, write.old)
        if api_object is not None
    )


def list_resource_patterns(resource: str, subresource: str) -> set[str]:
    """Return the entries in the `resources` of a rule that match a request. `*` matches no
    subresource, but `pods/*` also matches Pods themselves.

    >>> (
    ...     sorted(list_resource_patterns("pods", "")),
    ...     sorted(list_resource_patterns("pods", "status")),
    ... )
    (['*', '*/*', 'pods', 'pods/*'], ['*/*', '*/status', 'pods/*', 'pods/status'])
    """
    ends = ("/*", f"/{subresource}" if subresource else "")
    return {start + end for start in ("*", resource) for end in ends}


def _matches_rule(rule: Document, write: Write) -> bool:
    cls = type(write.object)
    # Field of the rule → the entries of which it must list at least one.
    matching = {
        "operations": {"*", write.operation},
        "apiGroups": {"*", group(cls)},
        "resources": list_resource_patterns(cls.RESOURCE, write.subresource),
    }
    if (rule.get("scope") or "*") not in {"*", "Namespaced" if cls.NAMESPACED else "Cluster"}:
        return False
    names = rule.get("resourceNames")
    matches_request = all(values & set(rule.get(name) or ()) for name, values in matching.items())
    return matches_request and (not names or write.object.name in names)
