"""The warning about a change to a ConfigMap or Secret that a running Pod has mounted.

The files change at once here. A learner who relied on that would take the old content in a real
Pod for a mistake.

Source: Kubernetes documentation, "ConfigMaps", "Mounted ConfigMaps are updated automatically".
"""

from collections.abc import Iterator
from typing import Any

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.handling.requests import ApiRequest
from k8sedu.kube.apiserver.server import ApiServer

SOURCES = {"ConfigMap": "configMap", "Secret": "secret"}
"""Kind → its field in a volume."""
AT_ONCE = (
    "this simulation updates the files of a mounted {} at once; a real kubelet can take a minute"
    " or more"
)


def fetch_object_before_change(request: ApiRequest, server: ApiServer) -> ApiObject | None:
    """Return the ConfigMap or Secret that a request is about to change, if any."""
    resource, namespace, name, _ = request.place
    is_change = request.verb in {"patch", "update"} and not request.options.get("dryRun")
    if not is_change or resource.cls.BUILT_IN not in SOURCES:
        return None
    return server.storage.get(resource.cls, namespace, name)


def update_warnings(old: ApiObject | None, new: Any, server: ApiServer) -> Iterator[str]:
    """Yield a warning if a change has reached the files of a running Pod."""
    if old is None or _read_data(old) == _read_data(new):
        return
    pods = server.storage.all(Pod, old.namespace)
    if any(pod.status.phase == "Running" and _has_live_mount(pod, old) for pod in pods):
        yield AT_ONCE.format(old.KIND)


def _read_data(api_object: ApiObject) -> tuple[Any, Any]:
    document = api_object.document()
    return document.get("data"), document.get("binaryData")


def _has_live_mount(pod: Pod, api_object: ApiObject) -> bool:
    """Return whether a Pod mounts an object without a `subPath`, which is never updated."""
    volume_names = {
        mount.name
        for container in (*pod.spec.init_containers, *pod.spec.containers)
        for mount in container.volume_mounts
        if not (mount.sub_path or mount.sub_path_expr)
    }
    volumes = (volume.document() for volume in pod.spec.volumes if volume.name in volume_names)
    for volume in volumes:
        # A projected volume lists its sources; any other volume is its own source.
        projection = volume.get("projected") or {}
        for source in projection.get("sources") or [volume]:
            reference = source.get(SOURCES[api_object.KIND]) or {}
            if api_object.name in {reference.get("name"), reference.get("secretName")}:
                return True
    return False
