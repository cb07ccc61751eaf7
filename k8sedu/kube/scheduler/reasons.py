"""Why a node does not fit a Pod: each message of the filter plugins, once.

`kubectl describe` prints these messages, so they are exactly those of Kubernetes. A message with a
field in braces is a template (`k8sedu.text.templates`): the plugin fills it in, and views get the
value back.

Source: kubernetes 1.35, the constants `ErrReason…` in pkg/scheduler/framework/plugins.
"""

CORDONED = "node(s) were unschedulable"
OTHER_NODE = "node(s) didn't match the requested node name"
OTHER_LABELS = "node(s) didn't match Pod's node affinity/selector"
OTHER_LABELS_OF_PROFILE = "node(s) didn't match scheduler-enforced node affinity"
PORT_TAKEN = "node(s) didn't have free ports for the requested pod ports"

TAINTED = "node(s) had untolerated taint(s)"
HAS_TAINT = "node(s) had untolerated taint {{{key}: {value}}}"
"""The message in Kubernetes 1.24 to 1.34."""
HAD_TAINT = "node(s) had taint {{{key}: {value}}}, that the pod didn't tolerate"
"""The message before Kubernetes 1.24."""

INSUFFICIENT = "Insufficient {resource}"
TOO_MANY_PODS = "Too many pods"

UNEVEN = "node(s) didn't match pod topology spread constraints"
LABEL_MISSING = f"{UNEVEN} (missing required label)"
AFFINITY_UNMET = "node(s) didn't match pod affinity rules"
ANTI_AFFINITY = "node(s) didn't match pod anti-affinity rules"
ANTI_AFFINITY_OF_EXISTING_PODS = "node(s) didn't satisfy existing pods anti-affinity rules"

TOO_MANY_VOLUMES = "node(s) exceed max volume count"
VOLUME_CONFLICT = "node(s) had volume node affinity conflict"
"""The message before Kubernetes 1.33."""
VOLUME_ELSEWHERE = "node(s) didn't match PersistentVolume's node affinity"
VOLUME_IN_OTHER_ZONE = "node(s) had no available volume zone"
VOLUME_GONE = "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)"
NOTHING_TO_BIND = "node(s) didn't find available persistent volumes to bind"
DISK_TAKEN = "node(s) had no available disk"

CLAIM_TAKEN = (
    "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode"
)
CLAIM_MISSING = 'persistentvolumeclaim "{claim}" not found'
CLAIM_LOST = 'persistentvolumeclaim "{claim}" bound to non-existent persistentvolume "{volume}"'
CLAIM_DELETED = 'persistentvolumeclaim "{claim}" is being deleted'
CLAIM_AWAITED = (
    'waiting for ephemeral volume controller to create the persistentvolumeclaim "{claim}"'
)
CLAIM_UNBOUND = "pod has unbound immediate PersistentVolumeClaims"

NOT_CHOSEN_BY = "node(s) didn't satisfy plugin {plugins}"
NOT_CHOSEN_BY_ALL = "node(s) didn't satisfy plugin(s) [{plugins}]"
NO_NODE_FOR_ALL = "node(s) didn't satisfy plugin(s) [{plugins}] simultaneously"
"""The messages if PreFilter plugins restrict the nodes: the only such plugin allows no node, this
node is not among the allowed ones, or several plugins have no allowed node in common.
"""
