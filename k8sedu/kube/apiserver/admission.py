"""Admission control: the checks that need other objects.

Validation checks one object by itself. Admission compares it with other objects: its namespace, the
limits in that namespace, its PriorityClass. A chain of plugins does this in two phases. In the
first phase, each plugin may *change* the object. Then the whole object is validated. In the second
phase, each plugin may only *reject* it. So validation also finds errors in the defaults that
plugins have set. The quota plugin runs last, so it counts everything that the other plugins have
added.

Source: kubernetes, pkg/kubeapiserver/options/plugins.go (the plugins and their order),
staging/src/k8s.io/apiserver/pkg/admission.
Left out: NodeRestriction, and updates of everything but PersistentVolumeClaims.
"""

from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, nullcontext
from functools import cache
from typing import Any, NamedTuple, Protocol, cast

from k8sedu.kube.api.errors import ForbiddenError, NotFoundError
from k8sedu.kube.api.objects.cluster import Namespace, PriorityClass
from k8sedu.kube.api.objects.limits import ResourceQuota
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Ingress, Service
from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim
from k8sedu.kube.apiserver.admission_plugins import limit_ranger as admission_limits
from k8sedu.kube.apiserver.admission_plugins import pod_security as admission_security
from k8sedu.kube.apiserver.admission_plugins import pods as admission_pods
from k8sedu.kube.apiserver.admission_plugins import resource_quota as admission_quota
from k8sedu.kube.apiserver.admission_plugins import storage as admission_storage
from k8sedu.kube.apiserver.admission_plugins.ingress_class import set_default_ingress_class
from k8sedu.kube.apiserver.lookup import Lookup

type Mutates = Callable[[Lookup, Any], Any]
"""Returns the changed object, or raises an error."""
type Validates = Callable[[Lookup, Any], None]
"""Raises an error if the object is rejected."""


class Plugin(NamedTuple):
    """One admission plugin in the chain, with its functions for both phases."""

    name: str
    mutates: Mutates | None = None
    validates: Validates | None = None
    kinds: tuple[type[ApiObject], ...] = (Pod,)
    """The kinds that the plugin handles. If this is empty, the plugin handles every kind."""


class AdmissionPolicy(Protocol):
    """The policies and webhooks that an administrator has configured. Both functions are called
    with the server, the operation, the new object and the old object.
    """

    def mutated(
        self, server: Any, operation: str, new: ApiObject, old: ApiObject | None
    ) -> ApiObject:
        """Return the new object with the changes of the webhooks and policies. The server calls
        this before validation.
        """

    def __call__(
        self, server: Any, operation: str, new: ApiObject | None, old: ApiObject | None
    ) -> None:
        """Raise an error if the write is not allowed."""


class SubresourcePolicy(Protocol):
    """An `AdmissionPolicy` that distinguishes subresources and also checks status updates."""

    def mutated(
        self,
        server: Any,
        operation: str,
        new: ApiObject,
        old: ApiObject | None,
        subresource: str = "",
    ) -> ApiObject:
        """Return the new object with the changes of the webhooks and policies."""

    def __call__(
        self,
        server: Any,
        operation: str,
        new: ApiObject | None,
        old: ApiObject | None,
        subresource: str = "",
    ) -> None:
        """Raise an error if the write is not allowed."""

    def eviction(
        self, server: Any, pod: ApiObject, options: Mapping[str, Any]
    ) -> AbstractContextManager[None]:
        """Check the eviction of a Pod, and return the context in which the Pod is deleted."""


class _SubresourceAdapter(NamedTuple):
    """Adapts a policy that does not support subresources. Scaling reaches it as an update of the
    whole object, and an eviction as a deletion. Status updates do not reach it.
    """

    policy: AdmissionPolicy

    def mutated(
        self,
        server: Any,
        operation: str,
        new: ApiObject,
        old: ApiObject | None,
        _subresource: str = "",
    ) -> ApiObject:
        return self.policy.mutated(server, operation, new, old)

    def __call__(
        self,
        server: Any,
        operation: str,
        new: ApiObject | None,
        old: ApiObject | None,
        subresource: str = "",
    ) -> None:
        if subresource != "status":
            self.policy(server, operation, new, old)

    def eviction(self, *_: Any) -> AbstractContextManager[None]:
        return nullcontext()


def adapt_to_subresources(policy: AdmissionPolicy) -> SubresourcePolicy:
    """Return a policy in the form that takes a subresource."""
    return cast(
        SubresourcePolicy, policy if hasattr(policy, "eviction") else _SubresourceAdapter(policy)
    )


