"""Hints about kinds that are missing from a dump of a cluster.

Most instructions use `kubectl get nodes,pods`, whose output has neither claims nor storage classes.
A result based on it is wrong if the real cluster has them. So a hint names the missing kind and the
command that exports it.
"""

from collections.abc import Container

from k8sedu.kube.api.objects.cluster import PriorityClass
from k8sedu.kube.api.objects.limits import RuntimeClass
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim, StorageClass
from k8sedu.language import Words

COMMAND = "kubectl get nodes,pods,pvc,pv,storageclass -A -o yaml"
"""Prints the kinds that most results depend on."""

NAMES: dict[type[ApiObject], Words] = {
    PersistentVolumeClaim: Words("claims", "持久卷申领（PVC）"),
    StorageClass: Words("storage classes", "存储类（StorageClass）"),
    PersistentVolume: Words("volumes", "持久卷（PV）"),
    PriorityClass: Words("priority classes", "PriorityClass"),
    RuntimeClass: Words("runtime classes", "RuntimeClass"),
}
"""Kind that may be missing from a dump → its name in a hint."""

COMMANDS: dict[type[ApiObject], str] = {
    PriorityClass: "kubectl get priorityclass -o yaml",
    RuntimeClass: "kubectl get runtimeclass -o yaml",
}
"""Kind → the command that exports it, if `COMMAND` does not."""


def remark_on_missing_kind(
    missing: type[ApiObject] | None, kinds: Container[type[ApiObject]]
) -> Words | None:
    """Return a hint if an object was not found because the dump lacks its kind.

    >>> remark_on_missing_kind(PersistentVolumeClaim, {PersistentVolume}).en
    'the dump contains no claims; to get them from the cluster, run kubectl get
    nodes,pods,pvc,pv,storageclass -A -o yaml'

    Args:
        missing: the kind of the object that was not found; None if every object was found.
        kinds: the kinds in the dump.
    """
    if missing is None or missing in kinds:
        return None
    name = NAMES[missing]
    command = COMMANDS.get(missing, COMMAND)
    return Words(
        f"the dump contains no {name.en}; to get them from the cluster, run {command}",
        f"导出文件中没有任何{name.zh}；用 {command} 可导出集群中的",
    )
