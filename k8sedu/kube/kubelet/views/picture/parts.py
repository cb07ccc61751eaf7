"""The named parts of the picture of a Pod."""

from k8sedu.stage.scenes.parts import Parts

POD = "pod/[^/]+"
CONTAINER = "container/[^/]+/[^/]+"

PARTS = Parts(
    {
        "pod": "pod|node",
        "containers": "container",
        "network": "network",
        "network containers": "port",
        "volumes": "volume",
        "volumes containers": f"mount|{CONTAINER}/(files|mounts)",
        "kubelet": "kubelet",
        "kubelet containers": f"{CONTAINER}/halo",
        "probes": "probe",
        "ready": f"{POD}/(ready|status)",
        "resources pod": f"usage|{POD}/(memory|qos)",
        "resources containers": f"{CONTAINER}/memory",
        "timeline": "axis|lane",
        "ready timeline": "requests",
        "resources timeline": "curve",
    },
    needs={
        **dict.fromkeys(["containers", "network", "volumes", "kubelet"], "pod"),
        "probes": "timeline",
    },
    things={
        "pod/([^/]+)/name": "(pod|network|container|port)/{}",
        "container/([^/]+/[^/]+)/name": "container/{}",
        "volume/([^/]+/[^/]+)/name": "volume/{}",
    },
    arranged=frozenset({"pod", "volumes", "probes", "resources", "timeline"}),
)
ALL_PARTS = frozenset(PARTS.names)
