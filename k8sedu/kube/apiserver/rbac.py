"""Access control (RBAC): roles, bindings, and the check of each request.

A role lists the allowed verbs for resources. A binding grants the role to users, groups or service
accounts. Rules are purely additive: there are no "deny" rules. So a user has the permissions of all
granted rules together.

Source: kubernetes, pkg/registry/rbac/validation/rule.go,
plugin/pkg/auth/authorizer/rbac/{rbac,bootstrappolicy/policy}.go.
"""

import base64
import json
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import ForbiddenError
from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.default_roles import (
    AUTHENTICATED,
    MASTERS,
    system_bindings,
    system_roles,
    user_facing_roles,
)
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.validation.role_rules import RBAC

ACCOUNTS = "system:serviceaccount:"
"""The prefix of a service account's user name; `NAMESPACE:NAME` follows."""
AUTHENTICATION = "authentication.k8s.io"
type Document = Mapping[str, Any]


class User(NamedTuple):
    """The user who sends a request."""

    name: str = "kubernetes-admin"
    groups: tuple[str, ...] = (MASTERS, AUTHENTICATED)
    uid: str = "admin"
    extra: Mapping[str, tuple[str, ...]] = EMPTY
    """Additional information about the user that an authenticator provides."""

    def document(self) -> dict[str, Any]:
        """Return the user in the form that access reviews and token reviews use."""
        extra = {name: list(values) for name, values in self.extra.items()}
        parts = {
            "username": self.name,
            "uid": self.uid,
            "groups": list(self.groups),
            "extra": extra,
        }
        return {name: value for name, value in parts.items() if value}


ANONYMOUS = User("system:anonymous", ("system:unauthenticated",), "")


class Attributes(NamedTuple):
    """The attributes of a request that rules are matched against."""

    verb: str
    group: str = ""
    resource: str = ""
    """The plural name, with the subresource if there is one: `pods/log`."""
    namespace: str = ""
    name: str = ""
    path: str = ""
    """The path, if the request is not for a resource: /healthz, for example."""


def user_called(name: str, groups: tuple[str, ...] = ()) -> User:
    """Return the user for `--as` and `--as-group`, with the groups that the server adds.

    >>> user_called("system:serviceaccount:shop:robot").groups
    ('system:serviceaccounts', 'system:serviceaccounts:shop', 'system:authenticated')
    """
    implicit_group = ANONYMOUS.groups[0] if name == ANONYMOUS.name else AUTHENTICATED
    all_groups = (*(groups or service_account_groups(name)), implicit_group)
    return User(name, tuple(dict.fromkeys(all_groups)), "")


def user_of_pod(pod: Pod) -> User:
    """Return the user as whom a Pod's programs send requests."""
    return user_called(f"{ACCOUNTS}{pod.namespace}:{pod.spec.service_account_name or 'default'}")


def service_account_groups(name: str) -> tuple[str, ...]:
    """Return the groups of a service account, or nothing for other users.

    >>> service_account_groups("system:serviceaccount:shop:robot")
    ('system:serviceaccounts', 'system:serviceaccounts:shop')
    """
    if not name.startswith(ACCOUNTS):
        return ()
    namespace = name.split(":")[2]
    return ("system:serviceaccounts", f"system:serviceaccounts:{namespace}")


def token_of(account: ApiObject) -> str:
    """Return an unsigned token for a service account; the models do not verify signatures."""
    parts = (
        {"alg": "none", "typ": "JWT"},
        {"sub": f"system:serviceaccount:{account.namespace}:{account.name}", "iss": "k8sedu"},
    )
    text = ".".join(
        base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") for part in parts
    )
    return f"{text}.bm9uZQ"  # the signature is "none" in Base64


def build_token_review_status(user: User | None) -> dict[str, Any]:
    """Return the status of a TokenReview; the user is None if the token is not valid."""
    return (
        {"authenticated": False}
        if user is None
        else {"authenticated": True, "user": user.document()}
    )


