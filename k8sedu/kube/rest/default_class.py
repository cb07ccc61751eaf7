"""The warning about a claim that gets the built-in default StorageClass.

Many exercises create a PersistentVolume and a claim, both without a class. The two bind only in a
cluster without a default class, such as one that kubeadm has set up.

Source: Kubernetes documentation, "Persistent Volumes", "Class".
"""

from collections.abc import Callable, Iterator
from typing import Any

from k8sedu.kube.api.objects import PersistentVolume, PersistentVolumeClaim
from k8sedu.kube.apiserver.handling.requests import ApiRequest
from k8sedu.kube.apiserver.server import ApiServer

DEFAULTED = (
    'this simulation has the default StorageClass "standard", as kind and minikube do, so the claim'
    ' cannot bind to "{}", which has no class; set storageClassName: "" to allow that'
)


def class_warnings(
    request: ApiRequest, result: Any, server: ApiServer, parse: Callable[[ApiRequest], ApiRequest]
) -> Iterator[str]:
    """Yield a warning if the default class keeps a new claim from an available volume. `parse` adds
    the body to a request.
    """
    if request.verb != "create" or not isinstance(result, PersistentVolumeClaim):
        return
    is_named = bool(parse(request).body["spec"].get("storageClassName"))
    if is_named or result.spec.storage_class_name != "standard":
        return
    for volume in server.storage.all(PersistentVolume):
        if not volume.spec.storage_class_name and volume.spec.claim_ref is None:
            yield DEFAULTED.format(volume.name)
            return
