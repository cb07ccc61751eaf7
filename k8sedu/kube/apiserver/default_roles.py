"""The default roles of a cluster: view, edit, admin and cluster-admin, and the roles and bindings
that every user needs.

A binding grants one of these roles to a user in a namespace
(`kubectl create rolebinding … --clusterrole=view`). `edit` includes all rules from `view`, and
`admin` includes all rules from `edit`.

>>> [each["metadata"]["name"] for each in user_facing_roles()]
['view', 'edit', 'admin', 'cluster-admin']

Source: kubernetes 1.35, plugin/pkg/auth/authorizer/rbac/bootstrappolicy/policy.go; the rules as
`kubectl get clusterroles` shows them.
Left out: the roles of the control plane's components and of kubelets, which need no permissions
here.
"""

from typing import Any

from k8sedu.kube.validation.role_rules import RBAC

type Document = dict[str, Any]
type Rule = tuple[str, str, str]
"""(group, resources, verbs)"""
READ_VERBS = "get list watch"
WRITE = "create delete deletecollection patch update"
ALL = "create delete deletecollection get list patch update watch"
_EXTENSIONS_RESOURCES = (
    "daemonsets deployments deployments/rollback deployments/scale ingresses networkpolicies"
    " replicasets replicasets/scale"
)

VIEW: tuple[Rule, ...] = (
    (
        "",
        (
            "configmaps endpoints persistentvolumeclaims persistentvolumeclaims/status pods"
            " replicationcontrollers replicationcontrollers/scale serviceaccounts services"
            " services/status"
        ),
        READ_VERBS,
    ),
    (
        "",
        (
            "bindings events limitranges namespaces/status pods/log pods/status"
            " replicationcontrollers/status resourcequotas resourcequotas/status"
        ),
        READ_VERBS,
    ),
    ("", "namespaces", READ_VERBS),
    ("discovery.k8s.io", "endpointslices", READ_VERBS),
    (
        "apps",
        (
            "controllerrevisions daemonsets daemonsets/status deployments deployments/scale"
            " deployments/status replicasets replicasets/scale replicasets/status statefulsets"
            " statefulsets/scale statefulsets/status"
        ),
        READ_VERBS,
    ),
    ("autoscaling", "horizontalpodautoscalers horizontalpodautoscalers/status", READ_VERBS),
    ("batch", "cronjobs cronjobs/status jobs jobs/status", READ_VERBS),
    (
        "extensions",
        (
            "daemonsets daemonsets/status deployments deployments/scale deployments/status"
            " ingresses ingresses/status networkpolicies replicasets replicasets/scale"
            " replicasets/status replicationcontrollers/scale"
        ),
        READ_VERBS,
    ),
    ("policy", "poddisruptionbudgets poddisruptionbudgets/status", READ_VERBS),
    ("networking.k8s.io", "ingresses ingresses/status networkpolicies", READ_VERBS),
    ("resource.k8s.io", "resourceclaims resourceclaims/status resourceclaimtemplates", READ_VERBS),
)
EDIT: tuple[Rule, ...] = (
    ("", "pods/attach pods/exec pods/portforward pods/proxy secrets services/proxy", READ_VERBS),
    ("", "serviceaccounts", "impersonate"),
    ("", "pods pods/attach pods/exec pods/portforward pods/proxy", WRITE),
    ("", "pods/eviction", "create"),
    (
        "",
        (
            "configmaps events persistentvolumeclaims replicationcontrollers"
            " replicationcontrollers/scale secrets serviceaccounts services services/proxy"
        ),
        WRITE,
    ),
    ("", "serviceaccounts/token", "create"),
    (
        "apps",
        (
            "daemonsets deployments deployments/rollback deployments/scale replicasets"
            " replicasets/scale statefulsets statefulsets/scale"
        ),
        WRITE,
    ),
    ("autoscaling", "horizontalpodautoscalers", WRITE),
    ("batch", "cronjobs jobs", WRITE),
    ("extensions", f"{_EXTENSIONS_RESOURCES} replicationcontrollers/scale", WRITE),
    ("policy", "poddisruptionbudgets", WRITE),
    ("networking.k8s.io", "ingresses networkpolicies", WRITE),
    ("coordination.k8s.io", "leases", ALL),
    ("resource.k8s.io", "resourceclaims resourceclaimtemplates", WRITE),
)
ADMIN: tuple[Rule, ...] = (
    ("authorization.k8s.io", "localsubjectaccessreviews", "create"),
    (RBAC, "rolebindings roles", ALL),
)
EVERYTHING: list[Document] = [
    {"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]},
    {"nonResourceURLs": ["*"], "verbs": ["*"]},
]
MASTERS = "system:masters"
AUTHENTICATED = "system:authenticated"
INFO = ("/healthz", "/livez", "/readyz", "/version", "/version/")
DISCOVERY = ("/api", "/api/*", "/apis", "/apis/*", *INFO[:2], "/openapi", "/openapi/*", *INFO[2:])
ISSUER = (
    "/.well-known/openid-configuration",
    "/.well-known/openid-configuration/",
    "/openid/v1/jwks",
    "/openid/v1/jwks/",
)
"""The paths that describe the issuer of tokens; every service account may read them."""
BASIC: tuple[Rule, ...] = (
    ("authorization.k8s.io", "selfsubjectaccessreviews selfsubjectrulesreviews", "create"),
    ("authentication.k8s.io", "selfsubjectreviews", "create"),
)
DELEGATOR: tuple[Rule, ...] = (
    ("authentication.k8s.io", "tokenreviews", "create"),
    ("authorization.k8s.io", "subjectaccessreviews", "create"),
)
GROUPS_BY_ROLE = {
    "cluster-admin": (MASTERS,),
    "system:basic-user": (AUTHENTICATED,),
    "system:discovery": (AUTHENTICATED,),
    "system:public-info-viewer": (AUTHENTICATED, "system:unauthenticated"),
    "system:service-account-issuer-discovery": ("system:serviceaccounts",),
}
"""Role → the groups that a binding with the same name grants it to."""


def _build_document(kind: str, name: str, aggregate_to: str = "", **fields: Any) -> Document:
    labels = {"kubernetes.io/bootstrapping": "rbac-defaults"}
    if aggregate_to:
        labels[f"{RBAC}/aggregate-to-{aggregate_to}"] = "true"
    annotations = {"rbac.authorization.kubernetes.io/autoupdate": "true"}
    metadata = {"name": name, "labels": labels, "annotations": annotations}
    return {"apiVersion": f"{RBAC}/v1", "kind": kind, "metadata": metadata, **fields}


def _expand_rules(rules: tuple[Rule, ...]) -> list[Document]:
    return [
        {"apiGroups": [group], "resources": resources.split(), "verbs": verbs.split()}
        for group, resources, verbs in rules
    ]


def user_facing_roles() -> list[Document]:
    """Return the user-facing roles, as documents."""
    aggregations = (
        ("view", VIEW, "edit"),
        ("edit", EDIT + VIEW, "admin"),
        ("admin", EDIT + VIEW + ADMIN, ""),
    )
    roles = [
        _build_document("ClusterRole", name, aggregate_to, rules=_expand_rules(rules))
        | {"aggregationRule": {"clusterRoleSelectors": [_build_aggregation_selector(name)]}}
        for name, rules, aggregate_to in aggregations
    ]
    return [*roles, _build_document("ClusterRole", "cluster-admin", rules=EVERYTHING)]


def _build_aggregation_selector(name: str) -> Document:
    return {"matchLabels": {f"{RBAC}/aggregate-to-{name}": "true"}}


def system_roles() -> list[Document]:
    """Return the roles whose names begin with `system:`. They apply even if they are not stored."""
    aggregated_rules = {"view": VIEW, "edit": EDIT, "admin": ADMIN}
    paths: dict[str, tuple[str, ...]] = {"discovery": DISCOVERY, "public-info-viewer": INFO}
    paths |= {"service-account-issuer-discovery": ISSUER}
    rules = {"basic-user": _expand_rules(BASIC), "auth-delegator": _expand_rules(DELEGATOR)} | {
        name: [{"nonResourceURLs": list(urls), "verbs": ["get"]}] for name, urls in paths.items()
    }
    aggregated_roles = [
        _build_document(
            "ClusterRole", f"system:aggregate-to-{name}", name, rules=_expand_rules(short_rules)
        )
        for name, short_rules in aggregated_rules.items()
    ]
    standalone_roles = [
        _build_document("ClusterRole", f"system:{name}", rules=role_rules)
        for name, role_rules in rules.items()
    ]
    return aggregated_roles + standalone_roles


def system_bindings() -> list[Document]:
    """Return the default bindings. They apply even if they are not stored."""
    return [
        _build_document(
            "ClusterRoleBinding",
            name,
            roleRef={"apiGroup": RBAC, "kind": "ClusterRole", "name": name},
            subjects=[{"apiGroup": RBAC, "kind": "Group", "name": group} for group in groups],
        )
        for name, groups in GROUPS_BY_ROLE.items()
    ]
