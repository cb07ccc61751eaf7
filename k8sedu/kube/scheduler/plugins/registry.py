"""All plugins by name, and the default profile of each release with its order and weights.

Source: kubernetes 1.22 to 1.35, pkg/scheduler/apis/config/v1/default_plugins.go
(algorithmprovider/registry.go before 1.23).
"""

import importlib

from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.releases import has

DEFAULT: dict[str, tuple[str, int]] = {
    "SchedulingGates": ("scheduling_gates", 0),
    "PrioritySort": ("priority_sort", 0),
    "NodeUnschedulable": ("node_unschedulable", 0),
    "NodeName": ("node_name", 0),
    "TaintToleration": ("taint_toleration", 3),
    "NodeAffinity": ("node_affinity", 2),
    "NodePorts": ("node_ports", 0),
    "NodeResourcesFit": ("node_resources_fit", 1),
    "VolumeRestrictions": ("volume_restrictions", 0),
    "EBSLimits": ("cloud_limits", 0),
    "GCEPDLimits": ("cloud_limits", 0),
    "NodeVolumeLimits": ("node_volume_limits", 0),
    "AzureDiskLimits": ("cloud_limits", 0),
    "VolumeBinding": ("volume_binding", 1),
    "VolumeZone": ("volume_zone", 0),
    "PodTopologySpread": ("pod_topology_spread", 2),
    "InterPodAffinity": ("inter_pod_affinity", 2),
    "DynamicResources": ("dynamic_resources", 2),
    "DefaultPreemption": ("default_preemption", 0),
    "NodeResourcesBalancedAllocation": ("balanced_allocation", 1),
    "ImageLocality": ("image_locality", 1),
    "DefaultBinder": ("default_binder", 0),
}
"""Name → module and weight, in the order in which the plugins run. A weight of 0 means that the
plugin does not score.
"""

LEGACY_WEIGHTS = {"TaintToleration": 1, "NodeAffinity": 1, "InterPodAffinity": 1}
"""Weights in Kubernetes 1.22 that differ from later releases."""
SINCE = {"SchedulingGates": "scheduling_gates", "DynamicResources": "dynamic_resources"}
"""Plugin → the change in `releases.CHANGES` that added it."""
UNTIL = {
    "EBSLimits": "one_volume_limit",
    "GCEPDLimits": "one_volume_limit",
    "AzureDiskLimits": "one_volume_limit",
}
"""Plugin → the change that removed it."""


def default_plugins(release: str) -> dict[str, int]:
    """Return name → weight for the default profile, in order.

    >>> list(default_plugins("1.35"))[:4], default_plugins("1.35")["TaintToleration"]
    (['SchedulingGates', 'PrioritySort', 'NodeUnschedulable', 'NodeName'], 3)
    """
    weights = {} if has(release, "weights_of_today") else LEGACY_WEIGHTS
    return {
        name: weights.get(name, weight)
        for name, (_, weight) in DEFAULT.items()
        if _exists_in_release(name, release)
    }


def _exists_in_release(name: str, release: str) -> bool:
    was_added = name not in SINCE or has(release, SINCE[name])
    was_removed = name in UNTIL and has(release, UNTIL[name])
    return was_added and not was_removed


def plugin_class(name: str) -> type[Plugin]:
    """Return the class of a built-in plugin."""
    module = importlib.import_module(f"k8sedu.kube.scheduler.plugins.{DEFAULT[name][0]}")
    plugin: type[Plugin] = getattr(module, name)
    return plugin
