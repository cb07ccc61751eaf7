"""Provisioners: programs outside Kubernetes that create a volume for a PersistentVolumeClaim.

The type of the volume limits where its Pod can run. A folder on a node's disk ties the Pod to that
node, and a cloud disk ties it to a zone; a file server can be reached from every node. With the
binding mode `Immediate`, the volume is created before the Pod is scheduled, so the provisioner
chooses the zone. Provisioners that create folders need a node, so they fail in this mode.

A StorageClass names its provisioner, but does not show whether that program is running. This module
assumes that provisioners which are included in a cluster or widely used are running. For any other,
it requires evidence: a volume that the provisioner created, or its driver on a node.

Source: kubernetes-csi/external-provisioner, pkg/controller/topology.go (the zone of an Immediate
volume); the provisioners' own manifests.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from k8sedu.kube.api.matching.volume_claims import SELECTED_NODE, class_name, reserve_volume
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.storage import (
    CSINode,
    PersistentVolume,
    PersistentVolumeClaim,
    StorageClass,
)
from k8sedu.kube.apiserver.lookup import Lookup

HOST = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
REGION = "topology.kubernetes.io/region"
ANYWHERE = ""
PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"
NO_NODE = (
    'failed to provision volume with StorageClass "{}": configuration error, no node was specified'
)

REACH = {
    # clusters on one machine: kind, k3s and k3d; minikube; MicroK8s; Docker Desktop
    "rancher.io/local-path": HOST,
    "k8s.io/minikube-hostpath": ANYWHERE,
    "microk8s.io/hostpath": HOST,
    "docker.io/hostpath": ANYWHERE,
    "hostpath.csi.k8s.io": HOST,
    # cloud providers: current CSI drivers, and the in-tree names of older classes
    "ebs.csi.aws.com": ZONE,
    "ebs.csi.eks.amazonaws.com": ZONE,
    "kubernetes.io/aws-ebs": ZONE,
    "efs.csi.aws.com": ANYWHERE,
    "pd.csi.storage.gke.io": ZONE,
    "kubernetes.io/gce-pd": ZONE,
    "filestore.csi.storage.gke.io": ANYWHERE,
    "disk.csi.azure.com": ZONE,
    "kubernetes.io/azure-disk": ZONE,
    "file.csi.azure.com": ANYWHERE,
    "kubernetes.io/azure-file": ANYWHERE,
    "cinder.csi.openstack.org": ZONE,
    "kubernetes.io/cinder": ZONE,
    "csi.vsphere.vmware.com": ANYWHERE,
    "kubernetes.io/vsphere-volume": ANYWHERE,
    "dobs.csi.digitalocean.com": REGION,
    "csi.hetzner.cloud": REGION,
    "linodebs.csi.linode.com": REGION,
    "block.csi.vultr.com": REGION,
    "csi.scaleway.com": ZONE,
    "blockvolume.csi.oraclecloud.com": ZONE,
    "diskplugin.csi.alibabacloud.com": ZONE,
    "com.tencent.cloud.csi.cbs": ZONE,
    "vpc.block.csi.ibm.io": ZONE,
    # separately installed storage systems
    "driver.longhorn.io": ANYWHERE,
    "rbd.csi.ceph.com": ANYWHERE,
    "cephfs.csi.ceph.com": ANYWHERE,
    "nfs.csi.k8s.io": ANYWHERE,
    "k8s-sigs.io/nfs-subdir-external-provisioner": ANYWHERE,
    "openebs.io/local": HOST,
    "local.csi.openebs.io": HOST,
    "topolvm.io": HOST,
}
"""Provisioner → the node label that determines which nodes can reach its volumes. In a cluster the
name may have a prefix, as in rook-ceph.rbd.csi.ceph.com.
"""

FOLDERS = (
    "rancher.io/local-path",
    "k8s.io/minikube-hostpath",
    "microk8s.io/hostpath",
    "docker.io/hostpath",
)
"""Provisioners that create a folder on a machine; all others have a driver."""

ATTACHED = (ZONE, REGION)
"""Volumes that are confined to a zone or a region are cloud disks, which must be attached."""
ALSO_ATTACHED = ("csi.vsphere.vmware.com", "driver.longhorn.io", "rbd.csi.ceph.com")
"""Drivers whose disks can be attached anywhere, but only to one node at a time."""


def is_attached(volume: PersistentVolume) -> bool:
    """Return whether the volume must be attached to a node before it can be mounted. Folders and
    file servers do not need this step.

    >>> [
    ...     is_attached(PersistentVolume.of({"spec": {"csi": {"driver": name}}}))
    ...     for name in ("ebs.csi.aws.com", "efs.csi.aws.com")
    ... ]
    [True, False]
    """
    driver = (volume.spec.csi or {}).get("driver", "")
    return _is_disk(driver)


def _is_disk(driver: str) -> bool:
    if _look_up_reach(driver) in ATTACHED:
        return True
    return any(_has_name(driver, name) for name in ALSO_ATTACHED)


def _look_up_reach(provisioner: str) -> str | None:
    return next((reach for name, reach in REACH.items() if _has_name(provisioner, name)), None)


def _has_name(provisioner: str, name: str) -> bool:
    """Return whether a provisioner has this name, with or without a prefix."""
    return provisioner == name or provisioner.endswith(f".{name}")


def reach_of(provisioner: str, known: Lookup) -> str | None:
    """Return the node label that determines which nodes can reach a provisioner's volumes, or "" if
    all nodes can. Return None if there is no evidence that the provisioner is running.

    >>> from k8sedu.kube.apiserver.lookup import Objects
    >>> reach_of("rook-ceph.rbd.csi.ceph.com", Objects()), reach_of("example.com/disks", Objects())
    ('', None)
    """
    listed_reach = _look_up_reach(provisioner)
    if listed_reach is not None:
        return listed_reach
    drivers = (
        driver
        for node in known.all(CSINode)
        for driver in node.spec.drivers
        if driver.name == provisioner
    )
    topology = next((driver.topology_keys for driver in drivers), None)
    if topology is not None:
        return topology[0] if topology else ANYWHERE
    provisioned = (
        volume
        for volume in known.all(PersistentVolume)
        if volume.metadata.annotations.get(PROVISIONED_BY) == provisioner
    )
    return next((HOST if volume.spec.node_affinity else ANYWHERE for volume in provisioned), None)


def provision_volume(
    claim: PersistentVolumeClaim, storage: StorageClass, reach: str, nodes: Sequence[Node]
) -> PersistentVolume | str:
    """Return the volume that a provisioner creates for a claim, already reserved for that claim. If
    the provisioner cannot create a volume, return the event that explains why.
    """
    selected_node = claim.metadata.annotations.get(SELECTED_NODE)
    if selected_node:
        location = next(
            (node.labels.get(reach, "") for node in nodes if node.name == selected_node), ""
        )
    elif reach == HOST:
        return NO_NODE.format(storage.name)
    else:
        location = spread(claim.name, _list_locations(storage, reach, nodes))
    capacity = claim.spec.resources.document().get("requests", {})
    spec: dict[str, Any] = {
        "capacity": capacity,
        "accessModes": list(claim.spec.access_modes),
        "storageClassName": class_name(claim),
        "volumeMode": claim.spec.volume_mode,
        "persistentVolumeReclaimPolicy": storage.reclaim_policy,
    }
    if reach and location:
        term = {"matchExpressions": [{"key": reach, "operator": "In", "values": [location]}]}
        spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [term]}}
    claim_id = claim.metadata.uid or f"{claim.namespace}-{claim.name}"
    name = f"pvc-{claim_id}"
    if storage.provisioner in FOLDERS:
        spec["hostPath"] = {"path": f"/var/{name}"}
    else:
        spec["csi"] = {"driver": storage.provisioner, "volumeHandle": name}
    metadata = {"name": name, "annotations": {PROVISIONED_BY: storage.provisioner}}
    return reserve_volume(
        PersistentVolume.of({"metadata": metadata, "spec": spec, "status": {"phase": "Available"}}),
        claim,
    )


def _list_locations(storage: StorageClass, reach: str, nodes: Iterable[Node]) -> list[str]:
    """Return where a volume may be created: in the allowed topologies of the class, or wherever
    there are nodes.
    """
    expressions: Iterable[Mapping[str, Any]] = (
        expression
        for term in storage.allowed_topologies
        for expression in term.get("matchLabelExpressions", ())
    )
    allowed_locations = {
        value
        for expression in expressions
        if expression["key"] == reach
        for value in expression["values"]
    }
    return sorted(
        allowed_locations or {node.labels[reach] for node in nodes if reach in node.labels}
    )


def spread(claim_name: str, places: Sequence[str]) -> str:
    """Choose a zone or node from the claim's name. A StatefulSet's claims are spread evenly, and
    all claims of the same Pod get the same place.

    >>> (
    ...     [spread(f"data-db-{number}", ["a", "b", "c"]) for number in range(4)],
    ...     spread("log-db-1", ["a", "b", "c"]),
    ... )
    (['b', 'c', 'a', 'b'], 'c')
    """
    if not places:
        return ""
    hash_input, _, ordinal = claim_name.rpartition("-")
    if ordinal.isdecimal():
        # For `data-db-1`, hash only `db`, so that `log-db-1` gets the same place.
        hash_input = hash_input.rpartition("-")[2]
    else:
        hash_input = claim_name
        ordinal = "0"
    return places[(_fnv_32(hash_input) + int(ordinal)) % 2**32 % len(places)]


def _fnv_32(text: str) -> int:
    """Return the 32-bit FNV-1 hash, as Go's hash/fnv computes it."""
    value = 2_166_136_261
    for byte in text.encode():
        value = (value * 16_777_619 % 2**32) ^ byte
    return value