class Access:
    """The permissions that the roles and bindings of a cluster grant."""

    def __init__(self, server: Any, catalog: Catalog) -> None:
        self.server = server
        self.catalog = catalog

    def _list_documents(self, name: str, namespace: str = "") -> Iterable[Document]:
        resource = self.catalog.find(RBAC, "v1", name)
        assert resource is not None, f"the API has {name}"
        return [
            api_object.document()
            for api_object in self.server.list(resource.cls, namespace=namespace).items
        ]

    def rules(self, user: User, namespace: str) -> Iterator[Document]:
        """Yield every rule that applies to a user in a namespace."""
        return (rule for rule, _ in self._list_granted_rules(user, namespace))

    def role(self, ref: Document, namespace: str) -> Document | None:
        """Return the role that a binding in a namespace refers to, or None if it does not exist."""
        if ref.get("kind") == "ClusterRole":
            cluster_roles = DEFAULT_ROLES | _index_by_name(self._list_documents("clusterroles"))
            return cluster_roles.get(ref.get("name", ""))
        return _index_by_name(self._list_documents("roles", namespace)).get(ref.get("name", ""))

    def _list_bindings(self, user: User, namespace: str) -> Iterator[tuple[Document, Document]]:
        """Yield the bindings that apply to a user in a namespace, with the matching subject."""
        cluster_bindings = DEFAULT_BINDINGS | _index_by_name(
            self._list_documents("clusterrolebindings")
        )
        role_bindings = self._list_documents("rolebindings", namespace) if namespace else ()
        for binding in (*cluster_bindings.values(), *role_bindings):
            binding_namespace = binding["metadata"].get("namespace", "")
            subjects = [
                subject
                for subject in binding.get("subjects") or ()
                if matches_subject(subject, user, binding_namespace)
            ]
            if subjects:
                yield binding, subjects[0]

    def _list_granted_rules(self, user: User, namespace: str) -> Iterator[tuple[Document, str]]:
        """Yield the rules that apply to a user in a namespace, and the binding that grants each."""
        for binding, subject in self._list_bindings(user, namespace):
            ref = binding["roleRef"]
            meta = binding["metadata"]
            binding_name = "/".join(filter(None, (meta["name"], meta.get("namespace"))))
            reason = _describe_grant(
                binding["kind"], binding_name, ref["kind"], subject, ref["name"]
            )
            role = self.role(ref, namespace) or {}
            for rule in role.get("rules") or ():
                yield rule, reason

    def _describe_missing_roles(self, user: User, namespace: str) -> str:
        """Return the note about a user's bindings whose roles do not exist, or ""."""
        refs = (binding["roleRef"] for binding, _ in self._list_bindings(user, namespace))
        notes = dict.fromkeys(
            f'{ref["kind"].lower()}.{RBAC} "{ref["name"]}" not found'
            for ref in refs
            if self.role(ref, namespace) is None
        )
        if not notes:
            return ""
        text = ", ".join(notes)
        return f"RBAC: [{text}]" if len(notes) > 1 else f"RBAC: {text}"

    def allows(self, user: User, wanted: Attributes) -> bool:
        """Return whether a rule allows the user's request."""
        return self._find_grant(user, wanted) is not None

    def _find_grant(self, user: User, request: Attributes) -> str | None:
        """Return a sentence about the binding that allows a request, or None if it is forbidden."""
        if MASTERS in user.groups:
            # Administrators may do everything without a binding, so there is none to describe.
            return ""
        granted = self._list_granted_rules(user, request.namespace)
        return next((reason for rule, reason in granted if rule_allows(rule, request)), None)

    def check(self, user: User, wanted: Attributes) -> None:
        """Check that a rule allows the user's request.

        Raises:
            ForbiddenError: no rule allows it.
        """
        if self.allows(user, wanted):
            return
        if wanted.path:
            raise ForbiddenError(
                f'forbidden: User "{user.name}" cannot {wanted.verb} path "{wanted.path}"'
            )
        resource = wanted.resource.partition("/")[0]
        qualified = f"{resource}.{wanted.group}" if wanted.group else resource
        scope = (
            f'in the namespace "{wanted.namespace}"' if wanted.namespace else "at the cluster scope"
        )
        outcome = f'"{wanted.name}" is forbidden' if wanted.name else "is forbidden"
        reason = (
            f'User "{user.name}" cannot {wanted.verb} resource "{wanted.resource}" in API group'
            f' "{wanted.group}" {scope}'
        )
        if missing_roles := self._describe_missing_roles(user, wanted.namespace):
            reason += f": {missing_roles}"
        details = {"name": wanted.name, "group": wanted.group, "kind": resource}
        raise ForbiddenError(
            f"{qualified} {outcome}: {reason}",
            details={name: value for name, value in details.items() if value},
        )

    # -- reviews -----------------------------------------------------------------------------------

    def review(self, kind: str, document: dict[str, Any], user: User) -> dict[str, Any]:
        """Return the result of an access review, such as one from `kubectl auth`."""
        spec = document.get("spec") or {}
        if kind == "SelfSubjectReview":
            return {**document, "status": {"userInfo": user.document()}}
        if kind == "SelfSubjectRulesReview":
            return {**document, "status": self._build_rules_status(user, spec.get("namespace", ""))}
        if kind != "SelfSubjectAccessReview" and ("user" in spec or "groups" in spec):
            # The review asks about another user than its sender.
            user = User(spec.get("user", ""), tuple(spec.get("groups") or ()), "")
        request = _parse_attributes(spec)
        reason = self._find_grant(user, request)
        note = self._describe_missing_roles(user, request.namespace) if reason is None else reason
        status = {"allowed": reason is not None} | ({"reason": note} if note else {})
        return {**document, "status": status}

    def _build_rules_status(self, user: User, namespace: str) -> dict[str, Any]:
        rules = list(self.rules(user, namespace))
        return {
            "resourceRules": [rule for rule in rules if "nonResourceURLs" not in rule],
            "nonResourceRules": [rule for rule in rules if "nonResourceURLs" in rule],
            "incomplete": False,
        }


