"""RBAC: roles, and the bindings that grant them. Their rules are plain data.

Source: kubernetes, staging/src/k8s.io/api/rbac/v1/types.go.
"""

from typing import ClassVar

from k8sedu.kube.api.objects.meta import ApiObject


class Role(ApiObject):
    """A set of permissions in a namespace."""

    API_VERSION: ClassVar[str] = "rbac.authorization.k8s.io/v1"
    KIND: ClassVar[str] = "Role"


class ClusterRole(ApiObject):
    """A set of permissions in the whole cluster, or in the namespace of a RoleBinding that refers
    to it.
    """

    API_VERSION: ClassVar[str] = "rbac.authorization.k8s.io/v1"
    KIND: ClassVar[str] = "ClusterRole"


class RoleBinding(ApiObject):
    """Grants a role to users, groups or service accounts in one namespace."""

    API_VERSION: ClassVar[str] = "rbac.authorization.k8s.io/v1"
    KIND: ClassVar[str] = "RoleBinding"


class ClusterRoleBinding(ApiObject):
    """Grants a role to users, groups or service accounts in the whole cluster."""

    API_VERSION: ClassVar[str] = "rbac.authorization.k8s.io/v1"
    KIND: ClassVar[str] = "ClusterRoleBinding"
