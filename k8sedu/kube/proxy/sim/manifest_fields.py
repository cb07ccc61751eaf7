"""The fields of manifests that a Service's run uses, and those that cannot change its result.

Any other field causes a warning. A *checked* field is harmless with most values, and the module
`ignored` warns about the others.
"""

from k8sedu.kube.api.used_fields import EVERY, UsedFields, prefix_paths


def _list_paths(parent: str, names: str) -> list[str]:
    return prefix_paths(parent, names.split())


_USED_METADATA = _list_paths(
    "metadata", "name generateName namespace labels annotations ownerReferences"
)
_HARMLESS_METADATA = _list_paths(
    "metadata", "uid resourceVersion generation creationTimestamp managedFields selfLink finalizers"
)
_USED_SERVICE = _list_paths(
    "spec",
    """selector ports type externalIPs sessionAffinity sessionAffinityConfig internalTrafficPolicy
    externalTrafficPolicy publishNotReadyAddresses trafficDistribution=PreferClose
    trafficDistribution=PreferSameZone trafficDistribution=PreferSameNode""",
)
_SERVICE_ADDRESSES = _list_paths(
    "spec",
    """clusterIP clusterIPs ipFamilies=IPv4 ipFamilyPolicy=SingleStack ipFamilyPolicy=PreferDualStack
    healthCheckNodePort loadBalancerIP allocateLoadBalancerNodePorts=true""",
)
_LOAD_BALANCER = _list_paths(
    "spec", "loadBalancerSourceRanges loadBalancerClass allocateLoadBalancerNodePorts"
)
_USED_POD = _list_paths(
    "spec",
    "nodeName containers.ports.name containers.ports.containerPort containers.ports.protocol",
)
_CHECKED_POD = [
    *_list_paths(
        "spec.containers",
        "image command args env envFrom resources readinessProbe livenessProbe startupProbe",
    ),
    *_list_paths("spec.volumes", "configMap secret projected"),
]
_HARMLESS_POD = [
    *_list_paths(
        "spec",
        """serviceAccount serviceAccountName automountServiceAccountToken imagePullSecrets
        securityContext dnsPolicy dnsConfig hostAliases hostname subdomain enableServiceLinks
        shareProcessNamespace tolerations priority preemptionPolicy volumes.name volumes.emptyDir
        volumes.downwardAPI""",
    ),
    *_list_paths(
        "spec.containers",
        """name imagePullPolicy=Always imagePullPolicy=IfNotPresent securityContext volumeMounts
        workingDir resizePolicy stdin tty terminationMessagePath terminationMessagePolicy""",
    ),
]
_POD_START = _list_paths(
    "spec",
    """nodeSelector affinity topologySpreadConstraints schedulerName priorityClassName overhead
    runtimeClassName os resources initContainers volumes readinessGates containers.ports
    containers.imagePullPolicy containers.lifecycle.postStart""",
)
"""These decide where a Pod runs and whether it starts, which a dump already shows."""
_USUAL_ROLLOUT = _list_paths(
    "spec.strategy.rollingUpdate", "maxSurge=25% maxSurge=1 maxUnavailable=25% maxUnavailable=0"
)
_HARMLESS_BY_WORKLOAD = {
    "Deployment": ["spec.progressDeadlineSeconds", *_USUAL_ROLLOUT],
    "StatefulSet": _list_paths(
        "spec",
        "serviceName podManagementPolicy updateStrategy persistentVolumeClaimRetentionPolicy",
    ),
    "DaemonSet": ["spec.updateStrategy"],
    "ReplicaSet": [],
    "ReplicationController": [],
}
_HARMLESS_KINDS = """Namespace ConfigMap Secret ServiceAccount Role RoleBinding ClusterRole
    ClusterRoleBinding Ingress IngressClass PodDisruptionBudget PriorityClass StorageClass
    PersistentVolume PersistentVolumeClaim CustomResourceDefinition Event Lease ControllerRevision"""


def list_fields(*, starts_pods: bool, has_outside_client: bool) -> UsedFields:
    """Return the fields for one run. It starts no Pods if all of them come from a dump."""
    pod_paths = [*_CHECKED_POD, *_HARMLESS_POD, *(() if starts_pods else _POD_START)]
    used = {
        EVERY: _USED_METADATA,
        "Service": _USED_SERVICE,
        "Node": _list_paths("status", "allocatable capacity"),
        "Pod": [*_USED_POD, *_list_paths("status", "phase conditions")],
    }
    harmless = {
        EVERY: [*_HARMLESS_METADATA, "status"],
        "Service": [*_SERVICE_ADDRESSES, *(() if has_outside_client else _LOAD_BALANCER)],
        "Node": _list_paths("spec", "podCIDR podCIDRs providerID"),
        "Pod": pod_paths,
        **{kind: [EVERY] for kind in _HARMLESS_KINDS.split()},
    }
    for kind, paths in _HARMLESS_BY_WORKLOAD.items():
        used[kind] = _list_paths("spec", "replicas selector template.metadata")
        used[kind] += prefix_paths("spec.template", _USED_POD)
        harmless[kind] = [
            *paths,
            "spec.revisionHistoryLimit",
            *prefix_paths("spec.template", pod_paths),
        ]
    if not starts_pods:
        harmless["Node"] += _list_paths("spec", "taints unschedulable")
        harmless["StatefulSet"].append("spec.volumeClaimTemplates")
        harmless |= {"LimitRange": [EVERY], "ResourceQuota": [EVERY]}
    return UsedFields(used=used, harmless=harmless)