def _index_by_name(documents: Iterable[Document]) -> dict[str, Document]:
    return {document["metadata"]["name"]: document for document in documents}


DEFAULT_ROLES = _index_by_name((*user_facing_roles(), *system_roles()))
DEFAULT_BINDINGS = _index_by_name(system_bindings())


def _describe_grant(kind: str, name: str, role_kind: str, subject: Document, role: str) -> str:
    """Return why a request is allowed: the binding that grants the permission, its role, and its
    subject.

    >>> _describe_grant(
    ...     "RoleBinding", "readers/shop", "Role", {"kind": "User", "name": "ann"}, "reader"
    ... )
    'RBAC: allowed by RoleBinding "readers/shop" of Role "reader" to User "ann"'
    """
    subject_name = "/".join(filter(None, (subject["name"], subject.get("namespace"))))
    grantee = f'{subject["kind"]} "{subject_name}"'
    return f'RBAC: allowed by {kind} "{name}" of {role_kind} "{role}" to {grantee}'


def _parse_attributes(spec: Document) -> Attributes:
    attributes = spec.get("resourceAttributes")
    if attributes is None:
        attributes = spec.get("nonResourceAttributes") or {}
        return Attributes(attributes.get("verb", ""), path=attributes.get("path", ""))
    subresource = f"/{attributes['subresource']}" if attributes.get("subresource") else ""
    return Attributes(
        verb=attributes.get("verb", ""),
        group=attributes.get("group", ""),
        resource=attributes.get("resource", "") + subresource,
        namespace=attributes.get("namespace", ""),
        name=attributes.get("name", ""),
    )


def matches_subject(subject: Document, user: User, namespace: str = "") -> bool:
    """Return whether a subject of a binding is the user or one of its groups. A service account
    without a namespace is in the `namespace` of its RoleBinding.

    >>> robot = user_called("system:serviceaccount:shop:robot")
    >>> [
    ...     matches_subject({"kind": "ServiceAccount", "name": "robot"}, robot, at)
    ...     for at in ("shop", "bank")
    ... ]
    [True, False]
    """
    match subject.get("kind"):
        case "User":
            return bool(subject["name"] == user.name)
        case "Group":
            return subject["name"] in user.groups
        case "ServiceAccount":
            account_namespace = subject.get("namespace") or namespace
            return user.name == f"{ACCOUNTS}{account_namespace}:{subject['name']}"
    return False


def rule_allows(rule: Document, request: Attributes) -> bool:
    """Return whether a rule allows the request.

    >>> rule = {"verbs": ["get"], "apiGroups": [""], "resources": ["pods"]}
    >>> (
    ...     rule_allows(rule, Attributes("get", "", "pods")),
    ...     rule_allows(rule, Attributes("get", "", "pods/log")),
    ... )
    (True, False)
    """
    if not {"*", request.verb} & set(rule.get("verbs") or ()):
        return False
    if request.path:
        paths = rule.get("nonResourceURLs") or ()
        return any(
            path in {"*", request.path}
            or (path.endswith("*") and request.path.startswith(path[:-1]))
            for path in paths
        )
    if not {"*", request.group} & set(rule.get("apiGroups") or ()):
        return False
    names = rule.get("resourceNames") or ()
    subresource = request.resource.partition("/")[2]
    patterns = {"*", request.resource}
    if subresource:
        patterns.add(f"*/{subresource}")
    return bool(patterns & set(rule.get("resources") or ())) and (
        not names or request.name in names
    )