def check_namespace_active[ObjectT: ApiObject](lookup: Lookup, api_object: ObjectT) -> ObjectT:
    """Check that the namespace of an object exists and is not being deleted.

    Raises:
        NotFoundError: the namespace does not exist.
        ForbiddenError: the namespace is being deleted.
    """
    if api_object.NAMESPACED:
        namespace = lookup.get(Namespace, "", api_object.namespace)
        if namespace is None:
            raise NotFoundError.of(Namespace, api_object.namespace)
        if namespace.metadata.deletion_timestamp:
            reason = (
                f"unable to create new content in namespace {api_object.namespace} because it is being"
                " terminated"
            )
            raise ForbiddenError.of(type(api_object), api_object.name, reason)
    return api_object


PLUGINS = (
    Plugin("NamespaceLifecycle", mutates=check_namespace_active, kinds=()),
    Plugin(
        "LimitRanger",
        admission_limits.set_default_limits,
        admission_limits.check_limit_ranges,
        (Pod, PersistentVolumeClaim),
    ),
    Plugin("ServiceAccount", mutates=admission_pods.set_service_account),
    Plugin("PodSecurity", validates=admission_security.enforce_pod_security),
    Plugin("Priority", mutates=admission_pods.set_pod_priority),
    Plugin("Priority", validates=admission_pods.check_single_default_class, kinds=(PriorityClass,)),
    Plugin("DefaultTolerationSeconds", mutates=admission_pods.set_default_tolerations),
    Plugin(
        "DefaultStorageClass",
        mutates=admission_storage.set_default_storage_class,
        kinds=(PersistentVolumeClaim,),
    ),
    Plugin(
        "StorageObjectInUseProtection",
        mutates=admission_storage.add_protection_finalizer,
        kinds=(PersistentVolume, PersistentVolumeClaim),
    ),
    Plugin(
        "RuntimeClass", admission_pods.apply_runtime_class, admission_pods.check_runtime_overhead
    ),
    Plugin("DefaultIngressClass", mutates=set_default_ingress_class, kinds=(Ingress,)),
    Plugin("ResourceQuota", validates=admission_quota.check_quotas, kinds=()),
)
"""All plugins, in the order of the real server."""


def run_mutating_plugins[ObjectT: ApiObject](lookup: Lookup, api_object: ObjectT) -> ObjectT:
    """Run the first phase: return a new object with the changes of all plugins.

    Raises:
        NotFoundError: the object's namespace does not exist.
        ForbiddenError: a plugin rejects the object.
    """
    kind: Any = type(api_object)
    mutators, _ = _build_chains(kind)
    for mutator in mutators:
        api_object = mutator(lookup, api_object)
    return api_object


def run_validating_plugins(lookup: Lookup, api_object: ApiObject) -> tuple[ResourceQuota, ...]:
    """Run the second phase for a valid object. Return the quotas whose usage changes when the
    object is stored.

    Raises:
        ForbiddenError: a plugin rejects the object.
    """
    kind: Any = type(api_object)
    _, validators = _build_chains(kind)
    for validator in validators:
        validator(lookup, api_object)
    return tuple(admission_quota.charge_quotas(lookup, api_object))


def admit_update(lookup: Lookup, new: ApiObject, old: ApiObject) -> None:
    """Check an update with all plugins.

    Raises:
        ForbiddenError: a plugin rejects the update.
    """
    if isinstance(new, PersistentVolumeClaim) and isinstance(old, PersistentVolumeClaim):
        admission_storage.check_claim_expansion(lookup, new, old)
        if new.spec.resources != old.spec.resources:
            admission_limits.check_limit_ranges(lookup, new)
    if isinstance(new, PriorityClass):
        admission_pods.check_single_default_class(lookup, new)
    if isinstance(new, Pod) and isinstance(old, Pod) and new.spec is not old.spec:
        admission_security.enforce_pod_security_on_update(lookup, new, old)
    if isinstance(new, Pod | Service | PersistentVolumeClaim):
        admission_quota.check_quotas_on_update(lookup, new, old)


@cache
def _build_chains(kind: type[ApiObject]) -> tuple[tuple[Mutates, ...], tuple[Validates, ...]]:
    """Return the functions of all plugins for a kind: one tuple for the first phase, and one for
    the second.
    """
    plugins = [plugin for plugin in PLUGINS if not plugin.kinds or issubclass(kind, plugin.kinds)]
    return (
        tuple(plugin.mutates for plugin in plugins if plugin.mutates is not None),
        tuple(plugin.validates for plugin in plugins if plugin.validates is not None),
    )
