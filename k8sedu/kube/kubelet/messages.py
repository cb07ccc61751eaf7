"""The kubelet's messages about why a container or a Pod was stopped or cannot start.

Each message is a template (`k8sedu.text.templates`). The kubelet fills in the values, and you see
the result in the output of `kubectl describe`. Views extract the values from the printed message,
because a run stores an event as the API server does, with only a reason and a message.

Source: kubernetes 1.35, pkg/kubelet/kuberuntime/kuberuntime_manager.go, pkg/kubelet/eviction,
pkg/kubelet/kubelet_pods.go, pkg/volume/util/operationexecutor.
"""

from k8sedu.text.templates import values_of

FAILED_PROBE = "failed {probe} probe"
KILLED_BY_PROBE = f"{{container}} {FAILED_PROBE}{{then}}"
PROBE_FAILED = "{probe} probe failed: {cause}"
PROBE_ERRORED = "{probe} probe errored and resulted in unknown state: {cause}"

NODE_IS_LOW = (
    "The node was low on resource: {resource}. Threshold quantity: {least}, available: {left}. "
    "{consumers}"
)
CONSUMER = (
    "Container {container} was using {used}, request is {requested}, has larger consumption of"
    " {resource}. "
)
NODE_HAD_CONDITION = "The node had condition: [{conditions}]. "
PORTS_TAKEN = (
    "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports"
)
FAILED_PREDICATES = {
    "NodeAffinity": (
        "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector"
    ),
    "NodePorts": PORTS_TAKEN,
    "TaintToleration": (
        "Predicate TaintToleration failed: node(s) had taints that the pod didn't tolerate"
    ),
}
"""The reason for which a kubelet rejects a Pod → its message."""
VOLUME_OVER_LIMIT = 'Usage of EmptyDir volume "{volume}" exceeds the limit "{limit}". '
POD_OVER_LIMIT = "Pod ephemeral local storage usage exceeds the total limit of containers {limit}. "
CONTAINER_OVER_LIMIT = (
    'Container {container} exceeded its local ephemeral storage limit "{limit}". '
)

OBJECT_MISSING = '{kind} "{name}" not found'
KEY_MISSING = "couldn't find key {key} in {kind} {object}"
MOUNT_FAILED = 'MountVolume.SetUp failed for volume "{volume}" : {cause}'
START_FAILED = "Error: {cause}"


def failed_probe(message: str) -> str:
    """Return the kind of probe whose failure killed a container, or an empty string if the reason
    was different.

    >>> failed_probe("Container app failed liveness probe, will be restarted")
    'liveness'
    """
    values = values_of(KILLED_BY_PROBE, message)
    return values["probe"] if values else ""


def unhealthy_probe(message: str) -> str:
    """Return the kind of probe whose failure an event reports, or else an empty string.

    >>> unhealthy_probe("Liveness probe failed: HTTP probe failed with statuscode: 503")
    'liveness'
    """
    values = values_of(PROBE_FAILED, message)
    return values["probe"].partition(" ")[0].lower() if values else ""


def errored_probe(message: str) -> str:
    """Return the kind of probe that could not run according to an event, or an empty string.

    >>> errored_probe("Liveness probe errored and resulted in unknown state: no such file")
    'liveness'
    """
    values = values_of(PROBE_ERRORED, message)
    return values["probe"].lower() if values else ""


def cause_of(message: str) -> str:
    """Return the part of a message that says why a volume cannot be mounted or a container cannot
    start.

    >>> cause_of('MountVolume.SetUp failed for volume "v" : secret "key" not found')
    'secret "key" not found'
    """
    values = values_of(MOUNT_FAILED, message) or values_of(START_FAILED, message)
    return values["cause"] if values else message


def lacks_object(message: str) -> bool:
    """Return whether a container cannot start because an object or a key does not exist.

    >>> lacks_object('Error: secret "key" not found'), lacks_object("Error: ImagePullBackOff")
    (True, False)
    """
    values = values_of(START_FAILED, message) or {"cause": ""}
    return any(
        values_of(template, values["cause"]) is not None
        for template in (OBJECT_MISSING, KEY_MISSING)
    )


def is_over_limit(message: str) -> bool:
    """Return whether the message of an eviction blames a storage limit of the Pod itself."""
    # These are the real kubelet's messages; a Pod's status has the same reason for all evictions.
    templates = (VOLUME_OVER_LIMIT, POD_OVER_LIMIT, CONTAINER_OVER_LIMIT)
    return any(message.startswith(template.partition("{")[0]) for template in templates)
