"""What admission adds to a Pod: a service account, a priority, tolerations for unreachable nodes,
and the overhead of its runtime.

The priority is copied into the Pod at creation, so changing the PriorityClass does not affect
existing Pods. The overhead of a runtime is copied as well; the scheduler adds it to the requests of
the containers.

Source: kubernetes 1.35,
plugin/pkg/admission/{priority,defaulttolerationseconds,runtimeclass,serviceaccount}/admission.go.
"""

from k8sedu.kube.api.errors import Culprit, ForbiddenError
from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.names import LETTERS
from k8sedu.kube.api.objects.affinity import Toleration
from k8sedu.kube.api.objects.cluster import PriorityClass, ServiceAccount
from k8sedu.kube.api.objects.limits import RuntimeClass
from k8sedu.kube.api.objects.pod import Container, Pod, PodSpec, Volume, VolumeMount
from k8sedu.kube.apiserver.lookup import Lookup

DEFAULT_TOLERATION_S = 300
TOKEN_PATH = "/var/run/secrets/kubernetes.io/serviceaccount"
TOKEN = {
    "defaultMode": 420,
    "sources": [
        {"serviceAccountToken": {"expirationSeconds": 3607, "path": "token"}},
        {"configMap": {"items": [{"key": "ca.crt", "path": "ca.crt"}], "name": "kube-root-ca.crt"}},
        {
            "downwardAPI": {
                "items": [
                    {
                        "fieldRef": {"apiVersion": "v1", "fieldPath": "metadata.namespace"},
                        "path": "namespace",
                    }
                ]
            }
        },
    ],
}
"""The projected volume with which a program can call the API server: its token, the CA certificate
and its namespace.
"""
NODE_FAILURE_TAINTS = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")


def set_service_account(lookup: Lookup, pod: Pod) -> Pod:
    """Set the service account of a Pod (by default `default`), and mount its token as a volume.
    A Pod without `imagePullSecrets` gets those of the account.

    If the account `default` does not exist, the cluster has no controller that creates accounts, so
    the Pod is accepted without one.

    Raises:
        ForbiddenError: the account does not exist.
    """
    spec = pod.spec
    default = lookup.get(ServiceAccount, pod.namespace, "default")
    if default is None:
        return pod
    name = name_account(pod)
    account = lookup.get(ServiceAccount, pod.namespace, name)
    if account is None:
        raise build_account_error(pod)
    spec = spec.evolve(service_account_name=name, service_account=name)
    if account.image_pull_secrets and not spec.image_pull_secrets:
        spec = spec.evolve(image_pull_secrets=account.image_pull_secrets)
    # The Pod's setting overrides the account's. If neither has one, the token is mounted.
    settings = (spec.automount_service_account_token, account.automount_service_account_token)
    mounts_token = next((setting for setting in settings if setting is not None), True)
    return pod.evolve(spec=_mount_token(spec, pod.metadata.uid) if mounts_token else spec)


def name_account(pod: Pod) -> str:
    """Return the name of a Pod's service account. `serviceAccount` is the field's older name."""
    return pod.spec.service_account_name or pod.spec.service_account or "default"


def describe_missing_account(namespace: str, name: str) -> str:
    """Return the reason with which a Pod is refused."""
    return f'error looking up service account {namespace}/{name}: serviceaccount "{name}" not found'


def build_account_error(pod: Pod) -> ForbiddenError:
    """Return the refusal of a Pod whose service account does not exist."""
    # A real server has not generated the name yet, so all attempts share one event.
    return ForbiddenError.of(
        Pod,
        pod.metadata.generate_name or pod.name,
        describe_missing_account(pod.namespace, name_account(pod)),
        Culprit(pod, "spec.serviceAccountName", "spec.serviceAccount"),
    )


def _mount_token(spec: PodSpec, uid: str) -> PodSpec:
    """Mount the token at its standard path. The volume's name ends in five characters that are
    derived from the Pod's UID.
    """
    # The last group of a UID begins at offset 24. Each pair of its hex digits picks one letter.
    pairs = [uid[offset : offset + 2] or "0" for offset in range(24, 34, 2)]
    suffix = "".join(LETTERS[int(pair, 16) % len(LETTERS)] for pair in pairs)
    volume_name = f"kube-api-access-{suffix}"
    mount = VolumeMount(name=volume_name, mount_path=TOKEN_PATH, read_only=True)

    def add_mount(container: Container) -> Container:
        if any(mount.mount_path == TOKEN_PATH for mount in container.volume_mounts):
            return container
        return container.evolve(volume_mounts=(*container.volume_mounts, mount))

    changes: dict[str, object] = {
        "containers": tuple(map(add_mount, spec.containers)),
        "volumes": (*spec.volumes, Volume.of({"name": volume_name, "projected": TOKEN})),
    }
    if spec.init_containers:
        changes["init_containers"] = tuple(map(add_mount, spec.init_containers))
    return spec.evolve(**changes)


# -- priority --------------------------------------------------------------------------------------


def set_pod_priority(lookup: Lookup, pod: Pod) -> Pod:
    """Set the priority of a Pod from its PriorityClass, or from the default class if the Pod does
    not name a class.

    Raises:
        ForbiddenError: the class does not exist, or the Pod specifies a different priority.
    """
    spec = pod.spec
    name = pod.spec.priority_class_name
    priority_class = (
        lookup.get(PriorityClass, "", name) if name else find_default_priority_class(lookup)
    )
    if name and priority_class is None:
        reason = f"no PriorityClass with name {name} was found"
        raise ForbiddenError.of(
            Pod,
            pod.name,
            reason,
            Culprit(pod, "spec.priorityClassName"),
            missing_kind=PriorityClass,
        )
    value = priority_class.value if priority_class is not None else 0
    class_policy = priority_class.preemption_policy if priority_class is not None else None
    policy = class_policy or "PreemptLowerPriority"
    if spec.priority not in {None, value}:
        raise _build_mismatch_error(pod, "integer value of priority", spec.priority, value)
    if spec.preemption_policy not in {None, policy}:
        raise _build_mismatch_error(
            pod, "string value of PreemptionPolicy", spec.preemption_policy, policy
        )
    class_name = priority_class.name if priority_class is not None else None
    return pod.evolve(spec=_set_priority_fields(spec, value, policy, class_name))


@memoized
def _set_priority_fields(spec: PodSpec, value: int, policy: str, name: str | None) -> PodSpec:
    return spec.evolve(
        priority=value,
        preemption_policy=policy,
        **({} if name is None else {"priority_class_name": name}),
    )


def _build_mismatch_error(
    pod: Pod, field: str, specified: object, computed: object
) -> ForbiddenError:
    reason = (
        f"the {field} ({specified}) must not be provided in pod spec; priority admission controller"
        f" computed {computed} from the given PriorityClass name"
    )
    return ForbiddenError.of(Pod, pod.name, reason)


def find_default_priority_class(lookup: Lookup) -> PriorityClass | None:
    """Return the default PriorityClass; if there are several, the one with the lowest value."""
    defaults = [
        priority_class
        for priority_class in lookup.all(PriorityClass)
        if priority_class.global_default
    ]
    return min(defaults, key=lambda priority_class: priority_class.value) if defaults else None


def check_single_default_class(lookup: Lookup, priority_class: PriorityClass) -> None:
    """Check that there is at most one default PriorityClass.

    Raises:
        ForbiddenError: a default class already exists.
    """
    existing = find_default_priority_class(lookup) if priority_class.global_default else None
    if existing is not None and existing.name != priority_class.name:
        reason = f"PriorityClass {existing.name} is already marked as default. Only one default can exist"
        raise ForbiddenError.of(PriorityClass, priority_class.name, reason)


# -- unreachable nodes -----------------------------------------------------------------------------


def set_default_tolerations(lookup: Lookup, pod: Pod) -> Pod:  # noqa: ARG001 (all plugins have the same signature)
    """Add tolerations that keep a Pod on an unreachable node for five minutes, unless the Pod has
    its own tolerations for that case.
    """
    spec = _tolerate_node_failures(pod.spec)
    return pod if spec is pod.spec else pod.evolve(spec=spec)


@memoized
def _tolerate_node_failures(spec: PodSpec) -> PodSpec:
    tolerations = add_default_tolerations(spec.tolerations)
    return spec if tolerations == spec.tolerations else spec.evolve(tolerations=tolerations)


def add_default_tolerations(
    tolerations: tuple[Toleration, ...], seconds: int = DEFAULT_TOLERATION_S
) -> tuple[Toleration, ...]:
    """Return the tolerations, including the default ones for unreachable nodes."""
    # An empty key or effect in a toleration matches every taint.
    missing_keys = (
        key
        for key in NODE_FAILURE_TAINTS
        if not any(
            toleration.key in {"", key} and toleration.effect in {"", "NoExecute"}
            for toleration in tolerations
        )
    )
    defaults = (
        Toleration(key=key, operator="Exists", effect="NoExecute", toleration_seconds=seconds)
        for key in missing_keys
    )
    return (*tolerations, *defaults)


# -- runtimes --------------------------------------------------------------------------------------


def apply_runtime_class(lookup: Lookup, pod: Pod) -> Pod:
    """Copy the overhead from a Pod's RuntimeClass into the Pod, and restrict the Pod to nodes with
    that runtime.

    Raises:
        ForbiddenError: the class does not exist, or the Pod contradicts it.
    """
    runtime_class = _find_runtime_class(lookup, pod)
    if runtime_class is None:
        return pod
    spec = pod.spec
    if runtime_class.overhead is not None:
        if spec.overhead and spec.overhead != runtime_class.overhead.pod_fixed:
            raise ForbiddenError.of(
                Pod,
                pod.name,
                "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead",
            )
        spec = spec.evolve(overhead=runtime_class.overhead.pod_fixed)
    if runtime_class.scheduling is not None:
        for key, value in runtime_class.scheduling.node_selector.items():
            if spec.node_selector.get(key, value) != value:
                pod_setting = f"pod.spec.nodeSelector[{key}] = {spec.node_selector[key]}"
                raise ForbiddenError.of(
                    Pod,
                    pod.name,
                    f"conflict: runtimeClass.scheduling.nodeSelector[{key}] = {value}; {pod_setting}",
                )
        new_tolerations = tuple(
            toleration
            for toleration in runtime_class.scheduling.tolerations
            if toleration not in spec.tolerations
        )
        spec = spec.evolve(
            node_selector={**spec.node_selector, **runtime_class.scheduling.node_selector},
            tolerations=(*spec.tolerations, *new_tolerations),
        )
    return pod.evolve(spec=spec)


def check_runtime_overhead(lookup: Lookup, pod: Pod) -> None:
    """Check that a Pod's overhead comes from a RuntimeClass.

    Raises:
        ForbiddenError: the Pod specifies an overhead itself.
    """
    runtime_class = _find_runtime_class(lookup, pod)
    if pod.spec.overhead and (runtime_class is None or runtime_class.overhead is None):
        raise ForbiddenError.of(
            Pod,
            pod.name,
            "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead",
        )


def _find_runtime_class(lookup: Lookup, pod: Pod) -> RuntimeClass | None:
    name = pod.spec.runtime_class_name
    runtime_class = lookup.get(RuntimeClass, "", name) if name else None
    if name and runtime_class is None:
        reason = f'pod rejected: RuntimeClass "{name}" not found'
        raise ForbiddenError.of(
            Pod, pod.name, reason, Culprit(pod, "spec.runtimeClassName"), missing_kind=RuntimeClass
        )
    return runtime_class
